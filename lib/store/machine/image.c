/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/image.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/image_impl.h"
#include "store/machine/session/caller.h"
#include "store/machine/shard/ledger.h"
#include "store/kv/keep.h"

#include <stdlib.h>
#include <string.h>

/* In a file, the ledger is the map after those of the conditions. */
#define LEDGER_MAP BLX__KEEPS_MAPS

struct blx__image *blx__image_ref(struct blx__image *image)
{
	uint32_t refs = atomic_fetch_add_explicit(&image->refs, 1, memory_order_relaxed);

	PRE(refs > 0);
	return image;
}

void blx__image_unref(struct blx__image *image)
{
	uint32_t refs;
	unsigned i;

	if (image == NULL) {
		return;
	}
	refs = atomic_fetch_sub_explicit(&image->refs, 1, memory_order_acq_rel);
	PRE(refs > 0);
	if (refs != 1) {
		return;
	}
	blx__tree_unref(image->tree);
	blx__tree_unref(image->kept);
	blx__tree_unref(image->ledger);
	for (i = 0; i < BLX__KEEPS_MAPS; i++) {
		blx__tree_unref(image->due[i]);
	}
	blx__callers_set_finish(&image->callers);
	blx__free(image);
}

const struct blx__image_meta *blx__image_meta(const struct blx__image *image)
{
	return &image->meta;
}

const struct blx__tree *blx__image_tree(const struct blx__image *image)
{
	return image->tree;
}

const struct blx__tree *blx__image_ledger(const struct blx__image *image)
{
	return image->ledger;
}

uint64_t blx__image_items(const struct blx__image *image)
{
	return blx__tree_count(image->tree);
}

uint64_t blx__image_sessions(const struct blx__image *image)
{
	return image->callers.count;
}

void blx__image_advance(struct blx__image *image, const struct blx__image_meta *meta)
{
	PRE(atomic_load(&image->refs) == 1);
	PRE(meta->index >= image->meta.index && meta->term >= image->meta.term);
	PRE(meta->revision >= image->meta.revision);

	image->meta = *meta;
}

uint64_t blx__image_hash(const struct blx__image *image)
{
	return blx__content_hash(image->tree, image->ledger, image->due, &image->callers);
}

int blx__image_each_item(const struct blx__image *image,
	int (*cb)(const struct blx__item *item, void *data), void *data)
{
	struct blx__cursor cursor;
	struct blx__item *item = blx__cursor_seek(&cursor, image->tree, NULL, 0);
	int rv = 0;

	while (rv == 0 && item != NULL) {
		rv = cb(item, data);
		item = blx__cursor_next(&cursor);
	}
	return rv;
}

int blx__image_each_session(const struct blx__image *image,
	int (*cb)(uint64_t id, const void *state, size_t len, void *data), void *data)
{
	return blx__callers_set_each(&image->callers, cb, data);
}

static int compare_ids(const void *a, const void *b)
{
	uint64_t x = (*(const struct blx__caller *const *)a)->id;
	uint64_t y = (*(const struct blx__caller *const *)b)->id;

	return (x > y) - (x < y);
}

int blx__image_sessions_since(
	const struct blx__image *image, uint64_t index, struct blx__image_sessions *ret_sessions)
{
	const struct blx__callers_set *set = &image->callers;
	struct blx__image_sessions sessions = {.floor_ms = set->floor_ms,
		.list = blx__calloc(set->count + 1, sizeof *sessions.list)};
	uint32_t slot;

	if (sessions.list == NULL) {
		return BLX_ENOMEM;
	}
	for (slot = 0; slot < set->pages_count * BLX__CALLERS_PAGE; slot++) {
		const struct blx__caller *caller = blx__callers_set_at(set, slot);

		if (caller != NULL && caller->used_index >= index) {
			sessions.list[sessions.count++] = caller;
		}
	}
	qsort(sessions.list, sessions.count, sizeof *sessions.list, compare_ids);
	*ret_sessions = sessions;
	return 0;
}

int blx__image_each_due(const struct blx__image *image,
	int (*cb)(unsigned map, const struct blx__item *item, void *data), void *data)
{
	unsigned map;
	int rv = 0;

	for (map = 0; rv == 0 && map <= LEDGER_MAP; map++) {
		const struct blx__tree *tree = map == LEDGER_MAP ? image->ledger : image->due[map];
		struct blx__cursor cursor;
		const struct blx__item *item = blx__cursor_seek(&cursor, tree, NULL, 0);

		for (; rv == 0 && item != NULL; item = blx__cursor_next(&cursor)) {
			rv = cb(map, item, data);
		}
	}
	return rv;
}

/* ---- building one from a file --------------------------------------------------- */

struct blx__image_builder {
	struct blx__image *image; /* owned; NULL after blx__image_builder_finish() */
	/* Collects the items as long as they come in order of their keys. Paths in order, as a
	 * file has them, mostly are. image->tree is NULL until then. */
	struct blx__tree_build run;
	/* The item with the greatest key, borrowed; NULL if there is none. */
	const struct blx__item *last;
};

static int trees_create(struct blx__image *image)
{
	int rv = blx__tree_create(&image->kept);
	unsigned i;

	for (i = 0; rv == 0 && i < BLX__KEEPS_MAPS; i++) {
		rv = blx__tree_create(&image->due[i]);
	}
	return rv != 0 ? rv : blx__tree_create(&image->ledger);
}

int blx__image_builder_create(
	const struct blx__image_meta *meta, struct blx__image_builder **ret_builder)
{
	struct blx__image_builder *builder = blx__calloc(1, sizeof *builder);
	struct blx__image *image = blx__calloc(1, sizeof *image);

	if (image != NULL) {
		image->refs = 1;
	}
	if (builder == NULL || image == NULL || trees_create(image) != 0) {
		blx__image_unref(image);
		blx__free(builder);
		return BLX_ENOMEM;
	}
	image->meta = *meta;
	builder->image = image;
	*ret_builder = builder;
	return 0;
}

static int run_end(struct blx__image_builder *builder)
{
	PRE(builder->image != NULL);

	return builder->image->tree != NULL
		       ? 0
		       : blx__tree_build_finish(&builder->run, &builder->image->tree);
}

static bool keep_is_valid(const struct blx__image_item *item)
{
	return item->keep_len == 0 ||
	       (blx__keep_check(item->keep, item->keep_len, false, NULL) == 0 &&
		       !blx__keep_is_none(item->keep, item->keep_len));
}

/* Returns whether the key is greater than all before. It is then new. */
static bool is_last(const struct blx__image_builder *builder, const uint8_t *key, size_t key_len)
{
	const struct blx__item *last = builder->last;

	return last == NULL || blx__key_compare(last->bytes, last->key_len, key, key_len) < 0;
}

static bool item_is_valid(const struct blx__image_meta *meta, const struct blx__image_item *item)
{
	return item->key_len > 0 && blx__key_valid(item->key, item->key_len) &&
	       item->value_len <= BLX_VALUE_LEN_MAX && item->create_revision >= 1 &&
	       item->create_revision <= item->mod_revision &&
	       item->mod_revision <= meta->revision && item->version >= 1 && keep_is_valid(item);
}

int blx__image_item_create(const struct blx__image_meta *meta, const struct blx__image_item *from,
	struct blx__item **ret_item)
{
	struct blx__item_parts parts = {.key = from->key,
		.key_len = from->key_len,
		.value = from->value,
		.value_len = from->value_len,
		.keep = from->keep,
		.keep_len = from->keep_len};
	struct blx__item *item;

	if (!item_is_valid(meta, from)) {
		return BLX_ECORRUPT;
	}
	item = blx__item_create_of(&parts);
	if (item == NULL) {
		return BLX_ENOMEM;
	}
	item->create_revision = from->create_revision;
	item->mod_revision = from->mod_revision;
	item->version = from->version;
	*ret_item = item;
	return 0;
}

/* Prepares for an item that is out of order. BLX_ECORRUPT: its key exists already. */
static int check_new(struct blx__image_builder *builder, const struct blx__item *item)
{
	int rv = run_end(builder);

	if (rv == 0 &&
		blx__tree_get(builder->image->tree, blx__item_key(item), item->key_len) != NULL) {
		return BLX_ECORRUPT;
	}
	return rv;
}

int blx__image_builder_take_item(struct blx__image_builder *builder, struct blx__item *item)
{
	bool is_greatest = is_last(builder, blx__item_key(item), item->key_len);
	int rv;

	PRE(builder->image != NULL);

	rv = is_greatest ? 0 : check_new(builder, item);
	if (rv == 0) {
		rv = builder->image->tree != NULL ? blx__tree_put(&builder->image->tree, item)
						  : blx__tree_build_add(&builder->run, item);
	}
	if (rv != 0) {
		blx__item_unref(item);
		return rv;
	}
	if (is_greatest) {
		builder->last = item;
	}
	if (item->keep_len > 0) {
		blx__item_ref(item);
		rv = blx__tree_put(&builder->image->kept, item);
		if (rv != 0) {
			blx__item_unref(item);
		}
	}
	return rv;
}

int blx__image_builder_add_item(
	struct blx__image_builder *builder, const struct blx__image_item *from)
{
	struct blx__item *item;
	int rv;

	PRE(builder->image != NULL);

	rv = blx__image_item_create(&builder->image->meta, from, &item);
	return rv != 0 ? rv : blx__image_builder_take_item(builder, item);
}

int blx__image_builder_add_session(
	struct blx__image_builder *builder, uint64_t id, const void *state, size_t len)
{
	PRE(builder->image != NULL);

	return blx__callers_set_add(&builder->image->callers, id, state, len);
}

static int due_check(const struct blx__item *item, unsigned map)
{
	if (map == LEDGER_MAP) {
		return blx__ledger_item_check(item);
	}
	return (map == BLX__KEEPS_TURN || blx__key_valid(blx__item_key(item), item->key_len)) &&
			       blx__keeps_due_valid(item, map)
		       ? 0
		       : BLX_ECORRUPT;
}

int blx__image_builder_add_due(struct blx__image_builder *builder, unsigned map,
	const struct blx__key *key, const void *value, size_t value_len)
{
	struct blx__tree **tree;
	struct blx__item *item;
	int rv;

	PRE(builder->image != NULL);

	tree = map < LEDGER_MAP ? &builder->image->due[map] : &builder->image->ledger;
	if (map > LEDGER_MAP || blx__tree_get(*tree, key->bytes, key->len) != NULL) {
		return BLX_ECORRUPT;
	}
	item = blx__item_create(key->bytes, key->len, value, value_len);
	if (item == NULL) {
		return BLX_ENOMEM;
	}
	rv = due_check(item, map);
	rv = rv != 0 ? rv : blx__tree_put(tree, item);
	if (rv != 0) {
		blx__item_unref(item);
	}
	return rv;
}

int blx__image_builder_finish(struct blx__image_builder *builder, struct blx__image **ret_image)
{
	int rv;

	PRE(builder->image != NULL);

	rv = run_end(builder);
	if (rv != 0) {
		return rv;
	}
	POST(blx__tree_count(builder->image->kept) <= blx__tree_count(builder->image->tree));
	*ret_image = builder->image;
	builder->image = NULL;
	return 0;
}

void blx__image_builder_destroy(struct blx__image_builder *builder)
{
	if (builder != NULL) {
		blx__tree_build_drop(&builder->run);
		blx__image_unref(builder->image);
		blx__free(builder);
	}
}
