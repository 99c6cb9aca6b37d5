#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""text.py BLIXARD: files as editors and other stores save them, and text that must stay visible."""
import base64
import json
import os
import pathlib
import resource
import subprocess
import unittest

from member import BLIXARD, WithMember


def saved(text):
    """The text as each kind of editor saves it."""
    crlf = text.replace("\n", "\r\n")
    return [text.encode("utf-8-sig"), crlf.encode("utf-16"), crlf.encode("utf-16-be"),
            text.replace("\n", "\r").encode(), text.rstrip("\n").encode()]


def etcd(values):
    """As "etcdctl get -w json" of etcd 3.4 prints them: without an empty value."""
    def encoded(text):
        return base64.b64encode(text.encode()).decode()

    return json.dumps({"header": {"cluster_id": 17916624196264298147}, "count": len(values), "kvs": [
        {"key": encoded(key), "version": 1} | ({"value": encoded(value)} if value else {})
        for key, value in sorted(values.items())]})


class Text(WithMember):
    def values(self, path):
        found = map(json.loads, self.blixard("kv", "export", path).out.splitlines())
        return {one["path"]: one["value"] for one in found}

    def private(self, name, data):
        (self.dir / name).write_bytes(data)
        (self.dir / name).chmod(0o600)
        return self.dir / name

    def test_each_format_means_the_same_however_it_is_saved(self):
        formats = {("kv", "txn"): "# c\nput /same/a 'ü 1' # c\nput /same/b #2\n",
                   ("shell",): "# c\nkv put /same/a 'ü 1' # c\nkv put /same/b '#2'\n",
                   ("kv", "import"): '{"path": "/same/a", "value": "ü 1"}\n'
                                     '{"path": "/same/b",\n"value": "#2"}\n'}
        for verb, text in formats.items():
            for data in saved(text):
                self.blixard(*verb, stdin=data)
                self.assertEqual(self.values("/same"), {"/same/a": "ü 1", "/same/b": "#2"}, data)
                self.blixard("kv", "rm", "-r", "/same")
        for data in saved("-- c\nSELECT 6 * 7\n"):
            self.assertIn("42", self.blixard("sql", "-", stdin=data).out)

    def test_tokens_credentials_and_bundles_pass_through_editors(self):
        self.blixard("cluster", "init", "--bundle", self.dir / "k", "a=127.0.0.1:1", "b=127.0.0.1:2")
        for i, data in enumerate(saved((self.dir / "k/a.bundle").read_text())):
            self.blixard("cluster", "init", "--data-dir", self.dir / f"a{i}", "--from",
                         self.private("bundle", data))
            token = self.blixard("token", "create", "--name", f"c{i}", "--role", "client").out
            self.blixard("client", "enroll", "--token", "-", "--credentials", self.dir / f"c{i}",
                         stdin=saved(f"# for c{i}\n{token[:70]}\n{token[70:]}")[i])
            credentials = self.private("saved", saved((self.dir / f"c{i}").read_text())[i])
            self.blixard("--credentials", credentials, "kv", "put", "/by", f"c{i}")

    def test_a_value_that_fails_at_the_start_has_its_line(self):
        port = subprocess.check_output([pathlib.Path(__file__).parent / "../support/port.py"])
        data = ["--data-dir", self.dir / "second"]
        self.blixard("cluster", "init", *data, f"second=127.0.0.1:{int(port)}")
        for line in ("zone = eu a # rack 4", "http = 7480", "heartbeat-ms = 59s", "listen = 7400",
                     f"tls-dir = {self.dir}/missing"):
            conf = self.private("conf", f"# a member\n{line}\n".encode("utf-16"))
            done = self.blixard("node", "run", "--config", conf, *data, "--socket", "none", code=None)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(f"conf:2: {line.split()[0]}: ", done.err)

    def test_a_transaction_names_the_line_of_a_bad_path_and_of_one_line_too_many(self):
        self.assertIn("line 2: ", self.blixard("kv", "txn", stdin="get /a\nget a\n", code=2).err)
        before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime
        done = self.blixard("kv", "txn", stdin="if-absent /l\n" * 300000, code=None)
        self.assertIn("line 1025: ", done.err)
        # A quadratic parser takes a minute.
        self.assertLess(resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime - before, 15)

    def test_endless_input_large_files_and_directories_are_refused(self):
        for verb in (["shell"], ["kv", "txn"], ["kv", "import"], ["sql", "-"]):
            with open("/dev/zero", "rb") as zero:
                done = subprocess.run([BLIXARD, *verb], env=self.env, stdin=zero, text=True,
                                      capture_output=True, timeout=60, check=False)
            self.assertIn("standard input:1: ", done.stderr)
        os.truncate(self.private("large", b""), 2**30 + 1)
        self.assertIn("more than 1073741824 bytes",
                      self.blixard("kv", "import", self.dir / "large", code=None).err)
        self.assertIn("is a directory", self.blixard("kv", "txn", self.dir, code=1).err)

    def test_the_shell_answers_a_line_before_the_next_one_arrives(self):
        with subprocess.Popen([BLIXARD, "shell", "--wait-ready", "-o", "json"], env=self.env, text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as shell:
            for line in ("kv put /step 1", "kv export /step"):
                print(line, file=shell.stdin, flush=True)
                self.assertEqual(json.loads(shell.stdout.readline())["path"], "/step")
        self.assertEqual(shell.returncode, 0)

    def test_invisible_characters_are_shown(self):
        self.blixard("kv", "put", "/shown/a\u202eb", "c\u200b\u009bd")
        self.assertRegex(self.blixard("kv", "ls", "/shown", "--values").out,
                         r"a\\u202eb .*c\\u200b\\xc2\\x9bd")
        self.assertIn(r"x\u202e", self.blixard("kv", "get", "/x\u202e", code=4).err)

    def test_a_directory_is_not_called_nothing(self):
        self.blixard("kv", "put", "/app/a", "1")
        self.assertIn("only children; -r", self.blixard("kv", "rm", "/app", code=4).err)
        self.assertIn("nothing there", self.blixard("kv", "rm", "/app/b", code=4).err)
        with subprocess.Popen([BLIXARD, "watch", "/app", "--count", "1"], env=self.env, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as watch:
            hint = watch.stderr.readline()
            self.blixard("kv", "put", "/app", "own")
            self.assertIn("put /app own", watch.stdout.read())
        self.assertIn("did you mean '/app/**'?", hint)

    def test_a_view_says_that_it_sums_integers_only(self):
        self.blixard("view", "declare", "v", "/sums/*", "--by", "g", "--sum", "n")
        self.blixard("kv", "txn", stdin='put /sums/1 {"g":"a","n":1.5}\nput /sums/2 {"g":"a","n":2}')
        self.assertEqual(self.blixard("view", "get", "v", "--consistent").out.split(),
                         ["GROUP", "COUNT", "SUM(INTEGERS)", "a", "2", "2"])
        self.assertIn("Only integers", self.blixard("view", "declare", "--help").out)

    def test_odd_keys_of_etcd_are_mapped_or_listed(self):
        paths = {"/": "/%2F", "//c": "/%2F/c", "/a": "/a", "/a/": "/a%2F", "http://h": "/http:/%2Fh",
                 "/d" * 33: "/d" * 31 + "%2Fd%2Fd"}
        text = etcd({key: key for key in paths} | {"a": "twin", "l" * 1100: "long", "z": "x" * (2**20 + 1)})
        done = self.blixard("kv", "import", "--prefix", "/odd", stdin=text, code=2)
        self.assertEqual(done.err.count("cannot import line 1, key"), 3)
        self.assertIn("--skip-invalid", done.err)
        self.assertEqual(self.values("/odd"), {})
        result = self.json("kv", "import", "--prefix", "/odd", "--skip-invalid", stdin=text)
        self.assertEqual((result["written"], result["escaped"], len(result["skipped"])), (6, 5, 3))
        self.assertEqual(self.values("/odd"), {"/odd" + path: key for key, path in paths.items()})

    def test_an_export_without_values_blanks_nothing(self):
        self.blixard("shard", "add", "bare", "/bare", "--groups", "2", "--slots", "4", "--wait")
        old = {f"/bare/{i}": "x" * (2**20 if i < 18 else 1) for i in range(0, 600, 3)}
        keys = {f"/bare/{i}": "" for i in range(600)}
        self.blixard("kv", "import", stdin=etcd(old))
        result = self.json("kv", "import", stdin=etcd({"/bare/full": "1"}) + etcd(keys))
        self.assertEqual((result["written"], result["kept"]), (601, 200))
        self.assertTrue(self.values("/bare") == keys | old | {"/bare/full": "1"})


unittest.main()
