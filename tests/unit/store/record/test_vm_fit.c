/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/vm/vm_fit.h"

#include "support/test.h"

#include <stdio.h>
#include <string.h>

static struct blx__host from = {.kvm = BLX__NODE_KVM_USABLE, .hypervisors_count = 1};
static struct blx__host to = {.kvm = BLX__NODE_KVM_USABLE, .hypervisors_count = 1};
static char why[BLX__DETAIL_MAX];

static struct blx__vm_transfer transfer_of(const char *had, const char *gets)
{
	(void)snprintf(from.hypervisors[0], BLX_NAME_SIZE, "%s", had);
	(void)snprintf(to.hypervisors[0], BLX_NAME_SIZE, "%s", gets);
	return (struct blx__vm_transfer){.from_kvm = BLX__GUEST_KVM_USED,
		.to_kvm = BLX__GUEST_KVM_USED,
		.hypervisor = blx__hypervisor_of("qemu"),
		.passes_cpu = true,
		.from = &from,
		.to = &to};
}

static bool boots(const char *had, const char *gets)
{
	struct blx__vm_transfer transfer = transfer_of(had, gets);

	return blx__vm_must_boot(&transfer, why);
}

Test(vm_fit, a_node_that_has_reported_nothing_fits_every_vm)
{
	for (int kvm = BLX__GUEST_KVM_UNKNOWN; kvm <= BLX__GUEST_KVM_UNUSED; kvm++) {
		struct blx__vm_needs needs = {.is_vm = true, .kvm = kvm, .hypervisor = 1};

		cr_assert_eq(blx__vm_fit(needs, (struct blx__vm_support){0}), BLX__VM_FITS);
	}
}

Test(vm_fit, the_needs_of_a_former_guest_bar_no_node)
{
	static struct blx__vm vm = {.kvm = BLX__GUEST_KVM_REQUIRED, .hypervisor = 1};
	static struct blx__service service = {.vm = 1};
	const struct blx__vm_support bare = {.kvm = BLX__NODE_KVM_UNUSABLE};

	vm.phase = BLX__VM_STARTING;
	blx__vm_derive_needs(&vm, &service);
	cr_assert_eq(blx__vm_fit(blx__vm_needs_of(&service), bare), BLX__VM_LOSES_KVM);

	vm.phase = BLX__VM_STARTED;
	blx__vm_derive_needs(&vm, &service);
	cr_assert(blx__vm_fit_bars(blx__vm_fit(blx__vm_needs_of(&service), bare)));
}

Test(vm_fit, only_an_older_release_of_the_hypervisor_costs_the_guest)
{
	cr_assert(boots("qemu 10.0.2", "qemu 9.2.4"));
	cr_assert_str_eq(why, "its qemu is 9.2.4, and older than 10.0.2");
	cr_assert(boots("qemu 7.2.0", "qemu 7.1.9"));
	cr_assert(!boots("qemu 7.2.22", "qemu 7.2.1"));
	cr_assert(!boots("qemu 9.2.4", "qemu 10.0.2"));
	cr_assert(!boots("qemu 10.0.2", "qemu"));
	cr_assert(!boots("qemu 10.0.2", "firecracker 1.13.1"));
}

Test(vm_fit, an_operator_may_insist_unless_the_accelerator_changes)
{
	struct blx__vm_transfer transfer = transfer_of("qemu 8.0", "qemu 8.0");

	(void)strcpy(from.processor, "one");
	(void)strcpy(to.processor, "other");
	cr_assert(blx__vm_must_boot(&transfer, why));
	transfer.passes_cpu = false;
	cr_assert(!blx__vm_must_boot(&transfer, why));

	transfer.passes_cpu = true;
	transfer.is_forced = true;
	cr_assert(!blx__vm_must_boot(&transfer, why));
	transfer.to_kvm = BLX__GUEST_KVM_LOST;
	cr_assert(blx__vm_must_boot(&transfer, why));
	cr_assert(strstr(why, "from KVM to emulation") != NULL, "%s", why);
}
