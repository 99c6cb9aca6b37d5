# SPDX-License-Identifier: Apache-2.0
"""What a subinterpreter may do.

On a thread of the library, ctypes runs each callback in the main interpreter, also one that a
subinterpreter has made. Since Python 3.12 that corrupts both, because each numbers its types itself.
"""
import ctypes
import sys

from . import ffi
from .errors import Invalid, Outcome


def _is_main() -> bool:
    if sys.implementation.name != "cpython":
        return True
    prototype = ctypes.PYFUNCTYPE(ctypes.c_void_p)
    own, main = (prototype((f"PyInterpreterState_{name}", ctypes.pythonapi))() for name in ("Get", "Main"))
    return bool(own == main)


IS_MAIN = _is_main()


def check_callbacks(outcome: Outcome = Outcome.NONE) -> None:
    """Call before the library gets a callback for one of its own threads."""
    if not IS_MAIN and sys.version_info >= (3, 12):
        raise Invalid(ffi.BLX_EINVAL, "since Python 3.12, a subinterpreter cannot wait, hold a lock, use asyncio "
                      "or run a member, because ctypes cannot call it back; use the main interpreter", outcome)
