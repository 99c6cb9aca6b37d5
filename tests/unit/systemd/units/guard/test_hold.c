/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/text_file.h"
#include "support/scratch.h"
#include "support/test.h"
#include "systemd/units/hold.h"
#include "systemd/units/stay.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MS UINT64_C(1000000)

/* A hold that a test waits out. It must last until the guard has begun, also on a busy machine. */
#define SHORT_NS (2000 * MS)

static char dir[SCRATCH_SIZE];
static uint64_t holder;

static void hold(uint64_t for_ns, const char *manager, const char *unit)
{
	struct blx__hold_unit units[] = {{.manager = "", .unit = "first.service", .epoch = 1},
		{.manager = manager, .unit = unit, .epoch = 7}};
	struct blx__hold hold = {.until_ns = blx__hold_now_ns() + for_ns,
		.holder = holder,
		.units = units,
		.count = 2};

	cr_assert_eq(blx__hold_write(dir, &hold, NULL), 0);
}

static void begin(void)
{
	scratch_make(dir);
}

static void end(void)
{
	scratch_remove(dir);
}

static void write_text(const char *text)
{
	char path[512];

	(void)snprintf(path, sizeof path, "%s/hold", dir);
	cr_assert_eq(blx__file_replace(path, text, strlen(text), NULL), 0);
}

Test(hold, what_is_held_may_run_and_nothing_else, .init = begin, .fini = end)
{
	uint64_t epoch = 0;

	hold(3600000 * MS, "user", "web.service");
	cr_assert(blx__hold_has(dir, "user", "web.service", &epoch));
	cr_assert_eq(epoch, 7);
	cr_assert(blx__hold_has(dir, "", "first.service", &epoch));
	cr_assert_eq(epoch, 1);
	cr_assert_not(blx__hold_has(dir, "", "web.service", &epoch));
	cr_assert_not(blx__hold_has(dir, "user", "web.servic", &epoch));
	cr_assert_not(blx__hold_has(dir, "user", "b.service", &epoch));
}

Test(hold, a_unit_that_stays_may_run_after_the_time_with_the_token_of_its_note, .init = begin,
	.fini = end)
{
	struct blx__hold_unit next = {.manager = "", .unit = "web.service", .epoch = 7};
	struct blx__hold later = {.units = &next, .count = 1};
	uint64_t epoch;

	hold(0, "", "web.service");
	cr_assert_eq(blx__stay_set(dir, "", "web.service", 6, NULL), 0);
	cr_assert_not(blx__hold_has(dir, "", "web.service", &epoch));
	cr_assert_eq(blx__stay_set(dir, "", "web.service", 7, NULL), 0);
	cr_assert(blx__hold_has(dir, "", "web.service", &epoch));
	cr_assert_not(blx__hold_has(dir, "", "first.service", &epoch));
	hold(0, "", "other.service");
	cr_assert_not(blx__hold_has(dir, "", "web.service", &epoch));

	cr_assert_eq(blx__stay_expire(dir, &later, NULL), 0);
	cr_assert_eq(blx__stay_get(dir, "", "web.service"), 7);
	next.epoch++;
	cr_assert_eq(blx__stay_expire(dir, &later, NULL), 0);
	cr_assert_eq(blx__stay_get(dir, "", "web.service"), 0);
}

Test(hold, nothing_may_when_the_time_is_over, .init = begin, .fini = end)
{
	uint64_t epoch;

	hold(0, "", "web.service");
	cr_assert_not(blx__hold_has(dir, "", "web.service", &epoch));
}

Test(hold, without_a_file_or_with_an_odd_one_nothing_may, .init = begin, .fini = end)
{
	static const char *const odd[] = {"", "until", "until \n", "until x\n1 - web.service\n",
		"until -1\n1 - web.service\n", "until 99999999999999999999999\n1 - web.service\n",
		"until 18446744073709551615 \n1 - web.service\n",
		"until 18446744073709551615\n1 - web.service", "1 - web.service\n",
		"until 18446744073709551615\nclock 1\n1 - web.service\n",
		"until 18446744073709551615\nx - web.service\n",
		"until 18446744073709551615\n1  - web.service\n"};
	uint64_t epoch;
	size_t i;

	cr_assert_not(blx__hold_has(dir, "", "web.service", &epoch));
	cr_assert_eq(blx__hold_until(dir), 0);
	for (i = 0; i < sizeof odd / sizeof odd[0]; i++) {
		write_text(odd[i]);
		cr_assert_not(blx__hold_has(dir, "", "web.service", &epoch), "%s", odd[i]);
	}
	write_text("until 18446744073709551615\n1 - web.service\n");
	cr_assert(blx__hold_has(dir, "", "web.service", &epoch));
}

Test(hold, the_guard_does_not_begin_with_nothing_held, .init = begin, .fini = end)
{
	blx_error error = BLX_ERROR_INIT;

	cr_assert_eq(blx__guard_wait(dir, -1, &error), BLX_EPERM);
	hold(0, "", "web.service");
	cr_assert_eq(blx__guard_wait(dir, -1, &error), BLX_EPERM);
}

Test(hold, the_guard_ends_when_the_time_is_over, .init = begin, .fini = end)
{
	uint64_t began = blx__hold_now_ns();
	uint64_t took;

	hold(SHORT_NS, "", "web.service");
	cr_assert_eq(blx__guard_wait(dir, -1, NULL), 0);
	took = blx__hold_now_ns() - began;
	cr_assert_geq(took, SHORT_NS);
}

static void *renew(void *data)
{
	(void)data;
	hold(2 * SHORT_NS, "", "web.service");
	return NULL;
}

Test(hold, the_guard_stays_while_the_time_is_renewed, .init = begin, .fini = end)
{
	uint64_t began = blx__hold_now_ns();
	pthread_t thread;

	hold(SHORT_NS, "", "web.service");
	cr_assert_eq(pthread_create(&thread, NULL, renew, NULL), 0);
	cr_assert_eq(blx__guard_wait(dir, -1, NULL), 0);
	(void)pthread_join(thread, NULL);
	cr_assert_geq(blx__hold_now_ns() - began, 2 * SHORT_NS);
}

Test(hold, the_guard_ends_when_it_is_told_to, .init = begin, .fini = end)
{
	int ends[2];

	hold(3600000 * MS, "", "web.service");
	cr_assert_eq(pipe(ends), 0);
	(void)close(ends[1]);
	cr_assert_eq(blx__guard_wait(dir, ends[0], NULL), 0);
	(void)close(ends[0]);
}

Test(hold, a_prepared_file_allows_nothing_and_replaces_none, .init = begin, .fini = end)
{
	uint64_t epoch;

	cr_assert_eq(blx__hold_prepare(dir, NULL), 0);
	cr_assert_eq(blx__hold_until(dir), 0);
	hold(3600000 * MS, "", "web.service");
	cr_assert_eq(blx__hold_prepare(dir, NULL), 0);
	cr_assert(blx__hold_has(dir, "", "web.service", &epoch));
}

/* The guard may have been paused, and the leader may have given the units away meanwhile. */
Test(hold, a_term_ends_with_a_gap_that_its_reader_has_not_seen, .init = begin, .fini = end)
{
	struct blx__hold_term term = {0};

	hold(3600000 * MS, "", "web.service");
	cr_assert(blx__hold_follow(dir, &term));
	hold(3600000 * MS, "", "web.service");
	cr_assert(blx__hold_follow(dir, &term));
	hold(0, "", "web.service");
	usleep(1000); /* longer than the error of the clocks' offset */
	hold(3600000 * MS, "", "web.service");
	cr_assert_not(blx__hold_follow(dir, &term));
	cr_assert_leq(term.until_ns, blx__hold_boot_ns());
}

Test(hold, a_term_survives_an_upgrade_of_its_writer, .init = begin, .fini = end)
{
	struct blx__hold_term term = {0};

	write_text("until 18446744073709551615\n1 - web.service\n");
	cr_assert(blx__hold_follow(dir, &term));
	hold(3600000 * MS, "", "web.service");
	cr_assert(blx__hold_follow(dir, &term));
}

/* As a guard of release 0.1 reads the file. */
static bool has_valid_first_line(void)
{
	char path[512];
	char text[64];

	(void)snprintf(path, sizeof path, "%s/hold", dir);
	blx__kernel_file_read(path, text, sizeof text);
	return strtoull(text + strlen("until "), NULL, 10) > blx__hold_now_ns();
}

Test(hold, only_its_holder_extends_a_term, .init = begin, .fini = end)
{
	struct blx__hold_term term = {0};
	uint64_t epoch;

	hold(3600000 * MS, "", "web.service"); /* as release 0.3 writes it */
	cr_assert(blx__hold_follow(dir, &term));
	holder = UINT64_MAX;
	for (int i = 0; i < 2; i++) {
		hold(3600000 * MS, "", "web.service");
		cr_assert(blx__hold_follow(dir, &term) && has_valid_first_line());
	}
	holder = 2;
	hold(3600000 * MS, "", "web.service");
	cr_assert_not(blx__hold_follow(dir, &term) || has_valid_first_line());
	cr_assert_leq(term.until_ns, blx__hold_boot_ns());

	term = (struct blx__hold_term){0}; /* of the next guard */
	cr_assert(blx__hold_follow(dir, &term));
	hold(3600000 * MS, "", "web.service");
	cr_assert(blx__hold_follow(dir, &term) && blx__hold_has(dir, "", "web.service", &epoch));
}

/* Leaves the file as it would be if the host had been suspended since the last write. */
static void suspend(uint64_t left_ns, uint64_t for_ns)
{
	uint64_t now = blx__hold_now_ns();
	int64_t before = (int64_t)(blx__hold_boot_ns() - now - for_ns);
	char text[256];

	(void)snprintf(text, sizeof text,
		"until %" PRIu64 "\nclock %" PRIu64 " %" PRId64 " %" PRId64
		" 0 1\n1 - web.service\n",
		now + left_ns, now + left_ns, before, before);
	write_text(text);
}

Test(hold, the_time_of_a_suspension_counts, .init = begin, .fini = end)
{
	uint64_t epoch;

	suspend(100000 * MS, 40000 * MS);
	cr_assert(blx__hold_has(dir, "", "web.service", &epoch));
	cr_assert_leq(blx__hold_until(dir), blx__hold_now_ns() + 60001 * MS);
	suspend(100000 * MS, 101000 * MS);
	cr_assert_not(blx__hold_has(dir, "", "web.service", &epoch));
	cr_assert_eq(blx__guard_wait(dir, -1, NULL), BLX_EPERM);
}

Test(hold, no_lease_from_before_a_suspension_is_written_as_valid, .init = begin, .fini = end)
{
	struct blx__hold_unit unit = {.manager = "", .unit = "web.service", .epoch = 1};
	struct blx__hold next = {.units = &unit, .count = 1};
	uint64_t epoch;
	int lease;
	int repeat;

	suspend(100000 * MS, 200000 * MS);
	for (lease = 0; lease < 3; lease++) {
		next.until_ns = blx__hold_now_ns() + 100000 * MS;
		for (repeat = 0; repeat < 5; repeat++) {
			cr_assert_eq(blx__hold_write(dir, &next, NULL), BLX_EBUSY);
			cr_assert_not(blx__hold_has(dir, "", "web.service", &epoch));
			cr_assert_leq(blx__hold_until(dir), blx__hold_now_ns());
		}
	}
	next.until_ns = blx__hold_now_ns() + 100000 * MS;
	cr_assert_eq(blx__hold_write(dir, &next, NULL), 0);
	cr_assert(blx__hold_has(dir, "", "web.service", &epoch));
	cr_assert_eq(blx__hold_until(dir), next.until_ns);
}
