#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""transfer_client.py DIR: asks each copy five times a second, and prints "ok" or "failed" for each
request. Each line of its input replaces the endpoints, as "svc endpoints --watch" lists them.

While the file DIR/off.NODE exists, the copies of that node are not asked, as by a balancer.
"""
import json
import pathlib
import socket
import sys
import threading
import time

endpoints = []


def is_off(endpoint):
    return pathlib.Path(sys.argv[1], "off." + endpoint["node"]).exists()


def ask(endpoint):
    try:
        with socket.create_connection((endpoint["address"], endpoint["port"]), timeout=20) as conn:
            return "ok" if conn.recv(16) == b"ok\n" else "failed: no answer"
    except OSError as error:
        return f"failed: {error}"


def poll():
    while True:
        for endpoint in endpoints:
            if endpoint in endpoints and not is_off(endpoint):
                result = ask(endpoint)
                if not is_off(endpoint):
                    print(result, endpoint["instance"], endpoint["node"], time.strftime("%T"), flush=True)
        time.sleep(0.2)


threading.Thread(target=poll, daemon=True).start()
for line in sys.stdin:
    listed = json.loads(line)["endpoints"]
    if not listed:
        print("failed: no copy is listed", time.strftime("%T"), flush=True)
    endpoints = listed
