#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A cluster of three members in one thread, inside the loop of asyncio.

    cluster.py [PORT PORT PORT]

It writes through one member, watches through another, stops the leader, and writes again.
"""
import asyncio
import contextlib
import os
import sys
import tempfile

import blixard
import blixard.aio


async def put(client: blixard.aio.Client, path: str, value: str) -> None:
    """A write fails at once while there is no leader. A plain put may be repeated."""
    try:
        await client.put(path, value, timeout=30)
    except blixard.NoQuorum:
        await client.wait_ready(timeout=30)
        await client.put(path, value, timeout=30)


async def main(directory: str, ports: list[str]) -> None:
    addresses = {f"n{i}": f"127.0.0.1:{port}" for i, port in enumerate(ports, 1)}
    async with contextlib.AsyncExitStack() as stack:
        nodes = []
        for name, bundle in blixard.make_bundles(f"{directory}/keys", addresses).items():
            blixard.found_from(f"{directory}/{name}", bundle)
            nodes.append(await stack.enter_async_context(
                blixard.aio.Node(f"{directory}/{name}", election_timeout=0.5, threads=False)))
        await asyncio.gather(*(node.client.wait_ready(timeout=30) for node in nodes))

        leader, writer, reader = sorted(nodes, key=lambda node: not node.state.is_leader)
        async with reader.client.watch("/greeting") as watch:
            await put(writer.client, "/greeting", "hello")
            print("saw", (await watch.next()).data)

            await leader.close()
            await put(writer.client, "/greeting", "hello again")
            print("saw", (await watch.next()).data)
        print("threads:", len(os.listdir("/proc/self/task")))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        asyncio.run(main(temporary, sys.argv[1:] or ["7421", "7422", "7423"]))
