# SPDX-License-Identifier: Apache-2.0
"""The ready endpoints of services. include/blixard/discovery.h has the rules."""
import ctypes
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from dataclasses import dataclass
from typing import Any

from . import _pending, ffi
from ._convert import Duration, File, ms, optional, string, text, texts, words
from ._handle import Handle
from ._requests import Request
from .errors import Closed, Error, Outcome, checked, error_of
from .ffi import lib
from .results import Consistency


@dataclass(frozen=True)
class Endpoint:
    service: str  #: the deployment of a copy; otherwise the same as instance
    instance: str  #: the name of its record, such as "app.2"
    node: str
    address: str  #: an IP address without brackets, or a host name
    port_name: str  #: empty: the instance has no ports
    port: int


Endpoints = tuple[Endpoint, ...]


def _endpoints_of(pointer: Any) -> Endpoints:
    def at(index: int) -> Endpoint:
        one = ffi.blx_endpoint()
        lib.blx_endpoints_at(pointer, index, one)
        names = one.service, one.instance, one.node, one.address, one.port_name
        service, instance, node, address, port_name = map(string, names)
        return Endpoint(service, instance, node, address, port_name, one.port)

    return tuple(map(at, range(lib.blx_endpoints_count(pointer))))


def endpoints(name: str | None = None, *, port: str | None = None,
              consistency: Consistency = Consistency.LOCAL,
              timeout: Duration | None = None) -> Request[Endpoints]:
    """Returns the ready endpoints of a service or a deployment, or of all services with ports. port
    is the name of one. By default it needs no quorum. Raises NotFound for an unknown name or port."""
    opts = ffi.blx_read_opts(consistency=consistency.value, timeout_ms=ms(timeout))
    arguments = optional(name), optional(port), opts

    def run(client: int) -> Endpoints:
        found = ctypes.c_void_p()
        checked(lib.blx_endpoints_get, client, *arguments, found)
        try:
            return _endpoints_of(found)
        finally:
            lib.blx_endpoints_free(found)

    return Request(run)


def render_endpoints(template: File, file: File, command: Sequence[str] | None = None, *,
                     watch: bool = False,
                     on_render: Callable[[Error | None], object] | None = None,
                     test: Sequence[str] | None = None,
                     on_notice: Callable[[str], object] | None = None,
                     command_timeout: Duration | None = None,
                     settle: Duration | None = None) -> Request[None]:
    """Fills a template file with endpoints. If the result differs from file, it replaces that and
    runs the command. The command test must first accept the new file, whose path is appended to it.
    Each is killed after command_timeout, as in "svc render". on_notice gets a warning for each service
    or port that does not exist.

    With watch, it keeps the file up to date and retries after failures, until it is interrupted or
    canceled, or the client is closed. An update waits until changes have paused for settle, by
    default 0.1 s, and at most four times as long. on_render gets the error of each attempt, or None.
    Both callbacks run on a thread of the library."""
    def report(error: Any, _: object) -> None:
        if on_render:
            on_render(error_of(error[0].code, error[0]) if error[0].code else None)

    def notice(warning: Any, _: object) -> None:
        if on_notice:
            on_notice(string(warning))

    opts = ffi.blx_render_opts(
        template_file=optional(template), file=optional(file),
        argv=None if command is None else texts([*words(command), None]),
        flags=ffi.BLX_RENDER_WATCH if watch else 0, on_render=ffi.blx_render_cb(report),
        test_argv=None if test is None else texts([*words(test), None]),
        on_notice=ffi.blx_render_notice_cb(notice),
        command_timeout_ms=ms(command_timeout), settle_ms=ms(settle))
    return Request(lambda client: checked(lib.blx_endpoints_render, client, opts, -1), waits=True)


def start_dns(client: Handle, address: str) -> Handle:
    server = ctypes.c_void_p()
    with client.hold() as pointer:
        checked(lib.blx_dns_start, pointer, ffi.blx_dns_opts(address=text(address)), server)
        return Handle("DNS server", server.value, lib.blx_dns_free, client)


def start_http(client: Handle, address: str, tokens: File | None, key: File | None) -> Handle:
    opts = ffi.blx_http_opts(address=text(address), tokens_file=optional(tokens), key_file=optional(key))
    server = ctypes.c_void_p()
    with client.hold() as pointer:
        checked(lib.blx_http_start, pointer, opts, server)
        return Handle("HTTP server", server.value, lib.blx_http_free, client)


class Follower:
    """Runs blx_endpoints_watch() on a thread of the library, and keeps its latest list."""

    def __init__(self, client: Handle, name: str | None, port: str | None) -> None:
        watch = lib.blx_endpoints_watch
        arguments = optional(name), optional(port), -1, ffi.blx_endpoints_cb(self._on_list), None
        self._turn = threading.RLock()
        self._latest: Endpoints | None = None  # None: the program has got it
        self._is_closed = False
        self._news: Future[None] = Future()
        self._pending = _pending.task(
            client, lambda pointer: checked(watch, pointer, *arguments), Outcome.NONE)
        self.ended: Future[None] = self._pending.future
        self.ended.add_done_callback(lambda _: self._wake())

    def _wake(self) -> None:
        with self._turn:
            news, self._news = self._news, Future()
        news.set_result(None)

    def _on_list(self, pointer: Any, _: object) -> int:
        latest = _endpoints_of(pointer)
        with self._turn:
            self._latest = latest
        self._wake()
        return 0

    def take(self) -> Endpoints | Future[None]:
        """Returns the latest list, or else what to wait for. Closed is the end."""
        with self._turn:
            latest, self._latest = self._latest, None
            if latest is not None and not self._is_closed:
                return latest
            if not self._is_closed and not self.ended.done():
                return self._news
            failure = None if self._is_closed else self.ended.exception()
        raise failure or Closed(ffi.BLX_ECANCELED, "the watch of endpoints has ended")

    def close(self) -> None:
        """Begins the end."""
        self._is_closed = True
        self._pending.cancel()
