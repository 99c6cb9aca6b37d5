/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the logs of the groups from records of which some may be missing. */
#include "cluster/wal/group.h"
#include "cluster/wal/scavenge.h"
#include "core/base/array.h"
#include "core/base/mem.h"

static void group_truncate(struct blx__scavenged_group *group, uint64_t index)
{
	while (group->count > 0 && group->entries[group->count - 1].index >= index) {
		blx__free((void *)(uintptr_t)group->entries[--group->count].data);
	}
	group->next = index;
}

/* A record shows that the group's log ended before this index when the record was written. */
static void group_end_at(
	struct blx__scavenged *log, struct blx__scavenged_group *group, uint64_t next)
{
	uint64_t lost = log->lost - group->lost_before;

	if (group->next != 0 && next > group->next && next - group->next <= lost) {
		log->explained += next - group->next;
	}
	group_truncate(group, next);
	group->lost_before = log->lost;
}

static int add_entry(struct blx__scavenged *log, struct blx__scavenged_group *group,
	const struct blx__wal_record *record)
{
	struct blx__wal_entry entry;

	if (!blx__wal_entry_of(record, &entry) || entry.index == 0 || entry.index == UINT64_MAX) {
		return BLX_ECORRUPT;
	}
	if (log->lost > group->lost_before && group->count > 0 &&
		group->entries[group->count - 1].term != entry.term) {
		group->seam = entry.index;
	}
	group_end_at(log, group, entry.index);
	if (!BLX__ARRAY_RESERVE(group->entries, group->count, group->cap, 256)) {
		return BLX_ENOMEM;
	}
	entry.data = blx__memdup(entry.data, entry.len);
	if (entry.data == NULL) {
		return BLX_ENOMEM;
	}
	group->entries[group->count++] = entry;
	group->next = entry.index + 1;
	return 0;
}

static int add_snapshot(const struct blx__scavenged *log, struct blx__scavenged_group *group,
	const struct blx__wal_record *record)
{
	struct blx__wal_snapshot snapshot;

	if (!blx__wal_snapshot_of(record, &snapshot)) {
		return BLX_ECORRUPT;
	}
	if (blx__wal_snapshot_restarts(&snapshot)) { /* the old entries may be of another history */
		group_truncate(group, 0);
		group->next = snapshot.keep_from;
		group->lost_before = log->lost;
		group->seam = 0;
	}
	return blx__wal_group_set_snapshot(&group->known, &snapshot);
}

static int add_checkpoint(struct blx__scavenged *log, struct blx__scavenged_group *group,
	const struct blx__wal_record *record)
{
	struct blx__wal_group said;
	int rv;

	blx__wal_group_init(&said);
	rv = blx__wal_group_checkpoint_get(&said, record->payload, record->len);
	if (rv == 0 && log->lost > group->lost_before && group->count > 0 &&
		group->entries[group->count - 1].term != said.term) {
		group->seam = said.next;
	}
	if (rv == 0) {
		group_end_at(log, group, said.next);
	}
	if (rv == 0 && said.has_snapshot) {
		rv = blx__wal_group_set_snapshot(
			&group->known, &(struct blx__wal_snapshot){.index = said.snapshot_index,
					       .term = said.snapshot_term,
					       .meta = said.meta,
					       .meta_len = said.meta_len});
	}
	blx__wal_group_finish(&said);
	return rv;
}

int blx__scavenged_add(struct blx__scavenged *log, const struct blx__wal_record *record)
{
	struct blx__scavenged_group *group;
	uint64_t index;

	if (record->group >= BLX__GROUPS_MAX) {
		return BLX_EVERSION;
	}
	group = &log->groups[record->group];
	switch (record->type) {
	case BLX__WAL_CHECKPOINT:
		return add_checkpoint(log, group, record);
	case BLX__WAL_ENTRY:
		return add_entry(log, group, record);
	case BLX__WAL_SNAPSHOT:
		return add_snapshot(log, group, record);
	case BLX__WAL_TRUNCATE:
		if (!blx__wal_truncation_of(record, &index)) {
			return BLX_ECORRUPT;
		}
		group_truncate(group, index);
		return 0;
	case BLX__WAL_HARD_STATE:
		return 0;
	default:
		return BLX_EVERSION;
	}
}

bool blx__scavenged_is_in_doubt(const struct blx__scavenged *log, unsigned group, uint64_t after)
{
	const struct blx__scavenged_group *its = &log->groups[group];
	uint64_t unknown = log->lost > log->explained ? log->lost - log->explained : 0;

	return !log->is_found || (unknown > 0 && log->lost > its->lost_before) ||
	       (unknown > 0 && its->seam > after + 1);
}

void blx__scavenged_finish(struct blx__scavenged *log)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		group_truncate(&log->groups[i], 0);
		blx__free(log->groups[i].entries);
		blx__wal_group_finish(&log->groups[i].known);
		log->groups[i] = (struct blx__scavenged_group){0};
	}
}
