# SPDX-License-Identifier: Apache-2.0
"""libblixard for Python: a replicated store for daemons that agree with their peers.

connect() and Node block, and blixard.aio has both for asyncio. blixard.ffi is the C interface.
"""
from . import ffi
from ._convert import Cpu, Duration, Memory
from ._programs import ExecResult
from .client import Client, EndpointWatch, Lease, Lock, Server, Trigger, Watch, connect
from .deployments import Copy, Deployment, Rollout
from .discovery import Endpoint
from .errors import (Busy, Changing, Closed, Compacted, Conflict, Denied, Error, Exists, Failed,
                     Forked, InUse, Invalid, MigrationFailed, NoPlace, NoQuorum, NotConnected,
                     NotFound, NotMember, NoValue, Outcome, QuotaExceeded, ReadOnly, Reserved,
                     Timeout, TooBig, Unavailable)
from .jobs import Job, JobRun
from .members import Member, enroll
from .node import FirstStart, Node, NodeState, ServiceHost, found, found_from, join, make_bundles
from .placement import Capacity, Demand, Model, Move, Plan, Strategy, Use
from .records import (Change, Check, Constraint, Disk, FileOptions, Health, Host, HostStatus,
                      Interface, Migration, Service, State, Storage, Vm)
from .results import Consistency, Entry, Event, EventKind, Listing, OpResult, Rows, TxnResult, Value
from .secrets import Secret, create_secret_key
from .services import CanRun
from .txn import Txn
from .views import ViewGroup, ViewGroups
from .workloads import Driver, TaskDriver, ThreadDriver, Workload

__version__ = ffi.BLX_VERSION_STRING
__all__ = [
    "Check", "Server", "Endpoint", "EndpointWatch", "Job", "JobRun", "ExecResult", "FileOptions",
    "Busy", "CanRun", "Capacity", "Change", "Changing", "Client", "Closed", "Compacted", "Conflict",
    "Consistency", "Constraint", "Cpu", "Demand", "Denied", "Disk", "Driver", "Duration", "Entry",
    "Error", "Event", "EventKind", "Exists", "Failed", "Forked", "Health", "Host", "HostStatus",
    "InUse", "Interface", "Invalid", "Lease", "Listing", "Lock", "Member", "Memory", "Migration",
    "MigrationFailed", "Model", "Move", "NoPlace", "NoQuorum", "NoValue", "Node", "NodeState",
    "NotConnected", "NotFound", "NotMember", "OpResult", "Outcome", "Plan", "QuotaExceeded",
    "ReadOnly", "Reserved", "Rows", "Service", "ServiceHost", "State", "Strategy", "TaskDriver",
    "ThreadDriver", "Timeout", "TooBig", "Trigger", "Txn", "TxnResult", "Unavailable", "Value",
    "ViewGroup", "ViewGroups", "Vm", "Watch", "Workload", "connect", "enroll", "found",
    "found_from", "join", "make_bundles",
    "Copy", "Deployment", "Rollout", "Secret", "Storage", "create_secret_key", "Use", "FirstStart",
]
