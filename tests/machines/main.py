# SPDX-License-Identifier: Apache-2.0
"""Boots the machines once, and runs scenarios until one fails. scripts/test-machines calls it."""
import argparse
import resource
import runpy
import shutil
import sys
import time
from pathlib import Path

from machine import Failure
from rig import Rig, each, pack_programs

SCENARIOS = {path.stem: runpy.run_path(str(path)) for path in sorted(Path(__file__).parent.glob("scenarios/*.py"))}


def parse_arguments():
    parser = argparse.ArgumentParser(prog="scripts/test-machines")
    parser.add_argument("--programs", metavar="BUILD", type=Path,
                        help="use the programs of that build folder, and keep the packages that were last built")
    parser.add_argument("scenarios", metavar="SCENARIO", nargs="*", help=f"by default all: {', '.join(SCENARIOS)}")
    parser.add_argument("--cache", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("--list-packages", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    for name in arguments.scenarios:
        if name not in SCENARIOS:
            parser.error(f'unknown scenario "{name}"; choose from {", ".join(SCENARIOS)}')
    try:
        arguments.programs = arguments.programs and pack_programs(arguments.programs)
    except FileNotFoundError as error:
        parser.error(f"--programs: {error.filename} is missing; build it first")
    return arguments


def save_journals(rig, logs):
    def save(machine):
        try:
            (logs / f"{machine}.journal").write_text(machine.run("journalctl -o short-precise", seconds=20))
        except Failure as failure:
            print(f"   no journal of {failure}")

    each(rig.machines, save)


def step(name, *actions):
    print(f"-- {name}")
    began = time.monotonic()
    for action in actions:
        action()
    print(f"   ok, {time.monotonic() - began:.0f} s")


def run(arguments, folder, logs):
    names = arguments.scenarios or list(SCENARIOS)
    passed = 0
    rig = Rig(arguments.cache, folder, logs)
    try:
        step("boot", rig.power_on)
        if arguments.programs:
            step("programs", lambda: rig.install(arguments.programs))
        step("cluster", rig.form_cluster, rig.settle)
        for name in names:
            step(name, lambda name=name: SCENARIOS[name]["run"](rig), rig.settle)
            passed += 1
    except Failure as failure:
        print(f"   FAILED: {failure}\n   the consoles and journals are in {logs}")
        save_journals(rig, logs)
    finally:
        rig.power_off()
    failed = int(passed < len(names))
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(f"the guests took {usage.ru_utime + usage.ru_stime:.0f} s of CPU time")
    print(f"{passed} passed, {failed} failed, {len(names) - passed - failed} skipped")
    return failed


def main():
    arguments = parse_arguments()
    if arguments.list_packages:
        print(*sorted({name for scenario in SCENARIOS.values() for name in scenario.get("PACKAGES", [])}))
        return 0
    folders = disks, logs = arguments.cache / "disks", arguments.cache / "logs"
    for folder in folders:
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
    return run(arguments, disks, logs)


if __name__ == "__main__":
    sys.exit(main())
