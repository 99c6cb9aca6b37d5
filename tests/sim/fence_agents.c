/* SPDX-License-Identifier: Apache-2.0 */
#include "fence_agents.h"

#include "availability.h"
#include "meddler.h"
#include "mutate.h"
#include "operators.h"
#include "sim/world/memory.h"
#include "store/record/cluster/fence_agent.h"
#include "store/record/input/delivery.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- the agents ----------------------------------------------------------------- */

static const char *option_of(const struct blx__unit_setup *setup, const char *name)
{
	struct blx__delivery delivery;
	struct blx__input input;
	int rv = blx__delivery_decode(setup->inputs, setup->inputs_len, &delivery);

	while (rv == 0 && blx__delivery_next(&delivery.inputs, &input)) {
		if (strcmp(input.name, name) == 0) {
			return input.text;
		}
	}
	IMPOSSIBLE("an agent lacks an option");
}

/* An operator switches the host on again. */
static void on_cut(struct sim_event *event)
{
	struct sim_member *host = event->data;

	if (host->cluster->over) {
		return;
	}
	sim_tell(host->env.world, host->name, "is powered off by its fence agent");
	if (host->state == SIM_MEMBER_GONE) {
		sim_manager_on_end(&host->manager, true);
		return;
	}
	sim_member_end(host, SIM_END_POWER);
	sim_member_start_after(host, sim_spread(&host->manager.rng, 100 * SIM_MS, 3 * SIM_S));
}

/* Hosts that have had the same name share a plug. A cut replaces one that is still due. */
static void cut_after(struct sim_cluster *cluster, const char *plug, uint64_t delay_ns)
{
	for (unsigned i = 0; i < cluster->count; i++) {
		struct sim_member *host = &cluster->members[i];

		if (strcmp(host->name, plug) == 0) {
			sim_event_cancel(cluster->world, &host->cut);
			sim_event_init(&host->cut, on_cut, host);
			sim_event_after(cluster->world, &host->cut, delay_ns);
		}
	}
}

/* Returns the time until the agent ends. */
static uint64_t power_off(struct sim_member *runner, const char *plug, int *ret_code)
{
	struct blx__rng *rng = &runner->manager.rng;
	uint64_t quick_ns = sim_spread(rng, SIM_MS, 300 * SIM_MS);
	uint64_t slow_ns = sim_between(rng, SIM_S, 6 * SIM_S);
	unsigned kind = (unsigned)blx__rng_below(rng, 8);

	*ret_code = kind < 3 ? BLX_EFAILED : 0;
	switch (kind) {
	case 0: /* it fails */
		return quick_ns;
	case 1: /* it hangs until a timeout */
		return slow_ns;
	case 2: /* the device obeys after the agent has given up */
		cut_after(runner->cluster, plug, slow_ns);
		return quick_ns;
	case 3:
	case 4: /* it answers when the host may have booted again */
		cut_after(runner->cluster, plug, 0);
		return slow_ns;
	default:
		cut_after(runner->cluster, plug, 0);
		return quick_ns;
	}
}

void sim_fence_agent_run(struct sim_message *message)
{
	struct sim_member *runner = blx__container_of(message->manager, struct sim_member, manager);
	const struct blx__unit_setup *setup = message->call->setup;
	const char *plug = option_of(setup, "plug");
	uint64_t delay_ns = 10 * SIM_MS;
	int code;

	if (strcmp(plug, runner->name) == 0 || strcmp(plug, option_of(setup, "nodename")) != 0) {
		sim_fail(runner->env.world, "%s runs an agent for the wrong plug", runner->name);
	}
	if (strcmp(option_of(setup, "action"), "off") == 0) {
		delay_ns = power_off(runner, plug, &code);
	} else {
		code = sim_host_named(runner->cluster, plug)->manager.is_off ? BLX_EFAILED : 0;
	}
	message->is_local = true;
	sim_message_reply(message, code);
	sim_event_after(runner->env.world, &message->event, delay_ns);
}

/* ---- the operator --------------------------------------------------------------- */

static bool on_choose(struct sim_user *user, struct sim_member *member, struct sim_call *call)
{
	struct sim_cluster *cluster = member->cluster;
	struct blx__rng *rng = &user->guest.rng;
	const char *name = cluster->members[blx__rng_below(rng, cluster->count)].name;
	struct blx__host *node = sim_alloc(sizeof *node);
	bool is_due = !((struct sim_fence_agents *)user)->is_calm &&
		      sim_record_read(member, BLX_RECORD_HOST, name, node) != 0 &&
		      (node->fence_agent[0] == '\0' || sim_chance(rng, 10) ||
			      node->fencing.state == BLX__FENCING_TEST_FAILED);

	free(node);
	return is_due && sim_call_with_json(call, SIM_HOST_SET, name,
				 "{\"fence_agent\": \"%s\", \"fence_options\": {\"plug\": \"%s\"}}",
				 sim_chance(rng, 100) ? "" : "/usr/sbin/fence_sim", name);
}

static uint64_t on_result(struct sim_user *user, const struct sim_call *call, int code)
{
	return sim_spread(&user->guest.rng, 10, 100) * SIM_MS;
}

void sim_fence_agents_init(struct sim_fence_agents *agents, struct sim_guests *guests)
{
	*agents = (struct sim_fence_agents){
		.user = {.choose = on_choose, .take = on_result, .idle_ns = 100 * SIM_MS}};
	if (guests->cluster->plan->has_fence_agents) {
		sim_user_init(&agents->user, guests, "electrician", 0);
	}
}

/* Only the host's member ends the state Off, and the cluster refuses a ghost. */
static bool has_ended(const struct sim_member *host, const struct blx__fencing *fencing)
{
	return host->ghost ? fencing->order != BLX__FENCE_ORDER_OFF
			   : !blx__fencing_bars_lease(fencing);
}

bool sim_fence_agents_done(struct sim_fence_agents *agents, char *ret_why, size_t size)
{
	struct sim_cluster *cluster = agents->user.guest.cluster;
	const struct sim_member *leader;
	struct blx__host *node;
	bool is_done = true;

	agents->is_calm = true;
	if (cluster == NULL) {
		return true;
	}
	leader = sim_operators_leader(cluster, ret_why, size);
	node = sim_alloc(sizeof *node);
	for (unsigned i = 0; leader != NULL && is_done && i < cluster->count; i++) {
		struct sim_member *host = &cluster->members[i];

		(void)snprintf(ret_why, size, "the fencing of %s does not end", host->name);
		is_done = !sim_event_pending(&host->cut) &&
			  (!sim_cluster_has(cluster, host) || host->state == SIM_MEMBER_GONE ||
				  sim_record_read(leader, BLX_RECORD_HOST, host->name, node) == 0 ||
				  has_ended(host, &node->fencing));
	}
	free(node);
	return leader != NULL && is_done && !sim_user_is_busy(&agents->user);
}

/* ---- the judge ------------------------------------------------------------------ */

void sim_fence_agents_see(struct sim_fence_agents *agents, const struct blx__change *change)
{
	struct sim_cluster *cluster = agents->user.guest.cluster;
	const struct blx__item *item = change->new_item;
	struct blx__host *node;
	const uint8_t *name;
	size_t len;

	if (cluster == NULL || item == NULL ||
		blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len) !=
			BLX_RECORD_HOST) {
		return;
	}
	node = sim_alloc(sizeof *node);
	(void)blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
		item->value_len, node, NULL);
	if (node->fencing.state == BLX__FENCING_REFUTED) {
		sim_fail(cluster->world, "%.*s has had a lease while it counted as off", (int)len,
			(const char *)name);
	}
	free(node);
}

/* ---- the planted faults of docs/models/power.pml; see mutate.h ------------------- */

__typeof__(blx__fencing_bars_lease) __real_blx__fencing_bars_lease, __wrap_blx__fencing_bars_lease;

bool __wrap_blx__fencing_bars_lease(const struct blx__fencing *fencing)
{
	return sim_mutations.which != SIM_MUTATE_FENCED_LEASE &&
	       __real_blx__fencing_bars_lease(fencing);
}

__typeof__(blx__fencing_end) __real_blx__fencing_end, __wrap_blx__fencing_end;

void __wrap_blx__fencing_end(struct blx__fencing *fencing, const char *failure, int64_t time_ns)
{
	bool is_believed = sim_mutations.which == SIM_MUTATE_FAILED_FENCE && fencing->claimed;

	__real_blx__fencing_end(fencing, is_believed ? NULL : failure, time_ns);
}
