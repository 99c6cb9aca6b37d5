/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the rules of vm/vm_fit.h to what the helper has found on this host. Loop thread only. */
#ifndef BLX_HOST_VM_FITS_H
#define BLX_HOST_VM_FITS_H

#include "vm/host/vm_job.h"

/* Returns how this host fits the VM. job: an inspection that has ended. */
enum blx__vm_fit blx__vm_job_fit(const struct blx__vm_job *job);

/* Returns whether the VM's guest could not continue on this host, and then why. job: likewise.
 * is_forced: as in struct blx__vm_transfer. */
bool blx__vm_job_must_boot(const struct blx__vm_job *job, const struct blx__tree *tree,
	bool is_forced, char ret_why[BLX__DETAIL_MAX]);

/* Writes into the record how its guest runs here. Returns whether that has changed it. */
bool blx__vm_take_engine(const struct blx__vmm_engine *engine, struct blx__vm *vm);

#endif
