# SPDX-License-Identifier: Apache-2.0
"""what 10^4 keys and more cost: memory, a restart, a new member, a read, a delete"""
import os
import time

from measure import ETCD_KEYS_MAX

FILLED = "/bulk"  # where bench-bulk puts its keys


def seconds(work, *args):
    began = time.monotonic()
    work(*args)
    return time.monotonic() - began


def costs(cluster):
    """By name: the unit, and a member's costs."""
    follower = cluster.follower()
    return {
        "memory of a member": ("MB", max(cluster.resident_mb(name) for name in cluster.names)),
        "restart of a killed follower": ("s", seconds(cluster.restart, follower)),
        "restart of all members": ("s", seconds(cluster.restart, *cluster.names)),
    }


def add_bulk(bench, cluster, keys, *steps):
    for line in bench.program("bench-bulk", cluster.address(cluster.leader()), keys, *steps):
        bench.add(f"{keys:,} keys: {line['what']}", "ms", line["ms"])
        if line["what"] == "fill":
            bench.add(f"{keys:,} keys: put 1000 in a transaction", "us p50",
                      line["transaction_p50_us"])


def measure_cluster(bench, clusters, keys):
    own = clusters[0]
    add_bulk(bench, own, keys, "fill", "list")
    for other in clusters[1:]:
        bench.load(other, fill=True, keys=keys, writers=512, prefix=FILLED)
    found = {cluster.title: costs(cluster) for cluster in clusters}
    for what, (unit, _) in found[own.title].items():
        bench.add_each(f"{keys:,} keys: {what}", unit,
                       {title: each[what][1] for title, each in found.items()},
                       (f"{what} by keys", "keys", keys))
    bench.compare(clusters, f"{keys:,} keys: put 256 B, 64 writers", [("per_s", "per s")],
                  ("puts by keys", "keys", keys), keys=keys, prefix=FILLED)
    bench.add(f"{keys:,} keys: new member, until it has all", "s", seconds(own.join, "d"))
    add_bulk(bench, own, keys, "delete")


def measure_member(bench, keys):
    where = bench.path(f"member.{keys}")
    os.mkdir(where)
    for line in bench.program("bench-size", where, keys):
        if line["what"] == "start":
            bench.add(f"{keys:,} keys: start of a sole member", "ms", line["ms"])
            bench.add(f"{keys:,} keys: memory after that start", "MB", line["resident_mb"])
        elif line["what"] == "local get":
            bench.add(f"{keys:,} keys: local read in process", "ns", line["ns"],
                      curve=("local read by keys", "keys", keys))
            bench.add(f"{keys:,} keys: local reads on two threads", "per s",
                      1e9 / line["two_threads_ns"], ("one thread", 1e9 / line["ns"]))
            bench.add(f"{keys:,} keys: a dependent load in as much memory", "ns", line["miss_ns"])
        elif line["what"] == "delete subtrees":
            bench.add(f"{keys:,} keys: longest delete of 8000", "ms", line["longest_ms"])
            bench.add(f"{keys:,} keys: memory after all are deleted", "MB", line["resident_mb"])


def run(bench):
    keys = min(10000, bench.keys)
    while keys <= bench.keys:
        with bench.clusters(etcd=keys <= ETCD_KEYS_MAX) as clusters:
            measure_cluster(bench, clusters, keys)
        measure_member(bench, keys)
        keys *= 10
