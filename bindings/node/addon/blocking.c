/* SPDX-License-Identifier: Apache-2.0 */
/* The calls that block. Each runs on a thread of its own: libuv's pool belongs to the program. */
#include "call.h"
#include "functions.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

struct arguments {
	blx_client *client;
	const char *name; /* or the address */
	const char *pattern;
	struct bytes value; /* owned by the task */
	bool is_election;
	struct handle *handle;
	union {
		blx_client_opts client;
		blx_watch_opts watch;
		blx_lease_opts lease;
		blx_trigger_opts trigger;
		uint32_t timeout_ms;
	} opts;
};

struct task;

/* Returns 0, or a code with the call's error. */
typedef int (*task_fn)(struct task *task, const struct library *blx);

struct task {
	struct call call; /* first */
	task_fn run;
	struct arguments given;
	struct strings *strings; /* owned; those of the arguments */
};

/* ---- on the thread -------------------------------------------------------------- */

static napi_value handle_convert(struct js *js, const struct call *call)
{
	const struct library *blx = &js->owner->blx;
	const struct handle *handle = call->result;
	bool is_lock = handle->kind == HANDLE_LOCK;

	return JS_OBJECT(js, {"record", js_bigint(js, (uintptr_t)handle)},
		{"pointer", js_bigint(js, (uintptr_t)handle->pointer)},
		{"fence", js_bigint(js, is_lock ? blx->lock_fence(handle->pointer) : 0)},
		{"path", js_path(js, is_lock ? blx->lock_path(handle->pointer) : NULL)});
}

/* The owner has the handle before JavaScript does, which may never get it. */
static int task_adopt(struct task *task, enum handle_kind kind, void *pointer)
{
	static const struct result_type type = {handle_convert, NULL};

	task->call.type = &type;
	task->call.result = owner_adopt(task->call.owner, kind, pointer);
	return task->call.result != NULL ? 0 : BLX_ENOMEM;
}

static int run_open(struct task *task, const struct library *blx)
{
	struct arguments *given = &task->given;
	blx_client *client = NULL;
	int rv = blx->client_open(given->name, &given->opts.client, &client, &task->call.error);

	return rv != 0 ? rv : task_adopt(task, HANDLE_CLIENT, client);
}

static int run_watch(struct task *task, const struct library *blx)
{
	struct arguments *given = &task->given;
	blx_watch *watch = NULL;
	int rv = blx->watch_open(
		given->client, given->pattern, &given->opts.watch, &watch, &task->call.error);

	return rv != 0 ? rv : task_adopt(task, HANDLE_WATCH, watch);
}

static int run_acquire(struct task *task, const struct library *blx)
{
	struct arguments *given = &task->given;
	blx_lease_opts *opts = &given->opts.lease;
	blx_error *error = &task->call.error;
	blx_lock *lock = NULL;
	int rv;

	opts->stop_fd = task->call.stop_fd;
	rv = given->is_election ? blx->elect(given->client, given->name, given->value.data,
					  given->value.len, opts, &lock, error)
				: blx->lock_acquire(given->client, given->name, opts, &lock, error);
	return rv != 0 ? rv : task_adopt(task, HANDLE_LOCK, lock);
}

static int run_trigger(struct task *task, const struct library *blx)
{
	struct arguments *given = &task->given;

	given->opts.trigger.stop_fd = task->call.stop_fd;
	return blx->trigger_run(given->client, given->name, given->pattern, &given->opts.trigger,
		call_offer, &task->call, &task->call.error);
}

static int run_remove_trigger(struct task *task, const struct library *blx)
{
	struct arguments *given = &task->given;

	return blx->trigger_remove(
		given->client, given->name, given->opts.timeout_ms, &task->call.error);
}

static int run_free(struct task *task, const struct library *blx)
{
	handle_free(task->call.owner, task->given.handle);
	return 0;
}

static void task_end(struct task *task, int code)
{
	strings_free(task->strings);
	free(task->given.value.data);
	call_end(&task->call, code, NULL);
}

static void *task_run(void *data)
{
	struct task *task = data;

	task_end(task, task->run(task, &task->call.owner->blx));
	return NULL;
}

/* ---- in JavaScript -------------------------------------------------------------- */

/* NULL: js has failed. */
static struct task *task_begin(struct js *js, task_fn run, const struct arguments *given)
{
	struct task *task = (struct task *)call_begin(js, sizeof *task);

	if (task != NULL) {
		task->run = run;
		task->given = *given;
		task->strings = js->strings;
		js->strings = NULL;
	}
	return task;
}

static void task_refuse(struct task *task, const char *resource)
{
	blx_error *error = &task->call.error;

	error->outcome = BLX_OUTCOME_NOT_APPLIED;
	(void)snprintf(error->message, sizeof error->message, "out of %s", resource);
	task_end(task, BLX_EBUSY);
}

static void task_start(struct task *task)
{
	if (task != NULL && !thread_start(task_run, task)) {
		task_refuse(task, "threads");
	}
}

/* For a wait, which "stop" ends. */
static void task_start_wait(struct task *task)
{
	if (task == NULL) {
		return;
	}
	task->call.stop_fd = eventfd(0, EFD_CLOEXEC);
	if (task->call.stop_fd < 0) {
		task_refuse(task, "file descriptors");
	} else {
		task_start(task);
	}
}

static napi_value open_client(struct js *js)
{
	struct arguments given = {.name = js_get_string(js, "address"),
		.opts.client = {.size = sizeof(blx_client_opts),
			.connect_timeout_ms = js_get_number(js, "timeoutMs"),
			.credentials = js_get_string(js, "credentials"),
			.other_credentials = js_get_string(js, "otherCredentials"),
			.root = js_get_string(js, "root"),
			.zone = js_get_string(js, "zone"),
			.flags = js_get_flag(js, "noWait") ? BLX_CLIENT_NO_WAIT : 0}};

	task_start(task_begin(js, run_open, &given));
	return NULL;
}

static napi_value open_watch(struct js *js)
{
	struct arguments given = {.client = js_get_pointer(js, "client"),
		.pattern = js_get_string(js, "pattern"),
		.opts.watch = {.size = sizeof(blx_watch_opts),
			.from_revision = js_get_bigint(js, "from"),
			.flags = js_get_flag(js, "existing") ? BLX_WATCH_INITIAL : 0,
			.timeout_ms = js_get_number(js, "timeoutMs")}};
	struct task *task = task_begin(js, run_watch, &given);

	if (task != NULL && given.opts.watch.from_revision != 0) {
		(void)task_run(task); /* with a first revision, the library does not wait */
	} else {
		task_start(task);
	}
	return NULL;
}

/* With "data" it is an election. */
static napi_value acquire(struct js *js)
{
	struct bytes value = js_get_bytes(js, "data");
	struct arguments given = {.client = js_get_pointer(js, "client"),
		.name = js_get_string(js, "name"),
		.value = {malloc(value.len + 1), value.len},
		.is_election = js_get(js, "data") != NULL,
		.opts.lease = {.size = sizeof(blx_lease_opts),
			.ttl_ms = js_get_number(js, "ttlMs"),
			.timeout_ms = js_get_number(js, "timeoutMs"),
			.holder = js_get_string(js, "holder"),
			.flags = js_get_flag(js, "fair") ? BLX_LOCK_FAIR : 0}};
	struct task *task;

	if (given.value.data == NULL) {
		js->has_failed = true;
	} else if (value.len > 0) {
		memcpy(given.value.data, value.data, value.len);
	}
	task = task_begin(js, run_acquire, &given);
	if (task == NULL) {
		free(given.value.data);
	}
	task_start_wait(task);
	return NULL;
}

static napi_value trigger(struct js *js)
{
	struct arguments given = {.client = js_get_pointer(js, "client"),
		.name = js_get_string(js, "name"),
		.pattern = js_get_string(js, "pattern"),
		.opts.trigger = {.size = sizeof(blx_trigger_opts),
			.flags = js_get_flag(js, "existing") ? BLX_WATCH_INITIAL : 0,
			.ttl_ms = js_get_number(js, "ttlMs"),
			.wait_ms = js_get_number(js, "waitMs"),
			.idle_ms = js_get_number(js, "idleMs"),
			.holder = js_get_string(js, "holder")}};

	task_start_wait(task_begin(js, run_trigger, &given));
	return NULL;
}

static napi_value remove_trigger(struct js *js)
{
	struct arguments given = {.client = js_get_pointer(js, "client"),
		.name = js_get_string(js, "name"),
		.opts.timeout_ms = js_get_number(js, "timeoutMs")};

	task_start(task_begin(js, run_remove_trigger, &given));
	return NULL;
}

/* A watch needs no thread for this. Any other handle is freed here too if there is none. */
static napi_value free_handle(struct js *js)
{
	struct arguments given = {.handle = js_get_pointer(js, "record")};
	struct task *task = task_begin(js, run_free, &given);

	if (task != NULL) {
		owner_disown(js->owner, given.handle);
		if (given.handle->kind == HANDLE_WATCH || !thread_start(task_run, task)) {
			(void)task_run(task);
		}
	}
	return NULL;
}

const struct function blocking_functions[] = {{"open", open_client}, {"watch", open_watch},
	{"acquire", acquire}, {"trigger", trigger}, {"removeTrigger", remove_trigger},
	{"free", free_handle}, {NULL, NULL}};
