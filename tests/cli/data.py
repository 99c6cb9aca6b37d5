#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The data of a service, as people type and read it. argv[1] is the command."""
import json
import shlex
import unittest

from member import WithMember

WARNING = "may move to another host without"


class Data(WithMember):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in ("n1", "n2"):
            cls.blixard("kv", "put", f"/:nodes/{name}", "{}")

    def say(self, line, code=0):
        return self.blixard(*shlex.split(line), code=code)

    def test_a_mistyped_declaration_says_what_is_right(self):
        for text, advice in (("srv/db", "/srv/db,shared"), ("/srv/db,sharde", "/srv/db,shared"),
                             ("/srv/db,drbd", "drbd=r0"), ("/srv/db,drdb=r0", "drbd"),
                             ("shared", "the path is missing"), ("none,/srv/db", "stand alone"),
                             ("/a,/b", "twice"), ("/srv/../db", '".."')):
            self.assertIn(advice, self.say(f"svc define typo --data {text}", code=2).err)
        self.say("svc define typo --data /srv/typo/,shared,allow-late-writes")
        self.assertEqual(self.json("svc", "data", "typo")["path"], "/srv/typo")

    def test_only_a_unit_that_may_lose_its_files_gets_the_warning(self):
        self.assertEqual(self.say("svc define plain").err.count(WARNING), 1)
        self.assertIn(WARNING, self.say("svc set plain --on n1,n2").err)
        self.assertEqual(self.say("svc set plain --cpu 100 -o json").err, "")
        for options in ("--on n1", "--shared", "--data none", "-- /bin/true", "--data /srv/plain"):
            self.assertNotIn(WARNING, self.say(f"svc define plain {options}").err)

    def test_a_path_that_swallows_its_kind_or_another_path_gets_a_warning(self):
        file = self.dir / "slip.json"
        for data, code in (("/srv/a shared", 2), ("/srv/a drbd=r0", 2), ("/srv/a:/data", 2), ("/srv/a /srv/b", 2),
                           ({"path": "/srv/a,shared"}, 2), ({}, 2), ("/srv/a,shared", 0), ("/srv/a, shared", 0),
                           ("/srv/my files", 0), ("/srv/a sharedness", 0), ("/srv/shared", 0), ("/srv/10:30", 0)):
            file.write_text(json.dumps({"services": {"slip": {"data": data}}}))
            self.say(f"apply {file} --check --strict", code=code)
        self.assertIn("local data", self.say("svc define slip --data '/srv/slip shared'").err)

    def test_a_directory_that_the_helper_cannot_write_gets_a_warning(self):
        self.assertIn("ReadWritePaths=/etc/db", self.say("svc define etc --data /etc/db").err)
        self.assertNotIn("warning", self.say("svc set etc --data /usr/local/db").err)
        file = self.dir / "usr.json"
        file.write_text(json.dumps({"services": {"usr": {"data": "/usr/db"}}}))
        self.assertIn("ReadWritePaths=/usr/db", self.say(f"apply {file} --dry-run --strict").err)

    def test_apply_warns_in_one_line_and_keeps_its_exit_code(self):
        file = self.dir / "site.json"
        services = {"a": {}, "b": {}, "c": {"data": "none"}, "d": {"data": "/srv/d,replicated"}}
        file.write_text(json.dumps({"services": services}))
        for options in ("--dry-run --strict", ""):
            self.assertIn(f"a, b {WARNING}", self.say(f"apply {file} {options}").err)
        self.assertNotIn(WARNING, self.say(f"apply {file}").err)

        file.write_text(json.dumps({"services": {"a": {"data": "none"}, "b": {"cpu": 100}}}))
        self.assertIn(f"warning: b {WARNING}", self.say(f"apply {file} --dry-run").err)
        file.write_text(json.dumps({"services": {"d": {"cpu": 100}}}))
        self.assertIn("lacks its data in /srv/d", self.say(f"apply {file}", code=5).err)

    def test_apply_warns_that_a_renamed_service_waits_for_its_data(self):
        self.say("svc define old --data /srv/orders,shared")
        site = json.loads(self.say("dump -o json").out)
        site["services"]["new"] = site["services"].pop("old")
        file = self.dir / "renamed.json"
        file.write_text(json.dumps(site))
        self.assertIn("blixard svc data new --accept NODE", self.say(f"apply {file} --prune --dry-run").err)
        self.say(f"apply {file} --prune --dry-run --strict", code=2)
        site["services"]["new"]["data"]["path"] = "/srv/other"
        file.write_text(json.dumps(site))
        self.assertNotIn("--accept", self.say(f"apply {file} --prune --dry-run").err)

    def test_the_copies_show_in_the_status_the_plans_and_the_doctor(self):
        self.say("svc define db --data /srv/db,drbd=r0 --parts lvm.service")
        self.say("svc data db --current n1")
        revision = self.json("svc", "data", "db")["revision"]
        self.say("svc data db --outdated n2")
        self.say(f"svc data db --current n2 --rev {revision}", code=5)
        self.say("svc data db --current n2 --expect-node n1", code=5)
        self.assertIn("may lack writes", self.say("svc data db --current n2", code=5).err)
        self.say("svc data db --current n1")
        self.say("svc data db --current n1 --outdated n2", code=2)
        for node in ("n7", "n\x1b", "n1/x"):
            self.blixard("svc", "data", "db", "--current", node, code=4)
        self.assertRegex(self.say("svc data db").out, r"current on +n1\n")
        self.assertIn("/srv/db, drbd=r0, current on n1", self.say("svc status db --consistent").out)
        self.assertIn("has no current copy of the data, which is on n1",
                      self.say("place why-not n2 --name db", code=5).out)
        self.say("node drain n1")
        self.assertIn("only n1 has the data of the service db", self.say("doctor", code=1).out)


if __name__ == "__main__":
    unittest.main()
