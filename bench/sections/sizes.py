# SPDX-License-Identifier: Apache-2.0
"""puts by the size of their value"""


def run(bench):
    with bench.clusters() as clusters:
        for size, name in ((256, "256 B"), (4096, "4 KiB"), (65536, "64 KiB"), (1048576, "1 MiB")):
            bench.compare(clusters, f"put {name}, 8 writers",
                          [("per_s", "per s"), ("cpu_us", "us CPU each, all members")],
                          ("puts by size", "bytes of a value", size),
                          writers=8, size=size, keys=20, prefix="/sizes", ms=max(1000, bench.ms))
