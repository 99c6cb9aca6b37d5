/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands that overlap. A command is in flight during its call, and until the records show its
 * result. A second one overlaps it if both are about one service, one node, or a service and a node
 * that has it or is to get it.
 *
 * Each run with --site counts the overlaps of all its operators. In the scenario of that name, one
 * more operator waits for a command in flight, and then gives any other.
 */
#ifndef SIM_OVERLAPS_H
#define SIM_OVERLAPS_H

#include "store/watch/history.h"
#include "user.h"

/* A verb is one of SIM_OVERLAP_VERBS. */
const char *sim_overlap_verb_name(unsigned verb);

/* The commands in flight on a service or a node. Each has a bit for each verb. */
struct sim_commands {
	unsigned calling;
	unsigned pending; /* the call has succeeded */
};

/* What a service's record says. A node is a bit, by the letter of its name. */
struct sim_overlap_service {
	struct sim_commands commands;
	unsigned unfinished; /* a bit for each verb whose result the record lacks */
	unsigned owner;
	unsigned nodes;  /* its owner, and the node that has reported last */
	unsigned target; /* of its last migration by an operator */
	bool has_address;
};

struct sim_overlaps {
	struct sim_user user;        /* first; without a cluster in runs of another scenario */
	struct sim_cluster *cluster; /* borrowed; NULL: this run counts nothing */
	struct sim_overlap_service services[SIM_UNITS];
	struct sim_commands nodes[SIM_HOSTS_MAX];
	unsigned leaving; /* a bit for each node that is drained or evicted */
	bool is_calm;
};

void sim_overlaps_init(struct sim_overlaps *overlaps, struct sim_guests *guests);

/* Some member was the first to apply this. */
void sim_overlaps_see(struct sim_overlaps *overlaps, const struct blx__change *change);

/* Lets time pass until the operator's last call has ended. */
void sim_overlaps_end(struct sim_overlaps *overlaps);

#endif
