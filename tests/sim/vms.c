/* SPDX-License-Identifier: Apache-2.0 */
#include "vms.h"

#include "cluster.h"
#include "sim/world/memory.h"
#include "nemesis.h"
#include "store/record/vm/pool.h"

#include <stdio.h>
#include <stdlib.h>

static void vm_init(struct sim_vms *vms, unsigned number)
{
	struct sim_vm *vm = &vms->list[number];
	unsigned host;

	vm->vms = vms;
	vm->number = number;
	vm->version = 1;
	(void)snprintf(vm->name, sizeof vm->name, "v%u", number % SIM_VMS_MAX);
	for (host = 0; host < SIM_HOSTS_MAX; host++) {
		struct sim_site *site = &vm->sites[host];

		site->vm = vm;
		site->host = host;
		site->hash = sim_vms_fault(vms, 30) ? (unsigned)blx__rng_below(&vms->rng, 3) : 1;
		site->is_cold = sim_vms_fault(vms, 30);
		site->is_broken = sim_vms_fault(vms, 30);
		sim_process_init(site);
	}
}

struct sim_vms *sim_vms_create(struct sim_cluster *cluster, struct sim_nemesis *nemesis)
{
	struct sim_vms *vms = sim_alloc(sizeof *vms);
	unsigned i;

	vms->cluster = cluster;
	vms->world = cluster->world;
	vms->nemesis = nemesis;
	vms->count = cluster->plan->vms;
	vms->list = sim_alloc(vms->count * sizeof *vms->list);
	sim_world_rng(vms->world, "vms", 0, &vms->rng);
	vms->crash_chance = (unsigned)sim_spread(&vms->rng, 2, 200);
	vms->failure_chance = (unsigned)sim_spread(&vms->rng, 2, 60);
	vms->aim_chance = (unsigned)sim_spread(&vms->rng, 10, 120);
	vms->restart_ns = sim_vms_ms(vms, 2, 2000);
	vms->is_calm = cluster->plan->crowd;
	for (i = 0; i < vms->count; i++) {
		vm_init(vms, i);
	}
	for (i = 0; i < SIM_HOSTS_MAX; i++) {
		sim_helper_init(&vms->helpers[i], vms, i);
	}
	sim_targets_init(vms);
	return vms;
}

void sim_vms_destroy(struct sim_vms *vms)
{
	unsigned i;

	if (vms != NULL) {
		for (i = 0; i < SIM_HOSTS_MAX; i++) {
			sim_helper_on_end(&vms->helpers[i]);
		}
		free(vms->list);
		free(vms);
	}
}

struct sim_vm *sim_vms_find(struct sim_vms *vms, const char *text)
{
	unsigned long number = text[0] == 'v' ? strtoul(text + 1, NULL, 10) : vms->count;

	return number < vms->count ? &vms->list[number] : NULL;
}

bool sim_vms_fault(struct sim_vms *vms, unsigned per_mille)
{
	return !vms->is_calm && sim_chance(&vms->rng, per_mille);
}

void sim_vm_note_fault(struct sim_vm *vm, uint64_t for_ns)
{
	uint64_t end_ns = vm->vms->world->now_ns + for_ns;

	vm->fault_ns = end_ns > vm->fault_ns ? end_ns : vm->fault_ns;
}

bool sim_site_fault(const struct sim_site *site, unsigned per_mille)
{
	bool happens = sim_vms_fault(site->vm->vms, per_mille);

	if (happens) {
		sim_vm_note_fault(site->vm, 0);
	}
	return happens;
}

uint64_t sim_vms_ms(struct sim_vms *vms, uint64_t low_ms, uint64_t high_ms)
{
	return sim_spread(&vms->rng, low_ms * SIM_MS, high_ms * SIM_MS);
}

struct sim_site *sim_vm_site(struct sim_vm *vm, char node)
{
	const struct sim_cluster *cluster = vm->vms->cluster;
	unsigned host = cluster->count;

	while (host-- > 0) {
		if (cluster->members[host].name[0] == node) {
			return &vm->sites[host];
		}
	}
	return NULL;
}

void sim_site_expose(const struct sim_site *site)
{
	struct sim_vms *vms = site != NULL ? site->vm->vms : NULL;

	if (vms != NULL && sim_vms_fault(vms, vms->aim_chance)) {
		sim_nemesis_aim(vms->nemesis, sim_chance(&vms->rng, 700)
						      ? &vms->cluster->members[site->host]
						      : sim_cluster_leader(vms->cluster));
	}
}

const char *sim_hash_text(unsigned hash)
{
	static const char *const texts[SIM_HASHES] = {"", "1-runner", "2-runner"};

	return texts[hash];
}

static uint16_t number_of(int kind, const char *text)
{
	struct blx__value value;

	return blx__value_parse(kind, text, &value)
		       ? (uint16_t)((value.bytes[14] << 8 | value.bytes[15]) % SIM_VALUES_MAX)
		       : 0;
}

/* The operators give a VM one network at most, and a VLAN only from a pool. */
struct sim_addresses sim_addresses_of(const struct blx__vm *record)
{
	const struct blx__network *network = &record->networks[0];

	return (struct sim_addresses){
		.of = {[BLX_POOL_IP] = number_of(BLX_POOL_IP, network->address),
			[BLX_POOL_MAC] = number_of(BLX_POOL_MAC, network->mac),
			[BLX_POOL_VLAN] = (uint16_t)network->vlan,
			[BLX_POOL_CID] = (uint16_t)record->vsock_cid}};
}

void sim_site_note_change(const struct sim_site *site)
{
	const struct sim_unit_observer *observer = &site->unit->manager->copies->observer;

	if (observer->on_change != NULL) {
		observer->on_change(site->unit, observer->data);
	}
}

void sim_site_tell(const struct sim_site *site, const char *what)
{
	sim_tell(site->vm->vms->world, site->unit->manager->env->host.name, "  %s %s",
		site->vm->name, what);
}
