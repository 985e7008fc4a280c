# SPDX-License-Identifier: Apache-2.0
"""promtool, which tests alerts."""
import shutil

import debian_program
from suite import Skip


def path():
    try:
        return shutil.which("promtool") or debian_program.unpacked("prometheus", "promtool")
    except debian_program.DownloadFailed as error:
        raise Skip(f"no promtool on PATH, and apt-get does not get it: {error}") from error
