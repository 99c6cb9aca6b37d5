/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of the conditions' index. keeps.c maintains the index, keeps_settle.c checks
 * what is due. */
#ifndef BLX_MACHINE_KEEPS_IMPL_H
#define BLX_MACHINE_KEEPS_IMPL_H

#include "store/machine/keeps.h"

/* A key that conditions refer to. */
struct blx__asked {
	struct blx__table_link link;
	struct blx__tree *askers; /* owned: the items with these conditions, shared */
	bool children;            /* the conditions are about the children of the key */
	size_t key_len;
	uint8_t key[];
};

struct blx__asked *blx__asked_find(
	const struct blx__keeps *keeps, const uint8_t *key, size_t key_len, bool children);

/* Marks the value, or all askers of the key, as due. BLX_ENOMEM. */
int blx__keeps_mark(
	struct blx__keeps *keeps, enum blx__keeps_kind kind, const uint8_t *key, size_t key_len);

#endif
