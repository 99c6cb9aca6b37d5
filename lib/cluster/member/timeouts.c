/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/timeouts.h"

#include "cluster/member/impl.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/base/time.h"

#include <jansson.h>

/* Election timeouts without a leader after which the member falls back. An election takes one. */
#define FALLBACK_TIMEOUTS 12
/* Time with a leader after which earlier elections no longer count, and after which a fallback
 * ends. The second leaves an operator the time to change the setting. */
#define CALM_MS     5000
#define FALLBACK_MS 60000

static bool follows_setting(const struct blx__timeouts *timeouts)
{
	return !timeouts->has_own && timeouts->times.election_ns != 0;
}

/* ---- the fallback ---------------------------------------------------------------- */

static bool takes_part(const struct blx__member *member, void *data)
{
	const struct blx__node *node = data;
	uint64_t heard_ns = blx__peers_heard_ns(node->peers, member->id);

	return member->id == node->identity.id ||
	       (heard_ns > blx__group_info(node->group)->leaderless_since_ns &&
		       blx__mono_ns(node->env) - heard_ns <
			       node->opts.election_timeout_ms * BLX__NS_PER_MS);
}

/* Counts ticks and not time, because a pause of this process says nothing about the setting. */
static void watch_elections(struct blx__node *node)
{
	struct blx__timeouts *timeouts = &node->timeouts;
	const struct blx__group_opts *now = &blx__group_info(node->group)->opts;

	if (blx__group_info(node->group)->leader != 0) {
		timeouts->led_ms += now->heartbeat_ms;
		if (timeouts->led_ms >= (timeouts->has_fallen_back ? FALLBACK_MS : CALM_MS)) {
			timeouts->leaderless_ms = 0;
			timeouts->has_fallen_back = false;
		}
		return;
	}
	timeouts->led_ms = 0;
	if (now->election_timeout_ms == node->opts.election_timeout_ms ||
		!blx__members_majority(blx__group_members(node->group), takes_part, node)) {
		return;
	}
	timeouts->leaderless_ms += now->heartbeat_ms;
	if (timeouts->leaderless_ms >= FALLBACK_TIMEOUTS * (uint64_t)now->election_timeout_ms) {
		timeouts->has_fallen_back = true;
		blx__log(BLX__LOG_WARN, "node",
			"%s: elections fail with the timeout of %u ms that failover.time gives; "
			"uses %u ms for now",
			node->identity.name, (unsigned)now->election_timeout_ms,
			(unsigned)node->opts.election_timeout_ms);
	}
}

/* ---- following the setting ------------------------------------------------------- */

static void read_times(struct blx__node *node)
{
	struct blx__timeouts *timeouts = &node->timeouts;
	uint64_t revision = blx__machine_revision(blx__group_machine(node->group));
	uint64_t before_ns = timeouts->times.election_ns;

	if (revision == timeouts->revision) {
		return;
	}
	timeouts->revision = revision;
	timeouts->times = blx__failover_times_of(blx__group_inside(node->group).tree);
	if (timeouts->times.election_ns != before_ns) {
		timeouts->leaderless_ms = 0;
		timeouts->has_fallen_back = false;
	}
}

static uint32_t heartbeat_for(const struct blx__node *node, uint32_t election_ms)
{
	bool is_default = election_ms == node->opts.election_timeout_ms;
	uint32_t heartbeat_ms = election_ms / BLX__HEARTBEATS_PER_TIMEOUT;

	return is_default || heartbeat_ms > node->opts.heartbeat_ms ? node->opts.heartbeat_ms
								    : heartbeat_ms;
}

static void set_all(struct blx__node *node, uint32_t election_ms, uint32_t heartbeat_ms)
{
	PRE(election_ms <= node->opts.election_timeout_ms);

	blx__group_set_timeouts(node->group, election_ms, heartbeat_ms);
	for (unsigned i = 1; i < BLX__GROUPS_MAX; i++) {
		if (node->shards.replicas[i] != NULL) {
			blx__group_set_timeouts(
				node->shards.replicas[i]->group, election_ms, heartbeat_ms);
		}
	}
	blx__peers_set_redial(node->peers, election_ms);
}

void blx__timeouts_tick(struct blx__node *node)
{
	struct blx__timeouts *timeouts = &node->timeouts;
	const struct blx__group_opts *now = &blx__group_info(node->group)->opts;
	uint32_t election_ms = node->opts.election_timeout_ms;
	uint32_t heartbeat_ms = node->opts.heartbeat_ms;

	read_times(node);
	if (follows_setting(timeouts)) {
		uint32_t setting_ms = (uint32_t)(timeouts->times.election_ns / BLX__NS_PER_MS);

		watch_elections(node);
		heartbeat_ms = heartbeat_for(node, setting_ms);
		if (!timeouts->has_fallen_back) {
			election_ms = setting_ms;
		}
	}
	if (election_ms != now->election_timeout_ms || heartbeat_ms != now->heartbeat_ms) {
		set_all(node, election_ms, heartbeat_ms);
	}
}

/* ---- reports --------------------------------------------------------------------- */

static void add_time(json_t *all, const char *name, uint64_t ns, const char *source)
{
	(void)json_object_set_new(all, name,
		json_pack("{s:I, s:s}", "ms", (json_int_t)(ns / BLX__NS_PER_MS), "source", source));
}

void blx__timeouts_add_status(struct blx__node *node, json_t *root)
{
	const struct blx__timeouts *timeouts = &node->timeouts;
	const struct blx__tree *tree = blx__group_inside(node->group).tree;
	struct blx__failover_times times = blx__failover_times_of(tree);
	const char *otherwise = times.failover_ns != 0 ? "failover.time" : "default";
	json_t *all = json_object();

	if (times.failover_ns != 0) {
		add_time(all, "failover.time", times.failover_ns, "set");
		add_time(all, "fence_timeout", times.fence_timeout_ns, otherwise);
	}
	for (enum blx__setting setting = 0; setting < BLX__SETTINGS; setting++) {
		const uint64_t *ns = blx__failover_time_for(&times, setting);
		uint64_t stored;

		if (ns != NULL) {
			add_time(all, blx__setting_name((int)setting), *ns,
				blx__setting_find(tree, setting, &stored) ? "set" : otherwise);
		}
	}
	add_time(all, "election_timeout", blx__group_timeout_ns(node->group),
		timeouts->has_own           ? "member"
		: timeouts->has_fallen_back ? "fallback"
		: follows_setting(timeouts) ? "failover.time"
					    : "default");
	(void)json_object_set_new(root, "times", all);
}

void blx__timeouts_metrics(const struct blx__timeouts *timeouts, struct blx__metrics *out)
{
	blx__metric_gauge(out, "election_timeout_has_fallen_back", timeouts->has_fallen_back,
		"1 if elections have lately failed with the timeout that failover.time gives.");
}
