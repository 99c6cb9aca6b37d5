/* SPDX-License-Identifier: Apache-2.0 */
#include "plan.h"

#include "store/machine/region/region.h"
#include "store/machine/shard/cargo.h"
#include "store/machine/shard/ledger_command.h"

#include <stdio.h>
#include <string.h>

static const char *const names[SIM_FAULTS] = {"partition", "one-way", "isolate", "slow", "reset",
	"kill", "power", "stop", "pause", "stall", "disk", "full", "clock", "members", "transfer",
	"wipe", "ghost", "reloads", "hang", "bus", "slow-stop", "suspend", "shutdown", "enabled",
	"missing", "read-only", "carrier", "list", "program", "port", "late-address"};

const char *sim_fault_name(unsigned i)
{
	return names[i];
}

bool sim_names_parse(const char *const *all, unsigned count, const char *text, unsigned *ret_bits)
{
	unsigned bits = 0;

	while (*text != '\0') {
		size_t len = strcspn(text, ",");
		unsigned i = 0;

		while (i < count && (strlen(all[i]) != len || memcmp(all[i], text, len) != 0)) {
			i++;
		}
		if (i == count) {
			return false;
		}
		bits |= 1u << i;
		text += len + (text[len] == ',');
	}
	*ret_bits = bits;
	return true;
}

void sim_names_format(
	const char *const *all, unsigned count, unsigned bits, char *ret_text, size_t size)
{
	size_t len = 0;
	unsigned i;

	(void)snprintf(ret_text, size, "none");
	for (i = 0; i < count && len < size; i++) {
		if ((bits & (1u << i)) != 0) {
			len += (size_t)snprintf(
				ret_text + len, size - len, "%s%s", len > 0 ? "," : "", all[i]);
		}
	}
}

bool sim_faults_parse(const char *text, unsigned *ret_faults)
{
	if (strcmp(text, "all") == 0 || strcmp(text, "none") == 0) {
		*ret_faults = text[0] == 'a' ? SIM_FAULT_ALL : 0;
		return true;
	}
	return sim_names_parse(names, SIM_FAULTS, text, ret_faults);
}

void sim_faults_format(unsigned faults, char *ret_text, size_t size)
{
	sim_names_format(names, SIM_FAULTS, faults, ret_text, size);
}

static void plan_cluster(struct sim_plan *plan, struct blx__rng *rng)
{
	static const unsigned sizes[] = {1, 3, 3, 3, 3, 3, 5, 5};

	plan->members = sizes[blx__rng_below(rng, sizeof sizes / sizeof sizes[0])];
	plan->election_ms = (unsigned)sim_spread(rng, 150, 600);
	plan->heartbeat_ms = plan->election_ms / (unsigned)sim_between(rng, 3, 6);
	plan->log_bytes = sim_spread(rng, 16384, 1024 * 1024);
	plan->snapshot_entries = sim_spread(rng, 20, 2000);
	plan->trailing = (unsigned)sim_spread(rng, 2, 200);
	plan->segment_bytes = 65536;
}

static void plan_outside(struct sim_plan *plan, struct blx__rng *rng)
{
	plan->latency_ns = sim_spread(rng, 50 * SIM_US, 10 * SIM_MS);
	plan->jitter_ns = sim_spread(rng, 10 * SIM_US, plan->latency_ns * 4);
	plan->give_up_ns = sim_spread(rng, 500 * SIM_MS, 2 * SIM_S);
	plan->disk.low_ns = sim_spread(rng, 50 * SIM_US, 2 * SIM_MS);
	plan->disk.high_ns = plan->disk.low_ns * sim_between(rng, 2, 16);
	plan->work.low_ns = sim_spread(rng, 1 * SIM_MS, 30 * SIM_MS);
	plan->work.high_ns = plan->work.low_ns * sim_between(rng, 2, 32);
}

static void plan_load(struct sim_plan *plan, struct blx__rng *rng)
{
	plan->clients = (unsigned)sim_spread(rng, 2, 16);
	plan->keys = (unsigned)sim_spread(rng, 1, 16);
	plan->value_max = (unsigned)sim_spread(rng, 16, 16384);
	plan->think_ms = (unsigned)sim_spread(rng, 4, 200);
	plan->read_part = (unsigned)sim_between(rng, 100, 800);
}

/* A part of its own, so that what the others are does not depend on it. */
static void plan_guests(struct sim_plan *plan, struct blx__rng *rng)
{
	plan->watchers = (unsigned)blx__rng_below(rng, 3);
	plan->tenants = (unsigned)blx__rng_below(rng, 3);
	plan->starters = (unsigned)blx__rng_below(rng, 5);
	plan->services = blx__rng_below(rng, 3) == 0;
	plan->operators = plan->services ? (unsigned)blx__rng_below(rng, 3) : 0;
}

static void plan_faults(struct sim_plan *plan, struct blx__rng *rng)
{
	unsigned part = (unsigned)sim_between(rng, 100, 600);
	unsigned i;

	plan->fault_ns = sim_spread(rng, 100 * SIM_MS, 1600 * SIM_MS);
	plan->leader_bias = (unsigned)sim_between(rng, 200, 900);
	plan->chaos_ns = sim_between(rng, 4, 9) * SIM_S;
	plan->load_ns = 1 * SIM_S;
	for (i = 0; i < SIM_FAULTS; i++) {
		if (sim_chance(rng, part)) {
			plan->faults |= 1u << i;
		}
	}
}

/* Each part from chance of its own: what is added to one changes no other. */
void sim_plan_make(struct sim_plan *plan, uint64_t seed)
{
	static void (*const parts[])(struct sim_plan * plan, struct blx__rng * rng) = {
		plan_cluster, plan_outside, plan_load, plan_faults, plan_guests};
	unsigned i;

	*plan = (struct sim_plan){.seed = seed, .keys_shown = seed % 2 == 1};
	for (i = 0; i < sizeof parts / sizeof parts[0]; i++) {
		struct blx__rng rng;

		blx__rng_init(&rng, seed * UINT64_C(0x9e3779b97f4a7c15) + i * 0x5eed);
		(void)blx__rng_u64(&rng);
		blx__rng_init(&rng, blx__rng_u64(&rng));
		parts[i](plan, &rng);
	}
}

void sim_plan_vms(struct sim_plan *plan, unsigned crowd)
{
	plan->services = true;
	plan->operators = plan->starters = plan->watchers = plan->tenants = 0;
	plan->clients = 1;
	plan->think_ms = 200;
	plan->members = plan->members < 3 ? 3 : plan->members;
	plan->vms = 2 + (unsigned)(plan->seed % 3);
	plan->node_cpu = 3000 + 1000 * (int64_t)(plan->seed % 4);
	plan->chaos_ns += 4 * SIM_S;
	plan->fault_ns *= 2; /* others are aimed at the steps of VMs */
	plan->faults |= plan->seed % 4 < 2 ? SIM_FAULT_KILL : 0;
	plan->value_max = 16;
	plan->log_bytes = 512 * 1024 + plan->log_bytes; /* snapshots cost most of the time */
	plan->snapshot_entries += 150;
	if (crowd > 0) {
		/* The nodes have room for 9 of 10. */
		plan->crowd = true;
		plan->vms = crowd;
		plan->members = 5;
		plan->node_cpu = 1000 * (int64_t)(crowd * 9 / 10 / plan->members);
		plan->faults = 0;
		plan->log_bytes = 16 * 1024 * 1024;
		plan->snapshot_entries = 8192;
	}
}

void sim_plan_groups(struct sim_plan *plan, bool has_services)
{
	static const unsigned replicas[] = {1, 2, 3, 3, 3, 3, 3, 5};
	struct blx__rng rng;

	blx__rng_init(&rng, ~plan->seed * UINT64_C(0x9e3779b97f4a7c15));
	(void)blx__rng_u64(&rng);
	plan->groups = sim_chance(&rng, 100) ? (unsigned)sim_between(&rng, 7, SIM_GROUPS_MAX)
					     : (unsigned)sim_between(&rng, 1, 6);
	plan->tellers = (unsigned)sim_between(&rng, 2, SIM_TELLERS_MAX);
	plan->accounts = (unsigned)sim_between(&rng, 3, SIM_ACCOUNTS_MAX);
	plan->replicas = replicas[blx__rng_below(&rng, sizeof replicas / sizeof replicas[0])];
	plan->rule_ns = sim_spread(&rng, 300 * SIM_MS, 3 * SIM_S);
	plan->aims = 1u << blx__rng_below(&rng, BLX__VERB_REGION);
	plan->aims |=
		sim_chance(&rng, 500) ? (unsigned)blx__rng_below(&rng, 1u << BLX__VERB_REGION) : 0;
	plan->members = plan->members == 3 && sim_chance(&rng, 200) ? 5 : plan->members;
	plan->faults |= sim_chance(&rng, 500) ? SIM_FAULT_KILL : 0;
	plan->ballast = sim_chance(&rng, 150) ? BLX__CARGO_PIECES + 8 : 0;
	plan->services = false;
	plan->operators = plan->starters = plan->watchers = plan->tenants = 0;
	plan->clients = 1;
	plan->think_ms = (unsigned)sim_spread(&rng, 40, 300);
	plan->value_max = plan->value_max / 16 + 16;
	plan->log_bytes = 16 * plan->log_bytes; /* snapshots cost most of the time */
	plan->snapshot_entries += 40;
	if (has_services) {
		plan->has_sharded_services = plan->services = true;
		plan->groups = 1 + plan->groups % 4;
		plan->faults = plan->crowd ? 0 : plan->faults;
		plan->tellers = 1;
		plan->starters = plan->vms == 0 && plan->seed % 4 == 0;
		plan->ballast = 0;
		plan->members = plan->members < 3 ? 3 : plan->members;
		plan->rule_ns *= 2;
		plan->chaos_ns += 3 * SIM_S;
	}
}

void sim_plan_regions(struct sim_plan *plan)
{
	static const unsigned sizes[] = {1, 1, 2, 3, 3};
	struct blx__rng rng;

	blx__rng_init(&rng, ~plan->seed * UINT64_C(0xbf58476d1ce4e5b9));
	(void)blx__rng_u64(&rng);
	plan->near = sizes[blx__rng_below(&rng, 5)];
	plan->members = plan->near + sizes[blx__rng_below(&rng, 5)];
	plan->far_ns = sim_spread(&rng, 5 * SIM_MS, 120 * SIM_MS);
	plan->history_bytes = sim_chance(&rng, 600) ? sim_spread(&rng, 1024, 32768) : 0;
	plan->groups = sim_chance(&rng, 400) ? (unsigned)sim_between(&rng, 1, 3) : 0;
	plan->tellers = (unsigned)sim_between(&rng, 1, 3);
	plan->accounts = (unsigned)sim_between(&rng, 3, SIM_ACCOUNTS_MAX);
	plan->rule_ns = sim_spread(&rng, 500 * SIM_MS, 4 * SIM_S);
	plan->aims = 1u << sim_between(&rng, 1, BLX__REGION_STAGE);
	plan->aims |= (unsigned)blx__rng_below(&rng, 1u << BLX__REGION_APPLY);
	/* An image then has several pieces, or even needs several answers. */
	plan->ballast = sim_chance(&rng, 200) ? 70 * 1024 : 0;
	plan->ballast = sim_chance(&rng, 20) ? 1024 * 1024 : plan->ballast;
	plan->faults |= sim_chance(&rng, 500) ? SIM_FAULT_KILL : 0;
	plan->faults |= sim_chance(&rng, 500) ? SIM_FAULT_PARTITION : 0;
	plan->fault_ns *= 3; /* others are aimed */
	plan->chaos_ns += 4 * SIM_S;
	plan->services = false;
	plan->operators = plan->starters = plan->watchers = plan->tenants = 0;
	plan->clients = 1;
	plan->think_ms = (unsigned)sim_spread(&rng, 60, 400);
	plan->log_bytes = 16 * plan->log_bytes; /* snapshots cost most of the time */
	plan->snapshot_entries += 40;
}

void sim_plan_far(struct sim_plan *plan)
{
	struct blx__rng rng;

	blx__rng_init(&rng, (plan->seed + 0xfa5) * UINT64_C(0x9e3779b97f4a7c15));
	(void)blx__rng_u64(&rng);
	/* A round trip takes a 20th to an 8th of the election timeout. */
	plan->apart_ns = plan->election_ms * SIM_MS / sim_between(&rng, 16, 40);
	plan->far_hosts = (unsigned)blx__rng_below(&rng, 1u << 14) << 2 | 2;
	plan->members = plan->members < 3 ? 3 : plan->members;
}

uint64_t sim_plan_latency_ns(const struct sim_plan *plan, unsigned from, unsigned to)
{
	bool is_far = ((plan->far_hosts >> from ^ plan->far_hosts >> to) & 1) != 0;

	return plan->latency_ns + (is_far ? plan->apart_ns : 0);
}

void sim_plan_format(const struct sim_plan *plan, char *ret_text, size_t size)
{
	char faults[256];
	char groups[96] = "";

	sim_faults_format(plan->faults, faults, sizeof faults);
	if (plan->near > 0) {
		(void)snprintf(groups, sizeof groups,
			", clusters of %u and %u, %u ms apart, %u groups, history of %zu bytes",
			plan->near, plan->members - plan->near, (unsigned)(plan->far_ns / SIM_MS),
			plan->groups, plan->history_bytes);
	} else if (plan->groups > 0) {
		(void)snprintf(groups, sizeof groups, ", %u groups of %u, %u tellers, %u accounts",
			plan->groups, plan->replicas, plan->tellers, plan->accounts);
	}
	(void)snprintf(ret_text, size,
		"%u members, %u clients, %u watchers, %u tenants, %u starters, "
		"%u operators, %u keys, "
		"election %u ms, "
		"heartbeat %u ms, latency %.1f ms, "
		"disk %.1f to %.1f ms, snapshot every %llu entries or %llu bytes, faults "
		"%s every "
		"%.1f s for %.1f s%s%s",
		plan->members, plan->clients, plan->watchers, plan->tenants, plan->starters,
		plan->operators, plan->keys, plan->election_ms, plan->heartbeat_ms,
		(double)plan->latency_ns / 1e6, (double)plan->disk.low_ns / 1e6,
		(double)plan->disk.high_ns / 1e6, (unsigned long long)plan->snapshot_entries,
		(unsigned long long)plan->log_bytes, faults, (double)plan->fault_ns / 1e9,
		(double)plan->chaos_ns / 1e9, plan->keys_shown ? ", with keys" : "", groups);
}
