# SPDX-License-Identifier: Apache-2.0
"""Which tests a tier has, how each is run, and what must be built for it."""
from __future__ import annotations

import json
import os
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

CORES = len(os.sched_getaffinity(0))


@dataclass(frozen=True)
class Lane:
    """Tests that one call of "meson test" runs."""
    name: str
    title: str
    jobs: int
    timeout_factor: int


# Tests that bound a time or load the machine. Only work of idle priority runs beside them.
ALONE = Lane("alone", "tests that run alone", 1, 1)
# Those of them that only the tier "all" has. They take hours, and a failure elsewhere would waste these.
LAST = Lane("last", "long tests that run alone", 1, 1)
# Live tests that mostly wait.
WAITING = Lane("waiting", "live tests", 2 * CORES + 1, 2)
# Tests that do not depend on real time. They get the CPU time that the other lanes leave. Most are short,
# and one more job fills the gaps between them.
IDLE = Lane("idle", "tests in virtual time", CORES + 1, 20)
# The others. They run beside the live tests, and use the CPU time that these leave.
OTHER = Lane("other", "other tests", CORES, 4)

IDLE_SUITES = {"sim", "fuzz", "model", "lint", "tidy"}
IDLE_PREFIXES = ("plan-", "header-", "compiles-for-",
                 "unit-store-", "unit-record-", "unit-machine-", "unit-watch-", "unit-plan-")
# These give Criterion a timeout, which counts real time.
NOT_IDLE = {"unit-machine-callers", "unit-machine-restore", "unit-plan-failover"}

# Beside the unit tests and the simulator, the default tier has the command and a site on real systemds.
# These need no package beyond those of "scripts/deps test".
DEFAULT_TESTS = frozenset("""
    cli-bound-values cli-command cli-dev cli-exit cli-near cli-node-run cli-opt cli-template cli-words
    live-apply live-data_copy live-deploy live-services""".split())
# Under ASan, each of these takes from 10 seconds to minutes. The tier "ci" runs them without it, and so the
# default tier leaves out the unit tests among them.
SLOW = frozenset("""
    cli-apply cli-apply-files cli-command cli-deploy cli-dump cli-files cli-measure cli-mistakes
    cli-overview cli-releases cli-text cli-values
    helper-data_copy helper-migration helper-programs helper-requests helper-runners helper-stop
    plan-lifecycle plan-operator plan-queues plan-rollouts
    plan-scale plan-sequences plan-sequences-early plan-sequences-no-promotion
    sim-lagging-host sim-sharded-jobs sim-sharded-rollouts sim-sharded-site sim-sharded-vms
    sim-story-busy-hosts sim-story-circling-leader sim-story-leave-given-up sim-vms-crowd
    unit-embed-first_start unit-full-disk
    unit-store-path unit-api-pair unit-api-region unit-api-shard-watch unit-api-states
    unit-embed-life unit-host-crash unit-kit-place-model unit-kit-reserve unit-machine-keeps
    unit-machine-shard_map unit-net-server-in unit-plan-failover unit-plan-scene unit-raft-guard_chaos
    unit-raft-guard_grow unit-snapshot-query unit-store-tree unit-store-txn-model unit-wal-crash
    unit-wal-space unit-watch-index unit-watch-views""".split())
# Likewise: these take minutes together under ASan, and most repeat a story that runs there without shards.
SHARDED_STORIES = "plan-sharded-"
# Likewise: further seeds of modes that run there.
REGRESSIONS = "-regressions"
# Each is quick without ASan, but they are hundreds. Under ASan, "ci" runs their code in the unit tests and in
# the other seeds and stories of the simulator.
SLOW_TOGETHER = ("plan-", "sim-finds-", "sim-liveness")


@dataclass(frozen=True)
class Test:
    name: str
    suites: frozenset[str]
    is_parallel: bool
    depends: tuple[str, ...]  # ids of targets
    timeout_s: int = 30  # as in Meson

    @property
    def lane(self) -> Lane:
        if self.suites & IDLE_SUITES or (self.name.startswith(IDLE_PREFIXES) and self.name not in NOT_IDLE):
            return IDLE
        if not self.is_parallel:
            return LAST if "all" in self.suites else ALONE
        return WAITING if "live" in self.suites else OTHER

    @property
    def is_slow(self) -> bool:
        return self.name in SLOW or self.name.startswith(SHARDED_STORIES) or self.name.endswith(REGRESSIONS)

    @property
    def is_default(self) -> bool:
        """Whether scripts/test runs it."""
        if "unit" in self.suites:
            return not self.is_slow
        return self.name in DEFAULT_TESTS or self.name.startswith("sim-story-") or self.name.endswith("-fresh")

    def is_in(self, tier: str, is_sanitized: bool) -> bool:
        """The default tier and "ci" together run each test once without sanitizers, and many under them."""
        if tier == "all" or "all" in self.suites:
            return tier == "all"
        if tier == "quick":
            return self.name == "tidy" or ("unit" in self.suites and self.is_default)
        if tier == "default":
            return self.is_default
        if is_sanitized:
            return not self.is_slow and not self.name.startswith(SLOW_TOGETHER)
        return not self.is_default and "fuzz" not in self.suites


def bare_name(printed: str) -> str:
    """The name of a test without the project and the suites that Meson prints before it."""
    return printed.split()[-1].split(":")[-1]


def read_introspection(folder: Path, what: str) -> Any:
    return json.loads((folder / "meson-info" / f"intro-{what}.json").read_text())


def read_tests(folder: Path) -> list[Test]:
    return [Test(test["name"], frozenset(suite.partition(":")[2] for suite in test["suite"]),
                 test["is_parallel"], tuple(test["depends"]), test["timeout"])
            for test in read_introspection(folder, "tests")]


def is_shared_target(target: Any, output: str) -> bool:
    """Whether tests may use the target without naming it: the product, and the tools of live tests."""
    if not target["build_by_default"]:
        return False
    return not output.startswith("tests/") or (output.startswith("tests/live/") and target["type"] == "executable")


def list_targets(folder: Path, tests: Iterable[Test], with_shared: bool) -> list[str]:
    """Arguments for ninja. Its default would also build the programs of tests that do not run."""
    wanted = {target for test in tests for target in test.depends}
    outputs = []
    for target in read_introspection(folder, "targets"):
        output = os.path.relpath(target["filename"][0], folder.resolve())
        if target["id"] in wanted or (with_shared and is_shared_target(target, output)):
            outputs.append(output)
    return outputs
