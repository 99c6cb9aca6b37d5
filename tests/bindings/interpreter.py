#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""interpreter.py WHEEL blocking|asyncio: performs the steps of README.md in Python."""
import asyncio
import inspect
import sys

sys.path.insert(0, sys.argv[1])
import blixard
import blixard.aio

IS_ASYNC = sys.argv[2] == "asyncio"


def data(word):
    return bytes.fromhex(word[1:])


def word(content):
    return "-" if content is None else "x" + content.hex()


def word_of(value):
    return word(value and value.data)


async def done(result):
    """Both kinds of client have the same methods."""
    return await result if inspect.isawaitable(result) else result


class Steps:
    client = txn = watch = timeout = None
    locks = {}

    def add(self, *words):
        match words:
            case "txn_if_absent", path:
                self.txn.if_absent(path)
            case "txn_if_value", path, value:
                self.txn.if_value(path, data(value))
            case "txn_if_revision", path, revision:
                self.txn.if_revision(path, int(revision))
            case "txn_if_held", lock:
                self.txn.if_held(self.locks[lock])
            case "txn_put", path, value:
                self.txn.put(path, data(value))
            case "txn_delete", path:
                self.txn.delete(path)
            case "txn_get", path:
                self.txn.get(path)
            case "txn_else",:
                self.txn.otherwise()
            case _:
                sys.exit(f"unknown step {words[0]}")

    def call(self, *words):
        """The steps whose result is one number or nothing."""
        client = self.client
        match words:
            case "put", path, value:
                return client.put(path, data(value), timeout=self.timeout)
            case "put_leased", path, value, lease:
                return client.put(path, data(value), lease=int(lease))
            case "put_if_absent", path, value:
                return client.put_if_absent(path, data(value))
            case "cas", path, expect, value:
                return client.cas(path, data(expect), data(value))
            case "cas_revision", path, revision, value:
                return client.cas_revision(path, int(revision), data(value))
            case "delete" | "delete_tree" as verb, path:
                return client.delete(path, tree=verb == "delete_tree")
            case "lease_grant", ttl_ms:
                return client.lease_grant(int(ttl_ms) / 1000)
            case "lease_renew", lease:
                return client.lease_renew(int(lease))
            case "lease_revoke", lease:
                return client.lease_revoke(int(lease))
            case "unlock", lock:
                return self.locks.pop(lock).release()
            case "unwatch",:
                return self.watch.close()
            case "close",:
                return client.close()
        return self.add(*words)

    async def perform(self, *words):
        client = self.client
        match words:
            case "open", address:
                self.client = await done((blixard.aio if IS_ASYNC else blixard).connect(address))
            case "timeout", timeout_ms:
                self.timeout = int(timeout_ms) / 1000 or None
            case "txn",:
                self.txn = blixard.Txn()
            case "get", path:
                value = await done(client.get(path, timeout=self.timeout))
                return [word(value.data), value.revision, value.version]
            case "list", path:
                return [f"{e.name} {word_of(e.value)}" for e in await done(client.children(path))]
            case "commit",:
                result = await done(client.commit(self.txn))
                return ["then" if result.succeeded else "else", result.revision,
                        *(word_of(op.value) for op in result.results)]
            case "watch", pattern, revision:
                self.watch = await done(client.watch(pattern, start=int(revision)))
            case "next",:
                watch = self.watch
                event = await asyncio.wait_for(watch.next(), 5) if IS_ASYNC else watch.next(5)
                return [event.kind.name.lower(), event.path, word(event.data), event.revision]
            case "lock", lock, name:
                self.locks[lock] = await done(client.lock(name, timeout=self.timeout))
                return [self.locks[lock].fence]
            case _:
                number = await done(self.call(*words))
                return [] if number is None else [number]
        return []


async def main():
    steps = Steps()
    for line in sys.stdin:
        try:
            print("ok", *await steps.perform(*line.split()), flush=True)
        except blixard.Error as error:
            print("error", error.name, error.outcome.name.lower(), error.revision, flush=True)


asyncio.run(main())
