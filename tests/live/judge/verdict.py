#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Judges one event by the timeline of observe.py. Prints the figures, and then a line for each broken rule.

The options are the fields of rules.Event. Exit 1: a rule is broken.
"""
import argparse
import json
import sys
from pathlib import Path

sys.dont_write_bytecode = True
import rules


def counts(text):
    return {name: int(number) for name, number in (word.split("=") for word in text.split())}


def read(path):
    """The last line may be incomplete."""
    lines = [json.loads(line) for line in path.read_text().split("\n")[:-1]]
    return ([rules.Probe(**line) for line in lines if "source" not in line],
            [rules.Report(**line) for line in lines if "source" in line])


def figures(event, verdict):
    def length(name, ms):
        return ("over " if name in verdict.lasting else "") + rules.seconds(ms)

    outages = [f"{name} down for {length(name, ms)}" for name, ms in verdict.outage.items() if ms]
    shortages = [f"{name} below {event.serve[name]} copies for {length(name, ms)}"
                 for name, ms in verdict.shortage.items() if ms > verdict.outage[name]]
    text = ", ".join((outages or ["no outage"]) + shortages)
    text += f"; status wrong for {length('status', verdict.wrong['status'])}"
    worst = max(verdict.wrong, key=verdict.wrong.get)
    return text if worst == "status" else f"{text}, {worst} for {length(worst, verdict.wrong[worst])}"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("timeline", type=Path)
    for name in ("--began", "--report-ms", "--served-by"):
        parser.add_argument(name, type=int, required=True)
    parser.add_argument("--serve", type=counts, required=True)
    parser.add_argument("--keep", type=counts, default={})
    parser.add_argument("--may-take", type=str.split, default=())
    parser.add_argument("--cause", default="")
    parser.add_argument("--last-resort-ms", type=int, default=0)
    options = vars(parser.parse_args())
    timeline = read(options.pop("timeline"))
    event = rules.Event(**options)
    verdict = rules.judge(event, *timeline)
    print(figures(event, verdict), *verdict.faults, sep="\n")
    return 1 if verdict.faults else 0


sys.exit(main())
