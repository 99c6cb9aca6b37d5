/* SPDX-License-Identifier: Apache-2.0 */
/* All members, the network between them, and what is known of the whole. */
#ifndef SIM_CLUSTER_H
#define SIM_CLUSTER_H

#include "checks.h"
#include "member.h"
#include "sim/world/net.h"
#include "plan.h"
#include "sim/world/world.h"

/* In a run with handles, this place is for the remote ones, and not for a member. */
#define SIM_CLIENT_HOST (SIM_HOSTS_MAX - 2)

struct sim_call;

struct sim_cluster {
	struct sim_world *world;     /* borrowed */
	const struct sim_plan *plan; /* borrowed */
	struct sim_net net;
	struct sim_checks checks;
	struct sim_checks far_checks; /* of the members from plan->near on, if that is not 0 */
	struct sim_copies copies;
	struct fake_data data_dirs;
	struct sim_regions *regions; /* borrowed; NULL: all members are of one cluster */
	struct sim_vms *vms;         /* borrowed; NULL: the units are those of plain services */
	struct sim_groups *groups;   /* borrowed; NULL: there is only the system group */
	struct sim_handles *handles; /* borrowed; NULL: nobody uses the library's handles */
	struct sim_member members[SIM_HOSTS_MAX];
	unsigned count; /* that were ever made */
	bool over;      /* who stops now is not started again */

	bool are_guests_paused;    /* none of them gets a turn */
	uint64_t restored_ns;      /* when the cluster was restored from a backup; 0: never */
	uint64_t *scenario_counts; /* borrowed; by enum sim_scenario_counter */

	/* An operator's call of that enum sim_verb begins, or has ended with a code. May be NULL.
	 */
	void (*on_call)(const struct sim_call *call, int verb, const int *code, void *data);
	void *call_data;

	/* A member's process is no more. May be NULL. */
	void (*on_end)(struct sim_member *member, void *data);
	void *data;
};

/* Returns 1 for a member of the second cluster, and otherwise 0. */
static inline unsigned sim_cluster_side(const struct sim_cluster *cluster, unsigned number)
{
	return cluster->plan->near > 0 && number >= cluster->plan->near;
}

static inline struct sim_checks *sim_cluster_checks(struct sim_cluster *cluster, unsigned number)
{
	return sim_cluster_side(cluster, number) == 0 ? &cluster->checks : &cluster->far_checks;
}

/* Founded, and started. False: that failed, and the world says how. */
bool sim_cluster_create(
	struct sim_cluster *cluster, struct sim_world *world, const struct sim_plan *plan);
void sim_cluster_finish(struct sim_cluster *cluster);

/* The one that leads in the greatest term; NULL: none. */
struct sim_member *sim_cluster_leader(struct sim_cluster *cluster);

/* Any that is up; NULL: none. */
struct sim_member *sim_cluster_any(struct sim_cluster *cluster, struct blx__rng *rng);

/* A slot for one more member; NULL: there is none left. */
struct sim_member *sim_cluster_spare(struct sim_cluster *cluster);

/* The place that members leave to an impostor; NULL: there is none in this run. */
struct sim_member *sim_cluster_impostor(struct sim_cluster *cluster);

/* Is it, by the configuration of the leader, a member that has the whole log? */
bool sim_cluster_has(struct sim_cluster *cluster, const struct sim_member *member);
bool sim_cluster_votes(struct sim_cluster *cluster, const struct sim_member *member);

void sim_cluster_link_all(struct sim_cluster *cluster);

/* Who is what, when nobody leads. */
void sim_cluster_tell_leaderless(const struct sim_cluster *cluster, char *ret_why, size_t size);

/* All that are in the configuration are up, have applied the same, and nothing is left to
 * do. Else says what is missing. */
bool sim_cluster_settled(struct sim_cluster *cluster, char *ret_why, size_t size);

#endif
