/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/vm/vm_storage.h"

#include "store/record/deployment/copy.h"
#include "store/record/table/fields.h"
#include "store/record/table/same.h"
#include "store/record/vm/vm.h"

#include <stdio.h>
#include <string.h>

static void set_node(char to[BLX_NAME_SIZE], const char *node)
{
	memset(to, 0, BLX_NAME_SIZE);
	(void)snprintf(to, BLX_NAME_SIZE, "%s", node);
}

void blx__vm_storage_adopt(struct blx__vm *vm, const struct blx__service *service)
{
	if (vm->storage.node[0] != '\0' || blx__vm_is_copy(vm)) {
		return;
	}
	if (service->seen_node[0] == '\0') {
		vm->storage.tracked |= vm->wanted == BLX_SERVICE_RUNNING;
	} else if (service->seen == BLX_SERVICE_RUNNING ||
		   (service->seen == BLX_SERVICE_STOPPED && !vm->storage.tracked)) {
		set_node(vm->storage.node, service->seen_node);
	}
}

void blx__vm_storage_redefine(const struct blx__vm *before, struct blx__vm *vm)
{
	static const char *const fields[] = {"disks", "scratch", NULL};

	if (!blx__record_same_in(blx__record_of(BLX_RECORD_VM), before, vm, fields)) {
		memset(vm->storage.tie, 0, sizeof vm->storage.tie);
		vm->storage.run = 0;
	}
}

void blx__vm_move_home(struct blx__vm *vm, const char *node)
{
	set_node(vm->home, node);
	if (vm->storage.node[0] != '\0') {
		set_node(vm->storage.copied_to, node);
	}
}

static json_t *disks_of(const struct blx__vm *vm)
{
	json_t *disks = json_array();

	for (size_t i = 0; i < vm->disks_count; i++) {
		if (json_array_append_new(disks, json_pack("{s:s, s:b}", "path", vm->disks[i].path,
							 "shared", vm->disks[i].shared)) != 0) {
			json_decref(disks);
			return NULL;
		}
	}
	return disks;
}

static json_t *scratch_of(const struct blx__vm *vm)
{
	return blx__field_write(blx__field_find(blx__record_of(BLX_RECORD_VM), "scratch"), vm);
}

static json_t *ids_of(const struct blx__vm_storage *storage)
{
	json_t *ids = json_array();

	for (size_t i = 0; i < storage->ids_count; i++) {
		if (json_array_append_new(ids, json_string(storage->ids[i])) != 0) {
			json_decref(ids);
			return NULL;
		}
	}
	return ids;
}

/* Before cluster version 4 nothing is recorded, and only a guest that runs shows where its state
 * is. A failover creates no volume: the lost host may have created it, and not recorded that. */
static json_t *history_of(const struct blx__vm *vm, const char *node)
{
	const struct blx__vm_storage *storage = &vm->storage;
	const char *last = storage->node[0] == '\0' && vm->state == BLX_VM_RUNNING ? vm->host_node
										   : storage->node;
	bool is_last = strcmp(last, node) == 0;
	bool is_tracked = storage->tracked || (vm->epoch == 0 && vm->phase == BLX__VM_IDLE);
	bool may_create = is_tracked && (is_last || vm->phase != BLX__VM_STARTED);

	return json_pack("{s:s, s:o, s:b, s:b, s:b, s:s, s:b}", "node", last, "ids",
		ids_of(storage), "is_last", is_last, "is_home", strcmp(vm->home, node) == 0,
		"is_copied", strcmp(storage->copied_to, node) == 0, "copied_to", storage->copied_to,
		"may_create", may_create);
}

/* A copy has no history. It takes the disks that earlier copies have left on its node. */
json_t *blx__vm_storage_request(const struct blx__vm *vm, const char *node)
{
	if (blx__vm_is_copy(vm)) {
		return json_pack("{s:o, s:o, s:{s:b}}", "disks", disks_of(vm), "scratch",
			scratch_of(vm), "storage", "may_create", true);
	}
	return blx__vm_is_managed(vm)
		       ? json_pack("{s:o, s:o, s:o}", "disks", disks_of(vm), "scratch",
				 scratch_of(vm), "storage", history_of(vm, node))
		       : json_pack("{s:o}", "disks", disks_of(vm));
}
