/* SPDX-License-Identifier: Apache-2.0 */
#include "colocator.h"

#include "availability.h"
#include "workload/leader/decide/colocation/members.h"
#include "core/base/mem.h"
#include "mutate.h"
#include "operators.h"
#include "sim/world/memory.h"
#include "store/record/table/fields.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MEMBERS (SIM_SERVICES - 1)

void sim_colocator_init(struct sim_colocator *colocator, struct sim_cluster *cluster)
{
	*colocator = (struct sim_colocator){.cluster = cluster->plan->colocation ? cluster : NULL};
}

void sim_colocator_define(
	const struct sim_colocator *colocator, unsigned unit, struct blx__service *service)
{
	if (colocator->cluster != NULL && unit < MEMBERS) {
		(void)snprintf(service->colocation, sizeof service->colocation, "all");
		(void)snprintf(service->after[0], sizeof service->after[0], "u%u", unit - 1);
		service->after_count = unit > 0;
	}
}

/* ---- the judge ------------------------------------------------------------------ */

/* Returns an exclusive service of the colocation that runs on another node. NULL: none. */
static const struct sim_unit *find_apart(const struct sim_colocator *colocator, const char *node)
{
	const struct sim_cluster *cluster = colocator->cluster;

	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_member *host = &cluster->members[i];
		bool is_other =
			strcmp(host->name, node) != 0 && strcmp(colocator->nodes[i], node) != 0;

		for (unsigned k = 0; k < MEMBERS && is_other; k++) {
			const struct sim_unit *unit = &host->manager.list[k];

			if (colocator->is_member[k] && unit->has_process && unit->bound &&
				!unit->is_foreign && !cluster->copies.is_excused[k]) {
				return unit;
			}
		}
	}
	return NULL;
}

static void judge(const struct sim_colocator *colocator, unsigned given, const char *node)
{
	const struct sim_unit *apart = find_apart(colocator, node);
	char name[8];

	(void)snprintf(name, sizeof name, "u%u", given);
	if (colocator->is_apart) {
		sim_availability_excuse(
			colocator->cluster, name, SIM_RULE_HARM, SIM_EXCUSE_JOINS_COLOCATION);
	} else if (apart != NULL) {
		sim_fail(colocator->cluster->world, "%s goes to %s, apart from u%u on %s", name,
			node, apart->number, apart->manager->env->host.name);
	}
}

/* Returns whether no service migrates, and all records and processes are on one node. */
static bool are_together(const struct sim_colocator *colocator)
{
	const char *node = "";

	for (unsigned i = 0; i < MEMBERS; i++) {
		const char *place = colocator->is_member[i] ? colocator->places[i] : "";

		if (colocator->is_member[i] && colocator->is_migrating[i]) {
			return false;
		}
		if (place[0] != '\0' && node[0] != '\0' && strcmp(place, node) != 0) {
			return false;
		}
		node = place[0] != '\0' ? place : node;
	}
	return find_apart(colocator, node) == NULL;
}

/* The longest way of a decision from the leader's scene into the log. */
#define RACE_NS (200 * SIM_MS)

static void note_join(struct sim_colocator *colocator)
{
	colocator->is_apart = true;
	for (unsigned i = 0; i < MEMBERS; i++) {
		if (colocator->awaits_place[i]) {
			colocator->races_until_ns[i] = colocator->cluster->world->now_ns + RACE_NS;
		}
	}
}

/* A service that joins may still run where it was, also after it has lost its owner. */
static void note_service(struct sim_colocator *colocator, unsigned unit,
	const struct blx__service *before, const struct blx__service *after)
{
	bool may_run = after->owner[0] != '\0' || after->state == BLX_SERVICE_RUNNING ||
		       after->state == BLX_SERVICE_MIGRATING;

	colocator->is_member[unit] = after->colocation[0] != '\0';
	colocator->is_migrating[unit] = after->migration[0] != '\0';
	(void)snprintf(colocator->places[unit], BLX_NAME_SIZE, "%s",
		after->owner[0] != '\0' ? after->owner
		: may_run               ? after->seen_node
					: "");
	if (colocator->is_member[unit] && before->colocation[0] == '\0' && may_run) {
		note_join(colocator);
	}
	colocator->awaits_place[unit] = after->wanted == BLX_SERVICE_RUNNING && !may_run;
	if (colocator->is_member[unit] && after->owner[0] != '\0' && after->epoch > before->epoch) {
		colocator->is_apart |=
			colocator->cluster->world->now_ns < colocator->races_until_ns[unit];
		judge(colocator, unit, after->owner);
	}
	colocator->is_apart = colocator->is_apart && !are_together(colocator);
}

static void decode(int kind, const struct blx__item *item, void *ret_record)
{
	if (item != NULL) {
		(void)blx__record_decode(blx__record_of(kind), blx__item_value(item),
			item->value_len, ret_record, NULL);
	}
}

static void note_claim(struct sim_colocator *colocator, const struct blx__change *change,
	const uint8_t *name, size_t len)
{
	struct blx__host *both = sim_alloc(2 * sizeof *both);
	char node[BLX_NAME_SIZE];

	(void)snprintf(node, sizeof node, "%.*s", (int)len, (const char *)name);
	decode(BLX_RECORD_HOST, change->old_item, &both[0]);
	decode(BLX_RECORD_HOST, change->new_item, &both[1]);
	for (unsigned i = 0; both[0].member != both[1].member && i < colocator->cluster->count;
		i++) {
		if (strcmp(colocator->cluster->members[i].name, node) == 0) {
			memcpy(colocator->nodes[i], node, sizeof node);
		} else if (strcmp(colocator->nodes[i], node) == 0) {
			colocator->nodes[i][0] = '\0';
		}
	}
	blx__free(both[0].extra);
	blx__free(both[1].extra);
	free(both);
}

void sim_colocator_see(struct sim_colocator *colocator, const struct blx__change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	struct blx__service *both;
	const uint8_t *name;
	unsigned unit;
	size_t len;
	int kind;

	if (colocator->cluster == NULL) {
		return;
	}
	kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len);
	if (kind == BLX_RECORD_HOST) {
		note_claim(colocator, change, name, len);
	}
	if (kind != BLX_RECORD_SERVICE || len != 2 || name[0] != 'u' ||
		(unit = name[1] - (unsigned)'0') >= MEMBERS) {
		return;
	}
	both = sim_alloc(2 * sizeof *both);
	decode(BLX_RECORD_SERVICE, change->old_item, &both[0]);
	decode(BLX_RECORD_SERVICE, change->new_item, &both[1]);
	note_service(colocator, unit, &both[0], &both[1]);
	free(both);
}

/* ---- the end of a run ----------------------------------------------------------- */

static bool is_wanted_member(const struct sim_member *leader, unsigned unit)
{
	struct blx__service *service = sim_alloc(sizeof *service);
	char name[16];
	bool is;

	(void)snprintf(name, sizeof name, "u%u", unit);
	(void)sim_record_read(leader, BLX_RECORD_SERVICE, name, service);
	is = service->colocation[0] != '\0' && service->wanted == BLX_SERVICE_RUNNING;
	free(service);
	return is;
}

bool sim_colocator_fits(
	const struct sim_member *host, const struct sim_member *leader, unsigned unit)
{
	bool is_member = leader->cluster->plan->colocation && is_wanted_member(leader, unit);

	for (unsigned i = 0; is_member && i < MEMBERS; i++) {
		if (is_wanted_member(leader, i) && !sim_host_can_run(host, leader, i)) {
			return false;
		}
	}
	return sim_host_can_run(host, leader, unit);
}

static bool has_common_host(const struct sim_member *member)
{
	for (unsigned i = 0; i < member->cluster->count; i++) {
		unsigned k = 0;

		while (k < MEMBERS && sim_host_can_run(&member->cluster->members[i], member, k)) {
			k++;
		}
		if (k == MEMBERS) {
			return true;
		}
	}
	return false;
}

bool sim_colocator_conclude(const struct sim_colocator *colocator, const struct sim_member *member,
	struct sim_call *call)
{
	struct blx__service *service = sim_alloc(sizeof *service);
	bool may_start = true; /* as far as the order goes */
	bool is_due = false;

	for (unsigned i = 0; colocator->cluster != NULL && !is_due && i < MEMBERS; i++) {
		char name[8];

		(void)snprintf(name, sizeof name, "u%u", i);
		(void)sim_record_read(member, BLX_RECORD_SERVICE, name, service);
		if (service->colocation[0] != '\0' && !has_common_host(member)) {
			is_due = sim_call_with_json(call, SIM_SERVICE_SET, name,
				"{\"colocation\": null, \"after\": null}");
		} else if (service->after_count > 0 && !may_start) {
			is_due = sim_call_with_json(
				call, SIM_SERVICE_SET, name, "{\"after\": null}");
		}
		may_start = service->wanted == BLX_SERVICE_RUNNING;
	}
	free(service);
	return is_due;
}

/* ---- the planted fault ---------------------------------------------------------- */

bool __real_blx__colocation_begin(struct blx__colocation *colocation,
	const struct blx__scene *scene, const struct blx__scene_service *service);
bool __wrap_blx__colocation_begin(struct blx__colocation *colocation,
	const struct blx__scene *scene, const struct blx__scene_service *service);

bool __wrap_blx__colocation_begin(struct blx__colocation *colocation,
	const struct blx__scene *scene, const struct blx__scene_service *service)
{
	return sim_mutations.which == SIM_MUTATE_ALONE
		       ? blx__colocation_begin_with(colocation, scene, &service, 1)
		       : __real_blx__colocation_begin(colocation, scene, service);
}
