/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the rules of availability.h must know of VMs. They judge a VM as the service of its name,
 * whose unit has a process while the guest really runs. In a run without VMs, these functions find
 * no obstacle and no excuse.
 */
#ifndef SIM_AVAILABILITY_VM_H
#define SIM_AVAILABILITY_VM_H

#include "availability.h"

/* Returns whether the host lacks the VM's runner or its local disk, and so cannot boot it. */
bool sim_vm_lacks_files(const struct sim_member *host, unsigned unit);

/* Returns whether the host has the capacity for the VM, and no other host is the VM's home. */
bool sim_vm_may_live_on(const struct sim_member *host, unsigned unit);

/* Returns the last fault that has hit the VM on any host. */
struct sim_restart sim_vm_last_fault(const struct sim_cluster *cluster, unsigned unit);

/* Judges what only VMs have: their own record, and the pause of a live migration. Call for each
 * record of the leader. */
void sim_vm_judge(struct sim_availability *judge, const struct sim_claim *claim);

#endif
