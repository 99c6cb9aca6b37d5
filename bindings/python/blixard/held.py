# SPDX-License-Identifier: Apache-2.0
"""Leases and locks that a thread of the library renews, for both kinds of client."""
import ctypes
import itertools
from concurrent.futures import Future
from typing import Any

from . import ffi
from ._convert import Duration, ms, optional, string
from ._handle import Handle
from .errors import Closed, Forked, checked
from .ffi import lib

_numbers = itertools.count(1)
_ends: dict[int, Future[None]] = {}


def _end(number: int) -> None:
    ended = _ends.pop(number, None)
    if ended is not None:
        ended.set_result(None)


_ON_LOST = ctypes.CFUNCTYPE(None, ctypes.c_void_p)(_end)


class Grant:
    """A lease or a lock in C. ended is done when it was lost or released."""

    def __init__(self, client: Handle, kind: str, function: Any, arguments: tuple[object, ...],
                 opts: ffi.blx_lease_opts) -> None:
        """Waits for it. The caller holds the client."""
        number, pointer = next(_numbers), ctypes.c_void_p()
        self.ended: Future[None] = Future()
        self.ended.set_running_or_notify_cancel()
        _ends[number] = self.ended
        opts.on_lost, opts.data = _ON_LOST, number

        def free(pointer: int) -> None:
            _end(number)  # first, because another holder may begin before the release returns
            getattr(lib, f"blx_{kind}_free")(pointer)

        try:
            checked(function, *arguments, opts, pointer)
        except BaseException:
            _end(number)
            raise
        self.handle = Handle(kind, pointer.value, free, client)
        self.left_ms = getattr(lib, f"blx_{kind}_left_ms")


def grant_opts(ttl: Duration | None, holder: str | None, timeout: Duration | None,
               fair: bool = False) -> ffi.blx_lease_opts:
    return ffi.blx_lease_opts(ttl_ms=ms(ttl), holder=optional(holder), timeout_ms=ms(timeout),
                              flags=ffi.BLX_LOCK_FAIR if fair else 0)


class Held:
    def __init__(self, grant: Grant) -> None:
        self._grant = grant

    @property
    def left(self) -> float:
        """The seconds for which it can be relied on without a renewal. 0: it is lost or released,
        or this is a child process."""
        try:
            with self._grant.handle.hold() as pointer:
                return float(self._grant.left_ms(pointer)) / 1000
        except (Closed, Forked):
            return 0.0


class HeldLease(Held):
    def __init__(self, grant: Grant) -> None:
        super().__init__(grant)
        with grant.handle.hold() as pointer:
            self.id: int = lib.blx_lease_id(pointer)  #: for the lease argument of writes


class HeldLock(Held):
    def __init__(self, grant: Grant) -> None:
        super().__init__(grant)
        with grant.handle.hold() as pointer:
            self.fence: int = lib.blx_lock_fence(pointer)  #: greater than that of earlier holders
            self.path = string(lib.blx_lock_path(pointer))
