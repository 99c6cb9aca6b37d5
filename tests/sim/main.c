/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blixard-sim: whole clusters by seed.
 *
 *	blixard-sim --seed 7 --trace           one run, told line by line
 *	blixard-sim --seeds 1..2000 -j 2       many; those that fail are made smaller
 *	blixard-sim --seeds-file regressions   those that failed once
 *	blixard-sim --story FILE               a scripted run, held against what it should
 *tell
 */
#include "allocator.h"
#include "operators.h"
#include "sim/world/memory.h"
#include "mutate.h"
#include "options.h"
#include "outages.h"
#include "piloted.h"
#include "restorer.h"
#include "runner.h"
#include "story.h"
#include "systemd.h"
#include "vm_operators.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static double real_s(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_MONOTONIC, &now);
	return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Jobs and copies need more time, and cannot be judged under some faults. */
static void adjust_workloads(struct sim_plan *plan, const struct wanted *wanted)
{
	if (wanted->calendar) {
		/* A unit that runs outside the cluster would count as a run. */
		plan->calendar = true;
		plan->chaos_ns *= wanted->chaos_ns != 0 ? 1 : 3;
		plan->faults &= ~(unsigned)(SIM_FAULT_ENABLED | SIM_FAULT_MISSING);
	}
	plan->checks = wanted->checks;
	if (!wanted->site) {
		plan->faults &= ~(unsigned)SIM_FAULTS_OF_SITES;
	} else {
		/* Only the units of plain services are enabled or missing. */
		plan->site = plan->calendar = plan->copies = plan->checks = plan->stay = true;
		plan->has_failover_time = plan->seed % 4 == 2;
		plan->has_data = !wanted->no_data && sim_mutations_allow_data();
		plan->starters = 0;
		plan->chaos_ns *= wanted->chaos_ns != 0 ? 1 : 3;
		plan->faults &= ~(unsigned)(SIM_FAULT_WIPE | SIM_FAULT_GHOST);
	}
	/* These divisors and that of the failover time are coprime, so each combination occurs. */
	plan->has_vip = wanted->address || (wanted->site && plan->seed % 3 == 2);
	plan->has_fence_agents = wanted->fence_agents || (wanted->site && plan->seed % 5 == 4);
	plan->has_programs = wanted->programs;
	if (wanted->copies) {
		/* Nothing stops a copy on a host without a member, or a unit that is no copy. */
		plan->copies = true;
		plan->chaos_ns *= wanted->chaos_ns != 0 ? 1 : 3;
		plan->faults &= ~(unsigned)(SIM_FAULT_WIPE | SIM_FAULT_GHOST | SIM_FAULT_ENABLED |
					    SIM_FAULT_MISSING);
	}
}

/* Given faults and planted ones are meant for a run without a scenario. */
static enum sim_scenario scenario_of(const struct wanted *wanted, uint64_t seed)
{
	bool is_ordinary = !wanted->has_scenario && !wanted->faults_given &&
			   !wanted->expect_failure && sim_options_allow_scenario(wanted);

	return is_ordinary ? sim_scenario_of(seed) : wanted->scenario;
}

static void adjust_liveness(struct sim_plan *plan, const struct wanted *wanted)
{
	if (!wanted->liveness) {
		return;
	}
	sim_plan_liveness(plan);
	plan->chaos_ns = wanted->chaos_ns != 0 ? wanted->chaos_ns : plan->chaos_ns;
	plan->gray_faults = wanted->gray_faults;
	plan->victim = wanted->victim;
}

static void adjust(struct sim_plan *plan, void *data)
{
	const struct wanted *wanted = data;

	if (wanted->vms) {
		sim_plan_vms(plan, wanted->crowd);
	}
	if (wanted->groups) {
		sim_plan_groups(plan, wanted->services || wanted->vms);
	}
	if (wanted->regions) {
		sim_plan_regions(plan);
	}
	if (wanted->autopilot) {
		sim_plan_piloted(plan);
	}
	if (wanted->restores) {
		sim_plan_restores(plan);
	}
	if (wanted->upkeep) {
		sim_plan_upkeep(plan);
	}
	if (wanted->far) {
		sim_plan_far(plan);
	}
	plan->stay = wanted->stay;
	plan->colocation = wanted->colocation;
	plan->members = wanted->members != 0 ? wanted->members : plan->members;
	plan->clients = wanted->clients != 0 ? wanted->clients : plan->clients;
	plan->keys = wanted->keys != 0 ? wanted->keys : plan->keys;
	plan->value_max = wanted->value_max != 0 ? wanted->value_max : plan->value_max;
	plan->steps_max = wanted->steps != 0 ? wanted->steps : plan->steps_max;
	plan->chaos_ns = wanted->chaos_ns != 0 ? wanted->chaos_ns : plan->chaos_ns;
	plan->disk_bytes = wanted->disk_bytes;
	plan->leases = wanted->leases;
	plan->lean = wanted->lean;
	plan->rules |= wanted->rules;
	if (wanted->grow) {
		/* Services need nodes to go to. */
		plan->grow = true;
		plan->members = 1;
		plan->services = false;
		plan->operators = 0;
	}
	if (wanted->upgrade) {
		/* The one that stays old must stay a member. */
		plan->upgrade = true;
		plan->members = plan->members < 3 ? 3 : plan->members;
		plan->faults &= ~(unsigned)(SIM_FAULT_MEMBERS | SIM_FAULT_WIPE | SIM_FAULT_GHOST);
	}
	if (wanted->services) {
		plan->services = true;
		plan->operators = wanted->regions ? 0 : SIM_OPERATORS_MAX;
		plan->clients = 2;
	}
	adjust_workloads(plan, wanted);
	adjust_liveness(plan, wanted);
	sim_plan_scenario(plan, scenario_of(wanted, plan->seed));
	if (!(wanted->services || wanted->vms) || wanted->leases) {
		/* Leases for reads rely on clocks that are never paused. */
		plan->faults &= ~(unsigned)SIM_FAULT_SUSPEND;
	}
	plan->faults = wanted->faults_given ? wanted->faults : plan->faults;
	if (wanted->regions) {
		plan->members = plan->members > plan->near ? plan->members : plan->near + 1;
		plan->faults &= ~(unsigned)SIM_FAULTS_OF_ONE;
	}
	if (wanted->shrunk != NULL) {
		(void)sim_shrunk_parse(wanted->shrunk, plan);
	}
}

static void total_add_vms(struct sim_vm_counters *total, const struct sim_vm_counters *run)
{
	total->boots += run->boots;
	total->sent += run->sent;
	total->resumed += run->resumed;
	total->discarded += run->discarded;
	total->kept += run->kept;
	total->mirrored += run->mirrored;
	total->limited += run->limited;
	total->no_address += run->no_address;
	total->no_place += run->no_place;
	total->lost_races += run->lost_races;
	total->last_ns = run->last_ns > total->last_ns ? run->last_ns : total->last_ns;
}

static void total_add(struct wanted *wanted, const struct sim_outcome *outcome)
{
	struct sim_outcome *total = &wanted->total;
	unsigned i;

	wanted->runs++;
	total->steps += outcome->steps;
	total->virtual_ns += outcome->virtual_ns;
	total->oks += outcome->oks;
	total->conflicts += outcome->conflicts;
	total->unknowns += outcome->unknowns;
	total->retries += outcome->retries;
	total->too_hard += outcome->too_hard;
	total->terms += outcome->terms;
	total->applied += outcome->applied;
	total->messages += outcome->messages;
	total->disk_writes += outcome->disk_writes;
	if (outcome->disk_peak > total->disk_peak) {
		total->disk_peak = outcome->disk_peak;
	}
	total->sectors_lost += outcome->sectors_lost;
	total->names_lost += outcome->names_lost;
	total->snapshots += outcome->snapshots;
	total->installs += outcome->installs;
	total->changes += outcome->changes;
	total->grown += outcome->grown;
	total->shrunk += outcome->shrunk;
	total->upgrades += outcome->upgrades;
	total->downgrades += outcome->downgrades;
	total->events += outcome->events;
	total->compacted += outcome->compacted;
	total->leases_kept += outcome->leases_kept;
	total->leases_ended += outcome->leases_ended;
	total->reserved += outcome->reserved;
	total->reserved_lost += outcome->reserved_lost;
	total->bound_writes += outcome->bound_writes;
	total->bound_refusals += outcome->bound_refusals;
	total->thefts += outcome->thefts;
	total->operated += outcome->operated;
	total->started += outcome->started;
	total->guarded += outcome->guarded;
	total->killed += outcome->killed;
	total->reloads += outcome->reloads;
	total->gated += outcome->gated;
	total->hung += outcome->hung;
	total->crashed += outcome->crashed;
	total_add_vms(&total->vms, &outcome->vms);
	sim_liveness_counts_add(&total->liveness, &outcome->liveness);
	for (i = 0; i < SIM_GROUP_COUNTERS; i++) {
		total->groups[i] += outcome->groups[i];
	}
	for (i = 0; i < SIM_REGION_COUNTERS; i++) {
		total->regions[i] += outcome->regions[i];
	}
	for (i = 0; i < SIM_UPKEEP_COUNTERS; i++) {
		total->upkeep[i] += outcome->upkeep[i];
	}
	for (i = 0; i < SIM_AVAILABILITY_COUNTERS; i++) {
		total->availability[i] += outcome->availability[i];
	}
	for (i = 0; i < SIM_DATA_COUNTERS; i++) {
		total->data[i] += outcome->data[i];
	}
	for (i = 0; i < SIM_SCENARIO_COUNTERS; i++) {
		total->scenarios[i] += outcome->scenarios[i];
	}
	for (i = 0; i < SIM_FAULTS; i++) {
		total->faults[i] += outcome->faults[i];
		total->drills[i] += outcome->drills[i];
	}
}

static void tell_failure(
	const struct wanted *wanted, const struct sim_plan *plan, const struct sim_outcome *outcome)
{
	struct sim_plan small = *plan;
	struct sim_outcome found = *outcome;

	printf("seed %llu FAILED: %s\n", (unsigned long long)plan->seed, outcome->failure);
	(void)fflush(stdout);
	if (wanted->no_shrink) {
		return;
	}
	sim_shrink(&small, &found);
	printf("  least: %s\n  repeat:", found.failure);
	for (char **word = wanted->argv; *word != NULL; word++) {
		printf(" %s", *word);
	}
	printf(" --trace --seed %" PRIu64 " --shrunk ", plan->seed);
	sim_shrunk_print(&small);
	printf("\n");
	(void)fflush(stdout);
}

static const char *missing_of(const struct wanted *wanted)
{
	return sim_scenarios_missing(wanted->total.scenarios, wanted->scenario);
}

static bool on_outcome(const struct sim_plan *plan, const struct sim_outcome *outcome, void *data)
{
	struct wanted *wanted = data;

	total_add(wanted, outcome);
	if (wanted->twice) {
		struct sim_outcome again;

		sim_runner_one(plan, &again);
		if (again.hash != outcome->hash) {
			wanted->differences++;
			printf("seed %llu is not the same twice: %016llx, %016llx\n",
				(unsigned long long)plan->seed, (unsigned long long)outcome->hash,
				(unsigned long long)again.hash);
		}
	}
	if (!outcome->failed) {
		return !wanted->must_reach || missing_of(wanted) != NULL;
	}
	if (!wanted->expect_failure) {
		wanted->failures++;
		tell_failure(wanted, plan, outcome);
		return wanted->failures < wanted->failures_max;
	}
	printf("seed %llu: %s\n", (unsigned long long)plan->seed, outcome->failure);
	if (wanted->found_by != NULL && strstr(outcome->failure, wanted->found_by) == NULL) {
		printf("  which is not how it is found\n");
		return true;
	}
	if (wanted->first == wanted->last) {
		tell_failure(wanted, plan, outcome);
	}
	wanted->failures++;
	return false;
}

static void print_vms(const struct wanted *wanted)
{
	const struct sim_vm_counters *vms = &wanted->total.vms;

	if (!wanted->vms) {
		return;
	}
	printf("%" PRIu64 " guests booted, %" PRIu64 " sent, %" PRIu64 " resumed (%" PRIu64
	       " with their disks, %" PRIu64 " without a fault), %" PRIu64 " discarded; %" PRIu64
	       " start limits; starts without an address %" PRIu64 ", without a place %" PRIu64
	       ", beaten %" PRIu64 "\n",
		vms->boots, vms->sent, vms->resumed, vms->mirrored, vms->kept, vms->discarded,
		vms->limited, vms->no_address, vms->no_place, vms->lost_races);
	if (wanted->crowd > 0) {
		printf("the last of %u starts had its result after %.1f virtual s\n", wanted->crowd,
			((double)vms->last_ns - (double)SIM_CROWD_NS) / 1e9);
	}
}

static void print_groups(const struct wanted *wanted)
{
	unsigned i;

	for (i = 0; wanted->groups && i < SIM_GROUP_COUNTERS; i++) {
		printf("%" PRIu64 " %s%s", wanted->total.groups[i], sim_group_counter_name(i),
			i + 1 < SIM_GROUP_COUNTERS ? ", " : "\n");
	}
	for (i = 0; wanted->regions && i < SIM_REGION_COUNTERS; i++) {
		printf("%" PRIu64 " %s%s", wanted->total.regions[i], sim_region_counter_name(i),
			i + 1 < SIM_REGION_COUNTERS ? ", " : "\n");
	}
	for (i = 0; wanted->upkeep && i < SIM_UPKEEP_COUNTERS; i++) {
		printf("%" PRIu64 " %s%s", wanted->total.upkeep[i], sim_upkeep_counter_name(i),
			i + 1 < SIM_UPKEEP_COUNTERS ? ", " : "\n");
	}
}

static void print_availability(const struct wanted *wanted)
{
	const struct sim_outcome *total = &wanted->total;

	for (unsigned i = 0; wanted->services && i < SIM_COUNT_TALLY; i++) {
		printf("%" PRIu64 " %s%s", total->availability[i], sim_availability_counter_name(i),
			i + 1 < SIM_COUNT_TALLY ? ", " : "\n");
	}
	sim_tally_print(&total->availability[SIM_COUNT_TALLY]);
	if (wanted->regions && wanted->services) {
		printf("no service-second is judged; excused: %s\n",
			sim_excuse_row(SIM_EXCUSE_REGIONS)->name);
	}
	for (unsigned i = 0; wanted->site && i < SIM_DATA_COUNTERS; i++) {
		printf("%" PRIu64 " %s%s", total->data[i], sim_data_counter_name(i),
			i + 1 < SIM_DATA_COUNTERS ? ", " : "\n");
	}
	if (wanted->site) {
		printf("drills:");
		for (unsigned i = 0; i < SIM_FAULTS; i++) {
			if ((SIM_FAULTS_LASTING >> i & 1) != 0) {
				printf(" %s %" PRIu64, sim_fault_name(i), total->drills[i]);
			}
		}
		printf("\n");
	}
}

static void print_total(const struct wanted *wanted, double took)
{
	const struct sim_outcome *total = &wanted->total;
	unsigned i;

	printf("%llu runs, %llu failed; %.0f virtual s in %.1f real s (%.0f to 1), "
	       "%.0f steps/s, %.0f seeds/min\n",
		(unsigned long long)wanted->runs, (unsigned long long)wanted->failures,
		(double)total->virtual_ns / 1e9, took, (double)total->virtual_ns / 1e9 / took,
		(double)total->steps / took, (double)wanted->runs * 60 / took);
	printf("%llu operations, %llu conflicts, %llu unknown, %llu retries, %llu too "
	       "hard to "
	       "judge; %llu entries applied, %llu terms, %llu messages, %llu disk "
	       "writes, "
	       "%llu sectors and %llu names lost, %llu snapshots, %llu installed, %llu "
	       "changes "
	       "of members\n",
		(unsigned long long)total->oks, (unsigned long long)total->conflicts,
		(unsigned long long)total->unknowns, (unsigned long long)total->retries,
		(unsigned long long)total->too_hard, (unsigned long long)total->applied,
		(unsigned long long)total->terms, (unsigned long long)total->messages,
		(unsigned long long)total->disk_writes, (unsigned long long)total->sectors_lost,
		(unsigned long long)total->names_lost, (unsigned long long)total->snapshots,
		(unsigned long long)total->installs, (unsigned long long)total->changes);
	if (wanted->disk_bytes != 0) {
		printf("disks of %llu bytes, of which at most %llu were taken\n",
			(unsigned long long)wanted->disk_bytes,
			(unsigned long long)total->disk_peak);
	}
	if (wanted->upgrade) {
		printf("%llu members upgraded, %llu downgraded\n",
			(unsigned long long)total->upgrades, (unsigned long long)total->downgrades);
	}
	if (wanted->grow) {
		printf("one voter became two %llu times, two became one %llu times\n",
			(unsigned long long)total->grown, (unsigned long long)total->shrunk);
	}
	printf("%llu changes told to watchers, who began again %llu times; %llu leases kept, %llu "
	       "ended; %llu writes of starters, who were late %llu times\n",
		(unsigned long long)total->events, (unsigned long long)total->compacted,
		(unsigned long long)total->leases_kept, (unsigned long long)total->leases_ended,
		(unsigned long long)total->reserved, (unsigned long long)total->reserved_lost);
	if (wanted->rules) {
		printf("%llu writes by access rules, %llu refused; %llu stolen identities\n",
			(unsigned long long)total->bound_writes,
			(unsigned long long)total->bound_refusals,
			(unsigned long long)total->thefts);
	}
	printf("%llu calls of operators; units started %llu times, stopped by the guard "
	       "%llu, denied by the gate %llu; %llu starts hung, %llu runs crashed\n",
		(unsigned long long)total->operated, (unsigned long long)total->started,
		(unsigned long long)total->guarded, (unsigned long long)total->gated,
		(unsigned long long)total->hung, (unsigned long long)total->crashed);
	printf("%" PRIu64 " units killed by the guard, %" PRIu64 " reloads by members\n",
		total->killed, total->reloads);
	print_vms(wanted);
	print_groups(wanted);
	print_availability(wanted);
	if (wanted->site) {
		sim_scenarios_print(total->scenarios);
	}
	if (wanted->liveness) {
		sim_liveness_counts_print(&total->liveness);
	}
	printf("faults:");
	for (i = 0; i < SIM_FAULTS; i++) {
		printf(" %s %llu", sim_fault_name(i), (unsigned long long)total->faults[i]);
	}
	printf("\n");
}

/* ---- the ways to run ---- */

static int run_traced(struct wanted *wanted)
{
	struct sim_outcome outcome;
	struct sim_plan plan;
	double began = real_s();

	sim_plan_make(&plan, wanted->first);
	adjust(&plan, wanted);
	sim_run(&plan, stdout, &outcome);
	total_add(wanted, &outcome);
	wanted->failures = outcome.failed;
	printf("hash %016llx%s%s\n", (unsigned long long)outcome.hash,
		outcome.failed ? "\nFAILED: " : "", outcome.failure);
	print_total(wanted, real_s() - began);
	return outcome.failed ? 1 : 0;
}

static void run_batch(struct wanted *wanted, uint64_t first, uint64_t last)
{
	struct sim_batch batch = {.first = first,
		.last = last,
		.jobs = wanted->jobs,
		.adjust = adjust,
		.cb = on_outcome,
		.data = wanted};

	sim_runner_many(&batch);
}

/* One seed a line; what is behind it is a comment. */
static bool run_file(struct wanted *wanted)
{
	FILE *file = fopen(wanted->seeds_file, "r");
	static uint64_t seeds[4096];
	size_t count = 0;
	size_t i;
	char line[512];

	if (file == NULL) {
		perror(wanted->seeds_file);
		return false;
	}
	while (fgets(line, sizeof line, file) != NULL) {
		char *end;
		uint64_t seed = strtoull(line, &end, 10);

		if (end == line) {
			continue;
		}
		if (count == sizeof seeds / sizeof seeds[0]) {
			(void)fprintf(stderr, "%s: more than %zu seeds; split the file\n",
				wanted->seeds_file, count);
			(void)fclose(file);
			return false;
		}
		seeds[count++] = seed;
	}
	/* Before any child: one that ends would set the file back. */
	(void)fclose(file);
	for (i = 0; i < count; i++) {
		run_batch(wanted, seeds[i], seeds[i]);
	}
	return true;
}

static int run_many(struct wanted *wanted)
{
	double began = real_s();

	if (wanted->seeds_file != NULL) {
		if (!run_file(wanted)) {
			return 2;
		}
	} else {
		run_batch(wanted, wanted->first, wanted->last);
	}
	print_total(wanted, real_s() - began);
	if (wanted->expect_failure) {
		if (wanted->failures == 0) {
			printf("the planted fault %s was not found\n", sim_mutations.text);
		}
		return wanted->failures > 0 ? 0 : 1;
	}
	if (wanted->must_reach && missing_of(wanted) != NULL) {
		printf("not reached: %s\n", missing_of(wanted));
		return 1;
	}
	return wanted->failures + wanted->differences > 0 ? 1 : 0;
}

int main(int argc, char **argv)
{
	struct wanted wanted = {.jobs = 1, .first = 1, .last = 0, .failures_max = 1000};

	if (!sim_options_parse(argc, argv, &wanted)) {
		return 2;
	}
	sim_memory_install();
	if (wanted.unit_kinds != NULL) {
		return sim_unit_kinds_run(wanted.unit_kinds);
	}
	if (wanted.story != NULL) {
		return sim_story_run(wanted.story, wanted.update, wanted.trace, wanted.upgrade);
	}
	return wanted.trace ? run_traced(&wanted) : run_many(&wanted);
}
