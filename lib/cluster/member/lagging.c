/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/lagging.h"

#include "cluster/group/checkpoints.h"
#include "cluster/group/contact.h"
#include "cluster/group/group.h"
#include "cluster/group/leader_time.h"
#include "cluster/group/silences.h"
#include "core/base/time.h"

#include <inttypes.h>
#include <stdio.h>

/* Longer than a slow sync, or than the catching up after an election. */
#define PERIOD_NS (5 * BLX__NS_PER_S)

#define KEY_SIZE  32

static bool is_behind(struct blx__group *group)
{
	struct blx__currency currency = blx__group_currency(group);

	return currency.silence_ms <= currency.election_ms &&
	       blx__currency_lag_ms(currency) > currency.election_ms;
}

/* ---- the wait for a member that has stored nothing in this term ------------------ */

static void key_encode(uint64_t id, char ret_key[KEY_SIZE])
{
	(void)snprintf(ret_key, KEY_SIZE, "%" PRIu64 " lag", id);
}

/* Returns the leader time since which the leaders have waited for the member. */
static uint64_t awaited_since(
	const struct blx__lagging *lagging, struct blx__group *group, const char *key)
{
	uint64_t since_ns =
		blx__checkpoints_loads(group) != 0
			? blx__checkpoints_get(group, BLX__CHECKPOINT_MEMBER, key).since_ns
			: 0;

	return since_ns != 0 ? since_ns : lagging->followed_ns;
}

/* A member that has just joined may take a while to store its first entry. */
static bool is_overdue(struct blx__group *group, uint64_t id)
{
	return blx__leader_time_ns(group) - blx__silence_of(group, id).known_ns >=
	       BLX__CHECKPOINTS_PATIENCE_TIMEOUTS * blx__group_timeout_ns(group);
}

/* The checkpoint lasts until a leader sees the member keep up. */
static void record_lag(const struct blx__lagging *lagging, struct blx__group *group, uint64_t id)
{
	uint64_t match = blx__raft_match(blx__group_raft(group), id);
	uint64_t earliest_ns = blx__leader_time_ns(group) - PERIOD_NS;
	struct blx__checkpoint span;
	char key[KEY_SIZE];

	key_encode(id, key);
	if (id == blx__group_info(group)->identity->id ||
		(match != 0 && match >= lagging->due_index)) {
		blx__checkpoints_end(group, BLX__CHECKPOINT_MEMBER, key);
		return;
	}
	span = blx__checkpoints_get(group, BLX__CHECKPOINT_MEMBER, key);
	if (span.since_ns == 0 && match == 0 && !is_overdue(group, id)) {
		return;
	}
	if (span.since_ns == 0) {
		span.since_ns =
			lagging->followed_ns > earliest_ns ? lagging->followed_ns : earliest_ns;
	}
	span.length_ns = PERIOD_NS;
	blx__checkpoints_record(group, BLX__CHECKPOINT_MEMBER, key, span);
}

static void record_lags(const struct blx__lagging *lagging, struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);

	for (unsigned i = 0; i < members->count; i++) {
		record_lag(lagging, group, members->list[i].id);
	}
}

/* ---- the verdicts ---------------------------------------------------------------- */

void blx__lagging_tick(struct blx__lagging *lagging, struct blx__group *group)
{
	uint64_t now_ns = blx__group_now_ns(group);

	if (!is_behind(group)) {
		lagging->behind_ns = 0;
	} else if (lagging->behind_ns == 0) {
		lagging->behind_ns = now_ns;
	}
	lagging->is_own = lagging->behind_ns != 0 && now_ns - lagging->behind_ns >= PERIOD_NS;

	if (!blx__group_is_leader(group) || lagging->followed_ns == 0) {
		lagging->followed_ns = blx__leader_time_ns(group);
	}
	if (now_ns >= lagging->next_ns) {
		lagging->due_index = lagging->next_index;
		lagging->next_index = blx__raft_committed(blx__group_raft(group));
		lagging->next_ns = now_ns + PERIOD_NS;
	}
	if (blx__checkpoints_loads(group) != 0) {
		record_lags(lagging, group);
	}
}

/* A new leader knows nothing about a member until that has answered. The leaders wait one period
 * for the answer, all of them together. */
bool blx__lagging_has(const struct blx__lagging *lagging, struct blx__group *group, uint64_t id)
{
	uint64_t match = blx__raft_match(blx__group_raft(group), id);
	char key[KEY_SIZE];

	if (id == blx__group_info(group)->identity->id || match >= lagging->due_index) {
		return false;
	}
	key_encode(id, key);
	return match != 0 ||
	       blx__leader_time_ns(group) >= awaited_since(lagging, group, key) + PERIOD_NS;
}
