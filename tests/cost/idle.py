#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Bounds what an idle host takes: the size of a new data directory, and the memory that the guard maps.

idle.py BLIXARD SITE      SITE is the program of site.c
"""
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

BLIXARD, SITE = sys.argv[1:3]


def check_directory(folder):
    assert shutil.disk_usage(folder).free > 512 << 20, 'on a small disk the log takes its full segments at once'
    with subprocess.Popen([SITE, folder / 'data', folder / 'socket'], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True) as member:
        print(file=member.stdin, flush=True)
        assert member.stdout.readline()
        deadline = time.monotonic() + 30
        while not (folder / 'data/reserve').exists():
            assert time.monotonic() < deadline, 'the member makes no reserve'
            time.sleep(0.05)  # a poll
    size = sum(path.stat().st_size for path in (folder / 'data').rglob('*'))
    print(f'{size} bytes in a new directory; at most 1000000')
    assert size <= 1_000_000


def check_guard(folder):
    """The killer is a fork of the guard, and locks all that the guard maps."""
    until_ns = time.monotonic_ns() + 600 * 10**9
    (folder / 'hold').write_text(f'until {until_ns}\n')
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(folder / 'notify'))
        manager.settimeout(30)
        with subprocess.Popen([BLIXARD, 'guard', '--run-dir', folder],
                              env={**os.environ, 'NOTIFY_SOCKET': str(folder / 'notify')}) as guard:
            try:
                assert re.fullmatch(rb'READY=1\nWATCHDOG_USEC=\d+\nWATCHDOG=1', manager.recv(256))
                status = Path(f'/proc/{guard.pid}/status').read_text()
                libraries = set(re.findall(r'/(lib[^/.]*)\.so', Path(f'/proc/{guard.pid}/maps').read_text()))
            finally:
                guard.terminate()
        assert guard.returncode == 0
    kib = int(re.search(r'VmSize:\s+(\d+)', status)[1])
    print(f'the guard maps {kib} KiB, at most 4096, with {sorted(libraries)}')
    assert libraries <= {'libc', 'libmnl'} and kib <= 4096


with tempfile.TemporaryDirectory(prefix='blixard-cost.') as name:
    check_directory(Path(name))
    check_guard(Path(name))
