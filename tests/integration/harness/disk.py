# SPDX-License-Identifier: Apache-2.0
"""Small file systems that can be filled."""
import fcntl
import os
import struct
import subprocess

from harness.runner import Skip


class SmallDisk:
    """A small file system in a file, mounted."""

    def __init__(self, work, megabytes, name="disk", kind="ext4"):
        if os.geteuid() != 0:
            raise Skip("mounting a loop device needs root")
        self.image, self.path = work / f"{name}.img", work / name
        self.path.mkdir()
        subprocess.run(["truncate", "-s", f"{megabytes}M", self.image], check=True)
        subprocess.run([f"mkfs.{kind}", "-q", *(("-m", "0") if kind == "ext4" else ()), self.image], check=True,
                       stdout=subprocess.DEVNULL)
        self.mount()

    def mount(self):
        done = subprocess.run(["mount", "-o", "loop", self.image, self.path], capture_output=True, text=True)
        if done.returncode != 0:
            raise Skip(f"cannot mount a loop device here: {done.stderr.strip()}")

    def fill(self):
        """Takes all the space that is left."""
        with open(self.path / "ballast", "ab", buffering=0) as ballast:
            for size in (1 << 20, 1 << 20, 4096, 4096):
                try:
                    while True:
                        ballast.write(bytes(size))
                except OSError:
                    os.fsync(ballast.fileno())

    def lose_page_cache(self, users):
        """As when a volume is detached and attached again. The processes that use it are killed."""
        shut_down, without_a_flush = 0x8004587D, 2
        descriptor = os.open(self.path, os.O_RDONLY)
        fcntl.ioctl(descriptor, shut_down, struct.pack("I", without_a_flush))
        os.close(descriptor)
        for user in users:
            user.kill()
        subprocess.run(["umount", self.path], check=True)
        self.mount()

    def free(self):
        """Gives back what fill() took."""
        (self.path / "ballast").unlink()

    def close(self):
        subprocess.run(["umount", "-l", self.path], check=False)
