#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""prefork.py PROGRAM: the workers of examples/prefork.c hand their member over, and lose no request."""
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile

PORT = pathlib.Path(__file__).resolve().parent.parent / "support" / "port.py"
REQUESTS = 20
revisions = []


def start(*member):
    worker = subprocess.Popen([sys.argv[1], f"{root}/socket", *member], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True, bufsize=1)
    stack.enter_context(worker)
    stack.callback(worker.kill)
    return worker


def ask(*workers):
    for worker in workers:
        worker.stdin.write("/key\n" * REQUESTS)


def expect(*workers):
    for worker in workers:
        for _ in range(REQUESTS):
            line = worker.stdout.readline()
            assert line.startswith("stored "), line
            revisions.append(int(line.split()[1]))


def count_threads(worker):
    return len(os.listdir(f"/proc/{worker.pid}/task"))


with tempfile.TemporaryDirectory(prefix="blx-prefork-") as root, contextlib.ExitStack() as stack:
    member = f"{root}/data", f"127.0.0.1:{int(subprocess.check_output([sys.executable, PORT]))}"
    client = start()
    ask(client)  # before any member exists
    old, new = start(*member), start(*member)  # a reload during the bootstrap
    ask(old, new)
    expect(client, old, new)
    for generation in range(8):
        ask(client, old, new)
        if generation % 2 == 0:
            old.stdin.close()
            expect(old)
            assert old.wait() == 0
        else:
            expect(old)
            old.kill()
        expect(client, new)
        assert count_threads(client) == count_threads(new) == 1
        old, new = new, start(*member)
    # A write that was sent again is applied once. Only the cluster version takes other revisions.
    assert len(set(revisions)) == len(revisions) and max(revisions) <= len(revisions) + 1, sorted(revisions)
