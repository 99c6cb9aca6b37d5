/* SPDX-License-Identifier: Apache-2.0 */
#include "vm_operators.h"

#include "workload/define/vm.h"
#include "store/machine/command.h"
#include "store/kv/slots.h"
#include "meddler.h"
#include "sim/world/memory.h"
#include "operators.h"
#include "store/record/vm/vm.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OPERATORS 3

typedef unsigned long long ull;

/* What an operator has read of a VM, and the write that it makes of that. */
struct turn {
	struct sim_vm_operator *op;
	struct blx__rng *rng;
	struct sim_member *member;
	struct sim_vm *vm;
	struct blx__vm record;
	uint64_t revision;
	struct blx__txn txn;
};

static unsigned below(const struct turn *turn, unsigned bound)
{
	return (unsigned)blx__rng_below(turn->rng, bound);
}

static const struct sim_plan *plan_of(const struct turn *turn)
{
	return turn->member->cluster->plan;
}

static void any_node(const struct turn *turn, char ret_node[BLX_NAME_SIZE])
{
	memset(ret_node, 0, BLX_NAME_SIZE);
	ret_node[0] = (char)('A' + below(turn, turn->member->cluster->count));
}

static void load(struct turn *turn, struct sim_vm *vm)
{
	turn->vm = vm;
	turn->revision = sim_record_read(turn->member, BLX_RECORD_VM, vm->name, &turn->record);
}

static bool store(struct turn *turn)
{
	sim_record_put(&turn->txn, BLX_RECORD_VM, turn->vm->name, &turn->record, turn->revision);
	return true;
}

/* ---- pools and definitions ------------------------------------------------------ */

static const char *const pools[SIM_KINDS] = {"ip", "mac", "vlan", "cid"};

/* Values begin at 3, as CIDs must. */
static void format_value(int kind, unsigned index, char ret_text[BLX_NAME_SIZE])
{
	unsigned value = 3 + index;

	if (kind == BLX_POOL_IP) {
		(void)snprintf(ret_text, BLX_NAME_SIZE, "fd00::%x/64", value);
	} else if (kind == BLX_POOL_MAC) {
		(void)snprintf(ret_text, BLX_NAME_SIZE, "02:00:00:00:%02x:%02x", value >> 8 & 255,
			value & 255);
	} else {
		(void)snprintf(ret_text, BLX_NAME_SIZE, "%u", value);
	}
}

/* False: the pools exist. A crowd has addresses for 19 of 20. */
static bool set_up(struct turn *turn)
{
	const struct sim_plan *plan = plan_of(turn);
	struct blx__pool pool;
	int kind;

	if (sim_record_read(turn->member, BLX_RECORD_POOL, pools[0], &pool) != 0) {
		return false;
	}
	for (kind = 0; kind < SIM_KINDS; kind++) {
		unsigned size = plan->crowd ? plan->vms - plan->vms / 20 : 2 + below(turn, 5);

		pool = (struct blx__pool){.kind = kind};
		format_value(kind, 0, pool.first);
		format_value(kind, size - 1, pool.last);
		pool.last[strcspn(pool.last, "/")] = '\0';
		sim_record_put(&turn->txn, BLX_RECORD_POOL, pools[kind], &pool, 0);
	}
	if (!plan->crowd) {
		sim_put_timing(turn->rng, plan, &turn->txn);
	}
	return true;
}

static void vary(const struct turn *turn, struct blx__vm *definition)
{
	struct blx__network *network = &definition->networks[0];

	definition->cpu = 1000 * (1 + (int64_t)below(turn, 2));
	definition->failures_max = below(turn, 4);
	if (below(turn, 4) == 0) {
		network->address_pool[0] = '\0';
		format_value(BLX_POOL_IP, below(turn, 6), network->address);
	}
	if (below(turn, 4) == 0) {
		(void)strcpy(network->vlan_pool, pools[BLX_POOL_VLAN]);
	}
	if (below(turn, 4) == 0) {
		definition->cid_pool[0] = '\0';
		definition->vsock_cid = 3 + below(turn, 6);
	}
	if (below(turn, 3) == 0) {
		definition->disks[0].shared = 0;
		any_node(turn, definition->home);
	}
	if (below(turn, 8) == 0) {
		definition->config_hash[0] = '\0';
	}
}

static bool define(struct turn *turn)
{
	struct blx__vm *definition = sim_alloc(sizeof *definition);
	int rv;

	*definition = (struct blx__vm){.cpu = 1000,
		.memory = 128,
		.stop_timeout = (int64_t)sim_spread(turn->rng, 10, 200),
		.networks_count = 1,
		.networks = {{.address_pool = "ip", .mac_pool = "mac"}},
		.cid_pool = "cid",
		.disks_count = 1,
		.disks = {{.path = "disk.img", .shared = 1}}};
	(void)strcpy(definition->config_hash, sim_hash_text(turn->vm->sites[0].hash));
	if (!plan_of(turn)->crowd) {
		vary(turn, definition);
	}
	rv = blx__vm_definition_take(turn->vm->name, definition, &turn->record, NULL);
	turn->record.timestamp = 0; /* that was the real clock */
	free(definition);
	return rv == 0;
}

/* ---- the verbs ------------------------------------------------------------------ */

static bool start(struct turn *turn)
{
	struct blx__vm *record = &turn->record;
	bool exists = turn->revision != 0;

	if ((exists && !blx__vm_is_at_rest(record)) ||
		((!exists || below(turn, 4) == 0) && !define(turn))) {
		return false;
	}
	record->wanted = BLX_SERVICE_RUNNING;
	memset(record->prefer, 0, sizeof record->prefer);
	if (!plan_of(turn)->crowd && below(turn, 6) == 0) {
		any_node(turn, record->prefer);
	}
	(void)snprintf(record->started_by, sizeof record->started_by, "%u", turn->op->number);
	turn->op->started = turn->vm;
	turn->op->replaced = turn->revision;
	return store(turn);
}

/* All operators that are not waiting for an answer start at once: this VM, or one each. */
static void call_rush(const struct turn *turn, bool is_same)
{
	struct sim_vm_operators *operators = turn->op->operators;
	unsigned i;

	for (i = 0; i < operators->count; i++) {
		struct sim_vm_operator *op = &operators->list[i];
		unsigned number = turn->vm->number + (is_same ? 0 : i + 1);

		if (op != turn->op && op->guest.call == NULL) {
			op->rush = &operators->vms->list[number % operators->vms->count];
			sim_guest_turn_after(&op->guest, 0);
		}
	}
}

static bool stop(struct turn *turn)
{
	turn->record.wanted = BLX_SERVICE_STOPPED;
	return store(turn);
}

static bool remove_vm(struct turn *turn)
{
	char key[32];
	int len = snprintf(key, sizeof key, ":vms%c%s", '\0', turn->vm->name);
	struct blx__txn_line line = {
		.kind = BLX__TXN_DELETE, .key = (const uint8_t *)key, .key_len = (size_t)len};

	return blx__txn_add(&turn->txn, &line) == 0;
}

/* Most hosts get the new runner. */
static bool change_hash(struct turn *turn)
{
	unsigned hash = 1 + below(turn, SIM_HASHES - 1);
	unsigned host;

	for (host = 0; host < SIM_HOSTS_MAX; host++) {
		if (below(turn, 8) != 0) {
			turn->vm->sites[host].hash = hash;
		}
	}
	(void)strcpy(turn->record.config_hash, sim_hash_text(hash));
	turn->record.restart += below(turn, 2);
	if (below(turn, 8) == 0) { /* must be refused if it could overbook a node */
		turn->record.cpu = 2000;
	}
	return store(turn);
}

/* Installs a runner on one host, which is mostly the right one. Writes nothing. */
static bool install(const struct turn *turn)
{
	struct sim_site *site = &turn->vm->sites[below(turn, turn->member->cluster->count)];
	unsigned hash = turn->vm->records.hash;

	site->hash = hash != 0 && below(turn, 4) != 0 ? hash : below(turn, SIM_HASHES);
	site->is_cold = below(turn, 8) == 0;
	site->is_broken = below(turn, 4) == 0;
	sim_site_tell(site, site->hash != 0 ? sim_hash_text(site->hash) : "loses its runner");
	return false;
}

static void id_of(const struct turn *turn, uint64_t number, char ret_id[BLX_NAME_SIZE])
{
	bool is_marked = turn->member->cluster->plan->has_sharded_services;

	(void)snprintf(
		ret_id, BLX_NAME_SIZE, "m%06llu%s", (ull)number, is_marked ? "-00000000" : "");
	if (is_marked) {
		blx__migration_id_mark(ret_id, turn->vm->name);
	}
}

/* Most migrations can begin, so that they reach their later states. */
static bool is_promising(const struct turn *turn, char to)
{
	const struct sim_site *target = sim_vm_site(turn->vm, to);

	return turn->vm->records.migrations == 0 && turn->vm->running != NULL && target != NULL &&
	       sim_site_is_served(target, turn->member);
}

static bool migrate(struct turn *turn)
{
	static const int modes[] = {
		BLX_MIGRATION_AUTO, BLX_MIGRATION_AUTO, BLX_MIGRATION_COLD, BLX_MIGRATION_LIVE};
	struct blx__migration migration = {.reason = "operator",
		.mode = modes[below(turn, 4)],
		.copy_disks = below(turn, 8) < (turn->record.home[0] != '\0' ? 7u : 1u),
		.timeout = (int64_t)sim_spread(turn->rng, 500, 16000),
		.copy_timeout = (int64_t)sim_spread(turn->rng, 500, 16000),
		.started_at = sim_member_time_ms(turn->member) * 1000000};
	char id[BLX_NAME_SIZE];

	migration.state_at = migration.started_at;
	migration.mode = migration.copy_disks ? BLX_MIGRATION_LIVE : migration.mode;
	(void)strcpy(migration.service, turn->vm->name);
	memcpy(migration.from, turn->record.host_node, sizeof migration.from);
	any_node(turn, migration.to);
	if (turn->record.state != BLX_VM_RUNNING || migration.to[0] == migration.from[0] ||
		(!is_promising(turn, migration.to[0]) && below(turn, 16) != 0)) {
		return false;
	}
	id_of(turn, ++turn->op->operators->migrations, id);
	sim_record_put(&turn->txn, BLX_RECORD_MIGRATION, id, &migration, 0);
	return true;
}

/* Writes to the VM's service, its migration or a node directly. Most of that must be refused. */
static bool meddle(struct turn *turn)
{
	char node[BLX_NAME_SIZE];
	char id[BLX_NAME_SIZE];
	struct sim_meddling what = {
		.member = turn->member, .service = turn->vm->name, .node = node, .id = id};

	any_node(turn, node);
	id_of(turn, turn->op->operators->migrations, id);
	/* Without a service, it would make a plain one. */
	return turn->record.phase != BLX__VM_IDLE && sim_meddle(turn->rng, &what, &turn->txn);
}

/* ---- a turn --------------------------------------------------------------------- */

static bool choose_at_rest(struct turn *turn)
{
	switch (below(turn, 8)) {
	case 0:
		return turn->revision != 0 && remove_vm(turn);
	case 1:
		return define(turn) && store(turn);
	case 2:
		return install(turn);
	case 3:
	case 4:
		call_rush(turn, below(turn, 2) == 0);
		return start(turn);
	default:
		return start(turn);
	}
}

static bool choose_in_use(struct turn *turn)
{
	char name[BLX_NAME_SIZE];

	if (sim_chance(turn->rng, turn->op->operators->zeal)) {
		return migrate(turn);
	}
	switch (below(turn, 32)) {
	case 0:
		return stop(turn);
	case 1:
		turn->record.restart++;
		turn->record.stop_timeout = (int64_t)sim_spread(turn->rng, 10, 200);
		return turn->record.wanted == BLX_SERVICE_RUNNING && store(turn);
	case 2:
		return below(turn, 2) == 0 ? change_hash(turn) : remove_vm(turn);
	case 3:
		return install(turn);
	case 4:
		any_node(turn, name);
		return sim_change_node(turn->rng, turn->member, name, &turn->txn);
	case 5:
	case 9:
		return sim_restore_nodes(turn->member, &turn->txn);
	case 10:
	case 11:
	case 12:
		return meddle(turn);
	case 6:
	case 7:
	case 8:
		id_of(turn, turn->op->operators->migrations - below(turn, 3), name);
		return sim_abort_migration(turn->member, name, &turn->txn);
	default:
		return migrate(turn);
	}
}

static bool operate(struct turn *turn)
{
	struct sim_vms *vms = turn->op->operators->vms;
	struct sim_vm *rush = turn->op->rush;

	turn->op->rush = NULL;
	if (set_up(turn)) {
		return true;
	}
	load(turn, rush != NULL ? rush : &vms->list[below(turn, vms->count)]);
	if (rush != NULL) {
		return start(turn);
	}
	return turn->revision == 0 || blx__vm_is_at_rest(&turn->record) ? choose_at_rest(turn)
									: choose_in_use(turn);
}

static bool join_crowd(struct turn *turn)
{
	struct sim_vms *vms = turn->op->operators->vms;
	struct sim_vm *vm = &vms->list[turn->op->number];

	if (vms->world->now_ns < SIM_CROWD_NS) {
		return turn->op->number == 0 && set_up(turn);
	}
	if (vm->records.exists) {
		return false;
	}
	load(turn, vm);
	return turn->revision == 0 && start(turn);
}

static bool has_lost_its_disk(struct sim_vm *vm, const struct sim_member *leader)
{
	const struct sim_site *home = sim_vm_site(vm, vm->records.home);

	return vm->records.home != 0 &&
	       (home == NULL || !home->has_disk || !sim_site_is_served(home, leader));
}

/* The first start waits for a node whose host may never return. */
static bool force(struct turn *turn, struct sim_vm *vm)
{
	load(turn, vm);
	if (turn->revision == 0 || turn->record.reason != BLX_REASON_GATE_PENDING ||
		turn->record.forced) {
		return false;
	}
	turn->record.forced = 1;
	return store(turn);
}

/* Removes whatever keeps a VM from running, and stops those whose disk is gone. */
static bool repair(struct turn *turn)
{
	struct sim_vms *vms = turn->op->operators->vms;
	const struct sim_member *leader = sim_cluster_leader(vms->cluster);
	unsigned host;
	unsigned i;

	for (i = 0; i < vms->count && leader != NULL; i++) {
		struct sim_vm *vm = &vms->list[i];

		for (host = 0; host < SIM_HOSTS_MAX; host++) {
			vm->sites[host].hash = vm->records.hash != 0 ? vm->records.hash : 1;
		}
		if (vm->records.is_wanted && has_lost_its_disk(vm, leader)) {
			load(turn, vm);
			return turn->revision != 0 && stop(turn);
		}
		if (vm->records.is_wanted && sim_cluster_has_lost_host(vms->cluster) &&
			force(turn, vm)) {
			return true;
		}
	}
	return sim_restore_nodes(turn->member, &turn->txn);
}

static bool remove_next(struct turn *turn)
{
	const struct sim_vm_operators *operators = turn->op->operators;
	unsigned i;

	for (i = turn->op->number; i < operators->vms->count; i += operators->count) {
		struct sim_vm *vm = &operators->vms->list[i];

		if (vm->records.is_wanted || (vm->records.exists && !vm->records.is_active)) {
			load(turn, vm);
			return vm->records.is_wanted ? turn->revision != 0 && stop(turn)
						     : remove_vm(turn);
		}
	}
	return false;
}

static bool choose(struct turn *turn)
{
	if (turn->op->operators->stage == SIM_VM_REMOVING) {
		return remove_next(turn);
	}
	if (plan_of(turn)->crowd) {
		return join_crowd(turn);
	}
	return turn->op->operators->stage == SIM_VM_REPAIRING ? repair(turn) : operate(turn);
}

static void on_turn(struct sim_guest *guest, struct sim_member *member)
{
	static struct turn turn;
	struct sim_vm_operator *op = (struct sim_vm_operator *)guest;
	struct blx__buf body;

	turn.op = op;
	turn.rng = &guest->rng;
	turn.member = member;
	op->started = NULL;
	blx__txn_init(&turn.txn);
	if (choose(&turn)) {
		blx__buf_init(&body);
		blx__command_of_txn(&turn.txn, &body);
		op->operators->asked++;
		sim_guest_ask(guest, member, BLX__OP_WRITE, &body, 1000);
	} else {
		sim_guest_turn_after(guest, 50 * SIM_MS);
	}
	blx__txn_finish(&turn.txn);
}

static void on_answer(struct sim_guest *guest, const struct blx__response *response)
{
	struct sim_vm_operator *op = (struct sim_vm_operator *)guest;
	bool is_operating = op->operators->stage == SIM_VM_OPERATING;

	if (op->started != NULL && response != NULL && response->code == 0) {
		sim_vm_check_winner(op->started, op->replaced);
	} else if (op->started != NULL && response != NULL) {
		op->operators->vms->counters.lost_races += response->code == BLX_ECONFLICT;
	}
	sim_guest_turn_after(guest,
		sim_between(&guest->rng, 1, is_operating ? op->operators->think_ms : 50) * SIM_MS);
}

/* ---- the whole ------------------------------------------------------------------ */

void sim_vm_operators_init(struct sim_vm_operators *operators, struct sim_guests *guests)
{
	struct sim_vms *vms = guests->cluster->vms;
	unsigned i;

	*operators = (struct sim_vm_operators){.vms = vms};
	if (vms == NULL) {
		return;
	}
	operators->count = guests->cluster->plan->crowd ? vms->count : OPERATORS;
	operators->list = sim_alloc(operators->count * sizeof *operators->list);
	operators->think_ms = sim_spread(&vms->rng, 100, 800);
	operators->zeal = 300 * (unsigned)blx__rng_below(&vms->rng, 4);
	for (i = 0; i < operators->count; i++) {
		struct sim_vm_operator *op = &operators->list[i];

		op->operators = operators;
		op->number = i;
		op->guest.turn = on_turn;
		op->guest.answer = on_answer;
		sim_guest_init(&op->guest, guests, "vm operator", i);
		op->guest.number = 0; /* all have their turns at the same times */
	}
}

void sim_vm_operators_finish(struct sim_vm_operators *operators)
{
	free(operators->list);
}

void sim_vm_operators_stop(struct sim_vm_operators *operators)
{
	operators->stage = SIM_VM_REPAIRING;
	if (operators->vms != NULL) {
		operators->vms->is_calm = true;
	}
}

/* Everybody has tried, and the nodes are full. */
static bool crowd_is_done(const struct sim_vms *vms, char *ret_why, size_t size)
{
	const struct sim_plan *plan = vms->cluster->plan;
	int64_t room = plan->node_cpu / 1000 * plan->members;
	unsigned defined = 0;
	unsigned running = 0;
	unsigned i;

	for (i = 0; i < vms->count; i++) {
		defined += vms->list[i].records.exists;
		running += vms->list[i].running != NULL;
	}
	(void)snprintf(ret_why, size, "%u VMs of the crowd exist, and %u run", defined, running);
	return defined == vms->count && (plan->faults != 0 || running == room);
}

bool sim_vm_operators_done(struct sim_vm_operators *operators, char *ret_why, size_t size)
{
	struct sim_vms *vms = operators->vms;
	const struct sim_member *leader;

	if (vms == NULL) {
		return true;
	}
	leader = sim_operators_leader(vms->cluster, ret_why, size);
	if (leader == NULL || !sim_vms_settled(vms, leader, ret_why, size)) {
		return false;
	}
	if (operators->stage == SIM_VM_REPAIRING && vms->cluster->plan->crowd &&
		!crowd_is_done(vms, ret_why, size)) {
		return false;
	}
	operators->stage = SIM_VM_REMOVING;
	return sim_vms_gone(leader, ret_why, size);
}
