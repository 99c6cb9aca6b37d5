/* SPDX-License-Identifier: Apache-2.0 */
#include "operators.h"

#include "availability.h"
#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "meddler.h"
#include "scenarios.h"
#include "secrets.h"
#include "store/kv/path.h"
#include "store/machine/shard/catalog.h"
#include "store/record/cluster/failover_times.h"
#include "store/record/service/address.h"
#include "store/record/table/fields.h"
#include "store/record/table/replace.h"
#include "store/record/service/unit_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef unsigned long long ull;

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

void sim_txn_set(struct blx__txn *txn, const char *path, const char *value)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__txn_line line = {.kind = value != NULL ? BLX__TXN_PUT : BLX__TXN_DELETE,
		.key = key,
		.value = (const uint8_t *)value,
		.value_len = value != NULL ? strlen(value) : 0};

	INVARIANT(blx__path_parse(path, strlen(path), key, &line.key_len, NULL, NULL) == 0);
	INVARIANT(blx__txn_add(txn, &line) == 0);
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

/* Half of the time is the lease. The election timeout may be too short for the disks. */
static void put_failover_time(
	struct blx__rng *rng, const struct sim_plan *plan, struct blx__txn *txn)
{
	uint64_t trip_ms = 2 * (plan->latency_ns + plan->apart_ns + plan->jitter_ns) / SIM_MS;
	uint64_t least_ms = sim_later_ns(1000, 48 * trip_ms);
	uint64_t most_ms =
		sim_later_ns(least_ms, BLX__FAILOVER_ELECTIONS * (uint64_t)plan->election_ms);
	char value[16];

	(void)snprintf(value, sizeof value, "%llums", (ull)sim_spread(rng, least_ms, most_ms));
	put_setting(txn, "failover.time", value);
}

void sim_put_timing(struct blx__rng *rng, const struct sim_plan *plan, struct blx__txn *txn)
{
	uint64_t least_ms = least_lease_ms(plan);
	uint64_t lease_ms = sim_spread(rng, 200, 1200);
	char value[16];

	if (plan->has_failover_time) {
		put_failover_time(rng, plan, txn);
		return;
	}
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
	return (op->operators->cluster->plan->faults & (SIM_FAULT_WIPE | SIM_FAULT_GHOST)) == 0;
}

void sim_service_set_unit(struct blx__service *service, const char *name)
{
	(void)snprintf(service->unit, sizeof service->unit, "%s.service", name);
	if (sim_unit_is_transient((unsigned)sim_unit_number(name))) {
		(void)snprintf(service->command, sizeof service->command, "/bin/%s", name);
		service->command_count = 1;
	}
}

int64_t sim_draw_stop_ms(struct blx__rng *rng, bool has_address)
{
	return (int64_t)sim_spread(rng, 10, 200) +
	       (has_address ? BLX__ADDRESS_STOP_MIN_MS - 10 : 0);
}

/* Follows from the stop timeout, so that it takes no random number. Every third is none. */
static int64_t fence_ms_of(const struct sim_plan *plan, int64_t stop_ms)
{
	return plan->upgrade || stop_ms % 3 == 0 ? 0 : 1 + stop_ms * 7 % 100;
}

/* Mostly of a new service. Another definition would start again what an operator has stopped. */
static bool define(struct sim_operator *op, const struct sim_member *member, struct sim_call *call)
{
	const struct sim_plan *plan = member->cluster->plan;
	struct blx__rng *rng = &op->user.guest.rng;
	struct blx__service *service = calloc(1, sizeof *service);
	unsigned unit = op->user.guest.number * 2 + (unsigned)blx__rng_below(rng, 2);
	char name[16];
	bool is_new;

	(void)snprintf(name, sizeof name, "u%u", unit);
	is_new = sim_record_read(member, BLX_RECORD_SERVICE, name, service) == 0;
	if (!is_new && sim_chance(rng, 750)) {
		free(service);
		sim_put_timing(rng, plan, &call->txn);
		return sim_chance(rng, 200);
	}
	memset(service, 0, sizeof *service);
	sim_service_set_unit(service, name);
	if (plan->has_programs && service->command_count > 0) {
		service->program =
			sim_program_of(unit, (unsigned)blx__rng_below(rng, SIM_PROGRAMS_OF_UNIT));
	}
	if (plan->site && sim_chance(rng, 500)) { /* it may be taken */
		(void)snprintf(service->address, sizeof service->address, "10.0.0.%u/24",
			50 + (unsigned)blx__rng_below(rng, 2));
	}
	service->stop_timeout = sim_draw_stop_ms(rng, service->address[0] != '\0');
	service->fence_timeout = fence_ms_of(plan, service->stop_timeout);
	service->failures_max = (int64_t)blx__rng_below(rng, 4);
	service->shared =
		has_shared(op) && service->address[0] == '\0' && blx__rng_below(rng, 3) == 0;
	if (plan->checks) {
		sim_readiness_define(rng, service, unit);
	}
	if (plan->site) {
		sim_readiness_define_port(rng, service, unit);
		sim_readiness_assign_port(plan, service);
	}
	sim_colocator_define(&op->operators->colocator, unit, service);
	(void)sim_call_with_record(call, SIM_SERVICE_DEFINE, name, BLX_RECORD_SERVICE, service);
	call->then = SIM_SERVICE_START;
	free(service);
	return true;
}

static bool change_service(struct sim_operator *op, const char *name,
	const struct blx__service *service, struct sim_call *call)
{
	struct blx__rng *rng = &op->user.guest.rng;
	int64_t stop_ms;

	if (service->program.sha256[0] != '\0' && sim_chance(rng, 500)) {
		struct blx__program program = sim_program_of((unsigned)sim_unit_number(name),
			(unsigned)blx__rng_below(rng, SIM_PROGRAMS_OF_UNIT));

		call->then = SIM_SERVICE_RESTART;
		return sim_call_with_json(call, SIM_SERVICE_SET, name,
			"{\"program\": {\"sha256\": \"%s\"}}", program.sha256);
	}
	switch (blx__rng_below(rng, 5)) {
	case 0:
		return sim_call_on(call, SIM_SERVICE_STOP, name);
	case 1:
		return sim_call_on(call, SIM_SERVICE_RESTART, name);
	case 2:
		stop_ms = sim_draw_stop_ms(rng, service->address[0] != '\0');
		return sim_call_with_json(call, SIM_SERVICE_SET, name,
			"{\"stop_timeout\": %d, \"fence_timeout\": %d}", (int)stop_ms,
			(int)fence_ms_of(op->operators->cluster->plan, stop_ms));
	case 3:
		return sim_call_with_json(call, SIM_SERVICE_SET, name, "{\"shared\": %s}",
			has_shared(op) && !service->shared ? "true" : "false");
	default:
		return sim_call_on(call, SIM_SERVICE_START, name);
	}
}

/* Tries to make a shared service exclusive while a copy is left on another host: first a stop, then
 * the change and a start. False: there is no such copy. */
static bool make_exclusive(const struct sim_member *member, const char *name,
	const struct blx__service *service, struct sim_call *call)
{
	unsigned copies =
		sim_copies_owned(&member->cluster->copies, (unsigned)sim_unit_number(name));
	bool is_stopped = service->wanted == BLX_SERVICE_STOPPED;

	if (!service->shared || copies <= (is_stopped ? 0 : 1)) {
		return false;
	}
	if (!is_stopped) {
		return sim_call_on(call, SIM_SERVICE_STOP, name);
	}
	call->then = SIM_SERVICE_START;
	return sim_call_with_json(call, SIM_SERVICE_SET, name, "{\"shared\": false}");
}

bool sim_abort_migration(const struct sim_member *member, struct sim_call *call)
{
	char id[BLX_NAME_SIZE];

	return sim_latest_migration(member, id) && sim_call_on(call, SIM_MIGRATION_ABORT, id);
}

bool sim_change_node(struct blx__rng *rng, const struct sim_member *member, const char *name,
	struct sim_call *call)
{
	struct blx__host *info = calloc(1, sizeof *info);
	bool exists = sim_record_read(member, BLX_RECORD_HOST, name, info) != 0;
	bool is_out = info->draining || info->evicted;

	free(info);
	if (rng == NULL || blx__rng_below(rng, 2) == 0) {
		return is_out && sim_call_on(call, SIM_HOST_UNDRAIN, name);
	}
	call->deadline_ms = (uint32_t)blx__rng_below(rng, 2);
	return exists &&
	       sim_call_on(call, blx__rng_below(rng, 3) == 0 ? SIM_HOST_FAILOVER : SIM_HOST_DRAIN,
		       name);
}

static bool choose_for_service(struct sim_operator *op, const struct sim_meddling *what,
	const struct blx__service *service, struct sim_call *call)
{
	struct blx__rng *rng = &op->user.guest.rng;
	const struct sim_member *member = what->member;

	if (make_exclusive(member, what->service, service, call)) {
		return true;
	}
	if (blx__rng_below(rng, 3) == 0) {
		return sim_meddle(rng, what, call);
	}
	switch (blx__rng_below(rng, 8)) {
	case 0:
	case 1:
		return define(op, member, call);
	case 2:
		return service->unit[0] != '\0' && change_service(op, what->service, service, call);
	case 3:
		return sim_change_node(rng, member, what->node, call);
	case 4:
		return sim_abort_migration(member, call);
	case 5:
		return service->owner[0] != '\0' &&
		       sim_put_migration(rng, what, service->owner, call);
	default:
		return service->owner[0] != '\0' && service->owner[0] != what->node[0] &&
		       sim_call_at(call, SIM_SERVICE_MIGRATE, what->service, what->node);
	}
}

static bool choose_for_services(
	struct sim_operator *op, const struct sim_member *member, struct sim_call *call)
{
	struct blx__rng *rng = &op->user.guest.rng;
	struct blx__service *service = calloc(1, sizeof *service);
	char node[2] = {(char)('A' + blx__rng_below(rng, member->cluster->count)), '\0'};
	char name[16];
	struct sim_meddling what = {
		.member = member, .service = name, .node = node, .may_share = has_shared(op)};
	bool is_due;

	(void)snprintf(name, sizeof name, "u%u", (unsigned)blx__rng_below(rng, SIM_SERVICES));
	(void)sim_record_read(member, BLX_RECORD_SERVICE, name, service);
	is_due = choose_for_service(op, &what, service, call);
	free(service);
	return is_due;
}

static bool choose(struct sim_operator *op, const struct sim_member *member, struct sim_call *call)
{
	const struct sim_plan *plan = member->cluster->plan;
	struct blx__rng *rng = &op->user.guest.rng;

	if (!op->operators->has_timing || (plan->has_failover_time && sim_chance(rng, 50))) {
		sim_put_timing(rng, plan, &call->txn);
		return true;
	}
	if (plan->site && sim_chance(rng, 30)) {
		char node[2] = {(char)('A' + blx__rng_below(rng, member->cluster->count)), '\0'};

		return sim_call_on(
			call, sim_chance(rng, 300) ? SIM_HOST_FILL : SIM_HOST_RESTORE, node);
	}
	if (plan->site && sim_chance(rng, 20)) {
		sim_secrets_put(rng, &call->txn);
		return true;
	}
	if (plan->calendar && (!plan->site || sim_chance(rng, 300))) {
		return sim_timetable_choose(rng, member, call);
	}
	if (plan->copies && (!plan->site || sim_chance(rng, 600))) {
		return sim_deployer_choose(&op->operators->deployer, rng, member, call);
	}
	return choose_for_services(op, member, call);
}

bool sim_restore_nodes(const struct sim_member *member, struct sim_call *call)
{
	unsigned i;
	char node[8];

	for (i = 0; i < member->cluster->count; i++) {
		(void)snprintf(node, sizeof node, "%c", (char)('A' + i));
		if (sim_change_node(NULL, member, node, call)) {
			return true;
		}
	}
	return false;
}

/* A client that overwrites the record of a node also takes back the confirmation that it is off. */
static bool confirm_absent_host(const struct sim_member *leader, struct sim_call *call)
{
	static struct blx__host node;

	for (char name[] = "A"; sim_awaits_old_cluster(leader, true) && name[0] <= 'Z'; name[0]++) {
		if (sim_record_read(leader, BLX_RECORD_HOST, name, &node) != 0 &&
			!node.former_units_off &&
			blx__group_member_id(leader->node->group, name) == 0) {
			return sim_call_on(call, SIM_HOST_CONFIRM_OFF, name);
		}
	}
	return false;
}

/* Forces a first start that waits for a node whose host may never return. */
static bool force_start(struct sim_operators *operators, const struct sim_member *member,
	unsigned unit, struct sim_call *call)
{
	struct blx__service *service = calloc(1, sizeof *service);
	char name[8];
	bool is_due;

	(void)snprintf(name, sizeof name, "u%u", unit);
	(void)sim_record_read(member, BLX_RECORD_SERVICE, name, service);
	is_due = service->wanted == BLX_SERVICE_RUNNING &&
		 service->reason == BLX_REASON_GATE_PENDING && service->owner[0] == '\0' &&
		 service->gate_digest != blx__gate_digest(name, service);
	free(service);
	if (is_due) {
		sim_packages_disable(&operators->packages, unit);
		call->is_forced = true;
	}
	return is_due && sim_call_on(call, SIM_SERVICE_START, name);
}

/* One operator does this, by the leader's replica, and only after the other's last call. So no call
 * undoes a later one. */
static bool repair(struct sim_operator *op, struct sim_call *call)
{
	struct sim_operators *operators = op->operators;
	const struct sim_plan *plan = operators->cluster->plan;
	const struct sim_member *leader = sim_cluster_leader(operators->cluster);
	unsigned i;

	if (op != &operators->list[0] || leader == NULL || sim_operators_are_busy(operators)) {
		return false;
	}
	if (confirm_absent_host(leader, call)) {
		return true;
	}
	for (i = 0; i < SIM_SERVICES && sim_cluster_has_lost_host(operators->cluster); i++) {
		if (force_start(operators, leader, i, call)) {
			return true;
		}
	}
	if (operators->finale.stage == SIM_FINALE_DRAIN
			? sim_finale_drain(&operators->finale, leader, call)
			: sim_restore_nodes(leader, call)) {
		return true;
	}
	return sim_colocator_conclude(&operators->colocator, leader, call) ||
	       sim_finale_move(&operators->finale, leader, call) ||
	       (plan->copies && sim_deployer_conclude(&operators->deployer, leader, call)) ||
	       (plan->calendar && sim_timetable_conclude(&operators->timetable, leader, call));
}

static bool on_choose(struct sim_user *user, struct sim_member *member, struct sim_call *call)
{
	struct sim_operator *op = (struct sim_operator *)user;

	if (op->operators->stopping) {
		return repair(op, call);
	}
	return sim_packages_install(&op->operators->packages, member) && choose(op, member, call);
}

static uint64_t on_result(struct sim_user *user, const struct sim_call *call, int code)
{
	return sim_spread(&user->guest.rng, 1, 250) * SIM_MS;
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
		op->user = (struct sim_user){
			.choose = on_choose, .take = on_result, .idle_ns = 100 * SIM_MS};
		sim_user_init(&op->user, guests, "operator", i);
	}
}

bool sim_operators_are_busy(const struct sim_operators *operators)
{
	for (unsigned i = 0; i < operators->count; i++) {
		if (sim_user_is_busy(&operators->list[i].user)) {
			return true;
		}
	}
	return false;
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
	static const char lease[] = ":config\0host.lease";
	static const char failover[] = ":config\0failover.time";
	const struct blx__item *item =
		change->new_item != NULL ? change->new_item : change->old_item;
	const uint8_t *name;
	size_t len;
	int kind = blx__record_kind_of_key(blx__item_key(item), item->key_len, &name, &len);

	operators->has_timing |= blx__item_begins(item, lease, sizeof lease - 1) ||
				 blx__item_begins(item, failover, sizeof failover - 1);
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
