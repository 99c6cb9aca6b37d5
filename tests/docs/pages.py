#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""pages.py SOURCE_ROOT API_JSON MADE_PAGES BLIXARD: the documents name only what exists.

That holds for functions, constants, verbs, options, manual pages and links. The manual has a page
for each function, and formats without a warning. The pictures are those that the scripts draw.
The links of docs/ also work when it is installed. The pages for newcomers stay short.
"""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import common

root, api_json, made = map(pathlib.Path, sys.argv[1:4])
docs = root / "docs"
api = json.loads(api_json.read_text())
verbs = json.loads(subprocess.check_output([sys.argv[4], "--help", "-o", "json"]))["verbs"]
pages = {path.name: path for path in [*docs.glob("man/man?/*"), *made.glob("man?/*")]}
guides = sorted(path for folder in (".", "embed", "operate", "reference", "design")
                for path in (docs / folder).glob("*.md"))
commands = sorted(docs.glob("commands/*.md"))


def plain(path):
    return re.sub(r"\\f[BIRP]", "", path.read_text()).replace("\\-", "-")


def manual():
    for function in api["functions"]:
        if f"{function['name']}.3" not in pages:
            yield f"{function['name']} has no page"
    for path in [*pages.values(), *guides]:
        for name, section in re.findall(r"\b((?:lib)?(?:blixard|blx_)[\w.-]*) ?\(([1-8]\w*)\)",
                                        plain(path)):
            if f"{name}.{section}" not in pages:
                yield f"{path}: there is no page {name}({section})"


def first_calls():
    """libblixard(3) begins with them."""
    calls = re.findall(r"(?m)^(blx_\w+)\(\) ", plain(pages["libblixard.3"]).split(".SH HEADERS")[0])
    known = {function["name"] for function in api["functions"] if not function["deprecated"]}
    if len(set(calls) & known) != 20 or len(calls) != 20:
        yield f"libblixard(3) must begin with twenty current calls, and has {calls}"


def declarations():
    """Those of calls.md are copies of the headers' declarations."""
    def bare(code):
        return "".join(re.sub(r"(?s)/\*.*?\*/", "", code).split())

    headers = bare("".join(path.read_text() for path in root.glob("include/blixard/*.h")))
    page = bare("".join(re.findall(r"(?ms)^```c\n(.*?)^```$", (docs / "embed/calls.md").read_text())))
    yield from (f"docs/embed/calls.md: no header declares {one}" for one in page.split(";")[:-1]
                if f"{one};" not in headers)


def warnings():
    """man --warnings runs groff with fewer of them. One run formats all pages."""
    if not shutil.which("groff"):
        print("groff is missing, so the pages are not formatted")
        return
    whole = [path for path in pages.values() if not path.read_text().startswith(".so ")]
    done = subprocess.run(["groff", "-man", "-Tutf8", "-ww", "-z", *whole], text=True,
                          stderr=subprocess.PIPE, check=True)
    yield from done.stderr.splitlines()


def command(words):
    """Yields what is wrong with the words after "blixard"."""
    nouns = [verb for verb in verbs if verb["noun"] == words[0]]
    is_noun = len(words) == 1 or not re.fullmatch(r"[a-z][a-z-]*", words[1])
    found = [verb for verb in nouns if is_noun or verb["verb"] in (None, words[1])]
    if not found:
        yield "no such verb"
    options = {f"--{option['name']}" for verb in found for option in verb["options"]}
    own = words[:words.index("--")] if "--" in words else words
    yield from (f"no option {word}" for word in own if re.fullmatch(r"--[a-z-]+", word)
                and word not in options)


def names(path):
    text = path.read_text()
    known = {item["name"] for part in ("functions", "structs", "handles", "enums", "callbacks",
                                       "constants") for item in api[part]}
    known |= {value["name"] for enum in api["enums"] for value in enum["values"]}
    for name in re.findall(r"`(?:enum )?(blx_[a-z]\w*[a-z])(?:\(\))?`", text):
        if name not in known:
            yield f"{path}: {name} does not exist"
    # Other guides, and the section on triggers, also name variables and fields of the log.
    if path.name in ("calls.md", "coming-from.md", "store.md"):
        yield from (f"{path}: {name} does not exist"
                    for name in re.findall(r"\bBLX_\w+", text.split("\n## Triggers\n")[0])
                    if name not in known)
    for line in re.findall(r"`blixard\s+([a-z][^`]*)`", text):
        yield from (f"{path}: blixard {line}: {fault}" for fault in command(line.split()))


def is_installed(path):
    path, folder = path.resolve(), docs.resolve()
    return folder in path.parents and not {folder / "man", folder / "tools"} & {path, *path.parents}


def links(path):
    for file, anchor in re.findall(r"\]\((?!https?:)([^)# ]*)#?([^) ]*)\)", path.read_text()):
        target = path.parent / file if file else path
        if not target.exists():
            yield f"{path}: {file} does not exist"
        elif is_installed(path) and not is_installed(target):
            yield f"{path}: {file} is not installed; name it without a link"
        elif anchor:
            titles = re.findall(r"(?m)^#+ (.*)", target.read_text())
            if anchor not in [re.sub(r"[^\w -]", "", title).lower().replace(" ", "-")
                              for title in titles]:
                yield f"{path}: {file} has no section {anchor}"


def index():
    text = (docs / "README.md").read_text()
    yield from (f"docs/README.md lacks {path.relative_to(docs)}" for path in guides
                if f"({path.relative_to(docs)})" not in text and path.name != "README.md")


def sizes():
    readme = (root / "README.md").stat().st_size
    if readme > 5500:
        yield f"README.md has {readme} bytes; move details to docs/"
    text = (docs / "README.md").read_text()

    def pages_of(title):
        section = text.split(f"## {title}\n")[1].split("\n## ")[0]
        return {docs / file for file in re.findall(r"\]\((\S+\.md)\)", section)}

    daemon = {docs / "README.md", root / "examples/seatd.c", *pages_of("Embed a member")}
    for title, before, limit in (("Embed a member", set(), 35000), ("Run a site", set(), 15000),
                                 ("Finish a daemon", daemon, 70000)):
        size = readme + sum(path.stat().st_size for path in before | pages_of(title))
        if size >= limit:
            yield f'docs/README.md: the reading up to the end of "{title}" has {size} bytes'


def blocks(path):
    """A code block that has lost its end turns the rest of the page into code."""
    language = None
    for number, line in enumerate(path.read_text().splitlines(), 1):
        if line.startswith("```"):
            if language is not None and line != "```":
                yield f"{path}:{number}: the previous code block has no end"
            language = line[3:] if language is None or line != "```" else None
    if language is not None:
        yield f"{path}: the last code block has no end"


def pictures():
    with tempfile.TemporaryDirectory() as work:
        for script in ("guide-pictures", "region-pictures"):
            subprocess.run([sys.executable, root / "scripts" / script, work], check=True)
        for path in pathlib.Path(work).iterdir():
            if path.read_bytes() != (docs / "pictures" / path.name).read_bytes():
                yield f"docs/pictures/{path.name} is not what its script draws"


common.finish([*manual(), *first_calls(), *declarations(), *warnings(), *index(), *sizes(), *pictures(),
               *(fault for path in [*guides, *commands, root / "ARCHITECTURE.md",
                                    root / "README.md", root / "CHANGELOG.md"]
                 for check in (names, links, blocks) for fault in check(path))])
