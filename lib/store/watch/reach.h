/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which slots a pattern reaches. A pattern is narrow for a prefix if all its matches are at or
 * below one <prefix>/<x>, so that they move together. It is wide if it may match in every slot.
 * Pure.
 */
#ifndef BLX_WATCH_REACH_H
#define BLX_WATCH_REACH_H

#include "store/kv/pattern.h"
#include "store/kv/slots.h"

enum blx__reach { BLX__REACH_NONE = 0, BLX__REACH_NARROW, BLX__REACH_WIDE };

enum blx__reach blx__reach_of(const struct blx__pattern *pattern, const struct blx__prefix *prefix);

/* Returns the slot of a narrow pattern. */
unsigned blx__reach_slot(const struct blx__pattern *pattern, const struct blx__prefix *prefix);

/* Returns in how many of the slots the pattern may match. */
unsigned blx__reach_count(const struct blx__pattern *pattern, const struct blx__slice *slice);

#endif
