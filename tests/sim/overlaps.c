/* SPDX-License-Identifier: Apache-2.0 */
#include "overlaps.h"

#include "datasets.h"
#include "meddler.h"
#include "operators.h"
#include "scenarios.h"
#include "store/record/table/fields.h"

#include <stdio.h>
#include <string.h>

/* The first four are about a node. */
enum verb { DRAIN, UNDRAIN, RESTORE, FAILOVER, MIGRATE, STOP, START, RESTART, REMOVE, REDEFINE };

const char *sim_overlap_verb_name(unsigned verb)
{
	static const char *const names[SIM_OVERLAP_VERBS] = {"drain", "undrain", "restore",
		"failover", "migrate", "stop", "start", "restart", "remove", "redefine"};

	return names[verb];
}

/* -1: it is none of them. */
static int verb_of(enum sim_verb verb)
{
	static const unsigned char verbs[SIM_VERBS] = {[SIM_HOST_DRAIN] = 1 + DRAIN,
		[SIM_HOST_UNDRAIN] = 1 + UNDRAIN,
		[SIM_HOST_RESTORE] = 1 + RESTORE,
		[SIM_HOST_FAILOVER] = 1 + FAILOVER,
		[SIM_SERVICE_MIGRATE] = 1 + MIGRATE,
		[SIM_SERVICE_MIGRATE_DATA] = 1 + MIGRATE,
		[SIM_SERVICE_STOP] = 1 + STOP,
		[SIM_SERVICE_START] = 1 + START,
		[SIM_SERVICE_RESTART] = 1 + RESTART,
		[SIM_SERVICE_REMOVE] = 1 + REMOVE,
		[SIM_SERVICE_DEFINE] = 1 + REDEFINE,
		[SIM_SERVICE_SET] = 1 + REDEFINE};

	return verbs[verb] - 1;
}

static unsigned node_bit(const char *name)
{
	return (unsigned)(name[0] - 'A') < SIM_HOSTS_MAX ? 1U << (name[0] - 'A') : 0;
}

/* ---- what is in flight ---------------------------------------------------------- */

static unsigned nodes_of(const struct sim_overlap_service *service)
{
	bool migrates =
		((service->commands.calling | service->commands.pending) >> MIGRATE & 1) != 0;

	return service->nodes | (migrates ? service->target : 0);
}

/* A drain or a failover is in flight until the node has no service left. */
static void nodes_settle(struct sim_overlaps *overlaps)
{
	unsigned owners = 0;

	for (unsigned i = 0; i < SIM_UNITS; i++) {
		owners |= overlaps->services[i].owner;
	}
	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		bool is_leaving = ((owners & overlaps->leaving) >> i & 1) != 0;

		overlaps->nodes[i].pending &= is_leaving ? 1U << DRAIN | 1U << FAILOVER : 0;
	}
}

static void see_service(struct sim_overlap_service *service, const struct blx__item *item)
{
	static struct blx__service record;
	bool is_wanted;

	if (item == NULL || blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
				    blx__item_value(item), item->value_len, &record, NULL) != 0) {
		memset(&record, 0, sizeof record);
	}
	is_wanted = record.wanted == BLX_SERVICE_RUNNING;
	service->owner = node_bit(record.owner);
	service->nodes = service->owner | node_bit(record.seen_node);
	service->unfinished = (unsigned)(record.migration[0] != '\0') << MIGRATE |
			      (unsigned)(!is_wanted && service->owner != 0) << STOP |
			      (unsigned)(is_wanted && record.seen != BLX_SERVICE_RUNNING) << START |
			      (unsigned)(record.restart > record.restarted) << RESTART;
	service->commands.pending &= service->unfinished;
	service->has_address = record.address[0] != '\0';
}

static void see_node(struct sim_overlaps *overlaps, unsigned bit, const struct blx__item *item)
{
	static struct blx__host node;
	bool is_leaving = item != NULL &&
			  blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
				  item->value_len, &node, NULL) == 0 &&
			  (node.draining || node.evicted);

	overlaps->leaving = is_leaving ? overlaps->leaving | bit : overlaps->leaving & ~bit;
}

void sim_overlaps_see(struct sim_overlaps *overlaps, const struct blx__change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	char name[BLX_NAME_SIZE];
	const uint8_t *key;
	size_t len;
	int kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &key, &len);

	if (overlaps->cluster == NULL || (kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_HOST)) {
		return;
	}
	(void)snprintf(name, sizeof name, "%.*s", (int)len, (const char *)key);
	if (kind == BLX_RECORD_HOST) {
		see_node(overlaps, node_bit(name), change->new_item);
	} else if (sim_unit_number(name) >= 0) {
		see_service(&overlaps->services[sim_unit_number(name)], change->new_item);
	}
	nodes_settle(overlaps);
}

static unsigned verbs_of(struct sim_commands commands)
{
	return commands.calling | commands.pending;
}

/* Returns the verbs in flight on the service and on its nodes. */
static unsigned verbs_around(const struct sim_overlaps *overlaps, unsigned unit)
{
	unsigned verbs = verbs_of(overlaps->services[unit].commands);

	for (unsigned i = 0; i < SIM_HOSTS_MAX; i++) {
		if ((nodes_of(&overlaps->services[unit]) >> i & 1) != 0) {
			verbs |= verbs_of(overlaps->nodes[i]);
		}
	}
	return verbs;
}

/* ---- counting ------------------------------------------------------------------- */

static void overlap_count(struct sim_overlaps *overlaps, const char *name, unsigned second)
{
	uint64_t *counts = overlaps->cluster->scenario_counts;
	unsigned node = second < MIGRATE ? node_bit(name) : 0;
	unsigned own = node != 0 ? verbs_of(overlaps->nodes[__builtin_ctz(node)]) : 0;
	unsigned firsts = own;
	unsigned of_data = 0;

	for (unsigned i = 0; i < SIM_UNITS; i++) {
		const struct sim_dataset *set = sim_dataset_of(&overlaps->cluster->copies, i);
		const struct sim_overlap_service *service = &overlaps->services[i];
		unsigned verbs = (nodes_of(service) & node) != 0 ? own | verbs_of(service->commands)
				 : (int)i == sim_unit_number(name) ? verbs_around(overlaps, i)
								   : 0;

		firsts |= verbs;
		of_data |= set != NULL && sim_dataset_is_declared(set) ? verbs : 0;
	}
	counts[SIM_OVERLAPS] += firsts != 0;
	counts[SIM_OVERLAPS_DATA] += of_data != 0;
	for (unsigned i = 0; i < SIM_OVERLAP_VERBS; i++) {
		counts[SIM_OVERLAP_PAIRS + i * SIM_OVERLAP_VERBS + second] += of_data >> i & 1;
	}
}

static void on_call(const struct sim_call *call, int own, const int *code, void *data)
{
	struct sim_overlaps *overlaps = data;
	int verb = verb_of((enum sim_verb)own);
	int unit = sim_unit_number(call->name);
	struct sim_commands *commands;

	if (verb < 0 || (verb < MIGRATE ? node_bit(call->name) == 0 : unit < 0)) {
		return;
	}
	commands = verb < MIGRATE ? &overlaps->nodes[call->name[0] - 'A']
				  : &overlaps->services[unit].commands;
	if (code == NULL) {
		overlap_count(overlaps, call->name, (unsigned)verb);
		commands->calling |= 1U << verb;
		if (verb == MIGRATE) {
			overlaps->services[unit].target = node_bit(call->node);
		}
		return;
	}
	commands->calling &= ~(1U << verb);
	commands->pending |= (unsigned)(*code == 0) << verb;
	if (verb < MIGRATE) {
		nodes_settle(overlaps);
	} else {
		commands->pending &= overlaps->services[unit].unfinished;
	}
}

/* ---- the operator --------------------------------------------------------------- */

/* Returns any of the nodes, or any node at all if there is none. */
static char node_pick(struct sim_overlaps *overlaps, unsigned nodes)
{
	struct blx__rng *rng = &overlaps->user.guest.rng;
	unsigned letter;

	do {
		letter = (unsigned)blx__rng_below(
			rng, nodes != 0 ? SIM_HOSTS_MAX : overlaps->cluster->count);
	} while (nodes != 0 && (nodes >> letter & 1) == 0);
	return (char)('A' + letter);
}

static bool choose_verb(struct sim_overlaps *overlaps, unsigned unit, struct sim_call *call)
{
	static const enum sim_verb simple[] = {[UNDRAIN] = SIM_HOST_UNDRAIN,
		[RESTORE] = SIM_HOST_RESTORE,
		[FAILOVER] = SIM_HOST_FAILOVER,
		[STOP] = SIM_SERVICE_STOP,
		[START] = SIM_SERVICE_START,
		[RESTART] = SIM_SERVICE_RESTART,
		[REMOVE] = SIM_SERVICE_REMOVE};
	const struct sim_dataset *set = sim_dataset_of(&overlaps->cluster->copies, unit);
	struct blx__rng *rng = &overlaps->user.guest.rng;
	enum verb verb = (enum verb)blx__rng_below(rng, SIM_OVERLAP_VERBS);
	unsigned nodes = verb < MIGRATE ? nodes_of(&overlaps->services[unit]) : 0;
	char node[2] = {node_pick(overlaps, nodes), '\0'};
	bool copies = set != NULL && set->kind == BLX__DATA_LOCAL;
	char name[8];

	(void)snprintf(name, sizeof name, "u%u", unit);
	switch (verb) {
	case DRAIN:
		call->then = copies ? SIM_HOST_SET : 0;
		return sim_call_with_json(call, SIM_HOST_DRAIN, node, "{\"copy_data\": true}");
	case MIGRATE:
		call->how.copy_disks = call->how.replace_disks = copies;
		return sim_call_at(
			call, copies ? SIM_SERVICE_MIGRATE_DATA : SIM_SERVICE_MIGRATE, name, node);
	case REDEFINE:
		return sim_call_with_json(call, SIM_SERVICE_SET, name,
			"{\"stop_timeout\": %d, \"fence_timeout\": 0}",
			(int)sim_draw_stop_ms(rng, overlaps->services[unit].has_address));
	default:
		return sim_call_on(call, simple[verb], verb < MIGRATE ? node : name);
	}
}

/* Its own commands are first ones, too. A start that waits would draw them all. */
static bool on_choose(struct sim_user *user, struct sim_member *member, struct sim_call *call)
{
	struct sim_overlaps *overlaps = (struct sim_overlaps *)user;
	struct blx__rng *rng = &user->guest.rng;
	unsigned unit =
		(unsigned)(sim_chance(rng, 800) ? sim_between(rng, SIM_DATA_UNITS, SIM_DATA_END - 1)
						: blx__rng_below(rng, SIM_SERVICES));
	const struct sim_overlap_service *service = &overlaps->services[unit];
	unsigned verbs = verbs_around(overlaps, unit);

	if (overlaps->is_calm || service->nodes == 0 ||
		!sim_chance(rng, (verbs & ~(1U << START)) != 0 ? 300 : 30)) {
		return false;
	}
	return choose_verb(overlaps, unit, call);
}

static uint64_t on_result(struct sim_user *user, const struct sim_call *call, int code)
{
	return sim_spread(&user->guest.rng, 1, 1000) * SIM_MS;
}

void sim_overlaps_init(struct sim_overlaps *overlaps, struct sim_guests *guests)
{
	struct sim_cluster *cluster = guests->cluster;

	*overlaps = (struct sim_overlaps){
		.user = {.choose = on_choose, .take = on_result, .idle_ns = 20 * SIM_MS}};
	if (cluster->plan->site) {
		overlaps->cluster = cluster;
		cluster->on_call = on_call;
		cluster->call_data = overlaps;
	}
	if (cluster->plan->scenario == SIM_SCENARIO_OVERLAP) {
		sim_user_init(&overlaps->user, guests, "overlapper", 0);
	}
}

void sim_overlaps_end(struct sim_overlaps *overlaps)
{
	overlaps->is_calm = true;
	overlaps->user.idle_ns = 10 * SIM_S;
	while (overlaps->user.guest.cluster != NULL && !overlaps->cluster->world->failed &&
		sim_user_is_busy(&overlaps->user)) {
		sim_scenario_pass(overlaps->cluster->world, 10 * SIM_MS);
	}
}
