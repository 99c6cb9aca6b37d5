/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How fast the members' disks are. Each member assesses its own disk, and reports the result to
 * all others (disk_reports.c). No input or output.
 *
 * A disk is slow only in comparison: its syncs take at least 100 ms, and four times as long as
 * those of a majority of the voters. So at most a minority of the voters is slow, and none is where
 * all disks are slow together. A disk hangs if a single sync does not end. It is then slow at once,
 * unless the others hang too.
 *
 * A member with a slow disk gives up leadership (member/step_down.h). None with a slow or hung disk
 * is chosen to lead. The safety of Raft does not depend on any of this.
 */
#ifndef BLX_GROUP_DISK_SPEED_H
#define BLX_GROUP_DISK_SPEED_H

#include "cluster/raft/members.h"
#include "core/base/codec.h"

#include <stdbool.h>
#include <stdint.h>

/* No disk with shorter syncs counts as slow. A leader commits on its followers' disks, so such
 * syncs of its own cost the writers nothing. */
#define BLX__SLOW_SYNC_MS 100

/* All zero: the disk is fast. Members before version 7 send no report, and so count as fast. */
struct blx__speed_report {
	uint32_t sync_ms; /* of the last sync, or of the pending one if that is longer */
	bool is_slow;
	bool is_hung;
	bool is_backlogged; /* it wants no further entries until it has stored those that wait */
};

/* u32 sync_ms, u8 flags. Later versions may add flags and bytes. */
#define BLX__SPEED_REPORT_SIZE 5

void blx__speed_report_encode(
	const struct blx__speed_report *report, uint8_t ret_bytes[BLX__SPEED_REPORT_SIZE]);

/* Returns false if the bytes are too few. */
bool blx__speed_report_decode(struct blx__reader *reader, struct blx__speed_report *ret_report);

/* Returns whether others that have the report `known` need the report `current`. */
bool blx__speed_report_differs(
	const struct blx__speed_report *known, const struct blx__speed_report *current);

/* Returns whether they need it now, if `known` was sent age_ns ago to a cluster of that size. */
bool blx__speed_report_is_due(const struct blx__speed_report *known,
	const struct blx__speed_report *current, uint64_t age_ns, unsigned members);

/* ---- the reports of the other members ---- */

/* Zeroed: all disks are fast. It has no report that is all zero, so it is usually empty. */
struct blx__speed_table {
	unsigned count;
	struct {
		uint64_t id;
		struct blx__speed_report report;
	} list[BLX__MEMBERS_MAX];
};

void blx__speed_table_set(
	struct blx__speed_table *table, uint64_t id, const struct blx__speed_report *report);
struct blx__speed_report blx__speed_table_get(const struct blx__speed_table *table, uint64_t id);

/* ---- the member's own disk ---- */

struct blx__speed_sample {
	uint64_t elapsed_ns;   /* since the last sample, without pauses of the process */
	uint64_t last_sync_ns; /* how long the last sync took */
	uint64_t waiting_ns;   /* how long the pending one has taken; 0: there is none */
	/* Entries were refused because of the disk, so a sync counts as hung after this time
	 * already. 0: none were. */
	uint64_t patience_ns;
	uint32_t majority_ms; /* a majority of the voters has syncs of at most this time */
};

/* Zeroed: the disk is fast. */
struct blx__speed {
	struct blx__speed_report report;
	/* Grows while the disk is much slower than a majority, and shrinks otherwise. */
	uint64_t slow_ns;
	uint64_t waiting_ns; /* of the pending sync, without pauses of the process */
	bool is_outpaced;    /* at the last sample; only another sync can change that */
};

/* Updates the report, except for is_backlogged. */
void blx__speed_assess(struct blx__speed *speed, const struct blx__speed_sample *sample);

#endif
