/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The rules for the record of a VM that the cluster runs. Clients write its definition and what
 * they want. The leader writes the rest, and derives a service of the same name
 * (decide/vm/vm.c). Pure.
 */
#ifndef BLX_RECORD_VM_H
#define BLX_RECORD_VM_H

#include "core/base/error.h"
#include "store/record/table/structs.h"

#include <stdbool.h>

/* The time that a guest gets to shut down, unless its record sets another. */
#define BLX__VM_STOP_TIMEOUT_MS 15000

/* The fields of a service that follow from its VM. The list ends with NULL. */
extern const char *const blx__vm_derived_fields[];

/* The name is also that of a directory, and part of the name of a unit. */
bool blx__vm_name_ok(const char *name);

/* Returns whether the cluster runs the VM. Other records only describe one. */
static inline bool blx__vm_is_managed(const struct blx__vm *vm)
{
	return vm->wanted != BLX_SERVICE_UNKNOWN;
}

/* Returns whether no host has the VM, and none will get it before the record changes. */
static inline bool blx__vm_is_at_rest(const struct blx__vm *vm)
{
	return vm->wanted == BLX_SERVICE_STOPPED && vm->phase == BLX__VM_IDLE;
}

bool blx__vm_has_local_disks(const struct blx__vm *vm);

/* Sets the fields of the service that follow from the VM's definition, except for its constraints.
 */
void blx__vm_derive(const struct blx__vm *vm, struct blx__service *service);

/* The same for the ports, the check and the start order, which need cluster version 4. */
void blx__vm_derive_readiness(const struct blx__vm *vm, struct blx__service *service);

/* Checks the health check of a definition. BLX_EINVAL, BLX_ENOMEM. */
int blx__vm_check_probe(const char *name, const struct blx__vm *vm, blx_error *error);

/* Checks a client's change of a VM. before or after is NULL if there is no such record.
 * BLX_EINVAL: the definition contradicts itself. BLX_EPERM: only members may do that.
 * BLX_ECONFLICT: the VM must be stopped first. *ret_why is a constant text. */
int blx__vm_check(const char *name, const struct blx__vm *before, const struct blx__vm *after,
	const char **ret_why);

#endif
