/* SPDX-License-Identifier: Apache-2.0 */
/* The disks of a VM's definition: from the caller, from its runner, and what they mean for moves.
 */
#ifndef BLX_OPS_VM_DISKS_H
#define BLX_OPS_VM_DISKS_H

#include "ops/vm/call.h"

/* Merges "disks" and "scratch" of fields into the record. Adds the other volumes of the runner,
 * which may be NULL, unless the VM runs. */
int blx__vm_disks_merge(const struct vm_call *call, const json_t *fields, const json_t *runner,
	blx_record *vm, blx_error *error);

/* Returns the path of a local disk in the list, preferably "."; "": there is none. */
const char *blx__vm_local_disk(const json_t *disks);

#endif
