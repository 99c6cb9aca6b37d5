# SPDX-License-Identifier: Apache-2.0
"""Three machines as in docs/operate/two-hosts.md: n1 and n2 run services, and n3 votes and can serve NFS."""
import json
import re
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from machine import CLUSTER, PATIENCE, Machine, check, cut_power, make_switches, wait_for
from observer import Observer

# In seconds. A shorter lease expires without a fault when the emulated CPUs get little time.
LEASE, STOP_TIMEOUT, FAILED_AFTER = 10, 2, 10
FENCE = (LEASE + 2 * STOP_TIMEOUT) * 5 / 4 + 1
BLIXARD = f"blixard --timeout {PATIENCE - 10}s"

DOCS = Path(__file__).resolve().parents[2] / "docs"
NFS_SETTINGS = "[nfsd]\nvers3=n\ngrace-time=10\nlease-time=10\n"  # the shortest that Linux accepts


def each(machines, action):
    """Returns action(machine) for each of them, and runs these at the same time."""
    with ThreadPoolExecutor() as pool:
        return list(pool.map(action, machines))


def section(page, heading):
    """The text below that heading of a page in docs/, up to the next heading."""
    found = re.search(rf"^##+ {re.escape(heading)}\n(.*?)(?=^##+ |\Z)", (DOCS / page).read_text(), re.M | re.S)
    check(found, f'docs/{page} has no heading "{heading}"')
    return found[1]


def replace(text, changes):
    for old, new in changes.items():
        check(old in text, f'the recipe no longer has "{old}"')
        text = text.replace(old, new)
    return text


class Rig:
    def __init__(self, cache, folder):
        make_switches()
        self.machines = self.n1, self.n2, self.n3 = [Machine(number, cache, folder) for number in (1, 2, 3)]
        self.hosts = [self.n1, self.n2]
        self.services = {}
        self.watchers = []  # whatever has a thread, and close()

    @property
    def web(self):
        """The observer of an exclusive service, which starts at the first use."""
        return self.services.get("web") or self.start_service("web", 7001)

    def boot(self):
        for machine in self.machines:
            machine.make_disks()
        self.power_on()
        each(self.machines, lambda machine: machine.run("systemctl start multi-user.target; sync"))

    def save(self, folder):
        for machine in self.machines:
            machine.pause()
        each(self.machines, lambda machine: machine.save(folder))
        self.power_off()

    def restore(self, folder):
        each(self.machines, lambda machine: machine.restore(folder))
        each(self.machines, Machine.resume)
        each(self.machines, Machine.wait_for_boot)

    def wait_for_cluster_time(self):
        """A restore steps all clocks by the age of the snapshot, and each member follows when it has compared them."""
        def has_followed(machine):
            status = json.loads(machine.run(f"{BLIXARD} cluster status -o json"))
            return abs(status["time_ms"] / 1000 - time.time()) < 60

        wait_for("the members to follow their clocks", lambda: all(map(has_followed, self.machines)), interval=1)

    def close(self):
        self.power_off()
        for watcher in [*self.watchers, *self.services.values()]:
            watcher.close()
        self.watchers, self.services = [], {}

    def power_on(self):
        for machine in self.machines:
            machine.power_on()
        each(self.machines, Machine.wait_for_boot)

    def power_off(self):
        cut_power(*self.machines)

    def install(self, programs):
        each(self.machines, lambda machine: machine.run(
            "tar -x --no-same-owner -C /; systemd-sysusers; systemd-tmpfiles --create blixard.conf\n"
            "systemctl daemon-reload; sync", programs))

    def form_cluster(self):
        each(self.hosts, lambda host: host.run("echo 'services = yes' >>/etc/blixard.conf"))
        start = f"systemctl enable --now blixard; {BLIXARD} cluster wait; sync"
        self.n1.run(f"runuser -u blixard -- blixard cluster init n1=10.0.0.1:7400; {start}")
        for machine in (self.n2, self.n3):
            token = self.n1.run(f"{BLIXARD} token create --name {machine}")
            join = (f'echo "$token" | runuser -u blixard -- {BLIXARD} cluster join --token - '
                    f"--address 10.0.0.{machine.number}:7400")
            # The first TLS handshake of an emulated CPU may time out, which is exit code 6.
            machine.run(f"token=$(cat); {join} || {{ [ $? = 6 ] && {join}; }} || {{ [ $? = 6 ] && {join}; }} || exit\n"
                        f"{start}", token.encode())
        self.blixard(f"config set host.lease {LEASE}s")
        self.blixard(f"config set health.failed_after {FAILED_AFTER}s")
        self.settle()
        each(self.machines, lambda machine: machine.run("sync"))

    def follow(self, page, heading, changes=None):
        """Runs the blocks of a recipe that begin with "# on n1, n2", after those changes of its text."""
        text = replace(section(page, heading), changes or {})
        blocks = re.findall(r"^```sh\n# on (.*?)\n(.*?)^```", text, re.M | re.S)
        check(blocks, f'"{heading}" in docs/{page} has no commands')
        for names, commands in blocks:
            began = time.monotonic()
            machines = [machine for machine in self.machines if machine.name in names]
            check(machines, f'"{heading}" in docs/{page} has commands for "{names}", which is no machine')
            each(machines, lambda machine, commands=commands: machine.run(f"{commands}\nsync"))
            print(f"   {names}: {commands.splitlines()[0][:60]} ...: {time.monotonic() - began:.0f} s")

    def other_host(self, host):
        return self.n2 if host is self.n1 else self.n1

    def blixard(self, words):
        return self.n3.run(f"{BLIXARD} {words}")

    def query(self, words):
        return json.loads(self.blixard(f"{words} -o json"))

    def start_service(self, name, port, file="", unit=None, stop_timeout=STOP_TIMEOUT):
        """Runs guest/answer.c as an exclusive service, and returns its observer."""
        unit = unit or f"[Service]\nExecStart=/usr/local/bin/rig-answer {port} {file}\n"
        each(self.hosts, lambda host: host.run(
            f"cat >/etc/systemd/system/{name}.service; echo 'unit {name}.service' >>/etc/blixard.units; sync",
            unit.encode()))
        observer = self.services[name] = Observer(self.machines, port)
        self.blixard(f"svc define {name} --unit {name}.service --stop-timeout {stop_timeout}s")
        self.blixard(f"svc start {name} --wait")
        return observer

    def is_whole(self):
        members = self.query("cluster members")["members"]
        nodes = self.query("node ls --consistent")
        return ([member["role"] for member in members] == ["voter"] * 3 and
                all(nodes[host.name]["health"] == "Healthy" and nodes[host.name]["status"] == "Active"
                    for host in self.hosts))

    def settle(self):
        """What each scenario begins and ends with: a whole cluster, whose services answer and never did twice."""
        each(self.machines, lambda machine: machine.run(f"{BLIXARD} cluster wait"))
        wait_for("three voters and two healthy hosts", self.is_whole, interval=2)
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

    def serve_storage(self, link=CLUSTER):
        """n3 exports /srv/shared over that link, and both hosts mount it there."""
        self.n3.write("/etc/exports", f"/srv/shared 10.0.{link}.0/24(rw,sync,no_root_squash,no_subtree_check,fsid=0)\n")
        self.n3.write("/etc/nfs.conf.d/rig.conf", NFS_SETTINGS)
        self.n3.run("mkdir -p /srv/shared")
        self.start_storage()
        each(self.hosts, lambda host: host.run(
            f"mkdir -p /srv/shared; mountpoint -q /srv/shared || mount -t nfs4 -o hard 10.0.{link}.3:/ /srv/shared"))

    def start_storage(self):
        self.n3.run("systemctl start nfs-server")

    def stop_storage(self):
        self.n3.run("systemctl stop nfs-server")
