/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clients that access rules bind, and the administrator who gives one of them a right and takes it
 * away again. The other one never has any. What they write is held against the rules of that
 * revision.
 */
#ifndef SIM_STRANGERS_H
#define SIM_STRANGERS_H

#include "guest.h"
#include "store/watch/history.h"

#include <stdbool.h>

/* The administrator, who has a right now and then, and who has none. */
enum sim_stranger { SIM_KEEPER, SIM_ALICE, SIM_MALLORY, SIM_STRANGERS };

struct sim_strangers {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_guest list[SIM_STRANGERS];
	unsigned count; /* 0: there are no rules in this run */
	bool enabled;   /* the rules, at the latest revision */
	bool granted;   /* what alice writes */
	uint64_t written;
	uint64_t refused;
	bool stopping;
};

void sim_strangers_init(struct sim_strangers *strangers, struct sim_guests *guests);
void sim_strangers_stop(struct sim_strangers *strangers);

/* Some member was the first to apply this. */
void sim_strangers_see(struct sim_strangers *strangers, const struct blx__change *change);

/* Who asks for what others do in this run: nobody without rules, else an administrator. */
struct blx__subject sim_subject(const struct sim_plan *plan);

#endif
