/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks conditions after a transaction in an entry of format 1 (machine_v1.c). A round takes all
 * values that are due, in ascending order of keys, and rounds follow until none is due. The order
 * decides the result if one value lives while another is absent. Never change it.
 */
#include "store/kv/keep.h"
#include "store/machine/keeps_impl.h"

static int round_add(struct blx__tree **round, struct blx__item *item)
{
	int rv;

	blx__item_ref(item);
	rv = blx__tree_put(round, item);
	if (rv != 0) {
		blx__item_unref(item);
	}
	return rv;
}

/* Adds the values that an entry of the map of this kind stands for. */
static int round_add_due(struct blx__tree **round, const struct blx__keeps *keeps, unsigned kind,
	const struct blx__item *due)
{
	const struct blx__asked *asked;
	struct blx__cursor cursor;
	struct blx__item *item;
	int rv = 0;

	if (kind == BLX__KEEPS_PUT) {
		item = blx__tree_get(keeps->kept, blx__item_key(due), due->key_len);
		return item != NULL ? round_add(round, item) : 0;
	}
	asked = blx__asked_find(
		keeps, blx__item_key(due), due->key_len, kind == BLX__KEEPS_CHILDREN);
	item = asked != NULL ? blx__cursor_seek(&cursor, asked->askers, NULL, 0) : NULL;
	for (; rv == 0 && item != NULL; item = blx__cursor_next(&cursor)) {
		rv = round_add(round, item);
	}
	return rv;
}

/* Moves what is due of one kind into the round. */
static int round_take(struct blx__tree **round, struct blx__keeps *keeps, unsigned kind)
{
	struct blx__tree *due = keeps->due[kind];
	const struct blx__item *item;
	struct blx__cursor cursor;
	struct blx__tree *empty;
	int rv = blx__tree_create(&empty);

	if (rv != 0) {
		return rv;
	}
	keeps->due[kind] = empty;
	item = blx__cursor_seek(&cursor, due, NULL, 0);
	for (; rv == 0 && item != NULL; item = blx__cursor_next(&cursor)) {
		rv = round_add_due(round, keeps, kind, item);
	}
	blx__tree_unref(due);
	return rv;
}

static int round_look(const struct blx__tree *round, struct blx__tree *const *tree,
	blx__keeps_remove remove, void *data)
{
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, round, NULL, 0);
	struct blx__meter meter;
	int rv = 0;

	blx__meter_init(&meter, 0);
	meter.is_v1 = true;
	for (; rv == 0 && item != NULL; item = blx__cursor_next(&cursor)) {
		const uint8_t *cause;
		size_t cause_len;
		bool holds;

		rv = blx__keep_holds(*tree, blx__item_keep(item), item->keep_len, &meter, &holds,
			&cause, &cause_len);
		if (rv == 0 && !holds) {
			rv = remove(item, cause, cause_len, data);
		}
	}
	return rv;
}

int blx__keeps_settle_v1(struct blx__keeps *keeps, struct blx__tree *const *tree,
	blx__keeps_remove remove, void *data)
{
	int rv = 0;

	while (rv == 0 && !keeps->nomem && blx__keeps_behind(keeps)) {
		struct blx__tree *round = NULL;
		unsigned kind;

		rv = blx__tree_create(&round);
		for (kind = 0; rv == 0 && kind < BLX__KEEPS_TURN; kind++) {
			rv = round_take(&round, keeps, kind);
		}
		if (rv == 0) {
			rv = round_look(round, tree, remove, data);
		}
		blx__tree_unref(round);
	}
	return keeps->nomem ? BLX_ENOMEM : rv;
}
