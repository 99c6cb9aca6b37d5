# SPDX-License-Identifier: Apache-2.0
"""Prints how far the running steps are, from the counts that ninja and Meson write to their logs."""
from __future__ import annotations

import os
import re
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

INTERVAL_S = 15
TAIL_BYTES = 16384


def read_count(log: Path) -> str:
    """The last count of the log, such as "812/1262", or an empty string."""
    with log.open("rb") as file:
        file.seek(max(0, os.fstat(file.fileno()).st_size - TAIL_BYTES))
        counts = re.findall(r"(?m)^[\[ ]*(\d+/\d+)[\] ]", file.read().decode(errors="replace"))
    return str(counts[-1]) if counts else ""


class Progress:
    def __init__(self, began: float) -> None:
        self.began = began
        self.logs: dict[str, Path] = {}  # of the running steps
        threading.Thread(target=self.print_regularly, daemon=True).start()

    def say(self, text: str) -> None:
        minutes, seconds = divmod(int(time.monotonic() - self.began), 60)
        print(f"[{minutes:2}:{seconds:02}] {text}\n", end="")  # one write, as several threads print

    @contextmanager
    def step(self, name: str, log: Path) -> Iterator[None]:
        self.say(f"{name}; see {log}")
        self.logs[name] = log
        try:
            yield
        finally:
            del self.logs[name]

    def print_regularly(self) -> None:
        while True:
            time.sleep(INTERVAL_S)
            if logs := self.logs.copy():
                self.say("; ".join(f"{name} {read_count(log)}".rstrip() for name, log in logs.items()))
