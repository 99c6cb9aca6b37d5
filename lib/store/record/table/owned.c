/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/owned.h"

#include "core/base/assert.h"
#include "core/base/mem.h"

#include <string.h>

/* The table precedes the struct, so that one function destroys every kind of record. */
struct owned {
	const struct blx__record *table;
	max_align_t record[];
};

int blx__record_create(
	const struct blx__record *table, const struct blx__item *item, void *ret_record)
{
	struct owned *owned;
	void *record;
	int rv;

	PRE(table->extra_at != 0);

	if (item == NULL) {
		return BLX_ENOENT;
	}
	owned = blx__malloc(sizeof *owned + table->size);
	if (owned == NULL) {
		return BLX_ENOMEM;
	}
	owned->table = table;
	record = owned->record;
	rv = blx__record_decode(table, blx__item_value(item), item->value_len, record, NULL);
	if (rv != 0) {
		blx__free(owned);
		return rv;
	}
	memcpy(ret_record, (const void *)&record, sizeof record);
	return 0;
}

void blx__record_destroy(void *record)
{
	if (record != NULL) {
		struct owned *owned = blx__container_of(record, struct owned, record);

		blx__free(*(char **)(void *)((char *)record + owned->table->extra_at));
		blx__free(owned);
	}
}
