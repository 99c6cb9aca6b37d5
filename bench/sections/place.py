# SPDX-License-Identifier: Apache-2.0
"""the choice of a node for a service, among up to 10,000"""


def run(bench):
    for line in bench.program("bench-place", bench.path("place")):
        if line["what"] == "place":
            what = f"place one service among {line['nodes']:,} nodes"
            bench.add(what, "us p50", line["p50_us"],
                      curve=("place by nodes", "nodes", line["nodes"]))
            bench.add(what, "us p99", line["p99_us"])
        elif line["what"] == "place after a change":
            what = f"update the model after a change, and place among {line['nodes']:,} nodes"
            bench.add(what, "us p50", line["p50_us"])
            bench.add(what, "us p99", line["p99_us"])
            bench.add(f"read the model of {line['nodes']:,} nodes", "ms", line["read_ms"])
        else:
            bench.add(f"place {line['placed']:,} services on {line['nodes']:,} nodes", "ms",
                      line["ms"])
