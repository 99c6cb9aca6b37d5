# SPDX-License-Identifier: Apache-2.0
"""shards: what a put costs the busiest of 3, 6, 12 and 24 members, with the same groups"""
import time
from typing import Any

from cluster import Blixard, Fault  # type: ignore
from measure import WARM_MS  # type: ignore
from sections.groups import shard  # type: ignore

SIZES = (3, 6, 12, 24)
GROUPS = 24
SLOTS = 40 * GROUPS
KEYS = 10**8  # in 100,000 shard keys, so that the slots get equal shares
RATE = 2000
WRITERS = 128  # for each member
SLEEP_S = 1  # until the groups sleep

Figures = dict[str, float]  # by unit


class Voters(Blixard):  # type: ignore
    def __init__(self, bench: Any, size: int) -> None:
        self.names = tuple(f"m{number:02}" for number in range(size))
        super().__init__(bench.path(f"size{size}"), bench.build)

    def logs(self) -> dict[str, Figures]:
        found = {}
        for name in self.names:
            status = self.status(name)
            if not status:
                raise Fault(f"{name} does not answer")
            found[name] = {"syncs": status["counters"]["log_syncs"],
                           "kB logged": status["counters"]["log_bytes_written"] / 1000,
                           "entries of group 0": status["commit_index"]}
        return found

    def traffic(self) -> dict[str, Figures]:
        return {name: {"packets sent": tcp["data_segs_out"], "kB sent": tcp["bytes_sent"] / 1000}
                for name, tcp in self.tcp_counters().items()}

    def cpu(self) -> dict[str, Figures]:
        return {name: {"ms of CPU": self.cpu_us(name) / 1000} for name in self.names}


def most_growth(before: dict[str, Figures], after: dict[str, Figures]) -> Figures:
    """For each unit, that of the member in which it has grown most."""
    return {unit: max(after[name][unit] - before[name][unit] for name in after) for unit in next(iter(after.values()))}


def puts(bench: Any, cluster: Voters, **options: int) -> Figures:
    """The slow readings come first and last, so that they do not count in the others."""
    logs, traffic, cpu = cluster.logs(), cluster.traffic(), cluster.cpu()
    load = bench.load(cluster, cluster.names, connections=len(cluster.names), keys=KEYS, warm_ms=0, **options)
    most = most_growth(cpu, cluster.cpu()) | most_growth(traffic, cluster.traffic()) | most_growth(logs, cluster.logs())
    if load["failed"]:
        raise Fault(f"{load['failed']} puts have failed on {len(cluster.names)} members")
    return {f"{unit} per 1,000 puts": 1000 * count / load["done_all"] for unit, count in most.items()}


def idle(bench: Any, cluster: Voters) -> Figures:
    time.sleep(SLEEP_S)
    before, began = cluster.cpu(), time.monotonic()
    time.sleep(bench.ms / 1000)
    return {"% of a core": most_growth(before, cluster.cpu())["ms of CPU"] / (time.monotonic() - began) / 10}


def measure(bench: Any, size: int) -> dict[str, Figures]:
    with Voters(bench, size) as cluster:
        cluster.wait_serving()
        shard(cluster, "bench", "/bench", "--groups", str(GROUPS), "--slots", str(SLOTS))
        # The first puts open sessions, and make the members allocate memory and log segments.
        bench.load(cluster, cluster.names, connections=size, keys=KEYS, rate=RATE, warm_ms=0, ms=WARM_MS)
        return {"idle": idle(bench, cluster),
                f"{RATE:,} puts a second": puts(bench, cluster, rate=RATE),
                f"{WRITERS} writers a member": puts(bench, cluster, writers=WRITERS * size)}


def run(bench: Any) -> None:
    found = {size: measure(bench, size) for size in (SIZES if bench.round % 2 else SIZES[::-1])}
    for what, smallest in found[SIZES[0]].items():
        for unit in smallest:
            for size in SIZES[1:]:
                bench.add(f"{what}, {size} members", unit, found[size][what][unit],
                          (f"{SIZES[0]} members", smallest[unit]))
