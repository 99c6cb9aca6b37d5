/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a guest from a drive that another VM writes. Not every hypervisor locks its images, and
 * only a host knows which disks are drives: several guests may well write one share.
 * Loop thread only.
 */
#ifndef BLX_HOST_VM_RIVALS_H
#define BLX_HOST_VM_RIVALS_H

#include "vm/host/vm_job.h"

/* Sets the refusal of the job's inspection, unless it has one, if another VM that is not idle
 * declares one of its drives. A VM that has run since its start is never refused, so no newcomer
 * keeps it from a restart or a failover. Fails with BLX_ENOMEM. */
int blx__vm_job_refuse_taken_drives(struct blx__vm_job *job);

#endif
