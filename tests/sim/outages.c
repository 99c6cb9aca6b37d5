/* SPDX-License-Identifier: Apache-2.0 */
#include "outages.h"

#include "core/base/assert.h"

/* ---- one outage ----------------------------------------------------------------- */

static void links_set(const struct sim_member *host, bool is_cut)
{
	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		if (i != host->number) {
			sim_net_cut(&host->cluster->net, host->number, i, is_cut);
			sim_net_cut(&host->cluster->net, i, host->number, is_cut);
		}
	}
}

static void power_cut(struct sim_member *host, bool boots)
{
	if (host->node != NULL ? host->state != SIM_MEMBER_DOWN : host->state == SIM_MEMBER_DOWN) {
		sim_member_end(host, SIM_END_POWER);
		sim_event_cancel(host->env.world, &host->restart);
		if (boots) {
			sim_member_start_after(host, 500 * SIM_MS);
		}
	}
}

void sim_outage_begin(struct sim_outage *outage, struct blx__rng *rng)
{
	struct sim_member *host = outage->host;
	struct sim_manager *manager = &host->manager;

	sim_tell(host->env.world, host->name, "has the lasting fault %s, for u%u",
		sim_fault_name((unsigned)__builtin_ctz(outage->fault)), outage->unit);
	switch (outage->fault) {
	case SIM_FAULT_ISOLATE:
		links_set(host, true);
		break;
	case SIM_FAULT_POWER:
		power_cut(host, false);
		break;
	case SIM_FAULT_FULL:
		host->env.disk.faults |= SIM_DISK_FULL;
		break;
	case SIM_FAULT_READ_ONLY:
		host->env.disk.faults |= SIM_DISK_READ_ONLY;
		host->hurt = true;
		break;
	case SIM_FAULT_CARRIER:
		manager->lacks_carrier = true;
		break;
	case SIM_FAULT_LIST:
		manager->has_broken_list = true;
		break;
	case SIM_FAULT_PROGRAM:
		manager->list[outage->unit].lacks =
			sim_chance(rng, 500) ? BLX__UNIT_LACKS_PROGRAM : BLX__UNIT_LACKS_USER;
		break;
	case SIM_FAULT_PORT:
		sim_unit_exit(&manager->list[outage->unit]);
		manager->foreign_port = SIM_FIRST_PORT + outage->unit;
		break;
	case SIM_FAULT_LATE_ADDRESS:
		power_cut(host, true);
		host->env.host.lacks_address = true;
		break;
	default:
		IMPOSSIBLE("no lasting fault");
	}
	sim_manager_rescan(manager);
}

void sim_outage_end(struct sim_outage *outage)
{
	struct sim_member *host = outage->host;

	if (host == NULL) {
		return;
	}
	sim_tell(host->env.world, host->name, "is rid of its lasting fault");
	if (outage->fault == SIM_FAULT_ISOLATE) {
		links_set(host, false);
	} else if (outage->fault == SIM_FAULT_POWER) {
		sim_member_start_after(host, SIM_MS);
	} else if (outage->fault == SIM_FAULT_FULL) {
		host->env.disk.faults &= ~(unsigned)SIM_DISK_FULL;
	}
	host->env.disk.faults &= ~(unsigned)SIM_DISK_READ_ONLY;
	host->env.host.lacks_address = false;
	host->manager.lacks_carrier = false;
	host->manager.has_broken_list = false;
	host->manager.foreign_port = 0;
	host->manager.list[outage->unit].lacks = 0;
	sim_manager_rescan(&host->manager);
	outage->host = NULL;
}

enum sim_fault sim_outage_pick(struct blx__rng *rng, unsigned faults)
{
	unsigned fault;

	PRE(faults != 0);

	do {
		fault = 1U << blx__rng_below(rng, SIM_FAULTS);
	} while ((faults & fault) == 0);
	return (enum sim_fault)fault;
}

/* ---- among other faults --------------------------------------------------------- */

/* Prefers a host that runs the unit. */
static struct sim_member *victim_pick(struct sim_outages *outages, unsigned unit)
{
	struct sim_cluster *cluster = outages->nemesis->cluster;

	for (unsigned i = 0; i < cluster->count; i++) {
		if (cluster->members[i].manager.list[unit].has_process &&
			sim_chance(&outages->rng, 700)) {
			return &cluster->members[i];
		}
	}
	return &cluster->members[blx__rng_below(&outages->rng, cluster->count)];
}

static void on_next(struct sim_event *event)
{
	struct sim_outages *outages = event->data;
	struct sim_cluster *cluster = outages->nemesis->cluster;
	struct sim_outage *outage = &outages->outage;

	sim_event_after(cluster->world, event, sim_spread(&outages->rng, 500 * SIM_MS, 10 * SIM_S));
	if (outage->host != NULL) {
		sim_outage_end(outage);
		return;
	}
	outage->fault = sim_outage_pick(&outages->rng, cluster->plan->faults & SIM_FAULTS_OF_SITES);
	outage->unit = (unsigned)blx__rng_below(
		&outages->rng, outage->fault == SIM_FAULT_PORT ? SIM_LEFT : SIM_DRILL_UNITS);
	outage->host = victim_pick(outages, outage->unit);
	outages->nemesis->count[__builtin_ctz(outage->fault)]++;
	sim_outage_begin(outage, &outages->rng);
}

void sim_outages_begin(struct sim_outages *outages, struct sim_nemesis *nemesis)
{
	const struct sim_cluster *cluster = nemesis->cluster;

	*outages = (struct sim_outages){.nemesis = nemesis};
	sim_world_rng(cluster->world, "outages", 0, &outages->rng);
	sim_event_init(&outages->next, on_next, outages);
	if (cluster->plan->site && (cluster->plan->faults & SIM_FAULTS_OF_SITES) != 0) {
		sim_event_after(
			cluster->world, &outages->next, sim_between(&outages->rng, 1, 6) * SIM_S);
	}
}

void sim_outages_end(struct sim_outages *outages)
{
	sim_event_cancel(outages->nemesis->cluster->world, &outages->next);
	sim_outage_end(&outages->outage);
}
