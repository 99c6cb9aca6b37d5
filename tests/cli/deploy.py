#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""deploy.py BLIXARD: deployments in the files of apply and dump, and in events. No copy runs."""
import datetime
import json
import pathlib
import time
import unittest

import jsonschema
from member import WithMember

SCHEMA = json.loads((pathlib.Path(__file__).parent / "../../docs/schema/apply-file.json").read_text())
SITE = """\
services:
  db: {unit: redis-server.service}
  app:
    command: [/opt/app/v1/serve]
    copies: 3
    memory: 64MiB
    ports: {http: 8080}
    check: {http: /healthz, port: http}
    update: {parallel: 2, healthy_for: 30s, revert: no}
  web:
    unit: nginx.service
    copies: each-node
"""


class Deploying(WithMember):
    def apply(self, text, *words, code=0):
        return self.blixard("apply", "-", "--timeout", "1m", *words, stdin=text, code=code)

    def changes(self, text, *words):
        changes = json.loads(self.apply(text, "-o", "json", *words).out)["changes"]
        return [(change["action"], change["kind"], change["name"]) for change in changes]

    def status(self, name):
        return self.json("deploy", "status", name, code=None)

    def until(self, is_so):
        deadline = time.monotonic() + 60
        while not is_so():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)  # between two polls, which the deadline bounds

    def tearDown(self):
        for deployment in self.json("deploy", "ls")["deployments"]:
            self.blixard("deploy", "stop", deployment["name"])
        self.apply("{services: {}, vms: {}}", "--prune")
        self.assertEqual(self.json("deploy", "ls")["deployments"], [])

    def test_a_verb_of_the_wrong_noun_names_the_right_one(self):
        self.apply("{services: {db: {}, app: {unit: a.service, copies: 0}}, vms: {guest: {}}}")
        self.blixard("job", "define", "sum", "--suspended", "--", "/bin/true")
        self.addCleanup(self.blixard, "job", "rm", "sum")
        kinds = {"svc": ("db", "service"), "deploy": ("app", "deployment"), "job": ("sum", "job"),
                 "vm": ("guest", "VM")}
        for asked, verb in (*((noun, "status") for noun in kinds), ("job", "run"), ("deploy", "stop")):
            self.assertNotIn("; see", self.blixard(asked, verb, "none", code=4).err)
            for noun, (name, title) in kinds.items():
                # A job and a VM may have a service of their name.
                if noun != asked and (asked, noun) not in (("svc", "job"), ("svc", "vm")):
                    self.assertIn(f'{name} is a {title}; see "blixard {noun} status {name}"',
                                  self.blixard(asked, verb, name, code=4).err)
        self.assertNotIn("is a", self.blixard("job", "wait", "sum", "--run", "9", code=4).err)

    def test_the_verb_and_a_file_define_the_same_copies_of_a_workload(self):
        self.blixard("deploy", "define", "index", "--copies", "3", "--manager", "driver:tenants", "--after", "acme",
                     "--without-quorum", "stay", "--ports", "api=81", "--check", "tcp=api", "--", "v1")
        self.assertEqual(self.changes("services: {index: {manager: 'driver:tenants', command: [v1], copies: 3, "
                                      "after: [acme], without_quorum: stay, ports: {api: 81}, check: {tcp: api}}}"), [])

    def test_the_verb_a_file_and_dump_agree_on_the_headers_of_a_check(self):
        self.blixard("deploy", "define", "shop", "--copies", "0", "--ports", "http=80",
                     "--check", "http=/,loopback,headers=[Host: shop.example, X-Try: 007]", "--", "/v1")
        site = {"services": {"shop": {"command": ["/v1"], "copies": 0, "ports": {"http": 80}, "check": {
            "http": "/", "loopback": True, "headers": {"Host": "shop.example", "X-Try": "007"}}}}}
        jsonschema.validate(site, SCHEMA)
        self.assertEqual(self.changes(json.dumps(site)), [])
        dumped = self.blixard("dump").out
        self.assertIn("shop.example", dumped)
        self.assertEqual(self.changes(dumped), [])
        self.apply(json.dumps({"vms": {"guest": {key: site["services"]["shop"][key] for key in ("ports", "check")}}}))
        self.assertEqual(self.json("vm", "show", "guest")["check"], site["services"]["shop"]["check"])

        site["services"]["shop"]["check"]["headers"]["Host"] = "a\r\nB: c"
        self.assertIn("one line", self.apply(json.dumps(site), code=2).err)
        self.assertRaises(jsonschema.ValidationError, jsonschema.validate, site, SCHEMA)

    def test_a_file_is_warned_of_a_port_that_two_cannot_both_have(self):
        def check(one, two, code):
            services = {"one": {"ports": {"a": 80}, **one}, "two": {"ports": {"b": 80}, **two}}
            return self.apply(json.dumps({"services": services}), "--check", "--strict", code=code).err

        def on(*nodes):
            return {"constraints": [{"kind": "node", "values": nodes}]}

        self.assertIn("two declares port 80 too", check(on("n1"), on("n1"), 2))
        self.assertIn("3 instances need it on 2 nodes", check(on("n1"), on("n1", "n2") | {"copies": 2}, 2))
        self.assertIn("two declares port 80 too", check(on("n1"), {"copies": "each-node"}, 2))
        self.assertIn("of its colocation", check({"colocation": "c"}, {"colocation": "c"}, 2))
        check(on("n1"), on("n1", "n2"), 0)
        check(on("n1"), on("n1") | {"address": "10.0.0.50/24"}, 0)
        check(on("n1"), on("n1") | {"wanted": "stopped"}, 0)

    def test_a_job_is_refused_a_migration_before_it_begins(self):
        self.blixard("job", "define", "sum", "--calendar", "2199-01-01", "--", "/bin/true")
        self.addCleanup(self.blixard, "job", "rm", "sum")
        self.assertIn("stays on its node", self.blixard("svc", "migrate", "sum", "--to", "n2", code=5).err)

    def test_an_empty_calendar_is_refused(self):
        self.assertIn("--calendar: must not be empty",
                      self.blixard("job", "define", "sum", "--calendar", "", "--", "/bin/true", code=2).err)
        self.blixard("job", "status", "sum", code=4)

    def test_the_verbs_of_a_service_point_to_those_of_a_deployment(self):
        self.apply(SITE)
        for words in ("status app", "stop app", "logs app", "set app --memory 1G", "maintenance app on"):
            self.assertIn('"blixard deploy status app"', self.blixard("svc", *words.split(), code=4).err)
        self.assertNotIn("deploy", self.blixard("svc", "status", "ap", code=4).err)

    def test_logs_takes_a_duration_or_a_time(self):
        self.apply(SITE)
        now = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=-5))).replace(microsecond=1000)
        for since in ("10m", "49d", "00:00", now.isoformat(), f"{now.astimezone():%F %R}", f"{now.astimezone():%F}"):
            self.assertIn("app: it is on no node", self.blixard("logs", "app", "--since", since, code=4).err)
        for since, why in (("soon", "must be a duration"), ("10", "must be a duration"), ("50d", "at most 49 days"),
                           (f"{now:%FT%T}-06:00", "in the future"), ("12:30x", "must be a duration")):
            for verb in ("logs", "svc logs", "vm logs", "job logs"):
                self.assertIn(why, self.blixard(*verb.split(), "app", "--since", since, code=2).err)
        self.blixard(*"logs app --since 1h --lines 3".split(), code=2)

    def test_logs_of_a_service_name_a_former_node_that_does_not_answer(self):
        self.blixard("kv", "put", "/:services/old", json.dumps({"state": "Stopped", "moved_from": "gone"}))
        self.assertIn("earlier lines may be missing", self.blixard("logs", "old").err)

    def test_a_service_with_the_name_of_the_address_is_named(self):
        self.blixard(*"svc define lb.address".split())
        self.blixard(*"deploy define lb --copies 1 --address 10.0.0.50".split())
        cause = "is nowhere: a service has the name lb.address: remove it"
        self.assertIn(cause, self.blixard("deploy", "status", "lb", code=1).out)
        self.assertIn(cause, self.blixard("doctor", code=None).out)
        self.blixard(*"svc rm lb.address".split())
        self.until(lambda: "no copy is ready" in self.status("lb")["address"]["cause"])
        self.assertNotIn(cause, self.blixard("doctor", code=None).out)

    def test_a_member_without_services_is_named_as_that(self):
        said = "the member first runs no services"
        self.assertIn(said, self.apply("services: {db: {on: first}}").err)
        self.assertIn(said, self.blixard(*"svc set db --not-on first".split()).err)
        self.blixard(*"svc set db --on first".split())
        self.assertIn("it must run on first, which runs no services", self.blixard("doctor", code=None).out)
        for words in ("svc start db --node {}", "start db --node {}", "node drain {}"):
            self.assertIn(said, self.blixard(*words.format("first").split(), code=4).err)
            self.assertNotIn("runs no services", self.blixard(*words.format("n9").split(), code=4).err)

    def test_a_minimum_above_the_copies_is_valid(self):
        self.blixard(*"deploy define app --copies 3 --min-healthy 3".split())
        self.blixard("deploy", "set", "app", "--copies", "2")
        self.blixard("deploy", "set", "app", "--memory", "1G")
        self.assertEqual(self.changes(self.blixard("dump").out), [])

    def test_reset_gives_a_field_of_update_its_default(self):
        self.blixard(*"deploy define app --copies 3 --min-healthy 3 --canaries 1 --parallel 2".split())
        self.assertIn("also gets a value",
                      self.blixard(*"deploy set app --reset canaries --canaries 2".split(), code=2).err)
        self.blixard(*"deploy set app --reset min-healthy,canaries".split())
        self.assertEqual(self.status("app")["definition"]["update"], {"parallel": 2})
        self.assertIn("--reset", self.blixard(*"svc set db --reset canaries".split(), code=2).err)

    def test_a_wait_names_the_verb_that_ends_a_pause(self):
        self.blixard(*"deploy define app --copies 0".split())
        self.blixard(*"deploy pause app".split())
        self.blixard(*"deploy scale app 1".split())
        self.assertIn('"blixard deploy resume app"', self.blixard(*"deploy wait app --timeout 2s".split(), code=6).err)

    def test_a_promotion_without_a_canary_is_noted(self):
        self.blixard(*"deploy define app --copies 1 --canaries 1".split())
        self.assertIn("version 1 is promoted without a canary", self.blixard("deploy", "promote", "app").err)

    def test_refusals_name_the_object_and_not_its_path(self):
        self.apply(SITE)
        for words, code, text in (
                ("svc define twin --unit redis-server.service", 5, "service twin: its unit belongs to service db"),
                ("svc set db --after db", 2, 'service db: "after" has a cycle'),
                ("deploy define db --copies 1", 5, "deployment db: a service has this name"),
                ("secret rm absent", 4, "there is no secret absent"),
                ("vm status absent", 4, "there is no VM absent"),
                ("vm rm absent", 4, "there is no VM absent")):
            refusal = self.blixard(*words.split(), code=code).err
            self.assertIn(text, refusal)
            self.assertNotRegex(refusal, "/:|transaction")
        self.assertIn("service twin: its unit",
                      self.apply("services: {twin: {unit: redis-server.service}}", code=5).err)

    def test_a_dry_run_names_a_secret_that_cannot_be_a_variable(self):
        site = "services: {x: {wanted: running, command: [/bin/true], secrets: {KEY: k}, secret_env: %s}}"
        self.blixard("secret", "keygen", self.dir / "key")
        self.blixard("secret", "use-key", self.dir / "key")
        self.addCleanup(self.blixard, "kv", "rm", "/:secret-key")
        self.addCleanup(self.blixard, "secret", "rm", "k")
        for value, variables, is_named in ((b"\xff", "[KEY]", True), (b"a\0b", "[KEY]", True),
                                           (b"\xff", "[]", False), ("\u00e4".encode(), "[KEY]", False)):
            (self.dir / "value").write_bytes(value)
            self.blixard("secret", "put", f"k={self.dir}/value")
            said = self.apply(site % variables, "--dry-run").err
            self.assertEqual("the secret k cannot be the variable KEY" in said, is_named, said)

    def test_refusals_name_the_object_once(self):
        self.apply(SITE)
        self.blixard("job", "define", "sum", "--calendar", "2199-01-01", "--", "/bin/true")
        self.addCleanup(self.blixard, "job", "rm", "sum")
        for words, code, text in (
                ("deploy rm app", 5, "deploy rm app: conflict: it can only be removed while it is stopped; run"),
                ("svc rm sum", 7, 'svc rm sum: permission denied: it belongs to a job: use "blixard job rm sum"'),
                ("secret put a b", 2, '"a" is not NAME=FILE'),
                ("secret put a=/absent", 4, "read /absent: No such file"),
                ("secret put a=/dev/null a=/dev/null", 2, "the secret a is given twice"),
                ("secret put db", 2, "secret put: invalid argument: secret db: the value must have"),
                ("svc set db --after db", 2, "svc set: invalid argument: service db: ")):
            self.assertIn(text, self.blixard(*words.split(), code=code).err)
        for text, noun in (("services: {x: {copies: 1, command: [serve]}}", "service"),
                           ("services: {x: {copies: 1, manager: 'driver:d', env: {A: b}}}", "workload"),
                           ("vms: {x: {copies: 1, check: {tcp: api}}}", "VM")):
            self.assertIn(f"error: {noun} x: ", self.apply(text, "--check", code=2).err)

    def test_the_list_of_nodes_shows_a_maintenance(self):
        self.blixard("kv", "put", "/:nodes/n1", '{"maintenance": true}')
        self.addCleanup(self.blixard, "kv", "rm", "/:nodes/n1")
        self.assertRegex(self.blixard("node", "ls", "--consistent").out, r"(?m)^n1 .* in maintenance$")

    def test_the_list_of_services_shows_a_maintenance(self):
        self.blixard("svc", "define", "db")
        self.assertNotIn("NOTE", self.blixard("svc", "ls", "--consistent").out)
        self.blixard("svc", "maintenance", "db", "on", "--timeout", "1m")
        self.assertRegex(self.blixard("svc", "ls", "--consistent").out, r"(?m)^db .* in maintenance$")

    def test_why_finds_a_deployment_by_its_name(self):
        self.apply(SITE)
        self.assertEqual({change["path"] for change in self.json("why", "app")["changes"]}, {"/:deployments/app"})
        self.blixard("deploy", "set", "app", "--env", "A=1")
        self.assertRegex(self.blixard("why", "app").out, r'env .*-> .*"A":"1".*version 1 -> 2')

    def test_a_vm_with_copies_is_a_deployment_of_its_own_section(self):
        text = "vms: {guest: {copies: 2, memory: 1GiB, networks: [{mac_pool: m}], disks: [{path: var.img}]}}"
        self.assertEqual(self.changes(text), [("add", "deployment", "guest")])
        self.blixard("vm", "define", "guest", "--copies", "2", "--memory", "1G", "--interface", "mac-pool=m",
                     "--disk", "var.img")
        self.assertEqual(self.status("guest")["version"], 1)
        self.blixard("deploy", "set", "guest", "--memory", "2G", "--parallel", "2", "--not-on", "a")
        dump = self.json("dump")
        jsonschema.validate(dump, SCHEMA)
        self.assertEqual((dump["vms"]["guest"]["memory"], dump["services"]), ("2GiB", {}))
        self.assertEqual(self.changes(json.dumps(dump), "--prune") + self.changes("services: {}", "--prune"), [])
        self.assertIn("of a VM", self.blixard("deploy", "set", "guest", "--unit", "a.service", code=2).err)
        self.assertIn("a deployment has this name", self.blixard("vm", "define", "guest", code=5).err)

    def test_copies_of_a_vm_share_nothing(self):
        for fields, what in (("disks: [{path: a.img, shared: true}]", "a disk"), ("disks: [{path: /a.img}]", "a disk"),
                             ("disks: [{path: ../a/a.img}]", "a disk"), ("networks: [{}]", "a MAC"),
                             ("networks: [{mac_pool: m, mac: '02:00:00:00:00:01'}]", "a MAC"),
                             ("networks: [{mac_pool: m, address: 10.0.0.5/24}]", "an address"),
                             ("vsock_cid: 7", "a CID")):
            refusal = self.apply(f"vms: {{g: {{copies: 2, {fields}}}}}", code=2).err
            self.assertIn("copies must not share " + what, refusal)

    def test_a_service_with_copies_is_a_deployment(self):
        self.assertEqual(self.changes(SITE), [("add", "service", "db"), ("add", "deployment", "app"),
                                              ("add", "deployment", "web")])
        self.assertEqual(self.changes(SITE, "--prune"), [])
        self.assertEqual(self.changes(SITE.replace("copies: 3", "copies: 4")), [("change", "deployment", "app")])
        self.assertEqual(self.status("app")["version"], 1)
        self.apply(SITE.replace("v1", "v2"))
        status = self.status("app")
        self.assertEqual((status["version"], status["definition"]["copies"], status["definition"]["update"]),
                         (2, 3, {"parallel": 2, "healthy_for": 30000, "revert": False}))

    def test_a_dump_applies_to_no_change(self):
        self.apply(SITE)
        self.blixard("deploy", "restart", "app")
        dumped = self.json("dump")
        jsonschema.validate(dumped, SCHEMA)
        self.assertEqual(dumped["services"]["app"]["update"], {"parallel": 2, "healthy_for": "30s", "revert": False})
        self.assertEqual(self.changes(json.dumps(dumped), "--prune"), [])
        self.assertEqual(self.changes(self.blixard("dump").out, "--prune"), [])

    def test_the_doctor_and_the_metrics_show_missing_copies(self):
        self.apply(SITE)
        self.until(lambda: "blixard_deployment_copies_missing 3\n" in self.blixard("metrics").out)
        self.until(lambda: self.status("app")["waits_for"] == "Capacity")
        self.assertIn("the deployment app waits: No suitable nodes", self.blixard("doctor", code=None).out)

    def test_errors_have_their_lines(self):
        for fields, line, text in (("copies: [1]", 3, "must be a single value"),
                                   ("copies: many", 3, 'or "each-node"'),
                                   ("update: {parallel: 2}", 2, '"copies" must be a number'),
                                   ("copies: 1\n    update: 2", 4, "must be a mapping such as"),
                                   ("copies: 1\n    update: {healthy_fro: 1s}", 4, 'did you mean "healthy_for"'),
                                   ("copies: 1\n    memroy: 1G", 4, 'did you mean "memory"'),
                                   ("replicas: 3", 3, 'did you mean "copies"')):
            said = self.apply(f"services:\n  app:\n    {fields}\n", "--check", code=2).err
            self.assertIn(f":{line}: error: ", said)
            self.assertIn(text, said)

    def test_a_running_deployment_is_not_pruned_and_keeps_its_name(self):
        self.apply(SITE)
        self.assertIn("deploy stop --wait app", self.apply("services: {}", "--prune", code=5).err)
        self.assertIn("a deployment has this name", self.apply("services: {app: {}}", code=5).err)
        self.assertIn("a service has this name", self.apply("services: {db: {copies: 1}}", code=5).err)
        self.assertIn(("remove", "service", "db"), self.changes(SITE.replace("db: {", "db: {copies: 1, "), "--prune"))

    def test_events_show_the_version(self):
        self.blixard("deploy", "define", "app", "--copies", "0")
        first = self.json("kv", "put", "/mark", "1")["revision"]
        self.blixard("deploy", "set", "app", "--memory", "1G")
        event = self.json("events", "--from", str(first), "--count", "1")
        self.assertEqual((event["record"], event["name"], event["changes"]),
                         ("deployment", "app", {"version": {"from": 1, "to": 2}}))


unittest.main()
