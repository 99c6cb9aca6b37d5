/* SPDX-License-Identifier: Apache-2.0 */
/* The entry point. The module has {version, attach}, and attach() returns the functions. */
#include "call.h"
#include "end.h"
#include "functions.h"

#include <stdlib.h>
#include <string.h>

#define FUNCTIONS_MAX 32

/* What a function of JavaScript stands for. */
struct binding {
	struct owner *owner;
	const struct function *function;
};

struct attachment {
	struct owner *owner;
	struct binding bindings[FUNCTIONS_MAX];
};

static napi_value js_finish(struct js *js, napi_value result)
{
	strings_free(js->strings);
	if (js->has_failed) { /* This does nothing if an exception is pending. */
		(void)napi_throw_error(
			js->env, NULL, "blixard: out of memory, or a wrong argument");
	}
	return js->has_failed ? NULL : result;
}

static napi_value on_function(napi_env env, napi_callback_info info)
{
	struct js js = {.env = env};
	const struct binding *binding = NULL;
	size_t count = 1;

	if (napi_get_cb_info(env, info, &count, &js.given, NULL, (void **)&binding) != napi_ok) {
		return NULL;
	}
	js.owner = binding->owner;
	return js_finish(&js, binding->function->run(&js));
}

static void function_add(
	struct js *js, napi_value object, const char *name, napi_callback run, void *data)
{
	napi_value function = NULL;

	if (!js->has_failed && js_check(js, napi_create_function(js->env, name, strlen(name), run,
						    data, &function))) {
		(void)js_check(js, napi_set_named_property(js->env, object, name, function));
	}
}

/* ---- attaching ------------------------------------------------------------------ */

#define CONSTANT(name)                                                                             \
	{                                                                                          \
#name, js_number(js, name)                                                         \
	}

static napi_value constants_of(struct js *js)
{
	return JS_OBJECT(js, CONSTANT(BLX_ECANCELED), CONSTANT(BLX_ECOMPACTED),
		CONSTANT(BLX_ECONFLICT), CONSTANT(BLX_ENOENT), CONSTANT(BLX_ETIMEOUT),
		CONSTANT(BLX_EVENT_PUT), CONSTANT(BLX_EVENT_DELETE), CONSTANT(BLX_EVENT_SYNCED),
		CONSTANT(BLX_EVENT_COMPACTED), CONSTANT(BLX_FOREVER),
		CONSTANT(BLX_OUTCOME_NOT_APPLIED), CONSTANT(BLX_TIMEOUT_DEFAULT_MS));
}

static napi_value functions_of(struct js *js, struct attachment *attachment)
{
	static const struct function *const lists[] = {
		request_functions, blocking_functions, instant_functions, poller_functions};
	napi_value object = JS_OBJECT(js, {"constants", constants_of(js)});
	size_t count = 0;

	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
		for (const struct function *at = lists[i]; at->name != NULL; at++) {
			if (count == FUNCTIONS_MAX) {
				js->has_failed = true;
				return NULL;
			}
			attachment->bindings[count] = (struct binding){attachment->owner, at};
			function_add(
				js, object, at->name, on_function, &attachment->bindings[count++]);
		}
	}
	return object;
}

/* It does not keep the process alive. node frees it at the end of the environment. */
static napi_threadsafe_function listener_of(
	struct js *js, const char *name, napi_threadsafe_function_call_js deliver)
{
	napi_value function = js_get(js, name);
	napi_value label = js_string(js, "blixard");
	napi_threadsafe_function made = NULL;

	if (!js->has_failed &&
		js_check(js, napi_create_threadsafe_function(js->env, function, NULL, label, 0, 1,
				     NULL, NULL, NULL, deliver, &made))) {
		(void)js_check(js, napi_unref_threadsafe_function(js->env, made));
	}
	return made;
}

static void on_cleanup(void *data)
{
	struct attachment *attachment = data;

	owner_end(attachment->owner);
	free(attachment);
}

/* Cleanup hooks run in reverse order. So the owner's hook is added last, and runs while the
 * listeners are still valid. */
static napi_value attach(struct js *js, struct attachment *attachment)
{
	struct owner *owner = attachment->owner;
	const char *file = js_get_string(js, "library");
	const char *why = file != NULL ? library_load(&owner->blx, file) : NULL;

	if (why != NULL) {
		(void)napi_throw_error(js->env, NULL, why);
	}
	js->has_failed = js->has_failed || file == NULL || why != NULL;
	owner->on_call = listener_of(js, "onCall", call_deliver);
	owner->on_readable = listener_of(js, "onReadable", poller_deliver);
	if (js->has_failed ||
		!js_check(js, napi_add_env_cleanup_hook(js->env, on_cleanup, attachment))) {
		owner_unref(owner);
		free(attachment);
		return NULL;
	}
	return functions_of(js, attachment);
}

static napi_value on_attach(napi_env env, napi_callback_info info)
{
	struct js js = {.env = env};
	struct attachment *attachment = calloc(1, sizeof *attachment);
	size_t count = 1;

	if (attachment != NULL &&
		js_check(&js, napi_get_cb_info(env, info, &count, &js.given, NULL, NULL))) {
		attachment->owner = owner_create();
	}
	if (attachment == NULL || attachment->owner == NULL) {
		free(attachment);
		js.has_failed = true;
		return js_finish(&js, NULL);
	}
	return js_finish(&js, attach(&js, attachment));
}

__attribute__((visibility("default"))) napi_value napi_register_module_v1(
	napi_env env, napi_value exports);

napi_value napi_register_module_v1(napi_env env, napi_value exports)
{
	struct js js = {.env = env};
	napi_value version = js_number(&js, ADDON_VERSION);

	function_add(&js, exports, "attach", on_attach, NULL);
	if (!js.has_failed) {
		(void)js_check(&js, napi_set_named_property(env, exports, "version", version));
	}
	return js_finish(&js, exports);
}
