/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sessions of writing callers. A session records which of its commands have been applied
 * and their replies, so that a retried command is applied only once (Raft thesis 6.3).
 * Sessions are part of the replicated state: they depend on the log alone.
 *
 * Images share the sessions (callers_set.h). The index by id and the orders of last use are not
 * shared; they belong to the table alone.
 *
 * Only the applying thread changes the table, under the machine's lock.
 */
#ifndef BLX_MACHINE_CALLERS_H
#define BLX_MACHINE_CALLERS_H

#include "core/base/hash.h"
#include "store/machine/command.h"
#include "store/machine/machine.h"
#include "store/machine/session/callers_order.h"
#include "store/machine/session/callers_set.h"
#include "store/machine/session/openings.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__callers {
	struct blx__callers_set set; /* to hash or pin it, use blx__callers_flush() */
	/* The session of the last command; NULL: none. Commands of one session often follow each
	 * other, so it is looked up and hashed once for all of them. It is used.newest, no image
	 * shares it, and set.hash lacks its hash. Borrowed from the set. */
	struct blx__caller *current;
	struct blx__callers_order used;    /* all sessions; free slots are linked by next */
	struct blx__callers_order replies; /* sessions with replies */
	uint64_t bytes;                    /* of all replies */
	uint64_t bytes_max;                /* BLX__REPLIES_BYTES_MAX, or less */
	struct blx__hash_key hash_key;
	uint32_t *buckets;    /* owned; slot + 1 by hash of the id, 0: empty */
	size_t buckets_count; /* a power of two, initially 0 */
	uint32_t free;
	size_t max; /* BLX__SESSIONS_MAX; less in tests */
	struct blx__openings openings;
};

void blx__callers_init(struct blx__callers *callers);
void blx__callers_finish(struct blx__callers *callers);

/* Returns the set, with all sessions in its hash. Any thread, under the machine's lock. */
const struct blx__callers_set *blx__callers_flush(struct blx__callers *callers);

/* The time and place at which, and for whom, a command is applied. */
struct blx__callers_now {
	int64_t time_ms;
	uint64_t index;
	uint32_t position;
	uint64_t subject; /* blx__subject_number() of the caller */
};

/* Returns whether the table has the session. */
bool blx__callers_have(const struct blx__callers *callers, uint64_t session);

/* Expires sessions that were not used for BLX__SESSION_TTL_MS. BLX_ENOMEM. */
int blx__callers_expire(struct blx__callers *callers, int64_t time_ms);

enum blx__callers_verdict {
	BLX__CALLERS_APPLY,  /* new: apply it and record the reply */
	BLX__CALLERS_KNOWN,  /* applied before: *ret_reply is its reply */
	BLX__CALLERS_REFUSED /* *ret_reply has the reason */
};

/* Looks up the command's session, or creates it, and forgets the replies that the caller has
 * acknowledged. Pass *ret_slot to blx__callers_record(). BLX_ENOMEM. */
int blx__callers_begin(struct blx__callers *callers, const struct blx__command *command,
	const struct blx__callers_now *now, enum blx__callers_verdict *ret_verdict,
	struct blx__reply *ret_reply, uint32_t *ret_slot);

/* Returns the verdict of blx__callers_begin(), and changes nothing. */
enum blx__callers_verdict blx__callers_peek(const struct blx__callers *callers,
	const struct blx__command *command, const struct blx__callers_now *now,
	struct blx__reply *ret_reply);

/* Adds what another group knows of a session. The sessions of one command must come in ascending
 * order of their ids, which is their order after a restart. is_timed: that of the cargo.
 * BLX_ENOMEM. */
int blx__callers_merge(struct blx__callers *callers, const struct blx__caller *from,
	const struct blx__callers_now *now, bool is_timed);

/* Evicts the sessions that another group may have evicted. BLX_ENOMEM. */
int blx__callers_raise_floor(struct blx__callers *callers, int64_t floor_ms);

/* Stores the reply to the command for which blx__callers_begin() returned the slot. If all
 * replies together exceed the limit, those of the least recently used sessions are evicted.
 * BLX_ENOMEM. */
int blx__callers_record(struct blx__callers *callers, uint32_t slot,
	const struct blx__command *command, const struct blx__reply *reply);

/* Sets the limit for the bytes of all replies and evicts replies beyond it. BLX_ENOMEM. */
int blx__callers_limit(struct blx__callers *callers, uint64_t bytes_max);

/* Replaces the content of the table by that of the set. The caller still owns the set.
 * BLX_ENOMEM: nothing was changed. */
int blx__callers_restore(struct blx__callers *callers, const struct blx__callers_set *set);

#endif
