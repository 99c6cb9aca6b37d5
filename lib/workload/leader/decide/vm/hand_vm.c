/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of a migration's steps that concern the record of a VM. */
#include "workload/leader/decide/hand.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/record/vm/vm_storage.h"

#include <string.h>

/* NULL: the step has failed. Free the record with vm_free(). */
static struct blx__vm *vm_read(struct blx__hand *hand, uint64_t *ret_revision)
{
	struct blx__vm *vm = blx__malloc(sizeof *vm);
	int rv = vm != NULL
			 ? blx__scene_read(hand->scene, BLX_RECORD_VM, hand->name, vm, ret_revision)
			 : BLX_ENOMEM;

	PRE(hand->service->vm);

	blx__hand_note(hand, rv);
	if (rv != 0) {
		blx__free(vm);
		return NULL;
	}
	return vm;
}

static void vm_free(struct blx__vm *vm)
{
	if (vm != NULL) {
		blx__free(vm->extra);
		blx__free(vm);
	}
}

void blx__hand_pin(struct blx__hand *hand, const char *node)
{
	uint64_t revision;
	struct blx__vm *vm = vm_read(hand, &revision);

	if (vm != NULL) {
		blx__service_constrain(hand->service, vm, node);
	}
	vm_free(vm);
}

void blx__hand_move_home(struct blx__hand *hand, const char *node)
{
	uint64_t revision;
	struct blx__vm *vm = vm_read(hand, &revision);

	if (vm != NULL) {
		blx__service_constrain(hand->service, vm, node);
		blx__vm_move_home(vm, node);
		blx__hand_put(hand, BLX_RECORD_VM, hand->name, vm, revision);
	}
	vm_free(vm);
}

void blx__hand_arrive(struct blx__hand *hand)
{
	uint64_t revision;
	struct blx__vm *vm = vm_read(hand, &revision);

	if (vm != NULL && revision != 0) {
		memcpy(vm->host_node, hand->service->node, sizeof vm->host_node);
		vm->epoch = hand->service->epoch;
		vm->timestamp = hand->scene->time_ns;
		blx__hand_put(hand, BLX_RECORD_VM, hand->name, vm, revision);
	}
	vm_free(vm);
}
