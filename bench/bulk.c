/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Work on many keys at once, by socket, one step after the other:
 *
 *	bench-bulk ADDRESS KEYS STEP ...
 *
 * fill: puts them in transactions of 1000. list: reads all in one call. delete: removes them by
 * subtrees of 1000. expire: puts them with times to live that end together, and waits until they
 *are gone. Prints one line of JSON for each step, and ends with 1 at the first that fails.
 */
#include "clock.h"
#include "loop.h"

#include <blixard/blixard-client.h>
#include <inttypes.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define BATCH      1000
#define VALUE_SIZE 256
#define TIMEOUT_MS 600000
#define DIR        "/bulk"
#define EXPIRE_DIR "/expire"

/* Puts at once, with times to live. */
#define WINDOW 256

/* From the last of these puts until their end. */
#define SPARE_MS 4000

static char value[VALUE_SIZE];

static int fail(const char *what, const blx_error *error)
{
	fprintf(stderr, "bench-bulk: %s: %s\n", what, error->message);
	return -1;
}

static double ms_since(uint64_t began)
{
	return (double)(bench_ns() - began) / 1e6;
}

/* ---- fill, list, delete ------------------------------------------------------------------ */

static int put_batch(blx_client *client, uint64_t first, uint64_t keys, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[BENCH_PATH_SIZE];
	blx_batch *batch;
	uint64_t i;
	int rv = blx_batch_create(&batch);

	for (i = first; rv == 0 && i < first + BATCH && i < keys; i++) {
		bench_path(path, DIR, i);
		rv = blx_batch_put(batch, path, value, sizeof value);
	}
	opts.timeout_ms = TIMEOUT_MS;
	if (rv == 0) {
		rv = blx_batch_commit(client, batch, &opts, NULL, error);
		blx_batch_free(batch);
	}
	return rv;
}

static int fill(blx_client *client, uint64_t keys)
{
	uint32_t *us = calloc(keys / BATCH + 1, sizeof *us);
	blx_error error = BLX_ERROR_INIT;
	uint64_t began = bench_ns();
	size_t count = 0;
	uint64_t i;

	for (i = 0; us != NULL && i < keys; i += BATCH) {
		uint64_t begun = bench_ns();

		if (put_batch(client, i, keys, &error) != 0) {
			free(us);
			return fail("fill", &error);
		}
		us[count++] = (uint32_t)((bench_ns() - begun) / 1000);
	}
	printf("{\"what\":\"fill\",\"ms\":%.1f,\"transaction_p50_us\":%u,"
	       "\"transaction_max_us\":%u}\n",
		ms_since(began), bench_permille(us, count, 500), bench_permille(us, count, 1000));
	free(us);
	return 0;
}

/* Returns the number of keys below dir, or -1. limit 0: all are read. */
static int64_t count_below(blx_client *client, const char *dir, uint32_t limit, uint32_t flags)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_list *list;
	int64_t count;

	opts.flags = BLX_LIST_TREE | flags;
	opts.limit = limit;
	opts.timeout_ms = TIMEOUT_MS;
	if (blx_list_children(client, dir, &opts, &list, &error) != 0) {
		return fail("list", &error);
	}
	count = (int64_t)blx_list_count(list);
	blx_list_free(list);
	return count;
}

static int list(blx_client *client, uint64_t keys)
{
	uint64_t began = bench_ns();
	int64_t count = count_below(client, DIR, 0, 0);

	if (count != (int64_t)keys) {
		fprintf(stderr, "bench-bulk: list: %" PRId64 " keys instead of %" PRIu64 "\n",
			count, keys);
		return -1;
	}
	printf("{\"what\":\"list\",\"ms\":%.1f}\n", ms_since(began));
	return 0;
}

/* A transaction removes a few thousand keys at most: here a directory of 1000. */
static int delete_all(blx_client *client, uint64_t keys)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	uint64_t began = bench_ns();
	char path[BENCH_PATH_SIZE];
	uint64_t i;

	opts.flags = BLX_DELETE_TREE;
	opts.timeout_ms = TIMEOUT_MS;
	for (i = 0; i < keys; i += BATCH) {
		(void)snprintf(path, sizeof path, DIR "/%" PRIu64, i / BATCH);
		if (blx_delete(client, path, &opts, NULL, &error) != 0) {
			return fail("delete", &error);
		}
	}
	printf("{\"what\":\"delete\",\"ms\":%.1f}\n", ms_since(began));
	return 0;
}

/* ---- expire ------------------------------------------------------------------------------ */

struct window {
	sem_t free;
	atomic_int code; /* of a put that failed */
};

static void on_put(int code, const blx_error *error, uint64_t revision, void *data)
{
	struct window *window = data;

	(void)error;
	(void)revision;
	if (code != 0) {
		atomic_store(&window->code, code);
	}
	(void)sem_post(&window->free);
}

/* Puts all keys so that they expire at end_ns. */
static int put_expiring(blx_client *client, uint64_t keys, uint64_t end_ns)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	struct window window = {.code = 0};
	char path[BENCH_PATH_SIZE];
	uint64_t i;

	(void)sem_init(&window.free, 0, WINDOW);
	opts.timeout_ms = TIMEOUT_MS;
	for (i = 0; i < keys && atomic_load(&window.code) == 0; i++) {
		(void)sem_wait(&window.free);
		bench_path(path, EXPIRE_DIR, i);
		/* The leader waits an eighth longer than the time to live. */
		opts.ttl_ms = (uint32_t)((end_ns - bench_ns()) / 1000000 * 8 / 9);
		if (blx_put_async(client, path, value, sizeof value, &opts, on_put, &window, NULL,
			    NULL) != 0) {
			atomic_store(&window.code, BLX_EBUSY);
			(void)sem_post(&window.free);
		}
	}
	for (i = 0; i < WINDOW; i++) {
		(void)sem_wait(&window.free); /* for the last ones */
	}
	(void)sem_destroy(&window.free);
	return atomic_load(&window.code);
}

static int expire(blx_client *client, uint64_t keys)
{
	/* 5000 puts a second are slow, even for a disk that others use. */
	uint64_t end_ns = bench_ns() + (keys / 5 + SPARE_MS) * UINT64_C(1000000);
	int code = put_expiring(client, keys, end_ns);
	int64_t count;

	if (code != 0) {
		fprintf(stderr, "bench-bulk: expire: a put failed: %s\n", blx_strerror(code));
		return -1;
	}
	count = count_below(client, EXPIRE_DIR, 0, BLX_LIST_NO_VALUES);
	if (count != (int64_t)keys || bench_ns() > end_ns) {
		fprintf(stderr,
			"bench-bulk: expire: %" PRId64 " of %" PRIu64
			" keys there before the end\n",
			count, keys);
		return -1;
	}
	/* Whoever measures beside the end begins now. */
	printf("{\"what\":\"put to expire\",\"left_ms\":%.1f}\n",
		(double)(end_ns - bench_ns()) / 1e6);
	(void)fflush(stdout);
	(void)usleep((useconds_t)((end_ns - bench_ns()) / 1000));
	while (count > 0) {
		(void)usleep(2000);
		count = count_below(client, EXPIRE_DIR, 1, BLX_LIST_NO_VALUES);
	}
	printf("{\"what\":\"expire\",\"ms\":%.1f}\n", ms_since(end_ns));
	return count == 0 ? 0 : -1;
}

/* ---- the command line -------------------------------------------------------------------- */

static const struct {
	const char *name;
	int (*run)(blx_client *client, uint64_t keys);
} steps[] = {{"fill", fill}, {"list", list}, {"delete", delete_all}, {"expire", expire}};

static int run_step(blx_client *client, uint64_t keys, const char *name)
{
	size_t i;

	for (i = 0; i < sizeof steps / sizeof steps[0]; i++) {
		if (strcmp(steps[i].name, name) == 0) {
			return steps[i].run(client, keys);
		}
	}
	fprintf(stderr, "bench-bulk: %s is no step; there are fill, list, delete and expire\n",
		name);
	return -1;
}

int main(int argc, char **argv)
{
	uint64_t keys = argc > 3 ? strtoull(argv[2], NULL, 10) : 0;
	blx_client *client;
	int rv = 0;
	int i;

	if (keys == 0) {
		fprintf(stderr, "usage: bench-bulk ADDRESS KEYS STEP ...\n");
		return 2;
	}
	memset(value, 'x', sizeof value);
	client = bench_blixard.open(argv[1], NULL);
	if (client == NULL) {
		return 1;
	}
	for (i = 3; rv == 0 && i < argc; i++) {
		rv = run_step(client, keys, argv[i]);
	}
	blx_client_free(client);
	return rv == 0 ? 0 : 1;
}
