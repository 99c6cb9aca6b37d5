#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""verbs.py SOURCE_ROOT BLIXARD: the manual describes every verb and option of the command.

A verb is on the page of its noun. An option is there, or on blixard(1), or on a page that the entry
of the verb refers to.
"""
import json
import pathlib
import re
import subprocess
import sys

root = pathlib.Path(sys.argv[1])
manual = root / "docs/man"


def plain(path):
    text = path.read_text()
    if text.startswith(".so "):
        return plain(manual / text.split()[1])
    return re.sub(r'\\f[BIRP]|"', "", text).replace("\\-", "-")


def referred(entry):
    """Options may be described on another page of a command or a file. Section 7 is generated."""
    return "".join(plain(manual / f"man{section}/{name}.{section}")
                   for name, section in re.findall(r"(blixard-[a-z]+) \(([1-68])\)", entry))


def faults(verbs):
    front = plain(manual / "man1/blixard.1")
    common = front[front.index(".SH COMMON OPTIONS"):front.index(".SH NOUNS")]
    for verb in verbs:
        noun = verb["noun"]
        name = " ".join(filter(None, ["blixard", noun, verb["verb"]]))
        path = manual / f"man1/blixard-{noun}.1"
        if not path.exists():
            yield f"{path}: is missing"
            continue
        if f"blixard-{noun} (1)" not in front:
            yield f"blixard.1: NOUNS lacks blixard-{noun}(1)"
        page = plain(path)
        entries = [entry for entry in re.split(r"\n\.(?:TP|SH)\b", page)
                   if re.search(rf"(?m)^\.BI? +(.*, +)?{name}(?![a-z-])", entry)]
        if not entries:
            yield f"{path}: has no entry for {name}"
        known = common + page + referred("".join(entries))
        for option in verb["options"]:
            if not re.search(rf"--{option['name']}(?![a-z-])", known):
                yield f"{path}: does not describe {name} --{option['name']}"


table = subprocess.run([sys.argv[2], "--help", "-o", "json"], check=True, stdout=subprocess.PIPE)
found = sorted(set(faults(json.loads(table.stdout)["verbs"])))
print("\n".join(found))
sys.exit(bool(found))
