/* SPDX-License-Identifier: Apache-2.0 */
/* What must hold of VMs at all times. It is checked when a guest runs, and when a record changes.
 */
#include "vms.h"

#include "core/base/assert.h"
#include "core/base/mem.h"
#include "cluster.h"
#include "cluster/group/impl.h"
#include "cluster/shard/replica.h"
#include "groups.h"
#include "sim/world/memory.h"
#include "store/kv/path.h"
#include "store/machine/machine_impl.h"
#include "store/record/table/fields.h"
#include "store/record/vm/vm.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef unsigned long long ull;

static const char *const kinds[SIM_KINDS] = {"ip", "mac", "vlan", "cid"};

static char letter_of(const struct sim_site *site)
{
	return (char)('A' + site->host);
}

/* ---- guests --------------------------------------------------------------------- */

static void check_run(struct sim_site *site)
{
	const struct sim_process *process = &site->process;
	struct sim_vm *vm = site->vm;
	struct sim_world *world = vm->vms->world;
	unsigned kind;

	if (vm->running != NULL) {
		sim_fail(world, "%s runs on %c, and now on %c, too", vm->name,
			letter_of(vm->running), letter_of(site));
	}
	for (unsigned i = 0; i < vm->vms->cluster->count; i++) {
		if (i != site->host && vm->sites[i].unit != NULL &&
			sim_parts_linger(vm->sites[i].unit)) {
			sim_fail(world, "late write: %s runs on %c, and %c still writes", vm->name,
				letter_of(site), letter_of(&vm->sites[i]));
		}
	}
	if (process->epoch < vm->epoch) {
		sim_fail(world, "%s runs under epoch %llu after %llu", vm->name,
			(ull)process->epoch, (ull)vm->epoch);
	}
	vm->epoch = process->epoch;
	if (vm->records.home != 0 && site->disk != vm->version) {
		sim_fail(world, "%s uses an outdated disk on %c", vm->name, letter_of(site));
	}
	for (kind = 0; kind < SIM_KINDS; kind++) {
		unsigned value = process->addresses.of[kind];

		if (value != vm->records.addresses.of[kind] ||
			(value != 0 && vm->vms->claims[kind][value] != vm)) {
			sim_fail(world, "%s uses the %s %u on %c, which is not its own", vm->name,
				kinds[kind], value, letter_of(site));
		}
	}
}

/* A host may act on any definition since it got the VM. A runner may also change right after the
 * host has inspected it. */
static bool is_runner_allowed(const struct sim_site *site)
{
	const struct sim_vm *vm = site->vm;
	unsigned hash;

	for (hash = 0; hash < SIM_HASHES; hash++) {
		if ((hash == 0 || hash == site->hash || (site->inspected >> hash & 1) != 0) &&
			vm->hash_until[hash] >= site->process.epoch) {
			return true;
		}
	}
	return false;
}

/* systemd seldom restarts a unit just now, so this does not wait for a boot. */
void sim_vm_check_gate(const struct sim_site *site)
{
	const struct sim_vm_records *records = &site->vm->records;

	if (!site->unit->env_incoming && records->owner == letter_of(site) &&
		records->epoch == site->unit->env_epoch &&
		memcmp(&site->prepared, &records->addresses, sizeof site->prepared) != 0) {
		sim_fail(site->vm->vms->world,
			"%s may boot on %c with other addresses than its own", site->vm->name,
			letter_of(site));
	}
}

void sim_vm_check_boot(struct sim_site *site)
{
	check_run(site);
	if (site->is_ordered && !is_runner_allowed(site)) {
		sim_fail(site->vm->vms->world,
			"%s boots on %c with another hash than its definition's", site->vm->name,
			letter_of(site));
	}
	if (site->is_ordered) {
		site->inspected = 1u << site->hash;
	}
}

void sim_vm_check_resume(struct sim_site *site)
{
	if (site->vm->running == NULL && site->process.version != site->vm->version) {
		sim_fail(site->vm->vms->world, "%s continues on %c from outdated memory",
			site->vm->name, letter_of(site));
	}
	check_run(site);
}

/* Only a crowd has more than 32 operators, and each of these has a VM of its own. */
static unsigned bit_of(unsigned starter)
{
	return 1U << starter % 32;
}

void sim_vm_note_start(struct sim_vm *vm, unsigned starter)
{
	vm->starters &= ~bit_of(starter);
}

void sim_vm_check_winner(struct sim_vm *vm, unsigned starter)
{
	if ((vm->starters & bit_of(starter)) == 0) {
		sim_fail(vm->vms->world, "%s: two concurrent starts have won", vm->name);
	}
}

/* ---- addresses ------------------------------------------------------------------ */

static void see_claim(struct sim_vms *vms, const char *name, const struct blx__item *item)
{
	unsigned value = (unsigned)strtoul(name + strlen(name) - 3, NULL, 16);
	char holder[16] = "";
	unsigned kind = 0;
	struct sim_vm *vm;

	while (strncmp(name, kinds[kind], strlen(kinds[kind])) != 0) {
		kind++;
		INVARIANT(kind < SIM_KINDS);
	}
	vm = vms->claims[kind][value];
	if (item != NULL) {
		(void)snprintf(holder, sizeof holder, "%.*s", (int)item->value_len,
			(const char *)blx__item_value(item));
	}
	/* A claim is put again when it loses its condition. */
	if (vm != NULL && vm != sim_vms_find(vms, holder) && vm->running != NULL &&
		vm->running->process.addresses.of[kind] == value) {
		sim_fail(vms->world, "the %s %u is freed while %s uses it", kinds[kind], value,
			vm->name);
	}
	vms->claims[kind][value] = sim_vms_find(vms, holder);
	sim_tell(vms->world, NULL, "  %s %u: %s", kinds[kind], value,
		item != NULL ? holder : "free");
}

/* Returns whether a transaction over groups has yet to end in the group of the VM. */
static bool is_locked(const struct sim_vm *vm)
{
	const struct sim_cluster *cluster = vm->vms->cluster;
	struct blx__lock_question question = {.ticket_max = UINT64_MAX};
	struct blx__key key;
	bool is = false;

	(void)blx__key_child("a vm", ":vms", vm->name, &key, NULL);
	for (unsigned i = 0; i < cluster->count; i++) {
		for (unsigned group = 1; !is && group <= SIM_GROUPS_MAX; group++) {
			struct blx__replica *replica =
				sim_groups_replica(&cluster->members[i], group);
			struct blx__machine *machine;

			if (replica != NULL) {
				machine = blx__group_machine(replica->group);
				question.hash =
					blx__holdings_lock(&machine->holdings, key.bytes, key.len);
				is = blx__ledger_is_locked(machine->ledger, &question);
			}
		}
	}
	return is;
}

/* The transaction that frees a claim commits in group 0, and changes the record afterwards. Until
 * then the record is locked, so no consistent read shows the value. */
static bool has_value(const struct sim_vm *vm, unsigned kind, unsigned value)
{
	return vm->records.is_active && vm->records.addresses.of[kind] == value &&
	       (vm->vms->claims[kind][value] == vm || !is_locked(vm));
}

/* A VM at rest may name an address that is in use. Its start then fails. */
static void check_addresses(const struct sim_vm *vm)
{
	const struct sim_vms *vms = vm->vms;
	unsigned kind;
	unsigned i;

	for (i = 0; i < vms->count; i++) {
		const struct sim_vm *other = &vms->list[i];

		for (kind = 0; kind < SIM_KINDS; kind++) {
			unsigned value = vm->records.addresses.of[kind];

			if (value != 0 && other != vm && has_value(other, kind, value)) {
				sim_fail(vms->world, "the %s %u belongs to %s and to %s",
					kinds[kind], value, other->name, vm->name);
			}
		}
	}
}

/* ---- records -------------------------------------------------------------------- */

/* An operator who sets the home of a VM at rest has put the disk there. */
static void see_home(struct sim_vm *vm, char home)
{
	struct sim_site *site = sim_vm_site(vm, home);

	if (vm->records.is_active) {
		vm->vms->counters.mirrored++;
	} else if (site != NULL) {
		site->has_disk = true;
		site->disk = vm->version;
	}
}

static void count_result(struct sim_vm *vm, const struct blx__vm *record)
{
	struct sim_vm_counters *counters = &vm->vms->counters;

	if (record->state == BLX_VM_RUNNING || record->state == BLX_VM_FAILED) {
		counters->last_ns = vm->vms->world->now_ns;
	}
	if (record->state == BLX_VM_FAILED) {
		counters->no_address += record->reason == BLX_REASON_NO_ADDRESS;
		counters->no_place += record->reason == BLX_REASON_NO_PLACE;
	}
}

static void see_vm(struct sim_vm *vm, const struct blx__vm *record)
{
	struct sim_vm_records *records = &vm->records;

	if (record->home[0] != records->home) {
		see_home(vm, record->home[0]);
	}
	if (record->state != records->state) {
		count_result(vm, record);
		sim_site_expose(sim_vm_site(vm, record->host_node[0]));
	}
	if (record->restart > records->restart) {
		vm->sent_boot = 0;
		vm->old_boot = vm->boots;
	}
	if (record->wanted != BLX_SERVICE_RUNNING) {
		vm->sent_boot = 0;
	} else if (!records->is_wanted) {
		vm->starters |= bit_of((unsigned)atoi(record->started_by));
	}
	if (records->exists) {
		vm->hash_until[records->hash] = vm->revision;
	}
	records->exists = blx__vm_is_managed(record);
	records->is_wanted = record->wanted == BLX_SERVICE_RUNNING;
	records->is_active = record->phase != BLX__VM_IDLE;
	records->state = record->state;
	records->host_node = record->host_node[0];
	records->home = record->home[0];
	records->hash = record->forced ? 0 : (unsigned)atoi(record->config_hash);
	records->restart = record->restart;
	records->kvm = record->kvm;
	records->addresses = sim_addresses_of(record);
	if (records->exists) {
		vm->hash_until[records->hash] = UINT64_MAX;
	}
	if (records->is_active) {
		check_addresses(vm);
	} else if (vm->running != NULL) {
		sim_fail(vm->vms->world, "%s is at rest, and runs on %c", vm->name,
			letter_of(vm->running));
	}
}

int64_t sim_vms_cpu_on(const struct sim_vms *vms, char node)
{
	int64_t cpu = 0;
	unsigned i;

	for (i = 0; i < vms->count; i++) {
		const struct sim_vm_records *records = &vms->list[i].records;

		cpu += records->owner == node         ? records->cpu
		       : records->reserved_on == node ? records->reserved_cpu
						      : 0;
	}
	return cpu;
}

static void check_capacity(const struct sim_vms *vms, char node)
{
	int64_t cpu = node != 0 ? sim_vms_cpu_on(vms, node) : 0;

	if (cpu > vms->cluster->plan->node_cpu) {
		sim_fail(vms->world, "VMs exceed the capacity of %c: they have %lld of %lld", node,
			(long long)cpu, (long long)vms->cluster->plan->node_cpu);
	}
}

void sim_vm_check_not_lost(const struct sim_vm *vm)
{
	if (vm->running != NULL && vm->running->process.boot == vm->lost_boot) {
		sim_fail(vm->vms->world, "%s has kept its guest, and a migration reports a reboot",
			vm->name);
	}
}

/* A guest may end at any moment after its host has answered. So a success needs a guest that has
 * continued on the target, and not one that still runs. And a rollback reports a guest as lost
 * before the target has stopped it. */
static void check_outcome(struct sim_vm *vm, const struct blx__migration *record)
{
	bool has_arrived = record->state == BLX_MIGRATION_FINALIZING;

	if (record->state == BLX_MIGRATION_COPYING && record->address[0] == '\0') {
		vm->moved_boot = 0;
		vm->arrived_boot = 0;
	}
	if (record->rebooted) {
		vm->lost_boot = vm->moved_boot;
	}
	if (has_arrived) {
		sim_vm_check_not_lost(vm);
	}
	if (has_arrived && record->sent && record->source_process[0] != '\0' &&
		record->error_reason == BLX_REASON_NONE &&
		(vm->arrived_boot == 0 || vm->arrived_boot != vm->moved_boot)) {
		sim_fail(vm->vms->world, "%s has lost its guest, and its live migration succeeds",
			vm->name);
	}
}

static void see_migration(struct sim_vms *vms, const struct blx__migration *record)
{
	struct sim_vm *vm = sim_vms_find(vms, record->service);

	if (vm != NULL && record->state != BLX_MIGRATION_PREPARING) {
		sim_site_expose(sim_vm_site(vm, record->from[0]));
		sim_site_expose(sim_vm_site(vm, record->to[0]));
		check_outcome(vm, record);
	}
	if (vm == NULL || record->state != BLX_MIGRATION_FINALIZING || !record->sent ||
		vm->sent_boot == 0) {
		return;
	}
	vms->counters.kept++;
	if (vm->running == NULL || vm->running->process.boot != vm->sent_boot) {
		sim_fail(vms->world, "%s has moved live without a fault, and has lost its uptime",
			vm->name);
	}
}

union record {
	struct blx__vm vm;
	struct blx__service service;
	struct blx__reservation reservation;
	struct blx__migration migration;
	struct blx__host node;
};

/* A record that was removed is all zeros. */
static void see_record(struct sim_vms *vms, int kind, const char *name, const union record *record)
{
	struct sim_vm *vm = sim_vms_find(vms, name);

	if (kind == BLX_RECORD_MIGRATION) {
		see_migration(vms, &record->migration);
	} else if (kind == BLX_RECORD_VM) {
		see_vm(vm, &record->vm);
	} else if (kind == BLX_RECORD_SERVICE) {
		vm->records.owner = record->service.owner[0];
		vm->records.epoch = (uint64_t)record->service.epoch;
		vm->records.cpu = record->service.cpu;
		vm->records.restarted = record->service.restarted;
		sim_targets_see_service(vm, &record->service);
		vm->old_boot = record->service.seen == BLX_SERVICE_FAILED ? 0 : vm->old_boot;
		check_capacity(vms, vm->records.owner);
	} else {
		vm->records.reserved_on = record->reservation.node[0];
		vm->records.reserved_cpu = record->reservation.cpu;
		check_capacity(vms, vm->records.reserved_on);
	}
}

void sim_vms_see(struct sim_vms *vms, const struct blx__change *change)
{
	static const char claims[] = ":claims";
	static union record record;
	const struct blx__item *now = change->new_item;
	const struct blx__item *item = now != NULL ? now : change->old_item;
	const uint8_t *own = blx__item_key(item) + sizeof claims;
	size_t len = item->key_len - sizeof claims;
	bool is_claim = blx__item_begins(item, claims, sizeof claims);
	int kind =
		is_claim ? -1
			 : blx__record_kind_of_key(blx__item_key(item), item->key_len, &own, &len);
	char name[BLX_NAME_SIZE];

	if (kind == BLX_RECORD_HOST && now != NULL && !vms->has_reports &&
		blx__record_decode(blx__record_of(kind), blx__item_value(now), now->value_len,
			&record, NULL) == 0) {
		vms->has_reports = record.node.kvm != BLX__NODE_KVM_UNKNOWN;
	}
	if (!is_claim && kind != BLX_RECORD_VM && kind != BLX_RECORD_SERVICE &&
		kind != BLX_RECORD_RESERVATION && kind != BLX_RECORD_MIGRATION) {
		return;
	}
	(void)snprintf(name, sizeof name, "%.*s", (int)len, (const char *)own);
	if (is_claim) {
		see_claim(vms, name, now);
		return;
	}
	if (kind == BLX_RECORD_MIGRATION && (now == NULL || change->old_item == NULL)) {
		(void)blx__record_decode(blx__record_of(kind), blx__item_value(item),
			item->value_len, &record, NULL);
		sim_vms_find(vms, record.migration.service)->records.migrations +=
			now != NULL ? 1 : -1;
	}
	memset(&record, 0, blx__record_of(kind)->size);
	if (now != NULL) {
		if (kind == BLX_RECORD_VM || kind == BLX_RECORD_SERVICE) {
			sim_vms_find(vms, name)->revision = now->mod_revision;
		}
		(void)blx__record_decode(
			blx__record_of(kind), blx__item_value(now), now->value_len, &record, NULL);
	}
	if (kind == BLX_RECORD_MIGRATION && now != NULL) {
		sim_targets_see_migration(sim_vms_find(vms, record.migration.service),
			&record.migration, change->old_item == NULL);
	}
	see_record(vms, kind, name, &record);
}
