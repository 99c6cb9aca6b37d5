/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A host that poses as a member. It has a copy of that member's disk, and so its name, its id and
 * an old state, but another key: one of its own, or that of a further member. Some of those who
 * dial the member reach this host instead. Without faults it has the key, too. None may let it in,
 * so it gets no vote and learns nothing, and the member itself goes on.
 */
#ifndef SIM_IMPOSTOR_H
#define SIM_IMPOSTOR_H

#include "cluster.h"

struct sim_impostor {
	struct sim_cluster *cluster; /* borrowed */
	struct blx__rng rng;
	struct sim_event next;
	struct sim_member *self; /* a place that no member takes; NULL: there is none in this run */
	void (*after)(struct sim_env *env, void *data); /* what each member does there */
	bool has_started;                               /* on the disk that it copied last */
	uint64_t revision;                              /* of the store on the copied disk */
	uint64_t thefts;                                /* counter */
};

void sim_impostor_init(struct sim_impostor *impostor, struct sim_cluster *cluster);
void sim_impostor_begin(struct sim_impostor *impostor);

/* It stays what it is until then. */
void sim_impostor_end(struct sim_impostor *impostor);

#endif
