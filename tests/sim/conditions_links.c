/* SPDX-License-Identifier: Apache-2.0 */
/* See conditions.h. A fault of a link may begin and end between two updates, so its end is tapped.
 */
#include "availability.h"

#include "cluster/member/impl.h"

/* A connection that was cut ends only when TCP gives up, and the member then dials again. */
static uint64_t reconnect_ns(const struct sim_plan *plan)
{
	return plan->give_up_ns + 2 * SIM_MS * plan->election_ms;
}

static bool is_bad(const struct sim_cluster *cluster, unsigned from, unsigned to)
{
	const struct sim_link *link = &cluster->net.links[from][to];

	return link->cut || link->latency_ns != sim_plan_latency_ns(cluster->plan, from, to) ||
	       link->jitter_ns != cluster->plan->jitter_ns || link->loss != 0;
}

bool sim_links_update(struct sim_conditions *conditions)
{
	const struct sim_cluster *cluster = conditions->cluster;
	bool has_bad = false;

	for (unsigned a = 0; a < cluster->count; a++) {
		for (unsigned b = 0; b < a; b++) {
			struct sim_link_condition *link = &conditions->links[a][b];
			bool was_bad = link->is_bad;

			link->is_bad = is_bad(cluster, a, b) || is_bad(cluster, b, a);
			if (was_bad && !link->is_bad) {
				link->mended_ns = cluster->world->now_ns;
			}
			conditions->links[b][a] = *link;
			has_bad =
				has_bad || link->is_bad || link->mended_ns > conditions->updated_ns;
		}
	}
	return has_bad;
}

bool sim_links_are_cut(const struct sim_conditions *conditions, unsigned host)
{
	const struct sim_cluster *cluster = conditions->cluster;
	bool are = true;

	for (unsigned i = 0; are && i < cluster->count; i++) {
		are = i == host ||
		      (cluster->net.links[host][i].cut && cluster->net.links[i][host].cut &&
			      conditions->links[host][i].mended_ns < conditions->updated_ns);
	}
	return are;
}

static bool has_heard(
	const struct sim_member *member, const struct sim_member *from, uint64_t since_ns)
{
	uint64_t heard_ns;

	if (member->node == NULL || from->node == NULL || !sim_member_is_up(member)) {
		return false;
	}
	heard_ns = blx__peers_heard_ns(
		blx__group_info(member->node->group)->peers, from->node->identity.id);
	return heard_ns != 0 &&
	       (blx__group_now_ns(member->node->group) - heard_ns) / 9 * 10 + since_ns <
		       member->env.world->now_ns;
}

/* The time to reconnect ends early when the two members have heard each other. */
static uint64_t connected_ns(const struct sim_conditions *conditions, unsigned a, unsigned b)
{
	const struct sim_cluster *cluster = conditions->cluster;
	uint64_t now_ns = cluster->world->now_ns;
	uint64_t back_ns = sim_later_ns(conditions->links[a][b].mended_ns,
		sim_later_ns(conditions->hosts[a].woke_ns, conditions->hosts[b].woke_ns));

	return a == b || now_ns > back_ns + reconnect_ns(cluster->plan) ||
			       (has_heard(&cluster->members[a], &cluster->members[b], back_ns) &&
				       has_heard(
					       &cluster->members[b], &cluster->members[a], back_ns))
		       ? back_ns
		       : now_ns;
}

struct sim_finding sim_links_examine(
	const struct sim_conditions *conditions, unsigned host, unsigned peer)
{
	const struct sim_cluster *cluster = conditions->cluster;
	const struct sim_link_condition *link = &conditions->links[host][peer];
	struct sim_finding found = conditions->hosts[host].process;

	if (found.is == SIM_HOST_SILENT) {
		return found;
	}
	if (cluster->net.links[host][peer].cut && cluster->net.links[peer][host].cut) {
		found.is = SIM_HOST_SILENT;
		found.excuse = SIM_EXCUSE_HOST_FAULT;
		sim_restart_at(&found.since, link->mended_ns, found.excuse);
	} else if (link->is_bad) {
		found.is = SIM_HOST_ERRATIC;
		found.excuse = SIM_EXCUSE_BAD_LINK;
		sim_restart_at(&found.since, cluster->world->now_ns, found.excuse);
	} else {
		sim_restart_at(
			&found.since, connected_ns(conditions, host, peer), SIM_EXCUSE_RECONNECT);
	}
	return found;
}

/* ---- the taps ------------------------------------------------------------------- */

__typeof__(sim_cluster_link_all) __real_sim_cluster_link_all;
__typeof__(sim_cluster_link_all) __wrap_sim_cluster_link_all;

void __wrap_sim_cluster_link_all(struct sim_cluster *cluster)
{
	struct sim_availability *judge = sim_availability_of(cluster);

	if (judge != NULL) {
		(void)sim_links_update(&judge->conditions);
	}
	__real_sim_cluster_link_all(cluster);
	if (judge != NULL) {
		(void)sim_links_update(&judge->conditions);
	}
}

__typeof__(sim_net_reset) __real_sim_net_reset;
__typeof__(sim_net_reset) __wrap_sim_net_reset;

void __wrap_sim_net_reset(struct sim_net *net, unsigned a, unsigned b)
{
	struct sim_cluster *cluster = blx__container_of(net, struct sim_cluster, net);
	struct sim_availability *judge = sim_availability_of(cluster);

	if (judge != NULL && a != b) {
		judge->conditions.links[a][b].mended_ns = cluster->world->now_ns;
		judge->conditions.links[b][a].mended_ns = cluster->world->now_ns;
	}
	__real_sim_net_reset(net, a, b);
}
