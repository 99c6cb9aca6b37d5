# SPDX-License-Identifier: Apache-2.0
"""-s services on -m members with a fake systemd: from apply until all run, and a failover"""
import json
import pathlib
import time
from typing import Any

from cluster import Blixard, Fault, free_port, until  # type: ignore
from journals import Journals  # type: ignore

STOP_TIMEOUT_S = 5  # the default
WAIT_S = 600
POLL_S = 0.1


class Hosts(Blixard):  # type: ignore
    """Three voters. Further members join as learners."""
    names = ("host001", "host002", "host003")

    def __init__(self, bench: Any) -> None:
        super().__init__(bench.path("hosts"), bench.build)
        self.host_program = bench.bin("bench-host")
        self.journals = Journals()

    def command(self, name: str) -> list[str]:
        return [self.host_program, *(self.path(name + end) for end in ("", ".sock", ".journal"))]

    def grow(self, members: int) -> None:
        """The learners start last, because each running member takes part in each join."""
        ports: set[int] = set()
        while len(self.names) + len(ports) < members:
            ports.add(free_port())
        learners = {f"host{number:03}": port for number, port in enumerate(ports, len(self.names) + 1)}
        for name, port in learners.items():
            self.add_learner(name, port)
        for name in learners:
            pathlib.Path(self.path(name + ".journal")).touch()
            self.start(name)
        until(lambda: len(self.poll().lease_ends) == members, "a lease for each host", WAIT_S)

    def read_journal(self, name: str) -> None:
        self.journals.read(name, self.path(name + ".journal"))

    def poll(self) -> Any:
        """The journals after a pause. Reading them costs the members nothing."""
        time.sleep(POLL_S)
        for name, process in self.processes.items():
            if process.poll() is not None:
                raise Fault(f"{name} has ended with status {process.returncode}")
            self.read_journal(name)
        return self.journals

    def count_running(self) -> int:
        """By the records."""
        return int(json.loads(self.on(
            self.names[0], "--timeout", "60s", "sql", "-o", "json", "--consistent",
            "select count(*) as n from kv where path glob '/:services/*' "
            "and json_extract(value, '$.state') = 'Running'"))["n"])

    def wait_running(self, count: int) -> None:
        until(lambda: len(self.poll().running) >= count, f"{count} running units", WAIT_S)
        for overlap in self.journals.overlaps():
            raise Fault(overlap)
        until(lambda: self.count_running() == count, f"{count} records that say Running", WAIT_S)


def start_all(bench: Any, hosts: Hosts, title: str) -> None:
    path, leader = hosts.path("services.json"), hosts.leader()
    with open(path, "w", encoding="utf-8") as file:
        json.dump({"services": {
            f"app{number}": {"command": ["/opt/app/serve"], "wanted": "running", "memory": "1MiB"}
            for number in range(bench.services)}}, file)
    cpu_us, leader_cpu_us, began = hosts.cpu_us(), hosts.cpu_us(leader), time.monotonic()
    hosts.on(leader, "--timeout", f"{WAIT_S}s", "apply", "-f", path)
    applied = time.monotonic()
    hosts.wait_running(bench.services)
    bench.add(f"{title}: apply returns", "s", applied - began)
    what = f"{title}: from apply until all run"
    bench.add(what, "s", time.monotonic() - began)
    bench.add(what, "s of CPU, the leader", (hosts.cpu_us(leader) - leader_cpu_us) / 1e6)
    bench.add(what, "s of CPU, mean of the members", (hosts.cpu_us() - cpu_us) / 1e6 / bench.members)
    status = json.loads(hosts.on(leader, "--timeout", "60s", "cluster", "status", "-o", "json"))
    bench.add(f"{title}: longest stall of the leader's loop", "ms of CPU",
              max((stall["longest_cpu_ms"] for stall in status.get("loop_stalls", [])), default=0))
    bench.add(f"{title}: memory of the largest member", "MB", max(map(hosts.resident_mb, hosts.processes)))


def idle(bench: Any, hosts: Hosts, title: str) -> None:
    time.sleep(bench.ms / 1000)  # the last members apply the last entries
    leader = hosts.leader()
    cpu_us, leader_cpu_us, began = hosts.cpu_us(), hosts.cpu_us(leader), time.monotonic()
    time.sleep(2.5)  # each host renews its lease once
    percent_us = (time.monotonic() - began) * 1e4
    bench.add(f"{title}: idle", "% of a core, the leader", (hosts.cpu_us(leader) - leader_cpu_us) / percent_us)
    bench.add(f"{title}: idle", "% of a core, mean of the members",
              (hosts.cpu_us() - cpu_us) / percent_us / bench.members)


def fail_over(bench: Any, hosts: Hosts, title: str) -> int:
    """Kills the last learner. Returns the number of its services."""
    victim = list(hosts.processes)[-1]
    hosts.kill(victim)
    began = time.monotonic()
    hosts.read_journal(victim)
    lost: int = hosts.journals.fence(victim, STOP_TIMEOUT_S)
    if lost == 0:
        raise Fault(f"{victim} ran no service; use more services than members")
    hosts.wait_running(bench.services)
    delays = [run.start - began for run in hosts.journals.runs if run.start > began]
    what = f"{title}: a host is killed"
    bench.add(what, "services that it ran", lost)
    bench.add(what, "s until the first runs again", min(delays))
    bench.add(what, "s until all run again", max(delays))
    return lost


def run(bench: Any) -> None:
    if bench.members <= len(Hosts.names):
        raise Fault(f"-m must be more than {len(Hosts.names)}, because a learner is killed")
    title = f"{bench.services:,} services, {bench.members} members"
    with Hosts(bench) as hosts:
        hosts.wait_serving()
        hosts.grow(bench.members)
        term = hosts.term()
        start_all(bench, hosts, title)
        idle(bench, hosts, title)
        lost = fail_over(bench, hosts, title)
        bench.add(f"{title}: needless restarts", "count", len(hosts.journals.runs) - bench.services - lost)
        bench.add(f"{title}: elections", "count", hosts.term() - term)
