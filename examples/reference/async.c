/* SPDX-License-Identifier: Apache-2.0 */
/* Examples of asynchronous calls, watches and remote calls. */
#include "reference.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Writes without waiting. The callback runs on the loop thread, and must not block. */
static void on_written(int code, const blx_error *error, uint64_t revision, void *done)
{
	puts(code == 0 ? "written" : error->message);
	sem_post(done);
}

int put_later(blx_client *client, sem_t *done, blx_error *error)
{
	return blx_put_async(client, "/state", "up", 2, NULL, on_written, done, NULL, error);
}

/* Runs a blocking call on a thread of the library. blx_op_cancel(*ret_op) would end it. */
static int wait_ready(blx_client *client, void *done, blx_error *error)
{
	return blx_ready_wait(client, 60000, error);
}

static void on_ready(int code, const blx_error *error, void *done)
{
	puts(code == 0 ? "ready" : error->message);
	sem_post(done);
}

int tell_when_ready(blx_client *client, sem_t *done, blx_op **ret_op, blx_error *error)
{
	return blx_async(client, wait_ready, on_ready, done, ret_op, error);
}

/* Prints the first change after a revision, such as that of a list that was just read. */
int print_change(blx_client *client, uint64_t revision, blx_error *error)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;
	int rv;

	opts.from_revision = revision + 1;
	rv = blx_watch_open(client, "/app/**", &opts, &watch, error);
	if (rv == 0) {
		rv = blx_watch_next(watch, BLX_FOREVER, &event, error);
	}
	if (rv == 0) {
		puts(event.kind == BLX_EVENT_COMPACTED ? "too old: read again" : event.path);
	}
	blx_watch_free(watch);
	return rv;
}

/* Prints the present values. A daemon would continue with the changes that follow. */
int print_present(blx_client *client, blx_error *error)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;
	int rv;

	opts.flags = BLX_WATCH_INITIAL;
	rv = blx_watch_open(client, "/parcels/*", &opts, &watch, error);
	while (rv == 0 && (rv = blx_watch_next(watch, BLX_FOREVER, &event, error)) == 0 &&
		event.kind != BLX_EVENT_SYNCED) {
		puts(event.path);
	}
	blx_watch_free(watch);
	return rv;
}

/* Serves a function at this member. */
static void on_greet(blx_incoming *request, void *data)
{
	size_t len = 0;

	(void)blx_incoming_args(request, &len);
	if (len == 0) {
		blx_incoming_refuse(request, BLX_EINVAL, "greet: a name is required");
	} else {
		blx_incoming_answer(request, "hello", 5);
	}
}

int serve_greet(blx_node *node, blx_error *error)
{
	return blx_node_serve(node, "greet", on_greet, NULL, error);
}

/* Calls a function at n1. With an id, the second attempt cannot run it again. */
int call_greet(blx_client *client, blx_error *error)
{
	blx_call_opts opts = BLX_CALL_OPTS_INIT;
	char id[BLX_ID_SIZE];
	void *answer = NULL;
	size_t len = 0;
	int attempts = 0;
	int rv;

	blx_id_make(id);
	opts.id = id;
	do {
		rv = blx_call(client, "n1", "greet", "Ada", 3, &opts, &answer, &len, error);
	} while (rv != 0 && error->outcome == BLX_OUTCOME_UNKNOWN && ++attempts < 2);
	if (rv == 0) {
		puts(answer);
	}
	blx_free(answer);
	return rv;
}
