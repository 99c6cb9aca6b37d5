# SPDX-License-Identifier: Apache-2.0
"""n2 loses its KVM or its QEMU, while a guest runs under KVM on n1."""
import microvm
from machine import check, wait_for
from rig import BLIXARD

PACKAGES = microvm.PACKAGES
EVENTS = ["report", "no_kvm", "broken_target", "emulation"]
RETRY = 30  # seconds after which a drain repeats a migration that has failed


class Site(microvm.Site):
    def node(self, host):
        return self.rig.query(f"node show {host}")

    def set_kvm(self, host, is_usable):
        host.run(f"modprobe {'' if is_usable else '-r'} $(cat /etc/modules-load.d/kvm.conf); udevadm settle")
        wait_for(f"the report of {host}",
                 lambda: self.node(host)["kvm"] == ("Usable" if is_usable else "Unusable"), interval=2)
        check(("kvm" in self.node(host)["capabilities"]) == is_usable, f"wrong capabilities: {self.node(host)}")

    def says(self, code, part, words):
        status, said = self.rig.n3.attempt(f"{BLIXARD} {words} 2>&1")[:2]
        check(status == code and part in said, f"{words} has exited with {status}: {said}")

    def started_with(self, storage, kvm):
        vm = self.started(storage)
        wait_for(f"the VM to be recorded as {kvm}", lambda: vm.status()["kvm"] == kvm, interval=2)
        return vm

    def drain_waits(self, vm, cause):
        boots = len(vm.boots())
        self.rig.blixard(f"node drain {vm.host}")
        wait_for(f"the drain to say: {cause}", lambda: cause in self.node(vm.host)["drain_cause"], interval=2)
        print(f"   {self.node(vm.host)['drain_cause']}")
        vm.wait_for_guest(vm.host, boots, vm.boots()[-1].steps + 5)

    def report(self):
        for host in self.rig.hosts:
            self.set_kvm(host, True)
            node = self.node(host)
            version = host.run("qemu-system-x86_64 --version").split()[3]
            check(node["hypervisors"] == [f"qemu {version}"] and "family" in node["processor"],
                  f"{host} reports {node}")

    def no_kvm(self):
        """The runners of microvm.nix need KVM."""
        vm = self.started_with("share", "Required")
        source, target = vm.host, vm.other
        self.set_kvm(target, False)
        self.says(1, "has no KVM", f"vm can-run {vm.name} --node {target}")
        self.drain_waits(vm, "fits on no other node")
        self.says(1, "has no KVM", f"vm migrate {vm.name} --to {target} --wait")
        vm.boots_again(lambda: self.set_kvm(target, True), target)
        self.rig.blixard(f"node undrain {source}")
        vm.stop()

    def broken_target(self):
        """No report tells that this QEMU ends at once. The drain outlasts two attempts, and then a repair."""
        vm = self.started_with("shared", "Used")
        source, target, boots = vm.host, vm.other, len(vm.boots())
        target.run("mount --bind /bin/false /usr/bin/qemu-system-x86_64")
        self.drain_waits(vm, f"it has failed on {target}")
        wait_for("a third attempt", lambda: sum(
            move["service"] == vm.name and move["error_reason"] == "StartFailed"
            for move in self.rig.query("migrate history").values()) >= 3, interval=RETRY / 6)
        vm.wait_for_guest(source, boots, vm.boots()[-1].steps + 5)

        def repair():
            target.run("umount --lazy /usr/bin/qemu-system-x86_64")
            wait_for("the end of the drain", lambda: self.node(source)["drain_result"] == "Done", interval=3)

        vm.continues(repair)
        self.rig.blixard(f"node undrain {source}")
        vm.stop()

    def emulation(self):
        """A guest that is emulated twice over takes too long to boot, so only its hypervisor is examined."""
        vm = self.started_with("shared", "Used")
        source, target = vm.host, vm.other
        self.set_kvm(target, False)
        self.says(0, "from KVM to emulation", f"vm can-run {vm.name} --node {target}")
        self.drain_waits(vm, "would be emulated")
        self.says(1, "cannot move live", f"vm migrate {vm.name} --to {target} --live --wait")
        vm.ask("migrate", f"--to {target} --wait")
        check(vm.boots()[-1].has_shut_down, "the guest has not had its shutdown")
        wait_for("the record to tell the loss", lambda: vm.status()["kvm"] == "Lost", interval=2)
        check("it has had KVM" in vm.ask("status"), "vm status does not tell the loss")
        check("has had KVM" in self.rig.n3.attempt(f"{BLIXARD} doctor")[1], "the doctor does not tell the loss")
        vm.ask("stop", "--wait")
        self.rig.blixard(f"node undrain {source}")
        self.set_kvm(target, True)


def run(rig, events):
    Site(rig, "qemu").run(events)
