# SPDX-License-Identifier: Apache-2.0
"""The rules of docs/operate/failover.md, applied to the timeline of observe.py. Pure.

A rule is broken only if the samples prove it, so a slow observer reports too little and never too much. All
times are milliseconds.
"""
from __future__ import annotations

import math
import re
from bisect import bisect_right
from dataclasses import dataclass, field
from itertools import groupby

SOURCES = ("status", "endpoints", "dns", "page", "metrics", "doctor")
DISCOVERY = ("endpoints", "dns")
# A host's check may see a new instance before the client does, which first has to learn the host's MAC.
FIRST_ANSWER_MS = 1000


@dataclass(frozen=True)
class Probe:
    """One request of the client. service is None without an answer, or if the answer is of no known service."""
    began: int
    ended: int
    address: str
    port: int
    service: str | None = None
    node: str | None = None
    life: str = ""  # the version, and what differs after a restart
    text: str = ""  # what the client got instead


@dataclass(frozen=True)
class Report:
    """What one member said. An error, or an answer that calls itself outdated, is no report."""
    began: int
    ended: int
    source: str
    member: str
    ready: list = field(default_factory=list)  # [service, node or None, address, port]
    troubled: list | None = None  # the services for which it reports a problem; None: the source reports none
    findings: list = field(default_factory=list)  # of the doctor


@dataclass(frozen=True)
class Event:
    began: int
    report_ms: int  # reports may be wrong for this long
    served_by: int  # from then on, `serve` must hold
    serve: dict  # the number of instances of each service that fit in spite of the fault
    keep: dict = field(default_factory=dict)  # the number that must answer throughout
    may_take: tuple = ()  # "SERVICE", "NODE" or "SERVICE@NODE": the documents name a reason to take these away
    cause: str = ""  # a regular expression for the finding of the doctor, while the fault lasts
    last_resort_ms: int = 0  # for this long, discovery may list a silent host's instance if none other answers


@dataclass
class Verdict:
    outage: dict = field(default_factory=dict)  # by service: the longest time without an instance
    shortage: dict = field(default_factory=dict)  # likewise, with fewer than Event.serve
    wrong: dict = field(default_factory=dict)  # by source: the longest time for which a member was wrong
    lasting: set = field(default_factory=set)  # the services and sources for which that time has not ended
    faults: list = field(default_factory=list)


def grouped(items, key):
    return {name: list(group) for name, group in groupby(sorted(items, key=key), key)}


def runs(items, holds):
    """Yields each longest run of items for which holds() is true, with the items before and after it, or None."""
    at = 0
    for is_true, group in groupby(items, holds):
        run = list(group)
        if is_true:
            yield items[at - 1] if at else None, run, next(iter(items[at + len(run):]), None)
        at += len(run)


class Client:
    """What the client has seen."""

    def __init__(self, probes, reports):
        self.probes = sorted(probes, key=lambda probe: probe.began)
        self.targets = grouped(self.probes, lambda probe: (probe.address, probe.port))
        self.dns = grouped([report for report in reports if report.source == "dns"], lambda report: report.member)
        self.dns_times = {member: [report.began for report in all_] for member, all_ in self.dns.items()}
        self.silences = {}

    def silent_since(self, claim, began, ended):
        """Since when an instance has not answered, if it gave no answer from began to ended. Otherwise None."""
        service, node, *target = claim
        if tuple(target) not in self.targets:
            return -math.inf  # discovery gives out an address that is none of the service's
        if claim not in self.silences:
            # Probes overlap: one may still wait for a lost host when the next has an answer from the new one.
            self.silences[claim] = [
                (run[0].began if before else -math.inf, min(run[-1].ended, after.began if after else math.inf))
                for before, run, after in runs(
                    self.targets[tuple(target)],
                    lambda probe: probe.service != service or node not in (None, probe.node))]
        return next((start for start, end in self.silences[claim] if start <= began and ended <= end), None)

    def can_find(self, probe):
        """Whether the latest answer of any name server has the address of this probe."""
        latest = (self.dns[member][max(bisect_right(times, probe.began) - 1, 0)]
                  for member, times in self.dns_times.items())
        return any((service, address) == (probe.service, probe.address)
                   for report in latest for service, _, address, _ in report.ready)

    def counts(self, service):
        """Returns (time, the instances that answer and are in DNS), from when each address has been asked."""
        serves, counts = {}, []
        for probe in self.probes:
            serves[probe.address, probe.port] = probe.service == service and self.can_find(probe)
            if len(serves) == len(self.targets):
                counts.append((probe.began, sum(serves.values())))
        return counts

    def shortages(self, service, least, since):
        """Returns (from, to, has it ended) for each time with fewer instances."""
        counts = [count for count in self.counts(service) if count[0] >= since]
        return [(run[0][0], (after or run[-1])[0], after is not None)
                for _, run, after in runs(counts, lambda count: count[1] < least)]


def seconds(ms):
    return f"{ms / 1000:.1f} s"


class Judge:
    def __init__(self, event, probes, reports):
        self.event, self.verdict = event, Verdict(wrong=dict.fromkeys(SOURCES, 0))
        self.reports = sorted(reports, key=lambda report: report.began)
        self.series = grouped(self.reports, lambda report: (report.source, report.member))
        self.client = Client(probes, self.reports)
        self.named = set()
        self.outages = {service: self.client.shortages(service, 1, event.began) for service in event.serve}

    def fault(self, rule, time, text):
        """A fault that several members have is named once."""
        if (kind := re.sub(r" at \S+", "", text)) not in self.named:
            self.named.add(kind)
            self.verdict.faults.append(f"{rule}: {seconds(time - self.event.began)} after the event, {text}")

    def note_wrong(self, since, run, is_lasting):
        """The figure ends with the last wrong sample."""
        source, length = run[0].source, run[-1].began - max(since, self.event.began)
        if length > self.verdict.wrong[source]:
            self.verdict.wrong[source] = length
            (self.verdict.lasting.add if is_lasting else self.verdict.lasting.discard)(source)

    def evidence(self):
        """A judge that has seen nothing must not acquit."""
        for source in SOURCES:
            if not any(report.source == source and report.began >= self.event.began for report in self.reports):
                self.verdict.faults.append(f"evidence: no member has given a report by {source}")
        answers = [probe.began for probe in self.client.probes if probe.service]
        if not answers or answers[0] >= self.event.began or self.client.probes[-1].began <= self.event.began:
            self.verdict.faults.append("evidence: the client has no answer from before the event, or no probe after it")

    def truth_of_ready(self, series):
        for claim in sorted({tuple(claim) for report in series for claim in report.ready}, key=str):
            self.truth_of_claim(series, claim)

    def truth_of_claim(self, series, claim):
        def since(report, later=0):
            is_claimed = list(claim) in report.ready and report.began >= self.event.began
            return self.client.silent_since(claim, report.began, report.ended + later) if is_claimed else None

        def allowed_ms(report):
            is_last_resort = report.source in DISCOVERY and all(
                self.client.silent_since(tuple(other), report.began, report.ended) is not None
                for other in report.ready if other[0] == claim[0])
            return max(self.event.report_ms, self.event.last_resort_ms if is_last_resort else 0)

        # The client's last probes cannot refute the reports that came after them.
        series = [report for report in series if report.ended + FIRST_ANSWER_MS < self.client.probes[-1].began]
        for before, run, after in runs(series, lambda report: since(report) is not None):
            self.note_wrong(max(since(run[0]), (before or run[0]).began), run, after is None)
            late = [report for report in run if since(report, FIRST_ANSWER_MS) is not None
                    and report.began - since(report) > allowed_ms(report)]
            if late:
                service, node, address, port = claim
                got = [probe for probe in self.client.targets.get((address, port), []) if probe.began <= late[-1].began]
                self.fault("truth", late[-1].began,
                           f"{run[0].source} at {run[0].member} has {service}{f' on {node}' if node else ''} as ready, "
                           f"but {address}:{port} gives {got[-1].text if got else 'nothing that the client knows'}")

    def truth_of_omission(self, series, start, end, is_told, what):
        """From start to end, each report must tell something."""
        series = [report for report in series if start <= report.began and report.ended <= end]
        for before, run, after in runs(series, lambda report: not is_told(report)):
            self.note_wrong(before.began if before else start, run, after is None and end == math.inf)
            if run[-1].began - (run[0].ended if before else start) > self.event.report_ms:
                self.fault("truth", run[-1].began, f"{run[0].source} at {run[0].member} does not report {what}")

    def truth(self):
        event = self.event
        for (source, _), series in self.series.items():
            self.truth_of_ready(series)
            for service, outages in self.outages.items() if series[0].troubled is not None else ():
                for start, end, has_ended in outages:
                    self.truth_of_omission(
                        [report for report in series if report.ended <= end], start, end if has_ended else math.inf,
                        lambda report, service=service: service in report.troubled, f"that {service} is down")
            if source == "doctor" and event.cause:
                self.truth_of_omission(series, event.began, math.inf,
                                       lambda report: any(re.search(event.cause, text) for text in report.findings),
                                       f"the cause, /{event.cause}/")

    def recovery(self):
        for service, wanted in self.event.serve.items():
            shortages = self.client.shortages(service, wanted, self.event.began)
            self.verdict.outage[service] = max((end - start for start, end, _ in self.outages[service]), default=0)
            self.verdict.shortage[service] = max((end - start for start, end, _ in shortages), default=0)
            if shortages and not shortages[-1][2]:
                self.verdict.lasting.add(service)
            if shortages and (shortages[-1][1] > self.event.served_by or not shortages[-1][2]):
                self.fault("recovery", shortages[-1][1], f"{service} has fewer than {wanted} instances, which were due "
                           f"after {seconds(self.event.served_by - self.event.began)}")

    def no_harm(self):
        may_take = self.event.may_take
        for service, least in self.event.keep.items():
            for start, end, _ in self.client.shortages(service, least, self.event.began)[:1]:
                self.fault("harm", start, f"{service} has fewer than {least} instances for {seconds(end - start)}")
        for probes in self.client.targets.values():
            was = next((probe for probe in reversed(probes) if probe.ended < self.event.began), None)
            if was and was.service and {was.service, was.node, f"{was.service}@{was.node}"}.isdisjoint(may_take):
                self.no_harm_to(was, [probe for probe in probes if probe.began >= self.event.began])

    def no_harm_to(self, was, probes):
        name = f"{was.service} on {was.node}"
        for probe in probes:
            if (probe.service, probe.node, probe.life) != (was.service, was.node, was.life):
                self.fault("harm", probe.began, f"{name} is gone or restarted: the client gets {probe.text}")
                return
        for report in self.reports:
            if report.source in DISCOVERY and report.began >= self.event.began and not any(
                    (service, address) == (was.service, was.address) for service, _, address, _ in report.ready):
                self.fault("harm", report.began, f"{name} answers, but {report.source} at {report.member} omits it")
                return


def judge(event, probes, reports):
    court = Judge(event, probes, reports)
    court.evidence()
    if not court.verdict.faults:
        court.truth()
        court.recovery()
        court.no_harm()
    return court.verdict
