/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The members that autopilot leaves alone: /:config/autopilot.exempt lists names of members, zones
 * and regions, with commas between them. Pure.
 */
#ifndef BLX_RECORD_EXEMPT_H
#define BLX_RECORD_EXEMPT_H

#include "core/base/error.h"
#include "store/kv/tree.h"

#include <stdbool.h>
#include <stddef.h>

#define BLX__EXEMPT_NAME "autopilot.exempt"

/* BLX_EINVAL: the value is not such a list. */
int blx__exempt_check(const void *value, size_t len, blx_error *error);

/* Returns whether the list has the member, its zone, or a region that contains the zone. An invalid
 * list has all members, because nobody knows whom it means. */
bool blx__exempt_has(const struct blx__tree *tree, const char *name, const char *zone);

#endif
