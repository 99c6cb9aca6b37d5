/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Autopilot: decides which member the leader promotes, demotes or removes next, and why it leaves
 * each other one alone. docs/design/membership.md explains the rules. Pure.
 */
#ifndef BLX_PLAN_PILOT_H
#define BLX_PLAN_PILOT_H

#include <stdbool.h>
#include <stdint.h>

/* What happens to a member, or why nothing does. */
enum blx__pilot_verdict {
	BLX__PILOT_FINE, /* a stable voter */
	BLX__PILOT_PROMOTE,
	BLX__PILOT_DEMOTE,
	BLX__PILOT_REMOVE,
	BLX__PILOT_EXEMPT,
	BLX__PILOT_JOINING,
	BLX__PILOT_SILENT,   /* not heard, and not for long enough */
	BLX__PILOT_BEHIND,   /* heard, and lacks entries */
	BLX__PILOT_UNSTABLE, /* has not kept up for long enough */
	BLX__PILOT_FAR,
	BLX__PILOT_ENOUGH,    /* the cluster has its voters */
	BLX__PILOT_QUEUED,    /* another member comes first */
	BLX__PILOT_FLOOR,     /* too few voters would be left */
	BLX__PILOT_NO_GAIN,   /* the majority would be as large without it */
	BLX__PILOT_GROUPS,    /* a group of shards needs it */
	BLX__PILOT_SERVICES,  /* services may still run on it */
	BLX__PILOT_OUTAGE,    /* half of the members are silent */
	BLX__PILOT_UNSETTLED, /* other voters are neither stable nor dead */
	BLX__PILOT_VERSIONS,  /* members differ in their versions */
	BLX__PILOT_CHANGING,  /* another change is under way */
	BLX__PILOT_VERDICTS
};

/* Both times count only while this leader has had a majority. */
struct blx__pilot_member {
	uint64_t id;
	uint64_t zone;      /* equal for members of one zone */
	uint64_t trip_ns;   /* 0: it is near */
	uint64_t silent_ns; /* since it was last heard; 0: it is heard */
	uint64_t steady_ns; /* since it began to keep up; 0: it does not */
	uint32_t format;    /* the newest that it supports; 0: unknown */
	bool is_voter;
	bool is_exempt;
	bool is_joining;
	bool is_far; /* too far to vote */
	bool is_needed_by_group;
	bool has_services;
};

struct blx__pilot_settings {
	unsigned voters;
	unsigned voters_min;
	uint64_t stable_ns;
	uint64_t demote_ns; /* 0: never */
	uint64_t remove_ns; /* 0: never */
};

/* Returns the silence after which a member is removed; 0: never. A removal is final. So "10ms",
 * typed for "10m", must not remove a member that restarts. */
static inline uint64_t blx__pilot_remove_ns(const struct blx__pilot_settings *settings)
{
	return settings->remove_ns == 0 || settings->remove_ns > settings->stable_ns
		       ? settings->remove_ns
		       : settings->stable_ns;
}

struct blx__pilot_facts {
	struct blx__pilot_settings settings;
	const struct blx__pilot_member *members; /* borrowed; the leader is among them */
	unsigned count;
	bool is_changing;
};

/* Writes a verdict for each member. Returns the index of the one member that is to be changed, or
 * -1. */
int blx__plan_pilot(const struct blx__pilot_facts *facts, enum blx__pilot_verdict *ret_verdicts);

/* Returns the word for programs, and the text for people. */
const char *blx__pilot_verdict_name(enum blx__pilot_verdict verdict);
const char *blx__pilot_verdict_text(enum blx__pilot_verdict verdict);

#endif
