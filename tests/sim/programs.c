/* SPDX-License-Identifier: Apache-2.0 */
#include "programs.h"

#include "cluster.h"
#include "core/base/assert.h"
#include "member.h"

#include <stdio.h>

#define PROGRAMS ((size_t)SIM_UNITS * SIM_PROGRAMS_OF_UNIT)

#define TICK_NS  (50 * SIM_MS)

/* Of a program that nothing wants. */
#define GRACE_NS (2 * SIM_S)

/* A digest begins with the numbers of the unit and of its program. */
struct blx__program sim_program_of(unsigned unit, unsigned number)
{
	struct blx__program program = {.url = "http://10.0.0.99/program.tar"};

	PRE(unit < SIM_UNITS && number < SIM_PROGRAMS_OF_UNIT);

	(void)snprintf(program.sha256, sizeof program.sha256, "%02u%u%061u", unit, number, 0U);
	return program;
}

static struct sim_delivery *program_find(struct sim_programs *programs, const char *digest)
{
	int unit = (digest[0] - '0') * 10 + digest[1] - '0';
	int number = digest[2] - '0';

	PRE(unit >= 0 && unit < (int)SIM_UNITS && number >= 0 && number < SIM_PROGRAMS_OF_UNIT);

	return &programs->list[unit][number];
}

static struct sim_delivery *program_at(struct sim_programs *programs, size_t i)
{
	return &programs->list[i / SIM_PROGRAMS_OF_UNIT][i % SIM_PROGRAMS_OF_UNIT];
}

static struct sim_programs *programs_of(const struct sim_unit *unit)
{
	return &blx__container_of(unit->manager, struct sim_member, manager)->programs;
}

/* ---- fetching ------------------------------------------------------------------- */

static void on_tell(struct sim_event *event)
{
	struct sim_programs *programs = event->data;

	if (programs->store.changed != NULL && sim_env_wake(&programs->member->env, event)) {
		programs->store.changed(programs->store.data);
		sim_env_leave(&programs->member->env);
	}
}

static void set_phase(
	struct sim_programs *programs, struct sim_delivery *program, enum blx__program_phase phase)
{
	static const char *const verbs[] = {"drops", "lacks", "fetches", "has", "cannot get"};
	struct sim_member *member = programs->member;
	size_t i = (size_t)((char *)program - (char *)programs->list) / sizeof *program;

	program->due_ns = 0;
	if (phase == program->phase) {
		return;
	}
	program->phase = phase;
	sim_tell(member->env.world, member->name, "  %s program %zu of u%zu", verbs[phase],
		i % SIM_PROGRAMS_OF_UNIT, i / SIM_PROGRAMS_OF_UNIT);
	if (!sim_event_pending(&programs->tell)) {
		sim_event_after(member->env.world, &programs->tell, SIM_MS);
	}
}

static void fetch(struct sim_programs *programs, struct sim_delivery *program, uint64_t now_ns)
{
	bool is_calm = programs->member->manager.calm;
	bool has_failed = program->phase == BLX__PROGRAM_FAILED;

	if (program->due_ns == 0) {
		bool is_slow = !is_calm && (has_failed || sim_chance(&programs->rng, 250));

		set_phase(programs, program,
			has_failed ? BLX__PROGRAM_FAILED : BLX__PROGRAM_FETCHING);
		program->due_ns =
			now_ns + sim_spread(&programs->rng, 10, is_slow ? 8000 : 200) * SIM_MS;
		program->fails = sim_chance(&programs->rng, has_failed ? 500 : 200);
	} else if (now_ns >= program->due_ns) {
		set_phase(programs, program,
			program->fails && !is_calm ? BLX__PROGRAM_FAILED : BLX__PROGRAM_PRESENT);
	}
}

static void step(struct sim_programs *programs, struct sim_delivery *program, uint64_t now_ns)
{
	if (program->phase != BLX__PROGRAM_PRESENT) {
		if (program->is_wanted && !program->is_only_kept) {
			fetch(programs, program, now_ns);
		} else {
			set_phase(programs, program,
				program->is_wanted ? BLX__PROGRAM_ABSENT : BLX__PROGRAM_UNKNOWN);
		}
	} else if (program->is_wanted || !programs->is_whole) {
		program->due_ns = 0;
		if (!programs->member->manager.calm && sim_chance(&programs->rng, 1)) {
			set_phase(programs, program, BLX__PROGRAM_ABSENT);
		}
	} else if (program->due_ns == 0) {
		program->due_ns = now_ns + GRACE_NS;
	} else if (now_ns >= program->due_ns) {
		set_phase(programs, program, BLX__PROGRAM_UNKNOWN);
	}
}

static void on_tick(struct sim_event *event)
{
	struct sim_programs *programs = event->data;
	struct sim_world *world = programs->member->env.world;

	sim_event_after(world, event, TICK_NS);
	for (size_t i = 0; i < PROGRAMS; i++) {
		step(programs, program_at(programs, i), world->now_ns);
	}
}

/* ---- the table ------------------------------------------------------------------ */

static int on_want(struct blx__program_store *store, const struct blx__program_want *wants,
	size_t count, bool is_whole)
{
	struct sim_programs *programs = (struct sim_programs *)store;
	struct sim_delivery *program;

	for (size_t i = 0; i < PROGRAMS; i++) {
		program = program_at(programs, i);
		program->is_wanted = false;
	}
	for (size_t i = 0; i < count; i++) {
		program = program_find(programs, wants[i].digest);
		program->is_wanted = true;
		program->is_only_kept = wants[i].is_only_kept;
	}
	programs->is_whole = is_whole;
	if (count > 0 && !sim_event_pending(&programs->tick)) {
		sim_event_after(programs->member->env.world, &programs->tick, SIM_MS);
	}
	return 0;
}

static void on_state(
	struct blx__program_store *store, const char *digest, struct blx__program_state *ret_state)
{
	*ret_state = (struct blx__program_state){
		.phase = program_find((struct sim_programs *)store, digest)->phase};
	if (ret_state->phase == BLX__PROGRAM_FAILED) {
		(void)snprintf(
			ret_state->cause, sizeof ret_state->cause, "503 Service Unavailable");
	}
}

void sim_programs_init(struct sim_programs *programs, struct sim_member *member)
{
	static const struct blx__program_store_ops ops = {.want = on_want, .state = on_state};

	*programs = (struct sim_programs){.store.ops = &ops, .member = member};
	sim_world_rng(member->env.world, "programs", member->number, &programs->rng);
	sim_event_init(&programs->tick, on_tick, programs);
	sim_event_init(&programs->tell, on_tell, programs);
}

void sim_programs_on_end(struct sim_programs *programs)
{
	struct sim_delivery *program;

	programs->store.changed = NULL;
	sim_programs_finish(programs);
	for (size_t i = 0; i < PROGRAMS; i++) {
		program = program_at(programs, i);
		program->due_ns = 0;
		if (program->phase != BLX__PROGRAM_PRESENT) {
			program->phase = BLX__PROGRAM_UNKNOWN;
		}
	}
}

void sim_programs_finish(struct sim_programs *programs)
{
	sim_event_cancel(programs->member->env.world, &programs->tick);
	sim_event_cancel(programs->member->env.world, &programs->tell);
}

/* ---- for the judges ------------------------------------------------------------- */

static bool lacks_one(const struct sim_unit *unit, enum blx__program_phase but)
{
	for (size_t i = 0; unit->number < SIM_UNITS && i < SIM_PROGRAMS_OF_UNIT; i++) {
		const struct sim_delivery *program = &programs_of(unit)->list[unit->number][i];

		if (program->is_wanted && !program->is_only_kept &&
			program->phase != BLX__PROGRAM_PRESENT && program->phase != but) {
			return true;
		}
	}
	return false;
}

bool sim_programs_lack(const struct sim_unit *unit)
{
	return lacks_one(unit, BLX__PROGRAM_PRESENT);
}

bool sim_programs_are_on_their_way(const struct sim_unit *unit)
{
	return sim_programs_lack(unit) && !lacks_one(unit, BLX__PROGRAM_FETCHING);
}

/* The member cannot know of a loss before it has been told. */
void sim_programs_judge_call(const struct sim_unit *unit, const struct blx__unit_call *call)
{
	const char *digest = call->setup != NULL ? call->setup->program_sha256 : NULL;
	bool is_new_run = call->verb == BLX_UNIT_RESTART ||
			  (call->verb == BLX_UNIT_START && unit->active != BLX_UNIT_ACTIVE);

	if (digest != NULL && is_new_run && !call->setup->only_binds &&
		program_find(programs_of(unit), digest)->phase != BLX__PROGRAM_PRESENT &&
		!sim_event_pending(&programs_of(unit)->tell)) {
		sim_fail(sim_manager_world(unit->manager), "%s starts u%u without its program",
			unit->manager->env->host.name, unit->number);
	}
}
