# SPDX-License-Identifier: Apache-2.0
"""Who reaches the helper, and what root runs for microvm@.service."""
import os
import pathlib
import shutil
import subprocess
import unittest

from bench import Bench

DATA = pathlib.Path(__file__).resolve().parents[2] / "data"


def settings(unit):
    lines = (DATA / unit).read_text().replace("\\\n", " ").splitlines()
    return dict(line.split("=", 1) for line in lines if "=" in line and line[0] != "#")


class Sockets(unittest.TestCase):
    def test_admit_the_member_and_not_its_group(self):
        for unit in ("blixard-vm.socket", "blixard-logs.socket", "blixard-data.socket",
                     "blixard-exec.socket", "blixard-programs.socket"):
            self.assertEqual([settings(unit)["SocketUser"], settings(unit)["SocketMode"]],
                             [settings("blixard.service")["User"], "0600"])


class Root(Bench):
    """Runs the commands of the unit. Each program of the runner notes its name."""

    def setUp(self):
        super().setUp()
        self.vm.chmod(0o1775)
        self.made = self.with_programs()
        self.link("current", "runner-1")

    def with_programs(self):
        return self.runner("web/runner-1", {
            f"bin/{name}": f"#!/bin/sh\necho {name}\n"
            for name in ("tap-up", "tap-down", "macvtap-down", "pci-setup")})

    def step(self, setting, code=0, unit="microvm@.service"):
        line = settings(unit)[setting].lstrip("+").replace("$$", "$").replace("%%", "%")
        done = subprocess.run(line.replace("/usr/sbin/blixard-helper", '"$BLIXARD_HELPER"'),
                              shell=True, cwd=self.vm, capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout.split()

    def give_away(self, path):
        if os.geteuid() != 0:
            self.skipTest("another owner needs root")
        os.lchown(path, 65534, -1)

    def test_makes_and_removes_the_devices_of_the_booted_runner(self):
        self.assertEqual(self.step("ExecStartPre"), ["tap-up", "pci-setup"])
        self.assertEqual(os.readlink(self.vm / "booted"), "runner-1")
        self.link("current", self.runner("next"))
        self.assertEqual(self.step("ExecStopPost"), ["tap-down", "macvtap-down"])
        self.assertEqual(self.step("ExecStopPost"), [])

    def test_serves_shares_only_by_a_program_that_root_owns(self):
        self.runner("web/runner-1", {"bin/virtiofsd-run": "#!/bin/sh\necho served\n"})
        self.assertEqual(self.step("ExecStart", unit="microvm-virtiofsd@.service"), ["served"])
        (self.made / "bin/virtiofsd-run").chmod(0o775)
        self.assertEqual(self.step("ExecStart", 1, unit="microvm-virtiofsd@.service"), [])

    def test_a_program_that_fails_ends_the_start(self):
        (self.made / "bin/tap-up").write_text("#!/bin/sh\nexit 1\n")
        self.assertEqual(self.step("ExecStartPre", 1), [])

    def test_follows_links_through_a_store_of_nix(self):
        store = self.runner("store/x", {"tap-up": "#!/bin/sh\necho stored\n"}).parent
        store.chmod(0o1775)
        self.link("runner-1/bin/tap-up", store / "x/tap-up")
        self.link("current", "../web/runner-1/")
        self.assertEqual(self.step("ExecStartPre"), ["stored", "pci-setup"])

        self.give_away(store / "x")
        self.assertEqual(self.step("ExecStartPre", 1), [])

    def test_runs_nothing_that_others_can_write(self):
        for path, mode in [(self.root, 0o777), (self.vm, 0o775), (self.made, 0o1775),
                           (self.made / "bin", 0o1757), (self.made / "bin/tap-up", 0o775)]:
            before = path.stat().st_mode
            path.chmod(mode)
            self.assertEqual(self.step("ExecStartPre", 1), [], path)
            path.chmod(before)

    def test_runs_nothing_of_a_planted_link(self):
        self.give_away(self.vm / "current")
        self.assertEqual(self.step("ExecStartPre", 1), [])

    def test_runs_nothing_in_the_place_of_a_removed_runner(self):
        self.step("ExecStartPre")
        shutil.rmtree(self.made)
        self.give_away(self.with_programs())

        self.assertEqual(self.step("ExecStopPost"), [])
        self.assertFalse((self.vm / "booted").is_symlink())
        self.assertEqual(self.step("ExecStartPre", 1), [])


unittest.main()
