# SPDX-License-Identifier: Apache-2.0
"""Groups of requests, such as client.services. Each method is written once: it blocks for the
blocking client, and is a coroutine for that of asyncio. Type checkers see the difference too."""
import ctypes
import functools
import types
from collections.abc import Callable, Coroutine
from typing import Any, Concatenate, Generic, ParamSpec, TypeVar, overload

from ._convert import Duration, ms, string
from ._requests import WRITE, Request
from .errors import checked
from .ffi import BLX_FOREVER, lib

P = ParamSpec("P")
T = TypeVar("T")
Mode = TypeVar("Mode")


class Blocks:
    """The mode of the groups of blixard.Client."""


class Awaits:
    """The mode of the groups of blixard.aio.Client."""


class Group(Generic[Mode]):
    def __init__(self, perform: Callable[[Request[Any]], Any]) -> None:
        self._perform = perform


class method(Generic[P, T]):
    """Decorates a method of a group that returns a request."""

    def __init__(self, make: Callable[Concatenate[Any, P], Request[T]]) -> None:
        @functools.wraps(make)
        def perform(group: Group[Any], /, *args: Any, **kwargs: Any) -> Any:
            return group._perform(make(group, *args, **kwargs))

        self._function: Any = perform

    @overload
    def __get__(self, group: Group[Blocks], owner: object) -> Callable[P, T]: ...

    @overload
    def __get__(self, group: Group[Awaits], owner: object
                ) -> Callable[P, Coroutine[Any, Any, T]]: ...

    def __get__(self, group: Any, owner: object) -> Any:
        return self._function if group is None else types.MethodType(self._function, group)


def change(function: Any, *arguments: object, waits: bool = False) -> Request[None]:
    """The request for a function of C that has no result."""
    return Request(lambda client: checked(function, client, *arguments), refused=WRITE, waits=waits)


def owned_text(function: Any, *arguments: object) -> str:
    """Calls a function whose last output is a string to free."""
    result = ctypes.c_void_p()
    try:
        checked(function, *arguments, result)
        return string(ctypes.string_at(result)) if result else ""
    finally:
        lib.blx_free(result)


def wait_ms(wait: bool, timeout: Duration | None) -> int:
    """A wait for a state has no limit by default. Not all of these calls accept BLX_FOREVER."""
    longest: int = BLX_FOREVER - 1
    return longest if wait and timeout is None else min(ms(timeout), longest)
