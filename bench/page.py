# SPDX-License-Identifier: Apache-2.0
"""Turns bench/results into the marked parts of docs/benchmarks.md and README.md."""
import json
import pathlib
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

Row = dict[str, Any]  # a line of figures.jsonl


class Section(NamedTuple):
    title: str
    method: str
    plots: tuple[str, ...] = ()


SECTIONS = {
    "sockets": Section(
        "Clients in another process",
        "One program sends the same load to three members of each store: to libblixard through a "
        "unix socket, and to etcd by gRPC on loopback.", ("puts-by-writers",)),
    "process": Section(
        "Calls inside a member",
        "The writers run in the process of one of three members. The comparison is bare libraft "
        "with its own log on the same disk. Bare libraft has no store, no sessions, no history "
        "for watches and no TLS.", ("puts-in-process-by-writers",)),
    "failover": Section(
        "Loss of the leader",
        "A client sends a put to the followers every 5 ms, or every 1 ms during a transfer. Each "
        "figure is the longest gap between two answers, as the median of three or more attempts. Both "
        "stores have an election timeout of 1 s."),
    "keys": Section(
        "Size of the store",
        "Each value has 256 bytes. Memory is the resident size of the largest member.",
        ("memory-of-a-member-by-keys",)),
    "watches": Section(
        "Watches",
        "A run ends when every watch has received every event. An idle watch matches no write."),
    "idle": Section("Idle members", "The cluster has a leader and gets no requests."),
    "place": Section("Placement", "The placement runs in one process, on a model of the nodes.",
                     ("place-by-nodes",)),
    "query": Section("Views and SQL", "SQL is compared with an ordinary table of SQLite. The query "
                     '"one" reads a single key.'),
}
PEERS = {"etcd": "etcd", "libraft": "bare libraft", "a plain table": "a table of SQLite"}
# These rows serve a developer who looks for a cause. They are only in figures.jsonl.
OMITTED = re.compile("dependent load|two threads|100,000 idle|us p99|CPU each, the leader")
UNITS = {"us p50": "µs, median", "ns p50": "ns, median",
         "us p50 to the event": "µs until the event, median",
         "us CPU each, all members": "µs of CPU per put, all members",
         "MB written each, all members": "MB written per put, all members"}
# The label in the README, the section, the row, and its unit. The last matching row counts.
HEADLINES = (
    ("puts per second, 64 writers", "sockets", "put 256 B, 64 writers", "per s"),
    ("median time of a put, µs", "sockets", "put 256 B, 1 writer", "us p50"),
    ("linearizable reads per second", "sockets", "linearizable read, 64 readers", "per s"),
    ("outage after the leader is killed, ms", "failover", ".* leader is killed", "ms"),
    (r"memory with \1 keys, MB", "keys", "(.*) keys: memory of a member", "MB"),
)
BUSY_PERCENT = 10
MARKED = re.compile(r"(?s)(<!-- bench/publish -->\n).*(<!-- end -->\n)")


def read_rows(folder: pathlib.Path) -> list[Row]:
    lines = (folder / "figures.jsonl").read_text(encoding="utf-8").splitlines()
    return [json.loads(line, parse_float=lambda text: float(f"{float(text):.5g}"))
            for line in lines]


def number(value: float) -> str:
    """Three significant digits."""
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 100 else f"{rounded:g}"


def advantage(row: Row) -> float:
    """How many times better libblixard is than the peer; below 1 if it is worse."""
    more_is_better = row["unit"].endswith("per s") and not row["what"].startswith("wake-ups")
    return float(row["ratio"] if more_is_better else 1 / row["ratio"])


def is_compared(row: Row) -> bool:
    return row["peer"] in PEERS and bool(row["ratio"])


def is_worse(row: Row) -> bool:
    return is_compared(row) and advantage(row) < 1 / 1.05


def verdict(row: Row) -> str:
    if is_worse(row):
        return f"**{1 / advantage(row):.1f} times worse**"
    return f"{advantage(row):.1f} times better" if advantage(row) > 1.05 else "equal"


def unit(row: Row) -> str:
    return UNITS.get(row["unit"], str(row["unit"]))


def table(head: list[str], rows: list[list[str]]) -> str:
    lines = [f"| {' | '.join(cells)} |" for cells in (head, *rows)]
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:]])


def is_busy(record: Row) -> bool:
    return any(run["busy_percent"] > BUSY_PERCENT for run in record["runs"])


def conditions(record: Row) -> Iterator[str]:
    yield "## Conditions"
    if is_busy(record):
        yield ("**Other programs were using the CPUs, and their load varied.** These figures are "
               "therefore rough, and so are the ratios.")
    yield table(["condition", "value"], [
        *([name, value] for name, value in record["conditions"].items()),
        *(["command", f"`{run['command']}`; at its start the CPUs were {run['busy_percent']} % busy"]
          for run in record["runs"])])


def slower(rows: list[Row]) -> Iterator[str]:
    yield "## Where libblixard is slower"
    for peer, name in PEERS.items():
        compared = [row for row in rows if is_compared(row) and row["peer"] == peer]
        worse = sorted(filter(is_worse, compared), key=advantage)
        is_mixed = 0 < len(worse) < len(compared)
        yield (f"Against {name}, libblixard is more than 5 % worse in {len(worse)} of "
               f"{len(compared)} figures{':' if is_mixed else '.'}")
        if is_mixed:
            yield "\n".join(f"- {row['what']} ({unit(row)})" for row in worse)


def figures(section: Section, rows: list[Row], root: pathlib.Path) -> Iterator[str]:
    yield f"## {section.title}"
    yield section.method
    compared = [row for row in rows if is_compared(row)]
    if compared:
        yield table(["figure", "unit", "libblixard", PEERS[compared[0]["peer"]], "libblixard is"],
                    [[row["what"], unit(row), number(row["median"]), number(row["peer_median"]),
                      verdict(row)] for row in compared])
    if len(compared) < len(rows):
        yield table(["figure", "unit", "libblixard"],
                    [[row["what"], unit(row), number(row["median"])]
                     for row in rows if not is_compared(row)])
    for name in section.plots:
        if (root / f"docs/pictures/bench-{name}.svg").exists():
            yield f"![{name.replace('-', ' ')}](pictures/bench-{name}.svg)"


def headlines(record: Row, rows: list[Row]) -> Iterator[str]:
    lines = []
    for label, section, what, wanted_unit in HEADLINES:
        row = [row for row in rows if (row["section"], row["unit"]) == (section, wanted_unit)
               and re.fullmatch(what, row["what"])][-1]
        lines.append([re.sub(f"^{what}$", label, row["what"]), number(row["median"]),
                      number(row["peer_median"])])
    cpus = record["conditions"]["hardware"].split()[0]
    yield table([f"three members on {cpus} {'busy ' if is_busy(record) else ''}CPUs", "libblixard",
                 f"etcd {record['conditions']['etcd']}"], lines)


def documents(root: pathlib.Path) -> dict[pathlib.Path, str]:
    """The text that each document must have."""
    results = root / "bench/results"
    record = json.loads((results / "conditions.json").read_text(encoding="utf-8"))
    rows = [row for row in read_rows(results) if not OMITTED.search(f"{row['what']} {row['unit']}")]
    parts = [*conditions(record), *slower(rows)]
    for name, section in SECTIONS.items():
        if measured := [row for row in rows if row["section"] == name]:
            parts += figures(section, measured, root)

    def filled(path: pathlib.Path, blocks: list[str]) -> str:
        before, begin, end, after = MARKED.split(path.read_text(encoding="utf-8"))
        return before + begin + "\n" + "\n\n".join(blocks) + "\n\n" + end + after

    return {path: filled(path, blocks) for path, blocks in (
        (root / "docs/benchmarks.md", parts), (root / "README.md", [*headlines(record, rows)]))}
