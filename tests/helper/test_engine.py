# SPDX-License-Identifier: Apache-2.0
"""What a host has for VMs, and what a runner needs of it."""
import os
import platform
import unittest
from unittest import mock

import mock_runners
from bench import Bench
from mock_runners import Machine

QEMU = f"qemu-system-{platform.machine()}"
HAS_KVM = os.access("/dev/kvm", os.R_OK | os.W_OK)


class Engine(Bench):
    def setUp(self):
        super().setUp()
        (self.root / "bin").mkdir()
        self.enterContext(mock.patch.dict(os.environ, PATH=f"/nowhere::{self.root}/bin"))

    def install(self, name, command):
        new = self.root / "new"
        new.write_text(f"#!/bin/sh\n{command}\n")
        new.chmod(0o755)
        new.rename(self.root / "bin" / name)

    def engine(self, command):
        self.link("current", self.runner("other", {"bin/microvm-run": f"exec {command} -m 64\n"}))
        return self.ask("inspect")["engine"]

    def test_a_host_names_its_hypervisors_with_their_versions(self):
        self.install(QEMU, "echo 'QEMU emulator version 7.2.22 (Debian 1:7.2+dfsg-7)'; echo 2003")
        self.install("firecracker", "echo Firecracker v1.13.1")
        self.install("cloud-hypervisor", "exit 1")

        host = self.ask("host")

        self.assertEqual(host["hypervisors"], ["qemu 7.2.22", "cloud-hypervisor", "firecracker 1.13.1"])
        self.assertEqual(host["kvm"], HAS_KVM)
        if platform.machine() == "x86_64":
            with open("/proc/cpuinfo") as lines:
                cpu = {key.strip(): value.strip() for key, _, value in (line.partition(":") for line in lines)}
            self.assertEqual(host["processor"], f"{cpu['vendor_id']} family {cpu['cpu family']} model {cpu['model']}")

    def test_a_request_with_the_stamp_waits_for_a_change(self):
        self.install(QEMU, "echo version 7.2.22")
        stamp = self.ask("host")["stamp"]
        self.assertNotIn("hypervisors", self.ask("host", stamp=stamp, timeout_ms=1))

        waiting = self.begin("host", stamp=stamp, timeout_ms=50000)
        self.install(QEMU, "echo version 10.0.2")

        self.assertEqual(waiting.answer()["hypervisors"], ["qemu 10.0.2"])

    def test_the_arguments_of_qemu_say_whether_it_needs_kvm(self):
        for arguments, kvm, passes_cpu in [
                ("-M microvm,accel=kvm:tcg,acpi=on -enable-kvm -cpu host,+x2apic", "required", True),
                ("-M microvm,accel=kvm:tcg -cpu host", "required", True),
                ("-accel kvm -cpu EPYC", "required", False),
                ("-machine q35,accel=kvm:tcg -cpu qemu64", "optional", False),
                ("-accel kvm -accel tcg -cpu max", "optional", True),
                ("-accel tcg,tb-size=32 -name kvm", "unused", False),
                ("-M microvm", "", False)]:
            with self.subTest(arguments):
                engine = self.engine(f"{QEMU} {arguments}")
                self.assertEqual((engine["kvm"], engine["passes_cpu"]), (kvm, passes_cpu))
                self.assertEqual(engine["lacks_kvm"], not HAS_KVM)

    def test_other_hypervisors_need_kvm_unless_they_are_unknown(self):
        for hypervisor, kvm in ("firecracker", "required"), ("kvmtool", "required"), ("vfkit", ""):
            self.link("current", mock_runners.write(self.root / "store", Machine("web", hypervisor)))
            engine = self.ask("inspect")["engine"]
            self.assertEqual((engine["kvm"], engine["lacks_hypervisor"]), (kvm, False), hypervisor)

    def test_a_runner_takes_its_hypervisor_from_a_path_or_from_the_search_path(self):
        for is_installed in False, True:
            if is_installed:
                self.install(QEMU, "")
            for program, from_path in (QEMU, "qemu"), (f"{self.root}/bin/{QEMU}", ""):
                engine = self.engine(program)
                self.assertEqual((engine["from_path"], engine["lacks_hypervisor"]), (from_path, not is_installed))


unittest.main()
