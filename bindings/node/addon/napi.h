/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of Node-API that the addon uses, at most of version 6. Its ABI is stable, and node has
 * the symbols, so the build needs nothing of Node.js. tests/bindings/napi.sh compares these
 * declarations with node's own header.
 */
#ifndef BLX_NODE_NAPI_H
#define BLX_NODE_NAPI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifndef SRC_NODE_API_H_
typedef enum { napi_ok = 0 } napi_status;
typedef enum { napi_undefined = 0, napi_null = 1 } napi_valuetype;
typedef enum { napi_tsfn_nonblocking = 0 } napi_threadsafe_function_call_mode;
#endif

typedef struct napi_env__ *napi_env;
typedef struct napi_value__ *napi_value;
typedef struct napi_callback_info__ *napi_callback_info;
typedef struct napi_threadsafe_function__ *napi_threadsafe_function;

typedef napi_value (*napi_callback)(napi_env env, napi_callback_info info);
typedef void (*napi_finalize)(napi_env env, void *data, void *hint);
typedef void (*napi_threadsafe_function_call_js)(
	napi_env env, napi_value function, void *context, void *data);

/* Reading values */
napi_status napi_get_cb_info(napi_env env, napi_callback_info info, size_t *count,
	napi_value *ret_arguments, napi_value *ret_this, void **ret_data);
napi_status napi_typeof(napi_env env, napi_value value, napi_valuetype *ret);
napi_status napi_get_named_property(
	napi_env env, napi_value object, const char *name, napi_value *ret);
napi_status napi_get_array_length(napi_env env, napi_value array, uint32_t *ret);
napi_status napi_get_element(napi_env env, napi_value array, uint32_t index, napi_value *ret);
napi_status napi_get_value_bool(napi_env env, napi_value value, bool *ret);
napi_status napi_get_value_int64(napi_env env, napi_value value, int64_t *ret);
napi_status napi_get_value_bigint_uint64(
	napi_env env, napi_value value, uint64_t *ret, bool *ret_is_lossless);
napi_status napi_get_value_string_utf8(
	napi_env env, napi_value value, char *ret, size_t size, size_t *ret_len);
napi_status napi_get_buffer_info(napi_env env, napi_value value, void **ret, size_t *ret_len);

/* Making values */
napi_status napi_get_null(napi_env env, napi_value *ret);
napi_status napi_get_boolean(napi_env env, bool value, napi_value *ret);
napi_status napi_create_int64(napi_env env, int64_t value, napi_value *ret);
napi_status napi_create_bigint_uint64(napi_env env, uint64_t value, napi_value *ret);
napi_status napi_create_string_utf8(napi_env env, const char *text, size_t len, napi_value *ret);
napi_status napi_create_buffer_copy(
	napi_env env, size_t len, const void *bytes, void **ret_bytes, napi_value *ret);
napi_status napi_create_object(napi_env env, napi_value *ret);
napi_status napi_create_array(napi_env env, napi_value *ret);
napi_status napi_create_function(
	napi_env env, const char *name, size_t len, napi_callback cb, void *data, napi_value *ret);
napi_status napi_set_named_property(
	napi_env env, napi_value object, const char *name, napi_value value);
napi_status napi_set_element(napi_env env, napi_value array, uint32_t index, napi_value value);

/* Calls and exceptions */
napi_status napi_call_function(napi_env env, napi_value self, napi_value function, size_t count,
	const napi_value *arguments, napi_value *ret);
napi_status napi_throw_error(napi_env env, const char *code, const char *message);
napi_status napi_get_and_clear_last_exception(napi_env env, napi_value *ret);

/* The environment: the main thread, or a worker */
napi_status napi_add_env_cleanup_hook(napi_env env, void (*hook)(void *data), void *data);
napi_status napi_create_threadsafe_function(napi_env env, napi_value function,
	napi_value async_resource, napi_value async_name, size_t queue_max, size_t threads,
	void *finalize_data, napi_finalize finalize, void *context,
	napi_threadsafe_function_call_js deliver, napi_threadsafe_function *ret);
napi_status napi_call_threadsafe_function(
	napi_threadsafe_function function, void *data, napi_threadsafe_function_call_mode mode);
napi_status napi_ref_threadsafe_function(napi_env env, napi_threadsafe_function function);
napi_status napi_unref_threadsafe_function(napi_env env, napi_threadsafe_function function);

#endif
