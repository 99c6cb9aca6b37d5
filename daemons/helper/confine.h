/* SPDX-License-Identifier: Apache-2.0 */
/* The Landlock rules of an rsync, which runs as root in a directory that others can change. */
#ifndef BLX_HELPER_CONFINE_H
#define BLX_HELPER_CONFINE_H

#include <stdbool.h>

/* Lets this process and its children read only the files below the working directory, and those
 * that the programs at both paths need to run. They can write only below that directory, and only
 * with writes. Does nothing on a kernel without Landlock, or before Linux 5.19. */
void confine(const char *program, const char *helper, bool writes);

#endif
