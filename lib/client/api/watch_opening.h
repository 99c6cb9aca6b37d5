/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One attempt to open a watch, as a sequence of requests. watch_start.c searches the position, and
 * watch_initial.c then loads the present values. The watch takes both when the attempt has ended
 * (watch_open.c), so the attempt needs nothing of it meanwhile.
 */
#ifndef BLX_API_WATCH_OPENING_H
#define BLX_API_WATCH_OPENING_H

#include "client/api/watch_impl.h"
#include "client/handle/sequence.h"

struct blx__watch_search;
struct blx__watch_load;

struct blx__watch_opening {
	struct blx__sequence sequence;
	struct blx__watch_spec spec; /* its text is in texts */
	const char *pattern;         /* in texts; as the program wrote it */
	uint32_t timeout_ms;         /* for each step; not 0 */
	bool is_sharded;             /* the pattern is known to reach other groups */
	blx__sequence_fn on_found;   /* continues when there is a position */
	blx_watch *watch;            /* a reference; NULL: a thread waits for the result */

	struct blx__watch_search *search; /* owned */
	struct blx__watch_load *load;     /* owned */

	struct blx__position position;
	struct blx__initial *initial; /* owned; NULL: no values were loaded */
	char texts[];
};

static inline struct blx__watch_opening *blx__watch_opening_of(struct blx__sequence *sequence)
{
	return blx__container_of(sequence, struct blx__watch_opening, sequence);
}

/* The first step. Free search with blx__free(). */
void blx__watch_search_begin(struct blx__sequence *sequence);

/* Loads the values, advances the position to them, and ends the sequence. */
void blx__watch_load_begin(struct blx__sequence *sequence);

/* Loop thread. NULL is allowed. */
void blx__watch_load_destroy(struct blx__watch_load *load);

#endif
