#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Values as people type them, and the habits of other tools. argv[1] is the command."""
import json
import os
import random
import re
import shlex
import unittest

from member import WithMember

SEED = int(os.environ.get("BLX_SEED", os.environ.get("BLX_SEED_BASE", random.randrange(1 << 32))))


class Values(WithMember):
    @classmethod
    def setUpClass(cls):
        print(f"BLX_SEED={SEED}")
        super().setUpClass()
        # No member runs on the nodes, so the leader would mark them as failed during a slow run.
        cls.blixard("config", "set", "health.failed_after", "1h")
        cls.blixard("config", "set", "health.degraded_after", "30m")
        for name, labels in (("n1", {"disk": "ssd", "gpu": "a"}), ("n2", {"disk": "hdd"}), ("n3", {})):
            cls.blixard("kv", "put", f"/:nodes/{name}",
                        json.dumps({"cpu": 2000, "memory": 4096, "labels": labels}))

    def say(self, line, code=0):
        return self.blixard(*shlex.split(line), code=code)

    def show(self, line):
        return self.json(*line.split(), "--consistent")

    def defined(self, options):
        self.say(f"svc define x {options}")
        return self.show("svc show x")

    def constraints(self, options=None):
        record = self.show("svc show x") if options is None else self.defined(options)
        return [(c["kind"], c["key"], *c["values"]) for c in record["constraints"]]

    def test_words_that_3565d22b_read_otherwise_get_a_warning_with_both_spellings(self):
        def needs():
            return self.show("svc show x")["constraints"][0]["values"]

        def node(field):
            return json.loads(self.say("kv get /:nodes/old --consistent").out)[field]

        def labels():
            found = node("labels")
            self.say("node label old a= b=")
            return found

        self.say("kv put /:nodes/old {}")
        self.addCleanup(self.say, "kv rm /:nodes/old")
        for line, text, stored, meanings in (
                ("svc define x --data none --needs ", "big disk", needs, (["big", "disk"], ["big disk"])),
                ("svc define x --data none --tolerate ", "'a',b", needs, (["a", "b"], ["'a'", "b"])),
                ("node set old taints=", "under repair", lambda: node("taints"),
                 (["under", "repair"], ["under repair"])),
                ("node label old ", "a=1,b=2", labels, ({"a": "1", "b": "2"}, {"a": "1,b=2"}))):
            warning = self.say(line + shlex.quote(text)).err
            self.assertEqual(stored(), meanings[0])
            spellings = re.search("write '(.*)' for what it means now, or '(.*)' for", warning).groups()
            for spelling, meaning in zip(spellings, meanings, strict=True):
                self.assertNotIn("ambiguous", self.say(line + shlex.quote(spelling)).err)
                self.assertEqual(stored(), meaning)
        self.assertIn('values ["1","b=2"]', self.say("svc define x --label a=1,b=2").err)
        self.assertEqual(self.constraints("""--label 'a in ("1", "b=2")'"""), [("label-in", "a", "1", "b=2")])
        for line in ("svc define x --needs a,b --label a=1,2 --label 'b != 1' --label 'c in (\"d=e\")'",
                     "node set old taints=a,b capabilities=", "node label old a=1,2 b-"):
            self.assertNotIn("ambiguous", self.say(line).err)

    def test_a_transaction_warns_of_single_quotes_that_3565d22b_kept(self):
        file = self.dir / "quotes.txn"
        for value, stored, warns in (("'it'", "it", True), ('"it"', "it", False), ("it's", "it's", False),
                                     ("\"'it'\"", "'it'", False), ("'two words'", "two words", False)):
            file.write_text(f"# don't\nput /q {value} \n")
            self.assertEqual("line 2: 'VALUE' is ambiguous" in self.say(f"kv txn {file}").err, warns, value)
            self.assertEqual(self.say("kv get /q --consistent").out.rstrip("\n"), stored)

    def test_set_takes_a_field_and_its_value_as_one_word(self):
        self.say("svc define y --memory 64 -- /bin/true")
        self.say("svc set y cpu=600 stop_timeout=7s shared=yes not-on=n2 env=A=b")
        record = self.show("svc show y")
        self.assertEqual([record[field] for field in ("cpu", "memory", "stop_timeout", "shared", "env", "command")],
                         [600, 64, 7000, True, {"A": "b"}, ["/bin/true"]])
        self.assertEqual(record["constraints"][0]["values"], ["n2"])
        self.say("svc set y shared=no -- /opt/a=b cpu=1")
        record = self.show("svc show y")
        self.assertEqual((record["cpu"], record["shared"], record["command"]), (600, False, ["/opt/a=b", "cpu=1"]))
        for word in ("cpus=1", "add=no", "=1"):
            self.assertIn("must be FIELD=VALUE", self.say(f"svc set y {word}", code=2).err)
        self.say("svc rm y")

    def test_options_take_the_usual_units(self):
        for line in ("kv put /t v --ttl 24h", "kv put /t v --ttl 1h", "lease grant --ttl 1h",
                     "kv get /t --timeout '1 min' --max-age-ms 1.5s", "kv get /t -o JSON",
                     "token create --name n9 --ttl 7d --role Learner",
                     "acl set r uid:5 '/a/**' 'Read, write'", "pool set p VLAN 1 9"):
            self.assertNotIn("warning", self.say(line).err)
        self.assertIn("has 4096 MiB of memory left, 8192 needed",
                      self.say("place explain --cpu 0.5 --memory 8G --strategy BIN_PACK", code=5).out)
        for option, text, value in (("stop-timeout", "1m30s", 90000), ("stop-timeout", "1.5s", 1500),
                                    ("memory", "512M", 512), ("memory", "1.5GiB", 1536),
                                    ("cpu", "0.5", 500), ("cpu", "500m", 500), ("priority", "-3", -3)):
            self.assertEqual(self.defined(f"--{option} {text}")[option.replace("-", "_")], value)
        self.say("vm define v --interface 'mac=02:00:5E:00:00:0A, vlan=7' --disk 'a.img, Shared'")
        vm = self.show("vm show v")
        self.assertEqual((vm["networks"][0]["mac"], vm["networks"][0]["vlan"], vm["disks"]),
                         ("02:00:5e:00:00:0a", 7, [{"path": "a.img", "shared": True}]))

    def test_a_bare_number_keeps_its_unit_and_warns_if_it_is_implausible(self):
        for option, text, advice in (("cpu", "2", "2.0"), ("stop-timeout", "30", "30s"),
                                     ("memory", "536870912", "536870912B")):
            self.assertRegex(self.say(f"svc define x --{option} {text}").err,
                             f"warning: --{option} {text} means .* write {advice}\n")
            self.assertEqual(self.show("svc show x")[option.replace("-", "_")], int(text))
        self.assertIn("unit is missing", self.say("kv put /t v --ttl 60", code=2).err)

    def test_settings_are_stored_as_older_members_read_them(self):
        for name, text, stored in (("autopilot.remove_after", "24h", "1440m"),
                                   ("quota.bytes", "1GiB", "1073741824"), ("groups.learners", "on", "1"),
                                   ("leader.prefer", "eu/a, us", "eu/a,us")):
            self.blixard("config", "set", name, text)
            self.assertEqual(self.say(f"kv get /:config/{name} --consistent").out.strip(), stored)
        self.blixard("config", "set", "fence.margin", "-", stdin="1.5s\r\n")
        self.assertEqual(self.say("config get fence.margin --consistent").out, "1500ms\n")

    def test_a_misspelt_setting_is_stored_only_on_purpose(self):
        for name, meant in (("acl_enabled", "acl.enabled"), ("ACL.enabled", "acl.enabled"),
                            ("host_lease", "host.lease"), ("drain.paralel", "drain.parallel")):
            self.assertIn(f"did you mean {meant}?", self.say(f"config set {name} 1", code=2).err)
            self.say(f"kv get /:config/{name} --consistent", code=4)
        self.say("config set host_lease 1 --force")
        self.say("config unset host_lease")
        self.assertIn('unknown setting "colour"', self.say("config set colour blue").err)
        self.assertEqual(self.say("config get colour --consistent").out.strip(), "blue")
        self.say("config unset colour")

    def test_a_misspelt_field_is_stored_only_on_purpose(self):
        self.say("svc define c")
        for word, advice in (("wantd=Running", "did you mean wanted?"), ("memry=512", "did you mean memory?"),
                             ("wanted=Failed", "must be Running, Stopped"),
                             ("cpu=1.0 --expect-state runing", "did you mean Running?")):
            self.assertIn(advice, self.say(f"svc cas c {word}", code=2).err)
        self.say("svc cas c cpu=1.0 --expect-state running", code=5)
        self.assertIn('unknown field "note"', self.say("svc cas c note=hello").err)
        self.say("svc cas c memory=1G shared=yes group=5 'unit=\"u.service\"' --expect-state stopped")
        self.say("svc cas c cpus=[1] --force")
        stored = json.loads(self.say("kv get /:services/c --consistent").out)
        wanted = {"note": "hello", "memory": 1024, "shared": True, "group": "5", "unit": "u.service", "cpus": [1]}
        usual = ("state", "node", "timestamp", "wanted")
        self.assertEqual({k: v for k, v in stored.items() if k not in usual}, wanted)

    def test_a_word_of_its_own_is_stored_however_near_a_known_name(self):
        self.say("svc define own")
        own = {"stage": "prod", "shard": 1, "managed": True, "details": "x", "nodes": "a", "node2": "b",
               "port": 80}
        for name, value in own.items():
            self.assertIn("members ignore", self.blixard("svc", "cas", "own", f"{name}={json.dumps(value)}").err)
        self.assertLessEqual(own.items(), json.loads(self.say("kv get /:services/own --consistent").out).items())
        self.assertIn("did you mean cpu?", self.say("svc cas own cpus=4", code=2).err)
        self.assertIn("unknown setting", self.say("config set versions 2").err)
        self.say("config unset versions")

    def test_a_second_definition_says_what_it_drops(self):
        self.say("svc define w --cpu 100 --not-on n2 --stop-timeout 60s -- /usr/bin/web --port 80")
        done = self.say("svc define w --memory 400")
        for field in ("command", "constraints", "stop_timeout", "cpu"):
            self.assertIn(field, done.out + done.err)

    def test_lists_may_have_blanks(self):
        for text in ("n1, n2, n3", "n1 n2 n3", '["n1","n2","n3"]'):
            self.assertEqual(self.constraints(f"--not-on '{text}'"), [("not-node", "", "n1", "n2", "n3")])
        self.assertIn("the name of a node consists of", self.say("svc define x --on 'n1;n2'", code=2).err)
        self.assertIn("warning: --on", self.say("place plan --on 'n1;n2'", code=5).err)
        self.assertIn("there is no node N1", self.say("svc define x --not-on N1").err)
        self.say("node set n3 'taints=a, b' Memory=4GiB cpu=2.0")
        self.say("node label n3 'a=1, b=2' c=3,4")
        node = self.show("node show n3")
        self.assertEqual((node["taints"], node["memory"], node["cpu"], node["labels"]),
                         (["a", "b"], 4096, 2000, {"a": "1", "b": "2", "c": "3,4"}))
        self.say("node label n3 a=,b= c-")
        self.say("node set n3 taints=")
        self.assertEqual(self.show("node show n3")["labels"], {})
        self.assertIn("did you mean memory?", self.say("node set n3 memry=1", code=2).err)

    def test_selectors_choose_the_nodes_that_kubernetes_would(self):
        for options, nodes in (("--label disk==ssd", "n1"), ("--label 'disk = ssd'", "n1"),
                               ("--label disk!=hdd", "n1 n3"), ("--label disk=ssd,hdd", "n1 n2"),
                               ("--label disk", "n1 n2"), ("--label '!gpu'", "n2 n3"),
                               ("--label 'disk in (ssd, hdd), !gpu'", "n2"),
                               ("--label 'disk notin (ssd,hdd)'", "n3"),
                               ("--not-label disk=hdd,gpu=a", "n3"), ("--not-label gpu", "n2 n3"),
                               ("--without 'n1, n3'", "n2")):
            # No member runs on these nodes, so each has that one reason against it.
            out = self.say(f"place explain {options}", code=5).out
            chosen = re.findall(r"(n\d): does not fit\n +runs no services\n(?! )", out)
            self.assertEqual(chosen, nodes.split(), options + out)
        self.assertEqual(self.constraints("--label 'gpu, disk!=hdd' --spread 'rack = 1'"),
                         [("label-exists", "gpu"), ("label-not-in", "disk", "hdd"), ("spread", "rack")])
        self.say("svc set x --label '!gpu' --reset 'spread, not-label'")
        self.assertEqual(self.constraints(), [("label-absent", "gpu")])

    def test_an_address_must_be_that_of_one_host(self):
        for host, cause in (("0.0.0.0", "one host"), ("127.0.0.300", "from 0 to 255")):
            self.assertIn(cause, self.say(f"cluster init --data-dir {self.dir}/no n1={host}:7400", code=2).err)

    def test_the_bounds_in_a_message_can_be_typed(self):
        for line, wrong in (("kv put /t v --ttl", "7d"), ("token create --name bound{} --ttl", "8d"),
                            ("svc define x --stop-timeout", "2d"), ("svc define x --memory", "2EiB"),
                            ("place plan --cpu", "9999999.0"), ("config set history.bytes", "1TiB"),
                            ("config set autopilot.stable_after", "1ms")):
            bounds = re.search(r"must be from (\S+) to (\S+)\n", self.say(f"{line} {wrong}", code=2).err)
            for bound in bounds.groups():
                done = self.say(f"{line.format(bound)} {bound}", code=None)
                self.assertIn(done.returncode, (0, 5), done.err)  # 5: no node has that many CPUs
        self.say("config unset history.bytes")

    def test_the_settings_in_the_table_can_be_typed_back(self):
        rows = re.findall(r"(?m)^([a-z]+\.\S+) +(\S+) +(?:yes|no) ", self.say("config ls").out)
        self.assertGreater(len(rows), 20)
        for name, value in rows:
            self.assertEqual(self.blixard("config", "set", name, value).err, "")
            self.assertEqual(self.say(f"kv get /:config/{name} --consistent").out.strip(), value)

    def test_the_fields_of_a_service_can_be_typed_back(self):
        rng = random.Random(SEED)
        for _ in range(5):
            before = self.defined(f"--cpu {rng.randrange(1, 9000) / 1000} --memory {rng.randrange(1, 99) / 4}G "
                                  f"--stop-timeout {rng.randrange(9)}m{rng.randrange(1, 600) / 10}s "
                                  f"--priority {rng.randrange(-99, 0)} --shared "
                                  "--label 'a in (b,c)' -- /bin/sh -c 'a b'")
            rows = dict(re.findall(r"(?m)^(\w+) +(.+)$", self.say("svc show x --consistent").out))
            fields = ("cpu", "memory", "stop_timeout", "priority", "shared", "constraints", "command")
            self.say("svc define x")
            self.blixard("svc", "cas", "x", *(f"{field}={rows[field]}" for field in fields))
            after = self.show("svc show x")
            self.assertEqual([after[field] for field in fields], [before[field] for field in fields])

    def test_the_amounts_of_top_and_the_page_can_be_typed_back(self):
        cells = re.search(r"n1 .* of ([\d.]+) .* of ([\d.]+ GiB)", self.say("top").out)
        record = self.defined(f"--cpu '{cells[1]}' --memory '{cells[2]}'")
        self.assertEqual((record["cpu"], record["memory"]), (2000, 4096))

    def test_the_words_of_other_tools_are_aliases(self):
        self.say("service create made --cpu 0.5")
        for theirs, ours in (("services list", "svc ls"), ("svc describe made", "svc show made"),
                             ("svc ls -o=json", "svc ls -o json"), ("dump -o yaml", "dump"),
                             ("nodes list", "node ls"), ("member list -h", "cluster members -h"),
                             ("config delete -h", "config unset -h"), ("vm create -h", "vm create -h")):
            self.assertEqual(self.say(theirs).out, self.say(ours).out)
        self.say("service delete made")
        self.say("kv set /alias 1")
        self.say("kv del /alias")
        self.say("kv get /alias --consistent", code=4)

    def test_other_habits_get_the_command_that_does_it(self):
        for line, meant in (("kv get /app --prefix", "kv ls --tree --values PATH"),
                            ("kv get -recurse /app", "kv ls --tree --values PATH"),
                            ("kv del /app --prefix", "--recursive"), ("kv get /a -w json", "-o json"),
                            ("--write-out=json status", "-o json"), ("watch /a --prefix", "PATH/**"),
                            ("kv watch /a", "watch PATTERN"), ("endpoint health", "blixard health"),
                            ("node status", "node show NAME"), ("node cordon n1", "taints=cordoned"),
                            ("lease keep-alive 1", "lease keep ID"), ("member add n2", "token create"),
                            ("snapshot restore x.db", "setup --restore FILE"),
                            ("diff -f x.json", "apply -f FILE --dry-run"), ("del /a", '"kv rm"'),
                            ("describe service web", '"svc show"'), ("get nodes", '"node ls"'),
                            ("ls /app", "kv ls PATH"), ("list-units", '"blixard ls"'),
                            ("svc enable web", "svc start NAME"), ("svc cat web", "svc show NAME"),
                            ("svc logs web --tail 9", "--lines N"), ("lease grant 60", "--ttl 60s"),
                            ("apply a --dry-run=client", "--check"),
                            ("apply a --dry-run=server", "--dry-run --strict"),
                            ("svc set web --shared=false", "--reset shared")):
            self.assertRegex(self.say(line, code=2).err, "did you mean .*" + re.escape(meant))
        self.assertIn('did you mean the service "nginx"?', self.say("svc start nginx.service", code=4).err)
        self.assertIn(f"write - <{self.dir}/data", self.say(f"kv put /at @{self.dir}/data").err)
        self.assertEqual(self.say("kv put /at @nobody").err, "")
        # Without a scheme this is the path of a socket in the working directory.
        self.assertIn("--socket tls://n1:7400", self.say("kv get /a --socket n1:7400", code=1).err)


if __name__ == "__main__":
    unittest.main()
