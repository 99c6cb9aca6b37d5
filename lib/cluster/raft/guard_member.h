/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which membership changes are safe. libraft checks none of this. The rules are pure
 * functions of a model with typed verdicts; blx__member_may_*() apply them to a guard.
 *
 *  - Only one change is in progress at a time, and it starts only after an entry of the
 *    leader's own term is committed (Ongaro, "bug in single-server membership changes", 2015).
 *  - The leader never changes its own role. It transfers leadership first.
 *  - An id is never reused, because a vote or an acknowledgement of its former owner may still
 *    be in flight.
 *
 * Growing from one voter to two, and shrinking back, needs no extra rule. {1} and {1,2} differ
 * by one server, so all their majorities share member 1 (dissertation 4.1). Every leader
 * therefore has the vote of member 1, and every committed entry is on the disk of member 1. Two
 * things are special: member 1 leads without asking anybody while its own log says {1}, and
 * neither member can act without the other while the log says {1,2}. Whatever crashes when,
 * these cases are safe:
 *
 *  - The entry {1,2} is only on the disk of 1. Member 1 needs the vote of 2, which is a learner
 *    by its own log. The candidate's log decides who has a vote. A learner votes like a voter:
 *    once a term, on disk before it answers, only for logs that are not behind its own, and not
 *    while it hears a leader (guard_vote.c). This creates no new majority, because a candidate
 *    asks and counts only the voters of its own configuration.
 *  - The entry {1,2} is only on the disk of 2. Member 1 then leads alone. Each of its runs has
 *    a term of its own, in which it has voted for itself on disk (guard_lead.c). Member 2
 *    cannot be elected without that vote. The first entry of member 1 in that term precedes any
 *    change and makes its log the newer one for good.
 *  - The entry {1}, which demotes 2, is only on the disk of 2. This cannot happen: the entry is
 *    sent to 2 only after it is committed, which means that it is on the disk of 1
 *    (guard_conf.c). A removed member never gets the entry and asks for votes in vain, because
 *    1 has the newer log. Pre-votes and what 1 hears of itself keep the removed member out.
 *  - Member 1 follows 2, which the entry {1,2} on the disk of 2 helped to elect, and does not
 *    have that entry yet: its own log says {1}. When member 1 stops hearing 2, it leads alone
 *    in a newer term. Member 2 has committed nothing in between, because that would be on the
 *    disk of 1, behind {1,2}. Member 1 still keeps a promise of silence (read_lease.h).
 *  - Promises and reads are counted in the newest configuration of the leader's log and end
 *    with it, because two changes later a majority need not share a member with {1}.
 *  - A member that lost its disk does not return as the same learner. Its id is void
 *    (identity.h), so no vote is forgotten.
 */
#ifndef BLX_RAFT_GUARD_MEMBER_H
#define BLX_RAFT_GUARD_MEMBER_H

#include "cluster/raft/guard.h"
#include "cluster/raft/libraft.h"
#include "cluster/raft/members.h"
#include "core/base/error.h"

#include <stdbool.h>
#include <stdint.h>

enum blx__member_verdict {
	BLX__MEMBER_OK,
	BLX__MEMBER_NOT_LEADER,
	BLX__MEMBER_TRANSFERRING, /* leadership is being transferred */
	BLX__MEMBER_NOT_READY,    /* no entry of the leader's own term is committed yet */
	BLX__MEMBER_CHANGING,     /* another change is not committed yet */
	BLX__MEMBER_UNKNOWN,      /* no server has that id */
	BLX__MEMBER_EXISTS,       /* the address is in use */
	BLX__MEMBER_TOO_MANY,
	BLX__MEMBER_IS_LEADER, /* transfer leadership first */
	BLX__MEMBER_IS_VOTER,  /* cannot promote: already a voter */
	BLX__MEMBER_NO_VOTER   /* cannot demote: not a voter */
};

struct blx__member_model {
	const struct raft_configuration *conf; /* the newest in the log, borrowed */
	raft_id self;
	bool leader;
	bool transferring;
	bool own_term_committed;
	bool changing;
};

enum blx__member_verdict blx__member_add(
	const struct blx__member_model *model, const char *address);
enum blx__member_verdict blx__member_promote(const struct blx__member_model *model, raft_id id);
enum blx__member_verdict blx__member_demote(const struct blx__member_model *model, raft_id id);
enum blx__member_verdict blx__member_remove(const struct blx__member_model *model, raft_id id);

/* A change of the text only, which has the address and the keys. It changes no majority, so the
 * leader may make it for itself. */
enum blx__member_verdict blx__member_update(
	const struct blx__member_model *model, raft_id id, const char *text);

/* Returns a static text for people. */
const char *blx__member_verdict_text(enum blx__member_verdict verdict);

/* Returns the matching code of the public API; 0 for BLX__MEMBER_OK. */
int blx__member_verdict_code(enum blx__member_verdict verdict);

/* Returns an id that was never used. It is last_index plus a constant, and the entry that adds
 * the member takes an index of its own. Each new id is therefore greater than all earlier ones,
 * including those of removed members. */
raft_id blx__member_next_id(const struct raft_configuration *conf, raft_index last_index);

/* Apply the rules above to the current state of the guard's raft. error may be NULL. */
int blx__member_may_add(const struct blx__guard *guard, const char *address, blx_error *error);
int blx__member_may_promote(const struct blx__guard *guard, uint64_t id, blx_error *error);
int blx__member_may_demote(const struct blx__guard *guard, uint64_t id, blx_error *error);
int blx__member_may_remove(const struct blx__guard *guard, uint64_t id, blx_error *error);
int blx__member_may_update(
	const struct blx__guard *guard, uint64_t id, const char *text, blx_error *error);
uint64_t blx__member_new_id(const struct blx__guard *guard);

#endif
