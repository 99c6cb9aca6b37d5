/* SPDX-License-Identifier: Apache-2.0 */
/* What the functions for VMs share. */
#ifndef BLX_KIT_VM_H
#define BLX_KIT_VM_H

#include "workload/define/edit.h"

#include <blixard/vm.h>

/* Writes the definition into the record of a VM, which is zeroed if the VM is new. BLX_ECONFLICT.
 */
int blx__vm_definition_take(
	const char *name, const struct blx__vm *from, struct blx__vm *vm, blx_error *error);

/* Asks for a start in the record, with the node, force and by of opts. */
void blx__vm_set_running(struct blx__vm *vm, const blx_vm_opts *opts);

int blx__vm_absent(blx_error *error, const char *name);

#endif
