# SPDX-License-Identifier: Apache-2.0
"""A member that runs services or workloads can get them only once its node is listed in the store."""
import json
import time
from dataclasses import dataclass

from . import ffi
from ._convert import Duration, ms
from .errors import Timeout
from .results import Listing

POLL_S = 0.02


def deadline(timeout: Duration | None) -> float:
    return time.monotonic() + float(ms(timeout) or ffi.BLX_TIMEOUT_DEFAULT_MS) / 1000


@dataclass(frozen=True)
class OwnNode:
    path: str
    drivers: frozenset[str]

    def is_in(self, listing: Listing, until: float) -> bool:
        """listing has the value at path. Raises Timeout instead of a no after the deadline."""
        value = listing.entries[0].value
        if value is not None and self.drivers <= set(json.loads(value.data).get("drivers", ())):
            return True
        if time.monotonic() >= until:
            raise Timeout(ffi.BLX_ETIMEOUT, f"wait until ready: {self.path} does not list this node "
                          "and its drivers yet; drivers need cluster version 4")
        return False
