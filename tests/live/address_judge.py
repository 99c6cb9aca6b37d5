#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""address_judge.py ADDRESS PORT PID...: follows a floating address, until it is killed.

Each PID is a process in the network of one host. The lines are "MS has HOST" and "MS lacks HOST",
"MS twice" when two hosts have the address at once, and "MS gap LENGTH HOST" when a client that
asks every 10 ms gets its first answer from another host.
"""
import ipaddress
import pathlib
import socket
import sys
import threading
import time

address, port, pids = ipaddress.ip_address(sys.argv[1]), int(sys.argv[2]), sys.argv[3:]
table, entry = (("fib_trie", f"-- {address}\n") if address.version == 4
                else ("if_inet6", address.packed.hex()))


def say(text):
    sys.stdout.write(f"{time.time() * 1000:.0f} {text}\n")
    sys.stdout.flush()


def holders():
    return {host for host, pid in enumerate(pids, 1)
            if entry in pathlib.Path(f"/proc/{pid}/net/{table}").read_text()}


def ask():
    client = socket.socket(socket.AF_INET if address.version == 4 else socket.AF_INET6,
                           socket.SOCK_DGRAM)
    client.settimeout(0.01)
    last, answered = None, time.monotonic()
    while True:
        try:
            client.sendto(b"?", (str(address), port))
            host = client.recv(64).decode()
        except OSError:
            host = None
        if host is not None:
            if host != last:
                say(f"gap {(time.monotonic() - answered) * 1000:.0f} {host}")
            last, answered = host, time.monotonic()
            time.sleep(0.01)  # between two requests


threading.Thread(target=ask, daemon=True).start()
before = set()
while True:
    now = holders()
    # The hosts are read one after the other, so only a second round proves an overlap.
    if len(now) > 1 and len(now & holders()) > 1:
        say("twice")
    for host in sorted(before - now):
        say(f"lacks {host}")
    for host in sorted(now - before):
        say(f"has {host}")
    before = now
    time.sleep(0.01)  # between two samples
