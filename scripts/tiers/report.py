# SPDX-License-Identifier: Apache-2.0
"""The end of a run: where the time went, what did not pass, and the totals."""
from __future__ import annotations

import os
import re
from dataclasses import dataclass, field

SLOWEST_SHOWN = 15
LINES_SHOWN = 15


@dataclass(frozen=True)
class Step:
    name: str
    start_s: float
    wall_s: float
    cpu_s: float


@dataclass(frozen=True)
class Result:
    build: str
    name: str
    verdict: str  # as Meson names it
    output: str = ""
    wall_s: float = 0

    @property
    def has_passed(self) -> bool:
        return self.verdict in ("OK", "EXPECTEDFAIL")

    def excerpt(self) -> list[str]:
        """The lines from the first failure on, or the last lines."""
        lines = [line for line in self.output.splitlines() if line]
        first = next((i for i, line in enumerate(lines) if re.match(r"(seed \d+ )?FAILED", line)), None)
        return lines[-LINES_SHOWN:] if first is None else lines[first:first + LINES_SHOWN]


@dataclass
class Report:
    steps: list[Step] = field(default_factory=list)
    results: list[Result] = field(default_factory=list)

    def print_times(self, total_s: float) -> None:
        print("\n== where the time went, in seconds; steps overlap\n  start   wall    CPU")
        for step in sorted(self.steps, key=lambda step: step.start_s):
            print(f"{step.start_s:7.0f}{step.wall_s:7.0f}{step.cpu_s:7.0f}  {step.name}")
        print(f"{total_s:14.0f}{sum(step.cpu_s for step in self.steps):7.0f}  in all")
        slowest = sorted((result for result in self.results if result.wall_s >= 1), key=lambda result: -result.wall_s)
        if slowest:
            print("\n== the slowest tests, without those of idle priority")
        for result in slowest[:SLOWEST_SHOWN]:
            print(f"{result.wall_s:14.0f}         {result.build}: {result.name}")

    def print_verdict(self) -> bool:
        """Returns whether the run has passed. In CI a test that was skipped has failed."""
        others = [result for result in self.results if not result.has_passed]
        skipped = [result for result in others if result.verdict == "SKIP" and not os.environ.get("CI")]
        failed = [result for result in others if result not in skipped]
        if skipped:
            print("\n== left out, because this machine or this user cannot run them")
        for result in skipped:
            print(f"  {result.name}:", *result.excerpt()[-1:])
        for result in failed:
            print(f"\n{result.verdict} in {result.build}: {result.name}", *result.excerpt(), sep="\n  ")
        print(f"\n{len(self.results) - len(others)} passed, {len(failed)} failed, {len(skipped)} skipped")
        return not failed
