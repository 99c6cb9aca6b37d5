# SPDX-License-Identifier: Apache-2.0
"""client.vms. include/blixard/vm.h has the rules."""
import json
from collections.abc import Mapping, Sequence
from typing import Any, Literal

from . import _record_json as records
from . import ffi, services
from ._convert import Cpu, Duration, Memory, mib, ms, optional, quantity, text
from ._group import Group, Mode, change, method, owned_text, wait_ms
from ._record_json import Constraints
from ._requests import WRITE, Request
from .errors import Conflict, checked
from .ffi import lib
from .records import Change, Check, Disk, Interface, Vm, WithoutQuorum


def _opts(wait: bool, timeout: Duration | None, **more: object) -> Any:
    return ffi.blx_vm_opts(wait=wait, timeout_ms=wait_ms(wait, timeout), **more)


class Vms(Group[Mode]):
    """MicroVMs. wait and timeout are as in client.services."""

    @method
    def define(self, name: str, *, cpu: Cpu = 0, memory: Memory = 0,
               networks: Sequence[Interface] = (), disks: Sequence[Disk] = (),
               home: str | None = None, config_hash: str | None = None, vsock_cid: int = 0,
               cid_pool: str | None = None, priority: int = 0, group: str | None = None,
               constraints: Constraints = (), stop_timeout: Duration | None = None,
               failures_max: int | None = None, without_quorum: WithoutQuorum | None = None,
               ports: Mapping[str, int] | None = None, check: Check | None = None,
               after: Sequence[str] | None = None, scratch: Sequence[str] = (),
               allow_late_writes: bool | None = None,
               timeout: Duration | None = None) -> Request[dict[str, Change]]:
        """Defines a VM, or replaces its whole definition, and returns the changed fields. Each node
        that may run it needs its runner. home is the node with the disks that are not shared.
        scratch has the paths of disks whose content need not follow the VM. With
        allow_late_writes no host resets itself for the shared disks, which may damage them."""
        defaults = json.loads(owned_text(lib.blx_definition_defaults, ffi.BLX_RECORD_VM, None))
        fields = records.definition(
            cpu=cpu, memory=memory,
            networks=[records.interface_json(item) for item in networks],
            disks=[records.set_fields(disk) for disk in disks], home=home, config_hash=config_hash,
            vsock_cid=vsock_cid, cid_pool=cid_pool, priority=priority, group=group,
            constraints=constraints, stop_timeout=stop_timeout, failures_max=failures_max,
            without_quorum=without_quorum, ports=ports, check=check, after=after,
            scratch=list(scratch), allow_late_writes=allow_late_writes)
        return records.replace(lib.blx_vm_replace, ffi.BLX_RECORD_VM, name, {**defaults, **fields},
                               timeout)

    @method
    def define_pool(self, name: str, kind: Literal["ip", "mac", "vlan", "cid"], first: str | int,
                    last: str | int, *, timeout: Duration | None = None) -> Request[None]:
        """Defines a range of values for VMs, such as "10.0.0.10/24" to "10.0.0.200"."""
        def run(client: int) -> None:
            fields = {"kind": kind, "first": str(first), "last": str(last)}
            with records.record(ffi.BLX_RECORD_POOL, fields) as pool:
                checked(lib.blx_record_put, client, text(name), pool,
                        ffi.blx_write_opts(timeout_ms=ms(timeout)))

        return Request(run, refused=WRITE)

    @method
    def get(self, name: str, *, timeout: Duration | None = None) -> Request[Vm]:
        """Raises NotFound if there is no such VM."""
        return records.read(ffi.BLX_RECORD_VM, records.vm_of, name, timeout)

    @method
    def list(self, *, timeout: Duration | None = None) -> Request[dict[str, Vm]]:
        """Returns all VMs by name."""
        return records.read_all(ffi.BLX_RECORD_VM, records.vm_of, "/:vms", timeout)

    @method
    def start(self, name: str, *, node: str | None = None, by: str | None = None,
              force: bool = False, wait: bool = False,
              timeout: Duration | None = None) -> Request[None]:
        """Raises Reserved if it is started already. by says who asks, for people. With force, hosts
        boot their runner whatever its config_hash."""
        opts = _opts(wait, timeout, node=optional(node), by=optional(by), force=force)
        return change(lib.blx_vm_start, text(name), opts, waits=wait)

    @method
    def stop(self, name: str, *, wait: bool = False,
             timeout: Duration | None = None) -> Request[None]:
        """Asks the guest to shut down, and kills it after its stop_timeout."""
        return change(lib.blx_vm_stop, text(name), _opts(wait, timeout), waits=wait)

    @method
    def restart(self, name: str, *, wait: bool = False,
                timeout: Duration | None = None) -> Request[None]:
        return change(lib.blx_vm_restart, text(name), _opts(wait, timeout), waits=wait)

    @method
    def migrate(self, name: str, to: str, *, live: bool | None = None, copy_disks: bool = False,
                replace_disks: bool = False, bandwidth: int | str = 0,
                downtime: Duration | None = None, copy_timeout: Duration | None = None,
                wait: bool = False, timeout: Duration | None = None) -> Request[str]:
        """Moves it to another node, and returns the id of the migration. By default it moves live
        if both hosts can. bandwidth is in bytes a second, or a text such as "100MiB/s"."""
        mode = {None: ffi.BLX_MIGRATION_AUTO, True: ffi.BLX_MIGRATION_LIVE,
                False: ffi.BLX_MIGRATION_COLD}[live]
        how = ffi.blx_vm_migrate_opts(
            mode=mode, copy_disks=copy_disks, replace_disks=replace_disks,
            bandwidth=quantity(bandwidth, ffi.BLX_QUANTITY_RATE, "bandwidth"),
            downtime_ms=ms(downtime), copy_timeout_ms=ms(copy_timeout))
        return services.migrate(lib.blx_vm_migrate, text(name), text(to), how, wait=wait,
                                timeout=timeout)

    @method
    def copy_disks(self, name: str, to: str, *, replace: bool = False,
                   timeout: Duration | None = None) -> Request[None]:
        """Copies the local disks of a stopped VM to a node, which becomes its home. The timeout is
        for each step; default 60 s."""
        opts = ffi.blx_copy_disks_opts(flags=ffi.BLX_COPY_DISKS_REPLACE if replace else 0,
                                       timeout_ms=ms(timeout))
        return change(lib.blx_vm_copy_disks, text(name), text(to), opts, waits=True)

    @method
    def accept_disks(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Forgets the storage of a stopped VM. Its next start may be on any node that its
        definition allows, boots on the disks that are there, and creates the absent ones, empty.
        Raises Conflict unless the VM has stopped, or if it changes meanwhile."""
        def run(client: int) -> None:
            with records.stored(client, ffi.BLX_RECORD_VM, name, timeout) as vm:
                fields = records.json_of(vm)
                if fields["wanted"] == "Running" or fields["phase"] != "Idle":
                    raise Conflict(ffi.BLX_ECONFLICT,
                                   f"accept the disks of {name}: it has not stopped; stop it first")
                checked(lib.blx_record_set_json, vm, b"storage", b'{"tracked": true}')
                checked(lib.blx_record_cas, client, text(name), None, vm,
                        ffi.blx_write_opts(timeout_ms=ms(timeout)))

        return Request(run, refused=WRITE)

    @method
    def balloon(self, name: str, memory: Memory, *,
                timeout: Duration | None = None) -> Request[None]:
        """Sets how much memory the running guest has, up to that of its definition."""
        return change(lib.blx_vm_balloon, text(name), mib(memory, 2**32 - 1), ms(timeout))

    @method
    def inspect(self, name: str, *, node: str | None = None,
                timeout: Duration | None = None) -> Request[dict[str, Any]]:
        """Returns what the runner says on a node; blixard-helper(8) lists the fields."""
        return Request(lambda client: dict(json.loads(
            owned_text(lib.blx_vm_inspect, client, text(name), optional(node), ms(timeout)))))

    @method
    def logs(self, name: str, *, lines: int = 100, since: Duration | None = None,
             node: str | None = None, timeout: Duration | None = None) -> Request[str]:
        """As client.services.logs()."""
        return services.logs(lib.blx_vm_logs_open, name, lines, since, node, timeout)

    @method
    def remove(self, name: str, *, timeout: Duration | None = None) -> Request[None]:
        """Removes the record, and no file. Raises Conflict unless the VM has stopped."""
        return change(lib.blx_vm_remove, text(name), ms(timeout))
