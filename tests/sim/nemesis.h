/* SPDX-License-Identifier: Apache-2.0 */
/* What goes wrong: one thing after another, by chance, of the kinds that the plan allows.
 */
#ifndef SIM_NEMESIS_H
#define SIM_NEMESIS_H

#include "admin.h"
#include "cluster.h"

struct sim_nemesis {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_admin *admin;     /* borrowed */
	struct blx__rng rng;
	struct sim_event next;
	struct sim_event mend;  /* of the network */
	struct sim_event room;  /* on disks that are full */
	struct sim_member *aim; /* of the next fault; NULL: any member */
	unsigned lost;          /* disks, so far */
	uint64_t count[SIM_FAULTS];
};

void sim_nemesis_init(
	struct sim_nemesis *nemesis, struct sim_cluster *cluster, struct sim_admin *admin);
void sim_nemesis_begin(struct sim_nemesis *nemesis);

/* Lets the next fault come in a moment, and end or hold up this member if the plan allows that. */
void sim_nemesis_aim(struct sim_nemesis *nemesis, struct sim_member *member);

/* The same after exactly that time. */
void sim_nemesis_aim_after(
	struct sim_nemesis *nemesis, struct sim_member *member, uint64_t delay_ns);

/* Cuts the member off for that time. It is paused instead at times, or if the plan has no cuts. */
void sim_nemesis_silence(struct sim_nemesis *nemesis, struct sim_member *member, uint64_t for_ns);

/* Cuts the links between two clusters for some time, if the plan allows that. */
void sim_nemesis_sever(struct sim_nemesis *nemesis);

/* No more of it, and all that can be mended is. */
void sim_nemesis_end(struct sim_nemesis *nemesis);

#endif
