# SPDX-License-Identifier: Apache-2.0
"""Runs the command for schema.py, whose arguments it reads, and collects the faults in its output."""
import functools
import json
import os
import pathlib
import subprocess
import sys
import time

import jsonschema

ONE = sys.argv[1] == "--of"
BLIXARD, DIR, SCHEMAS, PORT = sys.argv[1:5] if not ONE else ("", "", sys.argv[3], "")
SOCKET = f"{DIR}/a.sock"
ENV = {k: v for k, v in os.environ.items() if not k.startswith("BLIXARD_")}
faults = []
ran = set()
shown = set()  # verbs of which a document was seen
TABLE = set()  # the names of all verbs; schema.py fills it


def load(name):
    return json.loads(pathlib.Path(SCHEMAS, name + ".json").read_text())


COMMON = load("common")


@functools.cache
def validator_of(name):
    schema = load(name)
    jsonschema.Draft7Validator.check_schema(schema)
    resolver = jsonschema.RefResolver(f"{name}.json", schema,
                                      store={"common.json": COMMON, "apply.json": load("apply")})
    return jsonschema.Draft7Validator(schema, resolver=resolver)


def check(name, document, what):
    for error in validator_of(name).iter_errors(document):
        at = "/".join(str(part) for part in error.absolute_path)
        faults.append(f"{what}: {name}.json: at \"{at}\": {error.message[:300]}")


def run(words, socket=SOCKET, stdin=b""):
    env = {**ENV, "BLIXARD_SOCKET": socket}
    try:
        return subprocess.run(
            [BLIXARD, *words], input=stdin, env=env, capture_output=True, timeout=60)
    except subprocess.TimeoutExpired as late:
        faults.append(f"{words}: did not end")
        return subprocess.CompletedProcess(words, -1, late.stdout or b"", late.stderr or b"")


def documents(what, output):
    """One on each line."""
    result = []
    for line in output.decode().splitlines():
        try:
            result.append(json.loads(line))
        except ValueError:
            faults.append(f"{what}: no JSON: {line[:200]}")
    return result


def printable(what, output):
    if any(byte < 0x20 and byte != 0x0A or byte == 0x7F for byte in output):
        faults.append(f"{what}: control bytes: {output[:200]!r}")


def said_once(what, output):
    for line in output.decode(errors="replace").splitlines():
        parts = line.split(": ")
        if line.startswith("blixard: ") and len(set(parts)) != len(parts):
            faults.append(f"{what}: twice: {line[:300]}")


def verb_of(words):
    for count in (2, 1):
        name = "-".join(words[:count])
        if name in TABLE:
            return name
    raise KeyError(words)


def json_run(*words, code=0, lines=1, stdin=b"", socket=SOCKET):
    """With -o json; lines None: any number of documents. Returns the documents."""
    name = verb_of(words)
    what = " ".join(words)
    before = list(words)
    at = before.index("--") if "--" in before else len(before)
    done = run(before[:at] + ["-o", "json"] + before[at:], socket, stdin)
    if code not in (None, done.returncode):
        faults.append(f"{what}: exit {done.returncode}, not {code}: {done.stderr[:300]!r}")
    found = documents(what, done.stdout)
    if lines is not None and len(found) != lines:
        faults.append(f"{what}: {len(found)} documents, not {lines}: {done.stdout[:200]!r}")
    for document in found:
        check(name, document, what)
        shown.add(name)
    if name != "node-run":  # whose standard error is its log
        for document in documents(what + " (error)", done.stderr):
            check("error", document, what)
    printable(what, done.stdout + done.stderr)
    ran.add(name)
    return found


def text_run(*words, code=0, stdin=b"", socket=SOCKET):
    """As text: nothing that a terminal obeys, and nothing twice."""
    what = " ".join(words) + " (text)"
    done = run(list(words), socket, stdin)
    if code not in (None, done.returncode):
        faults.append(f"{what}: exit {done.returncode}, not {code}: {done.stderr[:300]!r}")
    printable(what, done.stdout + done.stderr)
    said_once(what, done.stderr)
    return done.stdout.decode(errors="replace")


def both(*words, code=0, **more):
    found = json_run(*words, code=code, **more)
    text_run(*words, code=code)
    return found


def until(fact, what):
    end = time.monotonic() + 20
    while not fact():
        if time.monotonic() > end:
            sys.exit(f"FAILED: not so in time: {what}")
        time.sleep(0.05)  # between two polls
