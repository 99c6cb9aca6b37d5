#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""site_client.py INTERVAL_MS PASSWORD_FILE FLOATING_ADDRESS NAME_SERVER...: the client of examples/site.

It begins a request of each kind in each interval, whether or not the earlier ones have ended.

app     /healthz of a copy of the application
web     the same through a copy of nginx
visit   / through a copy of nginx, which needs Redis too
db      PING at the floating address

Each request to a copy asks the next name server in turn, and another one only if that is silent.
It then tries the first address of the answer, and no other. Each request prints the line

    BEGAN_MS ENDED_MS KIND ok|failed SILENT_NAME_SERVERS ADDRESS,... TEXT
"""
import asyncio
import itertools
import socket
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).parent.parent / "judge"))
import names

DNS_TIMEOUT = 1
TIMEOUT = 2
ERRORS = (OSError, EOFError, asyncio.TimeoutError)


def now_ms():
    return time.time_ns() // 1000000


async def ask(server, name):
    query = names.query_for(name)
    with socket.socket(type=socket.SOCK_DGRAM) as own:
        own.setblocking(False)
        own.connect((server, 53))
        own.send(query)
        answer = await asyncio.get_running_loop().sock_recv(own, 512)
    return names.addresses_in(answer, query)


async def resolve(name, turn):
    """Returns the number of name servers that gave no answer, and the addresses."""
    for silent in range(len(servers)):
        try:
            return silent, await asyncio.wait_for(ask(servers[(turn + silent) % len(servers)], name), DNS_TIMEOUT)
        except ERRORS:
            continue
    return len(servers), []


async def exchange(address, port, request):
    reader, writer = await asyncio.open_connection(address, port)
    try:
        writer.write(request.encode())
        return (await reader.read()).decode()
    finally:
        writer.close()


async def poll(kind, turn):
    name, port, request, good = KINDS[kind]
    began = now_ms()
    silent, addresses = await resolve(name, turn) if name else (0, [floating])
    try:
        text = await asyncio.wait_for(exchange(addresses[0], port, request), TIMEOUT) if addresses else "no address"
    except ERRORS as error:
        text = type(error).__name__
    print(began, now_ms(), kind, "ok" if good in text else "failed", silent, ",".join(addresses) or "-",
          text.strip().rpartition("\n")[2], flush=True)


async def main():
    running = set()
    for turn in itertools.count():
        for kind in KINDS:
            task = asyncio.create_task(poll(kind, turn))
            running.add(task)
            task.add_done_callback(running.discard)
        await asyncio.sleep(interval - time.monotonic() % interval)


if len(sys.argv) < 5:
    sys.exit(__doc__)
interval = int(sys.argv[1]) / 1000
password, floating, servers = Path(sys.argv[2]).read_text().strip(), sys.argv[3], sys.argv[4:]
KINDS = {
    "app": ("app", 8080, "GET /healthz HTTP/1.0\r\n\r\n", " 200 OK"),
    "web": ("web", 80, "GET /healthz HTTP/1.0\r\n\r\n", " 200 OK"),
    "visit": ("web", 80, "GET / HTTP/1.0\r\n\r\n", " 200 OK"),
    "db": (None, 6379, f"AUTH {password}\r\nPING\r\nQUIT\r\n", "+OK\r\n+PONG"),
}
asyncio.run(main())
