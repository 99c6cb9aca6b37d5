/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The functions that the package calls. Each takes one object of arguments, and one that is missing
 * is zero. The package is installed apart from the addon, so a function and its arguments stay once
 * they are released. Increase ADDON_VERSION when you add one.
 */
#ifndef BLX_NODE_FUNCTIONS_H
#define BLX_NODE_FUNCTIONS_H

#include "js.h"

#define ADDON_VERSION 1

struct function {
	const char *name; /* NULL ends a list */
	/* May return NULL. If js has failed, the caller gets an exception. */
	napi_value (*run)(struct js *js);
};

extern const struct function request_functions[];  /* the library calls back */
extern const struct function blocking_functions[]; /* each takes a thread */
extern const struct function instant_functions[];  /* they do not wait */
extern const struct function poller_functions[];

/* Runs the listener with the record of a handle. That may have been freed since, so it is a hint.
 */
void poller_deliver(napi_env env, napi_value listener, void *context, void *data);

#endif
