/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Follows what this host has for VMs: KVM, hypervisors and its processor. The member's own sandbox
 * hides them, so it asks blixard-helper. One call waits for a change, so a host starts no helpers
 * while nothing happens. Loop thread only.
 */
#ifndef BLX_HOST_VM_ENGINES_H
#define BLX_HOST_VM_ENGINES_H

#include "vm/host/vmm.h"

/* Zeroed: nothing has been asked. */
struct blx__vm_engines {
	struct blx__vmm *vmm; /* borrowed; NULL: no call is in flight */
	struct blx__vmm_call call;
	uint64_t asked_ns;
	uint64_t pause_ns; /* from then to the next call */
	bool is_stopped;
	bool has_asked; /* a call has ended, with or without an answer */
	char stamp[BLX_NAME_SIZE];
	struct blx__host_engines found; /* the last answer stands while the helper is silent */
};

/* Call regularly. */
void blx__vm_engines_tick(struct blx__vm_engines *engines, struct blx__vmm *vmm, uint64_t now_ns);

/* Cancels the call, and begins no further one. */
void blx__vm_engines_stop(struct blx__vm_engines *engines);

#endif
