/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps images of other formats from being used as raw ones. A guest would see the metadata of such
 * an image as its disk, and would destroy the image by its first write. */
#ifndef BLX_HELPER_FORMATS_H
#define BLX_HELPER_FORMATS_H

#include "disks.h"

/* Returns the format of the image, such as "qcow2". NULL: it is raw, or cannot be read. */
const char *format_of(const struct disk *disk);

/* BLX_ECONFLICT: the runner attaches a volume as raw that has another format. */
int formats_check(struct vm *vm, const struct runner *runner);

#endif
