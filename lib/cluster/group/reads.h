/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Linearizable reads by read index (Raft thesis 6.4).
 *
 * On the leader, a round notes the commit index R and asks every voter for its term, with a
 * fresh nonce. The round is confirmed when a majority of the voters of the latest
 * configuration has answered with a term that is not greater. The leader itself counts if it
 * is a voter and still leads in that term.
 *
 * Every write acknowledged before the round began is at or below R. Any leader of a greater
 * term was elected by a majority that shares a voter with this one, and that voter's term was
 * durable before it voted. R may be old until the leader has committed an entry of its own
 * term, so a round begins only after that. One round serves all reads that waited when it
 * began; a read never joins a round that is under way.
 *
 * Any other member asks the leader for R. In both cases the member answers the read from its
 * own replica once that has applied R.
 *
 * A confirmed round also serves later reads that accept older data (max_age). Under a lease
 * (read_lease.h) it serves all reads.
 */
#ifndef BLX_GROUP_READS_H
#define BLX_GROUP_READS_H

#include "core/base/list.h"
#include "store/request/request.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* The maximum number of voters in a configuration; conf.h has the same limit. */
#define BLX__READS_VOTERS_MAX 64

struct blx__reads {
	struct blx__group *group; /* borrowed */
	struct blx__list wanted;  /* reads for the next round */
	struct blx__list round;   /* reads of the round under way */
	bool probing;             /* this leader's round is under way */
	bool asking;              /* a question to the leader is under way */
	bool is_round_due;        /* even if no read waits (contact.h) */
	bool is_round_requested;  /* likewise, by blx__reads_confirm_since() */
	uint64_t asked;           /* the member that this question went to */
	uint64_t nonce;
	uint64_t term;
	uint64_t index;
	uint64_t conf_index; /* of the configuration at its begin */
	uint64_t began_ns;   /* when the round began, or the probes were last repeated */
	/* when the leader noted the index, or when this member asked the leader for it */
	uint64_t noted_ns;
	uint32_t promise_ms; /* the promise that voters are asked for, read_lease.h; 0: none */
	uint64_t answered[BLX__READS_VOTERS_MAX];
	bool promised[BLX__READS_VOTERS_MAX]; /* parallel to answered */
	unsigned answered_count;

	/* How current the replica is. A confirmed round counts from when its index is applied
	 * here. */
	uint64_t ended_index;
	uint64_t ended_noted_ns; /* 0: no confirmed round waits to be applied */
	/* ANY THREAD: the replica holds all writes acknowledged before this time; 0: unknown */
	_Atomic uint64_t current_ns;
};

void blx__reads_init(struct blx__reads *reads, struct blx__group *group);

/* Takes over a read request. Its state is READING until its index is known, then APPLYING. */
void blx__reads_add(struct blx__reads *reads, struct blx__request *request);

/* Begins a round if reads wait and no round is under way. Call it when the reads of a turn of the
 * loop have come in, because one round serves them all. */
void blx__reads_pump(struct blx__reads *reads);

/* A voter's answer: its term, and whether it gives the promise. */
struct blx__probe_reply {
	uint64_t nonce;
	uint64_t term;
	bool promised;
};
void blx__reads_on_probe_reply(
	struct blx__reads *reads, uint64_t from, const struct blx__probe_reply *reply);

/* The replica has applied all entries up to `applied`. */
void blx__reads_applied(struct blx__reads *reads, uint64_t applied);

/* ANY THREAD: returns whether the replica is known to hold all writes acknowledged up to
 * max_age_ms ago. */
bool blx__reads_current_within(struct blx__reads *reads, uint64_t max_age_ms);

/* Returns whether the replica is known to hold all writes acknowledged before that time. If not,
 * the next pump begins a round, and the caller asks again later. */
bool blx__reads_confirm_since(struct blx__reads *reads, uint64_t since_ns);

/* Call when role, term, leader or configuration changed. Voids a round that depends on the
 * old ones. */
void blx__reads_on_change(struct blx__reads *reads);

/* Repeats questions whose answers are overdue. */
void blx__reads_tick(struct blx__reads *reads);

#endif
