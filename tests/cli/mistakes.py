#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""mistakes.py BLIXARD: what people write by mistake in the files of apply, and what only looks like it."""
import json
import unittest

from member import WithMember

WEB = "services:\n  web:\n    "
ITEMS = WEB + "command:\n    - /bin/web\n    - "
SHELL = WEB + "command:\n    - /bin/sh\n    - -ec\n    - "
AUTO = WEB + "ports: {http: auto}\n    "
RELOADS = AUTO + "files: {a: /:files/a}\n    reload: true\n    "
JOB = "jobs:\n  purge:\n    command: [/opt/purge]\n    "

# Each is the file, the line of its only warning, and a part of that.
LEVELS = (
    (JOB + "env:\n      DAYS: 30\n      calendar: daily", 6, 'env: "calendar" is the name of a field'),
    (WEB + "env:\n      A: 1\n      memory: 1G", 5, "indent it less"),
    (WEB + "env:\n      A: 1\n      on: n1", 5, "indent it less"),
    (WEB + "ports:\n      http: 80\n      copies: 3", 5, 'ports: "copies"'),
    (WEB + "secrets: {pw: db, wanted: running}", 3, 'secrets: "wanted"'),
    (WEB + "ports: {http: 80}\n    check:\n      http: /\n      headers:\n        A: b\n        every: 2s", 8,
     'headers: "every"'),
    ("vms:\n  db:\n    ports:\n      ssh: 22\n      memory: 512", 5, 'ports: "memory"'),
    ('{"services": {"web": {"env": {"A": "1",\n"memory": "1G"}}}}', 2, "out of these braces"),
    (WEB + "command: [/opt/web]\n  check:\n    command: [/opt/ping]", 4, "indent it further"),
    (WEB + "command: [/opt/web]\n  env:\n    group: a", 4, "indent it further"),
    (WEB + "command: [/opt/web]\n  copies:", 4, "indent it further"),
    ('{"services": {"web": {},\n"check": {"command": ["/opt/ping"]}}}', 2, "into the entry above"),
    ("services:\n  web:\n  jobs:", 3, "name of a section"),
    ("services:\n  x-small: &small {memory: 1G}\n  web: {<<: *small}", 2, "this defines a service"),
    ("x-small: &small\n  cpu: 0.5\n  services:\n    web: {}", 3, "below x-small, so it is ignored"))
EMPTY = (
    (WEB + "memory:", 3, "memory: the value is empty"),
    (WEB + 'unit: ""', 3, "unit: the value is empty"), (WEB + "check:", 3, "check: the value is empty"),
    ('{"services": {"web": {"address": ""}}}', 1, "address: the value is empty"),
    (WEB + 'check: {http: ""}', 3, "check: http: the value is empty"),
    (WEB + "copies: 2\n    update:\n      deadline:", 5, "update: deadline: the value is empty"),
    (WEB + "command: []", 3, "installed unit web.service"), (WEB + "check: {command: []}", 3, "nothing is checked"),
    (WEB + 'constraints: [{kind: not-node, values: [a, ""]}]', 3, "a value is empty"),
    ("---\n# nothing\n---\n", 1, "empty documents"), ("settings:\n  host.lease:", 2, "so the setting is unset"))
WORDS = (
    (ITEMS + "$CREDENTIALS_DIRECTORY/pw", 5, "nothing replaces $CREDENTIALS_DIRECTORY by"),
    (WEB + "command: [/bin/web]\n    env:\n      PW: ${CREDENTIALS_DIRECTORY}/pw", 5, "use secret_env"),
    (ITEMS + '"--port=${PORT}"', 5, "nothing replaces ${PORT} by"), (ITEMS + "~/web.conf", 5, 'the "~"'),
    (WEB + "command: [/bin/web]\n    user: web\n    group: ssl-cert", 5, 'write "groups: [ssl-cert]"'),
    (WEB + "command: [/bin/web]\n    user: web\n    ports: {http: 80}", 5, 'add "privileged_ports: true"'),
    (WEB + "env: {PORT: '${BLIXARD_PORT_HTTP}'}", 3, "because no port is auto"),
    (ITEMS + "'${BLIXARD_FILES}/conf'", 5, "because no secret or file has an owner"),
    (SHELL + "exec web --port $BLIXARD_PORT_HTTP", 6, "because no port is auto"),
    (AUTO + 'command: [/bin/web, "-l 0:${BLIXARD_PORT}"]', 4, "the variables are"),
    (AUTO + "command: [/bin/web, '${blixard_port_http}']", 4, "the variables are"),
    (AUTO + "command: [/bin/web, --port=$BLIXARD_PORT_HTTP]", 4, "write it as ${NAME}"),
    (AUTO + "check: {command: [/bin/sh, -c, 'nc -z ::1 $BLIXARD_PORT_HTTP']}", 4, "write it as ${NAME}"),
    (AUTO + 'check: {http: "/up?port=${BLIXARD_PORT_HTTP}"}', 4,
     "check: http: nothing replaces ${BLIXARD_PORT_HTTP} here"),
    (RELOADS + 'reload_test: [/bin/test, "${BLIXARD_PORT_WWW}"]', 6, "names none of the ports"),
    (RELOADS + 'command: ["/${BLIXARD_FILES}/run"]', 6, "${BLIXARD_FILES} here"),
    (AUTO + 'command: [/bin/web, "{{port http}}"]', 4, "looks like a template"),
    (JOB + 'env: {A: "${BLIXARD_ARGS}"}', 4, "only the command of a job"),
    (WEB + 'ports: {http: auto}\n    env: {P: "${NOMAD_PORT_http}"}', 4,
     "nothing replaces ${NOMAD_PORT_http} by its value; the number of a port is ${BLIXARD_PORT_NAME}"),
    (WEB + "env: {PATH: \"$PATH:/opt\"}", 3, "nothing replaces $PATH by"),
    (WEB + 'command: [/bin/web, ">", /tmp/log]', 3, '">" is an argument'),
    (WEB + 'command: [/bin/web, "&"]', 3, '"&" is an argument'),
    ('{"services": {"web": {"check": {"command": ["/bin/ping", "||", "exit", "1"]}}}}', 1, 'check: command: no shell'),
    (WEB + "check: {command: [/bin/ping, --port 80]}", 3, "one argument"),
    (WEB + "command: [/usr/bin/env, bash, -c, echo, hi]", 3, 'runs only "echo"'),
    (WEB + 'command: [/bin/sh, "-c echo hi"]', 3, "an item of its own"),
    (WEB + "command: [/bin/sh, -c]", 3, "its script"),
    (WEB + 'env: {HOST: "{{ db.host }}"}', 3, "template that was not expanded"),
    (SHELL + "cd /srv\n      exec ./web", 6, "joins the lines"),
    (WEB + "command: [/bin/web, -q,  serve\n      now]", 3, "continues on the next line"),
    (ITEMS + "-v,", 5, 'the "," at the end'), (ITEMS + "serve \\", 5, 'the "\\" at the end'),
    (WEB + "command: /bin/web,-v", 3, "needs [ ]"), (WEB + "command: [/opt/web/, run]", 3, "is a directory"),
    (WEB + "group: äö\n    env:\n      CHANNELS: dev #ops", 5, '"dev" ends at the "#"'),
    (ITEMS + "--colour #fff \n", 5, 'ends at the "#"'),
    (WEB + "env: {A: null}", 3, 'the string "null"'), (WEB + "env:\n      TOKEN: |\n        abc\n", 4, "line feed"))
NAMES = (
    (WEB + "unit: worker@.service", 3, "is a template"), ("jobs:\n  backup.timer: {}", 2, "backup.timer.service"),
    (WEB + "on: n1\n    constraints:\n    - {kind: node, values: [n2]}", 5, "no node fits both"),
    (WEB + "constraints:\n    - {kind: label-in, key: d, values: ssd}\n    - {kind: label-in, key: d, values: [hdd]}",
     5, "that of line 4"),
    (WEB + "after: [network-online.target]", 2, "that of a unit"),
    (WEB + "after: [postgress]\n  postgres: {copies: 1}", 2, "did you mean postgres?"),
    (WEB + 'env: {UP: "${STATE_DIRECTORY}/up"}', 3, "with the field state_directory"))
MEANT = (
    WEB + 'state_directory: web\n    env: {UP: "${STATE_DIRECTORY}/up"}\n    command: [/a, "${STATE_DIRECTORY}/a"]',
    RELOADS + 'reload_test: [/a, "${BLIXARD_PORT_HTTP}"]\n    check: {command: [/a, "${BLIXARD_FILES}/a"]}',
    AUTO + "command: [/bin/sh, -c, 'exec web $BLIXARD_PORT_HTTP ${BLIXARD_PORT_OTHER:-1} $BLIXARD_NODE']",
    WEB + 'env: {"memory": 1G, MEMORY: 1G, http_proxy: a}\n    ports: {"check": 81, http: 80}',
    WEB + "memory: 1G\n    env: {memory: 1G}",
    WEB + "secrets: {env: {from: web/env, owner: web}}\n    files: {check: {from: /:files/check, mode: 0440}}",
    WEB + "ports: {check: 81}\n    secrets: {env: web/env}\n    files: {unit: /:files/web/unit}",
    '{"services": {"web": {"memory": null, "env": {"memory": "1G", "A": "${BB}"}, "command": ["/a", "$HOME"]}}}',
    'services: {"check": {command: [/a]}, files: {unit: smb.service}, update: {command: [/a]}, x-ray: {}}',
    "jobs: {check: {command: [/a], calendar: daily}}",
    "x-base: &base {files: {a: /:files/a}}\nx-off: {web: {}}\nservices: {web: *base}",
    WEB + "memory: null\n    after: []\n    env: {A: '', B: \"null\"}\n    unit: a.service\n    command: []",
    WEB + "command: [/bin/web, '$HOME', '&&', '', -d, \"|\", /a, \"^A$\", a$BB, \"{print $NF}\"]",
    WEB + "env:\n      A: $2y$10$ABC/x\n      B: '${BB}'\n      C: a # note\n      D: a #a note\n      E: a#b",
    WEB + "env:\n      A: |-\n        a\n      B: |\n        a\n        b\n",
    WEB + 'command: [/bin/sh, -c, "exec /bin/web \\"$@\\" > /tmp/log", sh, -v]',
    WEB + """command: [/bin/podman, ps, "{{ .Names }}", "{{.ID}}", '{{ meant }}']""",
    SHELL + "$HOME/web", SHELL + ">\n      exec /bin/web\n      -v\n",
    WEB + "unit: worker@.service\n    copies: 2", WEB + "after: [elsewhere, db]\n  db: {}",
    WEB + "on: n1, n2\n    constraints: [{kind: node, values: [n2]}, {kind: label-in, key: a, values: [b]}]")


class Slips(WithMember):
    def problems(self, text, *words):
        return json.loads(self.blixard("apply", "-", "-o", "json", *words, stdin=text).out)["problems"]

    def test_a_slip_gets_one_warning_at_its_line(self):
        for text, line, advice in LEVELS + EMPTY + WORDS + NAMES:
            with self.subTest(text=text):
                problem, = self.problems(text, "--check")
                self.assertEqual((problem["severity"], problem["line"]), ("warning", line), problem)
                self.assertIn(advice, problem["message"])

    def test_a_mistake_in_the_mapping_of_a_file_is_an_error_at_its_line(self):
        for mapping, line, cause in (("from: /:files/a\n        mode: 4755", 6, "from 0400 to 0644"),
                                     ("from: /:files/a\n        owner: a b", 6, "USER or USER:GROUP"),
                                     ("path: a.conf", 5, "unknown key"), ("owner: a", 5, "needs a source"),
                                     ("from: [/:files/a]", 5, "single value"),
                                     ("from: /etc/passwd", 4, "below /:files")):
            with self.subTest(mapping=mapping):
                ran = self.blixard("apply", "-", "-o", "json", "--check", code=2,
                                   stdin=f"{WEB}files:\n      a:\n        {mapping}")
                problem, = json.loads(ran.out)["problems"]
                self.assertEqual((problem["severity"], problem["line"]), ("error", line), problem)
                self.assertIn(cause, problem["message"])

    def test_a_mistake_in_a_template_is_an_error_before_anything_is_written(self):
        user = ("services:\n  lb: {ports: {www: 80}, secrets: {pw: pw}, "
                "files: {up: {template: /:files/up, mode: 0444}}}\n"
                "  app: {ports: {http: 80}}\n")
        for template, cause in (("{{range app}}", "lacks its {{end}}"), ("{{port http}}", 'no port "http"'),
                                ("{{value /:secrets/other}}", "have no"), ("{{value pw}}", "everybody")):
            with self.subTest(template=template):
                ran = self.blixard("apply", "-", code=2, stdin=f"{user}files:\n  up: |\n    a\n    {template}\n")
                self.assertIn(":5: error: service lb: /:files/up:2: ", ran.err)
                self.assertIn(cause, ran.err)
        self.blixard("kv", "get", "/:files/up", code=4)
        ran = self.blixard("apply", "-", stdin=user + "files: {up: {content: '{{range app htp}}{{port www}}{{end}}'}}")
        self.assertIn('app has no port "htp"', ran.err)
        self.assertIn("service lb", self.blixard("apply", "-", code=2, stdin="files: {up: {content: '{{'}}").err)
        self.blixard("apply", "-", "--prune", stdin="{services: {}, files: {}}")

    def test_a_slip_in_a_template_gets_one_warning(self):
        def problems(text, source=None):
            files = {"up": source or {"template": "/:files/up"}, "key": "/:files/key"}
            return self.problems(json.dumps({
                "services": {"lb": {"ports": {"http": 80, "peer": 81}, "files": files}, "bare": {},
                             "app": {"ports": {"http": 8080}},
                             "web": {"command": ["/bin/web"], "copies": 2, "ports": {"http": "auto"}}},
                "files": {"up": {"content": text}, "key": {"content": "k\n"}}}), "--check")

        for text, advice, *source in (
                ("listen ${BLIXARD_PORT_HTTP};", "nothing replaces ${BLIXARD_PORT_HTTP} in a template; write {{port"),
                ("include $BLIXARD_FILES/key;", "nothing replaces $BLIXARD_FILES in a template"),
                ("{{range app}}{{address}}:{{port http}}{{end}}", "own port, also in a range"),
                ("{{range app}}{{endpoint}} check {{port http}}{{end}}", "own port, also in a range"),
                ("{{range other}}{{address}}\n{{port http}}{{end}}", "own port, also in a range"),
                ("{{range lb}}{{endpoint}}{{end}}", "lb has several ports"),
                ("{{range bare}}{{address}}{{end}}", "bare has no ports"),
                ("{{range app.http}}{{endpoint}}{{end}}", 'no service "app.http"'),
                ("{{range .Endpoints}}{{endpoint}}{{end}}", 'no service ".Endpoints"'),
                ("{{range web}}{{endpoint}}{{end}}", "nothing in the range separates"),
                ("{{range web}}server {{address}}:8080;{{end}}", "8080 is not the port http of web"),
                ("listen {port http};", "two braces on each side"),
                ('key "{{value key}}";', "splits this line"),
                ("{{range app}}{{endpoint}}{{end}}", "up is no template", "/:files/up"),
                ("listen {{ port http }};", "up is no template", {"from": "/:files/up", "mode": "0444"})):
            with self.subTest(text):
                problem, = problems(text, *source)
                self.assertEqual(problem["severity"], "warning")
                self.assertIn(advice, problem["message"])
                self.assertTrue(problem["advisory"], "a right file can look the same, so --strict allows it")
        for text, *source in (["{{range web}}port={{port}}; echo ${port} ${x:-${node}}\n{{end}}"],
                              ["{{range app}}{{address}}:8080{{end}} {{range web}}{{endpoint}},{{end}}"],
                              ['bind :{{"$"}}{BLIXARD_PORT_HTTP} ${HOME} {port}\n{{value key}}\n'],
                              ["{{range lb}}{{port_name}}={{endpoint}}{{end}}{{range app.1}}{{end}}"],
                              ["{{range lb http}}{{address}}:{{port peer}}{{end}}"],
                              ["{{ range .Alerts }}{{ port }} {{ value }}{{ end }}", "/:files/up"]):
            with self.subTest(text):
                self.assertEqual(problems(text, *source), [])

    def test_what_is_meant_gets_none(self):
        for text in MEANT:
            with self.subTest(text=text):
                self.assertEqual(self.problems(text, "--check"), [])

    def test_a_dump_says_that_the_syntax_of_a_shell_is_meant(self):
        self.blixard("svc", "define", "odd", "--env", "A=${HOME}", "--", "/bin/odd", "$HOME", "&&", ">", "/log", "a,")
        self.addCleanup(self.blixard, "svc", "rm", "odd")
        self.assertEqual(self.problems(self.blixard("dump").out, "--check"), [])

    def test_a_name_in_after_is_looked_up_for_each_kind_of_entry(self):
        self.blixard("deploy", "define", "pool", "--copies", "0", "--", "/bin/pool")
        for text in ("services: {idle: {after: [pool, typo]}}", "jobs: {once: {after: [pool, typo]}}"):
            problem, = self.problems(text, "--dry-run")
            self.assertIn("waits for typo, which does not exist", problem["message"])


class Units(WithMember):
    def apply(self, text, *words, code=0):
        return self.blixard("apply", "-", "--timeout", "1m", *words, stdin=text, code=code)

    def tearDown(self):
        self.apply("{services: {}, vms: {}, jobs: {}}", "--prune")

    def test_a_file_cannot_share_the_unit_of_a_deployment(self):
        for text in ("services: {nginx: {}, web: {unit: nginx.service, copies: each-node}}",
                     "services: {a: {unit: x.service, copies: 2}, b: {unit: x.service, copies: each-node}}",
                     "services: {a: {unit: w@.service, copies: 2}, b: {unit: w@.service, copies: 1}}",
                     "services: {a: {unit: w@.service, copies: 2}, b: {unit: w@7.service}}",
                     "services: {a: {unit: w@1.service, copies: 2}, b: {unit: w@.service, copies: 1}}",
                     "services: {a: {command: [/a], copies: 2}, b: {unit: a.2.service}}",
                     "{services: {a: {copies: 2}}, jobs: {b: {unit: a.service}}}",
                     "{services: {a: {unit: microvm@b.service}}, vms: {b: {copies: 2}}}"):
            with self.subTest(text=text):
                for words in (["--check"], ["--dry-run"], []):
                    self.assertRegex(self.apply(text, *words, code=5).err, r":1: error: .*its unit \S+ belongs to")

    def test_units_that_only_look_alike_pass(self):
        self.apply("""services:
          a: {unit: w@.service, copies: 0}
          a.3: {unit: w@3.service}
          b: {unit: w@main.service}
          c: {unit: x.service, copies: 0}
          d: {unit: x.service, manager: "user:1000"}
          e: {command: [/e], copies: 0}
          f: {unit: e.service}""")

    def check_verbs(self):
        self.blixard("svc", "define", "nginx")
        self.blixard("deploy", "define", "web", "--copies", "0", "--unit", "web-1.service")
        self.blixard("deploy", "define", "pool", "--copies", "0", "--unit", "w@.service")
        self.blixard("svc", "define", "one", "--unit", "v@1.service")
        for rival, words in (
                ("service nginx", ["deploy", "define", "new", "--copies", "1", "--unit", "nginx.service"]),
                ("service nginx", ["deploy", "set", "web", "--unit", "nginx.service"]),
                ("service one", ["deploy", "set", "web", "--unit", "v@.service"]),
                ("deployment web", ["deploy", "set", "pool", "--unit", "web-1.service"]),
                ("deployment web", ["svc", "define", "web-1"]),
                ("deployment pool", ["svc", "set", "nginx", "--unit", "w@12.service"]),
                ("deployment web", ["job", "define", "once", "--unit", "web-1.service"])):
            with self.subTest(words=words):
                self.assertIn(f"belongs to {rival}:", self.blixard(*words, code=5).err)

    def test_the_verbs_refuse_it(self):
        self.check_verbs()

    def test_also_among_so_many_records_that_a_filter_spares_the_search(self):
        many = {f"s{i}": {"copies": 0} if i % 2 else {} for i in range(300)}
        self.apply(json.dumps({"services": many}))
        self.check_verbs()
        self.apply("services: {a: {unit: y@2.service}, b: {unit: y@.service, copies: 0}}", code=5)
        self.apply("services: {a: {unit: y@2.service, copies: 0}, b: {unit: y@.service, copies: 0}}", code=5)

    def test_also_with_sharded_services(self):
        self.blixard("shard", "add", "svc", "/:services", "--groups", "2", "--slots", "4", "--wait")
        self.addCleanup(self.blixard, "shard", "rm", "svc", "--wait")
        self.check_verbs()

    def test_one_transaction_can_pass_a_unit_on(self):
        self.apply("services: {a: {unit: x.service, copies: 0}, b: {unit: y.service, copies: 0, wanted: stopped}}")
        self.apply("services: {a: {unit: y.service, copies: 0}, b: {unit: x.service, copies: 0, wanted: stopped}}")
        self.apply("services: {a: {unit: y.service, copies: 0}, x: {}}", code=5)
        self.apply("services: {a: {unit: y.service, copies: 0}, x: {}}", "--prune")


unittest.main()
