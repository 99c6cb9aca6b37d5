/* SPDX-License-Identifier: Apache-2.0 */
/* The voters in the watermark. The log is read before raft starts, because a sole voter leads at
 * once, and a member that is refused must leave its log as it is. */
#include "cluster/group/impl.h"
#include "cluster/group/io/io_voters.h"
#include "cluster/group/version.h"
#include "cluster/group/watermark.h"
#include "cluster/wal/peek.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "core/base/log.h"

#include <string.h>

/* The cluster version. Older releases take a longer file for another kind of file. */
#define FORMAT_VOTERS 6

/* Never returns 0. */
static uint32_t digest_add(uint32_t digest, uint64_t id)
{
	uint8_t bytes[8];

	blx__store_u64(bytes, id);
	digest = blx__crc32c(digest, bytes, sizeof bytes);
	return digest != 0 ? digest : 1;
}

uint32_t blx__watermark_digest(struct blx__group *group)
{
	const struct blx__members *members = blx__group_committed(group);
	uint32_t digest = 0;

	for (unsigned i = 0; i < members->count; i++) {
		if (members->list[i].role == BLX__VOTER) {
			digest = digest_add(digest, members->list[i].id);
		}
	}
	return blx__group_version(group) >= FORMAT_VOTERS ? digest : 0;
}

static bool log_lacks(const struct blx__wal_state *log, struct blx__io_floor entry)
{
	if (entry.index <= log->snapshot_index || entry.index < log->first_index) {
		return false;
	}
	return entry.index - log->first_index >= log->count ||
	       (entry.term != 0 && log->entries[entry.index - log->first_index].term != entry.term);
}

static int check_group(struct blx__watermark *watermark, unsigned number, blx_error *error)
{
	const struct blx__group_info *info = &watermark->system->info;
	struct blx__wal_state log = blx__wal_state_peek(info->wal, number);
	struct blx__io_floor entry = watermark->entries[number];
	struct blx__io_snapshot_meta meta = {.conf_index = 0};
	struct blx__voters voters = {.count = 0};
	uint32_t digest = 0;

	if (log.has_snapshot &&
		blx__io_snapshot_meta_get(log.snapshot_meta, log.snapshot_meta_len, &meta) != 0) {
		return 0; /* the start of the replica reports that */
	}
	if (entry.index <= meta.floor.index || !log_lacks(&log, entry)) {
		return 0;
	}
	(void)blx__io_log_voters(log.entries, log.count, &meta, &voters);
	for (unsigned i = 0; i < voters.count; i++) {
		digest = digest_add(digest, voters.ids[i]);
	}
	watermark->has_old_voters[number] = digest != watermark->voters[number];
	if (!watermark->has_old_voters[number] || voters.count != 1 ||
		voters.ids[0] != info->identity->id) {
		return 0;
	}
	watermark->lost.of[number] =
		(struct blx__lost_entry){.entry = entry, .voters = watermark->voters[number]};
	(void)blx__lost_entries_write(info->env->files, info->data_dir, &watermark->lost, NULL);
	return blx__error_set(error, BLX_ECLUSTER,
		"open %.50s: the watermark shows that it is an old copy, from before other voters "
		"joined. Put the newer directory back; or remove the member, and join with an "
		"empty directory; or, without a quorum, recover",
		info->data_dir);
}

/* Its entries were on another disk, so they are no receipts of this one. */
static void forget_other(struct blx__watermark *watermark)
{
	blx__log(BLX__LOG_WARN, "node",
		"%s replaces the watermark %s of another data directory. That is expected after a "
		"join or a recovery; otherwise check the data directory, and give each member its "
		"own watermark",
		watermark->system->info.identity->name, watermark->path);
	memset(watermark->entries, 0, sizeof watermark->entries);
	memset(watermark->voters, 0, sizeof watermark->voters);
	memset(watermark->has_old_voters, 0, sizeof watermark->has_old_voters);
	watermark->is_of_another = false;
}

/* The receipt that has shown a loss to an earlier run may be gone. */
static int check_lost(struct blx__watermark *watermark, unsigned number, blx_error *error)
{
	const struct blx__lost_entry *lost = &watermark->lost.of[number];
	struct blx__io_floor *entry = &watermark->entries[number];

	if (lost->voters == 0 || !blx__io_floor_is_above(lost->entry, entry->term, entry->index)) {
		return 0;
	}
	*entry = lost->entry;
	watermark->voters[number] = lost->voters;
	return check_group(watermark, number, error);
}

int blx__watermark_check_voters(struct blx__watermark *watermark, blx_error *error)
{
	const struct blx__group_info *info = &watermark->system->info;
	int rv = blx__lost_entries_read(info->env->files, info->data_dir, &watermark->lost, error);

	for (unsigned i = 0; rv == 0 && i < BLX__GROUPS_MAX; i++) {
		rv = watermark->voters[i] != 0 ? check_group(watermark, i, error) : 0;
	}
	if (rv == 0 && watermark->is_of_another) {
		forget_other(watermark);
	}
	for (unsigned i = 0; rv == 0 && i < BLX__GROUPS_MAX; i++) {
		rv = check_lost(watermark, i, error);
	}
	return rv;
}
