/* SPDX-License-Identifier: Apache-2.0 */
/* Errors of the disk while a decoder reads. The fake disk itself fails only calls that change it.
 */
#ifndef BLX_TESTS_FUZZ_DISK_H
#define BLX_TESTS_FUZZ_DISK_H

#include "unit/cluster/wal/fake.h"

/* Makes the k-th call to the disk from now on fail with BLX_EIO, from 1. 0: none fails. Calls that
 * read count, too. */
void fuzz_disk_fail(struct fake *fake, unsigned k);

#endif
