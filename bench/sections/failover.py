# SPDX-License-Identifier: Apache-2.0
"""the longest time without an answered put when the leader is killed, paused or cut off"""
import contextlib
import signal
import sys
import time

from cluster import Fault, until
from network import Network, own_namespace


def ways(cluster, network):
    """By name: how the leader goes, and how it comes back."""
    yield "killed", cluster.kill, cluster.start
    yield ("paused", lambda name: cluster.signal(name, signal.SIGSTOP),
           lambda name: cluster.signal(name, signal.SIGCONT))
    if network is not None:
        yield ("cut off", lambda name: network.pull(f"{cluster.title}-{name}"),
               lambda name: network.plug(f"{cluster.title}-{name}"))


def outage_ms(bench, cluster, go, come_back):
    leader = cluster.leader()
    others = cluster.followers()
    with bench.beside(cluster, others, every=5, timeout=2000) as figures:
        go(leader)
        until(lambda: any(cluster.leads(name) for name in others), "another leader")
        time.sleep(0.3)  # until puts are answered again
    come_back(leader)
    cluster.wait_serving()
    return figures["gap_ms"]


def transfer_ms(bench, cluster):
    """With enough puts that the successor is mostly writing some."""
    with bench.beside(cluster, cluster.followers(), every=1) as figures:
        cluster.on(cluster.leader(), "cluster", "transfer")
        time.sleep(0.1)
    return figures["gap_ms"]


@contextlib.contextmanager
def network_if_possible():
    with contextlib.ExitStack() as stack:
        network = None
        try:
            stack.enter_context(own_namespace())
            network = stack.enter_context(Network())
        except Fault as fault:
            print(f"bench: no leader is cut off: {fault}", file=sys.stderr)
        yield network


def run(bench):
    with network_if_possible() as network, bench.clusters(network) as clusters:
        for cluster in clusters:
            cluster.wait_serving()
        for _ in range(7 if bench.ms >= 2000 else 3):
            for ways_now in zip(*(ways(cluster, network) for cluster in clusters)):
                bench.add_each(f"no put is answered after the leader is {ways_now[0][0]}", "ms",
                               {cluster.title: outage_ms(bench, cluster, go, come_back)
                                for cluster, (_, go, come_back) in zip(clusters, ways_now)})
            bench.add("no put is answered during a transfer of leadership", "ms",
                      transfer_ms(bench, clusters[0]))
