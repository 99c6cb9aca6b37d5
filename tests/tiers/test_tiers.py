#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""test_tiers.py SOURCE_ROOT BUILD: scripts/test selects, builds and counts the tests of a small project."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(sys.argv.pop(1)).resolve()
BUILD = Path(sys.argv.pop(1))
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "scripts/tiers"))
import progress  # noqa: E402 (its folder is known only here)
import selection  # noqa: E402 (likewise)

# Each test notes its name and its niceness in the file "ran". $STATUS_name is its exit status.
PROJECT = """project('small')
foreach name, suite : {'unit': 'unit', 'waiting': 'live', 'alone': 'live', 'sim': 'sim', 'long': ['live', 'all'],
    'site': 'live', 'fresh': 'sim'}
  program = custom_target(name, output: name, command: ['sh', '-c', 'test -z "$BREAK_' + name + '" && touch ' + name])
  test({'site': 'live-apply', 'fresh': 'sim-site-fresh'}.get(name, name), find_program('sh'),
    depends: program, suite: suite, is_parallel: name not in ['alone', 'long'], timeout: name == 'sim' ? 1 : 30,
    args: ['-c', ('test -e @0@ && echo @0@ $(nice) $BLX_SEED_BASE >>../ran; ' +
      'eval "${RUN_@0@:-}"; echo the cause; exit ${STATUS_@0@:-0}').format(name)])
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
            for build in ("build-dev", "build-plain"):
                (self.tree / build / name).unlink(missing_ok=True)
        result = subprocess.run([self.tree / "scripts/test", *arguments], text=True, stdout=subprocess.PIPE,
                                env={"PATH": os.environ["PATH"], "BLX_SEED_BASE": "7", **environment})
        self.assertEqual(result.stdout.splitlines()[-1], last_line, result.stdout)
        self.assertEqual(result.returncode, 0 if ", 0 failed" in last_line else 1)
        rows = [line.split() for line in (self.tree / "ran").read_text().splitlines()]
        self.assertTrue(all(seed == "7" for _, _, seed in rows), rows)
        return result.stdout, {name: int(niceness) for name, niceness, _ in rows}

    def test_the_default_tier_has_unit_tests_fresh_seeds_and_a_site(self):
        output, ran = self.run_tier("3 passed, 0 failed, 0 skipped")
        self.assertEqual(ran, {"unit": os.nice(0), "site": os.nice(0), "fresh": 19})
        self.assertIn("where the time went", output)

    def test_the_default_tier_says_what_it_left_out(self):
        output, _ = self.run_tier("2 passed, 0 failed, 1 skipped", STATUS_site="77")
        self.assertRegex(output, "left out.*\n  live-apply: the cause")

    def test_ci_neither_builds_nor_runs_the_suite_all_or_the_default_tier(self):
        _, ran = self.run_tier("3 passed, 0 failed, 0 skipped", "ci", "plain")
        self.assertEqual(ran, {"waiting": os.nice(0), "alone": os.nice(0), "sim": 19})
        self.assertFalse((self.tree / "build-plain/long").exists())
        self.assertFalse((self.tree / "build-plain/unit").exists())

    def test_ci_repeats_unit_tests_under_sanitizers_and_all_runs_everything_in_both_builds(self):
        self.run_tier("9 passed, 0 failed, 0 skipped", "ci")
        self.assertTrue((self.tree / "build-asan/unit").exists())
        self.run_tier("14 passed, 0 failed, 0 skipped", "all", "plain", "asan")

    def test_quick_runs_the_unit_tests(self):
        self.assertEqual(list(self.run_tier("1 passed, 0 failed, 0 skipped", "quick")[1]), ["unit"])

    def test_all_runs_everything_and_counts_a_failure_in_the_idle_lane(self):
        output, _ = self.run_tier("5 passed, 1 failed, 1 skipped", "all", "plain", STATUS_sim="1", STATUS_long="77")
        self.assertIn("FAIL in plain: sim", output)

    def test_all_runs_its_long_tests_after_the_others_of_real_time(self):
        _, ran = self.run_tier("7 passed, 0 failed, 0 skipped", "all", "plain")
        self.assertEqual([name for name in ran if name not in ("sim", "fresh")][-1], "long")

    def test_other_lanes_may_starve_a_test_of_idle_priority_beyond_its_timeout(self):
        self.addCleanup((self.tree / "build-plain/free").unlink, missing_ok=True)
        self.run_tier("3 passed, 0 failed, 0 skipped", "ci", "plain",
                      RUN_waiting=f"sleep {selection.IDLE.timeout_factor + 5}; touch free",
                      RUN_sim="until test -e free; do sleep 0.1; done")

    def test_a_test_of_idle_priority_that_hangs_times_out_and_is_remembered(self):
        self.make_checkout()
        output, _ = self.run_tier("6 passed, 1 failed, 0 skipped", "all", "plain", RUN_sim="sleep 300")
        self.assertIn("TIMEOUT in plain: sim", output)
        output, _ = self.run_tier("7 passed, 0 failed, 0 skipped", "all", "plain")
        self.assertRegex(output, "have also failed.*\n  plain: sim; see build-passed/")

    def make_checkout(self):
        (self.tree / ".gitignore").write_text("/build*/\n/ran\n")
        subprocess.run(["git", "init", "-q", self.tree], check=True)
        for name in (".git", "build-passed"):
            self.addCleanup(shutil.rmtree, self.tree / name)

    def test_all_repeats_only_what_has_not_passed_until_a_file_changes(self):
        self.make_checkout()
        output, _ = self.run_tier("5 passed, 1 failed, 1 skipped", "all", "plain", STATUS_sim="1", STATUS_long="77")
        self.assertRegex(output, "== left.*\n  plain: 2: long sim\n")
        output, ran = self.run_tier("7 passed, 0 failed, 0 skipped", "all", "plain")
        self.assertEqual(set(ran), {"long", "sim"})
        self.assertRegex(output, "have also failed.*\n  plain: sim; see build-passed/")
        self.assertNotIn("== left", output)
        self.assertEqual(self.run_tier("7 passed, 0 failed, 0 skipped", "all", "plain")[1], {})
        self.assertEqual(len(self.run_tier("3 passed, 0 failed, 0 skipped", "ci", "plain")[1]), 3)
        (self.tree / "new.c").write_text("")
        self.addCleanup((self.tree / "new.c").unlink)
        self.assertEqual(len(self.run_tier("7 passed, 0 failed, 0 skipped", "all", "plain")[1]), 7)

    def test_all_continues_after_it_was_killed(self):
        self.make_checkout()
        # The parent of a test is Meson. The idle lane would outlive the kill, so it must have ended.
        kill = "until grep -qs 2/2 ../build-passed/*/*.idle.log; do sleep 0.1; done; "
        kill += "kill -KILL $(ps -o ppid= -p $PPID) $PPID; exit 1"
        killed = subprocess.run([self.tree / "scripts/test", "all", "plain"], stdout=subprocess.PIPE,
                                env={"PATH": os.environ["PATH"], "BLX_SEED_BASE": "7", "RUN_long": kill})
        self.assertEqual(killed.returncode, -9)
        _, ran = self.run_tier("7 passed, 0 failed, 0 skipped", "all", "plain")
        self.assertEqual(set(ran) & {"long", "alone", "sim", "fresh"}, {"long"})

    def test_a_skip_in_ci_is_a_failure(self):
        self.run_tier("0 passed, 1 failed, 0 skipped", "quick", STATUS_unit="77", CI="true")

    def test_a_failed_build_is_a_failure(self):
        self.run_tier("0 passed, 1 failed, 0 skipped", "quick", BREAK_unit="1")

    def test_arguments_select_tests(self):
        self.run_tier("3 passed, 0 failed, 0 skipped", "plain", "--", "--suite", "live")
        self.run_tier("1 passed, 0 failed, 0 skipped", "plain", "--", "long")
        self.run_tier("0 passed, 1 failed, 0 skipped", "plain", "--", "absent")
        self.run_tier("0 passed, 1 failed, 0 skipped", "plain", "--", "long", "absent")


class Selection(unittest.TestCase):
    def test_ci_replays_a_corpus_only_under_sanitizers(self):
        test = selection.Test("fuzz-wal", frozenset(["fuzz"]), True, ())
        self.assertEqual([test.is_in("ci", is_sanitized) for is_sanitized in (False, True)], [False, True])

    def test_each_test_of_this_project_runs_exactly_once_without_sanitizers(self):
        for test in selection.read_tests(BUILD):
            tiers = [tier for tier in ("default", "ci") if test.is_in(tier, False)]
            self.assertEqual(len(tiers), 0 if test.suites & {"all", "fuzz"} else 1, test.name)

    def test_the_lists_name_only_tests_of_this_project(self):
        listed = selection.DEFAULT_TESTS | selection.SLOW | selection.NOT_IDLE
        self.assertEqual(listed - {test.name for test in selection.read_tests(BUILD)}, set())

    def test_progress_is_the_last_count_of_ninja_or_meson(self):
        for text, count in (("", ""), ("[1/30] Compiling a/1.c\n[2/30] Linking\n", "2/30"),
                            ("  9/120 small:unit / a OK 1s\n 10/120 small:unit / b FAIL\nat 3/4 of it\n", "10/120")):
            with tempfile.NamedTemporaryFile("w") as log:
                print(text, end="", file=log, flush=True)
                self.assertEqual(progress.read_count(Path(log.name)), count)

    def test_no_unit_test_with_a_timeout_of_criterion_runs_at_idle_priority(self):
        timed = [path for path in ROOT.glob("tests/unit/**/test_*.c") if ".timeout = " in path.read_text()]
        self.assertTrue(timed)
        prefixes = {"kv": "store", "placement": "plan", "scheduler": "plan"}
        for path in timed:
            name = f"unit-{prefixes.get(path.parent.name, path.parent.name)}-{path.stem.removeprefix('test_')}"
            self.assertNotEqual(selection.Test(name, frozenset(["unit"]), True, ()).lane, selection.IDLE, path)


if __name__ == "__main__":
    unittest.main()
