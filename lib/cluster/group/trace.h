/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logs the steps of a write under its id: receive, append, replicate, commit and apply. A write
 * that asks for it (BLX__COMMAND_TRACED) is logged at the level info, any other at the level debug.
 *
 * The leader logs the first four steps, so their times are by one clock. Each member logs the last
 * one. The functions that all writes pass are inline tests. Loop thread only.
 */
#ifndef BLX_GROUP_TRACE_H
#define BLX_GROUP_TRACE_H

#include "core/base/log.h"
#include "store/machine/machine.h"
#include "store/request/request.h"

/* The leader follows this many writes from their append on. A further one replaces the oldest. */
#define BLX__TRACES_MAX 16

struct blx__group;

struct blx__trace {
	char id[BLX_REQUEST_SIZE];
	bool is_asked;
	uint64_t index; /* of its entry; 0: it is not followed */
	uint64_t term;
	uint64_t until_ns; /* a member that lags longer is not waited for */
};

struct blx__traces {
	bool is_due;    /* a queued write may have to be followed */
	unsigned count; /* followed writes */
	unsigned next;
	struct blx__trace list[BLX__TRACES_MAX];
};

static inline bool blx__trace_is_wanted(const struct blx__command *command)
{
	return blx__command_is_traced(command) || blx__log_wanted(BLX__LOG_DEBUG);
}

/* Call these two only if the command is wanted. BLX_EPERM: its subject may not ask for a trace. */
int blx__trace_receive(struct blx__group *group, const struct blx__request *request,
	const struct blx__command *command, blx_error *error);
void blx__trace_apply(struct blx__group *group, const struct blx__reply *reply);

/* Call if is_due, just before the first count queued requests become the next entry. */
void blx__trace_append(struct blx__group *group, const struct blx__list *queued, unsigned count);

enum blx__trace_news {
	BLX__TRACE_SENT,
	BLX__TRACE_STORED,
	BLX__TRACE_COMMITTED,
	BLX__TRACE_REFUSED /* by raft; the writes are queued again */
};

/* Call if count is not 0: this has happened to the entries from first to last, at that member. */
void blx__trace_entries(struct blx__group *group, enum blx__trace_news news, uint64_t member,
	uint64_t first, uint64_t last);

#endif
