# SPDX-License-Identifier: Apache-2.0
"""Three members on loopback, each a process of its own: of this project, or of etcd."""
import collections
import glob
import json
import math
import os
import re
import shutil
import subprocess
import time
import urllib.request

PORT = os.path.join(os.path.dirname(__file__), "..", "tests", "support", "port.py")
START_S = 60
# That of "scripts/deps stores", else the system's, else None.
ETCD = shutil.which(os.path.join(os.path.dirname(__file__), "../build-tools/etcd/usr/bin/etcd")) or shutil.which("etcd")
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))  # the members are on this machine


class Fault(Exception):
    """Something was not measured. Its text says what, and why."""


def free_port():
    return int(subprocess.run([PORT], stdout=subprocess.PIPE, check=True).stdout)


def until(fact, what, seconds=START_S):
    """Waits until fact() gives something, and returns it."""
    end = time.monotonic() + seconds
    while True:
        found = fact()
        if found:
            return found
        if time.monotonic() > end:
            raise Fault(f"{what}: not within {seconds} s")
        time.sleep(0.002)


class Cluster:
    """What both kinds have in common. A subclass knows how a member is made, started and asked."""
    names = ("a", "b", "c")
    load_flags: tuple[str, ...] = ()  # tell bench-load which store it is
    client_build = None  # whose bench-load asks it; None: the measured build
    value_max = math.inf

    def __init__(self, where, network=None, disks=None):
        """network: gives each member a host of its own; else all are at 127.0.0.1.
        disks: by member, the Disk for its data; else all are on the disk of where."""
        self.where = where
        self.network = network
        self.disks = disks
        self.processes = {}
        self.hosts = {name: network.add(f"{self.title}-{name}") if network else "127.0.0.1"
                      for name in self.names}
        os.mkdir(where)

    def __enter__(self):
        try:
            for name in self.names:
                self.start(name)
            self.leader()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_):
        self.stop()
        shutil.rmtree(self.where)

    def path(self, name):
        return os.path.join(self.where, name)

    def data(self, name):
        return os.path.join(self.disks[name].where, "data") if self.disks else self.path(name)

    def start(self, name):
        inside = self.network.inside(f"{self.title}-{name}") if self.network else []
        with open(self.path(name + ".log"), "ab") as log:
            self.processes[name] = subprocess.Popen([*inside, *self.command(name)], stdout=log,
                                                    stderr=log)

    def kill(self, name):
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def restart(self, *names):
        """Kills members, starts them, and waits until they serve."""
        for name in names:
            self.kill(name)
        for name in names:
            self.start(name)
        self.wait_serving(*names)

    def stop(self):
        for name in list(self.processes):
            self.kill(name)

    def signal(self, name, number):
        self.processes[name].send_signal(number)

    def wait_serving(self, *names):
        for name in names or self.names:
            until(lambda name=name: self.serves(name), f"a linearizable read at {name}")

    def leader(self):
        """The name of the member that leads, as soon as one does."""
        return until(lambda: next((name for name in self.processes if self.leads(name)), None),
                     f"a leader in {self.where}")

    def followers(self):
        leader = self.leader()
        return [name for name in self.names if name != leader]

    def follower(self):
        return self.followers()[0]

    def cpu_us(self, *names):
        """CPU time of these members or all, by their clocks: /proc counts only in steps of 10 ms."""
        processes = [self.processes[name] for name in names or self.processes]
        return sum(time.clock_gettime_ns(~process.pid << 3 | 2)  # as clock_getcpuclockid() has it
                   for process in processes) / 1000

    def compiler_us(self):
        """The part of cpu_us() in which the members have compiled their own code."""
        return 0

    def written_mb(self):
        """What all members have written to the disk."""
        total = 0
        for process in self.processes.values():
            with open(f"/proc/{process.pid}/io", encoding="ascii") as io:
                total += int(re.search(r"\nwrite_bytes: (\d+)", io.read())[1])
        return total / 1e6

    def switches(self):
        """How often a thread of a member has gone to sleep."""
        total = 0
        for process in self.processes.values():
            for path in glob.glob(f"/proc/{process.pid}/task/*/status"):
                with open(path, encoding="ascii") as status:
                    total += int(re.search(r"\nvoluntary_ctxt_switches:\s*(\d+)", status.read())[1])
        return total

    def tcp_counters(self):
        """By member: the sums of the kernel's counters of its open TCP connections, as ss(8) names them."""
        listed = subprocess.run(["ss", "-HOtinp", "state", "established"], capture_output=True, text=True,
                                check=True)
        sums = collections.defaultdict(collections.Counter)
        for pid, counters in re.findall(r"pid=(\d+)(.*)", listed.stdout):
            sums[int(pid)].update({name: int(count) for name, count in re.findall(r"(\w+):(\d+)", counters)})
        return {name: sums[process.pid] for name, process in self.processes.items()}

    def resident_mb(self, name):
        with open(f"/proc/{self.processes[name].pid}/statm", encoding="ascii") as statm:
            return int(statm.read().split()[1]) * os.sysconf("SC_PAGESIZE") / 1e6

    def reset_peaks(self):
        for process in self.processes.values():
            with open(f"/proc/{process.pid}/clear_refs", "w", encoding="ascii") as refs:
                refs.write("5")

    def peak_mb(self, name):
        """The greatest resident size since reset_peaks()."""
        with open(f"/proc/{self.processes[name].pid}/status", encoding="ascii") as status:
            found = re.search(r"\nVmHWM:\s*(\d+)", status.read())
        if found is None:
            raise Fault(f"the member {name} of {self.title} has ended")
        return int(found[1]) * 1024 / 1e6

    def drop_history(self):
        """Frees the disk of a store that keeps all history by default."""


class Blixard(Cluster):
    """A cluster of this project, with encrypted connections between members."""
    title = "blixard"
    transport = ()

    def __init__(self, where, build, options=(), network=None, disks=None):
        super().__init__(where, network, disks)
        self.program = os.path.join(build, "cli", "blixard")
        self.options = list(options)
        self.at = {name: f"{host}:{free_port()}" for name, host in self.hosts.items()}
        self.run("cluster", "init", "--bundle", where, *self.transport,
                 *(f"{name}={at}" for name, at in self.at.items()))
        for name in self.names:
            self.run("cluster", "init", "--data-dir", self.data(name), "--from",
                     self.path(name + ".bundle"))

    def run(self, *words):
        done = subprocess.run([self.program, *words], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Fault(f"blixard {' '.join(words)}: {done.stderr.strip()}")
        return done.stdout

    def on(self, name, *words):
        """What a command prints that asks this member."""
        return self.run("--socket", self.path(name + ".sock"), *words)

    def token(self, name, role):
        """What lets a member or a client of this name in."""
        return self.on(self.leader(), "--timeout", "20s", "token", "create", "--name", name,
                       "--role", role).strip()

    def add_learner(self, name, port):
        self.run("cluster", "join", "--data-dir", self.data(name), "--timeout", "20s",
                 "--address", f"127.0.0.1:{port}", "--token", self.token(name, "learner"))

    def join(self, name):
        """Adds a learner, and waits until it has all data."""
        self.add_learner(name, free_port())
        self.start(name)
        until(lambda: self.status(name).get("caught_up"), f"{name} with all data")

    def command(self, name):
        return [self.program, "node", "run", "--data-dir", self.data(name), "--socket",
                self.path(name + ".sock"), "--log-level", "warn", *self.options]

    def status(self, name):
        try:
            return json.loads(self.on(name, "--timeout", "1s", "cluster", "status", "-o", "json"))
        except Fault:
            return {}

    def leads(self, name):
        return self.status(name).get("state") == "leader"

    def term(self):
        return self.status(self.leader())["term"]

    def serves(self, name):
        try:
            self.on(name, "--timeout", "1s", "kv", "get", "--consistent", "/:config/version")
        except Fault:
            return False
        return True

    def save_snapshot(self, name):
        """The file stays until the cluster ends, because its removal would stall the disk."""
        self.on(name, "--timeout", "600s", "snapshot", "save", self.path("saved.db"))

    def address(self, name):
        return "unix:" + self.path(name + ".sock")

    def tls_address(self, name):
        return "tls://" + self.at[name]

    def credentials(self):
        """The file of a client on another host."""
        path = self.path("client.cred")
        if not os.path.exists(path):
            self.run("client", "enroll", "--token", self.token("bench", "client"), "--credentials", path)
        return path

    def lock_command(self, lock, names):
        """A remote client of these members. It prints a line when it has the lock, and ends when it loses it."""
        return [self.program, "--credentials", self.credentials(), "--socket", ",".join(map(self.tls_address, names)),
                "lock", lock, "--", "sh", "-c", "echo; exec cat"]


class OtherBlixard(Blixard):
    """The same of the build that -c names."""
    title = "other"


class PlainBlixard(Blixard):
    """The same without encryption."""
    title = "plain TCP"
    transport = ("--insecure-transport",)


class Etcd(Cluster):
    """A cluster of etcd with its defaults, without encryption."""
    title = "etcd"
    load_flags = ("--etcd",)

    def __init__(self, where, network=None, disks=None):
        super().__init__(where, network, disks)
        self.ports = {name: (free_port(), free_port()) for name in self.names}

    def command(self, name):
        client, peer = (f"http://{self.hosts[name]}:{port}" for port in self.ports[name])
        members = ",".join(f"{other}=http://{self.hosts[other]}:{port}"
                           for other, (_, port) in self.ports.items())
        return [ETCD, "--name", name, "--data-dir", self.data(name), "--logger", "zap",
                "--log-level", "error", "--quota-backend-bytes", str(8 << 30),
                "--listen-client-urls", client, "--advertise-client-urls", client,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--initial-cluster", members]

    def ask(self, name, method, request):
        """The answer of its JSON gateway, or None."""
        request = urllib.request.Request(f"http://{self.address(name)}/v3/{method}",
                                         data=json.dumps(request).encode())
        try:
            with HTTP.open(request, timeout=1) as answer:
                return json.load(answer)
        except OSError:
            return None

    def leads(self, name):
        status = self.ask(name, "maintenance/status", {})
        return status is not None and status.get("leader") == status["header"]["member_id"]

    def term(self):
        return int(self.ask(self.leader(), "maintenance/status", {})["raftTerm"])

    def serves(self, name):
        return self.ask(name, "kv/range", {"key": "eA=="}) is not None

    def save_snapshot(self, name):
        """By its maintenance interface, which etcdctl uses as well."""
        request = urllib.request.Request(f"http://{self.address(name)}/v3/maintenance/snapshot",
                                         data=b"{}")
        with HTTP.open(request) as answer, open(self.path("saved"), "wb") as file:
            shutil.copyfileobj(answer, file)

    def address(self, name):
        return f"{self.hosts[name]}:{self.ports[name][0]}"

    def lock_command(self, lock, names):
        return [ETCD + "ctl", "--endpoints", ",".join(map(self.address, names)), "lock", lock]

    def drop_history(self):
        status = until(lambda: self.ask(self.leader(), "maintenance/status", {}), "the status of etcd")
        self.ask(self.leader(), "kv/compaction", {"revision": status["header"]["revision"]})
