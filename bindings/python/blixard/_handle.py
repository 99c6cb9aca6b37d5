# SPDX-License-Identifier: Apache-2.0
"""Owns the pointers of the library, so that no Python program can use one after it was freed.

A call holds its handle while it runs. close() refuses new calls, interrupts the waiting ones, waits
for the rest, closes what depends on the handle, and then frees it. The garbage collector closes
nothing: a lock must not end because a variable does.
"""
import atexit
import contextlib
import os
import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from . import ffi
from .errors import Closed, Forked, Invalid, Outcome

_changed = threading.Condition()  # guards the fields of all handles
_roots: dict["Handle", None] = {}  # those without a parent, in the order of their creation
_of_thread = threading.local()  # virtual: the VirtualTime in which it lives; callbacks: their depth
_exiting: list[int] = []  # the thread that ends the interpreter, once it has begun to
after_exit: set[Callable[[], None]] = set()  # run when the exit has closed all handles


@dataclass(frozen=True, eq=False)
class VirtualTime:
    """The clock of a test cluster. It runs only while its thread waits in the library."""

    sleep: Callable[[float], None]


def check_time(virtual: VirtualTime | None) -> None:
    """Refuses a call that would wait for a clock that does not run."""
    if getattr(_of_thread, "virtual", None) is not virtual:
        raise Invalid(ffi.BLX_EINVAL, "a test cluster in virtual time is only for the thread that "
                      "created it, and that thread may use nothing else until it closes the cluster")


def marked(callback: Callable[..., Any]) -> Callable[..., Any]:
    """Wraps a callback that runs code of the program on the thread of a member."""
    def run(*arguments: Any) -> Any:
        _of_thread.callbacks = getattr(_of_thread, "callbacks", 0) + 1
        try:
            return callback(*arguments)
        finally:
            _of_thread.callbacks -= 1

    return run


def check_may_stop(what: str) -> None:
    """In a callback the library refuses to free a member, and would go on calling its drivers."""
    if getattr(_of_thread, "callbacks", 0):
        raise Invalid(ffi.BLX_EINVAL, f"close the {what}: not allowed in a driver or a log handler; "
                      "let another thread close it")


def any_is_open() -> bool:
    return any(not handle.is_inherited for handle in list(_roots))


class Handle:
    def __init__(self, what: str, pointer: int | None, free: Callable[[int], object],
                 parent: "Handle | None" = None, free_blocks: bool = True,
                 virtual: VirtualTime | None = None) -> None:
        """The caller must hold the parent."""
        assert pointer
        self._what, self._pointer, self._free, self._free_blocks = what, pointer, free, free_blocks
        self._pid = os.getpid()
        self.virtual: VirtualTime | None = parent.virtual if parent else virtual
        self._owns_time = virtual is not None
        if self._owns_time:
            _of_thread.virtual = virtual
        self._is_closing = self._is_freed = False
        self._holders: list[int] = []  # threads, once for each call
        self._interrupts: set[Callable[[], object]] = set()
        self._children: dict[Handle, None] = {}
        self._siblings = parent._children if parent else _roots
        with _changed:
            self._siblings[self] = None
            is_late = parent is None and _exiting not in ([], [threading.get_ident()])
        if is_late:  # a daemon thread, whose handle nobody would close
            self.close()
            raise Closed(ffi.BLX_ECANCELED, f"the {what} is closed, because the interpreter ends")

    @property
    def is_inherited(self) -> bool:
        return self._pid != os.getpid()

    def hold(self, outcome: Outcome = Outcome.NONE) -> "Hold":
        """Gives the pointer to a with statement. outcome is that of a refusal."""
        return Hold(self, outcome)

    def add_interrupt(self, interrupt: Callable[[], object]) -> None:
        """close() calls it, in any thread. If that has begun, this does."""
        with _changed:
            self._interrupts.add(interrupt)
            is_late = self._is_closing
        if is_late:
            interrupt()

    def remove_interrupt(self, interrupt: Callable[[], object]) -> None:
        with _changed:
            self._interrupts.discard(interrupt)

    def close_blocks(self) -> bool:
        """Whether close() may wait."""
        with _changed:
            return not (self._is_freed or self.is_inherited) and (
                self._free_blocks or self._is_closing or bool(self._holders) or
                any(child.close_blocks() for child in self._children))

    def _is_held_here(self) -> bool:
        return threading.get_ident() in self._holders or any(
            child._is_held_here() for child in self._children)

    def close(self) -> None:
        if self.is_inherited:
            return  # the parent process still uses it
        with _changed:
            if self._is_held_here():
                raise Invalid(ffi.BLX_EINVAL, f"close the {self._what}: this thread is in one of "
                              "its calls; in a signal handler, raise an exception instead")
            if self._is_closing:
                _changed.wait_for(lambda: self._is_freed or not self._is_closing)
            if self._is_freed:
                return
            check_time(self.virtual)
            self._is_closing = True
        try:
            self._drain()
        except BaseException:  # such as KeyboardInterrupt; another close() starts again
            with _changed:
                self._is_closing = False
                _changed.notify_all()
            raise
        try:
            self._free(self._pointer)
        finally:
            if self._owns_time:
                _of_thread.virtual = None
            with _changed:
                self._is_freed = True
                del self._siblings[self]
                _changed.notify_all()

    def _drain(self) -> None:
        with _changed:
            interrupts = list(self._interrupts)
        for interrupt in interrupts:
            interrupt()
        with _changed:
            _changed.wait_for(lambda: not self._holders)
            children = list(self._children)
        for child in reversed(children):
            child.close()


class Hold:
    def __init__(self, handle: Handle, outcome: Outcome) -> None:
        self._handle, self._outcome = handle, outcome

    def __enter__(self) -> int:
        handle = self._handle
        if handle.is_inherited:
            raise Forked(ffi.BLX_EFORK, f"the {handle._what} was created before a fork(); create "
                         "another one in the child", self._outcome)
        with _changed:
            if handle._is_closing:
                raise Closed(ffi.BLX_ECANCELED, f"the {handle._what} is closed", self._outcome)
            check_time(handle.virtual)
            handle._holders.append(threading.get_ident())
        return handle._pointer

    def __exit__(self, *_: object) -> None:
        with _changed:
            self._handle._holders.remove(threading.get_ident())
            if self._handle._is_closing:
                _changed.notify_all()


def _after_fork() -> None:
    """Another thread may have had the lock."""
    global _changed
    _changed = threading.Condition()


def _close_all() -> None:
    """A thread of the library must not call into an interpreter that is ending."""
    with _changed:
        _exiting.append(threading.get_ident())
        roots = list(_roots)
    with contextlib.ExitStack() as stack:
        for handle in roots:
            stack.callback(handle.close)
    for finish in after_exit:
        finish()


os.register_at_fork(after_in_child=_after_fork)
atexit.register(_close_all)
