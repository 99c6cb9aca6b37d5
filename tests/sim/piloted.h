/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who turns autopilot on, with times far too short. In a run without other faults it
 * reboots three of five members, five seconds apart, as in hashicorp/consul#8118. Two are down at
 * once, so the cluster would keep its majority without autopilot, and must keep it with autopilot.
 */
#ifndef BLX_SIM_PILOTED_H
#define BLX_SIM_PILOTED_H

#include "cluster.h"

struct sim_piloted {
	struct sim_cluster *cluster; /* borrowed */
	struct blx__rng rng;
	struct sim_event next;
	char settings[4][16];
	uint64_t write_ns;  /* no write of the settings before this */
	uint64_t reboot_ns; /* of the next member; 0: autopilot is not on yet */
	unsigned first;     /* the member that is rebooted first */
	unsigned rebooted;
	unsigned voters;  /* a bit for each, as the latest leader had them */
	uint64_t changes; /* counter: of the voters */
};

/* Makes it a run with autopilot. */
void sim_plan_piloted(struct sim_plan *plan);

void sim_piloted_init(struct sim_piloted *piloted, struct sim_cluster *cluster);

/* Only if the plan wants it. */
void sim_piloted_begin(struct sim_piloted *piloted);

/* Returns whether all members vote again. */
bool sim_piloted_done(const struct sim_piloted *piloted, char *ret_why, size_t size);

#endif
