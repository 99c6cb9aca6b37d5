# SPDX-License-Identifier: Apache-2.0
"""Reads the journals of fake hosts (fake_units.h), and finds units that ran on two hosts at once."""
import dataclasses
import itertools
import math
from collections.abc import Iterator


@dataclasses.dataclass(order=True)
class Run:
    """Times are those of time.monotonic()."""
    unit: str
    start: float
    host: str
    end: float = math.inf


class Journals:
    def __init__(self) -> None:
        self.runs: list[Run] = []
        self.running: dict[tuple[str, str], Run] = {}  # by host and unit
        self.lease_ends: dict[str, float] = {}
        self.offsets: dict[str, int] = {}

    def read(self, host: str, path: str) -> None:
        """Adds the complete lines that are new."""
        with open(path, "rb") as file:
            offset = file.seek(self.offsets.get(host, 0))
            for line in file:
                if not line.endswith(b"\n"):
                    break
                self.add(host, *line.decode().split())
                offset += len(line)
        self.offsets[host] = offset

    def add(self, host: str, event: str, time_ns: str, unit: str = "") -> None:
        seconds = int(time_ns) / 1e9
        if event == "lease":
            self.lease_ends[host] = seconds
        elif event == "start":
            self.runs.append(Run(unit, seconds, host))
            self.running[host, unit] = self.runs[-1]
        else:
            self.running.pop((host, unit)).end = seconds

    def fence(self, host: str, stop_timeout: float) -> int:
        """Ends the runs of a dead member as late as a real guard could. Returns their number."""
        lost = [key for key in self.running if key[0] == host]
        for key in lost:
            self.running.pop(key).end = self.lease_ends[host] + 2 * stop_timeout
        return len(lost)

    def overlaps(self) -> Iterator[str]:
        runs = sorted(self.runs)
        for first, second in itertools.pairwise(runs):
            if first.unit == second.unit and second.start < first.end:
                yield f"{first.unit} started on {second.host} while it could run on {first.host}"
