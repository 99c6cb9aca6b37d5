# SPDX-License-Identifier: Apache-2.0
"""puts and reads in a member's own process, beside bare libraft on the same disk"""
import os

from report import many

OTHERS = {  # what bench-members measures without a peer: the field, and its unit
    "list children, per child": ("ns_per_op", "ns"),
    "fill, 1000 keys a transaction": ("per_s", "keys per s"),
    "get_consistent": ("per_s", "per s"),
    "get local": ("ns_per_op", "ns"),
    "put with the store full": ("per_s", "per s"),
    "snapshot saved": ("seconds", "s"),
    "leadership transferred": ("seconds", "s"),
}


def add_puts(bench, put, libraft):
    name = f"put 256 B at the {put['at']}, {many(put['writers'], 'writer')}"
    peer = next(line for line in libraft if line.get("writers") == put["writers"])
    curve = ("puts in process by writers", "writers", put["writers"])
    bench.add(name, "per s", put["per_s"], ("libraft", peer["per_s"]),
              curve if put["at"] == "leader" else None)
    bench.add(name, "us p50", put["p50_us"], ("libraft", peer["p50_us"]))
    if put["at"] == "leader":
        bench.add(name, "us CPU each, all members", put["cpu_ms_per_10k_all"] / 10,
                  ("libraft", peer["cpu_ms_per_10k_all"] / 10))
        bench.add(name, "us CPU each, the leader", put["cpu_ms_per_10k_own"] / 10,
                  ("libraft", peer["leader_cpu_ms_per_10k"] / 10))


def run(bench):
    where = bench.path("data")
    os.mkdir(where)
    programs = [("bench-baseline", where, bench.ms), ("bench-members", where, bench.ms, bench.keys)]
    found = {words[0]: bench.program(*words)
             for words in (programs if bench.round % 2 else reversed(programs))}
    libraft = found["bench-baseline"]
    bench.add("the disk: write of 4 KiB with O_DSYNC", "us p50", libraft[0]["p50_us"])
    for line in found["bench-members"]:
        if line["what"] == "put":
            add_puts(bench, line, libraft)
        else:
            field, unit = OTHERS[line["what"]]
            many = f", {line['writers']} at once at the {line['at']}" if unit == "per s" else ""
            many += f", {bench.keys:,} keys" if line["what"].startswith("get") else ""
            bench.add(line["what"] + many, unit, line[field])
