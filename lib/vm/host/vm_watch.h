/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that the hypervisor has paused a guest, which systemd does not see. Each guest that runs
 * here has one call that waits for a change, so a host starts no helpers while nothing happens.
 * That call also resumes a guest whose disk has space again. Loop thread only.
 */
#ifndef BLX_HOST_VM_WATCH_H
#define BLX_HOST_VM_WATCH_H

#include "workload/host/run/agent_impl.h"
#include "vm/host/vmm.h"

/* Sets view->paused. Call in each look. */
void blx__vm_watch_observe(struct blx__agent_entry *entry, struct blx__agent_view *view);

/* Returns how the guest runs here. NULL: that is not known yet, or none runs. */
const struct blx__vmm_engine *blx__vm_watch_engine(const struct blx__agent_entry *entry);

void blx__vm_watch_end(struct blx__agent_entry *entry);

#endif
