# SPDX-License-Identifier: Apache-2.0
"""Iteration and the with statement, for all that gives events by next()."""
import abc
from typing import Generic, TypeVar

from .errors import Closed

T = TypeVar("T")
E = TypeVar("E")


class Events(abc.ABC, Generic[T]):
    """Iterating waits for each event without limit, and ends when the source is closed."""

    @abc.abstractmethod
    def next(self) -> T:
        """Raises Closed at the end."""

    @abc.abstractmethod
    def close(self) -> None:
        """Ends the events."""

    def __iter__(self: E) -> E:
        return self

    def __next__(self) -> T:
        try:
            return self.next()
        except Closed:
            raise StopIteration from None

    def __enter__(self: E) -> E:
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        self.close()


class AsyncEvents(abc.ABC, Generic[T]):
    """The same for asyncio."""

    @abc.abstractmethod
    async def next(self) -> T:
        """Raises Closed at the end."""

    @abc.abstractmethod
    async def close(self) -> None:
        """Ends the events."""

    def __aiter__(self: E) -> E:
        return self

    async def __anext__(self) -> T:
        try:
            return await self.next()
        except Closed:
            raise StopAsyncIteration from None

    async def __aenter__(self: E) -> E:
        return self

    async def __aexit__(self, kind: object, *_: object) -> None:
        await self.close()
