# SPDX-License-Identifier: Apache-2.0
"""What the sections share: the options of the run, its programs, and the comparison with other stores."""
import contextlib
import json
import os
import subprocess
import sys
import time

import zookeeper
from cluster import ETCD, Blixard, Cluster, Etcd, Fault, OtherBlixard

ETCD_KEYS_MAX = 100000  # it takes minutes to fill etcd with more
WARM_MS = 500
WARM_LOADS_MAX = 24  # of 5 s each, for a JVM
COMPILER_SHARE_MAX = 0.05  # of the CPU time of a warm JVM


def chosen(variable: str, names: list[str]) -> list[str]:
    wanted = os.environ.get(variable, ";".join(names)).split(";")
    if unknown := set(wanted) - set(names):
        raise Fault(f"{variable} has {';'.join(unknown)}; it may have {';'.join(names)}")
    return wanted


@contextlib.contextmanager
def busy_processes(count, seconds):
    """They only use the CPU. If the bench is killed, they end a minute after these seconds."""
    with contextlib.ExitStack() as stack:
        for _ in range(count):
            # In a session of its own, the scheduler gives it as much as a whole service.
            burner = stack.enter_context(subprocess.Popen(
                ["timeout", str(seconds + 60), "sh", "-c", "while :; do :; done"], start_new_session=True))
            stack.callback(burner.terminate)
        yield


class Bench:
    def __init__(self, options, build, report):
        self.where, self.build, self.report = options.dir, build, report
        self.ms, self.keys = options.time, options.keys
        self.services, self.members = options.services, options.members
        self.busy, self.load_s = options.busy, options.load
        self.other_build = options.other_build
        self.section = None
        self.round = 0
        self.absences = {"etcd": self.why_absent(ETCD is not None, "--etcd"),
                         "ZooKeeper": self.why_absent(zookeeper.is_installed(), "--zookeeper")}

    def why_absent(self, is_installed, flag):
        """None if this peer can be measured."""
        if not is_installed:
            return 'it is not installed: run "scripts/deps stores"'
        done = subprocess.run([self.bin("bench-load"), flag], capture_output=True, text=True,
                              check=False)
        return None if done.stderr.startswith("usage") else done.stderr.splitlines()[0]

    def bin(self, name, build=None):
        return os.path.join(build or self.build, "bench", name)

    def program(self, name, *words, build=None):
        """Runs a program of the bench, and returns the objects that it printed."""
        done = subprocess.run([self.bin(name, build), *map(str, words)], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            raise Fault(f"{name} {' '.join(map(str, words))}: {done.stderr.strip()}")
        return [json.loads(line) for line in done.stdout.splitlines()]

    def path(self, name):
        return os.path.join(self.where, f"{self.section}.{self.round}.{name}")

    def add(self, what, unit, value, peer=None, curve=None, bar=None):
        self.report.add(self.section, what, unit, value, peer, curve, bar)

    def add_each(self, what, unit, values, curve=None):
        """values: by title of a cluster, this project's and those of its peers. Each peer gets a row."""
        for peer in sorted(item for item in values.items() if item[0] != "blixard") or [None]:
            self.add(what, unit, values["blixard"], peer, curve)

    def cluster(self, *options, network=None):
        return Blixard(self.path("blixard"), self.build, options, network)

    def stores(self, peers=("etcd", "ZooKeeper")):
        """The titles of this project, and of those peers that can be had. The build of -c replaces the peers."""
        if self.other_build:
            return ["blixard", "other"]
        return ["blixard", *(title for title in peers if self.absences[title] is None)]

    def store(self, title, network=None, disks=None):
        where = self.path(title)
        if title == "etcd":
            return Etcd(where, network, disks)
        if title == "ZooKeeper":
            return zookeeper.ZooKeeper(where, self.build, network, disks)
        if title == "other":
            return OtherBlixard(where, self.other_build, (), network, disks)
        return Blixard(where, self.build, (), network, disks)

    @contextlib.contextmanager
    def clusters(self, network=None, etcd=True, with_zookeeper=False):
        """A cluster of this project, and one of each peer."""
        with contextlib.ExitStack() as stack:
            yield [stack.enter_context(self.store(title, network))
                   for title in self.stores(["etcd"] * etcd + ["ZooKeeper"] * with_zookeeper)]

    def prepare(self, cluster):
        """Writes the keys of a load, and lets a JVM compile its code for puts and reads at each member."""
        cluster.wait_serving()
        self.load(cluster, fill=True)
        if cluster.compiler_us() == 0 or self.ms < 1000:  # shorter loads are only a trial
            return
        for _ in range(WARM_LOADS_MAX):
            cpu_us, compiler_us = cluster.cpu_us(), cluster.compiler_us()
            self.load(cluster, list(cluster.names), writers=256, reads=30, ms=5000, warm_ms=0)
            share = (cluster.compiler_us() - compiler_us) / (cluster.cpu_us() - cpu_us)
            if share < COMPILER_SHARE_MAX:
                return
        print(f"bench: {cluster.title} is not warm: it still compiles for {share:.0%} of its CPU time", file=sys.stderr)

    def load_words(self, cluster, at, options):
        """The arguments of bench-load. Names of options have "_" for "-"; True is a flag. The
        option credentials makes the connections those of TLS."""
        words = list(cluster.load_flags)
        for name, value in {"ms": self.ms, **options}.items():
            words.append("--" + name.replace("_", "-"))
            if value is not True:
                words.append(str(value))
        address = cluster.tls_address if "credentials" in options else cluster.address
        return words + [address(name) for name in at]

    def load(self, cluster, at=None, **options):
        """Runs a load at a member or several, else at the leader, and returns its figures."""
        at = at or cluster.leader()
        names = [at] if isinstance(at, str) else at
        cpu_us, written_mb = cluster.cpu_us(), cluster.written_mb()
        figures, = self.program("bench-load", *self.load_words(cluster, names, options),
                                build=cluster.client_build)
        done = max(figures["done_all"], 1)
        figures["cpu_us"] = (cluster.cpu_us() - cpu_us) / done
        figures["written_mb"] = (cluster.written_mb() - written_mb) / done
        return figures

    @contextlib.contextmanager
    def beside(self, cluster, at, **options):
        """Runs a load while the block does something else. Its figures are in the dict that this
        gives, after the block."""
        words = self.load_words(cluster, at, {"ms": 3600000, "warm_ms": WARM_MS, "wait": True, **options})
        figures = {}
        with subprocess.Popen([self.bin("bench-load"), *words], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
            try:
                if process.stdout.readline():  # it has connected
                    print(file=process.stdin, flush=True)
                time.sleep(WARM_MS / 1000)  # its figures begin with the block
                yield figures
            finally:
                process.terminate()
                out, err = process.communicate()
        if process.returncode != 0:
            raise Fault(f"bench-load {' '.join(words)}: {err.strip()}")
        figures.update(json.loads(out))

    def compare(self, clusters, what, fields, curve=None, at=Cluster.leader, **options):
        """Runs the same load at each cluster in turn and adds a row for each field, given as
        (name, unit). The order changes from round to round. at: a method of Cluster."""
        figures = {}
        clusters = [cluster for cluster in clusters if options.get("size", 0) <= cluster.value_max]
        for cluster in clusters if self.round % 2 else reversed(clusters):
            figures[cluster.title] = self.load(cluster, at(cluster), **options)
        for name, unit in fields:
            self.add_each(what, unit, {title: found[name] for title, found in figures.items()},
                          curve if (name, unit) == fields[0] else None)
