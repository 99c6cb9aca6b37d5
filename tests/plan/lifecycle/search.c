/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tries all short sequences of events on each kind of service, from a stopped and from a running
 * one. Each event is followed by each number of steps up to GAP, so the next one meets every phase.
 * After each sequence the faults end, and the service must reach what the cluster wants.
 *
 *	plan-lifecycle EVENTS GAP [FAULT]
 *
 * With the name of a planted fault it succeeds if the search finds the violation that it causes.
 */
#include "plan/lifecycle/world.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EVENTS_MAX 8
#define TICK_NS    (400 * BLX__NS_PER_MS)

/* In the situations with this phase and this action, the table gets another action and loses its
 * conditions, except those that it keeps. */
static const struct fault {
	const char *name;
	enum blx__unit_phase phase;
	enum blx__action action;
	enum blx__action instead;
	const char *violation;
	uint32_t keeps;
} faults[] = {
	{"no-kill", BLX__UNIT_IS_CHANGING, BLX__DO_STOP, BLX__DO_WAIT, "stuck", 0},
	{"no-note", BLX__UNIT_IS_RUNNING, BLX__DO_RESTART, BLX__DO_RESTART, "nobody has asked", 0},
	{"no-restart", BLX__UNIT_IS_RUNNING, BLX__DO_RESTART, BLX__DO_REPORT_RUNNING,
		"restart is lost", 0},
	{"no-hang", BLX__UNIT_IS_HUNG, BLX__DO_KILL, BLX__DO_WAIT, "stuck", 0},
	{"no-upgrade", BLX__UNIT_IS_OUTDATED, BLX__DO_RESTART, BLX__DO_REPORT_RUNNING,
		"old program", 0},
	{"no-check", BLX__UNIT_IS_FOUND, BLX__DO_BIND, BLX__DO_START, "data check", 0},
	{"no-binding", BLX__UNIT_IS_FOUND, BLX__DO_BIND, BLX__DO_STOP, "may run", 0},
	{"no-order", BLX__UNIT_IS_DOWN, BLX__DO_START, BLX__DO_START, "before its dependency",
		~(1U << BLX__IF_ORDERED)},
	{"no-numbers", BLX__UNIT_IS_DOWN, BLX__DO_START, BLX__DO_START, "with a port",
		~(1U << BLX__IF_NUMBERED)},
};

/* Sequences that have failed. Even a shorter search tries them, with all gaps. */
#define REGRESSION_EVENTS 4
static const enum event regressions[][REGRESSION_EVENTS] = {
	{EVENT_RESTART, EVENT_UPGRADE, EVENT_BUS, EVENT_PROGRAM},
	{EVENT_RESTART, EVENT_BUS, EVENT_PROGRAM, EVENT_CRASH},
	{EVENT_UPGRADE, EVENT_LEASE, EVENT_LEASE, EVENT_STOP},
	{EVENT_STOP_HANGS, EVENT_MEMBER, EVENT_STOP_BY_HAND, EVENT_MEMBER},
};

static const struct fault *planted;
static bool is_found;
static unsigned events_max;
static unsigned gap_max;
static unsigned long sequences;
static struct {
	enum event event;
	unsigned gap;
} path[EVENTS_MAX];

/* A row that has lost its conditions would fail an assertion as soon as a program is missing. */
static enum event events_count(void)
{
	return planted != NULL ? EVENT_PROGRAM : EVENT_COUNT;
}

const struct blx__transition *__real_blx__transition_of(const struct blx__situation *situation);
const struct blx__transition *__wrap_blx__transition_of(const struct blx__situation *situation);

/* A scan of the table at each poll would take much of the search's time. */
static const struct blx__transition *row_of(const struct blx__situation *situation)
{
	static const struct blx__transition
		*rows[BLX__GOAL_COUNT][BLX__PERMISSION_COUNT][BLX__UNIT_PHASE_COUNT]
		     [BLX__UNREPORTED_COUNT][BLX__RECORDED_COUNT];
	const struct blx__transition **row =
		&rows[situation->goal][situation->permission][situation->phase][situation->failure]
		     [situation->recorded];

	if (*row == NULL) {
		*row = __real_blx__transition_of(situation);
	}
	return *row;
}

const struct blx__transition *__wrap_blx__transition_of(const struct blx__situation *situation)
{
	static struct blx__transition wrong;
	const struct blx__transition *row = row_of(situation);

	if (planted == NULL || situation->phase != planted->phase ||
		row->action != planted->action) {
		return row;
	}
	wrong.action = planted->instead;
	wrong.conditions = row->conditions & planted->keeps;
	return &wrong;
}

/* The search gives "after" and ports to some kinds only, so each row is checked here. */
static void check_row(const struct blx__situation *situation, const struct blx__transition *row)
{
	bool starts = row->action == BLX__DO_START || row->action == BLX__DO_RESTART ||
		      row->action == BLX__DO_BIND;
	bool lacks_process = situation->phase <= BLX__UNIT_IS_UNSYNCED ||
			     situation->phase == BLX__UNIT_IS_RESTART_WAIT ||
			     situation->phase == BLX__UNIT_IS_RESTART_LOST;

	INVARIANT(starts == ((row->conditions >> BLX__IF_NUMBERED & 1) != 0));
	if (row->action == BLX__DO_CLAIM ||
		(starts && lacks_process && situation->goal != BLX__GOAL_LAUNCH)) {
		INVARIANT((row->conditions >> BLX__IF_ORDERED & 1) != 0);
	}
}

/* blx__transition_of() asserts that exactly one row covers a situation. */
static unsigned check_table(void)
{
	unsigned count = BLX__GOAL_COUNT * BLX__PERMISSION_COUNT * BLX__UNIT_PHASE_COUNT *
			 BLX__UNREPORTED_COUNT * BLX__RECORDED_COUNT;

	for (unsigned i = 0; i < count; i++) {
		struct blx__situation situation = {.goal = i % BLX__GOAL_COUNT};
		unsigned rest = i / BLX__GOAL_COUNT;

		situation.permission = rest % BLX__PERMISSION_COUNT;
		rest /= BLX__PERMISSION_COUNT;
		situation.phase = rest % BLX__UNIT_PHASE_COUNT;
		rest /= BLX__UNIT_PHASE_COUNT;
		situation.failure = rest % BLX__UNREPORTED_COUNT;
		situation.recorded = rest / BLX__UNREPORTED_COUNT;
		check_row(&situation, __real_blx__transition_of(&situation));
	}
	return count;
}

static bool is_sound(const struct world *world, unsigned count)
{
	struct world end = *world;

	sequences++;
	world_settle(&end);
	if (end.violation != NULL) {
		is_found = planted != NULL && strstr(end.violation, planted->violation) != NULL;
		printf("%s, %s:", end.violation, kind_names[end.kind]);
		for (unsigned i = 0; i < count; i++) {
			printf(" %s +%u", event_names[path[i].event], path[i].gap);
		}
		printf("\n");
	}
	return end.violation == NULL;
}

/* only: the event for each position; NULL: all events. */
/* NOLINTNEXTLINE(misc-no-recursion): at most EVENTS_MAX deep */
static bool search(const struct world *from, const enum event *only, unsigned count, unsigned depth)
{
	for (enum event event = 0; event < events_count(); event++) {
		struct world world = *from;

		if ((only != NULL && event != only[count]) || !world_apply(&world, event)) {
			continue;
		}
		path[count].event = event;
		path[count].gap = 0;
		if (count + 1 == depth && !is_sound(&world, depth)) {
			return false;
		}
		for (; count + 1 < depth && path[count].gap <= gap_max; path[count].gap++) {
			if (!search(&world, only, count + 1, depth)) {
				return false;
			}
			world_tick(&world, TICK_NS);
		}
	}
	return true;
}

/* Shorter sequences come first, so that a violation has a short cause. */
static bool search_kind(enum kind kind)
{
	struct world stopped;
	struct world running;

	world_init(&stopped, kind);
	running = stopped;
	(void)world_apply(&running, EVENT_START);
	world_settle(&running);
	for (unsigned depth = 1; depth <= events_max; depth++) {
		if (!search(&running, NULL, 0, depth)) {
			printf("from a running service\n");
			return false;
		}
		if (!search(&stopped, NULL, 0, depth)) {
			printf("from a stopped service\n");
			return false;
		}
	}
	for (size_t i = 0; i < sizeof regressions / sizeof regressions[0]; i++) {
		if (!search(&running, regressions[i], 0, REGRESSION_EVENTS)) {
			printf("from a running service\n");
			return false;
		}
	}
	return true;
}

int main(int argc, char **argv)
{
	bool ok = true;

	for (size_t i = 0; argc > 3 && i < sizeof faults / sizeof faults[0]; i++) {
		planted = strcmp(argv[3], faults[i].name) == 0 ? &faults[i] : planted;
	}
	events_max = argc > 2 ? (unsigned)strtoul(argv[1], NULL, 10) : 0;
	if (events_max == 0 || events_max > EVENTS_MAX || (argc > 3 && planted == NULL)) {
		(void)fprintf(stderr, "usage: plan-lifecycle EVENTS GAP [FAULT]\n");
		return 2;
	}
	gap_max = (unsigned)strtoul(argv[2], NULL, 10);
	if (planted == NULL) {
		printf("%zu rows cover %u situations\n", blx__transitions_count, check_table());
	}
	for (enum kind kind = 0; kind < KIND_COUNT && (ok || planted == NULL); kind++) {
		ok = search_kind(kind) && ok;
	}
	printf("%lu sequences\n", sequences);
	return (planted != NULL ? is_found : ok) ? 0 : 1;
}
