# SPDX-License-Identifier: Apache-2.0
# mypy: allow-untyped-calls, disable-error-code=import
"""overwrites in the largest store against 10,000 keys, and a writer's longest waits there"""
import glob
import time
from collections.abc import Callable

from cluster import Blixard, until
from measure import Bench
from sections.keys import FILLED

SMALL_KEYS = 10000


def bulk(bench: Bench, cluster: Blixard, keys: int, step: str) -> None:
    bench.program("bench-bulk", cluster.address(cluster.leader()), keys, step)


def settle(cluster: Blixard) -> None:
    """Waits for the snapshots that the previous step has caused."""
    until(lambda: not glob.glob(cluster.path("*/snapshots/*.tmp")), "the end of all snapshots")


def overwrite(bench: Bench, cluster: Blixard, keys: int, ms: int) -> dict[str, float]:
    bulk(bench, cluster, keys, "fill")
    settle(cluster)
    figures: dict[str, float] = bench.load(cluster, keys=keys, prefix=FILLED, ms=ms)
    figures["written"] = figures["written_mb"] * 1e6
    return figures


def longest_wait_ms(bench: Bench, cluster: Blixard, work: Callable[[], object]) -> float:
    settle(cluster)
    with bench.beside(cluster, [cluster.leader()], writers=1) as figures:
        work()
    return float(figures["max_us"]) / 1000


def add_waits(bench: Bench, cluster: Blixard) -> None:
    works: dict[str, Callable[[], object]] = {
        "a snapshot": lambda: cluster.save_snapshot(cluster.leader()),
        "a list": lambda: bulk(bench, cluster, bench.keys, "list"),
        "a delete": lambda: bulk(bench, cluster, bench.keys, "delete"),
    }
    alone = longest_wait_ms(bench, cluster, lambda: time.sleep(1.5 * bench.ms / 1000))
    for what, work in works.items():
        bench.add(f"1 writer beside {what} of {bench.keys:,} keys", "ms max",
                  longest_wait_ms(bench, cluster, work), ("beside nothing", alone))


def run(bench: Bench) -> None:
    with bench.cluster() as cluster:
        small = overwrite(bench, cluster, SMALL_KEYS, bench.ms)
        # The snapshots of a large store are rare, and a short load could miss them.
        large = overwrite(bench, cluster, bench.keys, 5 * bench.ms)
        for field, unit in (("per_s", "per s"), ("cpu_us", "us CPU a put"),
                            ("written", "B written a put"), ("max_us", "us max")):
            bench.add(f"overwrites among {bench.keys:,} keys, 64 writers", unit, large[field],
                      (f"{SMALL_KEYS:,} keys", small[field]))
        add_waits(bench, cluster)
