/* SPDX-License-Identifier: Apache-2.0 */
/* Which values of a VM's record reach the guest. That depends on the runner. */
#ifndef BLX_OPS_VM_ADDRESSES_H
#define BLX_OPS_VM_ADDRESSES_H

#include "ops/vm/call.h"

/* BLX_EINVAL: one of the caller's fields has no effect with the runner. record is the new
 * definition. */
int blx__vm_addresses_check(const struct vm_call *call, const json_t *fields, const json_t *runner,
	const blx_record *record, blx_error *error);

/* Replaces each value that the field "runner" ignores by the runner's own, and lists it in the
 * field "ignored". */
void blx__vm_addresses_correct(json_t *vm);

#endif
