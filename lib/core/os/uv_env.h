/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The env for production: a libuv loop, its clock, one worker thread for each queue, the
 * files of the host, and TCP and unix streams. It blocks SIGPIPE for no other code and
 * installs no signal handler. It leaves no thread behind, except for a lookup of a name, which
 * ends when the resolver answers. The loop runs on one thread, which may be
 * any: the first to call run or process.
 */
#ifndef BLX_SYS_UV_ENV_H
#define BLX_SYS_UV_ENV_H

#include "core/base/error.h"
#include "core/os/env.h"

#include <stdbool.h>
#include <stdint.h>

int blx__uv_env_create(struct blx__env **ret_env, blx_error *error);

/* Which threads an env may start. Without workers, the loop runs the works. */
enum blx__uv_threads {
	BLX__UV_THREADS_ALL = 0,
	BLX__UV_THREADS_LOOKUP, /* only those that look up names */
	BLX__UV_THREADS_NONE    /* a connection to a name fails */
};

/* Call before the first work. */
void blx__uv_env_limit_threads(struct blx__env *env, enum blx__uv_threads threads);

/* Call before the first work. The thread of BLX__QUEUE_WORK then gets a lower priority. */
void blx__uv_env_lower_priority(struct blx__env *env);

/* Call while no file of the env is open: see os/data_dir.h. */
void blx__uv_env_open_data_dir(struct blx__env *env, const char *path);

/* ANY THREAD, any env. Returns whether blx__uv_env_limit_threads() took its workers. */
bool blx__uv_env_is_threadless(const struct blx__env *env);

/* Call when nothing of the env is in use: all streams, listeners and works have ended. Joins
 * the worker threads. */
void blx__uv_env_destroy(struct blx__env *env);

/* Runs until blx__uv_env_stop(). In a fiber it never waits, but yields after each turn. */
void blx__uv_env_run(struct blx__env *env);

/* ANY THREAD. Returns whether this thread is running the loop, which means that it is in a
 * callback. */
bool blx__uv_env_inside(struct blx__env *env);

/* ANY THREAD. Ends the current run after the present iteration. If the loop is not running,
 * the next run ends at once. */
void blx__uv_env_stop(struct blx__env *env);

/* For a host program with a loop of its own: readable when there is something to do. */
int blx__uv_env_fd(struct blx__env *env);
int blx__uv_env_timeout_ms(struct blx__env *env); /* -1: none */
void blx__uv_env_process(struct blx__env *env);   /* does all that is ready, without waiting */

/* Returns the longest time between waking up and waiting again, in ns, since the last reset.
 * ANY THREAD. */
uint64_t blx__uv_env_busy_max_ns(struct blx__env *env, bool reset);

/* ANY THREAD. Sets whether files outlast a lack of descriptors: see os/spare_fds.h. */
void blx__uv_env_spare_fds(struct blx__env *env, bool is_active);

#endif
