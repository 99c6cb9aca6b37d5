/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices a guest that is down although its hypervisor runs on. No hypervisor reports that, but the
 * threads of its vCPUs show it. An idle Linux still wakes for its timers every few seconds, whereas
 * a halted one never does. And cloud-hypervisor, which reboots a guest within its process, makes
 * new threads for that, and has none while it waits for a device.
 */
#ifndef BLX_HELPER_VCPUS_H
#define BLX_HELPER_VCPUS_H

#include <jansson.h>
#include <stdint.h>
#include <sys/types.h>

struct vcpus {
	pid_t pid;           /* of the hypervisor */
	pid_t first;         /* the first vCPU's thread; 0: none has been seen */
	uint64_t run_ns;     /* the CPU time of all vCPUs */
	int64_t halted_ms;   /* from then on the guest counts as halted, unless it runs before */
	int64_t rebooted_ms; /* until then it counts as rebooted */
};

/* known is what vcpus_poll() has returned in an earlier request, or any other string. */
void vcpus_init(struct vcpus *vcpus, pid_t pid, const char *known, int64_t at_ms);

/* Returns why the guest is down, to follow "its guest"; "": it is not, or that cannot be told. cpus
 * is QEMU's answer to query-cpus-fast. With NULL, the threads are found by their names. */
const char *vcpus_poll(struct vcpus *vcpus, const json_t *cpus, int64_t at_ms);

#endif
