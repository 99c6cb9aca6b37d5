# SPDX-License-Identifier: Apache-2.0
# mypy: allow-untyped-calls, disable-error-code=import
"""the lag of a follower cluster behind 80 ms, at the primary's full rate; only as root"""
from measure import Bench
from sections.regions import can_run, paired, region


def run(bench: Bench) -> None:
    if not can_run():
        return
    with paired(bench) as (_, primary, follower):
        token = primary.on(primary.leader(), "region", "token").strip()
        region(follower, "follow", token, "--wait")
        figures = bench.load(primary, ms=4 * bench.ms, watches=1,
                             watch_at=follower.address(follower.leader()))
        bench.add("put 256 B, 64 writers, with a follower", "per s", figures["per_s"])
        for part in ("p50", "p99"):
            bench.add("lag at that rate", f"ms {part}", figures[f"event_{part}_us"] / 1000)
