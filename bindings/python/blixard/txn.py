# SPDX-License-Identifier: Apache-2.0
"""Transactions: guards and operations that are applied at one revision, or not at all."""
import contextlib
import ctypes
import json
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from . import ffi
from ._convert import Data, data, text, unsigned
from .errors import Error, Outcome, checked, error_of
from .ffi import lib
from .held import HeldLock
from .workloads import Workload


class Txn:
    """A list of guards and operations. Each method adds one, and returns the transaction:

        client.commit(Txn().if_value("/a", b"1").put("/a", b"2").otherwise().get("/a"))

    It needs no release, and may be committed more than once.
    """

    def __init__(self) -> None:
        # Each step gets the transaction in C, the client and the timeout in ms.
        self._steps: list[Callable[[ctypes.c_void_p, int | None, int], object]] = []
        self._reads = False  # building it blocks, and needs the client

    def _add(self, function: Any, *arguments: object) -> "Txn":
        self._steps.append(lambda txn, _client, _timeout_ms: function(txn, *arguments))
        return self

    def if_absent(self, path: str) -> "Txn":
        return self._add(lib.blx_txn_if_absent, text(path))

    def if_exists(self, path: str) -> "Txn":
        return self._add(lib.blx_txn_if_exists, text(path))

    def if_value(self, path: str, value: Data) -> "Txn":
        return self._add(lib.blx_txn_if_value, text(path), *data(value))

    def if_revision(self, path: str, revision: int) -> "Txn":
        """The last change of the value was at this revision. 0: it has no value."""
        return self._add(lib.blx_txn_if_revision, text(path), unsigned(revision))

    def if_version(self, path: str, version: int) -> "Txn":
        return self._add(lib.blx_txn_if_version, text(path), unsigned(version))

    def if_fields(self, path: str, fields: Mapping[str, object]) -> "Txn":
        """The value is a JSON object that has these fields."""
        return self._add(lib.blx_txn_if_fields, text(path), text(json.dumps(dict(fields))))

    def if_held(self, lock: HeldLock) -> "Txn":
        """This holder still has the lock, by its fencing token."""
        return self.if_revision(lock.path, lock.fence)

    def if_owner(self, workload: Workload) -> "Txn":
        """No other member has got the workload since this run began, by its fencing token."""
        return self.if_fields(f"/:services/{workload.name}", {"epoch": workload.token})

    def if_any(self, guards: "Txn") -> "Txn":
        """At least one guard of another transaction holds."""
        return self._group(lib.blx_txn_if_any, guards)

    def if_all(self, guards: "Txn") -> "Txn":
        return self._group(lib.blx_txn_if_all, guards)

    def if_none(self, guards: "Txn") -> "Txn":
        return self._group(lib.blx_txn_if_none, guards)

    def _group(self, begin: Any, guards: "Txn") -> "Txn":
        self._add(begin)._steps.extend(guards._steps)
        self._reads |= guards._reads
        return self._add(lib.blx_txn_end)

    def put(self, path: str, value: Data, *, lease: int | None = None) -> "Txn":
        """With the id of a lease: also guards that it exists, and binds the value to it."""
        if lease is None:
            return self._add(lib.blx_txn_put, text(path), *data(value))
        return self._add(lib.blx_txn_put_leased, text(path), *data(value), unsigned(lease))

    def put_secret(self, name: str, value: Data) -> "Txn":
        """Like client.secrets.put(), so that several secrets and values change together. Each
        commit reads and encrypts anew. If the secret or the cluster's key changes meanwhile, a
        guard does not hold: commit again."""
        arguments = text(name), *data(value)
        self._steps.append(lambda txn, client, timeout_ms: checked(
            lib.blx_txn_put_secret, txn, client, *arguments, timeout_ms, None))
        self._reads = True
        return self

    def delete(self, path: str, *, tree: bool = False) -> "Txn":
        return self._add(lib.blx_txn_delete_tree if tree else lib.blx_txn_delete, text(path))

    def get(self, path: str) -> "Txn":
        return self._add(lib.blx_txn_get, text(path))

    def otherwise(self) -> "Txn":
        """The operations after this are applied if a guard does not hold."""
        return self._add(lib.blx_txn_else)

    def _fill(self, txn: ctypes.c_void_p, client: int | None, timeout_ms: int) -> None:
        try:
            for step in self._steps:
                step(txn, client, timeout_ms)
        except Error as error:
            error.outcome = Outcome.NOT_APPLIED
            raise

    @contextlib.contextmanager
    def _built(self, client: int | None = None, timeout_ms: int = 0) -> Iterator[ctypes.c_void_p]:
        """The library remembers the first step that fails, and the commit reports it."""
        txn = ctypes.c_void_p()
        if lib.blx_txn_create(txn) < 0:
            error = error_of(ffi.BLX_ENOMEM)
            error.outcome = Outcome.NOT_APPLIED
            raise error
        try:
            self._fill(txn, client, timeout_ms)
            yield txn
        finally:
            lib.blx_txn_free(txn)
