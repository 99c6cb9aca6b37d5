/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides where a request goes next. performers[] has one row for each operation: what the
 * leader does with it, whether the replica must be confirmed first, and what answers it from
 * the replica. request/op.c says who may send an operation and which member performs it.
 */
#include "cluster/group/membership/lost_key.h"
#include "cluster/group/membership/removed.h"
#include "cluster/group/stats.h"
#include "cluster/group/version.h"
#include "cluster/member/impl.h"
#include "cluster/member/saves.h"
#include "cluster/member/successor.h"
#include "cluster/serve/forward.h"
#include "cluster/serve/permit.h"
#include "cluster/shard/removal.h"
#include "cluster/shard/route.h"
#include "cluster/shard/status.h"
#include "core/base/assert.h"
#include "core/base/texts.h"
#include "core/base/time.h"

#include <stddef.h>

/* After this many election timeouts without a leader, a member refuses requests at once
 * instead of letting callers wait. Elections take at most two. */
#define LEADERLESS_TIMEOUTS 2

/* Returns the replica that performs the request. Only while it is being dispatched or answered. */
static struct blx__replica *replica_of(
	const struct blx__node *node, const struct blx__request *request)
{
	return node->shards.replicas[request->group];
}

static struct blx__group *group_of(const struct blx__node *node, const struct blx__request *request)
{
	return replica_of(node, request)->group;
}

/* ---- the table of operations ----------------------------------------------------- */

static void lead_write(struct blx__node *node, struct blx__request *request)
{
	struct blx__replica *replica = replica_of(node, request);

	if (request->group == BLX__SYSTEM_GROUP ||
		blx__wait_queue_admits(&replica->wait_queue, request)) {
		blx__group_propose(replica->group, request);
	}
}

static void lead_intent(struct blx__node *node, struct blx__request *request)
{
	if (request->group == BLX__SYSTEM_GROUP) {
		blx__request_fail(request, BLX_EPROTO, "intent: the system group has no locks");
	} else {
		blx__wait_queue_add_intent(&replica_of(node, request)->wait_queue, request);
	}
}

static void lead_read(struct blx__node *node, struct blx__request *request)
{
	blx__group_read(group_of(node, request), request);
}

static void lead_lease_renewal(struct blx__node *node, struct blx__request *request)
{
	blx__keeper_hear(&node->keeper, request);
}

static void lead_change(struct blx__node *node, struct blx__request *request)
{
	if (!blx__successor_takes_over(node, request)) {
		blx__group_change(node->group, request);
	}
}

static void lead_removal(struct blx__node *node, struct blx__request *request)
{
	if (blx__removal_may_begin(&node->shards, request) &&
		!blx__successor_takes_over(node, request) &&
		blx__removal_admits(&node->shards, request)) {
		blx__group_change(node->group, request);
	}
}

static void lead_join(struct blx__node *node, struct blx__request *request)
{
	blx__group_join(node->group, request);
}

static void answer_get(struct blx__node *node, struct blx__request *request)
{
	struct blx__group *group = group_of(node, request);
	struct blx__get get;

	if (blx__get_get(request->body, request->body_len, &get) != 0) {
		blx__request_fail(request, BLX_EPROTO, "get: the request is malformed");
		return;
	}
	blx__answer_get(group, request, &get,
		blx__route_age_ms(&node->shards, group, get.key, get.key_len));
}

static void answer_barrier(struct blx__node *node, struct blx__request *request)
{
	blx__answer_barrier(group_of(node, request), request);
}

static void answer_read_index(struct blx__node *node, struct blx__request *request)
{
	blx__answer_read_index(group_of(node, request), request);
}

static void answer_view(struct blx__node *node, struct blx__request *request)
{
	struct blx__replica *replica = replica_of(node, request);

	blx__refresh_follow(&replica->refresh);
	blx__answer_view(replica->group, replica->refresh.views, request);
}

static void answer_list(struct blx__node *node, struct blx__request *request)
{
	blx__lists_answer(&replica_of(node, request)->lists, request);
}

static void answer_image(struct blx__node *node, struct blx__request *request)
{
	blx__images_add(&replica_of(node, request)->images, request);
}

static void answer_cut_pin(struct blx__node *node, struct blx__request *request)
{
	blx__cut_pins_add(&node->cuts.pins, group_of(node, request), request);
}

static void answer_cut_piece(struct blx__node *node, struct blx__request *request)
{
	blx__cut_pins_read(&node->cuts.pins, request);
}

static void answer_watch(struct blx__node *node, struct blx__request *request)
{
	blx__watches_add(&replica_of(node, request)->watches, request);
}

static void answer_shards(struct blx__node *node, struct blx__request *request)
{
	blx__shards_answer_status(&node->shards, request);
}

static void answer_locate(struct blx__node *node, struct blx__request *request)
{
	blx__shards_answer_locate(&node->shards, request);
}

static void answer_sql(struct blx__node *node, struct blx__request *request)
{
	blx__queries_add(&node->queries, request);
}

static void answer_lease_renewal(struct blx__node *node, struct blx__request *request)
{
	blx__keeper_answer(&node->keeper, request);
}

static void answer_call(struct blx__node *node, struct blx__request *request)
{
	blx__functions_add(&node->functions, request);
}

static void answer_channel(struct blx__node *node, struct blx__request *request)
{
	blx__channels_add(&node->channels, request);
}

static void answer_rotate(struct blx__node *node, struct blx__request *request)
{
	blx__rotation_add(&node->rotation, request);
}

static void lead_region_order(struct blx__node *node, struct blx__request *request)
{
	blx__orders_add(&node->regions.orders, request);
}

static void lead_region_greeting(struct blx__node *node, struct blx__request *request)
{
	blx__greeter_hear(&node->regions.greeter, request);
}

static void answer_region(struct blx__node *node, struct blx__request *request)
{
	blx__regions_answer_status(&node->regions, request);
}

static void answer_region_diff(struct blx__node *node, struct blx__request *request)
{
	blx__regions_answer_diff(&node->regions, request);
}

static void answer_region_feed(struct blx__node *node, struct blx__request *request)
{
	blx__feed_add(&node->regions.feed, request);
}

static void answer_lane(struct blx__node *node, struct blx__request *request)
{
	blx__round_answer_lane(replica_of(node, request), request);
}

static const struct performer {
	/* Run on the leader. NULL: any member answers. */
	void (*lead)(struct blx__node *node, struct blx__request *request);
	/* The body begins with a struct blx__fresh, which the replica meets before the answer. */
	bool is_fresh;
	/* The answer cannot hold the loop, and timing it would add a tenth to its cost. */
	bool is_brief;
	/* Answers from this replica. NULL: lead answers. */
	void (*answer)(struct blx__node *node, struct blx__request *request);
} performers[] = {
	[BLX__OP_WRITE] = {.lead = lead_write},
	[BLX__OP_GET] = {.is_fresh = true, .is_brief = true, .answer = answer_get},
	[BLX__OP_LIST] = {.is_fresh = true, .answer = answer_list},
	[BLX__OP_BARRIER] = {.is_fresh = true, .answer = answer_barrier},
	[BLX__OP_READ_INDEX] = {.lead = lead_read, .answer = answer_read_index},
	[BLX__OP_STATUS] = {.answer = blx__node_answer_status},
	[BLX__OP_PROMOTE] = {.lead = lead_change},
	[BLX__OP_DEMOTE] = {.lead = lead_change},
	[BLX__OP_REMOVE] = {.lead = lead_removal},
	[BLX__OP_TRANSFER] = {.lead = lead_change},
	[BLX__OP_JOIN] = {.lead = lead_join},
	[BLX__OP_SNAP_MAKE] = {.answer = blx__saves_answer},
	[BLX__OP_SNAP_PIECE] = {.answer = answer_image},
	[BLX__OP_IMAGE_PIECE] = {.answer = answer_image},
	[BLX__OP_WATCH] = {.answer = answer_watch},
	[BLX__OP_SQL] = {.is_fresh = true, .answer = answer_sql},
	[BLX__OP_LEASE_KEEP] = {.lead = lead_lease_renewal, .answer = answer_lease_renewal},
	[BLX__OP_VIEW] = {.is_fresh = true, .answer = answer_view},
	[BLX__OP_HEALTH] = {.lead = lead_read, .answer = blx__node_answer_health},
	[BLX__OP_HOST_KEEP] = {.lead = blx__modules_lead, .answer = blx__modules_answer},
	[BLX__OP_CAN_RUN] = {.answer = blx__modules_answer},
	[BLX__OP_ALLOW_LIST] = {.answer = blx__modules_answer},
	[BLX__OP_PREFLIGHT] = {.answer = blx__modules_answer},
	[BLX__OP_SERVICE_WAIT] = {.lead = blx__modules_lead, .answer = blx__modules_answer},
	[BLX__OP_RELEASE] = {.is_fresh = true, .answer = blx__modules_answer},
	[BLX__OP_CALL] = {.answer = answer_call},
	[BLX__OP_UPDATE] = {.lead = lead_change},
	[BLX__OP_ROTATE] = {.answer = answer_rotate},
	[BLX__OP_METRICS] = {.answer = blx__node_answer_metrics},
	[BLX__OP_SHARDS] = {.is_fresh = true, .answer = answer_shards},
	[BLX__OP_LOCATE] = {.is_fresh = true, .answer = answer_locate},
	[BLX__OP_CHANNEL] = {.is_fresh = true, .answer = answer_channel},
	[BLX__OP_REGION] = {.lead = lead_read, .answer = answer_region},
	[BLX__OP_REGION_ORDER] = {.lead = lead_region_order},
	[BLX__OP_REGION_DIFF] = {.is_fresh = true, .answer = answer_region_diff},
	[BLX__OP_REGION_FEED] = {.is_fresh = true, .answer = answer_region_feed},
	[BLX__OP_REGION_FENCE] = {.lead = lead_region_order},
	[BLX__OP_REGION_GREET] = {.lead = lead_region_greeting},
	[BLX__OP_CUT_PIN] = {.is_fresh = true, .answer = answer_cut_pin},
	[BLX__OP_CUT_PIECE] = {.answer = answer_cut_piece},
	[BLX__OP_LANE] = {.is_fresh = true, .answer = answer_lane},
	[BLX__OP_INTENT] = {.lead = lead_intent},
};

bool blx__node_is_change(const struct blx__request *request)
{
	return performers[request->op].lead == lead_change || request->op == BLX__OP_REMOVE;
}

/* Returns how current the replica must be. A malformed body asks for nothing, and the answer
 * function refuses it. */
static struct blx__fresh fresh_of(const struct blx__request *request)
{
	struct blx__reader reader = blx__reader_of(request->body, request->body_len);
	struct blx__fresh fresh = {0};

	if (request->op == BLX__OP_SNAP_MAKE) {
		return blx__saves_fresh(request);
	}
	if (request->op == BLX__OP_CAN_RUN) { /* the caller may just have changed the service */
		return (struct blx__fresh){.mode = BLX__FRESH_CONFIRMED};
	}
	if (performers[request->op].is_fresh) {
		fresh = blx__fresh_get(&reader);
	}
	return blx__reader_ok(&reader) ? fresh : (struct blx__fresh){0};
}

/* Each group has revisions of its own, and the caller's may be of another one. A confirmed replica
 * has all that the caller can have seen. */
static bool needs_confirmed(
	struct blx__node *node, const struct blx__request *request, uint64_t revision)
{
	return revision != 0 && blx__shards_are_on(&node->shards) &&
	       (request->group != BLX__SYSTEM_GROUP ||
		       revision > blx__machine_revision(blx__group_machine(node->group)));
}

/* Returns whether the leader must confirm the replica before the answer. */
static bool is_to_confirm(struct blx__node *node, const struct blx__request *request)
{
	struct blx__fresh fresh = fresh_of(request);

	return fresh.mode == BLX__FRESH_CONFIRMED ||
	       needs_confirmed(node, request, fresh.min_revision) ||
	       (fresh.mode == BLX__FRESH_MAX_AGE &&
		       !blx__group_current_within(group_of(node, request), fresh.max_age_ms));
}

/* Returns false if the replica has the revision that the request asks for, or is confirmed instead.
 * Otherwise the request waits in APPLYING. */
static bool waits_for_revision(struct blx__node *node, struct blx__request *request)
{
	struct blx__group *group = group_of(node, request);
	uint64_t revision = fresh_of(request).min_revision;

	if (revision == 0 || revision <= blx__machine_revision(blx__group_machine(group)) ||
		(request->index != 0 && blx__shards_are_on(&node->shards))) {
		return false;
	}
	if (request->state != BLX__REQUEST_APPLYING) {
		request->index = 0;
		blx__request_move(
			request, BLX__REQUEST_APPLYING, &blx__group_info(group)->desk->applying);
	}
	return true;
}

void blx__node_answer(struct blx__request *request, void *data)
{
	struct blx__node *node = data;
	const struct performer *performer = &performers[request->op];
	bool is_timed = !performer->is_brief;
	const char *before =
		is_timed ? blx__env_does(node->env, blx__op_row(request->op)->name) : NULL;

	INVARIANT(performer->answer != NULL);

	/* Checks the rights by the rules of the replica that answers. The leader has checked the
	 * requests that it performs itself. */
	if (blx__shards_replica(&node->shards, request->group) == NULL) {
		blx__request_fail(request, BLX__EMOVED, "the replica was dropped");
	} else if (blx__forward_is_for_next_leader(group_of(node, request), request)) {
		blx__forward_to_next_leader(group_of(node, request), request);
	} else if (performer->lead != NULL || blx__request_permitted(node->group, request)) {
		performer->answer(node, request);
	}
	if (is_timed) {
		(void)blx__env_does(node->env, before);
	}
}

void blx__node_answer_local(struct blx__node *node, struct blx__request *request)
{
	const struct blx__op_row *row = blx__op_row(request->op);

	PRE(row != NULL);

	if (waits_for_revision(node, request) ||
		(blx__shards_are_on(&node->shards) &&
			!blx__route_may_read(replica_of(node, request), request))) {
		return;
	}
	if (row->performer == BLX__PERFORMER_ANY || request->op == BLX__OP_METRICS) {
		blx__turns_add(&node->turns, request);
	} else {
		blx__node_answer(request, node);
	}
}

/* ---- cuts ------------------------------------------------------------------------ */

static void want_cut(struct blx__queries *queries, struct blx__request *request)
{
	blx__cuts_add(&blx__container_of(queries, struct blx__node, queries)->cuts, request);
}

static void on_cut(struct blx__request *request, struct blx__image *image, void *data)
{
	struct blx__node *node = data;

	if (request->op == BLX__OP_SQL) {
		blx__queries_add_cut(&node->queries, request, image);
	} else if (request->op == BLX__OP_REGION_FEED) {
		blx__feed_add_cut(&node->regions.feed, request, image);
	} else {
		blx__saves_answer_cut(node, request, image);
	}
}

void blx__node_cuts_init(struct blx__node *node)
{
	blx__cuts_init(&node->cuts, &node->shards, node->group, on_cut, node);
	node->queries.want_cut = want_cut;
}

/* ---- routing --------------------------------------------------------------------- */

static bool leaderless_for_long(const struct blx__group *group)
{
	uint64_t since_ns = blx__group_info(group)->leaderless_since_ns;

	return since_ns != 0 && blx__group_now_ns(group) - since_ns >
					LEADERLESS_TIMEOUTS * blx__group_timeout_ns(group);
}

static void fail_no_leader(struct blx__group *group, struct blx__request *request)
{
	PRE(!blx__group_has_leader(group));

	if (!blx__group_is_system(group)) {
		blx__route_fail_without_quorum(blx__replica_of(group)->shards, request);
	} else if (blx__group_info(group)->lost_key) {
		blx__lost_key_refuse(group, request);
	} else {
		blx__request_fail(request, BLX_ENOQUORUM,
			BLX__TEXT_NO_QUORUM
			": %s knows no leader, a majority of the voters cannot be reached; "
			"local reads work",
			blx__group_own_name(group));
	}
}

/* Returns whether the request can be sent again safely. A write with a session is applied
 * only once, and a joiner is known by its key; other membership changes may be applied twice. A
 * transfer that names its target is idempotent. */
static bool may_repeat(const struct blx__request *request)
{
	if (!blx__request_is_write(request) || request->op == BLX__OP_JOIN ||
		(request->op == BLX__OP_TRANSFER && request->body_len > 0)) {
		return true;
	}
	return request->op == BLX__OP_WRITE &&
	       blx__command_may_repeat(request->body, request->body_len);
}

static void dispatch_to_leader(struct blx__node *node, struct blx__request *request)
{
	struct blx__group *group = group_of(node, request);
	uint64_t leader = blx__group_leader(group);

	PRE(performers[request->op].lead != NULL);

	if (request->maybe_applied && !may_repeat(request)) {
		blx__request_fail(request, BLX_ENOTLEADER,
			"the leader was lost during this operation; check whether it took effect");
	} else if (blx__group_info(node->group)->removed) {
		blx__removed_refuse(node->group, request);
	} else if (leader == node->identity.id) {
		if (blx__request_permitted(node->group, request)) {
			performers[request->op].lead(node, request);
		}
	} else if ((request->flags & BLX__CALL_FORWARDED) != 0) {
		blx__request_fail(
			request, BLX_ENOTLEADER, "%s is not the leader", node->identity.name);
	} else if (leader != 0) {
		blx__removed_note_forward(node->group, request);
		blx__forward_begin(group, request, leader);
	} else if (leaderless_for_long(group)) {
		fail_no_leader(group, request);
	} else {
		blx__group_defer(group, request);
	}
}

static void dispatch_to_replica(
	struct blx__node *node, struct blx__request *request, const struct blx__op_row *row)
{
	struct blx__group *group = group_of(node, request);
	bool confirm = is_to_confirm(node, request);

	if (confirm && blx__group_info(node->group)->removed) {
		blx__removed_refuse(node->group, request);
	} else if (confirm && leaderless_for_long(group)) {
		fail_no_leader(group, request);
	} else if (confirm && blx__group_awaits_version(node->group)) {
		blx__group_defer(
			group, request); /* its answer would say that the cluster is ready */
	} else if (confirm) {
		blx__group_read(group, request);
	} else if (row->is_read && !blx__group_info(group)->caught_up &&
		   !blx__group_disk_stats(group).is_full && !leaderless_for_long(group)) {
		/* The member has just started and will catch up in a moment. If no leader
		 * appears, it answers from what it has. */
		blx__group_defer(group, request);
	} else {
		blx__node_answer_local(node, request);
	}
}

/* A member that stops still ends the transactions that it coordinates. It leads other groups until
 * it has handed them over. */
static bool is_refused_at_stop(const struct blx__node *node, const struct blx__request *request)
{
	return blx__group_info(node->group)->closing ||
	       (blx__group_info(node->group)->stopping && blx__request_is_write(request) &&
		       !request->is_direct);
}

/* Returns whether a replica here takes the next step. */
static bool is_for_here(struct blx__node *node, struct blx__request *request)
{
	struct blx__replica *replica;

	if (!blx__shards_are_on(&node->shards) && request->group == BLX__SYSTEM_GROUP) {
		blx__request_note_group(request);
		return true;
	}
	replica = blx__route(&node->shards, request);
	if (replica != NULL) {
		blx__replica_touch(replica);
	}
	return replica != NULL;
}

static void node_dispatch(struct blx__node *node, struct blx__request *request)
{
	const struct blx__op_row *row = blx__op_row(request->op);

	PRE(request->holder == NULL); /* or two parts would answer it */

	if (blx__group_info(node->group)->failed) {
		blx__request_fail(request, BLX_EUNAVAILABLE, "%s has stopped: %s",
			node->identity.name, node->failure.message);
	} else if (is_refused_at_stop(node, request)) {
		blx__request_fail(request, BLX_ECANCELED, "%s is stopping", node->identity.name);
	} else if (row == NULL) {
		blx__request_fail(request, BLX_ENOSYS, "unknown request %u", (unsigned)request->op);
	} else if (!is_for_here(node, request)) {
		return;
	} else if (row->performer == BLX__PERFORMER_LEADER) {
		dispatch_to_leader(node, request);
	} else {
		dispatch_to_replica(node, request, row);
	}
}

static void refuse_read(struct blx__group *group, struct blx__request *request)
{
	if (blx__group_info(group)->removed) {
		blx__removed_refuse(group, request);
	} else {
		fail_no_leader(group, request);
	}
}

void blx__node_wake_waiting(struct blx__replica *replica)
{
	struct blx__list again;
	struct blx__list *link;

	blx__list_init(&again);
	blx__list_splice(&again, &replica->desk.waiting);
	while ((link = blx__list_pop_front(&again)) != NULL) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);

		INVARIANT(request->state == BLX__REQUEST_WAITING);
		node_dispatch(blx__node_of(replica->shards), request);
	}
	if (leaderless_for_long(replica->group) || blx__group_info(replica->group)->removed) {
		blx__group_refuse_reads(replica->group, refuse_read);
	}
	blx__shards_pump_soon(replica->shards);
}

/* ---- the desk -------------------------------------------------------------------- */

static void on_dispatch(struct blx__desk *desk, struct blx__request *request)
{
	node_dispatch(blx__container_of(desk, struct blx__node, system.desk), request);
}

/* Requests that arrived together are proposed together, so process the queue only once, here. */
static void on_dispatched(struct blx__desk *desk)
{
	struct blx__node *node = blx__container_of(desk, struct blx__node, system.desk);

	blx__group_pump_writes(node->group);
	blx__node_poll(node);
	blx__shards_pump(&node->shards);
}

static void on_again(struct blx__desk *desk, struct blx__request *request, int code)
{
	blx__route_again(
		&blx__container_of(desk, struct blx__node, system.desk)->shards, request, code);
}

const struct blx__desk_ops blx__node_desk_ops = {.dispatch = on_dispatch,
	.dispatched = on_dispatched,
	.expire = blx__node_expire,
	.again = on_again,
	.closing = "the member is stopping",
	.closed_code = BLX_EUNAVAILABLE,
	.closed = "was stopped; create it again to use it"};
