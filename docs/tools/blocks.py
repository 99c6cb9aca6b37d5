# SPDX-License-Identifier: Apache-2.0
"""Texts as lists of blocks, from the comments of headers and from Markdown.

A block is a tuple: ("section", title), ("subsection", title), ("text", text), ("code", text),
("c", text), ("bullet", mark, text) or ("term", term, text). In all but code, `this` is literal and
**this** is strong.
"""
import re


def of_comment(comment):
    """Indented lines keep their layout, unless they continue a bullet."""
    blocks = []
    for paragraph in filter(None, comment.split("\n\n")):
        kind = None
        for line in paragraph.split("\n"):
            is_indented = line.startswith(("\t", " "))
            if line.startswith("- "):
                blocks.append(["bullet", "-", line[2:]])
            elif (kind == "bullet" and is_indented) or (kind == "text" and not is_indented):
                blocks[-1][-1] += " " + line.strip()
            elif is_indented and kind == "code":
                blocks[-1][-1] += "\n" + line.removeprefix("\t")
            else:
                blocks.append(["code" if is_indented else "text", line.removeprefix("\t")])
            kind = blocks[-1][0]
    return [tuple(block) for block in blocks]


def cells(row):
    return [cell.strip().replace("\\|", "|") for cell in re.split(r"(?<!\\)\|", row.strip())[1:-1]]


def of_table(rows):
    """A terminal is too narrow for columns of sentences, so each row becomes a term."""
    titles = cells(rows[0])
    for row in rows[2:]:
        term, *rest = cells(row)
        if len(rest) > 1:
            rest = [f"{title}: {cell}" for title, cell in zip(titles[1:], rest) if cell]
        yield "term", term, "\n".join(rest)


def of_markdown(text):
    """Knows the forms that the guides use. The title is left out."""
    pattern = re.compile(r"""
        ^[ ]*```\w*\n(?P<fenced>(?s:.*?))\n[ ]*```$
      | ^(?P<level>\#+)[ ](?P<title>.*)
      | (?P<table>(?:^\|.*\n)+)
      | ^[ ]*(?P<mark>-|\d+\.)[ ](?P<item>.*(?:\n[ ]+(?![ ]|-[ ]|```).*)*)
      | (?P<indented>(?:^[ ]{4}.*\n)+)
      | ^(?P<text>.+(?:\n(?!-[ ]|1\.[ ]|\||```|\#).+)*)""", re.M | re.X)
    for match in pattern.finditer(text):
        if match["fenced"] is not None:
            yield "code", match["fenced"]
        elif match["indented"]:
            yield "code", re.sub(r"(?m)^ {4}", "", match["indented"]).rstrip()
        elif match["table"]:
            yield from of_table(match["table"].splitlines())
        elif match["mark"]:
            yield "bullet", match["mark"], " ".join(match["item"].split())
        elif match["text"]:
            yield "text", " ".join(match["text"].split())
        elif match["level"] != "#":
            yield "section" if match["level"] == "##" else "subsection", match["title"]
