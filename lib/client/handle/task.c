/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/task.h"

#include "core/os/cancel.h"
#include "client/handle/client.h"
#include "client/handle/op.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/os/thread.h"

#include <string.h>

struct task {
	blx_op op;
	struct blx__cancel cancel;
	struct blx__list link; /* in one of the lists of blx__tasks */
	blx_client *client;    /* borrowed until the function has returned */
	pthread_t thread;
	blx_async_fn fn;
	blx_async_cb cb;
	void *data;
	int code;
	blx_error error;
};

static _Thread_local const blx_client *client_of_thread;

bool blx__tasks_inside(const blx_client *client)
{
	return client_of_thread == client;
}

static void on_post(struct blx__post *post);

void blx__tasks_init(struct blx__tasks *tasks)
{
	*tasks = (struct blx__tasks){.count = 0};
	blx__list_init(&tasks->running);
	blx__list_init(&tasks->ended);
	blx__post_init(&tasks->post, on_post, tasks);
	(void)pthread_mutex_init(&tasks->lock, NULL);
	blx__cond_init(&tasks->returned);
}

void blx__tasks_finish(struct blx__tasks *tasks)
{
	(void)pthread_cond_destroy(&tasks->returned);
	(void)pthread_mutex_destroy(&tasks->lock);
}

/* ---- one task -------------------------------------------------------------------- */

static struct task *task_of(blx_op *op)
{
	return blx__container_of(op, struct task, op);
}

static void task_cancel(blx_op *op)
{
	blx__cancel_request(&task_of(op)->cancel, BLX__CANCEL_ONCE);
}

bool blx__task_waits(blx_op *op)
{
	struct blx__cancel *cancel = &task_of(op)->cancel;
	bool waits;

	(void)pthread_mutex_lock(&cancel->lock);
	waits = cancel->wait != NULL;
	(void)pthread_mutex_unlock(&cancel->lock);
	return waits;
}

static void task_destroy(blx_op *op)
{
	struct task *task = task_of(op);

	blx__cancel_finish(&task->cancel);
	blx__free(task);
}

static const struct blx__op_ops task_ops = {.cancel = task_cancel, .destroy = task_destroy};

static void tell(struct task *task)
{
	(void)blx__op_end(&task->op);
	task->cb(task->code, &task->error, task->data);
	blx__op_unref(&task->op);
}

static void tell_ended(struct blx__tasks *tasks)
{
	struct blx__list ended;
	struct blx__list *link;

	blx__list_init(&ended);
	(void)pthread_mutex_lock(&tasks->lock);
	blx__list_splice(&ended, &tasks->ended);
	(void)pthread_mutex_unlock(&tasks->lock);
	while ((link = blx__list_pop_front(&ended)) != NULL) {
		struct task *task = blx__container_of(link, struct task, link);

		(void)pthread_join(task->thread, NULL); /* it does nothing more */
		tell(task);
	}
}

static void on_post(struct blx__post *post)
{
	tell_ended(post->data);
}

/* Makes the error fit the code, which is the function's own. */
static void settle(struct task *task)
{
	if (task->code >= 0) {
		blx_error_init(&task->error);
	} else if (task->error.code != task->code) {
		(void)blx__error_set(&task->error, task->code, "%s", blx_strerror(task->code));
	}
}

static void *task_run(void *data)
{
	struct task *task = data;
	struct blx__tasks *tasks = &task->client->tasks;
	bool has_no_loop;

	client_of_thread = task->client;
	blx__cancel_use(&task->cancel);
	task->code = task->fn(task->client, task->data, &task->error);
	blx__cancel_use(NULL);
	client_of_thread = NULL;
	settle(task);
	(void)pthread_mutex_lock(&tasks->lock);
	blx__list_remove(&task->link);
	INVARIANT(tasks->count > 0);
	tasks->count--;
	has_no_loop = tasks->has_no_loop;
	if (!has_no_loop) {
		blx__list_push_back(&tasks->ended, &task->link);
		blx__env_post(task->client->desk->env, &tasks->post);
	}
	(void)pthread_cond_broadcast(&tasks->returned);
	(void)pthread_mutex_unlock(&tasks->lock);
	if (has_no_loop) {
		(void)pthread_detach(task->thread);
		tell(task);
	}
	return NULL;
}

/* ---- starting -------------------------------------------------------------------- */

static struct task *task_create(blx_client *client, const struct blx__task_opts *opts)
{
	struct task *task = blx__calloc(1, sizeof *task);

	if (task == NULL) {
		return NULL;
	}
	blx__op_init(&task->op, &task_ops);
	blx__cancel_init(&task->cancel);
	blx_error_init(&task->error);
	task->client = client;
	task->fn = opts->fn;
	task->cb = opts->cb;
	task->data = opts->data;
	return task;
}

/* Call with the lock held. The thread takes it before it ends, so task->thread is set by then. */
static int start(struct blx__tasks *tasks, struct task *task, blx_error *error)
{
	int rv;

	if (tasks->closed) {
		return blx__error_set(
			error, BLX_ECANCELED, "blx_async: the client is being closed");
	}
	if (tasks->count == BLX_ASYNC_MAX) {
		return blx__error_set(error, BLX_EBUSY,
			"blx_async: %d functions run on this handle; wait for one to end, or "
			"open another handle",
			BLX_ASYNC_MAX);
	}
	rv = blx__thread_start(&task->thread, "blixard-async", task_run, task);
	if (rv != 0) {
		return blx__error_set(
			error, BLX_EBUSY, "blx_async: cannot start a thread: %s", strerror(rv));
	}
	blx__list_push_back(&tasks->running, &task->link);
	tasks->count++;
	return 0;
}

int blx__task_start(blx_client *client, const struct blx__task_opts *opts, blx_error *error)
{
	struct task *task;
	blx_op *before;
	int rv = blx__desk_check(client->desk, error); /* without a loop, nobody calls cb */

	if (rv != 0) {
		return rv;
	}
	task = task_create(client, opts);
	if (task == NULL) {
		return blx__error_set(error, BLX_ENOMEM, "blx_async: out of memory");
	}
	before = blx__op_give(&task->op, opts->ret_op);
	(void)pthread_mutex_lock(&client->tasks.lock);
	rv = start(&client->tasks, task, error);
	(void)pthread_mutex_unlock(&client->tasks.lock);
	if (rv != 0) {
		blx__op_take_back(&task->op, opts->ret_op, before);
		blx__op_unref(&task->op);
	}
	return rv;
}

/* ---- closing --------------------------------------------------------------------- */

void blx__tasks_close(struct blx__tasks *tasks)
{
	struct blx__list *link;

	(void)pthread_mutex_lock(&tasks->lock);
	tasks->closed = true;
	blx__list_foreach (link, &tasks->running) {
		blx__cancel_request(
			&blx__container_of(link, struct task, link)->cancel, BLX__CANCEL_ALWAYS);
	}
	(void)pthread_mutex_unlock(&tasks->lock);
}

bool blx__tasks_wait(struct blx__tasks *tasks, const struct timespec *until)
{
	bool have_returned;
	int rv = 0;

	(void)pthread_mutex_lock(&tasks->lock);
	while (tasks->count > 0 && rv == 0) {
		rv = until != NULL ? pthread_cond_timedwait(&tasks->returned, &tasks->lock, until)
				   : pthread_cond_wait(&tasks->returned, &tasks->lock);
	}
	have_returned = tasks->count == 0;
	(void)pthread_mutex_unlock(&tasks->lock);
	return have_returned;
}

void blx__tasks_leave(struct blx__tasks *tasks)
{
	(void)pthread_mutex_lock(&tasks->lock);
	tasks->has_no_loop = true;
	(void)pthread_mutex_unlock(&tasks->lock);
	tell_ended(tasks);
}
