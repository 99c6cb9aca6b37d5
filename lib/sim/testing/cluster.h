/* SPDX-License-Identifier: Apache-2.0 */
/* Internals of blx_testcluster: the members, what runs their world, and the open handles. */
#ifndef BLX_TESTING_CLUSTER_H
#define BLX_TESTING_CLUSTER_H

#include "sim/testing/lab.h"
#include "sim/testing/pacer.h"
#include "sim/testing/scheduler.h"

#include <blixard/testcluster.h>

struct blx_testcluster {
	struct blx__lab lab;
	bool is_virtual;
	struct blx__scheduler scheduler; /* in virtual time */
	struct blx__pacer pacer;         /* in real time */
	uint64_t born_ns;
	struct blx__list handles;
};

/* Like blx_testcluster_create(). story is borrowed, and may be NULL. */
int blx__cluster_create(const blx_testcluster_opts *opts, FILE *story,
	blx_testcluster **ret_cluster, blx_error *error);
/* Closes the open handles first. */
void blx__cluster_destroy(blx_testcluster *cluster);

/* Returns 0, or BLX_EINVAL if the calling thread has another time than the cluster. */
int blx__cluster_check_thread(const blx_testcluster *cluster, blx_error *error);

/* Between these two, the calling thread may use lab and handles. Not in an event. */
void blx__cluster_enter(blx_testcluster *cluster);
void blx__cluster_leave(blx_testcluster *cluster);

struct blx__cluster_dial {
	unsigned host;  /* among the clients of the lab; 0 in real time */
	unsigned first; /* index of a member */
	bool is_only;   /* the handle tries no other member */
};

/* Opens a handle. opts may be NULL. */
int blx__cluster_open(blx_testcluster *cluster, const struct blx__cluster_dial *dial,
	const blx_client_opts *opts, blx_client **ret_client, blx_error *error);

#endif
