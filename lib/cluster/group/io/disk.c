/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/io/disk.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/space.h"
#include "core/base/assert.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* A snapshot is due when the log has grown by 1/GROWN_PART of its limit. 1/TRAILING_PART of
 * the limit may be kept behind it for followers that lag. */
#define GROWN_PART    2
#define QUIET_PART    32 /* instead, while nothing is written */
#define GROWN_MIN     (UINT64_C(32) << 10)
#define TRAILING_PART 8

/* Each replica counts at least as this part of the log's limit, and as these bytes. Even the
 * snapshot of an empty group takes some writes and syncs. With less, the records of one round of
 * snapshots would make the next round due. */
#define REPLICA_PART  32
#define REPLICA_BYTES (128 * 1024)

/* Applied commands stay in memory up to 1/MEMORY_PART of the limit for a small state. */
#define MEMORY_PART 4

/* Keep at least as many entries as may be in flight to a follower, however large they are. */
#define TRAILING_MIN 16
#define TRAILING_MAX 8192

/* A member that has no space for an entry of this size is full. */
#define SMALL_ENTRY 1024

/* This part of the last segment's reserve is for the entries that trigger snapshots. */
#define TRIGGER_PART 4

/* While a snapshot is being written the log may take this many times its limit. */
#define LATE_TIMES 2

/* A snapshot is postponed until the log has grown by this many times its limit, or by this many
 * times snapshot_entries. As much must be free, because the disk is checked only now and then. */
#define POSTPONE_TIMES 4

/* The log keeps unused segments beyond its limit only while this many times the limit is free. */
#define SLACK_FREE_TIMES 16

/* After deletes the limit falls to about a third in this time. */
#define SHRINK_MS 60000

/* A member that has just installed a snapshot may not know the others yet when it has space again.
 * A leader that was not told would refuse writes for good, so this is repeated. */
#define TELL_TIMES 5

/* How long a failed install of the leader's snapshot counts as a full disk. */
#define INSTALL_MS 5000

#define LOOK_MS    1000
#define RETRY_MS   2000

/* The reserve shrinks when it is this many times too large. */
#define RESERVE_TIMES 3

/* The reserve keeps this much for the snapshot of a state that deletes have emptied. */
#define RESERVE_LEAST (UINT64_C(256) << 10)

_Static_assert(TRAILING_MIN < TRAILING_MAX, "in this order");

void blx__disk_init(struct blx__disk *disk, struct blx__group *group)
{
	*disk = (struct blx__disk){.group = group};
	blx_error_init(&disk->why);
	blx__budget_init(group);
}

/* ---- the log's limit ------------------------------------------------------------- */

int blx__disk_plan(struct blx__disk *disk, blx_error *error)
{
	struct blx__group *group = disk->group;
	struct blx__group_opts *opts = &group->info.opts;
	struct blx__space_plan plan;
	int rv = blx__space_plan(
		group->info.env->files, group->info.data_dir, opts->log_bytes, &plan, error);

	if (rv != 0) {
		return rv;
	}
	disk->base = plan.log_bytes;
	disk->cap = plan.log_max;
	disk->free_bytes = plan.free_bytes;
	disk->budget.capacity =
		blx__space_capacity(group->info.env->files, group->info.data_dir, plan.free_bytes);
	POST(disk->base <= disk->cap);
	if (opts->segment_bytes == 0) {
		opts->segment_bytes = plan.segment_bytes;
	}
	return 0;
}

void blx__disk_share(struct blx__group *system, unsigned count, uint64_t bytes)
{
	struct blx__disk *disk = &system->disk;

	disk->shared_bytes = bytes + count * (disk->base / REPLICA_PART + REPLICA_BYTES);
}

static struct blx__disk *shared(const struct blx__disk *disk)
{
	return &blx__group_system(disk->group)->disk;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static uint64_t limit_of(const struct blx__disk *own, uint64_t state_bytes)
{
	const struct blx__disk *disk = shared(own);
	uint64_t bytes = larger(state_bytes, larger(disk->shared_bytes, disk->recent_bytes));
	uint64_t limit = larger(2 * bytes, disk->base);

	INVARIANT(disk->base <= disk->cap);

	return limit < disk->cap ? limit : disk->cap;
}

static uint64_t state_bytes(const struct blx__disk *disk)
{
	struct blx__machine_stats stats;

	blx__machine_stats_get(disk->group->info.machine, &stats);
	return stats.bytes;
}

uint64_t blx__disk_memory(const struct blx__disk *disk)
{
	return shared(disk)->base / MEMORY_PART;
}

/* ---- snapshots -------------------------------------------------------------- */

static struct blx__wal_stats log_stats(const struct blx__disk *disk)
{
	struct blx__wal_stats stats;

	blx__wal_stats_get(disk->group->info.wal, &stats);
	return stats;
}

/* After a start, the whole log counts as written since the last snapshot. */
static uint64_t grown(const struct blx__disk *disk, const struct blx__wal_stats *log)
{
	uint64_t written = log->bytes_written - disk->written_then;

	INVARIANT(log->bytes_written >= disk->written_then); /* it only grows */

	return disk->written_then == 0 || written > log->live_bytes ? log->live_bytes : written;
}

bool blx__disk_snapshot_waits(const struct blx__disk *disk)
{
	return disk->retry_ns != 0 && blx__group_now_ns(disk->group) < disk->retry_ns;
}

bool blx__disk_log_may_grow(const struct blx__disk *disk)
{
	struct blx__group *group = disk->group;
	struct blx__wal_stats log = log_stats(disk);
	uint64_t limit = limit_of(disk, state_bytes(disk));
	uint64_t entries =
		blx__raft_applied(group->info.raft) - blx__raft_snapshot_index(group->info.raft);

	return grown(disk, &log) / POSTPONE_TIMES < limit &&
	       entries / POSTPONE_TIMES < group->info.opts.snapshot_entries &&
	       shared(disk)->free_bytes / POSTPONE_TIMES >= limit;
}

/* The current segment is in use, so a snapshot can only release earlier ones. */
bool blx__disk_snapshot_urgent(const struct blx__disk *disk)
{
	const struct blx__group_info *info = &disk->group->info;

	return blx__wal_needs_release(info->wal) &&
	       blx__wal_has_old_entries(info->wal, info->number);
}

uint64_t blx__disk_release_round(const struct blx__group *group)
{
	return blx__wal_needs_release(group->info.wal) ? shared(&group->disk)->budget.snapshots + 1
						       : 0;
}

bool blx__disk_snapshot_due(const struct blx__disk *disk, uint64_t state)
{
	struct blx__wal_stats log = log_stats(disk);
	uint64_t part = disk->group->quiet.is ? QUIET_PART : GROWN_PART;

	if (blx__disk_snapshot_urgent(disk)) {
		return true;
	}
	return grown(disk, &log) >= GROWN_MIN && grown(disk, &log) >= limit_of(disk, state) / part;
}

void blx__disk_snapshot_begun(struct blx__disk *disk)
{
	disk->written_before = disk->written_then;
	disk->written_then = log_stats(disk).bytes_written;
	disk->retry_ns = 0;
	blx__budget_on_pinned(disk->group);
}

void blx__disk_snapshot_failed(struct blx__disk *disk, const blx_error *why)
{
	disk->written_then = disk->written_before;
	disk->retry_ns = blx__group_now_ns(disk->group) + (uint64_t)RETRY_MS * BLX__NS_PER_MS;
	if (why->code == BLX_ENOMEM) {
		blx__log(BLX__LOG_WARN, "node",
			"%s: no memory for a snapshot: %s; raise the limit of the process or of "
			"SQLite; the member then tries again",
			disk->group->info.identity->name, why->message);
		return;
	}
	blx__budget_on_failed(disk->group);
	blx__log(BLX__LOG_WARN, "node",
		"%s: no space for a snapshot: %s; %llu bytes were free; free some space; the "
		"member then tries again",
		disk->group->info.identity->name, why->message,
		(unsigned long long)shared(disk)->free_bytes);
}

static unsigned usual_trailing(const struct blx__disk *disk, uint64_t entries)
{
	struct blx__wal_stats log = log_stats(disk);
	uint64_t mean = entries > 0 ? grown(disk, &log) / entries + 64 : 64;
	uint64_t part = disk->group->quiet.is ? QUIET_PART : TRAILING_PART;
	uint64_t count = limit_of(disk, state_bytes(disk)) / part / mean;

	/* In a shared log, the last entries of an idle group may be in any old segment. */
	if (shared(disk)->shared_bytes != 0 && count < TRAILING_MIN) {
		return count > 0 ? (unsigned)count : 1;
	}
	if (count < TRAILING_MIN) {
		count = TRAILING_MIN;
	}
	return count > TRAILING_MAX ? TRAILING_MAX : (unsigned)count;
}

/* On a full disk, no entry behind the snapshot may keep a further segment. */
unsigned blx__disk_trailing(const struct blx__disk *disk, uint64_t entries)
{
	const struct blx__group_info *info = &disk->group->info;
	unsigned count = usual_trailing(disk, entries);
	uint64_t beside;

	if (!blx__wal_needs_release(info->wal)) {
		return count;
	}
	beside = blx__wal_entries_beside(info->wal, info->number, blx__raft_applied(info->raft));
	return beside < count ? (unsigned)larger(beside, 1) : count;
}

/* ---- checking the disk ----------------------------------------------------------- */

static void look_run(struct blx__work *work)
{
	struct blx__disk *disk = work->data;
	const struct blx__files *files = disk->group->info.env->files;
	const char *dir = disk->group->info.data_dir;

	if (disk->log_want > 0) {
		blx__space_reserve_spend(files, dir, disk->log_want, RESERVE_LEAST);
	}
	disk->found_reserve =
		blx__space_reserve_make(files, dir, disk->reserve_want, disk->reserve_most);
	if (files->ops->free_space(files, dir, &disk->found_free, NULL) == 0 &&
		disk->found_free < disk->plenty) {
		disk->found_capacity = blx__space_capacity(files, dir, disk->found_free);
	}
}

/* Warns when the free space is less than log and snapshot may still need. */
static void low_check(struct blx__disk *disk)
{
	struct blx__wal_stats log = log_stats(disk);
	uint64_t limit = limit_of(disk, state_bytes(disk));
	uint64_t more = limit > log.disk_bytes ? limit - log.disk_bytes : log.segment_size;
	bool low;

	disk->low_below = more + blx__budget_reserve(disk->group);
	low = disk->free_bytes < (disk->low ? disk->low_below / 4 * 5 : disk->low_below);
	if (low == disk->low) {
		return;
	}
	disk->low = low;
	if (low) {
		blx__log(BLX__LOG_WARN, "node",
			"%s: the disk of %s gets full: %llu bytes are free, the log and "
			"the next "
			"snapshot may need %llu; free some space",
			disk->group->info.identity->name, disk->group->info.data_dir,
			(unsigned long long)disk->free_bytes, (unsigned long long)disk->low_below);
	} else {
		blx__log(BLX__LOG_INFO, "node", "%s: the disk of %s has %llu bytes free",
			disk->group->info.identity->name, disk->group->info.data_dir,
			(unsigned long long)disk->free_bytes);
	}
}

int blx__disk_lost(const struct blx__disk *disk, blx_error *why)
{
	if (shared(disk)->loss == NULL) {
		return 0;
	}
	return blx__error_set(why, BLX_EIO,
		"%s %.200s was deleted or replaced; move it back, or save the values with "
		"\"blixard kv export\" before the member stops",
		shared(disk)->loss, disk->group->info.data_dir);
}

/* A sole voter may have the only copy of the data in its memory, so it keeps serving reads. */
void blx__group_note_loss(struct blx__group *group, const char *loss)
{
	struct blx__disk *disk = &group->disk;
	const struct blx__members *members = blx__group_members(group);
	const struct blx__member *self = blx__members_find(members, group->info.identity->id);
	bool is_news = loss != NULL && disk->loss == NULL;
	blx_error why = BLX_ERROR_INIT;

	PRE(group->info.system == NULL);

	disk->loss = loss;
	if (is_news && self != NULL && self->role == BLX__VOTER &&
		blx__members_voters(members) == 1) {
		(void)blx__disk_lost(disk, &why);
		blx__log(BLX__LOG_ERROR, "node", "%s refuses writes: %s", self->name, why.message);
	} else if (is_news) {
		(void)blx__error_set(&why, BLX_EIO,
			"%s %.200s was deleted or replaced; move the original back and start %s "
			"again, or remove it from the cluster and join again",
			loss, group->info.data_dir, group->info.identity->name);
		blx__group_fail(group, &why);
	}
}

static void on_looked(struct blx__work *work)
{
	struct blx__disk *disk = work->data;
	struct blx__group *group = disk->group;

	INVARIANT(disk->looking);
	disk->looking = false;
	disk->free_bytes = disk->found_free;
	disk->reserve_bytes = disk->found_reserve;
	if (blx__group_is_ending(group)) {
		return;
	}
	disk->budget.capacity = disk->found_capacity;
	blx__wal_set_free(group->info.wal, disk->free_bytes);
	low_check(disk);
}

bool blx__disk_idle(const struct blx__disk *disk)
{
	return !disk->looking;
}

/* The log may take more than it needs, as long as writes continue and the disk has much space. */
static bool may_spend(const struct blx__disk *disk, uint64_t limit)
{
	return !disk->low && !disk->full && disk->free_bytes / SLACK_FREE_TIMES >= limit &&
	       !disk->group->quiet.is;
}

/* Under load the log exceeds its limit during each snapshot. It keeps those segments for the next
 * time. */
static uint64_t slack_of(const struct blx__disk *disk, uint64_t limit)
{
	return may_spend(disk, limit) ? (LATE_TIMES - 1) * limit : 0;
}

/* A limit that fell with each delete would start a snapshot of keys that are about to go, make
 * writes wait for that snapshot, and remove many segments in a row. */
static void follow_state(struct blx__disk *disk, uint64_t state, uint64_t now)
{
	uint64_t kept = may_spend(disk, limit_of(disk, state)) ? disk->recent_bytes : 0;
	uint64_t passed_ms = (now - disk->recent_ns) / BLX__NS_PER_MS;

	kept = kept * SHRINK_MS / (SHRINK_MS + passed_ms);
	disk->recent_bytes = larger(kept, larger(state, disk->shared_bytes));
	disk->recent_ns = now;
}

/* A reserve that is too large shrinks at once if the log needs the space. Otherwise it waits until
 * that delays no write. */
static void plan_reserve(struct blx__disk *disk)
{
	struct blx__wal_stats log = log_stats(disk);
	uint64_t bytes = blx__budget_reserve(disk->group);

	disk->log_want = disk->budget.is_starved ? log.segment_size : 0;
	disk->reserve_want = bytes;
	disk->reserve_most = may_spend(disk, log.limit) ? UINT64_MAX : RESERVE_TIMES * bytes;
	if (blx__wal_space(disk->group->info.wal, NULL) != 0) {
		disk->reserve_most = bytes;
	}
	/* A snapshot that is being written or fetched uses the space of the reserve. */
	if (disk->log_want > 0 || !blx__io_idle(disk->group->io)) {
		disk->reserve_want = 0;
		disk->reserve_most = UINT64_MAX;
	}
}

static void look(struct blx__disk *disk, uint64_t now)
{
	uint64_t state = state_bytes(disk);

	follow_state(disk, state, now);
	blx__wal_set_limit(disk->group->info.wal, limit_of(disk, state));
	blx__wal_set_slack(disk->group->info.wal, slack_of(disk, limit_of(disk, state)));
	if (disk->looking || disk->loss != NULL ||
		(disk->looked_ns != 0 &&
			now - disk->looked_ns < (uint64_t)LOOK_MS * BLX__NS_PER_MS)) {
		return;
	}
	INVARIANT(!disk->looking); /* the worker writes what is set below */
	disk->looked_ns = now;
	disk->looking = true;
	disk->found_free = disk->free_bytes;
	disk->found_reserve = disk->reserve_bytes;
	disk->found_capacity = 0;
	disk->plenty = blx__budget_plenty(disk->group);
	plan_reserve(disk);
	disk->work = (struct blx__work){.run = look_run, .done = on_looked, .data = disk};
	blx__list_init(&disk->work.link);
	blx__env_submit(disk->group->info.env, BLX__QUEUE_WORK, &disk->work);
}

/* ---- is this member full? -------------------------------------------------------- */

/* The log can only be late while a snapshot is being written. Otherwise the next applied
 * entry starts one. */
static bool snapshot_is_late(struct blx__disk *disk)
{
	struct blx__wal_stats log = log_stats(disk);
	/* Of a small log, what a snapshot cannot let go may exceed twice the limit by itself. Only
	 * a complete snapshot shows that; otherwise each restart would let the log grow further. */
	bool has_grown = disk->written_before == 0 || grown(disk, &log) >= log.limit / 2;
	bool late = log.live_bytes >= LATE_TIMES * log.limit && has_grown &&
		    !blx__io_idle(disk->group->io);

	if (late && !disk->late) {
		blx__log(BLX__LOG_WARN, "node",
			"%s: the log has %" PRIu64 " bytes; writes wait for the snapshot",
			disk->group->info.identity->name, log.live_bytes);
	}
	disk->late = late;
	return late;
}

/* A group needs an entry for the snapshot that releases its old segment. A follower gets the
 * deletes of the other groups while a majority stores them, so these must leave a place for that
 * entry. */
static size_t kept_for_snapshots(const struct blx__disk *disk, enum blx__wal_tier tier)
{
	const struct blx__group *group = disk->group;

	if (tier != BLX__WAL_TIER_FREES || shared(disk)->shared_bytes == 0 ||
		blx__wal_space(group->info.wal, NULL) == 0 ||
		(blx__disk_snapshot_urgent(disk) && blx__io_idle(group->io))) {
		return 0;
	}
	return (size_t)blx__wal_reserve(group->info.wal) / TRIGGER_PART;
}

int blx__disk_admit(struct blx__disk *disk, size_t n, size_t bytes, enum blx__wal_tier tier)
{
	unsigned queued_n = 0;
	size_t queued = blx__guard_queued(disk->group->guard, &queued_n);
	int rv = blx__wal_admit(disk->group->info.wal, n + queued_n,
		bytes + queued + kept_for_snapshots(disk, tier), tier);

	if (rv == BLX_ENOSPC && tier == BLX__WAL_TIER_ALL) {
		disk->denied = bytes;
		disk->denied_ns = blx__group_now_ns(disk->group);
	}
	if (rv == 0 && tier != BLX__WAL_TIER_RAFT &&
		(snapshot_is_late(disk) || !blx__disk_monitor_admits(disk->group))) {
		rv = BLX_EBUSY;
	}
	if (rv == BLX_EBUSY) {
		blx__disk_monitor_note_refusal(disk->group);
	}
	return rv;
}

/* The rest of the last segment is reserved for entries that leaders have already sent. If
 * followers have no space for a put, it stays uncommitted, and so does every delete after it. */
static size_t margin(const struct blx__disk *disk)
{
	bool last = blx__wal_space(disk->group->info.wal, NULL) != 0;

	return last ? (size_t)blx__wal_reserve(disk->group->info.wal) : SMALL_ENTRY;
}

/* Another leader may have the entries that the snapshot stands for, and then offers none. */
static bool awaits_install(const struct blx__disk *disk)
{
	return disk->install_ns != 0 &&
	       blx__raft_applied(disk->group->info.raft) < disk->install_index &&
	       blx__group_now_ns(disk->group) - disk->install_ns <
		       (uint64_t)INSTALL_MS * BLX__NS_PER_MS;
}

/* Checks again with the size of the entry that was last refused. That entry may be unusually
 * large, so it is forgotten after LOOK_MS; smaller entries must not wait for it. */
static bool has_place(struct blx__disk *disk)
{
	if (shared(disk)->budget.is_short || blx__wal_is_starved(disk->group->info.wal)) {
		return false;
	}
	if (awaits_install(disk)) {
		return false;
	}
	disk->install_ns = 0;
	if (disk->denied != 0 && blx__group_now_ns(disk->group) - disk->denied_ns >
					 (uint64_t)LOOK_MS * BLX__NS_PER_MS) {
		disk->denied = 0;
	}
	return blx__wal_admit(disk->group->info.wal, 1, disk->denied + margin(disk),
		       BLX__WAL_TIER_ALL) != BLX_ENOSPC;
}

void blx__disk_install_ended(struct blx__disk *disk, uint64_t index, const blx_error *why)
{
	disk->install_index = index;
	disk->install_ns = why != NULL ? blx__group_now_ns(disk->group) : 0;
	if (why != NULL) {
		(void)blx__error_set(&disk->why, BLX_ENOSPC,
			"the disk is full: no space for the leader's snapshot: %.400s; %llu bytes "
			"are free; free some space, and the member will install it",
			why->message, (unsigned long long)shared(disk)->free_bytes);
	}
	blx__disk_poll(disk);
}

static void why_of_log(struct blx__disk *disk)
{
	blx_error why = BLX_ERROR_INIT;

	if (shared(disk)->budget.is_short) {
		(void)blx__error_set(&why, BLX_ENOSPC,
			"%s: the disk is full: snapshots need the rest of it; delete keys, or free "
			"some space",
			disk->group->info.data_dir);
	} else if (blx__wal_space(disk->group->info.wal, &why) == 0) {
		(void)blx__error_set(&why, BLX_ENOSPC,
			"%s: the disk is nearly full; free some space", disk->group->info.data_dir);
	}
	(void)blx__error_set(
		&disk->why, BLX_ENOSPC, "%.500s; writes then continue by themselves", why.message);
}

static void poll_full(struct blx__disk *disk)
{
	struct blx__group *group = disk->group;
	bool full = !has_place(disk);

	if (full == disk->full) {
		return;
	}
	disk->full = full;
	if (full && disk->install_ns == 0) {
		why_of_log(disk);
	}
	if (group->info.system != NULL) {
		return;
	}
	if (full) {
		blx__log_event(
			BLX__LOGGED(DISK_FULL, group->info.identity->name, .code = BLX_ENOSPC),
			"%s refuses writes: %s", group->info.identity->name, disk->why.message);
	} else {
		blx__log(BLX__LOG_INFO, "node", "%s accepts writes again",
			group->info.identity->name);
	}
}

static void poll_level(struct blx__disk *disk)
{
	struct blx__group *system = disk->group;
	bool is_last = blx__wal_space(system->info.wal, NULL) != 0;
	enum blx__disk_level level;

	disk->is_watched = is_last || disk->budget.capacity != 0;
	if (!disk->full && disk->level == BLX__DISK_OK) {
		return;
	}
	level = blx__budget_level(system);
	level = disk->full ? level : BLX__DISK_OK;
	if (level == disk->level) {
		return;
	}
	if (level == BLX__DISK_EXHAUSTED) {
		blx__log(BLX__LOG_WARN, "node",
			"%s refuses deletes too: no snapshot has renewed its log; free some space "
			"on "
			"the disk of %s",
			system->info.identity->name, system->info.data_dir);
	}
	disk->level = level;
	disk->tell_again = TELL_TIMES;
	blx__disk_tell_all(disk);
}

void blx__disk_poll(struct blx__disk *disk)
{
	poll_full(disk);
	if (disk->group->info.system == NULL) {
		poll_level(disk);
	}
}

void blx__disk_watch(struct blx__disk *disk)
{
	if (!blx__group_is_running(disk->group) || !blx__group_is_running(shared(disk)->group)) {
		return;
	}
	blx__budget_count(disk->group);
	blx__disk_poll(disk);
	if (disk != shared(disk)) {
		blx__disk_poll(shared(disk));
	}
}

void blx__disk_tick(struct blx__disk *disk)
{
	uint64_t now = blx__group_now_ns(disk->group);

	blx__budget_tick(disk->group);
	blx__disk_poll(disk);
	blx__disk_leader_tick(disk);
	if (snapshot_is_late(disk) && blx__group_is_leader(disk->group)) {
		blx__disk_on_late(disk, now);
	}
	if (disk->group->info.system != NULL) {
		blx__disk_give_way(disk, now);
		return;
	}
	if ((disk->full || disk->tell_again > 0) &&
		now - disk->told_ns >= (uint64_t)LOOK_MS * BLX__NS_PER_MS) {
		disk->tell_again -= !disk->full;
		blx__disk_tell_all(disk);
	}
	blx__disk_give_way(disk, now);
	look(disk, now);
}
