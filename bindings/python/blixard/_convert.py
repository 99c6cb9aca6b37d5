# SPDX-License-Identifier: Apache-2.0
"""Arguments for C. ctypes cuts texts at a NUL and wraps numbers around, so both are checked."""
import ctypes
import math
import os
import sys
import warnings
from collections.abc import Mapping, Sequence
from datetime import timedelta
from typing import Any, TypeVar

from . import ffi
from .ffi import lib

T = TypeVar("T")
Data = bytes | bytearray | memoryview | str
File = str | os.PathLike[str]
Duration = float | timedelta | str  #: seconds, or text with a unit: "1h30m"
Cpu = int | float | str  #: 500, 0.5 and "500m" are all half a CPU, as in the command
Memory = int | str  #: MiB, or text: "1.5GiB"


def text(value: str) -> bytes:
    if "\0" in value:
        raise ValueError(f"{value!r} contains a NUL")
    return value.encode(errors="surrogateescape")


def optional(value: File | None) -> bytes | None:
    return None if value is None else text(os.fspath(value))


def words(values: Sequence[T]) -> list[T]:
    if isinstance(values, str):
        raise TypeError("expected a sequence of texts, not one text")
    return list(values)


def texts(values: Sequence[str | None]) -> Any:
    return (ctypes.c_char_p * len(values))(*map(optional, words(values)))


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


def _warn(message: str) -> None:
    """Names the line of the program, and not one of this package."""
    frame, level = sys._getframe(), 1
    while frame.f_back and frame.f_globals.get("__package__") == __package__:
        frame, level = frame.f_back, level + 1
    warnings.warn(message, stacklevel=level)


def quantity(value: float | str, kind: int, what: str, most: int = 2**63 - 1) -> int:
    """Reads a number or a text by the parser of the library."""
    number, error = ctypes.c_uint64(), ffi.blx_error()
    warning = ctypes.create_string_buffer(ffi.BLX_ERROR_MESSAGE_SIZE)
    if lib.blx_parse_quantity(text(str(value)), kind, 0, most, number, warning, error) < 0:
        raise ValueError(f"{what} {string(error.message)}")
    if warning.value:
        _warn(f"{what} {string(warning.value)}")
    return number.value


def millicpus(cpu: Cpu) -> int:
    """The rounding keeps 0.1 + 0.2 from becoming 301."""
    value = f"{cpu:.6f}" if isinstance(cpu, float) else cpu
    return quantity(value, ffi.BLX_QUANTITY_MILLICPUS, "cpu")


def mib(memory: Memory, most: int = 2**40) -> int:
    return quantity(memory, ffi.BLX_QUANTITY_MIB, "memory", most)


def choice(name: str, choices: Mapping[str, T], what: str) -> T:
    index, error = ctypes.c_size_t(), ffi.blx_error()
    if lib.blx_parse_name(text(name), texts([*choices, None]), index, error) < 0:
        raise ValueError(f"{what} {string(error.message)}")
    return list(choices.values())[index.value]


def seconds(duration: Duration) -> float:
    if isinstance(duration, str):
        return quantity(duration, ffi.BLX_QUANTITY_DURATION, "duration") / 1000
    return duration.total_seconds() if isinstance(duration, timedelta) else duration


def ms(duration: Duration | None) -> int:
    """None is the default of the library, which is 0 in C. So 0 seconds become 1 ms."""
    if duration is None:
        return 0
    if not seconds(duration) >= 0:
        raise ValueError(f"{duration} is not a duration")
    return max(1, math.ceil(min(round(seconds(duration) * 1000, 3), ffi.BLX_FOREVER)))


def string(value: bytes) -> str:
    return value.decode(errors="surrogateescape")


def copied(pointer: int | None, length: int) -> bytes:
    return ctypes.string_at(pointer, length) if pointer else b""
