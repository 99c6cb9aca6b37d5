/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the cluster knows about the state of a guest, whatever the VM's definition says: the field
 * "storage". The host that runs the guest records what it finds. Before each boot, the host
 * compares its volumes with that (daemons/helper/storage.c). Pure.
 */
#ifndef BLX_RECORD_VM_STORAGE_H
#define BLX_RECORD_VM_STORAGE_H

#include "store/record/table/structs.h"

#include <jansson.h>

/* As the path of a disk, it stands for whatever a runner that is not understood may keep. */
#define BLX__VM_DISK_REST "."

/* Returns the only node that may run the VM; empty: any may. */
static inline const char *blx__vm_pinned_node(const struct blx__vm *vm)
{
	return vm->home[0] == '\0' && vm->storage.tie[0] != '\0' ? vm->storage.node : vm->home;
}

/* Returns a number that changes with each start, restart and move. */
static inline int64_t blx__vm_storage_run(const struct blx__vm *vm)
{
	return (vm->epoch + vm->restarted) % (INT64_C(1) << 53);
}

/* For the leader. A VM that has never run is tracked from its first start. One that an earlier
 * release has run has its state on the node that had it last. */
void blx__vm_storage_adopt(struct blx__vm *vm, const struct blx__service *service);

/* Call after a change of the definition. Other disks need another look by the VM's host. */
void blx__vm_storage_redefine(const struct blx__vm *before, struct blx__vm *vm);

/* Gives the VM a new home, to which the cluster has copied its local disks. */
void blx__vm_move_home(struct blx__vm *vm, const char *node);

/* Returns the fields "disks", "scratch" and "storage" of a request to that node's blixard-helper.
 * NULL: out of memory. */
json_t *blx__vm_storage_request(const struct blx__vm *vm, const char *node);

#endif
