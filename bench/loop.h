/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Closed loops of puts and reads, the same for each store that is measured: a writer starts its
 * next operation when the last one has ended. With every_ms it is an open loop: an operation
 * starts each every_ms, whether or not earlier ones have ended, which shows how long nothing is
 * answered.
 *
 * A connection calls back on one thread of its own, so the figures of a connection need no lock.
 */
#ifndef BLX_BENCH_LOOP_H
#define BLX_BENCH_LOOP_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BENCH_PATH_SIZE 64
#define BENCH_PUTS_MAX  9

/* code 0: done. Must be called once for each operation that was accepted. */
typedef void (*bench_done_cb)(int code, void *data);

/* An event of a watch. value: the new one, of at least 8 bytes. NULL: the watch has failed. */
typedef void (*bench_event_cb)(const void *value, void *data);

/* A store. put and get return 0, or another number if the operation was refused; cb then never
 * fires. The path and the value are valid until cb fires. open prints why it fails. */
struct bench_api {
	void *(*open)(const char *address, const char *credentials);
	int (*put)(void *connection, const char *path, const void *value, size_t len,
		uint32_t timeout_ms, bench_done_cb cb, void *data);
	int (*get)(void *connection, const char *path, bool consistent, uint32_t timeout_ms,
		bench_done_cb cb, void *data);
	/* Watches everything below a directory. Returns NULL, and prints why, if it fails. */
	void *(*watch)(void *connection, const char *dir, bench_event_cb cb, void *data);
	void (*unwatch)(void *watch); /* before its connection is closed */
	void (*close)(void *connection);
	/* Puts the value at all paths in one transaction. The paths are copied. May be NULL. */
	int (*put_all)(void *connection, char paths[][BENCH_PATH_SIZE], unsigned count,
		const void *value, size_t len, uint32_t timeout_ms, bench_done_cb cb, void *data);
};

extern const struct bench_api bench_blixard; /* a connection is a blx_client */
extern const struct bench_api bench_dqlite;  /* without watches, like the next */
extern const struct bench_api bench_dqlite_batched;
#ifdef BENCH_ETCD
extern const struct bench_api bench_etcd;
#endif
#ifdef BENCH_ZOOKEEPER
extern const struct bench_api bench_zookeeper; /* without watches and timeouts */
#endif

struct bench_loop {
	const struct bench_api *api;
	void **connections; /* writers take them in turn */
	unsigned connections_count;
	unsigned writers;
	const char *prefix; /* of the keys */
	uint64_t keys;      /* each operation draws one of so many */
	size_t size;        /* of the values */
	unsigned reads;     /* of 100 operations */
	unsigned hot;       /* of 100 operations, these take the first key */
	unsigned puts; /* not 0: writes are transactions, with a put below each of <prefix>1, 2, ...
			*/
	bool local;    /* reads are not linearizable */
	unsigned warm_ms; /* not counted */
	unsigned ms;
	unsigned every_ms; /* 0: a closed loop */
	unsigned rate; /* not 0: an open loop starts this many a second, in bursts each every_ms */
	bool stamp;    /* values begin with the time of their put, in ns */
	bool fill;     /* put each key once, for as long as that takes */
	unsigned timeout_ms;
	const atomic_bool *stop; /* ends the loop early when it becomes true; may be NULL */
};

struct bench_figures {
	double seconds;    /* that count */
	uint64_t done;     /* in these */
	uint64_t done_all; /* with the time before it, for what is measured from outside */
	uint64_t failed;
	int failure; /* the code of one of them */
	uint32_t p50_us;
	uint32_t p99_us;
	uint32_t p999_us;
	uint32_t max_us;
	uint32_t gap_ms; /* the longest time without an answer */
};

/* The path of a key: at most 1000 are in one directory. */
void bench_path(char ret_path[BENCH_PATH_SIZE], const char *prefix, uint64_t key);

/* Returns 0, or -1 if there is no memory. Failed operations are counted, and the caller judges. */
int bench_loop_run(const struct bench_loop *loop, struct bench_figures *ret_figures);

#endif
