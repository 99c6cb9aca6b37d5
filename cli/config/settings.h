/* SPDX-License-Identifier: Apache-2.0 */
/* The names of the settings that members act on. */
#ifndef BLX_SETTINGS_H
#define BLX_SETTINGS_H

#include <stddef.h>

/* Returns NULL after the last one. */
const char *settings_name(size_t i);

#endif
