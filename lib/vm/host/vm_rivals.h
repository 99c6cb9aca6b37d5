/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a guest from a drive that another VM writes. Not every hypervisor locks its images, and
 * only a host knows which disks are drives: several guests may well write one share.
 *
 * A file can have many paths, so the helper compares the files. It is asked only about VMs with a
 * disk of the same inode number, to keep the hung storage of others out of a start. Devices, and
 * files on FUSE, CIFS or 9p, have no such number: each is compared with all of its kind, and the
 * first start fails if one of those hangs. Loop thread only.
 */
#ifndef BLX_HOST_VM_RIVALS_H
#define BLX_HOST_VM_RIVALS_H

#include "store/kv/path.h"
#include "vm/host/vmm.h"

#define BLX__VM_SUSPECTS_MAX (2 * BLX__DISKS_MAX)

struct blx__vm_job;

/* The disks of other VMs that the next inspection compares. Zeroed: the search has not begun. */
struct blx__vm_suspects {
	size_t count;
	char paths[BLX__VM_SUSPECTS_MAX][BLX__VMM_PATH_SIZE];
	char names[BLX__VM_SUSPECTS_MAX][BLX_NAME_SIZE]; /* of their VMs */
	struct blx__key last;                            /* of the last VM that was searched */
};

/* Sets the refusal of the job's inspection, unless it has one, if another VM that is not idle
 * declares one of its drives. If that leaves the job with suspects, inspect and call this again. A
 * VM that has run since its start is never refused, so no newcomer keeps it from a restart or a
 * failover. Fails with BLX_ENOMEM. */
int blx__vm_job_refuse_taken_drives(struct blx__vm_job *job);

#endif
