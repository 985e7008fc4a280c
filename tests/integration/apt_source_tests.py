# SPDX-License-Identifier: Apache-2.0
"""Where the build of an image gets its packages: apt itself is asked, with small archives on loopback."""
import contextlib
import email.utils
import functools
import hashlib
import http.server
import os
import re
import subprocess
import threading
import time
from pathlib import Path

from harness.runner import test

SCRIPT = Path(__file__).resolve().parents[2] / "tools/image/apt-sources"
DAY = 86400
SNAPSHOT = time.strftime("archive/debian/%Y%m%dT000000Z", time.gmtime(time.time() - 30 * DAY))


class Quiet(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


def publish(folder, version, days_ago):
    """An archive with one package. It is valid for a week."""
    packages = f"Package: library\nVersion: {version}\nArchitecture: all\nFilename: library.deb\nSize: 1\n".encode()
    made, expires = (email.utils.formatdate(time.time() + (days - days_ago) * DAY, usegmt=True) for days in (0, 7))
    folder.mkdir(parents=True)
    (folder / "Packages").write_bytes(packages)
    (folder / "Release").write_text(f"Date: {made}\nValid-Until: {expires}\n"
                                    f"SHA256:\n {hashlib.sha256(packages).hexdigest()} {len(packages)} Packages\n")


@contextlib.contextmanager
def base_image(work, names_snapshot=True):
    """The root folder of an image whose source has the form that Debian's official images use, and the archives' address."""
    for path, version, days_ago in ((SNAPSHOT, "1-snapshot", 30), ("debian", "2-newest", 1), ("mirror", "2-mirror", 1)):
        publish(work / "archives" / path, version, days_ago)
    root = work / "root"
    for folder in ("etc/apt/sources.list.d", "etc/apt/apt.conf.d", "var/lib/apt/lists/partial", "var/cache/apt"):
        (root / folder).mkdir(parents=True)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Quiet, directory=work / "archives")) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        comment = f"# {url}/{SNAPSHOT}\n" if names_snapshot else ""
        (root / "etc/apt/sources.list.d/debian.sources").write_text(f"Types: deb\n{comment}URIs: {url}/debian\nSuites: ./\nTrusted: yes\n")
        try:
            yield root, url
        finally:
            server.shutdown()


def run(*command, **variables):
    return subprocess.run(command, env={"PATH": os.environ["PATH"], **variables}, capture_output=True, text=True)


def version_with(root, **variables):
    (root / "config").write_text(f'Dir "{root}";\n')
    for command in ((SCRIPT, root / "etc/apt"), ("apt-get", "update"), ("apt-cache", "policy", "library")):
        done = run(*command, APT_CONFIG=root / "config", **variables)
        assert done.returncode == 0, done.stderr
    return re.search(r"Candidate: (\S+)", done.stdout)[1]


@test("image.packages-come-from-the-snapshot-of-the-base")
def snapshot(context):
    with base_image(context.work) as (root, _):
        assert version_with(root) == "2-newest"
        assert version_with(root, APT_SNAPSHOT="true") == "1-snapshot"


@test("image.packages-come-from-a-mirror")
def mirror(context):
    with base_image(context.work) as (root, url):
        assert version_with(root, APT_MIRROR=f"{url}/mirror") == "2-mirror"


@test("image.a-base-without-a-snapshot-is-refused")
def no_snapshot(context):
    with base_image(context.work, names_snapshot=False) as (root, _):
        done = run(SCRIPT, root / "etc/apt", APT_SNAPSHOT="true")
        assert done.returncode == 2 and "debian.sources:URIs:" in done.stderr, done.stderr
