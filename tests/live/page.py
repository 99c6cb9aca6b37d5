#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""page.py DIR PICTURES: the part of page.sh that a person would do."""
import os
import pathlib
import re
import subprocess
import sys
import time

sys.dont_write_bytecode = True
from browser import ENTER, TAB, Browser, until

DIR, PICTURES = map(pathlib.Path, sys.argv[1:])
browser = Browser(DIR)


def blixard(*words):
    subprocess.run([os.environ["BLIXARD"], "--socket", DIR / "h1/sock", "--timeout", "20s", *words],
                   check=True)


def text(panel):
    selector = f"section[aria-label={panel}]" if panel else "body"
    return " ".join(browser.value(f"document.querySelector('{selector}')?.innerText ?? ''").split())


def shows(pattern, panel=None):
    until(lambda: re.search(pattern, text(panel)), lambda: f"no {pattern} in: {text(None)}")
    print("ok:", pattern, flush=True)


browser.resize(1100, 900)
browser.ask("/url", url="http://127.0.0.1:7480/")
browser.type((DIR / "tokens").read_text().strip() + ENTER)
shows("n1 database Running .* n3 web Running", "Services")
shows(r"n1 Healthy \w+ 3.0 of 4.0 4.0 of 8.0 GiB", "Nodes")
shows("writes/s")
assert browser.value("document.querySelector('meter').value") == 0.75

print("-- a text of the cluster does not become markup")
subprocess.run([os.environ["BLIXARD"], "--socket", DIR / "h1/sock", "kv", "rm", "/:vms/<img>"])
shows("<img>", "Events")

print("-- the keyboard reaches the panels, and a screen reader finds their names")
for _ in range(4):
    browser.type(TAB)
focus = browser.value("document.activeElement.ariaLabel")
roles = {(node["role"]["value"], node.get("name", {}).get("value"))
         for node in browser.tool("Accessibility.getFullAXTree")["nodes"]}
assert {("region", focus), ("table", "Members"), ("columnheader", "STATE")} <= roles, roles

print("-- a migration")
(DIR / "hold").touch()
blixard("svc", "migrate", "web", "--to", "n2")
shows(r"web n3 n2 Starting\w* .* operator", "Migrations")
browser.picture(PICTURES / "page.png")
(DIR / "hold").unlink()
shows("n2 web Running", "Services")
shows("None", "Migrations")

print("-- the leader dies")
blixard("cluster", "transfer", "n2")
began_ms = time.time_ns() // 1000000
blixard("cluster", "transfer", "n3")
shows("Leader n3")
(DIR / "kill").write_text(str(began_ms))
shows("Leader n[12]")
shows("n3 voter unreachable", "Members")
shows("does not reach the voter n3", "Problems")
shows("lost the connection to n3", "Events")
assert browser.value("document.activeElement.ariaLabel") == focus, "the updates took the focus"

print("-- on a phone, the page is as wide as the screen")
browser.resize(360, 800)
assert browser.value("document.documentElement.scrollWidth") == 360
browser.picture(PICTURES / "page-phone.png")
assert not (errors := browser.errors()), errors

print("-- without its token, the page shows nothing")
(DIR / "tokens").write_text("x" * 32 + "\n")
shows("does not accept the token")
assert "database" not in text(None)
assert browser.errors(), "the console is not read"
