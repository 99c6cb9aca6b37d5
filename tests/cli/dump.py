#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""dump.py BLIXARD: what dump prints applies to no change, and the schema of such files is in step."""
import json
import os
import pathlib
import random
import re
import unittest

import jsonschema
import yaml

from member import WithMember

SCHEMAS = pathlib.Path(__file__).parent / "../../docs/schema"
SCHEMA = json.loads((SCHEMAS / "apply-file.json").read_text())
FIELDS = {name: set(SCHEMA["definitions"][name]["properties"])
          for name in ("service", "vm", "job", "constraint", "network", "disk")}
KINDS = SCHEMA["definitions"]["constraint"]["properties"]["kind"]["enum"]
SETTINGS = set(SCHEMA["properties"]["settings"]["properties"]) - {"version"}
VALIDATOR = jsonschema.Draft7Validator(SCHEMA)
SEED = int(os.environ.get("BLX_SEED", random.getrandbits(32)))
print(f"BLX_SEED={SEED}", flush=True)

NAMES = "no on y null true 1.10 0755 1e3 0x1f 2026-01-01 1_000 30s web".split()
WORDS = NAMES + ["", " ", "~", "<<", "=", "-", "---", "--port=80", "12:30", ".inf", "a: b", "a #b", "*a", "&a", "!a",
                 "[a, b]", "{a}", "'a'", '"a"', "a\\n", " a ", "a\nb\n", "\t", "a\r\n", "\x1b[31m", "\x85", "\u2028",
                 "\ufeff", "é😀", "@a", "%a", "`a`", "|", ">", "a,b", "x" * 63]


class Maker(random.Random):
    """Makes definitions as a program writes them, each field with a chance of being there."""

    def some(self, fields):
        return {name: value for name, value in fields.items() if self.random() < 0.7}

    def amount(self, most):
        return self.choice([0, 1, 2, 30, 1000, 1536, most, self.randrange(most)]) % (most + 1)

    def constraint(self):
        return {"kind": self.choice(KINDS), "key": self.choice(NAMES), "limit": self.randint(1, 9),
                "values": self.choices(WORDS, k=self.randint(1, 8))}

    def common(self):
        return {"cpu": self.amount(2**40), "memory": self.amount(2**40), "group": self.choice(WORDS),
                "priority": self.randint(-10**6, 10**6), "stop_timeout": self.amount(86400000),
                "failures_max": self.amount(10**6), "wanted": "Stopped", "without_quorum": "failover",
                "constraints": [self.constraint() for _ in range(self.randint(0, 3))]}

    def service(self, i):
        if i % 4 == 1:
            return self.any_service(i) | {"address": self.choice([f"10.1.{i}.5/24", f"fd01::{i}"]), "shared": False,
                                          "manager": "system", "stop_timeout": self.randint(2000, 86400000)}
        if i % 4 == 0:
            kind = self.choice([{}, {"shared": True, "allow_late_writes": True}, {"drbd": f"{i}.10"},
                                {"replicated": True}])
            return self.any_service(i) | {
                "address": "", "shared": False, "manager": "system", "parts": [f"srv-{i}.mount", f"lvm@{i}.service"],
                "data": {"path": f"/srv/{i}" + self.choice(["", ",shared", "=a", " #b", ": é"]), **kind}}
        return self.any_service(i) | {"address": "", "data": {"none": True}}

    def any_service(self, i):
        return self.common() | {
            "unit": f"u@{i}.socket", "command": ["/" + self.choice(WORDS), *self.choices(WORDS, k=self.randint(0, 15))],
            "manager": self.choice(["system", "user", "user:7"]), "shared": self.random() < 0.5,
            "wanted": self.choice(["Running", "Stopped"]), "after": [f"dep{k}" for k in range(self.randint(0, 8))],
            "colocation": self.choice(["", f"set{i}"]),
            "ports": {name: self.randint(1, 65535) for name in self.sample(["no", "on", "1e3", "x-1", "http"], 3)},
            "check": self.some({"timeout": self.amount(86400000), "rise": self.amount(1000), "ready_only": True}) | {
                "command": ["/" + self.choice(WORDS), *self.choices(WORDS, k=self.randint(0, 7))]}}

    def inputs(self):
        """With the fields that they depend on."""
        plain = [word for word in WORDS if all(c in "\t\n" or (c >= " " and c != "\x7f") for c in word)]
        return {"manager": "system", "cpu": 1 + self.amount(2**39), "memory": 1 + self.amount(2**39),
                "env": {name: self.choice(plain) for name in ("NO", "on", "null", "_1")},
                "secrets": {"1e3": "no", "a.b": "app/007"}, "files": {"true": "/:files/a b"},
                "file_options": {"true": "owner=0:no,mode=0440", "1e3": self.choice(["mode=600", "owner=010"])},
                "reload": True, "reload_test": ["/bin/test", self.choice(plain)],
                "program": self.some({"url": "https://example.invalid/a?b#c"}) | {"sha256": self.choice("0e") * 64},
                "command": ["./bin/serve", self.choice(WORDS)],
                "enforce": self.sample(["cpu", "memory"], self.randint(1, 2))}

    def privileges(self):
        """With the fields that they depend on."""
        return {"manager": "system", "command": ["/bin/serve"], "groups": self.sample(["no", "null", "ssl-cert"], 2),
                "secrets": {"NO": "no", "on": "app/007"}, "secret_env": self.sample(["NO", "on"], self.randint(1, 2)),
                "state_directory": self.choice(["1e3", "true", "shop"]), "privileged_ports": True}

    def network(self, i):
        return {"address": self.choice([f"10.0.{i}.5/24", f"fd00::{i + 1}:5/64"]), "vlan": self.amount(4094),
                "mac": f"52:54:00:12:34:{i:02}", "tap": self.choice(NAMES), "address_pool": self.choice(WORDS),
                "vlan_pool": self.choice(WORDS), "mac_pool": self.choice(WORDS)}

    def disk(self):
        return {"path": self.choice(WORDS) + self.choice(NAMES), "shared": self.random() < 0.5}

    def vm(self, i):
        return self.common() | {
            "config_hash": self.choice(WORDS), "vsock_cid": 3 + i, "cid_pool": self.choice(WORDS),
            "networks": [self.some(self.network(2 * i + k)) for k in range(self.randint(0, 2))],
            "disks": [self.disk() for _ in range(self.randint(0, 2))], "home": "h1",
            "scratch": [self.choice(NAMES) for _ in range(self.randint(0, 2))],
            "without_quorum": self.choice(["failover", "stay"])} | {
                name: value for name, value in self.any_service(i).items() if name in ("ports", "check", "after")}

    def whole_vm(self, i):
        vm = self.some(self.vm(i))
        vm.pop("home", None)
        return vm if all(disk["shared"] for disk in vm.get("disks", [])) else vm | {"home": "h1"}

    def settings(self):
        durations = ("fence.margin groups.repair_after leader.stable_after autopilot.stable_after "
                     "autopilot.demote_after autopilot.remove_after health.failed_after").split()
        sizes = "quota.bytes quota.keys groups.quota_bytes groups.quota_keys snapshot.install_rate history.bytes"
        return {**{name: self.choice(["90s", "60000", "2h", "45500ms"]) for name in durations},
                **{name: str(self.randrange(2**30, 2**31)) for name in sizes.split()},
                "health.degraded_after": "6s", "host.lease": "9000\n", "drain.parallel": "010", "acl.enabled": "0",
                "groups.replicas": "1", "groups.learners": "1", "autopilot.voters": "0", "autopilot.min_voters": "2",
                "leader.prefer": "no,eu/a", "autopilot.exempt": "1.10",
                "failover.time": self.choice(["90s", "60000", "2m", "45500ms"])}


class Dump(WithMember):
    def apply(self, text, *words, code=0):
        return self.json("apply", "-", "--timeout", "1m", *words, stdin=text, code=code)

    def test_the_maker_has_every_field_that_is_not_plain(self):
        """A plain field takes the same way as "group" or "priority". deploy.py has "update", and
        apply_files.py "on"."""
        maker = Maker(SEED)
        for name, made in {"service": maker.service(0) | maker.inputs() | maker.privileges(),
                           "vm": maker.vm(0), "disk": maker.disk(),
                           "constraint": maker.constraint(), "network": maker.network(0)}.items():
            self.assertLessEqual(set(made), FIELDS[name])
            for field in FIELDS[name] - set(made) - {"update", "on"}:
                schema = SCHEMA["definitions"][name]["properties"][field]
                schema = SCHEMA["definitions"]["service"]["properties"][field] if "$ref" in schema else schema
                self.assertFalse({"array", "object"} & set(schema.get("type", [])), field)
        self.assertEqual(set(maker.settings()), SETTINGS)

    def test_a_dump_applies_to_no_change_and_holds_all_that_was_applied(self):
        maker = Maker(SEED)
        names = maker.sample(NAMES + [f"n{i}" for i in range(80)], 90)
        state = {"services": {name: maker.some(maker.service(i)) | (maker.inputs() if i % 2 else {})
                              | (maker.privileges() if i % 4 == 2 else {})
                              for i, name in enumerate(names[:50])},
                 "vms": {name: maker.whole_vm(i) for i, name in enumerate(names[50:])}}
        self.blixard("kv", "put", "/:nodes/h1", "{}")
        self.apply(json.dumps(state))
        # A plain put stores each spelling as it is, and names that no file could add.
        state["settings"] = maker.settings() | {"host_lease": "x"} | {
            f"free{i}": word for i, word in enumerate(WORDS)}
        for name, value in state["settings"].items():
            self.blixard("kv", "put", f"/:config/{name}", "-", stdin=value)
        self.blixard("kv", "put", "/:services/plain", '{"cpu": 5}')
        self.blixard("kv", "put", "/:vms/foreign", '{"state": "Running"}')
        state["services"]["plain"] = {"cpu": 5}

        text, document = self.blixard("dump").out, self.json("dump")
        spelled_out = yaml.safe_load(text)
        VALIDATOR.validate(spelled_out)
        for entry in (*spelled_out["services"].values(), *spelled_out["vms"].values()):
            if "on" in entry:
                entry["constraints"] = [{"kind": "node", "values": entry.pop("on")}, *entry.get("constraints", [])]
            options = entry.get("file_options", {})
            for sources in (entry.get("files", {}), entry.get("secrets", {})):
                for name, source in sources.items():
                    if isinstance(source, dict):
                        sources[name] = source.pop("from")
                        options[name] = ",".join(f"{key}={value}" for key, value in source.items())
                        entry["file_options"] = options
        self.assertEqual(spelled_out, document)
        VALIDATOR.validate(document)
        self.assertEqual({part: set(entries) for part, entries in document.items()},
                         {part: set(entries) for part, entries in state.items()})
        for file in (text, json.dumps(document)):
            self.assertEqual(self.apply(file, "--prune")["changes"], [])
        del state["settings"], document["settings"]
        self.assertEqual(self.apply(json.dumps(document), "--check")["changes"],
                         self.apply(json.dumps(state), "--check")["changes"])

    def test_json_has_0_for_an_assigned_port(self):
        one = {"command": ["/a", "${BLIXARD_PORT_HTTP}"], "ports": {"http": "auto"}}
        self.apply(json.dumps({"services": {"auto-file": one, "auto-copies": one | {"copies": 0}}}))
        self.blixard("svc", "define", "auto-option", "--ports", "http=auto")
        self.blixard("svc", "define", "auto-json", "--ports", '{"http": "auto"}')
        self.blixard("deploy", "define", "auto-deploy", "--copies", "0", "--ports", '{"http": "auto"}', "--", "/a")
        services, deployments = ("auto-file", "auto-option", "auto-json"), ("auto-copies", "auto-deploy")
        for name in services:
            self.addCleanup(self.blixard, "svc", "rm", name)
            self.assertEqual(json.loads(self.blixard("kv", "get", f"/:services/{name}").out)["ports"], {"http": 0})
            self.blixard("svc", "set", name, "--ports", json.dumps(self.json("svc", "show", name)["ports"]))
        for name in deployments:
            self.addCleanup(self.blixard, "deploy", "rm", name)
            self.assertNotIn('"auto"', self.blixard("kv", "get", f"/:deployments/{name}").out)
        text, document = self.blixard("dump").out, self.json("dump")
        VALIDATOR.validate(document)
        for name in services + deployments:
            self.assertEqual(document["services"][name]["ports"], {"http": 0})
            self.assertEqual(yaml.safe_load(text)["services"][name]["ports"], {"http": "auto"})
        for file in (text, json.dumps(document)):
            self.assertEqual(self.apply(file)["changes"], [])
        refusal = self.apply("services: {a: {ports: {http: 0}}}", "--check", code=2)
        self.assertIn("or auto", refusal["problems"][0]["message"])
        self.assertIn('or "auto"', self.blixard("svc", "define", "a", "--ports", "http=0", code=2).err)

    def test_what_a_file_cannot_have_is_named(self):
        self.blixard("kv", "put", "/:services/relative", '{"command": ["sh"]}')
        self.addCleanup(self.blixard, "kv", "rm", "/:services/relative")
        done = self.blixard("dump")
        document = yaml.safe_load(done.out)
        self.assertEqual((document["x-left-out"], "relative" in document["services"]), (["service relative"], False))
        self.assertEqual(self.apply(done.out)["changes"], [])
        self.assertIn("service relative is left out", done.err)

    def test_the_schema_has_the_fields_of_the_reader(self):
        jsonschema.Draft7Validator.check_schema(SCHEMA)
        odd = {"unheard-of": 1}
        for name, file in (("service", {"services": {"a": odd}}), ("vm", {"vms": {"a": odd}}),
                           ("job", {"jobs": {"a": odd}}),
                           *((item, {"vms": {"a": {item + "s": [odd]}}})
                             for item in ("constraint", "network", "disk"))):
            message = self.apply(json.dumps(file), "--check", code=2)["problems"][0]["message"]
            self.assertEqual(set(re.search("the fields are (.*)", message)[1].split(", ")), FIELDS[name])
        common = json.loads((SCHEMAS / "common.json").read_text())
        self.assertEqual(KINDS, common["definitions"]["constraint"]["properties"]["kind"]["enum"])
        numbers = {name for name in self.json("config", "ls") if "." in name}
        self.assertLessEqual(numbers, SETTINGS)
        self.assertEqual(self.apply(json.dumps({"settings": Maker(SEED).settings()}), "--check")["problems"], [])

    def test_the_schema_and_the_reader_agree(self):
        def of(section, field, *values):
            return [{section: {"a": {field: value}}} for value in values]

        good = [{}, {"$schema": "s", "x-a": [1]}, {"settings": {"quota.keys": 5, "a": None, "leader.prefer.2": ["a"]}},
                *of("jobs", "calendar", "daily", None), *of("jobs", "timeout", "1h", 0),
                *of("jobs", "history", 50, 4.0),
                *of("services", "copies", 0, 4.0, "each-node"), *of("services", "memory", 512.0),
                {"services": {"a": {"copies": 1, "update": {"healthy_for": "5s", "min_healthy": 0, "revert": "no"}}}},
                *of("services", "cpu", 500, 0.5, "500m", "2.0", "2 cores", None),
                *of("services", "memory", 512, "512M", "1.5 GiB", "2gb"),
                *of("services", "stop_timeout", 5000, "30s", "1m 30s", "1.5min", 86400000),
                *of("services", "wanted", "Running", "stopped"), *of("services", "shared", True, "yes", 0),
                *of("services", "command", "/a", ["/a", 80, True], ["/a"] * 1024),
                *of("services", "priority", -5, "5"),
                *of("services", "unit", "a@b.timer", ""), *of("services", "manager", "user:7", "driver:d"),
                *of("services", "group", "x" * 63, 1.5),
                *of("services", "constraints",
                    *([{"kind": kind, "key": "k", "values": ["v"], "limit": 1}] for kind in KINDS),
                    [{"kind": "node", "values": "a, b"}], [{"kind": "spread", "key": "zone", "limit": 1}],
                    [{"kind": "label-exists", "key": "gpu"}]),
                *of("vms", "networks", [{"mac": "02:00:5E:00:00:01", "vlan": 4094, "address": "fd00::5/64"}], [{}] * 8),
                *of("vms", "disks", [{"path": "a", "shared": True}])]
        bad = [[], {"service": {}}, {"services": []}, {"services": {"a": 1}}, {"services": {"a/b": {}}},
               {"services": {"x" * 64: {}}}, {"vms": {"a@b": {}}},
               {"settings": {"version": 4}}, {"settings": {"a": [1]}},
               *of("services", "cpu", -1, "many", "1G", [1]), *of("services", "memory", 1.5, "1.5", "1X", True),
               *of("services", "stop_timeout", "s", "1m30", 86400001), *of("services", "wanted", "Failed", True),
               *of("services", "shared", "maybe", 2), *of("services", "priority", 1000001, 1.5),
               *of("services", "command", "/a b", ["/a", None], ["/a"] * 1025, ["/" + "a" * 255], {}),
               *of("services", "unit", "a", "a b.service"), *of("services", "manager", "root"),
               *of("services", "group", "x" * 64, []), *of("services", "owner", "a"), *of("services", "home", "a"),
               *of("services", "failures_max", -1, 1000001), *of("services", "after", ["b"] * 9),
               *of("jobs", "calendar", ""), *of("jobs", "timeout", 5000), *of("jobs", "history", 0, 51),
               *of("jobs", "shared", True), *of("jobs", "copies", 1), *of("services", "copies", 1001, "all"),
               *({"services": {"a": {"copies": 1, "update": update}}}
                 for update in ({"healthy_for": 5000}, {"min_healthy": -1}, {"parallel": 0}, "parallel=2")),
               *of("services", "constraints", {"kind": "node", "values": ["a"]}, ["a"], [{"values": ["a"]}],
                   *([{"kind": kind}] for kind in KINDS), [{"kind": "x", "values": ["a"]}],
                   [{"kind": "node", "values": []}], [{"kind": "node", "values": ["a"] * 9}],
                   [{"kind": "spread", "key": "z", "limit": 0}], [{"kind": "node", "values": ["a"]}] * 33),
               *of("vms", "networks", [{"mac": "02:00"}], [{"vlan": 4095}], [{"tap": "x" * 16}], [{}] * 9,
                   [{"address": "host"}]),
               *of("vms", "disks", [{"shared": True}], ["a"]), *of("vms", "command", ["/a"])]
        for file in good + bad:
            with self.subTest(file=file):
                code = self.blixard("apply", "--check", "-", stdin=json.dumps(file), code=None).returncode
                is_good = any(file is one for one in good)
                self.assertEqual((VALIDATOR.is_valid(file), code), (is_good, 0 if is_good else 2))


unittest.main()
