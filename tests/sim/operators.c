/* SPDX-License-Identifier: Apache-2.0 */
#include "operators.h"

#include "cluster/member/impl.h"
#include "comeback.h"
#include "core/base/mem.h"
#include "meddler.h"
#include "secrets.h"
#include "store/kv/slots.h"
#include "store/machine/command.h"
#include "store/machine/shard/catalog.h"
#include "store/record/service/address.h"
#include "store/record/table/fields.h"
#include "store/record/table/replace.h"
#include "store/record/service/unit_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef unsigned long long ull;

static struct sim_operator *operator_of(struct sim_guest *guest)
{
	return (struct sim_operator *)guest;
}

/* ---- reading and writing records ------------------------------------------------ */

static size_t key_of(int kind, const char *name, uint8_t *ret_key)
{
	const char *dir = blx__record_of(kind)->dir;
	size_t len = strlen(dir);

	memcpy(ret_key, dir, len + 1);
	memcpy(ret_key + len + 1, name, strlen(name));
	return len + 1 + strlen(name);
}

struct blx__image *sim_catalog_pin(const struct sim_member *member)
{
	struct sim_owner *was = sim_memory_enter((struct sim_owner *)(uintptr_t)&member->env.owner);
	struct blx__image *image = blx__catalog_pin(blx__group_info(member->node->group)->catalog);

	(void)sim_memory_enter(was);
	return image;
}

uint64_t sim_record_read(const struct sim_member *member, int kind, const char *name, void *record)
{
	uint8_t key[128];
	size_t key_len = key_of(kind, name, key);
	struct blx__image *image = sim_catalog_pin(member);
	const struct blx__item *item = blx__tree_get(blx__image_tree(image), key, key_len);
	uint64_t revision = item != NULL ? item->mod_revision : 0;

	memset(record, 0, blx__record_of(kind)->size);
	if (item != NULL && blx__record_decode(blx__record_of(kind), blx__item_value(item),
				    item->value_len, record, NULL) != 0) {
		revision = 0;
	}
	blx__image_unref(image);
	return revision;
}

void sim_record_put(
	struct blx__txn *txn, int kind, const char *name, const void *record, uint64_t revision)
{
	uint8_t key[128];
	size_t key_len = key_of(kind, name, key);

	(void)blx__record_replace(txn, blx__record_of(kind), record, key, key_len, revision);
}

static void put_setting(struct blx__txn *txn, const char *name, const char *value)
{
	char key[64] = ":config";
	struct blx__txn_line line = {.kind = BLX__TXN_PUT,
		.key = (const uint8_t *)key,
		.key_len = 8 + strlen(name),
		.value = (const uint8_t *)value,
		.value_len = strlen(value)};

	memcpy(key + 8, name, strlen(name));
	(void)blx__txn_add(txn, &line);
}

/* A renewal takes up to three round trips: to the leader, and two of its rounds. A lease must last
 * for two renewals, each begun by a tick, on a clock that is a tenth too fast. */
static uint64_t least_lease_ms(const struct sim_plan *plan)
{
	uint64_t trip_ms = 2 * (plan->latency_ns + plan->apart_ns + plan->jitter_ns) / SIM_MS;
	uint64_t needed_ms = 7 * trip_ms + plan->heartbeat_ms;
	uint64_t allowed_ms = 2 * (uint64_t)plan->election_ms;

	return needed_ms > allowed_ms ? needed_ms : allowed_ms;
}

void sim_put_timing(struct blx__rng *rng, const struct sim_plan *plan, struct blx__txn *txn)
{
	uint64_t least_ms = least_lease_ms(plan);
	uint64_t lease_ms = sim_spread(rng, 200, 1200);
	char value[16];

	(void)snprintf(
		value, sizeof value, "%llums", (ull)(lease_ms > least_ms ? lease_ms : least_ms));
	put_setting(txn, "host.lease", value);
	put_setting(txn, "fence.margin", "50ms");
	put_setting(txn, "health.degraded_after", "300ms");
	put_setting(txn, "health.failed_after", "900ms");
}

/* ---- what is asked -------------------------------------------------------------- */

/* A host that nobody lets in any more runs a shared one for ever. */
static bool has_shared(const struct sim_operator *op)
{
	return (op->guest.cluster->plan->faults & (SIM_FAULT_WIPE | SIM_FAULT_GHOST)) == 0;
}

void sim_service_set_unit(struct blx__service *service, const char *name)
{
	(void)snprintf(service->unit, sizeof service->unit, "%s.service", name);
	if (sim_unit_is_transient((unsigned)sim_unit_number(name))) {
		(void)snprintf(service->command, sizeof service->command, "/bin/%s", name);
		service->command_count = 1;
	}
}

/* An address needs a long one. */
static int64_t draw_stop_ms(struct blx__rng *rng, const struct blx__service *service)
{
	return (int64_t)sim_spread(rng, 10, 200) +
	       (service->address[0] != '\0' ? BLX__ADDRESS_STOP_MIN_MS - 10 : 0);
}

static void define(struct sim_operator *op, struct blx__txn *txn)
{
	struct blx__rng *rng = &op->guest.rng;
	struct blx__service *service = calloc(1, sizeof *service);
	bool is_apart = op->guest.cluster->plan->has_sharded_services;
	char name[8];

	(void)snprintf(name, sizeof name, "u%u", op->guest.number * 2 + op->defined % 2);
	sim_service_set_unit(service, name);
	service->state = BLX_SERVICE_STOPPED;
	service->wanted = BLX_SERVICE_RUNNING;
	if (op->guest.cluster->plan->site && sim_chance(rng, 500)) { /* it may be taken */
		(void)snprintf(service->address, sizeof service->address, "10.0.0.%u/24",
			50 + (unsigned)blx__rng_below(rng, 2));
	}
	service->stop_timeout = draw_stop_ms(rng, service);
	service->failures_max = (int64_t)blx__rng_below(rng, 4);
	service->shared =
		has_shared(op) && service->address[0] == '\0' && blx__rng_below(rng, 3) == 0;
	if (op->guest.cluster->plan->checks) {
		sim_readiness_define(rng, service, (unsigned)sim_unit_number(name));
	}
	if (op->guest.cluster->plan->site) {
		sim_readiness_define_port(rng, service, (unsigned)sim_unit_number(name));
	}
	sim_colocator_define(&op->operators->colocator, (unsigned)sim_unit_number(name), service);
	/* Without a session, a transaction must stay in one group. */
	if (!is_apart || op->defined % 3 != 1) {
		sim_record_put(txn, BLX_RECORD_SERVICE, name, service, 0);
	}
	if (!is_apart || op->defined % 3 == 1) {
		sim_put_timing(rng, op->guest.cluster->plan, txn);
	}
	free(service);
}

/* False: there is nothing to be changed. */
static bool change_service(struct sim_operator *op, const struct sim_member *member,
	const char *name, struct blx__txn *txn)
{
	struct blx__rng *rng = &op->guest.rng;
	struct blx__service *service = calloc(1, sizeof *service);
	uint64_t revision = sim_record_read(member, BLX_RECORD_SERVICE, name, service);

	if (revision != 0) {
		switch (blx__rng_below(rng, 5)) {
		case 4:
			service->shared = has_shared(op) && !service->shared;
			break;
		case 0:
			service->wanted = BLX_SERVICE_STOPPED;
			break;
		case 1:
			service->restart++;
			break;
		case 2:
			service->stop_timeout = draw_stop_ms(rng, service);
			break;
		default:
			service->wanted = BLX_SERVICE_RUNNING;
			break;
		}
		sim_record_put(txn, BLX_RECORD_SERVICE, name, service, revision);
	}
	free(service);
	return revision != 0;
}

/* Tries to make a shared service exclusive while a copy is left on another host: first a stop, then
 * the change and a start. False: there is no such copy. */
static bool make_exclusive(const struct sim_member *member, const char *name, struct blx__txn *txn)
{
	struct blx__service *service = calloc(1, sizeof *service);
	uint64_t revision = sim_record_read(member, BLX_RECORD_SERVICE, name, service);
	unsigned copies =
		sim_copies_owned(&member->cluster->copies, (unsigned)sim_unit_number(name));
	bool is_stopped = service->wanted == BLX_SERVICE_STOPPED;
	bool is_due = revision != 0 && service->shared && copies > (is_stopped ? 0 : 1);

	if (is_due) {
		service->shared = !is_stopped;
		service->wanted = is_stopped ? BLX_SERVICE_RUNNING : BLX_SERVICE_STOPPED;
		sim_record_put(txn, BLX_RECORD_SERVICE, name, service, revision);
	}
	free(service);
	return is_due;
}

static void id_of(const struct sim_operator *op, const char *service, char ret_id[32])
{
	bool is_marked = op->guest.cluster->plan->has_sharded_services;

	(void)snprintf(ret_id, 32, "m%u-%llu%s", op->guest.number, (ull)op->operators->migrations,
		is_marked ? "-00000000" : "");
	if (is_marked) {
		blx__migration_id_mark(ret_id, service);
	}
}

/* to NULL: to any node, and with a timeout that may be too short. */
static bool migrate(struct sim_operator *op, const struct sim_member *member, const char *name,
	const char *to, struct blx__txn *txn)
{
	struct blx__rng *rng = &op->guest.rng;
	struct blx__service *service = calloc(1, sizeof *service);
	uint64_t revision = sim_record_read(member, BLX_RECORD_SERVICE, name, service);
	struct blx__migration *migration = calloc(1, sizeof *migration);
	char id[32];

	if (revision != 0 && service->owner[0] != '\0') {
		(void)snprintf(migration->service, BLX_NAME_SIZE, "%s", name);
		memcpy(migration->from, service->owner, BLX_NAME_SIZE);
		migration->to[0] =
			to != NULL ? to[0]
				   : (char)('A' + blx__rng_below(rng, op->guest.cluster->count));
		migration->timeout = to != NULL ? 0 : (int64_t)sim_spread(rng, 300, 6000);
		migration->started_at = migration->state_at =
			sim_member_time_ms((struct sim_member *)(uintptr_t)member) * 1000000;
		(void)snprintf(migration->reason, BLX_NAME_SIZE, "operator");
		op->operators->migrations++;
		id_of(op, name, id);
		sim_record_put(txn, BLX_RECORD_MIGRATION, id, migration, 0);
	} else {
		revision = 0;
	}
	free(service);
	free(migration);
	return revision != 0;
}

bool sim_abort_migration(const struct sim_member *member, const char *id, struct blx__txn *txn)
{
	struct blx__migration *migration = calloc(1, sizeof *migration);
	uint64_t revision = sim_record_read(member, BLX_RECORD_MIGRATION, id, migration);

	if (revision != 0) {
		migration->abort = 1;
		sim_record_put(txn, BLX_RECORD_MIGRATION, id, migration, revision);
	}
	free(migration);
	return revision != 0;
}

bool sim_change_node(struct blx__rng *rng, const struct sim_member *member, const char *name,
	struct blx__txn *txn)
{
	bool undo = rng == NULL;
	struct blx__host *info = calloc(1, sizeof *info);
	uint64_t revision = sim_record_read(member, BLX_RECORD_HOST, name, info);
	bool bad = !undo && blx__rng_below(rng, 2) == 0;

	if (revision == 0 || (undo && !info->draining && !info->evicted)) {
		free(info);
		return false;
	}
	info->evicted = bad && blx__rng_below(rng, 3) == 0;
	info->draining = bad && !info->evicted;
	info->drain_deadline =
		info->draining && blx__rng_below(rng, 2) == 0
			? sim_member_time_ms((struct sim_member *)(uintptr_t)member) * 1000000
			: 0;
	sim_record_put(txn, BLX_RECORD_HOST, name, info, revision);
	free(info);
	return true;
}

static bool meddle(struct sim_operator *op, const struct sim_member *member, const char *service,
	const char *node, struct blx__txn *txn)
{
	char id[32];
	struct sim_meddling what = {.member = member, .service = service, .node = node, .id = id};

	id_of(op, service, id);
	return sim_meddle(&op->guest.rng, &what, txn);
}

static bool choose_for_services(
	struct sim_operator *op, const struct sim_member *member, struct blx__txn *txn)
{
	struct blx__rng *rng = &op->guest.rng;
	char service[8];
	char node[8];
	char id[32];

	(void)snprintf(service, sizeof service, "u%u", (unsigned)blx__rng_below(rng, SIM_SERVICES));
	(void)snprintf(node, sizeof node, "%c",
		(char)('A' + blx__rng_below(rng, op->guest.cluster->count)));
	if (make_exclusive(member, service, txn)) {
		return true;
	}
	if (blx__rng_below(rng, 3) == 0) {
		return meddle(op, member, service, node, txn);
	}
	switch (blx__rng_below(rng, 8)) {
	case 0:
	case 1:
		op->defined++;
		define(op, txn);
		return true;
	case 2:
		return change_service(op, member, service, txn);
	case 3:
		return sim_change_node(rng, member, node, txn);
	case 4:
		id_of(op, service, id);
		return sim_abort_migration(member, id, txn);
	default:
		return migrate(op, member, service, NULL, txn);
	}
}

static bool bring_back(
	struct sim_operator *op, const struct sim_member *member, struct blx__txn *txn)
{
	struct blx__rng *rng = &op->guest.rng;
	char node[2] = {(char)('A' + blx__rng_below(rng, op->guest.cluster->count)), '\0'};
	char service[BLX_NAME_SIZE];

	return sim_comeback_choose(member, node, sim_chance(rng, 300), service) &&
	       migrate(op, member, service, node, txn);
}

static bool choose(struct sim_operator *op, const struct sim_member *member, struct blx__txn *txn)
{
	const struct sim_plan *plan = op->guest.cluster->plan;
	struct blx__rng *rng = &op->guest.rng;

	if (plan->site && sim_chance(rng, 100) && bring_back(op, member, txn)) {
		return true;
	}
	if (plan->site && sim_chance(rng, 20)) {
		sim_secrets_put(rng, txn);
		return true;
	}
	if (plan->calendar && (!plan->site || sim_chance(rng, 300))) {
		return sim_timetable_choose(&op->operators->timetable, rng, member, txn);
	}
	if (plan->copies && (!plan->site || sim_chance(rng, 600))) {
		return sim_deployer_choose(&op->operators->deployer, rng, member, txn);
	}
	return choose_for_services(op, member, txn);
}

bool sim_restore_nodes(const struct sim_member *member, struct blx__txn *txn)
{
	unsigned i;
	char node[8];

	for (i = 0; i < member->cluster->count; i++) {
		(void)snprintf(node, sizeof node, "%c", (char)('A' + i));
		if (sim_change_node(NULL, member, node, txn)) {
			return true;
		}
	}
	return false;
}

/* Forces a first start that waits for a node whose host may never return. */
static bool force_start(struct sim_operators *operators, const struct sim_member *member,
	unsigned unit, struct blx__txn *txn)
{
	struct blx__service *service = calloc(1, sizeof *service);
	char name[8];
	uint64_t revision;
	bool is_due;

	(void)snprintf(name, sizeof name, "u%u", unit);
	revision = sim_record_read(member, BLX_RECORD_SERVICE, name, service);
	is_due = revision != 0 && service->reason == BLX_REASON_GATE_PENDING &&
		 service->owner[0] == '\0' &&
		 service->gate_digest != blx__gate_digest(name, service);
	if (is_due) {
		sim_packages_disable(&operators->packages, unit);
		service->gate_digest = blx__gate_digest(name, service);
		sim_record_put(txn, BLX_RECORD_SERVICE, name, service, revision);
	}
	free(service);
	return is_due;
}

/* The commands wait for the end of a migration. A request at each turn would be a load, under which
 * a target that lags cannot catch up, and would queue more migrations than a run has time for. */
static bool awaits_migration(const struct sim_member *member)
{
	static const char *const dirs[] = {":migrations", NULL};
	const struct sim_member *leader = sim_cluster_leader(member->cluster);
	char why[64];

	return leader == NULL || !sim_dirs_are_empty(leader, dirs, why, sizeof why) ||
	       !sim_dirs_are_empty(member, dirs, why, sizeof why);
}

static bool repair(struct sim_operator *op, const struct sim_member *member, struct blx__txn *txn)
{
	struct sim_operators *operators = op->operators;
	const struct sim_plan *plan = operators->cluster->plan;
	char service[BLX_NAME_SIZE];
	unsigned i;

	for (i = 0; i < SIM_SERVICES && sim_cluster_has_lost_host(operators->cluster); i++) {
		if (force_start(operators, member, i, txn)) {
			return true;
		}
	}
	if (operators->finale.stage == SIM_FINALE_DRAIN
			? sim_finale_drain(&operators->finale, member, txn)
			: sim_restore_nodes(member, txn)) {
		return true;
	}
	if (sim_colocator_conclude(&operators->colocator, member, txn)) {
		return true;
	}
	if (sim_finale_choose_move(&operators->finale, member, service) &&
		!awaits_migration(member)) {
		return migrate(op, member, service, operators->finale.target->name, txn);
	}
	return (plan->copies && sim_deployer_conclude(&operators->deployer, member, txn)) ||
	       (plan->calendar && sim_timetable_conclude(member, txn));
}

static void turn(struct sim_guest *guest, struct sim_member *member)
{
	struct sim_operator *op = operator_of(guest);
	struct blx__buf body;
	struct blx__txn txn;
	bool asks;

	blx__txn_init(&txn);
	asks = op->operators->stopping ? repair(op, member, &txn)
				       : sim_packages_install(&op->operators->packages, member) &&
						 choose(op, member, &txn);
	if (!asks) {
		blx__txn_finish(&txn);
		sim_guest_turn_after(guest, 100 * SIM_MS);
		return;
	}
	blx__buf_init(&body);
	blx__command_of_txn(&txn, &body);
	blx__txn_finish(&txn);
	op->operators->asked++;
	sim_guest_ask(guest, member, BLX__OP_WRITE, &body, 1000);
}

static void answer(struct sim_guest *guest, const struct blx__response *response)
{
	(void)response;
	sim_guest_turn_after(guest, sim_spread(&guest->rng, 1, 400) * SIM_MS);
}

/* ---- the whole ------------------------------------------------------------------ */

void sim_operators_init(struct sim_operators *operators, struct sim_guests *guests)
{
	unsigned i;

	*operators = (struct sim_operators){
		.cluster = guests->cluster, .count = guests->cluster->plan->operators};
	sim_colocator_init(&operators->colocator, guests->cluster);
	sim_packages_init(&operators->packages, guests->cluster);
	for (i = 0; i < operators->count; i++) {
		struct sim_operator *op = &operators->list[i];

		op->operators = operators;
		op->guest.turn = turn;
		op->guest.answer = answer;
		sim_guest_init(&op->guest, guests, "operator", i);
	}
}

void sim_operators_begin(struct sim_operators *operators)
{
	sim_deployer_begin(&operators->deployer, operators->cluster);
	sim_timetable_begin(&operators->timetable, operators->cluster);
	sim_readiness_begin(&operators->readiness, operators->cluster);
	if (operators->cluster->plan->site) {
		sim_secrets_begin(operators->cluster);
	}
}

void sim_operators_stop(struct sim_operators *operators)
{
	unsigned i;

	if (!operators->stopping) {
		sim_readiness_calm(&operators->readiness);
	}
	operators->stopping = true;
	for (i = 0; i < SIM_HOSTS_MAX; i++) {
		sim_manager_calm(&operators->cluster->members[i].manager);
	}
}

static void see_service(struct sim_operators *operators, int unit, const struct blx__change *change)
{
	const struct blx__item *items[] = {change->old_item, change->new_item};
	struct blx__service *both;

	if (!operators->cluster->plan->checks || unit < 0 || unit >= SIM_SERVICES) {
		return;
	}
	both = calloc(2, sizeof *both);
	for (size_t i = 0; i < 2; i++) {
		if (items[i] != NULL) {
			(void)blx__record_decode(blx__record_of(BLX_RECORD_SERVICE),
				blx__item_value(items[i]), items[i]->value_len, &both[i], NULL);
		}
	}
	sim_readiness_see(&operators->readiness, (unsigned)unit, &both[0], &both[1]);
	sim_finale_see(&operators->finale, (unsigned)unit, &both[0], &both[1]);
	free(both);
}

void sim_operators_see(struct sim_operators *operators, const struct blx__change *change)
{
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	const uint8_t *name;
	size_t len;
	int kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len);

	sim_deployer_see(&operators->deployer, change);
	sim_colocator_see(&operators->colocator, change);
	sim_packages_see(&operators->packages, change);
	sim_timetable_see(&operators->timetable, change);
	if (kind == BLX_RECORD_SERVICE || kind == BLX_RECORD_MIGRATION ||
		kind == BLX_RECORD_MIGRATED || kind == BLX_RECORD_VM || kind == BLX_RECORD_HOST) {
		sim_tell(operators->cluster->world, NULL, "  %.*s: %.*s", (int)len, name,
			change->new_item != NULL ? (int)blx__item_value_len(item) : 4,
			change->new_item != NULL ? (const char *)blx__item_value(item) : "gone");
	}
	if (blx__item_begins(item, BLX__UNITS_DIR, sizeof BLX__UNITS_DIR)) {
		sim_tell(operators->cluster->world, NULL, "  the units of %c: %.*s",
			blx__item_key(item)[item->key_len - 1], (int)blx__item_value_len(item),
			(const char *)blx__item_value(item));
	}
	if (kind == BLX_RECORD_SERVICE && len == 2) {
		see_service(operators,
			sim_unit_number((const char[]){(char)name[0], (char)name[1], '\0'}),
			change);
	}
}
