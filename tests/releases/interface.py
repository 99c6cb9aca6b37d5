#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The command keeps the verbs, options, exit codes, keys, settings, JSON and routes of earlier releases.

interface.py check RELEASE...          compares BLIXARD with RELEASE/interface.txt; additions pass
interface.py record RELEASE SOURCE     writes that file from BLIXARD, the release's command, and its source tree
interface.py old-command RELEASE DIR   builds the release's command, and checks it with the library in DIR
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from facts import HERE, NO_KEYS, describe, routes_of, verbs_of, verbs_without_line
from members import enter_own_network, run

ROOT = HERE.parents[1]
SEPARATOR = " => "
RECORDINGS = 3  # a fact that depends on timing is not in all of them


def read(file):
    lines = file.read_text().splitlines() if file.exists() else []
    pairs = [line.split(SEPARATOR) for line in lines if line and not line.startswith("#")]
    return {(subject, word) for subject, words in pairs for word in words.split()}


def essential(words):
    """Leaves out a key, or its type "object" or "array", that another word implies."""
    implied = {word + "?" for word in words}
    for word in words:
        for mark in re.finditer(r"\.(?=[\w*])|[\[:=!]", word) if word[0] in ".[" else ():
            parent = word[:mark.start()] or "."
            implied |= {parent, parent + {".": ":object", "[": ":array"}.get(mark[0], "")}
    return sorted(words - implied)


def record(release, source):
    command = os.environ["BLIXARD"]
    subjects = {}
    for subject, word in set.intersection(*(describe(command, source, routes_of(source)) for _ in range(RECORDINGS))):
        subjects.setdefault(subject, set()).add(word)
    keys = {word[2:].split("=")[0] for word in subjects["verb node run"] if word.startswith("--")} - NO_KEYS
    if unseen := sorted(key for key in keys if f"key {key}" not in subjects):
        sys.exit(f"record {release}: no sample value of key_facts() is valid for {unseen}; add one")
    lines = [subject + SEPARATOR + " ".join(essential(words)) for subject, words in sorted(subjects.items())]
    head = f"# Written by scripts/release-fixtures {release}. facts.py explains the words. Do not edit.\n"
    (HERE / release / "interface.txt").write_text(head + "\n".join(lines) + "\n")


def faults_of(release, recorded, today, clashes):
    lost = recorded - today
    if not recorded:
        yield f"{release} has no record; run scripts/release-fixtures {release} interface"
    for subject, word in sorted(lost):
        if (subject, word) not in clashes and (subject, "*") not in clashes:
            yield f"{release} has, and this build lacks: {subject}{SEPARATOR}{word}"
    for subject, word in sorted(clashes - lost - {(subject, "*") for subject, _ in lost}):
        yield f"{release}/clashes.txt lists what does not clash: {subject}{SEPARATOR}{word}"


def check(command, releases, is_old=False):
    clashes = {release: set() if is_old else read(HERE / release / "clashes.txt") for release in releases}
    records = {release: read(HERE / release / "interface.txt") for release in releases}
    routes = {subject.split()[1] for facts in records.values() for subject, _ in facts if subject.startswith("route ")}
    today = set()
    for _ in range(2):  # HTTP leaves out a member that takes 2 s to answer; a real loss shows in both runs
        today |= describe(command, ROOT, routes)
        faults = [fault for name in releases for fault in faults_of(name, records[name], today, clashes[name])]
        if not faults:
            break
    faults += [f'commands.txt needs a line for the verb "{verb}"' for verb in verbs_without_line(verbs_of(command))]
    for release in releases:
        print(f"{release}: {len(records[release] & today)} of {len(records[release])} facts hold")
    sys.exit("\n".join(faults) or 0)


def check_old_command(command, release, libraries):
    command = command or subprocess.check_output([HERE / "build.sh", release], text=True).strip()
    os.environ["LD_LIBRARY_PATH"] = libraries
    # Some linkers give it a search path that overrides that variable. The path is relative to the command.
    with tempfile.TemporaryDirectory() as work:
        (Path(work) / "cli").mkdir()
        command = shutil.copy(command, Path(work) / "cli")
        assert f"{libraries}/libblixard.so" in run("ldd", command), "the command does not load this library"
        check(command, [release], is_old=True)


def main(mode, *words):
    enter_own_network()
    other = os.environ.get("BLIXARD_OTHER")  # the release's command, if it is built already
    for name in [name for name in os.environ if name.startswith("BLIXARD_")]:
        del os.environ[name]
    if mode == "record":
        record(*words)
    elif mode == "old-command":
        check_old_command(other, *words)
    else:
        check(os.environ["BLIXARD"], words)


main(*sys.argv[1:])
