# SPDX-License-Identifier: Apache-2.0
"""Opens what must be closed again: clients, watches, leases and locks. For both kinds of client."""
import ctypes
import threading

from . import _log, ffi
from ._convert import Data, Duration, File, data, ms, optional, string, text, unsigned
from ._handle import Handle, check_time
from ._requests import WRITE, Request
from .errors import checked, error_of
from .ffi import lib
from .held import Grant, grant_opts
from .results import Event, event_of


def client(address: str | None, root: str | None, credentials: File | None, zone: str | None,
           timeout: Duration | None, other_credentials: File | None, wait: bool) -> Handle:
    opts = ffi.blx_client_opts(root=optional(root), credentials=optional(credentials),
                               zone=optional(zone), connect_timeout_ms=ms(timeout),
                               other_credentials=optional(other_credentials),
                               flags=0 if wait else ffi.BLX_CLIENT_NO_WAIT)
    pointer = ctypes.c_void_p()
    check_time(None)
    _log.attach()
    checked(lib.blx_client_open, optional(address), opts, pointer)
    return Handle("client", pointer.value, lib.blx_client_free)


def lease(parent: Handle, ttl: Duration | None, holder: str | None,
          timeout: Duration | None) -> Request[Grant]:
    opts = grant_opts(ttl, holder, timeout)
    return Request(lambda pointer: Grant(parent, "lease", lib.blx_lease_hold, (pointer,), opts),
                   refused=WRITE)


def lock(parent: Handle, name: str, value: Data | None, ttl: Duration | None, holder: str | None,
         timeout: Duration | None, fair: bool) -> Request[Grant]:
    """With a value it is an election."""
    opts = grant_opts(ttl, holder, timeout, fair)
    function = lib.blx_lock_acquire if value is None else lib.blx_elect
    arguments = text(name), *(() if value is None else data(value))
    return Request(lambda pointer: Grant(parent, "lock", function, (pointer, *arguments), opts),
                   refused=WRITE)


class Stream:
    """A watch in C, which only one thread at a time may use."""

    def __init__(self, handle: Handle) -> None:
        self.handle = handle
        self._turn = threading.Lock()

    def take(self, timeout_ms: int) -> Event | None:
        """Returns the next event. None: there is none yet."""
        event, error = ffi.blx_event(), ffi.blx_error()
        with self.handle.hold() as pointer, self._turn:
            code = lib.blx_watch_next(pointer, timeout_ms, event, error)
            if code == 0 and event.kind == ffi.BLX_EVENT_COMPACTED:
                code = lib.blx_watch_next(pointer, 0, event, error)  # BLX_ECOMPACTED follows
            if code == 0:
                return event_of(event)
        if code == ffi.BLX_ETIMEOUT:
            return None
        raise error_of(code, error)

    def position(self) -> str:
        buffer = ctypes.create_string_buffer(ffi.BLX_WATCH_POSITION_SIZE)
        with self.handle.hold() as pointer, self._turn:
            checked(lib.blx_watch_position, pointer, buffer, len(buffer))
        return string(buffer.value)


def watch_flags(existing: bool, previous: bool) -> int:
    return int((ffi.BLX_WATCH_INITIAL if existing else 0) |
               (ffi.BLX_WATCH_PREV_VALUE if previous else 0))


def watch(parent: Handle, pattern: str, start: int | str | None, previous: bool,
          progress: Duration | None, timeout: Duration | None, existing: bool) -> Request[Stream]:
    opts = ffi.blx_watch_opts(flags=watch_flags(existing, previous),
                              progress_ms=ms(progress), timeout_ms=ms(timeout))
    if isinstance(start, str):
        opts.from_position = text(start)
    else:
        opts.from_revision = unsigned(start or 0)

    def run(pointer: int) -> Stream:
        opened = ctypes.c_void_p()
        checked(lib.blx_watch_open, pointer, text(pattern), opts, opened)
        return Stream(Handle("watch", opened.value, lib.blx_watch_free, parent, free_blocks=False))

    return Request(run)
