/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/vm/vm.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/table/fields.h"
#include "store/record/service/health_check.h"
#include "store/record/service/ports.h"
#include "store/record/vm/pool.h"
#include "store/record/table/same.h"

#include <string.h>

const char *const blx__vm_derived_fields[] = {"vm", "wanted", "unit", "command", "manager",
	"shared", "cpu", "memory", "priority", "group", "constraints", "stop_timeout",
	"failures_max", "restart", "without_quorum", NULL};

bool blx__vm_name_ok(const char *name)
{
	static const char chars[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789_.-";
	size_t len = strspn(name, chars);

	return len > 0 && len < BLX_NAME_SIZE && name[len] == '\0' && name[0] != '.' &&
	       name[0] != '-';
}

bool blx__vm_has_local_disks(const struct blx__vm *vm)
{
	size_t i = 0;

	PRE(vm->disks_count <= BLX__DISKS_MAX);

	while (i < vm->disks_count && vm->disks[i].shared) {
		i++;
	}
	return i < vm->disks_count;
}

void blx__vm_derive(const struct blx__vm *vm, struct blx__service *service)
{
	service->vm = 1;
	service->cpu = vm->cpu;
	service->memory = vm->memory;
	service->priority = vm->priority;
	service->stop_timeout = vm->stop_timeout > 0 ? vm->stop_timeout : BLX__VM_STOP_TIMEOUT_MS;
	service->fence_timeout = vm->fence_timeout;
	service->failures_max = vm->failures_max;
	service->without_quorum = vm->without_quorum;
	memcpy(service->group, vm->group, sizeof vm->group);
}

void blx__vm_derive_readiness(const struct blx__vm *vm, struct blx__service *service)
{
	char *address = service->guest_address;

	service->ports_count = vm->ports_count;
	memcpy(service->ports, vm->ports, sizeof vm->ports);
	memcpy(&service->check, &vm->check, sizeof vm->check);
	service->after_count = vm->after_count;
	memcpy(service->after, vm->after, sizeof vm->after);
	memset(address, 0, BLX__IP_TEXT_SIZE);
	for (size_t i = 0; vm->ports_count > 0 && address[0] == '\0' && i < vm->networks_count;
		i++) {
		memcpy(address, vm->networks[i].address,
			strnlen(vm->networks[i].address, BLX__IP_TEXT_SIZE - 1));
	}
}

int blx__vm_check_probe(const char *name, const struct blx__vm *vm, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__calloc(1, sizeof *service);
	const char *fault;

	if (service == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "VM %.64s: out of memory", name);
	}
	service->vm = 1;
	blx__vm_derive_readiness(vm, service);
	if (blx__service_auto_ports(service) > 0) {
		return blx__error_set(error, BLX_EINVAL,
			"VM %.64s: ports: \"auto\" is not possible, because a guest gets no "
			"variables; give a number",
			name);
	}
	fault = blx__check_fault(service);
	return fault == NULL
		       ? 0
		       : blx__error_set(error, BLX_EINVAL, "VM %.64s: check: %s", name, fault);
}

static bool has_disk_without_path(const struct blx__vm *vm)
{
	size_t i = 0;

	while (i < vm->disks_count && vm->disks[i].path[0] != '\0') {
		i++;
	}
	return i < vm->disks_count;
}

static bool has_address_of_no_host(const struct blx__vm *vm)
{
	size_t i = 0;

	while (i < vm->networks_count && blx__address_is_of_host(vm->networks[i].address)) {
		i++;
	}
	return i < vm->networks_count;
}

/* Returns what is wrong with the definition; NULL: nothing. */
static const char *fault_of(const char *name, const struct blx__vm *vm)
{
	if (!blx__vm_name_ok(name)) {
		return "the name of a VM has 1 to 63 letters, digits, \"_\", \".\" and \"-\", and "
		       "begins with none of the last two";
	}
	if (vm->wanted != BLX_SERVICE_RUNNING && vm->wanted != BLX_SERVICE_STOPPED) {
		return "\"wanted\" must be Running or Stopped";
	}
	if (vm->vsock_cid == 1 || vm->vsock_cid == 2) {
		return "\"vsock_cid\" must be at least 3";
	}
	if (has_address_of_no_host(vm)) {
		return "an address must not be that of its network, nor the broadcast address";
	}
	if (has_disk_without_path(vm)) {
		return "each disk needs a path";
	}
	if (blx__vm_has_local_disks(vm) != (vm->home[0] != '\0')) {
		return "\"home\" must name a node if a disk is not shared, and only then";
	}
	if (vm->home[0] != '\0' && vm->constraints_count == BLX__CONSTRAINTS_MAX) {
		return "it has too many constraints: its home needs one more";
	}
	return NULL;
}

static int refuse(int code, const char *why, const char **ret_why)
{
	*ret_why = why;
	return code;
}

int blx__vm_check(const char *name, const struct blx__vm *before, const struct blx__vm *after,
	const char **ret_why)
{
	static const char *const of_members[] = {"state", "host_node", "phase", "epoch",
		"restarted", "reason", "detail", "claims", "allocated", NULL};
	static const char *const in_use[] = {
		"networks", "vsock_cid", "cid_pool", "disks", "allow_late_writes", "home", NULL};
	static const struct blx__vm none = {.wanted = BLX_SERVICE_STOPPED};
	const struct blx__record *of = blx__record_of(BLX_RECORD_VM);
	bool was_managed = before != NULL && blx__vm_is_managed(before);
	const struct blx__vm *was = was_managed ? before : &none;

	if (after == NULL) {
		return blx__vm_is_at_rest(was)
			       ? 0
			       : refuse(BLX_ECONFLICT,
					 "the VM runs, or its stop is not confirmed: stop it first "
					 "(vm stop)",
					 ret_why);
	}
	if (!was_managed && !blx__vm_is_managed(after)) {
		return 0;
	}
	if (fault_of(name, after) != NULL) {
		return refuse(BLX_EINVAL, fault_of(name, after), ret_why);
	}
	if (!blx__record_same_in(of, was, after, of_members)) {
		return refuse(BLX_EPERM,
			"only members write the state, the node, the epoch and the claims of a VM",
			ret_why);
	}
	if (!blx__vm_is_at_rest(was) && !blx__record_same_in(of, was, after, in_use)) {
		return refuse(BLX_ECONFLICT,
			"networks and disks can only be changed while the VM is stopped: stop it "
			"first (vm stop)",
			ret_why);
	}
	/* Only placement checks that a node has room. */
	if (!blx__vm_is_at_rest(was) && (after->cpu > was->cpu || after->memory > was->memory)) {
		return refuse(BLX_ECONFLICT,
			"cpu and memory can only be raised while the VM is stopped: stop it first "
			"(vm stop)",
			ret_why);
	}
	return 0;
}
