/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logs the history of nodes, services and migrations on each member. Each change that matters
 * to an operator (scheduler/told.h) gets a line when it is applied. Changes applied before this
 * member caught up are history and are not logged. The member that receives a client's
 * request also logs who made it. The number of lines per minute is limited; the log says how
 * many lines were left out. Loop thread only.
 */
#ifndef BLX_HOST_CHRONICLE_H
#define BLX_HOST_CHRONICLE_H

#include "store/kv/tree.h"
#include "store/request/request.h"

#include <stdint.h>

struct blx__group;

/* Maximum number of changes that wait to be logged, and of lines per minute. */
#define BLX__CHRONICLE_MAX    64
#define BLX__CHRONICLE_LOG_MS 60000

struct blx__chronicle {
	struct blx__group *group; /* borrowed */
	struct {
		/* owned references; NULL: no such item before, or after */
		struct blx__item *old_item;
		struct blx__item *new_item;
	} list[BLX__CHRONICLE_MAX];
	unsigned count;
	struct blx__chronicle_limit {
		uint64_t since_ns; /* start of the current minute */
		unsigned told;     /* lines logged in this minute */
		uint64_t left_out; /* lines left out since the last one logged */
	} changes, asked, refused; /* a limit of its own, so refusals hide no changes */
};

void blx__chronicle_init(struct blx__chronicle *chronicle, struct blx__group *group);
/* Starts to observe the machine. Call before any entry is applied. */
void blx__chronicle_begin(struct blx__chronicle *chronicle);
/* Call after entries were applied. */
void blx__chronicle_poll(struct blx__chronicle *chronicle);
/* Logs a client's request that this member accepted, and its result, with fields for the audit.
 * Covers membership changes, writes to cluster records, saved snapshots, and all requests that were
 * refused because of missing rights. */
void blx__chronicle_asked(struct blx__chronicle *chronicle, const struct blx__request *request,
	const struct blx__response *response);
/* Call after the machine was destroyed. */
void blx__chronicle_finish(struct blx__chronicle *chronicle);

#endif
