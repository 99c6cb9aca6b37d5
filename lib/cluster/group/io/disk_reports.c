/* SPDX-License-Identifier: Apache-2.0 */
/* Members report to each other what their disks can still store. */
#include "cluster/group/io/disk.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"

static enum blx__disk_level *told_of(struct blx__disk *disk, uint64_t id)
{
	size_t i;

	PRE(id != 0); /* marks a free place */

	for (i = 0; i < BLX__DISK_FULL_MAX; i++) {
		if (disk->members[i].id == id || disk->members[i].id == 0) {
			disk->members[i].id = id;
			return &disk->members[i].level;
		}
	}
	return NULL;
}

enum blx__disk_level blx__disk_level_of(struct blx__group *group, uint64_t id)
{
	struct blx__disk *disk = &blx__group_system(group)->disk;
	const enum blx__disk_level *told = told_of(disk, id);

	if (id == group->info.identity->id) {
		return group->disk.full && disk->level == BLX__DISK_OK ? BLX__DISK_FULL
								       : disk->level;
	}
	return told != NULL ? *told : BLX__DISK_OK;
}

bool blx__disk_is_full(struct blx__group *group, uint64_t id)
{
	return blx__disk_level_of(group, id) != BLX__DISK_OK;
}

bool blx__disk_is_unfit(struct blx__group *group, uint64_t id)
{
	return blx__disk_is_full(group, id) || blx__disk_is_impaired(group, id);
}

void blx__disk_on_frame(struct blx__disk *disk, uint64_t id, struct blx__reader *reader)
{
	enum blx__disk_level *told = told_of(disk, id);
	bool full = blx__get_bool(reader);
	bool has_level = blx__reader_left(reader) > 0;
	uint8_t level = has_level ? blx__get_u8(reader) : BLX__DISK_FULL;

	if (!blx__reader_done(reader) || told == NULL || level == BLX__DISK_OK ||
		level > BLX__DISK_EXHAUSTED) {
		return;
	}
	if (!full) {
		*told = BLX__DISK_OK;
	} else if (has_level || *told == BLX__DISK_OK) {
		*told = (enum blx__disk_level)level;
	}
}

/* Release 0.2 ignores a frame with the level, so one without it comes first. */
static void tell(struct blx__disk *disk, uint64_t id)
{
	const uint8_t report[] = {disk->level != BLX__DISK_OK, (uint8_t)disk->level};

	PRE(id != disk->group->info.identity->id);

	(void)blx__peers_send(disk->group->info.peers, id, BLX__KIND_DISK, report, 1);
	if (disk->level != BLX__DISK_OK) {
		(void)blx__peers_send(
			disk->group->info.peers, id, BLX__KIND_DISK, report, sizeof report);
	}
}

void blx__disk_on_link(struct blx__disk *disk, uint64_t id, bool connected)
{
	enum blx__disk_level *told = told_of(disk, id);

	if (!connected && told != NULL) {
		*told = BLX__DISK_OK;
	} else if (connected && disk->full) {
		tell(disk, id);
	}
}

void blx__disk_tell_all(struct blx__disk *disk)
{
	const struct blx__members *members = blx__group_members(disk->group);
	unsigned i;

	disk->told_ns = blx__group_now_ns(disk->group);
	for (i = 0; i < members->count; i++) {
		if (members->list[i].id != disk->group->info.identity->id) {
			tell(disk, members->list[i].id);
		}
	}
}
