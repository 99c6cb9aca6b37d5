# SPDX-License-Identifier: Apache-2.0
# mypy: allow-untyped-calls, disable-error-code=import
"""a restart of all members with 10,000 keys, until each answers a linearizable read"""
from measure import Bench
from sections.keys import seconds

KEYS = 10000


def run(bench: Bench) -> None:
    with bench.cluster() as cluster:
        bench.program("bench-bulk", cluster.address(cluster.leader()), KEYS, "fill")
        bench.add(f"{KEYS:,} keys: restart of all members", "ms",
                  1000 * seconds(cluster.restart, *cluster.names))
