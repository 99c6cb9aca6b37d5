#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""conformance.py BLIXARD LIBRARY -- NAME COMMAND... [-- NAME COMMAND...]...

Runs conformance.txt through each interpreter, against one cluster of three members. README.md
describes the script and the interpreters.
"""
import contextlib
import itertools
import os
import pathlib
import re
import select
import signal
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).parent
SKIP = 77
ANSWER_TIMEOUT_S = 30


def end(process):
    process.kill()
    process.wait()


class Cluster:
    """Three members on loopback. The interpreters talk to the first one."""

    def __init__(self, blixard, stack):
        work = stack.enter_context(tempfile.TemporaryDirectory(prefix="blixard-bindings."))
        ports = set()
        while len(ports) < 3:
            ports.add(int(subprocess.check_output([sys.executable, HERE / "../support/port.py"])))
        names = ("n1", "n2", "n3")

        def run(*words):
            done = subprocess.run([blixard, *words], capture_output=True, text=True, check=False)
            if done.returncode != 0:
                sys.exit(f"blixard {' '.join(words)}: {done.stderr}")

        run("cluster", "init", "--bundle", f"{work}/keys",
            *(f"{name}=127.0.0.1:{port}" for name, port in zip(names, ports)))
        self.members = []
        for name in names:
            run("cluster", "init", "--data-dir", f"{work}/{name}", "--from",
                f"{work}/keys/{name}.bundle")
            self.members.append(subprocess.Popen(
                [blixard, "node", "run", "--data-dir", f"{work}/{name}", "--socket",
                 f"{work}/{name}.sock"], stderr=subprocess.DEVNULL))
            stack.callback(end, self.members[-1])
        run("--socket", f"{work}/n1.sock", "--timeout", "30s", "cluster", "wait")
        self.address = f"unix:{work}/n1.sock"

    def cause(self, fault):
        first = self.members[0]
        if fault == "@pause":
            first.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, first.pid, os.WSTOPPED)
        elif fault == "@resume":
            first.send_signal(signal.SIGCONT)
        elif fault == "@lose-majority":
            for member in self.members[1:]:
                end(member)
        else:
            sys.exit(f"conformance.txt: {fault} is no fault")


class Interpreter:
    def __init__(self, name, command, env, variables):
        self.name, self.variables = name, {**variables, "me": name}
        self.process = subprocess.Popen(command, env=env, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)
        self.steps = 0
        self.verdict = None

    def expand(self, text):
        text = re.sub(r"'(\w*)'", lambda match: "x" + match[1].encode().hex(), text)
        return re.sub(r"\$(\w+)", lambda match: self.variables[match[1]], text).split()

    def send(self, step):
        with contextlib.suppress(BrokenPipeError):  # check() reports the exit
            print(*self.expand(step), file=self.process.stdin, flush=True)

    def matches(self, expected, word):
        if expected.startswith("?"):
            name, _, bound = expected[1:].partition(">")
            self.variables[name] = word
            return word.isdigit() and int(word) > int(bound or 0)
        return expected == "*" or word in expected.split("|")

    def check(self, where, step, expected):
        if not select.select([self.process.stdout], [], [], ANSWER_TIMEOUT_S)[0]:
            self.verdict = f"FAILED at {where}: {step}: no answer"
            return
        words, wanted = self.process.stdout.readline().split(), self.expand(expected)
        if not words and self.steps == 0 and self.process.wait(ANSWER_TIMEOUT_S) == SKIP:
            self.verdict = "skipped"
        elif len(words) != len(wanted) or not all(map(self.matches, wanted, words)):
            self.verdict = (f"FAILED at {where}: {step}\n  expected: {' '.join(wanted)[:200]}\n"
                            f"  got:      {' '.join(words)[:200]}")
        self.steps += 1

    def finish(self):
        if self.verdict is None:
            self.process.stdin.close()
            status = self.process.wait(ANSWER_TIMEOUT_S)
            self.verdict = f"FAILED: exit {status}" if status else f"{self.steps} steps passed"
        print(f"{self.name}: {self.verdict}")


def play(cluster, interpreters):
    for number, line in enumerate((HERE / "conformance.txt").read_text().splitlines(), 1):
        if line.startswith("@"):
            cluster.cause(line)
        elif line and not line.startswith("#"):
            step, _, expected = (part.strip() for part in line.partition("=>"))
            running = [each for each in interpreters if each.verdict is None]
            for each in running:
                each.send(step)
            for each in running:
                each.check(f"conformance.txt:{number}", step, expected or "ok")


def main(blixard, library, *words):
    commands = [list(group) for is_dashes, group in itertools.groupby(words, "--".__eq__)
                if not is_dashes]
    library = os.path.abspath(library)
    env = {**os.environ, "BLIXARD_LIBRARY": library, "LD_LIBRARY_PATH": os.path.dirname(library)}
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    with contextlib.ExitStack() as stack:
        cluster = Cluster(blixard, stack)
        variables = {"address": cluster.address, "large": "x" + bytes(range(256)).hex() * 400}
        interpreters = []
        for name, *command in commands:
            interpreters.append(Interpreter(name, command, env, variables))
            stack.callback(end, interpreters[-1].process)
        play(cluster, interpreters)
        for each in interpreters:
            each.finish()
    if all(each.verdict == "skipped" for each in interpreters):
        return SKIP
    return int(any(each.verdict.startswith("FAILED") for each in interpreters))


sys.exit(main(*sys.argv[1:]))
