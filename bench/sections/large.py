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


def await_snapshots(cluster: Blixard, count: int) -> None:
    """Waits until the first member has completed so many further snapshots."""
    pattern = cluster.path(f"{cluster.names[0]}/snapshots/*.db")
    seen = set(glob.glob(pattern))
    wanted = len(seen) + count

    def has_all() -> bool:
        time.sleep(0.05)  # the members need the CPUs
        seen.update(glob.glob(pattern))
        return len(seen) >= wanted

    until(has_all, "the next snapshot", 600)


def overwrite(bench: Bench, cluster: Blixard, keys: int, cycles: int) -> dict[str, float]:
    """Measures whole cycles from one snapshot to the next. A load of a fixed time would consist of
    a large snapshot, or miss it."""
    bulk(bench, cluster, keys, "fill")
    at = [cluster.leader()]
    with bench.beside(cluster, at, keys=keys, prefix=FILLED):
        await_snapshots(cluster, 1)
    cpu_us, written_mb = cluster.cpu_us(), cluster.written_mb()
    with bench.beside(cluster, at, keys=keys, prefix=FILLED) as figures:
        await_snapshots(cluster, cycles)
    return {"per_s": figures["per_s"], "max_us": figures["max_us"],
            "cpu_us": (cluster.cpu_us() - cpu_us) / figures["done_all"],
            "written": (cluster.written_mb() - written_mb) * 1e6 / figures["done_all"]}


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
        small = overwrite(bench, cluster, SMALL_KEYS, 3)
        large = overwrite(bench, cluster, bench.keys, 1)
        for field, unit in (("per_s", "per s"), ("cpu_us", "us CPU a put"),
                            ("written", "B written a put"), ("max_us", "us max")):
            bench.add(f"overwrites among {bench.keys:,} keys, 64 writers", unit, large[field],
                      (f"{SMALL_KEYS:,} keys", small[field]))
        add_waits(bench, cluster)
