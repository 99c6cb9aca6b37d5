/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that return their result at once. One that can fail returns {error} or {result}. */
#include "call.h"
#include "end.h"
#include "functions.h"

#include <stdlib.h>

static napi_value failure(struct js *js, int code, const blx_error *error)
{
	return JS_OBJECT(js, {"error", js_error(js, code, error)});
}

static napi_value success(struct js *js, napi_value result)
{
	return JS_OBJECT(js, {"result", result});
}

/* ---- the library ---------------------------------------------------------------- */

static napi_value describe_code(struct js *js)
{
	const struct library *blx = &js->owner->blx;
	int code = (int)js_get_number(js, "code");

	return JS_OBJECT(js, {"name", js_string(js, blx->err_name(code))},
		{"message", js_string(js, blx->strerror(code))},
		{"temporary", js_flag(js, blx->err_is_temporary(code))});
}

static napi_value parse_duration(struct js *js)
{
	blx_error error = BLX_ERROR_INIT;
	uint64_t ms = 0;
	int rv = js->owner->blx.parse_quantity(
		js_get_string(js, "text"), BLX_QUANTITY_MS, 0, BLX_FOREVER, &ms, NULL, &error);

	return rv < 0 ? failure(js, rv, &error) : success(js, js_number(js, (int64_t)ms));
}

/* The result is the index of "text" in "names". */
static napi_value parse_name(struct js *js)
{
	blx_error error = BLX_ERROR_INIT;
	const char *text = js_get_string(js, "text");
	napi_value given = js_get(js, "names");
	uint32_t count = js_length(js, given);
	const char **names = (const char **)calloc((size_t)count + 1, sizeof *names);
	size_t index = 0;
	int rv = BLX_ENOMEM;

	if (names != NULL) {
		for (uint32_t i = 0; i < count; i++) {
			names[i] = js_to_string(js, js_item(js, given, i));
		}
		rv = js->owner->blx.parse_name(text, names, &index, &error);
	}
	free((void *)names);
	return rv < 0 ? failure(js, rv, &error) : success(js, js_number(js, (int64_t)index));
}

static napi_value next_event(struct js *js)
{
	blx_watch *watch = js_get_pointer(js, "watch");
	blx_error error = BLX_ERROR_INIT;
	blx_event event = BLX_EVENT_INIT;
	int rv = js->owner->blx.watch_next(watch, 0, &event, &error);

	return rv < 0 ? failure(js, rv, &error) : success(js, js_event(js, &event));
}

static napi_value lock_left_ms(struct js *js)
{
	blx_lock *lock = js_get_pointer(js, "lock");

	return lock != NULL ? js_number(js, js->owner->blx.lock_left_ms(lock)) : NULL;
}

/* ---- calls in progress ---------------------------------------------------------- */

/* Ends a wait. A trigger's handler may finish. */
static napi_value stop(struct js *js)
{
	int64_t id = js_get_number(js, "id");
	struct call *call;

	owner_lock(js->owner);
	call = call_find(js->owner, id);
	if (call != NULL) {
		call_stop(call);
	}
	owner_unlock(js->owner);
	return NULL;
}

/* Acknowledges a trigger's event, or refuses it and all later ones. */
static napi_value answer(struct js *js)
{
	int64_t id = js_get_number(js, "id");
	bool is_handled = js_get_flag(js, "isHandled");
	struct call *call;

	owner_lock(js->owner);
	call = call_find(js->owner, id);
	if (call != NULL) {
		call_answer(call, is_handled ? BLX_TRIGGER_ACK : BLX_TRIGGER_FAIL);
	}
	owner_unlock(js->owner);
	return NULL;
}

static napi_value keep_alive(struct js *js)
{
	napi_threadsafe_function function = js->owner->on_call;

	(void)js_check(js, js_get_flag(js, "is")
				   ? napi_ref_threadsafe_function(js->env, function)
				   : napi_unref_threadsafe_function(js->env, function));
	return NULL;
}

static napi_value prepare_exit(struct js *js)
{
	owner_exit(js->owner);
	return NULL;
}

const struct function instant_functions[] = {{"describeCode", describe_code},
	{"parseDuration", parse_duration}, {"parseName", parse_name}, {"nextEvent", next_event},
	{"lockLeftMs", lock_left_ms}, {"stop", stop}, {"answer", answer}, {"keepAlive", keep_alive},
	{"exit", prepare_exit}, {NULL, NULL}};
