/* SPDX-License-Identifier: Apache-2.0 */
/*
 * --wait. A call of the library waits, and alone decides on success. Meanwhile the verb's thread
 * polls for what the call waits for, and prints that when it changes. Without --timeout it also
 * ends the call if that cannot come, or if the cluster does not answer.
 */
#ifndef BLX_CLI_WAIT_H
#define BLX_CLI_WAIT_H

#include "../../lib/ops/base/patience.h"
#include "ctx.h"

#define WAIT_MS (30 * 60 * 1000U) /* the usual limit without --timeout */

struct wait;

/* Returns how long the present state may last. May set the cause, which is a line for people. The
 * context is one for callbacks, with the time that this poll has left. */
typedef enum patience wait_judge(
	const struct ctx *ctx, const struct wait *wait, char cause[BLX_ERROR_MESSAGE_SIZE]);

struct wait {
	/* Runs on another thread. */
	int (*call)(
		blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error);
	const char *name;
	void *data;
	uint32_t limit_ms; /* without --timeout */
	wait_judge *judge; /* NULL: no state ends the wait */
	/* The call writes nothing, so the timeout of a second, short call tells the cause. */
	bool only_waits;
	bool ends_by_itself; /* the call has its own rules for giving up */
};

/* Connects, and returns the result of the call. A wait that is given up is a BLX_ETIMEOUT, because
 * the cluster goes on. A signal for the stopper cancels the call. */
int wait_run(struct ctx *ctx, const struct wait *wait, blx_error *error);

/* wait_run() with --wait. Otherwise it makes the call itself, within the timeout. Quits after an
 * error. */
void wait_if_wanted(struct ctx *ctx, const struct wait *wait);

/* The library's wait for a stop does not wait for a silent host. This quits if the record of the
 * service or copy names one in "left". record may be NULL. */
void wait_must_be_confirmed(const struct ctx *ctx, const char *name, const json_t *record);

/* ---- wait_judges.c ---- */

/* For the start or the stop of a service or a VM, and for a rollout. */
wait_judge wait_judge_start;
wait_judge wait_judge_stop;
wait_judge wait_judge_rollout;

/* Sets the cause if the service, VM, job or deployment of that name is not as it is wanted. */
void wait_find_cause(const struct ctx *ctx, const char *name, char cause[BLX_ERROR_MESSAGE_SIZE]);

#endif
