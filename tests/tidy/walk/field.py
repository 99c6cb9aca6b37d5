#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""field.py BLIXARD: the new field works in the verbs, apply, dump, differences and the schema."""
import json
import pathlib
import sys
import unittest

import jsonschema

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "cli"))
from member import BLIXARD, WithMember

TREE = pathlib.Path(BLIXARD).parent
SCHEMA = jsonschema.Draft7Validator(json.loads((TREE / "docs/schema/apply-file.json").read_text()))


class Field(WithMember):
    def apply(self, site, *words, code=0):
        return self.json("apply", "-", *words, stdin=json.dumps(site), code=code)

    def test_the_verbs_set_it_and_dump_shows_it(self):
        self.blixard("svc", "define", "web", "--team", "shop")
        self.assertEqual(self.json("svc", "set", "web", "--team", "ops")["changes"],
                         {"team": {"from": "shop", "to": "ops"}})
        self.blixard("deploy", "define", "app", "--copies", "0", "--team", "apps")
        self.blixard("job", "define", "sum", "--suspended", "--team", "data")
        site = self.json("dump")
        self.assertEqual({name: entry.get("team") for name, entry in (site["services"] | site["jobs"]).items()
                          if name != "db"}, {"web": "ops", "app": "apps", "sum": "data"})
        SCHEMA.validate(site)
        self.assertEqual(self.apply(site)["changes"], [])
        self.blixard("svc", "set", "web", "--reset", "team")
        self.assertNotIn("team", self.json("dump")["services"]["web"])

    def test_a_file_sets_it(self):
        self.apply({"services": {"db": {"team": "a"}}})
        change, = self.apply({"services": {"db": {"team": "b"}}})["changes"]
        self.assertEqual(change["fields"], {"team": {"from": "a", "to": "b"}})

    def test_its_limit_and_its_name_are_known(self):
        for fields, cause in (({"team": "x" * 64}, "at most 63 bytes, but has 64"),
                              ({"taem": "a"}, 'did you mean "team"')):
            site = {"services": {"db": fields}}
            self.assertIn(cause, self.apply(site, "--check", code=2)["problems"][0]["message"])
            self.assertFalse(SCHEMA.is_valid(site))


unittest.main()
