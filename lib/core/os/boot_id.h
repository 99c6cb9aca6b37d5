/* SPDX-License-Identifier: Apache-2.0 */
/* The kernel's random id of the current boot. */
#ifndef BLX_OS_BOOT_ID_H
#define BLX_OS_BOOT_ID_H

#include "core/os/files.h"

#include <stdint.h>

#define BLX__BOOT_ID_PATH "/proc/sys/kernel/random/boot_id"

/* For a sandbox that hides that file, as ProcSubset=pid does. systemd fills it in from "%b". */
#define BLX__BOOT_ID_VARIABLE "BLIXARD_BOOT_ID"

/* Returns a digest of the id, which is equal for both sources. 0: neither has one. Blocks. */
uint64_t blx__boot_id_read(const struct blx__files *files);

#endif
