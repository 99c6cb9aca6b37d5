# SPDX-License-Identifier: Apache-2.0
"""With failover.time, the guard kills a service that ignores SIGTERM long before its stop timeout,
also without systemd."""
import time

from machine import CLUSTER, check, cut_power

FAILOVER = 9  # seconds; the round trips of emulated guests are too slow for the 3 s of a LAN
STOP_TIMEOUT = 60
START = 10  # of a unit, under emulation


def fail_over(rig, fault):
    old, began = rig.fail_over(fault)
    outage = rig.web.wait_for_answer(but=old.machine).first - began
    check(old.last - began < FAILOVER, "the old copy has outlived the failover time")
    check(outage < FAILOVER + START, f"the failover took {outage:.1f} s")
    return old.machine


def freeze_and_cut(owner):
    owner.freeze_systemd()
    owner.set_link(CLUSTER, up=False)


def run(rig):
    rig.blixard("config unset host.lease")
    rig.blixard("config unset health.failed_after")
    rig.blixard(f"config set failover.time {FAILOVER}s")
    rig.start_service("web", 7001, stop_timeout=STOP_TIMEOUT)
    time.sleep(10)  # the former leases end
    program = rig.web.wait_for_answer().machine.run("readlink /proc/$(systemctl show -P MainPID blixard-guard)/exe")
    check(program.strip().endswith("/blixard-guard"), f"the guard is {program}")

    fail_over(rig, lambda owner: owner.set_link(CLUSTER, up=False)).set_link(CLUSTER, up=True)
    rig.settle()

    old = fail_over(rig, freeze_and_cut)
    old.thaw_systemd()
    old.set_link(CLUSTER, up=True)
    rig.settle()

    old = fail_over(rig, cut_power)
    old.power_on()
    old.wait_for_boot()
