# SPDX-License-Identifier: Apache-2.0
# mypy: allow-untyped-calls, disable-error-code=import
"""a hung disk, a slow disk, a silent member and a busy machine, beside etcd and ZooKeeper (as root)"""
import contextlib
import os
import select
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

from cluster import Cluster, Fault
from disks import SLOW_MS, Disk
from measure import WARM_MS, Bench, busy_processes, chosen
from network import Network, own_namespace

HANG_S = 8
SETTLE_S = 10  # from the begin of slow syncs until the puts count
SILENCE_S = 30  # ZooKeeper's client leaves a silent server after 7 s, and gives its session up 20 s later
HOLDERS = 12
SLICE_S = 60  # bench-load keeps the time of each put in memory


def add(bench: Bench, title: str, what: str, unit: str, value: float) -> None:
    bench.add(f"{title}: {what}", unit, value)


@contextlib.contextmanager
def on_own_disks(bench: Bench, title: str) -> Iterator[Cluster]:
    with contextlib.ExitStack() as stack:
        disks = {name: stack.enter_context(Disk(bench.bin("bench-disk"), bench.path(f"{title}.{name}")))
                 for name in Cluster.names}
        cluster = stack.enter_context(bench.store(title, disks=disks))
        cluster.wait_serving()
        yield cluster


def hang(bench: Bench, titles: list[str]) -> None:
    """The load is light, so all stores run at once. Each attempt has new clusters, which remember no earlier fault."""
    for _ in range(3 if bench.ms >= 2000 else 1):
        with contextlib.ExitStack() as stack:
            clusters = [stack.enter_context(on_own_disks(bench, title)) for title in titles]
            for cluster in clusters:
                bench.load(cluster, fill=True, keys=100)
            disks = [cluster.disks[cluster.leader()] for cluster in clusters]
            loads = [stack.enter_context(bench.beside(cluster, cluster.followers(), every=5, keys=100, timeout=2000))
                     for cluster in clusters]
            for disk in disks:
                stack.enter_context(disk.frozen())
            time.sleep(HANG_S)
        for title, figures in zip(titles, loads, strict=True):
            add(bench, title, f"no write while the leader's disk hangs for {HANG_S} s", "ms",
                min(figures["gap_ms"], HANG_S * 1000))


def check_syncs(bench: Bench) -> None:
    """Both ways in which the stores sync must take equally long."""
    with Disk(bench.bin("bench-disk"), bench.path("probe")) as disk:
        for way, flags in (("fdatasync()", 0), ("O_DIRECT and O_DSYNC", os.O_DIRECT | os.O_DSYNC)):
            bench.add(f"a sync by {way}, usual", "ms", disk.sync_ms(flags))
            with disk.slow():
                slow_ms = disk.sync_ms(flags)
            if not SLOW_MS <= slow_ms < 2 * SLOW_MS:
                raise Fault(f"a slow sync by {way} takes {slow_ms:.0f} ms instead of {SLOW_MS} ms")
            bench.add(f"a sync by {way}, slow", "ms", slow_ms)


def puts(bench: Bench, cluster: Cluster, victim: str, is_slow: bool) -> dict[str, Any]:
    """The figures of a load at the other two members, and under "peak_mb" the memory of each member."""
    settle_s = SETTLE_S if is_slow else 0
    cluster.wait_serving()
    cluster.reset_peaks()
    with bench.beside(cluster, [name for name in cluster.names if name != victim], may_fail=True, ms=bench.ms,
                      warm_ms=WARM_MS + settle_s * 1000) as figures, \
            cluster.disks[victim].slow() if is_slow else contextlib.nullcontext():
        time.sleep(settle_s + bench.ms / 1000)
    return {**figures, "peak_mb": {name: cluster.peak_mb(name) for name in cluster.names}}


def slow_member(bench: Bench, cluster: Cluster, role: str, victim: str) -> None:
    before, during, after = (puts(bench, cluster, victim, is_slow) for is_slow in (False, True, False))
    # The higher rate, so that a store gains nothing by a better place of its leader, or by having warmed up.
    usual = max(before["per_s"], after["per_s"])
    if usual == 0:
        raise Fault(f"{cluster.title} takes no put although its disks are sound")
    figures = [("puts", "% of the usual rate", 100 * during["per_s"] / usual), ("puts", "per s", during["per_s"]),
               ("usual puts", "per s", usual), ("failed puts", "count", during["failed"])]
    if role == "follower":
        figures += [("peak memory of that member", "MB", during["peak_mb"].pop(victim)),
                    ("peak memory of another member", "MB", max(during["peak_mb"].values())),
                    ("usual peak memory of a member", "MB", max(before["peak_mb"].values()))]
    for what, unit, value in figures:
        add(bench, cluster.title, f"slow {role}, {what}", unit, value)


def slow(bench: Bench, titles: list[str]) -> None:
    check_syncs(bench)
    for title in titles:
        with on_own_disks(bench, title) as cluster:
            bench.prepare(cluster)
            slow_member(bench, cluster, "follower", cluster.follower())
            slow_member(bench, cluster, "leader", cluster.leader())


@contextlib.contextmanager
def holder(cluster: Cluster, number: int) -> Iterator["subprocess.Popen[bytes]"]:
    """A client that holds a lock, and ends when it loses the lock. The holders name the members in different orders."""
    names = [cluster.names[(number + place) % 3] for place in range(3)]
    with open(cluster.path("holders.log"), "ab") as log, \
            subprocess.Popen(cluster.lock_command(f"lock{number}", names), stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE, stderr=log) as process:
        try:
            assert process.stdout
            if not select.select([process.stdout], [], [], 30)[0] or not process.stdout.readline():
                raise Fault(f"a client of {cluster.title} gets no lock")
            yield process
        finally:
            process.kill()


def connections_to(host: str) -> int:
    return subprocess.run(["ss", "-HOtnp", "state", "established", "dst", host], capture_output=True, text=True,
                          check=True).stdout.count("pid=")


def silent_member(bench: Bench, titles: list[str], role: str) -> None:
    """There is no load, so all stores run at once."""
    with own_namespace(), Network() as network, contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(bench.store(title, network=network)) for title in titles]
        for cluster in clusters:
            cluster.wait_serving()
        holders = [[stack.enter_context(holder(cluster, number)) for number in range(HOLDERS)] for cluster in clusters]
        for cluster in clusters:
            victim = cluster.leader() if role == "leader" else cluster.follower()
            add(bench, cluster.title, f"silent {role}, clients connected to it", f"of {HOLDERS}",
                connections_to(cluster.hosts[victim]))
            network.pull(f"{cluster.title}-{victim}")
        time.sleep(SILENCE_S)
        for title, processes in zip(titles, holders, strict=True):
            add(bench, title, f"silent {role}, locks lost", f"of {HOLDERS}",
                sum(process.poll() is not None for process in processes))


def silence(bench: Bench, titles: list[str]) -> None:
    for role in ("follower", "leader"):
        silent_member(bench, titles, role)


def elections_under_load(bench: Bench, cluster: Cluster) -> None:
    first_term, done, failed = cluster.term(), 0, 0
    for began_s in range(0, bench.load_s, SLICE_S):
        if began_s > 0:
            print(f"bench: {cluster.title} after {began_s} s: {cluster.term() - first_term} elections, "
                  f"{done:,} puts, {failed:,} failed", file=sys.stderr, flush=True)
            cluster.drop_history()
        figures = bench.load(cluster, list(cluster.names), writers=512, connections=9, may_fail=True, warm_ms=0,
                             ms=min(SLICE_S, bench.load_s - began_s) * 1000)
        done, failed = done + figures["done"], failed + figures["failed"]
    for what, unit, value in (("elections", "count", cluster.term() - first_term),
                              ("puts", "per s", done / bench.load_s), ("failed puts", "count", failed)):
        add(bench, cluster.title, f"{bench.load_s:,} s of full load, {what}", unit, value)


def load(bench: Bench, titles: list[str]) -> None:
    """On the machine's own file system. Each election counts, even if the leader stays the same."""
    for title in titles:
        with bench.store(title) as cluster:
            bench.load(cluster, fill=True)
            with busy_processes(bench.busy, 2 * bench.load_s):
                elections_under_load(bench, cluster)


EVENTS = {event.__name__: event for event in (hang, slow, silence, load)}


def run(bench: Bench) -> None:
    titles = chosen("BLX_BENCH_CONTESTANTS", bench.stores())
    for name in chosen("BLX_BENCH_EVENTS", [*EVENTS]):
        if name == "load" or os.geteuid() == 0:
            EVENTS[name](bench, titles if bench.round % 2 else titles[::-1])
        else:
            print(f"bench: the event {name} needs root", file=sys.stderr)
