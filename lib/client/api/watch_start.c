/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the position of a watch that opens. */
#include "client/api/watch_impl.h"

#include "core/base/error.h"
#include "core/base/time.h"
#include "store/kv/pattern.h"
#include "store/watch/arrivals.h"

#include <time.h>

/* Pause before the groups are asked again for a slot that moves. */
#define PAUSE_MS 10

struct opening {
	blx_watch *watch;
	uint64_t until_ns;
	uint32_t timeout_ms; /* for the next request */
	blx_error *error;

	/* What all answers so far have told a wide watch. Any request may reach a replica that lags
	 * behind the previous one, so these and the position only grow. */
	struct blx__group_set named;
	struct blx__arrivals arrivals;
	uint64_t done[BLX__GROUPS_MAX]; /* the last move that has ended before the start */
	uint64_t sure[BLX__GROUPS_MAX]; /* the start lacks no change from before this move */

	uint64_t confirm; /* for the next request, as move in struct blx__watch_spec */

	/* Of the last answer. */
	uint64_t next;
	struct blx__watch_tail tail;
};

/* An older member tells only its last move. */
static bool take_tail(struct opening *opening, struct blx__reader *reader)
{
	size_t i;

	if (blx__watch_tail_take(reader, &opening->tail) != 0) {
		return false;
	}
	for (i = 0; i < sizeof opening->named.bits; i++) {
		opening->named.bits[i] |= opening->tail.founded[i];
	}
	blx__arrivals_add(&opening->arrivals, opening->tail.group, opening->tail.move);
	return blx__arrivals_decode(reader, &opening->arrivals);
}

/* Asks a group for its next revision. */
static int ask_once(struct opening *opening, unsigned group, uint8_t flags, uint8_t start)
{
	struct blx__watch_spec spec = opening->watch->spec;
	struct blx__buf body;
	struct blx__ask call = {.op = BLX__OP_WATCH,
		.group = (uint8_t)group,
		.timeout_ms = opening->timeout_ms,
		.encoded = &body,
		.what = "watch"};
	struct blx__watch_head head = {.count = 0};
	struct blx__answer answer;
	struct blx__reader reader;
	int rv;

	spec.flags |= flags;
	spec.start = start;
	spec.move = opening->confirm;
	spec.wait_ms = 0;
	blx__buf_init(&body);
	blx__watch_spec_put(&body, &spec);
	rv = blx__client_call(opening->watch->client, &call, &answer, opening->error);
	if (rv == 0) {
		reader = blx__reader_of(answer.body, answer.body_len);
		if (blx__watch_head_get(&reader, &head) != 0 ||
			(flags != 0 && !take_tail(opening, &reader))) {
			rv = blx__error_set(opening->error, BLX_EPROTO, "watch: malformed answer");
		}
		opening->next = head.next.revision;
	}
	blx__answer_finish(&answer);
	return rv;
}

/* Prepares another request. Returns BLX_ETIMEOUT if there is no time for it. */
static int go_on(struct opening *opening, bool must_pause)
{
	const struct timespec pause = {.tv_nsec = PAUSE_MS * BLX__NS_PER_MS};
	uint64_t now;

	if (must_pause) {
		(void)nanosleep(&pause, NULL);
	}
	now = blx__client_now_ns();
	if (now + BLX__NS_PER_MS > opening->until_ns) {
		return blx__error_set(opening->error, BLX_ETIMEOUT,
			"watch %.100s: timed out while looking for the groups of its keys; see "
			"\"blixard shard status\"",
			opening->watch->spec.text);
	}
	opening->timeout_ms = (uint32_t)((opening->until_ns - now) / BLX__NS_PER_MS);
	return 0;
}

static int ask_group(struct opening *opening, unsigned group, uint8_t start)
{
	int rv = 0;

	do {
		rv = go_on(opening, rv != 0);
		rv = rv != 0 ? rv : ask_once(opening, group, BLX__WATCH_GROUPS, start);
	} while (blx__watch_has_lost_replica(rv));
	return rv;
}

static uint64_t max_of(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* Returns whether the group may be the source of a move that another one has forgotten, and may
 * start before it. */
static bool is_unsure(const struct opening *opening, unsigned group)
{
	return opening->sure[group] < opening->arrivals.lost;
}

/* Moves the start in the group to the end of one of its replicas, unless that is earlier. */
static int advance(struct opening *opening, unsigned group, struct blx__position *position)
{
	int rv;

	opening->confirm = is_unsure(opening, group) ? opening->arrivals.lost : 0;
	rv = ask_group(opening, group, BLX__WATCH_AT);
	if (rv == 0) {
		position->revisions[group] = max_of(position->revisions[group], opening->next);
		opening->done[group] = max_of(opening->done[group], opening->tail.done);
		opening->sure[group] =
			max_of(opening->sure[group], max_of(opening->tail.done, opening->confirm));
	}
	return rv;
}

/* BLX__GROUPS_MAX: none. */
static unsigned first_missing(
	const struct blx__group_set *named, const struct blx__group_set *asked)
{
	unsigned i = 0;

	while (i < BLX__GROUPS_MAX &&
		(!blx__group_set_has(named, i) || blx__group_set_has(asked, i))) {
		i++;
	}
	return i;
}

/* Asks each group that some answer has named, once. */
static int ask_all(struct opening *opening, struct blx__position *position)
{
	struct blx__group_set asked = {{0}};
	unsigned group = BLX__SYSTEM_GROUP;
	int rv = 0;

	while (rv == 0 && group < BLX__GROUPS_MAX) {
		rv = advance(opening, group, position);
		blx__group_set_add(&asked, group);
		group = first_missing(&opening->named, &asked);
	}
	return rv;
}

/* See watch/arrivals.h. A group that no answer names is read from its beginning. It is not the
 * source of a forgotten move, because a system group that is sure names all those. */
static bool may_be_torn(const struct opening *opening, const struct blx__position *position)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (position->revisions[i] != 0 && is_unsure(opening, i)) {
			return true;
		}
	}
	return blx__arrivals_are_torn(&opening->arrivals, opening->done);
}

static int find_wide(struct opening *opening, struct blx__position *position)
{
	int rv = ask_all(opening, position);

	while (rv == 0 && may_be_torn(opening, position)) {
		rv = go_on(opening, true);
		rv = rv != 0 ? rv : ask_all(opening, position);
	}
	position->kind = BLX__POSITION_WIDE;
	position->move = 1;
	return rv;
}

static int find_groups(struct opening *opening, struct blx__position *position)
{
	const struct blx__watch_tail *tail = &opening->tail;
	unsigned group = BLX__SYSTEM_GROUP;
	unsigned tries = 0;
	int rv = ask_group(opening, group, BLX__WATCH_FIND);

	position->rules = opening->next;
	if (rv == 0 && tail->turn != BLX__TURN_NONE && tail->is_wide) {
		return find_wide(opening, position);
	}
	while (rv == 0 && tail->turn != BLX__TURN_NONE) {
		group = tail->group;
		rv = go_on(opening, ++tries > 2);
		rv = rv != 0 ? rv : ask_group(opening, group, BLX__WATCH_FIND);
	}
	position->kind = BLX__POSITION_NARROW;
	position->revisions[group] = opening->next;
	return rv;
}

/* For a member in this process, the replica usually knows the position. */
static int find_here(blx_watch *watch, struct blx__position *position, blx_error *error)
{
	bool is_audit = (watch->spec.flags & BLX__WATCH_AUDIT) != 0;
	struct blx__pattern pattern;
	int rv = blx__pattern_parse(watch->spec.text, watch->spec.text_len, &pattern, error);

	rv = rv != 0 ? rv
		     : watch->client->replica->position(
			       watch->client, &pattern, is_audit, position);
	if (rv == BLX_EBUSY) {
		return blx__error_set(error, rv,
			"watch %.100s: a slot is just moving, or this member has not heard of all "
			"groups yet; try again",
			watch->spec.text);
	}
	return rv;
}

static int find_now(
	blx_watch *watch, uint32_t timeout_ms, struct blx__position *position, blx_error *error)
{
	uint64_t ms = timeout_ms != 0 ? timeout_ms : BLX__REQUEST_TIMEOUT_MS;
	blx_error why = BLX_ERROR_INIT;
	struct opening opening = {.watch = watch,
		.until_ns = blx__client_now_ns() + ms * BLX__NS_PER_MS,
		.timeout_ms = timeout_ms,
		.error = &why};
	int rv = watch->client->replica != NULL
			 ? find_here(watch, position, &why)
			 : ask_once(&opening, BLX__SYSTEM_GROUP, 0, BLX__WATCH_AT);

	if (rv == BLX__EMOVED || rv == BLX_EVERSION) {
		rv = find_groups(&opening, position);
	} else if (rv == 0 && watch->client->replica == NULL) {
		position->kind = BLX__POSITION_PLAIN;
		position->revisions[BLX__SYSTEM_GROUP] = opening.next;
	}
	if (rv != 0) {
		blx__error_copy(error, &why);
	}
	return rv;
}

static int take_text(
	const blx_watch *watch, const char *text, struct blx__position *position, blx_error *error)
{
	bool is_audit = (watch->spec.flags & BLX__WATCH_AUDIT) != 0;

	if (!blx__position_parse(text, position)) {
		return blx__error_set(error, BLX_EINVAL,
			"watch %.100s: \"%.60s\" is not a position of a watch", watch->spec.text,
			text);
	}
	if (position->kind != BLX__POSITION_WIDE &&
		(position->check != blx__position_check(watch->spec.text, watch->spec.text_len) ||
			(is_audit && position->revisions[BLX__SYSTEM_GROUP] == 0))) {
		return blx__error_set(error, BLX_EINVAL,
			"watch %.100s: the position is of a watch with another pattern or other "
			"flags",
			watch->spec.text);
	}
	return 0;
}

int blx__watch_start(blx_watch *watch, const blx_watch_opts *opts, blx_error *error)
{
	struct blx__position position = {.kind = BLX__POSITION_BARE, .least = opts->from_revision};
	int rv = 0;

	if (opts->from_position != NULL) {
		rv = take_text(watch, opts->from_position, &position, error);
	} else if (opts->from_revision != 0) {
		position.revisions[BLX__SYSTEM_GROUP] = opts->from_revision;
	} else {
		rv = find_now(watch, opts->timeout_ms, &position, error);
	}
	if (rv == 0 && blx__watch_set_position(watch, &position) != 0) {
		return blx__error_set(
			error, BLX_ENOMEM, "watch %.100s: out of memory", watch->spec.text);
	}
	return rv;
}
