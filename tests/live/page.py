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
from browser import ENTER, ESCAPE, TAB, Browser, until

DIR, PICTURES = map(pathlib.Path, sys.argv[1:])
browser = Browser(DIR)


def blixard(*words, input=""):
    subprocess.run([os.environ["BLIXARD"], "--socket", DIR / "h1/sock", "--timeout", "20s", *words],
                   check=True, input=input, text=True)


def text(panel):
    selector = f'section[aria-label="{panel}"]' if panel else "body"
    return " ".join(browser.value(f"document.querySelector('{selector}')?.innerText ?? ''").split())


def shows(pattern, panel=None):
    until(lambda: re.search(pattern, text(panel)), lambda: f"no {pattern} in: {text(None)}")
    print("ok:", pattern, flush=True)


def give_focus(label, within):
    until(lambda: browser.value(
        f"[...document.querySelectorAll('{within} :is(a, button)')].some("
        f"one => one.textContent === '{label}' && (one.focus(), document.activeElement === one))"),
        lambda: f"no {label} in: {text(None)}")


def press(label, within="body"):
    """Gives the focus to the link or button, and presses Enter."""
    give_focus(label, within)
    browser.type(ENTER)


def act(verb, name, choice=""):
    press(verb, "#view")
    shows(rf"{verb} {name}\?")
    assert browser.value("document.activeElement.textContent") == "Cancel"
    if choice:
        browser.value("(one => (one.focus(), one.select?.()))(document.querySelector('dialog [name]'))")
        browser.type(choice)
    press(verb, "dialog")
    shows(f"{verb} {name}: the cluster has accepted")


def offers(*verbs):
    """Waits until the view has exactly these buttons."""
    def shown():
        return browser.value("[...document.querySelectorAll('#view button')]"
                             ".filter(one => one.checkVisibility()).map(one => one.textContent)")
    until(lambda: shown() == list(verbs), lambda: f"the buttons are {shown()}, and not {verbs}")


def visit(view, name=None):
    press(view, "nav")
    until(lambda: browser.value("document.title").startswith(view), lambda: f"no {view}")
    if name:
        press(name, "#view")


def red():
    return browser.value("[...document.querySelectorAll('#view .bad')].map(one => one.closest('tr, p, dd, section').innerText)")


def picture(name):
    browser.picture(PICTURES / f"{name}.png")


OPERATOR, _, VIEWER = (DIR / "tokens").read_text().split()
browser.resize(1100, 900)
browser.ask("/url", url="http://127.0.0.1:7480/")
browser.type(OPERATOR + ENTER)
shows("n1 database Running .* n3 web Running", "Services")
shows(r"n1 Healthy \w+ 3.0 of 4.0 4.0 of 8.0 GiB", "Nodes")
shows(r"writes/s [\d.]+ .* Memory [\d.]+ MiB")
assert browser.value("document.querySelector('meter').value") == 0.75

print("-- a text of the cluster does not become markup")
subprocess.run([os.environ["BLIXARD"], "--socket", DIR / "h1/sock", "kv", "rm", "/:vms/<img>"])
shows("<img>", "Events")

print("-- the keyboard reaches the panels, and a screen reader finds their names")
unreached = {"Members", "Nodes", "Services", "Events"}
for _ in range(100):  # the links in the panels are stops too, and their number varies
    browser.type(TAB)
    unreached.discard(browser.value("document.activeElement.ariaLabel"))
    if not unreached:
        break
assert not unreached, unreached
roles = {(node["role"]["value"], node.get("name", {}).get("value"))
         for node in browser.tool("Accessibility.getFullAXTree")["nodes"]}
assert {("region", "Members"), ("table", "Members"), ("columnheader", "STATE")} <= roles, roles

print("-- a link keeps the focus while rows above it come and go")
visit("Services")
give_focus("web", "#view")
for verb, rows in (("define", "another .* database .* web"), ("rm", "^(?!.*another)")):
    blixard("svc", verb, "another")
    shows(rows, "List")
    assert browser.value("document.activeElement.hash") == "#services?name=web"

print("-- a migration")
(DIR / "hold").touch()
visit("Services", "web")
act("Migrate", "web", "n2")
shows("From n3 To n2 State Starting", "Migration")
shows("it is being migrated", "Not ready yet")
picture("page-service")
visit("Overview")
shows(r"web n3 n2 Starting\w* .* operator", "Migrations")
picture("page-migration")
(DIR / "hold").unlink()
shows("n2 web Running", "Services")
shows("None", "Migrations")

print("-- a migration is rolled back")
(DIR / "hold").touch()
visit("Services", "web")
act("Migrate", "web", "n3")
shows("To n3 State Starting", "Migration")
act("Roll back", r"the migration \S+")
(DIR / "hold").unlink()
shows("State Running .* Node n2", "Status")

print("-- nothing happens without a confirmation")
offers("Stop", "Restart", "Migrate")
press("Stop", "#view")
shows(r"Stop web\?")
browser.type(ESCAPE)
assert browser.value("document.activeElement.textContent") == "Stop"
act("Restart", "web")
shows("State Running Wanted Running", "Status")
act("Stop", "web")
shows("State Stopped", "Status")
offers("Start")
shows("asked to stop .* asked to restart", "Events")

print("-- logs")
visit("Services", "database")
press("Logs", "#view")
shows("<b>ready</b> on n1")

print("-- one click leads from a problem to the end of the log")
blixard("kv", "put", "/:files/shop.conf", "port 80")
(DIR / "h2/run/shop").write_text("""#!/bin/sh
echo "reading $CREDENTIALS_DIRECTORY/shop.conf"
[ ! -e "$0.mended" ] || exec sh -c 'while :; do seq 100000 >/dev/null; sleep 0.1; done'
echo "cannot connect to $DATABASE" >&2
exit 1
""")
(DIR / "h2/run/shop").chmod(0o755)
blixard("svc", "define", "shop", "--env", "DATABASE=db.example:5432", "--file", "shop.conf=/:files/shop.conf",
        "--", "/run/shop")
blixard("svc", "start", "shop", "--node", "n2")
visit("Overview")
shows("the service shop does not run", "Problems")
picture("page-problems")
press("shop", '[aria-label="Problems"]')
shows("exit status 1.* log of shop on n2.* cannot connect to db.example:5432", "What is wrong")
shows("Variable DATABASE db.example:5432 File shop.conf /:files/shop.conf", "Inputs")
shows("Failed; .*exit status 1", "Events")
picture("page-failure")

print("-- what a service and a node use")
(DIR / "h2/run/shop.mended").touch()
blixard("svc", "restart", "shop")
shows(r"State Running .* CPUs used (0\.\d*[1-9]|1)", "Status")
# Where the machine has the memory controller in cgroup version 1, the hosts cannot count memory.
shows(r"Memory used ([\d.]+ MiB|not counted)", "Status")
picture("page-usage")
blixard("svc", "stop", "shop", "--wait")
blixard("svc", "set", "shop", "--secret", "password=shop-password")
shows("Secret password the secret shop-password", "Inputs")
visit("Nodes", "n2")
blixard("svc", "rm", "shop")
shows(r"CPUs used \d", "Status")

print("-- the command quotes an error that a long stack trace follows")
blixard("svc", "define", "shop", "--", "/bin/sh", "-c", "echo TypeError: no db; seq -f '    at frame %g' 20; exit 1")
blixard("svc", "start", "shop")
until(lambda: "TypeError: no db" in subprocess.run(
    [os.environ["BLIXARD"], "--socket", DIR / "h1/sock", "status", "shop"], capture_output=True, text=True).stderr,
    lambda: "the quote lacks the error")
blixard("svc", "stop", "shop", "--wait")
blixard("svc", "rm", "shop")

print("-- the overview opens with the applications and their releases")
for label in "abc123", "def456":
    blixard("apply", "-", "--label", label, "--wait", input=f"""services: {{app: {{copies: 2,
        command: [/bin/sh, -c, 'echo {label}; exec sleep inf'], update: {{healthy_for: 100ms}}}}}}""")
visit("Overview")
shows(r"database service Ready 1/1 n1 .* app deployment Ready 2/2 n\d, n\d 2 def456", "Applications")
assert "app." not in text("Applications")
shows(r"2 def456 .* app \(command\) 1 abc123 .* \+app", "Releases")
picture("page")
press("app", '[aria-label="Applications"]')
shows("Release 2 def456 Version 2", "Rollout")
shows("2 Complete .* 2 def456 .* 1 Complete .* 1 abc123", "Versions")
shows("Running", "Events")
assert not re.search("fails|host_", text("Events")), text("Events")
blixard("deploy", "stop", "app", "--wait")
blixard("deploy", "rm", "app")

print("-- a start that takes its time is not red")
blixard("apply", "-", "--label", "slow", input="""services:
  shop: {wanted: running, command: [/bin/sleep, inf], ports: {http: 8080}, check: {tcp: http, grace: 5m}}
  app: {copies: 1, command: [/bin/sleep, inf], after: [shop]}""")
visit("Overview")
shows(r"shop service Starting 0/1 .* has not passed yet.* app deployment Starting 0/1 .* waits for shop", "Applications")
assert not red(), red()
listed = subprocess.run([os.environ["BLIXARD"], "--socket", DIR / "h1/sock", "ls"], capture_output=True, text=True)
assert re.search(r"(?m)^shop +service +Starting +0/1 +n\d +3 slow ", listed.stdout), listed.stdout
press("shop", '[aria-label="Applications"]')
shows("has not passed yet", "Not ready yet")
assert not red(), red()
for noun, name in ("deploy", "app"), ("svc", "shop"):
    blixard(noun, "stop", name, "--wait")
    blixard(noun, "rm", name)

print("-- why a service is not placed")
blixard("svc", "define", "large", "--memory", "16GiB", "--", "/bin/sleep", "infinity")
visit("Services", "large")
act("Start", "large")
shows("n1 no .*memory.* n2 no .* n3 no ", "Why it is not placed")
picture("page-placement")

print("-- copies, their checks, and a rollback")
for version, check in (("1000", "/bin/true"), ("2000", "/bin/false")):
    blixard("deploy", "define", "app", "--copies", "3", "--healthy-for", "100ms", "--check",
            f"command={check},every=500ms", *["--wait"] * (version == "1000"),
            "--", "/bin/sh", "-c", f"echo version {version}; exec sleep inf")
visit("Deployments", "app")
shows("Progressing Version 2 Updated 1 of 3", "Rollout")
shows(r"app\.\d 2 \w+ no n\d", "Copies")
shows("every=500ms", "Rollout")
shows(r"2 of 3 copies are ready; app\.\d.* log of app\.\d on n\d.*\]: version 2000")
shows(r"app\.\d 1 Running yes n\d 0 \d", "Copies")
shows(r"app\.\d .*Running", "Events")
offers("Stop", "Scale", "Restart", "Pause", "Roll back")
picture("page-deployment")
press("Roll back", "#view")
shows(r"1 \(Complete\): /bin/sh -c echo version 1000")
picture("page-dialog")
press("Cancel", "dialog")
act("Roll back", "app")
shows("Complete Version 3 Updated 3 of 3 Ready 3 of 3", "Rollout")
assert not (errors := browser.errors()), errors
offers("Stop", "Scale", "Restart", "Roll back")
press("Scale", "#view")
shows(r"Scale app\?")
browser.value("document.querySelector('dialog input').value = ''")
press("Scale", "dialog")
shows("Scale app: .*give the number of copies")
assert len(browser.errors()) == 1, "the console does not have the refusal"
press("Cancel", "dialog")
act("Scale", "app", "2")
shows("Complete Version 3 Updated 2 of 2 Ready 2 of 2", "Rollout")
act("Stop", "app")
offers("Start", "Scale", "Roll back")

print("-- a job")
blixard("job", "define", "backup", "--calendar", "2199-01-01", "--", "/bin/sh", "-c", "echo '<img src=x> no space'; exit 3")
visit("Services")
shows("backup Job: no run yet", "List")
press("backup", "#view")
offers("Run", "Suspend")
act("Run", "backup")
shows(r"1 Failed Operator .* 3 n\d Logs", "Runs")
shows("Run 1 is Failed.*\\]: <img src=x> no space", "What is wrong")
assert browser.value("document.querySelector('#view img')") is None
picture("page-job")
visit("Jobs")
shows("backup 2199.* Failed", "List")
browser.value("location.assign('#services?name=backup')")
shows("Job backup")

print("-- a drain")
visit("Nodes", "n1")
shows("database Running", "Services")
offers("Drain")
act("Drain", "n1")
offers("Undrain")
shows("Draining", "Status")
shows("None", "Services")
act("Undrain", "n1")
shows("Active", "Status")

print("-- search and paging")
blixard("kv", "txn", "-", "-o", "json", input="".join(
    f"""put /:services/idle{i:02} '{{"state":"Stopped","wanted":"Stopped"}}'\n""" for i in range(60)))
visit("Services")
shows("1 to 50 of 6")
picture("page-services")
browser.type(TAB + "idle")
shows("1 to 50 of 60 ")
press("Next", "#view")
shows("51 to 60 of 60 .* idle50 ")
browser.value("document.querySelector('#search').focus()")
browser.type(" 07")
shows("1 to 1 of 1 .* idle07 Stopped")

print("-- VMs, keys and shards")
blixard("vm", "define", "guest", "--memory", "512MiB")
visit("VMs", "guest")
shows("Memory reserved 512 MiB", "Definition")
blixard("kv", "put", "/app/a&b%2Fc", "<i>value</i>")
visit("Keys", "app/")
press("a&b%2Fc", "#view")
shows("<i>value</i>", "Value")
picture("page-keys")
blixard("shard", "add", "users", "/users", "--groups", "2", "--slots", "4", "--wait")
visit("Shards")
shows("users /users 4 1, 2", "Rules")
picture("page-shards")
press("2", "#view")
shows(r"/users \d, \d", "Slots")

print("-- a token without a role has no buttons")
press("Forget the token")
until(lambda: browser.value("document.activeElement.id") == "token", lambda: "no question")
browser.type(VIEWER + ENTER)
visit("Nodes", "n1")
shows("This token cannot act")
assert browser.value("document.querySelector('#view button')") is None
visit("Jobs", "backup")
shows("Run 1 is Failed.* This token cannot read logs", "What is wrong")

print("-- the leader dies")
visit("Overview")
shows("n3 voter", "Members")
browser.type(TAB)
focus = browser.value("document.activeElement.ariaLabel")
assert focus == ("Problems" if browser.value("document.body.innerText.includes('Problems: ')") else "Services")
blixard("cluster", "transfer", "n2")
began_ms = time.time_ns() // 1000000
blixard("cluster", "transfer", "n3")
shows("Leader n3")
(DIR / "kill").write_text(str(began_ms))
shows("Leader n[12]")
shows("n3 voter unreachable", "Members")
shows("does not reach the voter n3", "Problems")
shows("lost the connection to n3", "Events")
assert re.search(r"Problems: \d", browser.value("document.title"))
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
