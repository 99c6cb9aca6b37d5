/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Synchronous replication, which tells the cluster of its copies as docs/design/data.md asks. A
 * write waits while a copy that is in sync cannot get it, until the call that outdates the copy has
 * succeeded. A copy is in sync from before the call that makes it current.
 *
 * The calls may be late, or have no known outcome. Only their conditions keep the record right.
 */
#include "data_operator.h"

#include "availability.h"
#include "meddler.h"

#include <stdio.h>

#define REPLICAS 3

static bool is_reachable(const struct sim_cluster *cluster, unsigned from, unsigned to)
{
	return !cluster->members[to].manager.is_off && !cluster->net.links[from][to].cut &&
	       !cluster->net.links[to][from].cut;
}

bool sim_replication_is_ready(struct sim_dataset *set, unsigned host)
{
	struct sim_cluster *cluster = set->all->cluster;

	if (!sim_dataset_is_replicated(set)) {
		return true;
	}
	for (unsigned i = 0; i < cluster->count; i++) {
		struct sim_member *peer = &cluster->members[i];

		if (sim_host_named(cluster, peer->name) != peer) {
			set->in_sync &= ~(1U << i);
		} else if (!is_reachable(cluster, host, i) ||
			   (!peer->manager.calm && sim_chance(&set->all->rng, 15))) {
			set->broken |= 1U << i;
		}
	}
	set->in_sync |= 1U << host;
	set->broken &= set->in_sync & ~(1U << host);
	return set->broken == 0;
}

/* Only DRBD passes on each stamp, and has the same inodes. */
void sim_replication_send(struct sim_dataset *set, unsigned host)
{
	const struct fake_dir *from = sim_dataset_own(set, host);

	for (unsigned i = 0; i < set->all->cluster->count; i++) {
		if (i != host && (set->in_sync >> i & 1) != 0) {
			struct fake_dir *to = sim_dataset_own(set, i);

			to->writes = from->writes;
			to->facts.exists = true;
			to->facts.is_empty = from->facts.is_empty;
			to->facts = set->kind == BLX__DATA_DRBD ? from->facts : to->facts;
		}
	}
}

/* ---- the calls ------------------------------------------------------------------ */

static bool tell(struct sim_replication *replication, unsigned host, unsigned peer, int state,
	struct sim_call *call)
{
	const struct sim_member *members = replication->set->all->cluster->members;

	replication->peer = peer;
	call->data_state = state;
	(void)snprintf(call->if_owner, sizeof call->if_owner, "%s", members[host].name);
	return sim_call_at(
		call, SIM_SERVICE_SET_DATA_STATE, replication->set->name, members[peer].name);
}

/* Returns a node to bring up to date; SIM_HOSTS_MAX: none. */
static unsigned peer_to_sync(
	const struct sim_dataset *set, unsigned host, const struct blx__service *service)
{
	const struct sim_cluster *cluster = set->all->cluster;

	for (unsigned i = 0; service->data_stamp.id != 0 && service->data_nodes_count < REPLICAS &&
			     i < cluster->count;
		i++) {
		if (i != host && sim_datasets_has_node(set->all, i) &&
			is_reachable(cluster, host, i) &&
			!blx__data_is_current(service, cluster->members[i].name)) {
			return i;
		}
	}
	return SIM_HOSTS_MAX;
}

static bool on_choose(struct sim_user *user, struct sim_member *member, struct sim_call *call)
{
	static struct blx__service service;
	struct sim_replication *replication = (struct sim_replication *)user;
	struct sim_dataset *set = replication->set;
	unsigned host = sim_dataset_is_replicated(set) ? sim_dataset_runner(set) : SIM_HOSTS_MAX;
	unsigned peer;

	if (host == SIM_HOSTS_MAX) {
		return false;
	}
	if (!sim_replication_is_ready(set, host)) {
		return tell(replication, host, (unsigned)__builtin_ctz(set->broken),
			BLX_DATA_OUTDATED, call);
	}
	call->if_revision = sim_record_read(member, BLX_RECORD_SERVICE, set->name, &service);
	peer = peer_to_sync(set, host, &service);
	if (peer == SIM_HOSTS_MAX) {
		return false;
	}
	fake_data_copy(&member->cluster->data_dirs, sim_dataset_own(set, peer),
		sim_dataset_own(set, host), set->kind == BLX__DATA_DRBD);
	set->in_sync |= 1U << peer;
	return tell(replication, host, peer, BLX_DATA_CURRENT, call);
}

/* BLX_ENOENT: the peer is neither a node nor listed. */
static uint64_t on_result(struct sim_user *user, const struct sim_call *call, int code)
{
	struct sim_replication *replication = (struct sim_replication *)user;

	if (call->data_state == BLX_DATA_OUTDATED && (code == 0 || code == BLX_ENOENT)) {
		replication->set->in_sync &= ~(1U << replication->peer);
		replication->set->all->counters[SIM_DATA_OUTDATED]++;
	}
	return sim_spread(&user->guest.rng, 10, 800) * SIM_MS;
}

void sim_replication_init(struct sim_replication *replication, struct sim_guests *guests,
	struct sim_dataset *set, unsigned number)
{
	*replication = (struct sim_replication){
		.user = {.choose = on_choose, .take = on_result, .idle_ns = 200 * SIM_MS},
		.set = set};
	sim_user_init(&replication->user, guests, "replication", number);
}
