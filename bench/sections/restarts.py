# SPDX-License-Identifier: Apache-2.0
# mypy: allow-untyped-calls, disable-error-code=import
"""needless restarts with failover.time 3s, during -t and beside -b busy processes (as root)"""
import contextlib
import itertools
import os
import statistics
import sys
import time

from contest import can_run, contest
from measure import Bench, busy_processes


def cpu_ticks() -> tuple[int, int]:
    """Idle ones, and all."""
    with open("/proc/stat", encoding="ascii") as stat:
        fields = [int(word) for word in stat.readline().split()[1:9]]
    return fields[3] + fields[4], sum(fields)


def run(bench: Bench) -> None:
    if not can_run():
        return
    with contest("blixard", bench.build, "blixard exclusive") as hosts, contextlib.ExitStack() as stack:
        hosts.owner()
        stack.enter_context(busy_processes(bench.busy, bench.ms // 1000))
        witness, began, (idle, total) = hosts.witness, time.monotonic(), cpu_ticks()
        first = len(witness.samples) - 1
        seen, loads = first + 1, []
        while (left := began + bench.ms / 1000 - time.monotonic()) > 0:
            time.sleep(min(left, 10))
            loads.append(os.getloadavg()[0])
            if len(witness.samples) > seen or len(loads) % 30 == 0:
                print(f"bench: after {time.monotonic() - began:.0f} s, at a load of {loads[-1]:.1f}: "
                      f"{witness.samples[seen:] or 'no change'}", file=sys.stderr, flush=True)
            if len(witness.samples) > seen:
                seen = len(witness.samples)
                hosts.ask("for i in 1 2 3; do journal $i 20; done")
        idle_after, total_after = cpu_ticks()
        samples = witness.samples[first:]
        changes = list(itertools.pairwise(samples))
        for what, unit, value in (
                ("duration", "min", (time.monotonic() - began) / 60),
                ("needless stops or restarts of the service", "times",
                 sum(bool(set(old.processes) - set(new.processes)) for old, new in changes)),
                ("needless losses of the address", "times",
                 sum(bool(set(old.addresses) - set(new.addresses)) for old, new in changes)),
                ("longest time without an answer", "s", witness.outage_s(began, time.monotonic())),
                ("the CPUs were busy", "%", 100 - 100 * (idle_after - idle) / (total_after - total)),
                ("load average, median", "tasks", statistics.median(loads)),
                ("load average, highest", "tasks", max(loads))):
            bench.add(what, unit, value)
