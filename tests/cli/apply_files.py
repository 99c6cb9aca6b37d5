#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""apply_files.py BLIXARD: "files" and "on" in apply and dump, what apply leaves undone, and a team's rights."""
import base64
import hashlib
import json
import os
import pathlib
import random
import re
import signal
import subprocess
import tarfile
import tempfile
import unittest
import zipfile

import jsonschema
import yaml

from member import BLIXARD, WithMember

DOCS = pathlib.Path(__file__).parent / "../../docs"
SCHEMA = jsonschema.Draft7Validator(json.loads((DOCS / "schema/apply-file.json").read_text()))
RESULT = jsonschema.Draft7Validator(json.loads((DOCS / "schema/apply.json").read_text()))
SEED = int(os.environ.get("BLX_SEED", random.getrandbits(32)))
print(f"BLX_SEED={SEED}", flush=True)


class Applying(WithMember):
    def setUp(self):
        self.site = pathlib.Path(tempfile.mkdtemp(dir=self.dir))

    def tearDown(self):
        self.apply("{services: {}, jobs: {}, vms: {}, files: {}}", "--prune", "--stop")

    def apply(self, text, *words, code=0):
        text = text if isinstance(text, str) else json.dumps(text)
        return self.blixard("apply", "-", "--timeout", "1m", *words, stdin=text, code=code)

    def result(self, text, *words, code=0):
        result = json.loads(self.apply(text, "-o", "json", *words, code=code).out)
        RESULT.validate(result)
        return result

    def changes(self, text, *words):
        return [f"{one['action']} {one['name']}" for one in self.result(text, *words)["changes"]]

    def content(self, name):
        value = self.json("kv", "get", "/:files/" + name)
        return value["value"].encode() if "value" in value else base64.b64decode(value["value_base64"])

    def revision(self, path):
        return self.json("kv", "get", path)["revision"]

    def write(self, name, data):
        (self.site / name).parent.mkdir(exist_ok=True, parents=True)
        (self.site / name).write_bytes(data.encode() if isinstance(data, str) else data)
        return self.site / name


class Files(Applying):
    def test_each_form_gives_its_bytes(self):
        raw = b"\xef\xbb\xbfa\r\n\0\xff"
        self.write("conf/raw", raw)
        self.write("conf/empty", "")
        site = self.write("site.yaml", f"""files:
          app/raw: {{path: conf/raw}}
          app/absolute: {{path: {self.site}/conf/raw}}
          app/empty: {{path: conf/empty}}
          /:files/app/number: {{content: 0755}}
          app/%2eenv: |
            A=1
             B=2
          app/%61 b:
            base64: |
              AP8A
              /w==\n""")
        self.blixard("apply", site)
        names = ("raw", "absolute", "empty", "number", "%2Eenv", "a b")
        self.assertEqual([self.content("app/" + name) for name in names],
                         [raw, raw, b"", b"0755", b"A=1\n B=2\n", b"\0\xff\0\xff"])
        self.assertEqual(self.blixard("apply", site, "--prune").out, "no changes\n")

    def test_a_path_in_a_pipe_is_relative_to_the_working_directory(self):
        self.write("conf", "here")
        for source in ("-", "/dev/stdin"):
            done = subprocess.run([BLIXARD, "apply", "--check", "-o", "json", source], cwd=self.site, env=self.env,
                                  input=b"files: {a: {path: conf}}", capture_output=True, check=True)
            self.assertEqual(json.loads(done.stdout)["changes"][0]["fields"]["content"]["to"], "here")

    def test_a_directory_skips_the_files_that_are_contents(self):
        self.write("a.json", '{"port": 80}')
        self.write("z/app.yaml", "services: {not-mine: {}}\n")
        self.write("m/site.yaml", "files: {a: {path: ../a.json}, z: {path: ../z/app.yaml}, own: {path: site.yaml}}")
        self.assertEqual([one["name"] for one in self.json("apply", self.site)["changes"]], ["a", "own", "z"])

    def test_a_mistake_has_its_line_and_nothing_is_written(self):
        self.write("large", b"x" * 65537)
        os.mkfifo(self.site / "fifo")
        for entry, code, cause in (
                ("a: {path: nowhere}", 4, "nowhere: No such file"), ("a: {path: .}", 2, "regular file"),
                ("a: {path: fifo}", 2, "regular file"), ("a: {path: '-'}", 2, "kv put"),
                ("a: {path: large}", 1, "at most 64 KiB"), ("a: {content: %s}" % ("x" * 65537), 1, "at most 64 KiB"),
                ("a: app.conf", 2, "{path: FILE}"), ("a: null", 2, "only --prune"), ("a: {}", 2, "must be one of"),
                ("a: {path: large, content: x}", 2, "must be one of"), ("a: {file: x}", 2, "file: unknown field"),
                ("a: {content: {port: 80}}", 2, "must be a string"), ("a: {content: }", 2, "must be a string"),
                ("a: {content: one\n   two}", 2, "join its lines"), ("a: {base64: AP8}", 2, "padding"),
                ("a: {base64: A=8A}", 2, "padding"), ("a: {base64: A*8A}", 2, "padding"),
                ("/etc/a: {content: x}", 2, "below /:files"), ("a/: {content: x}", 2, "below /:files"),
                ("a/../b: {content: x}", 2, "%2E"), ("a%: {content: x}", 2, "%25"),
                ("a/" * 31 + "a: {content: x}", 2, "too deep"), ("a" * 1017 + ": {content: x}", 2, "too long"),
                ("/:files/good: {content: x}", 2, "also at")):
            with self.subTest(entry=entry[:60]):
                said = self.blixard("apply", self.write("s.yaml", f"files:\n  good: {{content: x}}\n  {entry}\n"),
                                    code=code).err
                self.assertRegex(said, r"\A\S*s\.yaml:3: error: file .*" + re.escape(cause))
                self.assertNotIn("each argument", said)
        self.assertIn("each argument", self.blixard("apply", str(self.site / "nowhere"), code=4).err)
        self.assertNotIn("files", self.json("dump"))
        self.apply({"files": {"a/" * 30 + "a": {"content": ""}, "b" * 1016: {"content": "x" * 65536}}})

    def test_the_difference_has_the_lines_that_change(self):
        def shown(**entry):
            return self.apply({"files": {"a": entry}}).out.splitlines()[:-1]

        self.assertEqual(shown(content="a\nb\n"), ["+ file a", "    1: + a", "    2: + b"])
        shown(content="a\nb\nc\nd\ne\n")
        self.assertEqual(shown(content="a\nB\nc\nd\nd2\ne"), ["~ file a", "    2: - b", "    2: + B", "    5: - e",
                                                             "    5: + d2", "    6: + e (no line end)"])
        self.assertEqual(shown(base64="/w=="), ["~ file a", "    binary: 12 -> 1 bytes"])
        self.assertEqual(shown(content="\x1b"), ["~ file a", "    binary: 1 -> 1 bytes"])
        self.assertNotIn("\x1b", "".join(shown(content="\x1b[31m")))
        shown(content="a\n" * 3000)
        self.assertEqual(len(shown(content="b\n" * 3000)), 6001)

    def test_a_plan_covers_the_content(self):
        site = self.write("site.yaml", "files: {a: {path: conf}}")
        self.write("conf", b"\xffone")
        plan = self.json("apply", site, "--dry-run")["plan"]
        self.write("conf", b"\xfftwo")
        self.blixard("apply", site, "--plan", plan, code=5)
        self.blixard("kv", "get", "/:files/a", code=4)

    def test_a_dump_applies_to_no_change(self):
        maker = random.Random(SEED)
        parts = ["a", " ", "\n", "\n\n", "\t", "\r\n", "# c", "---", "...", ": ", "é",
                 "\x85", "\u2028", "\ufeff", "\x1b", "|"]
        files = {f"text/{i}": "".join(maker.choices(parts, k=maker.randrange(8))).encode() for i in range(150)}
        files |= {f"bytes/{i}": maker.randbytes(i) + b"\0" for i in range(5)} | {"text": b"a\n  b\n", "z": b"a\n\n"}
        self.apply({"files": {name: {"base64": base64.b64encode(data).decode()} for name, data in files.items()}})
        for odd in ("%2Ea", "a%2Fb%00", "%FF", "é", "a%2a"):
            self.blixard("kv", "put", "/:files/" + odd, "x")
        text, document = self.blixard("dump").out, self.json("dump")
        self.assertIn("  text:\n    content: |\n      a\n        b\n", text)
        self.assertEqual((yaml.safe_load(text), len(document["files"])), (document, len(files) + 5))
        SCHEMA.validate(document)
        for file in (text, document):
            self.assertEqual(self.changes(file, "--prune"), [])
        self.assertEqual(self.content("bytes/4"), files["bytes/4"])

    def test_pruning_needs_the_section_and_spares_nothing_but_refuses_what_is_used(self):
        uses = {"files": {"conf": "/:files/%61"}}
        for section, definition, kind in (("services", uses, "service"),
                                          ("services", uses | {"copies": 0}, "deployment"),
                                          ("jobs", uses | {"suspended": True}, "job")):
            self.apply({"files": {"a": "x\n", "old/b": "y\n"}, section: {"user": definition}})
            self.assertEqual(self.changes({section: {"user": definition}}, "--prune"), [])
            for text in ({"files": {}}, {"files": {}, section: {"user": definition}}):
                self.assertIn(f"file a: it cannot be pruned, because {kind} user uses it",
                              self.apply(text, "--prune", code=5).err)
            self.assertEqual(self.changes({"files": {}, section: {}}, "--prune"),
                             ["remove a", "remove old/b", "remove user"])

    def test_a_planned_file_is_not_missing(self):
        self.apply("{files: {a: {content: x}}, services: {a: {wanted: stopped, files: {c: /:files/a}}}}",
                   "--dry-run", "--strict")

    def test_a_file_and_its_users_share_a_transaction(self):
        def site(version):
            return {"files": {f"f{i}": {"content": version * 20000} for i in range(7)},
                    "services": {f"{kind}{i}": {"command": ["/" + version], "files": {"c": f"/:files/f{i}"}} | more
                                 for i in range(7) for kind, more in (("s", {}), ("d", {"copies": 0}))}}

        for version in "ab":
            done = self.result(site(version))
            self.assertEqual((done["transactions"], done["problems"]), (3, []))
            for i in range(7):
                self.assertEqual(self.revision(f"/:files/f{i}"), self.revision(f"/:services/s{i}"))
                order = [one["name"] for one in done["changes"]]
                self.assertEqual(order[order.index(f"f{i}"):][:3], [f"f{i}", f"s{i}", f"d{i}"])
        together = site("c")
        together["services"]["s0"]["files"] = {f"c{i}": f"/:files/f{i}" for i in range(4)}
        self.assertIn("written a moment earlier", self.apply(together).err)
        self.assertEqual(self.changes(together), [])

    def test_a_job_is_written_before_what_is_after_it(self):
        for version in "ab":
            def entry(version=version, **fields):
                return {"command": ["/" + version]} | fields

            done = self.result({
                "files": {f"f{i}": {"content": version * 30000} for i in range(4)},
                "jobs": {"second": entry(after=["zero"]), "zero": entry(files={"c": "/:files/f3"})},
                "services": {"one": entry(wanted="running", after=["second"]),
                             "many": entry(copies=0, after=["second"], files={"c": "/:files/f0"})}})
            order = [one["name"] for one in done["changes"]]
            self.assertGreater(done["transactions"], 1)
            for first, then in ("f3", "zero"), ("zero", "second"), ("second", "one"), ("second", "many"):
                self.assertLess(order.index(first), order.index(then), order)
            self.assertEqual(order[order.index("f3") + 1], "zero")


class Advice(Applying):
    def test_it_fits_the_mistake(self):
        self.assertIn("each argument", self.blixard("apply", str(self.site / "none.yaml"), code=4).err)
        self.assertNotIn("each argument", self.apply("files: {a: {path: /no/such}}", code=4).err)
        self.assertIn('write ""', self.apply("services: {a: {env: {A: }}}", code=2).err)
        self.assertNotIn('write ""', self.apply("services: {a: {files: {conf: {path: a.conf}}}}", code=2).err)

    def test_a_content_that_names_a_file_gets_a_warning(self):
        self.write("app.conf", "a=1\n")
        for content, code in (("app.conf", 2), ("'app.conf'", 0), ("other.conf", 0), (".", 0)):
            site = self.write("site.yaml", f"files: {{a: {{content: {content}}}}}")
            done = self.blixard("apply", str(site), "--check", "--strict", code=code)
            self.assertEqual("write path:" in done.err, code != 0, done.err)


class On(Applying):
    def test_it_is_the_constraint_of_the_option(self):
        self.blixard("svc", "define", "a", "--on", "n1,n2", "--label", "disk=ssd")
        label = "constraints: [{kind: label-in, key: disk, values: [ssd]}]"
        for fields in (f"on: [n1, n2], {label}", f"{label}, on: 'n1,n2'"):
            self.assertEqual(self.changes(f"services: {{a: {{{fields}}}}}"), [])
        self.apply("x-a: &a {on: n1}\nservices: {a: *a, b: {<<: *a, copies: 0}, c: {<<: *a, on: null}}\n"
                   "vms: {v: *a}\njobs: {j: {<<: *a, suspended: true}}")
        text = self.blixard("dump").out
        document = yaml.safe_load(text)
        SCHEMA.validate(document)
        self.assertEqual({name: entry.get("on") for part in ("services", "vms", "jobs")
                          for name, entry in document[part].items()},
                         {"a": ["n1"], "b": ["n1"], "c": None, "v": ["n1"], "j": ["n1"]})
        self.assertNotIn("constraints", text)
        self.assertEqual(self.changes(text, "--prune"), [])
        self.assertEqual(self.json("dump")["services"]["a"]["constraints"], [{"kind": "node", "values": ["n1"]}])

    def test_a_mistake_is_named(self):
        for fields, cause in (("on: []", "list of nodes"), ("on: ''", "list of nodes"), ("on: [n1 n2]", "consists of"),
                              ("on: {n1: true}", "list of nodes"), ("true: [n1]", "in quotes"),
                              ("on: n1, constraints: n2", "must be a list"), ("node: n1", 'did you mean "on"?')):
            self.assertIn(cause, self.apply(f"services: {{a: {{{fields}}}}}", code=2).err)
        self.assertIn("there is no node n9", self.apply("services: {a: {on: n9}}").err)


class Undone(Applying):
    """No host runs anything here; tests/live/apply.sh has those."""

    def test_what_stays_stopped_is_named_and_is_no_warning(self):
        site = ("{services: {lb: {data: none}, off: {wanted: stopped, data: none}, db: {data: none},"
                " app: {copies: 1, after: db}}, vms: {guest: {}}, jobs: {sum: {calendar: daily}}}")
        for words in (["--dry-run", "--strict"], [], []):
            self.assertRegex(self.apply(site, *words).err, r"\Aleft stopped: lb, guest; [^\n]*\n\Z")
            self.assertEqual(self.result(site, *words)["left_stopped"],
                             [{"kind": "service", "name": "lb"}, {"kind": "vm", "name": "guest"}])
        self.blixard("deploy", "stop", "app")
        self.assertIn("lb, app, guest;", self.apply(site).err)
        self.assertIn("s19 and 5 more;", self.apply({"services": {f"s{i:02}": {} for i in range(25)}}).err)

    def test_an_unchanged_entry_that_loses_what_it_is_after_is_named(self):
        app = "app: {copies: 1, after: db}"
        self.apply(f"services: {{{app}, db: {{}}}}")
        for others, advice in (("pg: {wanted: running}", "does not exist"), ("db: {wanted: stopped}", "is stopped")):
            done = self.apply(f"services: {{{app}, {others}}}", "--prune", "--stop", "--dry-run", "--strict", code=2)
            self.assertIn(f"deployment app: after: its start waits for db, which {advice}", done.err)
        self.apply(f"services: {{{app}, db: {{cpu: 0.5}}}}", "--prune", "--dry-run", "--strict")

    def test_a_job_is_named_if_only_its_script_changes(self):
        site = "{files: {sql: {content: %s}}, jobs: {schema: {command: [/bin/%s], files: {sql: /:files/sql}}}}"
        self.assertNotIn("starts no run", self.apply(site % ("one", "true")).err)
        self.assertIn('job schema: its changed file starts no run; for one, use "blixard job run schema"',
                      self.apply(site % ("two", "true"), "--dry-run", "--strict").err)
        self.assertNotIn("starts no run", self.apply(site % ("two", "sh"), "--dry-run").err)

    def test_a_reload_that_nothing_checks_is_named(self):
        site = "{files: {conf: {content: %s}}, services: {lb: {reload: true, files: {c: /:files/conf}, %s}}}"
        note = "lb: nothing checks its reloads"
        for fields, is_named in (("unit: nginx.service", False),
                                 ("copies: 2, unit: haproxy.service", False),
                                 ("command: [/usr/sbin/haproxy, -W], reload_signal: USR2", False),
                                 ("command: [/bin/app], reload_test: [/bin/app, -t]", False),
                                 ("unit: nginx.service, reload_signal: USR1", True),
                                 ("unit: mosquitto.service", True),
                                 ("copies: 2, command: [/bin/app]", True)):
            self.assertEqual(note in self.apply(site % ("one", fields), "--dry-run").err, is_named, fields)
        self.apply(site % ("one", "command: [/bin/app]"))
        self.assertNotIn(note, self.apply(site % ("one", "command: [/bin/app]")).err)
        self.assertIn(note, self.apply(site % ("two", "command: [/bin/app]"), "--dry-run", "--strict").err)

    def test_the_wait_tells_a_timeout_from_what_cannot_come(self):
        site = "services: {web: {wanted: running, shared: true}, idle: {}}"
        self.assertNotIn("not_ready", self.result(site, "--wait", "--dry-run"))
        done = self.blixard("apply", "-", "--wait", "--timeout", "2s", stdin=site, code=6)
        self.assertIn("service web is not ready: ", done.err)
        waited = self.result(site, "--wait", code=1)["not_ready"]
        self.assertEqual([(one["name"], one["cause"]) for one in waited],
                         [("web", self.json("svc", "status", "web", code=1)["cause"])])
        self.assertEqual(self.result("services: {web: {wanted: stopped, shared: true}}", "--wait")["not_ready"], [])

    def test_a_signal_ends_the_wait(self):
        site = self.write("site.yaml", "services: {web: {wanted: running}}")
        with subprocess.Popen([BLIXARD, "apply", site, "--wait"], env=self.env, stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL) as run:
            self.assertEqual(run.stdout.readline(), b"+ service web\n")
            run.send_signal(signal.SIGINT)
            self.assertEqual(run.wait(), 128 + signal.SIGINT)

    def test_a_stop_needs_the_option_and_a_plan_that_is_still_the_same(self):
        self.apply("services: {app: {copies: 1}}")
        self.apply("services: {}", "--stop", code=2)
        plan = self.result("services: {}", "--prune", "--stop", "--dry-run")
        self.assertEqual(plan["stopped"], [{"kind": "deployment", "name": "app"}])
        self.apply("services: {new: {}}", "--prune", "--stop", "--plan", plan["plan"], code=5)
        self.assertEqual(self.json("dump")["services"]["app"]["wanted"], "Running")
        done = self.result("services: {}", "--prune", "--stop", "--plan", plan["plan"])
        self.assertEqual((done["stopped"], done["changes"]), (plan["stopped"], plan["changes"]))


class Programs(Applying):
    SUM = "ab" * 32

    def service(self, program, command="./serve", **fields):
        return {"services": {"app": {"program": program, "command": [command], **fields}}}

    def archive(self, name, **modes):
        """The mode None stands for a symbolic link."""
        with tarfile.open(self.site / name, "w:gz" if name.endswith("gz") else "w") as archive:
            for path, mode in modes.items():
                entry = tarfile.TarInfo("./" + path.replace("_", "/"))
                entry.mode, entry.type = mode or 0o777, tarfile.REGTYPE if mode else tarfile.SYMTYPE
                entry.linkname = "" if mode else "bin"
                archive.addfile(entry)
        return self.site / name

    def test_a_command_must_be_an_executable_file_of_its_program(self):
        archive = self.archive("app.tar.gz", bin_serve=0o755, plain=0o644, current=None)
        (self.site / "dist").mkdir()
        (self.site / "dist/plain").write_text("x")
        for source, command, cause in [
                (archive, "./bin/serve", ""), (archive, "current/serve", ""), (archive, "/bin/sh", ""),
                (archive, "./serve", "is not in"), (archive, "./bin", "is a directory in"),
                (archive, "./plain", "is not executable in"),
                (self.site / "dist", "./serve", "is not in"), (self.site / "dist", "./plain", "is not executable in"),
                (self.site / "dist/plain", "./plain", ""), (self.site / "dist/plain", "./serve", "is not in")]:
            with self.subTest(command):
                site = self.service({"path": str(source)}, command)
                self.assertIn(cause, self.apply(site, "--check", code=2 if cause else 0).err)

    def test_what_cannot_run_is_named_with_its_remedy(self):
        packed = self.archive("npm.tgz", package_serve=0o755, **{"package_app.js": 0o644})
        with zipfile.ZipFile(self.site / "App.ZIP", "w") as archive:
            archive.writestr("serve", "x")
        self.write("dist/serve", "#!/usr/bin/env sh\r\n").chmod(0o755)
        with zipfile.ZipFile(self.site / "dos.zip", "w") as archive:
            archive.write(self.site / "dist/serve", "serve")
        for source, command, remedy in [
                (packed, ["./serve"], "write ./package/serve"),
                (packed, ["/bin/node", "app.js"], "write package/app.js"),
                ("App.ZIP", ["./serve"], "end in .zip"), ("App.ZIP", ["/bin/sh", "serve"], "end in .zip"),
                (self.write("serve.gz", packed.read_bytes()), ["./serve.gz"], "decompress"),
                (self.write("lfs.tgz", "version https://git-lfs.github.com/spec/v1\n"), ["./serve"], "git lfs pull"),
                ("dos.zip", ["./serve"], "CRLF"), ("dist", ["./serve"], "CRLF"), ("dist/serve", ["./serve"], "CRLF"),
                ("App.ZIP", ["/usr/bin/python3", "App.ZIP"], "")]:
            with self.subTest(source=source, command=command):
                site = {"services": {"app": {"program": str(self.site / source), "command": command}}}
                self.assertIn(remedy, self.apply(site, "--check", "--strict", code=2 if remedy else 0).err)

    def test_a_checksum_is_taken_as_tools_print_it(self):
        single, archive = self.write("serve", "#!/bin/sh\n"), self.archive("app.tar", serve=0o755)
        for path in single, archive:
            digest = hashlib.sha256(path.read_bytes()).digest()
            stored = self.result(self.service(str(path)), "--dry-run")["programs"][0]["sha256"]
            for text in (digest.hex(), digest.hex().upper(), f"sha256:{digest.hex()}\n", digest.hex(" "),
                         f"{digest.hex()}  dist/app (1).tar", f"SHA2-256(app.tar)= {digest.hex()}",
                         "sha256-" + base64.b64encode(digest).decode()):
                for program, expected in ({"path": str(path)}, stored), ({"url": "http://a.invalid/b"}, digest.hex()):
                    with self.subTest(text=text, program=program):
                        site = self.service(program | {"sha256": text})
                        SCHEMA.validate(site)
                        self.assertEqual(self.result(site, "--dry-run")["programs"][0]["sha256"], expected)
            self.apply(self.service({"path": str(path), "sha256": stored}), "--check")
            self.assertIn(digest.hex(), self.apply(self.service({"path": str(path), "sha256": self.SUM}),
                                                   "--check", code=2).err)

    def test_a_token_belongs_in_a_secret(self):
        def warnings(query, **more):
            site = self.service({"url": "https://a.invalid/app.tgz?" + query, "sha256": self.SUM, **more})
            return self.apply(json.dumps(site).replace('"services"', "services"), "--check").err

        said = warnings("ref=main&private_token=hunter2")
        self.assertIn("sees the value of private_token", said)
        self.assertNotIn("hunter2", said)
        self.assertIn('add "secret: NAME"', warnings("private_token=${BLIXARD_TOKEN}"))
        self.assertNotIn("warning:", warnings("private_token=${BLIXARD_TOKEN}", secret="git"))

    def test_a_url_is_stored_and_dumped(self):
        program = {"url": "https://example.invalid/app.tar.gz", "sha256": self.SUM}
        site = self.service(program, check={"command": ["bin/check"]})
        SCHEMA.validate(site)
        self.assertEqual(self.result(site)["programs"],
                         [program | {"services": ["app"], "sent": False, "nodes": [], "lacking": []}])
        self.assertEqual(self.json("dump")["services"]["app"]["program"], program)
        self.assertEqual(self.changes(self.blixard("dump").out), [])
        self.blixard("svc", "set", "app", "--program", "sha256=" + "cd" * 32)
        self.assertEqual(self.json("svc", "show", "app")["program"], {"sha256": "cd" * 32})

    def test_a_path_becomes_a_checksum_and_is_sent_before_any_write(self):
        package = self.archive("app.tar", serve=0o755).read_bytes()
        (self.site / "site.yaml").write_text("services: {app: {program: app.tar, command: [./serve]}}")
        plan = self.json("apply", self.site / "site.yaml", "--dry-run")
        RESULT.validate(plan)
        self.assertEqual([(one["sha256"], one["bytes"], one["sent"]) for one in plan["programs"]],
                         [(hashlib.sha256(package).hexdigest(), len(package), True)])
        # This member runs no services, so it takes no program.
        self.assertIn("the program of app", self.blixard("apply", self.site / "site.yaml", code=1).err)
        self.assertEqual(self.json("svc", "ls"), {})

    def test_node_allow_needs_neither_the_program_nor_the_contents(self):
        site = self.site / "site.yaml"
        text = """\
            files: {conf: {path: app.conf}}
            services:
              app: {copies: 2, program: {path: app.tar}, command: [./serve], files: {conf: "/:files/conf"}}
            """

        def allow(*more, code=0):
            return self.blixard("node", "allow", "--dry-run", "--allow-units", self.site / "list", site, *more,
                                code=code)

        site.write_text(text)
        without = allow().out
        self.assertIn("+ program app.", without)
        for words in ("--check",), ():
            self.assertIn("app.tar", self.blixard("apply", site, *words, code=4).err)
        self.assertIn("other.yaml", allow(self.site / "other.yaml", code=4).err)
        for more, cause in ("{comand: [/bin/x]}", "comand"), ("{program: app.tar}", "needs a command"):
            site.write_text(f"{text}  web: {more}")
            self.assertIn(cause, allow(code=2).err)

        site.write_text(text)
        self.archive("app.tar", serve=0o755)
        (self.site / "app.conf").write_text("x")
        self.assertEqual(allow().out, without)

    def test_mistakes_are_named(self):
        (self.site / "serve").write_text("x")
        path, known = str(self.site / "serve"), {"sha256": self.SUM}
        for site, cause in [
                (self.service({"url": "https://example.invalid/a"}), "needs the sha256"),
                (self.service(known | {"url": "ftp://example.invalid/a"}), "http://"),
                (self.service(known | {"url": "https://me:pw@example.invalid/a"}), "password"),
                (self.service({"sha256": "AB" * 20}), "like a SHA-1"),
                (self.service({"sha256": f"{self.SUM}  a\n{self.SUM}  b"}), "several lines"),
                (self.service(known | {"secret": "git"}), "needs a url"),
                (self.service("https://example.invalid/missing.tgz"), "a URL is no path"),
                (self.service({"path": path + ".missing"}), "serve.missing"),
                (self.service(known | {"path": path}), 'and not "' + self.SUM),
                (self.service({"path": path, "url": "https://example.invalid/a"}), "may only have"),
                (self.service(known, "serve"), "./bin/serve"),
                (self.service(known, "../serve"), "./bin/serve"),
                (self.service(known, manager="user"), "system's service manager"),
                (self.service(None), "absolute path"),
                ({"services": {"app": {"program": known}}}, "needs a command")]:
            with self.subTest(cause):
                self.assertIn(cause, self.apply(site, "--check", code=4 if "missing" in str(site) else 2).err)


class Team(Applying):
    def test_the_rules_of_the_manual_let_a_team_apply_and_prune_its_own(self):
        team = ("--credentials", self.dir / "a")
        token = self.blixard("token", "create", "--name", "a", "--role", "client").out
        self.blixard("client", "enroll", *team, "--token", "-", stdin=token)
        rules = re.search(r"## Teams.*?```sh\n(.*?)```", (DOCS / "operate/security.md").read_text(), re.S)[1]
        subprocess.run(["sh", "-ec", rules], env=self.env, check=True, capture_output=True)
        self.blixard("config", "set", "acl.enabled", "1")
        self.addCleanup(self.blixard, "config", "unset", "acl.enabled")
        self.apply("{files: {b/conf: {content: x}}, services: {b-web: {}, b-app: {copies: 0}}}")
        site = ("{files: {a/conf: {content: x}}, jobs: {a-sum: {suspended: true}}, services:"
                " {a-web: {wanted: stopped, files: {c: /:files/a/conf}}, a-app: {copies: 0}}}")
        self.apply(site, *team, "--dry-run", "--strict", "--prune")
        self.assertEqual(self.changes(site, *team, "--prune", "--restart", "--wait"),
                         ["add a/conf", "add a-web", "add a-app", "add a-sum"])
        self.assertIn("b/conf", self.apply("files: {b/conf: {content: y}}", *team, code=7).err)
        self.assertEqual(self.changes(self.blixard("dump", *team).out, *team, "--prune"), [])
        self.assertEqual(self.changes("{files: {}, services: {}, jobs: {}}", *team, "--prune"),
                         ["remove a/conf", "remove a-web", "remove a-app", "remove a-sum"])
        self.assertEqual((self.content("b/conf"), list(self.json("svc", "ls"))), (b"x", ["b-web"]))


unittest.main()
