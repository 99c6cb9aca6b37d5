# SPDX-License-Identifier: Apache-2.0
"""shards: puts and idle members by the number of groups, transactions over groups, and a move"""
import contextlib
import time

from cluster import Blixard
from report import many

COUNTS = (1, 4, 16, 64)
KEYS = 1000  # these are the children of PREFIX/0, and so the shard keys
PLAIN = "no rules"


def shard(cluster, name, prefix, *words):
    cluster.on(cluster.leader(), "--timeout", "120s", "shard", "add", name, prefix, *words, "--wait")


def syncs(cluster):
    return sum(cluster.status(name)["counters"]["log_syncs"] for name in cluster.names)


def packets(cluster):
    return sum(tcp["data_segs_out"] for tcp in cluster.tcp_counters().values())


def tcp_segments():
    """Of the whole machine, which must be quiet."""
    with open("/proc/net/snmp", encoding="ascii") as snmp:
        names, values = (line.split() for line in snmp if line.startswith("Tcp:"))
    return int(values[names.index("OutSegs")])


def puts(bench, cluster):
    """The writers are spread over the members, as the leaders are."""
    syncs_before, packets_before = syncs(cluster), packets(cluster)
    figures = bench.load(cluster, cluster.names, writers=512, connections=9, keys=KEYS)
    thousands = figures["done_all"] / 1000
    return {"per s": figures["per_s"], "us CPU each, all members": figures["cpu_us"],
            "packets per 1,000 puts": (packets(cluster) - packets_before) / thousands,
            "syncs per 1,000 puts": (syncs(cluster) - syncs_before) / thousands}


def idle(bench, cluster):
    time.sleep(8)  # the groups fall asleep, and the members become calm
    before = cluster.cpu_us(), cluster.switches(), tcp_segments()
    began = time.monotonic()
    time.sleep(max(5, bench.ms / 1000))
    after = cluster.cpu_us(), cluster.switches(), tcp_segments()
    cpu_us, wakes, segments = ((b - a) / (time.monotonic() - began) for a, b in zip(before, after))
    return {"% of a core": cpu_us / 1e4, "wake-ups per s": wakes, "TCP segments per s": segments}


def measure(bench, count):
    """Each cluster runs alone, because the segments of another one would count."""
    with Blixard(bench.path(f"groups{count}"), bench.build) as cluster:
        cluster.wait_serving()
        if count > 0:
            shard(cluster, "bench", "/bench/0", "--groups", str(count))
        return {"three idle members": idle(bench, cluster),
                "put 256 B, 512 writers": puts(bench, cluster)}


def by_count(bench):
    counts = (0, *COUNTS)
    found = {count: measure(bench, count) for count in (counts if bench.round % 2 else counts[::-1])}
    for what, plain in found[0].items():
        for unit in plain:
            for count in COUNTS:
                curve = ("puts by groups", "groups", count) if unit == "per s" else None
                bench.add(f"{what}, {many(count, 'group')}", unit, found[count][what][unit],
                          (PLAIN, plain[unit]), curve)


def transactions(bench, cluster):
    """The same puts, below /far1 to /far3 in three groups, and below /near1 to /near3 in one."""
    for number in (1, 2, 3):
        shard(cluster, f"far{number}", f"/far{number}/0", "--numbers", str(number))
        shard(cluster, f"near{number}", f"/near{number}/0", "--numbers", "1")
    loads = (("1 writer", {"writers": 1}, "p50_us", "us p50"),
             ("64 writers, 1 % at one key", {"writers": 64, "hot": 1}, "per_s", "per s"),
             ("64 writers, 50 % at one key", {"writers": 64, "hot": 50}, "per_s", "per s"))
    for count in (2, 3):
        for what, options, field, unit in loads:
            far, near = (bench.load(cluster, puts=count, prefix=prefix, keys=KEYS, **options)[field]
                         for prefix in ("/far", "/near"))
            bench.add(f"transaction over {count} groups, {what}", unit, far, ("one group", near))


def move(bench, cluster):
    """One writer is in the slot that moves, and one in another slot of the group that it leaves."""
    shard(cluster, "moving", "/moving", "--slots", "1", "--numbers", "1")
    bench.load(cluster, fill=True, prefix="/moving", keys=bench.keys, writers=512)
    at = [cluster.leader()]
    with contextlib.ExitStack() as stack:
        stack.enter_context(bench.beside(cluster, at, prefix="/moving", keys=bench.keys, writers=16))
        inside, outside = (stack.enter_context(bench.beside(cluster, at, prefix=prefix, keys=1,
                                                            writers=1))
                           for prefix in ("/moving", "/near1"))
        began = time.monotonic()
        cluster.on(at[0], "--timeout", "600s", "shard", "rebalance", "moving", "--numbers", "2",
                   "--wait")
        seconds = time.monotonic() - began
    what = f"a slot of {bench.keys:,} keys moves under 16 writers"
    bench.add(what, "s", seconds)
    bench.add(f"{what}: a put in it", "us max", inside["max_us"])
    bench.add(f"{what}: a put elsewhere", "us max", outside["max_us"])


def run(bench):
    by_count(bench)
    with bench.cluster() as cluster:
        cluster.wait_serving()
        transactions(bench, cluster)
        move(bench, cluster)
