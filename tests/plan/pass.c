/* SPDX-License-Identifier: Apache-2.0 */
/*
 * plan-pass SERVICES HOSTS: prints the CPU time of a scheduling pass after each kind of change.
 * Under callgrind it dumps the instructions of each pass instead, for pass.py.
 */
#include "solo.h"

#include "core/base/assert.h"
#include "core/base/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <valgrind/callgrind.h>

#define ROUNDS 5

enum change { NOTHING, DEFINED, PLACED, REPORTED, REMOVED, CHANGES };

static const char *const titles[CHANGES] = {"nothing has changed", "a service is defined",
	"it has got a node", "its host reports", "it is removed"};

static double cpu_ms(void)
{
	return (double)blx__read_clock_ns(CLOCK_THREAD_CPUTIME_ID) / 1e6;
}

static void settle(void)
{
	do {
		solo_pass();
	} while (solo_end_pass(true) > 0);
}

/* Of each 16 services, one is stopped, one stays, one is a VM, and two are colocated. */
static void put_service(unsigned number, unsigned hosts)
{
	char name[BLX_NAME_SIZE];
	char fields[BLX_NAME_SIZE];

	(void)snprintf(name, sizeof name, "s%06u", number);
	(void)snprintf(fields, sizeof fields, "'colocation':'c%u'", number / 16);
	solo_put_running(name, number / 16 % hosts);
	if (number % 16 == 0) {
		solo_put_stopped(name);
	} else if (number % 16 == 1) {
		solo_patch("services", name, "'without_quorum':'stay','waiver':'InEffect'");
	} else if (number % 16 == 2) {
		solo_patch("services", name, "'vm':true");
		solo_put("vms", name, "{'state':'Running','wanted':'Running','phase':'Started'}");
	} else if (number % 16 <= 4) {
		solo_patch("services", name, fields);
	}
}

static double measure(enum change change, const char *name)
{
	size_t moves;
	double ms;

	if (change == DEFINED) {
		solo_put_stopped(name);
		solo_patch("services", name, "'wanted':'Running','command':['/bin/true']");
	} else if (change == REPORTED) {
		solo_patch("services", name, "'state':'Running','seen':'Running'");
	} else if (change == REMOVED) {
		solo_put("services", name, "%s", "");
		solo_put("placement", name, "%s", "");
	}
	ms = cpu_ms();
	CALLGRIND_ZERO_STATS;
	solo_pass();
	CALLGRIND_DUMP_STATS_AT(titles[change]);
	ms = cpu_ms() - ms;
	moves = solo_end_pass(true);
	POST(moves == (change == DEFINED));
	POST(solo.scene.rolls[BLX__SCENE_SERVICES].due_count == moves);
	return ms;
}

static int by_time(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) -
	       (*(const double *)a < *(const double *)b);
}

int main(int argc, char **argv)
{
	unsigned services = argc == 3 ? (unsigned)strtoul(argv[1], NULL, 10) : 0;
	unsigned hosts = argc == 3 ? (unsigned)strtoul(argv[2], NULL, 10) : 0;
	double ms[CHANGES][ROUNDS];

	if (hosts == 0 || hosts > SOLO_NODES_MAX) {
		(void)fprintf(stderr, "usage: plan-pass SERVICES HOSTS, with 1 to 100 hosts\n");
		return 2;
	}
	solo_init(hosts);
	for (unsigned i = 0; i < services; i++) {
		put_service(i, hosts);
	}
	settle();
	POST(solo.scene.services_count == services);
	CALLGRIND_START_INSTRUMENTATION;
	for (unsigned round = 0; round < ROUNDS; round++) {
		char name[BLX_NAME_SIZE];

		(void)snprintf(name, sizeof name, "s%06u-new", services / ROUNDS * round);
		for (enum change change = NOTHING; change < CHANGES; change++) {
			ms[change][round] = measure(change, name);
		}
	}
	CALLGRIND_STOP_INSTRUMENTATION;
	for (enum change change = NOTHING; change < CHANGES; change++) {
		qsort(ms[change], ROUNDS, sizeof(double), by_time);
		printf("%-22s median %.3f ms, longest %.3f ms\n", titles[change],
			ms[change][ROUNDS / 2], ms[change][ROUNDS - 1]);
	}
	solo_finish();
	return 0;
}
