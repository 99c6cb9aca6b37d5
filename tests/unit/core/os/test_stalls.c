/* SPDX-License-Identifier: Apache-2.0 */
#include "core/os/stalls.h"

#include "support/test.h"

#include <stdio.h>

static uint64_t now_ns;

static uint64_t mono_ns(struct blx__env *env)
{
	(void)env;
	return now_ns;
}

static uint64_t cpu_ns;

static uint64_t faults;
static unsigned reads;

static struct blx__thread_use thread_use(void)
{
	reads++;
	return (struct blx__thread_use){.cpu_ns = cpu_ns, .faults = faults};
}

static int64_t wall_ms(struct blx__env *env)
{
	(void)env;
	return (int64_t)(now_ns / BLX__NS_PER_MS) + 1000;
}

static const struct blx__env_ops ops = {.mono_ns = mono_ns, .wall_ms = wall_ms};
static struct blx__stalls stalls;
static struct blx__env env;

static void begin(void)
{
	now_ns = BLX__NS_PER_S;
	cpu_ns = 0;
	stalls = (struct blx__stalls){.use = thread_use};
	env = (struct blx__env){.ops = &ops, .stalls = &stalls};
}

static void passes_us(uint64_t us)
{
	now_ns += us * 1000;
}

Test(stalls, only_long_parts_are_kept, .init = begin)
{
	cr_assert_null(blx__env_does(&env, "short"));
	passes_us(999);
	cr_assert_str_eq(blx__env_does(&env, "long"), "short");
	passes_us(1000);
	cr_assert_str_eq(blx__env_does(&env, NULL), "long");
	passes_us(5000); /* waiting is no work */
	cr_assert_null(blx__env_does(&env, "short"));

	cr_assert_eq(stalls.count, 1);
	cr_assert_str_eq(stalls.list[0].doing, "long");
	cr_assert_eq(stalls.list[0].count, 1);
	cr_assert_eq(stalls.list[0].longest_ns, BLX__NS_PER_MS);
	cr_assert_eq(stalls.list[0].longest_at_ms, 2001);
}

Test(stalls, a_part_within_another_counts_apart, .init = begin)
{
	const char *before;

	(void)blx__env_does(&env, "outer");
	passes_us(2000);
	before = blx__env_does(&env, "inner");
	passes_us(7000);
	(void)blx__env_does(&env, before);
	passes_us(3000);
	(void)blx__env_does(&env, NULL);

	cr_assert_eq(stalls.count, 2);
	cr_assert_eq(stalls.list[0].count, 2);
	cr_assert_eq(stalls.list[0].longest_ns, 3 * BLX__NS_PER_MS);
	cr_assert_eq(stalls.list[1].longest_ns, 7 * BLX__NS_PER_MS);
}

Test(stalls, many_short_parts_count_together, .init = begin)
{
	unsigned i;

	for (i = 0; i < 100; i++) {
		(void)blx__env_does(&env, i % 2 == 0 ? "this" : "that");
		passes_us(500);
		cpu_ns += 400000;
	}
	(void)blx__env_does(&env, "long");
	passes_us(8000);
	(void)blx__env_does(&env, NULL);
	passes_us(5000);
	(void)blx__env_does(&env, "this");
	passes_us(900);
	(void)blx__env_does(&env, NULL);

	cr_assert_eq(stalls.count, 2);
	cr_assert_str_eq(stalls.list[1].doing, BLX__STALL_SHORT_PARTS);
	cr_assert_eq(stalls.list[1].count, 1);
	cr_assert_eq(stalls.list[1].longest_ns, 50 * BLX__NS_PER_MS);
	cr_assert_eq(stalls.list[1].most.cpu_ns, 40 * BLX__NS_PER_MS);
}

Test(stalls, there_is_room_for_so_many_causes, .init = begin)
{
	static char names[BLX__STALLS_MAX + 1][8];
	unsigned i;

	for (i = 0; i <= BLX__STALLS_MAX; i++) {
		(void)snprintf(names[i], sizeof names[i], "%u", i);
		(void)blx__env_does(&env, names[i]);
		passes_us(1500);
	}
	(void)blx__env_does(&env, NULL);
	cr_assert_eq(stalls.count, BLX__STALLS_MAX);
}

Test(stalls, waiting_is_told_from_work, .init = begin)
{
	(void)blx__env_does(&env, "work");
	passes_us(9000);
	cpu_ns += 2 * BLX__NS_PER_MS;
	(void)blx__env_does(&env, "work");
	passes_us(4000);
	cpu_ns += 3 * BLX__NS_PER_MS;
	(void)blx__env_does(&env, NULL);
	cpu_ns += BLX__NS_PER_S; /* by what the thread did elsewhere */
	blx__stalls_resume(&stalls);
	(void)blx__env_does(&env, "work");
	passes_us(2000);
	(void)blx__env_does(&env, NULL);

	cr_assert_eq(stalls.count, 1);
	cr_assert_eq(stalls.list[0].longest_ns, 9 * BLX__NS_PER_MS);
	cr_assert_eq(stalls.list[0].most.cpu_ns, 3 * BLX__NS_PER_MS);
}

static void works_us(const char *doing, uint64_t us, uint64_t cpu_us, uint64_t part_faults)
{
	(void)blx__env_does(&env, doing);
	passes_us(us);
	cpu_ns += cpu_us * 1000;
	faults += part_faults;
}

Test(stalls, a_part_that_waits_is_not_charged_with_the_work_before_it, .init = begin)
{
	works_us("first", 900, 900, 5);
	works_us("second", 900, 900, 5);
	works_us("preempted", 8000, 100, 1);
	works_us("busy", 1500, 1500, 70);
	(void)blx__env_does(&env, NULL);

	cr_assert_str_eq(stalls.list[0].doing, "preempted");
	cr_assert_eq(stalls.list[0].most.cpu_ns, 100000);
	cr_assert_eq(stalls.list[0].busy_count, 0);
	cr_assert_eq(stalls.list[1].busy_count, 1);
	cr_assert_eq(stalls.list[1].most.faults, 70);
	cr_assert_str_eq(stalls.list[2].doing, BLX__STALL_SHORT_PARTS);
	cr_assert_eq(stalls.list[2].most.cpu_ns, 1800000);
	cr_assert_eq(stalls.list[2].most.faults, 10);
}

Test(stalls, a_turn_counts_with_all_its_parts, .init = begin)
{
	works_us("apply", 2000, 1500, 1);
	works_us("apply", 2000, 1500, 1);
	works_us("event", 100, 100, 1);
	(void)blx__env_does(&env, NULL);
	works_us("event", 900, 900, 9);
	(void)blx__env_does(&env, NULL);

	cr_assert_eq(stalls.whole.count, 1);
	cr_assert_eq(stalls.whole.longest_ns, 4100000);
	cr_assert_eq(stalls.whole.most.cpu_ns, 3100000);
	cr_assert_eq(stalls.whole.most.faults, 3);
}

Test(stalls, most_short_turns_need_no_system_call, .init = begin)
{
	unsigned i;

	reads = 0;
	for (i = 0; i < 100; i++) {
		works_us("short", 30, 30, 0);
		(void)blx__env_does(&env, NULL);
	}
	cr_assert_leq(reads, 25);
	works_us("preempted", 5000, 0, 0);
	(void)blx__env_does(&env, NULL);
	cr_assert_leq(stalls.list[0].most.cpu_ns, BLX__STALL_READ_NS);
}

Test(stalls, nobody_need_measure, .init = begin)
{
	env.stalls = NULL;
	cr_assert_null(blx__env_does(&env, "work"));
	cr_assert_null(blx__env_does(&env, NULL));
}
