/* SPDX-License-Identifier: Apache-2.0 */
#include "offline/salvage.h"

#include "base/assert.h"
#include "base/format.h"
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
		.groups_max = BLX__GROUPS_MAX};

	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", dir);
	}
	memcpy(opts.cluster_id, identity->cluster_id, sizeof opts.cluster_id);
	return blx__wal_open(&opts, ret_wal, error);
}

static int load_file(const struct blx__salvage_dir *dir, unsigned group,
	const struct blx__manifest *manifest, struct blx__image **ret_image, blx_error *error)
{
	BLX__CLEANUP_FREE char *snapshots = blx__snapshot_dir_path(dir->path, group);
	BLX__CLEANUP_FREE char *path = NULL;
	struct blx__snapshot_ctl ctl = {.files = dir->env->files};
	struct blx__snapshot_info info = {0};
	struct blx__image *image = NULL;
	int rv;

	path = snapshots != NULL ? blx__strjoin(snapshots, "/", manifest->name) : NULL;
	if (path == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", dir->path);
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
static struct blx__image *load_older(
	const struct blx__salvage_dir *dir, unsigned group, uint64_t below)
{
	BLX__CLEANUP_FREE char *snapshots = blx__snapshot_dir_path(dir->path, group);
	const struct blx__files *files = dir->env->files;
	struct blx__snapshot_ctl ctl = {.files = files};

	while (snapshots != NULL) {
		struct older older = {.below = below};
		BLX__CLEANUP_FREE char *path = NULL;
		struct blx__image *image = NULL;

		if (files->ops->list(files, snapshots, on_name, &older, NULL) != 0 ||
			older.index == 0) {
			return NULL;
		}
		INVARIANT(older.index < below); /* so the search ends */
		path = blx__strjoin(snapshots, "/", older.name);
		if (path != NULL && blx__snapshot_load(path, &ctl, &image, NULL, NULL) == 0) {
			if (memcmp(blx__image_meta(image)->cluster_id, dir->identity.cluster_id,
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

/* One group of a directory, while it is read. */
struct reading {
	const struct blx__salvage_dir *dir; /* borrowed */
	unsigned group;
	struct blx__wal_state state;
	struct blx__io_snapshot_meta meta; /* borrowed from state */
	struct blx__machine *machine;      /* owned */
};

/* Loads the snapshot that the log continues from, or an older one if that is damaged. */
static int load_snapshot(
	const struct reading *reading, struct blx__salvage *salvage, blx_error *error)
{
	const char *path = reading->dir->path;
	uint64_t index = reading->state.snapshot_index;
	struct blx__manifest manifest;
	struct blx__image *image = NULL;
	int rv = blx__manifest_decode(
		reading->meta.manifest, reading->meta.manifest_len, &manifest, error);

	if (rv == 0) {
		rv = load_file(reading->dir, reading->group, &manifest, &image, error);
	}
	if (rv == BLX_ECORRUPT || rv == BLX_ENOENT) {
		image = load_older(reading->dir, reading->group, index);
		if (image != NULL) {
			salvage->damaged_index = index;
			salvage->snapshot_index = blx__image_meta(image)->index;
			INVARIANT(salvage->snapshot_index < salvage->damaged_index);
			rv = 0;
		} else if (rv == BLX_ENOENT) {
			rv = blx__error_set(error, BLX_ECORRUPT,
				"read %s: the snapshot at index %llu is missing, and no older one "
				"is whole; recover from another member or a snapshot file",
				path, (unsigned long long)index);
		}
	}
	if (rv != 0) {
		return rv;
	}
	rv = blx__machine_restore(reading->machine, image);
	blx__image_unref(image);
	return rv != 0 ? blx__error_set(error, rv, "read %s: %s", path, blx_strerror(rv)) : 0;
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

		if (entry->index <= salvage->snapshot_index) {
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
				(unsigned long long)entry->index,
				rv == BLX_EVERSION
					? "written by a newer version: upgrade this program"
					: blx_strerror(rv));
		}
	}
	return 0;
}

/* Notes what the log alone says. A snapshot at index 0 is the record of a dropped replica. */
static int read_log(struct reading *reading, struct blx__salvage *salvage, blx_error *error)
{
	const struct blx__wal_state *state = &reading->state;
	struct blx__io_floor last = {0};
	int rv = 0;

	if (state->has_snapshot) {
		salvage->snapshot_index = state->snapshot_index;
		last = (struct blx__io_floor){state->snapshot_term, state->snapshot_index};
		rv = blx__io_snapshot_meta_get(
			state->snapshot_meta, state->snapshot_meta_len, &reading->meta);
	}
	salvage->last_index = state->first_index + state->count - 1;
	salvage->upto_index = salvage->last_index;
	if (state->count > 0 && salvage->last_index > last.index) {
		last = (struct blx__io_floor){
			state->entries[state->count - 1].term, salvage->last_index};
	}
	salvage->reached = last;
	if (rv == BLX_EVERSION) {
		return blx__io_snapshot_meta_newer(reading->dir->path, error);
	}
	if (rv != 0) {
		return blx__error_set(error, BLX_ECORRUPT,
			"read %s: the log's record of the snapshot at index %llu is malformed; "
			"recover from a snapshot file instead",
			reading->dir->path, (unsigned long long)state->snapshot_index);
	}
	if (blx__io_floor_is_above(reading->meta.floor, last.term, last.index)) {
		salvage->reached = reading->meta.floor;
	}
	return 0;
}

/* Without a valid configuration there are no voters, so the replica never counts as complete. */
static void read_voters(const struct reading *reading, struct blx__voters *voters)
{
	const struct blx__wal_entry *entries = reading->state.entries;
	size_t i = reading->state.count;

	while (i > 0 && entries[i - 1].type != BLX__RAFT_ENTRY_CHANGE) {
		i--;
	}
	if (i > 0) {
		(void)blx__voters_decode(entries[i - 1].data, entries[i - 1].len, voters);
	} else if (reading->meta.conf_len > 0) {
		(void)blx__voters_decode(reading->meta.conf, reading->meta.conf_len, voters);
	}
}

static int replay(struct reading *reading, struct blx__salvage *salvage, blx_error *error)
{
	const struct blx__salvage_dir *dir = reading->dir;
	int rv;

	if (blx__machine_create(dir->identity.cluster_id, &reading->machine) != 0) {
		return blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", dir->path);
	}
	blx__machine_set_group(reading->machine, reading->group);
	rv = salvage->snapshot_index != 0 ? load_snapshot(reading, salvage, error) : 0;
	/* If the log does not reach back to the older snapshot, its entries cannot be
	 * applied. */
	if (salvage->damaged_index != 0 &&
		reading->state.first_index > salvage->snapshot_index + 1) {
		salvage->upto_index = salvage->snapshot_index;
	}
	POST(salvage->upto_index <= salvage->last_index);
	if (rv == 0) {
		rv = apply_entries(dir->path, &reading->state, reading->machine, salvage, error);
	}
	if (rv != 0) {
		return rv;
	}
	if (blx__machine_version(reading->machine) > blx__format()) {
		return blx__error_set(error, BLX_EVERSION,
			"read %s: its cluster is at version %u, and this program supports version "
			"%u only: upgrade it",
			dir->path, (unsigned)blx__machine_version(reading->machine),
			(unsigned)blx__format());
	}
	read_voters(reading, &salvage->voters);
	salvage->image = blx__machine_pin(reading->machine);
	return salvage->image != NULL
		       ? 0
		       : blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", dir->path);
}

int blx__salvage_group(const struct blx__salvage_dir *dir, unsigned group,
	struct blx__salvage *ret_salvage, blx_error *error)
{
	struct reading reading = {.dir = dir, .group = group};
	int rv = blx__wal_state_take(dir->wal, group, &reading.state);

	*ret_salvage = (struct blx__salvage){0};
	if (rv != 0) {
		return blx__error_set(error, rv, "read %s: %s", dir->path, blx_strerror(rv));
	}
	rv = read_log(&reading, ret_salvage, error);
	if (rv == 0 && (ret_salvage->snapshot_index != 0 || reading.state.count > 0)) {
		rv = replay(&reading, ret_salvage, error);
	}
	blx__machine_destroy(reading.machine);
	blx__wal_state_finish(&reading.state);
	return rv;
}

int blx__salvage_open(
	struct blx__env *env, const char *path, struct blx__salvage_dir *ret_dir, blx_error *error)
{
	struct blx__salvage_dir dir = {.env = env, .path = path};
	int rv = blx__identity_read(env->files, path, &dir.identity, error);

	if (rv == 0) {
		rv = blx__identity_lock(env->files, path, &dir.lock, error);
	}
	if (rv != 0) {
		return rv;
	}
	rv = open_wal(env, path, &dir.identity, &dir.wal, error);
	if (rv != 0) {
		blx__salvage_close(&dir);
		return rv;
	}
	*ret_dir = dir;
	return 0;
}

void blx__salvage_close(struct blx__salvage_dir *dir)
{
	blx__wal_close_sync(dir->wal);
	dir->env->files->ops->close(dir->lock);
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

	PRE(blx__tree_count(blx__image_ledger(image)) == 0);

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
