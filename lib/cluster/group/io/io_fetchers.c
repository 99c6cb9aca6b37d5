/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/io/io_fetchers.h"

#include "cluster/group/impl.h"
#include "cluster/group/io/io_impl.h"

void blx__fetchers_note(struct blx__group *group, uint64_t id, uint64_t index, uint64_t offset)
{
	struct blx__io_told *told = id != 0 ? blx__io_told_of(group->io, id) : NULL;

	if (told == NULL) {
		return;
	}
	if (told->fetched != index) {
		told->fetched = index;
		told->is_fetcher = true;
	} else if (offset == 0) {
		/* It starts over. If the file is damaged, only a newer snapshot helps. */
		told->is_fetcher = false;
	}
}

/* Returns how many entries would stay behind a snapshot. While one is being written, the size of
 * entries is unknown: their bytes count from that snapshot, and their number from the one before.
 */
static unsigned kept_entries(const struct blx__group *group)
{
	const struct blx__raft *raft = group->info.raft;

	if (group->io->given != NULL || group->io->writing != 0) {
		return 0;
	}
	return blx__disk_trailing(
		&group->disk, blx__raft_applied(raft) - blx__raft_snapshot_index(raft));
}

static bool lags(struct blx__group *group, uint64_t id)
{
	const struct blx__raft *raft = group->info.raft;

	return blx__group_is_leader(group) && blx__group_member(group, id) != NULL &&
	       blx__raft_match(raft, id) + kept_entries(group) < blx__raft_applied(raft);
}

/* Returns whether a snapshot would now remove entries that a fetcher lacks, and can receive.
 * Forgets the members that have caught up. */
static bool need_log(struct blx__group *group)
{
	bool is_needed = false;

	for (size_t i = 0; i < BLX__MEMBERS_MAX; i++) {
		struct blx__io_told *told = &group->io->told[i];

		told->is_fetcher = told->is_fetcher && lags(group, told->id);
		if (told->is_fetcher && blx__peers_connected(group->info.peers, told->id) &&
			!blx__disk_is_full(group, told->id)) {
			is_needed = true;
		}
	}
	return is_needed;
}

bool blx__fetchers_postpone(struct blx__group *group)
{
	return !blx__disk_snapshot_urgent(&group->disk) && need_log(group) &&
	       blx__disk_log_may_grow(&group->disk);
}

/* Under steady writes a current replica always lacks the newest entries. */
void blx__fetchers_tick(struct blx__group *group)
{
	uint64_t since_ns = atomic_load(&group->behind.since_ns);
	uint64_t now = blx__group_now_ns(group);

	if (group->io->install == NULL && !group->io->installing &&
		(since_ns == 0 ||
			(since_ns <= now && now - since_ns < blx__group_timeout_ns(group)))) {
		group->io->fetches = 0;
	}
}

unsigned blx__fetchers_in_a_row(const struct blx__group *system)
{
	const struct blx__list *link;
	unsigned most = 0;

	blx__list_foreach (link, &system->disk.budget.shares) {
		const struct blx__io *io =
			blx__container_of(link, const struct blx__disk, share.link)->group->io;

		most = io->fetches > most ? io->fetches : most;
	}
	return most;
}
