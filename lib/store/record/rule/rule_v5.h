/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Below cluster version 6, an entry may come from a leader of release 0.3, or from its log. To that
 * release, a field of version 6 is a user's own key, which anybody with the right "write" may set.
 * All replicas must decide alike, so the rules must not see such a field. The same holds for
 * the fields of each later version. Pure.
 */
#ifndef BLX_RECORD_RULE_V5_H
#define BLX_RECORD_RULE_V5_H

#include <stdint.h>

/* Clears these fields in a decoded service or VM, which may be NULL. Other kinds stay whole. */
void blx__rule_hide_later_fields(int kind, void *record, uint32_t version);

#endif
