/* SPDX-License-Identifier: Apache-2.0 */
/* Predicts from the nodes' reports how a running guest would move to each of them. */
#ifndef BLX_OPS_VM_MOVES_H
#define BLX_OPS_VM_MOVES_H

#include "ops/vm/call.h"

/* runner is the inspection on the VM's host. Returns "targets" of docs/schema/common.json. NULL:
 * the guest does not run, its disks tie it to its host, or the nodes cannot be read. */
json_t *blx__vm_predict_moves(
	const struct vm_call *call, const blx_record *vm, const json_t *runner);

#endif
