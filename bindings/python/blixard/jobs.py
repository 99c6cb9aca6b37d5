# SPDX-License-Identifier: Apache-2.0
"""client.jobs. include/blixard/job.h has the rules."""
import ctypes
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from . import _record_json as records
from . import ffi
from ._convert import Duration, ms, seconds, text, unsigned
from ._group import Group, Mode, change, method, owned_text, wait_ms
from ._requests import WRITE, Request
from .errors import checked
from .ffi import lib
from .results import Consistency


@dataclass(frozen=True)
class JobRun:
    number: int
    state: str  #: such as "Running", "Succeeded", "Failed" or "Lost"
    node: str  #: empty: it has been on none
    token: int
    exit_status: int | None
    detail: str  #: why it has ended so, or what it waits for
    args: tuple[str, ...] = ()
    retried: int = 0  #: attempts before the current or last one


@dataclass(frozen=True)
class Job:
    name: str
    calendar: str
    suspended: bool
    runs: tuple[JobRun, ...]  #: oldest first
    #: the whole status with its times, as "blixard job status -o json"
    fields: Mapping[str, Any] = field(repr=False, hash=False)


def _job_of(status: records.Json) -> Job:
    runs = tuple(JobRun(run["number"], run["state"], run["node"], run["token"], run["exit_status"],
                        run["detail"], tuple(run["args"]), run["retried"]) for run in status["runs"])
    return Job(status["name"], status["calendar"], status["suspended"], runs, status)


def _status(client: int, name: bytes | None, timeout: Duration | None) -> Any:
    opts = ffi.blx_read_opts(consistency=Consistency.LINEARIZABLE.value, timeout_ms=ms(timeout))
    return json.loads(owned_text(lib.blx_job_status, client, name, opts))


class Jobs(Group[Mode]):
    """Commands and units that run to their end, once or by a calendar."""

    @method
    def define(self, /, name: str, command: Sequence[str] | None = None, *,
               calendar: str | None = None, run_timeout: Duration | None = None,
               overlap: Literal["skip", "queue", "replace"] = "skip",
               missed: Literal["run", "skip"] = "run", history: int | None = None,
               retries: int | None = None,
               suspended: bool | None = None, timeout: Duration | None = None,
               **service: Any) -> Request[None]:
        """Defines a job, or replaces its whole definition. Without a calendar it runs now.
        service has the fields of services.define()."""
        definition = records.definition(command=records.optional_words(command), **service)
        definition.update(calendar=calendar, overlap=overlap, missed=missed, history=history,
                          retries=retries, suspended=suspended,
                          timeout=None if run_timeout is None else round(seconds(run_timeout) * 1000))
        return change(lib.blx_job_define, text(name), text(json.dumps(definition)), ms(timeout),
                      None)

    @method
    def run(self, name: str, args: Sequence[str] = (), *,
            timeout: Duration | None = None) -> Request[int]:
        """Runs the job now, or after its active run. args replace the word "${BLIXARD_ARGS}" in
        its command. Returns the number to wait() for."""
        words = [text(word) for word in records.optional_words(args) or ()]
        arguments = text(name), (ctypes.c_char_p * (len(words) + 1))(*words), ms(timeout)

        def queue(client: int) -> int:
            number = ctypes.c_uint64()
            checked(lib.blx_job_run_args, client, *arguments, number)
            return number.value

        return Request(queue, refused=WRITE)

    @method
    def wait(self, name: str, run: int = 0, *, timeout: Duration | None = None) -> Request[None]:
        """Waits for the end of a run, by default of the latest one and without limit. Raises
        Failed unless it has succeeded."""
        arguments = text(name), unsigned(run), wait_ms(True, timeout)
        return Request(lambda client: checked(lib.blx_job_wait, client, *arguments), waits=True)

    @method
    def get(self, name: str, *, timeout: Duration | None = None) -> Request[Job]:
        """Raises NotFound if there is no such job."""
        return Request(lambda client: _job_of(_status(client, text(name), timeout)))

    @method
    def list(self, *, timeout: Duration | None = None) -> Request[dict[str, Job]]:
        """Returns all jobs by name."""
        return Request(lambda client: {status["name"]: _job_of(status)
                                       for status in _status(client, None, timeout)})

    @method
    def logs(self, name: str, run: int = 0, *, timeout: Duration | None = None) -> Request[str]:
        """Returns the journal of a run, by default of the latest one that had a node."""
        arguments = text(name), unsigned(run), 0, ms(timeout), -1

        def read(client: int) -> str:
            content = bytearray()

            def add(entry: int, length: int, *_: object) -> int:
                content.extend(ctypes.string_at(entry, length))
                return 0

            checked(lib.blx_job_logs_read, client, *arguments, ffi.blx_logs_cb(add), None)
            return content.decode(errors="replace")

        return Request(read)

    @method
    def stop(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Stops the active run and the queued ones. The calendar goes on."""
        return change(lib.blx_job_stop, text(name), ms(timeout))

    @method
    def suspend(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Drops all due times until resume()."""
        return change(lib.blx_job_suspend, text(name), ms(timeout))

    @method
    def resume(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Follows the calendar again, from now on."""
        return change(lib.blx_job_resume, text(name), ms(timeout))

    @method
    def remove(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Raises Conflict during a run."""
        return change(lib.blx_job_remove, text(name), ms(timeout))
