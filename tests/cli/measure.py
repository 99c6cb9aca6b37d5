#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""measure.py BLIXARD: bench and check perf."""
import signal
import subprocess
import tempfile
import time
import unittest

from member import BLIXARD, PATIENCE, WithMember


class Measuring(WithMember):
    def has_values(self):
        return self.blixard("kv", "ls", "/blixard-bench", "--consistent", code=None).out != ""

    def bench(self, *options):
        result = self.json("bench", "--timeout", "1m", *options)
        self.assertFalse(self.has_values())
        return result

    def running(self, *words):
        """Returns the process of a long load that has begun to write."""
        load = subprocess.Popen([BLIXARD, *words, "--duration", "10m"], env=self.env, text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(load.communicate)
        self.addCleanup(load.kill)
        until = time.monotonic() + PATIENCE
        while not self.has_values():
            self.assertLess(time.monotonic(), until)
            time.sleep(0.05)  # between two polls
        return load


class Bench(Measuring):
    def test_the_most_writers_run_and_leave_no_value(self):
        self.assertGreaterEqual(self.bench("--writers", "4096", "--duration", "1ms")["done"], 4096)
        self.bench("--writers", "600", "--reads", "--duration", "1ms")

    def test_the_largest_values_run_with_fewer_writers(self):
        self.assertEqual(self.bench("--size", "1048576", "--duration", "1ms")["writers"], 8)
        self.assertIn("at most 8", self.blixard("bench", "--size", "1048576", "--writers", "9", code=2).err)

    def test_the_time_of_reads_begins_after_their_values_are_written(self):
        result = self.bench("--reads", "--duration", "1ms")
        self.assertGreaterEqual(result["done"], 64)
        self.assertEqual((result["member"], result["leads"]), ("first", True))

    def test_a_signal_leaves_no_value(self):
        for words, number in ((["bench"], signal.SIGINT), (["check", "perf"], signal.SIGTERM)):
            load = self.running(*words, "--timeout", "1m")
            load.send_signal(number)
            self.assertEqual(load.wait(PATIENCE), 128 + number)
            self.assertFalse(self.has_values())


class Frozen(Measuring):
    def test_values_that_are_left_are_named(self):
        load = self.running("bench", "--writers", "1", "--timeout", "3s")
        self.freeze()
        self.assertNotEqual(load.wait(PATIENCE), 0)
        self.assertIn("blixard kv rm -r /blixard-bench/", load.stderr.read())


class Check(Measuring):
    def test_it_says_what_it_has_not_checked(self):
        done = self.blixard("check", "perf", "--duration", "1ms", code=None)
        self.assertIn("the disk of this host is not checked", done.err)
        self.assertRegex(done.err, "read: only [1-9][0-9]? operations were timed|slow read")

    def test_a_disk_is_checked_without_a_member(self):
        with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
            result = self.json("check", "perf", "--disk-only", "--data-dir", directory, "--duration", "1ms",
                               "--socket", "/none-such", code=None)
        self.assertEqual([check["name"] for check in result["checks"]], ["disk"])

    def test_memory_is_no_disk(self):
        self.assertIn("is in memory", self.blixard("check", "perf", "--data-dir", "/dev/shm", code=None).err)
        self.blixard("check", "perf", "--data-dir", "", code=2)


unittest.main()
