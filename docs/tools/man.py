#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""man.py SOURCE_ROOT API_JSON OUT: writes the manual pages that are made from other texts.

OUT/man1 is made from docs/commands, OUT/man3 from the headers, and OUT/man5 and OUT/man7 from the
guides.
"""
import pathlib
import posixpath
import re
import shutil
import sys

sys.dont_write_bytecode = True
import blocks
import commands
import reference
import tiers

# The names of each page in the manual, of which all but the first are links.
GUIDES = {
    "overview.md": (["blixard"], "7", "the parts and the paths of a cluster"),
    "embed/store.md": (["blixard-consistency"], "7", "what reads, writes and locks promise"),
    "operate/services.md": (["blixard-services", "blixard-migration"], "7",
                            "how the cluster runs and moves systemd units"),
    "operate/network.md": (["blixard-discovery"], "7", "names and floating addresses of services"),
    "operate/security.md": (["blixard-security", "blixard-tls", "blixard-access"], "7",
                            "the threat model, keys, and access rules"),
    "operate/privileges.md": (["blixard-privileges"], "7", "what runs as root, and allowed units"),
    "reference/limits.md": (["blixard-values"], "7", "limits, and the spellings of values"),
    "reference/glossary.md": (["blixard-glossary"], "7", "the words of this project"),
    "reference/formats.md": (["blixard-disk", "blixard-wire"], "5",
                             "the files of a member, and the protocol"),
}
MANUALS = {"1": "User Commands", "3": "Library Functions", "5": "File Formats", "7": "Overviews"}
VERB_MARKS = ("", " (Advanced.)", " (For scripts and tools.)")
DOC_DIR = "/usr/share/doc/blixard"


def escaped(text):
    text = text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq").replace('"', "\\(dq")
    text = text.replace("`", "\\(ga").replace("^", "\\(ha").replace("~", "\\(ti")
    text = re.sub(r"[^\x00-\x7f]", lambda match: f"\\[u{ord(match[0]):04X}]", text)
    return re.sub(r"(?m)^\.", r"\\&.", text)


def link(match):
    is_picture, text, file = match[1], match[2], match[3].partition("#")[0]
    if is_picture:
        return f"Picture: {text} (`{DOC_DIR}/{file}`)."
    if file in GUIDES:
        return f"{text} (see `{GUIDES[file][0][0]}`({GUIDES[file][1]}))"
    return text if not file or file.endswith(text) else f"{text} (`{file}`)"


def inline(text):
    text = re.sub(r"(!?)\[([^]]*)\]\(([^) ]*)\)", link, text)
    parts = re.split(r"(`[^`]+`|(?<![\w/\"*])\*\*\w[^*]*\*\*|\b(?:blx|BLX)_\w+)", text)
    for i, part in enumerate(parts):
        bare = part[1:-1] if part.startswith("`") else part.strip("*").replace("`", "")
        parts[i] = f"\\fB{escaped(bare)}\\fR" if i % 2 else escaped(part)
    return "".join(parts).replace("\n", "\n.br\n")


def roff(block):
    kind, text = block[0], block[-1]
    if kind in ("section", "subsection"):
        title = text.replace("`", "")
        return f".SH {escaped(title.upper())}" if kind == "section" else f".SS {escaped(title)}"
    if kind in ("code", "c"):
        return f".PP\n.RS 2\n.nf\n{escaped(text.expandtabs(4))}\n.fi\n.RE"
    if kind == "bullet":
        mark = "\\(bu" if block[1] == "-" else block[1]
        return f".IP {mark} 3\n{inline(text)}"
    if kind == "term":
        return f".TP\n\\&{inline(block[1])}\n{inline(text)}"
    return f".PP\n{inline(text)}"


def write(out, names, section, summary, body):
    """Writes the page under its first name, and a link for each other name."""
    folder = out / f"man{section[0]}"
    head = (f'.\\" Made by docs/tools/man.py. Do not edit.\n'
            f'.TH {escaped(names[0].upper())} {section} "" libblixard "{MANUALS[section[0]]}"\n'
            f".ad l\n.nh\n.SH NAME\n{escaped(', '.join(names))} \\- {escaped(summary)}\n")
    text = head + "".join(roff(block) + "\n" for block in body)
    (folder / f"{names[0]}.{section}").write_text(re.sub(r"(?m)^(\.S[HS] .*\n)\.PP\n", r"\1", text))
    for name in names[1:]:
        (folder / f"{name}.{section}").write_text(f".so {folder.name}/{names[0]}.{section}\n")


def summary_of(comment, otherwise=""):
    text = re.split(r"[.:;](?:\s|$)", " ".join(comment.split()))[0] or otherwise
    return text if text[1:2].isupper() else text[:1].lower() + text[1:]


def header_page(header):
    return "lib" + header[:-2] if header.startswith("blixard") else f"blx_{header}"


def see_also(pages):
    return [("section", "See also"),
            ("text", ", ".join(f"`{name}`({section})" for name, section in dict.fromkeys(pages)))]


def named_in(ref, text, own):
    """The pages of the functions and types that a text names."""
    for name, call in re.findall(r"\b(blx_\w+)(\(?)", text):
        if name not in own and name in (ref.functions if call else ref.types):
            yield name, "3" if call else "3type"


def write_functions(out, ref, group):
    first, names = group[0], [function["name"] for function in group]
    body = [("section", "Library"), ("text", " or ".join(first["libraries"])),
            ("section", "Synopsis"), ("c", f"#include <blixard/{first['header']}>")]
    body += [("c", reference.prototype(function)) for function in group]
    for title, section in ref.entry(group).items():
        body += [("section", title), *section]
    blocking = " ".join(name.removesuffix("_async") + "()" for name in names)
    related = named_in(ref, " ".join([blocking, *(block[-1] for block in body)]), names)
    write(out, names, "3", summary_of(first["doc"]),
          body + see_also([(header_page(first["header"]), "3"), *sorted(related)]))


def write_type(out, ref, item, kind, code, members):
    """members: the term and the comment of each field or value."""
    name = item["name"]
    body = [("section", "Synopsis"), ("c", f"#include <blixard/{item['header']}>"), ("c", code),
            ("section", "Description"), *blocks.of_comment(item["doc"])]
    if item.get("init"):
        body.append(("text", f"Initialise it with {name.upper()}_INIT or {item['init']}()."))
    if item.get("free"):
        body.append(("text", f"An opaque handle, which {item['free']}() ends. "
                             f"{reference.THREADS[item['threads']]}"))
    for term, comment in members:
        first, *rest = blocks.of_comment(comment) or [("text", "")]
        body += [("term", f"`{term}`", first[-1]), *rest] if comment else []
    users = [(function["name"], "3") for function in ref.functions.values()
             if any(param["base"] == name for param in function["params"])]
    write(out, [name], "3type", summary_of(item["doc"], f"{kind} of blixard/{item['header']}"),
          body + see_also([(header_page(item["header"]), "3"), *users[:12]]))


def write_types(out, ref):
    for item in ref.api["handles"]:
        write_type(out, ref, item, "a handle", reference.handle_typedef(item), [])
    for item in ref.api["callbacks"]:
        code = "typedef " + reference.prototype(item, f"(*{item['name']})")
        write_type(out, ref, item, "a callback", code, [])
    for item in ref.api["structs"]:
        fields = "".join(f"\t{reference.declaration(field)};\n" for field in item["fields"])
        write_type(out, ref, item, "a struct",
                   f"typedef struct {item['name']} {{\n{fields}}} {item['name']};",
                   [(field["name"], field["doc"]) for field in item["fields"]])
    for item in ref.api["enums"]:
        values = "".join(f"\t{value['name']} = {value['value']},\n" for value in item["values"])
        write_type(out, ref, item, "an enum", f"enum {item['name']} {{\n{values}}};",
                   [(value["name"], value["doc"]) for value in item["values"]])


def by_tier(terms):
    """terms: pairs of a tier and a block. Each tier gets a heading."""
    for tier, title in tiers.TITLES.items():
        if own := [term for its_tier, term in terms if its_tier == tier]:
            yield from [("subsection", title), *own]


def function_term(function):
    row = tiers.row_of(function["name"], function["header"])
    text = "\n".join(filter(None, [summary_of(function["doc"]), tiers.advice(row)]))
    return row.tier, ("term", f"{function['name']}(3)", text)


def header_term(ref, header):
    return (tiers.of_header(header["name"], ref.header_of),
            ("term", f"`{header_page(header['name'])}`(3)", summary_of(header["doc"])))


def write_header(out, ref, header):
    def own(part):
        return [item for item in ref.api[part] if item["header"] == header["name"]]

    types = [item for part in ("handles", "structs", "enums", "callbacks") for item in own(part)]
    sections = {
        "Notes": ref.remarks(header["name"]),
        "Functions": [*by_tier([function_term(item) for item in own("functions")])],
        "Types": [("text", ", ".join(f"{item['name']}(3type)" for item in types))] * bool(types),
        "Constants": [("term", f"{item['name']} = {item['value']}",
                       " ".join(item["doc"].split("\n\n")[0].split()))
                      for item in own("constants")],
        "Headers": [*by_tier([header_term(ref, other) for other in ref.api["headers"]
                              if other is not header and header["name"] == "blixard.h"])],
    }
    body = [("section", "Synopsis"), ("c", f"#include <blixard/{header['name']}>"),
            ("section", "Description"), *blocks.of_comment(header["doc"])]
    for title, section in sections.items():
        body += [("section", title), *section] if section else []
    write(out, [header_page(header["name"])], "3", summary_of(header["doc"]),
          body + see_also([("libblixard", "3"), ("blixard", "7")]))


def verb_blocks(verb):
    """What "--help" prints. Indented notes keep their layout."""
    yield "subsection", f"blixard {verb.usage}"
    yield "text", f"{verb.summary[0].upper()}{verb.summary[1:]}.{VERB_MARKS[verb.tier]}"
    yield from blocks.of_comment(verb.notes)
    for option in verb.options:
        if option.like is None:
            yield "term", f"`{option.spelling}`", option.text
    for like in dict.fromkeys(option.like for option in verb.options if option.like):
        yield "text", f"Takes the options of `{like}`."


def write_commands(out):
    for page in commands.read():
        body = [("section", "Description")] * (not page.parts[0].startswith("#"))
        for part in page.parts:
            body += blocks.of_markdown(part) if isinstance(part, str) else verb_blocks(part)
        body += [("section", "See also"), ("text", ", ".join(["`blixard`(1)", *page.see_also]))]
        write(out, [page.name], "1", page.summary, body)


def with_links_from_top(file: str, text: str) -> str:
    """Makes the links of that page relative to docs/."""
    folder = posixpath.dirname(file)
    return re.sub(r"(?<=\]\()(?!https?:)[^)# ]+",
                  lambda match: posixpath.normpath(posixpath.join(folder, match[0])), text)


def main(root, api_json, out):
    root, out = pathlib.Path(root), pathlib.Path(out)
    for section in MANUALS:
        shutil.rmtree(out / f"man{section}", ignore_errors=True)
        (out / f"man{section}").mkdir(parents=True)
    write_commands(out)
    ref = reference.Reference(root, api_json)
    for group in ref.groups():
        write_functions(out, ref, group)
    write_types(out, ref)
    for header in ref.api["headers"]:
        write_header(out, ref, header)
    for file, (names, section, summary) in GUIDES.items():
        text = with_links_from_top(file, (root / "docs" / file).read_text(encoding="utf-8"))
        others = [(page[0][0], page[1]) for page in GUIDES.values() if page[0] != names]
        write(out, names, section, summary, [("section", "Description"), *blocks.of_markdown(text),
                                             *see_also([("blixard", "1"), *others])])


if __name__ == "__main__":
    main(*sys.argv[1:])
