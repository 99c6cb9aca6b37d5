/* SPDX-License-Identifier: Apache-2.0 */
#include "call.h"

#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct call *call_begin(struct js *js, size_t size)
{
	struct owner *owner = js->owner;
	int64_t id = js_get_number(js, "id");
	struct call *call = js->has_failed ? NULL : calloc(1, size);

	if (call == NULL) {
		js->has_failed = true;
		return NULL;
	}
	*call = (struct call){.references = 1,
		.owner = owner,
		.id = id,
		.stop_fd = -1,
		.link = &owner->calls,
		.verdict = VERDICT_NONE,
		.error = BLX_ERROR_INIT};
	owner_ref(owner);
	owner_lock(owner);
	call->next = owner->calls;
	if (call->next != NULL) {
		call->next->link = &call->next;
	}
	owner->calls = call;
	owner_unlock(owner);
	return call;
}

static void call_unref(struct call *call)
{
	struct owner *owner = call->owner;

	if (atomic_fetch_sub(&call->references, 1) > 1) {
		return;
	}
	if (call->result != NULL && call->type->free != NULL) {
		call->type->free(&owner->blx, call->result);
	}
	if (call->stop_fd >= 0) {
		(void)close(call->stop_fd);
	}
	owner->blx.op_free(call->op);
	free(call);
	owner_unref(owner);
}

/* Needs the owner's mutex, so that the function stays valid. Returns whether it was queued. */
static bool call_send(struct call *call)
{
	if (call->owner->has_ended) {
		return false;
	}
	atomic_fetch_add(&call->references, 1);
	if (napi_call_threadsafe_function(call->owner->on_call, call, napi_tsfn_nonblocking) !=
		napi_ok) {
		atomic_fetch_sub(&call->references, 1);
		return false;
	}
	return true;
}

void call_end(struct call *call, int code, const blx_error *error)
{
	struct owner *owner = call->owner;

	call->code = code;
	if (error != NULL && error != &call->error) {
		call->error = *error;
	}
	owner_lock(owner);
	*call->link = call->next;
	if (call->next != NULL) {
		call->next->link = call->link;
	}
	call->link = NULL;
	(void)call_send(call);
	(void)pthread_cond_broadcast(&owner->changed);
	owner_unlock(owner);
	call_unref(call);
}

struct call *call_find(const struct owner *owner, int64_t id)
{
	struct call *call = owner->calls;

	while (call != NULL && call->id != id) {
		call = call->next;
	}
	return call;
}

void call_stop(struct call *call)
{
	call->owner->blx.op_cancel(call->op);
	if (call->stop_fd >= 0) {
		(void)eventfd_write(call->stop_fd, 1);
	}
}

void call_answer(struct call *call, int verdict)
{
	if (call->verdict != BLX_TRIGGER_FAIL) {
		call->verdict = verdict;
		(void)pthread_cond_broadcast(&call->owner->changed);
	}
}

int call_offer(const blx_event *event, void *data)
{
	struct call *call = data;
	struct owner *owner = call->owner;
	int verdict;

	owner_lock(owner);
	call->event = event;
	if (call->verdict == VERDICT_NONE && !call_send(call)) {
		call->verdict = BLX_TRIGGER_FAIL;
	}
	while (call->verdict == VERDICT_NONE) {
		(void)pthread_cond_wait(&owner->changed, &owner->mutex);
	}
	verdict = call->verdict;
	call->verdict = verdict == BLX_TRIGGER_FAIL ? verdict : VERDICT_NONE;
	call->event = NULL;
	owner_unlock(owner);
	return verdict;
}

/* ---- in JavaScript -------------------------------------------------------------- */

/* Memory may lack for a large result. The call then fails, and the process continues. */
static void js_recover(struct js *js)
{
	napi_value exception;

	(void)napi_get_and_clear_last_exception(js->env, &exception);
	js->has_failed = false;
}

static void listener_run(struct js *js, napi_value listener, const struct call *call,
	napi_value error, napi_value result, bool is_event)
{
	napi_value arguments[] = {js_number(js, call->id), error != NULL ? error : js_null(js),
		result != NULL ? result : js_null(js), js_flag(js, is_event)};
	napi_value self = js_null(js);

	if (!js->has_failed) {
		(void)napi_call_function(js->env, self, listener, 4, arguments, NULL);
	}
}

static void end_deliver(struct js *js, napi_value listener, const struct call *call)
{
	bool has_result = call->code >= 0 && call->type != NULL;
	napi_value result = has_result ? call->type->convert(js, call) : NULL;
	blx_error lack = {.size = sizeof lack, .outcome = BLX_OUTCOME_UNKNOWN};

	if (js->has_failed) {
		js_recover(js);
		listener_run(js, listener, call, js_error(js, BLX_ENOMEM, &lack), NULL, false);
	} else {
		listener_run(js, listener, call,
			call->code < 0 ? js_error(js, call->code, &call->error) : NULL, result,
			false);
	}
}

/* The message of an event may be late, if the event was refused meanwhile. The call has then either
 * ended, which its next message repeats, or it has nothing to tell. */
static void message_deliver(struct js *js, napi_value listener, struct call *call)
{
	struct owner *owner = call->owner;
	napi_value event = NULL;
	bool has_ended;

	owner_lock(owner);
	has_ended = call->link == NULL;
	if (call->event != NULL && call->verdict == VERDICT_NONE) {
		event = js_event(js, call->event);
	}
	if (js->has_failed) {
		js_recover(js);
		call_answer(call, BLX_TRIGGER_FAIL);
		event = NULL;
	}
	owner_unlock(owner);
	if (event != NULL) {
		listener_run(js, listener, call, NULL, event, true);
	} else if (has_ended) {
		end_deliver(js, listener, call);
	}
}

/* env is NULL for the messages that are still queued at the end. */
void call_deliver(napi_env env, napi_value listener, void *context, void *data)
{
	struct call *call = data;
	struct js js = {.env = env, .owner = call->owner};

	if (env != NULL && !call->owner->has_ended) {
		message_deliver(&js, listener, call);
	}
	call_unref(call);
}
