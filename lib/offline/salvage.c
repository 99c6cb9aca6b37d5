/* SPDX-License-Identifier: Apache-2.0 */
#include "offline/salvage.h"

#include "base/assert.h"
#include "base/mem.h"
#include "machine/keeps.h"
#include "machine/machine.h"
#include "group/group.h"
#include "group/io_meta.h"
#include "record/recover.h"
#include "snapshot/dir.h"
#include "snapshot/manifest.h"
#include "snapshot/snapshot.h"
#include "store/json.h"
#include "store/path.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Not used: the log is only read, so no segment of this size is created. */
#define SEGMENT_SIZE (1024 * 1024)

/* ---- reading the old content ----------------------------------------------------- */

static int open_wal(struct blx__env *env, const char *dir, const struct blx__identity *identity,
	struct blx__wal **ret_wal, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", "wal");
	struct blx__wal_opts opts = {.env = env,
		.dir = path,
		.member_id = identity->id,
		.segment_size = SEGMENT_SIZE,
		.groups_max = 1};

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", dir);
	}
	memcpy(opts.cluster_id, identity->cluster_id, sizeof opts.cluster_id);
	return blx__wal_open(&opts, ret_wal, error);
}

static int load_file(struct blx__env *env, const char *dir, const struct blx__manifest *manifest,
	struct blx__image **ret_image, blx_error *error)
{
	BLX__CLEANUP_FREE char *snapshots = blx__strjoin(dir, "/", "snapshots");
	BLX__CLEANUP_FREE char *path = NULL;
	struct blx__snapshot_ctl ctl = {.files = env->files};
	struct blx__snapshot_info info = {0};
	struct blx__image *image = NULL;
	int rv;

	path = snapshots != NULL ? blx__strjoin(snapshots, "/", manifest->name) : NULL;
	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", dir);
	}
	rv = blx__snapshot_load(path, &ctl, &image, &info, error);
	if (rv != 0) {
		return rv;
	}
	rv = blx__manifest_check(manifest, &info, error);
	blx__snapshot_info_finish(&info);
	if (rv != 0) {
		blx__image_unref(image);
		return rv;
	}
	*ret_image = image;
	return 0;
}

struct older {
	uint64_t below;
	uint64_t index; /* the newest below `below`; 0: none */
	char name[BLX__SNAPSHOT_NAME_SIZE];
};

static void on_name(const char *name, void *data)
{
	struct older *older = data;
	uint64_t index;

	if (blx__snapshot_name_parse(name, &index, NULL) && index < older->below &&
		index > older->index && strlen(name) < sizeof older->name) {
		older->index = index;
		(void)snprintf(older->name, sizeof older->name, "%s", name);
	}
}

/* Loads the newest intact snapshot before the index `below`. NULL: none. */
static struct blx__image *load_older(struct blx__env *env, const char *dir,
	const uint8_t cluster_id[BLX__CLUSTER_ID_LEN], uint64_t below)
{
	BLX__CLEANUP_FREE char *snapshots = blx__strjoin(dir, "/", "snapshots");
	struct blx__snapshot_ctl ctl = {.files = env->files};

	while (snapshots != NULL) {
		struct older older = {.below = below};
		BLX__CLEANUP_FREE char *path = NULL;
		struct blx__image *image = NULL;

		if (env->files->ops->list(env->files, snapshots, on_name, &older, NULL) != 0 ||
			older.index == 0) {
			return NULL;
		}
		INVARIANT(older.index < below); /* so the search ends */
		path = blx__strjoin(snapshots, "/", older.name);
		if (path != NULL && blx__snapshot_load(path, &ctl, &image, NULL, NULL) == 0) {
			if (memcmp(blx__image_meta(image)->cluster_id, cluster_id,
				    BLX__CLUSTER_ID_LEN) == 0 &&
				blx__image_meta(image)->index == older.index) {
				return image;
			}
			blx__image_unref(image);
		}
		below = older.index;
	}
	return NULL;
}

/* Loads the snapshot that the log continues from, or an older one if that is damaged. */
static int load_snapshot(struct blx__env *env, const char *dir, const struct blx__wal_state *state,
	struct blx__machine *machine, struct blx__salvage *salvage, blx_error *error)
{
	struct blx__io_snapshot_meta meta;
	struct blx__manifest manifest;
	struct blx__image *image = NULL;
	int rv = blx__io_snapshot_meta_get(state->snapshot_meta, state->snapshot_meta_len, &meta);

	if (rv != 0) {
		return blx__error_set(error, rv,
			"read %s: the log's record of the snapshot at index %llu is malformed; "
			"recover from a snapshot file instead",
			dir, (unsigned long long)state->snapshot_index);
	}
	rv = blx__manifest_decode(meta.manifest, meta.manifest_len, &manifest, error);
	if (rv == 0) {
		rv = load_file(env, dir, &manifest, &image, error);
	}
	if (rv == BLX_ECORRUPT || rv == BLX_ENOENT) {
		image = load_older(env, dir, salvage->identity.cluster_id, state->snapshot_index);
		if (image != NULL) {
			salvage->damaged_index = state->snapshot_index;
			salvage->snapshot_index = blx__image_meta(image)->index;
			INVARIANT(salvage->snapshot_index < salvage->damaged_index);
			rv = 0;
		} else if (rv == BLX_ENOENT) {
			rv = blx__error_set(error, BLX_ECORRUPT,
				"read %s: the snapshot at index %llu is missing, and no older one "
				"is whole; recover from another member or a snapshot file",
				dir, (unsigned long long)state->snapshot_index);
		}
	}
	if (rv != 0) {
		return rv;
	}
	rv = blx__machine_restore(machine, image);
	blx__image_unref(image);
	return rv != 0 ? blx__error_set(error, rv, "read %s: %s", dir, blx_strerror(rv)) : 0;
}

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	(void)data; /* no client waits for the reply */
	(void)header;
	(void)position;
	(void)reply;
}

static int apply_entries(const char *dir, const struct blx__wal_state *state,
	struct blx__machine *machine, const struct blx__salvage *salvage, blx_error *error)
{
	size_t i;

	for (i = 0; i < state->count; i++) {
		const struct blx__wal_entry *entry = &state->entries[i];
		int rv = 0;

		if (state->has_snapshot && entry->index <= salvage->snapshot_index) {
			continue;
		}
		if (entry->index > salvage->upto_index) {
			break;
		}
		if (entry->type == BLX__RAFT_ENTRY_COMMAND) {
			rv = blx__machine_apply(machine, entry->index, entry->term, entry->data,
				entry->len, on_reply, NULL);
		} else {
			blx__machine_skip(machine, entry->index, entry->term);
		}
		if (rv != 0) {
			return blx__error_set(error, rv, "read %s: apply entry %llu: %s", dir,
				(unsigned long long)entry->index, blx_strerror(rv));
		}
	}
	return 0;
}

static int replay(struct blx__env *env, const char *dir, struct blx__wal *wal,
	struct blx__machine *machine, struct blx__salvage *salvage, blx_error *error)
{
	struct blx__wal_state state;
	int rv = blx__wal_state_take(wal, BLX__SYSTEM_GROUP, &state);

	if (rv != 0) {
		return blx__error_set(error, rv, "read %s: %s", dir, blx_strerror(rv));
	}
	if (state.has_snapshot) {
		salvage->snapshot_index = state.snapshot_index;
		rv = load_snapshot(env, dir, &state, machine, salvage, error);
	}
	salvage->last_index = state.first_index + state.count - 1;
	salvage->upto_index = salvage->last_index;
	/* If the log does not reach back to the older snapshot, its entries cannot be
	 * applied. */
	if (salvage->damaged_index != 0 && state.first_index > salvage->snapshot_index + 1) {
		salvage->upto_index = salvage->snapshot_index;
	}
	POST(salvage->upto_index <= salvage->last_index);
	if (rv == 0) {
		rv = apply_entries(dir, &state, machine, salvage, error);
	}
	blx__wal_state_finish(&state);
	return rv;
}

static int salvage_locked(
	struct blx__env *env, const char *dir, struct blx__salvage *salvage, blx_error *error)
{
	struct blx__machine *machine = NULL;
	struct blx__wal *wal = NULL;
	int rv = open_wal(env, dir, &salvage->identity, &wal, error);

	if (rv == 0 && blx__machine_create(salvage->identity.cluster_id, &machine) != 0) {
		rv = blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", dir);
	}
	if (rv == 0) {
		rv = replay(env, dir, wal, machine, salvage, error);
	}
	if (rv == 0) {
		salvage->image = blx__machine_pin(machine);
		rv = salvage->image != NULL
			     ? 0
			     : blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", dir);
	}
	blx__machine_destroy(machine);
	blx__wal_close_sync(wal);
	return rv;
}

int blx__salvage(
	struct blx__env *env, const char *dir, struct blx__salvage *ret_salvage, blx_error *error)
{
	struct blx__salvage salvage = {0};
	struct blx__file *lock;
	int rv = blx__identity_read(env->files, dir, &salvage.identity, error);

	if (rv == 0) {
		rv = blx__identity_lock(env->files, dir, &lock, error);
	}
	if (rv != 0) {
		return rv;
	}
	rv = salvage_locked(env, dir, &salvage, error);
	env->files->ops->close(lock);
	if (rv == 0) {
		*ret_salvage = salvage;
	}
	return rv;
}

void blx__salvage_finish(struct blx__salvage *salvage)
{
	blx__image_unref(salvage->image);
	*salvage = (struct blx__salvage){0};
}

/* ---- the first state of the new cluster ------------------------------------------ */

uint64_t blx__salvage_salt(const struct blx__image *image)
{
	uint64_t hash = blx__image_hash(image) ^ blx__image_meta(image)->revision;

	return hash != 0 ? hash : 1;
}

static void note_key(uint8_t ret_key[BLX__KEY_LEN_MAX], size_t *ret_len)
{
	static const char path[] = BLX__SALVAGE_KEY;
	bool dir;
	int rv = blx__path_parse(path, sizeof path - 1, ret_key, ret_len, &dir, NULL);

	POST(rv == 0);
}

/* Contains no time and no host name, so it is the same on every host. The caller frees it
 * with blx__free(). */
static char *note_text(const struct blx__image *image)
{
	const struct blx__image_meta *meta = blx__image_meta(image);
	char cluster_id[BLX__CLUSTER_ID_TEXT];
	char salt[17];
	json_t *root;
	char *text;

	blx__cluster_id_text(meta->cluster_id, cluster_id);
	(void)snprintf(salt, sizeof salt, "%016llx", (unsigned long long)blx__salvage_salt(image));
	root = json_pack("{s:s, s:I, s:I, s:I, s:s}", "from_cluster", cluster_id, "from_index",
		(json_int_t)meta->index, "from_term", (json_int_t)meta->term, "from_revision",
		(json_int_t)meta->revision, "salt", salt);
	text = blx__json_text(root, JSON_COMPACT);
	json_decref(root);
	return text;
}

struct rebase {
	struct blx__image_builder *builder;
	struct blx__image_item note;
	bool note_added;
};

static int add_note(struct rebase *rebase)
{
	PRE(!rebase->note_added);

	rebase->note_added = true;
	return blx__image_builder_add_item(rebase->builder, &rebase->note);
}

/* Adds the fence. Exclusive services start only after the leader has removed it. */
static int add_fence(const struct rebase *rebase)
{
	struct blx__image_item fence = rebase->note;

	PRE(rebase->note_added);

	fence.key = (const uint8_t *)BLX__RECOVER_FENCE_KEY;
	fence.key_len = BLX__RECOVER_FENCE_LEN;
	fence.value = (const uint8_t *)BLX__RECOVER_FENCE_TEXT;
	fence.value_len = sizeof BLX__RECOVER_FENCE_TEXT - 1;
	fence.create_revision = fence.mod_revision;
	fence.version = 1;
	return blx__image_builder_add_item(rebase->builder, &fence);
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
	if (copy.key_len == BLX__RECOVER_FENCE_LEN &&
		memcmp(copy.key, BLX__RECOVER_FENCE_KEY, copy.key_len) == 0) {
		return 0; /* from a previous recovery; add_fence() adds a new one */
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

	if (item->keep_len == 0) {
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
	if (rv == 0) {
		rv = add_fence(rebase);
	}
	if (rv == 0) {
		rv = blx__image_each_item(image, on_kept, rebase);
	}
	return rv != 0 ? rv : blx__image_builder_finish(rebase->builder, ret_image);
}

int blx__salvage_rebase(const struct blx__image *image, const uint8_t cluster_id[16],
	struct blx__image **ret_image, blx_error *error)
{
	struct blx__image_meta meta = *blx__image_meta(image);
	struct rebase rebase = {0};
	uint8_t key[BLX__KEY_LEN_MAX];
	char *text = note_text(image);
	int rv;

	memcpy(meta.cluster_id, cluster_id, sizeof meta.cluster_id);
	meta.index++;
	meta.term++;
	if (meta.revision > BLX__RECOVERY_REVISION_MAX) {
		blx__free(text);
		return blx__error_set(error, BLX_ETOOBIG,
			"recover: at revision %llu there is no room for another recovery; put its "
			"values into a new cluster",
			(unsigned long long)meta.revision);
	}
	meta.revision += BLX__RECOVERY_STEP;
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
	root = json_loadb((const char *)blx__item_value(item), blx__item_value_len(item), 0, NULL);
	is = root != NULL &&
	     json_unpack(root, "{s:I, s:s}", "from_index", &index, "salt", &salt) == 0 &&
	     (uint64_t)index + 1 == meta->index && item->mod_revision == meta->revision;
	if (is) {
		*ret_salt = strtoull(salt, NULL, 16);
	}
	json_decref(root);
	return is;
}
