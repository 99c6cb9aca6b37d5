#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""files.py BLIXARD: kv export, kv import and apply."""
import base64
import json
import socket
import subprocess
import threading
import unittest

from member import BLIXARD, WithMember


def lines(values):
    return "".join(json.dumps({"path": path, "value_base64": base64.b64encode(value).decode()}) + "\n"
                   for path, value in values.items())


class Transfer(WithMember):
    def export(self, *path):
        found = map(json.loads, self.blixard("kv", "export", *path).out.split("\n")[:-1])
        return {one["path"]: one["value"].encode() if "value" in one else base64.b64decode(one["value_base64"])
                for one in found}

    def test_any_bytes_return_from_an_export(self):
        values = {"/b": b"own", "/b/all": bytes(range(256)), "/b/empty": b"", "/b/nul": b"a\0\n",
                  "/b/%2F%FF%00": b"x", "/b/ü ß": "ü".encode(), "/b/big": b"\xff" * 2**20}
        values |= {f"/b/n/{i}": b"%d" % i for i in range(2500)}
        self.assertEqual(self.json("kv", "import", stdin=lines(values | {"/b0": b"", "/b-": b""}))["written"],
                         len(values) + 2)
        self.assertEqual(self.export("/b"), values)
        self.blixard("kv", "import", "--prefix", "/copy/", stdin=self.blixard("kv", "export", "/b/").stdout)
        self.assertEqual(self.export("/copy"), {"/copy" + path: value for path, value in values.items()})

    def test_an_export_counts_the_values_that_lose_their_expiry(self):
        for path in ("/ttl", "/ttl/a", "/ttl0", "/ttl-"):
            self.blixard("kv", "put", path, "1", "--ttl", "1h")
        self.blixard("kv", "put", "/ttl/plain", "1")
        self.assertRegex(self.blixard("kv", "export", "/ttl/").err, r"lose their expiry.*: 2\n")
        self.assertRegex(self.blixard("kv", "export").err, r"lose their expiry.*: 4\n")
        self.assertNotIn("expir", self.blixard("kv", "export", "/ttl/plain").err)

    def test_the_whole_store_leaves_out_the_system(self):
        self.blixard("config", "set", "drain.parallel", "3")
        self.assertEqual([path for path in self.export() if path.startswith("/:")], [])
        self.assertEqual(self.export("/:config")["/:config/drain.parallel"], b"3")

    def test_an_export_of_etcd_without_values_gets_a_warning(self):
        for more, warns in (({}, True), ({"value": "eA=="}, False)):
            text = json.dumps({"header": {}, "kvs": [{"key": "YQ=="}, {"key": "Yg=="} | more]})
            done = self.blixard("kv", "import", "--dry-run", stdin=text)
            self.assertEqual("--keys-only" in done.err, warns)

    def test_bad_input_writes_nothing(self):
        text = lines({f"/bad/{i}": b"" for i in range(1500)})
        done = self.blixard("kv", "import", "-o", "json", stdin=text + '{"path": "/bad/x"}', code=2)
        error = json.loads(done.err)["error"]
        self.assertEqual((error["name"], error["outcome"], error["message"][:10]),
                         ("BLX_EINVAL", "not-applied", "line 1501:"))
        self.assertEqual(self.json("kv", "import", "--dry-run", stdin=text)["entries"], 1500)
        self.assertEqual(self.export("/bad"), {})

    def test_a_refused_batch_says_what_was_written(self):
        values = {f"/part/{i}": b"" for i in range(1500)} | {"/:config/quota.keys": b"many"}
        result = self.json("kv", "import", stdin=lines(values), code=2)
        self.assertEqual((result["written"], result["unknown"], result["next"]), (1024, 0, "/part/1024"))
        self.assertEqual(set(self.export("/part")), set(list(values)[:1024]))

    def check_one_moment(self, root):
        """Each transaction writes the first and the last key, which are pages apart."""
        self.blixard("kv", "import", stdin=lines({f"{root}/m{i}": b"x" * 3000 for i in range(400)}))
        pair = self.dir / "pair"
        stop = threading.Event()

        def write():
            while not stop.is_set():
                pair.write_text("".join(f"put {root}/{key} {self.count}\n" for key in "abcdwxyz"))
                self.blixard("kv", "txn", pair)
                self.count += 1

        self.count = 0
        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(stop.set)
        seen = set()
        while len(seen) < 3 and writer.is_alive():
            values = self.export(root)
            written = {values.get(f"{root}/{key}") for key in "abcdwxyz"}
            self.assertEqual(len(written), 1)
            self.assertEqual(len(values), 400 if written == {None} else 408)
            seen |= written
        self.assertEqual(len(seen), 3)

    def test_an_export_shows_one_revision(self):
        self.check_one_moment("/one")

    def test_with_shards_an_export_shows_one_cut(self):
        self.blixard("shard", "add", "s", "/s", "--groups", "2", "--slots", "4", "--wait")
        self.blixard("kv", "put", "/s0", "beside")
        self.check_one_moment("/s")
        self.assertEqual(len(self.export("/%73")), 408)
        self.assertEqual(list(self.dir.glob("blixard-export-*")), [])


class Apply(WithMember):
    def apply(self, desired, *words, code=0):
        return self.json("apply", "-f", "-", *words, stdin=json.dumps(desired), code=code)

    def actions(self, *words, **more):
        return [f"{one['action']} {one['name']}" for one in self.apply(*words, **more)["changes"]]

    def tearDown(self):
        self.apply({"services": {}, "vms": {}, "settings": {}}, "--prune")

    def test_a_file_is_one_transaction_and_the_second_time_none(self):
        desired = {"settings": {"drain.parallel": 4}, "services": {"web": {"cpu": 500}},
                   "vms": {"db": {"memory": 256, "networks": [{"mac_pool": "lan"}]}}}
        text = self.blixard("apply", "-f", "-", "--dry-run", stdin=json.dumps(desired)).out
        self.assertIn('+ setting drain.parallel: "4"\n+ service web\n', text)
        self.assertIn('    networks: [{"mac_pool":"lan"}]\n', text)
        self.blixard("svc", "show", "web", code=4)
        revision = self.apply(desired, "--plan", text.split()[-1])["revision"]
        for path in ("/:config/drain.parallel", "/:services/web", "/:vms/db"):
            self.assertEqual(self.json("kv", "get", path)["create_revision"], revision)
        self.assertEqual(self.actions(desired), [])
        desired["services"]["web"] = {"memory": 64}
        self.assertIn("~ service web\n    cpu: 500 -> 0\n    memory: 0 -> 64\n",
                      self.blixard("apply", "-f", "-", stdin=json.dumps(desired)).out)

    def test_a_file_defines_what_the_verbs_define(self):
        self.blixard("svc", "define", "web", "--cpu", "5", "--on", "first", "--", "/bin/true")
        self.blixard("vm", "define", "db", "--disk", "a.img,shared", "--interface", "vlan=7")
        web = {"cpu": 5, "command": ["/bin/true"], "constraints": [{"kind": "node", "values": ["first"]}]}
        db = {"disks": [{"path": "a.img", "shared": True}], "networks": [{"vlan": 7}]}
        self.assertEqual(self.actions({"services": {"web": web}, "vms": {"db": db}}), [])
        self.apply({"services": {"web2": web}, "vms": {"db2": db}})
        for path in ("/:services/web", "/:vms/db"):
            by_verb, by_file = (json.loads(self.blixard("kv", "get", path + end).out) for end in ("", "2"))
            self.assertEqual(by_file | {"timestamp": 0, "unit": 0}, by_verb | {"timestamp": 0, "unit": 0})

    def test_wanted_starts_and_stops_and_stays_without_a_word(self):
        for wanted, expected in (({"wanted": "Running"}, "Running"), ({"cpu": 1}, "Running"),
                                 ({"wanted": "Stopped"}, "Stopped")):
            self.apply({"services": {"web": wanted}})
            self.assertEqual(self.json("svc", "status", "web", code=None)["wanted"], expected)

    def test_pruning_is_asked_for_and_keeps_to_the_sections_of_the_file(self):
        self.apply({"services": {"a": {}, "b": {}}, "vms": {"db": {}}, "settings": {"acl.enabled": 0}})
        self.assertEqual(self.actions({"services": {"a": {}}}), [])
        self.assertEqual(self.actions({"services": {"a": {}}, "settings": {}}, "--prune"), ["remove b"])
        self.assertEqual(self.actions({"settings": {"acl.enabled": None}}), ["remove acl.enabled"])

    def test_neither_pruning_nor_a_dump_touches_the_fence_of_a_recovery(self):
        for name in ("recovered", "recovered.fence"):
            self.blixard("kv", "put", f"/:config/{name}", "by the cluster")
            self.addCleanup(self.blixard, "kv", "rm", f"/:config/{name}", code=None)
        self.assertNotIn("recovered", " ".join(self.actions({"settings": {}}, "--prune")))
        self.assertNotIn("recovered", self.blixard("dump").out)

    def test_a_refused_part_applies_nothing(self):
        done = self.blixard("apply", "-f", "-", code=5, stdin=json.dumps(
            {"settings": {"drain.parallel": 9}, "services": {"a": {"unit": "x.service"}, "b": {"unit": "x.service"}}}))
        self.assertIn("its unit belongs to service a", done.err)
        self.assertEqual(self.blixard("config", "get", "drain.parallel").out, "2\n")

    def test_an_old_plan_is_refused_with_the_new_diff(self):
        desired = {"services": {"web": {"cpu": 2}}}
        plan = self.apply(desired, "--dry-run")["plan"]
        self.blixard("svc", "define", "web", "--cpu", "1")
        new = self.apply(desired, "--plan", plan, code=5)
        self.assertEqual((new["applied"], new["changes"][0]["fields"]), (False, {"cpu": {"from": 1, "to": 2}}))
        self.assertTrue(self.apply(desired, "--plan", new["plan"])["applied"])

    def apply_after(self, meddle, *words):
        """A relay holds the transaction back until the other command has run."""
        (self.dir / "file").write_text('{"services": {"web": {"group": "marker"}}}')
        (self.dir / "relay").unlink(missing_ok=True)

        def pump(source, sink, meddle):
            while data := source.recv(65536):
                if meddle and b"marker" in data:
                    self.blixard(*meddle.split())
                    meddle = None
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)

        with socket.socket(socket.AF_UNIX) as relay, socket.socket(socket.AF_UNIX) as member:
            relay.bind(str(self.dir / "relay"))
            relay.listen()
            relay.settimeout(60)
            member.connect(self.env["BLIXARD_SOCKET"])
            with subprocess.Popen([BLIXARD, "apply", "-f", self.dir / "file", "--socket", self.dir / "relay",
                                   "--timeout", "1m", *words], stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL, text=True) as run, relay.accept()[0] as client:
                back = threading.Thread(target=pump, args=(member, client, None))
                back.start()
                pump(client, member, meddle)
                back.join()
                return run.wait(), run.stdout.read()

    def test_a_change_just_before_the_commit_is_a_conflict(self):
        self.blixard("svc", "define", "web")
        code, diff = self.apply_after("svc define web --cpu 7")
        self.assertEqual((code, "cpu: 7 -> 0" in diff), (5, True))
        code, diff = self.apply_after("svc define other", "--prune")
        self.assertEqual((code, "- service other" in diff), (5, True))
        self.assertEqual(self.json("svc", "status", "web", code=None)["group"], "")

    def test_a_change_beside_the_definition_is_kept_and_no_conflict(self):
        self.blixard("svc", "define", "web")
        self.assertEqual(self.apply_after("svc cas web restart=3 --expect-state Stopped")[0], 0)
        record = self.json("svc", "status", "web", code=None)
        self.assertEqual((record["group"], record["restart"]), ("marker", 3))


unittest.main()
