#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""test_tiers.py SOURCE_ROOT: scripts/test selects, builds and counts the tests of a small project."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(sys.argv.pop(1)).resolve()
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "scripts/tiers"))
import selection  # noqa: E402 (its folder is known only here)

# Each test notes its name and its niceness in the file "ran". $STATUS_name is its exit status.
PROJECT = """project('small')
foreach name, suite : {'unit': 'unit', 'waiting': 'live', 'alone': 'live', 'sim': 'sim', 'long': ['live', 'all']}
  program = custom_target(name, output: name, command: ['sh', '-c', 'test -z "$BREAK_' + name + '" && touch ' + name])
  test(name, find_program('sh'), depends: program, suite: suite, is_parallel: name != 'alone',
    args: ['-c', 'test -e @0@ && echo @0@ $(nice) $BLX_SEED_BASE >>../ran; exit ${STATUS_@0@:-0}'.format(name)])
endforeach
"""


class Tiers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.tree = Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.tree)
        shutil.copytree(ROOT / "scripts/tiers", cls.tree / "scripts/tiers")
        shutil.copy(ROOT / "scripts/test", cls.tree / "scripts")
        (cls.tree / "scripts/deps").symlink_to(shutil.which("true"))
        (cls.tree / "meson.build").write_text(PROJECT)
        (cls.tree / "meson_options.txt").write_text("option('bench', type: 'boolean')\n")

    def run_tier(self, last_line, *arguments, **environment):
        """Returns the output, and the niceness of each test that ran."""
        (self.tree / "ran").write_text("")
        for name in ("unit", "long"):
            (self.tree / "build-plain" / name).unlink(missing_ok=True)
        result = subprocess.run([self.tree / "scripts/test", *arguments], text=True, stdout=subprocess.PIPE,
                                env={"PATH": os.environ["PATH"], "BLX_SEED_BASE": "7", **environment})
        self.assertEqual(result.stdout.splitlines()[-1], last_line, result.stdout)
        self.assertEqual(result.returncode, 0 if ", 0 failed" in last_line else 1)
        rows = [line.split() for line in (self.tree / "ran").read_text().splitlines()]
        self.assertTrue(all(seed == "7" for _, _, seed in rows), rows)
        return result.stdout, {name: int(niceness) for name, niceness, _ in rows}

    def test_the_default_tier_neither_builds_nor_runs_the_suite_all(self):
        output, ran = self.run_tier("4 passed, 0 failed, 0 skipped", "plain")
        self.assertEqual(ran, {"unit": os.nice(0), "waiting": os.nice(0), "alone": os.nice(0), "sim": 19})
        self.assertFalse((self.tree / "build-plain/long").exists())
        self.assertIn("where the time went", output)

    def test_the_default_tier_runs_a_unit_test_in_one_build_and_all_in_both(self):
        self.run_tier("7 passed, 0 failed, 0 skipped")
        self.assertFalse((self.tree / "build-plain/unit").exists())
        self.assertTrue((self.tree / "build-asan/unit").exists())
        self.run_tier("10 passed, 0 failed, 0 skipped", "all", "plain", "asan")

    def test_quick_runs_the_unit_tests(self):
        self.assertEqual(list(self.run_tier("1 passed, 0 failed, 0 skipped", "quick")[1]), ["unit"])

    def test_all_runs_everything_and_counts_a_failure_in_the_idle_lane(self):
        output, _ = self.run_tier("3 passed, 1 failed, 1 skipped", "all", "plain", STATUS_sim="1", STATUS_long="77")
        self.assertIn("FAIL in plain: sim", output)

    def test_a_skip_in_ci_is_a_failure(self):
        self.run_tier("0 passed, 1 failed, 0 skipped", "quick", STATUS_unit="77", CI="true")

    def test_a_failed_build_is_a_failure(self):
        self.run_tier("0 passed, 1 failed, 0 skipped", "quick", BREAK_unit="1")

    def test_arguments_select_tests(self):
        self.run_tier("2 passed, 0 failed, 0 skipped", "plain", "--", "--suite", "live")
        self.run_tier("1 passed, 0 failed, 0 skipped", "plain", "--", "long")
        self.run_tier("0 passed, 1 failed, 0 skipped", "plain", "--", "absent")


class Selection(unittest.TestCase):
    def test_the_default_tier_replays_a_corpus_only_under_sanitizers(self):
        tests = [selection.Test(name, frozenset([name]), True, ()) for name in ("fuzz", "sim")]
        self.assertEqual(selection.share_out(tests, tests), (tests[1:], tests))

    def test_the_default_tier_runs_each_story_once(self):
        tests = [selection.Test(name, frozenset(["unit"]), True, ()) for name in ("plan-sharded-drain", "plan-drain")]
        self.assertEqual(selection.share_out(tests, tests), (tests[:1], tests[1:]))

    def test_no_unit_test_with_a_timeout_of_criterion_runs_at_idle_priority(self):
        timed = [path for path in ROOT.glob("tests/unit/**/test_*.c") if ".timeout = " in path.read_text()]
        self.assertTrue(timed)
        prefixes = {"kv": "store", "placement": "plan", "scheduler": "plan"}
        for path in timed:
            name = f"unit-{prefixes.get(path.parent.name, path.parent.name)}-{path.stem.removeprefix('test_')}"
            self.assertNotEqual(selection.Test(name, frozenset(["unit"]), True, ()).lane, selection.IDLE, path)


if __name__ == "__main__":
    unittest.main()
