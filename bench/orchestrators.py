# SPDX-License-Identifier: Apache-2.0
# mypy: allow-untyped-calls, disable-error-code=import
"""This project and Nomad behind one interface, each on the three hosts of peers/orchestrator.sh."""
import abc
import contextlib
import json
import os
import pathlib
import resource
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple, Optional

from cluster import Fault
from contest import BENCH, rig_session, soon
from witness import HOSTS, enter, read

NOMAD = pathlib.Path(os.environ.get("BLX_BENCH_NOMAD", f"{BENCH}/../build-tools/nomad")).resolve()
SINGLE_PORT = 8000
PATIENCE_S = 300
Endpoint = tuple[str, int]


class App(NamedTuple):
    name: str
    copies: int = 0  # 0: a single service at SINGLE_PORT, which must not run twice
    version: str = "1"
    parallel: int = 1  # of a rollout


def can_run() -> bool:
    if os.geteuid() == 0 and (NOMAD / "bin/nomad").exists():
        return True
    print('bench: this section needs root and "scripts/deps nomad"', file=sys.stderr)
    return False


def http_get(address: Any, path: str = "/", headers: str = "", patience_s: float = 0.9) -> Optional[str]:
    """The body of an answer with the status 200. address is an endpoint, or the path of a socket."""
    with socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET) as link:
        link.settimeout(patience_s)
        try:
            link.connect(address)
            link.sendall(f"GET {path} HTTP/1.0\r\n{headers}\r\n".encode())
            head, _, body = b"".join(iter(lambda: link.recv(65536), b"")).decode().partition("\r\n\r\n")
        except OSError:
            return None
    return body if head.split(" ")[1:2] == ["200"] else None


def host_of(endpoint: Endpoint) -> int:
    return int(endpoint[0].rsplit(".", 1)[1])


class Site(abc.ABC):
    """The calling thread must be in the client's network namespace."""
    product: str
    program: str
    settle_s = 2.0  # after a change of the leader

    def __init__(self, ask: Callable[[str], str], folder: str, net: str, is_tuned: bool) -> None:
        self.ask, self.folder, self.net, self.is_tuned = ask, folder, net, is_tuned
        self.via = 1  # the host that is asked

    def init_pid(self, host: int) -> str:
        return str(read(f"{self.folder}/h{host}/init").strip())

    def on_host(self, host: int, *words: str, text: str = "") -> str:
        done = subprocess.run(
            ["nsenter", "-t", self.init_pid(host), "--mount", "--pid", "--ipc", "--uts", "--net", "--cgroup", *words],
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "CHECKPOINT_DISABLE": "1"},
            input=text, capture_output=True, text=True, check=False, timeout=PATIENCE_S + 10)
        if done.returncode != 0:
            raise Fault(f"{' '.join(words)}: {done.stderr.strip()[-400:] or done.stdout.strip()[-400:]}")
        return done.stdout

    def command(self, *words: str, text: str = "") -> str:
        return self.on_host(self.via, self.program, *words, text=text)

    def wait(self, fact: Callable[[], object], what: str, seconds: float = PATIENCE_S) -> None:
        if not soon(fact, seconds):
            raise Fault(f"{self.product}: not within {seconds:.0f} s: {what}")

    def cgroups(self) -> list[pathlib.Path]:
        return [pathlib.Path(read(f"{self.folder}/h{host}/cgroup").strip()) for host in HOSTS]

    def cpu_s(self) -> float:
        """Of the three whole hosts, with systemd. The commands of the bench are not in their control groups."""
        return sum(int((group / "cpu.stat").read_text().split()[1]) for group in self.cgroups()) / 1e6

    def pids(self) -> list[str]:
        """Unlike Path.rglob(), os.walk() goes on when a group vanishes."""
        groups = [group for top in self.cgroups() for group, _, _ in os.walk(top)]
        return [pid for group in groups for pid in read(f"{group}/cgroup.procs").split()]

    def pss_mb(self) -> float:
        lines = [line for pid in self.pids() for line in read(f"/proc/{pid}/smaps_rollup").splitlines()]
        return sum(int(line.split()[1]) for line in lines if line.startswith("Pss:")) * 1024 / 1e6

    def processes(self) -> int:
        """Of /opt/web, by the kernel."""
        return sum(read(f"/proc/{pid}/comm") == "web" for pid in self.pids())

    def strays(self) -> int:
        """The packets for other networks that the hosts have tried to send."""
        total = 0
        for host in HOSTS:
            names, values = (line.split() for line in read(f"/proc/{self.init_pid(host)}/net/snmp").splitlines()[:2])
            total += int(values[names.index("OutNoRoutes")])
        return total

    def up(self) -> None:
        self.ask("product_up")
        self.wait(self.is_whole, "three hosts are ready")

    def answering(self, name: str, version: str = "1") -> list[Endpoint]:
        return [at for at in self.endpoints(name) or [] if (http_get(at) or "").startswith(f"{version} ")]

    def start(self, app: App) -> None:
        """Until all copies answer."""
        self.submit(app)
        self.wait(lambda: len(self.answering(app.name, app.version)) == max(app.copies, 1), f"{app.name} answers")

    def signal_daemon(self, host: int, *words: str) -> None:
        self.on_host(host, "systemctl", *words, f"{self.product}.service")

    def revive(self, name: str) -> None:  # noqa: B027 (only Nomad gives up on a service)
        """After a fault, if the service does not come back by itself."""

    @abc.abstractmethod
    def is_whole(self) -> bool: ...

    @abc.abstractmethod
    def endpoints(self, name: str) -> Optional[list[Endpoint]]:
        """By the product's discovery over HTTP. None: it does not answer."""

    @abc.abstractmethod
    def submit(self, app: App) -> None: ...

    @abc.abstractmethod
    def await_rollout(self, app: App) -> None: ...

    @abc.abstractmethod
    def start_many(self, count: int) -> None:
        """Until that many processes, which are all named many, answer."""

    @abc.abstractmethod
    def stop(self, name: str) -> None:
        """Need not wait."""

    @abc.abstractmethod
    def queries(self, name: str) -> dict[str, tuple[str, ...]]:
        """The words for the status of a single service, the list of all, and its logs."""

    @abc.abstractmethod
    def leader(self) -> int: ...

    @abc.abstractmethod
    def lead(self, host: int) -> None: ...

    @abc.abstractmethod
    def drain(self, host: int, is_on: bool) -> None: ...


class BlixardSite(Site):
    product, program = "blixard", "/usr/bin/blixard"
    many: tuple[str, ...] = ()

    def api(self, path: str) -> Any:
        token = read(f"{self.folder}/h{self.via}/disk/etc/blixard.tokens").strip()
        body = http_get(f"{self.folder}/h{self.via}/run/blixard/http.sock", path, f"Authorization: Bearer {token}\r\n")
        return json.loads(body) if body else None

    def is_whole(self) -> bool:
        nodes = self.api("/api/nodes") or {}
        return [(node["health"], node["status"]) for node in nodes.values()] == [("Healthy", "Active")] * 3

    def endpoints(self, name: str) -> Optional[list[Endpoint]]:
        groups = self.api(f"/api/targets/{name}")
        found = [target.rsplit(":", 1) for group in groups or [] for target in group["targets"]]
        return None if groups is None else [(address, int(port)) for address, port in found]

    def definition(self, app: App, port: Any) -> dict[str, Any]:
        word = f"${{BLIXARD_PORT_{app.name.upper()}}}" if port == "auto" else str(port)
        return {"command": ["/opt/web", word, app.version], "wanted": "running", "ports": {app.name: port},
                "check": {"http": "/", "every": "1s" if self.is_tuned else "5s"}}

    def apply(self, services: dict[str, Any], *options: str) -> None:
        self.command("apply", "--timeout", "300s", *options, "-", text=json.dumps({"services": services}))

    def submit(self, app: App) -> None:
        fields = self.definition(app, "auto" if app.copies else SINGLE_PORT)
        if app.copies:
            tuned: dict[str, Any] = {"healthy_for": "1s"} if self.is_tuned else {}
            fields.update(copies=app.copies, update={"parallel": app.parallel, **tuned})
        self.apply({app.name: fields})

    def await_rollout(self, app: App) -> None:
        self.command("deploy", "wait", app.name, "--timeout", "300s")

    def start_many(self, count: int) -> None:
        self.many = tuple(f"many{i}" for i in range(count))
        self.apply({name: self.definition(App("many"), 10000 + i) for i, name in enumerate(self.many)})
        self.wait(lambda: len(self.endpoints("many") or []) == count == len(self.answering("many")), "all answer")

    def stop(self, name: str) -> None:
        if name == "many":
            self.apply({one: {**self.definition(App("many"), 10000 + i), "wanted": "stopped"}
                        for i, one in enumerate(self.many)})
        else:
            self.command("stop", name)

    def queries(self, name: str) -> dict[str, tuple[str, ...]]:
        return {"status": ("status", name), "ls": ("ls",), "logs": ("logs", name)}

    def leader(self) -> int:
        return int(json.loads(self.command("cluster", "status", "-o", "json"))["leader"][1:])

    def lead(self, host: int) -> None:
        self.command("cluster", "transfer", f"n{host}")

    def drain(self, host: int, is_on: bool) -> None:
        self.command("node", *(("drain", "--wait", "--timeout", "300s") if is_on else ("undrain",)), f"n{host}")


class NomadSite(Site):
    product, program = "nomad", "/opt/nomad/nomad"

    def api(self, path: str, may_be_stale: bool = True) -> Any:
        body = http_get((f"10.79.0.{self.via}", 4646), f"/v1/{path}{'?stale=true' * may_be_stale}")
        return json.loads(body) if body else None

    def is_whole(self) -> bool:
        """Autopilot removes a server that was away, and lets it vote only 10 s after its return."""
        nodes = [(node["Status"], node["SchedulingEligibility"]) for node in self.api("nodes") or []]
        servers = (self.api("operator/raft/configuration") or {}).get("Servers") or []
        has_quorum = [server["Voter"] for server in servers] == [True] * 3 and bool(self.api("status/leader"))
        return has_quorum and nodes == [("ready", "eligible")] * 3

    def endpoints(self, name: str) -> Optional[list[Endpoint]]:
        found = self.api(f"service/{name}")
        return None if found is None else [(one["Address"], one["Port"]) for one in found]

    def job(self, app: App) -> dict[str, Any]:
        """Times are in ns. Above 100 processes there are no logs, whose collectors are half of the memory."""
        second = 10**9
        service = {"Name": app.name, "Provider": "nomad", "PortLabel": "http", "Checks": [
            {"Type": "http", "Path": "/", "Interval": (1 if self.is_tuned else 5) * second, "Timeout": second}]}
        task: dict[str, Any] = {
            "Name": "web", "Driver": "raw_exec", "Resources": {"CPU": 5, "MemoryMB": 16},
            "Config": {"command": "/opt/web", "args": ["${NOMAD_PORT_http}", app.version]},
            "LogConfig": {"Disabled": app.copies > 100}}
        ports: dict[str, Any] = {"DynamicPorts": [{"Label": "http"}]} if app.copies else {
            "ReservedPorts": [{"Label": "http", "Value": SINGLE_PORT}]}
        group: dict[str, Any] = {"Name": "web", "Count": max(app.copies, 1), "Tasks": [task], "Networks": [ports],
                                 "Update": {"MaxParallel": app.parallel}, "Spreads": [
                                     {"Attribute": "${node.unique.id}", "Weight": 100}]}
        if self.is_tuned:
            task.update(Services=[service], ShutdownDelay=second)
            group.update(RestartPolicy={"Delay": second, "Attempts": 10}, Migrate={"MinHealthyTime": second})
            group["Update"]["MinHealthyTime"] = second
            if not app.copies:
                # Heartbeats come up to twice min_heartbeat_ttl apart. A client that waits no longer than
                # that stops the service of a healthy host.
                group["Disconnect"] = {"StopOnClientAfter": 3 * second}
        else:
            group["Services"] = [service]
        return {"Job": {"ID": app.name, "Name": app.name, "TaskGroups": [group]}}

    def submit(self, app: App) -> None:
        self.command("job", "run", "-detach", "-json", "-", text=json.dumps(self.job(app)))

    def revive(self, name: str) -> None:
        self.command("job", "stop", "-purge", name)
        self.submit(App(name))

    def await_rollout(self, app: App) -> None:
        """Only the leader knows the job's version: a follower may still have the last one, and its success."""
        job: dict[str, Any] = {}

        def is_done() -> bool:
            if not job:
                job.update(self.api(f"job/{app.name}", may_be_stale=False) or {})
            deployment = self.api(f"job/{app.name}/deployment")
            return bool(job and deployment and (deployment["JobVersion"], deployment["Status"]) == (
                job["Version"], "successful"))

        self.wait(is_done, f"the rollout of {app.name}")

    def start_many(self, count: int) -> None:
        self.submit(App("many", count))
        self.wait(lambda: len(self.endpoints("many") or []) == count == len(self.answering("many")), "all answer")

    def stop(self, name: str) -> None:
        self.command("job", "stop", "-detach", name)

    def queries(self, name: str) -> dict[str, tuple[str, ...]]:
        return {"status": ("job", "status", name), "ls": ("job", "status"), "logs": ("alloc", "logs", "-job", name)}

    def leader(self) -> int:
        return host_of((self.api("status/leader").split(":")[0], 0))

    def lead(self, host: int) -> None:
        """A new leader gives each client 5 minutes, until the client's next heartbeat."""
        self.settle_s = 4 if self.is_tuned else 25
        self.command("operator", "raft", "transfer-leadership", f"-peer-address=10.79.0.{host}:4647")

    def drain(self, host: int, is_on: bool) -> None:
        self.on_host(host, self.program, "node", "drain", "-self", "-yes", "-enable" if is_on else "-disable")


@contextlib.contextmanager
def site(kind: type[Site], build: str, is_tuned: bool = False) -> Iterator[Site]:
    """Hosts that have booted. Moves the calling thread into the namespace of their client, for good."""
    words = [f"{BENCH}/peers/orchestrator.sh", build, kind.product, *["tuned"] * is_tuned]
    with rig_session(kind.product, words, {"NOMAD": str(NOMAD / "bin")}) as (ask, folder, net):
        enter(f"{net}4")
        yield kind(ask, folder, net, is_tuned)


def timed(hosts: Site, action: Callable[[], object]) -> tuple[float, float, float]:
    """Returns the seconds of the action, and the CPU seconds of the hosts and of this process's commands."""
    def commands_s() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    began, hosts_s, own_s = time.monotonic(), hosts.cpu_s(), commands_s()
    action()
    return time.monotonic() - began, hosts.cpu_s() - hosts_s, commands_s() - own_s
