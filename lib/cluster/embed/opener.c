/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/embed/opener.h"

#include "cluster/embed/first_start.h"
#include "cluster/embed/lookout.h"
#include "cluster/embed/opts_copy.h"
#include "cluster/net/identity.h"
#include "core/base/assert.h"
#include "core/base/backoff.h"
#include "core/base/error.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "core/os/cancel.h"
#include "core/os/fiber.h"
#include "core/os/files.h"
#include "core/os/uv_env.h"
#include "core/os/uv_nested.h"

#include <pthread.h>
#include <stdatomic.h>

/* Between two attempts to lock the directory. A reload is without a member for about this long. */
#define LOCK_POLL_MS 20

/* Between two slices of a fiber that does not wait in a loop. */
#define SLICE_PAUSE_MS 1

#define RETRY_MIN_MS   50
#define RETRY_MAX_MS   2000

/* A predecessor has the address without the lock while it listens before a bootstrap, and while it
 * dies. Whatever is in use for longer than this is a mistake in the options. */
#define IN_USE_NS (5 * BLX__NS_PER_S)

/* A cause that stays is logged again after this time. */
#define REMIND_NS (60 * BLX__NS_PER_S)

struct blx__opener {
	struct blx__env *env; /* borrowed */
	struct blx__opts_copy copy;
	const struct blx__opener_cbs *cbs;
	void *data;
	struct blx__timer timer; /* the next attempt, or the next slice */
	uint32_t retry_ms;
	uint64_t in_use_ns; /* since when attempts fail with BLX_EINUSE; 0: they do not */
	uint64_t logged_ns;
	bool is_stopped;

	bool is_preparing; /* step 2 runs, and owns result */
	struct blx__work work;
	struct blx__fiber *fiber;   /* owned; only while step 2 runs without threads */
	struct blx__nested *nested; /* owned; only while the fiber waits in a loop */
	struct blx__cancel cancel;
	blx_error result;

	pthread_mutex_t lock; /* for cause; only the loop writes it */
	blx_error cause;      /* of the last attempt */
	atomic_bool has_failed;
};

/* ---- the result of an attempt ---------------------------------------------------- */

static void cause_set(struct blx__opener *opener, const blx_error *cause)
{
	(void)pthread_mutex_lock(&opener->lock);
	blx__error_copy(&opener->cause, cause);
	(void)pthread_mutex_unlock(&opener->lock);
}

static void give_up(struct blx__opener *opener, const blx_error *cause)
{
	PRE(cause->code != 0);

	blx__log(BLX__LOG_ERROR, "node", "the member cannot start: %s", cause->message);
	cause_set(opener, cause);
	opener->has_failed = true;
	opener->cbs->on_failed(opener->data);
}

/* The wait for a predecessor is normal, unless it lasts. */
static void retry(struct blx__opener *opener, const blx_error *cause, uint32_t pause_ms)
{
	uint64_t now_ns = blx__mono_ns(opener->env);
	bool is_new = cause->code != opener->cause.code;
	blx_error why = BLX_ERROR_INIT;

	if (is_new || now_ns - opener->logged_ns >= REMIND_NS) {
		opener->logged_ns = now_ns;
		blx__log(is_new && cause->code == BLX_EINUSE ? BLX__LOG_INFO : BLX__LOG_WARN,
			"node", "the member waits to start: %s", cause->message);
	}
	cause_set(opener, cause);
	if (blx__timer_start_ms(opener->env, &opener->timer, pause_ms) != 0) {
		(void)blx__error_set(&why, BLX_ENOMEM, "open a member: out of memory");
		give_up(opener, &why);
	}
}

static bool may_pass(struct blx__opener *opener, int code)
{
	uint64_t now_ns = blx__mono_ns(opener->env);

	if (code != BLX_EINUSE) {
		opener->in_use_ns = 0;
		return blx_err_is_temporary(code);
	}
	opener->in_use_ns = opener->in_use_ns != 0 ? opener->in_use_ns : now_ns;
	return now_ns - opener->in_use_ns < IN_USE_NS;
}

/* ---- step 3 ---------------------------------------------------------------------- */

static void on_prepared(struct blx__work *work)
{
	struct blx__opener *opener = work->data;
	const blx_node_opts *opts = &opener->copy.opts;
	blx_error *error = &opener->result;
	int rv = error->code;

	opener->is_preparing = false;
	if (opener->is_stopped) {
		return;
	}
	rv = rv != 0 ? rv : opener->cbs->load(opts, opener->data, error);
	if (rv != 0 && may_pass(opener, rv)) {
		retry(opener, error, blx__backoff_next(&opener->retry_ms, RETRY_MAX_MS));
	} else if (rv != 0 || opener->cbs->on_loaded(opts, opener->data, error) != 0) {
		give_up(opener, error);
	}
}

/* ---- step 2 ---------------------------------------------------------------------- */

/* A member listens only once, so the attempt must find an address in use before the load. All other
 * errors are left to the later steps. */
static int check_address(const blx_node_opts *opts, blx_error *error)
{
	blx_node_opts own_opts = *opts;
	struct blx__identity own;
	struct blx__caller caller;

	if (blx__identity_read(&blx__files_posix, opts->data_dir, &own, NULL) != 0) {
		return 0;
	}
	own_opts.address = own.address;
	return blx__lookout_listen(&own_opts, 0, &caller, error) == BLX_EINUSE ? BLX_EINUSE : 0;
}

static void prepare(void *data)
{
	struct blx__opener *opener = data;
	int rv = blx__first_start(&opener->copy.opts, &opener->result);

	rv = rv != 0 ? rv : check_address(&opener->copy.opts, &opener->result);
	opener->result.code = rv;
}

static void on_work(struct blx__work *work)
{
	struct blx__opener *opener = work->data;

	blx__cancel_use(&opener->cancel);
	prepare(opener);
	blx__cancel_use(NULL);
}

/* The loop's thread may have a cancel of its own, if it runs a function of blx_async(). */
static bool slice_run(struct blx__opener *opener)
{
	struct blx__cancel *before = blx__cancel_current();
	bool has_ended;

	blx__cancel_use(NULL);
	blx__cancel_use(&opener->cancel);
	has_ended = blx__fiber_run(opener->fiber, prepare, opener, 0);
	blx__cancel_use(NULL);
	blx__cancel_use(before);
	return has_ended;
}

/* A fiber cannot be abandoned, so without memory for the timer it runs to its end. */
static void slice(struct blx__opener *opener)
{
	blx__nested_end(opener->nested);
	opener->nested = NULL;
	while (!slice_run(opener)) {
		opener->nested = blx__nested_wait(opener->env, &opener->timer);
		if (opener->nested != NULL ||
			blx__timer_start_ms(opener->env, &opener->timer, SLICE_PAUSE_MS) == 0) {
			return;
		}
	}
	blx__fiber_destroy(opener->fiber);
	opener->fiber = NULL;
	on_prepared(&opener->work);
}

/* ---- step 1 ---------------------------------------------------------------------- */

static bool is_locked(const struct blx__files *files, const char *dir, blx_error *ret_cause)
{
	struct blx__file *lock;
	int rv = blx__identity_lock(files, dir, &lock, ret_cause);

	if (rv == 0) {
		files->ops->close(lock);
	}
	return rv == BLX_EINUSE;
}

static void attempt(struct blx__opener *opener)
{
	blx_error_init(&opener->result);
	if (is_locked(opener->env->files, opener->copy.opts.data_dir, &opener->result)) {
		opener->in_use_ns = 0;
		retry(opener, &opener->result, LOCK_POLL_MS);
		return;
	}
	blx_error_init(&opener->result);
	opener->is_preparing = true;
	if (blx__uv_env_is_threadless(opener->env)) {
		opener->fiber = blx__fiber_create();
		slice(opener);
	} else {
		blx__env_submit(opener->env, BLX__QUEUE_HOST, &opener->work);
	}
}

static void on_timer(struct blx__timer *timer)
{
	struct blx__opener *opener = timer->data;

	if (opener->is_preparing) {
		slice(opener);
	} else {
		attempt(opener);
	}
}

/* ---- the opener ------------------------------------------------------------------ */

int blx__opener_create(struct blx__env *env, const blx_node_opts *opts,
	const struct blx__opener_cbs *cbs, void *data, struct blx__opener **ret_opener,
	blx_error *error)
{
	struct blx__opener *opener = blx__calloc(1, sizeof *opener);

	if (opener == NULL || blx__opts_copy_init(&opener->copy, opts, NULL) != 0) {
		blx__free(opener);
		return blx__error_set(error, BLX_ENOMEM, "create a member: out of memory");
	}
	blx__uv_env_open_data_dir(env, opener->copy.opts.data_dir); /* root may then lock it */
	opener->env = env;
	opener->cbs = cbs;
	opener->data = data;
	opener->retry_ms = RETRY_MIN_MS;
	opener->work = (struct blx__work){.run = on_work, .done = on_prepared, .data = opener};
	blx__list_init(&opener->work.link);
	blx__timer_init(&opener->timer, on_timer, opener);
	blx__cancel_init(&opener->cancel);
	blx_error_init(&opener->cause);
	(void)pthread_mutex_init(&opener->lock, NULL);
	*ret_opener = opener;
	return 0;
}

void blx__opener_destroy(struct blx__opener *opener)
{
	if (opener == NULL) {
		return;
	}
	PRE(!opener->is_preparing);

	blx__timer_stop(opener->env, &opener->timer);
	(void)pthread_mutex_destroy(&opener->lock);
	blx__cancel_finish(&opener->cancel);
	blx__opts_copy_finish(&opener->copy);
	blx__free(opener);
}

int blx__opener_start(struct blx__opener *opener, blx_error *error)
{
	return blx__timer_start_ms(opener->env, &opener->timer, 0) == 0
		       ? 0
		       : blx__error_set(error, BLX_ENOMEM, "start a member: out of memory");
}

void blx__opener_stop(struct blx__opener *opener)
{
	if (opener == NULL) {
		return;
	}
	opener->is_stopped = true;
	if (opener->is_preparing) {
		blx__cancel_request(&opener->cancel, BLX__CANCEL_ALWAYS);
		if (opener->nested != NULL) { /* a post of this thread wakes no loop */
			(void)blx__timer_start_ms(opener->env, &opener->timer, 0);
		}
	} else {
		blx__timer_stop(opener->env, &opener->timer);
	}
}

bool blx__opener_is_idle(const struct blx__opener *opener)
{
	return opener == NULL || !opener->is_preparing;
}

int blx__opener_failure(struct blx__opener *opener, blx_error *error)
{
	if (opener == NULL || !opener->has_failed) {
		return 0;
	}
	blx__error_copy(error, &opener->cause); /* it no longer changes */
	return opener->cause.code;
}

void blx__opener_cause(struct blx__opener *opener, blx_error *ret_cause)
{
	(void)pthread_mutex_lock(&opener->lock);
	blx__error_copy(ret_cause, &opener->cause);
	(void)pthread_mutex_unlock(&opener->lock);
	if (ret_cause->code == 0) {
		(void)blx__error_set(ret_cause, BLX_EBUSY, "it has not opened its directory yet");
	}
}
