/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where the state of a VM is whose record has seen no start. An earlier record of that name may
 * have been removed, but each host still knows when it last ran the guest
 * (daemons/helper/last_run.h). An import restores the field "storage" from that, so the usual
 * checks before a boot apply.
 */
#ifndef BLX_OPS_VM_ORIGIN_H
#define BLX_OPS_VM_ORIGIN_H

#include "ops/vm/call.h"

/* Asks all nodes, and moves the deadline by the time that this takes. The result has what each one
 * says of the runner: null if it is silent, and nothing if it has no runner. */
int blx__vm_origin_ask(struct vm_call *call, json_t *answers, blx_error *error);

/* Returns the node that ran the guest last, unless a move has taken the disks from it; "": none. */
const char *blx__vm_origin_home(json_t *answers);

/* Records the disks of the node that ran the guest last, or else those of node, which is to have
 * them. stored is the field "storage" so far. */
int blx__vm_origin_record(const struct vm_call *call, json_t *answers, const char *node,
	const json_t *stored, blx_error *error);

/* Records the disks in that node's answer as the guest's, whatever they are. */
int blx__vm_origin_accept(
	const struct vm_call *call, const char *node, const json_t *runner, blx_error *error);

/* For a guest that has run: names the disks that the node lacks, as after a volume was renamed. */
void blx__vm_origin_warn_empty(const struct vm_call *call, const char *node);

/* For a guest that the cluster has never run: warns of nodes with a newer image than the home's. */
void blx__vm_origin_warn_newer(const struct vm_call *call, json_t *answers, const char *home);

#endif
