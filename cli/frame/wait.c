/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for a member: for its socket, and until it can read and write. */
#include "ctx.h"
#include "out.h"
#include "wait.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

/* The time between two attempts. */
#define STEP_MS 50

/* On a busy host, an attempt with less time may time out although nobody listens. */
#define ATTEMPT_MS 1000

static void pause_a_step(void)
{
	const struct timespec step = {0, STEP_MS * 1000000L};

	(void)nanosleep(&step, NULL);
}

int wait_connected(
	const struct ctx *ctx, const char *address, blx_client **ret_client, blx_error *error)
{
	blx_error before = BLX_ERROR_INIT;

	for (;;) {
		blx_client_opts opts = ctx_client_opts(ctx);
		int rv = blx_client_open(address, &opts, ret_client, error);

		if (rv == BLX_ETIMEOUT && before.code != 0 &&
			opts.connect_timeout_ms < ATTEMPT_MS) {
			*error = before; /* it has the cause */
			return before.code;
		}
		if (!blx_err_is_temporary(rv) || ctx_left_ms(ctx) <= STEP_MS) {
			return rv;
		}
		before = *error;
		pause_a_step();
	}
}

int wait_ready(const struct ctx *ctx, blx_client *client, blx_error *error)
{
	return blx_ready_wait(client, ctx_left_ms(ctx), error);
}

static int cluster_wait(struct ctx *ctx)
{
	if (ctx->json) {
		return out_json(ctx, json_pack("{s:b}", "ready", 1));
	}
	printf("ready\n");
	return EXIT_OK;
}

const struct verb verb_cluster_wait = {"cluster", "wait", "", 0, 0,
	VERB_CONNECTED | VERB_LONG | VERB_READY,
	.summary = "wait until the member can read and write",
	.notes = "Waits, for at most --timeout, for the member's socket and for a leader that a\n"
		 "majority confirms.\n",
	.run = cluster_wait};
