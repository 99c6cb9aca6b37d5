# SPDX-License-Identifier: Apache-2.0
"""Asynchronous calls of the library, as futures.

C gets a number as its data, never a Python object. The callbacks live as long as the module.
"""
import ctypes
import itertools
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, Generic, TypeVar

from . import ffi
from ._handle import Handle
from ._interpreter import check_callbacks
from .errors import Outcome, checked, error_of
from .ffi import lib

T = TypeVar("T")

_numbers = itertools.count(1)
_pending: dict[int, "Pending[Any]"] = {}


class Pending(Generic[T]):
    """One call. future gets its result on a thread of the library, also after cancel()."""

    def __init__(self, client: Handle, convert: Callable[..., T]) -> None:
        """convert() makes the result from what the callback gets between error and data."""
        self._client, self._convert = client, convert
        self._op, self._free_op = ctypes.c_void_p(), lib.blx_op_free
        self.future: Future[T] = Future()
        self.future.set_running_or_notify_cancel()
        self.work: Callable[[], object] | None = None  # of a task

    def start(self, function: Any, *arguments: Any) -> "Pending[T]":
        """The caller holds the client. arguments end with the callback."""
        check_callbacks(Outcome.NOT_APPLIED)
        number = next(_numbers)
        _pending[number] = self
        try:
            checked(function, *arguments, number, self._op)
        except Exception:  # after a KeyboardInterrupt the call may have begun
            del _pending[number]
            raise
        client, cancel = self._client, self.cancel
        client.add_interrupt(cancel)
        self.future.add_done_callback(lambda _: client.remove_interrupt(cancel))
        return self

    def cancel(self) -> None:
        lib.blx_op_cancel(self._op)

    def finish(self, code: int, error: ffi.blx_error, results: list[Any]) -> None:
        try:
            if code < 0:
                raise error_of(code, error)
            result = self._convert(*results)
        except BaseException as exception:
            self.future.set_exception(exception)
        else:
            self.future.set_result(result)

    def __del__(self) -> None:
        """Only now can no thread call cancel() any more."""
        self._free_op(self._op)


def _on_done(code: int, error: Any, *rest: Any) -> None:
    *results, number = rest
    _pending.pop(number).finish(code, error.contents, results)


def _on_run(client: int, number: int, error: Any) -> int:
    work = _pending[number].work
    assert work is not None
    work()
    return 0


ON_READ = ffi.blx_read_cb(_on_done)
ON_WRITE = ffi.blx_write_cb(_on_done)
ON_LIST = ffi.blx_list_cb(_on_done)
ON_TXN = ffi.blx_txn_cb(_on_done)
ON_SQL = ffi.blx_sql_cb(_on_done)
ON_JSON = ffi.blx_json_cb(_on_done)
ON_ANSWER = ffi.blx_call_cb(_on_done)
_ON_RUN = ffi.blx_async_fn(_on_run)
_ON_RAN = ffi.blx_async_cb(_on_done)


def task(client: Handle, run: Callable[[int], T], outcome: Outcome) -> Pending[T]:
    """Runs blocking calls on a thread of the library, where cancel() can end them."""
    ran: Future[T] = Future()

    def work() -> None:
        try:
            with client.hold(outcome) as pointer:
                ran.set_result(run(pointer))
        except BaseException as exception:
            ran.set_exception(exception)

    pending = Pending(client, ran.result)
    pending.work = work
    with client.hold(outcome) as pointer:
        return pending.start(lib.blx_async, pointer, _ON_RUN, _ON_RAN)
