# SPDX-License-Identifier: Apache-2.0
"""What the target of a migration checks before the guest is shut down. tests/live has the owner of a disk."""
import os
import platform
import unittest
from unittest import mock

from bench import RUN, Bench

QEMU = f"qemu-system-{platform.machine()}"
MAC = "02:00:00:00:00:01"


class Preflight(Bench):
    def obstacle(self, changes=None, **fields):
        if changes is not None:
            self.link("current", self.runner("other", changes))
        return self.ask("inspect", preflight=True, **fields)["obstacle"]

    def with_argument(self, argument):
        return {"bin/microvm-run": RUN.replace("${runtime_args:-}", argument)}

    def test_is_done_only_on_request(self):
        self.assertEqual(self.obstacle(), "")
        self.assertNotIn("obstacle", self.ask("inspect"))

    def test_the_programs_of_the_runner_are_executable(self):
        for name in "microvm-run", "tap-up", "virtiofsd-run":
            self.assertEqual(self.obstacle({"bin/tap-up": "", "bin/virtiofsd-run": ""}), "")
            (self.vm / "current/bin" / name).chmod(0o644)
            self.assertIn(f"bin/{name} of its runner is not executable", self.obstacle())

    def test_the_hypervisor_can_be_loaded(self):
        self.enterContext(mock.patch.dict(os.environ, PATH=str(self.root)))
        for program, loads in [("#!/bin/sh\necho version 7.2\n", True), ("#!/bin/sh\nexit 1\n", True),
                               ("#!/bin/sh\nexit 127\n", False), ("#!/nowhere\n", False), ("\0", False)]:
            (self.root / QEMU).write_text(program)
            (self.root / QEMU).chmod(0o755)
            self.assertEqual(self.obstacle({"bin/microvm-run": f"exec {QEMU} -m 64\n"}) == "", loads, program)

    def test_a_read_only_disk_exists(self):
        changes = self.with_argument(f"-drive id=cd,format=raw,read-only=on,file={self.root}/cd.iso,if=none")
        self.assertIn("cd.iso does not exist there", self.obstacle(changes))
        (self.root / "cd.iso").touch()
        self.assertEqual(self.obstacle(), "")

    def test_the_links_of_the_host_exist(self):
        for changes in [lambda link: self.with_argument(f"-netdev bridge,id=net0,br={link},helper=/run/x"),
                        lambda link: {"share/microvm/macvtap-interfaces": f"vm0 {MAC} {link} bridge\n"},
                        lambda link: {"share/blixard/networks": f"user {MAC}\ntap {MAC} vm1 {link}\n"}]:
            self.assertIn("absent0 does not exist there", self.obstacle(changes("absent0")))
            self.assertEqual(self.obstacle(changes("lo")), "")
        self.assertEqual(self.obstacle(networks=[{"vlan": 7}, {"vlan": 0}]), "")
        self.assertIn("vlan_filtering", self.obstacle(networks=[{}, {"vlan": 7}]))


unittest.main()
