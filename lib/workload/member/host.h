/* SPDX-License-Identifier: Apache-2.0 */
/* What this machine has to offer as a node. */
#ifndef BLX_SYS_HOST_H
#define BLX_SYS_HOST_H

#include "store/record/vm/vm_fit.h"

/* Detects the processors that this process may use, the memory, the architecture and the
 * capabilities: "kvm", "systemd", "nix", "cgroup2", "cloud-hypervisor", "qemu". Leaves the
 * other fields empty. */
void blx__host_detect(struct blx__host *ret_info);

/* Adds what the helper has found, and lets that decide on the capability "kvm". Until the helper
 * has answered, the host keeps what its record says, or a restart of its member would move VMs.
 * engines NULL: the helper has not been asked yet, or the member has none. */
void blx__host_add_engines(struct blx__host *host, const struct blx__host_engines *engines,
	bool has_helper, const struct blx__host *record);

/* Copies those fields to the record. Returns whether it has changed. */
bool blx__host_merge_engines(const struct blx__host *host, struct blx__host *record);

#endif
