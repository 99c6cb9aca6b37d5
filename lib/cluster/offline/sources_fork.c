/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the replicas of a group among the sources of a recovery, and chooses one. */
#include "cluster/offline/say.h"
#include "cluster/offline/sources_impl.h"

#include <inttypes.h>

bool blx__sources_is_better(const struct member *a, struct blx__io_floor a_last,
	const struct member *b, struct blx__io_floor b_last)
{
	return a_last.term == b_last.term && a_last.index == b_last.index
		       ? a->identity.id < b->identity.id
		       : blx__io_floor_is_above(a_last, b_last.term, b_last.index);
}

void blx__sources_take(struct group *group, const struct member *member,
	struct blx__salvage *replica, bool is_set_aside)
{
	const struct blx__image_meta *meta = blx__image_meta(replica->image);

	blx__salvage_finish(&group->best);
	group->best = *replica;
	group->member = member;
	group->is_set_aside = is_set_aside;
	if (!is_set_aside) {
		group->survivor = member;
		group->survivor_last =
			(struct blx__io_floor){.term = meta->term, .index = meta->index};
	}
}

static bool has_old_voters(
	const struct blx__sources *sources, const struct member *member, unsigned number)
{
	for (size_t i = 0; i < sources->count; i++) {
		if (blx__history_has_old_voters(
			    &member->histories[number], &sources->members[i].histories[number])) {
			return true;
		}
	}
	return false;
}

/* Returns the best replica's member among those with the current voters. NULL: none. */
static const struct member *choose(const struct blx__sources *sources, unsigned number)
{
	const struct member *best = NULL;

	for (size_t i = 0; i < sources->count; i++) {
		const struct member *member = &sources->members[i];
		const struct blx__history *history = &member->histories[number];

		if (history->count > 0 && !has_old_voters(sources, member, number) &&
			(best == NULL || blx__sources_is_better(member, history->last, best,
						 best->histories[number].last))) {
			best = member;
		}
	}
	return best;
}

/* Only one replica of a group is kept in memory. */
static int read_again(struct blx__sources *sources, const struct member *member, unsigned number,
	blx_error *error)
{
	struct blx__salvage replica;
	struct blx__salvage_dir dir;
	int rv = blx__salvage_open(sources->env, member->path, &dir, error);

	if (rv != 0) {
		return rv;
	}
	dir.skips_damage = sources->skips_damage;
	rv = blx__salvage_group(&dir, number, &replica, error);
	blx__salvage_close(&dir);
	if (rv == 0 && replica.image == NULL) {
		return blx__error_set(error, BLX_ECONFLICT,
			"recover from %s: it has changed meanwhile; stop its member", member->path);
	}
	if (rv == 0) {
		blx__sources_take(&sources->groups[number], member, &replica, false);
	}
	return rv;
}

int blx__sources_compare(struct blx__sources *sources, unsigned number, blx_error *error)
{
	struct group *group = &sources->groups[number];
	const struct member *best = choose(sources, number);

	if (best == NULL) {
		return 0;
	}
	for (size_t i = 0; i < sources->count; i++) {
		struct member *member = &sources->members[i];

		member->has_forked[number] =
			member != best &&
			blx__history_lacks(&best->histories[number], &member->histories[number]);
		group->has_fork = group->has_fork || member->has_forked[number];
	}
	if (best == group->member) {
		return 0;
	}
	/* The terms of the replica that is passed over say nothing about this history. */
	group->reached = best->histories[number].last;
	return read_again(sources, best, number, error);
}

bool blx__sources_lack_lost(const struct group *group)
{
	const struct blx__image_meta *meta =
		group->member != NULL ? blx__image_meta(group->best.image) : NULL;

	return meta != NULL && blx__io_floor_is_above(group->lost, meta->term, meta->index);
}

void blx__sources_say_forks(struct blx__sources *sources, unsigned number)
{
	const struct group *group = &sources->groups[number];

	if (blx__sources_lack_lost(group) && group->watermark != NULL) {
		blx__say(&sources->report.losses,
			"  group %u lacks acknowledged writes: a member had entry %" PRIu64
			", by the watermark %s\n",
			number, group->lost.index, group->watermark);
	} else if (blx__sources_lack_lost(group)) {
		blx__say(&sources->report.losses,
			"  group %u lacks acknowledged writes: a member had entry %" PRIu64
			" before its disk went back\n",
			number, group->lost.index);
	}
	for (size_t i = 0; i < sources->count; i++) {
		const struct member *member = &sources->members[i];

		if (member->has_forked[number]) {
			blx__say(&sources->report.losses,
				"  group %u from %s lacks writes that %s has committed\n"
				"    Their histories differ, as after a disk went back. Give only "
				"the "
				"directories of the one to keep.\n",
				number, group->survivor->identity.name, member->identity.name);
		}
	}
}
