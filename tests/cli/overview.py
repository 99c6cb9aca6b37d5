#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""overview.py BLIXARD: ls, and the verbs that take the name of any kind. No node can run anything."""
import json
import time
import unittest

from member import PATIENCE, WithMember

NOUNS = {"db": "svc", "shop": "deploy", "sum": "job", "guest": "vm"}


class Overview(WithMember):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.blixard("shell", "--timeout", "1m", stdin="""
            svc define db
            svc define dc
            deploy define shop --copies 3 --address 10.0.0.50 -- /bin/shop
            job define sum --calendar 2199-01-01 -- /bin/true
            vm define guest""")

    def say(self, line, code=0):
        return self.blixard(*line.split(), "--timeout", "1m", code=code)

    def rows(self):
        return {row["name"]: row for row in self.json("ls", "--consistent", "--timeout", "1m")["items"]}

    def until(self, is_so):
        deadline = time.monotonic() + PATIENCE
        while not is_so():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)  # between two polls, which the deadline bounds

    def test_each_thing_is_one_row_of_its_kind(self):
        self.until(lambda: self.say("svc show shop.address", code=None).returncode == 0)
        self.assertEqual([(name, row["kind"]) for name, row in self.rows().items()],
                         [("db", "service"), ("dc", "service"), ("shop", "deployment"), ("sum", "job"),
                          ("guest", "VM")])
        table = self.say("ls --consistent").out
        self.assertRegex(table, r"(?m)^dc +service +Stopped +0/0 +- *$")
        self.assertRegex(table, r"(?m)^sum +job +\w+ +- +- .*next run at 2199-01-01T00:00:00")

    def test_a_row_has_the_verdict_and_the_cause_of_the_status(self):
        def agrees(name):
            row, status = self.rows()[name], self.json("status", name, code=None)
            return row["state"] == status["verdict"] == "Down" and row["cause"] == status["cause"]

        self.say("start db")
        self.addCleanup(self.say, "stop db --wait")
        for name, ready in ("db", "0/1"), ("shop", "0/3"):
            self.until(lambda name=name: agrees(name))
            self.assertRegex(self.say("ls").out, rf"(?m)^{name} +\w+ +Down +{ready} .*No suitable nodes")

    def test_a_stopped_deployment_wants_no_copies(self):
        self.assertIn("version", self.json("stop", "shop", "--wait"))
        self.addCleanup(self.say, "start shop")
        row = self.rows()["shop"]
        self.assertEqual((row["state"], row["wanted"], row["note"]), ("Stopped", 0, ""))

    def test_start_runs_a_job_and_stop_ends_the_run(self):
        run = int(self.say("start sum").out)
        self.assertIn(self.rows()["sum"]["state"], ("Queued", "Starting"))
        self.say("stop sum --wait")
        row = self.rows()["sum"]
        self.assertEqual((row["last_run"]["number"], row["last_run"]["state"]), (run, "Stopped"))
        self.assertRegex(row["note"], "^last run Stopped at .*; next run at 2199")

    def test_status_is_that_of_the_noun(self):
        def both(name, noun, options):
            return {(done.returncode, done.out, done.err) for done in (
                self.say(f"{words} {name} {options}", code=None) for words in ("status", f"{noun} status"))}

        for name, noun in NOUNS.items():
            for options in "", "--consistent -o json":
                # The leader may change the record between the two.
                self.until(lambda words=(name, noun, options): len(both(*words)) == 1)
        self.say("status shop", code=1)
        self.assertIn("members", self.json("status"))

    def test_restart_of_a_deployment_is_a_rollout(self):
        version = self.json("status", "shop", "--consistent", code=None)["version"]
        self.say("restart shop")
        self.assertEqual(self.json("status", "shop", "--consistent", code=None)["version"], version + 1)

    def test_a_wait_ends_as_that_of_the_noun(self):
        # On a busy machine the time may end before the wait begins.
        self.until(lambda: "0 are ready" in self.blixard(*"start shop --wait --timeout 1s".split(), code=None).err)
        self.blixard(*"start shop --wait --timeout 1s".split(), code=6)
        self.assertIn("vm restart guest: ", self.say("restart guest", code=5).err)

    def test_what_has_no_meaning_is_refused(self):
        for line, text in (("restart sum", '"blixard start sum" runs it again'),
                           ("start shop --node first", "--node does not apply to a deployment"),
                           ("start sum --force", "--force does not apply to a job"),
                           ("status --consistent", "--consistent needs NAME"),
                           ("stop a/b", "must be a name")):
            self.assertIn(text, self.say(line, code=2).err)

    def test_each_option_of_the_nouns_can_be_given(self):
        options = {(verb["noun"], verb["verb"]): {option["name"] for option in verb["options"]}
                   for verb in self.json("--help")["verbs"]}
        for verb in "status", "start", "stop", "restart":
            own = [options.get((noun, "run" if (noun, verb) == ("job", "start") else verb), set())
                   for noun in NOUNS.values()]
            self.assertEqual(options[verb, None], set().union(*own), verb)

    def test_an_unknown_name_gets_near_names(self):
        for line, text in (("status shpo", 'did you mean "shop"?'), ("stop da", 'did you mean "db" or "dc"?'),
                           ("start summ", 'did you mean "sum"?'), ("restart db.service", 'did you mean "db"?'),
                           ("stop nothing", '"blixard ls" lists them')):
            self.assertIn(text, self.say(line, code=4).err)
        self.assertEqual(json.loads(self.say("stop nothing -o json", code=4).err)["error"]["name"], "BLX_ENOENT")

    def test_a_verb_of_the_wrong_noun_names_the_one_that_does_it(self):
        for line, meant in (("job run shop", "deploy start shop"), ("deploy start sum", "job run sum"),
                            ("deploy stop db", "svc stop db"), ("deploy status db", "svc status db"),
                            ("svc restart shop", "deploy restart shop"), ("svc logs shop", "logs shop")):
            self.assertIn(f'"blixard {meant}"', self.say(line, code=4).err)
        self.assertNotIn("did you mean", self.say("deploy restart sum", code=4).err)

    def test_completion_offers_the_names_of_all_kinds(self):
        for verb in "status", "start", "stop", "restart":
            # A busy machine may miss the time limit of completion.
            self.until(lambda verb=verb: set(NOUNS) <= {
                line.split("\t")[0] for line in
                self.blixard("completion", "line", "--", f"blixard {verb} ", code=None).out.splitlines()})

    def test_a_shell_runs_them_over_its_connection(self):
        lines = self.blixard("shell", "-o", "json", "--timeout", "1m", stdin="stop dc\nstatus dc\nls").out.splitlines()
        done, status, overview = map(json.loads, lines)
        self.assertEqual((done, status["verdict"], overview["primary"]), ({"done": "stop", "name": "dc"}, "Idle", True))


unittest.main()
