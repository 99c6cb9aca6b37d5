# SPDX-License-Identifier: Apache-2.0
"""How a guest is asked to shut down, and how one that is down is noticed, with the runners of microvm.nix."""
import os
import signal
import subprocess
import sys
import unittest

import mock_runners
from bench import Bench, until
from fake_qemu import FakeQemu

WITH_API = ["cloud-hypervisor", "firecracker"]


class WithGuest(Bench):
    def spawn(self, *command, **options):
        process = subprocess.Popen(command, cwd=self.vm, text=True, **options)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def boot(self, hypervisor):
        self.link("booted", mock_runners.write(self.root / "store", mock_runners.Machine("web", hypervisor)))
        guest = self.spawn("booted/bin/microvm-run", stdout=subprocess.PIPE)
        self.assertEqual(guest.stdout.readline(), "guest: boots\n")
        return guest

    def stop(self, process):
        return self.spawn(os.environ["BLIXARD_HELPER"], "stop", stderr=subprocess.PIPE,
                          env={**os.environ, "MAINPID": str(process.pid)})

    def with_script(self, script, **changes):
        self.link("booted", self.runner("other", {"bin/microvm-shutdown": script, **changes}))


class Verb(WithGuest):
    def test_presses_the_button_until_the_hypervisor_has_ended(self):
        for hypervisor in WITH_API:
            guest = self.boot(hypervisor)
            self.ask("shutdown")
            self.assertEqual((guest.poll(), guest.stdout.read()), (0, "guest: has shut down\n"))
            self.ask("shutdown")

    def test_has_a_deadline(self):
        guest = self.boot("firecracker")
        self.ask("shutdown", "BLX_ETIMEOUT", timeout_ms=100)
        self.assertIsNone(guest.poll())


class ExecStop(WithGuest):
    OTHER = {"bin/microvm-run": "exec crosvm run -m 64\n", "share/microvm/hypervisor": "crosvm\n"}

    def test_returns_only_after_the_shutdown(self):
        for hypervisor in WITH_API:
            guest = self.boot(hypervisor)
            self.assertEqual(self.stop(guest).wait(), 0)
            self.assertEqual((guest.poll(), guest.stdout.read()), (0, "guest: has shut down\n"))

    def test_outlasts_the_script_of_qemu_and_waits_for_its_socket(self):
        self.with_script("#!/bin/sh\n: >asked\n")
        qemu = FakeQemu(self.vm / "late.sock", "running")
        self.addCleanup(qemu.close)
        qemu.is_deaf = True
        stop = self.stop(qemu.process)
        until((self.vm / "asked").exists)
        (self.vm / "late.sock").rename(self.vm / "guest.sock")
        until(lambda: qemu.commands.count("system_powerdown") == 2)
        self.assertIsNone(stop.poll())
        self.assertEqual(qemu.commands.count("query-status"), 2)  # each command risks a hang of a QEMU that exits
        qemu.end()
        self.assertEqual(stop.wait(), 0)

    def test_repeats_the_script_of_another_hypervisor(self):
        self.with_script('#!/bin/sh\n[ ! -e asked ] || kill "$MAINPID"\n: >asked\n', **self.OTHER)
        guest = self.spawn("sleep", "600")
        self.assertEqual((self.stop(guest).wait(), guest.poll()), (0, -signal.SIGTERM))

    def test_tells_of_a_kill(self):
        guest = self.spawn("sleep", "600")
        self.with_script(None, **self.OTHER)
        self.assertIn("cannot be asked to shut down", self.stop(guest).communicate()[1])
        self.assertEqual(guest.poll(), -signal.SIGTERM)

        self.with_script("#!/bin/sh\necho >>asked\n", **self.OTHER)
        for kill_signal in signal.SIGPWR, signal.SIGTERM:
            (self.vm / "asked").write_text("")
            guest = self.spawn("sleep", "600")
            stop = self.stop(guest)
            until(lambda: (self.vm / "asked").read_text() == "\n\n")
            stop.send_signal(kill_signal)
            self.assertIn("not shut down in time", stop.communicate()[1])
            self.assertEqual(guest.wait(), -signal.SIGKILL)

    def test_asks_no_guest_that_has_ended(self):
        self.with_script("#!/bin/sh\necho asked\n")
        done = subprocess.run([os.environ["BLIXARD_HELPER"], "stop"], cwd=self.vm, capture_output=True, env={})
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, b"", b""))


class Down(WithGuest):
    HALTED = "has halted or is suspended: its vCPUs have not run for 30 s"

    def test_a_guest_stays_halted_until_it_runs(self):
        """That it becomes halted takes 30 s, which tests/machines waits for."""
        guest = self.boot("firecracker")
        self.assertEqual(self.ask("status", pid=guest.pid, paused=self.HALTED)["paused"], "")
        guest.send_signal(signal.SIGUSR1)
        until(lambda: self.ask("status", pid=guest.pid, paused=self.HALTED, timeout_ms=1500)["down"])

    def test_a_reboot_within_the_process_is_noticed(self):
        guest = self.boot("cloud-hypervisor")
        self.assertFalse(self.ask("status", pid=guest.pid, paused="", timeout_ms=1500)["down"])

        def is_noticed():
            waiting = self.begin("status", pid=guest.pid, paused="", timeout_ms=2500)
            self.ask("status", pid=guest.pid)  # gives the other request time for its first sample
            guest.send_signal(signal.SIGUSR2)
            return waiting.answer()["paused"] == "has just rebooted"

        until(is_noticed)

    def test_a_cloud_hypervisor_that_waits_for_a_share_has_no_guest(self):
        self.link("booted", mock_runners.write(self.root / "store", mock_runners.Machine("web", "cloud-hypervisor")))
        waiting = self.spawn(sys.executable, "-c", """import threading
thread = threading.Thread(target=threading.Event().wait)
thread.start()
with open(f"/proc/self/task/{thread.native_id}/comm", "w") as name:
    name.write("vmm")
""")
        until(lambda: "has not been booted" in self.ask("status", pid=waiting.pid)["paused"])
        self.assertTrue(self.ask("status", pid=waiting.pid)["down"])

    def test_a_guest_for_which_its_hypervisor_has_waited_still_has_to_boot(self):
        self.link("booted", mock_runners.write(self.root / "store", mock_runners.Machine("web", "cloud-hypervisor")))
        unbooted = "has not been booted: its hypervisor waits for a device, such as a share"
        answer = self.ask("status", pid=self.spawn("sleep", "600").pid, paused=unbooted)
        self.assertEqual((answer["paused"], answer["down"]), ("has just rebooted", True))

    def test_a_process_without_vcpus_is_never_down(self):
        self.link("booted", mock_runners.write(self.root / "store", mock_runners.Machine("web", "crosvm")))
        self.assertEqual(self.ask("status", pid=self.spawn("sleep", "600").pid, paused=self.HALTED)["paused"], "")
        self.ask("status", "BLX_EINVAL", pid=-1)


unittest.main()
