# SPDX-License-Identifier: Apache-2.0
"""Sends the log of the library to the loggers "blixard.COMPONENT"."""
import logging
from typing import Any

from . import _handle, _interpreter, ffi
from .ffi import lib

logger = logging.getLogger("blixard")
logger.addHandler(logging.NullHandler())

_LEVELS = {ffi.BLX_LOG_ERROR: logging.ERROR, ffi.BLX_LOG_WARN: logging.WARNING,
           ffi.BLX_LOG_INFO: logging.INFO}


@_handle.marked
def _on_fields(level: int, component: bytes, message: bytes, fields: Any, count: int,
               _: object) -> None:
    target = logger.getChild(component.decode())
    severity = _LEVELS.get(level, logging.DEBUG)
    if target.isEnabledFor(severity):
        named = {field.name.decode(): (field.value or b"").decode(errors="replace")
                 for field in fields[:count]}
        target.log(severity, "%s", message.decode(errors="replace"), extra={"fields": named})


_ON_FIELDS = ffi.blx_log_fields_cb(_on_fields)
_ON_LOG = ffi.blx_log_cb(
    lambda level, component, message, data: _on_fields(level, component, message, (), 0, data))


def attach() -> None:
    """Call before a handle without a parent is opened. The library's threads read the setting
    without a lock, so it changes only while there are none. A program that has set a callback
    through ffi keeps it. The process has one log, so a subinterpreter, which may end first, gets
    none."""
    if not _interpreter.IS_MAIN or _handle.any_is_open() or lib.is_used("blx_log_set"):
        return
    level = ffi.BLX_LOG_DEBUG if logger.isEnabledFor(logging.DEBUG) else ffi.BLX_LOG_INFO
    lib.look_up("blx_log_fields_set")(_ON_FIELDS)
    lib.look_up("blx_log_set")(level, _ON_LOG, None)
    _handle.after_exit.add(_detach)


def _detach() -> None:
    """A program that embeds Python may use the library after the interpreter has ended."""
    if not lib.is_used("blx_log_set"):
        lib.look_up("blx_log_set")(0, ffi.blx_log_cb(), None)
