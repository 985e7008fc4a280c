# SPDX-License-Identifier: Apache-2.0
"""Somebody who follows the documentation, but in a namespace of the tests, with their images, and beside another release."""
import re

from harness import release
from harness.shell import run


class Reader:
    def __init__(self, namespace, *options):
        self.namespace = namespace
        images = [f"--set {value}" for value in release.settings if value.startswith("image.")]
        self.options = " ".join([*images, "--set broker.resources.requests.cpu=20m", *options])

    def follow(self, commands, text_in="", **options):
        """What the commands print. The options for helm stand where a page names images, or has an ellipsis."""
        commands = re.sub(r"(-n|namespace) (mq|NS)\b", rf"\1 {self.namespace}", commands).replace(".mq.svc", f".{self.namespace}.svc")
        commands = re.sub("--set image.*|…", self.options, commands)
        return run("bash", "-ec", f'PATH="$PWD/cli:$PATH"\n{commands}', text_in=text_in, **options)
