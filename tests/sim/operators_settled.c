/* SPDX-License-Identifier: Apache-2.0 */
/* Checks at the end of a run that the services are as their operators want them. */
#include "operators.h"

#include "address.h"
#include "cluster/member/impl.h"
#include "meddler.h"
#include "store/machine/shard/catalog.h"
#include "store/record/table/fields.h"
#include "store/record/service/ready.h"
#include "outcomes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool can_run_anywhere(const struct sim_member *leader, unsigned unit)
{
	unsigned i;

	for (i = 0; i < leader->cluster->count; i++) {
		const struct sim_member *host = &leader->cluster->members[i];

		if (sim_host_can_run(host, leader, unit) || host->state == SIM_MEMBER_DOWN) {
			return true;
		}
	}
	return false;
}

/* A shared unit has no gate. If somebody else starts it at its owner, that is the service's copy.
 */
static bool is_foreign_at_owner(
	const struct sim_cluster *cluster, const struct blx__service *service, unsigned unit)
{
	unsigned i;

	for (i = 0; service->shared && i < cluster->count; i++) {
		const struct sim_member *host = &cluster->members[i];

		if (strcmp(host->name, service->owner) == 0) {
			return host->manager.list[unit].has_process &&
			       host->manager.list[unit].is_foreign;
		}
	}
	return false;
}

static bool is_hung(const struct sim_cluster *cluster, unsigned unit)
{
	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_unit *copy = &cluster->members[i].manager.list[unit];

		if (copy->has_process && copy->is_hung && !copy->is_foreign) {
			return true;
		}
	}
	return false;
}

/* Its dependency is judged by itself. */
static bool may_wait(const struct sim_member *member, const struct blx__service *service)
{
	struct blx__service *first = calloc(1, sizeof *first);
	bool may = service->reason == BLX_REASON_DEPENDENCY_PENDING &&
		   (sim_record_read(member, BLX_RECORD_SERVICE, service->after[0], first) == 0 ||
			   !blx__service_is_ready(first));

	free(first);
	return may;
}

/* Two groups of shards can each accept a service with one address. The second then has no place. */
static bool awaits_address(const struct sim_member *member, const struct blx__service *service)
{
	struct blx__service *holder;
	bool awaits = false;
	char name[8];

	if (!member->cluster->plan->has_sharded_services || service->owner[0] != '\0' ||
		service->address[0] == '\0' || service->reason != BLX_REASON_NO_PLACE) {
		return false;
	}
	holder = calloc(1, sizeof *holder);
	for (unsigned i = 0; i < SIM_SERVICES && !awaits; i++) {
		(void)snprintf(name, sizeof name, "u%u", i);
		(void)sim_record_read(member, BLX_RECORD_SERVICE, name, holder);
		awaits = holder->owner[0] != '\0' && strcmp(holder->address, service->address) == 0;
	}
	free(holder);
	return awaits;
}

/* An owner may keep the address of a service that waits for its restart. */
static bool address_done(const struct sim_cluster *cluster, const struct blx__service *service,
	unsigned unit, char *why, size_t size)
{
	for (unsigned i = 0; i < cluster->count; i++) {
		const struct sim_member *host = &cluster->members[i];
		const struct sim_unit *copy = &host->manager.list[unit];
		const char *up = sim_address_of(copy);

		if (strcmp(host->name, service->owner) == 0
				? copy->has_process && strcmp(up, service->address) != 0
				: up[0] != '\0') {
			(void)snprintf(why, size, "%s %s the address of u%u", host->name,
				up[0] != '\0' ? "keeps" : "lacks", unit);
			return false;
		}
	}
	return true;
}

static bool service_done(struct sim_operators *operators, const struct sim_member *member,
	const char *name, char *why, size_t size)
{
	struct blx__service *service = calloc(1, sizeof *service);
	uint64_t revision = sim_record_read(member, BLX_RECORD_SERVICE, name, service);
	unsigned unit = (unsigned)sim_unit_number(name);
	unsigned running = sim_copies_owned(&operators->cluster->copies, unit);
	bool wanted = revision != 0 && service->wanted == BLX_SERVICE_RUNNING;
	bool done;

	if (wanted && (!can_run_anywhere(member, unit) || may_wait(member, service) ||
			      awaits_address(member, service))) {
		done = running == 0;
	} else if (wanted) {
		running += is_foreign_at_owner(operators->cluster, service, unit);
		done = running == 1 && service->state == BLX_SERVICE_RUNNING &&
		       service->seen == BLX_SERVICE_RUNNING && service->migration[0] == '\0' &&
		       blx__service_passes_check(service) && !is_hung(operators->cluster, unit) &&
		       !sim_request_is_open(member, service);
	} else {
		done = running == 0 && (revision == 0 || service->owner[0] == '\0') &&
		       !sim_request_is_open(member, service);
	}
	if (!done) {
		(void)snprintf(why, size,
			"%s is wanted %d, state %d at %s, owner %s, seen %d at %s, migration %s, "
			"and runs %u times%s: %s",
			name, service->wanted, service->state, service->node, service->owner,
			service->seen, service->seen_node, service->migration, running,
			sim_request_is_open(member, service) ? ", with an open request" : "",
			service->detail);
	}
	done = done && address_done(operators->cluster, service, unit, why, size);
	free(service);
	return done;
}

bool sim_dirs_are_empty(
	const struct sim_member *member, const char *const *dirs, char *ret_why, size_t size)
{
	struct blx__image *image = sim_catalog_pin(member);
	struct blx__cursor cursor;

	for (; *dirs != NULL; dirs++) {
		const struct blx__item *item = blx__cursor_seek(
			&cursor, blx__image_tree(image), (const uint8_t *)*dirs, strlen(*dirs));

		if (blx__item_begins(item, *dirs, strlen(*dirs))) {
			(void)snprintf(ret_why, size, "a record is left in /%s", *dirs);
			break;
		}
	}
	blx__image_unref(image);
	return *dirs == NULL;
}

/* Nodes that are of the store alone have other names than members. */
static bool is_member(const struct sim_member *leader, const char *name)
{
	return name[0] < 'A' || name[0] > 'Z' ||
	       blx__group_member_id(leader->node->group, name) != 0;
}

/* The name of the node that the record is, or that it is of; "": of none. */
static void node_of(const struct blx__item *item, char ret_node[BLX_NAME_SIZE])
{
	union {
		struct blx__service service;
		struct blx__host node;
		struct blx__placement placement;
		struct blx__reservation reservation;
	} *any = calloc(1, sizeof *any);
	const uint8_t *name;
	size_t len;
	int kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len);
	bool ok = kind >= 0 &&
		  (kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_HOST ||
			  kind == BLX_RECORD_PLACEMENT || kind == BLX_RECORD_RESERVATION) &&
		  blx__record_decode(blx__record_of(kind), blx__item_value(item), item->value_len,
			  any, NULL) == 0;

	ret_node[0] = '\0';
	if (ok && kind == BLX_RECORD_HOST) {
		/* One without a member was put by hand, and is nobody's. */
		(void)snprintf(ret_node, BLX_NAME_SIZE, "%.*s",
			any->node.member != 0 ? (int)len : 0, name);
	} else if (ok) {
		(void)snprintf(ret_node, BLX_NAME_SIZE, "%s",
			kind == BLX_RECORD_SERVICE     ? any->service.owner
			: kind == BLX_RECORD_PLACEMENT ? any->placement.node
						       : any->reservation.node);
	}
	free(any);
}

/* Who is no member any more is no node, and has neither service nor place nor reservation. */
static bool departed_have_nothing(const struct sim_member *leader, char *why, size_t size)
{
	static const char *const dirs[] = {":nodes", ":services", ":placement", ":reservations"};
	struct blx__image *image = sim_catalog_pin(leader);
	char node[BLX_NAME_SIZE];
	bool ok = true;
	size_t i;

	for (i = 0; i < sizeof dirs / sizeof dirs[0] && ok; i++) {
		struct blx__cursor cursor;
		struct blx__item *item = blx__cursor_seek(
			&cursor, blx__image_tree(image), (const uint8_t *)dirs[i], strlen(dirs[i]));

		for (; ok && blx__item_begins(item, dirs[i], strlen(dirs[i]));
			item = blx__cursor_next(&cursor)) {
			node_of(item, node);
			ok = is_member(leader, node);
		}
	}
	if (!ok) {
		(void)snprintf(
			why, size, "%s is no member, and has something in /%s", node, dirs[i - 1]);
	}
	blx__image_unref(image);
	return ok;
}

/* Nobody is there to look after what a run before left on a host of no node, or of one that nobody
 * lets in, as it lost its disk: it cannot know what is in no record. */
static bool is_left_elsewhere(const struct sim_member *member, unsigned unit)
{
	const struct sim_cluster *cluster = member->cluster;

	struct blx__host *info = calloc(1, sizeof *info);
	char node[2] = {(char)('A' + unit - SIM_LEFT), '\0'};
	bool is_node = unit < SIM_LEFT ||
		       (!cluster->members[unit - SIM_LEFT].ghost &&
			       cluster->members[unit - SIM_LEFT].name[0] == node[0] &&
			       sim_record_read(member, BLX_RECORD_HOST, node, info) != 0 &&
			       info->member != 0);

	free(info);
	return !is_node;
}

/* Whoever removed a member sees to it that its host is off, also where no answer came. */
static void switch_off_removed(struct sim_cluster *cluster, const struct sim_member *leader)
{
	unsigned i;

	for (i = 0; i < cluster->count; i++) {
		struct sim_member *member = &cluster->members[i];

		if (sim_member_is_up(member) && !member->ghost &&
			blx__group_member_id(leader->node->group, member->name) == 0) {
			sim_member_end(member, SIM_END_POWER);
			member->state = SIM_MEMBER_GONE;
		}
	}
}

struct sim_member *sim_operators_leader(struct sim_cluster *cluster, char *ret_why, size_t size)
{
	struct sim_member *leader = sim_cluster_leader(cluster);

	if (leader == NULL) {
		sim_cluster_tell_leaderless(cluster, ret_why, size);
	} else {
		switch_off_removed(cluster, leader);
	}
	return leader;
}

static bool services_done(struct sim_operators *operators, const struct sim_member *leader,
	char *ret_why, size_t size)
{
	static const char *const dirs[] = {":migrations", NULL};
	char name[8];

	for (unsigned i = 0; i < SIM_PLAIN_UNITS; i++) {
		(void)snprintf(name, sizeof name, "u%u", i);
		if (!is_left_elsewhere(leader, i) &&
			!service_done(operators, leader, name, ret_why, size)) {
			return false;
		}
	}
	return sim_dirs_are_empty(leader, dirs, ret_why, size) &&
	       departed_have_nothing(leader, ret_why, size) &&
	       !sim_finale_begin(&operators->finale, leader);
}

bool sim_operators_done(struct sim_operators *operators, char *ret_why, size_t size)
{
	const struct sim_plan *plan = operators->cluster->plan;
	struct sim_member *leader;

	if (operators->count == 0) {
		return true;
	}
	leader = sim_operators_leader(operators->cluster, ret_why, size);
	if (leader == NULL) {
		return false;
	}
	if (sim_finale_is_busy(&operators->finale, leader, ret_why, size)) {
		return false;
	}
	if (sim_operators_are_busy(operators)) {
		(void)snprintf(ret_why, size, "an operator waits for an answer");
		return false;
	}
	return (!sim_plan_has_plain_services(plan) ||
		       services_done(operators, leader, ret_why, size)) &&
	       (!plan->calendar ||
		       sim_timetable_done(&operators->timetable, leader, ret_why, size)) &&
	       (!plan->copies || sim_deployer_done(&operators->deployer, leader, ret_why, size)) &&
	       departed_have_nothing(leader, ret_why, size);
}
