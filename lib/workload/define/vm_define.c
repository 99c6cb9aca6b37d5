/* SPDX-License-Identifier: Apache-2.0 */
/* The records of VMs: made by a definition, and removed. */
#include "workload/define/vm.h"

#include "client/kit/change.h"
#include "client/kit/load.h"
#include "store/record/table/defined.h"
#include "store/record/table/public.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "workload/define/definition.h"
#include "store/record/service/definition.h"
#include "store/record/table/same.h"
#include "store/record/vm/vm.h"
#include "store/record/vm/vm_storage.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

void blx__vm_set_running(struct blx__vm *vm, const blx_vm_opts *opts)
{
	char host[BLX_NAME_SIZE] = "";

	vm->wanted = BLX_SERVICE_RUNNING;
	(void)snprintf(vm->prefer, sizeof vm->prefer, "%s", opts->node != NULL ? opts->node : "");
	vm->forced = opts->force != 0;
	if (opts->by != NULL) {
		(void)snprintf(vm->started_by, sizeof vm->started_by, "%s", opts->by);
		return;
	}
	(void)gethostname(host, sizeof host - 1);
	(void)snprintf(vm->started_by, sizeof vm->started_by, "process %ld of user %ld on %s",
		(long)getpid(), (long)geteuid(), host);
}

int blx__vm_absent(blx_error *error, const char *name)
{
	return blx__error_set(
		error, BLX_ENOENT, "there is no VM %.64s: define it first (vm define)", name);
}

int blx__vm_definition_read(const blx_record *record, struct blx__vm **ret_vm, blx_error *error)
{
	struct blx__vm *vm = blx__calloc(1, sizeof *vm);
	int rv;

	if (vm == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "define a VM: out of memory");
	}
	rv = blx__record_unwrap(record, BLX_RECORD_VM, vm, error);
	if (rv != 0) {
		blx__free(vm);
		return rv;
	}
	blx__free(vm->extra); /* no part of a definition */
	vm->extra = NULL;
	*ret_vm = vm;
	return 0;
}

static bool is_same_pool(const char *pool, const char *before)
{
	return pool[0] != '\0' && strcmp(pool, before) == 0;
}

/* A guest keeps its addresses, unless the definition sets others or names other pools. */
static void keep_values(struct blx__network *network, const struct blx__network *before)
{
	if (network->address[0] == '\0' &&
		is_same_pool(network->address_pool, before->address_pool)) {
		memcpy(network->address, before->address, sizeof network->address);
	}
	if (network->mac[0] == '\0' && is_same_pool(network->mac_pool, before->mac_pool)) {
		memcpy(network->mac, before->mac, sizeof network->mac);
	}
	if (network->vlan == 0 && is_same_pool(network->vlan_pool, before->vlan_pool)) {
		network->vlan = before->vlan;
	}
}

void blx__vm_definition_merge(
	const struct blx__vm *from, const struct blx__vm *before, struct blx__vm *vm)
{
	if (!blx__vm_is_managed(before)) {
		*vm = (struct blx__vm){.wanted = BLX_SERVICE_STOPPED,
			.timestamp = blx__wall_ns(),
			.extra = vm->extra};
	}
	blx__defined_copy(blx__record_of(BLX_RECORD_VM), vm, from);
	if (!blx__vm_is_managed(before)) {
		return;
	}
	blx__vm_storage_redefine(before, vm);
	for (size_t i = 0; i < BLX__NETWORKS_MAX; i++) {
		keep_values(&vm->networks[i], &before->networks[i]);
	}
	if (vm->vsock_cid == 0 && is_same_pool(vm->cid_pool, before->cid_pool)) {
		vm->vsock_cid = before->vsock_cid;
	}
}

int blx__vm_definition_take(
	const char *name, const struct blx__vm *from, struct blx__vm *vm, blx_error *error)
{
	BLX__CLEANUP_FREE struct blx__vm *before = blx__memdup(vm, sizeof *vm);
	const char *why;
	int rv;

	if (before == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "define %s: out of memory", name);
	}
	rv = blx__constraints_check("VM", name, from->constraints, from->constraints_count, error);
	rv = rv != 0 ? rv : blx__vm_check_probe(name, from, error);
	if (rv != 0) {
		return rv;
	}
	blx__vm_definition_merge(from, before, vm);
	rv = blx__vm_check(name, before, vm, &why);
	return rv == 0 ? 0 : blx__error_set(error, rv, "define %.64s: %s", name, why);
}

struct definition {
	const char *name;
	const struct blx__vm *from;
	char **diff; /* NULL: not wanted */
};

static int change_define(void *record, int exists, void *data, blx_error *error)
{
	const struct definition *definition = data;
	BLX__CLEANUP_FREE struct blx__vm *before = blx__memdup(record, sizeof *before);
	int rv;

	if (before == NULL) {
		return blx__error_set(
			error, BLX_ENOMEM, "define %s: out of memory", definition->name);
	}
	rv = blx__vm_definition_take(definition->name, definition->from, record, error);
	return rv != 0 ? rv
		       : blx__definition_diff(BLX_RECORD_VM, exists ? before : record, record,
				 definition->diff, error);
}

int blx_vm_replace(blx_client *client, const char *name, const blx_record *vm, uint32_t timeout_ms,
	char **ret_diff, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	BLX__CLEANUP_FREE struct blx__vm *from = NULL;
	int rv = blx__vm_definition_read(vm, &from, error);
	char *diff = NULL;
	struct definition definition = {
		.name = name, .from = from, .diff = ret_diff != NULL ? &diff : NULL};

	if (rv == 0) {
		rv = blx__record_change(client, BLX_RECORD_VM, name, blx__until_ns(timeout_ms),
			change_define, &definition, error);
	}
	if (rv == 0 && ret_diff != NULL) {
		*ret_diff = diff;
	} else {
		blx__free(diff);
	}
	return blx__consensus_failed(rv, error);
}

int blx_vm_define(blx_client *client, const char *name, const blx_record *vm, uint32_t timeout_ms,
	blx_error *error)
{
	return blx_vm_replace(client, name, vm, timeout_ms, NULL, error);
}

/* The store refuses to remove a VM that is not at rest. */
int blx_vm_remove(blx_client *client, const char *name, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER_WRITE(error);

	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BLX__PATH_TEXT_SIZE];
	int rv;

	if (client == NULL || name == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "remove a VM: client and name must not be NULL");
	}
	opts.timeout_ms = timeout_ms;
	rv = blx__record_path(BLX_RECORD_VM, name, path, error);
	if (rv == 0) {
		rv = blx_delete(client, path, &opts, NULL, error);
	}
	return blx__consensus_failed(rv, error);
}
