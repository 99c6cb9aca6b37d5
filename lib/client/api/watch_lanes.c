/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The lanes of a watch: which groups it reads, and how it follows its keys between them.
 *
 * A narrow watch has one lane. When its slot leaves, the lane continues in the target after the
 * arrival. A wide watch has a lane in every group. A lane stops at an arrival until that of the
 * source has passed the last change to these slots. So the events of each key stay in order. Lanes
 * cannot wait for each other in a circle, because each waits for something that happened earlier.
 */
#include "client/api/watch_impl.h"

#include "client/api/watch.h"
#include "core/base/assert.h"
#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/opts.h"

#include <string.h>

/* ---- the lanes --------------------------------------------------------------------- */

static void lane_add(blx_watch *watch, unsigned group, uint64_t revision, uint64_t rules)
{
	PRE(watch->kind == BLX__POSITION_WIDE);

	if (watch->lanes[group].watch == NULL) {
		watch->lanes[group] = (struct blx__lane){.watch = watch,
			.group = (uint8_t)group,
			.start = revision != 0 ? BLX__WATCH_AT : BLX__WATCH_SEEK,
			.at.revision = revision,
			.rules = rules};
	}
	if (group >= watch->lanes_count) {
		watch->lanes_count = group + 1;
	}
}

static int widen(blx_watch *watch, uint64_t move)
{
	struct blx__lane *lanes = blx__calloc(BLX__GROUPS_MAX, sizeof *lanes);

	PRE(watch->lanes == &watch->only);
	PRE(!watch->only.asking);

	if (lanes == NULL) {
		return BLX_ENOMEM;
	}
	watch->lanes = lanes;
	watch->kind = BLX__POSITION_WIDE;
	watch->spec.move = move;
	watch->spec.least = 0;
	return 0;
}

static uint64_t rules_of(const blx_watch *watch)
{
	uint64_t rules = 0;
	unsigned i;

	for (i = 0; i < watch->lanes_count; i++) {
		uint64_t own = watch->lanes[i].rules;

		rules = own != 0 && (rules == 0 || own < rules) ? own : rules;
	}
	return rules;
}

int blx__watch_set_position(blx_watch *watch, const struct blx__position *position)
{
	bool is_wide = position->kind == BLX__POSITION_WIDE;
	unsigned i;

	watch->kind = position->kind;
	watch->spec.least = position->least;
	if (is_wide || position->kind == BLX__POSITION_NARROW) {
		watch->spec.flags |= BLX__WATCH_GROUPS;
	}
	if (is_wide && widen(watch, position->move) != 0) {
		return BLX_ENOMEM;
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (position->revisions[i] != 0 && is_wide) {
			lane_add(watch, i, position->revisions[i], position->rules);
		} else if (position->revisions[i] != 0) {
			watch->only.group = (uint8_t)i;
			watch->only.at.revision = position->revisions[i];
			watch->only.rules = position->rules;
		}
	}
	return 0;
}

void blx__watch_drop_lanes(blx_watch *watch)
{
	if (watch->lanes != &watch->only) {
		blx__free(watch->lanes);
	}
	watch->generation++;
	watch->kind = 0;
	watch->only = (struct blx__lane){.watch = watch};
	watch->lanes = &watch->only;
	watch->lanes_count = 1;
	watch->has_groups = false;
	watch->spec.flags &= (uint8_t)~BLX__WATCH_GROUPS;
	watch->spec.move = 0;
	watch->spec.least = 0;
}

/* ---- turns ------------------------------------------------------------------------- */

static void pass_move(struct blx__lane *lane)
{
	lane->at = (struct blx__watch_at){.revision = lane->at.revision + 1};
}

static void end_bare(blx_watch *watch)
{
	blx__watch_end(watch, BLX_EINVAL,
		"its keys are in several groups, so a revision cannot say where to start; resume "
		"from the position of an earlier watch, or start without a revision");
}

static void turn_wide(struct blx__lane *lane, const struct blx__watch_tail *tail)
{
	blx_watch *watch = lane->watch;
	uint64_t rules = rules_of(watch);
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (blx__watch_tail_has(tail, i) ||
			(tail->turn != BLX__TURN_NONE && tail->group == i)) {
			lane_add(watch, i, 0, rules);
		}
	}
	watch->has_groups = true;
	lane->start = BLX__WATCH_AT;
	if (tail->turn == BLX__TURN_LEFT) {
		pass_move(lane);
	} else if (tail->turn == BLX__TURN_ARRIVED) {
		lane->source = &watch->lanes[tail->group];
		lane->source_revision = tail->other;
	}
	for (i = 0; i < watch->lanes_count; i++) {
		struct blx__lane *other = &watch->lanes[i];

		if (other->source != NULL && other->source->at.revision > other->source_revision) {
			other->source = NULL;
			pass_move(other);
		}
	}
}

/* The first slots of the watch leave the system group. All earlier moves have ended. */
static void spread(blx_watch *watch, const struct blx__watch_tail *tail)
{
	if (watch->only.group != BLX__SYSTEM_GROUP || tail->move == 0) {
		blx__watch_end(watch, BLX_EPROTO, blx_strerror(BLX_EPROTO));
	} else if (watch->spec.least > watch->only.at.revision) {
		end_bare(watch);
	} else if (widen(watch, tail->move) != 0) {
		blx__watch_end(watch, BLX_ENOMEM, blx_strerror(BLX_ENOMEM));
	} else {
		watch->lanes[BLX__SYSTEM_GROUP] = watch->only;
		turn_wide(&watch->lanes[BLX__SYSTEM_GROUP], tail);
	}
}

static void turn_narrow(struct blx__lane *lane, const struct blx__watch_tail *tail)
{
	if (tail->turn == BLX__TURN_LEFT && tail->is_wide) {
		spread(lane->watch, tail);
	} else if (tail->turn == BLX__TURN_LEFT) {
		lane->group = tail->group;
		lane->at = (struct blx__watch_at){.revision = tail->other + 1};
	} else if (tail->turn == BLX__TURN_ARRIVED) {
		pass_move(lane);
	}
}

/* The map of the member may be old, so the groups may name each other for a while. */
static void turn_bare(struct blx__lane *lane, const struct blx__watch_tail *tail)
{
	if (tail->turn == BLX__TURN_NONE) {
		lane->watch->kind = BLX__POSITION_NARROW;
		lane->start = BLX__WATCH_AT;
	} else if (tail->is_wide) {
		end_bare(lane->watch);
	} else {
		lane->must_pause =
			tail->turn == BLX__TURN_ELSEWHERE &&
			(lane->group != BLX__SYSTEM_GROUP || tail->group == BLX__SYSTEM_GROUP);
		lane->start = tail->turn == BLX__TURN_EARLIER ? BLX__WATCH_TRACE : BLX__WATCH_FIND;
		lane->group = tail->group;
	}
}

void blx__lane_turn(struct blx__lane *lane, const struct blx__watch_tail *tail)
{
	switch (lane->watch->kind) {
	case BLX__POSITION_BARE:
		turn_bare(lane, tail);
		break;
	case BLX__POSITION_NARROW:
		turn_narrow(lane, tail);
		break;
	case BLX__POSITION_WIDE:
		turn_wide(lane, tail);
		break;
	default:
		IMPOSSIBLE("a plain watch gets no tail");
	}
}

void blx__watch_learn_groups(blx_watch *watch)
{
	PRE((watch->spec.flags & BLX__WATCH_GROUPS) == 0);

	watch->spec.flags |= BLX__WATCH_GROUPS;
	if (watch->kind == BLX__POSITION_BARE) {
		watch->only.start = BLX__WATCH_FIND;
	} else {
		watch->kind = BLX__POSITION_NARROW;
	}
}

/* ---- the position of the reader ------------------------------------------------------ */

size_t blx__mark_count(const blx_watch *watch)
{
	return watch->kind == BLX__POSITION_WIDE ? watch->lanes_count : 0;
}

struct blx__mark blx__mark_of(const struct blx__lane *lane, uint64_t *revisions)
{
	const blx_watch *watch = lane->watch;
	struct blx__mark mark = {.kind = watch->kind,
		.group = watch->kind == BLX__POSITION_BARE ? BLX__SYSTEM_GROUP : lane->group,
		.revision = lane->at.revision,
		.least = watch->spec.least,
		.rules = rules_of(watch),
		.revisions = revisions,
		.count = blx__mark_count(watch)};
	size_t i;

	for (i = 0; i < mark.count; i++) {
		revisions[i] = watch->lanes[i].at.revision;
	}
	return mark;
}

/* The lanes are ahead of the reader by the events that it has not read. */
void blx__watch_get_position(const blx_watch *watch, struct blx__position *position)
{
	uint64_t revisions[BLX__GROUPS_MAX];
	struct blx__mark mark = blx__mark_of(&watch->lanes[0], revisions);

	if (watch->reading != NULL && watch->reading->left > 0) {
		mark = watch->reading->mark;
	} else if (!blx__list_empty(&watch->batches)) {
		mark = blx__container_of(watch->batches.next, struct blx__batch, link)->mark;
	}
	*position =
		(struct blx__position){.kind = mark.kind, .least = mark.least, .rules = mark.rules};
	if (mark.kind == BLX__POSITION_WIDE) {
		position->move = watch->spec.move;
		memcpy(position->revisions, mark.revisions, mark.count * sizeof *revisions);
	} else {
		position->check = blx__position_check(watch->spec.text, watch->spec.text_len);
	}
	position->revisions[mark.group] = mark.revision;
}

void blx__watch_position(blx_watch *watch, char ret_text[BLX_WATCH_POSITION_SIZE])
{
	struct blx__position position;

	(void)pthread_mutex_lock(&watch->lock);
	blx__watch_get_position(watch, &position);
	(void)pthread_mutex_unlock(&watch->lock);
	blx__position_format(&position, ret_text);
}

int blx_watch_position(blx_watch *watch, char *ret_text, size_t size, blx_error *error)
{
	BLX__ENTER(error);

	char text[BLX_WATCH_POSITION_SIZE];
	bool is_early;

	if (watch == NULL || ret_text == NULL) {
		return blx__error_set(
			error, BLX_EINVAL, "watch: watch and ret_text must not be NULL");
	}
	if (watch->forks != blx__forks()) {
		return blx__error_set(error, BLX_EFORK,
			"this watch was opened before a fork(); open another one in the child");
	}
	(void)pthread_mutex_lock(&watch->lock);
	is_early = watch->initial != NULL || watch->kind == 0;
	(void)pthread_mutex_unlock(&watch->lock);
	if (is_early) {
		return blx__error_set(error, BLX_EBUSY,
			"watch %.100s: has no position until it has found its start and reported "
			"all present values",
			watch->spec.text);
	}
	blx__watch_position(watch, text);
	if (strlen(text) >= size) {
		return blx__error_set(error, BLX_ETOOBIG,
			"watch %.100s: its position needs a buffer of %zu bytes", watch->spec.text,
			strlen(text) + 1);
	}
	memcpy(ret_text, text, strlen(text) + 1);
	return 0;
}
