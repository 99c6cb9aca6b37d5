#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""doxygen.py SOURCE_ROOT API_JSON OUT DOXYGEN: makes the reference as HTML. A warning is a failure.

The headers have plain comments. So doxygen reads copies of them, whose comments are the entries of
the reference in its own markup. A field or constant without a comment is listed, and is no warning.
"""
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import blocks
import reference

SETTINGS = """
PROJECT_NAME = libblixard
PROJECT_NUMBER = {version}
INPUT = .
HTML_OUTPUT = "{out}"
OPTIMIZE_OUTPUT_FOR_C = YES
TYPEDEF_HIDES_STRUCT = YES
JAVADOC_AUTOBRIEF = YES
MARKDOWN_SUPPORT = NO
SORT_MEMBER_DOCS = NO
VERBATIM_HEADERS = NO
EXTRACT_ALL = YES
GENERATE_LATEX = NO
HAVE_DOT = NO
QUIET = YES
WARN_AS_ERROR = FAIL_ON_WARNINGS
"""


def inline(text):
    text = re.sub(r'([\\@&<>#%"]|::|--)', r"\\\1", text)
    text = re.sub(r"\*\*(\w+:)\*\*", r"<b>\1</b>", text)
    return re.sub(r"`([^`]+)`", r"<tt>\1</tt>", text)


def markup(block):
    kind, text = block[0], block[-1]
    if kind == "section":
        return f"<h4>{text}</h4>"
    if kind == "c":
        return f"@code\n{text}\n@endcode"
    if kind == "code":
        return f"@verbatim\n{text}\n@endverbatim"
    if kind == "bullet":
        return f"<ul><li>{inline(text)}</li></ul>"
    if kind == "term":
        return f"<dl><dt>{inline(block[1])}</dt><dd>{inline(text)}</dd></dl>"
    return inline(text)


def comment(body, first=""):
    text = first + "\n\n".join(map(markup, body))
    return "".join(f"/// {line}\n" for line in text.split("\n"))


def about(item):
    return comment(blocks.of_comment(item["doc"])) if item["doc"] else ""


def declarations(ref):
    """Yields the header of each declaration, and the declaration with its comment."""
    api = ref.api
    for item in api["constants"]:
        value = f'"{item["value"]}"' if isinstance(item["value"], str) else item["value"]
        yield item["header"], about(item) + f"#define {item['name']} {value}"
    for item in api["handles"]:
        yield item["header"], about(item) + reference.handle_typedef(item)
    for item in api["enums"]:
        values = "".join(f"{about(value)}{value['name']} = {value['value']},\n"
                         for value in item["values"])
        yield item["header"], about(item) + f"enum {item['name']} {{\n{values}}};"
    for item in api["structs"]:
        fields = "".join(about(field) +
                         reference.declaration(field) + ";\n" for field in item["fields"])
        yield item["header"], (about(item) +
                               f"typedef struct {item['name']} {{\n{fields}}} {item['name']};")
    for item in api["callbacks"]:
        yield item["header"], (about(item) + "typedef " +
                               reference.prototype(item, f"(*{item['name']})"))
    for item in api["functions"]:
        entry = ref.entry([item])
        body = entry.pop("Description")
        for title, section in entry.items():
            body += [("section", title), *section]
        yield item["header"], comment(body) + reference.prototype(item)


def main(root, api_json, out, doxygen):
    ref = reference.Reference(root, api_json)
    out = pathlib.Path(out).resolve()
    texts = {name: [comment(blocks.of_comment(doc) + ref.remarks(name), "@file\n")]
             for name, doc in ref.headers.items()}
    front = ref.headers["blixard.h"]
    texts["blixard.h"].append(comment(
        blocks.of_comment(front) + [("text", "The headers: " + ", ".join(sorted(texts)))],
        "@mainpage\n"))
    for header, text in declarations(ref):
        texts[header].append(text)
    shutil.rmtree(out, ignore_errors=True)
    with tempfile.TemporaryDirectory() as work:
        for header, parts in texts.items():
            pathlib.Path(work, header).write_text("\n\n".join(parts) + "\n")
        settings = SETTINGS.format(version=ref.api["version"], out=out)
        sys.exit(subprocess.run([doxygen, "-"], input=settings, text=True, cwd=work).returncode)


if __name__ == "__main__":
    main(*sys.argv[1:])
