/* SPDX-License-Identifier: Apache-2.0 */
/* The store of this project, for loop.h: through its public API. */
#include "loop.h"

#include <blixard/blixard-client.h>
#include <stdio.h>
#include <stdlib.h>

struct call {
	bench_done_cb cb;
	void *data;
};

static void *own_open(const char *address, const char *credentials)
{
	blx_client_opts opts = BLX_CLIENT_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_client *client;

	opts.credentials = credentials;
	opts.writes_max = BLX_WRITES_MAX;
	if (blx_client_open(address, &opts, &client, &error) != 0) {
		fprintf(stderr, "bench: %s\n", error.message);
		return NULL;
	}
	return client;
}

static void own_close(void *connection)
{
	blx_client_free(connection);
}

static struct call *call_create(bench_done_cb cb, void *data)
{
	struct call *call = malloc(sizeof *call);

	if (call != NULL) {
		*call = (struct call){.cb = cb, .data = data};
	}
	return call;
}

static void finish(struct call *call, int code)
{
	struct call own = *call;

	free(call);
	own.cb(code, own.data);
}

static void on_written(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)error;
	(void)revision;
	finish(data, code);
}

static void on_read(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	(void)error;
	(void)value;
	(void)info;
	finish(data, code);
}

static int own_put(void *connection, const char *path, const void *value, size_t len,
	uint32_t timeout_ms, bench_done_cb cb, void *data)
{
	struct call *call = call_create(cb, data);
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	int rv = BLX_ENOMEM;

	opts.timeout_ms = timeout_ms;
	if (call != NULL) {
		rv = blx_put_async(
			connection, path, value, len, &opts, on_written, call, NULL, NULL);
	}
	if (rv != 0) {
		free(call);
	}
	return rv;
}

static void on_committed(int code, const blx_error *error, blx_txn_result *result, void *data)
{
	(void)error;
	blx_txn_result_free(result);
	finish(data, code);
}

static int own_put_all(void *connection, char paths[][BENCH_PATH_SIZE], unsigned count,
	const void *value, size_t len, uint32_t timeout_ms, bench_done_cb cb, void *data)
{
	struct call *call = call_create(cb, data);
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn *txn = NULL;
	int rv = call != NULL ? blx_txn_create(&txn) : BLX_ENOMEM;
	unsigned i;

	opts.timeout_ms = timeout_ms;
	for (i = 0; rv == 0 && i < count; i++) {
		rv = blx_txn_put(txn, paths[i], value, len);
	}
	if (rv == 0) {
		rv = blx_txn_commit_async(connection, txn, &opts, on_committed, call, NULL, NULL);
	}
	if (rv != 0) {
		free(call);
	}
	blx_txn_free(txn);
	return rv;
}

static int own_get(void *connection, const char *path, bool consistent, uint32_t timeout_ms,
	bench_done_cb cb, void *data)
{
	struct call *call = call_create(cb, data);
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	int rv = BLX_ENOMEM;

	opts.timeout_ms = timeout_ms;
	opts.consistency = consistent ? BLX_READ_LINEARIZABLE : BLX_READ_LOCAL;
	if (call != NULL) {
		rv = blx_get_async(connection, path, &opts, on_read, call, NULL, NULL);
	}
	if (rv != 0) {
		free(call);
	}
	return rv;
}

/* ---- watches --------------------------------------------------------------------------- */

struct own_watch {
	blx_watch *watch; /* owned */
	bench_event_cb cb;
	void *data;
};

static void on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	struct own_watch *watch = data;

	if (code != 0 && code != BLX_ECANCELED) {
		fprintf(stderr, "bench: a watch ended: %s\n", error->message);
		watch->cb(NULL, watch->data);
	} else if (code == 0 && event->kind == BLX_EVENT_COMPACTED) {
		watch->cb(NULL, watch->data);
	} else if (code == 0 && event->kind == BLX_EVENT_PUT) {
		watch->cb(event->value, watch->data);
	}
}

static void *own_watch(void *connection, const char *dir, bench_event_cb cb, void *data)
{
	struct own_watch *watch = malloc(sizeof *watch);
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	char pattern[BENCH_PATH_SIZE + sizeof "/**"];

	if (watch == NULL) {
		return NULL;
	}
	*watch = (struct own_watch){.cb = cb, .data = data};
	opts.on_event = on_event;
	opts.data = watch;
	(void)snprintf(pattern, sizeof pattern, "%s/**", dir);
	if (blx_watch_open(connection, pattern, &opts, &watch->watch, &error) != 0) {
		fprintf(stderr, "bench: %s\n", error.message);
		free(watch);
		return NULL;
	}
	return watch;
}

static void own_unwatch(void *data)
{
	struct own_watch *watch = data;

	blx_watch_free(watch->watch);
	free(watch);
}

const struct bench_api bench_blixard = {
	own_open, own_put, own_get, own_watch, own_unwatch, own_close, own_put_all};
