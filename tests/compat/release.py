# SPDX-License-Identifier: Apache-2.0
"""The sources of release 2efc159, and how to compile them with libblixard-compat of a build.

2efc159.tar.xz is what "git archive" gives for PATHS, so the tests also run in a tree without history.
Run this file to write it again.
"""

import io
import lzma
import subprocess
import tarfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
COMMIT = "2efc159"
ARCHIVE = HERE / f"{COMMIT}.tar.xz"
UNIT_TESTS = ("cache", "call", "config", "held", "reserve", "service")
PATHS = ("include/blixard", "examples", "tests/consumer/consumer.c", "tests/live/tinyblix.sh", "tests/live/units.c",
         "tests/live/units.sh", "tests/support/test.h", "tests/unit/api/one.c", "tests/unit/api/one.h",
         *(f"tests/unit/api/test_{name}.c" for name in UNIT_TESTS))
WARNINGS = ["-Wall", "-Wextra", "-Werror", "-Wno-unused-parameter", "-Wno-missing-field-initializers"]


def read_history():
    """Returns the archive from git, or None if this tree lacks the commit."""
    try:
        return subprocess.run(["git", "-C", ROOT, "archive", COMMIT, *PATHS], capture_output=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None


def list_files(archive):
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        return {member.name: tar.extractfile(member).read() for member in tar if member.isfile()}


def read_sources():
    """Returns the content of each file by its path."""
    files = list_files(ARCHIVE.read_bytes())
    history = read_history()
    assert history is None or list_files(history) == files, f"{ARCHIVE} differs from {COMMIT}: run {__file__}"
    return files


def include_flags(build):
    return [f"-I{build}/compat", f"-I{ROOT}/compat", f"-I{ROOT}/include"]


if __name__ == "__main__":
    ARCHIVE.write_bytes(lzma.compress(read_history()))
