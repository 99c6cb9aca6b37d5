# SPDX-License-Identifier: Apache-2.0
"""puts of 1 to 10,000 clients, each with a connection; a member accepts 4096"""
import contextlib
import json
import resource
import subprocess

from cluster import Fault
from report import many

ETCD_CONNECTIONS_MAX = 1000  # with 10,000 writers it refuses writes


def load(bench, cluster, count):
    """Returns the figures of one program for each member: a single one would need 50,000
    descriptors. They begin together, when all are connected."""
    with contextlib.ExitStack() as stack:
        programs = []
        for i, name in enumerate(cluster.names[:count]):
            share = len(range(i, count, len(cluster.names)))
            words = bench.load_words(cluster, [name], {
                "writers": share, "connections": share, "wait": True, "warm_ms": 500 + count // 2})
            programs.append(stack.enter_context(subprocess.Popen(
                [bench.bin("bench-load"), *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE)))
        for program in programs:
            program.stdout.readline()
        for program in programs:
            program.stdin.close()
        if any(program.wait() != 0 for program in programs):
            raise Fault(f"a load with {count} connections to {cluster.title} has failed")
        return [json.load(program.stdout) for program in programs]


def run(bench):
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))  # for the members
    with bench.clusters() as clusters:
        for count in (1, 10, 100, 1000, 10000):
            what = f"put 256 B, {many(count, 'connection')}"
            speeds, waits = {}, {}
            for cluster in clusters:
                if cluster.title == "etcd" and count > ETCD_CONNECTIONS_MAX:
                    continue
                figures = load(bench, cluster, count)
                speeds[cluster.title] = sum(each["per_s"] for each in figures)
                waits[cluster.title] = max(each["p99_us"] for each in figures)
            bench.add_each(what, "per s", speeds, ("puts by connections", "connections", count))
            bench.add_each(what, "us p99", waits)
