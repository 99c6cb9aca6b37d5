/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides when leadership moves to a preferred zone, and whom the balance of groups may trust.
 * Pure.
 *
 * A member takes over after it has been healthy for two seconds. It must be healthy for
 * leader.stable_after instead if its zone is on probation:
 *
 * - A member there has led, or has been healthy, for less than ten times that long. So a zone that
 *   flaps gets leadership at most once.
 * - A member there has given leadership away and still runs: an operator or its disk had a reason.
 *
 * Only the leader of the system group knows who is healthy, but all members see who leads. So the
 * successor of a failed leader knows about the probation. Nothing of this is replicated, and safety
 * does not depend on it.
 */
#ifndef BLX_PLAN_PREFER_H
#define BLX_PLAN_PREFER_H
#include <stdbool.h>
#include <stdint.h>

#define BLX__PREFER_MEMBERS_MAX 255

enum blx__standing {
	BLX__STANDING_UNFIT = 0, /* down, behind or full, or this member does not know */
	BLX__STANDING_SETTLING,
	BLX__STANDING_PROBATION,
	BLX__STANDING_STEADY
};

/* Zeroed: it remembers nothing. */
struct blx__prefer {
	uint64_t leader; /* the last one known */
	uint64_t leader_ns;
	uint64_t previous; /* the one before it, until it is seen to be down */
	unsigned count;
	struct blx__prefer_member {
		uint64_t id;
		uint64_t zone;
		bool is_healthy;
		uint64_t healthy_ns; /* since when */
		uint64_t shaky_until_ns;
		enum blx__standing standing;
		uint64_t wait_ns; /* until it is steady */
	} members[BLX__PREFER_MEMBERS_MAX];
};

/* What the leader sees of a member. Other members only fill in the id. */
struct blx__prefer_seen {
	uint64_t id;
	uint64_t zone; /* equal for members of one zone */
	bool is_up;
	bool is_fit; /* it keeps up with the log, and its disk has space */
};

struct blx__prefer_facts {
	uint64_t now_ns;
	uint64_t stable_ns;                     /* leader.stable_after */
	uint64_t leader;                        /* of the system group; 0: none */
	bool is_leader;                         /* this member is it */
	const struct blx__prefer_seen *members; /* borrowed */
	unsigned count;
};

/* Updates the standing of each member. Call at each tick. */
void blx__prefer_observe(struct blx__prefer *prefer, const struct blx__prefer_facts *facts);

/* Notes an attempt to hand over to the member. If it fails, the next one waits for a probation. */
void blx__prefer_tried(
	struct blx__prefer *prefer, const struct blx__prefer_facts *facts, uint64_t id);

enum blx__standing blx__prefer_standing(const struct blx__prefer *prefer, uint64_t id);

/* A voter of a group. */
struct blx__candidate {
	uint64_t id;
	unsigned rank; /* of its zone; the best is 0 */
	enum blx__standing standing;
	uint64_t wait_ns;
};

struct blx__candidate blx__prefer_candidate(
	const struct blx__prefer *prefer, uint64_t id, unsigned rank);

enum blx__prefer_reason {
	BLX__PREFER_FIRST,   /* the leader has the best rank */
	BLX__PREFER_BEST,    /* no voter has a better one */
	BLX__PREFER_UNFIT,   /* those that have are not healthy */
	BLX__PREFER_WAITING, /* or have not been for long enough */
	BLX__PREFER_MOVE
};

struct blx__prefer_verdict {
	enum blx__prefer_reason reason;
	unsigned rank;            /* that is to lead now */
	struct blx__candidate by; /* the voter that the last three reasons are about */
};

struct blx__prefer_verdict blx__prefer_judge(
	const struct blx__candidate *voters, unsigned count, unsigned leader_rank);

#endif
