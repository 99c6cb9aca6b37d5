# SPDX-License-Identifier: Apache-2.0
"""what encryption costs: between members, and between a client and its member"""
from cluster import PlainBlixard

LOADS = {
    "put 256 B, 64 writers": {},
    "put 256 B, 512 writers": {"writers": 512},
    "linearizable read, 64 readers": {"reads": 100},
    "linearizable read, 512 readers": {"reads": 100, "writers": 512},
}


def of_a_client(bench, cluster):
    """The same load by socket and over TLS."""
    credentials = cluster.credentials()
    for what, options in LOADS.items():
        socket = bench.load(cluster, **options)
        tls = bench.load(cluster, credentials=credentials, **options)
        bench.add(f"{what}, client over TLS", "per s", tls["per_s"],
                  ("the socket", socket["per_s"]))


def run(bench):
    with bench.cluster() as encrypted, PlainBlixard(bench.path("plain"), bench.build) as plain:
        clusters = [encrypted, plain]
        for cluster in clusters:
            bench.load(cluster, fill=True)
        for what, options in LOADS.items():
            bench.compare(clusters, what,
                          [("per_s", "per s"), ("cpu_us", "us CPU each, all members")], **options)
        of_a_client(bench, encrypted)
