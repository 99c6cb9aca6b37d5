/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The operators of VMs. They make the public calls (user.h). When the faults have ended they repair
 * the hosts and wait until the VMs have settled, and again after a drill (vm_drill.h). Then they
 * stop and remove them all, and nothing may be left.
 *
 * In a crowd, each operator starts a VM of its own, all at the same moment.
 */
#ifndef SIM_VM_OPERATORS_H
#define SIM_VM_OPERATORS_H

#include "user.h"
#include "vm_drill.h"
#include "vms.h"

/* When a crowd starts. The nodes have written their records by then. */
#define SIM_CROWD_NS (4 * SIM_S)

struct sim_vm_operator {
	struct sim_user user; /* first */
	struct sim_vm_operators *operators;
	unsigned number;
	struct sim_vm *rush; /* the VM to start at the next turn; NULL: none */
};

struct sim_vm_operators {
	struct sim_vms *vms; /* borrowed; NULL: the run has no VMs */
	unsigned count;
	struct sim_vm_operator *list; /* owned */
	uint64_t think_ms;
	unsigned zeal; /* per mille of turns in which an operator only migrates */
	enum { SIM_VM_OPERATING, SIM_VM_REPAIRING, SIM_VM_REMOVING } stage;
	struct sim_vm_drill drill;
	bool keeps_vms; /* for a later phase of the run: they get no drill yet, and are not removed
			 */
};

void sim_vm_operators_init(struct sim_vm_operators *operators, struct sim_guests *guests,
	struct sim_availability *judge);
/* Call after sim_guests_finish(). */
void sim_vm_operators_finish(struct sim_vm_operators *operators);

void sim_vm_operators_stop(struct sim_vm_operators *operators);

/* Returns whether the last stage is over. Otherwise says what is missing. */
bool sim_vm_operators_done(struct sim_vm_operators *operators, char *ret_why, size_t size);

#endif
