# SPDX-License-Identifier: Apache-2.0
"""One product on the three hosts of peers/rig.sh, and the events that happen to the host with the address."""
import contextlib
import os
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple, Optional

from cluster import Fault
from witness import Witness

BENCH = os.path.dirname(os.path.abspath(__file__))
RIG, DEBIAN = f"{BENCH}/peers/rig.sh", f"{BENCH}/../build-tools/debian-peers"
LIMIT_S = 30  # an outage that lasts so long is ended by the repair
STEADY_S = 1.5


class Event(NamedTuple):
    name: str
    command: str  # for rig.sh
    must_move: bool = True  # it lasts until another host answers; otherwise until any does
    least_s: float = 0  # for a product that reacts later than the client notices
    leads: bool = False  # the host is also the leader, or Pacemaker's DC


LOSSES = (Event("power failure", "host_kill {host}"),
          Event("partition", "net_cut {host}"),
          Event("daemon paused", "signal_daemon {host} STOP"))
EVENTS = (*LOSSES, *(loss._replace(name=f"{loss.name}, leader", leads=True) for loss in LOSSES),
          Event("service hangs", "signal_service {host} STOP", must_move=False),
          Event("planned move", "move {host} {other}"),
          Event("service killed", "signal_service {host} KILL", must_move=False),
          Event("clean shutdown", "host_shut_down {host}"),
          Event("power back after 5 s", "host_kill {host}; sleep 5; power_on {host}", must_move=False),
          Event("daemon killed", "signal_daemon {host} KILL", must_move=False, least_s=10))


class Result(NamedTuple):
    outage_s: float
    had_two_addresses: bool
    had_two_processes: bool


def can_run() -> bool:
    if os.geteuid() == 0 and os.path.isdir(DEBIAN):
        return True
    print('bench: this section needs root and "scripts/deps peers"', file=sys.stderr)
    return False


def soon(fact: Callable[[], object], seconds: float) -> bool:
    end = time.monotonic() + seconds
    while not fact():
        if time.monotonic() > end:
            return False
        time.sleep(0.1)
    return True


class Contest:
    def __init__(self, title: str, ask: Callable[[str], str], witness: Witness) -> None:
        self.title, self.ask, self.witness = title, ask, witness

    def steady_host(self, since: float) -> Optional[int]:
        """The host that has given all of the latest answers, which were all asked for after that time."""
        now = time.monotonic()
        answers = [answer for answer in self.witness.answers[-200:] if answer.asked_at > since]
        hosts = {answer.host for answer in answers if answer.at > now - STEADY_S}
        return hosts.pop() if len(hosts) == 1 and answers[0].at < now - STEADY_S else None

    def recovers(self, since: float, without: Optional[int]) -> bool:
        return soon(lambda: self.steady_host(since) not in (None, without), since + LIMIT_S + 1 - time.monotonic())

    def owner(self) -> int:
        """Waits until client and sampler agree on a host. That also shows that the sampler is not blind."""
        since = time.monotonic() - 2 * STEADY_S

        def is_agreed() -> bool:
            host = self.steady_host(since)
            return (host is not None and self.witness.samples[-1].addresses == (host,)
                    and host in dict(self.witness.samples[-1].processes))

        if not soon(is_agreed, 60):
            raise Fault(f"{self.title}: no single host answers; the last sample is {self.witness.samples[-1:]}")
        return self.witness.samples[-1].addresses[0]

    def victim(self, leads: bool) -> Optional[int]:
        """Makes the owner the leader, or a follower. None if it must lead, and the product has no leader."""
        for _ in range(5):
            host, leader = self.owner(), self.ask("leader")
            if not leader:
                return None if leads else host
            if (int(leader) == host) == leads:
                return host
            other = host % 3 + 1
            if self.ask(f"lead {host if leads else other} >/dev/null && echo done || true"):
                time.sleep(2)  # the new leader settles
                continue
            self.ask(f"move {host} {leader if leads else other}")
            self.recovers(time.monotonic(), without=host)
            self.ask(f"repair {host}")
        raise Fault(f"{self.title}: the owner does not become {'the leader' if leads else 'a follower'}")

    def suffer(self, event: Event) -> Optional[Result]:
        host = self.victim(event.leads)
        if host is None:
            return None
        began = time.monotonic()
        self.ask(event.command.format(host=host, other=host % 3 + 1))
        done = time.monotonic()
        time.sleep(event.least_s)
        is_over = self.recovers(done, without=host if event.must_move else None)
        outage_s = min(self.witness.outage_s(began, time.monotonic()), LIMIT_S)
        if os.environ.get("BLX_BENCH_JOURNAL"):
            self.ask(f"for i in 1 2 3; do journal $i {time.monotonic() - began + 1:.0f} 2>&1 || true; done"
                     f" >'{os.environ['BLX_BENCH_JOURNAL']}/{self.title} {event.name} {time.time():.0f}'")
        self.ask(f"repair {host}")
        self.owner()
        samples = self.witness.since(began)
        result = Result(outage_s, any(len(sample.addresses) > 1 for sample in samples),
                        any(len(sample.processes) > 1 for sample in samples))
        print(f"bench: {self.title}: {event.name}: {outage_s:.2f} s{'' if is_over else ', until the repair'}"
              f"{', two addresses' if result.had_two_addresses else ''}", file=sys.stderr)
        return result


@contextlib.contextmanager
def rig_session(title: str, words: list[str],
                variables: dict[str, str]) -> Iterator[tuple[Callable[[str], str], str, str]]:
    """Gives the function that asks the rig, its directory, and the prefix of its network namespaces. Its own
    session lets the rig clean up after an interrupt."""
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
                          env={**os.environ, **variables}, start_new_session=True) as rig:
        def answer(what: str) -> str:
            assert rig.stdout is not None
            status, _, output = rig.stdout.readline().partition(" ")
            if status != "0":
                raise Fault(f"{title}: {what} has failed: {output.strip() or 'see above'}")
            return str(output).strip()

        def ask(command: str) -> str:
            print(command, file=rig.stdin, flush=True)
            return answer(command)

        folder, net = answer("the setup").split()
        yield ask, folder, net


@contextlib.contextmanager
def contest(title: str, build: str, product: str) -> Iterator[Contest]:
    """product: the arguments of rig.sh."""
    with rig_session(title, [RIG, build, *product.split()], {}) as (ask, folder, net), Witness(folder, net) as witness:
        ask("repair 1")
        yield Contest(title, ask, witness)
