# SPDX-License-Identifier: Apache-2.0
"""shards: puts in 4 and 64 groups, and a contended key; five turns in each round"""
import contextlib
from typing import Any

from cluster import Blixard  # type: ignore
from sections.groups import KEYS, PLAIN, puts, shard  # type: ignore

COUNTS = (0, 4, 64)
TURNS = 5  # they share the clusters, because 64 groups take long to set up


def compare_puts(bench: Any, clusters: dict[int, Any], step: int) -> None:
    found = {count: puts(bench, clusters[count]) for count in COUNTS[::step]}
    for unit, plain in found[0].items():
        for count in COUNTS[1:]:
            bench.add(f"put 256 B, 512 writers, {count} groups", unit, found[count][unit],
                      (PLAIN, plain))


def compare_contention(bench: Any, cluster: Any, step: int) -> None:
    """A starved writer shows as a longest wait far above the mean, which is 64 / rate."""
    for where, at in (("one member", cluster.leader()), ("three members", cluster.names)):
        found = {prefix: bench.load(cluster, at, puts=2, prefix=prefix, keys=KEYS, writers=64,
                                    hot=50, warm_ms=200) for prefix in ("/far", "/near")[::step]}
        for field, unit in (("per_s", "per s"), ("p99_us", "us p99"), ("max_us", "us max")):
            bench.add(f"transaction over 2 groups, 64 writers at {where}, 50 % at one key", unit,
                      found["/far"][field], ("one group", found["/near"][field]))


def run(bench: Any) -> None:
    with contextlib.ExitStack() as stack:
        clusters = {count: stack.enter_context(Blixard(bench.path(f"groups{count}"), bench.build))
                    for count in COUNTS}
        for count, cluster in clusters.items():
            cluster.wait_serving()
            if count > 0:
                shard(cluster, "bench", "/bench/0", "--groups", str(count))
        for turn in range(TURNS):
            compare_puts(bench, clusters, (-1) ** turn)
        for name, group in (("far1", "1"), ("far2", "2"), ("near1", "1"), ("near2", "1")):
            shard(clusters[4], name, f"/{name}/0", "--numbers", group)
        for turn in range(TURNS):
            compare_contention(bench, clusters[4], (-1) ** turn)
