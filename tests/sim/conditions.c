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

static enum sim_excuse trouble_of_links(const struct sim_member *host, unsigned leader)
{
	const struct sim_cluster *cluster = host->cluster;
	bool is_deaf = cluster->net.links[leader][host->number].cut;
	bool is_mute = cluster->net.links[host->number][leader].cut;

	if (host->number == leader) {
		return SIM_JUDGED;
	}
	if (is_deaf && is_mute) {
		return SIM_EXCUSE_HOST_FAULT;
	}
	return is_deaf || is_mute || is_slow(cluster, leader, host->number) ||
			       is_slow(cluster, host->number, leader)
		       ? SIM_EXCUSE_BAD_LINK
		       : SIM_JUDGED;
}

/* A condition with its cause. */
struct finding {
	enum sim_condition is;
	enum sim_excuse excuse;
};

static struct finding finding_of(enum sim_excuse excuse)
{
	return (struct finding){.excuse = excuse,
		.is = excuse == SIM_JUDGED              ? SIM_HOST_SOUND
		      : excuse == SIM_EXCUSE_HOST_FAULT ? SIM_HOST_SILENT
							: SIM_HOST_ERRATIC};
}

/* A fault counts if it has lasted beyond the last update. */
static struct finding examine_member(const struct sim_conditions *conditions,
	const struct sim_member *host, const struct sim_member *leader)
{
	static const struct finding diskless = {SIM_HOST_DISKLESS, SIM_EXCUSE_HOST_FAULT};
	uint64_t last_ns = conditions->updated_ns;
	const struct sim_disk *disk = &host->env.disk;
	enum sim_excuse links;

	if ((disk->faults & SIM_DISK_READ_ONLY) != 0) {
		return diskless; /* its member ends at its first write */
	}
	if (!sim_member_is_up(host) || host->ghost || host->env.paused_until_ns > last_ns ||
		leader == NULL) {
		return finding_of(host->state == SIM_MEMBER_STOPPING ? SIM_EXCUSE_MEMBER_LEAVES
								     : SIM_EXCUSE_HOST_FAULT);
	}
	links = trouble_of_links(host, leader->number);
	if (links != SIM_JUDGED) {
		return finding_of(links);
	}
	if (host->env.queues[BLX__QUEUE_DISK].stall_until_ns > last_ns) {
		return finding_of(SIM_EXCUSE_SLOW_DISK);
	}
	if (!sim_cluster_has(host->cluster, host)) {
		return finding_of(SIM_EXCUSE_MEMBER_LEAVES);
	}
	if ((disk->faults & SIM_DISK_FULL) != 0 ||
		disk->capacity != host->cluster->plan->disk_bytes) {
		return diskless;
	}
	return finding_of(
		blx__raft_applied(blx__group_raft(host->node->group)) < conditions->indices[0]
			? SIM_EXCUSE_REPLICA_LAGS
			: SIM_JUDGED);
}

static bool has_erratic_manager(const struct sim_manager *manager, uint64_t last_ns)
{
	bool is = manager->lost_until_ns > last_ns || manager->jobs.busy_until_ns > last_ns ||
		  manager->jobs.bus_until_ns > last_ns;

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

static struct finding examine_manager(
	const struct sim_conditions *conditions, struct sim_member *host, struct finding member)
{
	if (member.is != SIM_HOST_SILENT && sim_manager_shuts_down(&host->manager)) {
		return finding_of(SIM_EXCUSE_SHUTDOWN);
	}
	if (member.is != SIM_HOST_SILENT &&
		has_erratic_manager(&host->manager, conditions->updated_ns)) {
		return finding_of(SIM_EXCUSE_MANAGER_HANGS);
	}
	if (member.is == SIM_HOST_SOUND && awaits_guard(&host->manager)) {
		return finding_of(SIM_EXCUSE_GUARD_COUNTDOWN);
	}
	if (member.is == SIM_HOST_SOUND && conditions->hosts[host->number].is_being_fenced) {
		return finding_of(SIM_EXCUSE_FENCE_AGENT);
	}
	return member;
}

static void host_update(
	struct sim_conditions *conditions, struct sim_member *host, const struct sim_member *leader)
{
	struct sim_host_condition *condition = &conditions->hosts[host->number];
	struct finding found = examine_member(conditions, host, leader);
	uint64_t now_ns = host->env.world->now_ns;
	bool is_new = found.is == SIM_HOST_SOUND &&
		      (!condition->has_sound_member || condition->incarnation != host->incarnation);

	condition->has_sound_member = found.is == SIM_HOST_SOUND;
	condition->was_away = is_new;
	condition->incarnation = host->incarnation;
	found = examine_manager(conditions, host, found);
	if (is_new) {
		sim_restart_at(&condition->since, now_ns + reconnect_ns(host->cluster->plan),
			SIM_EXCUSE_HOST_RETURNS);
	} else if (found.is != condition->is || found.is == SIM_HOST_ERRATIC) {
		sim_restart_at(&condition->since, now_ns,
			sim_first_excuse(found.excuse, condition->excuse));
	}
	condition->is = found.is;
	condition->excuse = found.excuse;
}

/* A group of shards may have all its replicas on one member. */
static enum sim_excuse examine_quorum(
	const struct sim_conditions *conditions, const struct sim_member *leader)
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
	if (!conditions->hosts[leader->number].has_sound_member || 2 * sound_voters <= voters) {
		return SIM_EXCUSE_NO_QUORUM;
	}
	return cluster->groups != NULL && (cluster->groups->calm_ns == 0 || sound < members->count)
		       ? SIM_EXCUSE_UNSETTLED_SHARDS
		       : SIM_JUDGED;
}

void sim_conditions_update(struct sim_conditions *conditions)
{
	struct sim_cluster *cluster = conditions->cluster;
	struct sim_member *leader = sim_cluster_leader(cluster);
	uint64_t net_faults = 0;
	uint64_t term = 0;
	uint64_t conf_index = 0;
	enum sim_excuse excuse;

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
	excuse = leader != NULL ? examine_quorum(conditions, leader) : SIM_EXCUSE_NO_QUORUM;
	leader = excuse == SIM_JUDGED ? leader : NULL;
	if (leader != NULL) {
		term = blx__group_term(leader->node->group);
		conf_index = blx__raft_conf_index(blx__group_raft(leader->node->group));
	}
	if (term != conditions->term || conf_index != conditions->conf_index) {
		excuse = sim_first_excuse(excuse, SIM_EXCUSE_NEW_LEADER);
	}
	if (net_faults != conditions->net_faults) {
		excuse = sim_first_excuse(excuse, SIM_EXCUSE_NET_FAULT);
	}
	if (excuse != SIM_JUDGED) {
		conditions->since = (struct sim_restart){
			.at_ns = cluster->world->now_ns + reconnect_ns(cluster->plan),
			.excuse = excuse};
	}
	conditions->leader = leader;
	conditions->term = term;
	conditions->conf_index = conf_index;
	conditions->net_faults = net_faults;
	conditions->updated_ns = cluster->world->now_ns;
}

enum sim_excuse sim_conditions_excuse(
	const struct sim_conditions *conditions, unsigned host, uint64_t for_ns)
{
	struct sim_restart since = sim_conditions_since(conditions, host);

	if (conditions->leader == NULL) {
		return conditions->since.excuse;
	}
	return sim_first_excuse(conditions->hosts[host].excuse,
		since.at_ns + for_ns > conditions->updated_ns ? since.excuse : SIM_JUDGED);
}
