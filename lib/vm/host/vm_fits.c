/* SPDX-License-Identifier: Apache-2.0 */
#include "vm/host/vm_fits.h"

#include "core/base/mem.h"
#include "store/record/table/fields.h"

/* Returns enum blx__guest_kvm for a guest on this host. A guest that needs KVM and runs without is
 * a riddle, from which no need follows. */
static int kvm_here(const struct blx__vmm_engine *engine, int before)
{
	if (!engine->lacks_kvm || engine->kvm == BLX__GUEST_KVM_UNUSED) {
		return engine->kvm;
	}
	if (engine->kvm != BLX__GUEST_KVM_USED) {
		return BLX__GUEST_KVM_UNKNOWN;
	}
	return before == BLX__GUEST_KVM_UNKNOWN || before == BLX__GUEST_KVM_UNUSED
		       ? BLX__GUEST_KVM_UNUSED
		       : BLX__GUEST_KVM_LOST;
}

bool blx__vm_take_engine(const struct blx__vmm_engine *engine, struct blx__vm *vm)
{
	int kvm = kvm_here(engine, vm->kvm);
	int hypervisor = engine->lacks_hypervisor ? 0 : engine->hypervisor;
	bool has_changed = vm->kvm != kvm || vm->hypervisor != hypervisor;

	vm->kvm = kvm;
	vm->hypervisor = hypervisor;
	return has_changed;
}

/* The VM's unit may have another PATH than the helper. So a hypervisor that is not on the helper's
 * counts as missing only if the helper of the guest's last host has found it. */
enum blx__vm_fit blx__vm_job_fit(const struct blx__vm_job *job)
{
	const struct blx__vmm_engine *engine = &job->helper.result.engine;
	struct blx__vm_needs needs = {.is_vm = true, .kvm = engine->kvm};
	struct blx__vm_support support = {
		.kvm = engine->lacks_kvm ? BLX__NODE_KVM_UNUSABLE : BLX__NODE_KVM_USABLE,
		.hypervisors = engine->lacks_hypervisor ? 0 : UINT8_MAX};

	if (engine->lacks_hypervisor && engine->hypervisor == 0) {
		return BLX__VM_LACKS_HYPERVISOR; /* the runner has its whole path */
	}
	if (engine->hypervisor == job->vm.hypervisor) {
		needs.hypervisor = engine->hypervisor;
	}
	if (engine->kvm == BLX__GUEST_KVM_USED && job->vm.kvm != BLX__GUEST_KVM_REQUIRED) {
		needs.kvm = job->vm.kvm;
	}
	return blx__vm_fit(needs, support);
}

/* Returns NULL if there is no valid record. Free it with blx__free(). */
static struct blx__host *read_node(const struct blx__tree *tree, const char *name)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_HOST);
	const struct blx__item *item = blx__tree_child(tree, of->dir, name);
	struct blx__host *host = item != NULL ? blx__malloc(sizeof *host) : NULL;

	if (host == NULL ||
		blx__record_decode(of, blx__item_value(item), item->value_len, host, NULL) != 0) {
		blx__free(host);
		return NULL;
	}
	blx__free(host->extra);
	host->extra = NULL;
	return host;
}

bool blx__vm_job_must_boot(const struct blx__vm_job *job, const struct blx__tree *tree,
	bool is_forced, char ret_why[BLX__DETAIL_MAX])
{
	const struct blx__vmm_engine *engine = &job->helper.result.engine;
	const struct blx__agent *agent = job->entry->agent;
	BLX__CLEANUP_FREE struct blx__host *from = NULL;
	BLX__CLEANUP_FREE struct blx__host *to = NULL;

	if (job->vm.host_node[0] == '\0' || blx__agent_is_node(agent, job->vm.host_node)) {
		return false;
	}
	from = read_node(tree, job->vm.host_node);
	to = read_node(tree, agent->node);
	return blx__vm_must_boot(&(struct blx__vm_transfer){.from_kvm = job->vm.kvm,
					 .to_kvm = kvm_here(engine, job->vm.kvm),
					 .hypervisor = engine->hypervisor,
					 .passes_cpu = engine->passes_cpu,
					 .is_forced = is_forced,
					 .from = from,
					 .to = to},
		ret_why);
}
