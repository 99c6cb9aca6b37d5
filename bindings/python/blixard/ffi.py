# SPDX-License-Identifier: Apache-2.0
"""The whole C interface of libblixard.

A package has the output of generate.py in place of this file. In the source tree, as after
"pip install -e", each import generates the declarations, so they follow the headers.
"""
import pathlib
import runpy
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    def __getattr__(name: str) -> Any: ...

_backend = runpy.run_path(str(pathlib.Path(__file__).resolve().parents[1] / "backend.py"))
exec(_backend["generate_ffi"]()[1], globals())
