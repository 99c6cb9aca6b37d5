/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Remembers why this host could not boot a VM, for its report on units (service/unit_report.h). The
 * leader then turns to another node. Only a host with such a fault inspects the runner again, until
 * the fault is gone. Loop thread only.
 */
#ifndef BLX_HOST_VM_FAULT_H
#define BLX_HOST_VM_FAULT_H

#include "vm/host/vm_job.h"

/* Call in each look. Uses entry->question. */
void blx__vm_fault_recheck(struct blx__agent_entry *entry);

#endif
