#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""verbs.py SOURCE_ROOT MADE_PAGES BLIXARD: the manual describes every verb and option.

A verb is on a page that blixard(1) lists. An option is in the entry of the verb, in an entry that
it refers to, or on blixard(1). That page lists the nouns in the order of the first screen of the help.
"""
import json
import pathlib
import re
import subprocess
import sys

root, made = map(pathlib.Path, sys.argv[1:3])


def plain(path):
    return re.sub(r'\\f[BIRP]|\\&|"', "", path.read_text()).replace("\\-", "-")


def entry_of(manual, name):
    """Returns the entry with those that it refers to; "" if it is missing."""
    found = re.search(rf"(?ms)^\.SS blixard {name}(?![a-z-]).*?^\.S[HS]", manual)
    entry = found[0] if found else ""
    return entry + "".join(entry_of(manual, other)
                           for other in re.findall(r"Takes the options of (.*)\.", entry))


def misplaced(front):
    """The last row of the screen also gets the nouns that have no declared place, so it is left out."""
    screen = subprocess.check_output([sys.argv[3], "--help"], text=True).split("\n\n")
    everyday = [line[11:].split()[0] for line in screen[1].splitlines()]
    nouns = [noun for line in screen[2].splitlines()[1:-1] for noun in line.split()[1:]]
    wanted = [noun for noun in everyday if noun not in nouns] + nouns
    listed = [noun for noun in re.findall(r"blixard-(\S+) \(1\)", front[front.index(".SH NOUNS"):])
              if noun in wanted]
    if listed != wanted:
        yield f"blixard.1: NOUNS must have the order of the help: {' '.join(wanted)}"


def faults(verbs):
    front = plain(root / "docs/man/man1/blixard.1")
    common = front[front.index(".SH COMMON OPTIONS"):front.index(".SH NOUNS")]
    pages = sorted(made.glob("man1/*.1"))
    yield from (f"blixard.1: NOUNS lacks {page.stem}(1)" for page in pages
                if f"{page.stem} (1)" not in front)
    yield from misplaced(front)
    manual = "".join(map(plain, pages))
    for verb in verbs:
        name = " ".join(filter(None, [verb["noun"], verb["verb"]]))
        entry = entry_of(manual, name)
        if not entry:
            yield f"the manual has no entry for {name}"
        for option in verb["options"]:
            if not re.search(rf"--{option['name']}(?![a-z-])", common + entry):
                yield f"the manual does not describe {name} --{option['name']}"


table = subprocess.run([sys.argv[3], "--help", "-o", "json"], check=True, stdout=subprocess.PIPE)
found = sorted(set(faults(json.loads(table.stdout)["verbs"])))
print("\n".join(found))
sys.exit(bool(found))
