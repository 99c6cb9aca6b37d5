/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The library's own handles in a run. A remote handle has its loop on a host of its own, and dials
 * the sockets of the members. Its blocking calls run on threads in virtual time
 * (testing/scheduler.h). A local handle is that of a program which embeds a member.
 */
#ifndef BLX_SIM_HANDLES_H
#define BLX_SIM_HANDLES_H

#include "cluster.h"
#include "sim/testing/scheduler.h"

#include <blixard/call.h>
#include <blixard/client.h>

struct sim_handles {
	struct sim_cluster *cluster; /* borrowed */
	struct sim_env *host;        /* borrowed; of the remote handles */
	struct blx__scheduler scheduler;
	unsigned refs;
	unsigned ids;                         /* that blx_id_make() has made */
	blx_client *locals[SIM_HOSTS_MAX];    /* owned; by member; may be NULL */
	unsigned incarnations[SIM_HOSTS_MAX]; /* of the members, when these were created */
};

/* Returns those of the cluster. Take the first reference before its members start. While there is
 * one, pthread_create() starts threads in virtual time. */
struct sim_handles *sim_handles_ref(struct sim_cluster *cluster);

/* Call after the hosts have ended. A thread that still waits never runs again. */
void sim_handles_unref(struct sim_handles *handles);

/* Returns a new id for a migration. The judges know an operator's by SIM_ID_PREFIX. */
#define SIM_ID_PREFIX "m0"
void sim_handles_make_id(struct sim_handles *handles, char ret_id[BLX_ID_SIZE]);

/* Opens a remote handle for the cluster of this member, which it tries first. Blocks, as
 * blx_client_free() does. */
int sim_handles_open(struct sim_handles *handles, const struct sim_member *first,
	blx_client **ret_client, blx_error *error);

/* Returns the local handle of a member, valid until its process ends. Call as that process. */
blx_client *sim_handles_local(struct sim_handles *handles, struct sim_member *member);

#endif
