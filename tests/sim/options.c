/* SPDX-License-Identifier: Apache-2.0 */
#include "options.h"

#include "mutate.h"
#include "runner.h"

#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

static const char usage[] =
	"usage: blixard-sim --seed N | --seeds A..B | --fresh N | --seeds-file FILE | --story "
	"FILE\n"
	"  --fresh N        the N seeds after the number in BLX_SEED_BASE\n"
	"  --trace          print the events of one seed, or of a story\n"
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
	"                   (with --story: the members begin with cluster version 5)\n"
	"  --services       operators have services run, and few clients disturb them\n"
	"  --calendar       with --services: the operators define jobs\n"
	"  --copies         with --services: the operators roll out versions of a deployment\n"
	"  --colocation     with --services: most of them are placed and moved as one\n"
	"  --stay           with --services or --vms: these may stay, or be in maintenance\n"
	"  --fence-agents   with --services or --site: nodes have agents that fail or are late,\n"
	"                   as in a fifth of the runs with --site\n"
	"  --programs       with --services or --site: hosts fetch programs, slowly or in vain\n"
	"  --checks         with --services: services hang, and have checks and a start order\n"
	"  --site           --services with all of the last four, floating addresses, secrets,\n"
	"                   services that return to their nodes, services with data or parts,\n"
	"                   and drills with lasting faults\n"
	"  --address        with --site or --copies: the deployment has a floating address, as in\n"
	"                   a third of the runs with --site\n"
	"  --no-data        with --site: no service has data or parts\n"
	"  --scenario NAME  with --site: restore, clone, reuse, overlap or none. Without this "
	"option\n"
	"                   and --faults, the seed chooses\n"
	"  --reach          end when each part of that scenario has happened, or of all; else "
	"fail\n"
	"  --liveness LIST  a phase of ten failover times, in which faults last or repeat: any,\n"
	"                   or names with commas: hung-disk slow-disk flapping-disk cut-links\n"
	"                   lossy-links flapping-links dead-host flapping-host flapping-member\n"
	"                   pauses transfers; or all-disks-hung, or all-disks-slow, which goes\n"
	"                   only with dead-host\n"
	"  --victim WHO     with --liveness: leader or follower, of the system group\n"
	"  --vms            operators run VMs and migrate them, live and cold\n"
	"  --crowd N        N VMs start at once, on nodes and pools that are too small\n"
	"  --groups         accounts in shards whose slots move, and transactions over them;\n"
	"                   with --services or --vms, these are sharded, too\n"
	"  --regions        two clusters far apart, which follow each other and are promoted;\n"
	"                   with --services, these run at the primary\n"
	"  --far            one cluster is in two regions, with a long link between them\n"
	"  --mutate NAME    plant a fault; succeed when a story, or without --trace a checker,\n"
	"                   finds it: stale-read\n"
	"                   early-ack lying-disk apply-twice forget-vote skip-entry\n"
	"                   long-lease old-age (with --leases) skip-event fast-lease stale-view\n"
	"                   no-guard short-fence stale-report keep-always no-rules keep-strays\n"
	"                   keep-departed take-node forget-lease forget-left\n"
	"                   no-kernel-kill late-start old-silence no-boottime no-wait\n"
	"                   clock-handover\n"
	"                   (with --services) forget-rights late-rights (with --rules)\n"
	"                   early-start early-free any-hash open-gate stale-copy unsent\n"
	"                   forget-target lose-kvm\n"
	"                   hide-reboot no-wake no-failover reboot-guest late-handover\n"
	"                   (with --vms)\n"
	"                   lost-decision early-unlock blind-read late-abort stale-map\n"
	"                   no-freeze lost-sessions no-resolver dead-home\n"
	"                   one-phase (with --groups) torn-start (with its story)\n"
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
	"                   hasty-restore one-boot blind-clone (with --site, in scenarios)\n"
	"                   any-epoch no-lapse no-doubt (with --services --groups)\n"
	"                   untold-lag (with --site --groups)\n"
	"                   no-uses (with --crowd 40 --groups)\n"
	"                   stream-gap old-epoch half-deal blind-diff early-fence short-lease\n"
	"                   (with --regions)\n"
	"                   early-halt hasty-primary (with --regions --services)\n"
	"                   any-clock no-checkpoint old-checkpoint loud-stop stale-backup\n"
	"                   short-fold (with --upkeep)\n"
	"                   no-receipts (with --restores) silent-fork (with its story)\n"
	"                   no-step-down slow-return absolute-speed hasty-election\n"
	"                   unseen-stall loyal-handle no-probation (with --liveness)\n"
	"                   any-leader (with a story that forges) cure:0 to cure:32\n"
	"                   story:NAME (with the story of that name)\n"
	"  --found-by TEXT  only by a checker that says so\n"
	"  --no-shrink      report failures as they are\n"
	"  --shrunk SIZES   a failure as it was made smaller; from its line \"repeat:\"\n"
	"  --failures N     stop after so many (1000)\n"
	"  --unit-kinds FILE  check the model of systemd against that table\n"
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
	OPT_PROGRAMS,
	OPT_COLOCATION,
	OPT_UPGRADE,
	OPT_SERVICES,
	OPT_CALENDAR,
	OPT_COPIES,
	OPT_CHECKS,
	OPT_SITE,
	OPT_NO_DATA,
	OPT_ADDRESS,
	OPT_SCENARIO,
	OPT_REACH,
	OPT_LIVENESS,
	OPT_VICTIM,
	OPT_VMS,
	OPT_GROUPS,
	OPT_REGIONS,
	OPT_FAR,
	OPT_CROWD,
	OPT_MUTATE,
	OPT_FOUND_BY,
	OPT_NO_SHRINK,
	OPT_SHRUNK,
	OPT_FAILURES,
	OPT_UNIT_KINDS,
	OPT_UPDATE
};

static const struct option options[] = {{"seed", required_argument, NULL, OPT_SEED},
	{"seeds", required_argument, NULL, OPT_SEEDS},
	{"fresh", required_argument, NULL, OPT_FRESH},
	{"seeds-file", required_argument, NULL, OPT_SEEDS_FILE},
	{"story", required_argument, NULL, OPT_STORY}, {"trace", no_argument, NULL, OPT_TRACE},
	{"unit-kinds", required_argument, NULL, OPT_UNIT_KINDS},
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
	{"programs", no_argument, NULL, OPT_PROGRAMS},
	{"autopilot", no_argument, NULL, OPT_AUTOPILOT},
	{"upgrade", no_argument, NULL, OPT_UPGRADE}, {"services", no_argument, NULL, OPT_SERVICES},
	{"copies", no_argument, NULL, OPT_COPIES}, {"vms", no_argument, NULL, OPT_VMS},
	{"groups", no_argument, NULL, OPT_GROUPS}, {"crowd", required_argument, NULL, OPT_CROWD},
	{"regions", no_argument, NULL, OPT_REGIONS}, {"far", no_argument, NULL, OPT_FAR},
	{"mutate", required_argument, NULL, OPT_MUTATE},
	{"calendar", no_argument, NULL, OPT_CALENDAR}, {"checks", no_argument, NULL, OPT_CHECKS},
	{"site", no_argument, NULL, OPT_SITE}, {"found-by", required_argument, NULL, OPT_FOUND_BY},
	{"no-data", no_argument, NULL, OPT_NO_DATA}, {"address", no_argument, NULL, OPT_ADDRESS},
	{"scenario", required_argument, NULL, OPT_SCENARIO},
	{"reach", no_argument, NULL, OPT_REACH}, {"no-shrink", no_argument, NULL, OPT_NO_SHRINK},
	{"liveness", required_argument, NULL, OPT_LIVENESS},
	{"victim", required_argument, NULL, OPT_VICTIM},
	{"shrunk", required_argument, NULL, OPT_SHRUNK},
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
	case OPT_PROGRAMS:
		return &wanted->programs;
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
	case OPT_REACH:
		return &wanted->must_reach;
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
	case OPT_UNIT_KINDS:
		wanted->unit_kinds = arg;
		return true;
	case OPT_STORY:
		wanted->story = arg;
		return true;
	case OPT_FAULTS:
		wanted->faults_given = true;
		return sim_faults_parse(arg, &wanted->faults);
	case OPT_SCENARIO:
		wanted->has_scenario = true;
		return sim_scenario_parse(arg, &wanted->scenario);
	case OPT_LIVENESS:
		wanted->liveness = true;
		return strcmp(arg, "any") == 0 || sim_gray_parse(arg, &wanted->gray_faults);
	case OPT_VICTIM:
		wanted->victim =
			strcmp(arg, "leader") == 0 ? SIM_VICTIM_LEADER : SIM_VICTIM_FOLLOWER;
		return wanted->victim == SIM_VICTIM_LEADER || strcmp(arg, "follower") == 0;
	case OPT_SHRUNK:
		wanted->shrunk = arg;
		return sim_shrunk_parse(arg, &(struct sim_plan){0});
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

bool sim_options_allow_scenario(const struct wanted *wanted)
{
	return wanted->site && !wanted->no_data && sim_mutations_allow_data() &&
	       !(wanted->rules || wanted->grow || wanted->autopilot || wanted->restores ||
		       wanted->colocation) &&
	       (!wanted->liveness || wanted->scenario == SIM_SCENARIO_RESTORE);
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
	if (wanted->programs && (wanted->upgrade || !(wanted->site || wanted->services))) {
		return "--programs needs --services or --site, without --upgrade";
	}
	if ((wanted->checks || wanted->site) && (wanted->upgrade || wanted->vms)) {
		return "--checks and --site go with neither --upgrade nor --vms";
	}
	if ((wanted->scenario != SIM_SCENARIO_NONE || wanted->must_reach) &&
		!sim_options_allow_scenario(wanted)) {
		return "--scenario and --reach need --site with data, and go with no other kind of "
		       "run but --groups and --far; restore also with --liveness";
	}
	if (wanted->liveness &&
		(wanted->regions || wanted->upkeep || wanted->grow || wanted->upgrade ||
			wanted->autopilot || wanted->restores || wanted->rules ||
			wanted->fence_agents || wanted->programs || wanted->crowd != 0 ||
			(wanted->members != 0 && wanted->members < 3))) {
		return "--liveness needs three members, and goes with --groups, --far, --vms, and "
		       "services without fence agents and programs";
	}
	if (!wanted->liveness && wanted->victim != SIM_VICTIM_ANY) {
		return "--victim needs --liveness";
	}
	if (wanted->upkeep && (wanted->regions || wanted->services || wanted->vms || wanted->grow ||
				      wanted->upgrade || wanted->autopilot || wanted->restores)) {
		return "--upkeep goes with no other kind of run but --groups";
	}
	return NULL;
}

bool sim_options_parse(int argc, char **argv, struct wanted *wanted)
{
	int id;

	wanted->argv = argv;
	while ((id = getopt_long(argc, argv, "j:", options, NULL)) != -1) {
		if (id == '?' || !parse_one(id, optarg, wanted)) {
			(void)fprintf(stderr, "%s", usage);
			return false;
		}
	}
	if (wanted->last < wanted->first && wanted->seeds_file == NULL && wanted->story == NULL &&
		wanted->unit_kinds == NULL) {
		(void)fprintf(stderr, "%s", usage);
		return false;
	}
	wanted->services = wanted->services || wanted->site;
	if (conflict_of(wanted) != NULL) {
		(void)fprintf(stderr, "%s\n", conflict_of(wanted));
		return false;
	}
	return true;
}
