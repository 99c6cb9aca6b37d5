/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/member/host.h"

#include "core/base/assert.h"
#include "store/record/table/fields.h"
#include "store/record/table/same.h"

#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

#define CPU_PER_PROCESSOR 1000
#define BYTES_PER_MIB     (1024 * 1024)

static void capability(struct blx__host *info, const char *name)
{
	if (info->capabilities_count < BLX__CAPABILITIES_MAX) {
		(void)snprintf(
			info->capabilities[info->capabilities_count++], BLX_NAME_SIZE, "%s", name);
	}
}

static int processors(void)
{
	cpu_set_t set;

	if (sched_getaffinity(0, sizeof set, &set) == 0) {
		return CPU_COUNT(&set);
	}
	return (int)sysconf(_SC_NPROCESSORS_ONLN);
}

/* Capabilities that exist if a file does. */
static const struct {
	const char *path;
	int how;
	const char *name;
} traces[] = {
	{"/sys/fs/cgroup/cgroup.controllers", F_OK, "cgroup2"}, {"/nix/store", F_OK, "nix"},
	{"/run/systemd/system", F_OK, "systemd"},
	{"/usr/bin/cloud-hypervisor", X_OK, "cloud-hypervisor"},
	{"/usr/bin/qemu-system-x86_64", X_OK, "qemu"},
	{"/dev/kvm", R_OK | W_OK, "kvm"}, /* the last one: see set_kvm() */
};

void blx__host_detect(struct blx__host *ret_info)
{
	struct utsname uts;
	struct sysinfo memory;
	size_t i;

	memset(ret_info, 0, sizeof *ret_info);
	ret_info->cpu = (int64_t)processors() * CPU_PER_PROCESSOR;
	if (sysinfo(&memory) == 0) {
		ret_info->memory =
			(int64_t)((uint64_t)memory.totalram * memory.mem_unit / BYTES_PER_MIB);
	}
	if (uname(&uts) == 0) {
		capability(ret_info, uts.machine);
	}
	for (i = 0; i < sizeof traces / sizeof traces[0]; i++) {
		if (access(traces[i].path, traces[i].how) == 0) {
			capability(ret_info, traces[i].name);
		}
	}
}

/* Returns the count if the host lacks it. */
static size_t find_kvm(const struct blx__host *host)
{
	size_t i = 0;

	while (i < host->capabilities_count && strcmp(host->capabilities[i], "kvm") != 0) {
		i++;
	}
	return i;
}

/* "kvm" stays last, so the member and its helper give the same list. */
static void set_kvm(struct blx__host *host, bool has_kvm)
{
	if (find_kvm(host) < host->capabilities_count) {
		INVARIANT(find_kvm(host) == host->capabilities_count - 1);
		memset(host->capabilities[--host->capabilities_count], 0, BLX_NAME_SIZE);
	}
	if (has_kvm) {
		capability(host, "kvm");
	}
}

void blx__host_add_engines(struct blx__host *host, const struct blx__host_engines *engines,
	bool has_helper, const struct blx__host *record)
{
	bool is_own = has_helper && record->member == host->member;

	if (engines != NULL && engines->kvm != BLX__NODE_KVM_UNKNOWN) {
		host->kvm = engines->kvm;
		host->hypervisors_count = engines->hypervisors_count;
		memcpy(host->hypervisors, engines->hypervisors, sizeof host->hypervisors);
		memcpy(host->processor, engines->processor, sizeof host->processor);
	} else if (is_own) {
		(void)blx__host_merge_engines(record, host);
	}
	if (host->kvm != BLX__NODE_KVM_UNKNOWN) {
		set_kvm(host, host->kvm == BLX__NODE_KVM_USABLE);
	} else if (is_own && engines == NULL && find_kvm(record) < record->capabilities_count) {
		set_kvm(host, true);
	}
}

bool blx__host_merge_engines(const struct blx__host *host, struct blx__host *record)
{
	static const char *const fields[] = {"kvm", "hypervisors", "processor", NULL};
	bool is_same = blx__record_same_in(blx__record_of(BLX_RECORD_HOST), host, record, fields);

	record->kvm = host->kvm;
	record->hypervisors_count = host->hypervisors_count;
	memcpy(record->hypervisors, host->hypervisors, sizeof record->hypervisors);
	memcpy(record->processor, host->processor, sizeof record->processor);
	return !is_same;
}
