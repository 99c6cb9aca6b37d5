# SPDX-License-Identifier: Apache-2.0
"""A whole cluster in the memory of a test, with faults on demand.

It needs libblixard-sim, which has all of libblixard too. Importing this module makes the package
use that library from then on, so import it before anything is opened.
"""
import ctypes
import enum
from typing import Any

from . import _handle, _interpreter, _log, aio, ffi
from ._convert import Duration, ms, optional, unsigned
from ._handle import Handle, VirtualTime
from .client import Client
from .errors import Invalid, checked
from .ffi import lib
from .workloads import Adapter, AnyDriver, ThreadDriver

__all__ = ["ALL", "Cluster", "DiskFault"]

ALL = ffi.BLX_TESTCLUSTER_ALL  #: in place of the number of a member

if not hasattr(lib, "blx_testcluster_create"):
    if _handle.any_is_open():
        raise ImportError("import blixard.testing before a client or a member is opened")
    lib.switch_to("libblixard-sim.so.0")


class DiskFault(enum.Enum):
    HEALTHY = ffi.BLX_DISK_HEALTHY
    WRITE_ERROR = ffi.BLX_DISK_WRITE_ERROR  #: the next write fails, and stops the member
    READ_ERROR = ffi.BLX_DISK_READ_ERROR  #: the next read fails; a member reads when it starts
    FULL = ffi.BLX_DISK_FULL


class Cluster:
    """A cluster that has a leader at once. Its members are numbered from 1.

    In virtual time it runs only while this thread waits in one of its calls, and waiting takes no
    real time. The same seed and calls then give the same run. Only this thread may use the cluster,
    and until close() this thread may use nothing else of the package.
    """

    def __init__(self, members: int = 3, *, virtual_time: bool = False, seed: int = 0,
                 election_timeout: Duration | None = None) -> None:
        opts = ffi.blx_testcluster_opts(
            members=unsigned(members, 32), seed=unsigned(seed),
            flags=ffi.BLX_TESTCLUSTER_VIRTUAL_TIME if virtual_time else 0,
            election_timeout_ms=ms(election_timeout))
        pointer = ctypes.c_void_p()
        _handle.check_time(None)
        _interpreter.check_callbacks()
        _log.attach()
        checked(lib.blx_testcluster_create, opts, pointer)
        adapters: list[Adapter] = []
        self._adapters = adapters

        def free(cluster: int) -> None:
            lib.blx_testcluster_free(cluster)
            adapters.clear()  # the library has called them until now

        self._handle = Handle("test cluster", pointer.value, free,
                              virtual=VirtualTime(self.sleep) if virtual_time else None)

    def _call(self, function: Any, *numbers: int) -> None:
        with self._handle.hold() as pointer:
            checked(function, pointer, *(unsigned(number, 32) for number in numbers))

    def _open(self, member: int, root: str | None) -> Handle:
        client = ctypes.c_void_p()
        with self._handle.hold() as pointer:
            checked(lib.blx_testcluster_client, pointer, unsigned(member, 32),
                    ffi.blx_client_opts(root=optional(root)), client)
            return Handle("client", client.value, lib.blx_client_free, self._handle)

    def client(self, member: int = ALL, *, root: str | None = None) -> Client:
        """Connects to a member. With ALL, the client moves on when it loses its connection."""
        return Client(self._open(member, root))

    def aio_client(self, member: int = ALL, *, root: str | None = None) -> aio.Client:
        """The same for asyncio, in real time only."""
        if self._handle.virtual:
            raise Invalid(ffi.BLX_EINVAL, "asyncio waits in real time; omit virtual_time")
        return aio.Client(self._open(member, root))

    def add_driver(self, member: int, name: str, driver: AnyDriver) -> None:
        """Gives a member a driver, as Node does, also for its restarts. Its node has 8 CPUs and 16
        GiB. Threads do not follow virtual time, so there it must be a Driver of your own."""
        adapter = Adapter(name, driver, in_loop=False)
        if self._handle.virtual and isinstance(adapter.driver, ThreadDriver):
            raise Invalid(ffi.BLX_EINVAL, "threads run in real time; omit virtual_time")
        with self._handle.hold() as pointer:
            self._adapters.append(adapter)
            checked(lib.blx_testcluster_add_driver, pointer, unsigned(member, 32), adapter.opts)

    def leader(self, timeout: Duration | None = None) -> int:
        """Waits for a leader that a majority follows. Raises NoQuorum."""
        member = ctypes.c_uint32()
        with self._handle.hold() as pointer:
            checked(lib.blx_testcluster_leader, pointer, ms(timeout), member)
        return member.value

    @property
    def now(self) -> float:
        """The seconds since the creation, by the cluster's clock."""
        now_ms = ctypes.c_uint64()
        with self._handle.hold() as pointer:
            checked(lib.blx_testcluster_now_ms, pointer, now_ms)
        return now_ms.value / 1000

    def sleep(self, seconds: Duration) -> None:
        """Waits by the cluster's clock."""
        self._call(lib.blx_testcluster_sleep, ms(seconds))

    def cut(self, member: int, other: int = ALL) -> None:
        """Cuts the links between members. Clients still reach them."""
        self._call(lib.blx_testcluster_cut, member, other)

    def heal(self) -> None:
        """Restores all links."""
        self._call(lib.blx_testcluster_heal)

    def pause(self, member: int, seconds: Duration) -> None:
        """Freezes a member, like SIGSTOP. Returns at once."""
        self._call(lib.blx_testcluster_pause, member, ms(seconds))

    def stop(self, member: int) -> None:
        """Stops a member gracefully, like SIGTERM, and waits for its end."""
        self._call(lib.blx_testcluster_stop, member)

    def kill(self, member: int) -> None:
        """Ends a member, like SIGKILL."""
        self._call(lib.blx_testcluster_kill, member)

    def power_off(self, member: int) -> None:
        """Its connections fall silent, and its disk loses what was not synced."""
        self._call(lib.blx_testcluster_power_off, member)

    def restart(self, member: int) -> None:
        """Starts a member from its disk. Kills it first if it runs."""
        self._call(lib.blx_testcluster_restart, member)

    def disk_fault(self, member: int, fault: DiskFault) -> None:
        self._call(lib.blx_testcluster_disk_fault, member, fault.value)

    def disk_stall(self, member: int, seconds: Duration) -> None:
        """Keeps a disk from finishing writes. Returns at once."""
        self._call(lib.blx_testcluster_disk_stall, member, ms(seconds))

    def close(self) -> None:
        """Also closes its clients."""
        _handle.check_may_stop("test cluster")
        self._handle.close()

    def __enter__(self) -> "Cluster":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
