# SPDX-License-Identifier: Apache-2.0
"""libblixard for Python: a replicated store for daemons that agree with their peers.

connect() and Node block, and blixard.aio has both for asyncio. blixard.ffi is the C interface.
"""
from . import ffi
from .client import Client, Lease, Lock, Watch, connect
from .errors import (Busy, Closed, Compacted, Conflict, Denied, Error, Exists, Forked, InUse,
                     Invalid, NoQuorum, NotConnected, NotFound, NoValue, Outcome, QuotaExceeded,
                     ReadOnly, Timeout, TooBig, Unavailable)
from .node import Node, NodeState, found, found_from, join, make_bundles
from .results import (Consistency, Entry, Event, EventKind, Listing, OpResult, Rows, TxnResult,
                      Value)
from .txn import Txn

__version__ = ffi.BLX_VERSION_STRING
__all__ = [
    "Busy", "Client", "Closed", "Compacted", "Conflict", "Consistency", "Denied", "Entry", "Error",
    "Event", "EventKind", "Exists", "Forked", "InUse", "Invalid", "Lease", "Listing", "Lock",
    "NoQuorum", "NoValue", "Node", "NodeState", "NotConnected", "NotFound", "OpResult", "Outcome",
    "QuotaExceeded", "ReadOnly", "Rows", "Timeout", "TooBig", "Txn", "TxnResult", "Unavailable",
    "Value", "Watch", "connect", "found", "found_from", "join", "make_bundles",
]
