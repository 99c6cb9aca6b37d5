# SPDX-License-Identifier: Apache-2.0
"""Debian's PostgreSQL by the recipes of docs/operate/: the events that strike it, and the checks after each."""
import time

from machine import CLUSTER, REPLICATION, Failure, check, cut_power, wait_for
from pgclient import Client
from rig import LEASE, NFS_SETTINGS, each

PACKAGES = ["acl", "attr", "drbd-utils", "e2fsprogs", "nfs-kernel-server", "postgresql", "rsync"]
EVENTS = ["migration", "drain", "reboot", "power_cut", "power_cut_all", "partition"]

PAGE = "operate/data.md"
SHARED_PAGE = "operate/shared-storage.md"
LOG = "/var/log/postgresql/postgresql-15-main.log"
AS_POSTGRES = "setpriv --reuid postgres --regid postgres --clear-groups /usr/lib/postgresql/15/bin"
# Before a recovery, the server would sync a thousand files one by one.
SETTINGS = """cd /etc/postgresql/15/main; echo 'host all postgres 10.0.2.254/32 trust' >>pg_hba.conf
printf "listen_addresses = '*'\\nrecovery_init_sync_method = syncfs\\n" >conf.d/rig.conf"""
# n3 has the same new database as n1. An emulated NFS takes minutes for its thousand files.
COPY_ON_SERVER = {"# on n1\nmount -t nfs4 10.0.0.3:": "# on n3\nmount --bind "}
# An emulated CPU takes up to 20 s to stop the server and release its data. A host that is late is reset.
DRBD_STOP_TIMEOUT = {",drbd=r0": ",drbd=r0 --stop-timeout 20s"}
GUARD_SETTINGS = "/etc/systemd/system/blixard-guard.service.d"
# Both resets are due at the same time, and that through the kernel would hide a watchdog that does nothing.
WATCHDOG = "[Service]\nEnvironment=BLIXARD_WATCHDOG=/dev/watchdog BLIXARD_WATCHDOG_SEC=5 BLIXARD_RESET=off\n"


class Damage(Failure):
    """The database has lost something. Other failures say nothing about the data."""


def check_data(condition, message):
    if not condition:
        raise Damage(message)


def has_server(host):
    return host.attempt("pgrep -x postgres")[0] == 0


def sql(host, statement):
    return host.attempt(f"cd /; {AS_POSTGRES}/psql -XAtc '{statement}'")


def last_start(host):
    line = host.run(f"grep -aE 'database system (shutdown )?was (shut down|interrupted)' {LOG}").splitlines()[-1]
    return "its stop was clean" if "was shut down" in line else "it has replayed its log"


class Database:
    """What all kinds of data have in common. Each event gets the host of the server, and repairs what it breaks."""
    copy_option = ""

    def __init__(self, rig, changes=None):
        self.rig = rig
        each(rig.hosts, lambda host: host.run(SETTINGS))
        rig.follow(PAGE, "On each host")
        self.set_up(changes)
        stop_timeout = (rig.query("svc show postgres").get("stop_timeout") or 5000) / 1000
        self.fence = (LEASE + 2 * stop_timeout) * 5 / 4 + 1
        owner = wait_for("a server", lambda: next(filter(has_server, rig.hosts), None), interval=2)
        wait_for("the table", lambda: sql(owner, "CREATE TABLE acknowledged (id int PRIMARY KEY)")[0] == 0, interval=2)
        self.client = Client(rig.hosts)
        rig.watchers.append(self.client)

    def set_up(self, changes):
        raise NotImplementedError

    def wait_for_copies(self):
        """Waits until the data could move."""

    def go_through(self, events):
        for event in events:
            self.wait_for_copies()
            owner, began = self.client.wait_for_rows(), time.time()
            print(f"   {event} of {owner}")
            getattr(self, event)(owner)
            self.rig.settle()
            owner = self.client.wait_for_rows()
            print(f"     {owner} writes, after a gap of {self.client.longest_gap(began):.0f} s; "
                  f"{last_start(owner)}; the event took {time.time() - began:.0f} s")
            self.judge(owner)

    # ---- the checks, of which none asks the cluster

    def judge(self, owner):
        began = time.time()
        self.check_recovery(owner)
        self.rig.blixard("svc restart postgres --wait")
        owner = self.client.wait_for_rows()
        check(not has_server(self.rig.other_host(owner)), "both hosts have a server")
        status, output, errors = owner.attempt(
            f"cd /; {AS_POSTGRES}/pg_amcheck --install-missing --heapallindexed postgres")
        check(status in (0, 2), f"pg_amcheck cannot run: {errors}")
        check_data(status == 0, f"pg_amcheck fails: {output} {errors}")
        rows = self.client.since(0)
        status, output, errors = sql(owner, "SELECT id FROM acknowledged")
        check(status == 0, f"the table cannot be read: {errors}")
        lost = sorted({row.id for row in rows} - set(map(int, output.split())))
        check_data(not lost, f"{len(lost)} of {len(rows)} acknowledged rows are lost: {lost[:10]}")
        print(f"     it restarts ({last_start(owner)}), pg_amcheck passes, and all {len(rows)} rows are there; "
              f"the checks took {time.time() - began:.0f} s")

    def check_recovery(self, owner):
        """A clean stop would write a checkpoint, and so hide a damaged log. After the death of one of its
        processes, the server replays the log from the storage."""
        size = int(owner.run(f"stat -c %s {LOG}"))
        owner.run("echo 1 >/proc/sys/vm/drop_caches; kill -KILL $(pgrep -f '^postgres: .*checkpointer')")

        def outcome():
            log = owner.run(f"tail -c +{size + 1} {LOG}")
            check_data("PANIC" not in log and "aborting startup" not in log, "the server cannot recover: " + "; ".join(
                line for line in log.splitlines() if "PANIC" in line or "startup process" in line))
            return "ready to accept connections" in log

        wait_for("the end of the recovery", outcome, interval=1)

    # ---- the events

    def expect_failover(self, owner):
        self.client.wait_for_rows(self.rig.other_host(owner))

    def expect_waiting(self, owner):
        """For longer than a failover takes, the other host starts no server, and the status names the remedy."""
        other, began = self.rig.other_host(owner), time.monotonic()

        def has_waited():
            check_data(not has_server(other), f"{other} has started a server without the current data")
            return (time.monotonic() - began > self.fence + 10 and
                    "--accept" in self.rig.n3.attempt("blixard svc status postgres")[1])

        wait_for('"svc status" to say how to accept another copy', has_waited, interval=4)
        check_data(not has_server(other), f"{other} has started a server without the current data")

    def expect_loss_of(self, owner):
        self.expect_failover(owner)

    def migration(self, owner):
        self.rig.blixard(f"svc migrate postgres --to {self.rig.other_host(owner)} {self.copy_option} --wait")
        self.expect_failover(owner)

    def drain(self, owner):
        self.rig.blixard(f"node drain {owner} {self.copy_option} --wait")
        self.expect_failover(owner)
        self.rig.blixard(f"node undrain {owner}")

    def reboot(self, owner):
        before = owner.console.stat().st_size
        owner.reboot()
        owner.wait_for_boot()
        console = owner.console.read_bytes()[before:].decode(errors="replace")
        check("sysrq: Resetting" not in console, f"{owner} has reset itself during its shutdown:\n{console}")
        self.expect_failover(owner)

    def power_cut(self, owner):
        cut_power(owner)
        self.expect_loss_of(owner)
        owner.power_on()
        owner.wait_for_boot()

    def power_cut_all(self, _owner):
        """n3, which may have the files, comes back last."""
        self.rig.power_off()
        for machines in (self.rig.hosts, [self.rig.n3]):
            for machine in machines:
                machine.power_on()
            each(machines, lambda machine: (machine.wait_for_boot(), machine.run("systemctl start basic.target")))

    def partition(self, owner):
        """Only its clients still reach the owner. Afterwards it writes whatever it has kept."""
        began = time.time()
        for link in (CLUSTER, REPLICATION):
            owner.set_link(link, up=False)
        self.expect_loss_of(owner)
        resets = owner.resets_since(began)
        if resets:
            print(f"     the {resets[0][1]} has reset {owner} after {resets[0][0] - began:.0f} s")
        self.check_resets(owner, began, resets)
        self.leave_log_page(self.rig.other_host(owner))
        for link in (CLUSTER, REPLICATION):
            owner.set_link(link, up=True)
        if resets:
            owner.wait_for_boot()
        self.wait_for_late_writes(owner)

    def leave_log_page(self, host):
        """Each commit writes the last page of the log whole, which would repair a late write to that page."""
        if has_server(host):
            status, _, errors = sql(host, "SELECT pg_logical_emit_message(true, $$rig$$, repeat($$x$$, 20000))")
            check(status == 0, f"the server on {host} cannot extend its log: {errors}")

    def check_resets(self, owner, began, resets):
        """A host that is reset at all is reset before the next server takes its first row."""
        first = next(row for row in self.client.since(began) if row.host is not owner)
        check(not resets or resets[0][0] < first.sent, f"{owner} was reset only after the failover")

    def wait_for_late_writes(self, owner):
        wait_for(f"the end of the server on {owner}", lambda: not has_server(owner), interval=2)
        owner.run("sync")


class Local(Database):
    copy_option = "--copy-data"

    def set_up(self, changes):
        self.rig.follow(PAGE, "PostgreSQL on local data", changes)

    def expect_loss_of(self, owner):
        self.expect_waiting(owner)

    def reboot(self, owner):
        owner.reboot()
        owner.wait_for_boot()
        self.client.wait_for_rows(owner)

    def check_resets(self, owner, _began, resets):
        check(not resets, f"{owner} was reset, although no other host can write its data")

    def wait_for_late_writes(self, owner):
        self.client.wait_for_rows(owner)


class Nfs(Database):
    def __init__(self, rig, reset_by, changes=None):
        """reset_by: "kernel", "watchdog", or None if a partition must reset nothing."""
        self.reset_by = reset_by
        if reset_by == "watchdog":
            each(rig.hosts, lambda host: host.write(f"{GUARD_SETTINGS}/watchdog.conf", WATCHDOG))
            each(rig.hosts, lambda host: host.run("systemctl daemon-reload; ! systemctl is-active blixard-guard"))
        super().__init__(rig, changes)

    def set_up(self, changes):
        self.rig.n3.write("/etc/nfs.conf.d/rig.conf", NFS_SETTINGS)
        self.rig.follow(SHARED_PAGE, "PostgreSQL on NFS", COPY_ON_SERVER | (changes or {}))

    def check_resets(self, owner, began, resets):
        found = resets[0][1] if resets else None
        check(found == self.reset_by, f"the reset of {owner} came from: {found}; expected: {self.reset_by}")
        super().check_resets(owner, began, resets)


class Drbd(Database):
    def set_up(self, changes):
        self.rig.follow(SHARED_PAGE, "Set up the resource", {"apt-get install drbd-utils\n": ""})
        self.rig.follow(SHARED_PAGE, "PostgreSQL on DRBD", DRBD_STOP_TIMEOUT | (changes or {}))

    def wait_for_copies(self):
        def are_current():
            # After a boot, the agent answers before the module is loaded.
            if "ds:UpToDate/UpToDate" not in self.rig.n1.run("test ! -e /proc/drbd || cat /proc/drbd"):
                return False
            current = self.rig.query("svc show postgres").get("data_nodes", [])
            return all(host.name in current for host in self.rig.hosts)

        wait_for("two current copies, by DRBD and by the cluster", are_current, interval=2)

    def write_alone_and_die(self, owner):
        """The owner loses the link for replication, acknowledges further rows, and then loses its power."""
        owner.set_link(REPLICATION, up=False)
        wait_for("DRBD to notice", lambda: "cs:Connected" not in owner.run("cat /proc/drbd"), interval=2)
        self.client.wait_for_rows(owner)
        cut_power(owner)
        self.expect_waiting(owner)

    def stale_copy(self, owner):
        self.write_alone_and_die(owner)
        owner.power_on()
        owner.wait_for_boot()
        self.wait_for_copies()

    def quorum_loss(self, owner):
        """The owner loses the cluster, and keeps its peer."""
        began = time.time()
        owner.set_link(CLUSTER, up=False)
        self.expect_failover(owner)
        check(not owner.resets_since(began), f"{owner} was reset, although it could release its data")
        owner.set_link(CLUSTER, up=True)

    def failed_disk(self, owner):
        """The service leaves the failed disk. Its host then returns from a power cut, with the disk working again."""
        owner.fail_spare_disk()
        wait_for("DRBD to notice", lambda: "ds:Diskless/" in owner.run("cat /proc/drbd"), interval=2)
        wait_for("the cluster to notice", lambda: owner.name not in self.rig.query("svc data postgres")["current"],
                 interval=2)
        self.expect_failover(owner)
        self.power_cut(owner)
        self.wait_for_copies()
        self.migration(self.rig.other_host(owner))  # so that the checks read the resynced copy

    def split_brain(self, owner):
        """The operator accepts the stale copy. Then the owner returns, and the operator discards its writes."""
        other, began = self.rig.other_host(owner), time.time()
        self.write_alone_and_die(owner)
        print(f"     the operator gives up {self.client.forget(owner, began)} rows")
        for words in ("stop postgres", f"data postgres --accept {other}", "start postgres --wait"):
            self.rig.blixard(f"svc {words}")
        self.client.wait_for_rows(other)
        owner.power_on()
        owner.wait_for_boot()
        wait_for("DRBD to refuse the connection", lambda: any(
            "Split-Brain detected" in host.run("dmesg") for host in self.rig.hosts), interval=2)
        self.client.wait_for_rows(other)
        check(self.rig.query("svc data postgres")["current"] == [other.name], f"not only {other} counts as current")
        self.rig.follow(SHARED_PAGE, "Split brain", {"n1\ndrbdadm disconnect": f"{owner}\ndrbdadm disconnect",
                                                     "n2\ndrbdadm adjust": f"{other}\ndrbdadm adjust"})
        self.wait_for_copies()
        self.migration(other)  # so that the checks read the repaired copy
