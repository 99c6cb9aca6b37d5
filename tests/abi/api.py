#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""api.py SOURCE_ROOT [API_JSON LIBRARY...]: api.json describes each exported
function completely, and still has each line of api.txt.

Bindings rely on these lines, so a removed or changed symbol fails. An added one passes.
API=write in the environment adds the new lines to api.txt.
"""
import copy
import json
import os
import pathlib
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "bindings/api"))
import api_json
import rules


def gaps(api):
    """Yields what the description lacks."""
    functions = {function["name"]: function for function in api["functions"]}
    for name, function in functions.items():
        needs = {"doc": "a comment in its header", "since": "a line in docs/symbols-in-versions",
                 "libraries": "a line in lib/libblixard.sym", "threads": "a rule for its handle"}
        yield from (f"{name} needs {what}" for key, what in needs.items() if not function[key])
        if None in function["returns"].values():
            yield f"{name} needs a rule for its result in bindings/api/rules.py"
    params = set()
    for function in api["functions"] + api["callbacks"]:
        for param in function["params"]:
            params.add((function["name"], param["name"]))
            if None in (param["direction"], param["ownership"], param.get("free", "")):
                yield f"{function['name']}: {param['name']} needs a rule in bindings/api/rules.py"
    for handle in api["handles"]:
        if not handle["free"] or not handle["threads"]:
            yield f"{handle['name']} needs a rule in bindings/api/rules.py"
    for name in {*rules.THREADS, *rules.INT_RESULTS, *rules.RESULT_OWNERSHIP} - set(functions):
        yield f"bindings/api/rules.py names {name}, which does not exist"
    for name in set(rules.PARAMS) - params:
        yield f"bindings/api/rules.py names {name}, which does not exist"


def variable(item):
    keys = ("direction", "kind", "ownership", "free")
    array = f"[{item['array']}]" if "array" in item else ""
    return " ".join([item["type"] + array] + [item[key] for key in keys if item.get(key)])


def signature(function):
    return f"({', '.join(map(variable, function['params']))}) {variable(function['returns'])}"


def promises(api):
    """Yields a line for each thing that a binding has compiled in."""
    for function in api["functions"]:
        if "libblixard-client" in function["libraries"]:
            yield f"{function['name']} in libblixard-client"
        yield f"{function['name']}{signature(function)}; threads {function['threads']}"
    for callback in api["callbacks"]:
        yield callback["name"] + signature(callback)
    for struct in api["structs"]:
        for i, field in enumerate(struct["fields"]):
            yield f"{struct['name']}.{field['name']} {i} {variable(field)}"
    for item in api["constants"] + [value for enum in api["enums"] for value in enum["values"]]:
        if not item["name"].startswith("BLX_VERSION_"):
            yield f"{item['name']} {item['value']}"


def broken(api, promised):
    """A result may still be freed by a deprecated name of blx_free()."""
    kept = set(promises(api))
    for alias in (one["name"] for one in api["functions"] if one["deprecated"] == "use blx_free()"):
        kept |= {line.replace("owned blx_free", "owned " + alias) for line in kept}
    return sorted(set(promised) - kept)


def differences(api, name, path):
    """Yields the functions that only the library or only the description has."""
    lines = subprocess.run(["nm", "-D", "--defined-only", path], check=True, capture_output=True,
                           text=True).stdout.splitlines()
    exported = {line.split()[2].split("@")[0] for line in lines if " blx_" in line}
    described = {function["name"] for function in api["functions"] if name in function["libraries"]}
    yield from (f"{symbol}: {name} and api.json differ" for symbol in exported ^ described)


def unnoticed(api, promised):
    """Yields the faults that this test should find and does not."""
    def get(api):
        return next(function for function in api["functions"] if function["name"] == "blx_get")

    for what, change in {
        "a removed function": lambda api: api["functions"].remove(get(api)),
        "another type": lambda api: get(api)["params"][1].update(type="int"),
        "another owner": lambda api: get(api)["params"][3].update(ownership="borrowed"),
        "a moved field": lambda api: api["structs"][0]["fields"].reverse(),
        "another value": lambda api: api["enums"][0]["values"][0].update(value=7),
        "a missing comment": lambda api: get(api).update(doc=""),
    }.items():
        changed = copy.deepcopy(api)
        change(changed)
        if not broken(changed, promised) and not list(gaps(changed)):
            yield f"api.py does not notice {what}"


def main(root, built=None, *libraries):
    api = json.loads(pathlib.Path(built).read_text()) if built else api_json.describe(root)
    known = pathlib.Path(root) / "tests/abi/api.txt"
    if os.environ.get("API") == "write":
        lines = {*known.read_text().splitlines(), *promises(api)}
        known.write_text("".join(line + "\n" for line in sorted(lines)))
    promised = known.read_text().splitlines()
    faults = [*gaps(api), *(f"removed or changed: {line}" for line in broken(api, promised)),
              *unnoticed(api, promised)]
    for path in libraries:
        faults += differences(api, os.path.basename(path).split(".")[0], path)
    sys.exit("\n".join(faults) or None)


main(*sys.argv[1:])
