/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the replicas in the data directory of a stopped member, which may be damaged. */
#include "cluster/offline/salvage.h"

#include "cluster/group/group.h"
#include "cluster/group/io/io_voters.h"
#include "cluster/snapshot/dir.h"
#include "cluster/snapshot/manifest.h"
#include "cluster/snapshot/snapshot.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/machine/machine.h"
#include "store/machine/region/region.h"
#include "store/machine/shard/ledger.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* One group of a directory, while it is read. */
struct reading {
	const struct blx__salvage_dir *dir; /* borrowed */
	unsigned group;
	const struct blx__scavenged_group *log; /* borrowed */
	struct blx__io_snapshot_meta meta;      /* borrowed from log */
	struct blx__manifest manifest;          /* of the recorded snapshot; size 0: none */
	bool has_file;                          /* the machine was restored from a snapshot */
	uint32_t crc;                           /* of the file that was read last */
	struct blx__machine *machine;           /* owned */
	size_t at;                              /* the next entry of log */
};

static int no_memory(const char *path, blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "read %s: out of memory", path);
}

/* Returns whether the code says that a file is damaged or gone, and not that we may not read it. */
static bool is_damage(int code)
{
	return code == BLX_ECORRUPT || code == BLX_EIO || code == BLX_ENOENT;
}

/* ---- the snapshot ---------------------------------------------------------------- */

/* Returns whether the file is one of this replica. Another member's file with the same content is.
 */
static bool is_own_file(const struct reading *reading, const struct blx__snapshot_entry *entry,
	const struct blx__snapshot_info *info)
{
	return memcmp(info->meta.cluster_id, reading->dir->identity.cluster_id,
		       BLX__CLUSTER_ID_LEN) == 0 &&
	       info->meta.index == entry->index &&
	       (entry->index != reading->manifest.index || info->hash == reading->manifest.hash);
}

/* Restores the machine from the file. BLX_ECORRUPT, BLX_EIO, BLX_ENOENT: try an older one. */
static int restore_file(struct reading *reading, const char *dir,
	const struct blx__snapshot_entry *entry, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir, "/", entry->name);
	struct blx__snapshot_ctl ctl = {.files = reading->dir->env->files};
	struct blx__snapshot_info info;
	struct blx__image *image;
	int rv = path != NULL ? blx__snapshot_load(path, &ctl, &image, &info, error)
			      : no_memory(dir, error);

	if (path == NULL || rv != 0) {
		return rv;
	}
	rv = is_own_file(reading, entry, &info) ? blx__machine_restore(reading->machine, image)
						: BLX_ECORRUPT;
	reading->has_file = rv == 0;
	reading->crc = info.crc;
	blx__snapshot_info_finish(&info);
	blx__image_unref(image);
	return rv != 0 ? blx__error_set(error, rv, "read %s: %s", path, blx_strerror(rv)) : 0;
}

/* Restores the newest intact file, if there is one. Each file is a committed state, also if the log
 * has lost its record. */
static int restore_newest(struct reading *reading, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__snapshot_dir_path(reading->dir->path, reading->group);
	struct blx__snapshot_dir dir = {0};
	blx_error why = BLX_ERROR_INIT;
	size_t i;
	int rv = path != NULL ? blx__snapshot_dir_list(reading->dir->env->files, path, &dir, &why)
			      : no_memory(reading->dir->path, &why);

	for (i = 0; i < dir.count; i++) {
		rv = restore_file(reading, path, &dir.entries[i], &why);
		if (!is_damage(rv)) {
			break;
		}
	}
	blx__snapshot_dir_finish(&dir);
	if (rv == 0 || is_damage(rv)) {
		return 0;
	}
	blx__error_copy(error, &why);
	return rv;
}

static int load_snapshot(struct reading *reading, struct blx__salvage *salvage, blx_error *error)
{
	uint64_t recorded = reading->log->known.snapshot_index;
	uint64_t index;
	bool is_recorded;
	int rv = restore_newest(reading, error);

	if (rv != 0) {
		return rv;
	}
	/* The record's index may be above that of its file, because raft has entries of its own. A
	 * file from before the first command has index 0. */
	index = blx__machine_inside(reading->machine).meta->index;
	is_recorded = reading->has_file && reading->manifest.size != 0 &&
		      index == reading->manifest.index;
	salvage->snapshot_index = is_recorded && recorded > index ? recorded : index;
	salvage->damaged_index = salvage->snapshot_index < recorded ? recorded : 0;
	salvage->is_altered = is_recorded && reading->crc != reading->manifest.crc;
	if (salvage->last_index < salvage->snapshot_index) {
		salvage->last_index = salvage->snapshot_index;
	}
	return 0;
}

/* ---- the log --------------------------------------------------------------------- */

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	(void)data; /* no client waits for the reply */
	(void)header;
	(void)position;
	(void)reply;
}

static int apply_entry(
	const struct reading *reading, const struct blx__wal_entry *entry, blx_error *error)
{
	int rv = 0;

	if (entry->type == BLX__RAFT_ENTRY_COMMAND) {
		rv = blx__machine_apply(reading->machine, entry->index, entry->term, entry->data,
			entry->len, on_reply, NULL);
	} else {
		blx__machine_skip(reading->machine, entry->index, entry->term);
	}
	if (rv == 0) {
		return 0;
	}
	return blx__error_set(error, rv, "read %s: apply entry %" PRIu64 ": %s", reading->dir->path,
		entry->index,
		rv == BLX_EVERSION ? "written by a newer version: upgrade this program"
				   : blx_strerror(rv));
}

/* Steps over the entries that the snapshot has. A crash may have come between the arrival of a
 * leader's snapshot and its record. If the log contradicts that file, its end was never committed.
 */
static void skip_covered(struct reading *reading, struct blx__salvage *salvage)
{
	const struct blx__image_meta *meta = blx__machine_inside(reading->machine).meta;
	const struct blx__scavenged_group *log = reading->log;

	for (; reading->at < log->count &&
		log->entries[reading->at].index <= salvage->snapshot_index;
		reading->at++) {
		const struct blx__wal_entry *entry = &log->entries[reading->at];

		if (entry->index == meta->index && entry->term < meta->term) {
			reading->at = log->count;
			salvage->last_index = salvage->snapshot_index;
			return;
		}
	}
}

/* A file ends with its last command. Its record may end later, with barriers and configurations.
 * Replicas are compared by the index and term of their images, so these must count. */
static void advance_to_record(const struct reading *reading, const struct blx__salvage *salvage)
{
	const struct blx__wal_group *known = &reading->log->known;

	if (blx__machine_inside(reading->machine).meta->index < salvage->snapshot_index) {
		INVARIANT(salvage->snapshot_index == known->snapshot_index);
		blx__machine_skip(reading->machine, known->snapshot_index, known->snapshot_term);
	}
}

/* Applies the entries up to the first hole. */
static int apply_prefix(struct reading *reading, struct blx__salvage *salvage, blx_error *error)
{
	const struct blx__scavenged_group *log = reading->log;
	int rv = 0;

	skip_covered(reading, salvage);
	advance_to_record(reading, salvage);
	salvage->upto_index = salvage->snapshot_index;
	if (salvage->upto_index == 0 && log->count > 0 && log->entries[0].index == 2) {
		salvage->upto_index = 1; /* the first entry is a configuration, and no write */
	}
	for (; rv == 0 && reading->at < log->count &&
		log->entries[reading->at].index == salvage->upto_index + 1;
		reading->at++) {
		rv = apply_entry(reading, &log->entries[reading->at], error);
		salvage->upto_index++;
	}
	salvage->after_hole = log->count - reading->at;
	return rv;
}

static int pin(const struct reading *reading, struct blx__image **ret_image, blx_error *error)
{
	if (blx__machine_version(reading->machine) > blx__format()) {
		return blx__error_set(error, BLX_EVERSION,
			"read %s: its cluster is at version %u, and this program supports version "
			"%u only: upgrade it",
			reading->dir->path, (unsigned)blx__machine_version(reading->machine),
			(unsigned)blx__format());
	}
	*ret_image = blx__machine_pin(reading->machine);
	return *ret_image != NULL ? 0 : no_memory(reading->dir->path, error);
}

static int apply_rest(struct reading *reading, struct blx__salvage *salvage, blx_error *error)
{
	int rv = 0;

	for (; rv == 0 && reading->at < reading->log->count; reading->at++) {
		rv = apply_entry(reading, &reading->log->entries[reading->at], error);
	}
	return rv != 0 ? rv : pin(reading, &salvage->with_holes, error);
}

/* Notes what the log alone says. A malformed record of a snapshot counts as none. */
static int read_log(struct reading *reading, struct blx__salvage *salvage, blx_error *error)
{
	const struct blx__scavenged_group *log = reading->log;
	struct blx__io_floor last = {
		.term = log->known.snapshot_term, .index = log->known.snapshot_index};
	blx_error why = BLX_ERROR_INIT;
	int rv = log->known.has_snapshot ? blx__io_snapshot_meta_get(log->known.meta,
						   log->known.meta_len, &reading->meta)
					 : 0;

	if (rv == 0 && log->known.snapshot_index != 0) {
		rv = blx__manifest_decode(reading->meta.manifest, reading->meta.manifest_len,
			&reading->manifest, &why);
	}
	if (rv == BLX_EVERSION) {
		return blx__io_snapshot_meta_newer(reading->dir->path, error);
	}
	if (log->count > 0 && log->entries[log->count - 1].index > last.index) {
		last.term = log->entries[log->count - 1].term;
	}
	last.index = log->next > last.index ? log->next - 1 : last.index;
	salvage->last_index = last.index;
	salvage->reached = blx__io_floor_is_above(reading->meta.floor, last.term, last.index)
				   ? reading->meta.floor
				   : last;
	return 0;
}

/* ---- a group --------------------------------------------------------------------- */

static int no_beginning(
	const struct reading *reading, const struct blx__salvage *salvage, blx_error *error)
{
	return blx__error_set(error, BLX_ECORRUPT,
		"read %s: no snapshot is intact, and the log lacks its beginning; recover from "
		"another member or a backup%s",
		reading->dir->path,
		salvage->after_hole > 0 ? ", or add --skip-damage for the latest writes alone"
					: "");
}

static int read_members(
	const struct reading *reading, struct blx__salvage *salvage, blx_error *error)
{
	struct blx__io_conf conf =
		blx__io_log_conf(reading->log->entries, reading->log->count, &reading->meta);
	struct blx__members *members = blx__calloc(1, sizeof *members);
	int rv = members != NULL ? blx__members_decode(conf.data, conf.len, members) : BLX_ENOMEM;

	if (rv == 0) {
		salvage->members = members;
	} else {
		blx__free(members);
	}
	return rv == BLX_ENOMEM ? no_memory(reading->dir->path, error) : 0;
}

static int replay(struct reading *reading, struct blx__salvage *salvage, blx_error *error)
{
	const struct blx__salvage_dir *dir = reading->dir;
	bool takes_rest;
	int rv;

	if (blx__machine_create(dir->identity.cluster_id, &reading->machine) != 0) {
		return no_memory(dir->path, error);
	}
	blx__machine_set_group(reading->machine, reading->group);
	rv = load_snapshot(reading, salvage, error);
	rv = rv != 0 ? rv : apply_prefix(reading, salvage, error);
	if (rv != 0 || (salvage->last_index == 0 && reading->group != BLX__SYSTEM_GROUP)) {
		return rv;
	}
	POST(salvage->upto_index <= salvage->last_index);
	takes_rest = dir->skips_damage && salvage->after_hole > 0;
	if (salvage->upto_index == 0 && !takes_rest) {
		return no_beginning(reading, salvage, error);
	}
	salvage->is_in_doubt =
		blx__scavenged_is_in_doubt(dir->log, reading->group, salvage->snapshot_index);
	/* Without a valid configuration there are no voters, so the replica is never complete. */
	salvage->conf_index = blx__io_log_voters(
		reading->log->entries, reading->log->count, &reading->meta, &salvage->voters);
	rv = reading->group == BLX__SYSTEM_GROUP ? read_members(reading, salvage, error) : 0;
	rv = rv != 0 ? rv : pin(reading, &salvage->image, error);
	return rv == 0 && takes_rest ? apply_rest(reading, salvage, error) : rv;
}

int blx__salvage_group(const struct blx__salvage_dir *dir, unsigned group,
	struct blx__salvage *ret_salvage, blx_error *error)
{
	struct reading reading = {.dir = dir, .group = group, .log = &dir->log->groups[group]};
	int rv;

	*ret_salvage = (struct blx__salvage){0};
	rv = read_log(&reading, ret_salvage, error);
	/* An intact log without entries is that of no replica, or of a dropped one. */
	if (rv == 0 &&
		(ret_salvage->last_index != 0 || blx__scavenged_is_in_doubt(dir->log, group, 0))) {
		rv = replay(&reading, ret_salvage, error);
	}
	if (rv != 0) {
		blx__image_unref(ret_salvage->image);
		ret_salvage->image = NULL;
		blx__free(ret_salvage->members);
		ret_salvage->members = NULL;
	}
	blx__machine_destroy(reading.machine);
	return rv;
}

bool blx__salvage_is_of_primary(const struct blx__image *image)
{
	const struct blx__item *item =
		blx__ledger_get(blx__image_ledger(image), blx__ledger_key(BLX__LEDGER_REGION));
	struct blx__region region;

	return item == NULL || (blx__region_get(blx__item_value(item), item->value_len, &region) &&
				       region.role == BLX__REGION_PRIMARY);
}

void blx__salvage_finish(struct blx__salvage *salvage)
{
	blx__image_unref(salvage->image);
	blx__image_unref(salvage->with_holes);
	blx__free(salvage->members);
	*salvage = (struct blx__salvage){0};
}

/* ---- the directory --------------------------------------------------------------- */

/* A shared lock needs no right to write. It excludes a member, whose lock is exclusive. */
static int lock_shared(struct blx__salvage_dir *dir, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir->path, "/", "LOCK");
	const struct blx__files *files = dir->env->files;
	blx_error why = BLX_ERROR_INIT;
	int rv = path != NULL ? files->ops->open(files, path, BLX__OPEN_READ, &dir->lock, &why)
			      : no_memory(dir->path, &why);

	if (rv == 0 && files->ops->lock(dir->lock, NULL) == BLX_EINUSE) {
		return blx__error_set(error, BLX_EINUSE,
			"lock %s: another process runs a member in this directory; stop it first",
			path);
	}
	if (rv == 0 || is_damage(rv)) {
		return 0;
	}
	blx__error_copy(error, &why);
	return rv;
}

static int read_wal(struct blx__salvage_dir *dir, blx_error *error)
{
	BLX__CLEANUP_FREE char *path = blx__strjoin(dir->path, "/", "wal");

	dir->log = blx__calloc(1, sizeof *dir->log);
	if (path == NULL || dir->log == NULL) {
		return no_memory(dir->path, error);
	}
	dir->log->member_id = dir->identity.id;
	memcpy(dir->log->cluster_id, dir->identity.cluster_id, sizeof dir->log->cluster_id);
	return blx__wal_scavenge(dir->env->files, path, dir->log, error);
}

/* The headers of the log name cluster and member, too. code is that of reading member.json. */
static int identify_by_log(struct blx__salvage_dir *dir, int code, blx_error *error)
{
	if (dir->log->member_id == 0) {
		return blx__error_set(error, code == BLX_ENOENT ? code : BLX_ECORRUPT,
			"read %s: neither member.json nor the log can be read; give its newest "
			"file "
			"in snapshots/ instead, or a backup",
			dir->path);
	}
	dir->lacks_identity = true;
	dir->identity.id = dir->log->member_id;
	memcpy(dir->identity.cluster_id, dir->log->cluster_id, sizeof dir->identity.cluster_id);
	(void)snprintf(
		dir->identity.name, sizeof dir->identity.name, "#%" PRIu64, dir->identity.id);
	return 0;
}

int blx__salvage_open(
	struct blx__env *env, const char *path, struct blx__salvage_dir *ret_dir, blx_error *error)
{
	struct blx__salvage_dir dir = {.env = env, .path = path};
	blx_error why = BLX_ERROR_INIT;
	int code = blx__identity_read(env->files, path, &dir.identity, &why);
	int rv;

	if (code != 0 && !is_damage(code)) {
		blx__error_copy(error, &why);
		return code;
	}
	rv = lock_shared(&dir, error);
	rv = rv != 0 ? rv : read_wal(&dir, error);
	if (rv == 0 && code != 0) {
		rv = identify_by_log(&dir, code, error);
	}
	if (rv != 0) {
		blx__salvage_close(&dir);
		return rv;
	}
	*ret_dir = dir;
	return 0;
}

int blx__salvage_open_locked(struct blx__env *env, const char *path,
	const struct blx__identity *identity, struct blx__salvage_dir *ret_dir, blx_error *error)
{
	struct blx__salvage_dir dir = {.env = env, .path = path, .identity = *identity};
	int rv = read_wal(&dir, error);

	if (rv != 0) {
		blx__salvage_close(&dir);
		return rv;
	}
	*ret_dir = dir;
	return 0;
}

void blx__salvage_close(struct blx__salvage_dir *dir)
{
	if (dir->log != NULL) {
		blx__scavenged_finish(dir->log);
		blx__free(dir->log);
	}
	if (dir->lock != NULL) {
		dir->env->files->ops->close(dir->lock);
	}
}
