/* SPDX-License-Identifier: Apache-2.0 */
/* Ends a request at its deadline, and says what it was waiting for. */
#include "cluster/group/io/disk.h"
#include "cluster/group/io/disk_monitor.h"
#include "cluster/group/membership/lost_key.h"
#include "cluster/group/stats.h"
#include "cluster/member/impl.h"
#include "cluster/shard/route.h"
#include "core/base/texts.h"

/* Says what a membership change is still waiting for. */
static const char *why_change_is_late(const struct blx__request *request)
{
	switch (request->op) {
	case BLX__OP_PROMOTE:
		return "the learner has not caught up, or the change is not committed; see "
		       "blixard cluster members";
	case BLX__OP_TRANSFER:
		return "the other member does not lead yet";
	default:
		return "the change is not committed; see blixard cluster members";
	}
}

static const char *why_late(struct blx__node *node, const struct blx__request *request)
{
	switch (request->state) {
	case BLX__REQUEST_FORWARDED:
		return blx__request_is_of_a_member(request) ? "that member has not answered"
							    : "the leader has not answered";
	case BLX__REQUEST_APPLYING:
		return blx__group_disk_stats(node->group).is_full
			       ? "this replica has not caught up, as its disk is full"
			       : "this replica has not caught up";
	case BLX__REQUEST_READING:
		return blx__group_disk_stats(node->group).is_full
			       ? "the leader is not confirmed, and this member's disk is full"
			       : "the leader is not confirmed";
	case BLX__REQUEST_WORKING:
		return blx__node_is_change(request) ? why_change_is_late(request)
						    : "the work is not done";
	case BLX__REQUEST_WATCHING:
		return "nothing that it waits for was changed";
	default:
		return blx__group_disk_stats(node->group).is_late
			       ? "the log is waiting for a snapshot to be written"
			       : "it is not committed";
	}
}

/* A leader with a full disk may have given way, and no other member leads yet. */
static void fail_without_quorum(struct blx__node *node, struct blx__request *request)
{
	char names[256];
	bool full = blx__disk_majority_is_full(node->group, names, sizeof names);

	if (blx__group_info(node->group)->lost_key) {
		blx__lost_key_refuse(node->group, request);
		return;
	}
	blx__request_fail(request, BLX_ENOQUORUM,
		BLX__TEXT_NO_QUORUM
		": %s reaches no majority of the voters%s%s%s; local reads work",
		node->identity.name, full ? ", and the disks of " : "", full ? names : "",
		full ? " are full" : "");
}

/* A write may have waited for a voter's disk, or for the leader that took over because of it. */
static void fail_late(struct blx__node *node, struct blx__request *request)
{
	const struct blx__members *members = blx__group_members(node->group);
	char cause[BLX__NAME_LEN_MAX + 32] = "";

	for (unsigned i = 0; request->op == BLX__OP_WRITE && i < members->count; i++) {
		uint64_t id = members->list[i].id;

		if (members->list[i].role == BLX__VOTER && blx__disk_is_unfit(node->group, id)) {
			(void)snprintf(cause, sizeof cause, ", and the disk of %s is %s",
				members->list[i].name,
				blx__disk_is_full(node->group, id)
					? "full"
					: blx__disk_speed_name(node->group, id));
		}
	}
	blx__request_fail(request, BLX_ETIMEOUT, "timed out after %u ms: %s%s",
		(unsigned)request->timeout_ms, why_late(node, request), cause);
}

void blx__node_expire(struct blx__desk *desk, struct blx__request *request)
{
	struct blx__node *node = blx__container_of(desk, struct blx__node, system.desk);
	bool leader = blx__group_is_leader(node->group);
	blx_error why = BLX_ERROR_INIT;

	if (blx__cuts_expire(&node->cuts, request) || blx__route_expire(&node->shards, request)) {
		return;
	}
	if ((leader && !blx__group_has_contact(node->group)) ||
		(!leader && blx__group_leader(node->group) == 0)) {
		fail_without_quorum(node, request);
		return;
	}
	if (request->op == BLX__OP_ROTATE) {
		blx__rotation_late(&node->rotation, request);
		return;
	}
	if (leader && request->op == BLX__OP_WRITE &&
		blx__disk_refusal(node->group, request, &why) == BLX_ENOSPC) {
		blx__request_fail(request, BLX_ENOSPC, "not committed after %u ms: %s",
			(unsigned)request->timeout_ms, why.message);
		return;
	}
	fail_late(node, request);
}
