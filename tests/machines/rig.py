# SPDX-License-Identifier: Apache-2.0
"""Three machines as in docs/two-hosts.md: n1 and n2 run services, and n3 votes and can serve NFS."""
import io
import json
import tarfile
import time
from concurrent.futures import ThreadPoolExecutor

from machine import PATIENCE, Machine, check, cut_power, make_switches, wait_for
from observer import Observer

# In seconds. A shorter lease expires without a fault when the emulated CPUs get little time.
LEASE, STOP_TIMEOUT, FAILED_AFTER = 10, 2, 10
FENCE = (LEASE + 2 * STOP_TIMEOUT) * 5 / 4 + 1
BLIXARD = f"blixard --timeout {PATIENCE - 10}s"

PROGRAMS = {"cli/blixard": "usr/bin", "daemons/agentd/blixard-agentd": "usr/sbin",
            "daemons/helper/blixard-helper": "usr/sbin"}


def each(machines, action):
    """Returns action(machine) for each of them, and runs these at the same time."""
    with ThreadPoolExecutor() as pool:
        return list(pool.map(action, machines))


def pack_programs(build):
    """A tar file that replaces the programs and libraries of the packages."""
    libraries = {f"lib/{path.name}": "usr/lib/x86_64-linux-gnu" for path in build.glob("lib/libblixard*.so.0")
                 if path.exists() and "-sim" not in path.name}
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", dereference=True) as tar:
        for path, folder in {**PROGRAMS, **libraries}.items():
            tar.add(build / path, f"{folder}/{(build / path).name}")
    return packed.getvalue()


class Rig:
    def __init__(self, cache, folder, logs):
        make_switches()
        self.machines = self.n1, self.n2, self.n3 = [Machine(number, cache, folder, logs) for number in (1, 2, 3)]
        self.hosts = [self.n1, self.n2]
        self.services = {}
        self.web = None  # the observer of an exclusive service that runs through all scenarios

    def power_on(self):
        for machine in self.machines:
            machine.power_on()
        each(self.machines, Machine.wait_for_boot)

    def power_off(self):
        cut_power(*self.machines)

    def install(self, programs):
        each(self.machines, lambda machine: machine.run("tar -x --no-same-owner -C /", programs))

    def form_cluster(self):
        each(self.machines, lambda machine: machine.run("systemctl start multi-user.target"))
        each(self.hosts, lambda host: host.run("echo 'services = yes' >>/etc/blixard.conf"))
        start = f"systemctl enable --now blixard; {BLIXARD} cluster wait; sync"
        self.n1.run(f"runuser -u blixard -- blixard cluster init n1=10.0.0.1:7400; {start}")
        for machine in (self.n2, self.n3):
            token = self.n1.run(f"{BLIXARD} token create --name {machine}")
            machine.run(f"runuser -u blixard -- {BLIXARD} cluster join --token - "
                        f"--address 10.0.0.{machine.number}:7400; {start}", token.encode())
        self.blixard(f"config set host.lease {LEASE}s")
        self.blixard(f"config set health.failed_after {FAILED_AFTER}s")
        self.web = self.start_service("web", 7001)

    def blixard(self, words):
        return self.n3.run(f"{BLIXARD} {words}")

    def query(self, words):
        return json.loads(self.blixard(f"{words} -o json"))

    def start_service(self, name, port, file=""):
        """Runs guest/answer.c as an exclusive service, and returns its observer."""
        unit = f"[Service]\nExecStart=/usr/local/bin/rig-answer {port} {file}\n"
        each(self.hosts, lambda host: host.run(
            f"cat >/etc/systemd/system/{name}.service; echo 'unit {name}.service' >>/etc/blixard.units; sync",
            unit.encode()))
        observer = self.services[name] = Observer(self.machines, port)
        self.blixard(f"svc define {name} --unit {name}.service --stop-timeout {STOP_TIMEOUT}s")
        self.blixard(f"svc start {name} --wait")
        return observer

    def remove_service(self, name):
        self.blixard(f"svc stop {name} --wait")
        self.blixard(f"svc rm {name}")
        self.services[name].check_never_twice()
        self.services.pop(name).close()

    def is_whole(self):
        members = self.query("cluster members")["members"]
        nodes = self.query("node ls --consistent")
        return ([member["role"] for member in members] == ["voter"] * 3 and
                all(nodes[host.name]["health"] == "Healthy" and nodes[host.name]["status"] == "Active"
                    for host in self.hosts))

    def settle(self):
        """What each scenario begins and ends with: a whole cluster, whose services answer and never did twice."""
        each(self.machines, lambda machine: machine.run(f"{BLIXARD} cluster wait"))
        wait_for("three voters and two healthy hosts", self.is_whole, interval=1)
        for observer in self.services.values():
            observer.wait_for_answer()
            observer.check_never_twice()

    def fail_over(self, fault):
        """Calls fault() with the machine on which "web" answers, and waits until it answers on the other host.
        Returns the old copy, and the time of the fault."""
        old = self.web.wait_for_answer()
        fault(old.machine)
        began = time.monotonic()
        new = self.web.wait_for_answer(but=old.machine)
        check(new.machine in self.hosts, f"web answers on {new.machine}, which runs no services")
        print(f"   {old.machine} until {old.last - began:+.1f} s, {new.machine} from {new.first - began:+.1f} s")
        return old, began

    def serve_storage(self):
        """n3 exports /srv/shared over the cluster's link, and both hosts mount it there."""
        self.n3.write("/etc/exports", "/srv/shared 10.0.0.0/24(rw,sync,no_root_squash,no_subtree_check,fsid=0)\n")
        self.n3.write("/etc/nfs.conf.d/rig.conf", "[nfsd]\nvers3=n\ngrace-time=10\nlease-time=10\n")
        self.n3.run("mkdir -p /srv/shared")
        self.start_storage()
        each(self.hosts, lambda host: host.run(
            "mkdir -p /srv/shared; mountpoint -q /srv/shared || mount -t nfs4 -o hard n3:/ /srv/shared"))

    def start_storage(self):
        self.n3.run("systemctl start nfs-server")

    def stop_storage(self):
        self.n3.run("systemctl stop nfs-server")
