# SPDX-License-Identifier: Apache-2.0
"""needless elections on busy hosts, where a member sometimes stands still for a second"""
import random
import signal
import time

SLICE_S = 0.01
BUSY = 0.2  # the part of the slices in which a member stands still
STALL_S, EVERY_S = 1, 5


def shake(clusters, stalled):
    """Disturbs all clusters alike, for EVERY_S. Member 0 is the leader."""
    orders = [[cluster.leader(), *cluster.followers()] for cluster in clusters]

    def stop(numbers):
        for cluster, order in zip(clusters, orders):
            for number, name in enumerate(order):
                cluster.signal(name, signal.SIGSTOP if number in numbers else signal.SIGCONT)

    began = time.monotonic()
    while (gone := time.monotonic() - began) < EVERY_S:
        stop([number for number in range(3)
              if random.random() < BUSY or (number == stalled and gone < STALL_S)])
        time.sleep(SLICE_S)
    stop([])


def run(bench):
    stalls = max(3, bench.ms * 30 // 1000 // EVERY_S)  # -t 20000 makes ten minutes
    with bench.clusters() as clusters:
        before = [cluster.term() for cluster in clusters]
        for i in range(stalls):
            shake(clusters, i % 3)
        for cluster, term in zip(clusters, before):  # no ratio: there may be none
            bench.add(f"{stalls} stalls, a third of them of the leader: {cluster.title}", "elections",
                      cluster.term() - term)
