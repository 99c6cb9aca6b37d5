/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/mover.h"

#include "cluster/group/distance.h"
#include "cluster/group/version.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "store/machine/shard/cargo.h"

#include <string.h>

/* The keys that one turn of the loop looks at. */
#define SCAN_KEYS 4096

/* Each part takes a round trip. Among far members, parts of values are this many times as large. */
#define FAR_SCALE 4

/* The pause while the group waits for locks or the target for its purge, and after an error. */
#define WAIT_MS  2
#define RETRY_MS 100

/* A run is known by the term of its leader, and this many bits that count the leader's runs. */
#define RUN_BITS 20

/* The first cluster version with BLX__RUN_SEALED. */
#define SEAL_VERSION 4

static struct blx__machine_inside inside_of(const struct blx__replica *replica)
{
	return blx__group_inside(replica->group);
}

static void on_timer(struct blx__timer *timer)
{
	struct blx__replica *replica = timer->data;

	replica->mover.is_waiting = false;
	blx__mover_poll(replica);
}

/* Without memory for the timer, the next poll continues. */
static void pause_ms(struct blx__replica *replica, unsigned ms)
{
	replica->mover.is_waiting =
		blx__timer_start_ms(blx__group_env(replica->group), &replica->mover.timer, ms) == 0;
}

void blx__mover_init(struct blx__replica *replica)
{
	replica->mover = (struct blx__mover){.stage = BLX__MOVER_IDLE};
	blx__timer_init(&replica->mover.timer, on_timer, replica);
}

static void sessions_drop(struct blx__mover *mover)
{
	blx__free(mover->sessions.list);
	blx__image_unref(mover->image);
	mover->sessions.list = NULL;
	mover->image = NULL;
}

void blx__mover_stop(struct blx__replica *replica)
{
	struct blx__mover *mover = &replica->mover;

	blx__timer_stop(blx__group_env(replica->group), &mover->timer);
	blx__buf_finish(&mover->cargo);
	blx__tree_unref(mover->changed);
	sessions_drop(mover);
	*mover = (struct blx__mover){
		.timer = mover->timer, .runs = mover->runs, .is_observing = mover->is_observing};
}

/* ---- changes during the copy ------------------------------------------------------ */

static bool on_changed(void *data, uint64_t revision, const struct blx__machine_change *change)
{
	struct blx__mover *mover = data;
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	const uint8_t *key = blx__item_key(item);
	struct blx__item *note;

	(void)revision;
	if (mover->changed == NULL) {
		return false;
	}
	if (!blx__slice_has(&mover->move.slice, key, item->key_len) ||
		(mover->stage <= BLX__MOVER_VALUES &&
			blx__key_compare(key, item->key_len, mover->next.bytes, mover->next.len) >=
				0)) {
		return true;
	}
	note = blx__item_create(key, item->key_len, NULL, 0);
	if (note == NULL || blx__tree_put(&mover->changed, note) != 0) {
		mover->has_lost = true;
		if (note != NULL) {
			blx__item_unref(note);
		}
	}
	return true;
}

static void on_committed(void *data, uint64_t revision, const struct blx__tree *tree)
{
	(void)data;
	(void)revision;
	(void)tree;
}

static void on_replaced(void *data, uint64_t revision, const struct blx__tree *tree)
{
	struct blx__mover *mover = data;

	(void)revision;
	(void)tree;
	mover->has_lost = mover->changed != NULL;
}

/* ---- parts ------------------------------------------------------------------------ */

static bool is_full(const struct blx__mover *mover, unsigned pieces, unsigned scale)
{
	return pieces >= scale * BLX__CARGO_PIECES || mover->cargo.len >= scale * BLX__CARGO_BYTES;
}

/* Returns whether all values are loaded. */
static bool load_values(struct blx__replica *replica)
{
	struct blx__mover *mover = &replica->mover;
	const struct blx__slice *slice = &mover->move.slice;
	struct blx__cursor cursor;
	const struct blx__tree *tree = inside_of(replica).tree;
	struct blx__item *item =
		blx__cursor_seek(&cursor, tree, mover->next.bytes, mover->next.len);
	unsigned scale = blx__distance_is_far(replica->shards->system) ? FAR_SCALE : 1;
	unsigned pieces = 0;
	unsigned seen;

	for (seen = 0; (item = blx__prefix_skip(&slice->prefix, tree, &cursor, item)) != NULL;
		item = blx__cursor_next(&cursor)) {
		const uint8_t *key = blx__item_key(item);

		if (seen++ == scale * SCAN_KEYS || is_full(mover, pieces, scale)) {
			memcpy(mover->next.bytes, key, item->key_len);
			mover->next.len = item->key_len;
			return false;
		}
		if (blx__slice_has(slice, key, item->key_len)) {
			blx__cargo_put_item(&mover->cargo, item);
			pieces++;
		}
	}
	return true;
}

static void load_changes(struct blx__replica *replica)
{
	struct blx__mover *mover = &replica->mover;
	unsigned pieces;

	for (pieces = 0; blx__tree_count(mover->changed) > 0 && !is_full(mover, pieces, 1);
		pieces++) {
		struct blx__cursor cursor;
		const struct blx__item *note = blx__cursor_seek(&cursor, mover->changed, NULL, 0);
		struct blx__key key = {.len = note->key_len};
		const struct blx__item *item;
		bool found;

		memcpy(key.bytes, blx__item_key(note), key.len);
		item = blx__tree_get(inside_of(replica).tree, key.bytes, key.len);
		if (item != NULL) {
			blx__cargo_put_item(&mover->cargo, item);
		} else {
			blx__cargo_put_gone(&mover->cargo, key.bytes, key.len);
		}
		mover->has_lost |=
			blx__tree_delete(&mover->changed, key.bytes, key.len, &found) != 0;
	}
}

/* Lists the sessions that have changed since they were last listed. */
static void sessions_list(struct blx__replica *replica)
{
	struct blx__mover *mover = &replica->mover;

	sessions_drop(mover);
	mover->image = blx__machine_pin(blx__group_machine(replica->group));
	mover->session = 0;
	mover->sessions.count = 0;
	mover->has_lost |=
		mover->image == NULL || blx__image_sessions_since(mover->image,
						mover->session_index, &mover->sessions) != 0;
	mover->session_index = inside_of(replica).meta->index + 1;
}

/* Returns whether all listed sessions are loaded. */
static bool load_sessions(struct blx__replica *replica)
{
	struct blx__mover *mover = &replica->mover;
	bool is_timed = blx__group_version(replica->group) >= BLX__FORMAT_TIMED_SESSIONS;
	unsigned pieces;

	for (pieces = 0; mover->session < mover->sessions.count && !is_full(mover, pieces, 1);
		pieces++) {
		blx__cargo_put_session(
			&mover->cargo, mover->sessions.list[mover->session++], is_timed);
	}
	return mover->session == mover->sessions.count;
}

/* ---- commands --------------------------------------------------------------------- */

static void take_answer(struct blx__replica *replica, uint64_t arrival)
{
	struct blx__mover *mover = &replica->mover;

	if (mover->stage == BLX__MOVER_RELEASE) {
		replica->shards->counters.moves++;
		blx__log(BLX__LOG_INFO, "group",
			"%s: %u slots have moved from group %u to group %u",
			blx__group_own_name(replica->group),
			blx__slots_count(&mover->move.slice.slots), mover->move.from,
			mover->move.to);
		blx__mover_stop(replica);
		return;
	}
	if (arrival != 0) {
		mover->arrival = arrival;
		mover->stage = BLX__MOVER_RELEASE;
	} else if (mover->cargo.len > 0) {
		mover->part++;
	} else if (mover->stage == BLX__MOVER_BEGIN || mover->stage == BLX__MOVER_FREEZE) {
		mover->stage++;
	}
	blx__buf_reset(&mover->cargo);
}

/* The answer may come while an entry is applied, so the next step waits for the timer. */
static void on_answer(const struct blx__response *response, void *data, uint64_t run)
{
	struct blx__replica *replica = data;
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	uint64_t arrival = blx__get_u64(&reader);
	unsigned wait_ms = response->code == BLX__ELOCKED ? WAIT_MS : RETRY_MS;

	if (run != replica->mover.run) {
		return;
	}
	if (response->code == 0 && blx__reader_done(&reader)) {
		take_answer(replica, arrival);
		wait_ms = 0;
	} else if (response->code == BLX_ECONFLICT) {
		blx__mover_stop(replica); /* another run has overtaken this one */
	}
	pause_ms(replica, wait_ms);
}

/* The order of a move (mover.h), as far as the source knows it. */
static void check_order(const struct blx__replica *replica, uint8_t verb)
{
	const struct blx__mover *mover = &replica->mover;
	const struct blx__holdings *holdings = inside_of(replica).holdings;

	PRE(!mover->is_waiting); /* one command at a time, so that the parts stay in order */
	INVARIANT(mover->move.from == replica->number && mover->move.id > holdings->done);
	/* The target prefers the run of the latest leader. */
	INVARIANT(mover->term == blx__group_term(replica->group));
	INVARIANT(!mover->has_lost); /* each change is in a part, or is still to be sent */
	if (verb == BLX__VERB_FREEZE) {
		INVARIANT(mover->cargo.len == 0); /* the target has confirmed the copy so far */
	}
	if (verb == BLX__VERB_ARRIVE) {
		/* All sessions are sent, or a retry could apply twice. */
		INVARIANT(mover->session == mover->sessions.count);
		INVARIANT(holdings->move.id == mover->move.id); /* or two groups would serve them */
		INVARIANT(blx__tree_count(mover->changed) ==
			  0); /* or the target would lack a write */
	}
	if (verb == BLX__VERB_RELEASE) {
		INVARIANT(mover->arrival != 0); /* or no group would have them */
	}
}

static void send(struct blx__replica *replica, uint8_t verb)
{
	struct blx__mover *mover = &replica->mover;
	bool is_own = verb == BLX__VERB_FREEZE || verb == BLX__VERB_RELEASE;
	struct blx__errand_opts opts = {.owner = replica->group,
		.group = is_own ? mover->move.from : mover->move.to,
		.here_only = is_own,
		.cb = on_answer,
		.data = replica,
		.tag = mover->run};
	struct blx__ledger_command command = {.verb = verb,
		.move = mover->move,
		.run = mover->run,
		.part = mover->part,
		.revision = verb == BLX__VERB_RELEASE ? mover->arrival
						      : inside_of(replica).meta->revision,
		.floor_ms = mover->sessions.floor_ms,
		.time_ms = inside_of(replica).meta->time_ms,
		.bytes = {mover->cargo.data, mover->cargo.len}};

	if (verb == BLX__VERB_FREEZE && blx__group_version(replica->group) >= SEAL_VERSION) {
		command.run = BLX__RUN_SEALED;
	}
	check_order(replica, verb);
	mover->is_waiting = blx__errand_command(&opts, &command);
}

/* ---- stages ----------------------------------------------------------------------- */

/* Returns whether nothing can change the frozen slots any more. */
static bool has_drained(const struct blx__replica *replica)
{
	struct blx__machine_inside inside = inside_of(replica);

	INVARIANT(inside.holdings->move.id == replica->mover.move.id);

	return !blx__ledger_has_prepared_in(inside.ledger, &replica->mover.move.slice) &&
	       !blx__machine_behind(blx__group_machine(replica->group));
}

/* Loads the next part, or goes on to the next stage. */
static void load(struct blx__replica *replica)
{
	struct blx__mover *mover = &replica->mover;
	uint64_t changes = blx__tree_count(mover->changed);

	if (mover->stage == BLX__MOVER_VALUES && load_values(replica)) {
		mover->stage = BLX__MOVER_SESSIONS;
		sessions_list(replica);
	} else if (mover->stage == BLX__MOVER_SESSIONS && load_sessions(replica)) {
		mover->stage = BLX__MOVER_CHANGES;
		mover->parts_left = 2 * (changes / BLX__CARGO_PIECES) + 4;
		sessions_drop(mover);
	} else if (mover->stage == BLX__MOVER_CHANGES) {
		load_changes(replica);
		if (blx__tree_count(mover->changed) == 0 || mover->parts_left-- == 0) {
			mover->stage = BLX__MOVER_FREEZE;
		}
	} else if (mover->stage == BLX__MOVER_DRAIN) {
		bool is_drained = has_drained(replica);

		load_changes(replica);
		if (is_drained && blx__tree_count(mover->changed) == 0) {
			mover->stage = BLX__MOVER_LAST_SESSIONS;
			sessions_list(replica);
		}
	}
	if (mover->stage == BLX__MOVER_LAST_SESSIONS && load_sessions(replica)) {
		mover->stage = BLX__MOVER_ARRIVE;
	}
}

static void step(struct blx__replica *replica)
{
	struct blx__mover *mover = &replica->mover;

	if (mover->cargo.len == 0) {
		load(replica);
	}
	if (mover->has_lost || !blx__buf_ok(&mover->cargo)) {
		blx__mover_stop(replica);
		pause_ms(replica, RETRY_MS);
	} else if (mover->stage == BLX__MOVER_ARRIVE) {
		send(replica, BLX__VERB_ARRIVE);
	} else if (mover->cargo.len > 0) {
		send(replica, BLX__VERB_IMPORT);
	} else if (mover->stage == BLX__MOVER_BEGIN) {
		send(replica, BLX__VERB_BEGIN);
	} else if (mover->stage == BLX__MOVER_FREEZE) {
		send(replica, BLX__VERB_FREEZE);
	} else if (mover->stage == BLX__MOVER_RELEASE) {
		send(replica, BLX__VERB_RELEASE);
	} else {
		pause_ms(replica, mover->stage == BLX__MOVER_DRAIN ? WAIT_MS : 0);
	}
}

/* Returns the move that has this group as its source. Frozen slots need no map. NULL: none. */
static const struct blx__slot_move *due_move(const struct blx__replica *replica)
{
	const struct blx__holdings *holdings = inside_of(replica).holdings;
	const struct blx__shard_map *map = replica->shards->map;
	const struct blx__slot_move *move =
		holdings->move.id != 0 || map == NULL ? &holdings->move : &map->move;

	return move->id > holdings->done && move->from == replica->number && !holdings->is_dirty
		       ? move
		       : NULL;
}

static void begin(struct blx__replica *replica, const struct blx__slot_move *move)
{
	struct blx__mover *mover = &replica->mover;
	struct blx__machine_observer observer = {.changed = on_changed,
		.committed = on_committed,
		.replaced = on_replaced,
		.data = mover};

	PRE(mover->stage == BLX__MOVER_IDLE && mover->part == 0 && mover->changed == NULL);

	if (!mover->is_observing) {
		mover->is_observing = true;
		blx__machine_observe(blx__group_machine(replica->group), &observer);
	}
	if (blx__tree_create(&mover->changed) != 0) {
		return;
	}
	mover->stage = BLX__MOVER_BEGIN;
	mover->move = *move;
	mover->term = blx__group_term(replica->group);
	mover->run = mover->term << RUN_BITS | (++mover->runs & ((1u << RUN_BITS) - 1));
	mover->next.len = 0;
}

void blx__mover_poll(struct blx__replica *replica)
{
	struct blx__mover *mover = &replica->mover;
	const struct blx__slot_move *move = due_move(replica);

	if (move == NULL && mover->stage == BLX__MOVER_IDLE) {
		return;
	}
	if (!blx__group_leads(replica->group)) {
		move = NULL;
	}
	if (mover->stage != BLX__MOVER_IDLE &&
		(move == NULL || move->id != mover->move.id ||
			mover->term != blx__group_term(replica->group))) {
		blx__mover_stop(replica);
	}
	if (move == NULL || mover->is_waiting) {
		return;
	}
	if (mover->stage == BLX__MOVER_IDLE) {
		begin(replica, move);
	}
	if (mover->stage != BLX__MOVER_IDLE) {
		step(replica);
	}
}
