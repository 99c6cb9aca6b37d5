/* SPDX-License-Identifier: Apache-2.0 */
/* The index of a table of sessions by their ids: a hash table of slots, with linear probing. */
#ifndef BLX_MACHINE_CALLERS_INDEX_H
#define BLX_MACHINE_CALLERS_INDEX_H

#include "store/machine/session/callers.h"

/* Returns the slot of the session, or BLX__CALLERS_NONE. */
uint32_t blx__callers_index_find(const struct blx__callers *callers, uint64_t id);

void blx__callers_index_add(struct blx__callers *callers, uint64_t id, uint32_t slot);

/* Must be called while the slot still holds the session. */
void blx__callers_index_remove(struct blx__callers *callers, uint32_t slot);

/* Makes room in the index and the links for one more page. BLX_ENOMEM. */
int blx__callers_index_grow(struct blx__callers *callers);

#endif
