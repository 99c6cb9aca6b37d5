#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""observe.py SITE_JSON SERVED_FILE: prints a timeline for rules.py, until it is killed.

It runs in the client's network namespace. It asks every address at which a service could be, whatever the cluster
says, and beside that samples what each member reports. judge.sh writes SITE_JSON. SERVED_FILE has a line "SERVICE
COUNT" for the instances that answer and are in DNS, so that a script can wait for them.
"""
import ctypes
import http.client
import json
import os
import re
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True
import names

PROBE_EVERY = 0.2
# For each member. The members take turns, so a source is sampled three times as often.
REPORT_EVERY = {"dns": 0.6, "status": 1, "endpoints": 1.5, "page": 1.5, "metrics": 1.5, "doctor": 3}
CONNECT_TIMEOUT = 0.4  # the kernel accepts a connection, also for a server that waits for the CPU
ANSWER_TIMEOUT = 5
CLONE_NEWNET = 0x40000000

site = json.loads(Path(sys.argv[1]).read_text())
services, members = site["services"], site["members"]
answering, in_dns = {}, {}  # by address and port; by member


def now_ms():
    return time.time_ns() // 1000000


def spawn(work, *arguments):
    threading.Thread(target=work, args=arguments, daemon=True).start()


def sample(take, *arguments):
    """take() returns the fields of a line, or None."""
    began = now_ms()
    if (fields := take(*arguments)) is not None:
        os.write(1, json.dumps({"began": began, "ended": now_ms(), **fields}).encode() + b"\n")


def repeat(period, phase, work, *arguments):
    while True:
        time.sleep(period - (time.monotonic() - phase * period) % period)
        work(*arguments)


# ---- the client ----

def node_at(address):
    """The last digit of a host's MAC is its number, so the client also knows who has a floating address."""
    rows = (line.split() for line in Path("/proc/net/arp").read_text().splitlines())
    return next((f"n{row[3][-1]}" for row in rows if row[0] == address), None)


def probe(address, port, request):
    fields = {"address": address, "port": port}
    try:
        with socket.create_connection((address, port), CONNECT_TIMEOUT) as server:
            server.settimeout(ANSWER_TIMEOUT)
            server.sendall(request.encode())
            text = server.makefile(errors="replace").read()
        fields["text"] = repr(text.strip().rpartition("\n")[2][:60])
    except OSError as error:
        text, fields["text"] = "", str(error)
    for name, service in services.items():
        if service["port"] == port and (match := re.search(service["answer"], text, re.DOTALL)):
            node, life = node_at(address), " ".join(match.groups())
            fields.update(service=name, node=node, life=life, text=f"{name} {life} on {node}")
    answering[address, port] = fields.get("service")
    return fields


# ---- what the members report ----

class NoReport(Exception):
    """The member fails, or says that its answer may be outdated."""


def command(member, *words):
    done = subprocess.run([site["blixard"], "--socket", members[member]["socket"], "--timeout", "2s", *words, "-o",
                           "json"], capture_output=True, text=True, check=False)
    if done.returncode > 1 or not done.stdout or re.search("stale|outdated|out of date", done.stderr):
        raise NoReport
    if "stale" in (answer := json.loads(done.stdout)):
        raise NoReport
    return answer


def get(member, path):
    """The member serves HTTP on its loopback. Only this thread enters its namespace."""
    with open(f"/run/netns/{members[member]['netns']}") as namespace:
        if ctypes.CDLL(None).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise RuntimeError(f"cannot enter the network of {member}")
    server = http.client.HTTPConnection("127.0.0.1", 7480, timeout=ANSWER_TIMEOUT)
    try:
        server.request("GET", path, headers={"Authorization": f"Bearer {site['token']}"})
        answer = server.getresponse()
        if answer.status != 200:
            raise NoReport
        return answer.read().decode()
    finally:
        server.close()


def claim(name, node, address=None):
    service = services[name]
    return [name, node, address or service.get("address") or members[node]["address"], service["port"]]


def of_records(records, is_ready, is_troubled):
    known = [(record.get("copy_of") or name, record) for name, record in records.items()]
    known = [(name, record) for name, record in known if name in services]
    return {"ready": [claim(name, record["node"]) for name, record in known if is_ready(record)],
            "troubled": sorted({name for name, record in known if is_troubled(record)})}


def status(member):
    """A server on loopback is ready, with the warning that clients cannot reach it."""
    return of_records(command(member, "svc", "ls"),
                      lambda record: record["ready"] and not record.get("unreachable_ports"),
                      lambda record: not record["ready"] and (record["state"] != "Running" or record.get("cause")))


def is_ready_row(row):
    return row.get("state") == "Running" and row.get("verdict", "Ready") == "Ready" and not row["attention"]


def page(member):
    rows = json.loads(get(member, "/page/list?kind=services"))["rows"]
    return of_records({row["name"]: row for row in rows},
                      is_ready_row, lambda row: row["attention"])


def endpoints(member):
    return {"ready": [claim(row["service"], row["node"], row["address"])[:3] + [row["port"]]
                      for row in command(member, "svc", "endpoints")["endpoints"] if row["service"] in services]}


def dns(member):
    in_dns[member] = ready = []
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.settimeout(1)
        server.connect((members[member]["address"], site["dns_port"]))
        for name in services:
            server.send(query := names.query_for(name))
            ready += [claim(name, None, address) for address in names.addresses_in(server.recv(512), query)]
    return {"ready": ready}


def metrics(member):
    """Only the leader has these gauges."""
    text = get(member, "/metrics")
    if "\nblixard_services_without_endpoints " not in text:
        raise NoReport
    return {"troubled": re.findall(r'^blixard_service_is_unserved{name="(.*?)",cause=".+"} 1$', text, re.MULTILINE)}


def doctor(member):
    findings = ["{severity}: {check}: {text}".format(**finding) for finding in command(member, "doctor")["findings"]]
    return {"troubled": [name for name in services if any(re.search(rf"\b{name}\b", text) for text in findings)],
            "findings": findings}


def report(source, member):
    try:
        return {"source": source, "member": member, **globals()[source](member)}
    except (NoReport, OSError, http.client.HTTPException):
        return None


def write_served(path):
    found = {(name, address) for ready in list(in_dns.values()) for name, _, address, _ in ready}
    serving = [name for (address, _), name in list(answering.items()) if (name, address) in found]
    Path(f"{path}.new").write_text("".join(f"{name} {serving.count(name)}\n" for name in services))
    os.replace(f"{path}.new", path)


def die(error):
    threading.__excepthook__(error)
    os._exit(1)


def main():
    threading.excepthook = die
    targets = {(address, service["port"]): service["request"] for service in services.values() for address in (
        [service["address"]] if "address" in service else [member["address"] for member in members.values()])}
    for target, request in targets.items():
        # A probe that waits for a lost host must not delay the next, which may reach the address on a new host.
        spawn(repeat, PROBE_EVERY, 0, spawn, sample, probe, *target, request)
    for source, period in REPORT_EVERY.items():
        for turn, member in enumerate(members):
            spawn(repeat, period, turn / len(members), sample, report, source, member)
    while True:
        time.sleep(PROBE_EVERY)
        write_served(sys.argv[2])


main()
