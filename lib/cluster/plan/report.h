/* SPDX-License-Identifier: Apache-2.0 */
/* What the leader of a group tells all members about it. It is not replicated. Pure. */
#ifndef BLX_PLAN_REPORT_H
#define BLX_PLAN_REPORT_H

#include "store/machine/shard/shard_map.h"

struct blx__group_report {
	uint64_t leader; /* 0: none is known, and the other fields are the last known ones */
	uint64_t term;
	uint64_t commit;
	uint64_t revision;
	uint64_t keys;
	uint64_t bytes;
	uint64_t load;      /* commands a second */
	uint64_t done;      /* as in struct blx__holdings */
	uint64_t map_floor; /* likewise */
	uint64_t prepared;  /* parts of transactions over groups */
	uint64_t locks;
	bool is_purging; /* it has keys that it does not hold */
	bool is_asleep;
	bool is_settled; /* the configuration is committed */
	struct blx__replicas voters;
	struct blx__replicas others; /* that are catching up */
};

/* The leader is not in the bytes: it is their sender. */
void blx__group_report_put(struct blx__buf *buf, const struct blx__group_report *report);
struct blx__group_report blx__group_report_get(struct blx__reader *reader);

bool blx__group_report_equal(const struct blx__group_report *a, const struct blx__group_report *b);

/* A beat (shard/beat.h) has this, and then a report of each group that its sender leads. */
struct blx__beat_head {
	uint64_t version;                  /* of the sender's map */
	uint64_t time_ms;                  /* the latest time of any group */
	uint8_t open[BLX__GROUPS_MAX / 8]; /* a bit for each group of which it runs a replica */
};

void blx__beat_head_put(struct blx__buf *buf, const struct blx__beat_head *head);
bool blx__beat_head_get(struct blx__reader *reader, struct blx__beat_head *ret_head);

void blx__beat_report_put(
	struct blx__buf *buf, unsigned group, const struct blx__group_report *report);

/* Returns false at the end of the beat, and at a report that is malformed. */
bool blx__beat_report_get(
	struct blx__reader *reader, unsigned *ret_group, struct blx__group_report *ret_report);

static inline bool blx__group_report_has(const struct blx__group_report *report, uint64_t id)
{
	return blx__replicas_have(&report->voters, id) || blx__replicas_have(&report->others, id);
}

#endif
