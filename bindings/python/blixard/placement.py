# SPDX-License-Identifier: Apache-2.0
"""client.placement, and models of nodes in memory. include/blixard/placement.h has the rules."""
import contextlib
import ctypes
import enum
import itertools
import json
import threading
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from . import _record_json as records
from . import ffi
from ._convert import (Cpu, Duration, Memory, mib, millicpus, ms, optional, string, text, texts,
                       unsigned, words)
from ._group import Group, Mode, change, method
from ._record_json import Constraints
from ._requests import WRITE, Request
from .errors import NoPlace, checked, error_of
from .ffi import lib


class Strategy(enum.Enum):
    """How to choose among the nodes that fit."""

    LEAST_ALLOCATED = ffi.BLX_PLACE_LEAST_ALLOCATED  #: most free resources
    BIN_PACK = ffi.BLX_PLACE_BIN_PACK  #: fewest free resources
    FIRST_FIT = ffi.BLX_PLACE_FIRST_FIT  #: first by name


@dataclass(frozen=True)
class Demand:
    """What a service or a VM needs from a node."""

    name: str
    cpu: Cpu = 0
    memory: Memory = 0
    group: str | None = None  #: for spreading
    constraints: Constraints = ()


@dataclass(frozen=True)
class Capacity:
    """The resources of a node, in thousandths of a CPU and in MiB."""

    cpu: int
    memory: int
    cpu_free: int
    memory_free: int


@dataclass(frozen=True)
class Use:
    """What something takes of a node, in thousandths of a CPU and in MiB."""

    cpu: int
    memory: int
    group: str | None


@dataclass(frozen=True)
class Plan:
    node: str | None  #: None: no node fits
    scores: Mapping[str, int]  #: of the nodes that fit; higher is better
    rejected: Mapping[str, tuple[str, ...]]  #: all reasons against each other node


@dataclass(frozen=True)
class Move:
    """Where something goes when its node is lost."""

    name: str
    source: str
    target: str | None  #: None: no node fits
    nearest: str | None  #: then the node with the fewest reasons against it
    why: str | None  #: and the first of these reasons
    is_automatic: bool  #: the cluster itself makes this move


def _fields(demand: Demand) -> dict[str, Any]:
    constraints = records.constraints_json(demand.constraints)
    return {"name": text(demand.name), "group": optional(demand.group),
            "cpu": millicpus(demand.cpu), "memory": mib(demand.memory),
            "constraints": text(json.dumps(constraints)) if constraints else None}


def _name(value: bytes | None) -> str | None:
    return None if value is None else string(value)


def _plan_of(plan: ctypes.c_void_p) -> Plan:
    scores, rejected = {}, {}
    verdict = ffi.blx_place_verdict()
    reason = ctypes.create_string_buffer(ffi.BLX_PLACE_REASON_SIZE)

    def reason_at(node: int, i: int) -> str:
        lib.blx_place_plan_reason(plan, node, i, reason)
        return string(reason.value)

    for node in range(lib.blx_place_plan_count(plan)):
        lib.blx_place_plan_at(plan, node, verdict)
        if verdict.fits:
            scores[string(verdict.node)] = verdict.score
        else:
            rejected[string(verdict.node)] = tuple(
                reason_at(node, i) for i in range(verdict.reasons))
    return Plan(_name(lib.blx_place_plan_node(plan)), scores, rejected)


def _move_at(moves: ctypes.c_void_p, i: int) -> Move:
    move = ffi.blx_place_move()
    lib.blx_place_moves_at(moves, i, move)
    return Move(string(move.name), string(getattr(move, "from")), _name(move.to),
                _name(move.nearest), _name(move.why), bool(move.moves))


class Model:
    """Nodes and what is on them, in memory: empty, or from client.placement.model(). It needs no
    cluster and no release, and its methods never wait."""

    def __init__(self, *, _pointer: ctypes.c_void_p | None = None) -> None:
        self._pointer, self._free = _pointer or ctypes.c_void_p(), lib.blx_place_model_free
        self._turn = threading.Lock()
        if not self._pointer and lib.blx_place_model_create(self._pointer) < 0:
            raise error_of(ffi.BLX_ENOMEM)

    def __del__(self) -> None:
        self._free(self._pointer)

    def __reduce__(self) -> Any:
        raise TypeError("a placement model cannot be copied; read or build another one")

    @property
    def nodes(self) -> dict[str, Capacity]:
        found, node = {}, ffi.blx_place_node()
        with self._turn:
            for i in range(lib.blx_place_model_nodes(self._pointer)):
                lib.blx_place_model_node_at(self._pointer, i, node)
                found[string(node.name)] = Capacity(node.cpu, node.memory, node.cpu_free,
                                                    node.memory_free)
        return found

    def add_node(self, name: str, *, cpu: Cpu, memory: Memory, zone: str | None = None,
                 labels: Mapping[str, str] | None = None, taints: Sequence[str] = (),
                 capabilities: Sequence[str] = (), keep_uses: bool = False) -> None:
        """Replaces a node of the same name. All that is on it goes too, unless keep_uses is set."""
        call = lib.blx_place_model_set_node if keep_uses else lib.blx_place_model_add_node
        fields = records.definition(cpu=cpu, memory=memory, zone=zone, labels=dict(labels or {}),
                                    taints=words(taints), capabilities=words(capabilities))
        with records.record(ffi.BLX_RECORD_HOST, fields) as host, self._turn:
            checked(call, self._pointer, text(name), host)

    def add_use(self, node: str, demand: Demand) -> None:
        """Puts the demand on the node, whether or not it fits."""
        with self._turn:
            checked(lib.blx_place_model_add_use, self._pointer, text(node),
                    ffi.blx_place_use(**_fields(demand)))

    def remove_use(self, node: str, name: str) -> None:
        """Frees the resources of that use. Raises NotFound if there is no such node or use."""
        with self._turn:
            checked(lib.blx_place_model_remove_use, self._pointer, text(node), text(name))

    def uses(self, node: str) -> dict[str, Use]:
        """What is on the node, by name. Raises NotFound if there is no such node."""
        found: dict[str, Use] = {}
        use = ffi.blx_place_use()
        with self._turn:
            for i in itertools.count():
                code = lib.blx_place_model_use_at(self._pointer, text(node), i, use)
                if code != ffi.BLX_OK:
                    break
                found[string(use.name)] = Use(use.cpu, use.memory, _name(use.group))
        if code == ffi.BLX_ENOENT:
            raise error_of(code)
        return found

    def place(self, demand: Demand, strategy: Strategy = Strategy.LEAST_ALLOCATED) -> Plan:
        """Chooses a node, or explains why none fits. The model does not change."""
        request = ffi.blx_place_request(strategy=strategy.value, **_fields(demand))
        plan = ctypes.c_void_p()
        with self._turn:
            try:
                with contextlib.suppress(NoPlace):
                    checked(lib.blx_place, self._pointer, request, plan)
                return _plan_of(plan)
            finally:
                lib.blx_place_plan_free(plan)

    def lose(self, *nodes: str, strategy: Strategy = Strategy.LEAST_ALLOCATED) -> list[Move]:
        """Removes the nodes from the model, and moves what is on them as the cluster would."""
        moves = ctypes.c_void_p()
        with self._turn:
            checked(lib.blx_place_what_if, self._pointer, texts(nodes), len(nodes), strategy.value,
                    moves)
            try:
                return [_move_at(moves, i) for i in range(lib.blx_place_moves_count(moves))]
            finally:
                lib.blx_place_moves_free(moves)


def _read(client: int, timeout: Duration | None) -> Model:
    opts = ffi.blx_read_opts(consistency=ffi.BLX_READ_LINEARIZABLE, timeout_ms=ms(timeout))
    pointer = ctypes.c_void_p()
    checked(lib.blx_place_model_read, client, opts, pointer)
    return Model(_pointer=pointer)


class Placement(Group[Mode]):
    """Which nodes of the cluster can run something, and reservations of their resources."""

    @method
    def model(self, *, timeout: Duration | None = None) -> Request[Model]:
        """Reads all nodes and what is on them, at one revision."""
        return Request(lambda client: _read(client, timeout))

    @method
    def place(self, demand: Demand, strategy: Strategy = Strategy.LEAST_ALLOCATED, *,
              timeout: Duration | None = None) -> Request[Plan]:
        """Chooses a node, or explains why none fits. It reserves nothing."""
        return Request(lambda client: _read(client, timeout).place(demand, strategy))

    @method
    def what_if(self, *lost: str, timeout: Duration | None = None) -> Request[list[Move]]:
        """Shows where everything would go if these nodes were lost."""
        return Request(lambda client: _read(client, timeout).lose(*lost))

    @method
    def reserve(self, demand: Demand, strategy: Strategy = Strategy.LEAST_ALLOCATED, *, lease: int,
                timeout: Duration | None = None) -> Request[str]:
        """Chooses a node, reserves its resources until the lease ends, and returns its name. Raises
        NoPlace, or Reserved if a reservation has the demand's name."""
        request = ffi.blx_place_request(strategy=strategy.value, **_fields(demand))

        def run(client: int) -> str:
            node = ctypes.create_string_buffer(ffi.BLX_NAME_SIZE)
            checked(lib.blx_reserve, client, request, unsigned(lease), ms(timeout), node)
            return string(node.value)

        return Request(run, refused=WRITE)

    @method
    def bind(self, name: str, *, lease: int, timeout: Duration | None = None) -> Request[None]:
        """Makes a reservation outlast its lease."""
        return change(lib.blx_reservation_bind, text(name), unsigned(lease), ms(timeout))

    @method
    def release(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Removes a reservation."""
        return change(lib.blx_reservation_release, text(name), ms(timeout))
