# SPDX-License-Identifier: Apache-2.0
"""client.services, client.migrations and client.nodes. include/blixard/service.h has the rules."""
import ctypes
import json
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Literal

from . import _record_json as records
from . import _programs, ffi
from ._convert import (Cpu, Data, Duration, File, Memory, ms, optional, string, text, texts,
                       unsigned, words)
from ._group import Group, Mode, change, method, owned_text, wait_ms
from ._listed import deadline as deadline_of
from ._programs import ExecResult
from ._record_json import Constraints
from ._requests import WRITE, Request
from .errors import Conflict, NoPlace, checked
from .ffi import lib
from .records import Change, Check, FileOptions, Host, Migration, Service, WithoutQuorum

# In the classes below, "list" is a method.
Moves = list[dict[str, str]]

DATA_STATES = {"outdated": ffi.BLX_DATA_OUTDATED, "current": ffi.BLX_DATA_CURRENT,
               "accepted": ffi.BLX_DATA_ACCEPTED}


@dataclass(frozen=True)
class CanRun:
    """It is true if the node could run the service."""

    fits: bool
    remarks: tuple[str, ...]  #: the reasons against the node; for a VM also what it cannot do there

    def __bool__(self) -> bool:
        return self.fits


def service_opts(wait: bool, timeout: Duration | None, **more: object) -> Any:
    return ffi.blx_service_opts(wait=wait, timeout_ms=wait_ms(wait, timeout), **more)


def migrate(function: Any, *arguments: object, wait: bool,
            timeout: Duration | None) -> Request[str]:
    def run(client: int) -> str:
        migration = ctypes.create_string_buffer(ffi.BLX_ID_SIZE)
        checked(function, client, *arguments, service_opts(wait, timeout), migration)
        return string(migration.value)

    return Request(run, refused=WRITE, waits=wait)


def logs(function: Any, name: str, lines: int, since: Duration | None, node: str | None,
         timeout: Duration | None) -> Request[str]:
    opts = ffi.blx_logs_opts(node=optional(node), lines=unsigned(lines, 32), age_ms=ms(since),
                             timeout_ms=ms(timeout))

    def run(client: int) -> str:
        channel, length = ctypes.c_void_p(), ctypes.c_size_t(1)
        buffer, content = ctypes.create_string_buffer(65536), bytearray()
        checked(function, client, text(name), opts, channel)
        try:
            while length.value:
                checked(lib.blx_channel_read, channel, buffer, len(buffer), ms(timeout), length)
                content += ctypes.string_at(buffer, length.value)
        finally:
            lib.blx_channel_free(channel)
        return content.decode(errors="replace")

    return Request(run)


class Services(Group[Mode]):
    """Systemd units and workloads that the cluster keeps running.

    start(), stop(), restart() and migrate() write the wanted state. With wait, they also wait for
    it, by default without limit, and raise Failed, NoPlace or MigrationFailed. The cluster
    continues after a Timeout or a cancellation.
    """

    @method
    def define(self, name: str, command: Sequence[str] | None = None, *, unit: str | None = None,
               manager: str | None = None, shared: bool = False, cpu: Cpu = 0, memory: Memory = 0,
               priority: int = 0, group: str | None = None, constraints: Constraints = (),
               stop_timeout: Duration | None = None, failures_max: int = 0,
               env: Mapping[str, str] | None = None,
               secrets: Mapping[str, str] | None = None,
               files: Mapping[str, str] | None = None,
               enforce: Sequence[str] | None = None,
               without_quorum: WithoutQuorum | None = None,
               ports: Mapping[str, int | str] | None = None, check: Check | None = None,
               after: Sequence[str] | None = None, address: str | None = None,
               colocation: str | None = None, data: Mapping[str, object] | None = None,
               parts: Sequence[str] | None = None, user: str | None = None,
               program: Mapping[str, str] | None = None,
               file_options: Mapping[str, FileOptions] | None = None,
               reload: bool | None = None, reload_signal: str | None = None,
               reload_test: Sequence[str] | None = None,
               state_directory: str | None = None, secret_env: Sequence[str] | None = None,
               groups: Sequence[str] | None = None, privileged_ports: bool | None = None,
               timeout: Duration | None = None) -> Request[dict[str, Change]]:
        """Defines a service, or replaces its whole definition, and returns the changed fields.
        Without a command, the unit is installed on the hosts. A new service is stopped.
        data is as in a file for apply, such as {"path": "/srv/db", "shared": True}. program has
        the "url" and the "sha256" of the files that the hosts download, or is the result of
        upload(). file_options has names of secrets and files."""
        fields = records.definition(
            command=records.optional_words(command), unit=unit, manager=manager, shared=shared,
            cpu=cpu, memory=memory, priority=priority, group=group, constraints=constraints,
            stop_timeout=stop_timeout, failures_max=failures_max,
            ports=ports, check=check, after=after, address=address, colocation=colocation,
            data=data, parts=records.optional_words(parts), without_quorum=without_quorum,
            user=user, program=program, env=env, secrets=secrets, files=files, enforce=enforce,
            file_options=file_options, reload=reload, reload_signal=reload_signal,
            state_directory=state_directory, secret_env=secret_env, groups=groups,
            privileged_ports=privileged_ports, reload_test=reload_test)
        return records.replace(lib.blx_service_replace, ffi.BLX_RECORD_SERVICE, name, fields,
                               timeout)

    @method
    def define_workload(self, name: str, driver: str, args: Sequence[str] = (), *, cpu: Cpu = 0,
                        memory: Memory = 0, priority: int = 0, group: str | None = None,
                        constraints: Constraints = (), stop_timeout: Duration | None = None,
                        failures_max: int = 0, without_quorum: WithoutQuorum | None = None,
                        ports: Mapping[str, int | str] | None = None, check: Check | None = None,
                        after: Sequence[str] | None = None, colocation: str | None = None,
                        timeout: Duration | None = None) -> Request[None]:
        """Defines a workload for the driver of that name, or replaces its definition. All other
        methods treat it as a service."""
        arguments = text(name), text(driver), texts([*words(args), None])
        fields = records.definition(
            cpu=cpu, memory=memory, priority=priority, group=group, constraints=constraints,
            stop_timeout=stop_timeout, failures_max=failures_max, without_quorum=without_quorum,
            ports=ports, check=check, after=after, colocation=colocation)

        def run(client: int) -> None:
            with records.record(ffi.BLX_RECORD_SERVICE, fields) as made:
                checked(lib.blx_workload_define, client, *arguments, made, ms(timeout))

        return Request(run, refused=WRITE)

    @method
    def update(self, name: str, *, command: Sequence[str] | None = None, unit: str | None = None,
               manager: str | None = None, shared: bool | None = None, cpu: Cpu | None = None,
               memory: Memory | None = None, priority: int | None = None, group: str | None = None,
               constraints: Constraints | None = None, add_constraints: Constraints | None = None,
               remove_constraints: Constraints | None = None, stop_timeout: Duration | None = None,
               failures_max: int | None = None,
               env: Mapping[str, str | None] | None = None,
               secrets: Mapping[str, str | None] | None = None,
               files: Mapping[str, str | None] | None = None,
               enforce: Sequence[str] | None = None,
               without_quorum: WithoutQuorum | None = None,
               ports: Mapping[str, int | str] | None = None, check: Check | None = None,
               after: Sequence[str] | None = None, address: str | None = None,
               colocation: str | None = None, data: Mapping[str, object] | None = None,
               parts: Sequence[str] | None = None, user: str | None = None,
               program: Mapping[str, str] | None = None,
               file_options: Mapping[str, FileOptions | None] | None = None,
               reload: bool | None = None, reload_signal: str | None = None,
               reload_test: Sequence[str] | None = None,
               state_directory: str | None = None, secret_env: Sequence[str] | None = None,
               groups: Sequence[str] | None = None, privileged_ports: bool | None = None,
               timeout: Duration | None = None) -> Request[dict[str, Change]]:
        """Changes the given fields in one write, and keeps all others. Returns the changes.
        env, secrets, files and file_options keep the entries that they do not name; None removes
        an entry."""
        arguments = text(name), text(json.dumps(records.definition(
            command=records.optional_words(command), unit=unit, manager=manager, shared=shared,
            cpu=cpu, memory=memory, priority=priority, group=group, constraints=constraints,
            add_constraints=records.constraints_json(add_constraints),
            remove_constraints=records.constraints_json(remove_constraints),
            stop_timeout=stop_timeout, failures_max=failures_max,
            ports=ports, check=check, after=after, address=address, colocation=colocation,
            data=data, parts=records.optional_words(parts), without_quorum=without_quorum,
            user=user, program=program, env=env, secrets=secrets, files=files, enforce=enforce,
            file_options=file_options, reload=reload, reload_signal=reload_signal,
            state_directory=state_directory, secret_env=secret_env, groups=groups,
            privileged_ports=privileged_ports, reload_test=reload_test))), ms(timeout)
        return Request(
            lambda client: records.changes_of(owned_text(lib.blx_service_set, client, *arguments)),
            refused=WRITE)

    @method
    def adopt(self, name: str, node: str, *, unit: str | None = None, manager: str | None = None,
              timeout: Duration | None = None) -> Request[None]:
        """Takes control of a unit that already runs on the node, without a restart."""
        def run(client: int) -> None:
            with records.record(ffi.BLX_RECORD_SERVICE,
                                records.definition(unit=unit, manager=manager)) as made:
                checked(lib.blx_service_adopt, client, text(name), made, text(node), ms(timeout))

        return Request(run, refused=WRITE)

    @method
    def get(self, name: str, *, timeout: Duration | None = None) -> Request[Service]:
        """Raises NotFound if there is no such service."""
        return records.read(ffi.BLX_RECORD_SERVICE, records.service_of, name, timeout)

    @method
    def list(self, *, timeout: Duration | None = None) -> Request[dict[str, Service]]:
        """Returns all services by name."""
        return records.read_all(ffi.BLX_RECORD_SERVICE, records.service_of, "/:services", timeout)

    @method
    def start(self, name: str, *, node: str | None = None, force: bool = False, wait: bool = False,
              timeout: Duration | None = None) -> Request[None]:
        """Starts it on any node, or on the given one. With force, a first start does not wait
        until all nodes have gated the unit."""
        opts = service_opts(wait, timeout, node=optional(node), force=force)
        return change(lib.blx_service_start, text(name), opts, waits=wait)

    @method
    def stop(self, name: str, *, wait: bool = False,
             timeout: Duration | None = None) -> Request[None]:
        return change(lib.blx_service_stop, text(name), service_opts(wait, timeout), waits=wait)

    @method
    def restart(self, name: str, *, wait: bool = False,
                timeout: Duration | None = None) -> Request[None]:
        """Restarts it on the same node, with its present definition."""
        return change(lib.blx_service_restart, text(name), service_opts(wait, timeout), waits=wait)

    @method
    def migrate(self, name: str, to: str, *, wait: bool = False,
                timeout: Duration | None = None) -> Request[str]:
        """Moves it to another node, and returns the id of the migration. After any failure, the
        service returns to its source."""
        return migrate(lib.blx_service_migrate, text(name), text(to), wait=wait, timeout=timeout)

    @method
    def reassign(self, name: str, old_node: str, *, wait: bool = False,
                 timeout: Duration | None = None) -> Request[None]:
        """Moves it away from a failed node, without contacting that node."""
        return change(lib.blx_service_reassign, text(name), text(old_node),
                      service_opts(wait, timeout), waits=wait)

    @method
    def set_maintenance(self, name: str, is_on: bool, *,
                        timeout: Duration | None = None) -> Request[None]:
        """Suspends or resumes the management of a service or VM. Nothing is stopped."""
        return change(lib.blx_service_set_maintenance, text(name), int(is_on), ms(timeout))

    @method
    def confirm_stopped(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Confirms that no host runs a service or VM that stays. Otherwise it runs twice."""
        return change(lib.blx_service_confirm_stopped, text(name), ms(timeout))

    @method
    def set_data_state(self, name: str, node: str,
                       state: Literal["outdated", "current", "accepted"], *,
                       if_owner: str | None = None, if_epoch: int | None = None,
                       if_revision: int | None = None,
                       timeout: Duration | None = None) -> Request[None]:
        """Records the state of a node's copy of its data. Raises Conflict if a condition does not
        hold. For "current", read the service's revision before you inspect the replication."""
        if state not in DATA_STATES:
            raise ValueError(f"state must be one of {', '.join(DATA_STATES)}, not {state!r}")
        if 0 in (if_epoch, if_revision):  # the library would take it for no condition
            raise ValueError("if_epoch and if_revision must be positive, or None")
        return change(lib.blx_service_set_data_state, text(name), text(node), DATA_STATES[state],
                      optional(if_owner), unsigned(if_epoch or 0), unsigned(if_revision or 0),
                      ms(timeout))

    @method
    def can_run(self, name: str, node: str, *, timeout: Duration | None = None) -> Request[CanRun]:
        """Asks whether the node could run the service or VM."""
        def run(client: int) -> CanRun:
            remarks, fits = ctypes.c_void_p(), True
            try:
                checked(lib.blx_service_can_run, client, text(name), text(node), ms(timeout),
                        remarks)
            except NoPlace:
                fits = False
            lines = string(ctypes.string_at(remarks)).splitlines() if remarks else []
            lib.blx_free(remarks)
            return CanRun(fits, tuple(lines))

        return Request(run)

    @method
    def logs(self, name: str, *, lines: int = 100, since: Duration | None = None,
             node: str | None = None, timeout: Duration | None = None) -> Request[str]:
        """Returns the latest lines of the unit's journal, or all that are younger than since."""
        return logs(lib.blx_service_logs_open, name, lines, since, node, timeout)

    @method
    def upload(self, name: str, path: File, *, node: str | None = None,
               timeout: Duration | None = None) -> Request[dict[str, str]]:
        """Sends an archive, a directory or a file to a node, by default that of the member. Returns
        the program for the definition of the service, deployment or job of this name, which must
        follow within an hour. timeout is for each step, by default a minute."""
        return _programs.upload(name, path, node, timeout)

    @method
    def exec(self, name: str, command: Sequence[str], *, input: Data = b"",
             timeout: Duration | None = None) -> Request[ExecResult]:
        """Runs a command inside a running service, or a ready copy of a deployment, and waits for
        its end. timeout is only for its start; a cancellation kills it. Raises Denied if the host
        has no line "exec" for it."""
        return _programs.execute(name, command, input, timeout)

    @method
    def remove(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Raises Conflict unless the service has stopped."""
        return change(lib.blx_service_remove, text(name), ms(timeout))

    @method
    def release(self, unit: str, *, manager: str | None = None, node: str | None = None,
                timeout: Duration | None = None) -> Request[None]:
        """Gives the unit of a removed service back to the hosts, so that it starts by hand."""
        return change(lib.blx_service_release, text(unit), optional(manager), optional(node),
                      ms(timeout))


class Migrations(Group[Mode]):
    """The migrations of services and VMs, by the id that migrate() returns."""

    @method
    def list(self, *, timeout: Duration | None = None) -> Request[dict[str, Migration]]:
        """Returns those in progress."""
        return records.read_all(ffi.BLX_RECORD_MIGRATION, records.migration_of, "/:migrations",
                                timeout)

    @method
    def wait(self, migration: str, *, timeout: Duration | None = None) -> Request[None]:
        """Waits for the end, by default without limit. Raises MigrationFailed."""
        opts = service_opts(True, timeout)
        return Request(
            lambda client: checked(lib.blx_migration_wait, client, text(migration), opts),
            waits=True)

    @method
    def abort(self, migration: str, *, timeout: Duration | None = None) -> Request[None]:
        """Requests the rollback. Raises NotFound if the migration has ended."""
        return change(lib.blx_migration_abort, text(migration), ms(timeout))


def _moves(call: Any, name: str, dry_run: bool,
           timeout: Duration | None) -> Request[Moves]:
    arguments = text(name), int(dry_run), service_opts(True, timeout)
    return Request(lambda client: list(json.loads(owned_text(call, client, *arguments))),
                   refused=WRITE, waits=True)


class Nodes(Group[Mode]):
    """The hosts whose members run services or workloads."""

    @method
    def get(self, name: str, *, timeout: Duration | None = None) -> Request[Host]:
        return records.read(ffi.BLX_RECORD_HOST, records.host_of, name, timeout)

    @method
    def list(self, *, timeout: Duration | None = None) -> Request[dict[str, Host]]:
        """Returns all nodes by name."""
        return records.read_all(ffi.BLX_RECORD_HOST, records.host_of, "/:nodes", timeout)

    @method
    def update(self, name: str, *, labels: Mapping[str, str | None] | None = None,
               taints: Sequence[str] | None = None,
               timeout: Duration | None = None) -> Request[None]:
        """Sets the given labels, removes those that are None, and keeps all others. taints
        replaces all taints."""
        fields = records.definition(taints=records.optional_words(taints))
        opts = ffi.blx_write_opts(timeout_ms=ms(timeout))

        def attempt(client: int) -> None:
            with records.stored(client, ffi.BLX_RECORD_HOST, name, timeout) as host:
                merged = {**records.json_of(host)["labels"], **(labels or {})}
                kept = {key: value for key, value in merged.items() if value is not None}
                checked(lib.blx_record_set_json, host, None,
                        text(json.dumps({**fields, "labels": kept})))
                checked(lib.blx_record_cas, client, text(name), None, host, opts)

        def run(client: int) -> None:
            until = deadline_of(timeout)
            while True:
                try:
                    return attempt(client)
                except Conflict:  # the member writes this record too
                    if time.monotonic() >= until:
                        raise

        return Request(run, refused=WRITE)

    @method
    def drain(self, name: str, *, deadline: Duration | None = None, wait: bool = False,
              timeout: Duration | None = None) -> Request[None]:
        """Migrates all services away, and stops those that remain after the deadline. With wait,
        it returns when the node is empty, by default without limit."""
        def run(client: int) -> None:
            checked(lib.blx_host_drain, client, text(name), ms(deadline), ms(timeout))
            if wait:
                checked(lib.blx_host_drain_wait, client, text(name), wait_ms(wait, timeout))

        return Request(run, refused=WRITE, waits=wait)

    @method
    def undrain(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Ends a drain, and reverts failover()."""
        return change(lib.blx_host_undrain, text(name), ms(timeout))

    @method
    def set_maintenance(self, name: str, is_on: bool, *,
                        timeout: Duration | None = None) -> Request[None]:
        """Suspends or resumes the management of the node's services. Nothing is stopped."""
        return change(lib.blx_host_set_maintenance, text(name), int(is_on), ms(timeout))

    @method
    def confirm_off(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Confirms that a silent host is off, so that its services that stay fail over."""
        return change(lib.blx_host_confirm_off, text(name), ms(timeout))

    @method
    def restore(self, name: str, *, dry_run: bool = False,
                timeout: Duration | None = None) -> Request[Moves]:
        """Ends a drain, and migrates back what had to leave the node. Returns the moves, each with
        its service, from, to, state and detail."""
        return _moves(lib.blx_host_restore, name, dry_run, timeout)

    @method
    def fill(self, name: str, *, dry_run: bool = False,
             timeout: Duration | None = None) -> Request[Moves]:
        """Gives the node its share of the running services. Returns the moves, like restore()."""
        return _moves(lib.blx_host_fill, name, dry_run, timeout)

    @method
    def failover(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Declares the node dead. Its services move once it cannot be running them."""
        return change(lib.blx_host_failover, text(name), ms(timeout))
