/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An operator who replaces hosts while services run on them: a member is cut off or not, is
 * removed, and a new host joins under its name. What the old host ran goes on until its
 * lease is over, and the new one must not have it before.
 *
 * In the scenario of reused names, the operator also replaces each host that has lost its disk.
 * The successor may be the same machine, and may have its predecessor's data, or an old copy.
 */
#ifndef SIM_REPLACER_H
#define SIM_REPLACER_H

#include "admin.h"
#include "cluster.h"

struct sim_replacer {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_admin *admin;     /* borrowed */
	struct blx__rng rng;
	struct sim_event next;
	struct sim_member *leaving; /* asked to be removed, or removed; NULL: nobody */
	uint64_t replaced;          /* counter */
	struct sim_member *joining; /* under the name of the last one; NULL: nobody */
	bool is_calm;               /* it only replaces what is lost */
};

void sim_replacer_init(
	struct sim_replacer *replacer, struct sim_cluster *cluster, struct sim_admin *admin);
void sim_replacer_begin(struct sim_replacer *replacer);
void sim_replacer_end(struct sim_replacer *replacer);

/* Returns whether no replacement is left to do; else says which is. */
bool sim_replacer_done(const struct sim_replacer *replacer, char *ret_why, size_t size);

#endif
