/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/membership/removed.h"

#include "cluster/group/impl.h"
#include "core/base/assert.h"
#include "core/base/log_event.h"
#include "store/request/target.h"

#include <string.h>

/* Returns whether the committed configuration lacks this member but contained it before. */
static bool is_left_out(struct blx__group *group)
{
	const struct blx__members *committed = blx__group_committed(group);

	if (committed->count == 0) {
		return false;
	}
	if (blx__members_find(committed, group->info.identity->id) != NULL) {
		group->was_member = true;
		return false;
	}
	return group->was_member;
}

/* A member that has asked to leave does not count, because one of two voters is never outvoted. */
static bool is_outvoted(struct blx__group *group)
{
	const struct blx__members *members = blx__group_members(group);
	unsigned voters = 0;
	unsigned refusals = 0;

	for (unsigned i = 0; i < members->count; i++) {
		const struct blx__member *member = &members->list[i];
		bool is_own = member->id == group->info.identity->id;

		if (member->role == BLX__VOTER && !(is_own && group->asked_to_leave)) {
			voters++;
			refusals += blx__peers_refused_by(group->info.peers, member->id);
		}
	}
	return 2 * refusals > voters;
}

/* The other members refuse a certificate that they do not trust like the key of a removed member.
 */
static const char *other_cause(struct blx__group *group)
{
	return group->info.env->net->has_ca && !is_left_out(group)
		       ? ", or the others do not trust its certificate"
		       : "";
}

/* A removed member counts as leaderless, so a leader that was heard later still sends to it. */
static bool is_refused(struct blx__group *group)
{
	bool is_led_again = atomic_load(&group->heard_ns) > group->info.leaderless_since_ns;

	return (group->info.removed && !is_led_again) || is_outvoted(group);
}

bool blx__removed_check(struct blx__group *group)
{
	bool removed = is_left_out(group) || (!group->info.lost_key && is_refused(group));

	if (removed == group->info.removed) {
		return false;
	}
	group->info.removed = removed;
	blx__peers_idle(group->info.peers, removed);
	if (removed) {
		blx__log_event(BLX__LOGGED(REMOVED, group->info.identity->name),
			"%s was removed from the cluster%s: it idles, and may be stopped",
			group->info.identity->name, other_cause(group));
	} else {
		blx__log(BLX__LOG_WARN, "node", "%s is a member of the cluster again",
			group->info.identity->name);
	}
	return true;
}

void blx__removed_note_forward(struct blx__group *group, const struct blx__request *request)
{
	struct blx__target target;

	if (request->op == BLX__OP_REMOVE &&
		blx__target_decode(request->body, request->body_len, &target) == 0 &&
		strcmp(target.name, group->info.identity->name) == 0) {
		group->asked_to_leave = true;
	}
}

void blx__removed_refuse(struct blx__group *group, struct blx__request *request)
{
	PRE(group->info.removed);

	/* The member that has forwarded it would take BLX_EREMOVED for its own removal. */
	if ((request->flags & BLX__CALL_FORWARDED) != 0) {
		blx__request_fail(request, BLX_ENOTLEADER, "%s was removed from the cluster",
			group->info.identity->name);
		return;
	}
	blx__request_fail(request, BLX_EREMOVED,
		"%s was removed from the cluster%s; ask another member", group->info.identity->name,
		other_cause(group));
}
