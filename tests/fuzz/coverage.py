#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Replays all inputs of the fuzz targets and prints how many branches of the decoders they reach.

usage: coverage.py BUILD [CORPUS]

BUILD has fuzz-replay with clang's coverage. CORPUS has inputs beside the committed ones. The
decoders are listed in decoders.txt. Branches of assertions do not count: only a bug takes them.
Ends with 1 if less than MIN percent are reached.
"""
import json
import os
import re
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(os.path.dirname(HERE))
MIN = 85
# How many allocations fail in turn for each input.
FAILING = "40"


def read_decoders():
    """Returns {file: pattern of its functions}."""
    decoders = {}
    with open(os.path.join(HERE, "decoders.txt"), encoding="utf-8") as file:
        for line in file:
            words = line.split("#")[0].split()
            if words:
                decoders[words[0]] = re.compile(words[1] if len(words) > 1 else ".*")
    return decoders


def replay(build, corpus):
    """Returns the path of the merged profile."""
    program = os.path.join(build, "tests/fuzz/fuzz-replay")
    targets = subprocess.run([program, "--targets"], check=True, capture_output=True, text=True,
                             env=dict(os.environ, LLVM_PROFILE_FILE=os.devnull))
    profiles = []
    for target in targets.stdout.split():
        dirs = [os.path.join(HERE, "corpus", target), os.path.join(corpus, target)]
        profiles.append(os.path.join(build, target + ".profraw"))
        env = dict(os.environ, LLVM_PROFILE_FILE=profiles[-1], BLX_FUZZ_FAILING=FAILING)
        subprocess.run([program, target] + [path for path in dirs if os.path.isdir(path)],
                       check=True, env=env, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    merged = os.path.join(build, "fuzz.profdata")
    subprocess.run(["llvm-profdata", "merge", "-o", merged] + profiles, check=True)
    return merged


def functions_of(build, merged):
    out = subprocess.run(["llvm-cov", "export", "-instr-profile", merged,
                          os.path.join(build, "tests/fuzz/fuzz-replay")],
                         check=True, capture_output=True, text=True).stdout
    return json.loads(out)["data"][0]["functions"]


def count(functions, decoders):
    """Returns {file: {place of a branch: reached}}."""
    branches = {path: {} for path in decoders}
    for function in functions:
        path = os.path.relpath(os.path.normpath(os.path.join(ROOT, "build", function["filenames"][0]
                               if os.path.isabs(function["filenames"][0])
                               else function["filenames"][0])), ROOT)
        name = function["name"].split(":")[-1]
        if path not in decoders or not decoders[path].search(name):
            continue
        for branch in function["branches"]:
            line, column, _, _, taken, not_taken, file_id, _, _ = branch
            if function["filenames"][file_id].endswith("base/assert.h"):
                continue
            for way, times in (("", taken), ("!", not_taken)):
                place = (name, file_id, line, column, way)
                branches[path][place] = branches[path].get(place, False) or times > 0
    return branches


def main():
    build = sys.argv[1]
    functions = functions_of(build, replay(build, sys.argv[2] if len(sys.argv) > 2 else ""))
    branches = count(functions, read_decoders())
    reached = total = 0
    for path, places in sorted(branches.items()):
        reached += sum(places.values())
        total += len(places)
        percent = 100 * sum(places.values()) / len(places) if places else 0
        print(f"{path:32} {sum(places.values()):5} of {len(places):5} {percent:6.1f} %")
        if "-v" in sys.argv:
            for name, _, line, column, way in sorted(p for p, hit in places.items() if not hit):
                print(f"    {path}:{line}:{column}: {name}: {'false' if way else 'true'} not reached")
    percent = 100 * reached / total
    print(f"{'all':32} {reached:5} of {total:5} {percent:6.1f} %")
    return 0 if percent >= MIN else 1


if __name__ == "__main__":
    sys.exit(main())
