# SPDX-License-Identifier: Apache-2.0
"""Each request once, for both kinds of client. The functions here become their methods."""
import contextlib
import ctypes
import inspect
import json
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from . import _pending, ffi, results
from ._convert import Data, Duration, copied, data, ms, optional, string, text, texts, unsigned
from ._handle import Handle
from ._pending import Pending
from .errors import NotFound, Outcome, checked
from .ffi import lib
from .results import Consistency, Listing, Rows, TxnResult, Value
from .txn import Txn

T = TypeVar("T")
WRITE = Outcome.NOT_APPLIED


@dataclass(frozen=True)
class Request(Generic[T]):
    run: Callable[[int], T]  #: the blocking form, on the pointer of a client
    start: Callable[[Handle, int], Pending[T]] | None = None  #: the asynchronous form, if C has one
    refused: Outcome = Outcome.NONE  #: the outcome if it is never sent
    waits: bool = False  #: it may take long, so a signal or a close() must be able to end it

    def wait(self, client: Handle) -> T:
        with client.hold(self.refused) as pointer:
            return self.run(pointer)

    def begin(self, client: Handle) -> Pending[T]:
        if self.start is None:
            return _pending.task(client, self.run, self.refused)
        with client.hold(self.refused) as pointer:
            return self.start(client, pointer)


def as_method(method: object, request: object) -> None:
    """Gives a method the name, the documentation and the parameters of its request."""
    assert inspect.isfunction(method) and inspect.isfunction(request)
    method.__name__ = method.__qualname__ = request.__name__
    method.__doc__ = request.__doc__
    own = inspect.Parameter("self", inspect.Parameter.POSITIONAL_OR_KEYWORD)
    setattr(method, "__signature__",
            inspect.Signature([own, *inspect.signature(request).parameters.values()]))


def _taking(convert: Callable[[int], T], free: Any) -> Callable[[Any], T]:
    def take(pointer: Any) -> T:
        try:
            return convert(pointer)
        finally:
            free(pointer)
    return take


def _both(name: str, arguments: AbstractContextManager[tuple[object, ...]], callback: Any,
          take: Callable[[Any], T], refused: Outcome = Outcome.NONE) -> Request[T]:
    """For functions whose two forms both give a result that the caller owns."""
    def run(client: int) -> T:
        result = ctypes.c_void_p()
        with arguments as given:
            checked(getattr(lib, name), client, *given, result)
        return take(result)

    def start(handle: Handle, client: int) -> Pending[T]:
        with arguments as given:
            return Pending(handle, take).start(
                getattr(lib, name + "_async"), client, *given, callback)

    return Request(run, start, refused)


# ---- reading ----

def _reading(consistency: Consistency | None, max_age: Duration | None, min_revision: int,
             timeout: Duration | None) -> dict[str, int]:
    default = Consistency.LINEARIZABLE if max_age is None else Consistency.LOCAL
    return {"consistency": (consistency or default).value, "max_age_ms": ms(max_age),
            "min_revision": unsigned(min_revision), "timeout_ms": ms(timeout)}


def list_as(convert: Callable[[int], T], name: str, *arguments: object) -> Request[T]:
    return _both(name, contextlib.nullcontext(arguments), _pending.ON_LIST,
                 _taking(convert, lib.blx_list_free))


def _list(name: str, *arguments: object) -> Request[Listing]:
    return list_as(results.listing_of, name, *arguments)


def get(path: str, *, consistency: Consistency | None = None, max_age: Duration | None = None,
        min_revision: int = 0, timeout: Duration | None = None) -> Request[Value]:
    """Reads a value. Raises NotFound, or NoValue if the path has only children.

    The read is linearizable, unless it has another consistency or may be max_age seconds old. With
    min_revision it waits until the member has that revision.
    """
    opts = ffi.blx_read_opts(**_reading(consistency, max_age, min_revision, timeout))
    arguments = text(path), opts

    def run(client: int) -> Value:
        value = ctypes.c_void_p()
        checked(lib.blx_get, client, *arguments, value, None)
        return _taking(results.value_of, lib.blx_value_free)(value)

    return Request(run, lambda handle, client: Pending(
        handle, lambda value, info: results.value_of(value)).start(
            lib.blx_get_async, client, *arguments, _pending.ON_READ))


def get_many(paths: Sequence[str], *, consistency: Consistency | None = None,
             max_age: Duration | None = None, min_revision: int = 0,
             timeout: Duration | None = None) -> Request[Listing]:
    """Reads several values at one revision. There is an entry for each path, in the same order."""
    return _list("blx_get_many", texts(paths), len(paths),
                 ffi.blx_read_opts(**_reading(consistency, max_age, min_revision, timeout)))


def children(path: str, *, tree: bool = False, limit: int = 0, after: str | None = None,
             consistency: Consistency | None = None, max_age: Duration | None = None,
             min_revision: int = 0, timeout: Duration | None = None) -> Request[Listing]:
    """Lists the children of a path by name, or with tree everything below it. To read in pages,
    set limit, and set after to the last name of the previous page."""
    return _list("blx_list_children", text(path), ffi.blx_list_opts(
        flags=ffi.BLX_LIST_TREE if tree else 0, limit=unsigned(limit, 32), after=optional(after),
        **_reading(consistency, max_age, min_revision, timeout)))


def sql(statement: str, params: Sequence[str | None] = (), *,
        consistency: Consistency | None = None, max_age: Duration | None = None,
        min_revision: int = 0, timeout: Duration | None = None) -> Request[Rows]:
    """Runs a statement that reads the table kv(path, value, create_revision, revision, version)."""
    opts = ffi.blx_sql_opts(params=texts(params), params_count=len(params),
                            **_reading(consistency, max_age, min_revision, timeout))
    return _both("blx_sql_query", contextlib.nullcontext((text(statement), opts)), _pending.ON_SQL,
                 _taking(results.rows_of, lib.blx_sql_free))


def elected(name: str, *, timeout: Duration | None = None) -> Request[Value]:
    """Reads the value of the winner of an election. Its create_revision is the fencing token.
    Raises NotFound if nobody is elected."""
    def winner(items: int) -> Value:  # get() would raise NoValue while only fair waiters are there
        value = results.listing_of(items).entries[0].value
        if value is None:
            raise NotFound(ffi.BLX_ENOENT, f"elected {name}: nobody is elected")
        return value

    return list_as(winner, "blx_get_many", texts([f"/:elections/{name}"]), 1,
                   ffi.blx_read_opts(**_reading(None, None, 0, timeout)))


# ---- writing ----

def _write(name: str, *arguments: object, lease: int | None = None, ttl: Duration | None = None,
           flags: int = 0, timeout: Duration | None) -> Request[int]:
    opts = ffi.blx_write_opts(lease_id=unsigned(lease or 0), ttl_ms=ms(ttl), flags=flags,
                              timeout_ms=ms(timeout))

    def run(client: int) -> int:
        revision = ctypes.c_uint64()
        checked(getattr(lib, name), client, *arguments, opts, revision)
        return revision.value

    return Request(run, lambda handle, client: Pending(handle, int).start(
        getattr(lib, name + "_async"), client, *arguments, opts, _pending.ON_WRITE), WRITE)


def put(path: str, value: Data, *, lease: int | None = None, ttl: Duration | None = None,
        timeout: Duration | None = None) -> Request[int]:
    """Sets a value, and returns the revision. The value is removed when the lease of that id ends,
    or after ttl seconds."""
    return _write("blx_put", text(path), *data(value), lease=lease, ttl=ttl, timeout=timeout)


def put_if_absent(path: str, value: Data, *, lease: int | None = None, ttl: Duration | None = None,
                  timeout: Duration | None = None) -> Request[int]:
    """Like put(), but raises Exists if the path has a value."""
    return _write("blx_put_if_absent", text(path), *data(value), lease=lease, ttl=ttl,
                  timeout=timeout)


def cas(path: str, expect: Data, value: Data, *, lease: int | None = None,
        ttl: Duration | None = None, timeout: Duration | None = None) -> Request[int]:
    """Like put(), but raises Conflict unless the current value is expect."""
    return _write("blx_cas", text(path), *data(expect), *data(value), lease=lease, ttl=ttl,
                  timeout=timeout)


def cas_revision(path: str, revision: int, value: Data, *, lease: int | None = None,
                 ttl: Duration | None = None, timeout: Duration | None = None) -> Request[int]:
    """Like put(), but raises Conflict unless the last change was at revision. 0: no value."""
    return _write("blx_cas_revision", text(path), unsigned(revision), *data(value), lease=lease,
                  ttl=ttl, timeout=timeout)


def delete(path: str, *, tree: bool = False, timeout: Duration | None = None) -> Request[int]:
    """Removes a value, or with tree also everything below it. Returns the revision. Raises
    NotFound if there is nothing to remove."""
    return _write("blx_delete", text(path), flags=ffi.BLX_DELETE_TREE if tree else 0,
                  timeout=timeout)


def commit(txn: Txn, *, timeout: Duration | None = None) -> Request[TxnResult]:
    """Commits a transaction. Raises Conflict if a guard does not hold, unless the transaction has
    operations for that case."""
    opts = ffi.blx_write_opts(timeout_ms=ms(timeout))

    @contextlib.contextmanager
    def arguments(client: int | None) -> Iterator[tuple[object, ...]]:
        with txn._built(client, opts.timeout_ms) as built:
            yield built, opts

    def request(client: int | None) -> Request[TxnResult]:
        return _both("blx_txn_commit", arguments(client), _pending.ON_TXN,
                     _taking(results.txn_result_of, lib.blx_txn_result_free), WRITE)

    if txn._reads:  # so it has no asynchronous form
        return Request(lambda client: request(client).run(client), refused=WRITE)
    return request(None)


# ---- leases by id ----

def lease_grant(ttl: Duration | None = None, *, holder: str | None = None,
                timeout: Duration | None = None) -> Request[int]:
    """Grants a lease for ttl seconds, 10 by default, and returns its id. The caller renews it."""
    arguments = ms(ttl), optional(holder), ms(timeout)

    def run(client: int) -> int:
        lease = ctypes.c_uint64()
        checked(lib.blx_lease_grant, client, *arguments, lease)
        return lease.value

    return Request(run, refused=WRITE)


def lease_renew(lease: int, *, timeout: Duration | None = None) -> Request[None]:
    """Renews a lease. Raises NotFound if it has ended."""
    return Request(
        lambda client: checked(lib.blx_lease_renew, client, unsigned(lease), ms(timeout)))


def lease_revoke(lease: int, *, timeout: Duration | None = None) -> Request[None]:
    """Ends a lease, and removes its values. Raises NotFound if it has ended."""
    return Request(
        lambda client: checked(lib.blx_lease_revoke, client, unsigned(lease), ms(timeout)),
        refused=WRITE)


# ---- the cluster ----

def _json(name: str, timeout: Duration | None) -> Request[dict[str, Any]]:
    def parse(content: bytes) -> dict[str, Any]:
        return dict(json.loads(string(content)))

    def run(client: int) -> dict[str, Any]:
        answer = ctypes.c_void_p()
        checked(getattr(lib, name), client, ms(timeout), answer)
        return _taking(lambda pointer: parse(ctypes.string_at(pointer)), lib.blx_free)(answer)

    return Request(run, lambda handle, client: Pending(handle, parse).start(
        getattr(lib, name + "_async"), client, ms(timeout), _pending.ON_JSON))


def status(*, timeout: Duration | None = None) -> Request[dict[str, Any]]:
    """Returns the state of the member, as blx_status() describes it. Needs no quorum."""
    return _json("blx_status", timeout)


def health(*, timeout: Duration | None = None) -> Request[dict[str, Any]]:
    """Returns the health of all members, as blx_health_get() describes it."""
    return _json("blx_health_get", timeout)


def wait_ready(*, timeout: Duration | None = None) -> Request[None]:
    """Waits until the member has a leader, and has caught up with it."""
    return Request(lambda client: checked(lib.blx_ready_wait, client, ms(timeout)))


def call(member: str, function: str, args: Data = b"", *,
         timeout: Duration | None = None) -> Request[bytes]:
    """Calls a function that a member serves, at most once, and returns its answer."""
    arguments = text(member), text(function), *data(args), ffi.blx_call_opts(timeout_ms=ms(timeout))

    def run(client: int) -> bytes:
        answer, length = ctypes.c_void_p(), ctypes.c_size_t()
        checked(lib.blx_call, client, *arguments, answer, length)
        return _taking(lambda pointer: copied(pointer, length.value), lib.blx_free)(answer)

    return Request(run, lambda handle, client: Pending(handle, copied).start(
        lib.blx_call_async, client, *arguments, _pending.ON_ANSWER), WRITE)
