#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A daemon of which one copy works at a time. The others wait, and take over when it ends or hangs.

    daemon.py unix:/run/blixard/blixard.sock NAME

The work is to count. Each step is guarded by the fencing token, so a copy that was paused for
longer than its lease cannot write over its successor.
"""
import signal
import sys
import time

import blixard

COUNTER = "/example/counter"


def step(client: blixard.Client, lock: blixard.Lock) -> None:
    try:
        current = client.get(COUNTER)
        count, revision = int(current.data) + 1, current.revision
    except blixard.NotFound:
        count, revision = 1, 0
    # if_revision() also stops a late step whose outcome was unknown.
    guards = blixard.Txn().if_held(lock).if_revision(COUNTER, revision)
    client.commit(guards.put(COUNTER, str(count)))
    print(f"counted to {count} with token {lock.fence}", flush=True)


def main(address: str, name: str) -> None:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))  # the with statements then release all
    with blixard.connect(address) as client:
        while True:
            try:
                with client.elect("example", name, ttl=5) as lock:
                    step(client, lock)
                    while not lock.wait_lost(timeout=1):
                        step(client, lock)
            except (blixard.Conflict, blixard.NotFound, blixard.NoQuorum, blixard.NotConnected,
                    blixard.Timeout) as error:
                print(f"{error}; outcome {error.outcome.name}", file=sys.stderr)
                time.sleep(1)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(sys.argv[1], sys.argv[2])
