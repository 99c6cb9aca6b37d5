# SPDX-License-Identifier: Apache-2.0
"""Arguments for C. ctypes cuts texts at a NUL and wraps numbers around, so both are checked."""
import ctypes
import math
import os
from collections.abc import Sequence
from typing import Any

from . import ffi

Data = bytes | bytearray | memoryview | str
File = str | os.PathLike[str]


def text(value: str) -> bytes:
    if "\0" in value:
        raise ValueError(f"{value!r} contains a NUL")
    return value.encode(errors="surrogateescape")


def optional(value: File | None) -> bytes | None:
    return None if value is None else text(os.fspath(value))


def texts(values: Sequence[str | None]) -> Any:
    if isinstance(values, str):
        raise TypeError("expected a sequence of texts, not one text")
    return (ctypes.c_char_p * len(values))(*map(optional, values))


def data(value: Data) -> tuple[bytes, int]:
    """Returns the bytes and their length. A text is encoded as UTF-8."""
    if isinstance(value, str):
        value = value.encode()
    elif not isinstance(value, bytes):
        value = memoryview(value).tobytes()
    return value, len(value)


def unsigned(value: int, bits: int = 64) -> int:
    if not 0 <= value < 1 << bits:
        raise ValueError(f"{value} is not between 0 and 2**{bits} - 1")
    return value


def ms(seconds: float | None) -> int:
    """None is the default of the library, which is 0 in C. So 0 seconds become 1 ms."""
    if seconds is None:
        return 0
    if not seconds >= 0:
        raise ValueError(f"{seconds} is not a duration")
    return max(1, math.ceil(min(seconds * 1000, ffi.BLX_FOREVER)))


def string(value: bytes) -> str:
    return value.decode(errors="surrogateescape")


def copied(pointer: int | None, length: int) -> bytes:
    return ctypes.string_at(pointer, length) if pointer else b""
