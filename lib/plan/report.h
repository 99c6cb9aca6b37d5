/* SPDX-License-Identifier: Apache-2.0 */
/* What the leader of a group tells all members about it. It is not replicated. Pure. */
#ifndef BLX_PLAN_REPORT_H
#define BLX_PLAN_REPORT_H

#include "machine/shard_map.h"

struct blx__group_report {
	uint64_t leader; /* 0: none is known, and the other fields are the last known ones */
	uint64_t term;
	uint64_t commit;
	uint64_t revision;
	uint64_t keys;
	uint64_t bytes;
	uint64_t load;     /* commands a second */
	uint64_t done;     /* as in struct blx__holdings */
	uint64_t prepared; /* parts of transactions over groups */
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

static inline bool blx__group_report_has(const struct blx__group_report *report, uint64_t id)
{
	return blx__replicas_have(&report->voters, id) || blx__replicas_have(&report->others, id);
}

#endif
