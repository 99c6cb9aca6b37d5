# SPDX-License-Identifier: Apache-2.0
"""Finds the shared library, and gives its functions their types."""
import ctypes
import os
from collections.abc import Sequence
from typing import Any

NAMES = ("libblixard.so.0", "libblixard-client.so.0")
OPS = "libblixard-ops.so.0"


class Sized(ctypes.Structure):
    """A struct that begins with its size. The init function of a newer library would write past
    its end, so the size is set here."""

    def __init__(self, **fields: Any) -> None:
        unknown = fields.keys() - {field[0] for field in self._fields_}
        if unknown:
            raise TypeError(f"{type(self).__name__} has no field {', '.join(sorted(unknown))}")
        super().__init__(ctypes.sizeof(self), **fields)


def load(names: Sequence[str]) -> ctypes.CDLL:
    reasons = []
    for name in names:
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
        chosen = os.environ.get("BLIXARD_LIBRARY")
        self._library = load([chosen] if chosen else NAMES)

    def switch_to(self, name: str) -> None:
        """Uses another library, from the directory of the present one. No handle may be open."""
        self._library = load([os.path.join(os.path.dirname(self._library._name), name)])
        for function in self._signatures:
            self.__dict__.pop(function, None)

    def __dir__(self) -> list[str]:
        return list(self._signatures)

    def is_used(self, name: str) -> bool:
        """Whether the function was taken as an attribute."""
        return name in self.__dict__

    def __getattr__(self, name: str) -> Any:
        function = self.look_up(name)
        setattr(self, name, function)
        return function

    def _find(self, name: str) -> Any:
        """libblixard-ops links libblixard, so the handles of any other library are foreign to it."""
        directory, file = os.path.split(self._library._name)
        if hasattr(self._library, name) or not file.startswith("libblixard.so"):
            return self._library[name]
        return ctypes.CDLL(os.path.join(directory, OPS))[name]

    def look_up(self, name: str) -> Any:
        if name not in self._signatures:
            raise AttributeError(f"libblixard has no function {name}")
        try:
            function = self._find(name)
        except OSError as error:
            raise AttributeError(f"{name}() needs {OPS}: {error}") from None
        except AttributeError:
            raise AttributeError(f"{self._library._name} has no {name}(): it is older than this "
                                 "package, for clients only, or not for tests") from None
        function.restype, *arguments = self._signatures[name]
        function.argtypes = arguments
        return function
