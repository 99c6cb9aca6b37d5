/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a plan means for the things that run: which stay stopped, which need a restart, and which a
 * wait concerns. These are the entries of the files, and other users of a changed file. All follows
 * from the records before the commit, so a dry run says the same as the real one.
 */
#ifndef BLX_APPLY_EFFECTS_H
#define BLX_APPLY_EFFECTS_H

#include "ops/apply/plan.h"

/* All lists are owned. Each item has "kind" and "name". */
struct effects {
	json_t *left_stopped;    /* they have no "wanted" */
	json_t *restart_pending; /* they run with an older definition */
	/*
	 * An item has these keys too, each only if it applies:
	 *
	 *	stops     true: the plan stops it; otherwise it is to run
	 *	outdated  true: it needs a restart, although its record may not say so yet;
	 *	          of a job: a file of it changes, and it gets no run
	 *	returned  true: a rollback has the job, which gets no run
	 *	obstacle  why a restart would fail
	 *	before    the fields of its record by which blx__effects_is_same_start() goes
	 *	restarted true: the run has requested its restart, and dropped "before"
	 *	version   of a deployment, before the plan
	 */
	json_t *awaited;
};

/* Fills zeroed effects. client is for the hosts of VMs and for secrets and files, and may be NULL.
 * Returns 0, BLX_ENOMEM, or the error of a read. */
int blx__effects_find(
	struct effects *effects, const struct plan *plan, blx_client *client, uint32_t timeout_ms);
void blx__effects_finish(struct effects *effects);

/* Returns whether a service or VM has neither started nor failed since the plan. */
bool blx__effects_is_same_start(const json_t *awaited, const blx_record *record);

#endif
