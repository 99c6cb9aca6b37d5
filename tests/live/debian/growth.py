#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Whether the long-lived processes of blixard on a host grow.

growth.py sample HOST_DIR        prints "SECOND UNIT PID ANONYMOUS_KIB DESCRIPTORS" for each, until it is killed
growth.py check FILE UNIT...     prints the series, and fails if one grows, or if no process of a UNIT has lasted
growth.py --selftest             checks the checker

The first quarter of a life is its warm-up.
A process grows if all of its last quarter is above the median of its second.
"""
import collections
import contextlib
import os
import re
import statistics
import sys
import time
from pathlib import Path

INTERVAL = 3
COLUMNS = 12


def allowed(unit, measure, usual):
    """The allocator keeps some of what is freed. A member's black box takes more than an hour to fill."""
    if measure == "descriptors":
        return usual + 2  # they vary with the services that the host is given
    return usual * 1.05 + (2048 if unit == "blixard.service" else 256)


def sample(host):
    group, began = Path(Path(host, "cgroup").read_text().strip()), time.monotonic()
    while True:
        second = round(time.monotonic() - began)
        for unit, _, _ in os.walk(group):
            with contextlib.suppress(OSError, TypeError):  # units and processes end at any time
                for pid in Path(unit, "cgroup.procs").read_text().split():
                    if Path(os.readlink(f"/proc/{pid}/exe")).name.startswith("blixard"):
                        kib = re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1]
                        print(second, Path(unit).name, pid, kib, len(os.listdir(f"/proc/{pid}/fd")), flush=True)
        time.sleep(INTERVAL)


def parts(values, count):
    return [values[len(values) * i // count:len(values) * (i + 1) // count] for i in range(count)]


def faults(lives, must_last):
    """lives has the samples (second, KiB, descriptors) of each (unit, pid)."""
    end = max((life[-1][0] for life in lives.values()), default=0)
    lasting = {key: life for key, life in lives.items() if len(life) >= COLUMNS and life[-1][0] - life[0][0] > end / 4}
    for unit in must_last:
        if not any(key[0] == unit and (life[0][0], life[-1][0]) == (0, end) for key, life in lasting.items()):
            yield f"{unit}: no process has lasted from the first sample to the last"
    for (unit, pid), life in lasting.items():
        for column, measure in enumerate(("KiB", "descriptors"), 1):
            values = [row[column] for row in life]
            print(f"{unit:38}{measure:>12}", *(f"{min(part):6}" for part in parts(values, COLUMNS)))
            _, early, _, late = parts(values, 4)
            if min(late) > allowed(unit, measure, usual := statistics.median_high(early)):
                yield f"{unit}: process {pid} has grown from {usual} to at least {min(late)} {measure}"


def check(path, *must_last):
    lives = collections.defaultdict(list)
    rows = [line.split() for line in Path(path).read_text().split("\n")[:-1]]
    for second, unit, pid, *values in rows:
        if second != rows[-1][0]:  # that sample may be incomplete
            lives[unit, pid].append([int(second), *map(int, values)])
    print(f"the least value in each of {COLUMNS} parts of a process' life:")
    return "\n".join(faults(lives, must_last)) or 0


def selftest():
    def found(kib=lambda _: 9000, descriptors=lambda _: 30, seconds=range(100)):
        return len(list(faults({("u", 1): [[at, kib(at), descriptors(at)] for at in seconds]}, ["u"])))

    assert found() == 0
    assert found(kib=lambda at: 9000 + min(at, 25) * 400 + at % 10 * 300) == 0
    assert found(kib=lambda at: 9000 + at * 40) == 1
    assert found(descriptors=lambda at: 30 + at // 5) == 1
    assert found(seconds=range(1, 100)) == found(seconds=range(3)) == 1


VERBS = {"sample": sample, "check": check, "--selftest": selftest}
if len(sys.argv) < 2 or sys.argv[1] not in VERBS:
    sys.exit(__doc__)
sys.exit(VERBS[sys.argv[1]](*sys.argv[2:]))
