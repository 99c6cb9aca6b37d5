/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who restores old images of data directories, and rebuilds members.
 *
 * In a run with faults it only rebuilds, which must be safe whatever happens meanwhile. A disk that
 * goes back is safe only while the others have all that it forgets, so it restores only in a run
 * without faults. Stories show what happens otherwise.
 */
#ifndef SIM_RESTORER_H
#define SIM_RESTORER_H

#include "cluster.h"

struct sim_restorer {
	struct sim_cluster *cluster; /* borrowed */
	struct blx__rng rng;
	struct sim_event next;
	struct sim_member *victim; /* NULL: none */
	unsigned step;
	uint64_t receipt; /* index of an entry that the victim has lost; 0: none is known */
	uint64_t term;    /* of the leader that knows it */
	uint64_t done;    /* counter */
};

/* Makes it a run with this operator. Even seeds have no other faults. */
void sim_plan_restores(struct sim_plan *plan);

void sim_restorer_init(struct sim_restorer *restorer, struct sim_cluster *cluster);
void sim_restorer_begin(struct sim_restorer *restorer);
void sim_restorer_end(struct sim_restorer *restorer);

/* Keeps an image of the member's data directory, which may be in use. */
void sim_image_take(struct sim_member *member);

/* Puts the image in the place of the directory. The member is down. */
void sim_image_restore(struct sim_member *member);

/* Rebuilds a member that is down, and returns the code. */
int sim_rebuild(struct sim_member *member, bool is_forced);

/* Returns whether all members that serve have the same replica of the system group. */
bool sim_replicas_agree(struct sim_cluster *cluster);

#endif
