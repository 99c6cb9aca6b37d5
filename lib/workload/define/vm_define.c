/* SPDX-License-Identifier: Apache-2.0 */
/* The hooks of VMs (kinds.h). */
#include "workload/define/vm.h"

#include "client/kit/change.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "store/record/service/definition.h"
#include "store/record/table/defined.h"
#include "store/record/vm/vm.h"
#include "store/record/vm/vm_storage.h"
#include "store/record/service/outcome.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

int blx__vm_absent(blx_error *error, const char *name)
{
	return blx__error_set(
		error, BLX_ENOENT, "there is no VM %.64s: define it first (vm define)", name);
}

void blx__vm_set_running(struct blx__vm *vm, const blx_vm_opts *opts)
{
	char host[BLX_NAME_SIZE] = "";

	vm->wanted = BLX_SERVICE_RUNNING;
	(void)blx__requests_add(&vm->requests, vm->wanted);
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

/* vm is a copy of before. */
static void merge(const struct blx__vm *from, const struct blx__vm *before, struct blx__vm *vm)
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
	merge(from, before, vm);
	rv = blx__vm_check(name, before, vm, &why);
	return rv == 0 ? 0 : blx__error_set(error, rv, "define %.64s: %s", name, why);
}

int blx__vm_kind_check(struct blx__edit *edit, blx_error *error)
{
	return blx__vm_check_probe(edit->name, &edit->from->vm, error);
}

static int merge_into(struct blx__edit *edit, union blx__definition *records, blx_error *error)
{
	const struct blx__vm *before = &records[0].vm;
	struct blx__vm *vm = &records[1].vm;
	const json_t *home = json_object_get(edit->fields, "home");
	bool keeps_home = edit->fields != NULL && (home == NULL || json_is_null(home));
	struct blx__vm *from = &edit->from->vm;
	int wanted = blx__edit_wanted(edit, error);
	const char *why = NULL;
	int rv;

	if (wanted < 0) {
		return wanted;
	}
	edit->exists = blx__vm_is_managed(before);
	/* A migration moves the disks, and a definition in JSON need not follow. */
	if (edit->exists && keeps_home && blx__vm_has_local_disks(from)) {
		memcpy(from->home, before->home, sizeof from->home);
	}
	*vm = *before;
	merge(from, before, vm);
	if (wanted == BLX_SERVICE_STOPPED && vm->wanted == BLX_SERVICE_RUNNING) {
		vm->wanted = BLX_SERVICE_STOPPED;
		(void)blx__requests_add(&vm->requests, vm->wanted);
	} else if (wanted == BLX_SERVICE_RUNNING && vm->wanted != BLX_SERVICE_RUNNING) {
		if (!blx__vm_is_at_rest(vm)) {
			return blx__error_set(error, BLX_ECONFLICT,
				"it can only be started when it has stopped; run \"blixard vm stop "
				"--wait %s\" first",
				edit->name);
		}
		blx__vm_set_running(vm, &(blx_vm_opts){.by = edit->by});
	}
	rv = blx__vm_check(edit->name, before, vm, &why);
	return rv != 0 ? blx__error_set(error, rv, "%s", why)
		       : blx__edit_store(edit, edit->exists ? before : NULL, vm, error);
}

int blx__vm_kind_merge(struct blx__edit *edit, blx_error *error)
{
	return blx__edit_decoded(edit, merge_into, error);
}

static int remove_loaded(struct blx__edit *edit, union blx__definition *records, blx_error *error)
{
	const struct blx__vm *vm = &records[0].vm;

	if (!blx__vm_is_managed(vm)) {
		return 0;
	}
	return blx__vm_is_at_rest(vm) ? blx__edit_store(edit, vm, NULL, error)
				      : blx__edit_needs_stop(edit, "it", "removed", error);
}

int blx__vm_kind_remove(struct blx__edit *edit, blx_error *error)
{
	return blx__edit_decoded(edit, remove_loaded, error);
}
