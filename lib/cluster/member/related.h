/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Detects related clusters: those with the same history and another id, such as a former cluster
 * and its successor after a recovery. A member only reports them, and changes nothing.
 *
 * A member dials the former members that its recoveries have recorded (group/ancestry.h), its own
 * members at whose address another process answers, and the members that a related one has named.
 * Both ends of a connection report (net/meet.h), so it is enough that one side can dial.
 *
 * A side is active if it has a leader, or runs an exclusive service. Two active sides are a split
 * brain. A former cluster without the ancestry secret cannot report. It counts as active if a
 * majority of its voters answers with their recorded keys. Loop thread only.
 */
#ifndef BLX_MEMBER_RELATED_H
#define BLX_MEMBER_RELATED_H

#include "cluster/group/ancestry.h"
#include "cluster/net/meet.h"
#include "core/base/list.h"
#include "core/base/metric.h"
#include "core/rpc/conn.h"

struct blx__node;

/* A member of a related cluster that has answered recently. */
struct blx__related_member {
	struct blx__list link;
	struct blx__meet_report report;
	bool has_reported; /* false: the report has only what the list of former members says */
	unsigned voters; /* without a report: of its cluster, if it has shown a voter's key; or 0 */
	uint64_t heard_ns;
	uint32_t logged; /* a digest of what the log has said of it last */
};

struct blx__related {
	struct blx__node *node;   /* borrowed */
	struct blx__list members; /* struct blx__related_member, owned */
	unsigned members_count;
	struct blx__list targets; /* related_dial.c, owned */
	unsigned targets_count;
	struct blx__former *former; /* owned; NULL: the store lists none */
	uint64_t former_revision;
	uint64_t poll_ns;  /* the time of the next poll */
	uint64_t write_ns; /* the earliest time to write a missing secret */
	bool is_stopped;
};

void blx__related_init(struct blx__related *related, struct blx__node *node);
void blx__related_tick(struct blx__related *related);
void blx__related_finish(struct blx__related *related);

/* Makes the report of this member. */
void blx__related_own_report(struct blx__related *related, struct blx__meet_report *ret_report);

/* Takes the report of a member that has proved the secret. */
void blx__related_hear(struct blx__related *related, const struct blx__meet_report *report);

/* Notes that a process has answered like this former member, but cannot report. */
void blx__related_hear_former(
	struct blx__related *related, const struct blx__former_member *former, bool has_shown_key);

/* ---- related_dial.c ---- */

/* Dials the addresses that are due. */
void blx__related_dial(struct blx__related *related);

/* Handles a frame of BLX__KIND_MEET from a joiner. */
void blx__related_answer(struct blx__related *related, struct blx__conn *conn,
	struct blx__meet *meet, const struct blx__frame *frame);

/* Closes the connections, and returns whether none is left. Is idempotent. */
bool blx__related_stop(struct blx__related *related);

/* ---- related_alarm.c ---- */

/* Logs what has changed. */
void blx__related_log(struct blx__related *related);
void blx__related_metrics(struct blx__related *related, struct blx__metrics *out);

#endif
