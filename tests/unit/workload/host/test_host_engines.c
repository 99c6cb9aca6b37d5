/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/member/host.h"

#include "support/test.h"

#include <string.h>

static const struct blx__host_engines silent;
static const struct blx__host_engines usable = {
	.kvm = BLX__NODE_KVM_USABLE, .hypervisors_count = 1, .hypervisors = {"qemu 7.2.22"}};
static const struct blx__host_engines unusable = {.kvm = BLX__NODE_KVM_UNUSABLE};

static struct blx__host host;
static struct blx__host record = {.member = 7};

/* Returns whether a member whose sandbox hides /dev/kvm has the capability. */
static bool has_kvm(const struct blx__host_engines *engines)
{
	host = (struct blx__host){
		.member = 7, .capabilities_count = 1, .capabilities = {"systemd"}};
	blx__host_add_engines(&host, engines, true, &record);
	return host.capabilities_count == 2 && strcmp(host.capabilities[1], "kvm") == 0;
}

Test(host_engines, the_helper_decides_on_the_capability)
{
	cr_assert(!has_kvm(NULL));
	cr_assert(has_kvm(&usable));
	cr_assert(blx__host_merge_engines(&host, &record));
	cr_assert(!blx__host_merge_engines(&host, &record));
	cr_assert(!has_kvm(&unusable));
	cr_assert(blx__host_merge_engines(&host, &record));
	cr_assert_eq(record.hypervisors_count, 0);
}

Test(host_engines, the_last_report_stands_until_the_helper_answers)
{
	cr_assert(has_kvm(&usable));
	(void)blx__host_merge_engines(&host, &record);

	cr_assert(has_kvm(NULL));
	cr_assert(has_kvm(&silent));
	cr_assert(!blx__host_merge_engines(&host, &record));

	record.member = 8; /* another host has had the name */
	cr_assert(!has_kvm(NULL));
	cr_assert_eq(host.kvm, BLX__NODE_KVM_UNKNOWN);
}

Test(host_engines, a_record_without_a_report_keeps_the_capability_over_a_restart)
{
	(void)strcpy(record.capabilities[record.capabilities_count++], "kvm");

	cr_assert(has_kvm(NULL));
	cr_assert(!has_kvm(&silent));
}
