#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""apply.py BLIXARD: the files of apply, its checks, and runs of several transactions."""
import contextlib
import json
import signal
import socket
import subprocess
import threading
import unittest

from member import BLIXARD, WithMember

SITE = """\
# The web tier.
x-defaults: &defaults
  cpu: 0.5
  memory: 512MiB
settings:
  host.lease: 8s
services:
  web:
    <<: *defaults
    memory: 1.5G
    wanted: running
    stop_timeout: 1m30s
    command:
      - /usr/bin/wéb
      - |
        two
        lines
    constraints:
      - kind: label-in
        key: disk
        values: ssd, nvme
"""
SITE_JSON = """{"settings": {"host.lease": "8s"}, "services": {"web": {
  "cpu": 500, "memory": 1536, "wanted": "Running", "stop_timeout": 90000,
  "command": ["/usr/bin/wéb", "two\\nlines\\n"],
  "constraints": [{"kind": "label-in", "key": "disk", "values": ["ssd", "nvme"]}]}}}
"""


def services(count, **changed):
    return json.dumps({"services": {
        f"s{i:04}": {"command": ["/bin/sleep", f"marker{i}."], "cpu": 100} for i in range(count)} | changed})


class Applying(WithMember):
    def apply(self, text, *words, code=0):
        return self.blixard("apply", "-", "--timeout", "1m", *words, stdin=text, code=code)

    def result(self, text, *words, code=0):
        return json.loads(self.apply(text, "-o", "json", *words, code=code).out)

    def names(self):
        return sorted(self.json("svc", "ls"))

    def tearDown(self):
        self.apply("{services: {}, vms: {}, settings: {}}", "--prune")


class Files(Applying):
    def check(self, text, code=0):
        return self.result(text, "--check", "--socket", self.dir / "none", code=code)

    def fields(self, text):
        return {change["name"]: {name: field["to"] for name, field in change["fields"].items()}
                for change in self.check(text)["changes"]}

    def test_a_file_means_the_same_however_it_is_written_and_saved(self):
        expected = self.check(SITE_JSON)
        self.assertEqual((len(expected["changes"]), expected["problems"]), (2, []))
        commented = '// a\n/* b */ {"$schema": "s", # c\n' + SITE_JSON[1:].replace("]}]}}}", "],},],},},}")
        for text in (SITE, SITE_JSON, commented, "%YAML 1.2\n---\n" + SITE + "...\n"):
            for data in (text.encode(), text.encode("utf-8-sig"), text.encode("utf-16"),
                         text.encode("utf-16-be"), text.replace("\n", "\r\n").encode(),
                         text.replace("\n", "\r").encode(), text.rstrip().encode()):
                self.assertEqual(self.check(data), expected, data)

    def test_yaml_guesses_no_types(self):
        found = self.fields("""
            services:
              no: {group: on, command: [/bin/chmod, 0755, 1.10, no, 12:30, ~, 1e3, 2026-01-01]}
              1.10: {group: 007, shared: yes}
              null:
              stock: {cpu: , group: null, command: /bin/true}
            vms:
              on: {networks: [{mac: 52:54:00:12:34:56}, {mac: 02-00-5E-10-00-0A}]}
            settings: {acl.enabled: off, quota.bytes: 1GiB, leader.prefer: [no, eu/a], note: "null"}
            """)
        self.assertEqual(found["no"]["command"], "/bin/chmod 0755 1.10 no 12:30 ~ 1e3 2026-01-01".split())
        self.assertEqual((found["no"]["group"], found["1.10"]["group"], found["1.10"]["shared"]),
                         ("on", "007", True))
        self.assertEqual(found["null"]["unit"], "null.service")
        self.assertEqual(found["stock"], {"wanted": "Stopped", "unit": "stock.service", "command": ["/bin/true"]})
        self.assertEqual([one["mac"] for one in found["on"]["networks"]],
                         ["52:54:00:12:34:56", "02:00:5e:10:00:0a"])
        self.assertEqual([found[name]["value"] for name in ("acl.enabled", "quota.bytes", "leader.prefer", "note")],
                         ["0", "1073741824", "no,eu/a", "null"])

    def test_own_keys_win_over_merged_ones_and_earlier_sources_over_later_ones(self):
        found = self.fields("x-a: &a {cpu: 100, group: a}\nx-b: &b {<<: {priority: 3}, cpu: 200, group: b}\n"
                            "services: {s: {group: own, <<: [*a, *b]}}\n---\n---\nservices: {t: {}}")
        self.assertEqual([found["s"][name] for name in ("cpu", "group", "priority")], [100, "own", 3])
        self.assertIn("t", found)

    def test_an_error_has_its_line_and_its_cause(self):
        laughs = "x-0: &a0 [a, a]\n" + "".join(f"x-{i + 1}: &a{i + 1} [*a{i}, *a{i}]\n" for i in range(60))
        web = "services:\n  web:\n    "
        for text, line, cause in (
                ("services:\n\tweb: {}", 2, "has a tab"), (web + "cpu: 500\n    cpu: 600", 4, "first is on line 3"),
                (web + "cpu: 500\n      memory: 20", 4, "indentation"), (web + "cpu:500", 2, "after each colon"),
                (web + "memroy: 1", 3, 'did you mean "memory"?'), (web + "stop-timeout: 1s", 3, '"stop_timeout"?'),
                (web + "state: Running", 3, '"wanted"?'), (web + "image: x", 3, "the fields are address, "),
                (web + "wanted: yes", 3, "Running or Stopped"), (web + "memory: 1.5", 3, "unit is missing"),
                (web + "command: /bin/web --port 80", 3, "an item for each argument"),
                (web + "command:\n    - /bin/echo\n    - a: b", 5, "quote an item"),
                (web + "command: [/bin/sh, -c, ! true]", 3, 'leading "!"'),
                (web + "group: |\n      a\n", 3, "line ends"), (web + "cpu: {{ cpu }}", 3, "template"),
                (web + "group: !vault x", 3, "tag !vault"), (web + "group: *a", 3, "no anchor"),
                (web + "constraints:\n    - kind: node\n      values: [a]\n    - kind: nodes", 6, "mean node?"),
                (web + "cpu: 500\n    unit: a b", 4, "valid unit name"), (web + 'group: "\\0"', 3, "NUL"),
                ("vms:\n  a:\n    networks:\n    - vlan: 1\n    - mac: 02:00", 5, "MAC address"),
                ("x-a: &a [*a]", 1, "no anchor"), (laughs, 20, "aliases expand"),
                ("x-a: " + "[" * 100000, 1, "levels deep"), ("[" * 100000, 1, "levels deep"),
                ("services: {a: {}}\n---\nservices: {a: {}}", 3, "also at standard input:1"),
                (web + "depends_on: [db]", 3, '"after"?'), ("deployments: {}", 1, 'did you mean "services"?'),
                ("jobs: {sum: {schedule: daily}}", 1, '"calendar"?'),
                *((f"jobs:\n  sum:\n    calendar: {empty}", 3, "must not be empty") for empty in ("", '""', '" "')),
                ("jobs:\n  sum:\n    timeout: 5000", 3, "unit is missing"),
                ("jobs: {sum: {copies: 2}}", 1, "but a job does not"), (web + "image: x", 3, " copies, "),
                (web + "after: [a, b, c, d, e, f, g, h, i]", 3, "has 9 items, and may have at most 8"),
                (web + "group: " + "x" * 64, 3, "at most 63 bytes, but has 64"),
                ("settings:\n  Host.Lease: 8s", 2, "did you mean host.lease?"),
                ("settings:\n  host:\n    lease: 8s", 2, "host.lease: VALUE"),
                ('# a\njob "web" {\n}', 2, "HCL"), ("[services.web]\ncpu = 1", 1, "TOML"),
                ("apiVersion: v1\nkind: Pod", 1, "Kubernetes"), ("// a\nservices: {}", 2, "begins with #"),
                ("```yaml\nservices: {}\n```", 1, "Markdown"),
                ("\n", 1, "empty"), (b"services:\n  w\xe9b: {}", 2, "save the file as UTF-8"),
                ('{"services": {\n"a": {}\n"b": {}}}', 3, "expected a comma"),
                ('{"services": {"a": {"group": nul}}}', 1, "found nul"),
                ('{"services": {"a": null}}', 1, "only --prune removes")):
            with self.subTest(text=text[:80]):
                problem, = self.check(text, code=2)["problems"]
                self.assertEqual((problem["severity"], problem["line"]), ("error", line), problem)
                self.assertIn(cause, problem["message"])

    def test_a_doubtful_value_keeps_its_meaning_and_gets_a_warning(self):
        for field, typed, value, advice in (
                ("cpu", "2", 2, "write 2.0"), ("stop_timeout", "30", 30, "write 30s"),
                ("memory", "536870912", 536870912, "for bytes"), ("priority", "010", 10, "octal"),
                ("cpu", "500.0", 500000, "write 500m"), ("cpu", "5e2", 500000, "write 500m"),
                ("memory", "2.0", 2, "for GiB"), ("group", "“a”", "“a”", "curly quote"),
                ("command", '["/bin/web --port 80"]', ["/bin/web --port 80"], "one program")):
            found = self.check(f"services:\n  a:\n    {field}: {typed}")
            problem, = found["problems"]
            self.assertEqual((problem["severity"], problem["line"]), ("warning", 3))
            self.assertIn(advice, problem["message"])
            self.assertEqual(found["changes"][0]["fields"][field]["to"], value)

    def test_a_no_break_space_is_named_beside_the_error_that_it_causes(self):
        said = self.apply("services:\n  a:\n    cpu:\xa0500\n    memory: 1G", "--check", code=2).err
        self.assertRegex(said, r":3: warning: .*no-break space.*\n.*:4: error: ")

    def test_all_errors_are_listed_in_the_order_of_their_lines(self):
        text = ("services:\n  z: {unit: a.service}\n  y: {command: [sh]}\n  a: {cpus: 1, memory: x}\n"
                "settings: {drain.paralel: 4}")
        done = self.apply(text, "--check", code=2)
        self.assertEqual([line.split(": ")[0] for line in done.err.splitlines()],
                         [f"standard input:{line}" for line in (3, 4, 4, 5)] + ["blixard"])
        self.assertIn("drain.parallel?", self.apply(text, code=2).err)
        self.assertIn("950 more", self.apply(services(1000).replace("cpu", "cup"), code=2).err)

    def test_files_and_directories_are_one_state(self):
        site = self.dir / "site"
        for name, text in (("a.yaml", "services: {a: {}}"), ("sub/b.JSON", '{"services": {"b": {}}}'),
                           ("c.yml", "# later"), ("._a.yaml", "\0"), ("README.md", "*"), ("d.yaml", "vms:\n")):
            (site / name).parent.mkdir(exist_ok=True)
            (site / name).write_text(text)
        self.apply("{services: {a: {}, old: {}}, vms: {db: {}}}")
        self.apply("services: {c: {}}", "-f", site / "a.yaml", "-f", site / "sub", "--prune")
        self.assertEqual([name for name in self.names() if name != "db"], ["a", "b", "c"])
        self.assertEqual(self.result("services: {c: {}}", site, "--prune")["changes"], [])
        self.assertIn(f"standard input:1: error: service b: a service of this name is also at {site}/sub/b.JSON:1",
                      self.blixard("apply", site, "-", stdin="services: {b: {}}", code=2).err)
        self.assertIn("--file", self.blixard("apply", site, site / "none.yaml", "--prune", code=4).err)
        self.assertIn("c", self.names())
        (site / "empty").mkdir()
        self.assertIn("has no file", self.blixard("apply", site / "empty", code=4).err)
        (site / "empty/loop").symlink_to(".")
        self.assertIn("loop?", self.blixard("apply", site / "empty", code=2).err)

    def test_the_dry_run_and_the_check_refuse_what_the_real_run_refuses(self):
        self.apply("{services: {old: {}}, vms: {guest: {networks: [{address: 10.0.0.9/24}]}}}")
        alone, with_cluster = (["--check"], ["--dry-run"], []), (["--dry-run"], [])
        for text, code, runs in (
                ('settings: {host.lease: "8"}', 2, alone), ("settings: {drain.paralel: 4}", 2, alone),
                ("settings: {health.degraded_after: 1m}", 2, alone),
                ("{services: {a: {}}, vms: {a: {memory: 64}}}", 5, alone),
                ("services: {a: {unit: x.service}, b: {unit: x.service}}", 5, alone),
                ("services: {a: {constraints: [{kind: apart-from, key: db}]}}", 2, alone),
                ("services: {a: {constraints: [{key: disk, values: [ssd]}]}}", 2, alone),
                ("services: {a: {constraints: [{kind: max-per-node, key: g}]}}", 2, alone),
                ("vms: {a: {networks: [&n {mac: 02:00:00:00:00:01}]}, b: {networks: [*n]}}", 5, alone),
                ("services: {a: {unit: old.service}}", 5, with_cluster), ("vms: {old: {}}", 5, with_cluster),
                ("vms: {a: {networks: [{address: 10.0.0.9/24}]}}", 5, with_cluster),
                ("vms: {a: {disks: [{path: a}], home: nowhere}}", 2, with_cluster),
                ("settings: {host.lease: 100ms}", 2, with_cluster)):
            with self.subTest(text=text):
                said = {self.apply("\n" + text, *words, code=code).err.splitlines()[0] for words in runs}
                self.assertEqual(len(said), 1, said)
                self.assertIn("standard input:2: error: ", said.pop())
                self.check(text, code=code if runs is alone else 0)

    def test_the_dry_run_takes_what_the_real_run_takes_and_changes_nothing(self):
        vms = "vms: {a: {networks: [{address: 10.0.0.%d/24}]}, b: {networks: [{address: 10.0.0.%d/24}]}}\n"
        self.apply(vms % (1, 2) + "services: {old: {}}")
        text = vms % (2, 1) + ("services: {new: {unit: old.service}}\n"
                               "settings: {health.degraded_after: 1m, health.failed_after: 2m}")
        plan = self.result(text, "--prune", "--dry-run")["plan"]
        self.assertEqual(self.result(text, "--prune", "--plan", plan)["changes_applied"], 6)

    def test_the_dry_run_knows_the_quota_and_the_rights(self):
        self.blixard("config", "set", "quota.keys", str(self.json("cluster", "status")["keys"] + 20))
        for words in (["--dry-run"], []):
            self.assertIn("quota", self.apply(services(40), *words, code=7).err)
        self.apply(services(5), "--dry-run")
        self.blixard("config", "unset", "quota.keys")
        alice = ("--credentials", self.dir / "alice")
        token = self.blixard("token", "create", "--name", "alice", "--role", "client").out
        self.blixard("client", "enroll", *alice, "--token", "-", stdin=token)
        self.blixard("acl", "set", "a", "client:alice", "/:services/**", "read,list")
        self.blixard("acl", "set", "b", "client:alice", "/:config/**", "read,list")
        self.blixard("acl", "set", "c", "client:alice", "/:services/own", "write,svc")
        self.blixard("config", "set", "acl.enabled", "1")
        self.addCleanup(self.blixard, "config", "unset", "acl.enabled")
        text = "services:\n  own: {wanted: stopped, data: none}\n  other: {wanted: stopped, data: none}\n"
        for words in ([], ["--dry-run", "--strict"]):
            done = self.apply(text, *alice, *words, code=7)
            self.assertRegex(done.err, r"\Astandard input:3: error: .*other.*\nblixard")
        self.assertIn("+ service other", done.out)
        self.apply("services: {own: {}}", *alice, "--dry-run", "--strict")
        self.assertRegex(self.apply(text, *alice, "--dry-run").err,
                         r"\Astandard input:3: warning: the real run would be refused: .*other.*\n\Z")
        reviewed = self.result(text, *alice, "--dry-run")
        self.assertEqual([problem["severity"] for problem in reviewed["problems"]], ["warning"])
        self.apply(text, "--plan", reviewed["plan"])

    def test_strict_allows_the_warnings_that_a_right_file_can_get(self):
        url = f"{{url: 'https://example.org/a.tar?private_token=x', sha256: {'ab' * 32}}}"
        for fields, warning in (("user: web, ports: {http: 80}", "only root may listen on 80"),
                                ("user: web, group: shop", "this is for placement"),
                                (f"program: {url}", "sees the value of private_token")):
            site = f"services: {{a: {{command: [/bin/web], {fields}}}}}"
            self.assertIn(warning, self.apply(site, "--check", "--strict").err)
            self.apply(site.replace("command:", "cpu: 2, command:"), "--check", "--strict", code=2)

    def test_strict_makes_a_warning_fail(self):
        for mode in ("--check", "--dry-run"):
            self.apply("services: {a: {cpu: 2.0}}", mode, "--strict")
            self.assertIn("write 2.0", self.apply("services: {a: {cpu: 2}}", mode, "--strict", code=2).err)
        self.apply("services: {a: {}}", "--strict", code=2)
        self.assertEqual(self.names(), [])

    def test_a_slip_that_leaves_valid_yaml_gets_a_warning(self):
        web = "services:\n  web:\n    "
        command = web + "command:\n    - /bin/web\n    "
        for text, line, advice in (
                (command + "- --port 80", 5, "one argument"), (command + "- -p\n      - 80", 5, "indented further"),
                (web + "command: [/bin/web, --hosts=a,b]", 3, 'comma splits "--hosts=a" from "b"'),
                (web + "command: [/bin/web, --hosts=a,b,c,d]", 3, 'comma splits "--hosts=a" from "b"'),
                (web + "on:", 3, "on: the value is empty"), ("jobs:\n  purge:", 2, "purge.service runs at once"),
                (web + "cpu: 0.5\n  constraints:", 4, "indent it further"),
                ("services:\n  web.service:", 2, "web.service.service"),
                (web + "constraints:\n    - {kind: label-exists, key: disk, values: [ssd]}", 4, 'ignores "values"'),
                (web + "constraints:\n    - {kind: NotNode, key: zone, values: [a]}", 4, 'ignores "key"'),
                (web + "constraints:\n    - {kind: label-absent, key: disk=hdd}", 4, 'no label has "="')):
            with self.subTest(text=text):
                problem, = self.check(text)["problems"]
                self.assertEqual((problem["severity"], problem["line"]), ("warning", line), problem)
                self.assertIn(advice, problem["message"])
        for text in (command + '- "--port 80"\n    - --motd=a b\n    - a - b', web + "command: [/bin/web,-p,80]",
                     web + "command: [/bin/web, '-h=a,b']", "services: {memory: {}, a.service: {unit: a.service}}",
                     web + "on: null", "jobs: {purge: {}}",
                     web + "constraints: [{kind: spread, key: zone, limit: 1, values: []}]"):
            self.assertEqual(self.check(text)["problems"], [], text)

    def test_a_constraint_that_names_nothing_gets_a_warning(self):
        self.blixard("kv", "put", "/:nodes/n1", "{}")
        self.addCleanup(self.blixard, "kv", "rm", "/:nodes/n1")
        self.apply("{services: {old: {}}, vms: {guest: {}}}")
        text = ("services:\n  db:\n  web:\n    constraints:\n    - {kind: not-node, values: [n1, N1]}\n"
                "    - {kind: apart-from, values: [db, old, guest, dbb]}\n")

        def missing(*words):
            return [problem["message"].removeprefix("service web: ")
                    for problem in self.result(text, *words)["problems"] if problem["line"] == 3]

        node, service = "not-node: there is no node N1", "apart-from: there is no service or VM "
        self.assertEqual(missing("--check"), [])
        self.assertCountEqual(missing("--dry-run", "--prune"), [node, service + "old", service + "dbb"])
        self.assertCountEqual(missing(), [node, service + "dbb"])
        self.assertEqual(missing(), [])

    def test_a_dry_run_refuses_the_address_of_a_node_as_the_run_does(self):
        self.blixard("kv", "put", "/:nodes/n1", '{"address": "192.0.2.5"}')
        self.addCleanup(self.blixard, "kv", "rm", "/:nodes/n1")
        for copies in ("", ", copies: 2"):
            text = "services: {web: {address: 192.0.2.5/24, command: [/bin/web]%s}}" % copies
            for words in (["--dry-run"], []):
                self.assertIn("belongs to node n1", self.apply(text, *words, code=5).err)

    def test_a_new_service_starts_if_one_that_runs_comes_after_it(self):
        def started(text):
            return sorted(change["name"] for change in self.result(text, "--dry-run")["changes"]
                          if change["kind"] in ("service", "vm")
                          and change["fields"].get("wanted", {}).get("to") == "Running")

        below = "db: {after: [disk]}, disk: {}, other: {}"
        for user, names in (("{copies: 2, after: [db]}", ["db", "disk"]),
                            ("{wanted: running, after: db}", ["app", "db", "disk"]),
                            ("{after: [db]}", []),
                            ("{copies: 2, wanted: stopped, after: [db]}", [])):
            self.assertEqual(started(f"services: {{app: {user}, {below}}}"), names, user)
        self.assertEqual(started("{services: {db: {}}, vms: {guest: {memory: 1G}},"
                                 " jobs: {dump: {command: /bin/true, after: [db, guest]}}}"), ["db", "guest"])

    def test_a_start_that_would_wait_for_ever_gets_a_warning(self):
        self.apply("services: {old: {}}")
        done = self.result("services: {app: {copies: 2, after: [old, off, new, typo]}, old: {},"
                           " off: {wanted: stopped}, new: {}, idle: {after: [old]}}", "--dry-run")
        waits = "deployment app: after: its start waits for "
        stopped = ', which is stopped; give that "wanted: running"'
        self.assertCountEqual([problem["message"] for problem in done["problems"]],
                              [waits + "old" + stopped, waits + "off" + stopped, waits + "typo, which does not exist"])
        self.assertNotIn("old", [change["name"] for change in done["changes"]])

    def test_a_start_after_a_job_gets_no_warning(self):
        self.blixard("job", "define", "old", "--calendar", "2199-01-01", "--", "/bin/true")
        self.addCleanup(self.blixard, "job", "rm", "old")
        for text in ("{services: {app: {copies: 2, after: [new]}}, jobs: {new: {}}}",
                     "services: {app: {copies: 2, after: [old]}}"):
            self.assertFalse(self.result(text, "--dry-run").get("problems"))

    def test_a_missing_secret_or_file_gets_a_warning(self):
        self.blixard("kv", "put", "/:files/there", "x")
        text = ("{services: {app: {copies: 2, secrets: {a: app/db}, files: {b: /:files/there}},"
                " db: {files: {c: /:files/typo}}}, jobs: {sum: {secrets: {a: app/db, d: other}}}}")
        problems = self.result(text, "--dry-run")["problems"]
        self.assertCountEqual([problem["message"].split(";")[0] for problem in problems],
                              ["deployment app: it cannot start until there is the secret app/db",
                               "service db: it cannot start until there is the file /:files/typo",
                               "job sum: it cannot start until there is the secret app/db",
                               "job sum: it cannot start until there is the secret other"])

    def test_an_obstacle_is_a_warning_only_for_the_change_that_brings_it(self):
        text = "services: {db: {data: none, files: {c: /:files/typo}, on: [n9], after: [gone], cpu: %d}}"
        self.assertEqual(len(self.result(text % 100)["problems"]), 3)
        later = self.result(text % 200, "--dry-run", "--strict")
        self.assertEqual([note.split(";")[0] for note in later["notes"]],
                         ["service db: node: there is no node n9",
                          "service db: after: its start waits for gone, which does not exist",
                          "service db: it cannot start until there is the file /:files/typo"])
        self.assertIn("warning: it cannot start until", self.blixard("svc", "set", "db", "cpu=200").err)

    def test_a_removed_field_looks_unlike_an_added_one(self):
        text = "services: {app: {command: [/opt/a], copies: 0%s}}"
        self.apply(text % "")
        self.assertIn("memory: (none) -> 512\n", self.apply(text % ", memory: 512M").out)
        self.assertIn("memory: 512 -> (none)\n", self.apply(text % "").out)

    def test_any_field_can_have_a_slip(self):
        for text, cause in [
                ("services: {db: {data: {path: /srv/db,shared}}}", "data: shared: the value is empty"),
                ("services:\n db:\n  data: /srv/${NAME}", "data: nothing replaces ${NAME}"),
                ("vms: {db: {home: n1, disks: [{path: \"/srv/{{ name }}\"}]}}",
                 "disks: path: \"/srv/{{ name }}\" looks"),
                ("services:\n db:\n  ports: {a: 80}\n  check:\n   http: /\n   headers:\n    A: b #c",
                 "headers: \"b\" ends"),
                ("files:\n a:\n  content: color #fff", 'content: "color" ends'),
                ("nodes:\n n1:\n  fence_agent:\n", "fence_agent: the value is empty")]:
            with self.subTest(text):
                self.assertIn(cause, " ".join(problem["message"] for problem in self.check(text)["problems"]))
        self.assertEqual(self.check("services:\n db:\n  group: app #a comment\n")["problems"], [])


class LongCommands(Applying):
    WORDS = ["/usr/bin/java", *(f"-Dkey{i}=ä" for i in range(400)), "-cp", ":".join(["/opt/lib/a.jar"] * 400)]

    def test_a_long_command_returns_from_each_kind_of_entry(self):
        entry = {"command": self.WORDS, "check": {"command": self.WORDS[:300]}}
        site = {"services": {"one": entry, "pool": entry | {"copies": 0}},
                "jobs": {"daily": {"command": self.WORDS, "calendar": "2199-01-01"}}}
        self.addCleanup(self.blixard, "job", "rm", "daily")
        self.apply(json.dumps(site))
        dumped = self.json("dump")
        for section, entries in site.items():
            for name, fields in entries.items():
                self.assertEqual(dumped[section][name] | fields, dumped[section][name])
        self.assertEqual(self.result(self.blixard("dump").out)["changes"], [])
        for i in range(12):  # more versions than a record has room for
            self.blixard("deploy", "set", "pool", "--", *self.WORDS, str(i))
        self.blixard("svc", "set", "one", "--", *self.WORDS, "last")
        changes = self.result(json.dumps(site), "--dry-run")["changes"]
        self.assertEqual([change["fields"]["command"] for change in changes],
                         [{"from": [*self.WORDS, last], "to": self.WORDS} for last in ("last", "11")])

    def test_one_beyond_a_limit_is_refused_with_it(self):
        for entry, cause in (({"command": ["/a", "x" * 12285]}, "12288 bytes"),
                             ({"command": ["/a"] * 1025}, "at most 1024"),
                             ({"check": {"command": ["/a", "x" * 4093]}}, "4096 bytes"),
                             ({"command": ["/" + "a" * 255]}, "may have 255")):
            self.assertIn(cause, self.apply(json.dumps({"services": {"a": entry}}), code=2).err)


class Many(Applying):
    # A commit over shard groups has three election timeouts. TSan takes about a second for a full transaction.
    election_timeout_ms = 3000

    def test_each_size_of_change_is_applied(self):
        self.assertIn("cannot be atomic", self.apply(services(1200), "--atomic", code=1).err)
        self.assertIn("belongs to service s0001", self.apply(services(1200, z={"unit": "s0001.service"}), code=5).err)
        self.assertEqual(self.names(), [])
        said = self.apply(services(1200), "--dry-run").out
        self.assertIn("but the whole does not", said)
        done = self.result(services(1200), "--plan", said.split()[-1])
        self.assertEqual((done["applied"], done["changes_applied"], done["transactions"] > 1), (True, 1200, True))
        done = self.result(services(1199, s0007={"cpu": 200}), "--prune", "--atomic")
        self.assertEqual((len(done["changes"]), done["applied"], done["transactions"]), (2, True, 1))
        self.assertEqual(self.result(services(1199, s0007={"cpu": 200}), "--prune")["changes"], [])

    def meddled(self, meddle):
        """A relay holds the commit of the last transaction back, and drops it if the command has
        ended meanwhile. The probe of that transaction and the release come first."""
        (self.dir / "file").write_text(services(700))
        (self.dir / "relay").unlink(missing_ok=True)

        def pump(source, sink, meddle):
            seen = b""
            with contextlib.suppress(ConnectionError):
                while data := source.recv(1 << 20):
                    seen += data
                    if meddle and seen.count(b"marker699.") == 3:
                        meddle(run)
                        meddle = None
                        if run.returncode is not None:
                            break
                    sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)

        with socket.socket(socket.AF_UNIX) as relay, socket.socket(socket.AF_UNIX) as member, \
                open(self.dir / "out", "w+") as out:
            relay.bind(str(self.dir / "relay"))
            relay.listen()
            relay.settimeout(60)
            member.connect(self.env["BLIXARD_SOCKET"])
            with subprocess.Popen([BLIXARD, "apply", self.dir / "file", "--socket", self.dir / "relay",
                                   "--timeout", "1m"], stdout=out, stderr=out, env=self.env) as run, \
                    relay.accept()[0] as client:
                back = threading.Thread(target=pump, args=(member, client, None))
                back.start()
                pump(client, member, meddle)
                back.join()
            return run.returncode, (self.dir / "out").read_text()

    def test_a_run_that_stops_halfway_says_what_is_applied(self):
        code, said = self.meddled(lambda _: self.blixard("svc", "define", "s0699", "--cpu", "700"))
        applied = len(self.names()) - 1
        self.assertEqual((code, said.count("+ service "), 0 < applied < 700), (5, applied, True), said[-500:])
        self.assertIn(f"stopped after {applied} of 700 changes, which stay applied: service s0699", said)
        self.assertIn(f"{700 - applied} are not applied", said)
        self.assertEqual(self.json("svc", "status", "s0699", code=None)["cpu"], 700)
        self.assertEqual(self.result(services(700))["changes_applied"], 700 - applied)

    def test_a_change_beside_the_definitions_does_not_stop_it(self):
        self.blixard("svc", "define", "s0699")
        code, said = self.meddled(
            lambda _: self.blixard("svc", "cas", "s0699", "restart=3", "--expect-state", "Stopped"))
        record = self.json("svc", "status", "s0699", code=None)
        self.assertEqual((code, record["cpu"], record["restart"], len(self.names())), (0, 100, 3, 700), said[-500:])

    def test_a_signal_ends_it_with_a_report(self):
        def interrupt(run):
            run.send_signal(signal.SIGINT)
            run.wait()

        code, said = self.meddled(interrupt)
        self.assertEqual(code, 128 + signal.SIGINT, said[-500:])
        applied = len(self.names())
        self.assertRegex(said, f"applied {applied} of 700 changes.*\nthe next {700 - applied}, from service "
                               f"s{applied:04} on, are either")

    def test_with_sharded_services_too(self):
        self.blixard("shard", "add", "svc", "/:services", "--groups", "2", "--slots", "4", "--wait")
        self.addCleanup(self.blixard, "shard", "rm", "svc", "--wait")
        self.assertEqual(self.result(services(600), "--dry-run")["changes_applied"], 0)
        self.assertEqual(self.names(), [])
        self.assertEqual(self.result(services(600), "--prune")["changes_applied"], 600)
        self.assertEqual(len(self.names()), 600)


unittest.main()
