#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The judge acquits a correct failover, and finds each way to break a rule in it."""
import sys
import unittest
from dataclasses import replace

sys.dont_write_bytecode = True
import rules

FLOATING, END = "10.0.0.50", 40000
EVENT = rules.Event(began=5000, report_ms=4000, served_by=20000, serve={"db": 1, "app": 1}, may_take=("n1",),
                    cause="disk of n1")


def during(*phases):
    """Phases are (until, value). Returns the value as a function of the time."""
    return lambda time: next(value for until, value in phases if time < until)


def always(value):
    return lambda _: value


# db is on n1, which fails at 5 s. That is reported at 8 s. db answers on n2 at 15 s, and app on n3 throughout.
DB = during((5000, ("db", "n1", "a")), (15000, (None, None, "")), (END, ("db", "n2", "b")))
APP = always(("app", "n3", "v1"))
OWNER = during((8000, "n1"), (15500, None), (END, "n2"))
STALE_OWNER = during((15000, "n1"), (END, "n2"))


def report(time, source, member, owner, has_app=True, findings=("the disk of n1 is full",)):
    ready = [["db", owner, FLOATING, 1]] * bool(owner) + [["app", "n3", "10.0.0.3", 2]] * has_app
    if source == "dns":
        ready = [[service, None, address, port] for service, _, address, port in ready]
    return rules.Report(time, time + 20, source, member, [] if source in ("metrics", "doctor") else ready,
                        None if source in rules.DISCOVERY else [] if owner else ["db"], list(findings))


def judge(event=EVENT, db=DB, app=APP, owner=OWNER, alter=lambda report: report, takes=lambda _: 5):
    probes = [rules.Probe(time, time + takes(time), address, port, *answer(time), text="something")
              for time in range(0, END, 200) for address, port, answer in ((FLOATING, 1, db), ("10.0.0.3", 2, app))]
    reports = [alter(report(time, source, member, owner(time)))
               for time in range(0, END, 500) for source in rules.SOURCES for member in ("n2", "n3")]
    return rules.judge(event, probes, [report for report in reports if report])


def only(source, change, member="n3"):
    """One source of one member says something else."""
    return lambda old: change(old) if (old.source, old.member) == (source, member) else old


class Rules(unittest.TestCase):
    def assert_faults(self, verdict, *parts):
        self.assertEqual(len(verdict.faults), len(parts), verdict.faults)
        for fault, part in zip(verdict.faults, parts, strict=True):
            self.assertRegex(fault, part)

    def test_a_correct_failover_has_figures_and_no_fault(self):
        verdict = judge()
        self.assert_faults(verdict)
        self.assertEqual(verdict.outage, {"db": 10600, "app": 0})
        self.assertEqual(verdict.wrong, dict.fromkeys(rules.SOURCES, 2500))
        self.assertEqual(verdict.lasting, set())

    def test_the_documented_time_is_the_limit(self):
        self.assert_faults(judge(replace(EVENT, report_ms=2500, served_by=15600)))
        self.assertEqual(len(judge(replace(EVENT, report_ms=2499)).faults), 8)
        self.assert_faults(judge(replace(EVENT, served_by=15599)), "^recovery")

    def test_one_member_that_reports_a_dead_instance_as_ready_breaks_the_truth(self):
        for source in ("status", "endpoints", "dns", "page"):
            verdict = judge(alter=only(source, lambda old: replace(
                old, ready=report(old.began, old.source, old.member, STALE_OWNER(old.began)).ready)))
            self.assert_faults(verdict, f"^truth: .* {source} at n3 has db.* as ready")
            self.assertEqual(verdict.wrong[source], 9500)

    def test_an_outage_that_is_not_reported_breaks_the_truth(self):
        for source in ("status", "page", "metrics", "doctor"):
            self.assert_faults(judge(alter=only(source, lambda old: replace(old, troubled=[]))),
                               f"^truth: .* {source} at n3 does not report that db is down")

    def test_the_doctor_names_the_cause_while_the_fault_lasts(self):
        forgets = only("doctor", lambda old: replace(old, findings=[]) if old.began > 20000 else old)
        self.assert_faults(judge(alter=forgets), "^truth: .* does not report the cause")

    def test_only_discovery_has_a_last_resort_and_only_without_another_instance(self):
        def stale(source, *others):
            return judge(replace(EVENT, last_resort_ms=10000), alter=only(source, lambda old: replace(
                old, ready=report(old.began, old.source, old.member, STALE_OWNER(old.began)).ready + [*others])))

        self.assert_faults(stale("dns"))
        self.assert_faults(stale("status"), "^truth")
        self.assert_faults(stale("endpoints", ["app", "n1", "10.0.0.1", 2]), "^truth: .* has app on n1")

    def test_the_old_host_of_a_floating_address_is_not_ready(self):
        self.assert_faults(judge(alter=only("status", lambda old: replace(old, ready=[["db", "n1", FLOATING, 1]]))),
                           "^truth: .* has db on n1 as ready")

    def test_another_service_is_no_answer_even_for_a_moment(self):
        blog = only("status", lambda old: replace(
            old, ready=old.ready + [["blog", "n3", "10.0.0.3", 2]] * (old.began == 6000)))
        self.assert_faults(judge(alter=blog), "^truth: .* has blog on n3 as ready")

    def test_an_address_that_the_client_cannot_use_breaks_the_truth(self):
        loopback = only("endpoints", lambda old: replace(old, ready=old.ready + [["app", "n3", "127.0.0.1", 2]]))
        self.assert_faults(judge(alter=loopback), "^truth: .* 127.0.0.1:2")

    def test_a_report_may_precede_the_first_answer_by_a_moment(self):
        self.assert_faults(judge(owner=during((8000, "n1"), (14500, None), (END, "n2"))))

    def test_a_probe_that_waits_for_the_old_host_proves_nothing_about_the_new_one(self):
        takes = during((14800, 5), (15000, 5000), (END, 5))
        self.assert_faults(judge(takes=takes))
        self.assert_faults(judge(takes=takes, owner=during((8000, "n1"), (13500, None), (END, "n2"))),
                           *["^truth: .* has db.* as ready"] * 4)

    def test_a_service_that_stays_down_breaks_the_recovery(self):
        verdict = judge(db=during((5000, DB(0)), (END, DB(6000))), owner=during((8000, "n1"), (END, None)))
        self.assert_faults(verdict, "^recovery: .* db has fewer than 1")
        self.assertEqual(verdict.lasting, {"db"})

    def test_an_instance_that_is_not_in_dns_has_not_recovered(self):
        self.assert_faults(judge(owner=during((8000, "n1"), (END, None))), "^recovery")

    def test_missing_copies_break_the_recovery(self):
        verdict = judge(replace(EVENT, serve={"app": 2}))
        self.assert_faults(verdict, "^recovery: .* app has fewer than 2")
        self.assertEqual((verdict.outage["app"], verdict.shortage["app"]), (0, 34800))

    def test_a_stop_or_a_restart_of_a_bystander_is_harm(self):
        stop = during((9000, APP(0)), (9400, (None, None, "")), (END, APP(0)))
        for app in (stop, during((9000, APP(0)), (END, ("app", "n3", "v2")))):
            self.assert_faults(judge(app=app), "^harm: 4.0 s .* app on n3 is gone or restarted")
            for reason in ("app", "n3", "app@n3"):
                self.assert_faults(judge(replace(EVENT, may_take=("n1", reason)), app=app))
        self.assert_faults(judge(replace(EVENT, may_take=("n1", "app"), keep={"app": 1}), app=stop),
                           "^harm: .* app has fewer than 1")

    def test_leaving_an_instance_out_of_discovery_is_harm(self):
        for source in rules.DISCOVERY:
            self.assert_faults(judge(alter=only(source, lambda old: report(
                old.began, old.source, old.member, OWNER(old.began), has_app=old.began != 9000))),
                f"^harm: .* {source} at n3 omits it")

    def test_a_judge_without_evidence_does_not_acquit(self):
        self.assert_faults(judge(alter=lambda old: old if old.source != "page" else None), "^evidence: .* page")
        self.assert_faults(judge(db=always(DB(6000)), app=always(DB(6000))), "^evidence: the client")


unittest.main()
