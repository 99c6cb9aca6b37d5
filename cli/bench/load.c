/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"
#include "load.h"

#include <pthread.h>
#include <time.h>
#include <unistd.h>

/* The directory of the written values. It is removed at the end. */
#define DIR "/blixard-bench"

/* Each writer uses up to this many keys in turn. */
#define KEYS_MAX 16

/* The values of all keys together. */
#define STORED_MAX (2 * LOAD_BYTES_MAX)

/* Maximum number of stored times. Further operations are only counted. */
#define TIMES_MAX (4u << 20)

/* Time to remove the values, unless --timeout is longer. */
#define CLEAN_MS 5000

struct run {
	blx_client *client;
	const struct load *load;
	uint32_t timeout_ms;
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
	bool goes_on = code == 0 && stopper_signal() == 0 &&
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
	writer->began_us = load_now_us();
	if (run->load->reads && !run->fills) {
		blx_read_opts opts = BLX_READ_OPTS_INIT;

		opts.consistency = BLX_READ_LINEARIZABLE;
		opts.timeout_ms = run->timeout_ms;
		rv = blx_get_async(run->client, path, &opts, on_read, writer, NULL, &error);
	} else {
		blx_write_opts opts = BLX_WRITE_OPTS_INIT;

		opts.timeout_ms = run->timeout_ms;
		rv = blx_put_async(run->client, path, run->value, run->load->size, &opts,
			on_written, writer, NULL, &error);
	}
	if (rv != 0) {
		on_done(writer, rv, &error);
	}
}

/* ---- the whole ------------------------------------------------------------------------ */

static void run_writers(struct run *run, struct writer *writers)
{
	uint64_t began_us = load_now_us();
	uint64_t i;

	run->end_us = began_us + (uint64_t)run->load->duration_ms * 1000;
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
	run->took_us = load_now_us() - began_us;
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
	return run->times_us[(size_t)((double)(run->times - 1) * part)];
}

/* Returns whether the values are gone. */
static bool clean(const struct run *run, blx_error *error)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	int rv;

	opts.flags = BLX_DELETE_TREE;
	opts.timeout_ms = run->timeout_ms > CLEAN_MS ? run->timeout_ms : CLEAN_MS;
	rv = blx_delete(run->client, run->dir, &opts, NULL, error);
	return rv == 0 || rv == BLX_ENOENT;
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

static int measure(
	struct ctx *ctx, struct run *run, struct writer *writers, struct load_result *ret_result)
{
	blx_error error = BLX_ERROR_INIT;
	bool is_clean;
	int rv = EXIT_OK;

	progress_begin(ctx);
	if (run->load->reads) {
		run->fills = true;
		run_writers(run, writers);
		run->fills = false;
	}
	if (run->failed == 0 && stopper_signal() == 0) {
		run_writers(run, writers);
	}
	is_clean = clean(run, &error);
	progress_end();
	if (stopper_signal() != 0) {
		rv = EXIT_BY_SIGNAL + stopper_signal();
	} else if (run->failed > 0 || !is_clean) {
		rv = fail(ctx, run->failed > 0 ? &run->first : &error);
	} else {
		sum_up(run, ret_result);
	}
	if (!is_clean) {
		hint(ctx, "its values may be left; remove them with \"blixard kv rm -r %s\"",
			run->dir);
	}
	return rv;
}

static unsigned keys_of_each(const struct load *load)
{
	unsigned keys = KEYS_MAX;

	while (keys > 1 && (keys * load->writers > LOAD_WRITERS_MAX ||
				   keys * load->writers * load->size > STORED_MAX)) {
		keys--;
	}
	return keys;
}

int load_run(struct ctx *ctx, const struct load *load, struct load_result *ret_result)
{
	struct run run = {.client = ctx->client,
		.load = load,
		.timeout_ms = ctx->timeout_ms,
		.keys = keys_of_each(load),
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.idle = PTHREAD_COND_INITIALIZER};
	struct writer *writers = calloc(load->writers, sizeof *writers);
	int rv;

	/* A run on another host may have the same pid. */
	(void)snprintf(run.dir, sizeof run.dir, DIR "/%ld-%06u", (long)getpid(),
		(unsigned)(load_now_us() % 1000000));
	run.value = calloc(1, load->size + 1);
	run.times_us = calloc(TIMES_MAX, sizeof *run.times_us);
	if (writers == NULL || run.value == NULL || run.times_us == NULL) {
		rv = fail_with(ctx, BLX_ENOMEM, "out of memory");
	} else {
		rv = measure(ctx, &run, writers, ret_result);
	}
	free(writers);
	free(run.value);
	free(run.times_us);
	return rv;
}

/* ---- before the load ------------------------------------------------------------------ */

int load_duration(const struct ctx *ctx, struct load *load)
{
	const char *text = opt_text(&ctx->args, "duration");

	if (text != NULL && !opt_parse_duration(text, &load->duration_ms)) {
		return fail_usage(ctx,
			"--duration \"%.40s\": must be a whole number with its unit, like 5s, "
			"500ms "
			"or 2m, from 1ms to a day",
			text);
	}
	return EXIT_OK;
}

static void warn_of_absent(const struct ctx *ctx, const json_t *status)
{
	const json_t *members = json_object_get(status, "members");
	size_t i;

	for (i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (strcmp(status_text(member, "role"), "voter") == 0 &&
			json_is_false(json_object_get(member, "connected"))) {
			hint(ctx, "%s does not reach the voter %s, so the figures are without it",
				status_text(status, "name"), status_text(member, "name"));
		}
	}
}

int load_connect(struct ctx *ctx, const struct load *load, struct load_member *ret_member)
{
	json_t *status;
	int rv;

	ctx->writes_max = (uint32_t)load->writers;
	rv = ctx_connect_stoppable(ctx, NULL);
	rv = rv != EXIT_OK ? rv : status_get(ctx, &status);
	if (rv != EXIT_OK) {
		return rv;
	}
	(void)snprintf(
		ret_member->name, sizeof ret_member->name, "%s", status_text(status, "name"));
	ret_member->leads = strcmp(ret_member->name, status_text(status, "leader")) == 0;
	warn_of_absent(ctx, status);
	json_decref(status);
	return EXIT_OK;
}
