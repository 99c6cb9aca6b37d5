#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""filter.py PAGE HOST: a hardened unit allows each system call that the page lists, and the host's
members and clients live with these calls alone."""
import ctypes
import os
import pathlib
import re
import subprocess
import sys


def group(name):
    """Returns the calls of a group of systemd."""
    text = subprocess.check_output(["systemd-analyze", "syscall-filter", name], text=True)
    words = re.findall(r"^ +([@\w-]+)$", text, re.MULTILINE)
    return set().union(*(group(word) if word[0] == "@" else {word} for word in words))


page, host = sys.argv[1:]
section = pathlib.Path(page).read_text().split("## System calls")[1].split("\n## ")[0]
rows = [line.split("|")[2] for line in section.splitlines() if line.startswith("|")]
calls = set(re.findall(r"`(\w+)`", " ".join(rows)))
forbidden = calls - (group("@system-service") - group("@privileged") - group("@resources"))
assert calls and not forbidden, f"a hardened unit forbids {sorted(forbidden)}"

resolve = ctypes.CDLL("libseccomp.so.2").seccomp_syscall_resolve_name
numbers = [resolve(call.encode()) for call in calls]  # negative: this architecture lacks it
os.environ["BLX_CALLS"] = " ".join(str(number) for number in numbers if number >= 0)
if subprocess.run([host, "filter"], check=False).returncode != 0:
    sys.exit(f"After a bad system call, \"strace -f {sys.argv[0]} {page} {host}\" shows which one.")
