/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/plan/slots.h"

#include "core/base/assert.h"

#include <stdlib.h>
#include <string.h>

/* The room that the groups have left. */
struct room {
	unsigned counts[BLX__GROUPS_MAX];
	unsigned each;  /* slots of each group */
	unsigned extra; /* groups that may still get one more */
};

static bool has_room(const struct room *room, unsigned group)
{
	return room->counts[group] < room->each ||
	       (room->counts[group] == room->each && room->extra > 0);
}

static void take(struct room *room, unsigned group)
{
	if (room->counts[group]++ >= room->each && room->extra > 0) {
		room->extra--;
	}
}

static uint64_t score_of(unsigned slot, unsigned group)
{
	uint8_t bytes[] = {(uint8_t)slot, (uint8_t)(slot >> 8), (uint8_t)group};

	return blx__shard_hash(bytes, sizeof bytes);
}

struct claim {
	uint64_t score;
	uint16_t slot;
};

static int best_first(const void *a, const void *b)
{
	const struct claim *x = a;
	const struct claim *y = b;

	return x->score != y->score ? (x->score < y->score) - (x->score > y->score)
				    : x->slot - y->slot;
}

/* Each group keeps the slots that score best with it. */
static void keep(
	const struct blx__shard_rule *rule, const uint8_t *owners, struct room *room, uint8_t *next)
{
	struct claim claims[BLX__SLOTS_MAX];
	unsigned count = 0;
	unsigned i;

	for (i = 0; i < rule->prefix.slots; i++) {
		if (next[i] == 0 && rule->groups[owners[i]]) {
			claims[count++] = (struct claim){score_of(i, owners[i]), (uint16_t)i};
		}
	}
	qsort(claims, count, sizeof claims[0], best_first);
	for (i = 0; i < count; i++) {
		unsigned slot = claims[i].slot;

		if (has_room(room, owners[slot])) {
			next[slot] = owners[slot];
			take(room, owners[slot]);
		}
	}
}

static unsigned best_group(
	const struct blx__shard_rule *rule, const struct room *room, unsigned slot)
{
	unsigned best = 0;
	unsigned group;

	for (group = 1; group < BLX__GROUPS_MAX; group++) {
		if (rule->groups[group] && has_room(room, group) &&
			(best == 0 || score_of(slot, group) > score_of(slot, best))) {
			best = group;
		}
	}
	POST(best != 0); /* the room of all groups is at least the number of slots */
	return best;
}

void blx__plan_slots(const struct blx__shard_rule *rule, const uint8_t *owners, uint8_t *ret_owners)
{
	unsigned slots = rule->prefix.slots;
	struct room room = {{0}};
	unsigned groups = 0;
	unsigned i;

	for (i = 1; i < BLX__GROUPS_MAX; i++) {
		groups += rule->groups[i];
	}
	PRE(groups > 0 && !rule->groups[BLX__SYSTEM_GROUP]);
	room.each = slots / groups;
	room.extra = slots % groups;
	memcpy(ret_owners, rule->pinned, slots);
	for (i = 0; i < slots; i++) {
		if (ret_owners[i] != 0) {
			take(&room, ret_owners[i]);
		}
	}
	keep(rule, owners, &room, ret_owners);
	for (i = 0; i < slots; i++) {
		if (ret_owners[i] == 0) {
			ret_owners[i] = (uint8_t)best_group(rule, &room, i);
			take(&room, ret_owners[i]);
		}
	}
}
