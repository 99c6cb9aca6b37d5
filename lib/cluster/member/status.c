/* SPDX-License-Identifier: Apache-2.0 */
/* The member's status: the answer to BLX__OP_STATUS. */
#include "cluster/group/commit_wait.h"
#include "cluster/group/contact.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/group/stats.h"
#include "cluster/member/impl.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "cluster/group/version.h"
#include "cluster/group/version_limit.h"
#include "cluster/net/trips.h"
#include "cluster/member/pilot.h"
#include "store/record/cluster/zone.h"
#include "cluster/shard/status.h"
#include "store/kv/json.h"
#include "core/os/stalls.h"

#include <blixard/blixard.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

/* How long a status is reused for subjects that are not administrators. */
#define KEPT_NS (100 * BLX__NS_PER_MS)

static const char *role_text(enum blx__member_role role)
{
	switch (role) {
	case BLX__VOTER:
		return "voter";
	case BLX__LEARNER:
		return "learner";
	default:
		return "spare";
	}
}

static const char *state_text(struct blx__node *node)
{
	if (blx__group_info(node->group)->failed) {
		return "stopped";
	}
	if (blx__group_info(node->group)->removed) {
		return "removed";
	}
	switch (blx__raft_state(blx__group_raft(node->group))) {
	case BLX__RAFT_LEADER:
		return "leader";
	case BLX__RAFT_FOLLOWER:
		return blx__group_leader(node->group) != 0 ? "follower" : "read-only";
	case BLX__RAFT_CANDIDATE:
		/* A member that is cut off stays a candidate and never wins. */
		return blx__group_info(node->group)->leaderless_since_ns != 0 ? "read-only"
									      : "candidate";
	default:
		return "stopped";
	}
}

static json_t *format_json(uint32_t format)
{
	return format != 0 ? json_integer((json_int_t)format) : json_null();
}

static json_t *pins_json(const struct blx__pins *pins)
{
	json_t *list = json_array();
	char text[BLX__PIN_TEXT_SIZE];
	unsigned i;

	for (i = 0; list != NULL && i < pins->count; i++) {
		(void)json_array_append_new(list, json_string(blx__pin_text(&pins->list[i], text)));
	}
	return list;
}

static json_t *zone_json(struct blx__node *node, const char *name)
{
	char zone[BLX_NAME_SIZE];

	return blx__zone_of(blx__group_inside(node->group).tree, name, zone) == 0 && zone[0] != '\0'
		       ? json_string(zone)
		       : json_null();
}

static json_t *member_json(struct blx__node *node, const struct blx__member *member)
{
	bool self = member->id == node->identity.id;
	json_t *root = json_pack("{s:s, s:I, s:s, s:s, s:b}", "name",
		member->name[0] != '\0' ? member->name : "?", "id", (json_int_t)member->id,
		"address", member->address[0] != '\0' ? member->address : "?", "role",
		role_text(member->role), "connected",
		self || blx__peers_connected(node->peers, member->id));

	if (root != NULL) {
		int64_t heard_s = (int64_t)blx__heard_at_s(&node->heard, member->id);
		uint64_t match = blx__raft_match(blx__group_raft(node->group), member->id);
		struct blx__pins pins = blx__group_pins(node->group, member);
		const char *why = blx__peers_dial_error(node->peers, member->id);
		uint64_t trip_ns = blx__trip_ns(node->peers, member->id);

		if (trip_ns != 0) {
			(void)json_object_set_new(
				root, "round_trip_us", json_integer((json_int_t)(trip_ns / 1000)));
		}
		if (why[0] != '\0') {
			(void)json_object_set_new(root, "dial_error", json_string(why));
		}
		if (self || blx__peers_connected(node->peers, member->id)) {
			(void)json_object_set_new(root, "disk_speed",
				json_string(blx__disk_speed_name(node->group, member->id)));
		}
		(void)json_object_set_new(root, "zone", zone_json(node, member->name));
		(void)json_object_set_new(root, "pins", pins_json(&pins));
		(void)json_object_set_new(root, "last_heartbeat",
			heard_s != 0 ? json_integer((json_int_t)heard_s) : json_null());
		/* Only the leader knows the match index. */
		(void)json_object_set_new(root, "match_index",
			blx__group_is_leader(node->group) ? json_integer((json_int_t)match)
							  : json_null());
		(void)json_object_set_new(
			root, "format", format_json(blx__group_format(node->group, member->id)));
	}
	return root;
}

static json_t *members_json(struct blx__node *node)
{
	const struct blx__members *members = blx__group_members(node->group);
	json_t *list = json_array();
	unsigned i;

	for (i = 0; list != NULL && i < members->count; i++) {
		(void)json_array_append_new(list, member_json(node, &members->list[i]));
	}
	return list;
}

static void add_counter(json_t *counters, const char *name, uint64_t count)
{
	(void)json_object_set_new(counters, name, json_integer((json_int_t)count));
}

static json_t *counters_json(struct blx__node *node)
{
	const struct blx__group *group = node->group;
	const struct blx__counters *c = blx__group_counters(group);
	json_t *root = json_object();
	struct blx__wal_stats wal;

	blx__wal_stats_get(blx__group_info(group)->wal, &wal);
	add_counter(root, "requests", node->system.desk.count);
	add_counter(root, "requests_failed", node->system.desk.failed);
	add_counter(root, "proposals", c->proposals);
	add_counter(root, "entries", c->entries);
	add_counter(root, "applied_commands", c->applied_commands);
	add_counter(root, "elections_won", c->elections_won);
	add_counter(root, "leader_changes", c->leader_changes);
	add_counter(root, "forwarded", c->forwarded);
	add_counter(root, "read_rounds", c->read_rounds);
	add_counter(root, "snapshots_taken", c->snapshots_taken);
	add_counter(root, "snapshots_installed", c->snapshots_installed);
	add_counter(root, "log_bytes_written", wal.bytes_written);
	add_counter(root, "log_syncs", wal.syncs);
	add_counter(root, "watch_events", node->system.watches.events_told);
	add_counter(root, "watches_compacted", node->system.watches.compacted_told);
	add_counter(root, "read_leases", c->read_leases);
	add_counter(root, "read_lease_reads", c->read_lease_reads);
	return root;
}

static json_t *disk_json(struct blx__node *node)
{
	struct blx__disk_stats disk = blx__group_disk_stats(node->group);
	struct blx__wal_stats wal;
	json_t *root;

	blx__wal_stats_get(blx__group_info(node->group)->wal, &wal);
	root = json_pack("{s:s, s:I, s:I, s:I, s:I, s:I}", "state",
		disk.is_lost   ? "lost"
		: disk.is_full ? "full"
		: disk.is_low  ? "low"
			       : "ok",
		"free_bytes", (json_int_t)disk.free_bytes, "low_below_bytes",
		(json_int_t)disk.low_below, "log_bytes", (json_int_t)wal.disk_bytes,
		"log_limit_bytes", (json_int_t)wal.limit, "reserve_bytes",
		(json_int_t)disk.reserve_bytes);
	if (root != NULL) {
		(void)json_object_set_new(
			root, "reason", disk.is_full ? json_string(disk.why) : json_null());
	}
	return root;
}

static enum blx__member_role own_role(const struct blx__node *node)
{
	const struct blx__member *self = blx__group_member(node->group, node->identity.id);

	return self != NULL ? self->role : BLX__SPARE;
}

static void add_identity(struct blx__node *node, json_t *root)
{
	char cluster_id[BLX__CLUSTER_ID_TEXT];
	char leader[BLX__NAME_LEN_MAX + 32];

	blx__cluster_id_text(node->identity.cluster_id, cluster_id);
	(void)json_object_set_new(root, "name", json_string(node->identity.name));
	(void)json_object_set_new(root, "id", json_integer((json_int_t)node->identity.id));
	(void)json_object_set_new(root, "cluster", json_string(node->identity.cluster));
	(void)json_object_set_new(root, "cluster_id", json_string(cluster_id));
	(void)json_object_set_new(root, "zone", zone_json(node, node->identity.name));
	(void)json_object_set_new(root, "role",
		json_string(blx__group_info(node->group)->removed ? "removed"
								  : role_text(own_role(node))));
	(void)json_object_set_new(root, "state", json_string(state_text(node)));
	(void)json_object_set_new(root, "leader",
		blx__group_leader(node->group) != 0
			? json_string(blx__group_member_name(node->group,
				  blx__group_leader(node->group), leader, sizeof leader))
			: json_null());
	(void)blx__leading_explain(&node->shards, BLX__SYSTEM_GROUP, root);
}

/* The number of keys, the bytes and the hash reveal something about values that the subject may not
 * read. For example, it could guess a written value and compare the hashes. all: the subject may
 * read everything. */
static void add_contents(const struct blx__machine_stats *stats, bool all, json_t *root)
{
	char hash[17];

	(void)snprintf(hash, sizeof hash, "%016llx", (unsigned long long)stats->hash);
	(void)json_object_set_new(
		root, "keys", all ? json_integer((json_int_t)stats->keys) : json_null());
	(void)json_object_set_new(
		root, "bytes", all ? json_integer((json_int_t)stats->bytes) : json_null());
	(void)json_object_set_new(root, "hash", all ? json_string(hash) : json_null());
}

static void add_progress(struct blx__node *node, bool all, json_t *root)
{
	uint64_t age = blx__group_leader_age_ms(node->group);
	uint64_t replica_age = blx__group_currency(node->group).age_ms;
	struct blx__machine_stats stats;

	blx__machine_stats_get(blx__group_machine(node->group), &stats);
	add_contents(&stats, all, root);
	(void)json_object_set_new(
		root, "term", json_integer((json_int_t)blx__group_term(node->group)));
	(void)json_object_set_new(root, "commit_index",
		json_integer((json_int_t)blx__raft_committed(blx__group_raft(node->group))));
	(void)json_object_set_new(root, "applied_index",
		json_integer((json_int_t)blx__raft_applied(blx__group_raft(node->group))));
	(void)json_object_set_new(root, "snapshot_index",
		json_integer((json_int_t)blx__group_disk_stats(node->group).snapshot_index));
	(void)json_object_set_new(root, "revision", json_integer((json_int_t)stats.revision));
	(void)json_object_set_new(root, "quota_bytes", json_integer((json_int_t)stats.quota_bytes));
	(void)json_object_set_new(root, "quota_keys", json_integer((json_int_t)stats.quota_keys));
	(void)json_object_set_new(root, "sessions", json_integer((json_int_t)stats.sessions));
	(void)json_object_set_new(root, "leader_age_ms",
		age == UINT64_MAX ? json_null() : json_integer((json_int_t)age));
	(void)json_object_set_new(root, "replica_age_ms",
		replica_age == UINT64_MAX ? json_null() : json_integer((json_int_t)replica_age));
	(void)json_object_set_new(root, "commit_wait_ms",
		json_integer((json_int_t)blx__group_commit_wait_ms(node->group)));
	(void)json_object_set_new(root, "time_ms", json_integer(blx__group_time_ms(node->group)));
	(void)json_object_set_new(
		root, "caught_up", json_boolean(blx__group_info(node->group)->caught_up));
}

static json_t *stall_json(const struct blx__stall *stall)
{
	return json_pack("{s:s, s:I, s:f, s:I, s:f, s:I, s:I}", "doing", stall->doing, "count",
		(json_int_t)stall->count, "longest_ms", (double)stall->longest_ns / BLX__NS_PER_MS,
		"longest_at_ms", (json_int_t)stall->longest_at_ms, "longest_cpu_ms",
		(double)stall->most.cpu_ns / BLX__NS_PER_MS, "longest_cpu_faults",
		(json_int_t)stall->most.faults, "cpu_count", (json_int_t)stall->busy_count);
}

/* Returns the work that stalled the loop. */
static json_t *stalls_json(const struct blx__stalls *stalls)
{
	json_t *list = json_array();
	unsigned i;

	for (i = 0; list != NULL && stalls != NULL && i < stalls->count; i++) {
		(void)json_array_append_new(list, stall_json(&stalls->list[i]));
	}
	if (stalls != NULL && stalls->whole.count > 0) {
		(void)json_array_append_new(list, stall_json(&stalls->whole));
	}
	return list;
}

static void add_version_obstacle(struct blx__node *node, json_t *root)
{
	struct blx__own_key key;

	(void)blx__group_version_limit(node->group, &key);
	if (key.name != NULL) {
		(void)json_object_set_new(root, "version_obstacle",
			json_pack("{s:s, s:s}", "path", key.path, "key", key.name));
	}
}

static char *status_text(struct blx__node *node, bool all)
{
	struct blx__link_view view = blx__links_view(node->group);
	json_t *root = json_object();
	char *text;

	if (root == NULL) {
		return NULL;
	}
	add_identity(node, root);
	add_progress(node, all, root);
	(void)json_object_set_new(
		root, "insecure_transport", json_boolean(node->opts.insecure_transport));
	(void)json_object_set_new(root, "listen", json_string(blx__server_address(node->server)));
	(void)json_object_set_new(root, "version", json_string(BLX_VERSION_STRING));
	(void)json_object_set_new(
		root, "cluster_version", json_integer((json_int_t)blx__group_version(node->group)));
	if (all) {
		add_version_obstacle(node, root);
	}
	(void)json_object_set_new(root, "failure",
		blx__group_info(node->group)->failed ? json_string(node->failure.message)
						     : json_null());
	(void)json_object_set_new(root, "election_timeout_ms",
		json_integer((json_int_t)blx__group_info(node->group)->opts.election_timeout_ms));
	blx__timeouts_add_status(node, root);
	(void)json_object_set_new(root, "host_lease_expired", json_false());
	blx__modules_add_status(node, root);
	(void)json_object_set_new(root, "disk", disk_json(node));
	(void)json_object_set_new(root, "members", members_json(node));
	(void)json_object_set_new(
		root, "link_faults", blx__link_faults_json(&node->links.faults, &view));
	(void)json_object_set_new(root, "counters", counters_json(node));
	(void)json_object_set_new(root, "loop_stalls", stalls_json(node->env->stalls));
	if (blx__shards_are_on(&node->shards)) {
		(void)json_object_set_new(root, "shards", blx__shards_summary(&node->shards));
	}
	blx__regions_add_summary(&node->regions, root);
	blx__pilot_add_status(node, root);
	text = blx__json_text(root, JSON_COMPACT);
	json_decref(root);
	return text;
}

static bool is_for_administrator(struct blx__node *node, const struct blx__request *request)
{
	return blx__machine_is_admin(blx__group_machine(node->group), &request->subject);
}

/* Returns the status for subjects that are not administrators. It is reused for a while, because
 * many requests for it must not keep the loop busy. NULL: out of memory. */
static const char *kept_text(struct blx__node *node)
{
	uint64_t now_ns = blx__mono_ns(node->env);

	if (node->status == NULL || now_ns - node->status_ns >= KEPT_NS) {
		blx__free(node->status);
		node->status = status_text(node, false);
		node->status_ns = now_ns;
	}
	return node->status;
}

void blx__node_answer_status(struct blx__node *node, struct blx__request *request)
{
	char *text;

	if (!is_for_administrator(node, request)) {
		blx__request_finish_text(request, kept_text(node));
		return;
	}
	text = status_text(node, true);
	blx__request_finish_text(request, text);
	blx__free(text);
}
