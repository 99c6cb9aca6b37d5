/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/voter_clocks.h"

#include "cluster/group/impl.h"
#include "cluster/net/echoes.h"
#include "core/base/assert.h"

#include <stdlib.h>

#define CHECK_MS 1000

static int latest_first(const void *a, const void *b)
{
	int64_t a_ms = *(const int64_t *)a;
	int64_t b_ms = *(const int64_t *)b;

	return (a_ms < b_ms) - (a_ms > b_ms);
}

void blx__voter_clocks_compare(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	unsigned majority = blx__members_voters(members) / 2 + 1;
	int64_t times_ms[BLX__MEMBERS_MAX];
	unsigned others = 0;
	unsigned count = 0;
	unsigned i;

	PRE(group->info.system == NULL);

	for (i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];

		if (member->role == BLX__VOTER && member->id == group->info.identity->id) {
			times_ms[count++] = blx__wall_ms(group->info.env);
		} else if (member->role == BLX__VOTER &&
			   blx__echoes_time(group->info.peers, member->id, &times_ms[count])) {
			count++;
			others++;
		}
	}
	/* The line only rises, so a minority may set a first one by its earliest clock. */
	if (others > 0 && (count >= majority || !blx__clock_has_line(&group->clock))) {
		qsort(times_ms, count, sizeof *times_ms, latest_first);
		blx__clock_note(&group->clock, times_ms[(count < majority ? count : majority) - 1],
			(int64_t)blx__mono_ms(group->info.env), false);
	}
	if (others > 0 && count >= majority) {
		blx__clock_confirm(&group->clock, (int64_t)blx__mono_ms(group->info.env));
	}
}

bool blx__voter_clocks_are_awaited(struct blx__group *group)
{
	struct blx__group *system = blx__group_system(group);
	const struct blx__members *members;
	const struct blx__member *own;

	if (blx__clock_has_line(&system->clock)) {
		return false;
	}
	members = blx__group_members(system);
	own = blx__members_find(members, system->info.identity->id);
	return own == NULL || own->role != BLX__VOTER || blx__members_voters(members) > 1;
}

int64_t blx__voter_clocks_time_ms(struct blx__group *group)
{
	return blx__voter_clocks_are_awaited(group)
		       ? blx__clock_floor(&blx__group_system(group)->clock,
				 (int64_t)blx__mono_ms(group->info.env))
		       : blx__group_time_ms(group);
}

int64_t blx__voter_clocks_lead_ms(struct blx__group *system, int64_t time_ms, int64_t max_ms)
{
	PRE(system->info.system == NULL);

	if (time_ms - blx__voter_clocks_time_ms(system) > max_ms) {
		blx__clock_reach(&system->clock, time_ms, (int64_t)blx__mono_ms(system->info.env));
	}
	return time_ms - blx__voter_clocks_time_ms(system);
}

void blx__group_time_note(struct blx__group *group, const struct blx__entry_header *header)
{
	bool own = header->origin == group->info.identity->id &&
		   header->incarnation == group->info.incarnation;

	/* Entries applied before this replica caught up were proposed at an earlier time. */
	if (group->info.caught_up &&
		!(own && group->info.system != NULL && blx__voter_clocks_are_awaited(group))) {
		blx__clock_note(&blx__group_system(group)->clock, header->time_ms,
			(int64_t)blx__mono_ms(group->info.env), own);
	}
}

void blx__voter_clocks_tick(struct blx__group *group)
{
	struct blx__clock *clock = &group->clock;
	int64_t mono_ms = (int64_t)blx__mono_ms(group->info.env);
	int64_t wall_ms = blx__wall_ms(group->info.env);

	blx__clock_reach(clock, blx__machine_time_ms(group->info.machine), mono_ms);
	blx__clock_reach(clock, atomic_load(&group->latest_ms), mono_ms);
	if (mono_ms - clock->checked_ms >= CHECK_MS &&
		blx__clock_believe(clock, wall_ms, mono_ms) < wall_ms) {
		clock->checked_ms = mono_ms;
		blx__voter_clocks_compare(group); /* by the answers to the previous questions */
		blx__echoes_ask(group->info.peers);
	}
}
