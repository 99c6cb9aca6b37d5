/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The functions that blx_async() runs, each on a thread of its own. Their callbacks run on the
 * client's loop thread, like all others.
 *
 * A function uses its client, so closing the client first waits until all of them have
 * returned. Their waits end at once from then on.
 */
#ifndef BLX_CLIENT_TASK_H
#define BLX_CLIENT_TASK_H

#include "core/base/error.h"
#include "core/base/list.h"
#include "core/os/env.h"

#include <blixard/client.h>
#include <pthread.h>
#include <stdbool.h>
#include <time.h>

struct blx__tasks {
	pthread_mutex_t lock;
	pthread_cond_t returned; /* signaled when a function has returned; monotonic clock */
	struct blx__list running;
	unsigned count;         /* of running functions */
	struct blx__list ended; /* functions that have returned; their callbacks come next */
	struct blx__post post;  /* for these callbacks */
	bool closed;
	bool has_no_loop; /* the loop will not run any more: callbacks run on the threads */
};

void blx__tasks_init(struct blx__tasks *tasks);
void blx__tasks_finish(struct blx__tasks *tasks);

/* What blx_async() does, with checked arguments. */
struct blx__task_opts {
	blx_async_fn fn;
	blx_async_cb cb;
	void *data;
	blx_op **ret_op; /* as in struct blx__ask */
};
int blx__task_start(blx_client *client, const struct blx__task_opts *opts, blx_error *error);

/* ANY THREAD. Refuses new functions, and ends all waits of those that run. */
void blx__tasks_close(struct blx__tasks *tasks);

/* Waits until all functions have returned. The loop then calls their callbacks, if it has not
 * done so. until is monotonic time; NULL: no deadline. Returns whether all have returned. */
bool blx__tasks_wait(struct blx__tasks *tasks, const struct timespec *until);

/* Replaces the loop, which has ended. Calls the callbacks of the functions that have returned.
 * Functions that return later call theirs themselves. */
void blx__tasks_leave(struct blx__tasks *tasks);

/* Returns whether the function is in a wait that a cancel ends. Call before its end. For tests. */
bool blx__task_waits(blx_op *op);

/* Returns whether this thread runs a function of this client, which waits for it when it is
 * closed. */
bool blx__tasks_inside(const blx_client *client);

#endif
