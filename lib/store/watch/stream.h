/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes the batch of events that answers a watch. Only the watcher stores its position. Any
 * member can therefore answer the next request, and a member stores nothing about a watcher
 * between two batches. Pure.
 */
#ifndef BLX_WATCH_STREAM_H
#define BLX_WATCH_STREAM_H

#include "core/base/buf.h"
#include "core/base/error.h"
#include "store/kv/pattern.h"
#include "store/machine/access/rights.h"
#include "store/watch/denials.h"
#include "store/watch/history.h"
#include "store/watch/stream_wire.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A batch ends after the event that reaches this size. It always has room for one event, which
 * has a key and at most two values: about 2 MiB. */
#define BLX__WATCH_BATCH_BYTES (256 * 1024)

/* The limit for the changes checked for one batch, so that a watch that matches nothing in a
 * long history does not block the loop. The next batch continues from there. */
#define BLX__WATCH_BATCH_CHANGES 16384

/* What a watcher wants to see, and may see. All borrowed. */
struct blx__watch_look {
	const struct blx__pattern *pattern;
	uint8_t flags;                /* enum blx__watch_flags */
	const struct blx__pass *pass; /* NULL: everything */
	/* With BLX__WATCH_AUDIT: the refused requests, and the number of the next one. */
	const struct blx__denials *denials;
	uint64_t denial;

	uint64_t least; /* changes before this revision are left out */
	uint64_t until; /* the batch ends before this revision; 0: at the end of the history */
	/* Not 0 outside the system group, whose revisions the rules have. A change is as old as its
	 * stamp, or as this revision if that is later. */
	uint64_t rules;
};

/* Returns the rights that a watch with these flags needs at a path to report a change there. */
uint8_t blx__watch_rights(uint8_t flags);

/*
 * Appends the matching events from *at on, up to the limits of a batch, and moves *at past
 * everything that was checked. An event needs the right to watch its key, and with values the right
 * to read it, by rules that are as old as the change. Adds the cost to *work: about the number of
 * bytes compared and written. Fails with BLX_ECOMPACTED if the history no longer has *at, or
 * BLX_ENOMEM.
 */
int blx__watch_fill(const struct blx__history *history, const struct blx__watch_look *look,
	struct blx__watch_at *at, struct blx__buf *events, uint32_t *ret_count, uint64_t *work);

/* The fixed cost of checking one change, in the unit of *work. */
#define BLX__WATCH_LOOK_WORK 64

#endif
