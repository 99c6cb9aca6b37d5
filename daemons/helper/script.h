/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the text of bin/microvm-run without running it. */
#ifndef BLX_HELPER_SCRIPT_H
#define BLX_HELPER_SCRIPT_H

#include "facts.h"

/* Returns a new list with the program and the arguments of the last "exec", or NULL without memory.
 * Variables stay as they are. Sets facts->unknown if the hypervisor may get other arguments. */
json_t *script_command(const char *script, struct facts *facts);

/* Returns whether the lines before that command seem to create the image. */
bool script_creates(const char *script, const char *path);

#endif
