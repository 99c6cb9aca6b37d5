# SPDX-License-Identifier: Apache-2.0
"""MicroVMs under KVM on n1 and n2, and the events that they go through. Each VM's guest is microvm_init.c."""
import io
import os
import shlex
import shutil
import subprocess
import tarfile
import tempfile
import time
from pathlib import Path

import ledger
from machine import CHEAP_KERNEL, CLUSTER, PATIENCE, REPLICATION, check, cut_power, wait_for
from programs import add
from rig import BLIXARD, each

PACKAGES = ["nfs-kernel-server", "python3", "qemu-system-x86"]
# Of each hypervisor. In this order, a guest that has survived a fault or a move also gets a shutdown.
EVENTS = ["stop", "deaf", "calm", "crash", "restart", "halt", "systemctl", "power_cut", "cold", "drain", "reboot",
          "partition", "deaf_partition", "early_stop", "copy_disks", "local_power_cut"]
PATHS = {"shared": "/srv/shared/disk.img", "local": "/srv/vms/disk.img", "share": "/srv/shared/files"}
HERE = Path(__file__).resolve().parent
STOP_TIMEOUT, MEMORY = 40, 160  # a guest that is emulated twice over may need 20 s for its shutdown
MODULES = ["virtio_mmio", "virtio_pci", "virtio_blk", "virtiofs", "button", "evdev"]
WORDS = f"quiet {CHEAP_KERNEL} rodata=off ipv6.disable=1 8250.nr_uarts=1"  # for the guest's kernel
# The paths that the runners of mock_runners.py name.
KERNEL, INITRD, STORE_DISK = (f"/nix/store/x-{name}" for name in ("linux/bzImage", "initrd", "store-disk.erofs"))
# A folder with runners that microvm.nix has built, and all that they need. The hosts get it as part of their /.
RUNNERS = os.environ.get("BLX_RUNNERS")
# The virtiofsd of Debian 12 has other options than the one of microvm.nix.
VIRTIOFSD = """#!/bin/sh -e
/usr/lib/qemu/virtiofsd "$1" --socket-group=kvm -o cache=none -o "source=${2#--shared-dir=}"
"""


def make_initrd(system):
    root = system / "root"
    needed = subprocess.check_output(["chroot", root, "modprobe", "--set-version", *os.listdir(root / "lib/modules"),
                                      "--show-depends", "--all", *MODULES], text=True)
    modules = dict.fromkeys(line.split()[1] for line in needed.splitlines() if line.startswith("insmod"))
    with tempfile.TemporaryDirectory() as tree:
        for name in ("dev", "modules", "share"):
            Path(tree, name).mkdir()
        for i, module in enumerate(modules):
            shutil.copy(f"{root}{module}", f"{tree}/modules/{i:02}-{Path(module).name}")
        subprocess.run(["cc", "-static", "-O2", "-s", "-Wall", "-D_GNU_SOURCE", "-o", f"{tree}/init",
                        HERE / "microvm_init.c"], check=True)
        return subprocess.check_output(f"find . | {shlex.quote(str(root))}/bin/busybox cpio -o -H newc 2>/dev/null",
                                       shell=True, cwd=tree)


class Vm:
    """Its storage is "shared" or "local" for a disk, or "share" for a directory on NFS."""

    def __init__(self, rig, storage):
        self.rig, self.name = rig, storage
        self.unit = f"microvm@{self.name}"
        self.path = PATHS[storage]
        self.file = self.path + "/ledger" * (storage == "share")
        self.host = rig.n1
        self.boots_count = 0  # when the guest was last seen ready

    @property
    def other(self):
        return self.rig.other_host(self.host)

    @property
    def keeper(self):
        return self.host if self.name == "local" else self.rig.n3

    def ask(self, verb, words=""):
        """Returns all that the command has printed."""
        return self.rig.blixard(f"vm {verb} {self.name} {words} 2>&1")

    def define(self, stop_timeout):
        kind = "local" if self.name == "local" else "shared"
        self.ask("import", f"--node {self.host} --disk {self.path},{kind} --cpu 100m --stop-timeout {stop_timeout}s")

    def status(self):
        return self.rig.query(f"vm show {self.name}")

    def boots(self, machine=None):
        """As the storage has them, or as that machine sees them."""
        return ledger.judge((machine or self.keeper).run(f"tail -c +513 {self.file} | tr -d '\\0'"))

    def journal(self, host):
        return host.run(f"journalctl --all --output cat --unit {self.unit}")

    def last_synced(self):
        """The step that the guest has last called synced."""
        return int(self.journal(self.host).rpartition("guest: synced")[2].split()[1])

    def order(self, word):
        before = self.journal(self.host).count("guest: obeys")
        self.host.run(f"printf {word} 1<>{self.file}")
        wait_for(f"the guest to obey {word}", lambda: self.journal(self.host).count("guest: obeys") > before,
                 interval=1)

    def wait_for_steps(self, boots, steps=3):
        """Until the ledger has just that many boots, and the last one has that many steps."""
        def has_them():
            found = self.boots()
            check(len(found) <= boots, f"the guest has booted {len(found)} times, not {boots}")
            return len(found) == boots and found[-1].steps >= steps and found

        return wait_for(f"step {steps} of boot {boots}", has_them, interval=2)

    def wait_for_guest(self, host, boots, steps=3):
        """Returns all boots."""
        self.host = host
        found = self.wait_for_steps(boots, steps)
        # ls fails if the hypervisor closes any of its files meanwhile.
        files = host.attempt(f"ls -l /proc/$(systemctl show -P MainPID {self.unit})/fd")[1]
        check("kvm-vcpu" in files, f"{host} uses no KVM")
        wait_for(f"the VM to be ready on {host}", lambda: self.is_ready() and self.status()["host_node"] == host.name,
                 interval=2)
        self.boots_count = boots
        return found

    def is_ready(self):
        return self.rig.n3.attempt(f"{BLIXARD} vm status {self.name}")[0] == 0

    def is_stopped(self):
        return self.status()["wanted"] == "Stopped"

    def start(self):
        count = len(self.boots())
        self.ask("start", f"--node {self.host} --wait")
        self.wait_for_guest(self.host, count + 1)

    def stop(self):
        said = self.ask("stop", "--wait")
        check(self.boots()[-1].has_shut_down, "the guest has not had its shutdown")
        check("killed" not in said, f"the guest has shut down, but: {said}")

    def boots_again(self, action, host, is_clean=True):
        """Calls action(), after which the guest boots on that host."""
        count = len(self.boots())
        action()
        ended = self.wait_for_guest(host, count + 1)[-2]
        check(ended.has_shut_down == is_clean, f"the guest has {'not ' * is_clean}had its shutdown")

    def keeps_what_it_synced(self, crash, host):
        """Calls crash(), after which the guest boots on that host."""
        before, synced = self.boots(), self.last_synced()
        crash()
        steps = sum(boot.steps for boot in self.boots() if boot.name == before[-1].name)
        check(steps > synced, f"the guest had synced step {synced}, but its disk has {steps} steps")
        self.wait_for_guest(host, len(before) + 1)

    def continues(self, action):
        """Calls action(). The guest must then read all its memory on the other host."""
        before = self.boots()
        action()
        self.host = self.other
        self.wait_for_guest(self.host, len(before), self.boots()[-1].steps + ledger.STEPS_A_PASS + 1)


class Site:
    """Each public method without arguments is an event. It may leave its guest running for the next one."""

    def __init__(self, rig, hypervisor):
        self.rig, self.hypervisor, self.vms = rig, hypervisor, {}
        self.last = None  # the only VM that may run
        self.moves_live = hypervisor == "qemu"

    def run(self, events):
        self.prepare()
        for event in events:
            began = time.monotonic()
            print(f"   {event} ...")
            getattr(self, event)()
            print(f"   {event}: {time.monotonic() - began:.0f} s")
        self.stop_last()

    def stop_last(self):
        if self.last and not self.last.is_stopped():
            self.last.stop()

    def files(self):
        system = self.rig.n1.system
        again = 'exec "$0" "$@"\n' * (self.hypervisor == "cloud-hypervisor")  # as with nix/guest.nix
        files = {KERNEL: (system / "kernel").read_bytes(), INITRD: make_initrd(system), STORE_DISK: bytes(4096),
                 "/usr/local/bin/virtiofsd": (VIRTIOFSD + again).encode(),
                 "/usr/local/bin/mock_runners.py": (HERE.parent / "helper/mock_runners.py").read_bytes()}
        if self.hypervisor != "qemu":
            files[f"/usr/local/bin/{self.hypervisor}"] = Path(shutil.which(self.hypervisor)).read_bytes()
        return files

    def prepare(self):
        """The storage has a link of its own, so that a guest can shut down in a partition."""
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w") as tar:
            for path, content in self.files().items():
                add(tar, path, content)
            if RUNNERS:
                tar.add(RUNNERS, ".")
        self.rig.serve_storage(REPLICATION)
        each(self.rig.hosts, lambda host: host.run("""tar -x --keep-directory-symlink --no-overwrite-dir -C /
            grep ' /srv/shared ' /proc/mounts | sed 's/ nfs4 .*/ nfs4 hard/' >>/etc/fstab
            module=kvm_$(grep -qw svm /proc/cpuinfo && echo amd || echo intel)
            echo $module >/etc/modules-load.d/kvm.conf; modprobe $module; udevadm settle
            systemctl daemon-reload; systemctl enable -q --now blixard-vm.socket blixard-logs.socket
            echo 'unit microvm@*.service' >>/etc/blixard.units
            install -d -o microvm /srv/vms; sync""", packed.getvalue()))
        program = "qemu-system-x86_64" if self.hypervisor == "qemu" else self.hypervisor
        print(f"   {self.rig.n1.run(f'{program} --version').splitlines()[0]}")

    def runner_command(self, vm):
        """QEMU gets its disks from "vm create". All else has the command lines of microvm.nix."""
        words = f"{WORDS} ledger="
        if self.hypervisor == "qemu" and vm.name != "share":
            return (f"blixard vm create {vm.name} --kernel {KERNEL} --initrd {INITRD} --memory {MEMORY} "
                    f"--image {vm.path} --append '{words}/dev/vda'")
        if RUNNERS:
            return f"blixard vm import-runner /nix/store/*-microvm-{self.hypervisor}-{vm.name} --name {vm.name}"
        storage = f"--share {vm.path} --append '{words}/share/ledger'" if vm.name == "share" else (
            f"--volume {vm.path} --append '{words}/dev/vdb'")
        return (f"runner=$(mock_runners.py /nix/store {vm.name} {self.hypervisor} --real --facts --memory {MEMORY} "
                f"{storage})\n"
                f"blixard vm import-runner $runner --name {vm.name}")

    def started(self, storage="shared"):
        if self.last and self.last.name == storage and not self.last.is_stopped():
            self.last.wait_for_steps(self.last.boots_count)
            return self.last
        self.stop_last()
        if storage not in self.vms:
            vm = self.vms[storage] = Vm(self.rig, storage)
            vm.host.run(f"mkdir -p $(dirname {vm.file}); truncate -s 4M {vm.file}; chown microvm {vm.file}; sync")
            each(self.rig.hosts, lambda host: host.run(f"{self.runner_command(vm)}; sync"))
            vm.define(STOP_TIMEOUT)
        self.last = self.vms[storage]
        self.last.start()
        return self.last

    def stop(self):
        self.started().stop()

    def calm(self):
        """Each query makes systemd load the unit of a VM that does not run there."""
        host = self.started().other
        wait_for(f"{host} to stop asking systemd about the VM", lambda: "microvm_40" not in host.run(
            "timeout 5 busctl monitor --match type=method_call || [ $? = 124 ]"), seconds=30)

    def restart(self):
        vm = self.started()
        vm.boots_again(lambda: vm.ask("restart", "--wait"), vm.host)

    def systemctl(self):
        vm = self.started()
        vm.boots_again(lambda: vm.host.run(f"systemctl restart {vm.unit}"), vm.host)

    def early_stop(self):
        """A guest that still boots misses a button. Its stop timeout must outlast the boot, also on a busy machine."""
        vm = self.started()
        vm.define(PATIENCE // 2)
        vm.ask("restart", "--wait")
        check(vm.boots()[vm.boots_count - 1].has_shut_down, "the guest has not had its shutdown")
        said = vm.ask("stop", "--wait")
        check("killed" not in said, said)
        vm.define(STOP_TIMEOUT)

    def deaf(self):
        vm = self.started()
        vm.order("deaf")
        began = time.monotonic()
        said = vm.ask("stop", "--wait")
        check(time.monotonic() - began > STOP_TIMEOUT, "the guest has not had its stop timeout")
        check("was killed" in said, f"the kill is not reported: {said}")

    def crash(self):
        """QEMU and cloud-hypervisor end at a poweroff, and Firecracker halts."""
        vm = self.started()
        for order in ["panic"] + ["poweroff"] * (self.hypervisor != "firecracker"):
            vm.boots_again(lambda order=order: vm.order(order), vm.host, is_clean=False)

    def halt(self):
        vm = self.started()
        vm.order("poweroff" if self.hypervisor == "firecracker" else "halt")
        wait_for("the halted guest not to be ready", lambda: not vm.is_ready(), seconds=120, interval=3)
        check("halted" in vm.status()["detail"], f"the cause is not told: {vm.status()}")
        vm.boots_again(lambda: vm.ask("restart", "--wait"), vm.host, is_clean=False)

    def cold(self):
        vm = self.started()
        vm.boots_again(lambda: vm.ask("migrate", f"--to {vm.other} --cold --wait"), vm.other)

    def live(self):
        vm = self.started()
        vm.continues(lambda: vm.ask("migrate", f"--to {vm.other} --live --wait"))

    def drain(self):
        vm = self.started()
        host = vm.host

        def drain():
            self.rig.blixard(f"node drain {host} --wait")

        vm.continues(drain) if self.moves_live else vm.boots_again(drain, vm.other)
        self.rig.blixard(f"node undrain {host}")

    def copy_disks(self):
        vm = self.started("local")
        if self.moves_live:
            vm.continues(lambda: vm.ask("migrate", f"--to {vm.other} --copy-disks --wait"))
        vm.stop()
        before = vm.boots()
        vm.ask("copy-disks", f"--to {vm.other} --replace")
        vm.host = vm.other
        check(vm.boots() == before, "the copy differs from the disk")
        vm.start()

    def share(self):
        """virtiofsd ends with its client, so each boot needs a new one."""
        vm = self.started("share")
        vm.boots_again(lambda: vm.order("poweroff"), vm.host, is_clean=False)
        before = vm.journal(vm.host)
        vm.boots_again(lambda: vm.order("panic"), vm.host, is_clean=False)
        check("Failed connecting" not in vm.journal(vm.host).removeprefix(before), "the reboot has found no virtiofsd")
        vm.boots_again(lambda: vm.host.run(f"systemctl restart {vm.unit}"), vm.host)
        vm.boots_again(lambda: vm.ask("migrate", f"--to {vm.other} --wait"), vm.other)
        vm.stop()
        for host in self.rig.hosts:
            wait_for(f"virtiofsd to end on {host}", lambda host=host: host.attempt("pgrep virtiofsd")[0] == 1, 30, 1)

    def reboot(self):
        vm = self.started()
        host = vm.host
        vm.boots_again(host.reboot, vm.other)
        self.rejoin(host)

    def power_cut(self):
        vm = self.started()
        host = vm.host
        vm.keeps_what_it_synced(lambda: cut_power(host), vm.other)
        host.power_on()
        self.rejoin(host)

    def local_power_cut(self):
        """The VM waits for its host."""
        vm = self.started("local")

        def cut_and_boot():
            cut_power(vm.host)
            vm.host.power_on()
            vm.host.wait_for_boot()

        vm.keeps_what_it_synced(cut_and_boot, vm.host)
        self.rig.settle()

    def partition(self, is_deaf=False):
        vm = self.started()
        host = vm.host
        if is_deaf:
            vm.order("deaf")
        vm.boots_again(lambda: host.set_link(CLUSTER, up=False), vm.other, is_clean=not is_deaf)
        host.set_link(CLUSTER, up=True)
        self.rig.settle()
        last_boot = vm.journal(host).rpartition("Started microvm@")[2]
        check(("is killed" in last_boot) == is_deaf, f"the journal of {host} tells the wrong end:\n{last_boot}")

    def deaf_partition(self):
        self.partition(is_deaf=True)

    def rejoin(self, host):
        host.wait_for_boot()
        self.rig.settle()
