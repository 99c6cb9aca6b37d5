/* SPDX-License-Identifier: Apache-2.0 */
#include "loop.h"

#include "clock.h"

#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* The operations that an open loop has at once. */
#define OPEN_MAX 1000

/* What was seen on one connection; only its thread writes the times. */
struct tally {
	uint32_t *us; /* owned */
	size_t count;
	size_t room;
	uint64_t done_all;
	_Atomic uint64_t failed;
	atomic_int failure;
};

struct run {
	const struct bench_loop *loop;
	char *value;           /* owned; one for each writer if they are stamped */
	struct tally *tallies; /* owned, one for each connection */
	uint64_t from_ns;
	_Atomic uint64_t until_ns;
	_Atomic uint64_t answered_ns; /* the last time */
	_Atomic uint64_t gap_ns;
	_Atomic uint64_t filled;
	sem_t ended; /* one for each writer, or operation of an open loop */
};

struct writer {
	struct run *run;
	unsigned connection;
	uint64_t random;
	uint64_t claimed; /* the key that it fills */
	uint64_t begun_ns;
	atomic_bool busy;
	char *value; /* a part of the run's */
	char path[BENCH_PATH_SIZE];
};

static char *append_number(char *at, uint64_t number)
{
	if (number >= 10) {
		at = append_number(at, number / 10);
	}
	*at = (char)('0' + number % 10);
	return at + 1;
}

/* Without snprintf(), which takes a tenth of the time of a read. */
void bench_path(char ret_path[BENCH_PATH_SIZE], const char *prefix, uint64_t key)
{
	char *at = mempcpy(ret_path, prefix,
		strnlen(prefix, BENCH_PATH_SIZE - sizeof "/18446744073709551/615"));

	*at++ = '/';
	at = append_number(at, key / 1000);
	*at++ = '/';
	*append_number(at, key % 1000) = '\0';
}

/* ---- figures -------------------------------------------------------------------------- */

/* Times are few enough to keep: 4 bytes for each operation. Without memory the run ends. */
static void add_time(struct tally *tally, uint64_t ns)
{
	if (tally->count == tally->room) {
		tally->room = tally->room == 0 ? 4096 : tally->room * 2;
		tally->us = realloc(tally->us, tally->room * sizeof *tally->us);
		if (tally->us == NULL) {
			fprintf(stderr, "bench: out of memory for the times\n");
			_exit(3);
		}
	}
	tally->us[tally->count++] = (uint32_t)(ns / 1000);
}

static void note_answer(struct run *run, uint64_t now)
{
	uint64_t gap = now - atomic_exchange(&run->answered_ns, now);
	uint64_t longest = atomic_load(&run->gap_ns);

	/* Two threads may answer in the other order, and the gap is then none. */
	while (gap < now && gap > longest &&
		!atomic_compare_exchange_weak(&run->gap_ns, &longest, gap)) {
	}
}

static void note(struct writer *writer, int code, uint64_t now)
{
	struct run *run = writer->run;
	struct tally *tally = &run->tallies[writer->connection];

	if (code != 0) {
		tally->failed++;
		tally->failure = code;
		return;
	}
	tally->done_all++;
	if (now >= run->from_ns && now < run->until_ns) {
		add_time(tally, now - writer->begun_ns);
		if (run->loop->every_ms > 0) {
			note_answer(run, now);
		}
	}
}

static int sum_up(const struct run *run, struct bench_figures *ret_figures)
{
	struct bench_figures sum = {.gap_ms = (uint32_t)(run->gap_ns / 1000000),
		.seconds = (double)(run->until_ns - run->from_ns) / 1e9};
	uint32_t *us;
	unsigned i;

	for (i = 0; i < run->loop->connections_count; i++) {
		sum.done += run->tallies[i].count;
		sum.done_all += run->tallies[i].done_all;
		sum.failed += run->tallies[i].failed;
		sum.failure = run->tallies[i].failed > 0 ? run->tallies[i].failure : sum.failure;
	}
	us = malloc((sum.done + 1) * sizeof *us);
	if (us == NULL) {
		return -1;
	}
	sum.done = 0;
	for (i = 0; i < run->loop->connections_count; i++) {
		const struct tally *tally = &run->tallies[i];

		if (tally->count > 0) {
			memcpy(us + sum.done, tally->us, tally->count * sizeof *us);
		}
		sum.done += tally->count;
	}
	sum.p50_us = bench_permille(us, sum.done, 500);
	sum.p99_us = bench_permille(us, sum.done, 990);
	sum.p999_us = bench_permille(us, sum.done, 999);
	sum.max_us = bench_permille(us, sum.done, 1000);
	free(us);
	*ret_figures = sum;
	return 0;
}

/* ---- operations ------------------------------------------------------------------------- */

static void on_done(int code, void *data);

static uint64_t draw(struct writer *writer)
{
	writer->random = writer->random * UINT64_C(6364136223846793005) + 1442695040888963407u;
	return writer->random >> 33;
}

static int start_transaction(struct writer *writer, uint64_t key)
{
	const struct bench_loop *loop = writer->run->loop;
	char paths[BENCH_PUTS_MAX][BENCH_PATH_SIZE];
	char prefix[BENCH_PATH_SIZE];
	unsigned i;

	for (i = 0; i < loop->puts; i++) {
		*append_number(stpcpy(prefix, loop->prefix), i + 1) = '\0';
		bench_path(paths[i], prefix, key);
	}
	return loop->api->put_all(loop->connections[writer->connection], paths, loop->puts,
		writer->value, loop->size, loop->timeout_ms, on_done, writer);
}

/* Returns 0 if on_done will be called. */
static int start(struct writer *writer)
{
	const struct bench_loop *loop = writer->run->loop;
	void *connection = loop->connections[writer->connection];
	bool reads = draw(writer) % 100 < loop->reads;
	uint64_t key = loop->fill ? writer->claimed : draw(writer);

	key = loop->hot > 0 && draw(writer) % 100 < loop->hot ? 0 : key % loop->keys;
	bench_path(writer->path, loop->prefix, key);
	writer->begun_ns = bench_ns();
	if (loop->stamp) {
		memcpy(writer->value, &writer->begun_ns, sizeof writer->begun_ns);
	}
	if (!reads && loop->puts > 0) {
		return start_transaction(writer, key);
	}
	return reads ? loop->api->get(connection, writer->path, !loop->local, loop->timeout_ms,
			       on_done, writer)
		     : loop->api->put(connection, writer->path, writer->value, loop->size,
			       loop->timeout_ms, on_done, writer);
}

static bool is_stopped(const struct run *run)
{
	return run->loop->stop != NULL && atomic_load(run->loop->stop);
}

/* Returns false if no key is left to fill. */
static bool claim_key(struct writer *writer)
{
	writer->claimed = atomic_fetch_add(&writer->run->filled, 1);
	return writer->claimed < writer->run->loop->keys;
}

static bool goes_on(struct writer *writer, uint64_t now)
{
	struct run *run = writer->run;

	if (is_stopped(run)) {
		return false;
	}
	if (run->loop->fill) {
		return claim_key(writer);
	}
	return run->loop->every_ms == 0 && now < run->until_ns;
}

static void on_done(int code, void *data)
{
	struct writer *writer = data;
	struct run *run = writer->run;
	uint64_t now = bench_ns();

	note(writer, code, now);
	if (goes_on(writer, now)) {
		code = start(writer);
		if (code == 0) {
			return;
		}
		note(writer, code, now);
	}
	atomic_store(&writer->busy, false);
	(void)sem_post(&run->ended);
}

/* Returns the number of operations or writers whose end is to be waited for. */
static unsigned start_closed(struct run *run, struct writer *writers)
{
	unsigned started = 0;
	unsigned i;

	for (i = 0; i < run->loop->writers && (!run->loop->fill || claim_key(&writers[i])); i++) {
		int code = start(&writers[i]);

		started += code == 0;
		if (code != 0) {
			note(&writers[i], code, 0);
		}
	}
	return started;
}

static unsigned start_open(struct run *run, struct writer *writers)
{
	uint64_t begin = bench_ns();
	uint64_t turns = 0;
	unsigned started = 0;
	unsigned i;

	for (i = 0; bench_ns() < run->until_ns && !is_stopped(run); i = (i + 1) % OPEN_MAX) {
		if (!atomic_load(&writers[i].busy)) {
			atomic_store(&writers[i].busy, true);
			if (start(&writers[i]) == 0) {
				started++;
			} else {
				/* Refused at once, as without a leader: the gap shows it. */
				atomic_store(&writers[i].busy, false);
			}
		}
		if (++turns >= (bench_ns() - begin) / 1000 * run->loop->rate / 1000000) {
			(void)usleep(run->loop->every_ms * 1000);
		}
	}
	return started;
}

static void run_writers(struct run *run, struct writer *writers, unsigned count)
{
	uint64_t begin = bench_ns();
	unsigned started;
	unsigned i;

	run->from_ns = begin + run->loop->warm_ms * UINT64_C(1000000);
	run->until_ns = run->from_ns + run->loop->ms * UINT64_C(1000000);
	if (run->loop->fill) {
		run->from_ns = begin;
		run->until_ns = UINT64_MAX;
	}
	atomic_store(&run->answered_ns, run->from_ns);
	for (i = 0; i < count; i++) {
		writers[i].run = run;
		writers[i].connection = i % run->loop->connections_count;
		writers[i].random = begin + i * UINT64_C(2654435761);
		writers[i].value = run->value + (run->loop->stamp ? i * run->loop->size : 0);
	}
	started = run->loop->every_ms > 0 ? start_open(run, writers) : start_closed(run, writers);
	/* What an open loop still waits for was lost: its end says nothing about the store. */
	if (run->loop->every_ms > 0) {
		run->until_ns = bench_ns();
	}
	while (started > 0) {
		started -= sem_wait(&run->ended) == 0;
	}
	if (run->loop->every_ms == 0 && (run->loop->fill || is_stopped(run)) &&
		bench_ns() < run->until_ns) {
		run->until_ns = bench_ns();
	}
	/* If nothing was answered at the end, that counts, too. */
	if (run->loop->every_ms > 0 && atomic_load(&run->answered_ns) < run->until_ns) {
		note_answer(run, run->until_ns);
	}
}

int bench_loop_run(const struct bench_loop *loop, struct bench_figures *ret_figures)
{
	struct run run = {.loop = loop};
	unsigned count = loop->every_ms > 0 ? OPEN_MAX : loop->writers;
	struct writer *writers = calloc(count, sizeof *writers);
	size_t value_size = loop->size * (loop->stamp ? count : 1);
	unsigned i;
	int rv = -1;

	run.value = malloc(value_size + 1);
	run.tallies = calloc(loop->connections_count, sizeof *run.tallies);
	if (writers != NULL && run.value != NULL && run.tallies != NULL) {
		memset(run.value, 'x', value_size);
		(void)sem_init(&run.ended, 0, 0);
		run_writers(&run, writers, count);
		rv = sum_up(&run, ret_figures);
		(void)sem_destroy(&run.ended);
	}
	for (i = 0; run.tallies != NULL && i < loop->connections_count; i++) {
		free(run.tallies[i].us);
	}
	free(run.tallies);
	free(run.value);
	free(writers);
	return rv;
}
