/* SPDX-License-Identifier: Apache-2.0 */
/* The calls that have an asynchronous form in the library, and their results. */
#include "call.h"
#include "functions.h"

#include <stdlib.h>
#include <string.h>

/* ---- results -------------------------------------------------------------------- */

static napi_value number_convert(struct js *js, const struct call *call)
{
	return js_bigint(js, call->number);
}

static napi_value text_convert(struct js *js, const struct call *call)
{
	return js_string(js, call->result);
}

static napi_value value_convert(struct js *js, const struct call *call)
{
	const struct library *blx = &js->owner->blx;
	const blx_value *value = call->result;

	return JS_OBJECT(js,
		{"data", js_bytes(js, true, blx->value_data(value), blx->value_len(value))},
		{"revision", js_bigint(js, blx->value_revision(value))},
		{"version", js_bigint(js, blx->value_version(value))});
}

static napi_value list_convert(struct js *js, const struct call *call)
{
	const struct library *blx = &js->owner->blx;
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	napi_value entries = js_array(js);

	for (size_t i = 0; !js->has_failed && blx->list_at(call->result, i, &entry) == 0; i++) {
		napi_value data = js_bytes(js, entry.has_value, entry.value, entry.value_len);

		js_set_item(js, entries, i,
			JS_OBJECT(js, {"name", js_path(js, entry.name)}, {"data", data},
				{"revision", js_bigint(js, entry.revision)}));
	}
	return JS_OBJECT(js, {"revision", js_bigint(js, blx->list_revision(call->result))},
		{"entries", entries});
}

static napi_value txn_convert(struct js *js, const struct call *call)
{
	const struct library *blx = &js->owner->blx;
	blx_txn_op_result op = BLX_TXN_OP_RESULT_INIT;
	napi_value results = js_array(js);

	for (size_t i = 0; !js->has_failed && blx->txn_result_at(call->result, i, &op) == 0; i++) {
		js_set_item(js, results, i,
			JS_OBJECT(js, {"existed", js_flag(js, op.existed == 1)},
				{"data", js_bytes(js, op.value != NULL, op.value, op.value_len)}));
	}
	return JS_OBJECT(js, {"succeeded", js_flag(js, blx->txn_result_succeeded(call->result))},
		{"revision", js_bigint(js, blx->txn_result_revision(call->result))},
		{"results", results});
}

static void text_free(const struct library *blx, void *result)
{
	free(result);
}

static void value_free(const struct library *blx, void *result)
{
	blx->value_free(result);
}

static void list_free(const struct library *blx, void *result)
{
	blx->list_free(result);
}

static void txn_free(const struct library *blx, void *result)
{
	blx->txn_result_free(result);
}

/* ---- callbacks ------------------------------------------------------------------ */

static void end_with(struct call *call, int code, const blx_error *error,
	const struct result_type *type, void *result)
{
	call->type = type;
	call->result = result;
	call_end(call, code, error);
}

static void on_number(int code, const blx_error *error, uint64_t number, void *data)
{
	static const struct result_type type = {number_convert, NULL};
	struct call *call = data;

	call->number = number;
	end_with(call, code, error, &type, NULL);
}

static void on_text(int code, const blx_error *error, const char *text, void *data)
{
	static const struct result_type type = {text_convert, text_free};
	char *copy = text != NULL ? strdup(text) : NULL;

	end_with(data, code >= 0 && copy == NULL ? BLX_ENOMEM : code, error, &type, copy);
}

static void on_value(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	static const struct result_type type = {value_convert, value_free};
	struct call *call = data;

	end_with(
		call, code, error, &type, value != NULL ? call->owner->blx.value_ref(value) : NULL);
}

static void on_list(int code, const blx_error *error, blx_list *list, void *data)
{
	static const struct result_type type = {list_convert, list_free};

	end_with(data, code, error, &type, list);
}

static void on_txn(int code, const blx_error *error, blx_txn_result *result, void *data)
{
	static const struct result_type type = {txn_convert, txn_free};

	end_with(data, code, error, &type, result);
}

/* ---- requests ------------------------------------------------------------------- */

/* Begins a call, and passes it to NAME_async() after the client and the other arguments. Those must
 * have been read before. The callback may end the call before the function has returned, so the
 * function gets an error of its own. */
#define START(js, name, ...)                                                                       \
	do {                                                                                       \
		blx_client *client = js_get_pointer(js, "client");                                 \
		struct call *call = call_begin(js, sizeof *call);                                  \
		blx_error error = BLX_ERROR_INIT;                                                  \
		int code = call == NULL ? 0                                                        \
					: (js)->owner->blx.name##_async(                           \
						  client, __VA_ARGS__, call, &call->op, &error);   \
                                                                                                   \
		if (code < 0) {                                                                    \
			call_end(call, code, &error);                                              \
		}                                                                                  \
	} while (0)

static int consistency_of(struct js *js)
{
	return js_get_flag(js, "local") ? BLX_READ_LOCAL : BLX_READ_LINEARIZABLE;
}

static blx_write_opts write_opts_of(struct js *js)
{
	return (blx_write_opts){.size = sizeof(blx_write_opts),
		.timeout_ms = js_get_number(js, "timeoutMs"),
		.flags = js_get_flag(js, "tree") ? BLX_DELETE_TREE : 0,
		.lease_id = js_get_bigint(js, "lease"),
		.ttl_ms = js_get_number(js, "ttlMs")};
}

static napi_value get(struct js *js)
{
	const char *path = js_get_string(js, "path");
	blx_read_opts opts = {.size = sizeof opts,
		.timeout_ms = js_get_number(js, "timeoutMs"),
		.consistency = consistency_of(js)};

	START(js, get, path, &opts, on_value);
	return NULL;
}

static napi_value list(struct js *js)
{
	const char *path = js_get_string(js, "path");
	blx_list_opts opts = {.size = sizeof opts,
		.timeout_ms = js_get_number(js, "timeoutMs"),
		.consistency = consistency_of(js)};

	START(js, list_children, path, &opts, on_list);
	return NULL;
}

/* It has at most one condition: "expect", "revision" or "absent". */
static napi_value put(struct js *js)
{
	const char *path = js_get_string(js, "path");
	struct bytes value = js_get_bytes(js, "data");
	struct bytes expect = js_get_bytes(js, "expect");
	uint64_t revision = js_get_bigint(js, "revision");
	blx_write_opts opts = write_opts_of(js);

	if (js_get(js, "expect") != NULL) {
		START(js, cas, path, expect.data, expect.len, value.data, value.len, &opts,
			on_number);
	} else if (js_get(js, "revision") != NULL) {
		START(js, cas_revision, path, revision, value.data, value.len, &opts, on_number);
	} else if (js_get_flag(js, "absent")) {
		START(js, put_if_absent, path, value.data, value.len, &opts, on_number);
	} else {
		START(js, put, path, value.data, value.len, &opts, on_number);
	}
	return NULL;
}

static napi_value delete_path(struct js *js)
{
	const char *path = js_get_string(js, "path");
	blx_write_opts opts = write_opts_of(js);

	START(js, delete, path, &opts, on_number);
	return NULL;
}

/* The library remembers an error while building, and the commit returns it. */
static void step_add(struct js *js, blx_txn *txn)
{
	const struct library *blx = &js->owner->blx;
	const struct {
		const char *kind;
		int (*add)(blx_txn *txn, const char *path);
	} of_path[] = {{"ifAbsent", blx->txn_if_absent}, {"ifExists", blx->txn_if_exists},
		{"delete", blx->txn_delete}, {"deleteTree", blx->txn_delete_tree},
		{"get", blx->txn_get}};
	const char *kind = js_get_string(js, "kind");
	const char *path = js_get_string(js, "path");
	struct bytes value = js_get_bytes(js, "data");

	for (size_t i = 0; kind != NULL && i < sizeof of_path / sizeof of_path[0]; i++) {
		if (strcmp(kind, of_path[i].kind) == 0) {
			(void)of_path[i].add(txn, path);
			return;
		}
	}
	kind = kind != NULL ? kind : "";
	if (strcmp(kind, "put") == 0) {
		(void)blx->txn_put(txn, path, value.data, value.len);
	} else if (strcmp(kind, "ifValue") == 0) {
		(void)blx->txn_if_value(txn, path, value.data, value.len);
	} else if (strcmp(kind, "ifRevision") == 0) {
		(void)blx->txn_if_revision(txn, path, js_get_bigint(js, "revision"));
	} else if (strcmp(kind, "ifHeld") == 0) {
		(void)blx->txn_if_held(txn, js_get_pointer(js, "lock"));
	} else if (strcmp(kind, "otherwise") == 0) {
		(void)blx->txn_else(txn);
	} else {
		js->has_failed = true;
	}
}

static napi_value commit(struct js *js)
{
	const struct library *blx = &js->owner->blx;
	blx_write_opts opts = write_opts_of(js);
	napi_value given = js->given;
	napi_value steps = js_get(js, "steps");
	uint32_t count = js_length(js, steps);
	blx_txn *txn = NULL;

	js->has_failed = js->has_failed || blx->txn_create(&txn) != 0;
	for (uint32_t i = 0; !js->has_failed && i < count; i++) {
		js->given = js_item(js, steps, i);
		step_add(js, txn);
	}
	js->given = given;
	START(js, txn_commit, txn, &opts, on_txn);
	blx->txn_free(txn);
	return NULL;
}

static napi_value grant(struct js *js)
{
	blx_write_opts opts = write_opts_of(js);

	START(js, lease_grant, opts.ttl_ms, NULL, opts.timeout_ms, on_number);
	return NULL;
}

static napi_value renew(struct js *js)
{
	blx_write_opts opts = write_opts_of(js);

	START(js, lease_renew, opts.lease_id, opts.timeout_ms, on_number);
	return NULL;
}

static napi_value revoke(struct js *js)
{
	blx_write_opts opts = write_opts_of(js);

	START(js, lease_revoke, opts.lease_id, opts.timeout_ms, on_number);
	return NULL;
}

static napi_value status(struct js *js)
{
	uint32_t timeout_ms = js_get_number(js, "timeoutMs");

	START(js, status, timeout_ms, on_text);
	return NULL;
}

const struct function request_functions[] = {{"get", get}, {"list", list}, {"put", put},
	{"delete", delete_path}, {"commit", commit}, {"grant", grant}, {"renew", renew},
	{"revoke", revoke}, {"status", status}, {NULL, NULL}};
