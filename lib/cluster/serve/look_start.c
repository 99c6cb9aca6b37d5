/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/look_start.h"

#include "cluster/group/group.h"
#include "cluster/serve/watches.h"
#include "core/base/assert.h"
#include "store/watch/custody.h"

/* Returns the revision that the look asks for, or the next one if that is in the future. */
static uint64_t revision_of(const struct blx__look *look)
{
	uint64_t next = blx__history_last(look->watches->history) + 1;

	return look->at.revision != 0 && look->at.revision < next ? look->at.revision : next;
}

static struct blx__custody_answer custody_of(const struct blx__look *look)
{
	const struct blx__watches *watches = look->watches;
	struct blx__custody_question question = {.history = watches->history,
		.holdings = watches->holdings,
		.group = blx__group_number(watches->group),
		.pattern = &look->pattern,
		.revision = revision_of(look)};

	return blx__custody_at(&question);
}

bool blx__look_needs_groups(const struct blx__look *look)
{
	uint64_t revision = revision_of(look);
	const struct blx__history_move *move =
		blx__custody_next_move(look->watches->history, &look->pattern, revision);

	return (move != NULL && move->revision == revision && look->from >= revision) ||
	       !custody_of(look).is_whole;
}

/* Only the system group has the refused requests, so an audit never leaves it. */
static bool is_audit(const struct blx__look *look)
{
	return (look->flags & BLX__WATCH_AUDIT) != 0;
}

void blx__look_turn(struct blx__look *look, const struct blx__history_move *move)
{
	bool has_left = move->move.from == blx__group_number(look->watches->group);

	look->tail.turn = has_left ? BLX__TURN_LEFT : BLX__TURN_ARRIVED;
	look->tail.group = has_left ? move->move.to : move->move.from;
	look->tail.move = move->move.id;
	look->tail.other = move->other;
	look->tail.is_wide = is_audit(look) || blx__reach_of(&look->pattern,
						       &move->move.slice.prefix) == BLX__REACH_WIDE;
}

/* Returns the group of a narrow pattern by the map. During a move, each group names the other. */
static uint8_t owner_of(const struct blx__look *look)
{
	const struct blx__shard_map *map = *look->watches->map;
	unsigned owner;
	size_t len;

	if (map == NULL) {
		return BLX__SYSTEM_GROUP;
	}
	(void)blx__pattern_dir(&look->pattern, &len);
	owner = blx__shard_map_group(map, look->pattern.key, len, false);
	return (uint8_t)blx__shard_map_group(
		map, look->pattern.key, len, owner == blx__group_number(look->watches->group));
}

/* The revisions of a key only grow, also over a move. So if the keys arrive after the revision,
 * their earlier changes are in the source, and have smaller revisions than the arrival. That
 * also holds below the floor, where the map would only lead back to this group. */
static int find(struct blx__look *look)
{
	const struct blx__history *history = look->watches->history;
	struct blx__custody_answer custody = custody_of(look);
	uint64_t revision = revision_of(look);
	bool is_kept = revision > blx__history_floor(history);
	const struct blx__history_move *move =
		blx__custody_next_move(history, &look->pattern, revision);

	if (!is_kept && (custody.is_whole || look->start == BLX__WATCH_TRACE)) {
		return BLX_ECOMPACTED;
	}
	look->tail.is_wide = custody.is_wide || is_audit(look);
	if (custody.is_whole) {
		look->at.revision = revision;
	} else if (look->tail.is_wide || move == NULL) {
		look->at.revision = revision;
		look->tail.turn = BLX__TURN_ELSEWHERE;
		look->tail.group = owner_of(look);
	} else if (move->other >= revision) {
		look->tail.turn = BLX__TURN_EARLIER;
		look->tail.group = move->move.from;
	} else {
		look->at.revision = move->revision + 1;
	}
	return 0;
}

static int seek(struct blx__look *look)
{
	const struct blx__history *history = look->watches->history;
	size_t count;
	const struct blx__history_move *moves = blx__history_moves(history, &count);
	size_t i = 0;

	if (blx__history_lost_move(history) >= look->move) {
		return BLX_ECOMPACTED;
	}
	while (i < count && moves[i].move.id < look->move) {
		i++;
	}
	look->at = (struct blx__watch_at){
		.revision = i < count ? moves[i].revision : blx__history_last(history) + 1};
	return 0;
}

int blx__look_start(struct blx__look *look)
{
	PRE(look->start != BLX__WATCH_AT);

	return look->start == BLX__WATCH_SEEK ? seek(look) : find(look);
}
