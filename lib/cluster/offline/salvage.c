/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the first state of the new cluster. salvage_read.c reads the old one. */
#include "cluster/offline/salvage.h"

#include "cluster/group/ancestry.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/kv/json.h"
#include "store/kv/path.h"
#include "store/machine/keeps.h"
#include "store/record/cluster/ancestors.h"
#include "store/record/cluster/recover.h"
#include "store/record/service/leftovers.h"
#include "store/record/table/fields.h"

#include <blixard/record.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The clock counts revisions from the beginning of 2026, faster than a cluster writes on average.
 * It takes 500 years to use half of all revisions, so a later time is that of a wrong clock. */
#define CLOCK_EPOCH_MS     INT64_C(1767225600000)
#define REVISIONS_PER_MS   256
#define CLOCK_REVISION_MAX (UINT64_C(1) << 52)

struct blx__salvage_start blx__salvage_start_of(const struct blx__image *image)
{
	uint64_t hash = blx__image_hash(image) ^ blx__image_meta(image)->revision;

	return (struct blx__salvage_start){.salt = hash != 0 ? hash : 1,
		.revision = blx__image_meta(image)->revision + BLX__RECOVERY_STEP};
}

static uint64_t revision_at(int64_t wall_ms)
{
	uint64_t ms = wall_ms > CLOCK_EPOCH_MS ? (uint64_t)(wall_ms - CLOCK_EPOCH_MS) : 0;

	return ms < CLOCK_REVISION_MAX / REVISIONS_PER_MS ? ms * REVISIONS_PER_MS : 0;
}

/* The time of day orders the recoveries from different backups. The age of the content orders those
 * of a cluster that is ahead of the clock, as it is soon after a recovery of its own. */
struct blx__salvage_start blx__salvage_start_at(
	const struct blx__image_meta *old, int64_t wall_ms, uint64_t random)
{
	uint64_t now = revision_at(wall_ms);
	uint64_t then = revision_at(old->time_ms);
	uint64_t revision = old->revision;

	if (then != 0 && then < now && revision < CLOCK_REVISION_MAX / 2) {
		revision += now - then;
	}
	revision += BLX__RECOVERY_STEP;
	return (struct blx__salvage_start){
		.salt = random, .revision = revision > now ? revision : now};
}

static void note_key(uint8_t ret_key[BLX__KEY_LEN_MAX], size_t *ret_len)
{
	static const char path[] = BLX__SALVAGE_KEY;
	bool dir;
	int rv = blx__path_parse(path, sizeof path - 1, ret_key, ret_len, &dir, NULL);

	POST(rv == 0);
}

/* Depends only on its arguments, so it is the same on every host. The caller frees it
 * with blx__free(). */
static char *note_text(const struct blx__image *image, struct blx__salvage_start start)
{
	const struct blx__image_meta *meta = blx__image_meta(image);
	char cluster_id[BLX__CLUSTER_ID_TEXT];
	char salt[17];
	json_t *root;
	char *text;

	blx__cluster_id_text(meta->cluster_id, cluster_id);
	(void)snprintf(salt, sizeof salt, "%016llx", (unsigned long long)start.salt);
	root = json_pack("{s:s, s:I, s:I, s:I, s:s}", "from_cluster", cluster_id, "from_index",
		(json_int_t)meta->index, "from_term", (json_int_t)meta->term, "from_revision",
		(json_int_t)meta->revision, "salt", salt);
	text = json_object_set_new(root, "hosts", json_array()) == 0 &&
			       blx__ancestors_pass_on(blx__image_tree(image), root) == 0 &&
			       blx__image_each_item(image, blx__recovery_add_host,
				       json_object_get(root, "hosts")) == 0
		       ? blx__json_text(root, JSON_COMPACT)
		       : NULL;
	json_decref(root);
	return text;
}

struct rebase {
	struct blx__image_builder *builder;
	struct blx__image_item note;
	bool note_added;
	const char *fence;  /* its value */
	const char *former; /* likewise; NULL: none */
};

static int add_note(struct rebase *rebase)
{
	PRE(!rebase->note_added);

	rebase->note_added = true;
	return blx__image_builder_add_item(rebase->builder, &rebase->note);
}

static int add_new(const struct rebase *rebase, const char *key, size_t key_len, const char *value)
{
	struct blx__image_item item = rebase->note;

	PRE(rebase->note_added);

	item.key = (const uint8_t *)key;
	item.key_len = key_len;
	item.value = (const uint8_t *)value;
	item.value_len = strlen(value);
	item.create_revision = item.mod_revision;
	item.version = 1;
	return blx__image_builder_add_item(rebase->builder, &item);
}

/* Returns whether the item is of a previous recovery, and this one replaces it. */
static bool is_replaced(const struct blx__item *item)
{
	return blx__key_compare(blx__item_key(item), item->key_len,
		       (const uint8_t *)BLX__RECOVER_FENCE_KEY, BLX__RECOVER_FENCE_LEN) == 0 ||
	       blx__key_compare(blx__item_key(item), item->key_len,
		       (const uint8_t *)BLX__FORMER_KEY, BLX__FORMER_KEY_LEN) == 0;
}

/* Copies an item. Records that control members are changed for the recovery. */
static int add_item(
	const struct rebase *rebase, const struct blx__item *item, struct blx__image_item *copy)
{
	BLX__CLEANUP_FREE char *text = NULL;
	int rv = blx__record_recover(item, &text);

	if (rv != 0) {
		return rv;
	}
	if (text != NULL) {
		copy->value = (const uint8_t *)text;
		copy->value_len = strlen(text);
		copy->mod_revision = rebase->note.mod_revision;
		copy->version++;
	}
	return blx__image_builder_add_item(rebase->builder, copy);
}

/* A token admits to the old cluster only. The new leader would complete a join that was in flight,
 * and so give the name to a member that never comes. */
static bool is_token(const struct blx__item *item)
{
	const uint8_t *name;
	size_t len;

	return blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len) ==
	       BLX_RECORD_TOKEN;
}

/* Copies the items in order. Inserts the note at the position of its key, where it replaces
 * an older note. */
static int on_item(const struct blx__item *item, void *data)
{
	struct rebase *rebase = data;
	struct blx__image_item copy = {.key = blx__item_key(item),
		.key_len = item->key_len,
		.value = blx__item_value(item),
		.value_len = blx__item_value_len(item),
		.keep = blx__item_keep(item),
		.keep_len = item->keep_len,
		.create_revision = item->create_revision,
		.mod_revision = item->mod_revision,
		.version = item->version};
	int order =
		blx__key_compare(copy.key, copy.key_len, rebase->note.key, rebase->note.key_len);
	int rv = 0;

	if (order == 0) {
		rebase->note.create_revision = item->create_revision;
		rebase->note.version = item->version + 1;
		return add_note(rebase);
	}
	if (is_replaced(item) || is_token(item)) {
		return 0;
	}
	if (order > 0 && !rebase->note_added) {
		rv = add_note(rebase);
	}
	return rv != 0 ? rv : add_item(rebase, item, &copy);
}

/* Makes the conditions of an item due. The recovery may have changed what they refer to. */
static int on_kept(const struct blx__item *item, void *data)
{
	static const uint8_t not_begun = 0;
	struct rebase *rebase = data;
	struct blx__key key;

	if (item->keep_len == 0 || is_token(item)) {
		return 0;
	}
	key.len = item->key_len;
	memcpy(key.bytes, blx__item_key(item), item->key_len);
	return blx__image_builder_add_due(
		rebase->builder, BLX__KEEPS_PUT, &key, &not_begun, sizeof not_begun);
}

static int rebase_build(
	const struct blx__image *image, struct rebase *rebase, struct blx__image **ret_image)
{
	int rv = blx__image_each_item(image, on_item, rebase);

	if (rv == 0 && !rebase->note_added) {
		rv = add_note(rebase);
	}
	if (rv == 0) { /* exclusive services start only after the leader has removed it */
		rv = add_new(rebase, BLX__RECOVER_FENCE_KEY, BLX__RECOVER_FENCE_LEN, rebase->fence);
	}
	if (rv == 0 && rebase->former != NULL) {
		rv = add_new(rebase, BLX__FORMER_KEY, BLX__FORMER_KEY_LEN, rebase->former);
	}
	if (rv == 0) {
		rv = blx__image_each_item(image, on_kept, rebase);
	}
	return rv != 0 ? rv : blx__image_builder_finish(rebase->builder, ret_image);
}

int blx__salvage_rebase(const struct blx__image *image, const uint8_t cluster_id[16],
	struct blx__salvage_start start, struct blx__image **ret_image, blx_error *error)
{
	struct blx__image_meta meta = *blx__image_meta(image);
	struct rebase rebase = {.former = start.former,
		.fence = start.is_restore ? BLX__RESTORE_FENCE_TEXT : BLX__RECOVER_FENCE_TEXT};
	uint8_t key[BLX__KEY_LEN_MAX];
	char *text = note_text(image, start);
	int rv;

	PRE(blx__tree_count(blx__image_ledger(image)) == 0);

	memcpy(meta.cluster_id, cluster_id, sizeof meta.cluster_id);
	meta.index++;
	meta.term++;
	meta.time_ms = 0; /* the old time may be far ahead; the first entry sets it */
	if (meta.revision > BLX__RECOVERY_REVISION_MAX) {
		blx__free(text);
		return blx__error_set(error, BLX_ETOOBIG,
			"recover: at revision %llu there is no room for another recovery; put its "
			"values into a new cluster",
			(unsigned long long)meta.revision);
	}
	PRE(start.revision >= meta.revision + BLX__RECOVERY_STEP);
	meta.revision = start.revision;
	rv = text != NULL ? blx__image_builder_create(&meta, &rebase.builder) : BLX_ENOMEM;
	if (rv == 0) {
		note_key(key, &rebase.note.key_len);
		rebase.note.key = key;
		rebase.note.value = (const uint8_t *)text;
		rebase.note.value_len = strlen(text);
		rebase.note.create_revision = meta.revision;
		rebase.note.mod_revision = meta.revision;
		rebase.note.version = 1;
		rv = rebase_build(image, &rebase, ret_image);
	}
	if (rv == 0) { /* tokens of the old cluster must never fit the new one */
		POST(blx__image_meta(*ret_image)->revision > blx__image_meta(image)->revision);
	}
	blx__image_builder_destroy(rebase.builder);
	blx__free(text);
	return rv != 0 ? blx__error_set(error, rv, "recover: %s", blx_strerror(rv)) : 0;
}

bool blx__salvage_is_rebased(const struct blx__image *image, uint64_t *ret_salt)
{
	const struct blx__image_meta *meta = blx__image_meta(image);
	const struct blx__item *item;
	uint8_t key[BLX__KEY_LEN_MAX];
	size_t key_len;
	json_int_t index;
	const char *salt;
	json_t *root;
	bool is;

	note_key(key, &key_len);
	item = blx__tree_get(blx__image_tree(image), key, key_len);
	if (item == NULL) {
		return false;
	}
	root = blx__json_loadb(blx__item_value(item), blx__item_value_len(item), 0);
	is = root != NULL &&
	     json_unpack(root, "{s:I, s:s}", "from_index", &index, "salt", &salt) == 0 &&
	     (uint64_t)index + 1 == meta->index && item->mod_revision == meta->revision;
	if (is) {
		*ret_salt = strtoull(salt, NULL, 16);
	}
	json_decref(root);
	return is;
}
