/* SPDX-License-Identifier: Apache-2.0 */
/* The summary of a batch of liveness phases. See liveness.h. */
#include "liveness.h"

#include <inttypes.h>
#include <stdio.h>

void sim_liveness_counts_add(
	struct sim_liveness_counts *total, const struct sim_liveness_counts *run)
{
	total->phases += run->phases;
	total->writes += run->writes;
	total->services += run->services;
	total->moves += run->moves;
	total->leases += run->leases;
	total->locks += run->locks;
	for (size_t i = 0; i < SIM_GRAY_KINDS; i++) {
		total->faults[i] += run->faults[i];
	}
}

void sim_liveness_counts_print(const struct sim_liveness_counts *counts)
{
	printf("%" PRIu64 " liveness phases: %" PRIu64 " writes, %" PRIu64
	       " services that may move, %" PRIu64 " moved, %" PRIu64
	       " leases of dead holders ended, %" PRIu64 " locks kept\ngray faults:",
		counts->phases, counts->writes, counts->services, counts->moves, counts->leases,
		counts->locks);
	for (unsigned i = 0; i < SIM_GRAY_KINDS; i++) {
		printf(" %s %" PRIu64, sim_gray_name(i), counts->faults[i]);
	}
	printf("\n");
}
