# SPDX-License-Identifier: Apache-2.0
"""Runs random rounds on real members, and judges the history of each. run.sh starts this."""
import argparse
import collections
import os
import random
import shutil
import sys
import time
from pathlib import Path

import check
import history
from history import Operation
from round import SCENARIOS, Round

ANOMALIES_SHOWN = 10


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="run.sh BUILD", description=__doc__)
    parser.add_argument("--scenario", choices=SCENARIOS, default="mixed")
    parser.add_argument("--seed", type=int, default=os.environ.get("BLX_SEED", random.randrange(10**9)),
                        help="of the first round; the next ones count up (BLX_SEED, or a random one)")
    parser.add_argument("--rounds", type=int, default=1, help="each has new clusters (1)")
    parser.add_argument("--seconds", type=float, default=20, help="how long the faults of a round last (20)")
    parser.add_argument("--keep", action="store_true", help="also keep the files of a round without an anomaly")
    arguments = parser.parse_args()
    if arguments.rounds < 1 or not arguments.seconds > 0:
        parser.error("--rounds and --seconds must be above 0")
    return arguments


def count(operations: list[Operation]) -> collections.Counter[str]:
    counts: collections.Counter[str] = collections.Counter()
    for op in operations:
        if op.kind == "nemesis":
            counts[str(op.value)] += 1
        elif op.kind == "watch":
            counts["watch events"] += len(op.events)
        elif op.client != "nemesis" and op.kind != "replica":
            counts[f"operations {op.status}"] += 1
    return counts


def describe(counts: collections.Counter[str]) -> str:
    return ", ".join(f"{number} {name}" for name, number in sorted(counts.items()))


def play(arguments: argparse.Namespace, seed: int) -> tuple[bool, collections.Counter[str]]:
    name = f"nemesis-{arguments.scenario}-{seed}"
    folder = Path(os.environ["BLX_ROUND_DIR"]) / str(seed)
    folder.mkdir()
    began = time.monotonic()
    played = Round(folder, SCENARIOS[arguments.scenario], seed)
    played.run(arguments.seconds)
    operations = list(played.world.history.operations)
    anomalies = played.world.failures + check.check(operations)
    counts = count(operations)
    print(f"--scenario {arguments.scenario} --seed {seed}: {len(anomalies)} anomalies in "
          f"{time.monotonic() - began:.0f} s; {describe(counts)}")
    for anomaly in anomalies[:ANOMALIES_SHOWN]:
        print(f"  FAILED: {anomaly}")
    if anomalies or arguments.keep:
        kept = Path(os.environ["BLX_KEEP_DIR"]) / name
        history.save(operations, folder / "history.jsonl")
        shutil.rmtree(kept, ignore_errors=True)
        shutil.copytree(folder, kept, ignore=shutil.ignore_patterns("*.sock"))
        print(f"  the history, the logs and the data are in {kept}")
    shutil.rmtree(folder)
    return bool(anomalies), counts


def main() -> int:
    arguments = parse_arguments()
    total: collections.Counter[str] = collections.Counter()
    for done, seed in enumerate(range(arguments.seed, arguments.seed + arguments.rounds)):
        has_failed, counts = play(arguments, seed)
        if has_failed:  # it may have left a partition
            print(f"failed after {done} good rounds")
            return 1
        total += counts
    print(f"no anomaly in {arguments.rounds} rounds: {describe(total)}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
