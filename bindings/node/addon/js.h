/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Converts between C and JavaScript. Any call of Node-API fails once its worker is being
 * terminated. So the first failure is noted, and later conversions do nothing.
 */
#ifndef BLX_NODE_JS_H
#define BLX_NODE_JS_H

#include "napi.h"

#include <blixard/watch.h>

struct owner;

/* The strings that were read from JavaScript. */
struct strings {
	struct strings *next; /* owned */
	char text[];
};

struct js {
	napi_env env;
	struct owner *owner;
	napi_value given;        /* the object whose properties are the arguments */
	struct strings *strings; /* owned */
	bool has_failed;
};

struct bytes {
	void *data; /* borrowed from JavaScript */
	size_t len;
};

/* Returns whether all has succeeded so far. */
bool js_check(struct js *js, napi_status status);
void strings_free(struct strings *strings);

/* Each reads an argument. One that is null or missing gives zero. */
napi_value js_get(struct js *js, const char *name);
const char *js_get_string(struct js *js, const char *name);
struct bytes js_get_bytes(struct js *js, const char *name);
bool js_get_flag(struct js *js, const char *name);
int64_t js_get_number(struct js *js, const char *name);
uint64_t js_get_bigint(struct js *js, const char *name);
void *js_get_pointer(struct js *js, const char *name);
uint32_t js_length(struct js *js, napi_value array);
napi_value js_item(struct js *js, napi_value array, uint32_t index);
const char *js_to_string(struct js *js, napi_value value);

/* Each makes a value. */
napi_value js_null(struct js *js);
napi_value js_flag(struct js *js, bool value);
napi_value js_number(struct js *js, int64_t value);
napi_value js_bigint(struct js *js, uint64_t value);
napi_value js_string(struct js *js, const char *text);
/* null unless exists. */
napi_value js_bytes(struct js *js, bool exists, const void *data, size_t len);
/* A path need not be UTF-8, so it goes as bytes. text may be NULL. */
napi_value js_path(struct js *js, const char *text);
napi_value js_array(struct js *js);
napi_value js_error(struct js *js, int code, const blx_error *error);
napi_value js_event(struct js *js, const blx_event *event);
void js_set_item(struct js *js, napi_value array, size_t index, napi_value value);

struct property {
	const char *name; /* NULL ends a list */
	napi_value value;
};

napi_value js_object(struct js *js, const struct property *properties);
#define JS_OBJECT(js, ...) js_object(js, (const struct property[]){__VA_ARGS__, {NULL, NULL}})

#endif
