/* SPDX-License-Identifier: Apache-2.0 */
#include "conditions.h"

#include "address.h"
#include "cluster/member/impl.h"
#include "groups.h"

/* The first faults of the nemesis are those of the network. One may end between two updates. */
#define NET_FAULTS 5

/* A replica lags if it lacks what was applied two such intervals ago. The log of a run may be so
 * short that a member needs one snapshot after the other. */
#define MARK_NS (500 * SIM_MS)

static bool is_slow(const struct sim_cluster *cluster, unsigned from, unsigned to)
{
	return cluster->net.links[from][to].latency_ns !=
		       sim_plan_latency_ns(cluster->plan, from, to) ||
	       cluster->net.links[from][to].jitter_ns != cluster->plan->jitter_ns;
}

static enum sim_condition condition_of_links(const struct sim_member *host, unsigned leader)
{
	const struct sim_cluster *cluster = host->cluster;
	bool is_deaf = cluster->net.links[leader][host->number].cut;
	bool is_mute = cluster->net.links[host->number][leader].cut;

	if (host->number == leader) {
		return SIM_HOST_SOUND;
	}
	if (is_deaf && is_mute) {
		return SIM_HOST_SILENT;
	}
	return is_deaf || is_mute || is_slow(cluster, leader, host->number) ||
			       is_slow(cluster, host->number, leader)
		       ? SIM_HOST_ERRATIC
		       : SIM_HOST_SOUND;
}

/* A fault counts if it has lasted beyond the last update. */
static enum sim_condition condition_of_member(const struct sim_conditions *conditions,
	const struct sim_member *host, const struct sim_member *leader)
{
	uint64_t last_ns = conditions->updated_ns;
	const struct sim_disk *disk = &host->env.disk;
	enum sim_condition links;

	if ((disk->faults & SIM_DISK_READ_ONLY) != 0) {
		return SIM_HOST_DISKLESS; /* its member ends at its first write */
	}
	if (!sim_member_is_up(host) || host->ghost || host->env.paused_until_ns > last_ns ||
		leader == NULL) {
		return host->state == SIM_MEMBER_STOPPING ? SIM_HOST_ERRATIC : SIM_HOST_SILENT;
	}
	links = condition_of_links(host, leader->number);
	if (links != SIM_HOST_SOUND) {
		return links;
	}
	if (host->env.queues[BLX__QUEUE_DISK].stall_until_ns > last_ns ||
		!sim_cluster_has(host->cluster, host)) {
		return SIM_HOST_ERRATIC;
	}
	if ((disk->faults & SIM_DISK_FULL) != 0 ||
		disk->capacity != host->cluster->plan->disk_bytes) {
		return SIM_HOST_DISKLESS;
	}
	return blx__raft_applied(blx__group_raft(host->node->group)) < conditions->indices[0]
		       ? SIM_HOST_ERRATIC
		       : SIM_HOST_SOUND;
}

static bool has_erratic_manager(const struct sim_manager *manager, uint64_t last_ns)
{
	bool is = manager->lost_until_ns > last_ns || manager->jobs.busy_until_ns > last_ns ||
		  manager->jobs.bus_until_ns > last_ns || sim_manager_shuts_down(manager);

	for (unsigned i = 0; !is && i < manager->copies->count; i++) {
		is = sim_address_keeper_hangs(&manager->list[i]);
	}
	return is;
}

/* No exclusive unit starts or is bound until the guard's countdown is over. The stops at its
 * beginning are judged like any other. */
static bool awaits_guard(struct sim_manager *manager)
{
	return sim_guard_is_ending(manager) &&
	       sim_manager_boot_ns(manager) > manager->guard.ended_ns + SIM_S;
}

/* A connection that was cut ends only when TCP gives up, and the member then dials again. */
static uint64_t reconnect_ns(const struct sim_plan *plan)
{
	return plan->give_up_ns + 2 * SIM_MS * plan->election_ms;
}

static void host_update(
	struct sim_conditions *conditions, struct sim_member *host, const struct sim_member *leader)
{
	struct sim_host_condition *condition = &conditions->hosts[host->number];
	enum sim_condition is = condition_of_member(conditions, host, leader);
	uint64_t now_ns = host->env.world->now_ns;
	bool is_new = is == SIM_HOST_SOUND &&
		      (!condition->has_sound_member || condition->incarnation != host->incarnation);

	condition->has_sound_member = is == SIM_HOST_SOUND;
	condition->was_away = is_new;
	condition->incarnation = host->incarnation;
	if (is != SIM_HOST_SILENT && has_erratic_manager(&host->manager, conditions->updated_ns)) {
		is = SIM_HOST_ERRATIC;
	}
	/* A host that is back gets no lease until its fence agent has a result. */
	if (is == SIM_HOST_SOUND && (awaits_guard(&host->manager) || condition->is_being_fenced)) {
		is = SIM_HOST_ERRATIC;
	}
	if (is_new) {
		condition->since_ns = now_ns + reconnect_ns(host->cluster->plan);
	} else if ((is != condition->is || is == SIM_HOST_ERRATIC) &&
		   condition->since_ns < now_ns) {
		condition->since_ns = now_ns;
	}
	condition->is = is;
}

/* A group of shards may have all its replicas on one member. */
static bool has_quorum(const struct sim_conditions *conditions, const struct sim_member *leader)
{
	struct sim_cluster *cluster = conditions->cluster;
	const struct blx__members *members = blx__group_members(leader->node->group);
	unsigned voters = 0;
	unsigned sound = 0;
	unsigned sound_voters = 0;

	for (unsigned i = 0; i < members->count; i++) {
		voters += members->list[i].role == BLX__VOTER;
	}
	for (unsigned i = 0; i < cluster->count; i++) {
		sound += conditions->hosts[i].has_sound_member;
		sound_voters += conditions->hosts[i].has_sound_member &&
				!conditions->hosts[i].was_away &&
				sim_cluster_votes(cluster, &cluster->members[i]);
	}
	if (cluster->groups != NULL && (cluster->groups->calm_ns == 0 || sound < members->count)) {
		return false;
	}
	return conditions->hosts[leader->number].has_sound_member && 2 * sound_voters > voters;
}

void sim_conditions_update(struct sim_conditions *conditions)
{
	struct sim_cluster *cluster = conditions->cluster;
	struct sim_member *leader = sim_cluster_leader(cluster);
	uint64_t net_faults = 0;
	uint64_t term = 0;
	uint64_t conf_index = 0;

	for (unsigned i = 0; i < cluster->count; i++) {
		host_update(conditions, &cluster->members[i], leader);
	}
	if (cluster->world->now_ns >= conditions->marked_ns + MARK_NS) {
		conditions->indices[0] = conditions->indices[1];
		conditions->indices[1] = cluster->checks.logs[0].last_index;
		conditions->marked_ns = cluster->world->now_ns;
	}
	for (unsigned i = 0; i < NET_FAULTS; i++) {
		net_faults += conditions->fault_counts[i];
	}
	leader = leader != NULL && has_quorum(conditions, leader) ? leader : NULL;
	if (leader != NULL) {
		term = blx__group_term(leader->node->group);
		conf_index = blx__raft_conf_index(blx__group_raft(leader->node->group));
	}
	if (leader == NULL || term != conditions->term || conf_index != conditions->conf_index ||
		net_faults != conditions->net_faults) {
		conditions->since_ns = cluster->world->now_ns + reconnect_ns(cluster->plan);
	}
	conditions->leader = leader;
	conditions->term = term;
	conditions->conf_index = conf_index;
	conditions->net_faults = net_faults;
	conditions->updated_ns = cluster->world->now_ns;
}
