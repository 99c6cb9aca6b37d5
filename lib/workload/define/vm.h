/* SPDX-License-Identifier: Apache-2.0 */
/* What the functions for VMs share. */
#ifndef BLX_KIT_VM_H
#define BLX_KIT_VM_H

#include "store/record/table/structs.h"

#include <blixard/vm.h>

/* Reads and checks the definition in a program's record. Free *ret_vm with blx__free(). */
int blx__vm_definition_read(const blx_record *record, struct blx__vm **ret_vm, blx_error *error);

/* Writes the definition into the record of a VM, which is zeroed if the VM is new. BLX_ECONFLICT.
 */
int blx__vm_definition_take(
	const char *name, const struct blx__vm *from, struct blx__vm *vm, blx_error *error);

/* The same without the checks. vm is a copy of before. */
void blx__vm_definition_merge(
	const struct blx__vm *from, const struct blx__vm *before, struct blx__vm *vm);

/* Asks for a start in the record, with the node, force and by of opts. */
void blx__vm_set_running(struct blx__vm *vm, const blx_vm_opts *opts);

int blx__vm_absent(blx_error *error, const char *name);

#endif
