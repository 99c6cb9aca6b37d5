/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/session/callers.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/mem.h"
#include "store/machine/session/caller_v1.h"
#include "store/machine/session/caller.h"
#include "store/machine/session/callers_index.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#define NONE BLX__CALLERS_NONE

/* ---- sums and orders ---------------------------------------------------------------- */

const struct blx__callers_set *blx__callers_flush(struct blx__callers *callers)
{
	if (callers->current != NULL) {
		blx__caller_hash_replies(callers->current);
		callers->set.hash += blx__caller_hash(callers->current);
		callers->current = NULL;
	}
	return &callers->set;
}

/* These take a session out of the sums and orders, and put it in. count_in() makes the session the
 * newest in both orders, so the two orders agree. */
static void count_out(struct blx__callers *callers, uint32_t slot)
{
	const struct blx__caller *caller = blx__callers_set_at(&callers->set, slot);

	INVARIANT(blx__caller_bytes(caller) <= callers->bytes);
	(void)blx__callers_flush(callers);
	callers->set.hash -= blx__caller_hash(caller);
	callers->bytes -= blx__caller_bytes(caller);
	blx__callers_order_remove(&callers->used, slot);
	if (blx__caller_bytes(caller) > 0) {
		blx__callers_order_remove(&callers->replies, slot);
	}
}

static void count_in(struct blx__callers *callers, uint32_t slot)
{
	const struct blx__caller *caller = blx__callers_set_at(&callers->set, slot);

	(void)blx__callers_flush(callers);
	callers->set.hash += blx__caller_hash(caller);
	callers->bytes += blx__caller_bytes(caller);
	blx__callers_order_add(&callers->used, slot);
	if (blx__caller_bytes(caller) > 0) {
		blx__callers_order_add(&callers->replies, slot);
	}
}

/* The session must be one that no image shares. */
__attribute__((noinline)) static void make_current(struct blx__callers *callers, uint32_t slot)
{
	struct blx__caller *caller = blx__callers_set_at(&callers->set, slot);

	(void)blx__callers_flush(callers);
	callers->current = caller;
	callers->set.hash -= blx__caller_hash(caller);
	blx__callers_order_remove(&callers->used, slot);
	blx__callers_order_add(&callers->used, slot);
	if (blx__caller_bytes(caller) > 0) {
		blx__callers_order_remove(&callers->replies, slot);
		blx__callers_order_add(&callers->replies, slot);
	}
}

/* Call when the replies of the current session have changed. before: their former bytes. */
static inline void recount(struct blx__callers *callers, uint64_t before)
{
	uint64_t bytes = blx__caller_bytes(callers->current);

	INVARIANT(before <= callers->bytes);
	callers->bytes += bytes - before;
	if (before > 0 && bytes == 0) {
		blx__callers_order_remove(&callers->replies, callers->used.newest);
	} else if (before == 0 && bytes > 0) {
		blx__callers_order_add(&callers->replies, callers->used.newest);
	}
}

/* ---- slots -------------------------------------------------------------------------- */

static void slot_free(struct blx__callers *callers, uint32_t slot)
{
	PRE(slot < callers->set.pages_count * BLX__CALLERS_PAGE);

	callers->used.links[slot].next = callers->free;
	callers->free = slot;
}

static int slots_grow(struct blx__callers *callers)
{
	uint32_t first = (uint32_t)(callers->set.pages_count * BLX__CALLERS_PAGE);
	uint32_t i;
	int rv;

	PRE(callers->free == NONE);

	rv = blx__callers_index_grow(callers);

	if (rv == 0) {
		rv = blx__callers_set_grow(&callers->set);
	}
	for (i = 0; rv == 0 && i < BLX__CALLERS_PAGE; i++) {
		slot_free(callers, first + BLX__CALLERS_PAGE - 1 - i);
	}
	return rv;
}

static int forget(struct blx__callers *callers, uint32_t slot)
{
	struct blx__caller **place;
	struct blx__caller *caller;
	int rv = blx__callers_set_place(&callers->set, slot, &place);

	if (rv != 0) {
		return rv;
	}
	caller = *place;
	INVARIANT(caller != NULL);
	count_out(callers, slot);
	blx__callers_index_remove(callers, slot);
	INVARIANT(callers->set.count > 0);
	callers->set.count--;
	*place = NULL;
	blx__caller_unref(caller);
	slot_free(callers, slot);
	if (callers->set.count == 0) {
		POST(callers->set.hash == 0);
		POST(callers->bytes == 0);
	}
	return 0;
}

/* ---- the whole ----------------------------------------------------------------------- */

void blx__callers_init(struct blx__callers *callers)
{
	*callers = (struct blx__callers){
		.free = NONE, .max = BLX__SESSIONS_MAX, .bytes_max = BLX__REPLIES_BYTES_MAX};
	blx__callers_order_init(&callers->used);
	blx__callers_order_init(&callers->replies);
}

void blx__callers_finish(struct blx__callers *callers)
{
	blx__callers_set_finish(&callers->set);
	blx__callers_order_finish(&callers->used);
	blx__callers_order_finish(&callers->replies);
	blx__free(callers->buckets);
	blx__callers_init(callers);
}

static bool is_forgotten_at(const struct blx__caller *caller, int64_t time_ms)
{
	int64_t last = caller->used_ms > caller->born_ms ? caller->used_ms : caller->born_ms;

	return time_ms - last > BLX__SESSION_TTL_MS;
}

/* Starts with the least recently used session. A session whose caller's clock is ahead
 * delays the expiry of those after it, equally on all members. */
int blx__callers_expire(struct blx__callers *callers, int64_t time_ms)
{
	int rv = 0;

	while (rv == 0 && callers->used.oldest != NONE &&
		is_forgotten_at(
			blx__callers_set_at(&callers->set, callers->used.oldest), time_ms)) {
		rv = forget(callers, callers->used.oldest);
	}
	return rv;
}

static enum blx__callers_verdict refuse(struct blx__reply *ret_reply, int code)
{
	*ret_reply = (struct blx__reply){.code = code};
	return BLX__CALLERS_REFUSED;
}

/* Returns whether a session with this birth time may have existed, and then have expired or been
 * evicted. The floor is the birth time of an evicted session. It starts at 0, so a session born at
 * time 0 never begins. */
static bool may_have_ended(const struct blx__callers *callers, int64_t born_ms, int64_t time_ms)
{
	return born_ms < time_ms - BLX__SESSION_TTL_MS || born_ms <= callers->set.floor_ms;
}

static bool may_begin(
	const struct blx__callers *callers, const struct blx__command *command, int64_t time_ms)
{
	int64_t born = (int64_t)command->session_born_ms;

	return !may_have_ended(callers, born, time_ms) && born - BLX__SESSION_TTL_MS <= time_ms;
}

/* Limits the floor to the cluster's time. A caller may claim a birth time ahead of it, and
 * with such a floor no later session could start. */
static int evict_oldest(struct blx__callers *callers, int64_t time_ms)
{
	int64_t born;
	int64_t floor;
	int rv;

	PRE(callers->used.oldest != NONE);

	born = blx__callers_set_at(&callers->set, callers->used.oldest)->born_ms;
	floor = born < time_ms ? born : time_ms;
	rv = forget(callers, callers->used.oldest);
	if (rv == 0 && floor > callers->set.floor_ms) {
		callers->set.floor_ms = floor;
	}
	return rv;
}

static int begin_new(struct blx__callers *callers, const struct blx__command *command,
	int64_t time_ms, uint32_t *ret_slot)
{
	struct blx__caller **place;
	struct blx__caller *caller;
	uint32_t slot;
	int rv = 0;

	if (callers->set.count >= callers->max) {
		rv = evict_oldest(callers, time_ms);
	}
	if (rv == 0 && callers->free == NONE) {
		rv = slots_grow(callers);
	}
	if (rv != 0) {
		return rv;
	}
	slot = callers->free;
	caller = blx__caller_create(command->session, (int64_t)command->session_born_ms);
	if (caller == NULL || blx__callers_set_place(&callers->set, slot, &place) != 0) {
		if (caller != NULL) {
			blx__caller_unref(caller);
		}
		return BLX_ENOMEM;
	}
	INVARIANT(*place == NULL);
	callers->free = callers->used.links[slot].next;
	*place = caller;
	callers->set.count++;
	blx__callers_index_add(callers, caller->id, slot);
	count_in(callers, slot);
	*ret_slot = slot;
	return 0;
}

bool blx__callers_have(const struct blx__callers *callers, uint64_t session)
{
	return blx__callers_index_find(callers, session) != NONE;
}

static inline enum blx__callers_verdict look_up_reply(const struct blx__caller *caller,
	const struct blx__command *command, struct blx__reply *ret_reply)
{
	const struct blx__kept_reply *kept;
	uint64_t seq = command->seq;

	if (seq < caller->acked) {
		return refuse(ret_reply, BLX_ESESSION);
	}
	if (seq - caller->acked >= BLX__SESSION_REPLIES_MAX) {
		return refuse(ret_reply, BLX_EBUSY);
	}
	kept = blx__caller_find(caller, seq);
	if (kept == NULL) {
		return BLX__CALLERS_APPLY;
	}
	/* A caller that has only seen the session and number of a command does not get its reply.
	 */
	if (kept->command != blx__command_digest(command)) {
		return refuse(ret_reply, BLX_ESESSION);
	}
	*ret_reply = (struct blx__reply){.code = kept->code,
		.revision = kept->revision,
		.body = blx__kept_reply_body(kept),
		.body_len = kept->len};
	return BLX__CALLERS_KNOWN;
}

/* Returns whether the session belongs to another subject. The id of a session is no secret, and
 * must not allow others to write under it. */
static bool is_foreign(const struct blx__caller *caller, uint64_t subject)
{
	return subject != 0 && caller->subject != 0 && subject != caller->subject;
}

/* Makes the command's session the current one, and creates it if it is new. BLX_ESESSION: the
 * command may not use it. BLX_ENOMEM. */
__attribute__((noinline)) static int switch_session(struct blx__callers *callers,
	const struct blx__command *command, const struct blx__callers_now *now)
{
	uint32_t slot = blx__callers_index_find(callers, command->session);
	struct blx__caller *caller;
	int rv = 0;

	if (slot == NONE) {
		if (!may_begin(callers, command, now->time_ms)) {
			return BLX_ESESSION;
		}
		/* The first release did not limit the floor. */
		rv = begin_new(callers, command,
			now->subject == BLX__CALLER_V1_SUBJECT ? INT64_MAX : now->time_ms, &slot);
		blx__openings_add(&callers->openings, now->subject, now->time_ms);
	}
	if (rv == 0) {
		rv = blx__callers_set_own(&callers->set, slot, &caller);
	}
	if (rv != 0) {
		return rv;
	}
	INVARIANT(caller->id == command->session);
	if (is_foreign(caller, now->subject)) {
		return BLX_ESESSION;
	}
	make_current(callers, slot);
	return 0;
}

int blx__callers_begin(struct blx__callers *callers, const struct blx__command *command,
	const struct blx__callers_now *now, enum blx__callers_verdict *ret_verdict,
	struct blx__reply *ret_reply, uint32_t *ret_slot)
{
	struct blx__caller *caller = callers->current;
	bool is_current = caller != NULL && caller->id == command->session &&
			  !is_foreign(caller, now->subject);
	int rv = is_current ? 0 : switch_session(callers, command, now);

	if (rv == BLX_ESESSION) {
		*ret_verdict = refuse(ret_reply, rv);
		return 0;
	}
	if (rv != 0) {
		return rv;
	}
	caller = callers->current;
	caller->used_ms = now->time_ms;
	caller->used_index = now->index;
	caller->used_position = now->position;
	if (caller->subject == 0 || command->acked > caller->acked) {
		uint64_t before = blx__caller_bytes(caller);

		caller->subject = caller->subject != 0 ? caller->subject : now->subject;
		blx__caller_ack(caller, command->acked);
		recount(callers, before);
	}
	*ret_verdict = look_up_reply(caller, command, ret_reply);
	*ret_slot = callers->used.newest;
	return 0;
}

enum blx__callers_verdict blx__callers_peek(const struct blx__callers *callers,
	const struct blx__command *command, const struct blx__callers_now *now,
	struct blx__reply *ret_reply)
{
	uint32_t slot = blx__callers_index_find(callers, command->session);
	const struct blx__caller *caller;

	if (slot == NONE) {
		return may_begin(callers, command, now->time_ms) ? BLX__CALLERS_APPLY
								 : refuse(ret_reply, BLX_ESESSION);
	}
	caller = blx__callers_set_at(&callers->set, slot);
	if (is_foreign(caller, now->subject)) {
		return refuse(ret_reply, BLX_ESESSION);
	}
	/* The session may have gone on in other groups, far beyond the numbers that it has here. */
	return command->seq >= caller->acked && blx__caller_find(caller, command->seq) == NULL
		       ? BLX__CALLERS_APPLY
		       : look_up_reply(caller, command, ret_reply);
}

/* Evicts the replies of the least recently used sessions until the rest is within the limit. */
__attribute__((noinline)) static int forget_replies(struct blx__callers *callers)
{
	int rv = 0;

	while (rv == 0 && callers->bytes > callers->bytes_max) {
		uint32_t slot = callers->replies.oldest;
		struct blx__caller *caller;

		INVARIANT(slot != NONE);
		(void)blx__callers_flush(callers);
		rv = blx__callers_set_own(&callers->set, slot, &caller);
		if (rv == 0) {
			callers->set.hash -= blx__caller_hash(caller);
			callers->bytes -= blx__caller_bytes(caller);
			blx__callers_order_remove(&callers->replies, slot);
			blx__caller_forget(caller);
			INVARIANT(blx__caller_bytes(caller) == 0); /* it has no replies now */
			callers->set.hash += blx__caller_hash(caller);
		}
	}
	return rv;
}

int blx__callers_record(struct blx__callers *callers, uint32_t slot,
	const struct blx__command *command, const struct blx__reply *reply)
{
	uint64_t digest = blx__command_digest(command);
	struct blx__caller *caller;
	uint64_t before;
	int rv;

	/* The command may have lowered the limit for replies. */
	if (callers->current == NULL || callers->used.newest != slot) {
		make_current(callers, slot);
	}
	caller = callers->current;
	PRE(caller->id == command->session);
	/* blx__callers_begin() has copied the session if an image shared it. */
	PRE(atomic_load_explicit(&caller->refs, memory_order_relaxed) == 1);

	before = blx__caller_bytes(caller);
	rv = blx__caller_keep_unhashed(caller, command->seq, digest, reply);
	recount(callers, before);
	return rv != 0 || callers->bytes <= callers->bytes_max ? rv : forget_replies(callers);
}

int blx__callers_limit(struct blx__callers *callers, uint64_t bytes_max)
{
	callers->bytes_max = bytes_max;
	return forget_replies(callers);
}

/* ---- sessions from another group -------------------------------------------------------- */

/* A session that may have ended here stays unknown. Otherwise a retry of what it wrote here would
 * find it, without that reply. */
int blx__callers_merge(struct blx__callers *callers, const struct blx__caller *from,
	const struct blx__callers_now *now, bool is_timed)
{
	struct blx__command first = {
		.session = from->id, .session_born_ms = (uint64_t)from->born_ms};
	uint32_t slot = blx__callers_index_find(callers, from->id);
	struct blx__caller *caller;
	int rv = 0;

	if (slot == NONE && may_have_ended(callers, from->born_ms, is_timed ? now->time_ms : 0)) {
		return 0;
	}
	if (slot == NONE) {
		rv = begin_new(callers, &first, now->time_ms, &slot);
	}
	rv = rv != 0 ? rv : blx__callers_set_own(&callers->set, slot, &caller);
	if (rv != 0 || is_foreign(caller, from->subject)) {
		return rv;
	}
	count_out(callers, slot);
	caller->subject = caller->subject != 0 ? caller->subject : from->subject;
	caller->used_ms = caller->used_ms > from->used_ms ? caller->used_ms : from->used_ms;
	caller->used_index = now->index;
	caller->used_position = now->position;
	rv = blx__caller_merge(caller, from);
	count_in(callers, slot);
	return rv != 0 ? rv : forget_replies(callers);
}

int blx__callers_raise_floor(struct blx__callers *callers, int64_t floor_ms)
{
	uint32_t slot = floor_ms > 0 ? callers->used.oldest : NONE;
	int rv = 0;

	while (rv == 0 && slot != NONE) {
		uint32_t next = callers->used.links[slot].next;

		if (blx__callers_set_at(&callers->set, slot)->born_ms <= floor_ms) {
			rv = forget(callers, slot);
		}
		slot = next;
	}
	if (floor_ms > callers->set.floor_ms) {
		callers->set.floor_ms = floor_ms;
	}
	return rv;
}

/* ---- restoring ------------------------------------------------------------------------ */

static int compare_use(const void *a, const void *b)
{
	const struct blx__caller *x = *(struct blx__caller *const *)a;
	const struct blx__caller *y = *(struct blx__caller *const *)b;

	if (x->used_index != y->used_index) {
		return x->used_index < y->used_index ? -1 : 1;
	}
	if (x->used_position != y->used_position) {
		return x->used_position < y->used_position ? -1 : 1;
	}
	return (x->id > y->id) - (x->id < y->id);
}

/* Adds a session to the table as the newest. The table takes its own reference. */
static int restore_one(struct blx__callers *callers, struct blx__caller *caller)
{
	struct blx__caller **place;
	uint32_t slot;

	if (callers->free == NONE && slots_grow(callers) != 0) {
		return BLX_ENOMEM;
	}
	slot = callers->free;
	if (blx__callers_set_place(&callers->set, slot, &place) != 0) {
		return BLX_ENOMEM;
	}
	INVARIANT(*place == NULL);
	callers->free = callers->used.links[slot].next;
	blx__caller_ref(caller);
	*place = caller;
	callers->set.count++;
	blx__callers_index_add(callers, caller->id, slot);
	count_in(callers, slot);
	return 0;
}

int blx__callers_restore(struct blx__callers *callers, const struct blx__callers_set *set)
{
	struct blx__caller **all = blx__callers_set_sorted(set, compare_use);
	struct blx__callers fresh;
	size_t i;
	int rv = all == NULL ? BLX_ENOMEM : 0;

	blx__callers_init(&fresh);
	fresh.max = callers->max;
	fresh.bytes_max = callers->bytes_max;
	fresh.hash_key = callers->hash_key;
	fresh.openings = callers->openings;
	for (i = 0; rv == 0 && i < set->count; i++) {
		rv = restore_one(&fresh, all[i]);
	}
	blx__free(all);
	if (rv != 0) {
		blx__callers_finish(&fresh);
		return rv;
	}
	INVARIANT(fresh.set.hash == set->hash);
	INVARIANT(fresh.set.count == set->count);
	fresh.set.floor_ms = set->floor_ms;
	blx__callers_finish(callers);
	*callers = fresh;
	return 0;
}
