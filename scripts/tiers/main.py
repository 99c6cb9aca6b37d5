# SPDX-License-Identifier: Apache-2.0
"""main.py TIER SECONDS_OF_DEPS "BUILD..." [MESON_TEST_ARGUMENT...]: builds and tests for scripts/test.

The live tests need only the product, and mostly wait. So the product is built first, and while they run,
a second thread builds everything else and runs the idle lane, both at idle priority. A third thread runs the
other tests as soon as they are built, and no test needs the machine for itself.
"""
from __future__ import annotations

import fnmatch
import json
import os
import re
import shlex
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import takewhile
from pathlib import Path

from memory import Memory, read_fingerprint, read_log
from progress import Progress
from report import Report, Result, Step
from selection import ALONE, IDLE, LAST, OTHER, WAITING, Lane, Test, bare_name, list_targets, read_tests

AT_IDLE_PRIORITY = str(Path(__file__).resolve().with_name("idle"))
# With -O2 and full debug information, the sanitizers take more than twice as long to compile. Their reports
# need only the line numbers. They make gcc warn falsely, so the plain build judges the warnings.
SANITIZED = ["-Ddebug=false", "-Db_lundef=false", "-Dbench=false"]
SANITIZED_FLAGS = "-Dc_args=-g1 -Wno-error"
# The messages of UBSan are two thirds of a program, which each test would link, load and search for leaks.
# With a trap instead, ASan reports "ILL" at the line of the undefined behaviour.
TRAP = " -fsanitize-undefined-trap-on-error"
# The plain build keeps the types for abidw. Tracking where the optimizer puts variables takes a tenth of its time.
# The dev build compiles in two thirds of that time. Its tests bound no instructions and compare no interfaces.
OPTIONS: dict[str, list[str]] = {"dev": ["-Doptimization=1", "-Ddebug=false", "-Dbench=false"],
                                 "plain": ["-Dc_args=-fno-var-tracking"],
                                 "asan": ["-Db_sanitize=address,undefined", "-Doptimization=g", *SANITIZED,
                                          SANITIZED_FLAGS + TRAP],
                                 "tsan": ["-Db_sanitize=thread", "-Doptimization=1", *SANITIZED, SANITIZED_FLAGS]}
SANITIZER_SLOWDOWN = 3
FUZZ_SECONDS = 30
LEFT_SHOWN = 20


class Stopped(Exception):
    """The run cannot go on. The report has the cause."""


@dataclass
class Build:
    name: str
    tests: list[Test] = field(default_factory=list)
    is_configured: bool = False
    idle_log: Path | None = None  # once that lane has begun

    @property
    def folder(self) -> Path:
        return Path("build-" + self.name)

    @property
    def is_sanitized(self) -> bool:
        return self.name in ("asan", "tsan")

    def tests_of(self, *lanes: Lane) -> list[Test]:
        return [test for test in self.tests if test.lane in lanes]

    def idle_tests_left(self) -> list[Test]:
        ended = {result.name for result in read_log(self.name, self.idle_log)} if self.idle_log else set()
        return [test for test in self.tests_of(IDLE) if test.name not in ended]


class Run:
    def __init__(self, tier: str, deps_s: float, memory: Memory | None) -> None:
        self.tier = tier
        self.memory = memory
        self.began = time.monotonic() - deps_s
        self.report = Report([Step("scripts/deps", 0, deps_s, 0)])
        self.progress = Progress(self.began)
        self.lock = threading.Lock()  # for the next two
        self.children: set[subprocess.Popen[bytes]] = set()
        self.is_stopping = False

    def call(self, step: str, command: list[str], log: Path, is_idle: bool = False) -> bool:
        """Runs and times one step. Its output goes to the log."""
        start = time.monotonic()
        if is_idle:
            command = [AT_IDLE_PRIORITY, *command]
        with log.open("w") as output, self.lock:
            if self.is_stopping:
                raise Stopped
            child = subprocess.Popen(command, stdout=output, stderr=output, start_new_session=is_idle)
            self.children.add(child)
        with self.progress.step(step, log):
            _, status, usage = os.wait4(child.pid, 0)
        with self.lock:
            child.returncode = os.waitstatus_to_exitcode(status)
            self.children.remove(child)
        self.report.steps.append(Step(step, start - self.began, time.monotonic() - start,
                                      usage.ru_utime + usage.ru_stime))
        if self.is_stopping:
            raise Stopped
        return child.returncode == 0

    def stop(self, cause: Result) -> None:
        """Ends the steps of all threads."""
        with self.lock:
            if not self.is_stopping:
                self.report.results.append(cause)
            self.is_stopping = True
        self.signal_children(signal.SIGTERM)

    def signal_children(self, number: signal.Signals) -> None:
        with self.lock:
            for child in self.children:
                with suppress(ProcessLookupError):
                    os.kill(child.pid, number)

    def call_or_stop(self, build: Build, step: str, command: list[str], is_idle: bool = False) -> None:
        log = build.folder / "build.log"
        if not self.call(f"{build.name}: {step}", command, log, is_idle):
            self.stop(Result(build.name, f"{step}; see {log}", "FAIL", log.read_text(errors="replace")))
            raise Stopped

    def configure(self, build: Build, finds_tools: bool, is_idle: bool = False) -> None:
        command = ["meson", "setup", str(build.folder), "-Dwerror=true", *OPTIONS[build.name]]
        is_configured = (build.folder / "build.ninja").exists()
        if is_configured and finds_tools:
            command.append("--reconfigure")  # some tests exist only if Meson finds what scripts/deps installed
        elif is_configured:
            command = ["ninja", "-C", str(build.folder), "build.ninja"]
        build.folder.mkdir(exist_ok=True)
        self.call_or_stop(build, "configure", command, is_idle)
        build.tests = [test for test in read_tests(build.folder) if test.is_in(self.tier, build.is_sanitized)]
        if self.memory:
            passed = self.memory.passed(build.name) & {test.name for test in build.tests}
            build.tests = [test for test in build.tests if test.name not in passed]
            self.report.results += [Result(build.name, name, "OK") for name in passed]
            self.progress.say(f"{build.name}: {len(passed)} tests have passed before, and {len(build.tests)} are left")
        build.is_configured = True

    def compile(self, build: Build, step: str, tests: list[Test], is_idle: bool = False) -> None:
        with_shared = not build.is_sanitized and any(test.lane != IDLE and "unit" not in test.suites for test in tests)
        targets = list_targets(build.folder, tests, with_shared)
        if targets:
            self.call_or_stop(build, step, ["ninja", "-k", "0", "-C", str(build.folder), *targets], is_idle)

    def meson_test(self, build: Build, lane: Lane, tests: list[Test], arguments: list[str]) -> None:
        logs = build.folder / "meson-logs"
        logbase = "testlog-" + lane.name
        for stale in logs.glob(logbase + "*"):
            stale.unlink()
        # With 0, Meson has no timeout: see await_idle_lane().
        factor = 0 if lane == IDLE else max(lane.timeout_factor, SANITIZER_SLOWDOWN if build.is_sanitized else 1)
        command = ["meson", "test", "-C", str(build.folder), "--no-rebuild", "--print-errorlogs", "--logbase", logbase,
                   "--num-processes", str(lane.jobs), "--timeout-multiplier", str(factor), *arguments]
        log = self.memory.new_log(build.name, lane.name) if self.memory else build.folder / f"{lane.name}.log"
        if lane == IDLE:
            command += ["--wrapper", shlex.quote(AT_IDLE_PRIORITY)]
            log.write_text("")
            build.idle_log = log
        is_good = self.call(f"{build.name}: {lane.title}", command, log, is_idle=lane == IDLE)
        if not is_good:
            print(re.sub(r"(?m)^ *\d+/\d+ .* OK +[\d.]+s\n", "", log.read_text(errors="replace")))

        results = [Result(build.name, bare_name(entry["name"]), entry["result"],
                          (entry["stdout"] or "") + "\n" + entry.get("stderr", ""),
                          0 if lane == IDLE else entry["duration"])
                   for path in logs.glob(logbase + "*.json") for entry in map(json.loads, path.open())]
        if lane == IDLE and (hung := [result.name for result in results if result.verdict == "INTERRUPT"]):
            results = [replace(result, verdict="TIMEOUT") if result.name in hung else result for result in results]
            if self.memory:
                self.memory.note(build.name, hung, "TIMEOUT")
        absent = {test.name for test in tests} - {result.name for result in results}
        results += [Result(build.name, name, "NOT RUN") for name in sorted(absent)]
        if not is_good and all(result.has_passed or result.verdict == "SKIP" for result in results):
            results.append(Result(build.name, "meson test", "FAIL"))
        self.report.results += results

    def run_lanes(self, build: Build, *lanes: Lane) -> None:
        for lane in lanes:
            if tests := build.tests_of(lane):
                if lane in (ALONE, WAITING, LAST):
                    # Otherwise the kernel writes gigabytes of the builds during some test, whose syncs then wait.
                    subprocess.run(["sync", "-f", build.folder], check=True)
                self.meson_test(build, lane, tests, [test.name for test in tests])

    def compile_the_rest(self, builds: list[Build]) -> None:
        for build in builds[1:]:
            self.configure(build, finds_tools=False, is_idle=True)
        for build in builds:
            self.compile(build, "build the tests", build.tests, is_idle=True)

    def run_other_lanes(self, builds: list[Build], compiled: Future[None]) -> None:
        compiled.result()
        for build in builds:
            self.run_lanes(build, OTHER)

    def await_idle_lane(self, build: Build, lane: Future[None]) -> None:
        """Other lanes may starve these tests for any time, so their timeouts count only when those have ended.

        A test hangs if none has ended within the longest timeout of those that are left.
        """
        left: list[Test] = []
        since = time.monotonic()
        while not wait([lane], timeout=1).done:
            before, left = left, build.idle_tests_left()
            if left != before or not left:
                since = time.monotonic()
            elif time.monotonic() - since > IDLE.timeout_factor * max(test.timeout_s for test in left):
                self.signal_children(signal.SIGINT)  # Meson ends its oldest test, and continues
                since = time.monotonic()
        lane.result()

    def run_tier(self, builds: list[Build]) -> None:
        first = builds[0]
        self.configure(first, finds_tools=True)
        self.compile(first, "build the product", first.tests_of(ALONE, WAITING))
        with ThreadPoolExecutor(1) as background, ThreadPoolExecutor(1) as beside:
            compiled = background.submit(self.compile_the_rest, builds)
            idle_lanes = [background.submit(self.run_lanes, build, IDLE) for build in builds]
            self.run_lanes(first, ALONE)
            other_lanes = beside.submit(self.run_other_lanes, builds, compiled)
            self.run_lanes(first, WAITING)
            other_lanes.result()
            for build in builds[1:]:
                self.run_lanes(build, ALONE, WAITING)
            for build in builds:
                self.run_lanes(build, LAST)
            for build, lane in zip(builds, idle_lanes, strict=True):
                self.await_idle_lane(build, lane)

    def run_quick(self, build: Build) -> None:
        self.configure(build, finds_tools=False)
        self.compile(build, "build the tests", build.tests)
        self.meson_test(build, OTHER, build.tests, [test.name for test in build.tests])

    def run_selected(self, build: Build, arguments: list[str]) -> None:
        """Meson selects by the arguments. Outside its tier, a test of the suite "all" must be named."""
        self.configure(build, finds_tools=self.tier == "all")
        listing = subprocess.run(["meson", "test", "-C", str(build.folder), "--no-rebuild", "--list", *arguments],
                                 stdout=subprocess.PIPE, text=True, check=False).stdout
        listed = {bare_name(line) for line in listing.splitlines() if line.strip()}
        tests = [test for test in read_tests(build.folder)
                 if test.name in listed and ("all" not in test.suites or self.tier == "all" or
                                             test.name in arguments)]
        # Meson ignores an unknown name beside a known one. Options and their values cannot be told apart.
        names = takewhile(lambda word: not word.startswith("-"), arguments)
        unknown = [name for name in names if not fnmatch.filter(listed, bare_name(name) or "*")]
        if unknown or not tests:
            print(f"== {build.name}: no test matches {shlex.join(unknown or arguments)}; "
                  f"'meson test -C {build.folder} --list' has the names, and some need 'scripts/test all'")
            self.report.results += [Result(build.name, name, "NOT RUN") for name in unknown if tests]
            return
        self.compile(build, "build the tests", tests)
        excluded = [] if any("all" in test.suites for test in tests) else ["--no-suite=all"]
        self.meson_test(build, OTHER, tests, excluded + arguments)

    def fuzz(self) -> None:
        if self.memory and (before := self.memory.passed("fuzz")):
            self.report.results += [Result("fuzz", name, "OK") for name in before]
            return
        log = Path("build-fuzz/result.txt")
        log.parent.mkdir(exist_ok=True)
        is_good = self.call(f"fuzz: each decoder for {FUZZ_SECONDS} s", ["scripts/fuzz", "all", str(FUZZ_SECONDS)], log)
        output = log.read_text(errors="replace")
        print(output)
        passed = re.findall(r"(?m)^(\S+): .* nothing found$", output)
        failed = re.findall(r"(?m)^(\S+): FAILED", output) or ([] if is_good and passed else ["scripts/fuzz"])
        self.report.results += [Result("fuzz", name, "OK") for name in passed]
        self.report.results += [Result("fuzz", name, "FAIL", f"see {log}") for name in failed]
        if self.memory and not failed:
            self.memory.note("fuzz", passed, "OK")


def print_what_is_left(memory: Memory, builds: list[Build], with_fuzz: bool) -> None:
    lines = ["  fuzz: all"] if with_fuzz and not memory.passed("fuzz") else []
    for build in builds:
        left = sorted({test.name for test in build.tests} - memory.passed(build.name))
        if not build.is_configured:
            lines.append(f"  {build.name}: all but {len(memory.passed(build.name))}")
        elif left:
            more = " ..." if len(left) > LEFT_SHOWN else ""
            lines.append(f"  {build.name}: {len(left)}: {' '.join(left[:LEFT_SHOWN])}{more}")
    if lines:
        print("\n== left; the same command continues with these, unless a file has changed", *lines, sep="\n")
    if flaky := [result for build in builds for result in memory.flaky(build.name)]:
        print("\n== have passed, but have also failed with the same files",
              *(f"  {result.build}: {result.name}; see {result.output}" for result in flaky), sep="\n")


def main(tier: str, deps_s: str, build_names: str, *arguments: str) -> int:
    fingerprint = read_fingerprint() if tier == "all" and not arguments else None
    run = Run(tier, float(deps_s), Memory(fingerprint) if fingerprint else None)
    names = dict.fromkeys(build_names.split())
    builds = [Build(name) for name in names if name != "fuzz"]
    # A handler interrupts the main thread, which may hold the lock.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: threading.Thread(
            target=run.stop, args=[Result("scripts/test", "ended by a signal", "INTERRUPT")]).start())
    with suppress(Stopped):
        if arguments:
            for build in builds:
                run.run_selected(build, list(arguments))
        elif tier == "quick":
            for build in builds:
                run.run_quick(build)
        elif builds:
            run.run_tier(builds)
        if "fuzz" in names:
            run.fuzz()
    if not run.report.results:
        run.report.results.append(Result("scripts/test", "no test was selected", "FAIL"))
    run.report.print_times(time.monotonic() - run.began)
    if run.memory:
        print_what_is_left(run.memory, builds, "fuzz" in names)
    return 0 if run.report.print_verdict() else 1


if __name__ == "__main__":
    sys.stdout = open(sys.stdout.fileno(), "w", buffering=1, errors="replace", closefd=False)
    sys.exit(main(*sys.argv[1:]))
