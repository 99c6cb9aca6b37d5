# SPDX-License-Identifier: Apache-2.0
"""members behind a link of 80 ms, 0.1 % loss and 200 Mbit/s; only as root"""
import contextlib
import os
import re
import sys
import time

from cluster import Blixard, Fault, until
from regions import Regions

LINK = ("rtt=80", "loss=0.1", "rate=200")
CONGESTION = "cubic"  # the default of most hosts
STORE_BYTES = 48 << 20
VALUE_BYTES = 16384


class Four(Blixard):
    """The last member is made a learner."""
    names = ("a", "b", "c", "d")


def leads_after_transfer(cluster):
    with contextlib.suppress(Fault):
        cluster.on("a", "cluster", "transfer", "a")
    return cluster.leads("a")


@contextlib.contextmanager
def spread(bench, far, *options):
    """Three voters and a learner, of which these are far. Member a leads."""
    with Regions(bench, far, LINK, CONGESTION) as regions, \
            Four(bench.path("blixard"), bench.build, options, regions) as cluster:
        cluster.wait_serving()
        until(lambda: leads_after_transfer(cluster), "a as the leader")
        cluster.on("a", "cluster", "demote", "d")
        yield regions, cluster


def with_near_majority(bench):
    figures = {}
    for far in ((), ("c", "d")):
        with spread(bench, far) as (regions, cluster):
            figures[far] = [bench.load(cluster, "a", writers=count) for count in (1, 64)]
            if far:
                regions.set("rate=10")
                figures[far].append(bench.load(cluster, "a"))
    (one, many), (far_one, far_many, thin) = figures.values()
    what = "a voter and a learner far"
    bench.add(f"{what}, 1 writer", "us p50", far_one["p50_us"], ("all near", one["p50_us"]))
    bench.add(f"{what}, 64 writers", "per s", far_many["per_s"], ("all near", many["per_s"]))
    bench.add(f"{what} at 10 Mbit/s, 64 writers", "per s", thin["per_s"],
              ("all near", many["per_s"]))


def with_far_majority(bench, stream):
    with spread(bench, ("b", "c")) as (_, cluster):
        for writers in (1, 64, 4096):
            figures = bench.load(cluster, "a", writers=writers, warm_ms=1500)
            bench.add(f"majority far, {writers} writers", "us p50", figures["p50_us"])
            bench.add(f"majority far, {writers} writers", "per s", figures["per_s"])
        figures = bench.load(cluster, "a", writers=256, size=VALUE_BYTES, keys=256, warm_ms=1500)
        bench.add("majority far, puts of 16 KiB to two voters", "MB/s on the link",
                  2 * figures["per_s"] * VALUE_BYTES / 1e6, stream)


def fetched(cluster):
    with open(cluster.path("d.log"), encoding="utf-8") as log:
        return re.search(r"fetched \S+ (\d+) bytes in (\d+) ms", log.read())


def catch_up(bench, stream):
    """The learner misses the filling of the store: once in a short log, once in a long one."""
    for is_short in (True, False):
        log = ("--snapshot-entries", "50") if is_short else ("--log-bytes", str(8 * STORE_BYTES))
        with spread(bench, ("d",), "--log-level", "info", *log) as (_, cluster):
            cluster.kill("d")
            bench.load(cluster, "a", fill=True, size=VALUE_BYTES, keys=STORE_BYTES // VALUE_BYTES)
            while is_short and cluster.status("a")["counters"]["snapshots_taken"] < 3:
                bench.load(cluster, "a", size=VALUE_BYTES, keys=64, ms=200, warm_ms=1)
            wanted = cluster.status("a")["commit_index"]
            began = time.monotonic()
            cluster.start("d")
            until(lambda: time.sleep(0.1) or cluster.status("d").get("applied_index", 0) >= wanted,
                  "the learner with all data")
            seconds = time.monotonic() - began
            found = fetched(cluster)
            if bool(found) != is_short:
                raise Fault("the learner has caught up in the wrong way")
            if found:
                bench.add("snapshot to a far learner", "MB/s",
                          int(found[1]) / 1e3 / int(found[2]), stream)
            else:
                bench.add("log to a far learner", "MB/s", STORE_BYTES / 1e6 / seconds, stream)


def run(bench):
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        print("bench: links needs root and /dev/net/tun", file=sys.stderr)
        return
    with Regions(bench, (), LINK, CONGESTION) as regions:
        stream = ("a TCP stream with BBR", regions.stream_mb_per_s("bbr", STORE_BYTES))
        bench.add("a TCP stream with CUBIC, 16 MiB", "MB/s",
                  regions.stream_mb_per_s("cubic", 16 << 20), stream)
    with_near_majority(bench)
    with_far_majority(bench, stream)
    catch_up(bench, stream)
