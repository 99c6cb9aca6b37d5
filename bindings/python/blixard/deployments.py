# SPDX-License-Identifier: Apache-2.0
"""client.deployments. include/blixard/deployment.h has the rules."""
import ctypes
import dataclasses
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from . import _record_json as records
from . import ffi
from ._convert import Cpu, Duration, Memory, ms, seconds, text, unsigned
from ._group import Group, Mode, change, method, owned_text, wait_ms
from ._record_json import Constraints
from ._requests import WRITE, Request
from .errors import checked
from .ffi import lib
from .records import Check, Disk, FileOptions, Interface
from .results import Consistency

Copies = int | Literal["each-node"]


@dataclass(frozen=True)
class Rollout:
    """How copies are replaced. None is the default, or in update() the present value."""

    parallel: int | None = None
    min_healthy: int | None = None
    canaries: int | None = None
    auto_promote: bool | None = None
    healthy_for: Duration | None = None
    deadline: Duration | None = None
    shutdown_delay: Duration | None = None
    revert: bool | None = None


@dataclass(frozen=True)
class Copy:
    name: str  #: of its service
    node: str
    version: int
    ready: bool
    withdrawn: bool  #: it is about to stop


@dataclass(frozen=True)
class Deployment:
    name: str
    version: int
    rollout: str  #: such as "Progressing", "Complete" or "Reverted"
    settled: bool  #: all copies are ready and have the version, or are to stop and have stopped
    detail: str  #: what it waits for
    failure: str  #: why its last version has failed
    copies: tuple[Copy, ...]
    #: the whole status with the definition and the versions, as "blixard deploy status -o json"
    fields: Mapping[str, Any] = field(repr=False, hash=False)


def _deployment_of(status: records.Json) -> Deployment:
    copies = tuple(Copy(*(copy[part.name] for part in dataclasses.fields(Copy)))
                   for copy in status["copies"])
    return Deployment(status["name"], status["version"], status["rollout"], status["settled"],
                      status["detail"], status["failure"], copies, status)


def _status(client: int, name: bytes | None, timeout: Duration | None) -> Any:
    opts = ffi.blx_read_opts(consistency=Consistency.LINEARIZABLE.value, timeout_ms=ms(timeout))
    return json.loads(owned_text(lib.blx_deployment_status, client, name, opts))


def _update_json(rollout: Rollout) -> records.Json:
    durations = "healthy_for", "deadline", "shutdown_delay"
    return {name: (ms(value) if seconds(value) else 0) if name in durations else value
            for name, value in dataclasses.asdict(rollout).items() if value is not None}


def _write(function: Any, name: str, command: Sequence[str] | None, rollout: Rollout | None,
           fields: records.Json, timeout: Duration | None) -> Request[int]:
    definition = records.definition(command=records.optional_words(command),
                                    update=rollout and _update_json(rollout), **fields)
    arguments = text(name), text(json.dumps(definition)), ms(timeout)

    def run(client: int) -> int:
        version = ctypes.c_uint64()
        checked(function, client, *arguments, version, None)
        return version.value

    return Request(run, refused=WRITE)


class Deployments(Group[Mode]):
    """Copies of a service, a VM or a workload, which the cluster replaces a few at a time."""

    @method
    def define(self, name: str, command: Sequence[str] | None = None, *, copies: Copies,
               rollout: Rollout | None = None, unit: str | None = None, manager: str | None = None,
               cpu: Cpu = 0, memory: Memory = 0, constraints: Constraints = (),
               stop_timeout: Duration | None = None, failures_max: int = 0,
               ports: Mapping[str, int | str] | None = None, check: Check | None = None,
               after: Sequence[str] | None = None,
               user: str | None = None, program: Mapping[str, str] | None = None,
               env: Mapping[str, str] | None = None,
               secrets: Mapping[str, str] | None = None,
               files: Mapping[str, str] | None = None,
               file_options: Mapping[str, FileOptions] | None = None,
               reload: bool | None = None, reload_signal: str | None = None,
               reload_test: Sequence[str] | None = None,
               state_directory: str | None = None, secret_env: Sequence[str] | None = None,
               groups: Sequence[str] | None = None, privileged_ports: bool | None = None,
               fields: Mapping[str, object] | None = None,
               timeout: Duration | None = None) -> Request[int]:
        """Starts copies, or replaces their whole definition. Returns the version to wait() for.
        A workload has manager="driver:NAME". fields has any others of a service, as in its JSON."""
        return _write(lib.blx_deployment_define, name, command, rollout, {
            "copies": copies, "unit": unit, "manager": manager, "cpu": cpu, "memory": memory,
            "constraints": constraints, "stop_timeout": stop_timeout, "failures_max": failures_max,
            "ports": ports, "check": check, "after": after,
            "user": user, "program": program, "env": env, "secrets": secrets, "files": files,
            "file_options": file_options, "reload": reload, "reload_signal": reload_signal,
            "state_directory": state_directory, "secret_env": secret_env, "groups": groups,
            "privileged_ports": privileged_ports,
            "reload_test": reload_test, **(fields or {})}, timeout)

    @method
    def define_vm(self, name: str, *, copies: Copies, rollout: Rollout | None = None,
                  cpu: Cpu = 0, memory: Memory = 0, networks: Sequence[Interface] = (),
                  disks: Sequence[Disk] = (), config_hash: str | None = None,
                  cid_pool: str | None = None, constraints: Constraints = (),
                  stop_timeout: Duration | None = None, failures_max: int = 0,
                  ports: Mapping[str, int | str] | None = None, check: Check | None = None,
                  after: Sequence[str] | None = None, fields: Mapping[str, object] | None = None,
                  timeout: Duration | None = None) -> Request[int]:
        """As define(), for copies of a VM, at most one on each node that has the runner of this
        name. Raises Invalid for what copies would share, such as a shared disk or a fixed MAC.
        fields has any others of a VM, as in its JSON."""
        return _write(lib.blx_deployment_define, name, None, rollout, {
            "vm": True, "copies": copies, "cpu": cpu, "memory": memory,
            "networks": [records.interface_json(item) for item in networks],
            "disks": [records.set_fields(disk) for disk in disks], "config_hash": config_hash,
            "cid_pool": cid_pool, "constraints": constraints, "stop_timeout": stop_timeout,
            "failures_max": failures_max, "ports": ports, "check": check, "after": after,
            **(fields or {})}, timeout)

    @method
    def update(self, name: str, *, command: Sequence[str] | None = None,
               copies: Copies | None = None, rollout: Rollout | None = None,
               unit: str | None = None, cpu: Cpu | None = None, memory: Memory | None = None,
               ports: Mapping[str, int | str] | None = None, check: Check | None = None,
               after: Sequence[str] | None = None,
               user: str | None = None, program: Mapping[str, str] | None = None,
               env: Mapping[str, str | None] | None = None,
               secrets: Mapping[str, str | None] | None = None,
               files: Mapping[str, str | None] | None = None,
               file_options: Mapping[str, FileOptions | None] | None = None,
               reload: bool | None = None, reload_signal: str | None = None,
               reload_test: Sequence[str] | None = None,
               state_directory: str | None = None, secret_env: Sequence[str] | None = None,
               groups: Sequence[str] | None = None, privileged_ports: bool | None = None,
               constraints: Constraints | None = None, fields: Mapping[str, object] | None = None,
               timeout: Duration | None = None) -> Request[int]:
        """Changes the given fields, and keeps all others. Returns the version to wait() for."""
        return _write(lib.blx_deployment_set, name, command, rollout, {
            "copies": copies, "unit": unit, "cpu": cpu, "memory": memory,
            "constraints": constraints, "ports": ports, "check": check, "after": after,
            "user": user, "program": program, "env": env, "secrets": secrets, "files": files,
            "file_options": file_options, "reload": reload, "reload_signal": reload_signal,
            "state_directory": state_directory, "secret_env": secret_env, "groups": groups,
            "privileged_ports": privileged_ports,
            "reload_test": reload_test, **(fields or {})}, timeout)

    @method
    def start(self, name: str, *, timeout: Duration | None = None) -> Request[int]:
        """Returns the version to wait() for, like stop()."""
        return _write(lib.blx_deployment_set, name, None, None, {"wanted": "Running"}, timeout)

    @method
    def stop(self, name: str, *, timeout: Duration | None = None) -> Request[int]:
        """Stops all copies."""
        return _write(lib.blx_deployment_set, name, None, None, {"wanted": "Stopped"}, timeout)

    @method
    def wait(self, name: str, version: int = 0, *,
             timeout: Duration | None = None) -> Request[None]:
        """Waits for the rollout, by default without limit. Raises Failed if the version has
        failed. version 0 is the last one that an operator has made."""
        arguments = text(name), unsigned(version), wait_ms(True, timeout)
        return Request(lambda client: checked(lib.blx_deployment_wait, client, *arguments),
                       waits=True)

    @method
    def get(self, name: str, *, timeout: Duration | None = None) -> Request[Deployment]:
        """Raises NotFound if there is no such deployment."""
        return Request(lambda client: _deployment_of(_status(client, text(name), timeout)))

    @method
    def list(self, *, timeout: Duration | None = None) -> Request[dict[str, Deployment]]:
        """Returns all deployments by name."""
        return Request(lambda client: {status["name"]: _deployment_of(status)
                                       for status in _status(client, None, timeout)})

    @method
    def pause(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """No copy is replaced, and no version fails, until resume()."""
        return change(lib.blx_rollout_pause, text(name), ms(timeout))

    @method
    def resume(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Continues a paused rollout."""
        return change(lib.blx_rollout_resume, text(name), ms(timeout))

    @method
    def promote(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Lets the pending version go beyond its canaries."""
        return change(lib.blx_rollout_promote, text(name), ms(timeout))

    @method
    def restart(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Replaces all copies, as a new version does."""
        return change(lib.blx_rollout_restart, text(name), ms(timeout))

    @method
    def rollback(self, name: str, version: int = 0, *, current_inputs: bool = False,
                 timeout: Duration | None = None) -> Request[None]:
        """Returns to an earlier version, by default to the last complete one that differs. With
        current_inputs only its definition returns, and not its secrets and files."""
        call = lib.blx_rollout_rollback_definition if current_inputs else lib.blx_rollout_rollback
        return change(call, text(name), unsigned(version), ms(timeout))

    @method
    def remove(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Raises Conflict unless the deployment is stopped."""
        return change(lib.blx_deployment_remove, text(name), ms(timeout))
