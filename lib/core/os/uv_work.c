/* SPDX-License-Identifier: Apache-2.0 */
/* The worker threads, and what replaces them in an env without threads. */
#include "core/base/assert.h"
#include "core/os/thread.h"
#include "core/os/uv_impl.h"

#include <stddef.h>

/* How long a long work may keep the loop waiting. */
#define SLICE_NS (2 * BLX__NS_PER_MS)

int blx__worker_init(struct blx__worker *worker, struct blx__uv *uv)
{
	*worker = (struct blx__worker){.uv = uv};
	blx__list_init(&worker->pending);
	(void)pthread_mutex_init(&worker->lock, NULL);
	(void)sem_init(&worker->wake, 0, 0);
	return 0;
}

/* Returns the next work. NULL: the thread must end. */
static struct blx__work *work_wait(struct blx__worker *worker)
{
	struct blx__list *link;

	while (sem_wait(&worker->wake) != 0) {
		/* Interrupted, as by the signal with which the C library changes the user. */
	}
	(void)pthread_mutex_lock(&worker->lock);
	link = blx__list_pop_front(&worker->pending);
	(void)pthread_mutex_unlock(&worker->lock);
	return link != NULL ? blx__container_of(link, struct blx__work, link) : NULL;
}

static void work_finished(struct blx__uv *uv, struct blx__work *work)
{
	(void)pthread_mutex_lock(&uv->lock);
	blx__list_push_back(&uv->finished, &work->link);
	(void)pthread_mutex_unlock(&uv->lock);
	blx__uv_wake(uv);
}

static void *worker_main(void *data)
{
	struct blx__worker *worker = data;
	struct blx__work *work;

	if (worker->uv->lowers_priority && worker == &worker->uv->workers[BLX__QUEUE_WORK]) {
		blx__thread_lower_priority(); /* writes go before snapshots */
	}
	while ((work = work_wait(worker)) != NULL) {
		work->run(work);
		work_finished(worker->uv, work);
	}
	return NULL;
}

void blx__worker_submit(struct blx__worker *worker, struct blx__work *work, const char *name)
{
	if (worker->uv->threads != BLX__UV_THREADS_ALL) {
		blx__list_push_back(&worker->pending, &work->link);
		return;
	}
	if (!worker->started) {
		worker->started =
			blx__thread_start(&worker->thread, name, worker_main, worker) == 0;
	}
	if (!worker->started) {
		/* No thread can be started. Running the work here is slow, but better than
		 * not at all. */
		work->run(work);
		work_finished(worker->uv, work);
		return;
	}
	(void)pthread_mutex_lock(&worker->lock);
	blx__list_push_back(&worker->pending, &work->link);
	(void)pthread_mutex_unlock(&worker->lock);
	/* Posts after unlocking. Otherwise the thread would wake up only to wait for the lock. */
	(void)sem_post(&worker->wake);
}

static void work_run(void *data)
{
	struct blx__work *work = data;

	work->run(work);
}

static bool has_long_works(const struct blx__worker *worker)
{
	const struct blx__worker *all = worker->uv->workers;

	return worker == &all[BLX__QUEUE_WORK] || worker == &all[BLX__QUEUE_READ];
}

struct blx__work *blx__worker_turn(struct blx__worker *worker)
{
	struct blx__work *work;

	PRE(worker->uv->threads != BLX__UV_THREADS_ALL);

	if (blx__list_empty(&worker->pending)) {
		return NULL;
	}
	work = blx__container_of(worker->pending.next, struct blx__work, link);
	if (worker->fiber == NULL && has_long_works(worker)) {
		worker->fiber = blx__fiber_create();
	}
	if (!blx__fiber_run(worker->fiber, work_run, work, SLICE_NS)) {
		return NULL;
	}
	blx__list_remove(&work->link);
	return work;
}

void blx__worker_finish(struct blx__worker *worker)
{
	if (worker->started) {
		(void)sem_post(&worker->wake); /* it ends when it finds no work */
		(void)pthread_join(worker->thread, NULL);
	}
	POST(blx__list_empty(&worker->pending)); /* done() follows for each work */
	blx__fiber_destroy(worker->fiber);
	(void)pthread_mutex_destroy(&worker->lock);
	(void)sem_destroy(&worker->wake);
}
