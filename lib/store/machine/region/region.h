/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The role of a cluster among those that hold the same data, and the commands that change it. The
 * state is one item in the ledger of the system group. A cluster without that item is a primary of
 * epoch 0. Pure.
 *
 *	PRIMARY --DEMOTE, FENCE--> DEMOTED --FOLLOW--> FOLLOWER --PROMOTE, TAKE_OVER--> PRIMARY
 *
 * A follower shows a prefix of its source's history; for shards, see region/braid.h. Its data and
 * its position change only together, in one command. APPLY must begin at the stored position, so a
 * copy or a gap is refused, whichever leader proposes it. An image is staged beside the data, and
 * replaces them in one step. Nothing else changes replicated keys: writes are refused, and
 * conditions are not checked.
 *
 * No acknowledged write is dropped unseen. An image of another history waits for ACCEPT, unless it
 * has all that the cluster holds (machine/region/region_fork.h).
 *
 * Each promotion begins a higher epoch. A cluster stores the highest claim that it has heard
 * of, and neither writes nor follows below it. Two forced promotions may reach the same epoch.
 * Their claims differ in the primary, and neither fences the other.
 *
 * Replicated items keep the revisions of the source. The follower's own revision stays
 * BLX__REGION_STEP ahead of these, and jumps by as much at a promotion. So a revision that a client
 * has got from one cluster never matches another value in the other. Between clusters that were
 * promoted without knowing of each other, that is only likely: they begin some 10^8 apart.
 */
#ifndef BLX_MACHINE_REGION_H
#define BLX_MACHINE_REGION_H

#include "core/base/cluster_id.h"
#include "core/base/codec.h"
#include "core/base/error.h"
#include "core/base/groups.h"
#include "store/kv/txn_split.h"

#define BLX__REGION_STEP (UINT64_C(1) << 32)
/* Revisions and epochs must stay exact as numbers of JSON. */
#define BLX__REGION_NUMBER_MAX     ((UINT64_C(1) << 53) - 4 * BLX__REGION_STEP)

#define BLX__REGION_ADDRESSES_SIZE 1024

/* These numbers are stored on disk, like those of the flags and verbs below. */
enum blx__region_role {
	BLX__REGION_PRIMARY = 0,
	BLX__REGION_DEMOTED = 1, /* has the data of its time as primary, and still feeds them */
	BLX__REGION_FOLLOWER = 2
};

struct blx__region_id {
	uint8_t bytes[BLX__CLUSTER_ID_LEN];
};

/* A place in the history that a cluster has written in one epoch. */
struct blx__region_position {
	struct blx__region_id cluster;
	uint64_t epoch;
	uint64_t revision;
	/* Not 0 for a source with shards. It then names a point in each group. The revision only
	 * counts transactions, and is at least that of each item. */
	uint64_t cut;
};

/* A place in the history of one group. Zeroed: its beginning. */
struct blx__region_point {
	uint64_t revision;
	uint64_t ticket; /* machine/shard/ledger.h; for the steps of transactions that change
			    nothing */
};

struct blx__region_points {
	struct blx__region_point of[BLX__GROUPS_MAX];
};

/* Which cluster may write. Only epochs of one family can be compared. */
struct blx__region_claim {
	struct blx__region_id family; /* the first primary of these data */
	struct blx__region_id primary;
	uint64_t epoch;
};

/* How an epoch began. Zeroed: not by a promotion. */
struct blx__region_origin {
	struct blx__region_position fork; /* what the cluster had of the history before */
	uint64_t revision;                /* the first of the epoch */
};

enum blx__region_flags {
	BLX__REGION_PAUSED = 1,
	BLX__REGION_PROMOTING = 2,  /* a planned switchover is under way */
	BLX__REGION_BOUND = 4,      /* the claim is that of the source at the addresses */
	BLX__REGION_DISCARDING = 8, /* the next image needs no ACCEPT */
	BLX__REGION_TELLING = 16,   /* the old source has not confirmed the new epoch */
	BLX__REGION_HELD = 32,      /* the staged image is complete, and waits for ACCEPT */
	BLX__REGION_AWAITING = 64,  /* a report of the old source may end the wait of services */
	BLX__REGION_FLAGS = 127
};

/* The image that is being staged. Its pieces are items of the ledger. */
struct blx__region_staging {
	uint64_t run; /* 0: none */
	uint64_t pieces;
	uint64_t changes;
	bool is_diff; /* it has only what differs from the present data */
	struct blx__region_position to;
	struct blx__region_points points; /* of that, if it is a cut */
	struct blx__region_origin origin; /* of the epoch of that position */
};

struct blx__region {
	uint8_t role;
	uint8_t flags;
	uint64_t generation; /* counts orders and fences; a command of an earlier one is refused */
	struct blx__region_claim claim;
	struct blx__region_id family;         /* of the data */
	struct blx__region_position position; /* of the data; no revision if they are its own */
	struct blx__region_points points;     /* of that, if it is a cut */
	struct blx__region_origin origin;     /* of its last promotion */
	struct blx__region_staging staging;
	char addresses[BLX__REGION_ADDRESSES_SIZE]; /* of the source, or of the last one */
};

void blx__region_init(struct blx__region *region, const uint8_t cluster_id[BLX__CLUSTER_ID_LEN]);
void blx__region_put(struct blx__buf *buf, const struct blx__region *region);
bool blx__region_get(const void *data, size_t len, struct blx__region *ret_region);

void blx__region_id_put(struct blx__buf *buf, struct blx__region_id id);
struct blx__region_id blx__region_id_get(struct blx__reader *reader);
void blx__region_position_put(struct blx__buf *buf, const struct blx__region_position *position);
struct blx__region_position blx__region_position_get(struct blx__reader *reader);
void blx__region_claim_put(struct blx__buf *buf, const struct blx__region_claim *claim);
struct blx__region_claim blx__region_claim_get(struct blx__reader *reader);

void blx__region_point_put(struct blx__buf *buf, struct blx__region_point point);
struct blx__region_point blx__region_point_get(struct blx__reader *reader);

/* The points of a position. They take no bytes unless it is a cut. */
void blx__region_points_put(struct blx__buf *buf, const struct blx__region_position *position,
	const struct blx__region_points *points);
void blx__region_points_get(struct blx__reader *reader, const struct blx__region_position *position,
	struct blx__region_points *ret_points);

/* Returns how far a position has got in the system group. */
static inline uint64_t blx__region_system_revision(
	const struct blx__region_position *position, const struct blx__region_points *points)
{
	return position->cut != 0 ? points->of[BLX__SYSTEM_GROUP].revision : position->revision;
}

/* Returns the point of a group in this state. */
struct blx__image_meta;
struct blx__region_point blx__region_point_of(const struct blx__image_meta *meta);

/* Returns the field cut of a position with these points. */
uint64_t blx__region_points_name(const struct blx__region_points *points);

/* Returns whether the first point is at or after the second. */
static inline bool blx__region_point_reaches(struct blx__region_point a, struct blx__region_point b)
{
	return a.revision >= b.revision && a.ticket >= b.ticket;
}

static inline bool blx__region_id_equal(struct blx__region_id a, struct blx__region_id b)
{
	return memcmp(a.bytes, b.bytes, sizeof a.bytes) == 0;
}

static inline struct blx__region_id blx__region_id_of(const uint8_t id[BLX__CLUSTER_ID_LEN])
{
	struct blx__region_id copy;

	memcpy(copy.bytes, id, sizeof copy.bytes);
	return copy;
}

/* Returns whether both are in the history of the same cluster and epoch. */
bool blx__region_same_history(
	const struct blx__region_position *a, const struct blx__region_position *b);
bool blx__region_position_equal(
	const struct blx__region_position *a, const struct blx__region_position *b);
bool blx__region_claim_equal(const struct blx__region_claim *a, const struct blx__region_claim *b);

/* Returns whether the first claim supersedes the second. */
bool blx__region_claim_beats(const struct blx__region_claim *a, const struct blx__region_claim *b);

/* Returns 0 if the follower may take data from a source with this claim. Otherwise BLX_ECLUSTER. */
int blx__region_check_source(
	const struct blx__region *region, const struct blx__region_claim *source, blx_error *error);

/* Returns whether each cluster has a value of its own at the key. All others are replicated. */
bool blx__region_key_is_local(const uint8_t *key, size_t len);

/* The same by the rules of a cluster version. Members of version 3 replicate /:units. */
bool blx__region_key_is_local_at(uint32_t version, const uint8_t *key, size_t len);

/* Returns BLX_EREADONLY if the cluster is no primary, and the transaction writes a key that this
 * cluster version replicates. The transaction must have passed blx__txn_check(). */
int blx__region_check_write(const struct blx__region *region, uint32_t version, const void *txn,
	size_t len, blx_error *error);

/* Adds to that refusal where the primary is, if the tree has it as a pair (request/pair.h). */
struct blx__tree;
void blx__region_name_voters(
	const struct blx__region *region, const struct blx__tree *tree, blx_error *error);

/* ---- commands: the bytes of BLX__VERB_REGION ---- */

enum blx__region_verb {
	/* Orders of an operator. */
	BLX__REGION_FOLLOW = 1, /* bytes: the addresses; is_forced: sets BLX__REGION_DISCARDING */
	BLX__REGION_PAUSE = 2,
	BLX__REGION_RESUME = 3,
	BLX__REGION_ACCEPT = 4,
	BLX__REGION_DEMOTE = 5,
	BLX__REGION_PROMOTE = 6, /* at a follower, unless is_forced, only begins a switchover */
	/* Of another cluster: claim. Unless is_forced, only for the source of the position from. */
	BLX__REGION_FENCE = 7,
	/* Of the leader. */
	BLX__REGION_TAKE_OVER = 8, /* from: the end of the history of the demoted source */
	BLX__REGION_TOLD = 9,
	BLX__REGION_BIND = 10,    /* claim */
	BLX__REGION_APPLY = 11,   /* from, to; bytes: for each transaction a revision, and cargo */
	BLX__REGION_STAGE = 12,   /* from, to, origin, run, piece, is_diff, is_last; bytes: cargo */
	BLX__REGION_RELEASE = 13, /* the hosts of the old source are halted: services may start */
	BLX__REGION_VERBS = 14
};

/* In the place of a revision, between cuts: the follower has these changes already. An item that a
 * cut has given too low a revision is replaced, and nothing else changes. */
#define BLX__REGION_AMENDMENT 0

/* Each verb uses only some of the fields. */
struct blx__region_command {
	uint8_t verb;
	bool is_forced;
	bool is_diff;
	bool is_last;
	uint64_t generation;
	struct blx__region_claim claim;
	struct blx__region_position from;
	struct blx__region_position to;
	struct blx__region_points points; /* of that, if it is a cut */
	struct blx__region_origin origin;
	uint64_t run;
	uint64_t piece;
	struct blx__span bytes; /* borrowed */
};

void blx__region_command_put(struct blx__buf *buf, const struct blx__region_command *command);

/* BLX_EPROTO. BLX_EVERSION: an unknown verb. */
int blx__region_command_get(const void *data, size_t len, struct blx__region_command *ret_command);

/* ---- in a machine; applying thread only, and borrowed until the next entry ---- */

struct blx__machine;

const struct blx__region *blx__machine_region(const struct blx__machine *machine);

static inline bool blx__machine_is_primary(const struct blx__machine *machine)
{
	return blx__machine_region(machine)->role == BLX__REGION_PRIMARY;
}

bool blx__machine_has_pairs(const struct blx__machine *machine);

/* Returns whether a primary has yet to tell the old one of its epoch. It cannot tell a cluster with
 * which it is no longer paired. */
bool blx__machine_is_fencing(const struct blx__machine *machine);

/* Returns whether services wait for the old source, which may end that by its report. */
bool blx__machine_awaits_halt(const struct blx__machine *machine);

/* Returns the image as far as it is staged. Its local keys mean nothing. NULL: there is none. */
const struct blx__tree *blx__machine_staged(const struct blx__machine *machine);

#endif
