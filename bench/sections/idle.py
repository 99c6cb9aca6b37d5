# SPDX-License-Identifier: Apache-2.0
"""what members do when nothing is asked of them"""
import time


def run(bench):
    with bench.clusters() as clusters:
        for cluster in clusters:
            cluster.wait_serving()
        time.sleep(2)  # what follows a start has ended
        began = time.monotonic()
        before = [(cluster.cpu_us(), cluster.switches()) for cluster in clusters]
        time.sleep(max(5, bench.ms / 1000))
        seconds = time.monotonic() - began
        cpu, wakes = {}, {}
        for cluster, (cpu_us, switches) in zip(clusters, before):
            cpu[cluster.title] = (cluster.cpu_us() - cpu_us) / seconds / 1e4
            wakes[cluster.title] = (cluster.switches() - switches) / seconds
        bench.add_each("CPU time of three idle members", "% of a core", cpu)
        bench.add_each("wake-ups of three idle members", "per s", wakes)
