# SPDX-License-Identifier: Apache-2.0
"""Finds the shared library, and gives its functions their types."""
import ctypes
import os
from typing import Any

NAMES = ("libblixard.so.0", "libblixard-client.so.0")


class Sized(ctypes.Structure):
    """A struct that begins with its size. The init function of a newer library would write past
    its end, so the size is set here."""

    def __init__(self, **fields: Any) -> None:
        unknown = fields.keys() - {field[0] for field in self._fields_}
        if unknown:
            raise TypeError(f"{type(self).__name__} has no field {', '.join(sorted(unknown))}")
        super().__init__(ctypes.sizeof(self), **fields)


def load() -> ctypes.CDLL:
    reasons = []
    chosen = os.environ.get("BLIXARD_LIBRARY")
    for name in [chosen] if chosen else NAMES:
        try:
            return ctypes.CDLL(name)
        except OSError as error:
            reasons.append(str(error))
    raise ImportError(
        f"{'; '.join(reasons)}. Install libblixard, or set BLIXARD_LIBRARY to its path")


class Library:
    """The functions of the library. Each one is looked up at its first use."""

    def __init__(self, signatures: dict[str, list[Any]]) -> None:
        self._signatures = signatures
        self._library = load()

    def __dir__(self) -> list[str]:
        return list(self._signatures)

    def __getattr__(self, name: str) -> Any:
        if name not in self._signatures:
            raise AttributeError(f"libblixard has no function {name}")
        try:
            function = self._library[name]
        except AttributeError:
            raise AttributeError(f"{self._library._name} has no {name}(): it is the library for "
                                 "clients only, or older than this package") from None
        function.restype, *arguments = self._signatures[name]
        function.argtypes = arguments
        setattr(self, name, function)
        return function
