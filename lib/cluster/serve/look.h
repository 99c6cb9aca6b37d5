/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A look: checks the changes in the history for a watch, and answers the request if some match.
 * Between two looks only the position of the watch is kept. Loop thread only.
 */
#ifndef BLX_SERVE_LOOK_H
#define BLX_SERVE_LOOK_H

#include "store/kv/pattern.h"
#include "store/request/request.h"
#include "store/watch/stream_wire.h"

#include <stdbool.h>
#include <stdint.h>

struct blx__watches;

struct blx__look {
	struct blx__watches *watches; /* borrowed */
	struct blx__pattern pattern;
	uint8_t flags; /* enum blx__watch_flags */
	uint32_t wait_ms;
	uint64_t denial;         /* number of the next refused request to report */
	struct blx__watch_at at; /* everything before this position has been checked */

	uint64_t from; /* the revision that the request began with */

	/* As in struct blx__watch_spec. */
	uint8_t start;
	uint64_t move;
	uint64_t least;
	uint64_t rules;

	struct blx__watch_tail tail; /* of the answer */
};

/* Decodes a BLX__OP_WATCH request. Returns false if the request was malformed and has failed. */
bool blx__look_get(
	struct blx__watches *watches, struct blx__request *request, struct blx__look *ret_look);

/* Returns whether the request asks where a watch starts in this group, and the replica may lack a
 * move that must be before that start (watch/arrivals.h). It must be confirmed first. */
bool blx__look_may_start_early(const struct blx__look *look);

/* Checks the changes from look->at on, and advances look->at. Returns whether the request has
 * ended. An answer ends the request, unless the client takes more answers. Adds to *work like
 * blx__watch_fill(). */
bool blx__look_on(struct blx__request *request, struct blx__look *look, uint64_t *work);

/* Answers that nothing has matched before look->at. */
void blx__look_end(struct blx__request *request, struct blx__look *look);

#endif
