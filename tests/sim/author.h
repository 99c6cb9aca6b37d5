/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tells which commands of an entry have made a revision. A reply alone does not: that to a step of
 * a transaction over groups names the group's revision, also if the step is a copy and did nothing.
 */
#ifndef SIM_AUTHOR_H
#define SIM_AUTHOR_H

#include "store/machine/machine.h"

struct sim_author {
	const struct blx__machine *machine; /* borrowed */
	uint64_t revision;                  /* before the next command */
};

/* Call it before the machine applies the entry. */
struct sim_author sim_author_of(const struct blx__machine *machine);

/* Returns whether the command has succeeded and made the revision of its reply. Pass each reply of
 * the entry, from the machine's callback. */
bool sim_author_take(struct sim_author *author, const struct blx__reply *reply);

#endif
