# SPDX-License-Identifier: Apache-2.0
"""Turns bench/results into the marked parts of docs/benchmarks.md and README.md."""
import itertools
import json
import pathlib
import re
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple

Row = dict[str, Any]  # a line of figures.jsonl
Run = dict[str, Any]  # how a section was measured, from conditions.json; with the table, if a script prints one


class Section(NamedTuple):
    title: str
    command: str
    method: str
    shown: str = ""  # a pattern of "WHAT; UNIT". Other rows are only in figures.jsonl, unless the peer wins them.
    peers: tuple[str, ...] = ()  # optional programs, without which the section is not published
    plot: str = ""
    head: tuple[str, ...] = ()  # for a script other than bench/run: the columns of its table,
    line: str = ""  # and the pattern of a line of its output, with a group for each column


class Headline(NamedTuple):
    """A row of a table in the README."""
    label: str  # may refer to groups of the pattern
    section: str
    what: str  # a pattern; the last matching row counts
    unit: str
    contestants: tuple[str, ...] = ()  # libblixard's and the peers', if the section is a contest


SECTIONS = {
    "sockets": Section(
        "Clients in another process", "bench/run -r 5 -t 1000 sockets",
        "One program sends the same load to three members of each store: to libblixard through a "
        "unix socket, and to etcd by gRPC on loopback.",
        "; per s|1 writer; us p50|64 writers; us CPU", ("etcd", "ZooKeeper"), "puts-by-writers"),
    "failover": Section(
        "Loss of the leader", "bench/run -r 1 -t 2000 failover",
        "A client sends a put to the followers every 5 ms, or every 1 ms during a transfer. Each "
        "figure is the longest gap between two answers, as the median of three or more attempts. Both "
        "stores have an election timeout of 1 s.", peers=("etcd",)),
    "gray": Section(
        "Parts that half work", "bench/run -r 1 -t 3000 gray",
        "Each store has three members and its default settings.\n\n"
        "- **A disk hangs.** `fsfreeze` stops the leader's own file system, while a client sends a put to the "
        "followers every 5 ms. The figure is the longest gap between two answers, as the median and the range of three "
        "attempts. 8,000 ms means that no put was answered.\n"
        "- **A member is slow.** Each sync of its disk takes 200 ms. 64 writers at the other two members count from "
        "10 s on. The usual rate is the higher of the rates before and after, on the same disks: ext4 without a "
        "journal, on a loop device over FUSE. Memory is the peak resident size.\n"
        "- **A member is silent.** Its link drops all packets for 30 s. Twelve clients know all members, and each "
        "holds a lock with a time to live of 10 s: `blixard lock`, `etcdctl lock`, and an ephemeral node of "
        "ZooKeeper's client for C. A client of etcd connects to all members, and renews its lease at one.\n"
        "- **Full load** is 512 writers at all members, beside a busy process for each CPU.",
        "^(?!a sync)", ("etcd", "ZooKeeper")),
    "keys": Section(
        "Size of the store", "bench/run -r 3 -t 1000 -k 100000 keys",
        "Each value has 256 bytes. Memory is the resident size of the largest member. A restart ends when "
        "each member answers a linearizable read.",
        "100,000 keys: (memory of|restart|put 256|new member)", ("etcd",)),
    "idle": Section(
        "Idle members", "bench/run -r 3 idle", "The cluster has a leader and gets no requests.", peers=("etcd",)),
    "dqlite": Section(
        "Beside dqlite", "bench/run -r 3 -t 1000 dqlite",
        "Three voters of each store get the same load, and answer a put when a majority has synced it. "
        "dqlite has its default settings, one table of 10,000 keys, prepared statements, and TCP on "
        "loopback without encryption. It takes one write transaction at a time, so the writers of each "
        'store share one connection. In the "batched" rows, the client of dqlite commits all waiting '
        "puts in one transaction. libblixard batches by itself in all rows. The reads of neither store "
        "ask a quorum.", "; per s", ("dqlite",)),
    "process": Section(
        "Calls inside a member", "bench/run -r 5 -t 1000 process",
        "The writers run in the process of one of three members. The comparison is bare libraft "
        "with its own log on the same disk. Bare libraft has no store, no sessions, no history "
        "for watches and no TLS.",
        "256 B at the leader.*; per s|64 writers; us CPU each, all|the disk|get local|get_consistent.* leader"),
    "large": Section(
        "A large store", "bench/run -r 3 -t 1000 -k 1000000 large",
        "Each value has 256 bytes. The overwrites last from the end of one snapshot to the end of a later one. "
        "A single writer shows the longest wait that other work causes.", "; per s|beside"),
    "sharding": Section(
        "Shards", "bench/run -r 1 -t 1000 sharding",
        "All groups share the same three members and one disk, so these rows show only what shards cost. "
        "A round takes five turns. Packets and syncs are those of all members.", "; per s|; .*puts$"),
    "scaling": Section(
        "More members", "bench/run -r 3 scaling",
        "Each cluster has 24 groups of three replicas, and a client at each member puts new keys with values of 256 "
        "bytes. A figure is that of the busiest member, divided by the puts of the whole cluster, so the ideal ratio "
        "for 24 members is 0.125. All members share the CPUs. [The design](design/shards.md#how-shards-scale) works "
        "out what more hosts would carry.",
        "CPU|idle|24 members"),
    "query": Section(
        "SQL", "bench/run -r 3 -k 100000 query",
        'SQL on the store is compared with an ordinary table of SQLite. The query "one" reads a single key.', "SQL"),
    "lag": Section(
        "A follower cluster", "bench/run -r 3 -t 1000 lag",
        "The link has a round trip of 80 ms, and loses 0.1 % of its packets. The lag is the time from "
        "the start of a put to its event at the follower."),
    "services": Section(
        "Many services", "bench/run -r 1 -t 1000 -s 10000 -m 50 services",
        "Each member is a process with raft, its log on the disk, and TLS on loopback. Three are voters. "
        "**Only systemd is fake**: a unit starts at once. The services are exclusive and have a command "
        "line, and the settings are the defaults, so a failover begins 30 s after the host's last "
        "lease renewal. All members share the CPUs. "
        "The run fails if a service starts while it could still run on another host.",
        "all run; s$|memory|idle.*leader|all run again|needless"),
    "peers": Section(
        "Beside Pacemaker and keepalived", "bench/run -r 1 -t 990000 peers",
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
        "Debian's packages, which lowers the PSS of the peers most.",
        "^(?!.*(anonymous|load average|sampler))"),
    "restarts": Section(
        "Needless restarts", "bench/run -r 1 -t 300000 -b 4 restarts",
        "The first cluster of the table [above](#beside-pacemaker-and-keepalived) runs without a fault, "
        "beside `-b` processes that only use the CPU.", "^(?!load average)"),
    "nomad": Section(
        "Beside Nomad", "bench/run -r 1 -t 10000 -s 300 nomad",
        "Each product runs alone on three Debian hosts in namespaces, with real systemd and default settings. Nomad is "
        "server and client on each host, with `raw_exec`, its own discovery and no TLS. libblixard has TLS. Both run "
        "the same small web server, with an HTTP check every 5 s. In libblixard each process is an exclusive service, "
        "and in Nomad all are one job. Nomad keeps no logs of 300 processes, which halves its memory.\n\n"
        "CPU time and memory are those of the whole hosts, and the CPU time of a command includes its own. Nomad is "
        "conda-forge's position-independent build, so HashiCorp's own may need less memory.", peers=("Nomad",)),
    "nomad_faults": Section(
        "Changes and faults beside Nomad", "bench/run -r 1 nomad_faults",
        "The hosts are those [above](#beside-nomad), and all four sites run at once, but for their rollouts. A client "
        "asks discovery four times a second, sends up to 25 requests a second, and repeats none. A rollout replaces a "
        "third of the copies at a time. The faults hit the host of a single service, and a repair ends an outage "
        "after 60 s. The client still reaches a host that a partition cuts off. Each event is measured once. If Nomad "
        "does not complete an event, it repeats that event on new hosts, and the last row counts this.\n\n"
        "- Tuned libblixard has `failover.time 3s`.\n"
        "- Tuned Nomad has 1 s for the heartbeat, its grace, the restart and the shutdown delay, 3 s for the heartbeat "
        "after an election, and `stop_on_client_after` 3 s for the single service.\n"
        "- Both then check every second, and count a copy as healthy after 1 s."),
    "site": Section(
        "A small site", "scripts/demo-site BUILD rollout drain reboot crash hang migration power disk link",
        "[The example site](operate/site.md#a-small-site) runs on three Debian systems in namespaces, with default "
        "settings. A client outside begins 20 requests a second of each of four kinds: to the application and to nginx "
        "through DNS, to Redis (`db`) at its floating address, and a visit that passes through all three. It tries "
        "only the first address of a DNS answer, for 2 s. The first four rows count only the first two kinds, and "
        '"out" means out of DNS. The '
        "third column compares the answers of each instance with [what the cluster reports]"
        "(operate/failover.md#availability). Redis declares shared data, so a move includes two checks of the "
        "directory and the proof that the old host has released it. The script's goal for a migration is 1 s beyond "
        "Redis' own restart.",
        head=("event", "the client", "outage, and how long the reports were wrong", "goal"),
        line=r"\| (.*) \| .* \| (.*) \| (.*) \| (met|MISSED) \|"),
    "postgres": Section(
        "Outages of PostgreSQL", "scripts/demo-postgres BUILD",
        "[PostgreSQL](operate/data.md#postgresql) runs on three Debian systems in namespaces, with default settings. "
        "A client on each host inserts a row every 50 ms. The outage is the longest time between two acknowledged "
        "rows. In a partition, the client on the isolated host keeps writing until the host lease expires.",
        head=("event", "outage", "first row on another host after"), line=r"(.*?) +([\d.]+ s) +([\d.]+ s)"),
}
PEERS = {"etcd": "etcd", "ZooKeeper": "ZooKeeper", "dqlite": "dqlite", "Nomad": "Nomad",
         "libraft": "bare libraft", "a plain table": "a table of SQLite"}
# What precedes the table of a peer.
NOTES = {"ZooKeeper": "ZooKeeper gets the same load through its own client for C, once its JVMs have warmed up. "
                      "That client takes more CPU time than the other two, and its servers lack that time, most of "
                      "all for reads. ZooKeeper has no linearizable read: those rows send `sync` before each read, "
                      "which asks the leader but no quorum. Its plain reads are compared with local reads. It refuses "
                      "a value of 1 MiB."}
UNITS = {"us p50": "µs, median", "ms p50": "ms, median", "ms max": "ms, longest",
         "us CPU each, all members": "µs of CPU per put, all members",
         "MB written each, all members": "MB written per put, all members"}
BESIDE_PACEMAKER = ("blixard", "Pacemaker")
BESIDE_NOMAD = ("blixard", "Nomad")
# By the peers and the title of their table. A section without results gives no rows.
HEADLINES: dict[tuple[tuple[str, ...], str], tuple[Headline, ...]] = {
    (("etcd",), "three members"): (
        Headline("puts per second, 64 writers", "sockets", "put 256 B, 64 writers", "per s"),
        Headline("linearizable reads per second", "sockets", "linearizable read, 64 readers", "per s"),
        Headline("outage, leader killed, ms", "failover", ".* leader is killed", "ms"),
        Headline("outage, leader cut off, ms", "failover", ".* leader is cut off", "ms"),
        Headline(r"memory with \1 keys, MB", "keys", "(.*) keys: memory of a member", "MB")),
    (("etcd", "ZooKeeper"), "the leader's disk hangs"): (
        Headline("outage, ms", "gray", ".* leader's disk hangs .*", "ms", ("blixard", "etcd", "ZooKeeper")),),
    (("Pacemaker",), "a floating address, `failover.time 3s`"): (
        Headline("outage, power failure, s", "peers", "power failure", "s", BESIDE_PACEMAKER),
        Headline("outage, partition, s", "peers", "partition", "s", BESIDE_PACEMAKER),
        Headline("outage, partition of the leader, s", "peers", "partition, leader", "s", BESIDE_PACEMAKER)),
    (("Nomad",), "services, default settings"): (
        Headline("memory of an idle host, MB", "nomad", "an idle host: memory, PSS", "MB"),
        Headline(r"start of \1 processes, s", "nomad", r"(\d+) processes: all answer", "s"),
        Headline("outage, power failure, s", "nomad_faults", "power failure, follower", "s of outage", BESIDE_NOMAD),
        Headline("outage, power failure of the leader, s", "nomad_faults", "power failure, leader", "s of outage",
                 BESIDE_NOMAD),
        Headline("outage, partition, s", "nomad_faults", "partition of .*", "s of outage", BESIDE_NOMAD),
        Headline("meanwhile running twice, s", "nomad_faults", "partition of .*", "s with two services", BESIDE_NOMAD)),
}
IDLE = "none when a section began"  # the condition "other work"
MARKED = re.compile(r"(?s)(<!-- bench/publish -->\n).*(<!-- end -->\n)")


def read_rows(folder: pathlib.Path) -> list[Row]:
    lines = (folder / "figures.jsonl").read_text(encoding="utf-8").splitlines()
    return [json.loads(line, parse_float=lambda text: float(f"{float(text):.5g}"))
            for line in lines]


def has_peers(section: Section, rows: list[Row]) -> bool:
    """Whether each peer has a figure, beside one of libblixard or as a contestant."""
    return all(any(row["peer"] == peer or row["what"].startswith(f"{peer}: ") for row in rows)
               for peer in section.peers)


def read_runs(folder: pathlib.Path) -> dict[str, Run]:
    return dict(json.loads((folder / "conditions.json").read_text(encoding="utf-8")))


def save(folder: pathlib.Path, section: str, run: Run, rows: list[Row]) -> None:
    """Replaces one section. The others keep their figures and their conditions."""
    runs = {**read_runs(folder), section: run}
    rows = [row for row in read_rows(folder) if row["section"] != section] + rows
    (folder / "figures.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
    (folder / "conditions.json").write_text(json.dumps(runs, indent=1) + "\n")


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


def is_shown(section: Section, row: Row) -> bool:
    is_lost = row["peer"] in section.peers and is_worse(row)
    return is_lost or re.search(section.shown, f"{row['what']}; {row['unit']}") is not None


def setups(runs: dict[str, Run]) -> list[dict[str, str]]:
    """The different conditions. After a whole bench/publish there is only one."""
    return list({json.dumps(run["conditions"]): run["conditions"] for run in runs.values()}.values())


def conditions(runs: dict[str, Run]) -> str:
    columns = [{"date": ", ".join(sorted({run["date"] for run in runs.values() if run["conditions"] == setup})),
                **setup} for setup in setups(runs)]
    names = dict.fromkeys(name for column in columns for name in column)
    head = [f"setup {place + 1}" for place in range(len(columns))] if len(columns) > 1 else ["all sections"]
    return table(["condition", *head], [[name, *(column.get(name, "") for column in columns)] for name in names])


def provenance(runs: dict[str, Run], run: Run) -> str:
    known = setups(runs)
    where = f" on [setup {known.index(run['conditions']) + 1}](#conditions)" if len(known) > 1 else ""
    warning = "" if run["conditions"]["other work"] == IDLE else " **The machine was busy**, so the figures are rough."
    return f"Measured{where} by `{run['command']}`.{warning}"


def figures(section: Section, rows: list[Row]) -> Iterator[str]:
    for peer, title in PEERS.items():
        if compared := [row for row in rows if is_compared(row) and row["peer"] == peer]:
            if peer in NOTES:
                yield NOTES[peer]
            yield table(["figure", "unit", "libblixard", title, "libblixard is"],
                        [[row["what"], unit(row), number(row["median"]), number(row["peer_median"]),
                          verdict(row)] for row in compared])
    if related := [row for row in rows if row["ratio"] and not is_compared(row)]:
        yield table(["figure", "unit", "libblixard", "compared with", "ratio"],
                    [[row["what"], unit(row), number(row["median"]),
                      f"{row['peer']}: {number(row['peer_median'])}", f"{row['ratio']:.2f}"] for row in related])
    if alone := [row for row in rows if not row["ratio"]]:
        yield table(["figure", "unit", "libblixard"],
                    [[row["what"], unit(row), number(row["median"])] for row in alone])
    if section.plot:
        yield f"![{section.plot.replace('-', ' ')}](pictures/bench-{section.plot}.svg)"


def contest(rows: list[Row], written: Callable[[float], str] = "{:.1f}".format) -> Iterator[str]:
    """The rows are named "CONTESTANT: FIGURE". Each contestant gets a column."""
    marks = {"two addresses": " **A**", "two processes": " **P**"}
    events = {row["what"].split(": ")[1] for row in rows if row["unit"] in marks}
    lines: dict[str, dict[str, str]] = {}
    for row in rows:
        title, what = row["what"].split(": ")
        if row["unit"] in marks:
            lines[f"{what} (s)"][title] += marks[row["unit"]] * any(row["rounds"])
            continue
        low, median, high = map(written, (min(row["rounds"]), row["median"], max(row["rounds"])))
        cell = median if low == high else f"{median} ({low} to {high})"
        if what in events and len(row["rounds"]) < 3:
            cell += f", of {len(row['rounds'])}"
        lines.setdefault(f"{what} ({row['unit']})", {})[title] = cell
    titles = list(dict.fromkeys(title for cells in lines.values() for title in cells))
    yield table(["figure", *(title.replace("blixard", "libblixard") for title in titles)],
                [[what, *(cells.get(title, "") for title in titles)]
                 for what, cells in sorted(lines.items(), key=lambda line: line[0][:-4] not in events)])


def headline(line: Headline, peer: str, rows: list[Row]) -> list[str]:
    def last(what: str) -> Row:
        return [row for row in rows if (row["section"], row["unit"]) == (line.section, line.unit)
                and row["peer"] in (peer, None) and re.fullmatch(what, row["what"])][-1]

    if line.contestants:
        medians = (last(f"{name}: {line.what}")["median"] for name in line.contestants)
        return [line.label, *(number(median) if line.unit == "ms" else f"{median:.1f}" for median in medians)]
    row = last(line.what)
    return [re.sub(f"^{line.what}$", line.label, row["what"]), number(row["median"]), number(row["peer_median"])]


def headlines(runs: dict[str, Run], rows: list[Row]) -> Iterator[str]:
    def condition(name: str, lines: Iterable[Headline]) -> str:
        """Its first word, without the revision of a package."""
        return " or ".join(sorted({re.split("[ -]", runs[line.section]["conditions"][name])[0] for line in lines}))

    measured = {key: [line for line in lines if line.section in runs] for key, lines in HEADLINES.items()}
    for (peers, title), lines in measured.items():
        if lines:
            yield table([title, "libblixard", *(f"{peer} {condition(peer.lower(), lines)}" for peer in peers)],
                        [headline(line, peers[0], rows) for line in lines])
    yield f"All hosts share one machine with {condition('hardware', itertools.chain(*measured.values()))} CPUs."


def documents(root: pathlib.Path) -> dict[pathlib.Path, str]:
    """The text that each document must have."""
    results = root / "bench/results"
    runs, rows = read_runs(results), read_rows(results)
    parts = ["## Conditions", conditions(runs)]
    for name, section in SECTIONS.items():
        if name not in runs:
            continue
        parts += [f"## {section.title}", section.method, provenance(runs, runs[name])]
        shown = [row for row in rows if row["section"] == name and is_shown(section, row)]
        if section.head:
            parts.append(table(list(section.head), runs[name]["table"]))
        elif name == "gray":
            parts += contest(shown, number)
        else:
            parts += contest(shown) if name in ("peers", "nomad_faults") else figures(section, shown)

    def filled(path: pathlib.Path, blocks: list[str]) -> str:
        before, begin, end, after = MARKED.split(path.read_text(encoding="utf-8"))
        return before + begin + "\n" + "\n\n".join(blocks) + "\n\n" + end + after

    return {path: filled(path, blocks) for path, blocks in (
        (root / "docs/benchmarks.md", parts), (root / "README.md", [*headlines(runs, rows)]))}
