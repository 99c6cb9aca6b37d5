/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With --copies, the operators change one deployment instead of services, and drain nodes. Each of
 * its versions is a unit that all copies share. One of these units never starts, or with --site may
 * never pass its check instead.
 *
 * No withdrawal may leave fewer healthy copies than the record promises. A bad version may never be
 * complete, and its failure comes with its revert. When the faults are over, a good version must
 * reach each node, and a bad one that follows must fail.
 */
#ifndef SIM_DEPLOYER_H
#define SIM_DEPLOYER_H

#include "calls.h"
#include "cluster.h"
#include "store/record/deployment/deployment.h"
#include "store/watch/history.h"

#define SIM_DEPLOYMENT "app"

struct sim_deployer {
	struct sim_cluster *cluster; /* borrowed */
	uint64_t ready;              /* a bit for the number of each ready copy */
	uint64_t ready_ns[64];       /* since when */
	int64_t promise;             /* of the record */
	unsigned first_unit;
	int64_t good; /* the versions of the end; 0: not seen yet */
	int64_t bad;
};

/* Call when the cluster exists. */
void sim_deployer_begin(struct sim_deployer *deployer, struct sim_cluster *cluster);

/* These return false if there is nothing to change. The second one is for the end of a run. */
bool sim_deployer_choose(struct sim_deployer *deployer, struct blx__rng *rng,
	const struct sim_member *member, struct sim_call *call);
bool sim_deployer_conclude(
	struct sim_deployer *deployer, const struct sim_member *member, struct sim_call *call);

/* copies 0: one on each node. Returns false if the deployment has that many. */
bool sim_deployer_scale(const struct sim_member *member, unsigned copies, struct sim_call *call);

/* Returns the revision; 0: there is no record, and *ret_record is zeroed. */
uint64_t sim_deployment_read(const struct sim_member *member, struct blx__deployment *ret_record);

/* Some member was the first to apply this. */
void sim_deployer_see(struct sim_deployer *deployer, const struct blx__change *change);

/* Returns whether the end is reached. If not, says why. */
bool sim_deployer_done(
	struct sim_deployer *deployer, const struct sim_member *leader, char *ret_why, size_t size);

#endif
