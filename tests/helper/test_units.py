# SPDX-License-Identifier: Apache-2.0
"""Who reaches the helper, and what root runs for microvm@.service."""
import pathlib
import unittest

DATA = pathlib.Path(__file__).resolve().parents[2] / "data"


def settings(unit):
    lines = (DATA / unit).read_text().replace("\\\n", " ").splitlines()
    return dict(line.split("=", 1) for line in lines if "=" in line and line[0] != "#")


class Sockets(unittest.TestCase):
    def test_admit_the_member_and_not_its_group(self):
        for unit in "blixard-vm.socket", "blixard-logs.socket":
            self.assertEqual([settings(unit)["SocketUser"], settings(unit)["SocketMode"]],
                             [settings("blixard.service")["User"], "0600"])


unittest.main()
