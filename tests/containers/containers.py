# SPDX-License-Identifier: Apache-2.0
"""Runs containers, Compose projects and the examples."""

import contextlib
import functools
import os
import shutil
import subprocess
import time

from driver import install
from page import ROOT, example
from suite import Skip

IMAGE = "gantry/gantry:dev"


def run(*command, status=0, **options):
    """The output on both streams."""
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=600, **options)
    assert status in (None, done.returncode), f"{command}: exit {done.returncode}: {done.stdout[-3000:]}"
    return done.stdout


def build_image():
    daemon = subprocess.check_output([ROOT / "tools/cluster/docker-up"], text=True).strip().partition("=")[2]
    programs = ROOT / "build/release/bin"
    os.environ.update(DOCKER_HOST=daemon, TESTCONTAINERS_RYUK_DISABLED="true", PATH=f"{programs}:{os.environ['PATH']}")
    subprocess.run([ROOT / "dev", "image", "--built"], env={**os.environ, "GANTRY_IMAGES": "gantry"}, check=True)


def wait_for_line(name, words):
    deadline = time.monotonic() + 60
    while words not in (log := run("docker", "logs", name)):
        assert time.monotonic() < deadline and "true" in run("docker", "inspect", "-f", "{{.State.Running}}", name), log
        time.sleep(0.1)


@contextlib.contextmanager
def container(*arguments, ready="boot success"):
    """Yields a function that runs a shell script in it, and has its name."""
    name = run("docker", "run", "-d", *arguments).split()[-1]
    try:
        wait_for_line(name, ready)
        shell = functools.partial(run, "docker", "exec", name, "sh", "-ec")
        shell.name = name
        yield shell
    finally:
        run("docker", "rm", "-fv", name)


@functools.cache
def compose_program():
    folder = install.CACHE / "docker-compose"
    if not folder.exists() and shutil.which("micromamba"):
        run("micromamba", "create", "-qy", "-p", folder, "-c", "conda-forge", "docker-compose=2")
    found = next((path for path in folder.rglob("docker-compose") if path.is_file()), shutil.which("docker-compose"))
    if not found:
        raise Skip("it needs docker-compose or micromamba")
    return found


@contextlib.contextmanager
def project(file):
    compose = functools.partial(run, compose_program(), "-p", f"gantry-test-{os.getpid()}", "-f", ROOT / file)
    try:
        yield compose
    except AssertionError:
        print(compose("logs"))
        raise
    finally:
        compose("down", "-v")


@functools.cache
def prepared(folder):
    """A copy of the example with its dependencies, and the command that runs it."""
    commands = {
        "java": example("examples/README.md", "mvn"),
        "go": example("examples/README.md", "go run"),
        "python": example("examples/README.md", "pip"),
    }[folder.partition("/")[0]]
    install.need_tool("mvn", "maven")
    copy = shutil.copytree(ROOT / "examples" / folder, ROOT / "build/examples" / folder, dirs_exist_ok=True)
    *set_up, command = commands.splitlines()
    run("bash", "-ec", "\n".join(set_up), cwd=copy)
    return copy, command


def run_example(folder, **variables):
    copy, command = prepared(folder)
    said = run("timeout", "180", "bash", "-c", command, cwd=copy, env={**os.environ, **variables}).lower()
    language, kind = folder.split("/")
    how = {"testcontainers": "in a test", "spring": "with spring"}.get(kind, f"over {kind}")
    assert f"received: hello from {language} {how}" in said, said
