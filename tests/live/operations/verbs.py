#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs verbs.table on the hosts of verbs.sh. Each cell has a service of its own, and many run at once.

usage: verbs.py DIR TABLE [WORD...]

Words select verbs, states and kinds. With the word "pairs", each cell has only one kind, so that each
kind still meets each verb and each state.
"""

from __future__ import annotations

import fcntl
import json
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

DIR = Path(sys.argv[1])
RIG = Path(__file__).parent.parent / "rig" / "systemd.sh"
UID = 65534
PATIENCE_S = int(os.environ.get("PATIENCE_S", "120"))
ROUND_MAX = 120  # with more cells, two cores cannot keep the leases, and migrations time out
KINDS = ("unit", "sharedunit", "command", "sharedcommand", "template", "user")
STEADY = ("Stopped", "Running", "Failed")
QUESTIONS = ("status", "owner", "can-run")
NODE_VERBS = {"drain": ["node", "drain"], "failover": ["failover"]}

Record = dict[str, Any]
Process = tuple[str, int, str]  # node, pid, argument


@dataclass
class Cell:
    verb: str
    state: str
    kind: str
    code: int
    outcome: str
    before: Process | None = None
    fault: str = ""

    @property
    def name(self) -> str:
        """Questions change nothing, so they share a service. Drop-ins go by the first word."""
        return f"{self.state}-{self.kind}-{'ask' if self.verb in QUESTIONS else self.verb}"

    @property
    def unit(self) -> str:
        return f"{self.state}-t@{self.name}.service" if self.kind == "template" else f"{self.name}.service"

    @property
    def is_shared(self) -> bool:
        return self.kind.startswith("shared")

    @property
    def node(self) -> str:
        return "n3" if self.state == "Unknown" else "n1"

    def definition(self, version: int = 1) -> Record:
        fields: Record = {"unit": self.unit, "shared": self.is_shared}
        fields["stop_timeout"] = version + (300_000 if self.state in ("Stopping", "Migrating") else 1000)
        if self.kind == "user":
            fields["manager"] = f"user:{UID}"
        if self.kind.endswith("command"):
            fields["command"] = ["/bin/sleep", f"{version}d"]
        if self.state == "Unknown":
            fields["constraints"] = [{"kind": "label-in", "key": "spare", "values": ["yes"]}]
        return fields

    def options(self, version: int = 1) -> list[str]:
        fields = self.definition(version)
        words = ["--unit", self.unit, "--stop-timeout", f"{fields['stop_timeout']}ms"]
        words += ["--shared"] if fields["shared"] else []
        words += ["--manager", fields["manager"]] if "manager" in fields else []
        words += ["--label", "spare=yes"] if "constraints" in fields else []
        return words + (["--", *fields["command"]] if "command" in fields else [])


def read_table(path: Path, words: set[str]) -> list[Cell]:
    (_, *states), *rows = (line.split() for line in path.read_text().splitlines() if line and line[0] != "#")

    def is_chosen(word: str, among: Iterable[str]) -> bool:
        return word in words or words.isdisjoint(among)

    return [
        Cell(row[0], state, kind, int(code), outcome)
        for i, row in enumerate(rows)
        for k, (state, code, outcome) in enumerate(zip(states, row[1::2], row[2::2], strict=True))
        for kind in ([KINDS[(i + k) % len(KINDS)]] if "pairs" in words else KINDS)
        if is_chosen(row[0], (r[0] for r in rows)) and is_chosen(state, states) and is_chosen(kind, KINDS)
    ]


# ---- the hosts


def blixard(*words: str, text: str = "", check: bool = True) -> subprocess.CompletedProcess[str]:
    command = [os.environ["BLIXARD"], "--socket", str(DIR / "h2/sock"), "--timeout", f"{PATIENCE_S}s", *words]
    done = subprocess.run(command, input=text, capture_output=True, text=True, check=False)
    if check and done.returncode != 0:
        sys.exit(f"{' '.join(words)}: exit {done.returncode}: {done.stderr}")
    return done


def records() -> dict[str, Record]:
    found: dict[str, Record] = json.loads(blixard("svc", "ls", "--consistent", "-o", "json").stdout)
    return found


def processes() -> dict[str, list[Process]]:
    """Returns the main processes of each unit, as the kernel has them."""
    found: dict[str, list[Process]] = {}
    for i in (1, 2, 3):
        for group, _, _ in os.walk((DIR / f"h{i}/cgroup").read_text().strip()):
            try:
                for pid in Path(group, "cgroup.procs").read_text().split():
                    program, _, argument = Path("/proc", pid, "cmdline").read_text().rstrip("\0").partition("\0")
                    if program == "/bin/sleep":
                        found.setdefault(Path(group).name, []).append((f"n{i}", int(pid), argument))
            except OSError:
                continue  # it has just ended
    return found


def inside(i: int, *command: str) -> None:
    subprocess.run([str(RIG), "in", str(DIR / f"h{i}"), *command], check=True)


def write_drop_in(directory: Path, lines: str) -> None:
    directory.mkdir(exist_ok=True)
    (directory / "state.conf").write_text(f"[Service]\n{lines}\n")


def install(cells: list[Cell]) -> None:
    wait = f"/usr/bin/flock --shared {DIR}/obstacle /bin/true"
    on_n1 = {
        "Starting": f"ExecStartPre={wait}\nTimeoutStartSec=infinity",
        "Failed": "ExecStartPre=/bin/false",
        "Stopping": f"ExecStop={wait}\nTimeoutStopSec=300s",
        "Migrating": f"ExecStop={wait}\nTimeoutStopSec=300s",
    }
    for i in (1, 2, 3):
        for cell in cells:
            units = DIR / f"h{i}" / ("user-units" if cell.kind == "user" else "units")
            if not cell.kind.endswith("command"):
                name = f"{cell.state}-t@.service" if cell.kind == "template" else cell.unit
                (units / name).write_text("[Service]\nExecStart=/bin/sleep 1d\n")
            if i == 1 and cell.state in on_n1:
                write_drop_in(units / f"{cell.state}-.service.d", on_n1[cell.state])
            if i == 2 and cell.state == "Migrating" and cell.is_shared:  # it does not wait for the stop on n1
                write_drop_in(units / f"Migrating-{cell.kind}-.service.d", on_n1["Starting"])
        as_user = ["setpriv", f"--reuid={UID}", f"--regid={UID}", "--clear-groups", "env"]
        inside(i, "systemctl", "daemon-reload")
        inside(i, *as_user, f"XDG_RUNTIME_DIR=/run/user/{UID}", "systemctl", "--user", "daemon-reload")


def each(cells: Iterable[Cell], function: Callable[[Cell], object]) -> None:
    with ThreadPoolExecutor(32) as pool:
        list(pool.map(function, cells))


# ---- states


def is_in_state(cell: Cell, state: str, record: Record, running: list[Process]) -> bool:
    if state == "Stopping":
        return record["wanted"] == "Stopped" and record["owner"] == "" and len(running) == 1
    copies = 1 if state in ("Running", "Migrating") or (state == "Unknown" and cell.is_shared) else 0
    nodes = ("",) if state in ("Stopped", "Unknown") else (cell.node,)
    return record["state"] == state and record["node"] in nodes and len(running) == copies


def has_outcome(cell: Cell, record: Record, running: list[Process]) -> bool:
    if cell.outcome == "gone" or not record:
        return cell.outcome == "gone" and not record and not running
    if cell.outcome in ("stopped", "failed"):
        return is_in_state(cell, cell.outcome.title(), record, running)
    if record["state"] != "Running" or record["migration"] or record["left"] or len(running) != 1:
        return False
    if record["failures"] > 0 and cell.state != "Failed":
        return False
    node, _, argument = running[0]
    is_updated = cell.verb == "update" and cell.code == 0
    if is_updated and (record["stop_agreed"] != record["stop_timeout"] or record["restarted"] != record["restart"]):
        return False
    if argument != ("2d" if cell.verb == "update" and cell.kind.endswith("command") else "1d"):
        return False
    is_same = running[0] == cell.before
    expected = {"same": is_same, "new": node == "n1" and not is_same, "any": True}
    return node == record["node"] and expected.get(cell.outcome, node == cell.outcome)


def await_all(what: str, cells: list[Cell], holds: Callable[[Cell, Record, list[Process]], bool]) -> None:
    """Waits until all cells hold at the same time. Marks the others, and any that runs twice."""
    began = time.monotonic()
    while True:
        found, running = records(), processes()
        for cell in cells:
            alive = [copy for copy in running.get(cell.unit, []) if Path("/proc", str(copy[1])).exists()]
            if len(alive) > 1 and not cell.is_shared:
                cell.fault = f"runs twice: {alive}"
        late = [c for c in cells if not c.fault and not holds(c, found.get(c.name, {}), running.get(c.unit, []))]
        if not late or time.monotonic() - began > PATIENCE_S:
            break
        time.sleep(0.3)  # between two looks
    for cell in late:
        record = found.get(cell.name, {})
        shown = {key: record.get(key) for key in ("state", "node", "owner", "seen", "left", "failures", "detail")}
        cell.fault = f"not {what}: {shown}, processes {running.get(cell.unit, [])}"
    print(f"{len(cells) - len(late)} of {len(cells)} cells are {what} after {time.monotonic() - began:.1f} s")


def prepare(cells: list[Cell]) -> None:
    services = list({cell.name: cell for cell in cells}.values())
    blixard("node", "label", "n2", "spare=")
    blixard("node", "label", "n3", "spare=yes")
    for first in range(0, len(services), 100):
        batch = {cell.name: cell.definition() for cell in services[first : first + 100]}
        blixard("apply", "-f", "-", text=json.dumps({"services": batch}))
    each(services, lambda cell: blixard("svc", "start", cell.name, "--node", cell.node))
    await_all(
        "started",
        cells,
        lambda cell, *seen: is_in_state(cell, cell.state if cell.state in ("Starting", "Failed") else "Running", *seen),
    )
    inside(3, "systemctl", "stop", "blixard.service")
    blixard("failover", "n3")
    await_all("lost", [c for c in cells if c.state == "Unknown"], lambda c, *seen: is_in_state(c, "Unknown", *seen))
    each((c for c in services if c.state in ("Stopped", "Stopping")), lambda c: blixard("svc", "stop", c.name))
    each((c for c in services if c.state == "Migrating"), lambda c: blixard("svc", "migrate", c.name, "--to", "n2"))
    await_all("in their states", cells, lambda cell, *seen: is_in_state(cell, cell.state, *seen))
    running = processes()
    for cell in cells:
        cell.before = next(iter(running.get(cell.unit, [])), None)


# ---- verbs


def check_code(cell: Cell, done: subprocess.CompletedProcess[str]) -> None:
    if done.returncode != cell.code and not cell.fault:
        cell.fault = f"exit {done.returncode} instead of {cell.code}: {(done.stderr or done.stdout)[-300:].strip()}"


def run_verb(cell: Cell) -> None:
    wait = ["--wait"] if cell.state in STEADY else []
    if cell.verb == "abort":
        check_code(cell, blixard("migrate", "abort", records()[cell.name]["migration"] or "none", check=False))
        return
    if cell.verb == "update":
        blixard("svc", "define", cell.name, *cell.options(2))
    arguments = {
        "can-run": ["--node", "n2"],
        "define": ["--priority", "5", *cell.options()],
        "set": ["--priority", "5"],
        "migrate": ["--to", "n3" if cell.state == "Migrating" else "n2", *wait],  # it is on its way to n2
        "reassign": ["--from", cell.node, *wait],
        "adopt": ["--node", "n1"],
        **dict.fromkeys(("start", "stop", "restart", "update"), wait),
    }.get(cell.verb, [])
    verb = "restart" if cell.verb == "update" else cell.verb
    check_code(cell, blixard("svc", verb, cell.name, *arguments, check=False))


def run_verbs(cells: list[Cell], remove_obstacle: Callable[[], None]) -> None:
    """A migration waits at the obstacle for a minute at most. A service that has often failed counts
    as Running only after up to 30 s, so the obstacle does not stay for the verbs that wait for that."""
    with ThreadPoolExecutor(1) as aside:
        failed = aside.submit(each, [cell for cell in cells if cell.state == "Failed"], run_verb)
        each((cell for cell in cells if cell.state != "Failed"), run_verb)
        remove_obstacle()
        failed.result()


def run_node_verb(verb: str, cells: list[Cell]) -> None:
    for node in ("n1", "n3"):
        done = blixard(*NODE_VERBS[verb], node, check=False)
        for cell in cells:
            if cell.node == node:
                check_code(cell, done)
    if verb == "failover":  # a dead node reports no stop, and the fence of these two takes minutes
        moving = [cell for cell in cells if cell.state in ("Starting", "Running", "Failed")]
        await_all("moved", moving, has_outcome)
        blixard("node", "undrain", "n1")


def remove(cells: list[Cell]) -> None:
    for node in ("n1", "n3"):
        blixard("node", "undrain", node)
    names = records()
    services = [cell for cell in {cell.name: cell for cell in cells}.values() if cell.name in names]
    each(services, lambda cell: blixard("svc", "stop", cell.name))
    await_all("stopped", services, lambda cell, *seen: is_in_state(cell, "Stopped", *seen))
    each(services, lambda cell: blixard("svc", "rm", cell.name, check=False))


def run_round(verb: str, cells: list[Cell], is_last: bool) -> None:
    """verb: the one on a node; empty: all verbs on a service."""
    print(f"-- {verb or 'verbs on a service'}")
    with (DIR / "obstacle").open("w") as obstacle:
        fcntl.flock(obstacle, fcntl.LOCK_EX)
        prepare(cells)
        if verb:
            run_node_verb(verb, cells)
        else:
            run_verbs([cell for cell in cells if not cell.fault], obstacle.close)
    if verb == "drain":  # once n3 is back, it is as good a target as n2
        await_all("moved", [cell for cell in cells if cell.node == "n1"], has_outcome)
    blixard("node", "label", "n2", "spare=yes")
    blixard("node", "label", "n3", "spare=")
    blixard("node", "undrain", "n3")
    inside(3, "systemctl", "start", "blixard.service")
    await_all("as expected", cells, has_outcome)
    if not is_last:
        remove(cells)


def main() -> int:
    cells = read_table(Path(sys.argv[2]), set(sys.argv[3:]))
    install(cells)
    on_services = [cell for cell in cells if cell.verb not in NODE_VERBS]
    rounds = [(verb, [cell for cell in cells if cell.verb == verb]) for verb in NODE_VERBS]
    if len(on_services) <= ROUND_MAX:
        rounds.append(("", on_services))
    else:
        rounds += [("", [cell for cell in on_services if cell.kind == kind]) for kind in KINDS]
    rounds = [(verb, some) for verb, some in rounds if some]
    for verb, some in rounds:
        run_round(verb, some, some is rounds[-1][1])
    wrong = [cell for cell in cells if cell.fault]
    for cell in wrong:
        print(f"{cell.verb} of a {cell.state} {cell.kind}: {cell.fault}")
    print(f"{len(cells) - len(wrong)} of {len(cells)} cells are right")
    return 1 if wrong or not cells else 0


if __name__ == "__main__":
    sys.exit(main())
