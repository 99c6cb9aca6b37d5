/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether a guest that boots on this host would find its state. It compares the runner's
 * volumes, the request's "disks" and "scratch", and the request's "storage", which is what the
 * cluster has recorded of earlier starts (store/record/vm/vm_storage.h).
 */
#ifndef BLX_HELPER_STORAGE_H
#define BLX_HELPER_STORAGE_H

#include "disks.h"

/* A survey asks only for the storage of the guest that runs, and leaves its QMP socket alone. */
bool storage_is_survey(const struct vm *vm);

bool storage_is_scratch(const struct vm *vm, const char *path);

/* Returns the path of the first disk that does not exist and may not be created, or "". */
const char *storage_missing(const struct vm *vm, const struct disks *disks);

/* BLX_ECONFLICT: the guest could not boot on this local disk, so a copy of it must not count as the
 * guest's either. */
int storage_check_source(struct vm *vm, const struct disk *disk);

/* Adds the results "undeclared", "tie", "refusal", "ids", "to_create" and "stale". */
int storage_describe(struct vm *vm, const struct runner *runner, const struct disks *disks);

#endif
