/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Compares the replicas of a group. A digest is the revision and the hash of a machine after one
 * entry. The machine always knows both, so a digest costs nothing.
 *
 *	leader                          each other replica
 *	ASK      its index       -->    takes its digest when it has applied that entry
 *	                         <--    ANSWER
 *	VERDICT  the digest of   -->    stops if its own differs (group/divergence.h)
 *	         a majority of the voters
 *
 * The leader is judged like the others. If voters differ and no digest has a majority, nobody can
 * tell which replica is right: the leader reports a dispute, and all continue. So only a majority
 * stops a replica, and only by digests of the same index. A lost frame delays a comparison.
 *
 * A round begins at most once in an election timeout, and only if the state, the leader or a
 * connection is new. An idle group sends nothing. Loop thread only.
 */
#ifndef BLX_GROUP_COMPARE_H
#define BLX_GROUP_COMPARE_H

#include "cluster/raft/members.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__group;
struct blx__reader;

struct blx__digest {
	uint64_t index; /* 0: none */
	uint64_t revision;
	uint64_t hash;
};

struct blx__compare_answer {
	uint64_t id;
	struct blx__digest digest;
};

/* The leader's round. */
struct blx__compare_round {
	uint64_t term;
	struct blx__digest own;
	struct blx__digest agreed; /* by a majority of the voters */
	unsigned ticks;            /* since it began */
	unsigned count;
	struct blx__compare_answer answers[BLX__MEMBERS_MAX];
};

/* A leader's word that its log ends below the commit index here. */
struct blx__short_log {
	uint64_t leader; /* 0: none has said so over its present connection */
	uint64_t last;
	uint64_t commit;
};

/* Zeroed: nothing was compared. */
struct blx__compare {
	/* The index that a leader has asked for; 0: none. A replica that lags keeps the oldest
	 * question, because it would never reach the newest. */
	uint64_t wanted;
	uint64_t asker;
	struct blx__digest own;     /* the last one taken for a question */
	struct blx__digest verdict; /* for wanted or own, until both are compared */
	uint64_t disputed_term;     /* in which this leader's last round ended in a dispute */
	struct blx__short_log short_log;
	struct blx__compare_round round;
};

/* Call after each change of the machine. Does not call raft. */
void blx__compare_applied(struct blx__group *group);

/* Answers a question whose digest was taken, and judges a short log. Call outside of raft. */
void blx__compare_poll(struct blx__group *group);

/* Call once in an election timeout. */
void blx__compare_tick(struct blx__group *group);

/* The member has connected. It may have restarted, so it is asked again. */
void blx__compare_on_link(struct blx__group *group, uint64_t id);

/* Handles BLX__KIND_DIGEST. */
void blx__compare_on_frame(struct blx__group *group, uint64_t from, struct blx__reader *reader);

/* Returns whether this member leads, and voters differ without a majority for any digest. */
bool blx__compare_is_disputed(const struct blx__group *group);

#endif
