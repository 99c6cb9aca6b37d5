/* SPDX-License-Identifier: Apache-2.0 */
#include "clock.h"
#include "loop.h"

#include <criterion/criterion.h>
#include <pthread.h>
#include <unistd.h>

/* A store that answers on a thread, as connections do, with the codes that a test sets. */
struct fake {
	int calls[2];
	pthread_t thread;
	atomic_uint puts;
	atomic_uint gets;
	unsigned fail_every; /* 0: none fails */
	unsigned pause_at;   /* before this answer; 0: never */
	unsigned pause_ms;
	unsigned stop_at; /* with this answer; 0: never */
	atomic_bool stop;
};

struct call {
	bench_done_cb cb; /* NULL: the end */
	void *data;
};

static void *answer(void *data)
{
	struct fake *fake = data;
	unsigned count = 0;
	struct call call;

	while (read(fake->calls[0], &call, sizeof call) == sizeof call && call.cb != NULL) {
		count++;
		if (count == fake->pause_at) {
			(void)usleep(fake->pause_ms * 1000);
		}
		if (count == fake->stop_at) {
			atomic_store(&fake->stop, true);
		}
		call.cb(fake->fail_every > 0 && count % fake->fail_every == 0 ? -7 : 0, call.data);
	}
	return NULL;
}

static int fake_call(struct fake *fake, bench_done_cb cb, void *data)
{
	struct call call = {cb, data};

	return write(fake->calls[1], &call, sizeof call) == sizeof call ? 0 : -1;
}

static int fake_put(void *connection, const char *path, const void *value, size_t len,
	uint32_t timeout_ms, bench_done_cb cb, void *data)
{
	struct fake *fake = connection;

	(void)path;
	(void)value;
	(void)len;
	(void)timeout_ms;
	atomic_fetch_add(&fake->puts, 1);
	return fake_call(fake, cb, data);
}

static int fake_get(void *connection, const char *path, bool consistent, uint32_t timeout_ms,
	bench_done_cb cb, void *data)
{
	struct fake *fake = connection;

	(void)path;
	(void)consistent;
	(void)timeout_ms;
	atomic_fetch_add(&fake->gets, 1);
	return fake_call(fake, cb, data);
}

static const struct bench_api fake_api = {.put = fake_put, .get = fake_get};

static struct bench_figures run(struct fake *fake, struct bench_loop loop)
{
	struct bench_figures figures;
	void *connection = fake;

	loop.api = &fake_api;
	loop.connections = &connection;
	loop.connections_count = 1;
	loop.prefix = "/x";
	loop.size = 8;
	if (fake->stop_at > 0) {
		loop.ms = 3600000;
		loop.stop = &fake->stop;
	}
	cr_assert_eq(pipe(fake->calls), 0);
	cr_assert_eq(pthread_create(&fake->thread, NULL, answer, fake), 0);
	cr_assert_eq(bench_loop_run(&loop, &figures), 0);
	cr_assert_eq(fake_call(fake, NULL, NULL), 0);
	cr_assert_eq(pthread_join(fake->thread, NULL), 0);
	(void)close(fake->calls[0]);
	(void)close(fake->calls[1]);
	return figures;
}

Test(loop, fill_puts_each_key_once)
{
	struct fake fake = {0};

	struct bench_figures figures =
		run(&fake, (struct bench_loop){.writers = 3, .keys = 2500, .fill = true});

	cr_assert_eq(figures.done, 2500);
	cr_assert_eq(atomic_load(&fake.puts), 2500);
	cr_assert_eq(figures.failed, 0);
	cr_assert_gt(figures.seconds, 0);
}

Test(loop, fill_leaves_a_writer_idle_if_no_key_is_left)
{
	struct fake fake = {0};

	(void)run(&fake, (struct bench_loop){.writers = 3, .keys = 2, .fill = true});

	cr_assert_eq(atomic_load(&fake.puts), 2);
}

Test(loop, failures_are_counted_apart)
{
	struct fake fake = {.fail_every = 10};

	struct bench_figures figures =
		run(&fake, (struct bench_loop){.writers = 1, .keys = 1000, .fill = true});

	cr_assert_eq(figures.done, 900);
	cr_assert_eq(figures.failed, 100);
	cr_assert_eq(figures.failure, -7);
}

Test(loop, mixes_reads_and_puts)
{
	struct fake fake = {.stop_at = 1000};

	(void)run(&fake, (struct bench_loop){.writers = 2, .keys = 100, .reads = 90});

	cr_assert_gt(atomic_load(&fake.gets), atomic_load(&fake.puts));
	cr_assert_gt(atomic_load(&fake.puts), 0);
}

Test(loop, closed_loop_ends_after_its_time)
{
	struct fake fake = {0};
	uint64_t begin = bench_ns();

	(void)run(&fake, (struct bench_loop){.writers = 2, .keys = 100, .ms = 50});

	cr_assert_geq(bench_ns() - begin, 50000000);
	cr_assert_geq(atomic_load(&fake.puts), 2);
}

Test(loop, open_loop_ends_after_its_time)
{
	struct fake fake = {0};

	struct bench_figures figures =
		run(&fake, (struct bench_loop){.writers = 1, .keys = 100, .every_ms = 1, .ms = 50});

	cr_assert_geq(figures.seconds, 0.05);
}

Test(loop, open_loop_finds_the_longest_time_without_an_answer)
{
	struct fake fake = {.pause_at = 20, .pause_ms = 50, .stop_at = 30};

	struct bench_figures figures =
		run(&fake, (struct bench_loop){.writers = 1, .keys = 100, .every_ms = 1});

	cr_assert_geq(figures.gap_ms, 49);
}

static void *stop_soon(void *data)
{
	atomic_bool *stop = data;

	(void)usleep(100000);
	atomic_store(stop, true);
	return NULL;
}

Test(loop, an_answer_after_the_end_makes_no_gap)
{
	struct fake fake = {.pause_at = 20, .pause_ms = 2000};
	atomic_bool stop = false;
	pthread_t thread;
	struct bench_figures figures;

	cr_assert_eq(pthread_create(&thread, NULL, stop_soon, &stop), 0);
	figures = run(&fake,
		(struct bench_loop){
			.writers = 1, .keys = 100, .every_ms = 1, .ms = 3600000, .stop = &stop});
	cr_assert_eq(pthread_join(thread, NULL), 0);

	cr_assert_lt(figures.gap_ms, 1900);
	cr_assert_lt(figures.seconds, 1.9);
}

Test(loop, a_stop_after_the_end_does_not_prolong_the_load)
{
	struct fake fake = {.pause_at = 1, .pause_ms = 300};
	atomic_bool stop = true;

	struct bench_figures figures =
		run(&fake, (struct bench_loop){.writers = 1, .keys = 100, .ms = 10, .stop = &stop});

	cr_assert_lt(figures.seconds, 0.02);
}

Test(loop, stops_early_when_told)
{
	struct fake fake = {0};
	atomic_bool stop = true;

	struct bench_figures figures = run(&fake,
		(struct bench_loop){.writers = 4, .keys = 100, .ms = 3600000, .stop = &stop});

	cr_assert_eq(figures.done, 4);
	cr_assert_lt(figures.seconds, 60);
}

Test(loop, a_directory_has_a_thousand_keys)
{
	char path[BENCH_PATH_SIZE];

	bench_path(path, "/x", 1999);

	cr_assert_str_eq(path, "/x/1/999");
}
