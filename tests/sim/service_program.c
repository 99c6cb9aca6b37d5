/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The unit files that a seed chooses, and their programs, which are slow to start and to stop,
 * fail, hang, and crash soon after they are up. unit->ends says how a start is going to end.
 */
#include "systemd.h"

#include "datasets.h"

#include <signal.h>

static void wake_after(struct sim_unit *unit, uint64_t delay_ns)
{
	sim_event_after(sim_manager_world(unit->manager), &unit->crash, delay_ns);
}

/* All hosts have the same file. The driver makes that of a command, and turns Restart= off for a
 * job. Only a job may be of Type=oneshot, because the judges expect a process of a service. */
static void load(const struct sim_unit *unit, struct sim_unit_file *ret_file)
{
	bool is_of_job = sim_unit_is_of_job(unit);
	struct blx__rng rng;

	sim_world_rng(sim_manager_world(unit->manager), "unit files", unit->number, &rng);
	*ret_file = (struct sim_unit_file){.type = SIM_TYPE_EXEC, .interval_ns = 10 * SIM_S};
	ret_file->start_ns = sim_spread(&rng, 1000, 8000) * SIM_MS;
	ret_file->burst = (unsigned)sim_between(&rng, 2, 5);
	if (sim_unit_is_transient(unit->number)) {
		ret_file->remains = is_of_job;
		return;
	}
	ret_file->type = sim_between(&rng, 0, is_of_job ? SIM_TYPE_ONESHOT : SIM_TYPE_FORKING);
	ret_file->restarts =
		is_of_job ? SIM_RESTARTS_NO : sim_between(&rng, 0, SIM_RESTARTS_ALWAYS);
	ret_file->restart_ns = sim_spread(&rng, 10, 500) * SIM_MS;
	ret_file->has_condition = sim_chance(&rng, 300);
	ret_file->has_separate_gate = sim_chance(&rng, 300);
	if (ret_file->type == SIM_TYPE_ONESHOT) {
		ret_file->start_ns = 3600 * SIM_S;
	}
}

static int condition(struct sim_unit *unit)
{
	struct sim_manager *manager = unit->manager;

	if (manager->calm || !sim_chance(&manager->rng, 60)) {
		return 0;
	}
	unit->ends = BLX_ESKIPPED;
	return sim_chance(&manager->rng, 300) ? 255 : 1;
}

/* A run of a job may outlast a fence. */
static void plan_end(struct sim_unit *unit)
{
	struct blx__rng *rng = &unit->manager->crashes;

	if (sim_unit_is_of_job(unit) && sim_chance(rng, 200)) {
		wake_after(unit, sim_between(rng, 3, 10) * SIM_S);
	} else if (sim_unit_is_of_job(unit) || sim_chance(rng, 100)) {
		wake_after(unit, sim_spread(rng, 1, 3000) * SIM_MS);
	}
}

static void begin(struct sim_unit *unit)
{
	struct sim_manager *manager = unit->manager;
	enum sim_type type = sim_service_of(unit)->file.type;
	bool is_awaited = type != SIM_TYPE_SIMPLE && type != SIM_TYPE_ONESHOT;
	bool fails = (!manager->calm && sim_chance(&manager->rng, 60)) ||
		     (manager->copies->broken >> unit->number & 1) != 0;

	unit->ends = fails ? BLX_EFAILED : 0;
	if (is_awaited && !manager->calm && sim_chance(&manager->hangs, 30)) {
		manager->copies->hung++;
		unit->ends = BLX_ETIMEOUT;
	} else if (is_awaited || fails) {
		wake_after(
			unit, sim_spread(&manager->rng, 1, 300) * SIM_MS + sim_data_start_ns(unit));
	} else {
		plan_end(unit);
	}
}

/* A stop may take the stop timeout twice: for ExecStop=, and after SIGTERM. */
static uint64_t terminate_slowly(struct sim_unit *unit)
{
	struct sim_manager *manager = unit->manager;
	bool hangs = sim_chance(&manager->rng, 200);
	uint64_t most_ns = 2 * unit->stop_ns;
	uint64_t own_ns = hangs ? most_ns : sim_spread(&manager->rng, SIM_MS, most_ns);
	uint64_t took_ns = sim_jobs_stop_ns(manager, sim_manager_by_clock(manager, own_ns));

	if (hangs) {
		sim_event_cancel(sim_manager_world(manager), &unit->crash);
		return took_ns;
	}
	wake_after(unit, took_ns);
	return 0;
}

/* The real unit of a deployment's address has no process and no ExecStop=, so it stops at once. */
static uint64_t terminate(struct sim_unit *unit)
{
	if (unit->number != SIM_VIP_UNIT) {
		return terminate_slowly(unit);
	}
	wake_after(unit, 0);
	return 0;
}

void sim_program_crash(struct sim_unit *unit)
{
	static const struct blx__unit_exit ends[] = {
		{CLD_EXITED, 1}, {CLD_KILLED, SIGKILL}, {CLD_KILLED, SIGSEGV}, {CLD_EXITED, 0}};
	/* The exit status 0 is no crash of a job. */
	struct blx__unit_exit end =
		ends[sim_between(&unit->manager->crashes, 0, sim_unit_is_of_job(unit) ? 2 : 3)];

	unit->manager->copies->crashed++;
	sim_systemd_see_exit(unit, end.code, end.status);
}

static void wake(struct sim_unit *unit)
{
	const struct sim_service *service = sim_service_of(unit);

	if (service->state == SIM_SUB_STOP) {
		bool fails = unit->number != SIM_VIP_UNIT && sim_chance(&unit->manager->rng, 100);

		sim_systemd_see_exit(unit, fails ? CLD_EXITED : CLD_KILLED, fails ? 1 : SIGTERM);
	} else if (unit->ends != 0) {
		sim_systemd_see_exit(unit, CLD_EXITED, 1);
	} else if (service->state == SIM_SUB_START && service->file.type != SIM_TYPE_ONESHOT) {
		sim_systemd_see_ready(unit);
		plan_end(unit);
	} else if (sim_unit_is_of_job(unit)) {
		if (!sim_unit_is_of_former_cluster(unit)) {
			unit->manager->copies->run_has_succeeded[unit->number] = true;
		}
		sim_systemd_see_exit(unit, CLD_EXITED, 0);
	} else if (!unit->manager->calm) {
		sim_program_crash(unit);
	}
}

const struct sim_program sim_random_program = {
	.load = load, .condition = condition, .begin = begin, .terminate = terminate, .wake = wake};
