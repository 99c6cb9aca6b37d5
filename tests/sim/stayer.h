/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who lets services and VMs stay or fail over, begins and ends maintenance, and
 * confirms that hosts are off. The judges of copies apply as always. Three more are here: nothing
 * stops a unit whose record says that it stays, no unit is unbound without a waiver, and no service
 * fails over, is drained or fails by its check during its maintenance.
 */
#ifndef SIM_STAYER_H
#define SIM_STAYER_H

#include "user.h"
#include "store/watch/history.h"

struct sim_stayer {
	struct sim_user user; /* first; without a cluster in runs without --stay */
	bool is_calm;
};

void sim_stayer_init(struct sim_stayer *stayer, struct sim_guests *guests);

/* Some member was the first to apply this. */
void sim_stayer_see(struct sim_stayer *stayer, const struct blx__change *change);

/* Ends all maintenance from now on. Returns whether that is done; else says what is not. */
bool sim_stayer_done(struct sim_stayer *stayer, char *ret_why, size_t size);

#endif
