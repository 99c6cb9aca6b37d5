/* SPDX-License-Identifier: Apache-2.0 */
/*
 * plan-scale [SERVICES HOSTS [GROUPS]]: defines many services, waits until all run, changes the
 * leader, and loses a host. Prints the processor time of each phase. No check depends on that time.
 */
#include "crowd.h"

#include "workload/leader/decide/scene/scene.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

static uint64_t seconds;

static void print_cost(const char *what, const struct crowd_cost *cost)
{
	if (cost->calls > 0) {
		printf("  %-7s %7llu times, mean %8.3f ms, longest %8.3f ms, all %7.2f s\n", what,
			(unsigned long long)cost->calls,
			(double)cost->sum_ns / (double)cost->calls / 1e6,
			(double)cost->max_ns / 1e6, (double)cost->sum_ns / 1e9);
	}
}

static struct crowd_costs end_phase(const char *name)
{
	struct crowd_costs costs = crowd_take_costs();
	struct rusage usage;

	(void)getrusage(RUSAGE_SELF, &usage);
	printf("%s: %llu s on the cluster's clock; at most %ld MB so far\n", name,
		(unsigned long long)seconds, usage.ru_maxrss / 1024);
	print_cost("define", &costs.define);
	print_cost("leader", &costs.leader);
	print_cost("agent", &costs.agent);
	print_cost("apply", &costs.apply);
	if (costs.conflicts > 0) {
		printf("  %llu writes have conflicted\n", (unsigned long long)costs.conflicts);
	}
	(void)fflush(stdout);
	seconds = 0;
	return costs;
}

/* Returns whether anything was written in it. */
static bool pass_second(void)
{
	uint64_t writes = crowd_writes();

	crowd_second();
	crowd_check(++seconds < 3600, "the phase ends within an hour");
	return crowd_writes() != writes;
}

static void run_until(unsigned running)
{
	while (crowd_running() < running) {
		(void)pass_second();
	}
}

static void settle(void)
{
	bool is_busy = true;

	while (is_busy) {
		is_busy = pass_second();
	}
}

static void define(unsigned count)
{
	unsigned i;

	for (i = 0; i < count; i++) {
		crowd_check(crowd_define(i, NULL) == 0, "a service is defined");
	}
	(void)end_phase("define");
	crowd_check(crowd_define(count, "s000000.service") == BLX_ECONFLICT,
		"a unit belongs to one service");
	(void)end_phase("refuse a unit that is taken");
}

static void elect(unsigned services)
{
	unsigned portions = services / BLX__SCENE_PORTION;
	unsigned i;

	crowd_elect();
	for (i = 0; i < 2 + portions / 50; i++) {
		crowd_check(!pass_second(), "a new leader changes nothing");
	}
	crowd_check(end_phase("a new leader").leader.calls >= portions, "it reads in portions");
}

int main(int argc, char **argv)
{
	unsigned services = argc >= 3 ? (unsigned)strtoul(argv[1], NULL, 10) : 1100;
	unsigned hosts = argc >= 3 ? (unsigned)strtoul(argv[2], NULL, 10) : 8;
	unsigned groups = argc == 4 ? (unsigned)strtoul(argv[3], NULL, 10) : 0;

	if (argc == 2 || argc > 4 || groups > CROWD_GROUPS_MAX || hosts < 2 || hosts > 255 ||
		services <= hosts) {
		fprintf(stderr, "usage: plan-scale [SERVICES HOSTS [GROUPS]], with 2 to 255 hosts "
				"and up to 16 groups\n");
		return 2;
	}
	crowd_init(services, hosts, groups);
	define(services - 1);
	run_until(services - 1);
	(void)end_phase("until all run");
	settle();
	(void)end_phase("until all records say so");
	crowd_check(!pass_second() && !pass_second(), "an idle cluster writes nothing");
	(void)end_phase("idle");

	crowd_check(crowd_define(services - 1, NULL) == 0, "a service is defined");
	run_until(services);
	settle();
	(void)end_phase("one more service");
	elect(services);

	crowd_check(crowd_running_on(0) >= services / hosts, "the services are spread");
	crowd_cut(0);
	run_until(services);
	(void)end_phase("a host is lost, until all run again");
	crowd_finish();
	return 0;
}
