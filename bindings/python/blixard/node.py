# SPDX-License-Identifier: Apache-2.0
"""A member of a cluster in this process, and the functions that make its data directory."""
import ctypes
import os
import pathlib
import threading
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from . import ffi
from ._convert import File, ms, optional, string, text
from ._handle import Handle, check_time
from .client import Client
from .errors import checked, error_of
from .ffi import lib


def _members(addresses: Mapping[str, str]) -> dict[str, Any]:
    members = [ffi.blx_member(text(name), text(address)) for name, address in addresses.items()]
    return {"members": (ffi.blx_member * len(members))(*members), "members_count": len(members)}


def found(data_dir: File, name: str, address: str, *, cluster: str | None = None) -> None:
    """Founds a cluster of one member, which others reach at "HOST:PORT". Raises InUse if the
    directory has a member already."""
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


def join(data_dir: File, token: str, address: str, *, timeout: float | None = None) -> None:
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


class BaseNode:
    """What Node and aio.Node share."""

    def __init__(self, data_dir: File, socket: File | None, listen: str | None, zone: str | None,
                 election_timeout: float | None, flags: int) -> None:
        opts = ffi.blx_node_opts(
            data_dir=optional(data_dir), socket_path=optional(socket and os.path.abspath(socket)),
            listen=optional(listen), zone=optional(zone), election_timeout_ms=ms(election_timeout),
            flags=flags)
        pointer = ctypes.c_void_p()
        check_time(None)
        checked(lib.blx_node_create, opts, pointer)
        self._handle = Handle("member", pointer.value, lib.blx_node_free)
        self._client = Handle("client", lib.blx_node_client(pointer), lambda _: None, self._handle,
                              free_blocks=False)

    def _start(self) -> None:
        try:
            with self._handle.hold() as pointer:
                checked(lib.blx_node_start, pointer)
        except BaseException:
            self._handle.close()
            raise

    def _finish(self, timeout: float | None) -> None:
        """Stops and frees the member, and raises Timeout if it did not stop in time."""
        try:
            with self._handle.hold() as pointer:
                checked(lib.blx_node_stop, pointer, ms(timeout))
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
    """

    def __init__(self, data_dir: File, *, socket: File | None = None, listen: str | None = None,
                 zone: str | None = None, election_timeout: float | None = None) -> None:
        super().__init__(data_dir, socket, listen, zone, election_timeout, 0)
        self._start()
        self.client = Client(self._client)
        self._stopping = threading.Lock()  # only the first close() gets it

    def close(self, timeout: float | None = None) -> None:
        """Closes the client, hands over leadership, and stops the member."""
        self.client.close()
        if not self._handle.is_inherited and self._stopping.acquire(blocking=False):
            self._finish(timeout)

    def __enter__(self) -> "Node":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
