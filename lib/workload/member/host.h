/* SPDX-License-Identifier: Apache-2.0 */
/* What this machine has to offer as a node. */
#ifndef BLX_SYS_HOST_H
#define BLX_SYS_HOST_H

#include "store/record/table/structs.h"

/* Detects the processors that this process may use, the memory, the architecture and the
 * capabilities: "kvm", "systemd", "nix", "cgroup2", "cloud-hypervisor", "qemu". Leaves the
 * other fields empty. */
void blx__host_detect(struct blx__host *ret_info);

#endif
