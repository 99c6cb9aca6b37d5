/* SPDX-License-Identifier: Apache-2.0 */
/* The names of the settings that members act on. */
#ifndef BLX_SETTINGS_H
#define BLX_SETTINGS_H

#include <stddef.h>

struct ctx;

/* Returns NULL after the last one. */
const char *settings_name(size_t i);
/* Prints a hint for a name that no member acts on. A program may use it, or it is a typing
 * error. */
void settings_hint_unknown(const struct ctx *ctx, const char *name);

#endif
