# SPDX-License-Identifier: Apache-2.0
# mypy: disable-error-code=import
"""A file system of its own for a member, which can hang or be slow. It needs root, FUSE and loop devices."""
import contextlib
import mmap
import os
import statistics
import subprocess
import time
from collections.abc import Iterator

from cluster import Fault

SCRIPT = os.path.join(os.path.dirname(__file__), "disk.sh")
SLOW_MS = 200


class Disk:
    def __init__(self, program: str, where: str) -> None:
        """program: bench-disk. where: the mount point, which must not exist."""
        self.where = where
        # In a session of its own, a signal to the bench's group does not end it before the members.
        self.keeper = subprocess.Popen([SCRIPT, program, where, str(SLOW_MS)], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE, bufsize=0, start_new_session=True)

    def __enter__(self) -> "Disk":
        try:
            self.await_ready("mount")
        except BaseException:
            self.keeper.communicate()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.keeper.communicate()

    def await_ready(self, what: str) -> None:
        assert self.keeper.stdout
        if not self.keeper.stdout.readline():
            raise Fault(f"cannot {what} the disk at {self.where}")

    def order(self, word: str) -> None:
        assert self.keeper.stdin
        self.keeper.stdin.write(f"{word}\n".encode())
        self.await_ready(word)

    @contextlib.contextmanager
    def between(self, begin: str, end: str) -> Iterator[None]:
        try:
            self.order(begin)
            yield
        finally:
            self.order(end)

    def frozen(self) -> contextlib.AbstractContextManager[None]:
        """A process that writes meanwhile cannot even be killed, so no member may be stopped in the block."""
        return self.between("freeze", "thaw")

    def slow(self) -> contextlib.AbstractContextManager[None]:
        return self.between("slow", "fast")

    def sync_ms(self, flags: int) -> float:
        """The median time to append 4 KiB durably to a file with these flags: by O_DSYNC, or else by fdatasync()."""
        path, times = os.path.join(self.where, "probe"), []
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | flags), "wb", buffering=0) as file, \
                mmap.mmap(-1, 4096) as aligned:
            for _ in range(5):
                began = time.monotonic()
                file.write(aligned)
                if not flags & os.O_DSYNC:
                    os.fdatasync(file)
                times.append((time.monotonic() - began) * 1000)
        os.remove(path)
        return statistics.median(times)
