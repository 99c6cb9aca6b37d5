/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/io/disk_budget.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/time.h"

/* The member and other programs may write this much between two checks of the disk. */
#define PLENTY_BYTES (UINT64_C(256) << 20)

/* How long deletes have no place before the reserve is spent on a segment, unless a snapshot has
 * failed. Idle groups need an entry for their snapshots first. */
#define STARVED_MS 3000
/* How long after that the member gives up. The log tries again every BLX__WAL_SPACE_MS. */
#define EXHAUSTED_MS 2000

/* The entries by which the voters trigger the snapshot of an idle group, and its record. */
#define GROUP_BYTES (UINT64_C(4) * 4096)

static struct blx__budget *budget_of(const struct blx__group *group)
{
	return &blx__group_system(group)->disk.budget;
}

static struct blx__disk *disk_of(struct blx__list *link)
{
	return blx__container_of(link, struct blx__disk, share.link);
}

static struct blx__wal_stats log_of(const struct blx__group *group)
{
	struct blx__wal_stats log;

	blx__wal_stats_get(group->info.wal, &log);
	return log;
}

void blx__budget_init(struct blx__group *group)
{
	blx__list_init(&group->disk.share.link);
	blx__list_init(&group->disk.budget.shares);
}

void blx__budget_finish(struct blx__group *group)
{
	blx__list_remove(&group->disk.share.link);
	while (blx__list_pop_front(&group->disk.budget.shares) != NULL) {
		/* the system group may end before the others */
	}
}

/* ---- counting -------------------------------------------------------------------- */

static uint64_t content_of(const struct blx__group *group)
{
	const struct blx__tree *tree = blx__machine_inside(group->info.machine).tree;

	return blx__space_content(
		blx__tree_bytes(tree), blx__tree_count(tree), group->disk.share.sessions);
}

static void count_sessions(struct blx__group *group)
{
	struct blx__machine_stats stats;

	blx__machine_stats_get(group->info.machine, &stats);
	group->disk.share.sessions = stats.sessions;
}

/* A group with a snapshot joins when it is restored. So the first check of the disk after a start
 * keeps the reserve that all groups need. */
static void update_share(struct blx__group *group)
{
	struct blx__budget_share *share = &group->disk.share;

	if (blx__list_empty(&share->link)) {
		blx__list_push_back(&budget_of(group)->shares, &share->link);
	}
	share->state.content = content_of(group);
}

/* The log measures the free space whenever it needs a segment. The member's own measurement may
 * wait behind the snapshots of all groups, so the known files stand in for it. */
static void follow_log(struct blx__group *system)
{
	struct blx__budget *budget = budget_of(system);
	struct blx__wal_stats log = log_of(system);

	if (log.free_bytes >= blx__budget_plenty(system)) {
		budget->capacity = 0;
	} else if (budget->capacity == 0) {
		budget->capacity = log.free_bytes + log.disk_bytes + system->disk.reserve_bytes +
				   budget->need.files;
	}
}

void blx__budget_count(struct blx__group *group)
{
	struct blx__budget *budget = budget_of(group);
	struct blx__wal_stats log = log_of(group);
	struct blx__list *link;

	update_share(group);
	budget->need = (struct blx__space_need){0};
	blx__list_foreach (link, &budget->shares) {
		blx__space_need_add(&budget->need, &disk_of(link)->share.state);
	}
	follow_log(blx__group_system(group));
	if (budget->capacity == 0) {
		budget->is_tight = false;
		budget->is_short = false;
		return;
	}
	budget->is_tight = budget->capacity < blx__space_wanted(&budget->need, log.segment_size) +
						      2 * budget->need.kept + 2 * log.limit;
	budget->is_short = budget->capacity <
			   blx__space_required(&budget->need, budget->is_short) + log.disk_bytes;
}

static uint64_t log_capacity(const struct blx__group *system)
{
	const struct blx__budget *budget = budget_of(system);
	uint64_t wanted = blx__space_wanted(&budget->need, log_of(system).segment_size);

	if (budget->capacity == 0 || budget->is_starved) {
		return UINT64_MAX;
	}
	return budget->capacity > wanted ? budget->capacity - wanted : 0;
}

void blx__budget_tick(struct blx__group *group)
{
	count_sessions(group);
	if (group->info.system != NULL) {
		update_share(group);
		return;
	}
	blx__budget_count(group);
	blx__wal_set_capacity(group->info.wal, log_capacity(group));
}

uint64_t blx__budget_plenty(const struct blx__group *system)
{
	struct blx__wal_stats log = log_of(system);

	return PLENTY_BYTES + blx__space_wanted(&budget_of(system)->need, log.segment_size) +
	       2 * log.limit;
}

uint64_t blx__budget_reserve(const struct blx__group *system)
{
	return blx__space_reserve_size(&budget_of(system)->need, log_of(system).segment_size);
}

/* ---- deletes --------------------------------------------------------------------- */

/* Returns whether deletes fit, and leave this much of their reserved part of the last segment. */
static bool has_place(struct blx__group *system, uint64_t left)
{
	return blx__wal_admit(system->info.wal, 1, (size_t)left, BLX__WAL_TIER_FREES) != BLX_ENOSPC;
}

/* Deletes stop before a follower must refuse them. The rest is for entries in flight, and for
 * those that trigger the snapshots of idle groups. While a snapshot is written they stop earlier,
 * because a further one may be necessary, and only an entry can trigger it. */
enum blx__disk_level blx__budget_level(struct blx__group *system)
{
	struct blx__budget *budget = budget_of(system);
	uint64_t part = blx__wal_reserve(system->info.wal) / 2;
	uint64_t now = blx__group_now_ns(system);
	bool is_writing = false;
	/* A record that waits for a place holds up all others, also that of a snapshot. */
	bool has_failed = blx__wal_admit(system->info.wal, 1, 0, BLX__WAL_TIER_RAFT) == BLX_ENOSPC;
	uint64_t left = part / 2;
	struct blx__list *link;
	uint64_t passed_ms;
	uint64_t starved_ms;

	blx__list_foreach (link, &budget->shares) {
		is_writing = is_writing || !blx__io_idle(disk_of(link)->group->io);
		has_failed = has_failed || disk_of(link)->share.has_failed;
		left += disk_of(link)->group != system && left < 2 * part ? GROUP_BYTES : 0;
	}
	left = left < 2 * part ? left : 2 * part;
	is_writing = is_writing && !has_failed;
	if (is_writing || has_place(system, left)) {
		budget->exhausted_ns = 0;
		budget->is_starved = false;
		return is_writing && !has_place(system, left + part / 2) ? BLX__DISK_RENEWING
									 : BLX__DISK_FULL;
	}
	budget->exhausted_ns = budget->exhausted_ns != 0 ? budget->exhausted_ns : now;
	passed_ms = (now - budget->exhausted_ns) / BLX__NS_PER_MS;
	starved_ms = has_failed ? 0 : STARVED_MS;
	budget->is_starved = passed_ms >= starved_ms;
	return passed_ms < starved_ms + EXHAUSTED_MS ? BLX__DISK_RENEWING : BLX__DISK_EXHAUSTED;
}

/* ---- snapshots ------------------------------------------------------------------- */

void blx__budget_on_pinned(struct blx__group *group)
{
	struct blx__budget_share *share = &group->disk.share;

	count_sessions(group);
	share->pinned_content = content_of(group);
	blx__budget_count(group);
}

void blx__budget_on_recorded(struct blx__group *group)
{
	struct blx__budget_share *share = &group->disk.share;

	blx__space_state_learn(
		&share->state, share->pinned_content, blx__io_recorded_size(group->io));
	share->has_failed = false;
	budget_of(group)->snapshots++;
	blx__budget_count(group);
}

void blx__budget_on_failed(struct blx__group *group)
{
	group->disk.share.has_failed = true;
}
