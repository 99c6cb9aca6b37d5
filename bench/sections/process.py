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


def put_name(put):
    return f"put 256 B at the {put['at']}, {many(put['writers'], 'writer')}"


def add_puts(bench, put, libraft):
    name = put_name(put)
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


def figures(bench, line):
    """The rows of a line of bench-members, each as what, unit and value."""
    if line["what"] == "put":
        name = put_name(line)
        return [(name, "per s", line["per_s"]), (name, "us p50", line["p50_us"]),
                (name, "us CPU each, all members", line["cpu_ms_per_10k_all"] / 10)]
    field, unit = OTHERS[line["what"]]
    many = f", {line['writers']} at once at the {line['at']}" if unit == "per s" else ""
    many += f", {bench.keys:,} keys" if line["what"].startswith("get") else ""
    return [(line["what"] + many, unit, line[field])]


def beside_other_build(bench):
    builds = [("blixard", bench.build), ("other", bench.other_build)]
    rows = {}
    for title, build in builds if bench.round % 2 else reversed(builds):
        where = bench.path(title)
        os.mkdir(where)
        for line in bench.program("bench-members", where, bench.ms, bench.keys, build=build):
            for what, unit, value in figures(bench, line):
                rows.setdefault((what, unit), {})[title] = value
    for (what, unit), values in rows.items():
        if "blixard" in values:
            bench.add_each(what, unit, values)


def run(bench):
    if bench.other_build:
        beside_other_build(bench)
        return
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
            bench.add(*figures(bench, line)[0])
