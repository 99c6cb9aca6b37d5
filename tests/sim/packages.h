/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the hosts have installed before any service is defined. With SIM_FAULT_ENABLED, units run on
 * several hosts without a gate, and start again at each boot. With SIM_FAULT_MISSING, some hosts
 * lack a unit, or do not allow it.
 *
 * A first start waits only for nodes, and only from BLX__FORMAT_HOST_REPORTS on. So the packages
 * come when all initial members are nodes of such a cluster. An operator who adopts a unit, forces
 * a start, removes a node or erases its lease has disabled the other copies.
 */
#ifndef SIM_PACKAGES_H
#define SIM_PACKAGES_H

#include "cluster.h"
#include "store/watch/history.h"

struct sim_packages {
	struct sim_cluster *cluster; /* borrowed */
	struct blx__rng rng;
	bool is_due;
	uint64_t enabled; /* counters, of units on hosts */
	uint64_t missing;
};

void sim_packages_init(struct sim_packages *packages, struct sim_cluster *cluster);

/* Installs them if the member's replica allows that. Returns false while operators must wait. */
bool sim_packages_install(struct sim_packages *packages, const struct sim_member *member);

/* Some member was the first to apply this. */
void sim_packages_see(struct sim_packages *packages, const struct blx__change *change);

/* Stops and disables the copies of the unit that run outside the cluster's control. */
void sim_packages_disable(struct sim_packages *packages, unsigned unit);

/* Returns whether the host is a node of the leader's cluster, is up, and can run the unit. */
bool sim_host_can_run(
	const struct sim_member *host, const struct sim_member *leader, unsigned unit);

/* Returns whether a host has lost its disk, so that its node may never confirm a gate. */
bool sim_cluster_has_lost_host(const struct sim_cluster *cluster);

#endif
