/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Clients that access rules bind, in a run with shards. Alice may write some sharded keys now and
 * then, and Mallory may do nothing. Their transactions span groups, and may mix allowed and
 * forbidden keys. Both also try to read the accounts.
 *
 * A group checks by its member's replica of the rules, which may lag (docs/operate/security.md). So
 * a call is judged only if all members had the latest rules when it began, and no right was given
 * since.
 */
#ifndef BLX_SIM_TRESPASSERS_H
#define BLX_SIM_TRESPASSERS_H

#include "guest.h"
#include "store/machine/machine.h"

#define SIM_TRESPASSERS 3

/* What was known when a call began. */
struct sim_trespass {
	bool is_certain;   /* all members had the latest rules */
	bool is_granted;   /* the rules allowed it */
	bool is_grantable; /* they would with Alice's rule */
	bool is_seen;      /* a group has applied it */
	unsigned grants;   /* how often Alice had got her rule */
	unsigned members;
};

struct sim_trespassers {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_trespasser {
		struct sim_guest guest;
		struct sim_trespassers *all; /* borrowed */
		uint8_t op;
		uint32_t call;
	} list[SIM_TRESPASSERS]; /* the administrator, Alice and Mallory */
	bool is_enabled;         /* the rules, at the latest revision */
	bool is_granted;
	unsigned grants;
	uint64_t changed;           /* the revision at which either has last changed */
	struct sim_trespass *calls; /* owned; each value names its call */
	uint32_t calls_count;
	uint64_t written; /* counters */
	uint64_t refused;
};

/* Does nothing unless the plan has rules. */
void sim_trespassers_init(struct sim_trespassers *all, struct sim_guests *guests);
void sim_trespassers_finish(struct sim_trespassers *all);

/* The machine is the first that has applied a command. */
void sim_trespassers_see(struct sim_trespassers *all, const struct blx__machine *machine);

#endif
