# SPDX-License-Identifier: Apache-2.0
"""The host of a microVM loses the cluster and its NFS server together, and gets both back after the failover."""
import time

import microvm
from machine import CLUSTER, REPLICATION, check, wait_for

PACKAGES = microvm.PACKAGES
EVENTS = ["image", "virtiofs"]
STEPS = 16  # two pages of the ledger, so that the next guest does not write its first entries again


class Site(microvm.Site):
    def cut_off(self, vm):
        """Returns when the next guest has shut down, and the former owner has written all that it kept."""
        owner, boots, began = vm.host, len(vm.boots()), time.time()
        for link in (CLUSTER, REPLICATION):
            owner.set_link(link, up=False)
        wait_for("the failover", lambda: vm.status().get("host_node") == vm.other.name, interval=1)
        found = owner.resets_since(began)[:1]  # the firmware adds resets of its own
        check([by for _, by in found] == ["kernel"], f"before the failover, {owner} had the resets {found}")
        vm.wait_for_guest(vm.other, boots + 1, STEPS)
        vm.stop()
        for link in (CLUSTER, REPLICATION):
            owner.set_link(link, up=True)
        print(f"     the kernel has reset {owner} after {found[0][0] - began:.0f} s")
        owner.wait_for_boot()
        owner.run("sync; systemctl start srv-shared.mount")
        self.rig.settle()

    def stays_whole(self, storage):
        vm = self.started(storage)
        self.cut_off(vm)
        check(len(vm.boots()) == 2, "the ledger lacks a boot")

    def image(self):
        self.stays_whole("shared")

    def virtiofs(self):
        self.stays_whole("share")


def run(rig, events):
    Site(rig, "qemu").run(events)
