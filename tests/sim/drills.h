/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With --site, a run that has become quiet ends with drills. Among other faults, none lasts for a
 * failover, and the next one excuses each delay. A drill gives one host one fault (outages.h), and
 * mends it only when the judge of availability.h finds that clients are served and told the truth.
 *
 * The drills have two services of their own: one with a floating address, and one at the address
 * of its node. The other services and the copies are judged, too.
 *
 * With sharded services, a last drill ends a service on a host that lags in the service's group.
 */
#ifndef SIM_DRILLS_H
#define SIM_DRILLS_H

#include "availability.h"
#include "user.h"
#include "outages.h"

enum sim_drill_stage {
	SIM_DRILL_DUE,
	SIM_DRILL_READY, /* it waits until all is well */
	SIM_DRILL_FAULT,
	SIM_DRILL_SEQUEL,   /* a restart meets the fault */
	SIM_DRILL_LAG,      /* the record of a service changes, and its host misses that */
	SIM_DRILL_LAG_EXIT, /* then the service ends */
	SIM_DRILL_OVER
};

struct sim_drills {
	struct sim_user user;           /* first; without a cluster in runs without drills */
	struct sim_availability *judge; /* borrowed */
	enum sim_drill_stage stage;
	uint64_t since_ns; /* of the stage */
	unsigned faults;   /* that are left to choose from */
	unsigned left;     /* drills */
	unsigned copies;   /* of the deployment meanwhile; 0: one on each node */
	struct sim_outage outage;
	uint64_t count[SIM_FAULTS]; /* of drills */
	/* Of the drill of a lag. */
	bool owes_lag;   /* it is still to come */
	bool is_changed; /* the record */
	struct sim_member *lagging;
};

void sim_drills_init(
	struct sim_drills *drills, struct sim_guests *guests, struct sim_availability *judge);

/* Call when the run is quiet. Returns false if it has no drills. */
bool sim_drills_begin(struct sim_drills *drills);

/* Takes the next step. Returns whether all drills are over; else says what they wait for. */
bool sim_drills_done(struct sim_drills *drills, char *ret_why, size_t size);

#endif
