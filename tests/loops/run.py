#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs members without threads, and checks by strace that they start none and handle no signal.

usage: run.py case TEST_LOOPS NAME | run.py example PROGRAM
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

FORBIDDEN = "clone,?clone3,?fork,?vfork,rt_sigaction,?sigaction"
STORY = "read: all members run\nthe leader has stopped\nread: the others go on\n"
PORT = pathlib.Path(__file__).resolve().parent.parent / "support" / "port.py"


def can_trace():
    return shutil.which("strace") and subprocess.run(
        ["strace", "-o", os.devnull, "true"], check=False).returncode == 0


def run(command, log):
    """Returns the output of the command, and its forbidden calls and signals, if there is a log."""
    tracer = ["strace", "-f", "--seccomp-bpf", "-qq", "-e", "trace=" + FORBIDDEN, "-o", log]
    result = subprocess.run((tracer if log else []) + command, stdout=subprocess.PIPE, text=True,
                            check=False)
    print(result.stdout, end="")
    if result.returncode != 0:
        sys.exit(f"{command[0]}: exit status {result.returncode}")
    return result.stdout, pathlib.Path(log).read_text() if log else ""


def main(kind, program, name=None):
    if name == "cycles":
        os.environ["GLIBC_TUNABLES"] = "glibc.malloc.tcache_count=0"
    with tempfile.TemporaryDirectory(dir="/dev/shm" if os.access("/dev/shm", os.W_OK) else None,
                                     prefix="blx-loops-") as root:
        log = root + "/strace" if can_trace() else None
        if kind == "case":
            _, calls = run([program, name, root], log)
        else:
            ports = set()
            while len(ports) < 3:
                ports.add(int(subprocess.check_output([sys.executable, PORT])))
            output, calls = run([program, root] + [f"127.0.0.1:{port}" for port in ports], log)
            if output != STORY:
                sys.exit("the example should have printed:\n" + STORY)
    if not log:
        print("SKIPPED: the run has passed, but strace does not work here")
        sys.exit(77)
    # This case ends with members that have threads. It shows that the trace would see them.
    if name == "cycles":
        sys.exit(0 if re.search(r"clone3?\(", calls) else "strace has seen no thread")
    sys.exit("forbidden calls:\n" + calls if calls else 0)


main(*sys.argv[1:])
