# SPDX-License-Identifier: Apache-2.0
"""A member of a cluster in this process, and the functions that make its data directory."""
import contextlib
import ctypes
import os
import pathlib
import shutil
import threading
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from . import _log, ffi
from ._convert import Duration, File, ms, optional, string, text
from ._handle import Handle, check_may_stop, check_time
from ._interpreter import check_callbacks
from ._listed import OwnNode
from .client import Client
from .errors import Closed, checked, error_of
from .ffi import lib
from .workloads import Adapter, AnyDriver

LEAVE_POLL_S = 0.01

_abandoned: list[Adapter] = []  # of members that did not stop in time, and may still call them


def _members(addresses: Mapping[str, str]) -> dict[str, Any]:
    members = [ffi.blx_member(text(name), text(address)) for name, address in addresses.items()]
    return {"members": (ffi.blx_member * len(members))(*members), "members_count": len(members)}


def found(data_dir: File, name: str, address: str, *, cluster: str | None = None) -> None:
    """Founds a cluster of one member, which others reach at "HOST:PORT". Raises InUse if the
    directory has a member already. It is for installers, and looks for no signs of an earlier
    cluster. A daemon gives its Node a FirstStart."""
    checked(lib.blx_cluster_init, ffi.blx_init_opts(
        data_dir=optional(data_dir), cluster=optional(cluster), **_members({name: address})))


def make_bundles(directory: File, addresses: Mapping[str, str], *,
                 cluster: str | None = None) -> dict[str, pathlib.Path]:
    """Prepares a cluster of several members, given as names and "HOST:PORT". Returns a secret file
    for each, to be passed to found_from() on its host."""
    checked(lib.blx_cluster_bundle, ffi.blx_bundle_opts(
        dir=optional(directory), cluster=optional(cluster), **_members(addresses)))
    return {name: pathlib.Path(directory, f"{name}.bundle") for name in addresses}


def found_from(data_dir: File, bundle: File) -> None:
    """Creates the directory of a founding member, and removes its bundle."""
    checked(lib.blx_cluster_init,
            ffi.blx_init_opts(data_dir=optional(data_dir), **{"from": optional(bundle)}))


def join(data_dir: File, token: str, address: str, *, timeout: Duration | None = None) -> None:
    """Creates the directory of a new member of a running cluster, which has made the token."""
    check_time(None)
    checked(lib.blx_cluster_join, ffi.blx_join_opts(
        data_dir=optional(data_dir), token=text(token), address=text(address),
        timeout_ms=ms(timeout)))


@dataclass(frozen=True)
class NodeState:
    name: str
    leader: str | None
    term: int
    revision: int
    is_leader: bool
    is_caught_up: bool
    is_failed: bool  #: the member has stopped by itself, for example because of its disk
    is_removed: bool


@dataclass(frozen=True)
class ServiceHost:
    """How a member runs services on its host. blx_node_opts describes each field."""

    allow_file: File | None = None  #: the host's list of allowed units and commands
    manager: str | None = None  #: "system" or "user"
    guard_command: File | None = None  #: the blixard command; None: that on PATH
    run_dir: File | None = None
    unit_dir: File | None = None
    bus_address: str | None = None
    agentd_socket: File | None = None
    vm_socket: File | None = None
    logs_socket: File | None = None
    migration_ports: str | None = None  #: "FIRST-LAST"


@dataclass(frozen=True)
class FirstStart:
    """How a Node makes its data directory: by one of bootstrap, token and bundle. Later starts only
    check that the directory is of that member and that cluster."""

    name: str | None = None  #: for a bootstrap and for a reusable token
    address: str | None = None  #: "HOST:PORT"; for a bootstrap and for a token
    bootstrap: bool = False  #: begin a cluster, after 2.5 s without a sign of an earlier one
    token: str | None = field(default=None, repr=False)
    bundle: File | None = None


def _first_fields(first: FirstStart) -> dict[str, bytes | None]:
    return {"name": optional(first.name), "address": optional(first.address),
            "token": optional(first.token), "bundle": optional(first.bundle)}


def _host_fields(services: bool | ServiceHost) -> dict[str, bytes | None]:
    if not services:
        return {}
    fields = dict(vars(services if isinstance(services, ServiceHost) else ServiceHost()))
    if fields["guard_command"] is None:
        found = shutil.which("blixard")
        fields["guard_command"] = found and os.path.abspath(found)
        if found is None:
            _log.logger.warning("the blixard command is not on PATH, so this member has no guard "
                                "and runs shared services only; set ServiceHost.guard_command")
    return {name: optional(value) for name, value in fields.items()}


class BaseNode:
    """What Node and aio.Node share."""

    def __init__(self, data_dir: File, socket: File | None, listen: str | None, zone: str | None,
                 election_timeout: Duration | None, flags: int, services: bool | ServiceHost,
                 drivers: Mapping[str, AnyDriver] | None, first_start: FirstStart | None,
                 watermark: File | None) -> None:
        adapters = self._adapters = [Adapter(name, driver, in_loop=flags != 0)
                                     for name, driver in (drivers or {}).items()]
        self._has_services = bool(services)
        first = first_start or FirstStart()
        flags |= ffi.BLX_NODE_SERVICES if services else 0
        flags |= ffi.BLX_NODE_BOOTSTRAP if first.bootstrap else 0
        opts = ffi.blx_node_opts(
            data_dir=optional(data_dir), socket_path=optional(socket and os.path.abspath(socket)),
            listen=optional(listen), zone=optional(zone), election_timeout_ms=ms(election_timeout),
            flags=flags, watermark_path=optional(watermark), **_first_fields(first),
            **_host_fields(services))
        pointer = ctypes.c_void_p()
        check_time(None)
        check_callbacks()
        _log.attach()
        checked(lib.blx_node_create, opts, pointer)

        def free(node: int) -> None:
            for adapter in adapters:
                adapter.detach()
            lib.blx_node_free(node)

        self._handle = Handle("member", pointer.value, free)
        self._client = Handle("client", lib.blx_node_client(pointer), lambda _: None, self._handle,
                              free_blocks=False)
        self._own_node = (OwnNode(f"/:nodes/{self.state.name}", frozenset(drivers or ()))
                          if services or drivers else None)

    def _start(self) -> None:
        try:
            with self._handle.hold() as pointer:
                for adapter in self._adapters:
                    checked(lib.blx_node_add_driver, pointer, adapter.opts)
                checked(lib.blx_node_start, pointer)
        except BaseException:
            self._handle.close()
            raise

    def _leave(self) -> float:
        """Begins to stop the workloads. Returns the monotonic time until which they may take."""
        return max((adapter.leave() for adapter in self._adapters), default=0.0)

    def _is_leaving(self, until: float) -> bool:
        """Whether workloads still stop, or the services of a host that shuts down."""
        if time.monotonic() < until and not all(adapter.has_left for adapter in self._adapters):
            return True
        with self._handle.hold() as pointer:
            return self._has_services and lib.blx_node_hand_over(pointer, None) == ffi.BLX_EBUSY

    def _finish(self, timeout: Duration | None) -> None:
        """Stops and frees the member, and raises Timeout if it did not stop in time."""
        try:
            with self._handle.hold() as pointer:
                checked(lib.blx_node_stop, pointer, ms(timeout))
        except BaseException:
            _abandoned.extend(self._adapters)
            raise
        finally:
            self._handle.close()

    @property
    def state(self) -> NodeState:
        state = ffi.blx_node_state()
        with self._handle.hold() as pointer:
            code = lib.blx_node_state_get(pointer, state)
        if code < 0:
            raise error_of(code)
        return NodeState(string(state.name), string(state.leader) or None, state.term,
                         state.revision, bool(state.is_leader), bool(state.is_caught_up),
                         bool(state.is_failed), bool(state.is_removed))

    def check(self) -> None:
        """Raises the cause if the member has stopped by itself."""
        with self._handle.hold() as pointer:
            checked(lib.blx_node_failure, pointer)


class Node(BaseNode):
    """A member that runs on a thread of its own, from its creation until close().

    socket is a unix socket for other programs, such as the blixard command. listen is the address
    to listen at, if the other members use another one.

    With services, the member runs systemd services and VMs on its host. drivers has the program's
    own kinds of workloads by name: see blixard.workloads.

    first_start makes the data directory if that has no member. watermark is a small file, best on
    another disk, which keeps a member that has lost the directory from beginning a second cluster.
    """

    def __init__(self, data_dir: File, *, socket: File | None = None, listen: str | None = None,
                 zone: str | None = None, election_timeout: Duration | None = None,
                 services: bool | ServiceHost = False,
                 drivers: Mapping[str, AnyDriver] | None = None,
                 first_start: FirstStart | None = None, watermark: File | None = None) -> None:
        super().__init__(data_dir, socket, listen, zone, election_timeout, 0, services, drivers,
                         first_start, watermark)
        self._start()
        self.client = Client(self._client, self._own_node)
        self._stopping = threading.Lock()  # only the first close() gets it

    def close(self, timeout: Duration | None = None) -> None:
        """Stops the workloads, closes the client, hands over leadership, and stops the member.
        Services keep running, unless the host shuts down. Drain the node first to move either."""
        check_may_stop("member")
        if not self._handle.is_inherited:
            until = self._leave()
            with contextlib.suppress(Closed):  # by another close()
                while self._is_leaving(until):
                    time.sleep(LEAVE_POLL_S)
        self.client.close()
        if not self._handle.is_inherited and self._stopping.acquire(blocking=False):
            self._finish(timeout)

    def __enter__(self) -> "Node":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
