/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Measures the work of guards. Entries are applied on the loop thread of every member, so
 * this work delays everything else. All members measure the same amount, so the result may
 * decide whether a transaction succeeds. The meter also caches the last count of children,
 * because guards often ask for the same one in a row. Plain memory; all zero is empty. Pure.
 */
#ifndef BLX_STORE_METER_H
#define BLX_STORE_METER_H

#include "store/kv/path.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct blx__meter {
	uint64_t guards;   /* guards checked */
	uint64_t json;     /* bytes of values read for guards on fields */
	uint64_t asked;    /* bytes of the fields that guards ask for */
	uint64_t children; /* children counted */
	uint64_t json_max; /* guards beyond it are not checked; 0: no bound */
	bool is_v1;        /* guards on fields are those of kv/fields_v1.h */

	/* The cached count: the children of key, up to limit, in the tree with these items and
	 * hash. */
	uint64_t limit; /* 0: nothing is cached */
	uint64_t count;
	uint64_t items;
	uint64_t hash;
	size_t key_len;
	uint8_t key[BLX__KEY_LEN_MAX]; /* last, because it need not be zeroed */
};

static inline void blx__meter_init(struct blx__meter *meter, uint64_t json_max)
{
	memset(meter, 0, offsetof(struct blx__meter, key));
	meter->json_max = json_max;
}

#endif
