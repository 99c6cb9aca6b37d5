/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The drill of a run with VMs, as drills.h has them for a site. When the VMs have settled, one
 * running guest gets one fault: its host loses power or is cut off, or the guest crashes, perhaps
 * without a runner to boot it again. The fault lasts until the judge of availability.h finds that
 * each VM that could run does so, and that the reports are right.
 */
#ifndef SIM_VM_DRILL_H
#define SIM_VM_DRILL_H

#include "availability.h"
#include "outages.h"
#include "vms.h"

struct sim_vm_drill {
	struct sim_availability *judge; /* borrowed */
	bool has_begun;
	struct sim_event poll;    /* pending while the fault lasts */
	struct sim_outage outage; /* without a host: only the guest has crashed */
	uint64_t onset_ns;        /* from when on the fault has had its effect */
};

void sim_vm_drill_init(struct sim_vm_drill *drill, struct sim_availability *judge);

/* Returns false if the run has had its drill, or has none. */
bool sim_vm_drill_begin(struct sim_vm_drill *drill);

static inline bool sim_vm_drill_is_on(const struct sim_vm_drill *drill)
{
	return sim_event_pending(&drill->poll);
}

#endif
