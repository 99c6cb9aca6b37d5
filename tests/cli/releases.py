#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""releases.py BLIXARD: the releases that apply makes, their rollback, and who may see them. No host
runs anything here; tests/live/debian/releases.sh has the hosts."""
import base64
import concurrent.futures
import contextlib
import json
import pathlib
import re
import socket
import subprocess
import unittest

from member import WithMember

DOCS = pathlib.Path(__file__).parent / "../../docs"
CONF = {"conf": "/:files/conf"}


def site(version, **more):
    """The deployment has no copies and the service is stopped, so nothing waits for a host."""
    return {"files": {"conf": {"content": f"conf {version}\n"}},
            "services": {"app": {"copies": 0, "command": [f"/opt/{version}/app"], "files": CONF},
                         "single": {"wanted": "stopped", "command": [f"/opt/{version}/single"]}, **more},
            "jobs": {"migrate": {"command": [f"/opt/{version}/migrate"]}}}


class Releasing(WithMember):
    def setUp(self):
        self.apply({"services": {}, "jobs": {}, "vms": {}, "files": {}}, "--prune", "--stop")
        self.blixard("kv", "rm", "-r", "/:releases", code=None)

    def apply(self, document, *words):
        return self.json("apply", "-", "--timeout", "1m", *words, stdin=json.dumps(document))

    def rollback(self, *words):
        return self.json("release", "rollback", "--timeout", "1m", *words)

    def refused(self, *words, code):
        return self.blixard("release", "rollback", *words, code=code).err

    def numbers(self, *words):
        return [one["number"] for one in self.json("release", "ls", *words)["releases"]]

    def assert_is(self, document):
        self.assertEqual(self.apply(document, "--dry-run", "--prune")["changes"], [])

    def keys(self, *words):
        out = self.blixard("kv", "export", "/:releases", *words).out
        return [json.loads(line)["path"] for line in out.splitlines() if '"path"' in line]


class History(Releasing):
    def test_only_a_change_makes_a_release_and_it_says_who_has_changed_what(self):
        self.assertEqual(self.apply(site("v1"), "--label", "abc123")["release"], 1)
        self.assertNotIn("release", self.apply(site("v1"), "--label", "again"))
        self.assertNotIn("release", self.apply(site("v2"), "--dry-run"))
        second = self.apply(site("v2", cache={"wanted": "stopped"}))
        self.assertEqual((second["release"], second["transactions"]), (2, 1))
        self.assertEqual(self.json("kv", "get", "/:releases/count")["revision"], second["revision"])
        first, second = self.json("release", "ls")["releases"]
        self.assertEqual((first["label"], second["label"]), ("abc123", ""))
        self.assertRegex(first["author"] + " " + first["created_at"], r"^\S+@\S+ 20\d\d-.*Z$")
        self.assertEqual([(one["action"], one["name"], one["fields"]) for one in second["changes"]],
                         [("change", "conf", ["content"]), ("add", "cache", []), ("change", "single", ["command"]),
                          ("change", "app", ["command"]), ("change", "migrate", ["command"])])
        self.assertRegex(self.blixard("release", "ls").out, r"\n1 +abc123 .* \+conf, \+single, \+app, \+migrate\n")

    def test_the_status_and_the_history_show_the_release_that_runs(self):
        self.apply(site("v1"), "--label", "one")
        self.apply(site("v2"), "--label", "two")
        for name in ((), ("app",), ("single",), ("migrate",)):
            self.assertRegex(self.blixard("status", *name, code=None).out, r"release +2 two, by \S+ at 20")
        self.assertRegex(self.blixard("deploy", "history", "app").out, r"\n1 .* 1 one\n(.*\n)*\d .* 2 two\n")
        self.blixard("deploy", "rollback", "app", "--to", "1")
        self.assertEqual(self.json("status", "app", code=None)["release"]["label"], "one")
        self.blixard("deploy", "set", "app", "--", "/opt/by-hand")
        self.assertNotIn("release", self.json("status", "app", code=None))

    def test_a_deployment_that_is_defined_anew_by_hand_has_no_release(self):
        self.apply(site("v1"))
        self.blixard("deploy", "rm", "app")
        self.blixard("deploy", "define", "app", "--copies", "0", "--", "/opt/by-hand")
        self.assertNotIn("release", self.json("status", "app", code=None))
        self.apply({"services": {"ahead": {"copies": 0}}, "files": {"large": {"content": "x" * 40000}}})
        self.assertEqual(self.json("status", "ahead", code=None)["release"]["number"], 2)

    def test_a_label_is_one_short_line(self):
        for label in ("", "a\nb", "x" * 101):
            done = self.blixard("apply", "-", "--label", label, stdin=json.dumps(site("v1")), code=2)
            self.assertIn("label", done.err)
        self.assertEqual(self.numbers(), [])

    def test_ten_are_kept_and_the_target_of_a_rollback_stays_in_reach(self):
        self.apply(site("good"))
        for i in range(7):
            self.apply(site(f"bad{i}"))
            self.rollback("--to", "1")
            self.assert_is(site("good"))
        self.assertEqual(self.numbers(), list(range(6, 16)))
        self.assertEqual({int(key.split("/")[3]) for key in self.keys() if key.count("/") > 2}, set(range(6, 16)))
        self.assertIn("no longer kept; the earliest one to return to is 5", self.refused("--to", "2", code=4))
        self.assertIn("the latest is 15", self.refused("--to", "16", code=4))

    def test_simultaneous_applies_all_succeed_and_get_a_number_each(self):
        with concurrent.futures.ThreadPoolExecutor(20) as pool:
            results = list(pool.map(lambda i: self.apply({"services": {f"s{i}": {}}}), range(20)))
        self.assertEqual(sorted(one["release"] for one in results), list(range(1, 21)))
        for one in self.json("release", "ls")["releases"]:
            self.assertEqual([results[int(change["name"][1:])]["release"] for change in one["changes"]],
                             [one["number"]])

    def test_a_refused_apply_leaves_no_release_even_if_that_was_written_ahead(self):
        self.apply({"services": {"first": {"unit": "taken.service"}}})
        kept = self.keys()
        for size in 1, 40000:
            document = {"files": {"conf": {"content": "x" * size}}, "services": {"second": {"unit": "taken.service"}}}
            self.blixard("apply", "-", stdin=json.dumps(document), code=5)
        self.assertEqual(self.keys(), kept)


class Rollback(Releasing):
    def test_it_prints_its_plan_and_returns_each_kind_of_entry(self):
        self.apply(site("v1", old={"wanted": "stopped", "cpu": 7}), "--label", "good")
        self.apply(site("v2", new={"wanted": "stopped"}), "--prune")
        plan = self.rollback("--dry-run")
        self.assertEqual(plan["rollback"], {"to": 1, "label": "good", "undone": [2]})
        self.assert_is(site("v2", new={"wanted": "stopped"}))
        out = self.blixard("release", "rollback", "--plan", plan["plan"]).out
        self.assertRegex(out, r"^rollback to release 1 \(good\), which undoes 2\n~ file conf\n(.*\n)*"
                              r"applied 6 changes as release 3 at revision \d+\n$")
        self.assertEqual(out.count("- service new"), 1)
        self.assert_is(site("v1", old={"wanted": "stopped", "cpu": 7}))
        self.assertRegex(self.blixard("release", "ls").out, r"\n3 \(as 1\) +good ")

    def test_it_starts_no_job_and_drops_the_run_that_waits(self):
        self.apply(site("v1"))
        self.apply(site("v2"))
        last = max(run["number"] for run in self.json("job", "status", "migrate")["runs"])
        self.rollback("--wait")
        self.blixard("job", "wait", "migrate", "--timeout", "1m", code=1)
        runs = self.json("job", "status", "migrate")["runs"]
        self.assertEqual((max(run["number"] for run in runs), {run["state"] for run in runs}), (last, {"Replaced"}))
        self.apply(site("v2"))
        self.assertEqual(self.json("job", "status", "migrate")["runs"][-1]["number"], last + 1)

    def edit(self, path, change):
        """Writes what the hosts and the leader would."""
        record = json.loads(self.blixard("kv", "get", path).out)
        change(record)
        self.blixard("kv", "put", path, json.dumps(record))

    def renamed(self, number):
        after = {"command": ["/opt/app"], "after": [f"mig{number}"]}
        return {"services": {f"web{number}": {"copies": 0, **after}, f"worker{number}": {"wanted": "stopped", **after}},
                "jobs": {f"mig{number}": {"command": ["/opt/migrate"], "suspended": True}}}

    def test_a_pruned_entry_returns_with_what_has_let_it_start(self):
        success = {"number": 1, "state": "Succeeded", "cause": "Definition", "node": "n7"}
        self.apply(self.renamed(1))
        self.edit("/:jobs/mig1", lambda job: job.update(runs=[success], last_run=1))
        for path in "/:deployments/web1", "/:services/worker1":
            self.edit(path, lambda record: record.update(clearances=["0123abcd"]))
        self.apply(self.renamed(2), "--prune", "--stop")
        self.rollback()
        status = self.json("job", "status", "mig1")
        self.assertEqual([(run["state"], run["node"]) for run in status["runs"]], [("Succeeded", "n7")])
        self.assertEqual(status["definition_run"], 1)
        for path in "/:deployments/web1", "/:services/worker1":
            self.assertIn("0123abcd", json.loads(self.blixard("kv", "get", path).out)["clearances"])
        self.assert_is(self.renamed(1))

        # A job that has never succeeded gets no success, and neither does another definition.
        self.rollback("--to", "2")
        self.assertEqual(self.json("job", "status", "mig2")["runs"], [])
        self.rollback("--to", "1")
        self.assertEqual(self.json("job", "status", "mig1")["definition_run"], 1)
        other = self.renamed(1)
        other["jobs"]["mig1"]["command"] = ["/opt/other"]
        target = self.apply(other)["release"]
        self.apply(self.renamed(2), "--prune", "--stop")
        self.rollback("--to", str(target))
        self.assertEqual(self.json("job", "status", "mig1")["runs"], [])

    def test_a_second_one_needs_its_target(self):
        self.assertIn("no release is kept", self.refused(code=4))
        self.apply(site("v1"))
        self.assertIn("no earlier release", self.refused(code=4))
        self.apply(site("v2"))
        self.rollback()
        self.assertIn("release 3 is a rollback to release 1 already", self.refused(code=2))
        self.assertEqual(self.rollback("--to", "1")["changes"], [])
        self.rollback("--to", "2")
        self.assert_is(site("v2"))

    def test_it_skips_a_release_that_only_repeats_the_bad_one(self):
        self.apply(site("v1"))
        self.apply(site("bad"))
        self.blixard("deploy", "rollback", "app", "--to", "1")
        self.assertEqual(self.apply(site("bad"))["release"], 3)
        self.assertEqual(self.rollback()["rollback"]["undone"], [2, 3])
        self.assert_is(site("v1"))

    def test_it_skips_a_release_that_a_deployment_has_left_and_names_the_original_one(self):
        self.apply(site("v1"))
        for first in 2, 5:
            self.apply(site("bad"))
            self.blixard("deploy", "rollback", "app", "--to", "1")
            self.apply(site("worse"))
            self.assertEqual(self.rollback()["rollback"], {"to": 1, "label": "", "undone": [first, first + 1]})
            self.assert_is(site("v1"))

    def test_it_skips_a_release_whose_service_is_down_and_the_list_marks_that(self):
        def worker(version, wanted):
            self.apply({"services": {"worker": {"wanted": wanted, "command": [f"/opt/{version}"]}}})
        worker("good", "stopped")
        worker("bad", "running")
        self.blixard("apply", "-", "--wait", "--timeout", "1m",
                     stdin='{"services": {"worker": {"command": ["/opt/bad"]}}}',
                     code=1)  # it ends when the leader has found no node
        worker("worse", "running")
        self.assertEqual(self.rollback("--dry-run")["rollback"]["undone"], [2, 3])
        self.assertEqual([one["failed"] for one in self.json("release", "ls")["releases"]], [False, True, False])
        self.assertIn("\n2 (failed) ", self.blixard("release", "ls").out)

    def test_the_list_marks_the_latest_release_once_it_has_failed(self):
        def failed():
            return [one["failed"] for one in self.json("release", "ls")["releases"]]
        self.apply(site("v1"))
        self.apply(site("bad"))
        self.assertEqual(failed(), [False, False])
        self.blixard("deploy", "rollback", "app", "--to", "1")
        self.assertEqual(failed(), [False, True])
        self.assertIn("\n2 (failed) ", self.blixard("release", "ls").out)
        self.rollback()
        self.assertEqual(failed(), [False, True, False])
        self.apply({"jobs": {"check": {"suspended": True}}})
        self.edit("/:jobs/check", lambda job: job.update(runs=[{"number": 1, "state": "Failed"}], last_run=1))
        self.assertEqual(failed(), [False, True, False, True])

    def test_it_skips_a_release_whose_apply_has_died_before_its_plan(self):
        def large(version):
            return {"files": {"conf": {"content": version * 40000}}}
        first = self.apply(large("1"))["revision"]
        second = self.apply(large("2"))["revision"]
        self.assertEqual([one["incomplete"] for one in self.json("release", "ls")["releases"]], [False, False])

        # The store gets back what it had just before the plan.
        path = "/:releases/change/2/:files/conf"
        ahead = self.json("watch", path, "--from", str(first), "--count", "1")
        self.assertLess(ahead["revision"], second)
        self.blixard("kv", "put", path, ahead["value"])
        self.blixard("kv", "put", "/:files/conf", "1" * 40000)
        self.assertRegex(self.blixard("release", "ls").out, r"\n1  .*\n2 \(incomplete\) ")
        self.apply(large("3"))
        self.assertEqual(self.rollback()["rollback"]["undone"], [2, 3])
        self.assert_is(large("1"))

    def test_it_undoes_no_release_of_others_to_get_past_a_failed_one(self):
        self.apply(site("v1"))
        self.apply(site("bad"))
        self.blixard("deploy", "rollback", "app", "--to", "1")
        self.apply({"services": {"other": {}}})
        self.apply(site("worse"))
        self.assertIn("a part of release 2, which has failed", self.refused(code=2))
        self.assertEqual(self.rollback("app")["rollback"]["undone"], [2, 4])

    def test_the_first_release_keeps_what_was_defined_before_it(self):
        self.apply(site("v1"))
        self.blixard("kv", "rm", "-r", "/:releases")
        self.apply(site("v2"))
        self.assertEqual(self.rollback()["rollback"]["to"], 0)
        self.assert_is(site("v1"))

    def test_a_change_by_hand_counts_once_the_file_has_it(self):
        self.apply({"services": {"a": {"cpu": 1}, "b": {"cpu": 1}}})
        self.blixard("svc", "set", "a", "--cpu", "2m")
        self.apply({"services": {"a": {"cpu": 2}, "b": {"cpu": 2}}})
        self.apply({"services": {"a": {"cpu": 3}, "b": {"cpu": 3}}})
        self.rollback()
        self.assert_is({"services": {"a": {"cpu": 2}, "b": {"cpu": 2}}})

    def test_what_a_release_has_stopped_or_pruned_is_to_run_again(self):
        self.blixard("deploy", "define", "pruned", "--copies", "1", "--", "/bin/true")
        self.apply({"services": {"pruned": {"copies": 1, "command": ["/bin/true"]}, "app": {"copies": 0}}})
        self.apply({"services": {"app": {"copies": 0, "wanted": "stopped"}}}, "--prune", "--stop")
        self.rollback()
        self.assertEqual([one["definition"]["wanted"] for one in self.json("deploy", "ls")["deployments"]],
                         ["Running", "Running"])

    def test_it_stops_what_the_release_has_added_after_it_has_printed_the_plan(self):
        self.apply(site("v1"))
        self.apply(site("v1", cache={"wanted": "running"}, pool={"copies": 1, "command": ["/bin/true"]}))
        out = self.blixard("release", "rollback", "--timeout", "1m").out
        self.assertRegex(out, r"- deployment pool\n(.*\n)*stopped deployment pool\napplied 2")
        self.assert_is(site("v1"))

    def test_it_works_with_sharded_services(self):
        self.blixard("shard", "add", "svc", "/:services", "--groups", "2", "--slots", "4", "--wait")
        self.addCleanup(self.blixard, "shard", "rm", "svc", "--wait")
        self.apply(site("v1"))
        self.apply(site("v2"))
        self.assertEqual(self.rollback()["release"], 3)
        self.assert_is(site("v1"))

    def test_with_a_name_it_leaves_the_releases_of_other_applications(self):
        for name, cpu in ("a", 1), ("b", 1), ("a", 2), ("b", 2):
            self.apply({"services": {name: {"cpu": cpu}, name + "-worker": {"cpu": cpu}}})
        self.assertEqual(self.rollback("a")["rollback"]["undone"], [3])
        self.assert_is({"services": {"a": {"cpu": 1}, "a-worker": {"cpu": 1}, "b": {"cpu": 2}, "b-worker": {"cpu": 2}}})
        self.assertIn("no release of c", self.refused("c", code=4))

    def test_it_leaves_data_settings_and_vms_with_a_warning(self):
        def db(path, **more):
            return {"wanted": "stopped", "command": ["/bin/db"], "data": {"path": path}, **more}
        self.apply({"services": {"moved": db("/srv/a"), "web": {"cpu": 1}}})
        self.addCleanup(self.blixard, "config", "unset", "drain.parallel")
        later = {"settings": {"drain.parallel": 3}, "vms": {"guest": {"memory": 512}}, "files": {"conf": "x\n"},
                 "services": {"moved": db("/srv/b"), "added": db("/srv/c", files=CONF), "web": {"cpu": 2}}}
        self.apply(later)
        result = self.rollback()
        self.assertEqual([one["name"] for one in result["changes"]], ["web"])
        self.assertEqual(sorted(re.findall(r"(\S+) stays as it is", str(result["problems"]))),
                         ["added", "drain.parallel", "guest", "moved"])

    def test_a_large_site_and_the_largest_file_return(self):
        def large(cpu):
            return {"files": {"blob": {"base64": base64.b64encode(bytes([255, 0, cpu, 1]) * 16384).decode()}},
                    "services": {f"s{i}": {"cpu": cpu, "wanted": "stopped"} for i in range(600)}}
        self.apply(large(1))
        self.assertGreater(self.apply(large(2))["transactions"], 1)
        self.assertEqual(len(self.rollback()["changes"]), 601)
        self.assert_is(large(1))

    def test_a_release_does_not_cost_a_change_its_single_transaction(self):
        self.assertEqual(self.apply({"services": {f"s{i}": {} for i in range(300)}}, "--atomic")["release"], 1)
        self.assertEqual(len(self.json("release", "ls")["releases"][0]["changes"]), 300)


class Teams(Releasing):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.team = ("--credentials", cls.dir / "a")
        cls.tuner = ("--credentials", cls.dir / "tuner")
        for name, words in ("a", cls.team), ("tuner", cls.tuner):
            token = cls.blixard("token", "create", "--name", name, "--role", "client").out
            cls.blixard("client", "enroll", *words, "--token", "-", stdin=token)
        rules = re.search(r"## Teams.*?```sh\n(.*?)```", (DOCS / "operate/security.md").read_text(), re.S)[1]
        subprocess.run(["sh", "-ec", rules], env=cls.env, check=True, capture_output=True)
        cls.blixard("acl", "set", "tuner", "client:tuner", "/:services/**", "read,list,write")
        cls.blixard("acl", "set", "tuner-files", "client:tuner", "/:files/**", "read,list,write")
        cls.blixard("config", "set", "acl.enabled", "1")

    @staticmethod
    def of(team, cpu):
        return {"files": {f"{team}/conf": {"content": f"{team} {cpu}"}},
                "jobs": {f"{team}-sum": {"suspended": True, "cpu": cpu}},
                "services": {f"{team}-web": {"wanted": "stopped", "cpu": cpu, "files": {"c": f"/:files/{team}/conf"}},
                             f"{team}-app": {"copies": 0, "cpu": cpu}}}

    def test_the_rules_of_the_manual_give_a_team_its_own_releases_and_no_others(self):
        self.apply(self.of("a", 1), *self.team)
        self.apply(self.of("b", 1))
        self.apply(self.of("a", 2), *self.team)
        self.apply(self.of("b", 2), "--label", "b-label")
        self.assertEqual((self.numbers(*self.team), self.numbers()), ([1, 3], [1, 2, 3, 4]))
        self.assertNotRegex(self.blixard("release", "ls", "-o", "json", *self.team).out, "b[-/]")
        self.assertEqual(self.rollback(*self.team)["rollback"]["undone"], [3])
        for document in self.of("a", 1), self.of("b", 2):
            self.assertEqual(self.apply(document, "--dry-run")["changes"], [])
        for path in "after/4/:files/b/conf", "before/4/:services/b-web", "change/4/:jobs/b-sum":
            self.blixard("kv", "get", f"/:releases/{path}")
            for verb in ("get",), ("rm",), ("put", "{}"):
                self.blixard("kv", verb[0], f"/:releases/{path}", *verb[1:], *self.team, code=7)

    def test_a_rule_that_hides_an_entry_hides_it_in_the_releases(self):
        self.apply(self.of("b", 1))
        for rule in ("all", "/**", "read,list"), ("not", "/:files/b/**", "read,list", "--deny"):
            self.blixard("acl", "set", rule[0], "client:a", *rule[1:])
            self.addCleanup(self.blixard, "acl", "rm", rule[0])
        changes = self.json("release", "ls", *self.team)["releases"][0]["changes"]
        self.assertEqual([one["name"] for one in changes], ["b-web", "b-app", "b-sum"])

    def test_a_client_can_keep_only_what_it_could_define_and_cannot_reset_the_count(self):
        self.apply(self.of("a", 1), *self.team)
        path = "/:releases/after/1/:services/a-web"
        self.blixard("kv", "put", path, '{"secrets": {"s": "a/db"}}', *self.team)
        self.assertIn("b/db", self.blixard("kv", "put", path, '{"secrets": {"s": "b/db"}}', *self.team, code=7).err)
        self.blixard("kv", "put", path, "{}", *self.tuner, code=7)
        self.blixard("kv", "put", "/:releases/after/1/:files/a/conf", "in use", *self.tuner, code=7)
        self.blixard("kv", "put", "/:releases/after/1/:secrets/a/db", "x", *self.team, code=7)
        self.blixard("kv", "put", "/:releases/count", "99", *self.team, code=7)
        self.blixard("kv", "rm", "/:releases/count", *self.team, code=7)
        self.blixard("kv", "put", "/:releases/change/999/:services/a-web", "{}", *self.team)
        self.assertEqual(self.numbers(), [1])

    def test_who_may_apply_but_not_release_is_only_warned(self):
        self.apply({"services": {"b-web": {"cpu": 1}}})
        result = self.apply({"services": {"b-web": {"cpu": 2}}}, *self.tuner)
        self.assertEqual((result["applied"], "release" in result, self.numbers()), (True, False, [1]))
        self.assertIn("make no release", str(result["problems"]))


class Cost(Releasing):
    def test_the_list_reads_the_deployments_once(self):
        self.apply(site("v1"))
        asked = bytearray()

        def pump(source, sink, seen):
            with contextlib.suppress(ConnectionError):
                while data := source.recv(1 << 20):
                    seen += data
                    sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)

        with socket.socket(socket.AF_UNIX) as relay, socket.socket(socket.AF_UNIX) as member, \
                concurrent.futures.ThreadPoolExecutor() as pool:
            relay.bind(str(self.dir / "relay"))
            relay.listen()
            relay.settimeout(60)
            member.connect(self.env["BLIXARD_SOCKET"])
            numbers = pool.submit(self.numbers, "--socket", self.dir / "relay")
            with relay.accept()[0] as client:
                back = pool.submit(pump, member, client, bytearray())
                pump(client, member, asked)
                back.result()
        self.assertEqual((numbers.result(), asked.count(b":deployments")), ([1], 1))


class NewCluster(WithMember):
    election_timeout_ms = 30000  # so the member's first tick comes long after "cluster wait"

    def test_the_first_apply_makes_a_release(self):
        self.assertEqual(self.json("apply", "-", stdin=json.dumps(site("v1"))).get("release"), 1)


unittest.main()
