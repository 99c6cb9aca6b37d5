# SPDX-License-Identifier: Apache-2.0
"""how long a single writer waits at worst while the members do something else"""
import json
import subprocess
import time

from cluster import Fault
from measure import ETCD_KEYS_MAX, WARM_MS


def add(bench, what, figures):
    """figures: of bench-load, by title of a cluster."""
    bench.add(f"put 256 B, 1 writer, beside {what}", "puts timed", figures["blixard"]["done"])
    for field, unit in (("p999_us", "us p99.9"), ("max_us", "us max")):
        bench.add_each(f"put 256 B, 1 writer, beside {what}", unit,
                       {title: found[field] for title, found in figures.items()})


def beside(bench, cluster, work):
    """The figures of a writer at the leader meanwhile, by title of the cluster."""
    with bench.beside(cluster, [cluster.leader()], writers=1) as figures:
        work(cluster)
    return {cluster.title: figures}


def for_each(bench, clusters):
    """What every kind of cluster can do."""
    works = {
        "nothing": lambda cluster: time.sleep(5 * bench.ms / 1000),
        f"the leader saving a snapshot of {bench.keys:,} keys":
            lambda cluster: cluster.save_snapshot(cluster.leader()),
        "a follower being killed, restarting and catching up":
            lambda cluster: cluster.restart(cluster.follower()),
    }
    alone = None
    for what, work in works.items():
        figures = {}
        for cluster in clusters:
            figures.update(beside(bench, cluster, work))
        add(bench, what, figures)
        if alone is None:
            alone = figures["blixard"]["p999_us"]
        else:
            bench.add(f"put 256 B, 1 writer, beside {what}", "times the p99.9 beside nothing",
                      figures["blixard"]["p999_us"] / alone)


def leases(bench, cluster):
    """The writer starts after the keys were put, and just before they expire."""
    count = max(1000, bench.keys // 10)
    at = cluster.leader()
    words = [bench.bin("bench-bulk"), cluster.address(at), str(count), "expire"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as process:
        left_ms = json.loads(process.stdout.readline() or "{}").get("left_ms", 0)
        time.sleep(max(0, left_ms - WARM_MS - 100) / 1000)
        figures = beside(bench, cluster, lambda _: process.wait())
        line = process.stdout.readline()
    if process.returncode != 0:
        raise Fault(f"{' '.join(words)} ended with {process.returncode}")
    add(bench, f"{count:,} leases that expire together", figures)
    bench.add(f"{count:,} leases with a key each, until all keys are gone", "ms after their end",
              json.loads(line)["ms"])


def causes(bench, cluster):
    """What the loops did meanwhile that took long. The rest of the wall time is other processes."""
    for whose, name in (("the leader's", cluster.leader()), ("a follower's", cluster.follower())):
        for stall in cluster.status(name).get("loop_stalls", []):
            what = f"{whose} loop: {stall['doing']}"
            bench.add(what, "ms wall, longest", stall["longest_ms"])
            bench.add(what, "ms CPU, longest", stall["longest_cpu_ms"],
                      bar=(f"longest stalls of {whose} loop", stall["doing"]))
            bench.add(what, "page faults in that", stall["longest_cpu_faults"])
            bench.add(what, "times over 1 ms CPU", stall["cpu_count"])


def run(bench):
    with bench.clusters(etcd=bench.keys <= ETCD_KEYS_MAX) as clusters:
        own, *others = clusters

        def bulk(step):
            bench.program("bench-bulk", own.address(own.leader()), bench.keys, step)

        add(bench, f"transactions of 1000 keys, {bench.keys:,} in all",
            beside(bench, own, lambda _: bulk("fill")))
        for other in others:
            bench.load(other, fill=True, keys=bench.keys, writers=512)
        for_each(bench, clusters)
        add(bench, f"a list of {bench.keys:,} keys", beside(bench, own, lambda _: bulk("list")))
        add(bench, f"the delete of {bench.keys:,} keys",
            beside(bench, own, lambda _: bulk("delete")))
        leases(bench, own)
        causes(bench, own)
