# SPDX-License-Identifier: Apache-2.0
# mypy: allow-untyped-calls, disable-error-code=import
"""outages of a service with a floating address, beside Pacemaker and keepalived (as root)"""
import concurrent.futures
import itertools
import os
import threading
import time
from collections.abc import Iterator
from typing import NamedTuple

from cluster import Fault
from contest import EVENTS, can_run, contest
from measure import Bench


class Contestant(NamedTuple):
    title: str
    product: str  # the arguments of peers/rig.sh
    is_exclusive: bool = True  # only one copy may run
    clusters: int = 1  # they share the events, so that all contestants end at about the same time


CONTESTANTS = (Contestant("blixard", "blixard exclusive"),
               Contestant("blixard, fence agent", "blixard fenced"),
               Contestant("Pacemaker", "pacemaker", clusters=2),
               Contestant("blixard, deployment", "blixard balancer", is_exclusive=False),
               Contestant("keepalived", "keepalived", is_exclusive=False))
ATTEMPTS = 3
Figure = tuple[str, str, float]  # what, unit, value


def is_chosen(variable: str, name: str) -> bool:
    return name in os.environ.get(variable, name).split(";")


def compete(bench: Bench, who: Contestant, cluster: int, is_ended: threading.Event) -> Iterator[Figure]:
    """Each event happens once, and up to ATTEMPTS times while -t lasts."""
    end = time.monotonic() + bench.ms / 1000
    events = [event for event in EVENTS if is_chosen("BLX_BENCH_EVENTS", event.name)][cluster::who.clusters]
    with contest(who.title, bench.build, who.product) as hosts:
        time.sleep(5)  # until the helpers of the start have ended
        pss_kb, anonymous_kb = map(int, hosts.ask(f"memory {hosts.owner()}").split())
        yield "idle memory, PSS", "MB", pss_kb * 1024 / 1e6
        yield "its anonymous part", "MB", anonymous_kb * 1024 / 1e6
        for attempt, event in itertools.product(range(ATTEMPTS), events):
            if is_ended.is_set() or (attempt > 0 and time.monotonic() > end):
                break
            if (result := hosts.suffer(event)) is None:
                continue
            had_two_processes = who.is_exclusive and result.had_two_processes
            yield event.name, "s", result.outage_s
            yield event.name, "two addresses", int(result.had_two_addresses)
            yield event.name, "two processes", int(had_two_processes)
            yield "load average after an event", "tasks", os.getloadavg()[0]
            if who.product.startswith("blixard") and (result.had_two_addresses or had_two_processes):
                raise Fault(f"{who.title}: {event.name}: two hosts at once: {hosts.witness.samples[-12:]}")
        yield "longest pause of the sampler", "s", hosts.witness.longest_pause_s


def run(bench: Bench) -> None:
    """All clusters run at once, so the machine is as busy for one as for the other."""
    if not can_run():
        return
    is_ended = threading.Event()
    clusters = [(who, cluster) for who in CONTESTANTS if is_chosen("BLX_BENCH_CONTESTANTS", who.title)
                for cluster in range(who.clusters)]
    if not clusters:
        raise Fault(f"BLX_BENCH_CONTESTANTS names none of {';'.join(who.title for who in CONTESTANTS)}")
    figures: list[list[Figure]] = [[] for _ in clusters]
    with concurrent.futures.ThreadPoolExecutor(len(clusters)) as pool:
        futures = [pool.submit(found.extend, compete(bench, *cluster, is_ended))
                   for cluster, found in zip(clusters, figures, strict=True)]
        try:
            concurrent.futures.wait(futures)
        finally:
            is_ended.set()  # after an interrupt, the threads skip their remaining events
    for (who, _), found in zip(clusters, figures, strict=True):
        for what, unit, value in found:
            bench.add(f"{who.title}: {what}", unit, value)
    if faults := [str(future.exception()) for future in futures if future.exception()]:
        raise Fault("; ".join(faults))
