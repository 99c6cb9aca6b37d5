# SPDX-License-Identifier: Apache-2.0
"""The interface of the command of any release, as facts: pairs of a subject and one word about it."""

import http.client
import json
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path

from members import LONG_S, Member, run, until

HERE = Path(__file__).resolve().parent
COMMANDS = HERE / "commands.txt"
HTTP_PORT = 7480
TOKEN = "a-token-that-protects-nothing"
# Whether these are there depends on the host or on timing. The schemas have them.
VOLATILE = (".findings[]", ".loop_stalls[]", ".capabilities[]", ".state_ms", ".sync_p99_us")
NO_KEYS = {"config", "dev", "help", "output"}  # the other options of "node run" are keys
TYPES = {dict: "object", list: "array", str: "string", int: "integer", float: "number", bool: "boolean"}


# ---- verbs and options ----

def verbs_of_text(command):
    """Reads the help of a release that has none as JSON."""
    for name in re.findall(r"(?m)^  ([a-z]+(?: [a-z][a-z-]*)?)(?= |$)", run(command, "--help")):
        rows = re.findall(r"(?m)^  (?:-(\w), )?--([a-z-]+)(?: (\S+))?", run(command, *name.split(), "--help"))
        yield name, {"options": [{"letter": letter or None, "name": option, "argument": argument or None}
                                 for letter, option, argument in rows]}


def verbs_of(command):
    text = run(command, "-o", "json", "--help")
    if not text.startswith("{"):
        return dict(verbs_of_text(command))
    return {" ".join(filter(None, (verb["noun"], verb["verb"]))): verb for verb in json.loads(text)["verbs"]}


def choices_of(option):
    argument = option["argument"] or ""
    return argument.split("|") if re.fullmatch(r"[a-z-]+(\|[a-z-]+)+", argument) else []


def verb_facts(verbs):
    """An option that takes a value ends with "=". A number is a count of arguments that the verb takes."""
    for name, verb in verbs.items():
        subject = f"verb {name}"
        if "arguments_min" in verb:
            most = verb["arguments_max"]
            yield from ((subject, str(count)) for count in range(verb["arguments_min"], 1 + min(4, most or 0)))
            if most is None:
                yield from ((subject, word) for word in ("many", *map(str, range(verb["arguments_min"], 5))))
        for option in verb["options"]:
            spelled = "--" + option["name"] + ("=" if option["argument"] else "")
            yield subject, spelled
            yield from ((subject, spelled + choice) for choice in choices_of(option))
            if option["letter"]:
                yield subject, f"-{option['letter']},{spelled}"


# ---- configuration ----

def key_facts(command, verbs, work):
    """A member that accepts its configuration goes on to find that its data directory is missing."""
    missing = f"{work}/none"
    base = {"data-dir": missing, "socket": "none", "run-dir": missing}
    samples = {None: ["no"], "N": ["100", "1048576"], "HOST:PORT": ["127.0.0.1:1"], "ZONE": ["z"], "TIME": ["60m"]}
    needed = {"http": {"http": "127.0.0.1:1"}, "backup": {"backup-dir": missing}}  # by the keys that begin so
    for option in verbs["node run"]["options"]:
        key = option["name"]
        if key in NO_KEYS:
            continue
        for value in choices_of(option) or samples.get(option["argument"], [missing]):
            keys = {**base, **needed.get(key.split("-")[0], {}), key: value}
            Path(work, "conf").write_text("".join(f"{name} = {text}\n" for name, text in keys.items()))
            done = subprocess.run([command, "node", "run", "--config", f"{work}/conf"], capture_output=True,
                                  timeout=LONG_S, check=False)
            if done.returncode == 4 or b": not found: " in done.stderr:  # 2efc159 exits with 1
                yield f"key {key}", value.replace(missing, "PATH")


def setting_facts(member):
    for line in member("config", "ls").splitlines()[1:]:
        yield f"setting {line.split()[0]}", "known"
    for name, setting in member.json("config", "ls").items():
        if setting.get("set") is False and name != "version":  # the leader sets it soon after the start
            yield f"setting {name}", f"default={setting['value']}"


# ---- JSON ----

def keys_of(document, path=""):
    """Yields the path of each key, and again with its type unless the value is null."""
    if path.endswith(VOLATILE):
        return
    if path:
        yield path
    if document is not None:
        yield f"{path or '.'}:{TYPES[type(document)]}"
    if isinstance(document, dict):
        for key, value in document.items():
            yield from keys_of(value, f"{path}.{key}")
    elif isinstance(document, list):
        for value in document:
            yield from keys_of(value, f"{path}[]")


def keys_of_lines(output):
    for line in output.decode().splitlines():
        if line.startswith(("{", "[")):
            document = json.loads(line)
            yield from keys_of(document)
            if isinstance(document, dict) and isinstance(document.get("error"), dict):
                yield f".error.code={document['error']['code']}"


def schema_nodes(schema, common, path="", refs=()):
    """Yields each part of a schema with the path that it describes."""
    if not isinstance(schema, dict):
        return
    if "$ref" in schema:
        file, pointer = schema["$ref"].split("#") if "#" in schema["$ref"] else (schema["$ref"], "")
        if schema["$ref"] not in refs:
            target = common[file]
            scope = {**common, "": target}
            for step in pointer.split("/")[1:]:
                target = target[step]
            yield from schema_nodes(target, scope, path, (*refs, schema["$ref"]))
        return
    yield path, schema
    parts = [(one, path) for kind in ("anyOf", "oneOf", "allOf") for one in schema.get(kind, [])]
    parts += [(one, f"{path}.{key}") for key, one in schema.get("properties", {}).items()]
    parts += [(one, f"{path}.*") for one in schema.get("patternProperties", {}).values()]
    parts += [(schema.get("additionalProperties"), f"{path}.*"), (schema.get("items"), f"{path}[]")]
    for part, where in parts:
        yield from schema_nodes(part, common, where, refs)


def schema_facts(source):
    """live-schema holds the command to its schemas. "!": the key is always there. "?": it may be null."""
    schemas = {file.name: json.loads(file.read_text()) for file in Path(source, "docs/schema").glob("*.json")}
    for name, schema in schemas.items():
        subject, types = f"schema {name}", {}
        for path, part in schema_nodes(schema, {**schemas, "": schema}):
            kinds = part.get("type", [])
            types.setdefault(path, set()).update([kinds] if isinstance(kinds, str) else kinds)
            yield from ((subject, f"{path}.{key}!") for key in part.get("required", []))
            yield from ((subject, f"{path}={value}".replace(" ", "%20")) for value in part.get("enum", []))
        for path, kinds in types.items():
            yield subject, path or "."
            if kinds:
                typed = f"{path or '.'}:{'|'.join(sorted(kinds - {'null'}))}"
                yield from ((subject, typed + end) for end in (["?"] if "null" in kinds else ["?", ""]))
            if name == "apply-file.json":  # the command reads it, so a further type breaks no file
                yield from ((subject, f"{path}:{kind}{end}") for kind in kinds - {"null"} for end in ("?", ""))


# ---- a running member ----

def has(verbs, words):
    verb = verbs.get(" ".join(words[:2])) or verbs.get(words[0])
    given = {word[2:] for word in words if re.fullmatch(r"--[a-z-]+", word)} - {"nosuch"}
    return verb is not None and given <= {option["name"] for option in verb["options"]}


def verbs_without_line(verbs):
    lines = [re.sub("^(until|refused|unrun) ", "", line) + " " for line in COMMANDS.read_text().splitlines()]
    return sorted(verb for verb in verbs if not any(line.startswith(verb + " ") for line in lines))


def run_facts(member, verbs, work):
    variables = {"DIR": work}
    env = {**os.environ, "BLIXARD_SOCKET": str(member.socket)}
    for line in COMMANDS.read_text().splitlines():
        text, _, stdin = re.sub("^(until|refused) ", "", line).partition(" <<< ")
        words = shlex.split(text, comments=True)
        if not words or words[0] == "unrun" or not has(verbs, words):
            continue
        words = [re.sub(r"\$(\w+)", lambda name: variables.get(name[1], ""), word) for word in words]
        if line.startswith("until "):
            until(line, lambda words=words: member(*words))
        patience = ["--timeout", "30s"] if has(verbs, [*words[:2], "--timeout"]) else []
        done = subprocess.run([member.command, "-o", "json", *patience, *words], env=env, capture_output=True,
                              input=stdin.replace(";", "\n").encode(), timeout=LONG_S, check=False)
        variables.update(re.findall(r'"(lease|token)":"([^"]+)"', done.stdout.decode()))
        if done.returncode != 2 or line.startswith("refused "):
            yield f"run {line}", f"exit={done.returncode}"
            yield from ((f"run {line}", key) for key in keys_of_lines(done.stdout + done.stderr))


def quorum_facts(command, verbs, work):
    """One of two voters runs. On a busy machine, a try may time out before the member has answered."""
    member = Member(command, work, "q")
    voters = ["q=127.0.0.1:7420", "r=127.0.0.1:7421"]
    how = ["--name", "q", *voters]
    if has(verbs, ["cluster", "init", "--bundle"]):
        run(command, "cluster", "init", "--bundle", f"{work}/bundles", *voters)
        how = ["--from", f"{work}/bundles/q.bundle"]
    run(command, "cluster", "init", "--data-dir", member.dir, *how)
    member.start()
    try:
        output = until("a write fails for lack of a quorum",
                       lambda: member("kv", "put", "/a", "1", "-o", "json", "--timeout", "500ms", codes=(3,)))
    finally:
        member.kill()
    yield from (("run kv put, without a quorum", key) for key in ("exit=3", *keys_of_lines(output.encode())))


def routes_of(source):
    texts = [file.read_text() for file in Path(source, "cli").glob("http*.[ch]")]
    return set(re.findall(r'"(/[a-z./]*)"', "".join(texts)))


def route_facts(routes):
    for route in sorted(routes):
        for who, headers in (("anybody", {}), ("token", {"Authorization": f"Bearer {TOKEN}"})):
            connection = http.client.HTTPConnection("127.0.0.1", HTTP_PORT, timeout=LONG_S)
            connection.request("GET", route, headers=headers)
            answer = connection.getresponse()
            kind = answer.getheader("Content-Type", "").split(";")[0]
            if answer.status != 404:
                yield f"route {route}", f"{who}={answer.status},{kind}"
            if kind == "application/json":
                yield from ((f"route {route}", key) for key in keys_of(json.load(answer)))
            connection.close()


def member_facts(command, verbs, routes, work):
    """The member is a node, so that services can be placed. Nothing answers at the sockets that it gets."""
    tokens = Path(work, "tokens")
    tokens.touch(0o600)
    tokens.write_text(TOKEN + "\n")
    options = {"--run-dir": f"{work}/run", "--unit-dir": f"{work}/units", "--bus": f"unix:path={work}/bus",
               "--vm-socket": f"{work}/vm", "--logs-socket": f"{work}/logs", "--http": f"127.0.0.1:{HTTP_PORT}",
               "--http-tokens": tokens}
    member = Member(command, work, "a")
    run(command, "cluster", "init", "--name", "a", "--data-dir", member.dir, "a=127.0.0.1:7400")
    member.start("--services", *(word for option in options.items() if has(verbs, ["node", "run", option[0]])
                                 for word in option))
    try:
        member.wait_ready()
        yield from setting_facts(member)
        yield from run_facts(member, verbs, work)
        yield from route_facts(routes)
    finally:
        member.kill()


def describe(command, source, routes):
    """Returns the facts of a command and its source tree. It needs a network namespace of its own."""
    verbs = verbs_of(command)
    with tempfile.TemporaryDirectory(prefix="blx-interface-") as work:
        return {*verb_facts(verbs), *key_facts(command, verbs, work), *schema_facts(source),
                *member_facts(command, verbs, routes, work), *quorum_facts(command, verbs, work)}
