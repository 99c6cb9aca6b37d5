# SPDX-License-Identifier: Apache-2.0
"""events to 100 watches, and what idle watches cost a writer"""
import itertools

from report import many

ETCD_IDLE_MAX = 10000  # more of its streams take gigabytes
PUTS_MAX = 10000  # the history keeps these, however far the watches fall behind


def fan_out(bench, clusters):
    """The time counts until each watch has each event."""
    puts = min(PUTS_MAX, 5 * bench.ms)
    for writers, connections in itertools.product((8, 64), (1, 100)):
        bench.compare(clusters, f"{puts:,} puts of {writers} writers, 100 watches on "
                      f"{many(connections, 'connection')}", [("events_per_s", "events per s")],
                      writers=writers, fill=True, keys=puts, watches=100,
                      watch_connections=connections)
    for connections in (1, 100):
        bench.compare(clusters, f"200 puts a second, 100 watches on {many(connections, 'connection')}",
                      [("event_p50_us", "us p50 to the event")],
                      every=5, keys=1000, watches=100, watch_connections=connections)


def idle_beside_none(bench, cluster, writers, field, unit):
    found = {idle: bench.load(cluster, writers=writers, idle_watches=idle, watch_connections=8)[field]
             for idle in ((0, 100000) if bench.round % 2 else (100000, 0))}
    bench.add(f"put 256 B, {many(writers, 'writer')}, 100,000 idle watches", unit, found[100000],
              ("none", found[0]), ("put by idle watches", "idle watches", 100000) if writers == 1 else None)


def run(bench):
    with bench.clusters() as clusters:
        fan_out(bench, clusters)
        for idle in (0, 100, ETCD_IDLE_MAX):
            bench.compare(clusters, f"put 256 B, 1 writer, {idle:,} idle watches", [("p50_us", "us p50")],
                          ("put by idle watches", "idle watches", idle),
                          writers=1, idle_watches=idle, watch_connections=8)
        idle_beside_none(bench, clusters[0], 1, "p50_us", "us p50")
        idle_beside_none(bench, clusters[0], 64, "per_s", "per s")
