# SPDX-License-Identifier: Apache-2.0
"""Balloons in the sense of each hypervisor, and which runners use the addresses of the record."""
import itertools
import unittest

import mock_runners
from bench import Bench
from mock_runners import Machine


class Abilities(Bench):
    versions = itertools.count()

    def install(self, hypervisor, **fields):
        machine = Machine("web", hypervisor, memory=4096, **fields)
        self.link("current", mock_runners.write(self.root / "store", machine, f"v{next(self.versions)}"))
        (self.vm / "balloon.log").write_text("")

    def balloons(self):
        return (self.vm / "balloon.log").read_text().split()

    def test_the_balloon_is_what_the_guest_does_not_keep(self):
        for hypervisor, facts in itertools.product(["cloud-hypervisor", "crosvm"], [False, True]):
            with self.subTest(hypervisor, facts=facts):
                self.install(hypervisor, balloon=True, facts=facts)

                sizes = [self.ask("balloon", size=size)["size"] for size in (1024, 4096, 5000)]
                self.ask("balloon", "BLX_EINVAL", size=0)

                self.assertEqual((sizes, self.balloons()), ([1024, 4096, 4096], ["3072", "0", "0"]))

    def test_a_script_that_cannot_set_the_size_is_not_run(self):
        for hypervisor, balloon in [("cloud-hypervisor", False), ("crosvm", False), ("kvmtool", True),
                                    ("firecracker", False)]:
            with self.subTest(hypervisor):
                self.install(hypervisor, balloon=balloon)
                self.assertFalse(self.ask("inspect")["balloon"])
                self.ask("balloon", "BLX_ENOSYS", size=1024)
                self.assertEqual(self.balloons(), [])

    def test_hotplugged_memory_leaves_the_balloon_unknown(self):
        self.install("cloud-hypervisor", balloon=True, extra_args=["--memory", "size=1G,hotplug_size=1G"])
        self.assertIn("hotplugged", self.ask("balloon", "BLX_ENOSYS", size=1024)["message"])

    def test_a_script_of_the_user_may_read_the_record(self):
        (self.root / "reads").write_text("cat blixard-addresses")
        (self.root / "other").write_text("true")
        for script, reads in [("", False), (f"{self.root}/other", False), (f"{self.root}/reads", True),
                              (f"{{ {self.root}/reads\n}} && x", True),
                              (f"{self.root}/other && {self.root}/reads", False)]:
            self.install("qemu", extra_args_script=script)
            self.assertEqual(self.ask("inspect")["reads_record"], reads, script)


unittest.main()
