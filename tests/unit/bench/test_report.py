#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The table, the lines of JSON and the curves of the bench. usage: test_report.py BENCH"""
import json
import os
import sys
import tempfile
import unittest
import xml.dom.minidom

sys.dont_write_bytecode = True
sys.path.insert(0, sys.argv.pop())

from report import Report  # noqa: E402


class ReportTest(unittest.TestCase):
    def setUp(self):
        self.report = Report()

    def add(self, own, peer, x=1):
        self.report.add("s", f"puts, {x}", "per s", own, ("etcd", peer), ("Puts by x", "x", x))

    def written(self):
        with tempfile.TemporaryDirectory() as folder:
            names = self.report.write(folder)
            texts = {}
            for name in names:
                with open(os.path.join(folder, name), encoding="utf-8") as file:
                    texts[name] = file.read()
            return texts

    def test_the_ratio_is_the_median_of_the_rounds(self):
        for own, peer in ((100, 10), (10, 5), (300, 100)):  # 10, 2, 3
            self.add(own, peer)

        row = json.loads(self.written()["figures.jsonl"])

        self.assertEqual(row["ratio"], 3)
        self.assertEqual(row["median"], 100)
        self.assertEqual(row["peer_median"], 10)
        self.assertEqual(row["rounds"], [100, 10, 300])

    def test_the_table_has_a_line_for_each_row_below_its_section(self):
        self.add(12345, 10)
        self.report.add("t", "memory", "MB", 1.234)

        lines = list(self.report.table())

        self.assertEqual(lines[1], "-- s")
        self.assertIn("12,345", lines[2])
        self.assertIn("of etcd: 10.0", lines[2])
        self.assertEqual(lines[3], "-- t")
        self.assertIn("1.23", lines[4])

    def test_a_curve_is_a_picture_with_a_line_for_each_store(self):
        for x in (0, 64, 512):  # 0 has no logarithm
            self.add(1000 + x, 10 + x, x)

        picture = xml.dom.minidom.parseString(self.written()["puts-by-x.svg"])

        self.assertEqual(len(picture.getElementsByTagName("polyline")), 2)
        self.assertEqual(len(picture.getElementsByTagName("circle")), 6)

    def test_each_peer_has_a_row_and_a_line_of_its_own(self):
        for x in (1, 64):
            self.add(100, 10, x)
            self.report.add("s", f"puts, {x}", "per s", 100, ("ZooKeeper", 50), ("Puts by x", "x", x))

        texts = self.written()

        rows = [json.loads(line) for line in texts["figures.jsonl"].splitlines()]
        self.assertEqual([(row["peer"], row["ratio"]) for row in rows], [("etcd", 10), ("ZooKeeper", 2)] * 2)
        picture = xml.dom.minidom.parseString(texts["puts-by-x.svg"])
        self.assertEqual(len(picture.getElementsByTagName("circle")), 6)

    def test_bars_are_a_picture_with_the_longest_first(self):
        for name, length in (("short", 2), ("long", 8)):
            self.report.add("s", f"the {name} one", "ms", length, bar=("All of them", name))

        picture = xml.dom.minidom.parseString(self.written()["all-of-them.svg"])

        texts = [text.firstChild.data for text in picture.getElementsByTagName("text")]
        self.assertEqual(texts, ["All of them, ms", "long", "8", "short", "2"])
        widths = [float(bar.getAttribute("width"))
                  for bar in picture.getElementsByTagName("rect")[1:]]
        self.assertEqual(widths[0], 4 * widths[1])

    def test_a_single_point_is_no_curve(self):
        self.add(1, 1)

        self.assertEqual(list(self.written()), ["figures.jsonl"])


if __name__ == "__main__":
    unittest.main()
