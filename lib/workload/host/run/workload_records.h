/* SPDX-License-Identifier: Apache-2.0 */
/* What the records tell a host with drivers: why a run starts or stops, and which workloads need
 * its vote. Loop thread only. */
#ifndef BLX_HOST_WORKLOAD_RECORDS_H
#define BLX_HOST_WORKLOAD_RECORDS_H

#include "core/base/time.h"

#include <blixard/client.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* How long the majority stays for a node that has not begun to hand over. */
#define BLX__GRACE_NS (3 * BLX__NS_PER_S)

/* What becomes of the majority when the members that hand over have stopped. */
enum blx__majority {
	BLX__MAJORITY_STAYS = 0,
	BLX__MAJORITY_RESTARTS, /* it needs every voter, so each rolling restart interrupts it */
	BLX__MAJORITY_ENDS,     /* several voters stop or are absent, as in no rolling restart */
	BLX__MAJORITY_LOST      /* already */
};

/* The function explain of struct blx__workloads. group is the system group. */
int blx__workload_explain(
	void *group, const char *name, bool is_start, char ret_other[BLX_NAME_SIZE]);

/*
 * For a member that has announced its handover waited_ns ago. Returns whether the cluster loses its
 * majority with this member, while a workload elsewhere may still need it to save its state.
 *
 * The announcements are ordered by the log, so the member that breaks the majority knows that. It
 * and all later ones stay for the workloads of each node that hands over. They give the other nodes
 * a moment to begin, because signals do not reach all members at the same time. If the majority
 * ends, they also stay until those nodes have rested their workloads (rest.h).
 */
bool blx__workloads_need_vote(struct blx__group *group, uint64_t waited_ns);

/* For a member that stays. It counts the voters to which it is connected. */
enum blx__majority blx__workloads_majority(struct blx__group *group);
/* For a member that stays: returns how long the voters that hand over may wait for workloads. */
uint64_t blx__workloads_patience_ns(struct blx__group *group);

#endif
