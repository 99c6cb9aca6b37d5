/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/member/successor.h"

#include "cluster/group/membership/changes.h"
#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "core/base/format.h"
#include "store/request/target.h"

/* A voter that is merely slow counts, because the check of the change waits for its answer. If the
 * members do not report their links, a voter that the leader lacks has probably failed. */
static bool has_link(const struct blx__node *node, uint64_t from, uint64_t to)
{
	uint64_t own = node->identity.id;
	bool may_be_up = to == own || blx__group_version(node->group) >= BLX__FORMAT_LINKS ||
			 blx__links_have(&node->links, node->group, own, to);

	return may_be_up && (from == to || blx__links_have(&node->links, node->group, from, to));
}

static bool has_majority(const struct blx__node *node, uint64_t id, uint64_t leaving)
{
	const struct blx__members *members = blx__group_members(node->group);
	unsigned voters = 0;
	unsigned linked = 0;

	for (unsigned i = 0; i < members->count; i++) {
		if (members->list[i].role == BLX__VOTER && members->list[i].id != leaving) {
			voters++;
			linked += has_link(node, id, members->list[i].id);
		}
	}
	return 2 * linked > voters;
}

static bool can_lead_without(const struct blx__node *node, uint64_t id, uint64_t leaving)
{
	return id != leaving && blx__group_reaches(node->group, id) &&
	       has_majority(node, id, leaving);
}

uint64_t blx__successor_find(const struct blx__node *node, uint64_t leaving)
{
	const struct blx__members *members = blx__group_members(node->group);

	if (can_lead_without(node, node->identity.id, leaving)) {
		return node->identity.id;
	}
	for (unsigned i = 0; i < members->count; i++) {
		if (members->list[i].role == BLX__VOTER &&
			can_lead_without(node, members->list[i].id, leaving)) {
			return members->list[i].id;
		}
	}
	return 0;
}

bool blx__successor_takes_over(struct blx__node *node, struct blx__request *request)
{
	const struct blx__member *member;
	struct blx__target target;
	uint64_t successor;

	if ((request->op != BLX__OP_DEMOTE && request->op != BLX__OP_REMOVE) ||
		blx__target_decode(request->body, request->body_len, &target) != 0 ||
		target.is_forced) {
		return false;
	}
	member = blx__members_find_name(blx__group_members(node->group), target.name);
	if (member == NULL || member->role != BLX__VOTER ||
		has_majority(node, node->identity.id, member->id)) {
		return false;
	}
	successor = blx__successor_find(node, member->id);
	if (successor == 0 || blx__changes_transfer_begin(node->group, successor) == BLX_EINVAL) {
		return false;
	}
	blx__group_defer(node->group, request);
	return true;
}
