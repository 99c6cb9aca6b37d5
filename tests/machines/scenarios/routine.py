# SPDX-License-Identifier: Apache-2.0
"""Under a writing client, apt reinstalls PostgreSQL and the project's packages everywhere. Then all reboot in turn."""
import time

import postgres
from machine import check, wait_for
from rig import each

PACKAGES = [*postgres.PACKAGES, "dpkg-repack"]

# The guests reach no mirror, so they pack what they have. A reinstallation runs the scripts of an upgrade.
REINSTALL = """mkdir -p /var/tmp/debs; cd /var/tmp/debs
ours=$(dpkg-query -W -f '${db:Status-Abbrev}${Package}\\n' '*blixard*' | sed -n 's/^ii //p')
dpkg-repack --deb-option=-Znone postgresql-15 $ours
DEBIAN_FRONTEND=noninteractive apt-get -qy install --reinstall ./*.deb"""
# The guard keeps its old program until a reboot.
PROGRAMS = """for pid in $(pgrep -xo postgres) $(systemctl show -P MainPID blixard); do readlink /proc/$pid/exe; done"""


def upgrade(rig, database):
    began = time.time()
    owner = database.client.wait_for_rows()
    each(rig.machines, lambda machine: machine.run(REINSTALL, seconds=1800))
    database.client.wait_for_rows(owner)
    rig.settle()
    for machine in rig.machines:
        programs = machine.run(PROGRAMS)
        check("(deleted)" not in programs, f"{machine} runs an old program: {programs}")
        check(not machine.resets_since(began), f"{machine} was reset during the upgrade")
    check(not rig.query("svc show postgres").get("failures"), "the upgrade counts as a failure")
    print(f"   the upgrade left a gap of {database.client.longest_gap(began):.0f} s")


def reboot(rig, database, machine):
    began, console_size = time.time(), machine.console.stat().st_size
    if machine in rig.hosts:
        database.wait_for_copies()
        rig.blixard(f"node drain {machine} --wait")
    machine.reboot()
    machine.wait_for_boot()
    console = machine.console.read_bytes()[console_size:].decode(errors="replace")
    check("sysrq: Resetting" not in console, f"{machine} has reset itself during its shutdown:\n{console}")
    if machine in rig.hosts:
        wait_for("the end of the drain", lambda: rig.n3.attempt(f"blixard node undrain {machine}")[0] == 0, interval=2)
    rig.settle()
    database.client.wait_for_rows()
    print(f"   the reboot of {machine} left a gap of {database.client.longest_gap(began):.0f} s")


def run(rig):
    database = postgres.Drbd(rig)
    upgrade(rig, database)
    for machine in rig.machines:
        reboot(rig, database, machine)
    database.judge(database.client.wait_for_rows())
