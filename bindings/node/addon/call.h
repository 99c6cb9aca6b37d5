/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A call that JavaScript awaits. It ends once, on any thread, and the environment's thread then
 * runs the listener with (id, error, result). A trigger also sends (id, null, event, true).
 */
#ifndef BLX_NODE_CALL_H
#define BLX_NODE_CALL_H

#include "owner.h"

#define VERDICT_NONE (-1)

/* A kind of result. */
struct result_type {
	napi_value (*convert)(struct js *js, const struct call *call);
	void (*free)(const struct library *blx, void *result); /* may be NULL */
};

struct call {
	atomic_uint references; /* its run, and each message to JavaScript */
	struct owner *owner;
	int64_t id;
	blx_op *op;  /* owned; of an asynchronous call */
	int stop_fd; /* owned; of a wait on a thread, else -1 */

	/* The owner's mutex guards these. */
	struct call *next;
	struct call **link;     /* what points to this one; NULL: the call has ended */
	const blx_event *event; /* of a trigger, whose thread waits for the verdict */
	int verdict;            /* BLX_TRIGGER_FAIL stays */

	/* The thread that ends the call sets these. */
	int code;
	blx_error error;
	const struct result_type *type; /* NULL: no result */
	void *result;                   /* owned, if its type has a function to free it */
	uint64_t number;
};

/* Begins a call with the argument "id", in zeroed memory of that size. NULL: an argument could not
 * be read, or memory lacks; js has failed then. So read all arguments first. */
struct call *call_begin(struct js *js, size_t size);
/* error may be NULL, or that of the call. */
void call_end(struct call *call, int code, const blx_error *error);

/* These three need the owner's mutex. call_find() returns NULL if no such call runs. */
struct call *call_find(const struct owner *owner, int64_t id);
void call_stop(struct call *call);
void call_answer(struct call *call, int verdict);

/* A blx_trigger_cb for a call: waits until JavaScript has answered. */
int call_offer(const blx_event *event, void *data);
/* Runs the listener for a message. */
void call_deliver(napi_env env, napi_value listener, void *context, void *data);

#endif
