# SPDX-License-Identifier: Apache-2.0
"""Judges what the guest of microvm_init.c has written to its storage, and thereby what it had in its memory."""
import dataclasses
import re

from machine import check

PAGES, PAGES_A_STEP = 1024, 128
STEPS_A_PASS = PAGES // PAGES_A_STEP  # in which the guest reads each page once


@dataclasses.dataclass
class Boot:
    name: str
    digest: int
    memory: list = dataclasses.field(default_factory=lambda: [0] * PAGES)
    steps: int = 0
    has_shut_down: bool = False

    def take_step(self):
        for i in range(self.steps * PAGES_A_STEP, (self.steps + 1) * PAGES_A_STEP):
            self.digest = (self.digest * 6364136223846793005 + self.memory[i % PAGES] + 1) % 2**64
            self.memory[i % PAGES] = self.digest
        self.steps += 1


def judge(text):
    """Returns the boots of a ledger without its empty bytes. Each needs all its steps, with the right digests."""
    boots = []
    for entry in text.splitlines():
        check(re.fullmatch(r"[0-9a-f]+ (end|\d+ [0-9a-f]+)", entry), f'the ledger has the damaged entry "{entry}"')
        name, *rest = entry.split()
        if not boots or name != boots[-1].name:
            check(all(name != boot.name for boot in boots), f'two guests have written to one ledger, at "{entry}"')
            boots.append(Boot(name, int(name, 16)))
        boot = boots[-1]
        check(not boot.has_shut_down, f'the guest has written "{entry}" after its shutdown')
        if rest == ["end"]:
            boot.has_shut_down = True
            continue
        check(int(rest[0]) == boot.steps, f'the ledger has lost step {boot.steps}, before "{entry}"')
        boot.take_step()
        check(int(rest[1], 16) == boot.digest, f'the memory of the guest was wrong at "{entry}"')
    return boots
