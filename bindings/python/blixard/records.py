# SPDX-License-Identifier: Apache-2.0
"""Services, VMs, nodes and migrations as they were read, and the parts of their definitions.

cpu is in thousandths of a CPU, and memory in MiB. The attribute fields has the whole record as
JSON, which include/blixard/record.h describes.
"""
import enum
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Any, Literal, NamedTuple

from ._convert import Duration

WithoutQuorum = Literal["failover", "stay"]


class _Name(str, enum.Enum):
    """Equals its name in JSON, such as "Running"."""

    def __str__(self) -> str:
        return str(self.value)


class State(_Name):
    """The state of a service or a VM."""

    UNKNOWN = "Unknown"
    STOPPED = "Stopped"
    CREATING = "Creating"
    STARTING = "Starting"
    RUNNING = "Running"
    MIGRATING = "Migrating"
    STOPPING = "Stopping"
    FAILED = "Failed"


class Health(_Name):
    HEALTHY = "Healthy"
    DEGRADED = "Degraded"
    FAILED = "Failed"


class HostStatus(_Name):
    ACTIVE = "Active"
    DRAINING = "Draining"
    FAILED = "Failed"


@dataclass(frozen=True)
class Constraint:
    """A rule for placement. A string in place of one is a label selector: "disk in (ssd, nvme)"."""

    kind: str
    key: str = ""
    values: tuple[str, ...] = ()
    limit: int = 0

    @classmethod
    def on(cls, *nodes: str) -> "Constraint":
        return cls("node", values=nodes)

    @classmethod
    def not_on(cls, *nodes: str) -> "Constraint":
        return cls("not-node", values=nodes)

    @classmethod
    def capability(cls, *capabilities: str) -> "Constraint":
        """The node has all of these."""
        return cls("capability", values=capabilities)

    @classmethod
    def apart_from(cls, *services: str) -> "Constraint":
        return cls("apart-from", values=services)

    @classmethod
    def together_with(cls, *services: str) -> "Constraint":
        return cls("together-with", values=services)

    @classmethod
    def max_per_node(cls, group: str, limit: int) -> "Constraint":
        return cls("max-per-node", key=group, limit=limit)

    @classmethod
    def spread(cls, label: str, limit: int = 1) -> "Constraint":
        """The values of the label differ by at most limit in their members of the group."""
        return cls("spread", key=label, limit=limit)

    @classmethod
    def tolerate(cls, *taints: str) -> "Constraint":
        return cls("tolerate", values=taints)


@dataclass(frozen=True)
class Check:
    """A health check, as docs/operate/checks.md describes it. None is the default, and Check() is none."""

    tcp: str | None = None  #: the name of a port
    http: str | None = None  #: a path, like https
    https: str | None = None
    port: str | None = None
    command: Sequence[str] | None = None
    watchdog: Duration | None = None
    every: Duration | None = None
    timeout: Duration | None = None
    rise: int | None = None
    fall: int | None = None
    grace: Duration | None = None
    restart_after: Duration | None = None
    ready_only: bool | None = None
    loopback: bool | None = None
    headers: Mapping[str, str] | None = None


@dataclass(frozen=True)
class FileOptions:
    """How a secret or a file reaches the unit, as docs/operate/files.md describes it."""

    owner: str | None = None  #: "USER" or "USER:GROUP"; None: the unit's user
    mode: int | None = None  #: from 0o400, the default, to 0o644
    template: bool = False  #: the host fills the file with endpoints, values and ports


@dataclass(frozen=True)
class Interface:
    """A network interface of a VM. A start takes the missing values from the pools."""

    address: str = ""  #: with its prefix length: "10.0.0.5/24"
    mac: str = ""
    vlan: int = 0
    tap: str = ""
    address_pool: str = ""
    mac_pool: str = ""
    vlan_pool: str = ""


@dataclass(frozen=True)
class Disk:
    path: str
    shared: bool = False  #: all hosts reach the same image under this path


@dataclass(frozen=True)
class Storage:
    """What the cluster knows about the disks of a VM, whatever its definition says."""

    node: str | None  #: the node that has had the guest last
    tie: str | None  #: the undeclared state that keeps the VM on that node


class Change(NamedTuple):
    """A changed field of a definition. Both values are as in the JSON of the record."""

    old: Any
    new: Any


@dataclass(frozen=True)
class Record:
    name: str
    revision: int
    fields: Mapping[str, Any] = field(repr=False, hash=False)


@dataclass(frozen=True)
class _Placed(Record):
    state: State
    wanted: State
    node: str | None
    epoch: int  #: the fencing token of its owner
    reason: str | None  #: why it is not in the wanted state, such as "NoPlace"
    detail: str  #: the same for people
    cpu: int
    memory: int
    priority: int
    group: str | None
    constraints: tuple[Constraint, ...]
    stop_timeout: timedelta | None  #: None: the default
    failures_max: int
    without_quorum: WithoutQuorum


@dataclass(frozen=True)
class Service(_Placed):
    """A systemd unit, or a workload."""

    unit: str
    command: tuple[str, ...]  #: of a workload: its arguments
    driver: str | None  #: of a workload
    shared: bool
    migration: str | None  #: the id of the migration in progress
    ready: bool = False  #: by the last report of its host, which may be lost since
    address: str | None = None  #: its floating address
    #: 0: "auto", and `fields["assigned_ports"]` has the number
    ports: Mapping[str, int] = field(default_factory=dict, hash=False)
    after: tuple[str, ...] = ()
    colocation: str | None = None


@dataclass(frozen=True)
class Vm(_Placed):
    networks: tuple[Interface, ...]
    disks: tuple[Disk, ...]
    home: str | None  #: the node that has the disks that are not shared
    scratch: tuple[str, ...]  #: the paths of disks whose content need not follow the VM
    storage: Storage
    copy_of: str | None  #: its deployment


@dataclass(frozen=True)
class Host(Record):
    """A node: a host whose member runs services or workloads."""

    status: HostStatus
    health: Health
    cpu: int
    memory: int
    zone: str | None
    labels: Mapping[str, str] = field(hash=False)
    taints: tuple[str, ...]
    capabilities: tuple[str, ...]
    drivers: tuple[str, ...]


@dataclass(frozen=True)
class Migration(Record):
    """A migration in progress. Its name is its id."""

    service: str
    source: str
    target: str
    state: str  #: such as "Preparing" or "RollingBack"
