/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A decoded record that owns its memory, including its unknown fields ("extra"). Pure.
 *
 *	BLX__CLEANUP_RECORD struct blx__service *service = NULL;
 *	int rv = blx__record_create(table, blx__tree_child(tree, table->dir, name), &service);
 *
 * A copy of the struct borrows "extra" from the record.
 */
#ifndef BLX_STORE_RECORD_TABLE_OWNED_H
#define BLX_STORE_RECORD_TABLE_OWNED_H

#include "store/kv/tree.h"
#include "store/record/table/fields.h"

/* Decodes the item. ret_record is the address of a pointer to the table's struct.
 * BLX_ENOENT: item is NULL. BLX_EINVAL: the value is no such record. BLX_ENOMEM. */
int blx__record_create(
	const struct blx__record *table, const struct blx__item *item, void *ret_record);

/* Frees a record of blx__record_create(). NULL is allowed. */
void blx__record_destroy(void *record);

static inline void blx__record_destroyp(void *record)
{
	blx__record_destroy(*(void **)record);
}

/* Destroys the record when the variable goes out of scope. */
#define BLX__CLEANUP_RECORD __attribute__((cleanup(blx__record_destroyp)))

#endif
