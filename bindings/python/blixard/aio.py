# SPDX-License-Identifier: Apache-2.0
"""The same interface for asyncio. Each object belongs to the loop in which it was created.

Reads, writes, transactions and watches need no thread. Most other calls have only a blocking form
in C, so each of them waits on a thread of the library. Connecting and releasing use the loop's
executor.

Canceling a task cancels its call. A canceled write may still be applied. A canceled wait for a lock
never keeps the lock, and a canceled wait for an event loses no event.
"""
import asyncio
import concurrent.futures
import contextlib
import math
import os
import weakref
from collections.abc import Awaitable, Callable, Coroutine, Generator, Mapping
from contextlib import AbstractAsyncContextManager, AbstractContextManager
from typing import Any, Concatenate, Generic, ParamSpec, TypeVar

from . import _listed, _opening, _requests, _trigger, discovery, ffi
from ._convert import Data, Duration, File, ms
from ._events import AsyncEvents
from ._group import Awaits
from ._handle import Handle
from ._requests import Request
from .deployments import Deployments
from .errors import Closed, Error, NoQuorum, NotFound, NoValue, Timeout, checked, error_of
from .ffi import lib
from .held import Grant, Held, HeldLease, HeldLock
from .jobs import Jobs
from .members import Members
from .node import LEAVE_POLL_S, BaseNode, FirstStart, ServiceHost
from .placement import Placement
from .results import Event
from .secrets import Secrets
from .services import Migrations, Nodes, Services
from .views import Views
from .vms import Vms
from .workloads import AnyDriver

__all__ = ["Client", "EndpointWatch", "Lease", "Lock", "Node", "Opening", "Server", "Trigger", "Watch",
           "connect"]

P = ParamSpec("P")
T = TypeVar("T")
C = TypeVar("C", bound=AbstractAsyncContextManager[Any])
H = TypeVar("H", bound="_Releasing")

_RETRY_S = 0.02
_GROUP_THREADS = 32  # of the BLX_ASYNC_MAX threads of a client; the rest is for locks and triggers


def _waker(woken: asyncio.Event) -> Callable[..., None]:
    """Returns a function that sets the event from any thread, also after its loop was closed."""
    loop = asyncio.get_running_loop()

    def wake(*_: object) -> None:
        with contextlib.suppress(RuntimeError):
            loop.call_soon_threadsafe(woken.set)

    return wake


async def _result(future: concurrent.futures.Future[T]) -> T:
    done = asyncio.Event()
    future.add_done_callback(_waker(done))
    await done.wait()
    return future.result()


async def _close(handle: Handle) -> None:
    if handle.close_blocks():
        await asyncio.shield(asyncio.get_running_loop().run_in_executor(None, handle.close))
    else:
        handle.close()


async def _owned(opening: Awaitable[T], handle_of: Callable[[T], Handle]) -> T:
    """Returns what is being opened. If the caller is canceled, closes it as soon as it is there."""
    future = asyncio.ensure_future(opening)

    def discard(_: object) -> None:
        if not future.cancelled() and future.exception() is None:
            future.get_loop().run_in_executor(None, handle_of(future.result()).close)

    try:
        return await asyncio.shield(future)
    except asyncio.CancelledError:
        future.add_done_callback(discard)
        raise


class Opening(Generic[C]):
    """Gives its object to "await" or to "async with"."""

    def __init__(self, begin: Callable[[], Awaitable[C]]) -> None:
        self._begin = begin

    def __await__(self) -> Generator[Any, None, C]:
        return self._begin().__await__()

    async def __aenter__(self) -> C:
        self._opened = await self._begin()
        return self._opened

    async def __aexit__(self, *failure: Any) -> None:
        await self._opened.__aexit__(*failure)


class Watch(AsyncEvents[Event]):
    """As blixard.Watch, for "async for". Use asyncio.wait_for() for a timeout."""

    def __init__(self, stream: _opening.Stream) -> None:
        self._stream = stream

    async def next(self) -> Event:
        await asyncio.sleep(0)  # many events must not keep the loop from other tasks
        while (event := self._stream.take(0)) is None:
            await self._readable()
        return event

    async def _readable(self) -> None:
        loop, handle, woken = asyncio.get_running_loop(), self._stream.handle, asyncio.Event()
        with handle.hold() as pointer:
            code = lib.blx_watch_fd(pointer)
            if code < 0:
                raise error_of(code)
            fd = os.dup(code)  # close() may close the original while the loop polls it
        wake = _waker(woken)
        try:
            loop.add_reader(fd, woken.set)
            handle.add_interrupt(wake)
            await woken.wait()
        finally:
            handle.remove_interrupt(wake)
            loop.remove_reader(fd)
            os.close(fd)

    @property
    def position(self) -> str:
        """The start of another watch that reports exactly the later events."""
        return self._stream.position()

    async def close(self) -> None:
        await _close(self._stream.handle)


class Trigger(AsyncEvents[Event]):
    """As blixard.Trigger, for "async for". A canceled wait loses no event."""

    def __init__(self, consumer: _trigger.Consumer) -> None:
        self._consumer = consumer

    async def next(self) -> Event:
        return self._consumer.take(await _result(self._consumer.offer()))

    async def close(self, *, acknowledge: bool = False) -> None:
        self._consumer.close(acknowledge)
        with contextlib.suppress(Closed if acknowledge else Error):
            await _result(self._consumer.ended)

    async def __aexit__(self, kind: object, *_: object) -> None:
        await self.close(acknowledge=kind is None)


class EndpointWatch(AsyncEvents[discovery.Endpoints]):
    """As blixard.EndpointWatch, for "async for". A canceled wait loses no list."""

    def __init__(self, follower: discovery.Follower) -> None:
        self._follower = follower

    async def next(self) -> discovery.Endpoints:
        while not isinstance(taken := self._follower.take(), tuple):
            await _result(taken)
        return taken

    async def close(self) -> None:
        self._follower.close()
        with contextlib.suppress(Error):
            await _result(self._follower.ended)


class Server(AbstractAsyncContextManager["Server"]):
    """As blixard.Server."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle

    async def close(self) -> None:
        await _close(self._handle)

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class _Releasing(Held):
    _ended: asyncio.Event | None = None

    async def wait_lost(self) -> None:
        """Waits until it is lost or released."""
        if self._ended is None:
            self._ended = asyncio.Event()
            self._grant.ended.add_done_callback(_waker(self._ended))
        if not self._grant.handle.is_inherited:
            await self._ended.wait()

    async def release(self) -> None:
        """Revokes the lease. If the cluster is unreachable, it expires instead."""
        await _close(self._grant.handle)

    async def __aenter__(self: H) -> H:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.release()


class Lease(HeldLease, _Releasing):
    """As blixard.Lease."""


class Lock(HeldLock, _Releasing):
    """As blixard.Lock."""


def _awaiting(make: Callable[P, Request[T]]
              ) -> Callable[Concatenate["Client", P], Coroutine[Any, Any, T]]:
    async def method(self: "Client", /, *args: P.args, **kwargs: P.kwargs) -> T:
        return await self._run(make(*args, **kwargs))

    _requests.as_method(method, make)
    return method


class Client:
    """As blixard.Client, by connect() or from a Node."""

    def __init__(self, handle: Handle, is_hosted: bool = False,
                 node: _listed.OwnNode | None = None) -> None:
        self._handle, self._node = handle, node
        self._is_hosted = is_hosted  # its member runs in this loop
        self._threads = asyncio.Semaphore(_GROUP_THREADS)
        self._queues: weakref.WeakValueDictionary[object, asyncio.Lock] = (
            weakref.WeakValueDictionary())
        self.services: Services[Awaits] = Services(self._perform)
        self.deployments: Deployments[Awaits] = Deployments(self._perform)
        self.secrets: Secrets[Awaits] = Secrets(self._perform)
        self.migrations: Migrations[Awaits] = Migrations(self._perform)
        self.jobs: Jobs[Awaits] = Jobs(self._perform)
        self.nodes: Nodes[Awaits] = Nodes(self._perform)
        self.vms: Vms[Awaits] = Vms(self._perform)
        self.placement: Placement[Awaits] = Placement(self._perform)
        self.members: Members[Awaits] = Members(self._perform)
        self.views: Views[Awaits] = Views(self._perform)

    get = _awaiting(_requests.get)
    get_many = _awaiting(_requests.get_many)
    children = _awaiting(_requests.children)
    sql = _awaiting(_requests.sql)
    put = _awaiting(_requests.put)
    put_if_absent = _awaiting(_requests.put_if_absent)
    cas = _awaiting(_requests.cas)
    cas_revision = _awaiting(_requests.cas_revision)
    delete = _awaiting(_requests.delete)
    commit = _awaiting(_requests.commit)
    lease_grant = _awaiting(_requests.lease_grant)
    lease_renew = _awaiting(_requests.lease_renew)
    lease_revoke = _awaiting(_requests.lease_revoke)
    elected = _awaiting(_requests.elected)
    status = _awaiting(_requests.status)
    health = _awaiting(_requests.health)
    call = _awaiting(_requests.call)
    endpoints = _awaiting(discovery.endpoints)
    render_endpoints = _awaiting(discovery.render_endpoints)
    remove_trigger = _awaiting(_trigger.remove_trigger)

    async def wait_ready(self, *, timeout: Duration | None = None) -> None:
        """As blixard.Client.wait_ready()."""
        until = _listed.deadline(timeout)
        await self._wait_caught_up(timeout)
        while self._node and not self._node.is_in(await self.get_many([self._node.path]), until):
            await asyncio.sleep(_listed.POLL_S)

    async def _wait_caught_up(self, timeout: Duration | None) -> None:
        if not self._is_hosted:
            return await self._run(_requests.wait_ready(timeout=timeout))
        # A member's own client may read everything, and a read needs no thread.
        now = asyncio.get_running_loop().time
        until = now() + (ms(timeout) or ffi.BLX_TIMEOUT_DEFAULT_MS) / 1000
        while True:
            try:
                with contextlib.suppress(NotFound, NoValue):
                    await self.get("/:config/version", timeout=max(until - now(), 0))
                return None
            except (NoQuorum, Timeout):
                if now() + _RETRY_S >= until:
                    raise
            await asyncio.sleep(_RETRY_S)

    def watch(self, pattern: str, *, start: int | str | None = None, previous: bool = False,
              existing: bool = False, progress: Duration | None = None,
              timeout: Duration | None = None) -> Opening[Watch]:
        """As blixard.Client.watch()."""
        async def begin() -> Watch:
            request = _opening.watch(self._handle, pattern, start, previous, progress, timeout,
                                     existing)
            if (start or self._is_hosted) and not existing:  # then it returns at once
                return Watch(request.wait(self._handle))
            return Watch(await self._open(request, lambda stream: stream.handle))

        return Opening(begin)

    def trigger(self, name: str, pattern: str, *, existing: bool = False, previous: bool = False,
                ttl: Duration | None = None, holder: str | None = None,
                wait: Duration | None = None, idle: Duration | None = None) -> Opening[Trigger]:
        """As blixard.Client.trigger()."""
        async def begin() -> Trigger:
            return Trigger(_trigger.Consumer(
                self._handle, name, pattern, existing=existing, previous=previous, ttl=ttl,
                holder=holder, wait=wait, idle=idle))

        return Opening(begin)

    def watch_endpoints(self, name: str | None = None, *,
                        port: str | None = None) -> Opening[EndpointWatch]:
        """As blixard.Client.watch_endpoints()."""
        async def begin() -> EndpointWatch:
            return EndpointWatch(discovery.Follower(self._handle, name, port))

        return Opening(begin)

    def serve_dns(self, address: str) -> Opening[Server]:
        """As blixard.Client.serve_dns()."""
        async def begin() -> Server:
            return Server(discovery.start_dns(self._handle, address))

        return Opening(begin)

    def serve_http(self, address: str, *, tokens: File | None = None,
                   key: File | None = None) -> Opening[Server]:
        """As blixard.Client.serve_http()."""
        async def begin() -> Server:
            return Server(discovery.start_http(self._handle, address, tokens, key))

        return Opening(begin)

    def lease(self, ttl: Duration | None = None, *, holder: str | None = None,
              timeout: Duration | None = None) -> Opening[Lease]:
        """As blixard.Client.lease()."""
        return Opening(lambda: self._acquire(
            Lease, _opening.lease(self._handle, ttl, holder, timeout)))

    def lock(self, name: str, *, ttl: Duration | None = None, holder: str | None = None,
             timeout: Duration | None = math.inf, fair: bool = False) -> Opening[Lock]:
        """As blixard.Client.lock()."""
        return Opening(lambda: self._lock(name, None, ttl, holder, timeout, fair))

    def elect(self, name: str, value: Data, *, ttl: Duration | None = None,
              holder: str | None = None, timeout: Duration | None = math.inf,
              fair: bool = False) -> Opening[Lock]:
        """As blixard.Client.elect()."""
        return Opening(lambda: self._lock(name, value, ttl, holder, timeout, fair))

    async def _lock(self, name: str, value: Data | None, ttl: Duration | None, holder: str | None,
                    timeout: Duration | None, fair: bool) -> Lock:
        """Tasks that wait for one lock without limit share one thread, in turn. A fair waiter needs
        its own place in the cluster's queue."""
        request = _opening.lock(self._handle, name, value, ttl, holder, timeout, fair)
        if fair or timeout != math.inf:
            return await self._acquire(Lock, request)
        queue = self._queues.setdefault((name, value is None), asyncio.Lock())
        async with queue:
            return await self._acquire(Lock, request)

    async def _acquire(self, kind: type[H], request: Request[Grant]) -> H:
        return kind(await self._open(request, lambda grant: grant.handle))

    async def _perform(self, request: Request[T]) -> T:
        if request.start is not None:
            return await self._run(request)
        async with self._threads:
            return await self._run(request)

    async def _run(self, request: Request[T]) -> T:
        pending = request.begin(self._handle)
        try:
            return await _result(pending.future)
        except asyncio.CancelledError:
            pending.cancel()
            raise

    async def _open(self, request: Request[T], handle_of: Callable[[T], Handle]) -> T:
        pending = request.begin(self._handle)
        try:
            return await _owned(_result(pending.future), handle_of)
        except asyncio.CancelledError:
            pending.cancel()
            raise

    def pointer(self) -> AbstractContextManager[int]:
        """Gives the blx_client to a with statement, for blixard.ffi. Do not await within it."""
        return self._handle.hold()

    async def close(self) -> None:
        """Ends pending calls with Closed, and closes the watches, leases and locks."""
        await _close(self._handle)

    async def __aenter__(self) -> "Client":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


def connect(address: str | None, *, root: str | None = None, credentials: File | None = None,
            other_credentials: File | None = None, zone: str | None = None,
            timeout: Duration | None = None, wait: bool = True) -> Opening[Client]:
    """As blixard.connect()."""
    async def begin() -> Client:
        opening = asyncio.get_running_loop().run_in_executor(
            None, _opening.client, address, root, credentials, zone, timeout, other_credentials,
            wait)
        return Client(await _owned(opening, lambda handle: handle))

    return Opening(begin)


class Node(BaseNode):
    """A member that runs in the current loop, from its creation until close(). The arguments are
    those of blixard.Node. The creation blocks while it makes or reads the data directory.

    The member stands still while a task blocks the loop. After an election timeout of that, the
    others choose another leader.

    Threads of the library write to the disk. With threads=False there is none: the loop itself
    waits for the disk, and the calls that need a thread raise Invalid.

    A driver may also be a coroutine function, whose task is canceled to stop the workload.
    """

    def __init__(self, data_dir: File, *, socket: File | None = None, listen: str | None = None,
                 zone: str | None = None, election_timeout: Duration | None = None,
                 threads: bool = True, services: bool | ServiceHost = False,
                 drivers: Mapping[str, AnyDriver] | None = None,
                 first_start: FirstStart | None = None, watermark: File | None = None) -> None:
        self._loop = asyncio.get_running_loop()
        super().__init__(data_dir, socket, listen, zone, election_timeout,
                         ffi.BLX_NODE_HOST_LOOP if threads else ffi.BLX_NODE_NO_THREADS,
                         services, drivers, first_start, watermark)
        self._start()
        self.client = Client(self._client, is_hosted=True, node=self._own_node)
        self._ended = asyncio.Event()
        self._closing: asyncio.Task[None] | None = None
        with self._handle.hold() as pointer:
            self._fd: int = lib.blx_node_fd(pointer)
        self._loop.add_reader(self._fd, self._process)
        self._timer = self._loop.call_soon(self._process)

    def _process(self) -> None:
        self._timer.cancel()
        with self._handle.hold() as pointer:
            has_ended = lib.blx_node_process(pointer) != 0
            timeout_ms = lib.blx_node_timeout_ms(pointer)
        if has_ended:
            self._loop.remove_reader(self._fd)
            self._ended.set()
        elif timeout_ms >= 0:
            self._timer = self._loop.call_later(timeout_ms / 1000, self._process)

    async def _stop(self, timeout: Duration | None) -> None:
        until = self._leave()
        while self._is_leaving(until):
            await asyncio.sleep(LEAVE_POLL_S)
        await self.client.close()
        with self._handle.hold() as pointer:
            checked(lib.blx_node_stop_begin, pointer, ms(timeout))
        await self._ended.wait()
        self._finish(timeout)

    async def close(self, timeout: Duration | None = None) -> None:
        """As blixard.Node.close(). The loop runs on."""
        if not self._handle.is_inherited:
            self._closing = self._closing or self._loop.create_task(self._stop(timeout))
            await asyncio.shield(self._closing)

    async def __aenter__(self) -> "Node":
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()
