/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/deployment/copy.h"

#include "core/base/assert.h"
#include "store/record/deployment/deployment.h"
#include "store/record/service/driver_name.h"
#include "store/record/service/ports.h"
#include "store/record/vm/vm.h"
#include "store/record/vm/vm_storage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool blx__copy_name_is_of(const char *service, const char *deployment)
{
	size_t len = strlen(deployment);

	return strncmp(service, deployment, len) == 0 && service[len] == '.';
}

void blx__copy_name(const char *deployment, unsigned number, char ret_name[BLX_NAME_SIZE])
{
	PRE(strlen(deployment) <= BLX__DEPLOYMENT_NAME_MAX);

	(void)snprintf(
		ret_name, BLX_NAME_SIZE, "%.*s.%u", BLX__DEPLOYMENT_NAME_MAX, deployment, number);
}

unsigned long blx__copy_number(const char *name)
{
	const char *dot = strchr(name, '.');

	return dot != NULL ? strtoul(dot + 1, NULL, 10) : 0;
}

const char *blx__copy_node(const struct blx__service *copy)
{
	size_t count = copy->constraints_count;

	return count > 0 && copy->constraints[count - 1].kind == BLX__CONSTRAINT_ON_NODE
		       ? copy->constraints[count - 1].values[0]
		       : "";
}

/* Returns the suffix of a template unit such as "web@.service"; NULL: the unit is none. */
static const char *template_suffix(const char *unit)
{
	const char *dot = strrchr(unit, '.');

	return dot != NULL && dot != unit && dot - 1 == strchr(unit, '@') ? dot : NULL;
}

bool blx__template_is_one_per_node(const struct blx__service *template)
{
	return template->ports_count > blx__service_auto_ports(template) ||
	       (template->unit[0] != '\0' && template_suffix(template->unit) == NULL);
}

bool blx__template_runs_same(const struct blx__service *a, const struct blx__service *b)
{
	return !a->vm && strcmp(a->unit, b->unit) == 0 && strcmp(a->manager, b->manager) == 0 &&
	       strcmp(a->command, b->command) == 0;
}

static void name_unit(struct blx__service *service, unsigned number)
{
	const char *suffix = template_suffix(service->unit);
	char unit[sizeof service->unit];
	char name[BLX_NAME_SIZE];

	if (suffix != NULL) {
		(void)snprintf(unit, sizeof unit, "%.*s%u%.16s", (int)(suffix - service->unit),
			service->unit, number, suffix);
		memcpy(service->unit, unit, strlen(unit) + 1);
	} else if (service->unit[0] == '\0') {
		blx__copy_name(service->copy_of, number, name);
		(void)snprintf(service->unit, sizeof service->unit, "%s.service", name);
	}
}

void blx__copy_make(
	struct blx__service *service, unsigned number, const char *node, int64_t time_ns)
{
	struct blx__constraint *pin = &service->constraints[service->constraints_count];

	PRE(blx__service_is_copy(service));
	PRE(service->constraints_count < BLX__CONSTRAINTS_MAX);

	service->constraints_count++;
	*pin = (struct blx__constraint){.kind = BLX__CONSTRAINT_ON_NODE, .values_count = 1};
	(void)snprintf(pin->values[0], sizeof pin->values[0], "%s", node);
	name_unit(service, number);
	/* A copy needs no fence, so it outlasts a lost quorum. Only drivers know no such service.
	 */
	service->shared = blx__manager_driver(service->manager) == NULL;
	if (service->shared) {
		service->without_quorum = BLX_WITHOUT_QUORUM_FAILOVER; /* it needs no waiver */
	}
	service->failures_max = 0; /* no other node fits it */
	service->state = BLX_SERVICE_STOPPED;
	service->wanted = BLX_SERVICE_RUNNING;
	service->timestamp = time_ns;
	if (service->vm) { /* it gets no node until the leader has cleared that */
		service->reason = BLX_REASON_NO_ADDRESS;
	}
}

/* ---- VMs ------------------------------------------------------------------------ */

const char *blx__vm_machine(const char *name, const struct blx__vm *vm)
{
	return blx__vm_is_copy(vm) && blx__copy_name_is_of(name, vm->copy_of) ? vm->copy_of : name;
}

/* Each host has a directory of its own. Any other path may lead to one file from all hosts. */
static bool is_in_directory(const char *path)
{
	return path[0] != '\0' && path[0] != '/' && strcmp(path, ".") != 0 &&
	       strstr(path, "..") == NULL;
}

const char *blx__vm_template_fault(const struct blx__vm *vm)
{
	for (size_t i = 0; i < vm->disks_count; i++) {
		if (vm->disks[i].shared || !is_in_directory(vm->disks[i].path)) {
			return "copies must not share a disk: each disk must be local, with a path "
			       "relative to the VM's directory";
		}
	}
	for (size_t i = 0; i < vm->scratch_count; i++) {
		if (!is_in_directory(vm->scratch[i]) &&
			strcmp(vm->scratch[i], BLX__VM_DISK_REST) != 0) {
			return "copies must not share a disk: each scratch disk must have a path "
			       "relative to the VM's directory";
		}
	}
	for (size_t i = 0; i < vm->networks_count; i++) {
		const struct blx__network *network = &vm->networks[i];

		if (network->address[0] != '\0') {
			return "copies must not share an address: take it from an address_pool";
		}
		if (network->mac[0] != '\0' || network->mac_pool[0] == '\0') {
			return "copies must not share a MAC: each interface needs a mac_pool, and "
			       "no mac";
		}
	}
	if (vm->vsock_cid != 0) {
		return "copies must not share a CID: take it from a cid_pool";
	}
	if (vm->home[0] != '\0') {
		return "copies have no home: each one has the disks of its own node";
	}
	return vm->constraints_count + 2 > BLX__CONSTRAINTS_MAX
		       ? "copies of a VM may have at most 30 constraints"
		       : NULL;
}

void blx__copy_make_vm(struct blx__vm *vm, const struct blx__service *copy)
{
	PRE(copy->vm && blx__service_is_copy(copy));

	memcpy(vm->constraints, copy->constraints, sizeof vm->constraints);
	vm->constraints_count = copy->constraints_count;
	if (blx__vm_has_local_disks(vm)) {
		(void)snprintf(vm->home, sizeof vm->home, "%s", blx__copy_node(copy));
	}
	memcpy(vm->group, copy->group, sizeof vm->group);
	memcpy(vm->copy_of, copy->copy_of, sizeof vm->copy_of);
	vm->copy_digest = copy->copy_digest;
	vm->failures_max = copy->failures_max;
	vm->without_quorum = copy->without_quorum;
	vm->wanted = BLX_SERVICE_RUNNING;
	vm->timestamp = copy->timestamp;
}
