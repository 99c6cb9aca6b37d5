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

	bool has_order;          /* as of its start: blx__commit_has_order() */
	unsigned highest_asked;  /* of the groups that it has asked for locks */
	unsigned lowest_refused; /* of the intents that may not wait; BLX__GROUPS_MAX: none */
	bool has_intent[BLX__GROUPS_MAX]; /* the group may have one that no command has taken over
					   */

	unsigned waiting;  /* for an intent; or for votes, and for the confirmation of the home */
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

/* Ends the request with the error of a step. */
void blx__commit_refuse(struct commit *commit, const struct blx__response *response);

/* Ends the request if one of its groups is known to have no quorum. Returns whether it has. */
bool blx__commit_ends_without_quorum(struct commit *commit);

/* ---- commit_order.c ---- */

/* Returns whether the cluster version has intents. Without them the home is locked out of order. */
bool blx__commit_has_order(const struct blx__shards *shards);

/* Call before step 1, for an attempt that is alone or the first of its batch. Returns whether the
 * attempt waits for intents. blx__commit_prepare() or blx__commit_queue_start() is then called. */
bool blx__commit_send_intents(struct commit *commit);

/* Gives up the intents from this group on that no command has taken over. */
void blx__commit_drop_intents(struct commit *commit, unsigned from);

/* Returns the attempt for its PREPARE or DECIDE in the group, which says whether that may wait. */
struct blx__attempt blx__commit_step(struct commit *commit, unsigned group);

/* Takes the request from an attempt that a lock has refused, if a learner has delegated it and this
 * member is to repeat it. Returns whether it has. */
bool blx__commit_repeats_delegated(struct commit *commit, const struct blx__response *response);

/* ---- commit_divide.c ---- */

/* Finds the home and the other groups. BLX_ENOMEM. */
int blx__commit_divide(struct commit *commit);

/* ---- commit_batch.c ---- */

/* Takes over an attempt that can be part of a batch. Returns whether it has. */
bool blx__commit_queue_takes(struct commit *commit);

/* Call when the first waiting attempt has its intents, when an attempt has all its votes, and after
 * one was freed. Each may free the queue. */
void blx__commit_queue_start(struct blx__commit_queue *queue);
void blx__commit_queue_voted(struct blx__commit_queue *queue);
void blx__commit_queue_advance(struct blx__commit_queue *queue);

#endif
