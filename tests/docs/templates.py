#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""templates.py SOURCE_ROOT: the templates of the command (cli/frame/text.h) name only keys that
docs/schema has, with known forms, and have no conditions.

A mistyped key would print nothing, or "-".
"""
import json
import pathlib
import re
import sys

sys.dont_write_bytecode = True
import common

ROOT = pathlib.Path(sys.argv[1])
LITERALS = re.compile(r'/\*.*?\*/|\'(?:\\.|[^\'\\])\'|(?P<joined>(?:"(?:\\.|[^"\\\n])*"\s*)+)', re.S)
# A format of json_pack(), or JSON itself.
IS_JSON = re.compile(r'\[?\{(s:|\\")')
COLUMNS = re.compile(r"struct status_column \w+\[[^]]*\] = \{(.*?)\};", re.S)
FORM = re.compile(r"json|count|list|f\d|ms\d|s|utc")
# No schema describes these: the command adds them only for its table, or they are in an open object.
UNDESCRIBED = {"meaning", "refusal"}


def properties(schema):
    if isinstance(schema, dict):
        yield from schema.get("properties", {})
    if isinstance(schema, (dict, list)):
        for part in schema.values() if isinstance(schema, dict) else schema:
            yield from properties(part)


def fields(code):
    """Yields each template with each of its fields. A column may be a bare key."""
    for match in LITERALS.finditer(code):
        text = re.sub(r'(?<!\\)"\s*"', "", match["joined"] or "").strip()[1:-1]
        if not IS_JSON.match(text):
            yield from ((text, field) for field in re.findall(r"(?<!\$)\{([^{}]*)\}", text))
    for columns in COLUMNS.findall(code):
        yield from ((key, key) for key in re.findall(r'\{"[^"]*", "(\w+)"', columns))


def mistakes(code, keys):
    for template, field in fields(code):
        path, has_form, form = field.partition(":")
        if re.search(r"\[.*\{.*\]", template):
            yield f'"{template}": a template has no conditions; write them in C'
        if has_form and not FORM.fullmatch(form):
            yield f'"{template}": there is no form "{form}"'
        for key in path.split("."):
            if key not in keys and not re.fullmatch(r"|-1|\d+|%zu", key):
                yield f'"{template}": no schema in docs/schema has the key "{key}"'


def faults():
    keys = UNDESCRIBED | {key for path in ROOT.glob("docs/schema/*.json")
                          for key in properties(json.loads(path.read_text()))}
    for planted in ('f("{naem}");', 'f("{" "name:f}");', 'f("[{name}|-]");', 'f("{state=Running}");',
                    'struct status_column c[] = {{"NAME", "naem"}, {0}};'):
        if not list(mistakes(planted, keys)):
            yield f"this test accepts {planted}"
    for path in sorted(ROOT.glob("cli/**/*.[ch]")):
        yield from (f"{path.relative_to(ROOT)}: {fault}" for fault in mistakes(path.read_text(), keys))


common.finish(faults())
