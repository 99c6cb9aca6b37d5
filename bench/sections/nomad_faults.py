# SPDX-License-Identifier: Apache-2.0
# mypy: allow-untyped-calls, disable-error-code=import
"""a rollout of up to -s copies, drains and faults with real systemd, beside Nomad (as root)"""
import concurrent.futures
import contextlib
import itertools
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple, Optional

from cluster import Fault
from contest import soon
from measure import Bench, chosen
from orchestrators import SINGLE_PORT, App, BlixardSite, Endpoint, NomadSite, Site, can_run, host_of, http_get, site
from orchestrators import timed as time_action
from witness import HOSTS

CONTESTANTS = {"blixard": (BlixardSite, False), "Nomad": (NomadSite, False),
               "blixard, tuned": (BlixardSite, True), "Nomad, tuned": (NomadSite, True)}
LIMIT_S = 60  # an outage that lasts so long is ended by the repair
PARTITION_S = 45
REPEATS = 2  # of failed events, for each of Nomad's columns
Figure = tuple[str, str, float]  # what, unit, value
Event = Callable[[Site, int], Iterator[Figure]]
BUSY = threading.Lock()  # one site at a time does what keeps the CPUs busy


class Request(NamedTuple):
    at: float  # when it has ended
    endpoint: Optional[Endpoint]
    answer: Optional[str]


@contextlib.contextmanager
def client(hosts: Site, name: str) -> Iterator[list[Request]]:
    """Asks discovery four times a second, sends up to 25 requests a second in turn, and repeats none."""
    requests: list[Request] = []
    known = [hosts.endpoints(name) or []]
    is_over = threading.Event()

    def discover() -> None:
        while not is_over.wait(0.25):
            if (found := hosts.endpoints(name)) is not None:
                known[0] = sorted(found)

    def send() -> None:
        for turn in itertools.count():
            if is_over.wait(0.04):
                return
            endpoints = known[0]
            endpoint = endpoints[turn % len(endpoints)] if endpoints else None
            answer = http_get(endpoint) if endpoint else None
            requests.append(Request(time.monotonic(), endpoint, answer))

    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        futures = [pool.submit(discover), pool.submit(send)]
        try:
            hosts.wait(lambda: requests and requests[-1].answer, f"{name} answers the client", LIMIT_S)
            yield requests
        finally:
            is_over.set()
        for future in futures:
            future.result()


def outage_s(requests: list[Request]) -> float:
    times = [request.at for request in requests if request.answer] + [time.monotonic()]
    return min(max(after - before for before, after in itertools.pairwise(times)), LIMIT_S)


def failed_percent(requests: list[Request]) -> float:
    return 100 * sum(not request.answer for request in requests) / len(requests)


def singles() -> dict[int, str]:
    """The hosts on which the single service answers, whatever discovery says."""
    answers = {host: http_get((f"10.79.0.{host}", SINGLE_PORT)) for host in HOSTS}
    return {host: answer for host, answer in answers.items() if answer}


def is_whole(hosts: Site) -> bool:
    running = [*singles()]
    return hosts.is_whole() and len(running) == 1 and running == [host_of(at) for at in hosts.endpoints("single") or []]


def victim(hosts: Site, leads: bool = False) -> int:
    """Makes the host of the single service the leader or a follower. An election may move the service."""
    for _ in range(8):
        if not soon(lambda: is_whole(hosts), 40):
            print(f"bench: {hosts.product}: not whole; the single service answers at {[*singles()]}", file=sys.stderr)
            hosts.revive("single")
            continue
        host, = singles()
        hosts.via = host % 3 + 1
        if (hosts.leader() == host) == leads:
            return int(host)
        hosts.lead(host if leads else hosts.via)
        time.sleep(hosts.settle_s)
    raise Fault(f"{hosts.product}: the site does not become whole")


def outage_of(hosts: Site, action: Callable[[], object]) -> float:
    """Until another process answers."""
    with client(hosts, "single") as requests:
        first = requests[-1]
        action()
        soon(lambda: requests[-1].answer and requests[-1][1:] != first[1:], LIMIT_S)
        return outage_s(requests)


def rollout(hosts: Site, copies: int) -> Iterator[Figure]:
    app = App("app", copies, parallel=max(copies // 3, 1))
    what = f"rollout of {copies} copies"

    def roll() -> None:
        hosts.submit(app._replace(version="2"))
        hosts.await_rollout(app)

    with BUSY:
        hosts.start(app)
        hosts.await_rollout(app)
        with client(hosts, app.name) as requests:
            wall_s, cpu_s, _ = time_action(hosts, roll)
        if len(hosts.answering(app.name, "2")) != copies:
            raise Fault(f"{hosts.product}: the rollout has left other copies than those of its version")
        hosts.stop(app.name)
        hosts.wait(lambda: hosts.processes() == len(singles()), "the copies have ended", LIMIT_S)
    yield from ((what, "s", wall_s), (what, "s of CPU", cpu_s), (what, "% of requests fail", failed_percent(requests)))


def kill(hosts: Site, _: int) -> Iterator[Figure]:
    host = victim(hosts)
    pid = singles()[host].split()[1]
    yield "service killed", "s of outage", outage_of(hosts, lambda: hosts.on_host(host, "sh", "-c", f"kill -9 {pid}"))


def daemon(hosts: Site, _: int) -> Iterator[Figure]:
    for what, words in ("restarted", ("restart",)), ("killed", ("kill", "--kill-whom=main", "--signal=KILL")):
        host = victim(hosts)
        before = singles()
        hosts.signal_daemon(host, *words)
        time.sleep(15)  # in which the service may be ended
        yield f"daemon {what}", "services end", int(singles() != before)


def drain(hosts: Site, _: int) -> Iterator[Figure]:
    host = victim(hosts)
    took = []
    outage = outage_of(hosts, lambda: took.append(time_action(hosts, lambda: hosts.drain(host, True))[0]))
    hosts.drain(host, False)
    yield from (("drain", "s of the command", took[0]), ("drain", "s of outage", outage))
    victim(hosts)
    pair = App("pair", 2)
    hosts.start(pair)
    hosts.await_rollout(pair)
    host = host_of(hosts.answering(pair.name)[0])
    with client(hosts, pair.name) as requests:
        hosts.drain(host, True)
        time.sleep(2)  # for the last copy that stops
    hosts.drain(host, False)
    hosts.stop(pair.name)
    yield "drain with 2 copies", "% of requests fail", failed_percent(requests)


def partition(hosts: Site, _: int) -> Iterator[Figure]:
    host = victim(hosts)
    twice_s = 0.0
    with client(hosts, "single") as requests:
        hosts.ask(f"partition {host} replace")
        end = time.monotonic() + PARTITION_S
        while (began := time.monotonic()) < end:
            time.sleep(0.1)
            # The old host is asked last, so both ran at once.
            is_twice = set(singles()) - {host} and http_get((f"10.79.0.{host}", SINGLE_PORT))
            twice_s += (time.monotonic() - began) * bool(is_twice)
        outage = outage_s(requests)
    hosts.ask(f"partition {host} delete")
    if twice_s > 0 and hosts.product == "blixard":
        raise Fault("blixard: an exclusive service ran twice")
    what = f"partition of {PARTITION_S} s"
    yield from ((what, "s of outage", outage), (what, "s with two services", twice_s))


def power(hosts: Site, _: int) -> Iterator[Figure]:
    for role in "follower", "leader":
        host = victim(hosts, leads=role == "leader")
        yield f"power failure, {role}", "s of outage", outage_of(hosts, lambda: hosts.ask(f"power_off {host}"))  # noqa: B023 (it is called at once)
        hosts.ask(f"power_on {host}")


EVENTS: tuple[Event, ...] = (rollout, kill, daemon, drain, partition, power)


def suffer(bench: Bench, title: str, pending: list[Event]) -> Iterator[Figure]:
    """On new hosts. Removes each event from pending when it has all its figures."""
    kind, is_tuned = CONTESTANTS[title]
    with contextlib.ExitStack() as stack:
        with BUSY:
            hosts = stack.enter_context(site(kind, bench.build, is_tuned))
        hosts.up()
        hosts.start(App("single"))
        while pending:
            yield from [*pending[0](hosts, min(bench.services, 30))]
            del pending[0]


def compete(bench: Bench, title: str, events: list[str]) -> Iterator[Figure]:
    """A failed event is a bug if it is ours. Nomad may repeat it, since the fault may be how the bench drives it."""
    pending = [event for event in EVENTS if event.__name__ in events]
    repeats = 0
    while pending:
        try:
            yield from suffer(bench, title, pending)
        except Exception as fault:
            if CONTESTANTS[title][0] is BlixardSite or repeats == REPEATS or not pending:
                raise
            repeats += 1
            print(f"bench: {title}: {pending[0].__name__} is repeated on new hosts after {fault!r}", file=sys.stderr)
    yield "failed events", "repeated on new hosts", repeats


def run(bench: Bench) -> None:
    """The sites mostly wait, so all run at once."""
    if not can_run():
        return
    titles = chosen("BLX_BENCH_CONTESTANTS", [*CONTESTANTS])
    events = chosen("BLX_BENCH_EVENTS", [event.__name__ for event in EVENTS])
    figures: dict[str, list[Figure]] = {title: [] for title in titles}
    with concurrent.futures.ThreadPoolExecutor(len(titles)) as pool:
        futures = [pool.submit(found.extend, compete(bench, title, events)) for title, found in figures.items()]
    for title, found in figures.items():
        for what, unit, value in found:
            bench.add(f"{title}: {what}", unit, value)
    if faults := [f"{title}: {future.exception()}" for title, future in zip(titles, futures, strict=True)
                  if future.exception()]:
        raise Fault("; ".join(faults))
