# SPDX-License-Identifier: Apache-2.0
"""Draws SVG, for the scripts that make docs/pictures."""

INK, GREY, BLUE, GREEN, RED = "#1f2328", "#6e7781", "#0969da", "#1a7f37", "#cf222e"


class Picture:
    def __init__(self, width, height):
        self.parts = [
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" '
            f'width="{width}" height="{height}" font-family="sans-serif" font-size="13">',
            '<marker id="tip" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" '
            f'markerHeight="6" orient="auto"><path d="M0 0L8 4L0 8z" fill="{INK}"/></marker>',
            f'<rect width="{width}" height="{height}" fill="white"/>']

    def text(self, x, y, text, colour=INK, anchor="middle", weight="normal"):
        self.parts.append(f'<text x="{x}" y="{y}" fill="{colour}" text-anchor="{anchor}" '
                          f'font-weight="{weight}">{text}</text>')

    def box(self, x, y, width, height, fill="none", stroke="none"):
        self.parts.append(f'<rect x="{x}" y="{y}" width="{width}" height="{height}" rx="6" '
                          f'fill="{fill}" stroke="{stroke}"/>')

    def arrow(self, x1, y1, x2, y2):
        self.parts.append(f'<line x1="{x1}" y1="{y1}" x2="{x2}" y2="{y2}" stroke="{INK}" '
                          'stroke-width="1.5" marker-end="url(#tip)"/>')

    def place(self, x, y, name, members, colour=BLUE):
        """A zone or a region. members: L for the leader, v for another voter."""
        self.box(x, y, 130, 70, "#f6f8fa", GREY)
        self.text(x + 65, y + 18, name, GREY)
        for number, member in enumerate(members):
            centre = x + 65 + 36 * number - 18 * (len(members) - 1)
            self.parts.append(f'<circle cx="{centre}" cy="{y + 45}" r="14" stroke="{colour}" '
                              f'stroke-width="2" fill="{colour if member == "L" else "white"}"/>')

    def band(self, y, name, spans):
        """The states of one cluster over time. spans: begin, end, text, colour."""
        self.text(15, y + 20, name, anchor="start")
        for begin, end, text, colour in spans:
            self.box(begin, y, end - begin - 2, 30, colour)
            self.text((begin + end) / 2, y + 20, text, "white")

    def save(self, path):
        path.write_text("\n".join([*self.parts, "</svg>\n"]), encoding="utf-8")
