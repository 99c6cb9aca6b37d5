/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dqlite, for loop.h: a table of keys and values, with prepared statements.
 *
 * A database takes one write transaction at a time. So all writers must share one connection, whose
 * thread works through their queue. bench_dqlite commits each put alone. bench_dqlite_batched
 * commits all waiting puts together, as the leader of libblixard does.
 */
#include "dqlite_wire.h"
#include "loop.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define QUEUE_MAX 4096
#define ROWS_MAX  64 /* of one statement */

#define CREATE    "CREATE TABLE IF NOT EXISTS kv (key BLOB PRIMARY KEY, value BLOB) WITHOUT ROWID"
#define SELECT    "SELECT value FROM kv WHERE key = ?"
#define INSERT    "INSERT INTO kv VALUES (?, ?)"
#define ROW       ", (?, ?)"
#define UPDATE    " ON CONFLICT (key) DO UPDATE SET value = excluded.value"

struct call {
	const char *path;  /* borrowed, like the value */
	const void *value; /* NULL: a read */
	size_t len;
	bench_done_cb cb;
	void *data;
};

struct connection {
	struct wire wire;
	size_t batch_max;
	uint32_t select; /* prepared statements, like the next three */
	uint32_t begin;
	uint32_t commit;
	uint32_t upsert[1 + ROWS_MAX]; /* by the number of rows */
	struct call taken[QUEUE_MAX];  /* by the thread */
	pthread_t thread;

	pthread_mutex_t lock; /* for the fields below */
	pthread_cond_t changed;
	struct call queue[QUEUE_MAX];
	size_t count;
	bool is_closing;
};

/* ---- statements ------------------------------------------------------------------- */

static int prepare_all(struct connection *connection)
{
	char sql[sizeof INSERT + ROWS_MAX * sizeof ROW + sizeof UPDATE];
	char *end = stpcpy(sql, INSERT);
	struct wire *wire = &connection->wire;
	uint32_t create;
	int rv = wire_prepare(wire, CREATE, &create);

	rv = rv != 0 ? rv : wire_exec(wire, create, NULL, 0, -1);
	rv = rv != 0 ? rv : wire_prepare(wire, SELECT, &connection->select);
	rv = rv != 0 ? rv : wire_prepare(wire, "BEGIN", &connection->begin);
	rv = rv != 0 ? rv : wire_prepare(wire, "COMMIT", &connection->commit);
	for (size_t rows = 1; rv == 0 && rows <= ROWS_MAX; rows++) {
		memcpy(end, UPDATE, sizeof UPDATE);
		rv = wire_prepare(wire, sql, &connection->upsert[rows]);
		end = stpcpy(end, ROW);
	}
	return rv;
}

static struct iovec key_of(const struct call *call)
{
	return (struct iovec){(void *)call->path, strlen(call->path)};
}

static int upsert(struct connection *connection, const struct call *calls, size_t count)
{
	struct iovec params[2 * ROWS_MAX];

	for (size_t i = 0; i < count; i++) {
		params[2 * i] = key_of(&calls[i]);
		params[2 * i + 1] = (struct iovec){(void *)calls[i].value, calls[i].len};
	}
	return wire_exec(
		&connection->wire, connection->upsert[count], params, 2 * count, (int64_t)count);
}

static int commit_puts(struct connection *connection, const struct call *calls, size_t count)
{
	int rv;

	if (count <= ROWS_MAX) {
		return upsert(connection, calls, count);
	}
	rv = wire_exec(&connection->wire, connection->begin, NULL, 0, -1);
	for (size_t i = 0; rv == 0 && i < count; i += ROWS_MAX) {
		rv = upsert(connection, calls + i, count - i < ROWS_MAX ? count - i : ROWS_MAX);
	}
	return rv != 0 ? rv : wire_exec(&connection->wire, connection->commit, NULL, 0, -1);
}

/* ---- the thread of a connection --------------------------------------------------- */

/* Performs the first read, or the first batch of puts. Returns the number of these calls. */
static size_t perform_next(struct connection *connection, const struct call *calls, size_t count)
{
	struct iovec key = key_of(calls);
	size_t done = 1;
	int rv;

	if (calls->value == NULL) {
		rv = wire_query(&connection->wire, connection->select, &key, 1);
	} else {
		while (done < count && done < connection->batch_max && calls[done].value != NULL) {
			done++;
		}
		rv = commit_puts(connection, calls, done);
	}
	for (size_t i = 0; i < done; i++) {
		calls[i].cb(rv, calls[i].data);
	}
	return done;
}

/* Returns 0 when the connection closes. */
static size_t take_queue(struct connection *connection)
{
	size_t count;

	(void)pthread_mutex_lock(&connection->lock);
	while (connection->count == 0 && !connection->is_closing) {
		(void)pthread_cond_wait(&connection->changed, &connection->lock);
	}
	count = connection->count;
	connection->count = 0;
	memcpy(connection->taken, connection->queue, count * sizeof connection->queue[0]);
	(void)pthread_mutex_unlock(&connection->lock);
	return count;
}

static void *serve(void *data)
{
	struct connection *connection = data;
	size_t count;

	while ((count = take_queue(connection)) > 0) {
		for (size_t i = 0; i < count;) {
			i += perform_next(connection, connection->taken + i, count - i);
		}
	}
	return NULL;
}

/* ---- the table of loop.h ---------------------------------------------------------- */

static int enqueue(struct connection *connection, struct call call)
{
	bool fits;

	(void)pthread_mutex_lock(&connection->lock);
	fits = connection->count < QUEUE_MAX;
	if (fits) {
		connection->queue[connection->count++] = call;
		(void)pthread_cond_signal(&connection->changed);
	}
	(void)pthread_mutex_unlock(&connection->lock);
	return fits ? 0 : -1;
}

static int op_put(void *connection, const char *path, const void *value, size_t len,
	uint32_t timeout_ms, bench_done_cb cb, void *data)
{
	return enqueue(connection, (struct call){path, value, len, cb, data});
}

/* The leader answers without asking a quorum, so dqlite has no linearizable read. */
static int op_get(void *connection, const char *path, bool consistent, uint32_t timeout_ms,
	bench_done_cb cb, void *data)
{
	return consistent ? -1 : enqueue(connection, (struct call){path, NULL, 0, cb, data});
}

static struct connection *connection_open(const char *address, size_t batch_max)
{
	struct connection *connection = calloc(1, sizeof *connection);

	if (connection != NULL && wire_open(&connection->wire, address, "bench") == 0) {
		connection->batch_max = batch_max;
		(void)pthread_mutex_init(&connection->lock, NULL);
		(void)pthread_cond_init(&connection->changed, NULL);
		if (prepare_all(connection) == 0 &&
			pthread_create(&connection->thread, NULL, serve, connection) == 0) {
			return connection;
		}
		wire_close(&connection->wire);
	}
	free(connection);
	return NULL;
}

static void *op_open(const char *address, const char *credentials)
{
	return connection_open(address, 1);
}

static void *op_open_batched(const char *address, const char *credentials)
{
	return connection_open(address, QUEUE_MAX);
}

static void op_close(void *data)
{
	struct connection *connection = data;

	(void)pthread_mutex_lock(&connection->lock);
	connection->is_closing = true;
	(void)pthread_cond_signal(&connection->changed);
	(void)pthread_mutex_unlock(&connection->lock);
	(void)pthread_join(connection->thread, NULL);
	wire_close(&connection->wire);
	free(connection);
}

const struct bench_api bench_dqlite = {
	.open = op_open, .put = op_put, .get = op_get, .close = op_close};
const struct bench_api bench_dqlite_batched = {
	.open = op_open_batched, .put = op_put, .get = op_get, .close = op_close};
