/* SPDX-License-Identifier: Apache-2.0 */
#include "vm_operators.h"

#include "workload/define/vm.h"
#include "meddler.h"
#include "sim/world/memory.h"
#include "operators.h"
#include "store/record/vm/vm.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OPERATORS 3

/* What an operator has read of a VM, and the call that it chooses. */
struct turn {
	struct sim_vm_operator *op;
	struct blx__rng *rng;
	struct sim_member *member;
	struct sim_vm *vm;
	struct blx__vm record;
	uint64_t revision;
	struct sim_call *call;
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
		sim_record_put(&turn->call->txn, BLX_RECORD_POOL, pools[kind], &pool, 0);
	}
	if (!plan->crowd) {
		sim_put_timing(turn->rng, plan, &turn->call->txn);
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

static bool define(struct turn *turn, enum sim_verb verb)
{
	struct blx__vm *definition = sim_alloc(sizeof *definition);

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
	(void)sim_call_with_record(turn->call, verb, turn->vm->name, BLX_RECORD_VM, definition);
	free(definition);
	return true;
}

/* ---- the verbs ------------------------------------------------------------------ */

static bool call_on_vm(struct turn *turn, enum sim_verb verb)
{
	return sim_call_on(turn->call, verb, turn->vm->name);
}

static bool start(struct turn *turn)
{
	bool exists = turn->revision != 0;

	if (exists && !blx__vm_is_at_rest(&turn->record)) {
		return false;
	}
	if (!plan_of(turn)->crowd && below(turn, 6) == 0) {
		any_node(turn, turn->call->node);
	}
	sim_vm_note_start(turn->vm, turn->op->number);
	return !exists || below(turn, 4) == 0 ? define(turn, SIM_VM_START)
					      : call_on_vm(turn, SIM_VM_START);
}

/* All operators that are not waiting for an answer start at once: this VM, or one each. */
static void call_rush(const struct turn *turn, bool is_same)
{
	struct sim_vm_operators *operators = turn->op->operators;
	unsigned i;

	for (i = 0; i < operators->count; i++) {
		struct sim_vm_operator *op = &operators->list[i];
		unsigned number = turn->vm->number + (is_same ? 0 : i + 1);

		if (op != turn->op && !sim_user_is_busy(&op->user)) {
			op->rush = &operators->vms->list[number % operators->vms->count];
			sim_guest_turn_after(&op->user.guest, 0);
		}
	}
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
	sim_vm_note_fault(turn->vm, 0);
	turn->call->then = below(turn, 2) == 0 ? SIM_VM_RESTART : 0;
	/* More cpu must be refused if it could overbook a node. */
	return sim_call_with_json(turn->call, SIM_VM_SET, turn->vm->name,
		"{\"config_hash\": \"%s\"%s}", sim_hash_text(hash),
		below(turn, 8) == 0 ? ", \"cpu\": 2000" : "");
}

/* Installs a runner on one host, which is mostly the right one. Writes nothing. */
static bool install(const struct turn *turn)
{
	struct sim_site *site = &turn->vm->sites[below(turn, turn->member->cluster->count)];
	unsigned hash = turn->vm->records.hash;

	site->hash = hash != 0 && below(turn, 4) != 0 ? hash : below(turn, SIM_HASHES);
	site->is_cold = below(turn, 8) == 0;
	site->is_broken = below(turn, 4) == 0;
	sim_vm_note_fault(turn->vm, 0);
	sim_site_tell(site, site->hash != 0 ? sim_hash_text(site->hash) : "loses its runner");
	return false;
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
	blx_vm_migrate_opts *how = &turn->call->how;
	const char *from = turn->record.host_node;
	char to[BLX_NAME_SIZE];
	struct sim_meddling what = {.member = turn->member, .service = turn->vm->name, .node = to};

	any_node(turn, to);
	if (turn->record.state != BLX_VM_RUNNING || to[0] == from[0] ||
		(!is_promising(turn, to[0]) && below(turn, 16) != 0)) {
		return false;
	}
	if (below(turn, 4) == 0) {
		return sim_put_migration(turn->rng, &what, from, turn->call);
	}
	how->copy_disks = below(turn, 8) < (turn->record.home[0] != '\0' ? 7u : 1u);
	how->mode = how->copy_disks ? BLX_MIGRATION_LIVE : modes[below(turn, 4)];
	how->copy_timeout_ms = (uint32_t)sim_spread(turn->rng, 500, 16000);
	return sim_call_at(turn->call, SIM_VM_MIGRATE, turn->vm->name, to);
}

/* Writes to the VM's service, its migration or a node directly. Most of that must be refused. */
static bool meddle(struct turn *turn)
{
	char node[BLX_NAME_SIZE];
	struct sim_meddling what = {
		.member = turn->member, .service = turn->vm->name, .node = node};

	any_node(turn, node);
	/* Without a service, it would make a plain one. */
	return turn->record.phase != BLX__VM_IDLE && sim_meddle(turn->rng, &what, turn->call);
}

/* ---- a turn --------------------------------------------------------------------- */

static bool choose_at_rest(struct turn *turn)
{
	switch (below(turn, 8)) {
	case 0:
		return turn->revision != 0 && call_on_vm(turn, SIM_VM_REMOVE);
	case 1:
		return define(turn, SIM_VM_DEFINE);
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

	if (sim_targets_tempt(turn->vm) && turn->record.host_node[0] != '\0' &&
		below(turn, 3) == 0) {
		turn->vm->running->is_cold = below(turn, 2) == 0;
		return sim_call_on(turn->call, SIM_HOST_DRAIN, turn->record.host_node);
	}
	if (sim_chance(turn->rng, turn->op->operators->zeal)) {
		return migrate(turn);
	}
	switch (below(turn, 32)) {
	case 0:
		return call_on_vm(turn, SIM_VM_STOP);
	case 1:
		turn->call->then = SIM_VM_RESTART;
		return sim_call_with_json(turn->call, SIM_VM_SET, turn->vm->name,
			"{\"stop_timeout\": %d}", (int)sim_spread(turn->rng, 10, 200));
	case 2:
		return below(turn, 2) == 0 ? change_hash(turn)
					   : sim_delete(":vms", turn->vm->name, turn->call);
	case 3:
		return install(turn);
	case 4:
		any_node(turn, name);
		return sim_change_node(turn->rng, turn->member, name, turn->call);
	case 5:
	case 9:
		return sim_restore_nodes(turn->member, turn->call);
	case 10:
	case 11:
	case 12:
		return meddle(turn);
	case 6:
	case 7:
	case 8:
		return sim_abort_migration(turn->member, turn->call);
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
	turn->call->is_forced = true;
	return call_on_vm(turn, SIM_VM_START);
}

/* Removes whatever keeps a VM from running, and stops those whose disk is gone. */
static bool repair(struct turn *turn)
{
	struct sim_vms *vms = turn->op->operators->vms;
	struct sim_member *leader = sim_cluster_leader(vms->cluster);
	unsigned host;
	unsigned i;

	if (leader == NULL || turn->op->number != 0) {
		return false;
	}
	turn->member = leader;
	for (i = 0; i < vms->count; i++) {
		struct sim_vm *vm = &vms->list[i];

		for (host = 0; host < SIM_HOSTS_MAX; host++) {
			vm->sites[host].hash = vm->records.hash != 0 ? vm->records.hash : 1;
		}
		if (vm->records.is_wanted && has_lost_its_disk(vm, leader)) {
			return sim_call_on(turn->call, SIM_VM_STOP, vm->name);
		}
		if (vm->records.is_wanted && sim_cluster_has_lost_host(vms->cluster) &&
			force(turn, vm)) {
			return true;
		}
	}
	return sim_restore_nodes(turn->member, turn->call);
}

static bool remove_next(struct turn *turn)
{
	const struct sim_vm_operators *operators = turn->op->operators;
	unsigned i;

	for (i = turn->op->number; i < operators->vms->count; i += operators->count) {
		struct sim_vm *vm = &operators->vms->list[i];

		if (vm->records.is_wanted || (vm->records.exists && !vm->records.is_active)) {
			return sim_call_on(turn->call,
				vm->records.is_wanted ? SIM_VM_STOP : SIM_VM_REMOVE, vm->name);
		}
	}
	return false;
}

static bool choose(struct turn *turn)
{
	if (turn->op->operators->stage == SIM_VM_REMOVING) {
		return remove_next(turn);
	}
	if (sim_vm_drill_is_on(&turn->op->operators->drill)) {
		return false;
	}
	if (plan_of(turn)->crowd) {
		return join_crowd(turn);
	}
	return turn->op->operators->stage == SIM_VM_REPAIRING ? repair(turn) : operate(turn);
}

static bool on_choose(struct sim_user *user, struct sim_member *member, struct sim_call *call)
{
	static struct turn turn;

	turn.op = (struct sim_vm_operator *)user;
	turn.rng = &user->guest.rng;
	turn.member = member;
	turn.call = call;
	(void)snprintf(call->by, sizeof call->by, "%u", turn.op->number);
	return choose(&turn);
}

static uint64_t on_result(struct sim_user *user, const struct sim_call *call, int code)
{
	struct sim_vm_operator *op = (struct sim_vm_operator *)user;
	struct sim_vm_operators *operators = op->operators;
	bool is_operating = operators->stage == SIM_VM_OPERATING;

	if (call->verb == SIM_VM_START && !call->is_forced && code == 0) {
		sim_vm_check_winner(sim_vms_find(operators->vms, call->name), op->number);
	}
	operators->vms->counters.lost_races += call->verb == SIM_VM_START && code == BLX_ERESERVED;
	return sim_between(&user->guest.rng, 1, is_operating ? operators->think_ms : 50) * SIM_MS;
}

/* ---- the whole ------------------------------------------------------------------ */

void sim_vm_operators_init(struct sim_vm_operators *operators, struct sim_guests *guests,
	struct sim_availability *judge)
{
	struct sim_vms *vms = guests->cluster->vms;
	unsigned i;

	*operators =
		(struct sim_vm_operators){.vms = vms, .keeps_vms = guests->cluster->plan->liveness};
	sim_vm_drill_init(&operators->drill, judge);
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
		op->user = (struct sim_user){
			.choose = on_choose, .take = on_result, .idle_ns = 50 * SIM_MS};
		sim_user_init(&op->user, guests, "vm operator", i);
		op->user.guest.number = 0; /* all have their turns at the same times */
	}
}

void sim_vm_operators_finish(struct sim_vm_operators *operators)
{
	if (operators->vms != NULL) {
		sim_event_cancel(operators->vms->world, &operators->drill.poll);
	}
	free(operators->list);
}

void sim_vm_operators_stop(struct sim_vm_operators *operators)
{
	operators->stage = SIM_VM_REPAIRING;
	if (operators->vms != NULL) {
		operators->vms->is_calm = true;
		sim_targets_repair(operators->vms);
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
	if (sim_vm_drill_is_on(&operators->drill)) {
		(void)snprintf(ret_why, size, "the drill of the VMs does not end");
		return false;
	}
	leader = sim_operators_leader(vms->cluster, ret_why, size);
	if (leader == NULL || !sim_vms_settled(vms, leader, ret_why, size)) {
		return false;
	}
	if (operators->stage == SIM_VM_REPAIRING && vms->cluster->plan->crowd &&
		!crowd_is_done(vms, ret_why, size)) {
		return false;
	}
	for (unsigned i = 0; operators->stage == SIM_VM_REPAIRING && i < operators->count; i++) {
		if (sim_user_is_busy(&operators->list[i].user)) {
			(void)snprintf(ret_why, size, "an operator of VMs waits for an answer");
			return false;
		}
	}
	if (operators->keeps_vms) {
		return true;
	}
	if (sim_vm_drill_begin(&operators->drill)) {
		(void)snprintf(ret_why, size, "the drill of the VMs has just begun");
		return false;
	}
	operators->stage = SIM_VM_REMOVING;
	return sim_vms_gone(leader, ret_why, size);
}
