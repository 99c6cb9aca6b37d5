/* SPDX-License-Identifier: Apache-2.0 */
/* Members report to each other whether their disks are full. */
#include "cluster/group/io/disk.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"

static bool *told_of(struct blx__disk *disk, uint64_t id)
{
	size_t i;

	PRE(id != 0); /* marks a free place */

	for (i = 0; i < BLX__DISK_FULL_MAX; i++) {
		if (disk->members[i].id == id || disk->members[i].id == 0) {
			disk->members[i].id = id;
			return &disk->members[i].full;
		}
	}
	return NULL;
}

bool blx__disk_is_full(struct blx__group *group, uint64_t id)
{
	bool *told = told_of(&blx__group_system(group)->disk, id);

	return id == group->info.identity->id ? group->disk.full : told != NULL && *told;
}

void blx__disk_on_frame(struct blx__disk *disk, uint64_t id, struct blx__reader *reader)
{
	bool *told = told_of(disk, id);
	bool full = blx__get_bool(reader);

	if (blx__reader_done(reader) && told != NULL) {
		*told = full;
	}
}

static void tell(struct blx__disk *disk, uint64_t id)
{
	uint8_t full = disk->full;

	PRE(id != disk->group->info.identity->id);

	(void)blx__peers_send(disk->group->info.peers, id, BLX__KIND_DISK, &full, sizeof full);
}

void blx__disk_on_link(struct blx__disk *disk, uint64_t id, bool connected)
{
	bool *told = told_of(disk, id);

	if (!connected && told != NULL) {
		*told = false;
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
