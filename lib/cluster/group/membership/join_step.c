/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/join_step.h"

#include "core/base/assert.h"

/* The new member has not reported that its directory is complete. */
static enum blx__join_step step_of_joining(const struct blx__join_facts *facts)
{
	const struct blx__member *member = facts->member;

	if (member == NULL) {
		return facts->now_ns > facts->token->expires_at ? BLX__JOIN_FORGET : BLX__JOIN_ADD;
	}
	if (facts->has_run) {
		return BLX__JOIN_FINISH; /* a member can run only if its directory is complete */
	}
	if (facts->now_ns > facts->token->expires_at) {
		return BLX__JOIN_UNDO;
	}
	return member->role == BLX__SPARE ? BLX__JOIN_LEARN : BLX__JOIN_WAIT;
}

/* The directory is complete; the member still has to be promoted. */
static enum blx__join_step step_of_joined(const struct blx__join_facts *facts)
{
	if (facts->member == NULL || facts->member->role == BLX__VOTER) {
		return BLX__JOIN_FORGET; /* an operator may have removed it */
	}
	return facts->is_connected ? BLX__JOIN_PROMOTE : BLX__JOIN_WAIT;
}

enum blx__join_step blx__join_step_of(const struct blx__join_facts *facts)
{
	if (!facts->is_committed) {
		return BLX__JOIN_WAIT; /* the configuration may be rolled back */
	}
	switch (facts->token->state) {
	case BLX_TOKEN_OPEN:
		return facts->now_ns > facts->token->expires_at ? BLX__JOIN_FORGET : BLX__JOIN_WAIT;
	case BLX_TOKEN_JOINING:
		return step_of_joining(facts);
	case BLX_TOKEN_JOINED:
		return step_of_joined(facts);
	default:
		IMPOSSIBLE("a record has one of the states of its table");
	}
}
