/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The loop of every blocking call that waits for a state of the cluster. It repeats a check until
 * the check succeeds or fails, the deadline passes, or the call is canceled.
 *
 * A check that waits for a record names it, and a watch of that record then triggers the next
 * check. The watch is only a hint: the check reads the state itself, and also runs on a timer. So
 * the wait works without the right to watch.
 *
 * The first check fails as any read does. Once the wait has begun, it outlasts an outage: a check
 * with a temporary error is repeated until the deadline.
 */
#ifndef BLX_KIT_AWAIT_H
#define BLX_KIT_AWAIT_H

#include "store/kv/path.h"

#include <blixard/client.h>
#include <blixard/error.h>
#include <stdint.h>

/* The result of a check whose state is not reached yet. */
#define BLX__AWAIT_PENDING 1

/* The longest pause between two checks of a single record that cannot be watched. */
#define BLX__AWAIT_POLL_MS 200

struct blx__await {
	blx_client *client; /* borrowed */
	uint64_t until_ns;
	uint32_t poll_ms; /* the longest pause between two checks while there is no watch */
	/* Returns 0, an error code, or BLX__AWAIT_PENDING. With BLX__AWAIT_PENDING it sets error to
	 * what the call returns if the deadline comes first. error is never NULL. */
	int (*check)(struct blx__await *await, blx_error *error);
	void *data; /* for check */

	/* Set by blx__await_record(). */
	char path[BLX__PATH_TEXT_SIZE];
	uint64_t revision;
};

/* Returns 0, the error of the last check, or BLX_ECANCELED. */
int blx__await(struct blx__await *await, blx_error *error);

/* For a check: names a record that has to change before the wait can end, with the revision that
 * the check has read; 0: the record is absent. */
void blx__await_record(struct blx__await *await, int kind, const char *name, uint64_t revision);

#endif
