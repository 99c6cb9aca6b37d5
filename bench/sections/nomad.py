# SPDX-License-Identifier: Apache-2.0
# mypy: allow-untyped-calls, disable-error-code=import
"""what hosts, commands and up to -s processes cost with real systemd, beside Nomad (as root)"""
import concurrent.futures
import functools
import os
import statistics
import sys
import time
from collections.abc import Iterator

from cluster import Fault
from measure import Bench
from orchestrators import NOMAD, App, BlixardSite, NomadSite, Site, can_run, site, timed

COUNTS = (100, 300)
NOMAD_MB = 35  # for each process without logs, with some room
QUERIES = 9
Figure = tuple[str, str, float]  # what, unit, value


def installed_mb(kind: type[Site], build: str) -> float:
    ours = ("cli/blixard", "cli/blixard-agentd", "cli/blixard-gate", "cli/blixard-guard",
            "daemons/helper/blixard-helper", "lib/libblixard.so.0", "lib/libblixard-ops.so.0")
    paths = [NOMAD / "bin/nomad"] if kind is NomadSite else [f"{build}/{path}" for path in ours]
    return sum(map(os.path.getsize, paths)) / 1e6


def counts(most: int) -> list[int]:
    """Leaves out a size for which Nomad would use up the machine's memory."""
    with open("/proc/meminfo", encoding="ascii") as lines:
        free_mb = next(int(line.split()[1]) for line in lines if line.startswith("MemAvailable:")) / 1000
    wanted = sorted({min(most, COUNTS[0]), *(count for count in COUNTS if count <= most)})
    fitting = [count for count in wanted if count * NOMAD_MB * (2 if count <= 100 else 1) < free_mb]
    if fitting != wanted:
        print(f"bench: the free memory allows only these numbers of processes: {fitting}", file=sys.stderr)
    return fitting


def at_rest(hosts: Site, seconds: float) -> tuple[float, float]:
    """Returns the memory in MB, and the CPU seconds per second."""
    time.sleep(seconds / 2)  # until the last change has settled
    wall_s, cpu_s, _ = timed(hosts, lambda: time.sleep(seconds))
    return hosts.pss_mb(), cpu_s / wall_s


def queries(hosts: Site) -> Iterator[Figure]:
    for name, words in hosts.queries("single").items():
        query = functools.partial(hosts.command, *words)
        if name == "logs":  # a helper may have to start
            wall_s, hosts_s, own_s = timed(hosts, query)
            yield "logs, the first time", "ms", 1000 * wall_s
            yield "logs, the first time", "ms of CPU", 1000 * (hosts_s + own_s)
            if "listens" not in query():
                raise Fault(f"{hosts.product}: the logs lack the line of the service")
        runs = [timed(hosts, query) for _ in range(QUERIES)]
        yield name, "ms", 1000 * statistics.median(wall_s for wall_s, _, _ in runs)
        yield name, "ms of CPU", 1000 * statistics.median(hosts_s + own_s for _, hosts_s, own_s in runs)


def many(hosts: Site, count: int, rest_s: float) -> Iterator[Figure]:
    def stop() -> None:
        hosts.stop("many")
        hosts.wait(lambda: hosts.processes() == 1, "the processes have ended")

    before_mb, before_cpu = at_rest(hosts, rest_s)
    wall_s, hosts_s, _ = timed(hosts, lambda: hosts.start_many(count))
    yield f"{count} processes: all answer", "s", wall_s
    yield f"{count} processes: all answer", "ms of CPU each", 1000 * hosts_s / count
    after_mb, after_cpu = at_rest(hosts, rest_s)
    yield f"{count} processes: memory, PSS", "MB each", (after_mb - before_mb) / count
    yield f"{count} processes: at rest", "ms of CPU a second, each", 1000 * max(after_cpu - before_cpu, 0) / count
    wall_s, hosts_s, _ = timed(hosts, stop)
    yield f"{count} processes: all have stopped", "s", wall_s
    yield f"{count} processes: all have stopped", "ms of CPU each", 1000 * hosts_s / count


def costs(bench: Bench, kind: type[Site], sizes: list[int]) -> Iterator[Figure]:
    rest_s = max(bench.ms / 1000, 2)
    yield "programs and own libraries", "MB", installed_mb(kind, bench.build)
    with site(kind, bench.build) as hosts:
        wall_s, hosts_s, _ = timed(hosts, hosts.up)
        yield "from booted hosts to a cluster", "s", wall_s
        yield "from booted hosts to a cluster", "s of CPU", hosts_s
        memory_mb, cpu = at_rest(hosts, rest_s)
        yield "an idle host: memory, PSS", "MB", memory_mb / 3
        yield "an idle host: CPU", "% of a CPU", 100 * cpu / 3
        wall_s, hosts_s, _ = timed(hosts, lambda: hosts.start(App("single")))
        yield "one service: the first answer", "s", wall_s
        yield "one service: the first answer", "s of CPU", hosts_s
        yield from queries(hosts)
        for count in sizes:
            yield from many(hosts, count, rest_s)
        if hosts.strays() > 0:
            raise Fault(f"{hosts.product}: the hosts have tried to reach another network")


def run(bench: Bench) -> None:
    """One product after the other, each on a thread of its own, because that leaves the machine's network."""
    if not can_run():
        return
    sizes = counts(bench.services)
    figures: dict[type[Site], list[Figure]] = {BlixardSite: [], NomadSite: []}
    for kind in (BlixardSite, NomadSite) if bench.round % 2 else (NomadSite, BlixardSite):
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            pool.submit(figures[kind].extend, costs(bench, kind, sizes)).result()
    for (what, unit, own), (_, _, peer) in zip(figures[BlixardSite], figures[NomadSite], strict=False):
        bench.add(what, unit, own, ("Nomad", peer))
