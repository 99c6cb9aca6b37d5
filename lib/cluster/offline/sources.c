/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/offline/sources.h"

#include "cluster/group/lost_entries.h"
#include "cluster/group/member_rows.h"
#include "cluster/offline/say.h"
#include "cluster/offline/sources_impl.h"
#include "cluster/snapshot/set_aside.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "store/machine/shard/ledger.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

/* ---- reading -------------------------------------------------------------------- */

static bool is_above(struct blx__io_floor entry, const struct blx__image *image)
{
	return blx__io_floor_is_above(
		entry, blx__image_meta(image)->term, blx__image_meta(image)->index);
}

static struct blx__io_floor last_of(const struct blx__image *image)
{
	return (struct blx__io_floor){
		.term = blx__image_meta(image)->term, .index = blx__image_meta(image)->index};
}

/* Takes over the replica, and keeps it if it is the best. Those that are set aside come last. */
static void offer(struct group *group, const struct member *member, struct blx__salvage *replica,
	bool is_set_aside)
{
	struct blx__io_floor last = last_of(replica->image);

	if (group->member == NULL ||
		(is_set_aside == group->is_set_aside
				? blx__sources_is_better(
					  member, last, group->member, last_of(group->best.image))
				: is_above(last, group->best.image))) {
		blx__sources_take(group, member, replica, is_set_aside);
	} else {
		blx__salvage_finish(replica);
	}
}

/* Another member may have what is damaged here. */
static int read_group(struct blx__sources *sources, struct member *member,
	const struct blx__salvage_dir *dir, unsigned number, blx_error *error)
{
	struct group *group = &sources->groups[number];
	struct blx__salvage replica;
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__salvage_group(dir, number, &replica, &why);

	member->reached[number] = replica.reached;
	if (blx__io_floor_is_above(replica.reached, group->reached.term, group->reached.index)) {
		group->reached = replica.reached;
	}
	if (rv == BLX_ECORRUPT) {
		blx__say(&sources->damages, "  group %u of %s cannot be read: %s\n", number,
			member->identity.name, why.message);
		if (number == BLX__SYSTEM_GROUP) {
			blx__error_copy(&sources->system_error, &why);
		}
		return 0;
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
	} else if (replica.image != NULL) {
		member->has_replica[number] = !replica.is_in_doubt;
		group->doubter = replica.is_in_doubt ? member : group->doubter;
		if (blx__history_init(&member->histories[number], dir->log, number, &replica) !=
			0) {
			rv = blx__error_set(error, BLX_ENOMEM, "recover: out of memory");
		}
		offer(group, member, &replica, false);
	}
	return rv;
}

static int check_cluster(const struct blx__sources *sources, const char *path,
	const uint8_t cluster_id[BLX__CLUSTER_ID_LEN], blx_error *error)
{
	if (sources->count == 0 || memcmp(sources->members[0].identity.cluster_id, cluster_id,
					   BLX__CLUSTER_ID_LEN) == 0) {
		return 0;
	}
	return blx__error_set(error, BLX_ECLUSTER,
		"recover from %s: it belongs to another cluster than %s; leave one of them out",
		path, sources->members[0].path);
}

static void note_damages(struct blx__sources *sources, const struct blx__salvage_dir *dir)
{
	const struct blx__scavenged *log = dir->log;

	sources->has_damaged_log = sources->has_damaged_log || !log->is_found || log->lost > 0;
	if (dir->lacks_identity) {
		blx__say(&sources->damages,
			"  %s/member.json is damaged or missing; its log names the member, %s.\n",
			dir->path, dir->identity.name);
	}
	if (!log->is_found) {
		blx__say(&sources->damages, "  The log in %s is gone; only snapshots are left.\n",
			dir->path);
	} else if (log->lost > 0) {
		blx__say(&sources->damages,
			"  The log in %s is damaged. Records that cannot be read: %" PRIu64 ".\n",
			dir->path, log->lost);
	}
	if (log->is_found && !log->has_mark) {
		blx__say(&sources->damages,
			"  %s/wal/wal.mark is damaged or missing, so a lost end of the log would "
			"not show.\n",
			dir->path);
	}
}

static int note_lost(struct blx__sources *sources, struct member *member,
	const struct blx__salvage_dir *dir, blx_error *error)
{
	struct blx__lost_entries lost;
	int rv = blx__lost_entries_read(dir->env->files, dir->path, &lost, error);

	for (unsigned i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__sources_note_entry(member, i, lost.of[i].entry);
		if (lost.of[i].entry.index > sources->groups[i].lost.index) {
			sources->groups[i].lost = lost.of[i].entry;
		}
	}
	return rv;
}

static int read_member(
	struct blx__sources *sources, const struct blx__salvage_dir *dir, blx_error *error)
{
	struct member *member = &sources->members[sources->count];
	int rv = check_cluster(sources, dir->path, dir->identity.cluster_id, error);
	unsigned i;

	for (i = 0; rv == 0 && i < sources->count; i++) {
		if (sources->members[i].identity.id == dir->identity.id) {
			rv = blx__error_set(error, BLX_EINVAL,
				"recover from %s: member %s is also in %s; give only its newest "
				"directory",
				dir->path, dir->identity.name, sources->members[i].path);
		}
	}
	*member = (struct member){.path = dir->path, .identity = dir->identity};
	sources->count++;
	note_damages(sources, dir);
	for (i = 0; rv == 0 && i < BLX__GROUPS_MAX; i++) {
		rv = read_group(sources, member, dir, i, error);
	}
	return rv != 0 ? rv : note_lost(sources, member, dir, error);
}

/* Returns the time at the end of the name of a scheduled backup (embed/backup_dir.h), or "". */
static const char *backup_time(const char *name)
{
	const char *time = strrchr(name, '-');

	if (strncmp(name, "backup-", strlen("backup-")) != 0) {
		return "";
	}
	return strlen(time) == strlen("-00000000T000000Z.db") ? time : "";
}

static void on_backup(const char *name, void *data)
{
	char *newest = data;

	if (backup_time(name)[0] != '\0' && strcmp(backup_time(name), backup_time(newest)) >= 0) {
		(void)snprintf(newest, NAME_MAX + 1, "%s", name);
	}
}

/* The path cannot be read as a file. Replaces the message if it is a directory. Returns code. */
static int explain_dir(const struct blx__files *files, const char *path, int code, blx_error *error)
{
	char newest[NAME_MAX + 1] = "";

	if (files->ops->list(files, path, on_backup, newest, NULL) != 0) {
		return code;
	}
	if (newest[0] != '\0') {
		return blx__error_set(error, code,
			"recover from %s: it is a directory of backups; give one file in it, such "
			"as "
			"the newest, %s",
			path, newest);
	}
	return blx__error_set(error, code,
		"recover from %s: the directory has neither member.json nor a log; give a member's "
		"data directory, or one backup or snapshot file",
		path);
}

static int read_file(struct blx__sources *sources, const char *path, blx_error *error)
{
	struct blx__snapshot_ctl ctl = {.files = sources->env->files};
	struct blx__snapshot_info info;
	struct blx__image *image;
	int rv = blx__snapshot_load(path, &ctl, &image, &info, error);

	if (rv != 0) {
		return explain_dir(ctl.files, path, rv, error);
	}
	sources->consistency = info.consistency;
	blx__members_of_rows(&info, &sources->saved_members);
	blx__snapshot_info_finish(&info);
	if (sources->file != NULL) {
		blx__image_unref(image);
		return blx__error_set(error, BLX_EINVAL,
			"recover from %s: %s is a snapshot file too; give only one", path,
			sources->file);
	}
	sources->file = path;
	sources->saved = image;
	return 0;
}

static int read_path(struct blx__sources *sources, const char *path, blx_error *error)
{
	struct blx__salvage_dir dir;
	blx_error why = BLX_ERROR_INIT;
	int rv = blx__salvage_open(sources->env, path, &dir, &why);

	if (rv == BLX_ENOENT) {
		rv = blx__sources_read_watermark(sources, path, error);
		return rv == BLX_ENOENT ? read_file(sources, path, error) : rv;
	}
	if (rv == BLX_ECORRUPT) { /* the other sources may be enough */
		blx__say(&sources->damages, "  %s\n", why.message);
		blx__error_copy(&sources->system_error, &why);
		return 0;
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
		return rv;
	}
	dir.skips_damage = sources->skips_damage;
	rv = read_member(sources, &dir, error);
	blx__salvage_close(&dir);
	return rv;
}

struct search {
	struct blx__sources *sources;
	const struct member *member;
	blx_error error;
};

/* Such a replica may have diverged, so it gives way to any other that has come as far. */
static void offer_set_aside(const char *name, unsigned number, void *data)
{
	struct search *search = data;
	struct blx__sources *sources = search->sources;
	struct group *group = &sources->groups[number];
	BLX__CLEANUP_FREE char *path = blx__strjoin(search->member->path, "/", name);
	struct blx__snapshot_ctl ctl = {.files = sources->env->files};
	struct blx__salvage replica = {0};
	blx_error why = BLX_ERROR_INIT;
	int rv = path != NULL ? blx__snapshot_load(path, &ctl, &replica.image, NULL, &why)
			      : blx__error_set(&why, BLX_ENOMEM, "recover: out of memory");

	rv = rv != 0 ? rv
		     : check_cluster(
			       sources, path, blx__image_meta(replica.image)->cluster_id, &why);
	if (rv == 0) {
		replica.snapshot_index = blx__image_meta(replica.image)->index;
		replica.last_index = replica.upto_index = replica.snapshot_index;
		offer(group, search->member, &replica, true);
		return;
	}
	blx__salvage_finish(&replica);
	if (rv == BLX_ECORRUPT || rv == BLX_EIO || rv == BLX_ECLUSTER) {
		blx__say(&sources->damages, "  %s\n", why.message);
	} else {
		blx__error_copy(&search->error, &why);
	}
}

static int read_set_aside(struct blx__sources *sources, blx_error *error)
{
	struct search search = {.sources = sources, .error = BLX_ERROR_INIT};
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < sources->count; i++) {
		search.member = &sources->members[i];
		rv = blx__set_aside_list(
			sources->env->files, search.member->path, offer_set_aside, &search, error);
	}
	if (rv == 0 && search.error.code != 0) {
		blx__error_copy(error, &search.error);
		return search.error.code;
	}
	return rv;
}

/* ---- folding -------------------------------------------------------------------- */

static unsigned count_voters(
	const struct blx__sources *sources, unsigned number, bool needs_watermark)
{
	const struct blx__voters *voters = &sources->groups[number].best.voters;
	unsigned count = 0;
	unsigned i;
	size_t j;

	for (i = 0; i < voters->count; i++) {
		for (j = 0; j < sources->count; j++) {
			count += sources->members[j].identity.id == voters->ids[i] &&
				 sources->members[j].has_replica[number] &&
				 (sources->members[j].has_watermark || !needs_watermark);
		}
	}
	return count;
}

unsigned blx__sources_voters_read(const struct blx__sources *sources, unsigned number)
{
	return count_voters(sources, number, false);
}

bool blx__sources_is_vouched(const struct blx__sources *sources, unsigned number)
{
	return 2 * count_voters(sources, number, true) > sources->groups[number].best.voters.count;
}

static bool is_behind(const struct group *group)
{
	return group->member != NULL && is_above(group->reached, group->best.image);
}

bool blx__sources_is_whole(const struct blx__sources *sources, unsigned number)
{
	const struct group *group = &sources->groups[number];

	return !group->has_fork && !blx__sources_lack_lost(group) && !is_behind(group) &&
	       group->skipped == 0 &&
	       2 * blx__sources_voters_read(sources, number) > group->best.voters.count;
}

/* Only the system group has the map. */
static bool is_of_other_group(const struct blx__image *image)
{
	const struct blx__tree *ledger = blx__image_ledger(image);

	return blx__ledger_get(ledger, blx__ledger_key(BLX__LEDGER_HOLDINGS)) != NULL &&
	       blx__ledger_get(ledger, blx__ledger_key(BLX__LEDGER_MAP)) == NULL;
}

static int check_system(
	const struct blx__sources *sources, const struct blx__image *image, blx_error *error)
{
	if (image == NULL && sources->system_error.code != 0) {
		blx__error_copy(error, &sources->system_error);
		return sources->system_error.code;
	}
	if (sources->count == 0 && sources->file == NULL) {
		return blx__error_set(error, BLX_EINVAL,
			"recover from %s: it is a watermark; give the data directory too",
			sources->watermarks->path);
	}
	if (image == NULL || blx__image_meta(image)->index == 0) {
		return blx__error_set(error, BLX_ENOENT,
			"recover from %s: the source has no committed entries",
			sources->count > 0 ? sources->members[0].path : sources->file);
	}
	if (sources->count == 0 && is_of_other_group(image)) {
		return blx__error_set(error, BLX_ENOENT,
			"recover from %s: the file has only the shards of one group; recover from "
			"the "
			"data directory, or from a backup",
			sources->file);
	}
	return 0;
}

/* Takes the entries after the holes, if the best replica has holes and that was asked for. */
static void skip_damage(struct group *group)
{
	struct blx__salvage *best = &group->best;

	if (best->with_holes != NULL) {
		blx__image_unref(best->image);
		best->image = best->with_holes;
		best->with_holes = NULL;
		group->skipped =
			blx__image_meta(best->image)->index - best->upto_index - best->after_hole;
	}
}

static void say_losses_of(struct blx__sources *sources, unsigned number)
{
	const struct group *group = &sources->groups[number];
	const struct blx__salvage *best = &group->best;
	struct blx__buf *losses = &sources->report.losses;

	if (group->skipped > 0) {
		blx__say(losses,
			"  group %u lacks %" PRIu64 " entries after index %" PRIu64 ". The %" PRIu64
			" later ones are applied without them, and may have other effects than "
			"they had\n",
			number, group->skipped, best->upto_index, best->after_hole);
	}
	if (is_behind(group)) {
		blx__say(losses,
			"  group %u lacks writes: it ends at index %" PRIu64
			", and a damaged or dropped replica had reached index %" PRIu64 "\n",
			number, blx__image_meta(best->image)->index, group->reached.index);
	} else if (group->doubter != NULL && !blx__sources_is_whole(sources, number)) {
		blx__say(losses,
			"  group %u may lack writes: the records that the log of %s has lost may "
			"have "
			"been its entries\n",
			number, group->doubter->identity.name);
	}
	if (group->skipped == 0 && best->after_hole > 0) {
		blx__say(losses,
			"    %" PRIu64
			" of its later entries can be read; --skip-damage applies them\n",
			best->after_hole);
	}
}

static void say_losses(struct blx__sources *sources)
{
	const struct blx__image *system = sources->groups[BLX__SYSTEM_GROUP].best.image;
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__sources_say_forks(sources, i);
	}
	for (i = 0; i < BLX__GROUPS_MAX && (sources->is_folded || sources->has_damaged_log); i++) {
		say_losses_of(sources, i);
	}
	if (system != NULL && sources->saved != NULL &&
		blx__image_meta(sources->saved)->index > blx__image_meta(system)->index &&
		blx__image_meta(sources->saved)->revision > blx__image_meta(system)->revision) {
		blx__say(&sources->report.losses,
			"  group 0 lacks writes that %s has; recover from that file alone to keep "
			"them\n",
			sources->file);
	}
}

static int fold(struct blx__sources *sources, blx_error *error)
{
	struct blx__fold_input input = {.backup = sources->count > 0 ? sources->saved : NULL};
	unsigned i;
	int rv = 0;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		skip_damage(&sources->groups[i]);
		input.images[i] = sources->groups[i].best.image;
		input.is_whole[i] = blx__sources_is_whole(sources, i);
	}
	if (sources->count == 0) {
		input.images[BLX__SYSTEM_GROUP] = sources->saved;
	} else if (sources->saved != NULL) {
		rv = check_cluster(
			sources, sources->file, blx__image_meta(sources->saved)->cluster_id, error);
	}
	rv = rv != 0 ? rv : check_system(sources, input.images[BLX__SYSTEM_GROUP], error);
	if (rv != 0) {
		return rv;
	}
	sources->is_primary =
		blx__salvage_is_of_primary(input.images[BLX__SYSTEM_GROUP]) &&
		(sources->count > 0 || sources->consistency != BLX__SNAPSHOT_NOT_PRIMARY);
	sources->is_folded = blx__fold_is_needed(&input);
	say_losses(sources);
	if (sources->is_folded) {
		rv = blx__fold(&input, &sources->report, &sources->image);
	} else {
		sources->image = blx__image_ref(input.images[BLX__SYSTEM_GROUP]);
	}
	if (rv != 0 || !blx__buf_ok(&sources->damages) || !blx__buf_ok(&sources->report.losses)) {
		return blx__error_set(error, BLX_ENOMEM, "recover: out of memory");
	}
	return 0;
}

int blx__sources_read(struct blx__env *env, const char *const *paths, size_t count,
	bool skips_damage, struct blx__sources **ret_sources, blx_error *error)
{
	struct blx__sources *sources =
		blx__calloc(1, sizeof *sources + count * sizeof sources->members[0]);
	size_t i;
	int rv = 0;

	PRE(count > 0);

	if (sources == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "recover: out of memory");
	}
	sources->env = env;
	sources->skips_damage = skips_damage;
	blx_error_init(&sources->system_error);
	for (i = 0; rv == 0 && i < count; i++) {
		rv = read_path(sources, paths[i], error);
	}
	if (rv == 0) {
		blx__sources_apply_watermarks(sources);
	}
	for (unsigned number = 0; rv == 0 && number < BLX__GROUPS_MAX; number++) {
		rv = blx__sources_compare(sources, number, error);
	}
	rv = rv != 0 ? rv : read_set_aside(sources, error);
	rv = rv != 0 ? rv : fold(sources, error);
	if (rv != 0) {
		blx__sources_destroy(sources);
		return rv;
	}
	*ret_sources = sources;
	return 0;
}

void blx__sources_destroy(struct blx__sources *sources)
{
	unsigned i;

	if (sources == NULL) {
		return;
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__salvage_finish(&sources->groups[i].best);
		for (size_t j = 0; j < sources->count; j++) {
			blx__history_finish(&sources->members[j].histories[i]);
		}
	}
	blx__sources_free_watermarks(sources);
	blx__image_unref(sources->image);
	blx__image_unref(sources->saved);
	blx__buf_finish(&sources->damages);
	blx__buf_finish(&sources->report.losses);
	blx__free(sources);
}

struct blx__image *blx__sources_image(const struct blx__sources *sources)
{
	return sources->image;
}

bool blx__sources_are_a_file(const struct blx__sources *sources)
{
	return sources->count == 0;
}

bool blx__sources_are_of_a_primary(const struct blx__sources *sources)
{
	return sources->is_primary;
}

const struct blx__buf *blx__sources_losses(const struct blx__sources *sources)
{
	return &sources->report.losses;
}
