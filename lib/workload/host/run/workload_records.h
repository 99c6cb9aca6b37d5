/* SPDX-License-Identifier: Apache-2.0 */
/* What the records tell a host with drivers: why a run starts or stops, and which workloads need
 * its vote. Loop thread only. */
#ifndef BLX_HOST_WORKLOAD_RECORDS_H
#define BLX_HOST_WORKLOAD_RECORDS_H

#include <blixard/client.h>
#include <stdbool.h>
#include <stdint.h>

struct blx__group;

/* The function explain of struct blx__workloads. group is the system group. */
int blx__workload_explain(
	void *group, const char *name, bool is_start, char ret_other[BLX_NAME_SIZE]);

/*
 * For a member that has announced its handover waited_ns ago. Returns whether the cluster loses its
 * majority with this member, while a workload elsewhere may still need it to save its state.
 *
 * The announcements are ordered by the log, so the member that breaks the majority knows that. It
 * and all later ones stay for the workloads of each node that hands over. They give the other nodes
 * a moment to begin, because signals do not reach all members at the same time.
 */
bool blx__workloads_need_vote(struct blx__group *group, uint64_t waited_ns);

#endif
