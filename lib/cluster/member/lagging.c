/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/lagging.h"

#include "cluster/group/contact.h"
#include "cluster/group/group.h"
#include "core/base/time.h"

/* Longer than a slow sync, or than the catching up after an election. */
#define PERIOD_NS (5 * BLX__NS_PER_S)

static bool is_behind(struct blx__group *group)
{
	struct blx__currency currency = blx__group_currency(group);

	return currency.silence_ms <= currency.election_ms &&
	       blx__currency_lag_ms(currency) > currency.election_ms;
}

void blx__lagging_tick(struct blx__lagging *lagging, struct blx__group *group)
{
	uint64_t now_ns = blx__group_now_ns(group);

	if (!is_behind(group)) {
		lagging->behind_ns = 0;
	} else if (lagging->behind_ns == 0) {
		lagging->behind_ns = now_ns;
	}
	lagging->is_own = lagging->behind_ns != 0 && now_ns - lagging->behind_ns >= PERIOD_NS;

	if (!blx__group_is_leader(group)) {
		lagging->followed_ns = now_ns;
	}
	if (now_ns >= lagging->next_ns) {
		lagging->due_index = lagging->next_index;
		lagging->next_index = blx__raft_committed(blx__group_raft(group));
		lagging->next_ns = now_ns + PERIOD_NS;
	}
}

/* A new leader knows nothing about a member until that has answered. */
bool blx__lagging_has(const struct blx__lagging *lagging, struct blx__group *group, uint64_t id)
{
	uint64_t match = blx__raft_match(blx__group_raft(group), id);

	return id != blx__group_info(group)->identity->id && match < lagging->due_index &&
	       (match != 0 || blx__group_now_ns(group) - lagging->followed_ns >= PERIOD_NS);
}
