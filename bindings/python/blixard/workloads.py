# SPDX-License-Identifier: Apache-2.0
"""Workloads of the program's own, such as tenants, which the cluster places and fails over.

Give a Node its drivers by name. A driver is a function that runs one workload until it must stop,
or an instance of Driver. docs/embed/workloads.md says what the program owes, so that none runs twice.
"""
import abc
import asyncio
import ctypes
import inspect
import itertools
import math
import threading
import time
from collections.abc import Callable, Coroutine
from typing import Any

from . import ffi
from ._convert import Duration, seconds, string, text
from ._handle import marked
from ._log import logger
from .errors import Busy
from .ffi import lib
from .records import State

_log = logger.getChild("workloads")


class Workload:
    """One run of a workload at this member. Any thread may use it, also after its end."""

    def __init__(self, pointer: Any) -> None:
        run = pointer.contents
        self.name: str = string(run.name)
        self.args: tuple[str, ...] = tuple(
            map(string, itertools.takewhile(lambda arg: arg is not None, run.args)))
        self.token: int = run.token  #: the fencing token: greater than that of earlier owners
        self.stop_timeout: float = run.stop_timeout_ms / 1000  #: seconds
        self._pointer = pointer  # None once the library may free it
        self._turn = threading.Lock()
        self._stopping = threading.Event()

    def __repr__(self) -> str:
        return f"Workload({self.name!r}, args={self.args!r}, token={self.token})"

    @property
    def left(self) -> float:
        """The seconds that the lease still holds. Ask before each piece of work: at 0, stop."""
        with self._turn:
            return float(lib.blx_workload_lease_ms(self._pointer)) / 1000 if self._pointer else 0.0

    @property
    def stopping(self) -> bool:
        """Whether the run must end: the cluster wants that, or the lease has expired."""
        return self._stopping.is_set() or self.left == 0

    def wait_stop(self, timeout: Duration = math.inf) -> bool:
        """Blocks until the run must end. False: it may continue after the timeout."""
        limit = seconds(timeout)
        self._stopping.wait(None if limit == math.inf else limit)
        return self.stopping

    def _end_lease(self) -> None:
        with self._turn:
            self._pointer = None
        self._stopping.set()


class Driver(abc.ABC):
    """Starts and stops workloads. The methods run on the member's thread, one at a time. They must
    return within milliseconds, and must not make a blocking call of a client."""

    def can_accept(self, workload: Workload) -> None:  # noqa: B027 (it is optional)
        """Raises an exception to refuse a migration to this member. Busy means: ask again."""

    @abc.abstractmethod
    def start(self, workload: Workload) -> None:
        """Begins a run. After an exception, nothing of the workload may run."""

    @abc.abstractmethod
    def stop(self, workload: Workload) -> None:
        """Begins the end of a run. It is called once, unless the run ends by itself. If it raises
        an exception, only an observe() of your own can report the end."""

    def observe(self, workload: Workload) -> State:
        """Is polled, and returns STARTING, RUNNING, STOPPING or STOPPED. STOPPED, FAILED and an
        exception end the run, so nothing of it may be left. By default, start() and stop() are
        done when they return."""
        return State.RUNNING

    def lease_lost(self, workload: Workload) -> None:  # noqa: B027 (it is optional)
        """The run must end now, without tidying shared resources. stop() follows if it is due."""


class ThreadDriver(Driver):
    """Runs a function in a thread for each workload. The function returns when workload.stopping.
    An earlier return or an exception is a failure, after which the cluster starts it again."""

    def __init__(self, run: Callable[[Workload], object]) -> None:
        self._run = run
        self._threads: dict[Workload, threading.Thread] = {}
        self._failures: dict[Workload, Exception] = {}

    def _main(self, workload: Workload) -> None:
        try:
            self._run(workload)
        except Exception as failure:
            _log.exception("workload %s has failed", workload.name)
            self._failures[workload] = failure

    def start(self, workload: Workload) -> None:
        # A workload must end with the process.
        thread = threading.Thread(target=self._main, args=(workload,), daemon=True,
                                  name=f"workload {workload.name}")
        thread.start()
        self._threads[workload] = thread

    def stop(self, workload: Workload) -> None:
        """The function sees workload.stopping."""

    def observe(self, workload: Workload) -> State:
        if self._threads[workload].is_alive():
            return State.RUNNING
        del self._threads[workload]
        if workload in self._failures:
            raise self._failures.pop(workload)
        return State.STOPPED


class TaskDriver(Driver):
    """Runs a coroutine function in a task for each workload, and cancels the task to stop it. It is
    for blixard.aio.Node. A return or an exception is a failure, as for ThreadDriver."""

    def __init__(self, run: Callable[[Workload], Coroutine[Any, Any, object]]) -> None:
        self._run = run
        self._tasks: dict[Workload, asyncio.Task[object]] = {}

    def start(self, workload: Workload) -> None:
        self._tasks[workload] = asyncio.get_running_loop().create_task(
            self._run(workload), name=f"workload {workload.name}")

    def stop(self, workload: Workload) -> None:
        self._tasks[workload].cancel()

    def observe(self, workload: Workload) -> State:
        if not self._tasks[workload].done():
            return State.RUNNING
        task = self._tasks.pop(workload)
        failure = None if task.cancelled() else task.exception()
        if failure is not None:
            _log.error("workload %s has failed", workload.name, exc_info=failure)
            raise failure
        return State.STOPPED


AnyDriver = Driver | Callable[[Workload], Any]


def _refuse(why: Any, failure: BaseException) -> int:
    cause = f"{type(failure).__name__}: {failure}".replace("\0", " ").replace("\n", " ")
    why.contents.message = cause.encode("ascii", "replace")[:ffi.BLX_ERROR_MESSAGE_SIZE - 1]
    return int(ffi.BLX_EFAILED)


class Adapter:
    """The callbacks of one driver for C. It must live until its member is freed. No exception may
    leave a callback: ctypes would return an arbitrary number, which could report a false end."""

    def __init__(self, name: str, driver: AnyDriver, *, in_loop: bool) -> None:
        if not isinstance(driver, Driver):
            if not callable(driver) or isinstance(driver, type):
                raise TypeError(f"driver {name} must be a function or an instance of Driver")
            driver = (TaskDriver(driver) if inspect.iscoroutinefunction(driver)
                      else ThreadDriver(driver))
        if isinstance(driver, TaskDriver) and not in_loop:
            raise TypeError(f"driver {name} runs coroutines, which needs blixard.aio.Node")
        self.driver = driver
        self._has_observe = type(driver).observe is not Driver.observe
        self._runs: dict[int, Workload] = {}  # by their address in C
        self._told: set[Workload] = set()  # the driver's stop() was called
        self._stopped: set[Workload] = set()  # and has returned
        self._ended: set[Workload] = set()  # which C does not learn while the member leaves
        self._is_leaving = False
        types: dict[str, Any] = {field[0]: field[1] for field in ffi.blx_driver_opts._fields_}
        self.opts = ffi.blx_driver_opts(name=text(name), **{
            callback: types[callback](marked(getattr(self, f"_on_{callback}")))
            for callback in ("can_accept", "start", "stop", "observe", "lease_lost")})

    def _on_can_accept(self, pointer: Any, why: Any, _: object) -> int:
        workload = Workload(pointer)
        workload._end_lease()
        try:
            self.driver.can_accept(workload)
        except Busy:
            return int(ffi.BLX_EBUSY)
        except BaseException as refusal:
            return _refuse(why, refusal)
        return 0

    def _on_start(self, pointer: Any, why: Any, _: object) -> int:
        workload = Workload(pointer)
        try:
            if self._is_leaving:
                raise RuntimeError("the member stops")
            self.driver.start(workload)
        except BaseException as failure:
            workload._end_lease()
            _log.exception("workload %s has not started", workload.name)
            return _refuse(why, failure)
        self._runs[ctypes.addressof(pointer.contents)] = workload
        return 0

    def _tell(self, callback: Callable[[Workload], None], workload: Workload) -> bool:
        try:
            if workload not in self._ended:
                callback(workload)
        except BaseException:
            _log.exception("the driver has failed to stop workload %s", workload.name)
            return False
        return True

    def _stop(self, workload: Workload) -> None:
        workload._stopping.set()
        if workload not in self._told:
            self._told.add(workload)
            if self._tell(self.driver.stop, workload):
                self._stopped.add(workload)

    def _on_stop(self, pointer: Any, _: object) -> None:
        self._stop(self._runs[ctypes.addressof(pointer.contents)])

    def _on_lease_lost(self, pointer: Any, _: object) -> None:
        workload = self._runs[ctypes.addressof(pointer.contents)]
        workload._end_lease()
        self._tell(self.driver.lease_lost, workload)

    def _observe(self, workload: Workload, why: Any) -> int:
        if not self._has_observe and workload in self._stopped:
            return int(ffi.BLX_WORKLOAD_STOPPED)
        try:
            state = self.driver.observe(workload)
        except BaseException as failure:
            return _refuse(why, failure)
        return int(ffi.BLX_WORKLOAD_STARTING if state == State.STARTING else
                   ffi.BLX_WORKLOAD_STOPPED if state == State.STOPPED else
                   ffi.BLX_EFAILED if state == State.FAILED else ffi.BLX_WORKLOAD_RUNNING)

    def _on_observe(self, pointer: Any, why: Any, _: object) -> int:
        address = ctypes.addressof(pointer.contents)
        workload = self._runs[address]
        if self._is_leaving:
            self._stop(workload)
            if workload not in self._ended and self._observe(workload, why) <= 0:
                self._ended.add(workload)
            return int(ffi.BLX_WORKLOAD_RUNNING)  # an end would count as a failure
        state = self._observe(workload, why)
        if state <= ffi.BLX_WORKLOAD_STOPPED:
            workload._end_lease()
            self._told.discard(workload)
            self._stopped.discard(workload)
            del self._runs[address]
        return state

    def leave(self) -> float:
        """Stops all runs at their next poll, while they can still use the member's client. Returns
        the monotonic time until which they may take."""
        self._is_leaving = True
        return time.monotonic() + max(
            (workload.stop_timeout for workload in list(self._runs.values())), default=0.0)

    @property
    def has_left(self) -> bool:
        return all(workload in self._ended or workload.left == 0
                   for workload in list(self._runs.values()))

    def detach(self) -> None:
        """Call before the member is freed."""
        for workload in list(self._runs.values()):
            workload._end_lease()
