/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the position of a watch that opens. */
#include "client/api/watch_opening.h"

#include "core/base/error.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "store/kv/pattern.h"
#include "store/watch/arrivals.h"

/* Pause before the groups are asked again for a slot that moves. */
#define PAUSE_MS 10

struct blx__watch_search {
	struct blx__watch_opening *opening;
	uint64_t until_ns;

	/* The request in flight, or the next one. */
	unsigned group;
	uint8_t flags;               /* 0 or BLX__WATCH_GROUPS */
	uint8_t start;               /* enum blx__watch_start */
	unsigned turns;              /* a narrow search: how often a group has named another */
	struct blx__group_set asked; /* a wide search: the groups of this round */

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
static bool take_tail(struct blx__watch_search *search, struct blx__reader *reader)
{
	size_t i;

	if (blx__watch_tail_take(reader, &search->tail) != 0) {
		return false;
	}
	for (i = 0; i < sizeof search->named.bits; i++) {
		search->named.bits[i] |= search->tail.founded[i];
	}
	blx__arrivals_add(&search->arrivals, search->tail.group, search->tail.move);
	return blx__arrivals_decode(reader, &search->arrivals);
}

/* ---- requests ---------------------------------------------------------------------- */

static void search_on_answer(const struct blx__response *response, void *data);

/* Asks a group for its next revision. */
static void search_send(struct blx__sequence *sequence)
{
	struct blx__watch_search *search = blx__watch_opening_of(sequence)->search;
	struct blx__watch_spec spec = search->opening->spec;
	uint64_t now = blx__client_now_ns();
	struct blx__buf body;
	struct blx__ask ask = {.op = BLX__OP_WATCH,
		.group = (uint8_t)search->group,
		.timeout_ms = search->opening->timeout_ms,
		.encoded = &body,
		.what = "watch",
		.ret_op = &sequence->next};

	if (search->flags != 0 && now + BLX__NS_PER_MS > search->until_ns) {
		(void)blx__error_set(&sequence->error, BLX_ETIMEOUT,
			"watch %.100s: timed out while looking for the groups of its keys; see "
			"\"blixard shard status\"",
			spec.text);
		blx__sequence_end(sequence, &sequence->error);
		return;
	}
	if (search->flags != 0) {
		ask.timeout_ms = (uint32_t)((search->until_ns - now) / BLX__NS_PER_MS);
	}
	spec.flags |= search->flags;
	spec.start = search->start;
	spec.move = search->confirm;
	spec.wait_ms = 0;
	blx__buf_init(&body);
	blx__watch_spec_put(&body, &spec);
	blx__sequence_step(sequence, blx__client_start(sequence->client, &ask, search_on_answer,
					     search, &sequence->error));
}

static void search_ask(
	struct blx__watch_search *search, unsigned group, uint8_t start, bool must_pause)
{
	search->group = group;
	search->flags = BLX__WATCH_GROUPS;
	search->start = start;
	if (must_pause) {
		blx__sequence_pause(&search->opening->sequence, PAUSE_MS, search_send);
	} else {
		search_send(&search->opening->sequence);
	}
}

static void search_found(struct blx__watch_search *search, uint8_t kind)
{
	struct blx__watch_opening *opening = search->opening;

	opening->position.kind = kind;
	if (kind == BLX__POSITION_WIDE) {
		opening->position.move = 1;
	} else {
		opening->position.revisions[search->group] = search->next;
	}
	opening->on_found(&opening->sequence);
}

/* ---- a watch of all groups ----------------------------------------------------------- */

static uint64_t max_of(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* Returns whether the group may be the source of a move that another one has forgotten, and may
 * start before it. */
static bool is_unsure(const struct blx__watch_search *search, unsigned group)
{
	return search->sure[group] < search->arrivals.lost;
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

/* See watch/arrivals.h. A group that no answer names is read from its beginning. It is not the
 * source of a forgotten move, because a system group that is sure names all those. */
static bool may_be_torn(
	const struct blx__watch_search *search, const struct blx__position *position)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (position->revisions[i] != 0 && is_unsure(search, i)) {
			return true;
		}
	}
	return blx__arrivals_are_torn(&search->arrivals, search->done);
}

static void wide_ask(struct blx__watch_search *search, unsigned group, bool must_pause)
{
	search->confirm = is_unsure(search, group) ? search->arrivals.lost : 0;
	search_ask(search, group, BLX__WATCH_AT, must_pause);
}

/* Moves the start in the group to the end of one of its replicas, unless that is earlier. A round
 * asks each group that some answer has named, once. */
static void wide_advance(struct blx__watch_search *search)
{
	struct blx__position *position = &search->opening->position;
	unsigned group = search->group;

	position->revisions[group] = max_of(position->revisions[group], search->next);
	search->done[group] = max_of(search->done[group], search->tail.done);
	search->sure[group] =
		max_of(search->sure[group], max_of(search->tail.done, search->confirm));
	blx__group_set_add(&search->asked, group);
	group = first_missing(&search->named, &search->asked);
	if (group < BLX__GROUPS_MAX) {
		wide_ask(search, group, false);
	} else if (may_be_torn(search, position)) {
		search->asked = (struct blx__group_set){{0}};
		wide_ask(search, BLX__SYSTEM_GROUP, true);
	} else {
		search_found(search, BLX__POSITION_WIDE);
	}
}

/* ---- answers ------------------------------------------------------------------------- */

/* The system group is asked first, and names the group of the keys. */
static void narrow_advance(struct blx__watch_search *search)
{
	const struct blx__watch_tail *tail = &search->tail;

	if (search->turns == 0) {
		search->opening->position.rules = search->next;
	}
	if (tail->turn == BLX__TURN_NONE) {
		search_found(search, BLX__POSITION_NARROW);
	} else if (tail->is_wide && search->turns == 0) {
		wide_ask(search, BLX__SYSTEM_GROUP, false);
	} else {
		search_ask(search, tail->group, BLX__WATCH_FIND, ++search->turns > 2);
	}
}

static int search_take(
	struct blx__watch_search *search, const struct blx__response *response, blx_error *error)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__watch_head head = {.count = 0};

	if (response->code != 0) {
		return blx__response_error(response, error);
	}
	if (blx__watch_head_get(&reader, &head) != 0 ||
		(search->flags != 0 && !take_tail(search, &reader))) {
		return blx__error_set(error, BLX_EPROTO, "watch: malformed answer");
	}
	search->next = head.next.revision;
	return 0;
}

static void search_on_answer(const struct blx__response *response, void *data)
{
	struct blx__watch_search *search = data;
	bool is_plain = search->flags == 0;
	blx_error error = BLX_ERROR_INIT;
	int rv = search_take(search, response, &error);
	bool needs_groups = is_plain && (rv == BLX__EMOVED || rv == BLX_EVERSION);
	bool must_repeat = !is_plain && blx__watch_has_lost_replica(rv);

	if (blx__sequence_stops(
		    &search->opening->sequence, needs_groups || must_repeat ? NULL : &error)) {
		return;
	}
	if (needs_groups) {
		search_ask(search, BLX__SYSTEM_GROUP, BLX__WATCH_FIND, false);
	} else if (must_repeat) {
		search_ask(search, search->group, search->start, true);
	} else if (is_plain) {
		search_found(search, BLX__POSITION_PLAIN);
	} else if (search->start == BLX__WATCH_FIND) {
		narrow_advance(search);
	} else {
		wide_advance(search);
	}
}

void blx__watch_search_begin(struct blx__sequence *sequence)
{
	struct blx__watch_opening *opening = blx__watch_opening_of(sequence);
	struct blx__watch_search *search = blx__calloc(1, sizeof *search);

	if (search == NULL) {
		(void)blx__error_set(&sequence->error, BLX_ENOMEM, "watch: out of memory");
		blx__sequence_end(sequence, &sequence->error);
		return;
	}
	opening->search = search;
	search->opening = opening;
	search->until_ns = blx__client_now_ns() + opening->timeout_ms * BLX__NS_PER_MS;
	if (opening->is_sharded) {
		search_ask(search, BLX__SYSTEM_GROUP, BLX__WATCH_FIND, false);
	} else {
		search_send(sequence);
	}
}

/* ---- without a request --------------------------------------------------------------- */

/* For a member in this process, the replica usually knows the position. */
static int find_here(
	blx_watch *watch, bool may_ask, struct blx__position *position, blx_error *error)
{
	bool is_audit = (watch->spec.flags & BLX__WATCH_AUDIT) != 0;
	struct blx__pattern pattern;
	int rv = blx__pattern_parse(watch->spec.text, watch->spec.text_len, &pattern, error);

	rv = rv != 0 ? rv
		     : watch->client->replica->position(
			       watch->client, &pattern, is_audit, position);
	if (rv == BLX_EBUSY && !may_ask) {
		return blx__error_set(error, rv,
			"watch %.100s: a slot is just moving, or this member has not heard of all "
			"groups yet; try again",
			watch->spec.text);
	}
	watch->is_sharded = rv == BLX_EBUSY || rv == BLX__EMOVED || rv == BLX_EVERSION;
	return watch->is_sharded ? BLX__EMOVED : rv;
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
	} else if (watch->client->replica != NULL) {
		rv = find_here(watch, (opts->flags & BLX_WATCH_NO_WAIT) != 0, &position, error);
	} else {
		rv = BLX__EMOVED;
	}
	if (rv == 0 && blx__watch_set_position(watch, &position) != 0) {
		return blx__error_set(
			error, BLX_ENOMEM, "watch %.100s: out of memory", watch->spec.text);
	}
	return rv;
}
