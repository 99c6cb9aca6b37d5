/* SPDX-License-Identifier: Apache-2.0 */
#include "vm_drill.h"

#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "groups.h"

#define POLL_NS (100 * SIM_MS)

/* Without a quorum the cluster promises nothing, so the fault then ends after this time. */
#define NO_QUORUM_NS (5 * SIM_S)

/* Returns the site of a guest that runs; NULL: none does. */
static struct sim_site *site_pick(struct sim_vms *vms)
{
	unsigned first = (unsigned)blx__rng_below(&vms->rng, vms->count);
	struct sim_site *site = NULL;

	for (unsigned i = 0; site == NULL && i < vms->count; i++) {
		site = vms->list[(first + i) % vms->count].running;
	}
	return site;
}

/* Each group should keep its quorum. */
static unsigned faults_of_hosts(const struct sim_availability *judge)
{
	const struct sim_cluster *cluster = judge->cluster;
	unsigned sound = 0;

	for (unsigned i = 0; i < cluster->count; i++) {
		sound += judge->conditions.hosts[i].has_sound_member;
	}
	return sound >= 3 && (cluster->groups == NULL || sim_groups_bear_loss(cluster->groups, 1))
		       ? cluster->plan->faults & (SIM_FAULT_ISOLATE | SIM_FAULT_POWER)
		       : 0;
}

/* A member that is lost for good may still be a voter. */
static bool lacks_quorum(const struct sim_availability *judge)
{
	bool lacks = false;

	for (unsigned i = 0; i <= judge->cluster->plan->groups; i++) {
		lacks = lacks || judge->conditions.groups[i].leader == NULL;
	}
	return lacks;
}

/* An initial member that has never connected keeps the cluster at its first version. */
static bool reports_units(const struct sim_member *host)
{
	return sim_member_is_up(host) &&
	       blx__group_version(host->node->group) >= BLX__FORMAT_HOST_REPORTS;
}

static void on_poll(struct sim_event *event)
{
	struct sim_vm_drill *drill = event->data;
	const struct sim_availability *judge = drill->judge;
	struct sim_world *world = judge->cluster->world;
	bool is_over = (world->now_ns > drill->onset_ns && sim_availability_is_settled(judge)) ||
		       (world->now_ns > drill->onset_ns + NO_QUORUM_NS && lacks_quorum(judge));

	if (is_over) {
		sim_outage_end(&drill->outage);
	} else {
		sim_event_after(world, event, POLL_NS);
	}
}

void sim_vm_drill_init(struct sim_vm_drill *drill, struct sim_availability *judge)
{
	*drill = (struct sim_vm_drill){.judge = judge};
	sim_event_init(&drill->poll, on_poll, drill);
}

bool sim_vm_drill_begin(struct sim_vm_drill *drill)
{
	struct sim_cluster *cluster = drill->judge->cluster;
	struct sim_site *site =
		cluster != NULL && !drill->has_begun ? site_pick(cluster->vms) : NULL;
	struct blx__rng *rng;
	unsigned faults;

	drill->has_begun = true;
	if (site == NULL) {
		return false;
	}
	rng = &cluster->vms->rng;
	faults = faults_of_hosts(drill->judge);
	drill->onset_ns = cluster->world->now_ns + SIM_S;
	sim_event_after(cluster->world, &drill->poll, POLL_NS);
	sim_site_tell(site, "has a drill");
	if (faults != 0) {
		drill->outage = (struct sim_outage){.host = &cluster->members[site->host],
			.fault = sim_outage_pick(rng, faults),
			.unit = site->vm->number};
		drill->onset_ns += drill->judge->times.lease_ns;
		sim_outage_begin(&drill->outage, rng);
		return true;
	}
	if (sim_chance(rng, 500) && reports_units(&cluster->members[site->host])) {
		site->hash = 0;
		sim_site_tell(site, "loses its runner");
	}
	sim_process_crash(site);
	return true;
}
