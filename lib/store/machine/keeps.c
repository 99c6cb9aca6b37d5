/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/keeps.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/keep.h"
#include "store/kv/path.h"
#include "store/machine/keeps_impl.h"

#include <string.h>

static struct blx__asked *asked_of(struct blx__table_link *link)
{
	return blx__container_of(link, struct blx__asked, link);
}

int blx__keeps_init(struct blx__keeps *keeps)
{
	int rv;
	int i;

	*keeps = (struct blx__keeps){0};
	rv = blx__tree_create(&keeps->kept);
	for (i = 0; rv == 0 && i < BLX__KEEPS_MAPS; i++) {
		rv = blx__tree_create(&keeps->due[i]);
	}
	if (rv != 0) {
		blx__keeps_finish(keeps);
	}
	return rv;
}

/* ---- askers of a key --------------------------------------------------------------- */

struct blx__asked *blx__asked_find(
	const struct blx__keeps *keeps, const uint8_t *key, size_t key_len, bool children)
{
	struct blx__table_link *link;

	if (keeps->asked.count == 0) {
		return NULL; /* saves the hash, for each change */
	}
	link = blx__table_find(&keeps->asked, blx__hash(&keeps->hash_key, key, key_len));
	for (; link != NULL; link = blx__table_find_next(link)) {
		struct blx__asked *asked = asked_of(link);

		if (asked->children == children && asked->key_len == key_len &&
			memcmp(asked->key, key, key_len) == 0) {
			return asked;
		}
	}
	return NULL;
}

static void asked_drop(struct blx__keeps *keeps, struct blx__asked *asked)
{
	INVARIANT(keeps->children >= asked->children);
	keeps->children -= asked->children;
	blx__table_remove(&keeps->asked, &asked->link);
	blx__tree_unref(asked->askers);
	blx__free(asked);
}

static struct blx__asked *asked_make(
	struct blx__keeps *keeps, const uint8_t *key, size_t key_len, bool children)
{
	struct blx__asked *asked = blx__asked_find(keeps, key, key_len, children);

	if (asked != NULL) {
		return asked;
	}
	asked = blx__calloc(1, sizeof *asked + key_len);
	if (asked == NULL) {
		return NULL;
	}
	asked->children = children;
	asked->key_len = key_len;
	memcpy(asked->key, key, key_len);
	if (blx__tree_create(&asked->askers) != 0 ||
		blx__table_add(&keeps->asked, &asked->link,
			blx__hash(&keeps->hash_key, key, key_len)) != 0) {
		blx__tree_unref(asked->askers);
		blx__free(asked);
		return NULL;
	}
	keeps->children += children;
	return asked;
}

/* An item whose conditions are being added to the index, or removed. */
struct asking {
	struct blx__keeps *keeps;
	struct blx__item *item;
};

static int ask(const uint8_t *key, size_t key_len, bool children, void *data)
{
	const struct asking *asking = data;
	struct blx__asked *asked = asked_make(asking->keeps, key, key_len, children);
	int rv = asked != NULL ? 0 : BLX_ENOMEM;

	if (rv == 0) {
		blx__item_ref(asking->item);
		rv = blx__tree_put(&asked->askers, asking->item);
		if (rv != 0) {
			blx__item_unref(asking->item);
		}
	}
	return rv;
}

/* An item may have two conditions on the same key, so the entry may be gone already. */
static int ask_no_more(const uint8_t *key, size_t key_len, bool children, void *data)
{
	const struct asking *asking = data;
	struct blx__asked *asked = blx__asked_find(asking->keeps, key, key_len, children);
	bool found = false;
	int rv = 0;

	if (asked != NULL) {
		rv = blx__tree_delete(
			&asked->askers, blx__item_key(asking->item), asking->item->key_len, &found);
		if (rv == 0 && blx__tree_count(asked->askers) == 0) {
			asked_drop(asking->keeps, asked);
		}
	}
	return rv;
}

static int index_add(struct blx__keeps *keeps, struct blx__item *item)
{
	struct asking asking = {.keeps = keeps, .item = item};

	PRE(item->keep_len > 0);

	return blx__keep_each(blx__item_keep(item), item->keep_len, ask, &asking);
}

static int take_in(struct blx__keeps *keeps, struct blx__item *item)
{
	uint64_t count = blx__tree_count(keeps->kept);
	int rv = index_add(keeps, item);

	if (rv == 0) {
		blx__item_ref(item);
		rv = blx__tree_put(&keeps->kept, item);
		if (rv != 0) {
			blx__item_unref(item);
		}
	}
	if (rv == 0) {
		INVARIANT(blx__tree_count(keeps->kept) == count + 1); /* its predecessor is out */
	}
	return rv != 0 ? rv
		       : blx__keeps_mark(keeps, BLX__KEEPS_PUT, blx__item_key(item), item->key_len);
}

static int take_out(struct blx__keeps *keeps, struct blx__item *item)
{
	struct asking asking = {.keeps = keeps, .item = item};
	bool found;
	int rv = blx__keep_each(blx__item_keep(item), item->keep_len, ask_no_more, &asking);

	PRE(item->keep_len > 0);

	if (rv == 0) {
		rv = blx__tree_delete(&keeps->kept, blx__item_key(item), item->key_len, &found);
	}
	if (rv == 0) {
		INVARIANT(found); /* each item with conditions is in the index */
	}
	return rv;
}

/* ---- changes --------------------------------------------------------------------- */

/* Marks the askers about the children of each key above this one. */
static int mark_above(struct blx__keeps *keeps, const uint8_t *key, size_t key_len)
{
	size_t len = key_len;
	int rv = 0;

	while (rv == 0 && len > 0) {
		for (len--; len > 0 && key[len] != BLX__KEY_SEPARATOR; len--) {
		}
		if (blx__asked_find(keeps, key, len, true) != NULL) {
			rv = blx__keeps_mark(keeps, BLX__KEEPS_CHILDREN, key, len);
		}
	}
	return rv;
}

static int mark(struct blx__keeps *keeps, const struct blx__item *item, bool came_or_went)
{
	const uint8_t *key = blx__item_key(item);
	int rv = 0;

	if (blx__asked_find(keeps, key, item->key_len, false) != NULL) {
		rv = blx__keeps_mark(keeps, BLX__KEEPS_KEY, key, item->key_len);
	}
	if (rv == 0 && keeps->children > 0 && came_or_went) {
		rv = mark_above(keeps, key, item->key_len);
	}
	return rv;
}

void blx__keeps_changed(
	struct blx__keeps *keeps, struct blx__item *old_item, struct blx__item *new_item)
{
	const struct blx__item *item = new_item != NULL ? new_item : old_item;
	int rv = 0;

	PRE(item != NULL);
	if (old_item != NULL && new_item != NULL) {
		PRE(old_item->key_len == new_item->key_len);
	}

	if (keeps->nomem) {
		return;
	}
	if (old_item != NULL && old_item->keep_len > 0) {
		rv = take_out(keeps, old_item);
	}
	if (rv == 0 && new_item != NULL && new_item->keep_len > 0) {
		rv = take_in(keeps, new_item);
	}
	if (rv == 0 && keeps->asked.count > 0) {
		rv = mark(keeps, item, old_item == NULL || new_item == NULL);
	}
	keeps->nomem = rv != 0;
}

/* ---- the whole ------------------------------------------------------------------- */

void blx__keeps_finish(struct blx__keeps *keeps)
{
	struct blx__table_link *link;
	size_t at = 0;
	int i;

	while ((link = blx__table_first(&keeps->asked, &at)) != NULL) {
		asked_drop(keeps, asked_of(link));
	}
	POST(keeps->children == 0);
	blx__table_finish(&keeps->asked);
	blx__tree_unref(keeps->kept);
	keeps->kept = NULL;
	for (i = 0; i < BLX__KEEPS_MAPS; i++) {
		blx__tree_unref(keeps->due[i]);
		keeps->due[i] = NULL;
	}
}

int blx__keeps_of(struct blx__tree *kept, struct blx__tree *const due[BLX__KEEPS_MAPS],
	const struct blx__hash_key *hash_key, struct blx__keeps *ret_keeps)
{
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, kept, NULL, 0);
	int i;

	*ret_keeps = (struct blx__keeps){.kept = blx__tree_ref(kept), .hash_key = *hash_key};
	for (i = 0; i < BLX__KEEPS_MAPS; i++) {
		ret_keeps->due[i] = blx__tree_ref(due[i]);
	}
	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		if (index_add(ret_keeps, item) != 0) {
			blx__keeps_finish(ret_keeps);
			return BLX_ENOMEM;
		}
	}
	return 0;
}

void blx__keeps_become(struct blx__keeps *keeps, struct blx__keeps *other)
{
	PRE(keeps != other);
	PRE(!other->nomem); /* an incomplete index would forget conditions */

	blx__keeps_finish(keeps);
	*keeps = *other;
}
