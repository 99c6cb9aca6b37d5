/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the position of a watch that opens. */
#include "api/watch_impl.h"

#include "base/error.h"
#include "base/time.h"
#include "store/pattern.h"
#include "watch/arrivals.h"

#include <time.h>

/* Pause before the groups are asked again for a slot that moves. */
#define PAUSE_MS 10

struct opening {
	blx_watch *watch;
	uint64_t until_ns;
	uint32_t timeout_ms; /* for the next request */
	blx_error *error;

	/* For a wide watch. */
	struct blx__arrivals arrivals; /* of the answers in this pass */
	uint64_t confirm;              /* replicas that may lack this move are confirmed; 0: none */

	/* Of the last answer. */
	uint64_t next;
	struct blx__watch_tail tail;
};

/* An older member tells only its last move. */
static bool take_tail(struct opening *opening, struct blx__reader *reader)
{
	if (blx__watch_tail_take(reader, &opening->tail) != 0) {
		return false;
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

/* Returns whether a group may be the source of a move that another one has forgotten. The next pass
 * then asks for confirmed replicas, which have all changes from before the moves seen so far. */
static bool needs_confirmed(
	struct opening *opening, const struct blx__position *position, const uint64_t *done)
{
	uint64_t lost = opening->arrivals.lost;
	bool is_unsure = false;
	uint64_t last = 0;
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		is_unsure = is_unsure || (position->revisions[i] != 0 && done[i] < lost);
		last = done[i] > last ? done[i] : last;
	}
	if (!is_unsure || lost <= opening->confirm) {
		return false;
	}
	opening->confirm = last > lost ? last : lost;
	return true;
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

/* Asks each group that some answer names, once. Sets *ret_is_torn if the start is or may be torn
 * (watch/arrivals.h). */
static int ask_all(struct opening *opening, struct blx__position *position, bool *ret_is_torn)
{
	uint64_t done[BLX__GROUPS_MAX] = {0};
	struct blx__group_set named = {{0}};
	struct blx__group_set asked = {{0}};
	unsigned group = BLX__SYSTEM_GROUP;
	unsigned i;

	opening->arrivals = (struct blx__arrivals){.lost = 0};
	while (group < BLX__GROUPS_MAX) {
		int rv = ask_group(opening, group, BLX__WATCH_AT);

		if (rv != 0) {
			return rv;
		}
		position->revisions[group] = opening->next;
		done[group] = opening->tail.done;
		blx__group_set_add(&asked, group);
		for (i = 0; i < sizeof named.bits; i++) {
			named.bits[i] |= opening->tail.founded[i];
		}
		group = first_missing(&named, &asked);
	}
	*ret_is_torn = needs_confirmed(opening, position, done) ||
		       blx__arrivals_are_torn(&opening->arrivals, done);
	return 0;
}

static int find_wide(struct opening *opening, struct blx__position *position)
{
	bool is_torn = false;
	int rv;

	position->kind = BLX__POSITION_WIDE;
	position->move = 1;
	do {
		rv = go_on(opening, is_torn);
		rv = rv != 0 ? rv : ask_all(opening, position, &is_torn);
	} while (rv == 0 && is_torn);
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
