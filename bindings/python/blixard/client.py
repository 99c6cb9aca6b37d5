# SPDX-License-Identifier: Apache-2.0
"""The blocking client. Any number of threads may use one."""
import concurrent.futures
import contextlib
import math
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from typing import Concatenate, ParamSpec, TypeVar

from . import _listed, _opening, _requests, _trigger, discovery, ffi
from ._convert import Data, Duration, File, ms, seconds
from ._events import Events
from ._group import Blocks
from ._handle import Handle
from ._requests import Request
from .deployments import Deployments
from .errors import Closed, Error, Timeout
from .held import Grant, Held, HeldLease, HeldLock
from .jobs import Jobs
from .members import Members
from .placement import Placement
from .results import Event
from .secrets import Secrets
from .services import Migrations, Nodes, Services
from .views import Views
from .vms import Vms

P = ParamSpec("P")
T = TypeVar("T")
H = TypeVar("H", bound="_Releasing")

# A watch returns to Python this often, so that it notices a signal or a close().
_SLICE_MS = 100


def _await(event: concurrent.futures.Future[T], limit: float, what: str) -> T:
    if not concurrent.futures.wait([event], None if limit == math.inf else limit).done:
        raise Timeout(ffi.BLX_ETIMEOUT, f"{what}: no event within {limit} s")
    return event.result()


class Watch(Events[Event]):
    """The changes that match a pattern, each once and in order. Iterating waits for them without
    limit, and ends when the watch or its client is closed."""

    def __init__(self, stream: _opening.Stream) -> None:
        self._stream = stream

    def next(self, timeout: Duration = math.inf) -> Event:
        """Waits for an event. After Timeout the watch continues. Compacted ends it."""
        timeout = seconds(timeout)
        left_ms = ms(timeout)
        while left_ms > 0:
            event = self._stream.take(min(left_ms, _SLICE_MS))
            if event is not None:
                return event
            left_ms -= 0 if timeout == math.inf else _SLICE_MS
        raise Timeout(ffi.BLX_ETIMEOUT, f"watch: no event within {timeout} s")

    @property
    def position(self) -> str:
        """The start of another watch that reports exactly the later events."""
        return self._stream.position()

    def close(self) -> None:
        self._stream.handle.close()


class Trigger(Events[Event]):
    """The consumer of a trigger. Asking for the next event acknowledges the previous one, and so
    does leaving the with statement without an exception. After an exception or a crash, the next
    consumer gets that event again."""

    def __init__(self, consumer: _trigger.Consumer) -> None:
        self._consumer = consumer

    def next(self, timeout: Duration = math.inf) -> Event:
        """Waits for an event. After Timeout the consumer continues. Closed is its end."""
        return self._consumer.take(_await(self._consumer.offer(), seconds(timeout), "trigger"))

    def close(self, *, acknowledge: bool = False) -> None:
        """Lets the next consumer take over. acknowledge: the last event is handled."""
        self._consumer.close(acknowledge)
        with contextlib.suppress(Closed if acknowledge else Error):
            self._consumer.ended.result()

    def __exit__(self, kind: object, *_: object) -> None:
        self.close(acknowledge=kind is None)


class EndpointWatch(Events[discovery.Endpoints]):
    """The whole list of endpoints, at once and after each change. A reader that is slow gets only
    the latest list."""

    def __init__(self, follower: discovery.Follower) -> None:
        self._follower = follower

    def next(self, timeout: Duration = math.inf) -> discovery.Endpoints:
        """Waits for a list. After Timeout the watch continues. Closed is its end."""
        limit = seconds(timeout)
        while not isinstance(taken := self._follower.take(), tuple):
            _await(taken, limit, "watch endpoints")
        return taken

    def close(self) -> None:
        self._follower.close()
        concurrent.futures.wait([self._follower.ended])


class Server(AbstractContextManager["Server"]):
    """Answers DNS or HTTP on threads of the library, until it or its client is closed."""

    def __init__(self, handle: Handle) -> None:
        self._handle = handle

    def close(self) -> None:
        self._handle.close()

    def __exit__(self, *_: object) -> None:
        self.close()


class _Releasing(Held):
    def wait_lost(self, timeout: Duration = math.inf) -> bool:
        """Waits until it is lost or released. False: it is still held after the timeout."""
        handle, ended = self._grant.handle, self._grant.ended
        timeout = seconds(timeout)
        if handle.is_inherited:
            return True
        if handle.virtual is None:
            concurrent.futures.wait([ended], None if timeout == math.inf else timeout)
        while handle.virtual and timeout > 0 and not ended.done():
            handle.virtual.sleep(min(timeout, _SLICE_MS / 1000))
            timeout -= _SLICE_MS / 1000
        return ended.done()

    def release(self) -> None:
        """Revokes the lease. If the cluster is unreachable, it expires instead."""
        self._grant.handle.close()

    def __enter__(self: H) -> H:
        return self

    def __exit__(self, *_: object) -> None:
        self.release()


class Lease(HeldLease, _Releasing):
    """A lease that is renewed until release()."""


class Lock(HeldLock, _Releasing):
    """A lock or an election that was won. Its holder may be paused for longer than its lease, so
    guard each write with Txn.if_held(), and give fence to other systems."""


def _blocking(make: Callable[P, Request[T]]) -> Callable[Concatenate["Client", P], T]:
    def method(self: "Client", /, *args: P.args, **kwargs: P.kwargs) -> T:
        return self._perform(make(*args, **kwargs))

    _requests.as_method(method, make)
    return method


class Client:
    """A connection to a cluster, by connect() or from a Node. A duration is a number of seconds, a
    timedelta or a text such as "1h30m". A timeout of None is 5 s."""

    def __init__(self, handle: Handle, node: _listed.OwnNode | None = None) -> None:
        self._handle, self._node = handle, node
        self.services: Services[Blocks] = Services(self._perform)
        self.deployments: Deployments[Blocks] = Deployments(self._perform)
        self.secrets: Secrets[Blocks] = Secrets(self._perform)
        self.migrations: Migrations[Blocks] = Migrations(self._perform)
        self.jobs: Jobs[Blocks] = Jobs(self._perform)
        self.nodes: Nodes[Blocks] = Nodes(self._perform)
        self.vms: Vms[Blocks] = Vms(self._perform)
        self.placement: Placement[Blocks] = Placement(self._perform)
        self.members: Members[Blocks] = Members(self._perform)
        self.views: Views[Blocks] = Views(self._perform)

    get = _blocking(_requests.get)
    get_many = _blocking(_requests.get_many)
    children = _blocking(_requests.children)
    sql = _blocking(_requests.sql)
    put = _blocking(_requests.put)
    put_if_absent = _blocking(_requests.put_if_absent)
    cas = _blocking(_requests.cas)
    cas_revision = _blocking(_requests.cas_revision)
    delete = _blocking(_requests.delete)
    commit = _blocking(_requests.commit)
    lease_grant = _blocking(_requests.lease_grant)
    lease_renew = _blocking(_requests.lease_renew)
    lease_revoke = _blocking(_requests.lease_revoke)
    elected = _blocking(_requests.elected)
    status = _blocking(_requests.status)
    health = _blocking(_requests.health)
    call = _blocking(_requests.call)
    endpoints = _blocking(discovery.endpoints)
    render_endpoints = _blocking(discovery.render_endpoints)
    remove_trigger = _blocking(_trigger.remove_trigger)

    def wait_ready(self, *, timeout: Duration | None = None) -> None:
        """Waits until the member has a leader, and has caught up with it. The client of a Node with
        services or drivers also waits until the cluster can place work there."""
        until = _listed.deadline(timeout)
        _requests.wait_ready(timeout=timeout).wait(self._handle)
        while self._node and not self._node.is_in(self.get_many([self._node.path]), until):
            time.sleep(_listed.POLL_S)

    def watch(self, pattern: str, *, start: int | str | None = None, previous: bool = False,
              existing: bool = False, progress: Duration | None = None,
              timeout: Duration | None = None) -> Watch:
        """Watches a path or a pattern, such as "/app/**". start is the first revision to report, or
        the position of an earlier watch; None: from now on. With previous, events have the previous
        value. With progress, an event of that kind follows after that time without a change.

        With existing, it begins with a PUT for each present value, and then reports SYNCED."""
        return Watch(_opening.watch(self._handle, pattern, start, previous, progress,
                                    timeout, existing).wait(self._handle))

    def trigger(self, name: str, pattern: str, *, existing: bool = False, previous: bool = False,
                ttl: Duration | None = None, holder: str | None = None,
                wait: Duration | None = None, idle: Duration | None = None) -> Trigger:
        """Consumes each change of a pattern at least once, also across restarts. Returns at once.

        One consumer of a name runs at a time; the others wait, for at most wait if it is given. The
        first one creates the trigger, which begins with the next change after that, or with
        existing with the present values. The events end after idle without a change."""
        return Trigger(_trigger.Consumer(
            self._handle, name, pattern, existing=existing, previous=previous, ttl=ttl,
            holder=holder, wait=wait, idle=idle))

    def watch_endpoints(self, name: str | None = None, *, port: str | None = None) -> EndpointWatch:
        """Follows endpoints(), also without a quorum. An unknown name has none. Returns at once."""
        return EndpointWatch(discovery.Follower(self._handle, name, port))

    def serve_dns(self, address: str) -> Server:
        """Serves the zone service.blixard at "IP:PORT", by UDP and TCP, also without a quorum. It
        answers anybody, with the rights of this client."""
        return Server(discovery.start_dns(self._handle, address))

    def serve_http(self, address: str, *, tokens: File | None = None, key: File | None = None) -> Server:
        """Serves Prometheus' service discovery, the metrics, the probes and the web page.
        include/blixard/http.h describes the address and the two files."""
        return Server(discovery.start_http(self._handle, address, tokens, key))

    def lease(self, ttl: Duration | None = None, *, holder: str | None = None,
              timeout: Duration | None = None) -> Lease:
        """Grants a lease for ttl seconds, 10 by default, and renews it in the background."""
        return Lease(self._acquire(_opening.lease(self._handle, ttl, holder, timeout)))

    def lock(self, name: str, *, ttl: Duration | None = None, holder: str | None = None,
             timeout: Duration | None = math.inf, fair: bool = False) -> Lock:
        """Waits for a lock. Raises Timeout if another holder keeps it. Fair waiters get it in the
        order of their arrival."""
        return Lock(self._acquire(
            _opening.lock(self._handle, name, None, ttl, holder, timeout, fair)))

    def elect(self, name: str, value: Data, *, ttl: Duration | None = None,
              holder: str | None = None, timeout: Duration | None = math.inf,
              fair: bool = False) -> Lock:
        """Waits to win an election. elected() then returns value to everyone."""
        return Lock(self._acquire(
            _opening.lock(self._handle, name, value, ttl, holder, timeout, fair)))

    def _perform(self, request: Request[T]) -> T:
        return self._wait(request, lambda _: None) if request.waits else request.wait(self._handle)

    def _acquire(self, request: Request[Grant]) -> Grant:
        return self._wait(request, lambda grant: grant.handle.close())

    def _wait(self, request: Request[T], discard: Callable[[T], None]) -> T:
        """Waits in Python, where a signal or a close() can end the wait."""
        if self._handle.virtual:  # its time passes only in the library
            return request.wait(self._handle)
        pending = request.begin(self._handle)
        try:
            return pending.future.result()
        except BaseException:
            pending.cancel()
            if pending.future.exception() is None:
                discard(pending.future.result())
            raise

    def pointer(self) -> AbstractContextManager[int]:
        """Gives the blx_client to a with statement, for the functions of blixard.ffi."""
        return self._handle.hold()

    def close(self) -> None:
        """Waits for the calls of other threads, and closes the watches, leases and locks."""
        self._handle.close()

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def connect(address: str | None, *, root: str | None = None, credentials: File | None = None,
            other_credentials: File | None = None, zone: str | None = None,
            timeout: Duration | None = None, wait: bool = True) -> Client:
    """Connects to a member: "unix:PATH", or "tls://HOST:PORT" with credentials. Several addresses
    have commas between them; None: those in the credentials. With a root, the client sees only what
    is below that path. With other_credentials, those for a paired cluster, and no address, the
    client uses the primary of the two. With wait=False it returns at once, also if no member
    listens; each call then waits for one until its own timeout."""
    return Client(
        _opening.client(address, root, credentials, zone, timeout, other_credentials, wait))
