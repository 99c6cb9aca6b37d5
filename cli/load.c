/* SPDX-License-Identifier: Apache-2.0 */
#include "load.h"

#include "ctx.h"
#include "progress.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* The directory of the written values. It is removed at the end. */
#define DIR "/blixard-bench"

/* Number of keys of each writer, which uses them in turn. */
#define KEYS 16

/* Maximum number of stored times. Further operations are only counted. */
#define TIMES_MAX (4u << 20)

/* Time to finish the last operations and to remove the values. */
#define GRACE_MS 30000

struct run {
	blx_client *client;
	const struct load *load;
	char *value; /* owned */
	uint64_t began_us;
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

uint64_t load_now_us(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* ---- one operation after the other ---------------------------------------------------- */

static void next(struct writer *writer);

/* A writer ends after a failure, because its next operation would probably fail, too. */
static void on_done(struct writer *writer, int code, const blx_error *error)
{
	struct run *run = writer->run;
	uint64_t now = load_now_us();
	bool goes_on = code == 0 && now < run->end_us;
	bool counts =
		!run->load->reads || writer->turn > KEYS; /* the first turn writes the values */

	(void)pthread_mutex_lock(&run->lock);
	if (code != 0) {
		run->first = run->failed == 0 ? *error : run->first;
		run->failed++;
	} else if (counts) {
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
	char path[64];
	int rv;

	(void)snprintf(path, sizeof path, DIR "/%ld/%u/%u", (long)getpid(), writer->number,
		writer->turn++ % KEYS);
	writer->began_us = load_now_us();
	if (run->load->reads && writer->turn > KEYS) {
		blx_read_opts opts = BLX_READ_OPTS_INIT;

		opts.consistency = BLX_READ_LINEARIZABLE;
		rv = blx_get_async(run->client, path, &opts, on_read, writer, NULL, &error);
	} else {
		rv = blx_put_async(run->client, path, run->value, run->load->size, NULL, on_written,
			writer, NULL, &error);
	}
	if (rv != 0) {
		on_done(writer, rv, &error);
	}
}

/* ---- the whole ------------------------------------------------------------------------ */

static void run_writers(struct run *run, struct writer *writers)
{
	uint64_t i;

	run->began_us = load_now_us();
	run->end_us = run->began_us + (uint64_t)run->load->duration_ms * 1000;
	run->running = run->load->writers;
	for (i = 0; i < run->load->writers; i++) {
		writers[i] = (struct writer){.run = run, .number = (unsigned)i};
		next(&writers[i]);
	}
	(void)pthread_mutex_lock(&run->lock);
	while (run->running > 0) {
		(void)pthread_cond_wait(&run->idle, &run->lock);
	}
	(void)pthread_mutex_unlock(&run->lock);
	run->took_us = load_now_us() - run->began_us;
}

int load_compare_times(const void *a, const void *b)
{
	const uint32_t *left = a;
	const uint32_t *right = b;

	return (*left > *right) - (*left < *right);
}

/* Returns the time within which this share of all operations ended. */
static uint32_t time_of(const struct run *run, double part)
{
	return run->times == 0 ? 0 : run->times_us[(size_t)((double)(run->times - 1) * part)];
}

static void clean(const struct run *run)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	char path[64];

	(void)snprintf(path, sizeof path, DIR "/%ld", (long)getpid());
	opts.flags = BLX_DELETE_TREE;
	opts.timeout_ms = GRACE_MS;
	(void)blx_delete(run->client, path, &opts, NULL, NULL);
}

static void sum_up(struct run *run, struct load_result *ret_result)
{
	qsort(run->times_us, run->times, sizeof *run->times_us, load_compare_times);
	*ret_result = (struct load_result){
		.done = run->done,
		.per_s = (double)run->done * 1e6 / (double)run->took_us,
		.p50_us = time_of(run, 0.5),
		.p99_us = time_of(run, 0.99),
		.max_us = time_of(run, 1),
	};
}

int load_run(struct ctx *ctx, const struct load *load, struct load_result *ret_result)
{
	struct run run = {.client = ctx->client,
		.load = load,
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.idle = PTHREAD_COND_INITIALIZER};
	struct writer *writers = calloc(load->writers, sizeof *writers);
	int rv = EXIT_OK;

	run.value = calloc(1, load->size + 1);
	run.times_us = calloc(TIMES_MAX, sizeof *run.times_us);
	if (writers == NULL || run.value == NULL || run.times_us == NULL) {
		rv = fail_with(ctx, BLX_ENOMEM, "out of memory");
	} else {
		progress_begin(ctx);
		run_writers(&run, writers);
		clean(&run);
		progress_end();
		if (run.failed > 0) {
			rv = fail(ctx, &run.first);
		} else {
			sum_up(&run, ret_result);
		}
	}
	free(writers);
	free(run.value);
	free(run.times_us);
	return rv;
}
