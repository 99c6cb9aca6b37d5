/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The members of a test cluster on their simulated hosts, and the hosts of their clients. Members
 * are indexed from 0. One thread at a time, outside of the world's events.
 */
#ifndef BLX_TESTING_LAB_H
#define BLX_TESTING_LAB_H

#include "cluster/member/node.h"
#include "core/base/error.h"
#include "workload/host/run/workloads.h"
#include "sim/world/env.h"

#include <blixard/testcluster.h>
#include <stdbool.h>
#include <stdio.h>

/* Host 0 of the clients is that of the test itself. The others are for actors. */
#define BLX__LAB_CLIENTS (SIM_HOSTS_MAX - BLX_TESTCLUSTER_MEMBERS_MAX)

struct blx__lab_member {
	struct sim_env env;
	struct blx__node *node; /* owned; NULL: it is down */
	char name[16];
	char address[32];
	char socket[32];
	struct blx__workload_driver drivers[BLX_DRIVERS_MAX];
	size_t drivers_count;
	bool is_changed; /* since the story was last told */
	bool leads;      /* as the story has it */
	bool is_failed;  /* it has stopped by itself */
	bool is_shutting;
	bool is_closing; /* its handover is over */
	bool is_shut;
};

struct blx__lab {
	struct sim_world world;
	struct sim_net net;
	unsigned count;
	uint32_t election_ms;
	bool is_virtual;        /* its time; otherwise other threads run beside the world */
	uint64_t segment_bytes; /* of members that start from now on; 0: the default */
	struct blx__lab_member members[BLX_TESTCLUSTER_MEMBERS_MAX];
	struct sim_env clients[BLX__LAB_CLIENTS];
};

/* opts has no defaults left. story is borrowed, and may be NULL. */
void blx__lab_init(struct blx__lab *lab, const blx_testcluster_opts *opts, FILE *story);
/* No client may have a connection. */
void blx__lab_finish(struct blx__lab *lab);

/* Founds the cluster, and runs the world until all members follow a leader. */
int blx__lab_found(struct blx__lab *lab, blx_error *error);

/* Sets the wall clocks of the members. */
void blx__lab_set_wall(struct blx__lab *lab, int64_t wall_ms);

/* Starts a member that is down. After an error it is still down. */
int blx__lab_start(struct blx__lab *lab, unsigned index, blx_error *error);

/* Gives a member that runs a driver, also for its later starts. opts is checked already. */
int blx__lab_add_driver(
	struct blx__lab *lab, unsigned index, const blx_driver_opts *opts, blx_error *error);

/* Begins the graceful stop of a member, if it runs. When is_shut is set, call blx__lab_end(). */
void blx__lab_shut(struct blx__lab_member *member);

/* Ends the process of a member at once, if it runs. */
void blx__lab_end(struct blx__lab *lab, unsigned index, enum sim_end how);

/* Pauses the process of a member or a client. It does not shorten an earlier pause. */
void blx__lab_pause(struct sim_env *env, uint64_t for_ns);

/* Cuts or restores the link between two hosts, in both directions. */
void blx__lab_cut(struct blx__lab *lab, unsigned host, unsigned other, bool is_cut);

/* Cuts or restores the links between a host and all other members. */
void blx__lab_isolate(struct blx__lab *lab, unsigned host, bool is_cut);

/* Returns whether a majority reaches and follows a leader. */
bool blx__lab_leader(struct blx__lab *lab, unsigned *ret_index);

#endif
