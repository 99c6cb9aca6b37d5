# SPDX-License-Identifier: Apache-2.0
"""Members as processes on the hosts of rig/net.sh, and the commands of their operator."""
import json
import os
import random
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, TypeVar

T = TypeVar("T")
# How long anything may take that must happen. Only a failure waits for all of it.
PATIENCE_S = 60


class Failure(Exception):
    """A member has ended by itself, or the cluster has not done in time what it must."""


class Refused(Exception):
    """A command has failed."""

    def __init__(self, words: Iterable[str], stderr: str) -> None:
        super().__init__(f"{' '.join(words)[:100]}: {stderr.strip()}")
        last = (stderr.strip().splitlines() or [""])[-1]
        error = json.loads(last)["error"] if last.startswith("{") else {}
        self.name: str = error.get("name", "")
        self.may_apply: bool = error.get("outcome", "unknown") == "unknown"


def insist(what: str, attempt: Callable[[], T], passing: type[Exception] = Refused) -> T:
    """Repeats an attempt until it neither raises passing nor returns False."""
    deadline, pause = time.monotonic() + PATIENCE_S, 0.1
    while True:
        try:
            if (result := attempt()) is not False:
                return result
            why = "not so"
        except passing as error:
            why = str(error)
        if time.monotonic() > deadline:
            raise Failure(f"no progress in {PATIENCE_S} s: {what}: {why}")
        time.sleep(pause)  # between two polls, each of which may start a process
        pause = min(1.3 * pause, 1)


def command(*words: str) -> Any:
    """Runs blixard, and returns the document that it prints."""
    done = subprocess.run([os.environ["BLIXARD"], "-o", "json", *words], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, check=False)
    if done.returncode < 0:
        raise Failure(f"blixard {' '.join(words)} has died of signal {-done.returncode}: {done.stderr}")
    if done.returncode != 0:
        raise Refused(words, done.stderr)
    return json.loads(done.stdout or "{}")


class Member:
    """Two threads may strike one member, so each method does nothing if its work is done."""

    def __init__(self, folder: Path, name: str, host: int, options: list[str]) -> None:
        self.name, self.host, self.options = name, host, options
        self.data, self.log, self.socket = folder / name, folder / f"{name}.log", folder / f"{name}.sock"
        self.namespace = f"{os.environ['BLX_NET']}{host}"
        self.ip = f"10.79.0.{host}"
        self.address = f"{self.ip}:7400"
        self.is_paused = False
        self._is_retired = False
        self._process: subprocess.Popen[bytes] | None = None
        self._lock = threading.RLock()

    @property
    def is_up(self) -> bool:
        return self._process is not None and not self.is_paused

    def start(self) -> None:
        with self._lock, self.log.open("ab", buffering=0) as log:
            if self._process is None and not self._is_retired:
                log.write(f"-- started at {time.monotonic_ns()} of the history\n".encode())
                self._process = subprocess.Popen(
                    ["ip", "netns", "exec", self.namespace, os.environ["BLIXARD"], "node", "run", "--data-dir",
                     self.data, "--socket", self.socket, *self.options], stdout=log, stderr=log)

    def check_alive(self) -> None:
        with self._lock:
            if self._process and self._process.poll() is not None:
                raise Failure(f"{self.name} has ended by itself with {self._process.returncode}")

    def pause(self, is_paused: bool) -> None:
        with self._lock:
            self.is_paused = is_paused
            if self._process:
                self._process.send_signal(signal.SIGSTOP if is_paused else signal.SIGCONT)

    def stop(self, how: signal.Signals) -> None:
        with self._lock:
            if self._process is None:
                return
            self.check_alive()
            self._process.send_signal(how)
            self.pause(False)
            try:
                code = self._process.wait(PATIENCE_S)
            except subprocess.TimeoutExpired:
                raise Failure(f"{self.name} has not ended within {PATIENCE_S} s of {how.name}") from None
            self._process = None
            # A process that has just started has no handler for SIGTERM yet.
            if code not in (0, -how):
                raise Failure(f"{self.name} has ended with {code} after {how.name}")

    def retire(self) -> None:
        """Ends the member for good, in whatever state it is."""
        with self._lock:
            self._is_retired = True
            if self._process:
                self._process.kill()
                self._process.wait()
                self._process = None

    def run(self, *words: str, timeout: str = "3s") -> Any:
        return command("--socket", str(self.socket), "--timeout", timeout, *words)


class Cluster:
    def __init__(self, folder: Path, name: str, hosts: range, options: list[str]) -> None:
        self.folder, self.name, self.hosts, self.options = folder, name, hosts, options
        self.members: list[Member] = []  # replaced as a whole, because other threads read it
        self.everyone: list[Member] = []  # also the removed ones

    def make_member(self) -> Member:
        """A member of a new name, on a free host."""
        host = min(set(self.hosts) - {member.host for member in self.members})
        self.everyone.append(Member(self.folder, f"{self.name}{len(self.everyone) + 1}", host, self.options))
        return self.everyone[-1]

    def bootstrap(self, count: int) -> None:
        for _ in range(count):
            self.members = [*self.members, self.make_member()]
        command("cluster", "init", "--bundle", str(self.folder),
                *(f"{member.name}={member.address}" for member in self.members))
        for member in self.members:
            command("cluster", "init", "--data-dir", str(member.data), "--from", f"{member.data}.bundle")
        for member in self.members:
            member.start()
        self.insist("kv", "get", "/:config/version")

    def run(self, *words: str, timeout: str = "3s") -> Any:
        """Runs a command at any member, if possible at one that is up."""
        members = self.members
        return random.choice([member for member in members if member.is_up] or members).run(*words, timeout=timeout)

    def insist(self, *words: str, done: str = "", timeout: str = "3s") -> Any:
        """Repeats a command until it succeeds, or fails with the error done."""
        def attempt() -> Any:
            try:
                return self.run(*words, timeout=timeout)
            except Refused as error:
                if done and error.name == done:
                    return None
                raise
        return insist(f"at {self.name}", attempt)

    def leader(self) -> Member | None:
        try:
            name = self.run("cluster", "members", timeout="1s")["leader"]
        except Refused:
            return None
        return next((member for member in self.members if member.name == name), None)
