/* SPDX-License-Identifier: Apache-2.0 */
/* The errors of the host's file system, with their remedies. Any thread. */
#ifndef BLX_SYS_FILES_FAIL_H
#define BLX_SYS_FILES_FAIL_H

#include "core/base/error.h"

/* Sets the error of the operation what, and returns its code. Blocks. */
int blx__files_fail(blx_error *error, const char *what, const char *path, int errnum);

#endif
