# SPDX-License-Identifier: Apache-2.0
"""Writes blixard/ffi.py, the whole C interface for ctypes, from the content of api.json."""

NUMBERS = {"int": "c_int", "size_t": "c_size_t", "double": "c_double", "char": "c_char",
           **{f"{sign}int{bits}_t": f"c_{sign}int{bits}"
              for sign in ("", "u") for bits in (8, 16, 32, 64)}}

HEAD = '''# SPDX-License-Identifier: Apache-2.0
"""The whole C interface of libblixard {version}, generated from api.json.

Names are those of the C headers. Functions are attributes of lib, and handles are void pointers.
Nothing here is safe: follow the rules of the headers.
"""
import ctypes as c
from typing import Any, Final

from ._library import Library, Sized
'''


class Types:
    def __init__(self, api):
        self.structs = {struct["name"] for struct in api["structs"]}
        self.callbacks = {callback["name"] for callback in api["callbacks"]}

    def signature(self, function):
        """The type of the result, and then those of the parameters."""
        params = [self.of({**p, "pointers": p["pointers"] + 1} if "array" in p else p)
                  for p in function["params"]]
        return ", ".join([self.of(function["returns"]), *params])

    def field(self, field):
        return self.of(field) + (f" * {field['array']}" if "array" in field else "")

    def of(self, item):
        base, pointers = item["base"], item["pointers"]
        if "callback" in item:
            return f"c.CFUNCTYPE({self.signature(item['callback'])})"
        if base == "char" and pointers > 0:
            # c_char_p would turn into bytes, and lose the pointer that must be freed.
            name = "c.c_void_p" if item.get("ownership") == "owned" else "c.c_char_p"
            pointers -= 1
        elif base in NUMBERS:
            name = "c." + NUMBERS[base]
        elif base in self.structs or base in self.callbacks:
            name = base
        elif pointers > 0:
            name, pointers = "c.c_void_p", pointers - 1
        elif base == "void":
            name = "None"
        else:
            raise ValueError(f"generate.py does not know the type {item['type']}")
        return "c.POINTER(" * pointers + name + ")" * pointers


def lines(api):
    types = Types(api)
    yield HEAD.format(version=api["version"])
    for item in api["constants"] + [value for enum in api["enums"] for value in enum["values"]]:
        yield f"{item['name']}: Final = {item['value']!r}"
    # Structs and callbacks refer to each other, so the fields come last.
    for struct in api["structs"]:
        yield f"\n\nclass {struct['name']}({'Sized' if struct['init'] else 'c.Structure'}):"
        yield f"    {struct['doc'] or struct['name']!r}"
    yield "\n"
    for callback in api["callbacks"]:
        yield f"{callback['name']}: Any = c.CFUNCTYPE({types.signature(callback)})"
    for struct in api["structs"]:
        yield f"\n{struct['name']}._fields_ = ["
        yield from (f"    ({field['name']!r}, {types.field(field)})," for field in struct["fields"])
        yield "]"
    yield "\nlib = Library({"
    for function in api["functions"]:
        yield f"    {function['name']!r}: [{types.signature(function)}],"
    yield "})"


def module(api):
    return "\n".join(lines(api)) + "\n"
