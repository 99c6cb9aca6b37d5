/* SPDX-License-Identifier: Apache-2.0 */
/* See conditions.h. */
#include "conditions.h"

#include "cluster/group/stats.h"
#include "cluster/member/impl.h"
#include "groups.h"
#include "store/kv/path.h"
#include "store/record/table/fields.h"

/* A replica lags if it lacks what was applied two such intervals ago. The log of a run may be so
 * short that a member needs one snapshot after the other. */
#define MARK_NS (500 * SIM_MS)

static uint64_t now_of(const struct sim_conditions *conditions)
{
	return conditions->cluster->world->now_ns;
}

static unsigned count_groups(const struct sim_cluster *cluster)
{
	return 1 + (cluster->plan->has_sharded_services ? cluster->plan->groups : 0);
}

/* ---- quorums -------------------------------------------------------------------- */

static void note_lags(struct sim_conditions *conditions, unsigned group)
{
	struct sim_cluster *cluster = conditions->cluster;
	struct sim_quorum *quorum = &conditions->groups[group];

	for (unsigned i = 0; i < cluster->count; i++) {
		const struct blx__replica *replica =
			sim_groups_replica(&cluster->members[i], group);
		bool is_hidden =
			cluster->groups != NULL && sim_lag_hides(cluster->groups, i, group);

		if (is_hidden) {
			conditions->injected_ns = now_of(conditions);
		}
		if (is_hidden || replica == NULL ||
			blx__raft_applied(blx__group_raft(replica->group)) < quorum->marks[0]) {
			quorum->lagged_ns[i] = now_of(conditions);
		}
	}
}

/* Of the voters of a group. */
struct votes {
	unsigned all;
	unsigned heard; /* that may reach the leader */
	unsigned sound;
	struct sim_restart since[SIM_HOSTS_MAX]; /* of the sound ones, the earliest first */
};

static void votes_add(struct votes *votes, struct sim_restart since)
{
	unsigned at = votes->sound++;

	for (; at > 0 && votes->since[at - 1].at_ns > since.at_ns; at--) {
		votes->since[at] = votes->since[at - 1];
	}
	votes->since[at] = since;
}

static struct votes votes_of(
	const struct sim_conditions *conditions, unsigned group, const struct sim_member *leader)
{
	struct blx__group *led = sim_groups_replica(leader, group)->group;
	const struct blx__members *members = blx__group_members(led);
	struct votes votes = {.all = 0};

	for (unsigned i = 0; i < members->count; i++) {
		votes.all += members->list[i].role == BLX__VOTER;
	}
	for (unsigned i = 0; i < conditions->cluster->count; i++) {
		const struct sim_member *host = &conditions->cluster->members[i];
		const struct blx__member *listed =
			host->node != NULL ? blx__group_member(led, host->node->identity.id) : NULL;
		struct sim_finding found = sim_links_examine(conditions, i, leader->number);
		uint64_t lagged_ns = conditions->groups[group].lagged_ns[i];

		if (listed == NULL || listed->role != BLX__VOTER) {
			continue;
		}
		votes.heard += found.is != SIM_HOST_SILENT;
		sim_restart_at(&found.since, lagged_ns, SIM_EXCUSE_REPLICA_LAGS);
		if (found.is == SIM_HOST_SOUND && lagged_ns < now_of(conditions)) {
			votes_add(&votes, found.since);
		}
	}
	return votes;
}

static void note_leader(
	struct sim_conditions *conditions, unsigned group, struct sim_member *leader)
{
	struct sim_quorum *quorum = &conditions->groups[group];
	struct blx__group *led = sim_groups_replica(leader, group)->group;
	uint64_t conf_index = blx__raft_conf_index(blx__group_raft(led));

	if (blx__group_term(led) != quorum->term || conf_index != quorum->conf_index) {
		sim_restart_at(&quorum->since,
			now_of(conditions) + sim_repeat_ns(conditions->cluster),
			SIM_EXCUSE_NEW_LEADER);
		quorum->possible_ns = now_of(conditions);
		conditions->elected_ns = now_of(conditions);
	}
	if (blx__group_disk_stats(led).is_late) {
		conditions->held_ns = now_of(conditions);
	}
	conditions->elections += blx__group_term(led) != quorum->term;
	quorum->term = blx__group_term(led);
	quorum->conf_index = conf_index;
}

/* A majority may come and go between two updates, so this counts what has arrived since. */
static bool may_have_led(const struct sim_conditions *conditions, const struct sim_quorum *quorum)
{
	const struct sim_member *leader = quorum->last_leader;
	unsigned heard = 0;

	if (leader == NULL) {
		return false;
	}
	for (unsigned i = 0; i < conditions->cluster->count; i++) {
		const struct sim_link *link = &conditions->cluster->net.links[i][leader->number];

		heard += (quorum->last_voters >> i & 1) != 0 &&
			 (i == leader->number ? quorum->last_wake_ns < now_of(conditions)
					      : link->arrived_ns > conditions->updated_ns);
	}
	return 2 * heard > quorum->last_count;
}

static void note_voters(
	const struct sim_cluster *cluster, struct sim_quorum *quorum, struct blx__group *led)
{
	quorum->last_count = blx__members_voters(blx__group_members(led));
	quorum->last_voters = 0;
	for (unsigned i = 0; i < cluster->count; i++) {
		const struct blx__node *node = cluster->members[i].node;
		const struct blx__member *listed =
			node != NULL ? blx__group_member(led, node->identity.id) : NULL;

		quorum->last_voters |= (unsigned)(listed != NULL && listed->role == BLX__VOTER)
				       << i;
	}
}

static void note_last_leader(struct sim_conditions *conditions, unsigned group)
{
	struct sim_quorum *quorum = &conditions->groups[group];
	uint64_t term = 0;

	quorum->last_leader = NULL;
	for (unsigned i = 0; i < conditions->cluster->count; i++) {
		const struct sim_member *host = &conditions->cluster->members[i];
		bool runs = sim_member_is_up(host) ||
			    (host->state == SIM_MEMBER_STOPPING && host->node != NULL);
		const struct blx__replica *replica =
			runs && !host->ghost ? blx__shards_replica(&host->node->shards, group)
					     : NULL;

		if (replica != NULL && blx__group_is_running(replica->group) &&
			blx__group_is_leader(replica->group) &&
			blx__group_term(replica->group) > term) {
			term = blx__group_term(replica->group);
			quorum->last_leader = host;
			quorum->last_wake_ns = host->env.paused_until_ns;
			note_voters(conditions->cluster, quorum, replica->group);
		}
	}
}

static void quorum_update(struct sim_conditions *conditions, unsigned group)
{
	struct sim_cluster *cluster = conditions->cluster;
	struct sim_quorum *quorum = &conditions->groups[group];
	struct sim_member *leader = group == BLX__SYSTEM_GROUP
					    ? sim_cluster_leader(cluster)
					    : sim_groups_leader(cluster->groups, group);
	struct sim_finding own = {.is = SIM_HOST_SILENT};
	struct votes votes = {.all = 0};

	if (leader != NULL && sim_groups_replica(leader, group) != NULL) {
		note_leader(conditions, group, leader);
		votes = votes_of(conditions, group, leader);
		own = conditions->hosts[leader->number].process;
	}
	if ((own.is != SIM_HOST_SILENT && 2 * votes.heard > votes.all) ||
		may_have_led(conditions, quorum) ||
		quorum->last_index != cluster->checks.logs[group].last_index) {
		quorum->possible_ns = now_of(conditions);
	}
	note_last_leader(conditions, group);
	/* A leader may come and go between two updates. */
	if (cluster->checks.logs[group].elected_ns > quorum->possible_ns) {
		quorum->possible_ns = cluster->checks.logs[group].elected_ns;
	}
	quorum->last_index = cluster->checks.logs[group].last_index;
	if (own.is == SIM_HOST_SOUND && 2 * votes.sound > votes.all) {
		quorum->leader = leader;
		sim_restart_merge(&quorum->since, own.since);
		sim_restart_merge(&quorum->since, votes.since[votes.all / 2]);
	} else {
		quorum->leader = NULL;
		quorum->since.excuse = SIM_EXCUSE_NO_QUORUM;
		sim_restart_at(&quorum->since, now_of(conditions), SIM_EXCUSE_NO_QUORUM);
	}
}

static const struct blx__shard_map *map_of(const struct sim_conditions *conditions)
{
	return conditions->cluster->plan->has_sharded_services
		       ? conditions->leader->node->shards.map
		       : NULL;
}

static void note_services(struct sim_conditions *conditions)
{
	const struct blx__shard_map *map = conditions->leader != NULL ? map_of(conditions) : NULL;

	for (unsigned i = 0; map != NULL && i < count_groups(conditions->cluster); i++) {
		if (blx__shard_map_has_services(map, i)) {
			conditions->groups[i].services_ns = now_of(conditions);
		}
	}
}

void sim_quorums_update(struct sim_conditions *conditions)
{
	bool is_marked = now_of(conditions) >= conditions->marked_ns + MARK_NS;

	for (unsigned i = 0; i < count_groups(conditions->cluster); i++) {
		struct sim_quorum *quorum = &conditions->groups[i];

		note_lags(conditions, i);
		quorum_update(conditions, i);
		if (is_marked) {
			quorum->marks[0] = quorum->marks[1];
			quorum->marks[1] = quorum->last_index;
		}
	}
	conditions->marked_ns = is_marked ? now_of(conditions) : conditions->marked_ns;
	conditions->leader = conditions->groups[BLX__SYSTEM_GROUP].leader;
	conditions->since = conditions->groups[BLX__SYSTEM_GROUP].since;
	note_services(conditions);
}

/* ---- sharded services ----------------------------------------------------------- */

/* A member acts on a slot only after it has confirmed its replica. */
static bool has_all_slots(const struct sim_member *member)
{
	const struct blx__catalog *catalog = &member->node->shards.catalog;

	return catalog->tree == NULL ||
	       blx__slots_count(&catalog->confirmed) == catalog->prefix.slots;
}

static bool has_slot(const struct sim_member *member, const char *name)
{
	const struct blx__catalog *catalog = &member->node->shards.catalog;

	return catalog->tree == NULL || blx__slots_have(&catalog->confirmed,
						blx__service_hash(name) % catalog->prefix.slots);
}

/* The leader of a group schedules its services, from its own replica of group 0. */
static struct sim_shard_condition group_examine(
	const struct sim_conditions *conditions, unsigned group, const struct sim_member *host)
{
	const struct sim_quorum *quorum = &conditions->groups[group];
	struct sim_shard_condition is = {
		.reports = quorum->since, .steps = quorum->since, .quorum = quorum};
	struct sim_finding found;

	if (quorum->leader == NULL) {
		return is;
	}
	found = conditions->hosts[quorum->leader->number].member;
	sim_restart_merge(&is.steps, found.since);
	if (found.is != SIM_HOST_SOUND) {
		sim_restart_at(&is.steps, now_of(conditions), found.excuse);
	}
	if (!has_all_slots(quorum->leader)) {
		sim_restart_at(&is.steps, now_of(conditions), SIM_EXCUSE_UNCONFIRMED_SLOTS);
	}
	if (host == NULL || conditions->hosts[host->number].member.is == SIM_HOST_SILENT ||
		conditions->hosts[host->number].member.is == SIM_HOST_DISKLESS) {
		return is; /* group 0 alone notices that, and fences the host */
	}
	found = sim_links_examine(conditions, host->number, quorum->leader->number);
	sim_restart_merge(&is.reports, found.since);
	if (found.is != SIM_HOST_SOUND) {
		sim_restart_at(&is.reports, now_of(conditions), SIM_EXCUSE_BAD_LINK);
	}
	sim_restart_merge(&is.steps, is.reports);
	sim_restart_at(&is.steps, quorum->lagged_ns[host->number], SIM_EXCUSE_HOST_LAGS_IN_GROUP);
	return is;
}

static bool holds(const struct sim_member *leader, unsigned group, const struct blx__key *key)
{
	return blx__holdings_custody(
		       blx__group_inside(sim_groups_replica(leader, group)->group).holdings, group,
		       key->bytes, key->len) == BLX__CUSTODY_HELD;
}

struct sim_shard_condition sim_shard_examine(
	const struct sim_conditions *conditions, const char *name, const struct sim_member *host)
{
	const struct blx__record *of = blx__record_of(BLX_RECORD_SERVICE);
	const struct blx__shard_map *map = map_of(conditions);
	struct sim_shard_condition is = {.reports.at_ns = 0};
	const struct sim_member *leader;
	struct blx__key key;
	unsigned group;
	unsigned source;

	if (map == NULL || blx__key_child(of->what, of->dir, name, &key, NULL) != 0) {
		return is;
	}
	/* The target of a move serves the slot from its arrival on, whatever the map says. */
	group = blx__shard_map_group(map, key.bytes, key.len,
		conditions->leader->node->shards.reports[map->move.to].done >= map->move.id);
	leader = conditions->groups[group].leader;
	is = group_examine(conditions, group, host);
	if (leader != NULL && !holds(leader, group, &key)) {
		sim_restart_at(&is.reports, now_of(conditions), SIM_EXCUSE_SLOT_MOVES);
		sim_restart_merge(&is.steps, is.reports);
	}
	if (host != NULL && conditions->hosts[host->number].has_sound_member &&
		!has_slot(host, name)) {
		sim_restart_at(&is.steps, now_of(conditions), SIM_EXCUSE_UNCONFIRMED_SLOTS);
	}
	/* The source of a move answers them until it has released the slot. */
	source = blx__shard_map_group(map, key.bytes, key.len, false);
	is.reads = is.steps;
	if (source != group) {
		sim_restart_merge(&is.reads, group_examine(conditions, source, host).steps);
	}
	return is;
}

struct sim_restart sim_shards_since(
	const struct sim_conditions *conditions, const struct sim_member *host)
{
	const struct blx__shard_map *map = map_of(conditions);
	struct sim_restart since = {.at_ns = 0};

	for (unsigned i = 0; map != NULL && i < count_groups(conditions->cluster); i++) {
		uint64_t until_ns = i == BLX__SYSTEM_GROUP || blx__shard_map_has_services(map, i)
					    ? UINT64_MAX
					    : conditions->groups[i].services_ns;
		struct sim_restart steps;

		/* A group that has given its last services away may have held them up till then. */
		if (until_ns > since.at_ns) {
			steps = group_examine(conditions, i, host).steps;
			sim_restart_at(&since, steps.at_ns < until_ns ? steps.at_ns : until_ns,
				steps.excuse);
		}
	}
	return since;
}

bool sim_shards_lag(const struct sim_conditions *conditions, const struct sim_member *host)
{
	const struct blx__shard_map *map = map_of(conditions);
	bool lags = map != NULL && !has_all_slots(host);

	for (unsigned i = 1; map != NULL && !lags && i < count_groups(conditions->cluster); i++) {
		lags = blx__shard_map_has_services(map, i) &&
		       conditions->groups[i].lagged_ns[host->number] == conditions->updated_ns;
	}
	return lags;
}
