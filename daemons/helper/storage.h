/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides whether a guest that boots on this host would find its state. It compares the runner's
 * volumes, the request's "disks" and "scratch", and the request's "storage", which is what the
 * cluster has recorded of earlier starts (store/record/vm_storage.h).
 */
#ifndef BLX_HELPER_STORAGE_H
#define BLX_HELPER_STORAGE_H

#include "disks.h"

/* A survey asks only for the storage of the guest that runs, and leaves its QMP socket alone. */
bool storage_is_survey(const struct vm *vm);

/* Returns the path of the first disk that does not exist and may not be created, or "". */
const char *storage_missing(const struct vm *vm, const struct disks *disks);

/* Adds the results "undeclared", "tie", "refusal", "ids" and "to_create". */
int storage_describe(struct vm *vm, const struct runner *runner, const struct disks *disks);

#endif
