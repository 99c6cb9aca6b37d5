/* SPDX-License-Identifier: Apache-2.0 */
#include "packages.h"

#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "core/base/format.h"
#include "meddler.h"
#include "sim/world/memory.h"
#include "store/record/table/fields.h"

#include <stdlib.h>
#include <string.h>

/* A cluster that is not complete by then goes on without packages. */
#define INSTALL_UNTIL_NS (2 * SIM_S)

static bool is_claimed(const struct blx__host *info)
{
	return info->member != 0 && info->lease != 0;
}

static bool is_node(const struct sim_member *member, const char *name)
{
	struct blx__host *info = sim_alloc(sizeof *info);
	bool is = sim_record_read(member, BLX_RECORD_HOST, name, info) != 0 && is_claimed(info);

	free(info);
	return is;
}

static bool cluster_is_complete(const struct sim_member *member)
{
	const struct sim_cluster *cluster = member->cluster;
	unsigned i;

	for (i = 0; i < cluster->plan->members; i++) {
		if (!is_node(member, cluster->members[i].name)) {
			return false;
		}
	}
	return blx__group_version(member->node->group) >= BLX__FORMAT_HOST_REPORTS;
}

static void unit_install(struct sim_packages *packages, struct sim_unit *unit)
{
	unsigned faults = packages->cluster->plan->faults;
	bool is_command = sim_unit_is_transient(unit->number);

	if ((faults & SIM_FAULT_MISSING) != 0 && sim_chance(&packages->rng, 300)) {
		unit->is_forbidden = is_command || sim_chance(&packages->rng, 300);
		unit->is_missing = !unit->is_forbidden;
		packages->missing++;
		sim_tell(packages->cluster->world, unit->manager->env->host.name, "%s u%u",
			unit->is_missing ? "lacks" : "does not allow", unit->number);
	} else if ((faults & SIM_FAULT_ENABLED) != 0 && !is_command &&
		   sim_chance(&packages->rng, 700)) {
		packages->enabled++;
		sim_unit_enable(unit);
	}
}

bool sim_packages_install(struct sim_packages *packages, const struct sim_member *member)
{
	struct sim_cluster *cluster = packages->cluster;
	unsigned host;
	unsigned i;

	packages->is_due = packages->is_due && cluster->world->now_ns < INSTALL_UNTIL_NS;
	if (!packages->is_due || !cluster_is_complete(member)) {
		return !packages->is_due;
	}
	packages->is_due = false;
	for (host = 0; host < cluster->plan->members; host++) {
		struct sim_manager *manager = &cluster->members[host].manager;

		for (i = 0; i < SIM_SERVICES && !manager->written_off; i++) {
			unit_install(packages, &manager->list[i]);
		}
	}
	return true;
}

void sim_packages_disable(struct sim_packages *packages, unsigned unit)
{
	unsigned host;

	for (host = 0; host < SIM_HOSTS_MAX; host++) {
		sim_unit_disable(&packages->cluster->members[host].manager.list[unit]);
	}
}

static void see_node(struct sim_packages *packages, char name, const struct blx__item *item)
{
	struct blx__host *info = sim_alloc(sizeof *info);
	unsigned host = (unsigned)(name - 'A');
	unsigned i;

	if (item != NULL) {
		(void)blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
			item->value_len, info, NULL);
	}
	for (i = 0; host < SIM_HOSTS_MAX && !is_claimed(info) && i < SIM_SERVICES; i++) {
		sim_unit_disable(&packages->cluster->members[host].manager.list[i]);
	}
	free(info);
}

static void see_new_service(struct sim_packages *packages, int unit, const struct blx__item *item)
{
	struct blx__service *service = sim_alloc(sizeof *service);

	(void)blx__record_decode(blx__record_of(BLX_RECORD_SERVICE), blx__item_value(item),
		item->value_len, service, NULL);
	if (unit >= 0 && service->owner[0] != '\0') { /* it is adopted */
		sim_packages_disable(packages, (unsigned)unit);
	}
	free(service);
}

void sim_packages_see(struct sim_packages *packages, const struct blx__change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	const uint8_t *name;
	size_t len;
	int kind;

	if (packages->enabled == 0) {
		return;
	}
	kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len);
	if (kind == BLX_RECORD_HOST && len == 1) {
		see_node(packages, (char)name[0], change->new_item);
	} else if (kind == BLX_RECORD_SERVICE && len == 2 && change->old_item == NULL) {
		see_new_service(packages, sim_unit_number((const char *)name), item);
	}
}

bool sim_host_can_run(const struct sim_member *host, const struct sim_member *leader, unsigned unit)
{
	return sim_member_is_up(host) && !host->ghost && !host->manager.list[unit].is_missing &&
	       !host->manager.list[unit].is_forbidden &&
	       blx__group_member_id(leader->node->group, host->name) != 0;
}

bool sim_cluster_has_lost_host(const struct sim_cluster *cluster)
{
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		const struct sim_member *member = &cluster->members[i];

		if (member->ghost || (member->state == SIM_MEMBER_GONE && !member->removed)) {
			return true;
		}
	}
	return false;
}

void sim_packages_init(struct sim_packages *packages, struct sim_cluster *cluster)
{
	const struct sim_plan *plan = cluster->plan;

	*packages = (struct sim_packages){.cluster = cluster,
		.is_due = !plan->upgrade &&
			  (plan->faults & (SIM_FAULT_ENABLED | SIM_FAULT_MISSING)) != 0};
	sim_world_rng(cluster->world, "packages", 0, &packages->rng);
}
