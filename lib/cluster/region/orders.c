/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/orders.h"

#include "cluster/region/fence.h"
#include "cluster/region/propose.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"

/* A command under way. */
struct order {
	struct blx__orders *orders;
	struct blx__request *request; /* borrowed; NULL: it has ended */
	uint8_t verb;
	bool is_forced;
	struct blx__region_claim claim;
};

static struct blx__group *group_of(const struct blx__orders *orders)
{
	return orders->pull->system->group;
}

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct order *order = request->place;

	(void)holder;
	order->request = NULL;
}

void blx__orders_init(struct blx__orders *orders, struct blx__pull *pull)
{
	*orders = (struct blx__orders){.pull = pull, .holder.forget = forget};
	blx__list_init(&orders->proposed);
	blx__list_init(&orders->switching);
	blx__list_init(&orders->demoting);
}

void blx__orders_stop(struct blx__orders *orders)
{
	blx__requests_fail(&orders->proposed, BLX_ECANCELED, "the member is stopping");
	blx__requests_fail(&orders->switching, BLX_ECANCELED, "the member is stopping");
	blx__requests_fail(&orders->demoting, BLX_ECANCELED, "the member is stopping");
}

/* A new primary takes its own claim in the answer to a forced fence as proof that this cluster
 * takes no writes. A planned switchover learns that from the end of the history instead. */
static void answer_fence(struct blx__orders *orders, struct blx__request *request,
	const struct blx__region_claim *claim, bool is_forced)
{
	const struct blx__replica *system = orders->pull->system;
	struct blx__feed_head head = blx__feed_head_of(blx__group_machine(system->group));
	struct blx__buf body = {0};

	if (is_forced && blx__region_claim_equal(claim, &head.claim) &&
		!blx__machine_is_primary(blx__group_machine(system->group)) &&
		!blx__fence_is_complete(system)) {
		blx_error why = BLX_ERROR_INIT;

		(void)blx__fence_explain(system, &why);
		blx__request_fail(request, BLX_ECHANGING, "%s", why.message);
		return;
	}
	head.is_halted = orders->is_halted != NULL && orders->is_halted(orders->data);
	blx__feed_head_put(&body, &head);
	blx__request_finish_buf(request, 0, &body);
}

static void on_applied(const struct blx__response *response, void *data, uint64_t tag)
{
	struct order order = *(struct order *)data;

	(void)tag;
	blx__free(data);
	if (order.request == NULL) {
		return;
	}
	blx__request_release(order.request);
	if (response->code == 0 && order.verb == BLX__REGION_PROMOTE) {
		blx__request_move(order.request, BLX__REQUEST_WORKING, &order.orders->switching);
	} else if (response->code == 0 && order.verb == BLX__REGION_FENCE) {
		answer_fence(order.orders, order.request, &order.claim, order.is_forced);
	} else if (response->code == 0 && order.verb == BLX__REGION_DEMOTE) {
		blx__request_move(order.request, BLX__REQUEST_WORKING, &order.orders->demoting);
	} else {
		blx__request_finish(order.request, response);
	}
}

/* Returns the command with only the fields that the asker may choose. */
static int command_of(struct blx__group *group, const struct blx__request *request,
	struct blx__region_command *ret_command, blx_error *error)
{
	char addresses[BLX__REGION_ADDRESSES_SIZE] = "";
	struct blx__region_command got;

	if (blx__region_command_get(request->body, request->body_len, &got) != 0 ||
		got.bytes.len >= sizeof addresses ||
		(request->op == BLX__OP_REGION_FENCE ? got.verb != BLX__REGION_FENCE
						     : got.verb > BLX__REGION_PROMOTE)) {
		return blx__error_set(error, BLX_EPROTO, "region: the request is malformed");
	}
	*ret_command = (struct blx__region_command){.verb = got.verb,
		.is_forced = got.is_forced,
		.claim = got.claim,
		.from = got.from,
		.bytes = got.bytes};
	if (got.verb != BLX__REGION_FOLLOW) {
		return 0;
	}
	memcpy(addresses, got.bytes.data, got.bytes.len);
	return blx__link_check(group, addresses, error);
}

void blx__orders_add(struct blx__orders *orders, struct blx__request *request)
{
	struct blx__group *group = group_of(orders);
	const struct blx__region *region = blx__machine_region(blx__group_machine(group));
	struct blx__region_command command = {0};
	blx_error why = BLX_ERROR_INIT;
	struct order *order;

	if (command_of(group, request, &command, &why) != 0) {
		blx__request_fail(request, why.code, "%s", why.message);
		return;
	}
	if (!blx__group_leads(orders->pull->system->group)) {
		blx__group_defer(group, request);
		return;
	}
	if (command.verb == BLX__REGION_FENCE &&
		!blx__region_claim_beats(&command.claim, &region->claim)) {
		/* It is repeated for as long as a conflict lasts, or slots move back. */
		answer_fence(orders, request, &command.claim, command.is_forced);
		return;
	}
	/* Only the leader's own pull takes over, confirms a fence, or brings data. */
	INVARIANT(command.verb <= BLX__REGION_FENCE);
	INVARIANT((command.verb == BLX__REGION_FENCE) == (request->op == BLX__OP_REGION_FENCE));
	command.generation = region->generation;
	order = blx__malloc(sizeof *order);
	if (order == NULL || !blx__region_propose(group, &command, on_applied, order, 0)) {
		blx__free(order);
		blx__request_fail(request, BLX_ENOMEM, "region: out of memory");
		return;
	}
	*order = (struct order){.orders = orders,
		.request = request,
		.verb = command.verb,
		.is_forced = command.is_forced,
		.claim = command.claim};
	request->maybe_applied = true;
	blx__request_hold(request, BLX__REQUEST_WORKING, &orders->proposed, &orders->holder, order);
}

/* Returns whether the answer must go out now, to arrive before the caller's deadline. */
static bool is_due(const struct blx__orders *orders, const struct blx__request *request)
{
	return blx__request_left_ms(request) <=
	       2 * blx__group_info(group_of(orders))->opts.heartbeat_ms;
}

static void poll_demotions(struct blx__orders *orders)
{
	const struct blx__replica *system = orders->pull->system;
	struct blx__list *link = orders->demoting.next;

	while (link != &orders->demoting) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);
		blx_error why = BLX_ERROR_INIT;

		if (blx__fence_is_complete(system)) {
			blx__request_finish(
				request, &(struct blx__response){
						 .revision = blx__machine_revision(
							 blx__group_machine(system->group))});
		} else if (blx__machine_is_primary(blx__group_machine(system->group))) {
			blx__request_fail(request, BLX_ECONFLICT,
				"the cluster was promoted again before its demotion was complete");
		} else if (is_due(orders, request)) {
			(void)blx__fence_explain(system, &why);
			blx__request_fail(request, why.code, "%s", why.message);
		} else {
			link = link->next;
			continue;
		}
		link = orders->demoting.next; /* its callback may have ended other requests */
	}
}

static void poll_switchovers(struct blx__orders *orders)
{
	struct blx__group *group = group_of(orders);
	const struct blx__region *region = blx__machine_region(blx__group_machine(group));
	const blx_error *why = &orders->pull->error;
	struct blx__list *link = orders->switching.next;

	while (link != &orders->switching) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);

		if (region->role == BLX__REGION_PRIMARY) {
			blx__request_finish(request,
				&(struct blx__response){.revision = region->origin.revision});
		} else if ((region->flags & BLX__REGION_PROMOTING) == 0 ||
			   (region->flags & BLX__REGION_HELD) != 0) {
			blx__request_fail(request, BLX_ECONFLICT,
				"the switchover was interrupted; see the status of the region");
		} else if (is_due(orders, request)) {
			blx__request_fail(request, BLX_ETIMEOUT,
				"the switchover goes on (%.130s); if the source is lost, force the "
				"promotion",
				why->code != 0 ? why->message : "the follower is catching up");
		} else {
			link = link->next;
			continue;
		}
		link = orders->switching.next; /* its callback may have ended other requests */
	}
}

void blx__orders_poll(struct blx__orders *orders)
{
	poll_switchovers(orders);
	poll_demotions(orders);
}
