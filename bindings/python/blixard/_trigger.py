# SPDX-License-Identifier: Apache-2.0
"""The consumer of a trigger, for both kinds of client.

blx_trigger_run() runs on a thread of the library. Its handler offers the event to the program, and
waits for the verdict, which the program gives by asking for the next event or by closing.
"""
import threading
from concurrent.futures import Future
from typing import Any

from . import _pending, ffi
from ._convert import Duration, ms, optional, text
from ._group import change
from ._handle import Handle
from ._opening import watch_flags
from ._requests import Request
from .errors import Closed, Outcome, checked
from .ffi import lib
from .results import Event, event_of


class Consumer:
    def __init__(self, client: Handle, name: str, pattern: str, *, existing: bool, previous: bool,
                 ttl: Duration | None, holder: str | None, wait: Duration | None,
                 idle: Duration | None) -> None:
        flags = watch_flags(existing, previous)
        opts = ffi.blx_trigger_opts(flags=flags, ttl_ms=ms(ttl), wait_ms=ms(wait), idle_ms=ms(idle),
                                    holder=optional(holder))
        arguments = text(name), text(pattern), opts, ffi.blx_trigger_cb(self._on_event), None
        self._turn = threading.RLock()
        self._offer: Future[Event] = Future()
        self._verdict: Future[int] = Future()  # for the offer
        self._is_taken = self._is_closed = False
        self._pending = _pending.task(
            client, lambda pointer: checked(lib.blx_trigger_run, pointer, *arguments), Outcome.NONE)
        self.ended: Future[None] = self._pending.future
        client.add_interrupt(self.close)
        self.ended.add_done_callback(lambda _: client.remove_interrupt(self.close))
        self.ended.add_done_callback(self._on_end)

    def _on_event(self, event: Any, _: object) -> int:
        try:
            with self._turn:
                if self._is_closed:
                    return int(ffi.BLX_TRIGGER_FAIL)
                verdict = self._verdict
                self._offer.set_result(event_of(event.contents))
            return verdict.result()
        except Exception:  # ctypes would return an arbitrary verdict
            return int(ffi.BLX_TRIGGER_FAIL)

    def _on_end(self, _: object) -> None:
        with self._turn:
            if not self._offer.done():
                self._offer.set_exception(self.ended.exception() or _closed())

    def offer(self) -> Future[Event]:
        """Acknowledges the event that was taken, and returns the next one. Closed is its end."""
        with self._turn:
            if self._is_closed:
                raise _closed()
            if self._is_taken:
                verdict = self._verdict
                self._offer, self._verdict, self._is_taken = Future(), Future(), False
                verdict.set_result(ffi.BLX_TRIGGER_ACK)
            return self._offer

    def take(self, event: Event) -> Event:
        """Notes that the program has got the offer. A canceled wait does not get here."""
        with self._turn:
            self._is_taken = True
        return event

    def close(self, acknowledge: bool = False) -> None:
        """Begins the end of the run."""
        with self._turn:
            if self._is_closed:
                return
            self._is_closed = True
            is_handled = acknowledge and self._is_taken
            self._verdict.set_result(ffi.BLX_TRIGGER_LAST if is_handled else ffi.BLX_TRIGGER_FAIL)
        if not is_handled:
            self._pending.cancel()


def _closed() -> Closed:
    return Closed(ffi.BLX_ECANCELED, "the trigger's consumer has ended")


def remove_trigger(name: str, *, timeout: Duration | None = None) -> Request[None]:
    """Removes a trigger, with what it has not delivered. Raises Busy while a consumer runs."""
    return change(lib.blx_trigger_remove, text(name), ms(timeout))
