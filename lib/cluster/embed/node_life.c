/* SPDX-License-Identifier: Apache-2.0 */
/* Starts, runs and stops a member in this process. embed/node.h describes the phases. */
#include "cluster/embed/node.h"

#include "cluster/embed/local.h"
#include "core/base/error.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "core/os/thread.h"
#include "core/os/uv_env.h"

#include <string.h>
#include <time.h>

#define STOP_TIMEOUT_MS 5000

/* Extra time for the loop. The member observes the deadline itself, but a blocked loop does
 * not. */
#define STOP_GRACE_MS 500

/* Interval between checks whether the functions of blx_async() have returned. */
#define TASKS_STEP_MS 2

/* Interval between checks whether the workloads are handed over. */
#define HAND_OVER_STEP_MS 20

/* All members that did not stop in time. The list keeps them reachable for leak checkers. */
static pthread_mutex_t left_lock = PTHREAD_MUTEX_INITIALIZER;
static blx_node *left_nodes; /* under left_lock */

/* ---- memory -------------------------------------------------------------- */

void blx__api_node_init(blx_node *node)
{
	node->forks = blx__forks();
	blx_error_init(&node->left_why);
	blx_error_init(&node->stop_result);
	(void)pthread_mutex_init(&node->lock, NULL);
	blx__cond_init(&node->moved);
}

void blx__api_node_release(blx_node *node)
{
	if (node->node != NULL) {
		/* Run what was posted last, because it still uses the node. */
		blx__uv_env_process(node->env);
		blx__node_release_program(node->node);
	}
	blx__opener_destroy(node->opener);
	blx__client_local_destroy(node->client);
	blx__node_free(node->node);
	blx__tls_destroy(node->tls);
	blx__free(node->tls_dir);
	if (node->env != NULL) {
		blx__uv_env_destroy(node->env);
	}
	(void)pthread_cond_destroy(&node->moved);
	(void)pthread_mutex_destroy(&node->lock);
	blx__free(node);
}

static void leave(blx_node *node)
{
	(void)pthread_mutex_lock(&left_lock);
	node->left_next = left_nodes;
	left_nodes = node;
	(void)pthread_mutex_unlock(&left_lock);
}

bool blx__api_node_runs(const blx_node *node)
{
	return node->phase == BLX__PHASE_RUNNING;
}

bool blx__api_node_forked(const blx_node *node)
{
	return node->forks != blx__forks();
}

int blx__api_node_usable(const blx_node *node, const char *what, blx_error *error)
{
	if (node == NULL) {
		return blx__error_set(error, BLX_EINVAL, "%s: no member given", what);
	}
	if (blx__api_node_forked(node)) {
		return blx__error_set(error, BLX_EFORK,
			"%s: this member was made before a fork(): it runs in the parent", what);
	}
	return 0;
}

int blx__api_node_open_check(const blx_node *node, const char *what, blx_error *error)
{
	int rv = blx__api_node_usable(node, what, error);

	if (rv == 0 && !node->is_open) {
		return blx__error_set(error, BLX_EUNAVAILABLE,
			"%s: the member has not opened yet; with BLX_NODE_NO_WAIT, call this in "
			"on_change, once blx_node_client() returns the handle",
			what);
	}
	return rv;
}

/* ---- starting ------------------------------------------------------------ */

static void loop_is_mine(blx_node *node)
{
	atomic_store(&node->loop_thread, (uintptr_t)pthread_self());
}

bool blx__api_node_on_loop(void *data)
{
	blx_node *node = data;

	return atomic_load(&node->loop_thread) == (uintptr_t)pthread_self();
}

static void *loop_thread(void *data)
{
	blx_node *node = data;

	loop_is_mine(node);
	blx__uv_env_run(node->env);
	return NULL;
}

static int thread_start(blx_node *node, blx_error *error)
{
	int rv = blx__thread_start(&node->thread, "blixard-node", loop_thread, node);

	if (rv != 0) {
		return blx__error_set(error, BLX_ENOMEM, "start a thread: %s", strerror(rv));
	}
	node->has_thread = true;
	return 0;
}

int blx__api_node_begin(blx_node *node, blx_error *error)
{
	int rv = blx__root_drop_start(&node->root_drop, error);

	rv = rv != 0 ? rv : blx__node_begin(node->node, error);
	if (rv != 0) {
		blx__root_drop_stop(&node->root_drop);
	}
	blx__uv_env_spare_fds(node->env, rv == 0);
	node->has_begun = rv == 0;
	return rv;
}

/* Undoes what a start has begun, if no thread runs the loop. */
static void start_undo(blx_node *node)
{
	if (node->opener != NULL) {
		blx__opener_stop(node->opener);
		return;
	}
	blx__desk_close(blx__node_desk(node->node));
	blx__root_drop_stop(&node->root_drop);
	blx__uv_env_spare_fds(node->env, false);
}

/* Call with the lock held. The phase comes first, because the opener reads it on the loop. */
static int start(blx_node *node, blx_error *error)
{
	int rv = node->opener != NULL ? blx__opener_start(node->opener, error)
				      : blx__api_node_begin(node, error);

	node->phase = rv == 0 ? BLX__PHASE_RUNNING : BLX__PHASE_BROKEN;
	if (rv == 0 && node->host_loop) {
		loop_is_mine(node); /* until another thread calls blx_node_process() */
	} else if (rv == 0) {
		rv = thread_start(node, error);
		if (rv != 0) {
			start_undo(node);
			node->phase = BLX__PHASE_BROKEN;
		}
	}
	return rv;
}

int blx_node_start(blx_node *node, blx_error *error)
{
	BLX__ENTER(error);

	int rv = blx__api_node_usable(node, "start", error);

	if (rv != 0) {
		return rv;
	}
	if (blx__uv_env_inside(node->env)) {
		return blx__error_set(
			error, BLX_EINVAL, "start a member: not allowed in its own callbacks");
	}
	(void)pthread_mutex_lock(&node->lock);
	if (node->phase == BLX__PHASE_CREATED) {
		rv = start(node, error);
	} else if (node->phase == BLX__PHASE_BROKEN) {
		rv = blx__error_set(error, BLX_EINVAL,
			"start a member: it could not be started before; destroy it and create it "
			"again");
	} else {
		rv = blx__error_set(error, BLX_EINVAL, "start a member: it was %s already",
			node->phase == BLX__PHASE_RUNNING ? "started" : "stopped");
	}
	(void)pthread_mutex_unlock(&node->lock);
	return rv;
}

/* ---- running in the host's loop -------------------------------------------------- */

int blx_node_fd(blx_node *node)
{
	int rv = blx__api_node_usable(node, "fd", NULL);

	return rv != 0 ? rv : blx__uv_env_fd(node->env);
}

int blx_node_timeout_ms(blx_node *node)
{
	enum blx__phase phase;

	if (blx__api_node_usable(node, "timeout", NULL) != 0) {
		return -1;
	}
	(void)pthread_mutex_lock(&node->lock);
	phase = node->phase;
	(void)pthread_mutex_unlock(&node->lock);
	return phase >= BLX__PHASE_STOPPED ? -1 : blx__uv_env_timeout_ms(node->env);
}

/* Call with the lock held. Waits until this thread may run the loop. Returns false if the
 * deadline passed or the member has shut down. until NULL: no deadline. */
static bool loop_take(blx_node *node, const struct timespec *until)
{
	int rv = 0;

	while (node->looping && !node->shut && rv == 0) {
		rv = until != NULL ? pthread_cond_timedwait(&node->moved, &node->lock, until)
				   : pthread_cond_wait(&node->moved, &node->lock);
	}
	if (node->looping || node->shut) {
		return false;
	}
	node->looping = true;
	return true;
}

static void loop_give(blx_node *node)
{
	node->looping = false;
	(void)pthread_cond_broadcast(&node->moved);
}

/* Call with the lock held, after the member's shutdown. */
static void ended(blx_node *node)
{
	if (node->phase == BLX__PHASE_STOPPING) {
		blx__error_copy(&node->left_why, &node->stop_result);
		node->phase = node->stop_result.code == BLX_ETIMEOUT ? BLX__PHASE_LEFT
								     : BLX__PHASE_STOPPED;
		atomic_store(&node->loop_thread, 0);
	}
}

int blx_node_process(blx_node *node)
{
	int rv = blx__api_node_usable(node, "process", NULL);

	if (rv != 0) {
		return rv;
	}
	if (!node->host_loop || blx__uv_env_inside(node->env)) {
		return BLX_EINVAL;
	}
	(void)pthread_mutex_lock(&node->lock);
	if (node->phase < BLX__PHASE_STOPPED && loop_take(node, NULL)) {
		(void)pthread_mutex_unlock(&node->lock);
		loop_is_mine(node);
		blx__root_drop_poll(&node->root_drop);
		blx__uv_env_process(node->env);
		(void)pthread_mutex_lock(&node->lock);
		loop_give(node);
	}
	if (node->shut) {
		ended(node);
	}
	rv = node->phase >= BLX__PHASE_STOPPED ? BLX_NODE_ENDED : 0;
	(void)pthread_mutex_unlock(&node->lock);
	return rv;
}

/* ---- stopping -------------------------------------------------------------------- */

static void shut_tell(blx_node *node, bool have_returned)
{
	if (node->is_open) {
		blx__tasks_leave(&node->client->tasks);
	}
	if ((node->node == NULL || blx__node_left(node->node, &node->stop_result) == 0) &&
		!have_returned) {
		(void)blx__error_set(&node->stop_result, BLX_ETIMEOUT,
			"stop a member: it has stopped, but %s has not returned; its memory is "
			"kept "
			"until this process ends",
			node->is_open ? "a function of blx_async()" : "its first start");
	}
	if (node->stop_result.code == 0 && node->node != NULL) {
		(void)blx__node_hand_over_result(node->node, &node->stop_result);
	}
	if (node->stop_cb != NULL) {
		node->stop_cb(node->stop_result.code, &node->stop_result, node->stop_data);
	}
	blx__uv_env_stop(node->env);
	(void)pthread_mutex_lock(&node->lock);
	node->shut = true;
	(void)pthread_cond_broadcast(&node->moved);
	(void)pthread_mutex_unlock(&node->lock);
}

/* The loop also waits for the functions of blx_async(), or for the opener, so that blx_node_free()
 * need not. */
static void on_shut(void *data)
{
	blx_node *node = data;
	bool have_returned = node->is_open
				     ? blx__tasks_wait(&node->client->tasks, &(struct timespec){0})
				     : blx__opener_is_idle(node->opener);

	if (have_returned || blx__mono_ns(node->env) >= node->tasks_until_ns ||
		blx__timer_start_ms(node->env, &node->tasks_timer, TASKS_STEP_MS) != 0) {
		shut_tell(node, have_returned);
	}
}

static void on_tasks_timer(struct blx__timer *timer)
{
	on_shut(timer->data);
}

static void close_tasks(blx_node *node)
{
	if (node->is_open) {
		blx__tasks_close(&node->client->tasks);
	}
	blx__uv_env_spare_fds(node->env, false);
}

static void shut(void *data)
{
	blx_node *node = data;
	uint64_t tasks_ms = (uint64_t)node->stop_timeout_ms + STOP_GRACE_MS / 2;

	close_tasks(node);
	blx__opener_stop(node->opener);
	blx__root_drop_stop(&node->root_drop);
	node->tasks_until_ns = blx__mono_ns(node->env) + tasks_ms * BLX__NS_PER_MS;
	blx__timer_init(&node->tasks_timer, on_tasks_timer, node);
	if (node->node != NULL) {
		blx__node_shut(node->node, node->stop_timeout_ms, on_shut, node);
	} else {
		on_shut(node);
	}
}

static void on_stop_post(struct blx__post *post)
{
	blx_node *node = post->data;

	if (node->hands_over) {
		blx__node_hand_over(node->node, shut, node);
	} else {
		shut(node);
	}
}

/* Call with the lock held. Workloads that are handed over may need blx_async() to save. */
static void stop_begin(blx_node *node, uint32_t timeout_ms)
{
	node->hands_over = blx__api_node_runs(node) && node->has_begun &&
			   blx__node_stop_hands_over(node->node);
	if (!node->hands_over) {
		close_tasks(node);
	}
	node->phase = BLX__PHASE_STOPPING;
	node->stop_timeout_ms = timeout_ms != 0 ? timeout_ms : STOP_TIMEOUT_MS;
	blx__post_init(&node->stop_post, on_stop_post, node);
	blx__env_post(node->env, &node->stop_post);
}

int blx_node_hand_over(blx_node *node, blx_error *error)
{
	BLX__ENTER(error);

	int rv = blx__api_node_usable(node, "hand services over", error);

	if (rv != 0) {
		return rv;
	}
	(void)pthread_mutex_lock(&node->lock);
	if (node->phase == BLX__PHASE_RUNNING && node->has_begun &&
		blx__node_hands_over(node->node)) {
		rv = blx__error_set(
			error, BLX_EBUSY, "hand services over: not done yet; call again");
	}
	(void)pthread_mutex_unlock(&node->lock);
	return rv;
}

int blx_node_stop_begin(blx_node *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	int rv = blx__api_node_usable(node, "stop", error);

	if (rv != 0) {
		return rv;
	}
	(void)pthread_mutex_lock(&node->lock);
	if (node->phase >= BLX__PHASE_STOPPING) {
		rv = blx__error_set(error, BLX_EINVAL, "stop a member: it was stopped already");
	} else {
		stop_begin(node, timeout_ms);
	}
	(void)pthread_mutex_unlock(&node->lock);
	return rv;
}

int blx_node_stop_async(
	blx_node *node, uint32_t timeout_ms, blx_async_cb cb, void *data, blx_error *error)
{
	BLX__ENTER(error);

	int rv = blx__api_node_usable(node, "stop", error);

	if (rv != 0) {
		return rv;
	}
	if (cb == NULL) {
		return blx__error_set(error, BLX_EINVAL, "stop a member: cb must not be NULL");
	}
	(void)pthread_mutex_lock(&node->lock);
	if (node->phase >= BLX__PHASE_STOPPING) {
		rv = blx__error_set(error, BLX_EINVAL, "stop a member: it was stopped already");
	} else if (node->phase != BLX__PHASE_RUNNING) { /* no loop would call cb */
		rv = blx__error_set(error, BLX_EUNAVAILABLE,
			"stop a member: it was not started; call blx_node_free()");
	} else {
		node->stop_cb = cb;
		node->stop_data = data;
		stop_begin(node, timeout_ms);
	}
	(void)pthread_mutex_unlock(&node->lock);
	return rv;
}

static struct timespec deadline_of(uint32_t timeout_ms)
{
	uint64_t ms = (uint64_t)(timeout_ms != 0 ? timeout_ms : STOP_TIMEOUT_MS) + STOP_GRACE_MS;

	return blx__deadline_in(ms);
}

/* Runs the loop in this thread, for a host loop or if no thread was started. */
static void run_until_shut(blx_node *node, const struct timespec *until)
{
	if (loop_take(node, until)) {
		uintptr_t before = atomic_load(&node->loop_thread);

		(void)pthread_mutex_unlock(&node->lock);
		loop_is_mine(node);
		blx__uv_env_run(node->env);
		atomic_store(&node->loop_thread, before);
		(void)pthread_mutex_lock(&node->lock);
		loop_give(node);
	}
}

/* Waits for the shutdown. If the loop is blocked, or finishes after its own deadline, the
 * member is left. */
static void wait_shut(blx_node *node, const struct timespec *until)
{
	int rv = 0;

	while (!node->shut && rv == 0) {
		rv = pthread_cond_timedwait(&node->moved, &node->lock, until);
	}
	if (node->shut) {
		ended(node);
	} else {
		node->phase = BLX__PHASE_LEFT;
		(void)blx__error_set(&node->left_why, BLX_ETIMEOUT,
			"stop a member: its loop is blocked by a callback or by the disk; its "
			"memory and the lock of its directory are kept until this process ends");
		blx__log(BLX__LOG_ERROR, "node", "%s", node->left_why.message);
	}
	if (node->has_thread && node->shut) {
		node->has_thread = false;
		(void)pthread_mutex_unlock(&node->lock);
		(void)pthread_join(node->thread, NULL); /* the thread is about to end */
		(void)pthread_mutex_lock(&node->lock);
	} else if (node->has_thread) {
		(void)pthread_detach(node->thread);
		node->has_thread = false;
	}
}

/* Call with the lock held; releases it meanwhile. Calls the callbacks of blx_async() in place of a
 * loop that is blocked. */
static void leave_tasks(blx_node *node)
{
	(void)pthread_mutex_unlock(&node->lock);
	blx__tasks_leave(&node->client->tasks);
	(void)pthread_mutex_lock(&node->lock);
}

/* Call with the lock held; releases it meanwhile. The wait ends also if the loop is blocked. */
static void wait_handed_over(blx_node *node)
{
	while (blx__node_stop_hands_over(node->node) && blx__node_hands_over(node->node)) {
		struct timespec until = blx__deadline_in(HAND_OVER_STEP_MS);

		(void)pthread_cond_timedwait(&node->moved, &node->lock, &until);
	}
	close_tasks(node);
}

/* Call with the lock held. */
static int stop(blx_node *node, uint32_t timeout_ms, blx_error *error)
{
	struct timespec until;

	if (node->told) {
		return blx__error_set(error, BLX_EINVAL, "stop a member: it was stopped already");
	}
	if (node->phase < BLX__PHASE_STOPPING) {
		stop_begin(node, timeout_ms);
	}
	if (node->phase == BLX__PHASE_STOPPING && node->has_thread && node->hands_over) {
		wait_handed_over(node);
	}
	until = deadline_of(timeout_ms);
	if (node->phase == BLX__PHASE_STOPPING && !node->has_thread) {
		run_until_shut(node, &until);
	}
	if (node->phase == BLX__PHASE_STOPPING || node->has_thread) {
		wait_shut(node, &until);
	}
	if (!node->shut && node->is_open) {
		leave_tasks(node);
	}
	node->told = true;
	if (node->left_why.code != 0) {
		blx__error_copy(error, &node->left_why);
	}
	return node->left_why.code;
}

/* Returns whether this thread runs a callback or a function that the stop waits for. */
static bool is_inside(const blx_node *node)
{
	return blx__uv_env_inside(node->env) || (node->is_open && blx__tasks_inside(node->client));
}

int blx_node_stop(blx_node *node, uint32_t timeout_ms, blx_error *error)
{
	BLX__ENTER(error);

	int rv = blx__api_node_usable(node, "stop", error);

	if (rv != 0) {
		return rv;
	}
	if (is_inside(node)) {
		return blx__error_set(error, BLX_EINVAL,
			"stop a member: not allowed in its own callbacks and asynchronous "
			"functions; call blx_node_stop_begin() there");
	}
	(void)pthread_mutex_lock(&node->lock);
	rv = stop(node, timeout_ms, error);
	(void)pthread_mutex_unlock(&node->lock);
	return rv;
}

void blx_node_free(blx_node *node)
{
	if (node == NULL) {
		return;
	}
	if (blx__api_node_forked(node)) {
		/* The loop, files and sockets belong to the parent. Another thread may have
		 * been changing the memory at the fork, so it is not freed. */
		leave(node);
		return;
	}
	if (is_inside(node)) {
		blx__log(BLX__LOG_ERROR, "node",
			"destroy a member: not allowed in its own callbacks and asynchronous "
			"functions; the member continues");
		return;
	}
	if (!node->told) {
		(void)blx_node_stop(node, 0, NULL);
	}
	if (node->phase == BLX__PHASE_LEFT) {
		leave(node);
	} else {
		blx__api_node_release(node);
	}
}
