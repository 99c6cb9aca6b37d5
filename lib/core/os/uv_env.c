/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/uv_env.h"

#include "core/base/assert.h"
#include "core/base/clock.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "core/os/fiber.h"
#include "core/os/thread.h"
#include "core/os/tls/crypto.h"
#include "core/os/uv_impl.h"
#include "core/os/uv_loop.h"

#include <stddef.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <time.h>

/* Maximum number of rounds in one blx__uv_env_process(). */
#define PROCESS_ROUNDS 64

/* Rounds of posts before the sockets are looked at again. */
#define SETTLE_ROUNDS 4

/* ---- clock and randomness -------------------------------------------------------- */

static uint64_t uv_mono_ns(struct blx__env *env)
{
	(void)env;
	return uv_hrtime();
}

static int64_t uv_wall_ms(struct blx__env *env)
{
	(void)env;
	return blx__read_clock_ms(CLOCK_REALTIME);
}

static uint64_t uv_random_u64(struct blx__env *env)
{
	uint64_t value;

	(void)env;
	while (getrandom(&value, sizeof value, 0) != (ssize_t)sizeof value) {
		/* Interrupted before the system had any random bytes. It will have them
		 * soon. */
	}
	return value;
}

static struct blx__thread_use thread_use(void)
{
	struct rusage usage = {0};
	struct timespec used;

	(void)getrusage(
		RUSAGE_THREAD, &usage); /* its times are only as fine as the kernel's tick */
	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
	return (struct blx__thread_use){
		.cpu_ns = (uint64_t)used.tv_sec * BLX__NS_PER_S + (uint64_t)used.tv_nsec,
		.faults = (uint64_t)usage.ru_minflt + (uint64_t)usage.ru_majflt};
}

/* ---- posts and finished works ------------------------------------------------------ */

void blx__uv_wake(struct blx__uv *uv)
{
	bool tell;

	(void)pthread_mutex_lock(&uv->lock);
	tell = !uv->woken;
	uv->woken = true;
	(void)pthread_mutex_unlock(&uv->lock);
	if (tell) {
		(void)uv_async_send(&uv->async);
	}
}

static void uv_post(struct blx__env *env, struct blx__post *post)
{
	struct blx__uv *uv = blx__uv_of(env);
	bool tell;

	(void)pthread_mutex_lock(&uv->lock);
	/* The loop runs the posts before it waits, so its own thread need not wake it. */
	tell = !post->queued && !uv->woken && !blx__uv_on_loop_thread(uv);
	if (!post->queued) {
		post->queued = true;
		blx__list_push_back(&uv->posts, &post->link);
	}
	if (tell) {
		uv->woken = true;
	}
	(void)pthread_mutex_unlock(&uv->lock);
	if (tell) {
		(void)uv_async_send(&uv->async);
	}
}

static void finished_run(struct blx__uv *uv)
{
	struct blx__list due;
	struct blx__list *link;

	blx__list_init(&due);
	(void)pthread_mutex_lock(&uv->lock);
	blx__list_splice(&due, &uv->finished);
	(void)pthread_mutex_unlock(&uv->lock);
	while ((link = blx__list_pop_front(&due)) != NULL) {
		struct blx__work *work = blx__container_of(link, struct blx__work, link);

		(void)blx__env_does(&uv->env, "work"); /* the one before may have another name */
		work->done(work);
	}
}

/* Runs one round of posts. Posts that are added meanwhile run in the next round, so that
 * nothing starves. */
static void posts_run(struct blx__uv *uv)
{
	struct blx__list due;

	(void)blx__env_does(&uv->env, "event");
	blx__list_init(&due);
	(void)pthread_mutex_lock(&uv->lock);
	blx__list_splice(&due, &uv->posts);
	while (!blx__list_empty(&due)) {
		struct blx__post *post =
			blx__container_of(blx__list_pop_front(&due), struct blx__post, link);

		post->queued = false;
		(void)pthread_mutex_unlock(&uv->lock);
		post->cb(post); /* may free post */
		(void)pthread_mutex_lock(&uv->lock);
	}
	(void)pthread_mutex_unlock(&uv->lock);
}

static bool has_due(struct blx__uv *uv)
{
	bool due;

	(void)pthread_mutex_lock(&uv->lock);
	due = !blx__list_empty(&uv->posts) || !blx__list_empty(&uv->finished);
	(void)pthread_mutex_unlock(&uv->lock);
	return due;
}

/* Returns whether the loop itself has works to run. */
static bool has_works(const struct blx__uv *uv)
{
	unsigned i;

	for (i = 0; uv->threads != BLX__UV_THREADS_ALL && i < BLX__QUEUE_COUNT; i++) {
		if (!blx__list_empty(&uv->workers[i].pending)) {
			return true;
		}
	}
	return false;
}

/* Runs one work or slice of each queue, so that no queue starves another, or the sockets. */
static void works_turn(struct blx__uv *uv)
{
	static const char *const doings[BLX__QUEUE_COUNT] = {
		"disk", "slice", "slice", "host", "short-work"};
	unsigned i;

	for (i = 0; i < BLX__QUEUE_COUNT; i++) {
		struct blx__work *work;

		(void)blx__env_does(&uv->env, doings[i]);
		work = blx__worker_turn(&uv->workers[i]);
		if (work != NULL) {
			(void)blx__env_does(&uv->env, "work");
			work->done(work);
		}
	}
}

/* Runs a few rounds, because most chains of posts end within three. Each post that is left
 * costs another look at the sockets. */
static void posts_settle(struct blx__uv *uv)
{
	unsigned rounds;

	for (rounds = 0; rounds < SETTLE_ROUNDS && has_due(uv); rounds++) {
		posts_run(uv);
	}
}

static void on_async(uv_async_t *async)
{
	struct blx__uv *uv = async->data;

	(void)pthread_mutex_lock(&uv->lock);
	uv->woken = false;
	(void)pthread_mutex_unlock(&uv->lock);
	finished_run(uv);
	posts_run(uv);
	if (atomic_load(&uv->stop)) {
		uv_stop(&uv->loop);
	}
}

static void on_check(uv_check_t *check)
{
	blx__uv_timers_join(check->data);
	posts_settle(check->data);
}

static void on_idle(uv_idle_t *idle)
{
	(void)idle; /* an active idle handle keeps the loop from waiting */
}

/* Ends a turn of the loop. libuv could measure it too, but with one more system call a turn. */
static void turn_end(struct blx__uv *uv)
{
	uint64_t busy;

	if (blx__env_does(&uv->env, NULL) == NULL) {
		return;
	}
	busy = uv->stalls.since_ns - uv->stalls.woke_ns;
	/* Only this thread raises the value. If another thread resets it at the same time,
	 * one measurement is lost. */
	if (busy > atomic_load_explicit(&uv->busy_max_ns, memory_order_relaxed)) {
		atomic_store_explicit(&uv->busy_max_ns, busy, memory_order_relaxed);
	}
}

/* Runs last before the loop waits. */
static void on_prepare(uv_prepare_t *prepare)
{
	struct blx__uv *uv = prepare->data;
	bool more;

	posts_settle(uv);
	more = has_due(uv) || has_works(uv);
	if (more != uv->idling) {
		uv->idling = more;
		(void)(more ? uv_idle_start(&uv->idle, on_idle) : uv_idle_stop(&uv->idle));
	}
	turn_end(uv);
}

/* ---- works ----------------------------------------------------------------------- */

static const char *const worker_names[BLX__QUEUE_COUNT] = {
	"blixard-disk", "blixard-work", "blixard-read", "blixard-host", "blixard-short"};

static void uv_submit(struct blx__env *env, enum blx__queue queue, struct blx__work *work)
{
	PRE((unsigned)queue < BLX__QUEUE_COUNT);
	PRE(blx__uv_is_ours(blx__uv_of(env)));

	blx__worker_submit(&blx__uv_of(env)->workers[queue], work, worker_names[queue]);
}

static const struct blx__env_ops uv_ops = {
	.mono_ns = uv_mono_ns,
	.wall_ms = uv_wall_ms,
	.random_u64 = uv_random_u64,
	.timer_start = blx__uv_timer_start,
	.timer_stop = blx__uv_timer_stop,
	.post = uv_post,
	.submit = uv_submit,
	.run_two = blx__thread_run_two,
};

static const struct blx__env_ops threadless_ops = {
	.mono_ns = uv_mono_ns,
	.wall_ms = uv_wall_ms,
	.random_u64 = uv_random_u64,
	.timer_start = blx__uv_timer_start,
	.timer_stop = blx__uv_timer_stop,
	.post = uv_post,
	.submit = uv_submit,
};

void blx__uv_env_limit_threads(struct blx__env *env, enum blx__uv_threads threads)
{
	PRE(threads != BLX__UV_THREADS_ALL);

	blx__uv_of(env)->threads = threads;
	env->ops = &threadless_ops;
}

void blx__uv_env_lower_priority(struct blx__env *env)
{
	blx__uv_of(env)->lowers_priority = true;
}

void blx__uv_env_open_data_dir(struct blx__env *env, const char *path)
{
	struct blx__uv *uv = blx__uv_of(env);

	blx__data_dir_finish(&uv->data_dir);
	blx__data_dir_open(&uv->data_dir, path);
	uv->spare.files.data_dir = &uv->data_dir;
}

bool blx__uv_env_is_threadless(const struct blx__env *env)
{
	return env->ops == &threadless_ops;
}

/* ---- create, run and destroy ----------------------------------------------------- */

static int handles_init(struct blx__uv *uv)
{
	int rv = blx__uv_loop_init(&uv->loop);

	if (rv != 0) {
		return rv;
	}
	rv = uv_async_init(&uv->loop, &uv->async, on_async);
	if (rv != 0) {
		(void)uv_loop_close(&uv->loop);
		return rv;
	}
	(void)uv_prepare_init(&uv->loop, &uv->prepare);
	(void)uv_check_init(&uv->loop, &uv->check);
	(void)uv_idle_init(&uv->loop, &uv->idle);
	(void)uv_timer_init(&uv->loop, &uv->timer);
	uv->async.data = uv;
	uv->prepare.data = uv;
	uv->check.data = uv;
	uv->timer.data = uv;
	(void)uv_prepare_start(&uv->prepare, on_prepare);
	(void)uv_check_start(&uv->check, on_check);
	return 0;
}

int blx__uv_env_create(struct blx__env **ret_env, blx_error *error)
{
	struct blx__uv *uv;
	unsigned i;
	int rv = blx__random_check(error);

	if (rv != 0) {
		return rv;
	}
	uv = blx__calloc(1, sizeof *uv);
	if (uv != NULL) {
		uv->read_buf = blx__malloc(BLX__UV_READ_SIZE);
	}
	if (uv == NULL || uv->read_buf == NULL) {
		blx__free(uv);
		return blx__error_set(error, BLX_ENOMEM, "make an event loop: out of memory");
	}
	rv = handles_init(uv);
	if (rv != 0) {
		blx__free(uv->read_buf);
		blx__free(uv);
		return blx__error_set(error, rv == UV_ENOMEM ? BLX_ENOMEM : BLX_EBUSY,
			"make an event loop: %s", uv_strerror(rv));
	}
	blx__uv_timers_init(uv);
	(void)pthread_mutex_init(&uv->lock, NULL);
	blx__list_init(&uv->posts);
	blx__list_init(&uv->finished);
	for (i = 0; i < BLX__QUEUE_COUNT; i++) {
		(void)blx__worker_init(&uv->workers[i], uv);
	}
	blx__spare_fds_init(&uv->spare, &uv->env, blx__uv_env_inside);
	blx__lookups_init(&uv->lookups, &uv->env);
	uv->net = (struct blx__net){.ops = &blx__uv_net_ops, .impl = uv};
	uv->stalls.use = thread_use;
	uv->stalls.whole.doing = BLX__STALL_TURN;
	blx__stalls_resume(&uv->stalls);
	uv->env = (struct blx__env){.ops = &uv_ops,
		.files = &uv->spare.files,
		.net = &uv->net,
		.stalls = &uv->stalls,
		.impl = uv};
	uv->env.hash_key.words[0] = uv_random_u64(&uv->env);
	uv->env.hash_key.words[1] = uv_random_u64(&uv->env);
	*ret_env = &uv->env;
	return 0;
}

void blx__uv_env_destroy(struct blx__env *env)
{
	struct blx__uv *uv = blx__uv_of(env);
	unsigned i;

	PRE(uv->streams == 0);
	PRE(blx__uv_is_ours(uv));

	while (has_works(uv)) {
		works_turn(uv); /* steps of handshakes that were canceled */
	}
	for (i = 0; i < BLX__QUEUE_COUNT; i++) {
		blx__worker_finish(&uv->workers[i]);
	}
	blx__lookups_abandon(&uv->lookups);
	finished_run(uv);
	/* The last streams and connections have left memory to be freed in posts. */
	for (i = 0; i < PROCESS_ROUNDS && has_due(uv); i++) {
		posts_run(uv);
	}
	uv_close((uv_handle_t *)&uv->async, NULL);
	uv_close((uv_handle_t *)&uv->prepare, NULL);
	uv_close((uv_handle_t *)&uv->check, NULL);
	uv_close((uv_handle_t *)&uv->idle, NULL);
	uv_close((uv_handle_t *)&uv->timer, NULL);
	(void)uv_run(&uv->loop, UV_RUN_DEFAULT);
	i = (unsigned)uv_loop_close(&uv->loop);
	POST(i == 0);
	blx__spare_fds_finish(&uv->spare);
	blx__data_dir_finish(&uv->data_dir);
	blx__heap_finish(&uv->timers);
	(void)pthread_mutex_destroy(&uv->lock);
	blx__free(uv->read_buf);
	blx__free(uv);
}

static void run_begin(struct blx__uv *uv)
{
	atomic_store(&uv->running, (uintptr_t)pthread_self());
	blx__stalls_resume(&uv->stalls);
}

/* Measures what ran since the loop last went to wait. */
static void run_end(struct blx__uv *uv)
{
	turn_end(uv);
	atomic_store(&uv->running, 0);
}

static _Thread_local struct blx__env *paused;

/* Not inlined, because a fiber may continue on another thread than it has paused on. */
__attribute__((noinline)) struct blx__env *blx__uv_take_paused(void)
{
	struct blx__env *env = paused;

	paused = NULL;
	return env;
}

static void yield(struct blx__uv *uv)
{
	if (blx__fiber_is_running()) {
		paused = atomic_load(&uv->stop) ? NULL : &uv->env;
		blx__fiber_yield();
		(void)blx__uv_take_paused();
	}
}

void blx__uv_env_run(struct blx__env *env)
{
	struct blx__uv *uv = blx__uv_of(env);
	uv_run_mode mode = uv->threads == BLX__UV_THREADS_ALL ? UV_RUN_DEFAULT : UV_RUN_ONCE;

	run_begin(uv);
	while (!atomic_load(&uv->stop)) {
		(void)uv_run(&uv->loop, blx__fiber_is_running() ? UV_RUN_NOWAIT : mode);
		if (has_works(uv)) {
			works_turn(uv);
		}
		yield(uv);
	}
	atomic_store(&uv->stop, false);
	run_end(uv);
}

void blx__uv_env_spare_fds(struct blx__env *env, bool is_active)
{
	blx__spare_fds_activate(&blx__uv_of(env)->spare, is_active);
}

bool blx__uv_env_inside(struct blx__env *env)
{
	return blx__uv_on_loop_thread(blx__uv_of(env));
}

void blx__uv_env_stop(struct blx__env *env)
{
	struct blx__uv *uv = blx__uv_of(env);

	atomic_store(&uv->stop, true);
	blx__uv_wake(uv);
}

int blx__uv_env_fd(struct blx__env *env)
{
	return uv_backend_fd(&blx__uv_of(env)->loop);
}

int blx__uv_env_timeout_ms(struct blx__env *env)
{
	struct blx__uv *uv = blx__uv_of(env);

	if (has_due(uv) || has_works(uv)) {
		return 0;
	}
	uv_update_time(&uv->loop);
	return uv_backend_timeout(&uv->loop);
}

static void process_ready(struct blx__uv *uv)
{
	unsigned rounds = 0;

	do {
		(void)uv_run(&uv->loop, UV_RUN_NOWAIT);
	} while (has_due(uv) && ++rounds < PROCESS_ROUNDS);
}

/* Messages go out before the works, so that other members write while this one does. */
void blx__uv_env_process(struct blx__env *env)
{
	struct blx__uv *uv = blx__uv_of(env);

	run_begin(uv);
	process_ready(uv);
	if (has_works(uv)) {
		works_turn(uv);
		process_ready(uv);
	}
	run_end(uv);
}

uint64_t blx__uv_env_busy_max_ns(struct blx__env *env, bool reset)
{
	struct blx__uv *uv = blx__uv_of(env);

	return reset ? atomic_exchange(&uv->busy_max_ns, 0) : atomic_load(&uv->busy_max_ns);
}
