/* SPDX-License-Identifier: Apache-2.0 */
/* What "after" means for a plan. A new service or VM without "wanted" is stopped, so an entry that
 * comes after it would wait for ever. The plan starts such a service or VM. */
#ifndef BLX_APPLY_AFTER_H
#define BLX_APPLY_AFTER_H

#include "ops/apply/stored.h"

struct after {
	const struct desired *desired; /* borrowed, like the next */
	const struct stored *stored;
	/* Owned. For each section, {NAME: {"value": its definition with "wanted"}}, or NULL. */
	json_t *started[SECTIONS];
};

/* Fills after->started. False: out of memory. */
bool blx__after_find(struct after *after);
void blx__after_finish(struct after *after);

/* Returns the definition that the plan gives an entry of the files. NULL: there is no such entry.
 */
const char *blx__after_definition(const struct after *after, size_t section, const char *name);

/* Returns the names that an entry waits for, if it is to run after the plan; otherwise NULL. Free
 * them with json_decref(). */
json_t *blx__after_awaited(const struct after *after, size_t section, const char *name);

/* Returns whether a service, deployment or VM is to run after the plan. *ret_is_given: its entry
 * says so, or says the opposite. */
bool blx__after_runs(
	const struct after *after, size_t section, const char *name, bool *ret_is_given);

/* Returns whether a service, deployment or VM of that name is known to be stopped after the plan.
 */
bool blx__after_is_stopped(const struct after *after, const char *name);

#endif
