# SPDX-License-Identifier: Apache-2.0
"""What the sections share: the options of the run, its programs, and the comparison with etcd."""
import contextlib
import json
import os
import subprocess
import time

from cluster import ETCD, Blixard, Cluster, Etcd, Fault

ETCD_KEYS_MAX = 100000  # it takes minutes to fill etcd with more
WARM_MS = 500


class Bench:
    def __init__(self, options, build, report):
        self.where, self.build, self.report = options.dir, build, report
        self.ms, self.keys = options.time, options.keys
        self.services, self.members = options.services, options.members
        self.busy = options.busy
        self.section = None
        self.round = 0
        self.etcd_absence = self.why_no_etcd()

    def why_no_etcd(self):
        if ETCD is None:
            return 'there is no etcd: run "scripts/deps bench"'
        done = subprocess.run([self.bin("bench-load"), "--etcd"], capture_output=True, text=True,
                              check=False)
        return done.stderr.strip() if "libnghttp2" in done.stderr else None

    def bin(self, name):
        return os.path.join(self.build, "bench", name)

    def program(self, name, *words):
        """Runs a program of the bench, and returns the objects that it printed."""
        done = subprocess.run([self.bin(name), *map(str, words)], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            raise Fault(f"{name} {' '.join(map(str, words))}: {done.stderr.strip()}")
        return [json.loads(line) for line in done.stdout.splitlines()]

    def path(self, name):
        return os.path.join(self.where, f"{self.section}.{self.round}.{name}")

    def add(self, what, unit, value, peer=None, curve=None, bar=None):
        self.report.add(self.section, what, unit, value, peer, curve, bar)

    def add_each(self, what, unit, values, curve=None):
        """values: by title of a cluster, this project's and perhaps that of a peer."""
        peer = next(((title, value) for title, value in values.items() if title != "blixard"), None)
        self.add(what, unit, values["blixard"], peer, curve)

    def cluster(self, *options, network=None):
        return Blixard(self.path("blixard"), self.build, options, network)

    @contextlib.contextmanager
    def clusters(self, network=None, etcd=True):
        """A cluster of this project and, if it can be had, one of etcd."""
        with contextlib.ExitStack() as stack:
            found = [stack.enter_context(self.cluster(network=network))]
            if etcd and self.etcd_absence is None:
                found.append(stack.enter_context(Etcd(self.path("etcd"), network)))
            yield found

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
        figures, = self.program("bench-load", *self.load_words(cluster, names, options))
        figures["cpu_us"] = (cluster.cpu_us() - cpu_us) / figures["done_all"]
        figures["written_mb"] = (cluster.written_mb() - written_mb) / figures["done_all"]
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
        for cluster in clusters if self.round % 2 else reversed(clusters):
            figures[cluster.title] = self.load(cluster, at(cluster), **options)
        for name, unit in fields:
            self.add_each(what, unit, {title: found[name] for title, found in figures.items()},
                          curve if (name, unit) == fields[0] else None)
