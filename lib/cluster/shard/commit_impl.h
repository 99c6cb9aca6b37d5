/* SPDX-License-Identifier: Apache-2.0 */
/* What the files of the coordinator share. */
#ifndef BLX_SHARD_COMMIT_IMPL_H
#define BLX_SHARD_COMMIT_IMPL_H

#include "cluster/shard/commit.h"
#include "store/machine/shard/ledger_command.h"

/* A group other than the home. */
struct part {
	uint8_t group;
	bool may_be_prepared;
	uint64_t ticket;
	uint8_t *vote; /* owned; the findings point into it */
};

/* An attempt. It outlives its request if that ends first. */
struct commit {
	struct blx__shards *shards;
	struct blx__request *request; /* borrowed; NULL: it has ended */
	struct blx__command write;    /* its body is that of the request */
	struct blx__txn_reader txn;
	struct blx__attempt attempt;
	uint64_t version; /* of the map */
	uint64_t digest;
	bool was_sent; /* an earlier attempt may have committed */

	struct blx__commit_queue *queue; /* borrowed; NULL: the attempt is in none */
	struct blx__list link;           /* in a list of the queue */
	bool has_waited;                 /* for another batch */

	unsigned waiting;  /* for votes, and for the confirmation of the home */
	bool is_confirmed; /* the home has had a majority since the attempt began */
	bool is_deciding;  /* DECIDE may be applied, so only the home can abort */
	unsigned count;
	struct part *parts;                /* owned */
	struct blx__findings *findings;    /* owned; by the number of the group */
	struct blx__write_reply vetoes[2]; /* borrowed from the votes */

	bool is_ahead;
	struct blx__span anchor; /* a key of the home, in the request */
	uint8_t anchor_group;
	unsigned lines;
	uint8_t groups[BLX_TXN_OPS_MAX]; /* of each line */
};

/* ---- commit.c ---- */

/* Begins step 1. before: the attempt before this one in its batch, or NULL. Returns false if the
 * attempt has ended instead, and is freed. */
bool blx__commit_prepare(struct commit *commit, const struct blx__attempt *before);

/* Begins step 2, after all votes. Returns false if it has aborted and freed the attempt instead. */
bool blx__commit_conclude(struct commit *commit, bool may_commit);

/* ---- commit_divide.c ---- */

/* Finds the home and the other groups. BLX_ENOMEM. */
int blx__commit_divide(struct commit *commit);

/* ---- commit_batch.c ---- */

/* Takes over an attempt that can be part of a batch. Returns whether it has. */
bool blx__commit_queue_takes(struct commit *commit);

/* Call when an attempt has all its votes, and after one was freed. Both may free the queue. */
void blx__commit_queue_voted(struct blx__commit_queue *queue);
void blx__commit_queue_advance(struct blx__commit_queue *queue);

#endif
