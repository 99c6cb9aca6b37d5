# SPDX-License-Identifier: Apache-2.0
"""Sections of the page are measured again alone. usage: test_page.py BENCH"""
import pathlib
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, sys.argv.pop())

import page


class PageTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        (self.folder / "conditions.json").write_text("{}")
        (self.folder / "figures.jsonl").touch()
        self.save("old", "busy", "idle", "keys")

    def save(self, age: str, other_work: str, *sections: str) -> None:
        run = {"command": age, "date": "2000-01-01", "conditions": {"disk": age, "other work": other_work}}
        for name in sections:
            page.save(self.folder, name, run, [{"section": name, "what": age}])

    def test_other_sections_keep_their_figures_and_conditions(self) -> None:
        self.save("new", page.IDLE, "idle")
        runs = page.read_runs(self.folder)
        self.assertEqual(page.read_rows(self.folder),
                         [{"section": "keys", "what": "old"}, {"section": "idle", "what": "new"}])
        self.assertIn("| disk | new | old |", page.conditions(runs))
        self.assertRegex(page.provenance(runs, runs["idle"]), r"setup 1.*`new`\.$")
        self.assertRegex(page.provenance(runs, runs["keys"]), "setup 2.*`old`.*was busy")

    def test_conditions_go_with_their_last_section(self) -> None:
        self.save("new", page.IDLE, "idle")
        self.save("new", page.IDLE, "keys")
        self.assertEqual(page.setups(page.read_runs(self.folder)), [{"disk": "new", "other work": page.IDLE}])

    def test_a_comparison_with_libblixard_itself_has_a_ratio(self) -> None:
        row = {"what": "puts", "unit": "per s", "median": 50, "peer": "one group", "peer_median": 200, "ratio": 0.25}
        table, = page.figures(page.SECTIONS["sharding"], [row])
        self.assertIn("| puts | per s | 50 | one group: 200 | 0.25 |", table)

    def test_each_peer_has_a_table_and_only_its_own_headline(self) -> None:
        rows = [{"section": "sockets", "what": "puts", "unit": "per s", "median": 100, "peer": peer,
                 "peer_median": rate, "ratio": 100 / rate} for peer, rate in (("etcd", 10), ("ZooKeeper", 50))]
        etcd, _, zookeeper, _ = page.figures(page.SECTIONS["sockets"], rows)
        self.assertRegex(etcd, r"(?s)\| etcd \|.*\| 10 \| 10.0 times better \|$")
        self.assertRegex(zookeeper, r"(?s)\| ZooKeeper \|.*\| 50 \| 2.0 times better \|$")
        self.assertEqual(page.headline(page.Headline("puts", "sockets", "puts", "per s"), "etcd", rows),
                         ["puts", "100", "10"])

    def test_a_section_lacks_its_peers_if_one_has_no_figure(self) -> None:
        rows = [{"what": f"{title}: puts", "peer": None} for title in ("blixard", "etcd", "ZooKeeper")]
        self.assertTrue(page.has_peers(page.SECTIONS["gray"], rows))
        self.assertFalse(page.has_peers(page.SECTIONS["gray"], rows[:2]))


unittest.main()
