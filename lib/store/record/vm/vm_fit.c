/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/vm/vm_fit.h"

#include "core/base/assert.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *const blx__hypervisor_names[] = {"none", "qemu", "cloud-hypervisor", "firecracker",
	"crosvm", "kvmtool", "stratovirt", "alioth", NULL};

_Static_assert(sizeof blx__hypervisor_names / sizeof blx__hypervisor_names[0] - 1 <= 8,
	"struct blx__vm_support has a bit for each");

int blx__hypervisor_of(const char *text)
{
	size_t len = strcspn(text, " ");

	for (int i = 1; blx__hypervisor_names[i] != NULL; i++) {
		if (strlen(blx__hypervisor_names[i]) == len &&
			memcmp(blx__hypervisor_names[i], text, len) == 0) {
			return i;
		}
	}
	return 0;
}

/* ---- a boot --------------------------------------------------------------------- */

struct blx__vm_needs blx__vm_needs_of(const struct blx__service *service)
{
	return (struct blx__vm_needs){
		.is_vm = service->vm != 0, .kvm = service->kvm, .hypervisor = service->hypervisor};
}

struct blx__vm_support blx__vm_support_of(const struct blx__host *host)
{
	struct blx__vm_support support = {.kvm = (uint8_t)host->kvm};

	for (size_t i = 0; i < host->hypervisors_count; i++) {
		support.hypervisors |= (uint8_t)(1U << blx__hypervisor_of(host->hypervisors[i]));
	}
	return support;
}

enum blx__vm_fit blx__vm_fit(struct blx__vm_needs needs, struct blx__vm_support support)
{
	if (!needs.is_vm || support.kvm == BLX__NODE_KVM_UNKNOWN) {
		return BLX__VM_FITS;
	}
	if (needs.hypervisor != 0 && (support.hypervisors >> needs.hypervisor & 1) == 0) {
		return BLX__VM_LACKS_HYPERVISOR;
	}
	if (support.kvm == BLX__NODE_KVM_USABLE || needs.kvm == BLX__GUEST_KVM_UNUSED) {
		return BLX__VM_FITS;
	}
	if (needs.kvm == BLX__GUEST_KVM_REQUIRED) {
		return BLX__VM_LACKS_KVM;
	}
	return needs.kvm == BLX__GUEST_KVM_USED ? BLX__VM_LOSES_KVM : BLX__VM_MAY_LACK_KVM;
}

const char *blx__vm_fit_text(enum blx__vm_fit fit)
{
	PRE(fit != BLX__VM_FITS);

	if (fit == BLX__VM_LACKS_HYPERVISOR) {
		return "does not have the hypervisor that the VM's runner starts";
	}
	return fit == BLX__VM_LACKS_KVM
		       ? "has no KVM (/dev/kvm, for the user microvm), which the VM's runner needs"
		       : "has no KVM, so the guest would be emulated";
}

/* The VM may have got another runner while it was stopped. So until its guest has run again, the
 * needs of the last one bar no node. */
void blx__vm_derive_needs(const struct blx__vm *vm, struct blx__service *service)
{
	bool is_current = vm->phase == BLX__VM_STARTED;

	service->kvm =
		vm->kvm == BLX__GUEST_KVM_REQUIRED && !is_current ? BLX__GUEST_KVM_USED : vm->kvm;
	service->hypervisor = is_current ? vm->hypervisor : 0;
}

/* ---- a live migration ----------------------------------------------------------- */

static bool has_kvm(int kvm)
{
	return kvm == BLX__GUEST_KVM_REQUIRED || kvm == BLX__GUEST_KVM_USED;
}

/* Returns "" if the node has not reported it. */
static const char *version_of(const struct blx__host *host, int hypervisor)
{
	for (size_t i = 0; hypervisor != 0 && i < host->hypervisors_count; i++) {
		const char *space = strchr(host->hypervisors[i], ' ');

		if (space != NULL && blx__hypervisor_of(host->hypervisors[i]) == hypervisor) {
			return space + 1;
		}
	}
	return "";
}

/* Only the first two numbers change the state of a guest's devices. Returns 0 for no version. */
static uint64_t release_of(const char *version)
{
	char *end;
	uint64_t major = (uint32_t)strtoul(version, &end, 10);

	return major << 32 | (*end == '.' ? (uint32_t)strtoul(end + 1, NULL, 10) : 0);
}

/* A hypervisor loads the state that an older release has saved, but not that of a newer one. */
static bool hosts_differ(const struct blx__vm_transfer *transfer, char ret_why[BLX__DETAIL_MAX])
{
	const struct blx__host *from = transfer->from;
	const struct blx__host *to = transfer->to;
	const char *had = version_of(from, transfer->hypervisor);
	const char *gets = version_of(to, transfer->hypervisor);

	if (release_of(gets) != 0 && release_of(gets) < release_of(had)) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "its %s is %.32s, and older than %.32s",
			blx__hypervisor_names[transfer->hypervisor], gets, had);
		return true;
	}
	if (transfer->passes_cpu && has_kvm(transfer->from_kvm) && from->processor[0] != '\0' &&
		to->processor[0] != '\0' && strcmp(from->processor, to->processor) != 0) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX,
			"its processor is %.63s, but the guest runs on %.63s", to->processor,
			from->processor);
		return true;
	}
	return false;
}

bool blx__vm_must_boot(const struct blx__vm_transfer *transfer, char ret_why[BLX__DETAIL_MAX])
{
	if (transfer->from_kvm != BLX__GUEST_KVM_UNKNOWN &&
		transfer->to_kvm != BLX__GUEST_KVM_UNKNOWN &&
		has_kvm(transfer->from_kvm) != has_kvm(transfer->to_kvm)) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s",
			has_kvm(transfer->from_kvm)
				? "it has no KVM, so the guest changes from KVM to emulation"
				: "it has KVM, so the guest changes from emulation to KVM");
		return true;
	}
	return !transfer->is_forced && transfer->from != NULL && transfer->to != NULL &&
	       hosts_differ(transfer, ret_why);
}
