# SPDX-License-Identifier: Apache-2.0
"""Turns bench/results into the marked parts of docs/benchmarks.md and README.md."""
import json
import pathlib
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

Row = dict[str, Any]  # a line of figures.jsonl
Run = dict[str, Any]  # an item of conditions.json: one bench/run, and the sections that still rest on it


class Section(NamedTuple):
    title: str
    method: str
    plots: tuple[str, ...] = ()
    options: str = "-r 5 -t 1000"  # of bench/run
    peer: str = ""  # an optional program, without which the section is not published


SECTIONS = {
    "sockets": Section(
        "Clients in another process",
        "One program sends the same load to three members of each store: to libblixard through a "
        "unix socket, and to etcd by gRPC on loopback.", ("puts-by-writers",), peer="etcd"),
    "dqlite": Section(
        "Beside dqlite",
        "Three voters of each store get the same load, and answer a put when a majority has synced it. "
        "dqlite has its default settings, one table of 10,000 keys, prepared statements, and TCP on "
        "loopback without encryption. It takes one write transaction at a time, so the writers of each "
        'store share one connection. In the "batched" rows, the client of dqlite commits all waiting '
        "puts in one transaction. libblixard batches by itself in all rows. The reads of neither store "
        "ask a quorum.", peer="dqlite"),
    "process": Section(
        "Calls inside a member",
        "The writers run in the process of one of three members. The comparison is bare libraft "
        "with its own log on the same disk. Bare libraft has no store, no sessions, no history "
        "for watches and no TLS.", ("puts-in-process-by-writers",)),
    "failover": Section(
        "Loss of the leader",
        "A client sends a put to the followers every 5 ms, or every 1 ms during a transfer. Each "
        "figure is the longest gap between two answers, as the median of three or more attempts. Both "
        "stores have an election timeout of 1 s.", options="-r 1 -t 2000", peer="etcd"),
    "peers": Section(
        "Beside Pacemaker and keepalived",
        "Each column is a cluster of three Debian hosts in namespaces, and all run at once. nginx answers at a "
        "floating address, and each event hits the host that has the address. A client connects every 40 ms. An "
        "outage is its longest time without an answer: the median and the range of three attempts, or of as many as "
        "a cell says. A repair ends it after 30 s. "
        "**A** says that two hosts had the address, and **P** that two ran an exclusive service, in any attempt.\n\n"
        "- libblixard has `failover.time 3s`. The first two columns have an exclusive service. The deployment "
        "has a copy on each host, as keepalived has.\n"
        "- libblixard and keepalived check by HTTP each second, with a timeout of 0.5 s, and act on the second "
        "failure. Pacemaker asks systemd every 2 s, which does not notice a hang. Corosync and VRRP have their "
        "default times, and Corosync its real-time priority.\n"
        "- Pacemaker has the same fence agent as libblixard. Unlike many real devices, it also works when "
        "the host has no power.\n"
        "- A partition cuts the network of the daemons, and not that of the client. The daemon is the member, "
        'Corosync, or all of keepalived. In the rows with "leader", the host is also the leader or the DC.\n'
        "- Memory is that of the product's processes on the host with the address. The hosts share the files of "
        "Debian's packages, which lowers the PSS of the peers most.", options="-r 1 -t 1800000"),
    "restarts": Section(
        "Needless restarts",
        "The first cluster of the table [above](#beside-pacemaker-and-keepalived) runs without a fault, "
        "beside `-b` processes that only use the CPU.", options="-r 1 -t 3600000"),
    "keys": Section(
        "Size of the store",
        "Each value has 256 bytes. Memory is the resident size of the largest member.",
        ("memory-of-a-member-by-keys",), "-r 1 -t 2000 -k 100000", "etcd"),
    "restart": Section(
        "Restart of a cluster",
        "All three members are killed and started. The time ends when each answers a linearizable read."),
    "large": Section(
        "A large store",
        "Each value has 256 bytes. The overwrites last from the end of one snapshot to the end of a later one. "
        "A single writer shows the longest wait that other work causes.",
        options="-r 5 -t 1000 -k 1000000"),
    "sharding": Section(
        "Shards",
        "All groups share the same three members and one disk, so these rows show only what shards cost. "
        "A round takes five turns.", options="-r 1 -t 1000"),
    "lag": Section(
        "A follower cluster",
        "The link has a round trip of 80 ms, and loses 0.1 % of its packets. The lag is the time from "
        "the start of a put to its event at the follower."),
    "services": Section(
        "The whole orchestrator",
        "Each member is a process with raft, its log on the disk, and TLS on loopback. Three are voters. "
        "**Only systemd is fake**: a unit starts at once. The services are exclusive and have a command "
        "line, and the settings are the defaults, so a failover begins 30 s after the host's last "
        "lease renewal. All members share the CPUs. "
        "The run fails if a service starts while it could still run on another host.",
        options="-r 1 -t 1000 -s 10000 -m 50"),
    "watches": Section(
        "Watches",
        "A run ends when every watch has received every event. An idle watch matches no write.",
        options="-r 1 -t 2000", peer="etcd"),
    "idle": Section("Idle members", "The cluster has a leader and gets no requests.",
                    options="-r 1", peer="etcd"),
    "place": Section("Placement", "The placement runs in one process, on a model of the nodes.",
                     ("place-by-nodes",), "-r 1"),
    "query": Section("Views and SQL", "SQL is compared with an ordinary table of SQLite. The query "
                     '"one" reads a single key.', options="-r 1 -k 100000"),
}
PEERS = {"etcd": "etcd", "dqlite": "dqlite", "libraft": "bare libraft", "a plain table": "a table of SQLite"}
# These rows serve a developer who looks for a cause. They are only in figures.jsonl.
OMITTED = re.compile("dependent load|two threads|100,000 idle|us p99|CPU each, the leader")
UNITS = {"us p50": "µs, median", "ns p50": "ns, median", "ms p50": "ms, median",
         "us max": "µs, longest", "ms max": "ms, longest", "us CPU a put": "µs of CPU per put, all members",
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


def read_runs(folder: pathlib.Path) -> list[Run]:
    return list(json.loads((folder / "conditions.json").read_text(encoding="utf-8")))


def save(folder: pathlib.Path, run: Run, rows: list[Row]) -> None:
    """Replaces the sections of the run. The others keep their figures and their conditions."""
    runs = [{**old, "sections": kept} for old in read_runs(folder)
            if (kept := [name for name in old["sections"] if name not in run["sections"]])]
    rows = [row for row in read_rows(folder) if row["section"] not in run["sections"]] + rows
    (folder / "conditions.json").write_text(json.dumps([*runs, run], indent=1) + "\n")
    (folder / "figures.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))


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


def is_busy(run: Run) -> bool:
    return bool(run["busy_percent"] > BUSY_PERCENT)


def run_of(runs: list[Run], section: str) -> Run:
    return next(run for run in runs if section in run["sections"])


def setups(runs: list[Run]) -> list[dict[str, str]]:
    """The different conditions, latest first."""
    return list({json.dumps(run["conditions"]): run["conditions"] for run in reversed(runs)}.values())


def conditions(runs: list[Run]) -> Iterator[str]:
    yield "## Conditions"
    columns = setups(runs)
    names = dict.fromkeys(name for setup in columns for name in setup)
    yield table(["condition", *(f"setup {place + 1}" for place in range(len(columns)))],
                [[name, *(setup.get(name, "") for setup in columns)] for name in names])


def provenance(runs: list[Run], section: str) -> str:
    run = run_of(runs, section)
    text = f"Measured on [setup {setups(runs).index(run['conditions']) + 1}](#conditions) by `{run['command']}`."
    if is_busy(run):
        text += (f" **Other programs used {run['busy_percent']} % of the CPUs at its start**, so these figures "
                 "and ratios are rough.")
    return text


def slower(rows: list[Row]) -> Iterator[str]:
    yield "## Where libblixard is slower"
    for peer, name in PEERS.items():
        compared = [row for row in rows if is_compared(row) and row["peer"] == peer]
        if not compared:
            continue
        worse = sorted(filter(is_worse, compared), key=advantage)
        is_mixed = 0 < len(worse) < len(compared)
        yield (f"Against {name}, libblixard is more than 5 % worse in {len(worse)} of "
               f"{len(compared)} figures{':' if is_mixed else '.'}")
        if is_mixed:
            yield "\n".join(f"- {row['what']} ({unit(row)})" for row in worse)


def figures(section: Section, rows: list[Row], root: pathlib.Path) -> Iterator[str]:
    compared = [row for row in rows if is_compared(row)]
    if compared:
        yield table(["figure", "unit", "libblixard", PEERS[compared[0]["peer"]], "libblixard is"],
                    [[row["what"], unit(row), number(row["median"]), number(row["peer_median"]),
                      verdict(row)] for row in compared])
    if related := [row for row in rows if row["ratio"] and not is_compared(row)]:
        yield table(["figure", "unit", "libblixard", "compared with", "ratio"],
                    [[row["what"], unit(row), number(row["median"]),
                      f"{row['peer']}: {number(row['peer_median'])}", f"{row['ratio']:.2f}"] for row in related])
    if alone := [row for row in rows if not row["ratio"]]:
        yield table(["figure", "unit", "libblixard"],
                    [[row["what"], unit(row), number(row["median"])] for row in alone])
    for name in section.plots:
        if (root / f"docs/pictures/bench-{name}.svg").exists():
            yield f"![{name.replace('-', ' ')}](pictures/bench-{name}.svg)"


def contest(rows: list[Row]) -> Iterator[str]:
    """The section peers names its rows "CONTESTANT: FIGURE". Each contestant gets a column."""
    marks = {"two addresses": " **A**", "two processes": " **P**"}
    events = {row["what"].split(": ")[1] for row in rows if row["unit"] in marks}
    lines: dict[str, dict[str, str]] = {}
    for row in rows:
        title, what = row["what"].split(": ")
        if row["unit"] in marks:
            lines[f"{what} (s)"][title] += marks[row["unit"]] * any(row["rounds"])
            continue
        low, median, high = (f"{value:.1f}" for value in (min(row["rounds"]), row["median"], max(row["rounds"])))
        cell = median if low == high else f"{median} ({low} to {high})"
        if what in events and len(row["rounds"]) < 3:
            cell += f", of {len(row['rounds'])}"
        lines.setdefault(f"{what} ({row['unit']})", {})[title] = cell
    titles = list(dict.fromkeys(title for cells in lines.values() for title in cells))
    yield table(["figure", *(title.replace("blixard", "libblixard") for title in titles)],
                [[what, *(cells.get(title, "") for title in titles)]
                 for what, cells in sorted(lines.items(), key=lambda line: line[0][:-4] not in events)])


def headlines(runs: list[Run], rows: list[Row]) -> Iterator[str]:
    lines = []
    for label, section, what, wanted_unit in HEADLINES:
        row = [row for row in rows if (row["section"], row["unit"]) == (section, wanted_unit)
               and re.fullmatch(what, row["what"])][-1]
        lines.append([re.sub(f"^{what}$", label, row["what"]), number(row["median"]),
                      number(row["peer_median"])])
    used = [run_of(runs, section) for _, section, _, _ in HEADLINES]
    cpus, etcd = (" or ".join(sorted({run["conditions"][name].split()[0] for run in used}))
                  for name in ("hardware", "etcd"))
    busy = "busy " if all(map(is_busy, used)) else "partly busy " if any(map(is_busy, used)) else ""
    yield table([f"three members on {cpus} {busy}CPUs", "libblixard", f"etcd {etcd}"], lines)


def documents(root: pathlib.Path) -> dict[pathlib.Path, str]:
    """The text that each document must have."""
    results = root / "bench/results"
    runs = read_runs(results)
    rows = [row for row in read_rows(results) if not OMITTED.search(f"{row['what']} {row['unit']}")]
    parts = [*conditions(runs), *slower(rows)]
    for name, section in SECTIONS.items():
        if measured := [row for row in rows if row["section"] == name]:
            parts += [f"## {section.title}", section.method, provenance(runs, name),
                      *(contest(measured) if name == "peers" else figures(section, measured, root))]

    def filled(path: pathlib.Path, blocks: list[str]) -> str:
        before, begin, end, after = MARKED.split(path.read_text(encoding="utf-8"))
        return before + begin + "\n" + "\n\n".join(blocks) + "\n\n" + end + after

    return {path: filled(path, blocks) for path, blocks in (
        (root / "docs/benchmarks.md", parts), (root / "README.md", [*headlines(runs, rows)]))}
