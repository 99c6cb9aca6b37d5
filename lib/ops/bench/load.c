/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/opts.h"
#include "ops/base/stop.h"
#include "ops/bench/times.h"

#include <blixard/store.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define DURATION_MS    5000
#define WRITE_LIMIT_US 50000
#define READ_LIMIT_US  20000

/* The interval of checks whether the caller wants to stop. */
#define STOP_POLL_NS 20000000

/* The directory of the written values. It is removed at the end. */
#define DIR "/blixard-bench"

/* Each writer uses up to this many keys in turn. */
#define KEYS_MAX 16

/* The values of all keys together. */
#define STORED_MAX (2 * BLX_BENCH_BYTES_MAX)

/* Maximum number of stored times. Further operations are only counted. */
#define TIMES_MAX (4u << 20)

/* Time to remove the values, unless --timeout is longer. */
#define CLEAN_MS 5000

struct run {
	blx_client *client;
	const blx_bench_opts *load;
	int stop_fd;
	atomic_bool is_stopped;
	char dir[48];
	unsigned keys; /* of each writer */
	bool fills;    /* the writers put each key once, and nothing is timed */
	char *value;   /* owned */
	uint64_t end_us;
	uint64_t took_us;
	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t idle;
	uint32_t *times_us; /* owned */
	size_t times;
	uint64_t done;
	uint64_t failed;
	uint64_t running;
	blx_error first; /* the first failure */
};

struct writer {
	struct run *run;
	unsigned number;
	unsigned turn;
	uint64_t began_us;
};

/* ---- one operation after the other ---------------------------------------------------- */

static void next(struct writer *writer);

/* A writer ends after a failure, because its next operation would probably fail, too. */
static void on_done(struct writer *writer, int code, const blx_error *error)
{
	struct run *run = writer->run;
	uint64_t now = blx__times_now_us();
	bool goes_on = code == 0 && !run->is_stopped &&
		       (run->fills ? writer->turn < run->keys : now < run->end_us);

	(void)pthread_mutex_lock(&run->lock);
	if (code != 0) {
		run->first = run->failed == 0 ? *error : run->first;
		run->failed++;
	} else if (!run->fills) {
		run->done++;
		if (run->times < TIMES_MAX) {
			run->times_us[run->times++] = (uint32_t)(now - writer->began_us);
		}
	}
	if (!goes_on) {
		run->running--;
		(void)pthread_cond_signal(&run->idle);
	}
	(void)pthread_mutex_unlock(&run->lock);
	if (goes_on) {
		next(writer);
	}
}

static void on_written(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)revision;
	on_done(data, code, error);
}

static void on_read(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	(void)value;
	(void)info;
	on_done(data, code, error);
}

static void next(struct writer *writer)
{
	const struct run *run = writer->run;
	blx_error error = BLX_ERROR_INIT;
	char path[sizeof run->dir + 24];
	int rv;

	(void)snprintf(path, sizeof path, "%s/%u/%u", run->dir, writer->number,
		writer->turn++ % run->keys);
	writer->began_us = blx__times_now_us();
	if (run->load->reads && !run->fills) {
		blx_read_opts opts = BLX_READ_OPTS_INIT;

		opts.consistency = BLX_READ_LINEARIZABLE;
		opts.timeout_ms = run->load->timeout_ms;
		rv = blx_get_async(run->client, path, &opts, on_read, writer, NULL, &error);
	} else {
		blx_write_opts opts = BLX_WRITE_OPTS_INIT;

		opts.timeout_ms = run->load->timeout_ms;
		rv = blx_put_async(run->client, path, run->value, run->load->value_len, &opts,
			on_written, writer, NULL, &error);
	}
	if (rv != 0) {
		on_done(writer, rv, &error);
	}
}

/* ---- the whole ------------------------------------------------------------------------ */

static void run_writers(struct run *run, struct writer *writers)
{
	uint64_t began_us = blx__times_now_us();
	uint64_t i;

	run->end_us = began_us + (uint64_t)run->load->duration_ms * 1000;
	run->running = run->load->writers;
	for (i = 0; i < run->load->writers; i++) {
		writers[i] = (struct writer){.run = run, .number = (unsigned)i};
		next(&writers[i]);
	}
	(void)pthread_mutex_lock(&run->lock);
	while (run->running > 0) {
		struct timespec until;

		(void)clock_gettime(CLOCK_MONOTONIC, &until);
		until.tv_sec += (until.tv_nsec + STOP_POLL_NS) / 1000000000;
		until.tv_nsec = (until.tv_nsec + STOP_POLL_NS) % 1000000000;
		if (pthread_cond_timedwait(&run->idle, &run->lock, &until) != 0) {
			run->is_stopped = run->is_stopped || blx__is_readable(run->stop_fd);
		}
	}
	(void)pthread_mutex_unlock(&run->lock);
	run->took_us = blx__times_now_us() - began_us;
}

/* Returns whether the values are gone. */
static bool clean(const struct run *run, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	int rv;

	opts.flags = BLX_DELETE_TREE;
	opts.timeout_ms = run->load->timeout_ms > CLEAN_MS ? run->load->timeout_ms : CLEAN_MS;
	rv = blx_delete(run->client, run->dir, &opts, NULL, error);
	return rv == 0 || rv == BLX_ENOENT;
}

static int measure(
	struct run *run, struct writer *writers, blx_bench_result *result, blx_error *error)
{
	blx_error cleaning = BLX_ERROR_INIT;

	if (run->load->reads) {
		run->fills = true;
		run_writers(run, writers);
		run->fills = false;
	}
	if (run->failed == 0 && !run->is_stopped) {
		run_writers(run, writers);
	}
	if (!clean(run, &cleaning)) {
		memcpy(result->left, run->dir, sizeof result->left);
	}
	if (run->is_stopped || blx__is_readable(run->stop_fd)) {
		return blx__error_set(error, BLX_ECANCELED, "the measurement was stopped");
	}
	if (run->failed > 0 || result->left[0] != '\0') {
		blx__error_copy(error, run->failed > 0 ? &run->first : &cleaning);
		return run->failed > 0 ? run->first.code : cleaning.code;
	}
	result->done = run->done;
	result->took_us = run->took_us;
	result->limit_us = run->load->reads ? READ_LIMIT_US : WRITE_LIMIT_US;
	blx__times_sum_up(run->times_us, run->times, result);
	return 0;
}

/* A load has so few keys that one transaction can remove them. */
static unsigned keys_of_each(const blx_bench_opts *load)
{
	unsigned keys = KEYS_MAX;

	while (keys > 1 && (keys * load->writers > BLX_BENCH_WRITERS_MAX ||
				   keys * load->writers * load->value_len > STORED_MAX)) {
		keys--;
	}
	return keys;
}

static int run_load(blx_client *client, const blx_bench_opts *load, int stop_fd,
	blx_bench_result *result, blx_error *error)
{
	struct run run = {.client = client,
		.load = load,
		.stop_fd = stop_fd,
		.keys = keys_of_each(load),
		.lock = PTHREAD_MUTEX_INITIALIZER};
	struct writer *writers = calloc(load->writers, sizeof *writers);
	pthread_condattr_t attr;
	int rv;

	(void)pthread_condattr_init(&attr);
	(void)pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	(void)pthread_cond_init(&run.idle, &attr);
	(void)pthread_condattr_destroy(&attr);
	/* A run on another host may have the same pid. */
	(void)snprintf(run.dir, sizeof run.dir, DIR "/%ld-%06u", (long)getpid(),
		(unsigned)(blx__times_now_us() % 1000000));
	run.value = calloc(1, (size_t)load->value_len + 1);
	run.times_us = calloc(TIMES_MAX, sizeof *run.times_us);
	if (writers == NULL || run.value == NULL || run.times_us == NULL) {
		rv = blx__error_set(error, BLX_ENOMEM, "out of memory");
	} else {
		rv = measure(&run, writers, result, error);
	}
	(void)pthread_cond_destroy(&run.idle);
	free(writers);
	free(run.value);
	free(run.times_us);
	return rv;
}

void blx_bench_opts_init(blx_bench_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_bench_opts)BLX_BENCH_OPTS_INIT;
	}
}

int blx_bench_run(blx_client *client, const blx_bench_opts *opts, int stop_fd,
	blx_bench_result *ret_result, blx_error *error)
{
	blx_bench_result result = BLX_BENCH_RESULT_INIT;
	blx_bench_opts load;
	char *status = NULL;
	int rv;

	BLX__ENTER(error);
	if (client == NULL || ret_result == NULL) {
		return blx__error_set(error, BLX_EINVAL, "measure: client or ret_result is NULL");
	}
	if (BLX__OPTS(&load, opts, BLX_BENCH_OPTS_INIT, error) != 0 ||
		BLX__OUT_CHECK(ret_result, BLX_BENCH_RESULT_INIT, error) != 0) {
		return BLX_EINVAL;
	}
	load.writers = load.writers != 0 ? load.writers : 1;
	load.duration_ms = load.duration_ms != 0 ? load.duration_ms : DURATION_MS;
	if (load.writers > BLX_BENCH_WRITERS_MAX ||
		(uint64_t)load.writers * load.value_len > BLX_BENCH_BYTES_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"measure: at most %d writers, with %d bytes together",
			BLX_BENCH_WRITERS_MAX, BLX_BENCH_BYTES_MAX);
	}
	/* A blocking call fails on the loop's thread, where the wait for the writers would hang. */
	rv = blx_status(client, load.timeout_ms, &status, error);
	blx_free(status);
	rv = rv != 0 ? rv : run_load(client, &load, stop_fd, &result, error);
	BLX__OUT(ret_result, &result);
	return rv;
}
