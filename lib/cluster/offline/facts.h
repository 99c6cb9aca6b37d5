/* SPDX-License-Identifier: Apache-2.0 */
/* What a program needs to know of the sources of a recovery (BLX_RECOVER_JSON). */
#ifndef BLX_OFFLINE_FACTS_H
#define BLX_OFFLINE_FACTS_H

#include "cluster/offline/sources.h"

/* Returns the JSON, which blx_free() can free. NULL: out of memory. */
char *blx__facts_text(const struct blx__sources *sources, const char *plan);

#endif
