#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""terminal.py BLIXARD editline|plain: completion in the real shells, the shell of the command,
suggestions, progress bars and colours."""
import shutil
import sys
import time
import unittest

from member import BLIXARD, PATIENCE, Terminal, WithMember

HAS_EDITOR = sys.argv.pop(1) == "editline"

# What is typed, and the last words that the command then gets.
TYPED = [
    ("clus\tpro\tfi\t", "<cluster><promote><first>"),
    ("kv get /app/w\tp\tx", "</app/web/port><x>"),
    ("kv get /app/tw\t", "</app/two $words'!>"),
    ("kv get /app/two\\ \t", "</app/two $words'!>"),
    ("kv get '/app/tw\t", "</app/two $words'!>"),
    ("kv get '/none\t", "</none #>"),
    ("kv get /:servi\tweb-f\t", "</:services/web-front>"),
    ("svc stop web-f\t--wait-r\t", "<web-front><--wait-ready>"),
    ("vm start gu\t", "<guest>"),
    ("status --output=j\t", "<--output=json>"),
    ("kv import sam\t", "<sample.json>"),
]


class Terminals(WithMember):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        (cls.dir / "sample.json").touch()
        (cls.dir / "show").write_text("""printf '<%s>' "$@"; echo isdone""")
        cls.blixard("shell", stdin="""
            kv put /app/web/port 80
            kv put "/app/two $words'!" 2
            svc define web-front
            vm define guest""")

    def words(self, line):
        """A busy machine may miss the time limit, and then gets no words of the cluster."""
        until = time.monotonic() + PATIENCE
        while time.monotonic() < until:
            lines = self.blixard("completion", "line", "--", line, code=None).out.splitlines()
            if lines[1:]:
                return [one.split("\t")[0] for one in lines[1:]]
        return []

    def complete_in(self, argv, setup):
        if not shutil.which(argv[0]):
            self.skipTest(f"{argv[0]} is not installed")
        with Terminal(argv, self.env) as terminal:
            terminal.type(f"{setup}; printf '%s%s\\n' is ready\r")
            terminal.until("isready")
            for keys, words in TYPED:
                until, got = time.monotonic() + PATIENCE / 4, ""
                while not got.endswith(words) and time.monotonic() < until:
                    # The comment closes a quote that stays open if completion misses its time limit.
                    terminal.type(f"blixard {keys}\x01sh show \x05 #'\r")
                    got = terminal.until("isdone")
                self.assertEqual(got[-len(words):], words, keys)

    def test_bash_completes(self):
        self.complete_in(["bash", "--norc"], "source <(blixard completion bash)")

    def test_zsh_completes_with_the_installed_script(self):
        (self.dir / "_blixard").write_text(self.blixard("completion", "zsh").out)
        self.complete_in(["zsh", "-f", "-o", "interactive_comments"],
                         "bindkey -e; fpath=(~ $fpath); autoload compinit; compinit -u -D")

    def test_fish_completes(self):
        (self.dir / ".local/share/fish/generated_completions").mkdir(parents=True)  # or it makes them
        self.complete_in(["fish", "--no-config"],
                         "set fish_autosuggestion_enabled 0; blixard completion fish | source")

    def test_every_verb_and_option_is_offered(self):
        verbs = self.json("--help")["verbs"]
        self.assertEqual(set(self.words("blixard ")), {verb["noun"] for verb in verbs})
        self.assertEqual(self.words("blixard -o json vm "),
                         [verb["verb"] for verb in verbs if verb["noun"] == "vm"])
        self.assertEqual(self.words("blixard apply -"), [
            f"--{option['name']}" for verb in verbs if verb["noun"] == "apply" for option in verb["options"]])
        self.assertEqual(self.words("A=1 blixard token create --role l"), ["learner"])
        self.assertEqual(self.words("blixard config set quota.k"), ["quota.keys"])
        self.assertEqual(self.words("blixard config set autopilot.e"), ["autopilot.exempt"])
        self.assertEqual(self.words("blixard kv get /x /app/web/port"), ["/app/web/port"])

    def test_a_cut_list_has_no_false_common_beginning(self):
        self.blixard("kv", "import", stdin="".join(
            f'{{"path":"/many/k{i:04}","value":""}}' for i in range(1100)))
        self.assertIn("/many/k", self.words("blixard kv get /many/k"))
        self.assertEqual(len(self.words("blixard kv get /many/k109")), 10)

    def test_completion_takes_under_200_ms_if_no_member_answers(self):
        self.freeze()
        for line in ("blixard kv get /a", "blixard node drain ", "blixard --socket /none svc stop "):
            until, took = time.monotonic() + PATIENCE, 1
            while took >= 0.2 and time.monotonic() < until:  # the best run shows the limit
                began = time.monotonic()
                done = self.blixard("completion", "line", "--", line, code=None)
                took = time.monotonic() - began
            self.assertLess(took, 0.2)
            self.assertEqual((done.out.splitlines()[1:], done.err), ([], ""))

    def test_a_wrong_word_gets_a_suggestion(self):
        for words, meant in (("machine ls", '"blixard vm"'), ("kv rn /a", '"rm"'), ("put /a 1", '"kv put"'),
                             ("drain n1", '"node drain"'), ("aply", '"apply"'), ("kv improt", '"import"'),
                             ("apply --prnue", "--prune"), ("status -socket x", "--socket")):
            self.assertIn(f"did you mean {meant}?", self.blixard(*words.split(), code=2).err)

    def test_the_word_help_explains_and_runs_nothing(self):
        for words in ([], ["kv"], ["kv", "put", "/helped", "1"]):
            self.assertEqual(self.blixard("help", *words).out, self.blixard(*words, "--help").out)
        self.blixard("kv", "get", "/helped", code=4)

    def test_help_in_the_shell_is_that_of_the_command(self):
        for line in ("help", "help shell", "-o json help shell", "help kv put /helped 1 --"):
            self.assertEqual(self.blixard("shell", stdin=line).out, self.blixard(*line.split()).out)
        self.blixard("kv", "get", "/helped", code=4)

    def test_a_script_keeps_its_one_connection(self):
        socket = self.env["BLIXARD_SOCKET"]
        self.addCleanup(shutil.move, f"{socket}.away", socket)
        done = self.blixard("shell", stdin=f"""lock l mv {socket} {socket}.away
            kv put /s 'a  "b"'\\ c # no new connection is possible now
            kv get /s
            kv get /s -o json
            exit
            kv get /absent""")
        self.assertEqual(done.out.splitlines()[1], 'a  "b" c')
        self.assertIn('"path":"/s"', done.out.splitlines()[2])

    def test_a_script_stops_at_the_first_failure(self):
        script = "kv get /absent\nkv put /later 1\n"
        self.assertIn("line 1 has exit code 4", self.blixard("shell", stdin=script, code=4).err)
        self.blixard("kv", "get", "/later", code=4)
        self.assertEqual(self.json("shell", "--keep-going", stdin=script, code=4)["path"], "/later")
        for line in ("kv put /x", "kv put /x 'open", "kv put /x a\0b", "shell"):
            self.blixard("shell", stdin=f"{line}\nkv put /x 1\n", code=2)
        self.blixard("kv", "get", "/x", code=4)

    def test_an_error_ends_its_verb_and_leaves_nothing_for_the_next_line(self) -> None:
        lines = ["svc define half --env A=1 --spread zone=x", "config set host.lease never",
                 "svc owner a/b --is first", "svc show half", "kv get /app/web/port -o json"]
        done = self.blixard("shell", "--keep-going", stdin="\n".join(lines), code=2)
        alone = "".join(self.blixard(*line.split(), code=None).err for line in lines)
        self.assertEqual([line for line in done.err.splitlines() if "shell: line" not in line],
                         alone.splitlines())
        self.assertIn("line 4 has exit code 4", done.err)
        self.assertIn('"value":"80"', done.out)

    def test_ctrl_c_ends_a_command_and_not_the_shell(self):
        with Terminal([BLIXARD, "shell"], self.env) as terminal:
            terminal.until("blixard> ")
            terminal.type("watch /app/web/port --from 1\r")
            terminal.until("80")
            terminal.type("\x03")
            terminal.until("blixard> ")
            terminal.type("exit\r")
            self.assertEqual(terminal.end()[0], 0)

    @unittest.skipUnless(HAS_EDITOR, "built without libedit")
    def test_the_shell_completes_and_remembers(self):
        history = self.dir / ".blixard_history"
        with Terminal([BLIXARD, "shell"], self.env) as terminal:
            terminal.until("blixard> ")
            for line in (" kv put /secret 1", "vers\t--outp\tjs\t"):
                terminal.type(line + "\r")
                answer = terminal.until("\nblixard> ")
            self.assertIn('{"version":', answer)
        self.assertNotIn("secret", history.read_text())
        self.assertEqual(history.stat().st_mode & 0o77, 0)
        with Terminal([BLIXARD, "shell"], self.env) as terminal:
            terminal.until("blixard> ")
            terminal.type("\x1b[A\r")
            terminal.until('{"version":')

    def test_only_a_terminal_gets_colours_and_only_without_no_color(self):
        words = ["apply", "--dry-run", "-f", self.dir / "colours.json"]
        words[-1].write_text('{"services": {"new": {}}}')
        self.assertNotIn("\x1b", self.blixard(*words).out)
        for more, has in (({}, True), ({"NO_COLOR": ""}, True), ({"NO_COLOR": "1"}, False),
                          ({"TERM": "dumb"}, False)):
            with Terminal([BLIXARD, *words], self.env | more) as terminal:
                self.assertEqual("\x1b[32m+ service new" in terminal.end()[1], has, more)

    def test_only_a_terminal_gets_a_bar_and_only_after_a_second(self):
        began = time.monotonic()
        with Terminal([BLIXARD, "bench", "--writers", "1", "--duration", "2300ms"], self.env) as terminal:
            terminal.until("\rbench [")
            self.assertGreater(time.monotonic() - began, 0.9)
            self.assertRegex(terminal.end()[1], r"\r\x1b\[K[^\r\x1b]")  # erased before the result
        self.assertEqual(self.blixard("bench", "--writers", "1", "--duration", "1200ms").err, "")


unittest.main()
