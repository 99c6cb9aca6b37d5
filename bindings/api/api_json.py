#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""api_json.py SOURCE_ROOT [OUT]: describes the public interface as JSON. README.md has the format.

An attribute that no rule gives is null. tests/abi/api.py then fails and names it.
"""
import json
import pathlib
import re
import sys

sys.dont_write_bytecode = True
import rules
from headers import Headers

FORMAT = 1
LENGTH = re.compile(r"(\w+_)?(len|count)")
WITHOUT_DESCRIPTORS = {"blx_exec_opts"}  # structs whose *_fd fields begin as -1


def exported(root, library):
    return set(re.findall(r"\b(blx_\w+);", (root / f"lib/{library}.sym").read_text()))


def releases(root):
    """By function: the release that added it."""
    lines = (root / "docs/symbols-in-versions").read_text().splitlines()
    return dict(line.split()[:2] for line in lines if line.startswith("blx_"))


class Api:
    """Adds to the declarations what follows from the rules."""

    def __init__(self, root):
        self.found = Headers(root / "include")
        self.since = releases(root)
        self.libraries = {name: exported(root, name)
                          for name in ("libblixard", "libblixard-client", "libblixard-ops")}
        self.libraries["libblixard-sim"] = \
            self.libraries["libblixard"] | exported(root, "libblixard-sim")
        self.names = {function["name"] for function in self.found.functions}
        self.handles = {handle["name"] for handle in self.found.handles}
        self.structs = {struct["name"] for struct in self.found.structs}
        self.callbacks = {callback["name"] for callback in self.found.callbacks}
        self.codes = [value["name"] for enum in self.found.enums if enum["name"] == "blx_code"
                      for value in enum["values"] if value["value"] < 0]

    def enders(self, base):
        """The functions that end a handle or free memory."""
        if base in ("char", "void"):
            return ["blx_free"]
        return rules.ENDED_BY.get(base, [name for name in [f"{base}_free"] if name in self.names])

    def free(self, base):
        return next(iter(self.enders(base)), None)

    def passing(self, owner, param):
        """The direction and the ownership of a parameter."""
        name, base, pointers = param["name"], param["base"], param["pointers"]
        if name.startswith("ret_") and pointers == 2:
            if param["const"]:
                return {"direction": "out", "ownership": "borrowed"}
            return {"direction": "out", "ownership": "owned", "free": self.free(base)}
        if name.startswith("ret_") or param["type"] == "blx_error *" or owner == f"{base}_init":
            return {"direction": "out", "ownership": "caller"}
        if pointers == 0 and "array" not in param:
            is_function = base in self.callbacks or "callback" in param
            return {"direction": "in", "ownership": "kept" if is_function else "value"}
        if owner in self.enders(base) and not param["const"]:
            return {"direction": "in", "ownership": "taken"}
        if param["type"] == "void *" and name == "data":
            return {"direction": "in", "ownership": "opaque"}
        if param["const"] or (base in self.handles and pointers == 1):
            return {"direction": "in", "ownership": "borrowed"}
        return {"direction": None, "ownership": None}

    def params(self, function):
        params = function["params"]
        for param, after in zip(params, params[1:] + [None]):
            param.update(self.passing(function["name"], param))
            if param["pointers"] and param["const"] and param["base"] not in self.handles and \
                    after and after["type"] == "size_t" and LENGTH.fullmatch(after["name"]):
                param["length"] = after["name"]
            param.update(rules.PARAMS.get((function["name"], param["name"]), {}))

    def result(self, function):
        name, returns, params = function["name"], function["returns"], function["params"]
        if returns["pointers"]:
            ownership = rules.RESULT_OWNERSHIP.get(
                name, "borrowed" if params and params[0]["base"] in self.handles else None)
            returns.update(kind="pointer", ownership=ownership)
            if ownership == "owned":
                returns["free"] = self.free(returns["base"])
        elif returns["base"] != "int":
            returns["kind"] = "void" if returns["base"] == "void" else "value"
        else:
            is_code = any(p["type"] in ("blx_error *", "blx_txn *", "blx_batch *") or
                          p["name"].startswith("ret_") for p in params)
            returns["kind"] = rules.INT_RESULTS.get(name, "code" if is_code else None)

    def threads(self, function):
        """The strictest rule of the handles that it takes."""
        if function["name"] in rules.THREADS:
            return rules.THREADS[function["name"]]
        handles = [p for p in function["params"]
                   if p["base"] in self.handles and p["pointers"] == 1]
        found = {rules.THREADS_OF_HANDLE.get(p["base"]) for p in handles}
        if None in found:
            return None
        if any(p["ownership"] == "taken" for p in handles):
            return "last"
        return "one" if "one" in found else "any"

    def errors(self, function):
        if function["returns"]["kind"] not in ("code", "value_or_code"):
            return {"errors": [], "common_errors": None}
        named = set(re.findall(r"BLX_E\w+", function["doc"] + " " + function["note"]))
        asks = any(p["type"] in ("blx_client *", "blx_watch *", "blx_cache *", "blx_channel *")
                   for p in function["params"])
        return {"errors": [code for code in self.codes if code in named],
                "common_errors": "request" if asks else "local"}

    def function(self, function):
        name = function["name"]
        self.params(function)
        self.result(function)
        struct = name.removesuffix("_init")
        if struct in self.structs and not function["doc"]:
            fds = " its descriptors to -1," if struct in WITHOUT_DESCRIPTORS else ""
            function["doc"] = (f"Sets the size of a {struct},{fds} and all other fields to zero. "
                               f"Does the same as {struct.upper()}_INIT.")
        function.update(
            since=self.since.get(name), threads=self.threads(function), **self.errors(function),
            libraries=[library for library, names in self.libraries.items() if name in names])

    def describe(self):
        found = self.found
        for function in found.functions:
            self.function(function)
        for callback in found.callbacks:
            self.params(callback)
        for handle in found.handles:
            handle.update(free=self.free(handle["name"]),
                          threads=rules.THREADS_OF_HANDLE.get(handle["name"]))
        for struct in found.structs:
            init = f"{struct['name']}_init"
            struct["init"] = init if init in self.names else None
        return {"format": FORMAT, "version": found.values["BLX_VERSION_STRING"],
                "common_errors": rules.COMMON_ERRORS,
                **{part: getattr(found, part) for part in (
                    "headers", "constants", "enums", "handles", "structs", "callbacks",
                    "functions")}}


def describe(root):
    return Api(pathlib.Path(root)).describe()


def main(root, out=None):
    try:
        text = json.dumps(describe(root), indent=1) + "\n"
    except ValueError as error:
        sys.exit(f"api_json.py: {error}")
    if out:
        pathlib.Path(out).write_text(text)
    else:
        sys.stdout.write(text)


if __name__ == "__main__":
    main(*sys.argv[1:])
