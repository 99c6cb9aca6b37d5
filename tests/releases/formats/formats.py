#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A released cluster version is closed: what members store and exchange in it does not change.

formats.py check DESCRIBE            compares this tree with each ../RELEASE/formats.txt
formats.py record DESCRIBE RELEASE   writes that file from this tree

DESCRIBE is the program of describe.c, built from this tree. A line is "KIND NAME => WORDS":

  field, value   a field of a record, and a name that it may hold
  item           an item of an extension
  operation, setting
  gate           a constant that names a cluster version
  number         an enumerator or flag that is stored or sent
  format         the number of a format that has its own
  directory      a directory of the system's keys

"since" is the cluster version from which members may write it; 0: the tables name none.
"min", "max" and "bytes" are limits, which only a later version may widen.
"""

import re
import subprocess
import sys
from pathlib import Path

RELEASES = Path(__file__).resolve().parents[1]
SEPARATOR = " => "
VERSION = "cluster version"
LIMITS = {"min": -1, "max": 1, "bytes": 1}  # the direction in which each widens
COMMENT_OR_LITERAL = re.compile(r"""/\*.*?\*/|("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')""", re.S)
# The enums whose numbers are stored or sent, without "blx__".
ENUMS = """
    base_kind call_flags cargo_kind channel_flags channel_kind channel_step command_kind copy_command disk_level
    fresh_mode hello_role image_stage kind lane_kind ledger_kind ledger_verb list_flags mark_kind op position_kind
    region_flags region_role region_verb snapshot_consistency subject_kind txn_kind verdict views_flags wal_type
    watch_flags watch_start""".split()
DEFINES = {
    "gate": (r"BLX__FORMAT_\w+|BLX__(?:ACL|FEED_CHAINS|INVITE_REUSABLE)_VERSION", "since="),
    "format": (r"BLX__\w+_FORMAT|BLX__HELLO_M(?:AJ|IN)OR", "max="),
    "number": (r"BLX__FEATURE_\w+", ""),
}


def parse(text):
    pairs = (line.split(SEPARATOR) for line in text.splitlines() if not line.startswith("#"))
    return {subject: words.split() for subject, words in pairs}


def enumerators(code, name):
    """Yields each name with its value, as the source spells it."""
    found = re.search(rf"enum blx__{name} \{{(.*?)\}}", code, re.S)
    assert found, f"lib/ has no enum blx__{name}"
    base, offset = "0", -1
    for item in filter(None, re.sub(r"\s", "", found[1]).split(",")):
        enumerator, _, value = item.partition("=")
        base, offset = (value, 0) if value else (base, offset + 1)
        yield enumerator, str(int(base) + offset) if offset else base


def source_facts(code):
    for name in ENUMS:
        yield from ((f"number {enumerator}", [value]) for enumerator, value in enumerators(code, name))
    for kind, (names, key) in DEFINES.items():
        for name, value in re.findall(rf"(?m)^#define ({names}) +(\d+)\s*$", code):
            yield f"{kind} {name}", [key + value]
    yield from ((f"directory {name}", ["system"]) for name in re.findall(r'"/?(:[a-z][a-z-]+)[\\"/]', code))


def describe(program):
    files = sorted((RELEASES.parents[1] / "lib").rglob("*.[ch]"))
    code = COMMENT_OR_LITERAL.sub(r"\1", "".join(file.read_text() for file in files))
    facts = parse(subprocess.check_output([program], text=True))
    described = [facts.pop(subject) for subject in list(facts) if subject.startswith("table ")]
    tables = re.findall(r"struct blx__field \w+\[\w*\] =", code)
    if len(described) != len(tables):
        sys.exit(f"lib/ has {len(tables)} tables of fields, and describe.c prints {len(described)}: list all there")
    return facts | dict(source_facts(code))


def number_of(words, key):
    return next((int(word.split("=")[1]) for word in words if word.startswith(key + "=")), 0)


def is_widened(old, new):
    def rest(words):
        return [word for word in words if word.split("=")[0] not in LIMITS]

    return rest(old) == rest(new) and all(
        sign * number_of(new, key) >= sign * number_of(old, key) for key, sign in LIMITS.items())


def has_more_verbs(subject, old, new):
    """The last enumerator of a list of verbs only counts them."""
    return subject.endswith("_VERBS") and int(new[0]) > int(old[0])


def is_gated_by_table(subject, released):
    """Whether the addition must name its version. A field of a new record or object needs none of its own."""
    kind, name = subject.split()
    siblings = f"field {name.rpartition('.')[0]}."
    return kind in ("gate", "item") or (kind == "field" and any(other.startswith(siblings) for other in released))


def differences(released, today):
    """Yields what today's tree does to the released versions."""
    closed = number_of(released[VERSION], "max")
    is_next_open = number_of(today[VERSION], "max") > closed
    for subject, old in released.items():
        new = today.get(subject)
        if new is None:
            yield f"removed: {subject}"
        elif new != old and not (is_next_open and (is_widened(old, new) or has_more_verbs(subject, old, new))):
            yield f"changed: {subject}{SEPARATOR}{' '.join(new)}, which was {' '.join(old)}"
    for subject in sorted(today.keys() - released.keys()):
        if not is_next_open or (is_gated_by_table(subject, released) and number_of(today[subject], "since") <= closed):
            yield f"added: {subject}{SEPARATOR}{' '.join(today[subject])}"


def misjudged(released):
    """Yields the planted changes that differences() gets wrong."""
    closed = number_of(released[VERSION], "max")
    old, new, node = f"since={closed}", f"since={closed + 1}", "field :services.node"
    wider, narrower = ([*released[node][:-1], f"bytes={size}"] for size in (1 << 20, 1))
    for change, is_allowed_in_next in (
            ({"field :services.planted": ["text", old]}, False),
            ({"field :services.planted": ["text", "since=0"]}, False),
            ({"field :services.planted": ["text", new]}, True),
            ({"field :planted.name": ["text", "since=0"]}, True),
            ({"gate BLX__FORMAT_PLANTED": [old]}, False),
            ({"gate BLX__FORMAT_GROUPS": [new]}, False),
            ({"item entry.63": [old]}, False),
            ({"item entry.63": [new]}, True),
            ({"operation 255": ["planted"]}, True),
            ({"number BLX__TXN_PUT": ["255"]}, False),
            ({"number BLX__VERBS": ["255"]}, True), ({"number BLX__VERBS": ["1"]}, False),
            ({node: wider}, True), ({node: narrower}, False), ({node: None}, False)):
        for version, is_allowed in ((closed, False), (closed + 1, is_allowed_in_next)):
            if any(differences(released, released | change | {VERSION: [f"max={version}"]})) == is_allowed:
                yield f"formats.py {'refuses' if is_allowed else 'accepts'} {change} in version {version}"


def check(program):
    today = describe(program)
    records = {file.parent.name: parse(file.read_text()) for file in RELEASES.glob("*/formats.txt")}
    faults = [] if records else ["no release has a formats.txt"]
    for release, released in records.items():
        closed = number_of(released[VERSION], "max")
        if found := list(differences(released, today)):
            faults += [*found, f"Release {release} has closed cluster version {closed}. Undo each change, or open "
                       f'version {closed + 1} and make the change there: see "Changing a format" in '
                       "docs/compatibility.md."]
        faults += misjudged(released)
        print(f"{release}: {len(released)} facts of the cluster versions up to {closed}")
    sys.exit("\n".join(faults) or 0)


def record(program, release):
    lines = [subject + SEPARATOR + " ".join(words) for subject, words in sorted(describe(program).items())]
    head = f"# Written by scripts/release-fixtures {release}. formats/formats.py explains the lines.\n"
    (RELEASES / release / "formats.txt").write_text(head + "\n".join(lines) + "\n")


if __name__ == "__main__":
    {"check": check, "record": record}[sys.argv[1]](*sys.argv[2:])
