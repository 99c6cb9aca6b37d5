/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings.h"

#include "ops/doctor/exam.h"
#include "ops/doctor/findings_backup.h"
#include "ops/doctor/findings_colocation.h"
#include "ops/doctor/findings_copies.h"
#include "ops/doctor/findings_disks.h"
#include "ops/doctor/findings_dns.h"
#include "ops/doctor/findings_failover.h"
#include "ops/doctor/findings_fitness.h"
#include "ops/doctor/findings_host.h"
#include "ops/doctor/findings_job.h"
#include "ops/doctor/findings_late_writes.h"
#include "ops/doctor/findings_links.h"
#include "ops/doctor/findings_list.h"
#include "ops/doctor/findings_locked.h"
#include "ops/doctor/findings_modules.h"
#include "ops/doctor/findings_obstacles.h"
#include "ops/doctor/findings_pending.h"
#include "ops/doctor/findings_programs.h"
#include "ops/doctor/findings_rights.h"
#include "ops/doctor/findings_record.h"
#include "ops/doctor/findings_serving.h"
#include "ops/doctor/findings_site.h"
#include "ops/doctor/findings_fence_agent.h"
#include "ops/doctor/findings_stay.h"
#include "ops/doctor/findings_storage.h"
#include "ops/doctor/findings_related.h"
#include "ops/doctor/findings_replaced.h"
#include "ops/doctor/findings_unfenceable.h"
#include "ops/doctor/findings_units.h"
#include "ops/doctor/findings_users.h"
#include "ops/doctor/reach.h"
#include "ops/doctor/scrape.h"
#include "ops/doctor/runners.h"
#include "ops/doctor/survey.h"
#include "core/base/c_locale.h"
#include "ops/doctor/findings_recovery.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* Limits. data/prometheus/alerts.yml has the same ones. */
#define LEADER_CHANGES_MAX     3
#define CLOCK_OFFSET_MAX_S     1.0
#define FULL_WITHIN_S          (24 * 3600.0)
#define CERTIFICATE_MIN_S      (14 * 24 * 3600.0)
#define QUOTA_PART_MAX         0.9
#define FETCHES_MAX            2
#define LAG_MAX                1000
#define REGION_LAG_MAX_MS      30000
#define MIGRATION_STATE_MAX_MS 20000

/* A shorter time shows the log and the first snapshots grow to their usual size. */
#define TREND_MIN_S 500

/* As in lib/cluster/net/trips.h and lib/cluster/group/distance.h. */
#define FAR_S              0.005
#define ELECTION_TRIPS_MIN 4

/* As in lib/cluster/net/peers_admit.c. It follows the name of the member. */
#define OTHER_DIRECTORY " has another data directory"

#define MIB             (1024.0 * 1024)

static bool is(const json_t *object, const char *key, const char *text)
{
	return strcmp(blx__field_string(object, key), text) == 0;
}

/* ---- the cluster ---- */

static bool hears(const struct exam *exam, const char *member, const char *peer)
{
	return json_object_get(json_object_get(exam->survey, "silent"), member) == NULL &&
	       blx__scrape_of_peer(json_object_get(exam->metrics, member), "peer_silence_seconds",
		       peer) * 1000 <
		       blx__field_number(json_object_get(exam->survey, "listened_ms"), member);
}

static void check_lag(struct exam *exam, const char *name)
{
	const json_t *leader =
		json_object_get(exam->metrics, blx__field_string(exam->status, "leader"));
	double lag = blx__scrape_of_peer(leader, "peer_lag_entries", name);

	if (lag > LAG_MAX) {
		blx__exam_add(
			exam, WARNING, LAG, "%s is %.0f entries behind the leader", name, lag);
	}
}

static bool has_diverged(const struct exam *exam, const char *name)
{
	json_t *others = json_object_get(exam->survey, "metrics");
	void *at = json_object_iter(others);

	while (at != NULL &&
		!(blx__scrape_of_peer(json_object_iter_value(at), "peer_diverged", name) > 0)) {
		at = json_object_iter_next(others, at);
	}
	return at != NULL;
}

/* Tells a member that is down from one behind a slow link, or behind a link that is cut. */
static void check_absent(struct exam *exam, const json_t *member, const char *why)
{
	const char *name = blx__field_string(member, "name");
	const char *role = blx__field_string(member, "role");
	const char *refusal = strstr(why, OTHER_DIRECTORY);
	json_t *others = json_object_get(exam->survey, "metrics");
	void *at = json_object_iter(others);

	while (at != NULL && !hears(exam, json_object_iter_key(at), name)) {
		at = json_object_iter_next(others, at);
	}
	exam->about.node = name;
	if (refusal != NULL) {
		bool is_theirs = (size_t)(refusal - why) == strlen(name) &&
				 strncmp(why, name, strlen(name)) == 0;

		exam->about.node = is_theirs ? name : exam->own;
		blx__exam_add(exam, WARNING, MADE_ANEW,
			"%s refuses %s, which has another data directory than before",
			is_theirs ? exam->own : name, exam->about.node);
	} else if (at != NULL &&
		   (blx__link_fault_of(exam->status, exam->own, name) != NULL ||
			   blx__link_fault_of(exam->status, name, exam->own) != NULL)) {
		blx__exam_add(exam, WARNING, LINK,
			"the %s %s runs, but does not answer %s over their faulty link", role, name,
			exam->own);
	} else if (hears(exam, exam->own, name)) {
		blx__exam_add(exam, WARNING, LINK,
			"the %s %s runs, but does not answer %s in time: the link is slow or full",
			role, name, exam->own);
	} else if (at != NULL) {
		blx__exam_add(exam, WARNING, LINK,
			"%s does not reach the %s %s, but %s does: the link is cut in one "
			"direction or both (%s)",
			exam->own, role, name, json_object_iter_key(at), why);
	} else if (strstr(why, blx__field_string(member, "address")) != NULL) {
		blx__exam_add(exam, WARNING, UNREACHABLE, "%s does not reach the %s %s: %s",
			exam->own, role, name, why);
	} else {
		blx__exam_add(exam, WARNING, UNREACHABLE, "%s does not reach the %s %s at %s: %s",
			exam->own, role, name, blx__field_string(member, "address"), why);
	}
}

static void check_quorum(struct exam *exam)
{
	const json_t *members = json_object_get(exam->status, "members");
	unsigned voters = 0;
	unsigned reached = 0;
	unsigned hung = 0;
	int margin = blx__reach_margin(exam, NULL);
	size_t i;

	for (i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);
		const char *why = blx__reach_absence(exam, member);

		voters += is(member, "role", "voter");
		reached += is(member, "role", "voter") && why == NULL;
		hung += is(member, "role", "voter") && why == NULL &&
			blx__disk_hangs(exam, blx__field_string(member, "name"));
		if (has_diverged(exam, blx__field_string(member, "name"))) {
			blx__exam_add(exam, CRITICAL, DIVERGED,
				"%s has stopped, because its replica has diverged",
				blx__field_string(member, "name"));
		} else if (why != NULL) {
			check_absent(exam, member, why);
		}
		check_lag(exam, blx__field_string(member, "name"));
	}
	if (is(exam->status, "leader", "")) {
		blx__exam_add(exam, CRITICAL, NO_LEADER,
			"%s knows no leader, and reaches %u of %u voters: it only serves local "
			"reads",
			exam->own, reached, voters);
	} else if (reached <= voters / 2) {
		blx__exam_add(exam, CRITICAL, NO_LEADER, "%s reaches only %u of %u voters",
			exam->own, reached, voters);
	} else if (voters > 1 && margin <= 0 && hung > 0) {
		blx__exam_add(exam, WARNING, QUORUM_DISKS,
			"%u of %u voters answer and store writes: the cluster %s", reached - hung,
			voters, margin < 0 ? "needs more" : "cannot lose another one");
	} else if (voters > 1 && margin <= 0) {
		blx__exam_add(exam, WARNING, QUORUM,
			"%u of %u voters answer%s: the cluster cannot lose another one", reached,
			voters,
			reached > voters / 2 + 1 ? ", but links between them are missing" : "");
	}
}

/* A group has fewer voters than the cluster, so it is in danger earlier. */
static void check_groups(struct exam *exam, const json_t *groups)
{
	unsigned count = 0;
	double first = 0;
	size_t i;

	for (i = 0; i < json_array_size(groups); i++) {
		const json_t *group = json_array_get(groups, i);
		const json_t *voters = json_object_get(group, "voters");
		int margin = blx__reach_margin(exam, voters);
		int intact = ((int)json_array_size(voters) - 1) / 2;

		if (blx__field_number(group, "group") > 0 && !is(group, "leader", "") &&
			json_array_size(voters) > 0 && margin <= 0 && margin < intact) {
			first = count++ == 0 ? blx__field_number(group, "group") : first;
		}
	}
	if (count > 0) {
		blx__exam_add(exam, WARNING, GROUP_QUORUM,
			"%u of the groups with shards cannot lose another voter, such as group "
			"%.0f",
			count, first);
	}
}

/* What the cluster does by itself, such as a move, is no finding. */
static void check_shards(struct exam *exam, const json_t *shards)
{
	const json_t *pending = json_object_get(shards, "pending");
	const json_t *warnings = json_object_get(shards, "warnings");
	size_t i;

	for (i = 0; i < json_array_size(pending); i++) {
		const json_t *one = json_array_get(pending, i);

		if (is(one, "reason", "no-quorum") && blx__field_number(one, "group") > 0) {
			char group[24];

			(void)snprintf(
				group, sizeof group, "%.0f", blx__field_number(one, "group"));
			exam->about.group = group;
			blx__exam_add(
				exam, CRITICAL, GROUP_LEADER, "%s", blx__field_string(one, "text"));
		} else if (is(one, "reason", "old-members") || is(one, "reason", "few-members") ||
			   is(one, "reason", "overlap") || is(one, "reason", "map-full") ||
			   is(one, "reason", "obstacle")) {
			blx__exam_add(exam, WARNING, SHARDS, "%s", blx__field_string(one, "text"));
		}
	}
	for (i = 0; i < json_array_size(warnings); i++) {
		const json_t *one = json_array_get(warnings, i);

		if (is(one, "reason", "leaving")) {
			blx__exam_add(exam, WARNING, MEMBER_LEAVING, "%s",
				blx__field_string(one, "text"));
		}
	}
	blx__findings_check_locked(exam, shards);
	check_groups(exam, json_object_get(shards, "groups"));
}

static void check_region(struct exam *exam, const json_t *region)
{
	const char *why = blx__field_string(region, "error");

	if (is(region, "state", "diverged")) {
		blx__exam_add(exam, CRITICAL, REGION_DIVERGED,
			"this follower has writes that its source lacks, and has stopped");
	} else if (is(region, "state", "conflict")) {
		blx__exam_add(exam, CRITICAL, REGION_CONFLICT, "two clusters take writes: %s", why);
	} else if (is(region, "state", "folding")) {
		blx__exam_add(exam, WARNING, REGION_LAG, "this cluster is not fenced yet: %s",
			why[0] != '\0' ? why : "its shards are moving back to group 0");
	} else if (is(region, "role", "demoted")) {
		blx__exam_add(exam, WARNING, REGION_DEMOTED,
			"this cluster is demoted: it takes no writes, and follows no other");
	} else if (is(region, "state", "fencing")) {
		blx__exam_add(exam, WARNING, REGION_LAG,
			"the old primary may still take writes: %s",
			why[0] != '\0' ? why : "it has not answered yet");
	} else if (is(region, "state", "paused")) {
		blx__exam_add(exam, WARNING, REGION_LAG, "this follower is paused");
	} else if (why[0] != '\0') {
		blx__exam_add(exam, WARNING, REGION_LAG, "this follower gets no changes: %s", why);
	} else if (blx__field_number(region, "lag_ms") > REGION_LAG_MAX_MS) {
		blx__exam_add(exam, WARNING, REGION_LAG,
			"this follower is %.0f s behind its source",
			blx__field_number(region, "lag_ms") / 1000);
	}
}

static void check_quota(struct exam *exam, const char *unit, double own, double limit)
{
	double used = own + survey_sharded(exam->survey, unit);

	if (limit > 0 && used >= limit * QUOTA_PART_MAX) {
		exam->about.name = strcmp(unit, "bytes") == 0 ? "quota.bytes" : "quota.keys";
		blx__exam_add(exam, used >= limit ? CRITICAL : WARNING, QUOTA,
			"the store has %.0f %s, and quota.%s is %.0f", used, unit, unit, limit);
	}
}

static double minutes_of(const json_t *scrape)
{
	return blx__scrape_value(scrape, "recent_window_seconds") / 60 +
	       0.5; /* rounds up when printed */
}

static void check_version_obstacle(struct exam *exam)
{
	const json_t *obstacle = json_object_get(exam->status, "version_obstacle");
	const char *key = blx__field_string(obstacle, "key");

	if (obstacle != NULL) {
		blx__exam_add(exam, WARNING, VERSIONS,
			"the cluster version cannot rise, because the key \"%s\" in %s would get "
			"a new meaning; rename it to \"x-%s\"",
			key, blx__field_string(obstacle, "path"), key);
	}
}

static void check_cluster(struct exam *exam)
{
	const json_t *own = json_object_get(exam->metrics, exam->own);
	const json_t *unseen = json_object_get(exam->survey, "unseen");
	double changes = blx__scrape_value(own, "recent_leader_changes");
	double lease_s = blx__field_number(exam->survey, "host_lease_ms") / 1000;
	double election_s = blx__scrape_value(own, "election_timeout_seconds");
	size_t i;

	blx__findings_check_commit(exam);
	blx__findings_check_replica(exam);
	blx__findings_check_link_faults(exam);
	check_quorum(exam);
	check_version_obstacle(exam);
	blx__findings_check_failover_settings(exam);
	check_shards(exam, json_object_get(exam->survey, "shards"));
	check_region(exam, json_object_get(exam->survey, "region"));
	check_quota(exam, "bytes", blx__scrape_value(own, "store_bytes"),
		blx__scrape_value(own, "quota_bytes"));
	check_quota(exam, "keys", blx__scrape_value(own, "store_keys"),
		blx__scrape_value(own, "quota_keys"));
	if (changes > LEADER_CHANGES_MAX) {
		blx__exam_add(exam, WARNING, LEADER_CHANGES,
			"the leader has changed %.0f times in %.0f min", changes, minutes_of(own));
	}
	if (json_object_size(json_object_get(exam->survey, "nodes")) > 0 && lease_s > 0 &&
		lease_s < 2 * election_s) {
		blx__exam_add(exam, WARNING, TIMEOUTS,
			"an election may take %g s, but host.lease stops all exclusive services "
			"after %g s",
			2 * election_s, lease_s);
	}
	for (i = 0; i < json_array_size(unseen); i++) {
		blx__exam_add(exam, WARNING, UNSEEN, "not checked: %s",
			json_string_value(json_array_get(unseen, i)));
	}
}

/* ---- each member ---- */

static void check_disk(struct exam *exam, const char *name, const json_t *scrape)
{
	double free_bytes = blx__scrape_value(scrape, "disk_free_bytes");
	double window_s = blx__scrape_value(scrape, "recent_window_seconds");
	double used = blx__scrape_value(scrape, "recent_disk_used_bytes");

	if (blx__scrape_value(scrape, "disk_is_full") > 0) {
		blx__exam_add(exam, CRITICAL, DISK_FULL,
			"the disk of %s is full: it stores no more writes", name);
	} else if (blx__scrape_value(scrape, "disk_is_low") > 0) {
		blx__exam_add(exam, WARNING, DISK_FULL, "the disk of %s has only %.0f MiB left",
			name, free_bytes / MIB);
	} else if (window_s >= TREND_MIN_S && used * FULL_WITHIN_S > free_bytes * window_s) {
		blx__exam_add(exam, WARNING, DISK_FILLS,
			"the disk of %s will be full in %.1f h, at the rate of the last %.0f min",
			name, free_bytes * window_s / used / 3600, minutes_of(scrape));
	}
}

static void check_replicas(struct exam *exam, const char *name, const json_t *scrape)
{
	if (blx__scrape_value(scrape, "disk_went_back") > 0) {
		blx__exam_add(exam, CRITICAL, DISK_WENT_BACK,
			"the disk of %s went back in time: it has lost writes that it had stored",
			name);
	}
	if (blx__scrape_value(scrape, "groups_disputed") > 0) {
		blx__exam_add(exam, CRITICAL, DISPUTED,
			"voters have different replicas in a group that %s leads, and no majority "
			"says which is right",
			name);
	}
}

static void check_security(struct exam *exam, const char *name, const json_t *scrape)
{
	double left_s = blx__scrape_value(scrape, "certificate_left_seconds");
	double limited = blx__scrape_value(scrape, "recent_requests_limited");

	if (left_s <= 0) {
		blx__exam_add(exam, CRITICAL, CERTIFICATE,
			"the certificate of %s has expired: new connections fail", name);
	} else if (left_s < CERTIFICATE_MIN_S) {
		blx__exam_add(exam, WARNING, CERTIFICATE, "the certificate of %s expires in %.0f h",
			name, left_s / 3600);
	}
	if (blx__scrape_value(scrape, "insecure_transport") > 0) {
		blx__exam_add(
			exam, WARNING, INSECURE, "%s allows connections without encryption", name);
	}
	if (blx__scrape_value(scrape, "surge_requests") > 0) {
		blx__exam_add(exam, WARNING, SURGE,
			"%s gets %.0f requests a second, far more than usual", name,
			blx__scrape_value(scrape, "surge_requests"));
	}
	if (limited > 0) {
		blx__exam_add(exam, WARNING, LIMITED,
			"%s has refused %.0f requests in %.0f min, because they exceeded a limit",
			name, limited, minutes_of(scrape));
	}
}

/* Chooses the remedy for a host without a lease. */
static enum check lease_check_of(const struct exam *exam, const char *name, const json_t *scrape)
{
	const json_t *node = json_object_get(json_object_get(exam->survey, "nodes"), name);
	bool has_leader = !is(exam->status, "leader", "");

	if (json_is_true(json_object_get(node, "evicted")) &&
		!json_is_true(json_object_get(node, "gone"))) {
		return LEASE_GIVEN_UP;
	}
	if (blx__scrape_value(scrape, "disk_is_full") > 0) {
		return LEASE_DISK_FULL;
	}
	if (has_leader && blx__scrape_value(scrape, "disk_went_back") > 0) {
		return LEASE_CLONE;
	}
	if (has_leader && blx__commit_is_stalled(exam)) {
		return LEASE_NO_COMMIT;
	}
	if (has_leader && blx__disk_holds_back(exam, name)) {
		return LEASE_DISK_SLOW;
	}
	return has_leader && blx__scrape_value(scrape, "replica_is_outdated") > 0 ? LEASE_LAG
										  : HOST_LEASE;
}

static void check_progress(struct exam *exam, const char *name, const json_t *scrape)
{
	const char *leader = blx__field_string(exam->status, "leader");
	double fetches = blx__scrape_value(scrape, "snapshot_fetches_in_a_row");

	if (leader[0] != '\0' && blx__scrape_value(scrape, "has_leader") < 1) {
		blx__exam_add(
			exam, WARNING, NO_LEADER, "%s does not hear the leader %s", name, leader);
	} else if (fetches > FETCHES_MAX) {
		blx__exam_add(exam, WARNING, FETCHES,
			"%s fetches one snapshot after the other, %.0f so far, and does not catch "
			"up",
			name, fetches);
	} else if (leader[0] != '\0' && blx__scrape_value(scrape, "is_caught_up") < 1) {
		blx__exam_add(exam, WARNING, LAG, "%s has not caught up since its start", name);
	} else if (leader[0] != '\0' && strcmp(name, exam->own) != 0 &&
		   !blx__commit_is_stalled(exam) &&
		   blx__scrape_value(scrape, "replica_is_outdated") > 0) {
		blx__exam_add(exam, WARNING, LAG,
			"the replica of %s is outdated, so it answers no DNS queries", name);
	}
	if (blx__scrape_value(scrape, "host_lease_left_seconds") <= 0) {
		blx__exam_add(exam, CRITICAL, lease_check_of(exam, name, scrape),
			"%s has no host lease: it cannot run exclusive services", name);
	}
}

/* Reports each pair once, and only if both answer. */
static void check_links(struct exam *exam, const char *name, const json_t *scrape)
{
	const json_t *links = blx__scrape_samples(scrape, "peer_connected");
	size_t i;

	for (i = 0; i < json_array_size(links); i++) {
		const char *peer = blx__scrape_label(json_array_get(links, i), "peer");
		double back = blx__scrape_of_peer(
			json_object_get(exam->metrics, peer), "peer_connected", name);

		if (strcmp(name, peer) < 0 &&
			blx__field_number(json_array_get(links, i), "value") + back < 2) {
			blx__exam_add(exam, WARNING, LINK, "%s and %s run, but have no connection",
				name, peer);
		}
	}
}

static bool is_voter(const struct exam *exam, const char *name)
{
	const json_t *members = json_object_get(exam->status, "members");
	size_t i;

	for (i = 0; i < json_array_size(members); i++) {
		if (is(json_array_get(members, i), "name", name)) {
			return is(json_array_get(members, i), "role", "voter");
		}
	}
	return false;
}

/* Reports only the farthest voter of each voter. */
static void check_distance(struct exam *exam, const char *name, const json_t *scrape)
{
	const json_t *trips = blx__scrape_samples(scrape, "peer_distance_seconds");
	double election_s = blx__scrape_value(scrape, "election_timeout_seconds");
	double longest_s = FAR_S;
	const char *farthest = NULL;
	size_t i;

	for (i = 0; is_voter(exam, name) && i < json_array_size(trips); i++) {
		const json_t *trip = json_array_get(trips, i);
		const char *peer = blx__scrape_label(trip, "peer");

		if (is_voter(exam, peer) && blx__field_number(trip, "value") > longest_s) {
			longest_s = blx__field_number(trip, "value");
			farthest = peer;
		}
	}
	if (is_voter(exam, name) &&
		blx__findings_check_failover_voter(exam, name, scrape, farthest, longest_s)) {
		return;
	}
	if (farthest != NULL && longest_s * ELECTION_TRIPS_MIN > election_s) {
		blx__exam_add(exam, WARNING, DISTANCE,
			"the round trip from %s to the voter %s takes %.0f ms, too long for an "
			"election timeout of %.0f ms",
			name, farthest, longest_s * 1000, election_s * 1000);
	}
}

static const char *version_of(const json_t *scrape)
{
	return blx__scrape_label(
		json_array_get(blx__scrape_samples(scrape, "member_info"), 0), "version");
}

/* Compares the member with the member that was asked. */
static void check_differences(struct exam *exam, const char *name, const json_t *scrape)
{
	const json_t *own = json_object_get(exam->metrics, exam->own);
	double offset_s = blx__scrape_of_peer(own, "peer_clock_offset_seconds", name);
	double apart_s = offset_s < 0 ? -offset_s : offset_s;
	double election_s = blx__scrape_value(scrape, "election_timeout_seconds");
	double own_election_s = blx__scrape_value(own, "election_timeout_seconds");

	if (apart_s - blx__scrape_of_peer(own, "peer_clock_error_seconds", name) >
		CLOCK_OFFSET_MAX_S) {
		blx__exam_add(exam, WARNING, CLOCK, "the clock of %s is %.1f s %s that of %s", name,
			apart_s, offset_s < 0 ? "behind" : "ahead of", exam->own);
	}
	if (own != NULL && strcmp(version_of(scrape), version_of(own)) != 0) {
		blx__exam_add(exam, WARNING, VERSIONS, "%s has version %s, and %s has %s", name,
			version_of(scrape), exam->own, version_of(own));
	}
	if (election_s < own_election_s || election_s > own_election_s) {
		blx__exam_add(exam, WARNING, TIMEOUTS,
			"the election timeout of %s is %g s, and that of %s is %g s", name,
			election_s, exam->own, own_election_s);
	}
}

static void check_member(struct exam *exam, const char *name, const json_t *scrape)
{
	check_disk(exam, name, scrape);
	check_replicas(exam, name, scrape);
	check_security(exam, name, scrape);
	blx__findings_check_backup(exam, name, scrape);
	check_progress(exam, name, scrape);
	check_links(exam, name, scrape);
	check_distance(exam, name, scrape);
	blx__findings_check_failover_guard(exam, name, scrape);
	check_differences(exam, name, scrape);
}

/* ---- records ---- */

static void check_node(struct exam *exam, const char *name, const json_t *node)
{
	if (blx__findings_cover_node(exam, name, node)) {
		return;
	}
	if (json_is_true(json_object_get(node, "gone"))) {
		blx__exam_add(exam, WARNING, NODE_GONE,
			"the node %s belongs to a member that was removed, or replaced by a "
			"recovery",
			name);
	} else if (is(node, "health", "Degraded") || is(node, "health", "Failed")) {
		const char *fault = blx__field_string(node, "lease_fault");

		blx__exam_add(exam, WARNING, is(node, "health", "Failed") ? NODE : NODE_DEGRADED,
			"the node %s is %s since %s: %s", name, blx__field_string(node, "health"),
			blx__field_string(node, "timestamp"),
			fault[0] != '\0' ? fault : "the leader does not hear it");
	} else if (blx__field_number(node, "lagging_group") > 0) {
		blx__exam_add(exam, WARNING, LAG,
			"%s lags in group %.0f: until it has caught up, its services are not "
			"confirmed, and their starts may wait",
			name, blx__field_number(node, "lagging_group"));
	} else if (json_is_true(json_object_get(node, "unconfirmed"))) {
		blx__exam_add(exam, WARNING, LAG,
			"%s does not confirm its reports, so its services are not ready: it cannot "
			"store a report, or does not see its units",
			name);
	}
	if (blx__field_string(node, "probation_cause")[0] != '\0' &&
		!is(node, "probation", "Warned")) {
		blx__exam_add(exam, WARNING, NODE_PROBATION,
			"the node %s is on probation, because it has lost its lease repeatedly: %s",
			name, blx__field_string(node, "probation_cause"));
	}
}

static void check_migration(struct exam *exam, const char *id, const json_t *migration)
{
	double state_ms = blx__field_number(migration, "state_ms");

	/* The copy of a VM has a limit of its own. It is stuck if it has not even begun. */
	if (state_ms > MIGRATION_STATE_MAX_MS &&
		(strcmp(blx__field_string(migration, "state"), "Copying") != 0 ||
			blx__field_number(migration, "copied") == 0)) {
		blx__exam_add(exam, WARNING, MIGRATION,
			"the migration %s of %s from %s to %s has been %s for %.0f s", id,
			blx__field_string(migration, "service"),
			blx__field_string(migration, "from"), blx__field_string(migration, "to"),
			blx__field_string(migration, "state"), state_ms / 1000);
	}
}

/* ---- all ---- */

#define CLEAN_SLOTS 1021 /* a prime, as addresses are aligned */

/* Returns the word of a remedy that the keys of a field of the survey stand for. */
static const char **word_of(struct subject *subject, const char *field)
{
	if (strcmp(field, "services") == 0 || strcmp(field, "vms") == 0 ||
		strcmp(field, "deployments") == 0) {
		return &subject->name;
	}
	return strcmp(field, "migrations") == 0 ? &subject->id : &subject->node;
}

static void check_each(struct exam *exam, const char *field,
	void (*check)(struct exam *exam, const char *name, const json_t *value))
{
	json_t *object = json_object_get(exam->survey, field);
	const char **word = word_of(&exam->scope, field);
	void *at;

	for (at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
		*word = json_object_iter_key(at);
		check(exam, *word, json_object_iter_value(at));
	}
	*word = NULL;
}

/* For a check that needs the name only to word a finding. Most services share a few summaries
 * (summary.h), so it skips a summary that has had no finding. A summary whose slot is taken uses
 * the next one, or the two would displace each other all the time. */
static void check_summaries(struct exam *exam,
	void (*check)(struct exam *exam, const char *name, const json_t *service))
{
	const json_t *clean[CLEAN_SLOTS + 1] = {NULL};
	const char *name;
	json_t *service;

	json_object_foreach(json_object_get(exam->survey, "services"), name, service)
	{
		const json_t **slot = &clean[(uintptr_t)service % CLEAN_SLOTS];
		size_t found = json_array_size(exam->list);

		if (*slot != NULL && *slot != service) {
			slot++;
		}
		if (*slot != service) {
			exam->scope.name = name;
			check(exam, name, service);
			*slot = json_array_size(exam->list) == found ? service : NULL;
		}
	}
	exam->scope.name = NULL;
}

static void check_summaries_by(struct exam *exam, record_check *const *checks)
{
	for (; *checks != NULL; checks++) {
		check_summaries(exam, *checks);
	}
}

/* Unless the cluster is the primary, the records tell of another cluster or of the past. */
static void check_services(struct exam *exam)
{
	const json_t *region = json_object_get(exam->status, "region");
	bool runs_them = region == NULL || is(region, "role", "primary");

	if (runs_them) {
		blx__findings_check_modules(exam);
		check_summaries_by(exam, blx__urgent_checks);
		blx__findings_check_colocations(exam);
		check_each(exam, "services", blx__findings_check_runners);
		blx__findings_check_jobs(exam);
		blx__findings_check_dns(exam);
		check_each(exam, "nodes", blx__findings_check_drain);
		check_each(exam, "deployments", blx__findings_check_deployment);
		blx__findings_check_endpoints(exam);
		blx__findings_check_users(exam);
		check_each(exam, "units", blx__findings_check_lacks);
		check_each(exam, "reports", blx__findings_check_fitness);
		check_each(exam, "reports", blx__findings_check_reset);
		check_each(exam, "reports", blx__findings_check_replaced);
		check_summaries_by(exam, blx__other_checks);
		check_each(exam, "vms", blx__findings_check_storage);
		check_each(exam, "vms", blx__findings_check_kvm);
		check_each(exam, "nodes", blx__findings_check_maintenance);
		check_each(exam, "nodes", blx__findings_check_fence_agent);
	}
	check_each(exam, "services", blx__findings_check_units);
	blx__findings_check_unfenceable(exam);
	if (runs_them) {
		check_each(exam, "migrations", check_migration);
	}
}

json_t *blx__findings_of(const json_t *survey)
{
	BLX__C_LOCALE;
	struct exam exam = {.survey = survey,
		.status = json_object_get(survey, "status"),
		.metrics = json_object_get(survey, "metrics"),
		.list = json_array()};

	exam.own = blx__field_string(exam.status, "name");
	if (is(exam.status, "state", "removed")) { /* all that it knows is out of date */
		blx__exam_add(&exam, CRITICAL, REMOVED,
			"%s was removed from the cluster, but still runs", exam.own);
	} else {
		blx__findings_check_related(&exam);
		check_cluster(&exam);
		blx__findings_check_disk_speeds(&exam);
		check_each(&exam, "metrics", check_member);
		blx__findings_check_hosts(&exam);
		blx__findings_check_lists(&exam);
		blx__findings_check_recovery(&exam);
		blx__findings_check_programs(&exam);
		blx__findings_check_rights(&exam);
		check_each(&exam, "nodes", check_node);
		check_services(&exam);
		blx__findings_check_obstacles(&exam);
	}
	if (exam.failed) {
		json_decref(exam.list);
		return NULL;
	}
	return exam.list;
}
