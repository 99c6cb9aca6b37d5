/* SPDX-License-Identifier: Apache-2.0 */
#include "upgrader.h"

#include "core/base/format.h"
#include "formats.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/unit_report.h"

#include <stdio.h>
#include <string.h>

static void restart(struct sim_upgrader *upgrader, struct sim_member *member, bool newer)
{
	upgrader->upgrades += newer;
	upgrader->downgrades += !newer;
	member->newer_next = newer;
	sim_tell(upgrader->cluster->world, member->name, newer ? "is upgraded" : "is downgraded");
	if (sim_chance(&upgrader->rng, 300)) {
		sim_member_end(member, SIM_END_KILL);
		sim_member_start_after(member, 200 * SIM_MS);
	} else {
		sim_member_stop(member); /* starts again by itself */
	}
}

static void change_any(struct sim_upgrader *upgrader)
{
	unsigned number = (unsigned)blx__rng_below(&upgrader->rng, upgrader->cluster->count);
	struct sim_member *member = &upgrader->cluster->members[number];

	if (number != upgrader->last && sim_member_is_up(member)) {
		restart(upgrader, member, !member->newer);
	}
}

/* Upgrades one more member if all are up. */
static void upgrade_next(struct sim_upgrader *upgrader)
{
	struct sim_cluster *cluster = upgrader->cluster;
	struct sim_member *next = NULL;
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		if (!sim_member_is_up(&cluster->members[i])) {
			return;
		}
		next = cluster->members[i].newer ? next : &cluster->members[i];
	}
	if (next != NULL) {
		restart(upgrader, next, true);
	}
}

static void again(struct sim_upgrader *upgrader)
{
	sim_event_after(upgrader->cluster->world, &upgrader->next,
		sim_spread(&upgrader->rng, 200 * SIM_MS, 2 * SIM_S));
}

static void on_next(struct sim_event *event)
{
	struct sim_upgrader *upgrader = event->data;
	const struct sim_plan *plan = upgrader->cluster->plan;

	if (plan->operators + plan->vms > 0 && plan->seed % 2 == 0 &&
		upgrader->cluster->world->now_ns > plan->chaos_ns / 4) {
		upgrader->finishing = true;
	}
	if (upgrader->cluster->over) {
		return;
	}
	if (upgrader->finishing) {
		upgrade_next(upgrader);
	} else {
		change_any(upgrader);
	}
	again(upgrader);
}

void sim_upgrader_init(struct sim_upgrader *upgrader, struct sim_cluster *cluster)
{
	*upgrader = (struct sim_upgrader){.cluster = cluster};
	sim_world_rng(cluster->world, "upgrader", 0, &upgrader->rng);
	sim_event_init(&upgrader->next, on_next, upgrader);
}

void sim_upgrader_begin(struct sim_upgrader *upgrader)
{
	if (upgrader->cluster->plan->upgrade) {
		upgrader->last =
			(unsigned)blx__rng_below(&upgrader->rng, upgrader->cluster->plan->members);
		again(upgrader);
	}
}

void sim_upgrader_finish(struct sim_upgrader *upgrader)
{
	upgrader->finishing = true;
}

/* Returns what the item has of BLX__FORMAT_HOST_REPORTS; NULL: nothing. */
static const char *news_of(const struct blx__item *item)
{
	static const char *const fields[] = {
		"\"gate_digest\"", "\"started_with\"", "\"shutting_down\""};
	size_t i;

	for (i = 0; blx__item_key(item)[0] == ':' && i < sizeof fields / sizeof fields[0]; i++) {
		if (memmem(blx__item_value(item), item->value_len, fields[i], strlen(fields[i])) !=
			NULL) {
			return fields[i];
		}
	}
	return blx__item_begins(item, BLX__UNITS_DIR, sizeof BLX__UNITS_DIR) ? "a report on units"
									     : NULL;
}

void sim_upgrader_see(struct sim_upgrader *upgrader, const struct blx__change *change)
{
	const struct blx__item *item = change->new_item;

	if (item == NULL || upgrader->version >= BLX__FORMAT_HOST_REPORTS) {
		return;
	}
	if (blx__item_begins(item, BLX__SETTING_VERSION_KEY, BLX__SETTING_VERSION_KEY_LEN)) {
		upgrader->version = (uint64_t)(*(const char *)blx__item_value(item) - '0');
	} else if (upgrader->cluster->plan->upgrade && news_of(item) != NULL) {
		sim_fail(upgrader->cluster->world, "%s is stored at cluster version %llu",
			news_of(item), (unsigned long long)upgrader->version);
	}
}

bool sim_upgrader_done(const struct sim_upgrader *upgrader, char *ret_why, size_t size)
{
	const struct sim_cluster *cluster = upgrader->cluster;
	unsigned i;

	for (i = 0; cluster->plan->upgrade && i < cluster->count; i++) {
		if (!cluster->members[i].newer || !sim_formats_raised(&cluster->members[i])) {
			(void)snprintf(ret_why, size, "%s is %s", cluster->members[i].name,
				cluster->members[i].newer ? "at the old cluster version"
							  : "not upgraded");
			return false;
		}
	}
	return true;
}
