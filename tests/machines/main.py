# SPDX-License-Identifier: Apache-2.0
"""Runs each scenario on a snapshot of a new cluster. scripts/test-machines calls it."""
import argparse
import contextlib
import hashlib
import inspect
import resource
import runpy
import shutil
import subprocess
import sys
import time
from pathlib import Path

import programs
from machine import CHEAP_KERNEL, CPU, Failure, Machine
from rig import FAILED_AFTER, LEASE, Rig, each

SCENARIOS = {path.stem: runpy.run_path(str(path)) for path in sorted(Path(__file__).parent.glob("scenarios/*.py"))}
REPORT = """set +e; journalctl -o short-precise; dmesg | tail -n 100; ps -N --ppid 2 -o pid,stat,wchan:20,args
tail -n 60 /var/log/postgresql/*; cat /proc/drbd
for verb in doctor 'svc ls' 'node ls' 'svc status postgres' 'vm ls'; do blixard $verb 2>&1; done; :"""


def lacking(scenario):
    """The program that it takes from this machine, if that is not on PATH."""
    program = scenario.get("PROGRAM")
    return program if program and not shutil.which(program) else None


def find_scenario(word):
    """Returns its name, its function run(), and the further arguments of that."""
    name, _, chosen = word.partition(":")
    scenario = runpy.run_path(name) if name.endswith(".py") and Path(name).is_file() else SCENARIOS.get(name)
    if not scenario:
        raise argparse.ArgumentTypeError(f'unknown scenario "{name}"; choose from {", ".join(SCENARIOS)}')
    if lacking(scenario):
        raise argparse.ArgumentTypeError(f"{name} needs {lacking(scenario)} on PATH")
    known = scenario.get("EVENTS", [])
    events = chosen.split(",") if chosen else known
    for event in events:
        if event not in known:
            raise argparse.ArgumentTypeError(f'{name} has no event "{event}"; it has {", ".join(known) or "none"}')
    return Path(name).stem, scenario["run"], [events] if known else []


def parse_arguments():
    parser = argparse.ArgumentParser(prog="scripts/test-machines")
    parser.add_argument("--programs", metavar="BUILD", type=Path,
                        help="update that build folder, and install it over the packages that were last built")
    parser.add_argument("scenarios", metavar="SCENARIO[:EVENT,...]", nargs="*", type=find_scenario,
                        help=f"a file of your own, or by default all of: {', '.join(SCENARIOS)}")
    parser.add_argument("--cache", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("--work", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("--list-packages", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("--list-scenarios", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.programs and not (arguments.programs / "build.ninja").is_file():
        parser.error(f"--programs: {arguments.programs} is no build folder; make one with meson setup")
    return arguments


def save_reports(rig, folder):
    def save(machine):
        try:
            (folder / f"{machine}.report").write_text(machine.run(REPORT, seconds=40))
        except Failure as failure:
            print(f"   no report of {machine}: {str(failure).rpartition(': ')[2]}")

    each([machine for machine in rig.machines if machine.qemu], save)


def make_empty(folder):
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)


def cpu_time():
    return sum(sum(resource.getrusage(who)[:2]) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))


@contextlib.contextmanager
def step(name, rig, logs):
    """Ends with all guests off."""
    print(f"-- {name}")
    make_empty(logs / name)
    for machine in rig.machines:
        machine.console = logs / name / f"{machine}.console"
    began, used, result = time.monotonic(), cpu_time(), "FAILED"
    try:
        yield
        result = "ok"
    except Failure as failure:
        print(f"   {failure}\n   the journals are in {logs / name}")
        save_reports(rig, logs / name)
        raise
    finally:
        rig.close()
        print(f"   {result}, {time.monotonic() - began:.0f} s, {cpu_time() - used:.0f} s of CPU time")


def snapshot(folder, inputs, make, rig, logs):
    """Calls make() and saves the guests in the folder, unless it has a snapshot from the same inputs."""
    digest, note = hashlib.sha256(repr(inputs).encode()).hexdigest(), folder / "inputs"
    if not note.exists() or note.read_text() != digest:
        with step(folder.name, rig, logs):
            make_empty(folder)
            make()
            rig.save(folder)
        note.write_text(digest)
    return digest


def prepare_cluster(arguments, rig, logs):
    """Returns the folder of its snapshot."""
    booted, cluster = arguments.cache / "booted", arguments.work / "cluster"
    packed = arguments.programs and programs.pack(arguments.programs)

    def form():
        rig.restore(booted)
        if packed:
            rig.install(packed)
        rig.form_cluster()

    inputs = [(arguments.cache / "image" / "inputs").read_text(), str(arguments.cache), CHEAP_KERNEL, CPU,
              subprocess.check_output(["qemu-system-x86_64", "--version"]),
              *map(inspect.getsource, (Machine.make_disks, Machine.qemu_command, Rig.boot))]
    inputs = [snapshot(booted, inputs, rig.boot, rig, logs), packed and hashlib.sha256(packed).digest(),
              LEASE, FAILED_AFTER, *map(inspect.getsource, (Rig.install, Rig.form_cluster))]
    snapshot(cluster, inputs, form, rig, logs)
    return cluster


def run(arguments, disks, logs):
    left_out = [] if arguments.scenarios else [name for name in SCENARIOS if lacking(SCENARIOS[name])]
    scenarios = arguments.scenarios or [find_scenario(name) for name in SCENARIOS if name not in left_out]
    passed = 0
    rig = Rig(arguments.cache, disks)
    try:
        cluster = prepare_cluster(arguments, rig, logs)
    except (Failure, subprocess.CalledProcessError) as failure:
        sys.exit(f"test-machines: cannot prepare the cluster: {failure}")
    for name, scenario, further in scenarios:
        with contextlib.suppress(Failure), step(name, rig, logs):
            rig.restore(cluster)
            rig.wait_for_cluster_time()
            scenario(rig, *further)
            rig.settle()
            passed += 1
    for name in left_out:
        print(f"-- {name} is left out: {lacking(SCENARIOS[name])} is not on PATH")
    print(f"{passed} passed, {len(scenarios) - passed} failed")
    return int(passed < len(scenarios))


def main():
    arguments = parse_arguments()
    if arguments.list_packages:
        print(*sorted({name for scenario in SCENARIOS.values() for name in scenario.get("PACKAGES", [])}))
        return 0
    if arguments.list_scenarios:
        print(*(name for name, scenario in SCENARIOS.items() if not lacking(scenario)))
        return 0
    make_empty(arguments.work / "disks")
    return run(arguments, arguments.work / "disks", arguments.work / "logs")


if __name__ == "__main__":
    sys.exit(main())
