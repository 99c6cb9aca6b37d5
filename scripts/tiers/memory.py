# SPDX-License-Identifier: Apache-2.0
"""What "scripts/test all" has passed for the present sources, so that it continues after an interruption.

The memory is the output of Meson, which has a line for each test as soon as it ends. So a run that is killed
loses only the tests that were running. Each state of the sources has a folder of such logs.
"""
from __future__ import annotations

import hashlib
import os
import re
import subprocess
import time
from pathlib import Path

from report import Result
from selection import bare_name

FOLDER = Path("build-passed")
MESON_LINE = re.compile(r"(?m)^ *\d+/(\d+) (\S.*?) +(OK|EXPECTEDFAIL|FAIL|TIMEOUT|ERROR|UNEXPECTEDPASS) +[\d.]+s\b")


def read_fingerprint() -> str | None:
    """Of each file that git has or would add, with its mode. None: the tree is no checkout."""
    listing = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                             capture_output=True, check=False)
    if listing.returncode != 0 or not listing.stdout:
        return None
    digest = hashlib.sha256()
    for name in sorted(set(listing.stdout.split(b"\0")[:-1])):
        path = Path(os.fsdecode(name))
        if path.is_symlink():
            digest.update(b"%b\0link\0%b\0" % (name, os.readlink(name)))
        elif path.is_file():
            digest.update(b"%b\0%d\0" % (name, path.stat().st_mode & 0o100))
            digest.update(hashlib.sha256(path.read_bytes()).digest())
    return digest.hexdigest()[:16]


def read_log(build: str, log: Path) -> list[Result]:
    """The tests that have passed or failed so far. The output of each is the name of the log."""
    lines = MESON_LINE.findall(log.read_text(errors="replace"))
    # A failed test may quote another run of Meson, which has another total.
    return [Result(build, bare_name(name), verdict, str(log)) for total, name, verdict in lines if total == lines[0][0]]


class Memory:
    def __init__(self, fingerprint: str) -> None:
        self.folder = FOLDER / fingerprint
        self.folder.mkdir(parents=True, exist_ok=True)

    def new_log(self, build: str, lane: str) -> Path:
        return self.folder / f"{build}.{time.time_ns()}.{lane}.log"

    def read(self, build: str) -> list[Result]:
        """All results of the build, oldest first."""
        return [result for log in sorted(self.folder.glob(f"{build}.*.log")) for result in read_log(build, log)]

    def passed(self, build: str) -> set[str]:
        return {result.name for result in self.read(build) if result.has_passed}

    def note(self, build: str, names: list[str], verdict: str) -> None:
        """For verdicts that Meson does not give."""
        self.new_log(build, "noted").write_text("".join(f"1/1 {name} {verdict} 0s\n" for name in names))

    def flaky(self, build: str) -> list[Result]:
        """The failures of tests that have also passed."""
        passed = self.passed(build)
        return [result for result in self.read(build) if not result.has_passed and result.name in passed]
