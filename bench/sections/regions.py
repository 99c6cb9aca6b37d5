# SPDX-License-Identifier: Apache-2.0
"""a follower cluster behind a link of 80 ms and 0.1 % loss; only as root"""
import contextlib
import json
import os
import subprocess
import sys
import time

from cluster import Blixard, Fault, until
from regions import Regions

LINK = ("rtt=80", "loss=0.1")
CONGESTION = "cubic"  # the default of most hosts
RATES = (1000, 20000)
OUTAGE_RATE = 1000
OUTAGE_TIMES = 30  # an outage lasts this many times as long as a load: by default 60 s


class Follower(Blixard):
    names = ("x", "y", "z")


def region(cluster, *words):
    """Runs a verb of the region at the leader. Returns how many seconds it took."""
    name = cluster.leader()
    began = time.monotonic()
    done = subprocess.run([*cluster.network.inside(name), cluster.program, "--socket",
                           cluster.path(name + ".sock"), "--timeout", "120s", "region", *words],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Fault(f"region {words[0]}: {done.stderr.strip()}")
    return time.monotonic() - began


def status(cluster):
    return json.loads(cluster.on(cluster.names[0], "region", "status", "-o", "json"))


def latency(bench, primary, follower):
    """Pausing in turns keeps other load on the machine out of the comparison."""
    for writers in (1, 64):
        region(follower, "pause")
        alone = bench.load(primary, writers=writers)
        region(follower, "resume", "--wait")
        fed = bench.load(primary, writers=writers)
        bench.add(f"put with a follower, {writers} writers", "us p50", fed["p50_us"],
                  ("paused", alone["p50_us"]))


def lag(bench, primary, follower):
    """From the start of a put to its event at the follower."""
    for rate in RATES:
        region(follower, "status", "--wait")
        figures = bench.load(primary, rate=rate, ms=3 * bench.ms, watches=1,
                             watch_at=follower.address(follower.leader()))
        bench.add(f"offered {rate} puts a second", "per s", figures["per_s"])
        for part in ("p50", "p99"):
            bench.add(f"lag at {rate} puts a second", f"ms {part}",
                      figures[f"event_{part}_us"] / 1000)


def outage(bench, regions, primary, follower, how):
    """The writes go on while the follower catches up."""
    region(follower, "status", "--wait")
    with bench.beside(primary, [primary.leader()], rate=OUTAGE_RATE, keys=bench.keys) as figures:
        carried = regions.set("cut=3")
        time.sleep(OUTAGE_TIMES * bench.ms / 1000)
        had = status(follower)["position"]["revision"]
        regions.set("cut=0")
        began = time.monotonic()
        until(lambda: time.sleep(0.02) or status(follower)["error"] is None, "a new connection")
        connected = time.monotonic() - began
        region(follower, "status", "--wait")
        seconds = time.monotonic() - began
        got = status(follower)["position"]["revision"] - had
        carried = regions.set() - carried
    what = f"outage of {OUTAGE_TIMES * bench.ms // 1000} s, {how}"
    bench.add(f"{what}: first answer", "ms", connected * 1000)
    bench.add(f"{what}: current again", "ms", seconds * 1000)
    bench.add(f"{what}: catch-up", "per s", got / seconds, ("the writes", figures["per_s"]))
    bench.add(f"{what}: on the link", "MB", carried / 1e6)


def promotions(bench, regions, primary, follower):
    with bench.beside(primary, [primary.leader()], rate=OUTAGE_RATE):
        planned = region(follower, "promote")
    bench.add("planned promotion under writes", "ms", planned * 1000)
    bench.add("the old primary follows", "ms",
              region(primary, "follow", "cluster:" + status(follower)["cluster"], "--wait") * 1000)
    regions.set("cut=3")
    bench.add("forced promotion", "ms", region(primary, "promote", "--force") * 1000)


def can_run():
    if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
        print("bench: regions needs root and /dev/net/tun", file=sys.stderr)
        return False
    return True


@contextlib.contextmanager
def paired(bench):
    """The link, and a cluster at each of its ends."""
    with Regions(bench, Follower.names, LINK, CONGESTION) as regions, \
            bench.cluster(network=regions) as primary, \
            Follower(bench.path("follower"), bench.build, (), regions) as follower:
        yield regions, primary, follower


def run(bench):
    if not can_run():
        return
    with paired(bench) as (regions, primary, follower):
        bench.load(primary, fill=True, keys=bench.keys)
        token = primary.on(primary.leader(), "region", "token").strip()
        bench.add(f"first image of {bench.keys} keys", "ms",
                  region(follower, "follow", token, "--wait") * 1000)
        latency(bench, primary, follower)
        lag(bench, primary, follower)
        outage(bench, regions, primary, follower, "from the history")
        primary.on(primary.leader(), "config", "set", "history.bytes", "1")
        outage(bench, regions, primary, follower, "by an image")
        promotions(bench, regions, primary, follower)
