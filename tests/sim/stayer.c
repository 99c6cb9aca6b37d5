/* SPDX-License-Identifier: Apache-2.0 */
#include "stayer.h"

#include "availability.h"
#include "deployer.h"
#include "meddler.h"
#include "operators.h"
#include "sim/world/memory.h"
#include "store/record/service/fence_time.h"
#include "store/record/table/fields.h"
#include "store/record/rule/rule.h"
#include "store/record/service/waiver.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The service or the VM of a unit. */
static void name_of(
	const struct sim_copies *copies, unsigned unit, char ret_name[SIM_UNIT_NAME_SIZE])
{
	char *at;

	if (unit == SIM_VIP_UNIT) {
		(void)snprintf(ret_name, SIM_UNIT_NAME_SIZE, SIM_DEPLOYMENT ".address");
		return;
	}
	copies->kind->name(unit, ret_name);
	*strrchr(ret_name, '.') = '\0';
	at = strchr(ret_name, '@');
	if (at != NULL) {
		memmove(ret_name, at + 1, strlen(at));
	}
}

static bool is_lost(const struct sim_member *host)
{
	return host->state == SIM_MEMBER_GONE || host->ghost;
}

/* ---- the operator --------------------------------------------------------------- */

/* The leader may remove the record of a node while a service is adopted there. */
static bool is_gone(const struct sim_member *member, const char *name)
{
	struct blx__host *node = sim_alloc(sizeof *node);
	bool is = sim_record_read(member, BLX_RECORD_HOST, name, node) != 0
			  ? node->gone || node->member == 0
			  : name[0] != '\0';

	free(node);
	return is;
}

/* A host that is lost for good is switched off here, as far as the unit goes. */
static bool is_off(
	const struct sim_member *member, const struct blx__service *service, unsigned number)
{
	struct sim_cluster *cluster = member->cluster;
	bool is_removed;
	bool is;

	if (service->waiver == BLX_WAIVER_UNTRACED) { /* after a restore, on any host */
		for (unsigned i = 0; i < cluster->count; i++) {
			if (cluster->members[i].manager.list[number].loaded.stays) {
				sim_unit_switch_off(&cluster->members[i].manager.list[number]);
			}
		}
		return sim_copies_owned(&cluster->copies, number) == 0;
	}
	if (!blx__waiver_awaits_host(service) || blx__service_has_ended(service)) {
		return false;
	}
	is = is_removed = is_gone(member, service->seen_node);
	for (unsigned i = 0; i < cluster->count; i++) {
		struct sim_member *host = &cluster->members[i];
		struct sim_unit *unit = &host->manager.list[number];

		if (strcmp(host->name, service->seen_node) != 0 && !(is_removed && is_lost(host))) {
			continue;
		}
		if (is_lost(host) || is_removed) {
			sim_unit_switch_off(unit);
		}
		is = is || is_lost(host) || (host->manager.is_off && cluster->vms == NULL);
	}
	return is;
}

/* A new host may have taken the name of a removed one, which a confirmation then covers, too. */
static void switch_off_removed(struct sim_cluster *cluster)
{
	for (unsigned i = 0; i < cluster->count; i++) {
		struct sim_member *host = &cluster->members[i];

		for (unsigned k = 0; host->removed && is_lost(host) && k < cluster->copies.count;
			k++) {
			sim_unit_switch_off(&host->manager.list[k]);
		}
	}
}

/* Confirms a stop by the leader's replica. By an older one, it might name the wrong host. */
static bool confirm(
	struct blx__rng *rng, struct sim_cluster *cluster, unsigned unit, struct sim_call *call)
{
	const struct sim_member *leader = sim_cluster_leader(cluster);
	const struct sim_member *host;
	struct blx__service *service;
	char name[SIM_UNIT_NAME_SIZE];
	bool is_due;

	if (leader == NULL) {
		return false;
	}
	service = sim_alloc(sizeof *service);
	name_of(&cluster->copies, unit, name);
	is_due = sim_record_read(leader, BLX_RECORD_SERVICE, name, service) != 0 &&
		 is_off(leader, service, unit);
	host = is_due ? sim_host_named(cluster, service->seen_node) : NULL;
	free(service);
	if (host != NULL && host->manager.is_off) {
		switch_off_removed(cluster);
	}
	if (host != NULL && host->manager.is_off && rng != NULL && sim_chance(rng, 500)) {
		return sim_call_on(call, SIM_HOST_CONFIRM_OFF, host->name);
	}
	return is_due && sim_call_on(call, SIM_SERVICE_CONFIRM_STOPPED, name);
}

/* rng NULL: only ends a maintenance, or confirms. Returns false if there is nothing to change. */
static bool change_service(
	struct blx__rng *rng, const struct sim_member *member, unsigned unit, struct sim_call *call)
{
	struct blx__service *service;
	char name[SIM_UNIT_NAME_SIZE];
	bool is_due = false;

	if (confirm(rng, member->cluster, unit, call)) {
		return true;
	}
	service = sim_alloc(sizeof *service);
	name_of(&member->cluster->copies, unit, name);
	if (sim_record_read(member, BLX_RECORD_SERVICE, name, service) == 0) {
		is_due = false;
	} else if (service->maintenance || (rng != NULL && sim_chance(rng, 200))) {
		call->is_on = !service->maintenance;
		is_due = sim_call_on(call, SIM_SERVICE_SET_MAINTENANCE, name);
	} else if (rng != NULL && !(service->without_quorum && sim_chance(rng, 500))) {
		/* So most services stay. */
		is_due = sim_call_with_json(call, service->vm ? SIM_VM_SET : SIM_SERVICE_SET, name,
			"{\"without_quorum\": \"%s\"}",
			service->without_quorum ? "failover" : "stay");
	}
	free(service);
	return is_due;
}

static bool change_node(
	const struct sim_member *member, unsigned host, bool is_on, struct sim_call *call)
{
	const char *name = member->cluster->members[host].name;
	struct blx__host *node = sim_alloc(sizeof *node);
	bool is_due = sim_record_read(member, BLX_RECORD_HOST, name, node) != 0 &&
		      node->maintenance != is_on;

	free(node);
	call->is_on = is_on;
	return is_due && sim_call_on(call, SIM_HOST_SET_MAINTENANCE, name);
}

static bool repair(const struct sim_member *member, struct sim_call *call)
{
	const struct sim_cluster *cluster = member->cluster;
	bool is_due = false;

	for (unsigned i = 0; !is_due && i < cluster->count; i++) {
		is_due = change_node(member, i, false, call);
	}
	for (unsigned i = 0; !is_due && i < cluster->copies.count; i++) {
		is_due = change_service(NULL, member, i, call);
	}
	return is_due;
}

static bool choose(struct sim_guest *guest, const struct sim_member *member, struct sim_call *call)
{
	struct blx__rng *rng = &guest->rng;
	unsigned host = (unsigned)blx__rng_below(rng, guest->cluster->count);
	unsigned unit = (unsigned)blx__rng_below(rng, guest->cluster->copies.count);

	return sim_chance(rng, 250) ? change_node(member, host, sim_chance(rng, 200), call)
				    : change_service(rng, member, unit, call);
}

static bool on_choose(struct sim_user *user, struct sim_member *member, struct sim_call *call)
{
	const struct sim_member *leader = sim_cluster_leader(member->cluster);

	if (((struct sim_stayer *)user)->is_calm) {
		return leader != NULL && repair(leader, call);
	}
	return choose(&user->guest, member, call);
}

static uint64_t on_result(struct sim_user *user, const struct sim_call *call, int code)
{
	return sim_spread(&user->guest.rng, 10, 500) * SIM_MS;
}

void sim_stayer_init(struct sim_stayer *stayer, struct sim_guests *guests)
{
	*stayer = (struct sim_stayer){
		.user = {.choose = on_choose, .take = on_result, .idle_ns = 100 * SIM_MS}};
	if (guests->cluster->plan->stay) {
		sim_user_init(&stayer->user, guests, "stayer", 0);
	}
}

bool sim_stayer_done(struct sim_stayer *stayer, char *ret_why, size_t size)
{
	struct sim_cluster *cluster = stayer->user.guest.cluster;
	struct sim_member *leader;

	stayer->is_calm = true;
	if (cluster == NULL) {
		return true;
	}
	leader = sim_operators_leader(cluster, ret_why, size);
	if (leader == NULL) {
		return false;
	}
	(void)snprintf(ret_why, size, "a maintenance or a wait for a lost host does not end");
	return !sim_user_has_work(&stayer->user, leader);
}

/* ---- the judges ----------------------------------------------------------------- */

static bool is_staying(const struct blx__service *service)
{
	return service->owner[0] != '\0' && service->wanted == BLX_SERVICE_RUNNING &&
	       service->seen == BLX_SERVICE_RUNNING && service->waiver == BLX_WAIVER_IN_EFFECT &&
	       service->migration[0] == '\0' && blx__waiver_is_asked(service);
}

/* An operator's restart checks the data, and is only a stop if that data is wrong. */
static bool awaits_data_check(const struct blx__service *service)
{
	return service->restart > service->restarted && service->data.path[0] != '\0';
}

static void judge_maintenance(struct sim_world *world, const struct blx__service *before,
	const struct blx__service *after, unsigned number)
{
	bool is_revoked = after->reason != before->reason &&
			  (after->reason == BLX_REASON_NODE_DRAINED ||
				  after->reason == BLX_REASON_FAILED_TOO_OFTEN ||
				  after->reason == BLX_REASON_UNIT_UNAVAILABLE);

	if (strcmp(before->owner, after->owner) != 0 && (after->owner[0] != '\0' || is_revoked)) {
		sim_fail(world, "unit %u is taken from %s during its maintenance", number,
			before->owner);
	}
	if (after->failures > before->failures && after->reason == BLX_REASON_CHECK_FAILED) {
		sim_fail(world, "unit %u fails by its check during its maintenance", number);
	}
}

static void judge(struct sim_cluster *cluster, const struct blx__service *before,
	const struct blx__service *after, unsigned number)
{
	/* Only its own report shows that the host knows all that came before. */
	bool is_reported = before->seen != after->seen || before->waiver != after->waiver;
	/* By an operator. After a fence agent, the leader takes the service in the same step. */
	bool is_confirmed = before->waiver != after->waiver &&
			    after->waiver == BLX_WAIVER_HOST_OFF &&
			    strcmp(before->owner, after->owner) == 0;

	if (blx__service_is_suspended(before) && before->owner[0] != '\0') {
		judge_maintenance(cluster->world, before, after, number);
	}
	for (unsigned i = 0; i < cluster->count; i++) {
		struct sim_member *host = &cluster->members[i];
		struct sim_unit *unit = &host->manager.list[number];
		bool is_here = strcmp(host->name, after->seen_node) == 0 && !is_lost(host);

		unit->must_stay = is_here && is_staying(after) && !awaits_data_check(after) &&
				  (unit->must_stay || is_reported || awaits_data_check(before));
		unit->leased_epoch =
			is_here && after->owner[0] != '\0' && after->waiver == BLX_WAIVER_NONE
				? (uint64_t)after->epoch
				: 0;
		sim_unit_judge_binding(unit);
		/* With shards, a host may see a record before the judges do. */
		unit->promised_epoch = is_here && after->fence_agreed != 0 && cluster->plan->site &&
						       !cluster->plan->groups
					       ? (uint64_t)after->fence_epoch
					       : 0;
		unit->promised_ns = (uint64_t)blx__service_half_fence_ms(after) * SIM_MS;
		sim_unit_judge_promise(unit);
		/* The host has booted before the confirmation was stored. */
		if (is_here && is_confirmed && !host->manager.is_off) {
			cluster->copies.is_excused[number] = true;
		}
	}
}

/* A step over several groups may end in a slot that is being moved. Hosts then see it before the
 * judges do. */
static void see_migration(struct sim_cluster *cluster, const struct blx__item *item)
{
	struct blx__migration *migration = sim_alloc(sizeof *migration);
	char name[SIM_UNIT_NAME_SIZE];

	(void)blx__record_decode(blx__record_of(BLX_RECORD_MIGRATION), blx__item_value(item),
		item->value_len, migration, NULL);
	for (unsigned i = 0;
		migration->answer_reason == BLX_REASON_ACCEPTED && i < cluster->copies.count; i++) {
		name_of(&cluster->copies, i, name);
		for (unsigned k = 0; strcmp(name, migration->service) == 0 && k < cluster->count;
			k++) {
			cluster->members[k].manager.list[i].must_stay = false;
		}
	}
	free(migration);
}

void sim_stayer_see(struct sim_stayer *stayer, const struct blx__change *change)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	const struct blx__item *items[] = {change->old_item, change->new_item};
	struct sim_cluster *cluster = stayer->user.guest.cluster;
	struct blx__service *both;
	const uint8_t *name;
	size_t len;
	int number;
	int kind;

	if (cluster == NULL || items[0] == NULL || items[1] == NULL) {
		return;
	}
	kind = blx__record_kind_of_key(blx__item_key(items[1]), items[1]->key_len, &name, &len);
	if (kind == BLX_RECORD_MIGRATION && cluster->plan->has_sharded_services) {
		see_migration(cluster, items[1]);
	}
	if (kind != BLX_RECORD_SERVICE) {
		return;
	}
	both = sim_alloc(2 * sizeof *both);
	for (size_t i = 0; i < 2; i++) {
		(void)blx__record_decode(
			of, blx__item_value(items[i]), items[i]->value_len, &both[i], NULL);
	}
	number = cluster->copies.kind->number(both[1].unit);
	if (number >= 0) {
		judge(cluster, &both[0], &both[1], (unsigned)number);
	}
	free(both);
}
