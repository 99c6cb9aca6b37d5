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
#include "outages.h"
#include "piloted.h"
#include "restorer.h"
#include "runner.h"
#include "story.h"
#include "vm_operators.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* What was asked for. 0: as the seed says. */
struct wanted {
	uint64_t first;
	uint64_t last;
	unsigned jobs;
	unsigned members;
	unsigned clients;
	unsigned keys;
	unsigned value_max;
	uint64_t steps;
	uint64_t chaos_ns;
	uint64_t disk_bytes;
	bool faults_given;
	unsigned faults;
	bool trace;
	bool twice;
	bool leases;
	bool lean;
	bool rules;
	bool grow;
	bool autopilot;
	bool restores;
	bool upkeep;
	bool stay;
	bool fence_agents;
	bool colocation;
	bool upgrade;
	bool calendar;
	bool services;
	bool copies;
	bool checks;
	bool site;
	bool address;
	bool no_data;
	bool vms;
	bool groups;
	bool regions;
	bool far;
	unsigned crowd;
	bool expect_failure;
	bool no_shrink;
	unsigned failures_max;
	const char *seeds_file;
	const char *story;
	bool update;

	/* what came of it */
	struct sim_outcome total;
	uint64_t runs;
	uint64_t failures;
	const char *found_by; /* of a planted fault: a part of what the checker says; NULL: any */
	uint64_t differences;
};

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
	if (wanted->copies) {
		/* Nothing stops a copy on a host without a member, or a unit that is no copy. */
		plan->copies = true;
		plan->chaos_ns *= wanted->chaos_ns != 0 ? 1 : 3;
		plan->faults &= ~(unsigned)(SIM_FAULT_WIPE | SIM_FAULT_GHOST | SIM_FAULT_ENABLED |
					    SIM_FAULT_MISSING);
	}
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
	if (!(wanted->services || wanted->vms) || wanted->leases) {
		/* Leases for reads rely on clocks that are never paused. */
		plan->faults &= ~(unsigned)SIM_FAULT_SUSPEND;
	}
	plan->faults = wanted->faults_given ? wanted->faults : plan->faults;
	if (wanted->regions) {
		plan->members = plan->members > plan->near ? plan->members : plan->near + 1;
		plan->faults &= ~(unsigned)SIM_FAULTS_OF_ONE;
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
	char text[512];

	printf("seed %llu FAILED: %s\n", (unsigned long long)plan->seed, outcome->failure);
	(void)fflush(stdout);
	if (wanted->no_shrink) {
		return;
	}
	sim_shrink(&small, &found);
	sim_plan_command(&small, text, sizeof text);
	printf("  least: %s\n  repeat: %s\n", found.failure, text);
	(void)fflush(stdout);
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
		return true;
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

	for (unsigned i = 0; wanted->services && i < SIM_AVAILABILITY_COUNTERS; i++) {
		printf("%" PRIu64 " %s%s", total->availability[i], sim_availability_counter_name(i),
			i + 1 < SIM_AVAILABILITY_COUNTERS ? ", " : "\n");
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
	return wanted->failures + wanted->differences > 0 ? 1 : 0;
}

/* ---- options ---- */

static const char usage[] =
	"usage: blixard-sim --seed N | --seeds A..B | --fresh N | --seeds-file FILE | --story "
	"FILE\n"
	"  --fresh N        the N seeds after the number in BLX_SEED_BASE\n"
	"  --trace          tell the story of the run of one seed\n"
	"  -j N             so many at a time\n"
	"  --members K --clients N --keys N --value-max BYTES\n"
	"  --faults LIST    all, none, or names with commas: partition one-way isolate "
	"slow\n"
	"                   reset kill power stop pause stall disk full clock members\n"
	"                   transfer wipe ghost\n"
	"                   and with services or VMs: reloads hang bus slow-stop suspend\n"
	"                   shutdown enabled missing\n"
	"                   and with --site: read-only carrier list program port late-address\n"
	"  --chaos-ms N     how long there are faults\n"
	"  --disk-bytes N   of each member's disk, which it must not fill by itself\n"
	"  --steps M        events with faults at most\n"
	"  --twice          run each seed twice and compare\n"
	"  --leases         leaders answer consistent reads by their leases\n"
	"  --lean           members keep almost no applied commands in memory\n"
	"  --rules          access rules bind some clients\n"
	"  --grow           from one voter to two or three and back, again and again\n"
	"  --restores       members are rebuilt; in even seeds their disks go back instead\n"
	"  --upkeep         graceful stops, a clock that jumps by years, long leases, backups\n"
	"                   and recoveries; the seed may add --groups and --rules\n"
	"  --autopilot      with autopilot; odd seeds reboot three of five members in turn\n"
	"  --upgrade        to a later version of the formats, one member after the other\n"
	"  --services       operators have services run, and few clients disturb them\n"
	"  --calendar       with --services: the operators define jobs\n"
	"  --copies         with --services: the operators roll out versions of a deployment\n"
	"  --colocation     with --services: most of them are placed and moved as one\n"
	"  --stay           with --services or --vms: these may stay, or be in maintenance\n"
	"  --fence-agents   with --services or --site: nodes have agents that fail or are late,\n"
	"                   as in a fifth of the runs with --site\n"
	"  --checks         with --services: services hang, and have checks and a start order\n"
	"  --site           --services with all of the last four, floating addresses, secrets,\n"
	"                   services that return to their nodes, services with data or parts,\n"
	"                   and drills with lasting faults\n"
	"  --address        with --site or --copies: the deployment has a floating address, as in\n"
	"                   a third of the runs with --site\n"
	"  --no-data        with --site: no service has data or parts\n"
	"  --vms            operators run VMs and migrate them, live and cold\n"
	"  --crowd N        N VMs start at once, on nodes and pools that are too small\n"
	"  --groups         accounts in shards whose slots move, and transactions over them;\n"
	"                   with --services or --vms, these are sharded, too\n"
	"  --regions        two clusters far apart, which follow each other and are promoted;\n"
	"                   with --services, these run at the primary\n"
	"  --far            one cluster is in two regions, with a long link between them\n"
	"  --mutate NAME    plant a fault, and succeed when a checker finds it: "
	"stale-read\n"
	"                   early-ack lying-disk apply-twice forget-vote skip-entry\n"
	"                   long-lease old-age (with --leases) skip-event fast-lease stale-view\n"
	"                   no-guard short-fence stale-report keep-always no-rules keep-strays\n"
	"                   keep-departed take-node forget-lease forget-left\n"
	"                   no-kernel-kill late-start clock-handover no-boottime no-wait\n"
	"                   (with --services) forget-rights late-rights (with --rules)\n"
	"                   early-start early-free any-hash open-gate stale-copy unsent\n"
	"                   hide-reboot\n"
	"                   (with --vms)\n"
	"                   lost-decision early-unlock blind-read late-abort stale-map\n"
	"                   no-freeze lost-sessions no-resolver dead-home torn-start\n"
	"                   (with --groups)\n"
	"                   any-claim (with --services --calendar)\n"
	"                   no-minimum no-revert (with --services --copies)\n"
	"                   alone (with --services --colocation)\n"
	"                   no-waiver drop-waiver self-waiver early-return\n"
	"                   stale-note no-condition no-maintenance no-stay\n"
	"                   (with --services --stay)\n"
	"                   fenced-lease failed-fence (with --fence-agents)\n"
	"                   no-restart no-move hasty-arrival no-order\n"
	"                   (with --services --checks)\n"
	"                   no-limit no-sweep\n"
	"                   lasting-address no-renewal no-origin no-share plain-secret\n"
	"                   hasty-version idle-lease heard-host any-carrier no-kept-list\n"
	"                   sticky-address empty-data old-data no-commit no-reset sent-data\n"
	"                   (with --site)\n"
	"                   any-epoch no-lapse no-doubt (with --services --groups)\n"
	"                   untold-lag (with --site --groups)\n"
	"                   no-uses (with --crowd 40 --groups)\n"
	"                   stream-gap old-epoch half-deal blind-diff early-fence short-lease\n"
	"                   (with --regions)\n"
	"                   early-halt hasty-primary (with --regions --services)\n"
	"                   any-clock no-checkpoint old-checkpoint loud-stop stale-backup\n"
	"                   short-fold (with --upkeep)\n"
	"                   no-receipts (with --restores) silent-fork (with its story)\n"
	"                   any-leader (with a story that forges) cure:0 to cure:32\n"
	"  --found-by TEXT  only by a checker that says so\n"
	"  --no-shrink      report failures as they are\n"
	"  --failures N     stop after so many (1000)\n"
	"  --update         write what a story tells into its file\n";

enum option_id {
	OPT_SEED = 256,
	OPT_SEEDS,
	OPT_FRESH,
	OPT_SEEDS_FILE,
	OPT_STORY,
	OPT_TRACE,
	OPT_MEMBERS,
	OPT_CLIENTS,
	OPT_KEYS,
	OPT_VALUE_MAX,
	OPT_FAULTS,
	OPT_CHAOS,
	OPT_DISK_BYTES,
	OPT_STEPS,
	OPT_TWICE,
	OPT_LEASES,
	OPT_LEAN,
	OPT_RULES,
	OPT_GROW,
	OPT_AUTOPILOT,
	OPT_RESTORES,
	OPT_UPKEEP,
	OPT_STAY,
	OPT_FENCE_AGENTS,
	OPT_COLOCATION,
	OPT_UPGRADE,
	OPT_SERVICES,
	OPT_CALENDAR,
	OPT_COPIES,
	OPT_CHECKS,
	OPT_SITE,
	OPT_NO_DATA,
	OPT_ADDRESS,
	OPT_VMS,
	OPT_GROUPS,
	OPT_REGIONS,
	OPT_FAR,
	OPT_CROWD,
	OPT_MUTATE,
	OPT_FOUND_BY,
	OPT_NO_SHRINK,
	OPT_FAILURES,
	OPT_UPDATE
};

static const struct option options[] = {{"seed", required_argument, NULL, OPT_SEED},
	{"seeds", required_argument, NULL, OPT_SEEDS},
	{"fresh", required_argument, NULL, OPT_FRESH},
	{"seeds-file", required_argument, NULL, OPT_SEEDS_FILE},
	{"story", required_argument, NULL, OPT_STORY}, {"trace", no_argument, NULL, OPT_TRACE},
	{"members", required_argument, NULL, OPT_MEMBERS},
	{"clients", required_argument, NULL, OPT_CLIENTS},
	{"keys", required_argument, NULL, OPT_KEYS},
	{"value-max", required_argument, NULL, OPT_VALUE_MAX},
	{"faults", required_argument, NULL, OPT_FAULTS},
	{"chaos-ms", required_argument, NULL, OPT_CHAOS},
	{"disk-bytes", required_argument, NULL, OPT_DISK_BYTES},
	{"steps", required_argument, NULL, OPT_STEPS}, {"twice", no_argument, NULL, OPT_TWICE},
	{"lean", no_argument, NULL, OPT_LEAN}, {"leases", no_argument, NULL, OPT_LEASES},
	{"rules", no_argument, NULL, OPT_RULES}, {"grow", no_argument, NULL, OPT_GROW},
	{"restores", no_argument, NULL, OPT_RESTORES}, {"upkeep", no_argument, NULL, OPT_UPKEEP},
	{"colocation", no_argument, NULL, OPT_COLOCATION}, {"stay", no_argument, NULL, OPT_STAY},
	{"fence-agents", no_argument, NULL, OPT_FENCE_AGENTS},
	{"autopilot", no_argument, NULL, OPT_AUTOPILOT},
	{"upgrade", no_argument, NULL, OPT_UPGRADE}, {"services", no_argument, NULL, OPT_SERVICES},
	{"copies", no_argument, NULL, OPT_COPIES}, {"vms", no_argument, NULL, OPT_VMS},
	{"groups", no_argument, NULL, OPT_GROUPS}, {"crowd", required_argument, NULL, OPT_CROWD},
	{"regions", no_argument, NULL, OPT_REGIONS}, {"far", no_argument, NULL, OPT_FAR},
	{"mutate", required_argument, NULL, OPT_MUTATE},
	{"calendar", no_argument, NULL, OPT_CALENDAR}, {"checks", no_argument, NULL, OPT_CHECKS},
	{"site", no_argument, NULL, OPT_SITE}, {"found-by", required_argument, NULL, OPT_FOUND_BY},
	{"no-data", no_argument, NULL, OPT_NO_DATA}, {"address", no_argument, NULL, OPT_ADDRESS},
	{"no-shrink", no_argument, NULL, OPT_NO_SHRINK},
	{"failures", required_argument, NULL, OPT_FAILURES},
	{"update", no_argument, NULL, OPT_UPDATE}, {NULL, 0, NULL, 0}};

static bool parse_number(const char *text, uint64_t low, uint64_t high, uint64_t *ret)
{
	char *end;
	unsigned long long value = strtoull(text, &end, 10);

	if (end == text || *end != '\0' || value < low || value > high) {
		return false;
	}
	*ret = value;
	return true;
}

static bool parse_small(const char *text, unsigned high, unsigned *ret)
{
	uint64_t value;

	if (!parse_number(text, 1, high, &value)) {
		return false;
	}
	*ret = (unsigned)value;
	return true;
}

static bool parse_range(const char *text, struct wanted *wanted)
{
	char *end;

	wanted->first = strtoull(text, &end, 10);
	return end != text && strncmp(end, "..", 2) == 0 &&
	       parse_number(end + 2, wanted->first, UINT64_MAX - 1, &wanted->last);
}

/* The seeds after BLX_SEED_BASE, which scripts/test derives from the commit. */
static bool parse_fresh(const char *text, struct wanted *wanted)
{
	const char *base_text = getenv("BLX_SEED_BASE");
	uint64_t base = 1000000;
	uint64_t count;

	if (base_text != NULL && !parse_number(base_text, 0, INT64_MAX, &base)) {
		(void)fprintf(stderr,
			"--fresh: BLX_SEED_BASE is \"%s\"; set it to a decimal number\n",
			base_text);
		return false;
	}
	if (!parse_number(text, 1, UINT32_MAX, &count)) {
		return false;
	}
	wanted->first = base + 1;
	wanted->last = base + count;
	printf("BLX_SEED_BASE=%" PRIu64 ": --seeds %" PRIu64 "..%" PRIu64 "\n", base, wanted->first,
		wanted->last);
	return true;
}

static bool parse_size(int id, const char *arg, struct wanted *wanted)
{
	uint64_t ms = 0;

	switch (id) {
	case 'j':
		return parse_small(arg, 64, &wanted->jobs);
	case OPT_MEMBERS:
		return parse_small(arg, 7, &wanted->members);
	case OPT_CLIENTS:
		return parse_small(arg, 64, &wanted->clients);
	case OPT_KEYS:
		return parse_small(arg, 32, &wanted->keys);
	case OPT_VALUE_MAX:
		return parse_small(arg, 1024 * 1024, &wanted->value_max) && wanted->value_max >= 16;
	case OPT_CROWD:
		wanted->vms = true;
		return parse_small(arg, SIM_VMS_MAX, &wanted->crowd) && wanted->crowd >= 20;
	case OPT_FAILURES:
		return parse_small(arg, 1000000, &wanted->failures_max);
	case OPT_STEPS:
		return parse_number(arg, 1, UINT64_MAX, &wanted->steps);
	case OPT_DISK_BYTES:
		return parse_number(arg, 4u << 20, UINT64_MAX, &wanted->disk_bytes);
	case OPT_CHAOS:
		if (!parse_number(arg, 1, 10000000, &ms)) {
			return false;
		}
		wanted->chaos_ns = ms * SIM_MS;
		return true;
	default:
		return false;
	}
}

/* Returns what an option without an argument sets. NULL: it is another option. */
static bool *flag_of(int id, struct wanted *wanted)
{
	switch (id) {
	case OPT_TRACE:
		return &wanted->trace;
	case OPT_TWICE:
		return &wanted->twice;
	case OPT_LEASES:
		return &wanted->leases;
	case OPT_LEAN:
		return &wanted->lean;
	case OPT_RULES:
		return &wanted->rules;
	case OPT_RESTORES:
		return &wanted->restores;
	case OPT_COLOCATION:
		return &wanted->colocation;
	case OPT_STAY:
		return &wanted->stay;
	case OPT_FENCE_AGENTS:
		return &wanted->fence_agents;
	case OPT_UPKEEP:
		return &wanted->upkeep;
	case OPT_AUTOPILOT:
		return &wanted->autopilot;
	case OPT_GROW:
		return &wanted->grow;
	case OPT_UPGRADE:
		return &wanted->upgrade;
	case OPT_SERVICES:
		return &wanted->services;
	case OPT_CALENDAR:
		return &wanted->calendar;
	case OPT_COPIES:
		return &wanted->copies;
	case OPT_CHECKS:
		return &wanted->checks;
	case OPT_NO_DATA:
		return &wanted->no_data;
	case OPT_SITE:
		return &wanted->site;
	case OPT_ADDRESS:
		return &wanted->address;
	case OPT_VMS:
		return &wanted->vms;
	case OPT_FAR:
		return &wanted->far;
	case OPT_GROUPS:
		return &wanted->groups;
	case OPT_REGIONS:
		return &wanted->regions;
	case OPT_NO_SHRINK:
		return &wanted->no_shrink;
	case OPT_UPDATE:
		return &wanted->update;
	default:
		return NULL;
	}
}

static bool parse_one(int id, const char *arg, struct wanted *wanted)
{
	bool *flag = flag_of(id, wanted);

	if (flag != NULL) {
		*flag = true;
		return true;
	}
	switch (id) {
	case OPT_SEED:
		if (!parse_number(arg, 0, UINT64_MAX - 1, &wanted->first)) {
			return false;
		}
		wanted->last = wanted->first;
		return true;
	case OPT_SEEDS:
		return parse_range(arg, wanted);
	case OPT_FRESH:
		return parse_fresh(arg, wanted);
	case OPT_SEEDS_FILE:
		wanted->seeds_file = arg;
		return true;
	case OPT_STORY:
		wanted->story = arg;
		return true;
	case OPT_FAULTS:
		wanted->faults_given = true;
		return sim_faults_parse(arg, &wanted->faults);
	case OPT_FOUND_BY:
		wanted->found_by = arg;
		return true;
	case OPT_MUTATE:
		wanted->expect_failure = true;
		return sim_mutations_parse(arg);
	default:
		return parse_size(id, arg, wanted);
	}
}

/* Returns why these options do not go together; NULL: they do. */
static const char *conflict_of(const struct wanted *wanted)
{
	unsigned parts = (unsigned)wanted->copies + wanted->calendar + wanted->checks;

	if (wanted->regions && wanted->vms) {
		return "--regions has no VMs: their judge knows one cluster";
	}
	if (parts + wanted->site > (unsigned)(wanted->services && !wanted->regions)) {
		return "--copies, --calendar, --checks and --site need --services and one cluster, "
		       "and exclude each other";
	}
	if (wanted->address && (wanted->upgrade || !(wanted->site || wanted->copies))) {
		return "--address needs --site or --copies, without --upgrade";
	}
	if ((wanted->checks || wanted->site) && (wanted->upgrade || wanted->vms)) {
		return "--checks and --site go with neither --upgrade nor --vms";
	}
	if (wanted->upkeep && (wanted->regions || wanted->services || wanted->vms || wanted->grow ||
				      wanted->upgrade || wanted->autopilot || wanted->restores)) {
		return "--upkeep goes with no other kind of run but --groups";
	}
	return NULL;
}

int main(int argc, char **argv)
{
	struct wanted wanted = {.jobs = 1, .first = 1, .last = 0, .failures_max = 1000};
	int id;

	while ((id = getopt_long(argc, argv, "j:", options, NULL)) != -1) {
		if (id == '?' || !parse_one(id, optarg, &wanted)) {
			(void)fprintf(stderr, "%s", usage);
			return 2;
		}
	}
	if (wanted.last < wanted.first && wanted.seeds_file == NULL && wanted.story == NULL) {
		(void)fprintf(stderr, "%s", usage);
		return 2;
	}
	wanted.services = wanted.services || wanted.site;
	if (conflict_of(&wanted) != NULL) {
		(void)fprintf(stderr, "%s\n", conflict_of(&wanted));
		return 2;
	}
	sim_memory_install();
	if (wanted.story != NULL) {
		return sim_story_run(wanted.story, wanted.update);
	}
	return wanted.trace ? run_traced(&wanted) : run_many(&wanted);
}
