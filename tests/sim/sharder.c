/* SPDX-License-Identifier: Apache-2.0 */
/* An operator who adds, changes, pins and removes shard rules, and changes how groups are placed.
 */
#include "groups.h"
#include "meddler.h"
#include "operators.h"
#include "store/machine/command.h"

#include <stdio.h>

#define TIMEOUT_MS 1000

enum rule { FLAT, DEEP, SERVICES };

static const char *const paths[] = {"/:shards/flat", "/:shards/deep", "/:shards/services"};

static struct sim_sharder *sharder_of(struct sim_guest *guest)
{
	return blx__container_of(guest, struct sim_sharder, guest);
}

static void set(struct sim_guest *guest, struct blx__txn *txn, const char *path, const char *value)
{
	sim_tell(guest->cluster->world, NULL, "the operator sets %s to %s", path,
		value != NULL ? value : "nothing");
	sim_txn_set(txn, path, value);
}

/* The number of slots can only change after the rule was removed. */
static void set_rule(struct sim_guest *guest, struct blx__txn *txn, enum rule rule)
{
	static const char *const prefixes[] = {SIM_PREFIX_FLAT, SIM_PREFIX_DEEP, "/:services"};
	const struct sim_plan *plan = guest->cluster->plan;
	unsigned slots = (rule == DEEP ? 2 : 4 + (unsigned)(plan->seed % 8)) +
			 sharder_of(guest)->extra_slots;
	unsigned first = (unsigned)sim_between(&guest->rng, 1, plan->groups);
	unsigned part = (unsigned)sim_between(&guest->rng, 200, 1000);
	char text[256];
	int len = snprintf(text, sizeof text, "{\"prefix\":\"%s\",\"slots\":%u,\"groups\":[%u",
		prefixes[rule], slots, first);
	unsigned i;

	for (i = 1; i <= plan->groups; i++) {
		if (i != first && sim_chance(&guest->rng, part)) {
			len += snprintf(text + len, sizeof text - (size_t)len, ",%u", i);
		}
	}
	(void)snprintf(text + len, sizeof text - (size_t)len,
		sim_chance(&guest->rng, 400) ? "],\"pinned\":{\"%u\":%u}}" : "]}",
		(unsigned)blx__rng_below(&guest->rng, slots), first);
	set(guest, txn, paths[rule], text);
}

static void set_replicas(struct sim_guest *guest, struct blx__txn *txn, unsigned replicas)
{
	char text[16];

	(void)snprintf(text, sizeof text, "%u", replicas);
	set(guest, txn, "/:config/groups.replicas", text);
}

static void add_ballast(struct blx__txn *txn, unsigned count)
{
	char path[64];

	while (count-- > 0) {
		(void)snprintf(path, sizeof path, SIM_PREFIX_FLAT "/1/pad/%u", count);
		sim_txn_set(txn, path, "");
	}
}

static bool has_zones(const struct sim_guest *guest)
{
	return guest->cluster->plan->seed % 16 == 9;
}

/* Moves the members between zones, and the leaders after them. */
static void set_zones(struct sim_guest *guest, struct blx__txn *txn)
{
	static const char *const zones[] = {"eu/a", "eu/b", "us/a", NULL};
	static const char *const lists[] = {"eu/a,us", "eu", "us,eu/b", NULL};
	struct blx__rng *rng = &guest->rng;
	char path[128];
	unsigned i;

	for (i = 0; i < guest->cluster->count; i++) {
		(void)snprintf(path, sizeof path, "/:zones/%s", guest->cluster->members[i].name);
		set(guest, txn, path, zones[blx__rng_below(rng, 4)]);
	}
	set(guest, txn, "/:config/leader.prefer", lists[blx__rng_below(rng, 4)]);
	set(guest, txn, "/:config/leader.prefer.1", lists[blx__rng_below(rng, 4)]);
	set(guest, txn, "/:config/leader.stable_after", "300ms");
	set(guest, txn, "/:config/snapshot.install_rate", sim_chance(rng, 500) ? "1000000" : NULL);
}

static void change(struct sim_guest *guest, struct blx__txn *txn)
{
	const struct sim_plan *plan = guest->cluster->plan;
	bool has_losses = (plan->faults & (SIM_FAULT_WIPE | SIM_FAULT_GHOST)) != 0 ||
			  plan->is_rolling || plan->loses_group || plan->liveness ||
			  plan->scenario == SIM_SCENARIO_CLONE;
	enum rule rule = guest->cluster->plan->has_sharded_services ? SERVICES
			 : sim_chance(&guest->rng, 300)             ? DEEP
								    : FLAT;
	uint64_t what = blx__rng_below(&guest->rng, 12);

	if (what == 0 || (what == 4 && rule == SERVICES)) {
		sharder_of(guest)->extra_slots = sim_chance(&guest->rng, 300);
		set(guest, txn, paths[rule], NULL);
	} else if (what == 1) {
		set(guest, txn, "/:config/groups.repair_after",
			sim_chance(&guest->rng, 800) ? "1s" : NULL);
	} else if (what == 2 && !has_losses) {
		set_replicas(guest, txn, (unsigned)sim_between(&guest->rng, 1, 5));
	} else if (what == 3) {
		set(guest, txn, "/:config/groups.learners",
			sim_chance(&guest->rng, 500) ? "1" : NULL);
	} else if (what >= 8 && has_zones(guest)) {
		set_zones(guest, txn);
	} else {
		set_rule(guest, txn, rule);
	}
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	struct sim_sharder *sharder = sharder_of(guest);
	struct blx__txn txn;
	struct blx__buf body;

	if (sharder->groups->calm_ns != 0) {
		return;
	}
	blx__txn_init(&txn);
	blx__buf_init(&body);
	if (sharder->done == 0) {
		set_replicas(guest, &txn, guest->cluster->plan->replicas);
		set_rule(guest, &txn, FLAT);
		/* The other runs shard services that already run. */
		if (guest->cluster->plan->has_sharded_services &&
			guest->cluster->plan->seed % 3 != 0) {
			set_rule(guest, &txn, SERVICES);
		}
		/* Or the first host leases would outlast the faults, and nobody would be fenced. */
		if (guest->cluster->plan->has_sharded_services && !guest->cluster->plan->crowd) {
			sim_put_timing(&guest->rng, guest->cluster->plan, &txn);
		}
		add_ballast(&txn, guest->cluster->plan->ballast);
		if (has_zones(guest)) {
			set_zones(guest, &txn);
		}
	} else {
		change(guest, &txn);
	}
	blx__command_of_txn(&txn, &body);
	blx__txn_finish(&txn);
	sim_guest_ask(guest, member, BLX__OP_WRITE, &body, TIMEOUT_MS);
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	uint64_t mean_ns = guest->cluster->plan->rule_ns;
	bool is_done = response != NULL && response->code == 0;

	if (response != NULL && response->code == BLX_EINVAL && sharder_of(guest)->done > 0) {
		sharder_of(guest)->extra_slots ^= 1;
	} else if (response != NULL && response->code == BLX_EINVAL &&
		   guest->cluster->plan->ballast > 0) {
		is_done = true; /* by an earlier attempt: the ballast is in another group by now */
	} else if (response != NULL && response->code == BLX_EINVAL) {
		sim_fail(guest->cluster->world, "a rule is refused: %.*s",
			(int)response->message_len, response->message);
	}
	sharder_of(guest)->done += is_done;
	sim_guest_turn_after(
		guest, is_done ? sim_between(&guest->rng, mean_ns / 8, 2 * mean_ns) : 50 * SIM_MS);
}

void sim_sharder_init(struct sim_groups *groups, struct sim_guests *guests)
{
	groups->sharder = (struct sim_sharder){
		.guest = {.turn = on_turn, .answer = on_answer}, .groups = groups};
	sim_guest_init(&groups->sharder.guest, guests, "sharder", 0);
}
