# SPDX-License-Identifier: Apache-2.0
"""apply_schema.py LIBRARY [--check]: writes the fields of docs/schema/apply-file.json.

They come from the tables of the shared LIBRARY, by blx_definition_fields(). The sections, the
settings and other definitions in that file stay as they are. "ninja schema" runs this. With --check,
it only fails if the file is stale.
"""
from __future__ import annotations

import ctypes
import json
import pathlib
import sys
from typing import Any

Json = dict[str, Any]

FILE = pathlib.Path(__file__).resolve().parents[1] / "schema/apply-file.json"
KINDS = {"service": 0, "vm": 4, "deployment": 100, "job": 101}  # as in the public headers
SCALAR = ["string", "number", "boolean"]
DECIMAL = r"([0-9]+\.?[0-9]*|\.[0-9]+)"
TIME = rf"({DECIMAL} *[A-Za-zµμ]+ *)+"
SIZE = rf"([0-9]+|{DECIMAL} *([KMGTPEkmgtpe][Ii]?[Bb]?|[Bb](ytes?)?))"

# By enum blx_quantity: the pattern of a string, and the spellings for people.
QUANTITIES = {
    0: (r"^\+?[0-9]+$", ""),
    1: (rf"^ *\+?([0-9]+ *|{TIME})$", "Such as 30s or 1m30s. A number without a unit counts milliseconds."),
    2: (rf"^ *\+?(0+ *|{TIME})$", "Such as 30s or 1m30s."),
    3: (rf"^ *\+?{SIZE} *$", "Such as 512MiB or 1.5GiB. A number without a unit counts bytes."),
    4: (rf"^ *\+?{SIZE} *$", "Such as 512MiB or 1.5GiB. A number without a unit counts MiB."),
    5: (rf"^ *\+?{DECIMAL} *([Mm]|[Mm]illi[a-z]+|[Vv]?[Cc][Pp][Uu][Ss]?|[Cc]ores?)? *$",
        "Such as 0.5, 2.0 or 500m. A whole number without a unit counts thousandths of a CPU."),
    6: (rf"^ *\+?{SIZE} *(/s)? *$", "Such as 100MiB/s. A number without a unit counts bytes a second."),
}
DURATION, MILLICPUS = 2, 5

WANTED = {"description": "Running or Stopped, in any case. Default: as it is; a new one is stopped.",
          "type": ["string", "null"], "examples": ["Running", "Stopped"],
          "pattern": "^([Rr][Uu][Nn][Nn][Ii][Nn][Gg]|[Ss][Tt][Oo][Pp][Pp][Ee][Dd])$"}
# Only a file has it: "apply" stores the checksum of what it names.
PROGRAM_PATH = {"description": "An archive, a directory or a single program, relative to this file.",
                "type": ["string", "null"], "minLength": 1}


def string(pattern: str | None = None) -> Json:
    return {"type": ["string", "null"]} | ({"pattern": pattern} if pattern else {})


def of_kinds(*kinds: str) -> Json:
    return {"properties": {"kind": {"enum": list(kinds)}}}


def file_entry(source: Json, *keys: str) -> Json:
    """An item of "secrets" or "files": its source, or a mapping that has the source under one of the keys."""
    return {"type": ["string", "object"], **source, "additionalProperties": False,
            "if": {"type": "object"}, "then": {"oneOf": [{"required": [key]} for key in keys]},
            "properties": {**{key: {"type": "string", **source} for key in keys},
                           "owner": {"type": ["string", "integer"], "description": "USER or USER:GROUP."},
                           "mode": {"type": ["string", "integer"], "description": "From 0400 to 0644."}}}


# What the library checks by code, and the types that a release has published where they differ from
# those of other such fields. A plain field needs nothing here. A key is OBJECT.FIELD, or OBJECT.
REFINED: dict[str, Json] = {
    "service.unit": string(r"^([A-Za-z0-9:_.\\@-]+\.(service|socket|target|timer|path|mount|automount|slice|scope|swap"
                           "|device))?$"),
    "service.manager": string("^(system|user|user:[0-9]+|driver:.+)?$"),
    "service.command": {"allOf": [{"items": [{"maxLength": 255}]}]},  # the program
    "service.address": string(),
    "program.url": string("^(https?://[!-~]+)?$"),
    "program.sha256": string("^$|[0-9A-Fa-f]{64}|([0-9A-Fa-f]{2} ){31}|[A-Za-z0-9+/]{43}=") | {"maxLength": 512},
    "service.colocation": string(),
    "service.env": {"propertyNames": {"pattern": "^[A-Za-z_][A-Za-z0-9_]*$"}},
    "service.secrets": {"additionalProperties": file_entry({}, "from")},
    "service.files": {"additionalProperties": file_entry({"pattern": "^/:files/"}, "from", "template")},
    "service.file_options": {"additionalProperties": {"type": "string"}},
    "service.reload_signal": string("^((SIG)?(HUP|USR1|USR2))?$"),
    "service.enforce": {"type": ["array", "string", "null"], "items": {"enum": ["cpu", "memory"]}},
    "job.calendar": string(),
    "job.timeout": {"type": ["string", "number", "null"]},
    "job.suspended": {"type": ["boolean", "string", "null"]},
    "job.without_quorum": {"enum": ["failover", None]},
    "vm.scratch": {"type": ["array", "string", "number", "null"],
                   "items": {"type": ["string", "number"], "maxLength": 255}},
    "check.tcp": string(),
    "check.port": string(),
    "check.http": string('^(/[!"$-~]*)?$'),
    "check.https": string('^(/[!"$-~]*)?$'),
    "check.headers": {"propertyNames": {"pattern": "^[A-Za-z0-9!#$%&'*+.^_`|~-]{1,64}$"},
                      "additionalProperties": {"type": SCALAR, "pattern": "^[!-~]([ -~]*[!-~])?$"}},
    **{f"update.{name}": {"type": [*SCALAR, "null"]}
       for name in ("parallel", "min_healthy", "canaries", "healthy_for", "deadline", "shutdown_delay")},
    "network.address": string("^([0-9a-f:.]+(/[0-9]{1,3})?)?$"),
    "network.mac": string("^([0-9A-Fa-f]{2}([:-][0-9A-Fa-f]{2}){5})?$"),
    "network.tap": {"maxLength": 15},
    "disk.path": {"type": ["string", "number"], "minLength": 1},
    "constraint": {"allOf": [
        {"if": {"properties": {"kind": {"pattern": "^(label-|max-per-node|spread)"}}}, "then": {"required": ["key"]}},
        {"if": of_kinds("max-per-node", "spread"),
         "then": {"required": ["limit"], "properties": {"limit": {"minimum": 1}}}},
        {"if": of_kinds("max-per-node", "spread", "label-exists", "label-absent"),
         "else": {"required": ["values"], "properties": {"values": {"minItems": 1}}}}]},
}


def read_tables(library: str) -> dict[str, Json]:
    lib = ctypes.CDLL(library)
    tables = {}
    for name, kind in KINDS.items():
        text = ctypes.c_char_p()
        if lib.blx_definition_fields(kind, ctypes.byref(text), None) != 0 or text.value is None:
            raise SystemExit(f"{library} does not describe the fields of a {name}")
        tables[name] = json.loads(text.value)
        lib.blx_free(text)
    return tables


def integer_of(row: Json) -> Json:
    pattern = "^[+-]?[0-9]+$" if row["min"] < 0 else QUANTITIES[row["quantity"]][0]
    if "names" in row:
        pattern = f"^([0-9]+|{'|'.join(row['names'])})$"
    schema = {"type": ["number" if row["quantity"] == MILLICPUS else "integer", "string"], "pattern": pattern}
    if row["quantity"] == DURATION:  # only 0 may lack a unit
        return schema | {"minimum": row["min"], "maximum": 0}
    return schema | {"minimum": row["min"], "maximum": row["max"]}


def value_of(row: Json) -> Json:
    """The schema of a value that has no fields of its own."""
    kind = row["type"]
    if kind == "integer":
        return integer_of(row)
    if kind == "name":
        return {"enum": list(row["names"])}
    if kind == "boolean":
        return {"type": ["boolean", "string", "integer"], "minimum": 0, "maximum": 1,
                "pattern": "^([Tt](rue|RUE)?|[Ff](alse|ALSE)?|[Yy](es|ES)?|[Nn][Oo]?|[Oo]([Nn]|ff|FF)|[01])$"}
    if kind == "string":
        return {"type": SCALAR, "maxLength": row["bytes"]} | ({"minLength": row["min"]} if "min" in row else {})
    if kind == "map":
        return {"type": ["object"], "maxProperties": row["max"], "additionalProperties": {"type": SCALAR}}
    if kind == "ports":
        return {"type": ["object", "string"], "maxProperties": row["max"],
                "propertyNames": {"maxLength": 15, "pattern": "^(?=.*[a-z])[a-z0-9]+(-[a-z0-9]+)*$"},
                "additionalProperties": {"type": ["integer", "string"], "minimum": 0, "maximum": 65535,
                                         "pattern": f"{QUANTITIES[0][0]}|^auto$"}}
    items = {"maxItems": row["max"], "items": {"type": SCALAR, "maxLength": row["bytes"]}}
    if kind == "command":
        return {"type": ["array", "string"], "pattern": r"^\S+$", **items}
    if kind == "list":
        return {"type": ["array", *SCALAR], **items}
    raise SystemExit(f"{__file__} lacks a schema for the type {kind}")


def description_of(row: Json) -> str:
    parts = [row.get("help", ""), QUANTITIES[row.get("quantity", 0)][1]]
    default = row.get("default")
    if default and "Default" not in parts[0]:
        unit = "ms" if row.get("quantity") == DURATION else ""
        parts.append(f"Default: {str(default).lower()}{unit}.")
    return " ".join(part for part in parts if part)


class Definitions:
    def __init__(self, tables: dict[str, Json]) -> None:
        self.made: Json = {}
        of_jobs = {name: row for name, row in tables["service"].items() if row.get("jobs", True)}
        for name, rows in (("service", tables["service"] | tables["deployment"]),
                           ("vm", tables["vm"] | tables["deployment"]), ("job", tables["job"] | of_jobs)):
            self.made[name] = {}  # precedes its items
            properties = ({} if name == "job" else {"wanted": WANTED}) | self.properties(name, rows, of_jobs)
            properties["on"] = {"$ref": "#/definitions/on"}
            self.made[name] = {"type": ["object", "null"], "properties": properties, "additionalProperties": False}
        service = self.made["service"]["properties"]
        for properties in (self.made["vm"]["properties"], self.made["job"]["properties"]):
            for field, schema in properties.items():
                if schema == service.get(field) and not {"x-option", "$ref"} & set(schema):
                    properties[field] = {"$ref": f"#/definitions/service/properties/{field}"}

    def properties(self, owner: str, rows: Json, of_jobs: Json) -> Json:
        found = {}
        for name, row in rows.items():
            inherited = REFINED.get(f"service.{name}", {}) if row is of_jobs.get(name) else {}
            found[name] = self.field(name, row) | inherited | REFINED.get(f"{owner}.{name}", {})
        return found

    def field(self, name: str, row: Json) -> Json:
        schema: Json
        if row["type"] == "object":
            schema = {"type": ["object", "string"] if row.get("parsed") else ["object"],
                      "properties": self.properties(name, row["fields"], {}), "additionalProperties": False}
            if name == "program":
                schema["properties"] = {"path": PROGRAM_PATH} | schema["properties"]
        elif row["type"] == "objects":
            schema = {"type": ["array"], "maxItems": row["max"],
                      "items": self.item(name.removesuffix("s"), row["fields"])}
        else:
            schema = value_of(row)
        if "default" in row:  # for which null stands
            schema |= {"enum": [*schema["enum"], None]} if "enum" in schema else {"type": [*schema["type"], "null"]}
        notes = {"description": description_of(row), "x-option": row.get("option")}
        return {key: text for key, text in notes.items() if text} | schema

    def item(self, name: str, rows: Json) -> Json:
        required = [field for field, row in rows.items() if "default" not in row]
        self.made[name] = {"type": "object", "properties": self.properties(name, rows, {}),
                           **({"required": required} if required else {}), "additionalProperties": False,
                           **REFINED.get(name, {})}
        return {"$ref": f"#/definitions/{name}"}


def formatted(value: Json, depth: int) -> str:
    """One line for each field."""
    def member(key: str, inner: Any) -> str:
        if isinstance(inner, dict) and (key == "properties" or "properties" in inner):
            return formatted(inner, depth + 1)
        return json.dumps(inner, ensure_ascii=False)

    lines = [f"{'  ' * (depth + 1)}{json.dumps(key)}: {member(key, inner)}" for key, inner in value.items()]
    return "{\n" + ",\n".join(lines) + "\n" + "  " * depth + "}"


def main(library: str, *options: str) -> None:
    old = FILE.read_text("utf-8")
    head, key, _ = old.partition('\n  "definitions": ')
    definitions = json.loads(old)["definitions"] | Definitions(read_tables(library)).made
    new = f"{head}{key}{formatted(definitions, 1)}\n}}\n"
    if "--check" not in options:
        FILE.write_text(new, "utf-8")
    elif new != old:
        raise SystemExit(f'{FILE} is not what the tables of fields give; run "ninja -C BUILD schema"')


if __name__ == "__main__":
    main(*sys.argv[1:])
