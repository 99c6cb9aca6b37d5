/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ZooKeeper, for loop.h. A connection is a session, which performs its requests in their order. A
 * request has no timeout: it ends when the session loses its connection.
 */
#include "loop.h"
#include "zookeeper_session.h"

#include <stdlib.h>
#include <string.h>

struct call {
	zhandle_t *session; /* borrowed, as are the path and the value */
	const char *path;
	const void *value;
	int len;
	unsigned creations; /* that were tried */
	bench_done_cb cb;
	void *data;
};

static void *zookeeper_open(const char *address, const char *credentials)
{
	(void)credentials;
	return zookeeper_session_open(address);
}

static void zookeeper_end(void *connection)
{
	(void)zookeeper_close(connection);
}

static struct call *call_create(void *connection, const char *path, bench_done_cb cb, void *data)
{
	struct call *call = malloc(sizeof *call);

	if (call != NULL) {
		*call = (struct call){.session = connection, .path = path, .cb = cb, .data = data};
	}
	return call;
}

static void call_finish(struct call *call, int code)
{
	struct call own = *call;

	free(call);
	own.cb(code, own.data);
}

/* For a request that another one follows, whose result then tells a failure. */
static void ignore_result(int code, const char *path, const void *data)
{
	(void)code;
	(void)path;
	(void)data;
}

/* Some of them may exist. */
static int create_ancestors(const struct call *call)
{
	char path[BENCH_PATH_SIZE];
	const char *end = call->path;
	int rv = ZOK;

	while (rv == ZOK && (end = strchr(end + 1, '/')) != NULL) {
		(void)snprintf(path, sizeof path, "%.*s", (int)(end - call->path), call->path);
		rv = zoo_acreate(call->session, path, NULL, -1, &ZOO_OPEN_ACL_UNSAFE,
			ZOO_PERSISTENT, ignore_result, NULL);
	}
	return rv;
}

static void on_set(int code, const struct Stat *stat, const void *data);

static int start_set(struct call *call)
{
	return zoo_aset(call->session, call->path, call->value, call->len, -1, on_set, call);
}

/* Repeats the put if another writer was faster, or if a parent was missing. */
static void on_created(int code, const char *path, const void *data)
{
	struct call *call = (struct call *)data;

	(void)path;
	if (code == ZNODEEXISTS || (code == ZNONODE && create_ancestors(call) == ZOK)) {
		code = start_set(call);
		if (code == ZOK) {
			return;
		}
	}
	call_finish(call, code);
}

/* ZooKeeper sets only nodes that exist, so the first put of a key costs a second request. */
static void on_set(int code, const struct Stat *stat, const void *data)
{
	struct call *call = (struct call *)data;

	(void)stat;
	if (code == ZNONODE && call->creations++ < 2) {
		code = zoo_acreate(call->session, call->path, call->value, call->len,
			&ZOO_OPEN_ACL_UNSAFE, ZOO_PERSISTENT, on_created, call);
		if (code == ZOK) {
			return;
		}
	}
	call_finish(call, code);
}

static int zookeeper_put(void *connection, const char *path, const void *value, size_t len,
	uint32_t timeout_ms, bench_done_cb cb, void *data)
{
	struct call *call = call_create(connection, path, cb, data);
	int rv;

	(void)timeout_ms;
	if (call == NULL) {
		return ZSYSTEMERROR;
	}
	call->value = value;
	call->len = (int)len;
	rv = start_set(call);
	if (rv != ZOK) {
		free(call);
	}
	return rv;
}

static void on_read(int code, const char *value, int len, const struct Stat *stat, const void *data)
{
	(void)value;
	(void)len;
	(void)stat;
	call_finish((struct call *)data, code);
}

/* The nearest to a linearizable read that ZooKeeper has is a sync before it. A sync asks the
 * leader but no quorum, so the read can be stale at a leader that has been deposed. */
static int zookeeper_get(void *connection, const char *path, bool consistent, uint32_t timeout_ms,
	bench_done_cb cb, void *data)
{
	struct call *call = call_create(connection, path, cb, data);
	int rv = call != NULL ? ZOK : ZSYSTEMERROR;

	(void)timeout_ms;
	if (rv == ZOK && consistent) {
		rv = zoo_async(connection, path, ignore_result, NULL);
	}
	if (rv == ZOK) {
		rv = zoo_aget(connection, path, 0, on_read, call);
	}
	if (rv != ZOK) {
		free(call);
	}
	return rv;
}

const struct bench_api bench_zookeeper = {
	.open = zookeeper_open, .put = zookeeper_put, .get = zookeeper_get, .close = zookeeper_end};
