# SPDX-License-Identifier: Apache-2.0
"""The check that no unit ran twice. usage: test_journals.py BENCH"""
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, sys.argv.pop())

from journals import Journals


class JournalsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.journals = Journals()

    def add(self, host: str, event: str, seconds: int, unit: str = "web") -> None:
        self.journals.add(host, event, str(seconds * 10**9), unit)

    def test_a_start_after_the_stop_is_no_overlap_in_any_order_of_reading(self) -> None:
        self.add("b", "start", 3)
        self.add("a", "start", 1)
        self.add("a", "start", 1, "db")
        self.assertEqual(len(list(self.journals.overlaps())), 1)
        self.add("a", "stop", 2)
        self.assertEqual(list(self.journals.overlaps()), [])

    def test_units_of_a_dead_member_run_until_its_guard_has_killed_them(self) -> None:
        self.add("a", "lease", 10)
        self.add("a", "start", 1)
        self.add("a", "start", 1, "db")
        self.assertEqual(self.journals.fence("a", stop_timeout=5), 2)
        self.add("b", "start", 19)
        self.add("b", "start", 21, "db")
        self.assertEqual(list(self.journals.overlaps()), ["web started on b while it could run on a"])

    def test_each_line_is_read_once_when_it_is_complete(self) -> None:
        with tempfile.NamedTemporaryFile(buffering=0) as file:
            for part in (b"start 1 db\nstart 2 w", b"eb\n", b""):
                file.write(part)
                self.journals.read("a", file.name)
        self.assertEqual([run.unit for run in self.journals.runs], ["db", "web"])


unittest.main()
