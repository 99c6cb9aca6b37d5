/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/serve/forward.h"

#include "cluster/group/group.h"
#include "cluster/group/version.h"
#include "cluster/plan/report.h"
#include "core/base/assert.h"
#include "core/base/mem.h"
#include "core/base/time.h"

#include <string.h>

/* Outlives its request if the request ends first. */
struct forward {
	struct blx__group *group;     /* borrowed */
	struct blx__request *request; /* borrowed; NULL: ended */
	bool was_maybe_applied;       /* an earlier attempt may have been applied */
	uint64_t to;
};

/* Finishes the request with the leader's response. */
static void answer(
	struct blx__request *request, const struct blx__response *response, bool was_maybe_applied)
{
	struct blx__response told = *response;

	told.code = blx__response_is_of_stop(response) ? BLX_ECONNECT : response->code;
	told.outcome = blx__response_outcome(response, was_maybe_applied);
	blx__request_finish(request, &told);
}

/* Returns whether the refusal concerns only the member that was asked, so that another one can
 * perform the request: the member does not lead, is stopping, or has failed. */
static bool is_for_another(const struct blx__request *request, const struct blx__response *response)
{
	return !blx__request_is_of_a_member(request) &&
	       (response->code == BLX_ENOTLEADER || response->code == BLX_EUNAVAILABLE ||
		       blx__response_is_of_stop(response));
}

static void on_answer(int code, const struct blx__response *response, void *data)
{
	struct forward *forward = data;
	struct blx__request *request = forward->request;
	bool was_maybe_applied = forward->was_maybe_applied;
	uint64_t to = forward->to;
	struct blx__group *group = forward->group;

	blx__free(forward);
	blx__group_forward_done(group);
	if (request == NULL) {
		return;
	}
	INVARIANT(request->state == BLX__REQUEST_FORWARDED);
	blx__request_release(request);
	if (code == 0 && response->code == BLX_EREMOVED) {
		blx__peers_note_refusal(blx__group_info(group)->peers, to);
	}
	if (code == 0 && !is_for_another(request, response)) {
		answer(request, response, was_maybe_applied);
		return;
	}
	if (code == 0 && response->outcome == BLX_OUTCOME_NOT_APPLIED) {
		request->maybe_applied = was_maybe_applied; /* this attempt did nothing */
	}
	if (blx__request_is_of_a_member(request)) {
		blx__request_fail(request, BLX_ECONNECT,
			"the connection to the member was lost during this operation, which may "
			"have taken effect");
		return;
	}
	/* The request waits for the next leader. */
	blx__group_defer(group, request);
}

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct forward *forward = request->place;

	(void)holder;
	INVARIANT(forward->request == request);
	forward->request = NULL;
}

static const struct blx__holder holder = {.forget = forget};

/* A replica that lags has an old version of the cluster. The other member may have access rules by
 * then, and would refuse a user or client that the call does not name. */
static bool names_subject(struct blx__group *group, const struct blx__subject *subject, uint64_t to)
{
	bool is_bound = subject->kind == BLX__SUBJECT_USER || subject->kind == BLX__SUBJECT_CLIENT;

	return blx__format_has(BLX__FORMAT_CALL, blx__group_version(group), BLX__CALL_SUBJECT) ||
	       (is_bound && blx__format_has(BLX__FORMAT_CALL,
				    blx__peers_format(blx__group_info(group)->peers, to),
				    BLX__CALL_SUBJECT));
}

/* Calls the member. Includes the subject if that member reads it. */
static int send(struct blx__group *group, struct forward *forward)
{
	struct blx__request *request = forward->request;
	struct blx__call_head head = {
		.op = request->op,
		.flags = BLX__CALL_FORWARDED | (request->flags & BLX__CALL_DELEGATED),
		.timeout_ms = blx__request_left_ms(request),
		.group = request->group,
	};
	struct blx__buf items;
	int rv = BLX_ENOMEM;

	blx__buf_init(&items);
	if (request->group != BLX__SYSTEM_GROUP ||
		names_subject(group, &request->subject, forward->to)) {
		blx__call_subject_put(&items, &request->subject);
	}
	if (blx__buf_ok(&items)) {
		head.ext = (struct blx__ext){.data = items.data, .len = items.len};
		rv = blx__peers_call(blx__group_info(group)->peers, forward->to, &head,
			request->body, request->body_len, on_answer, forward);
	}
	blx__buf_finish(&items);
	return rv;
}

void blx__forward_begin(struct blx__group *group, struct blx__request *request, uint64_t leader)
{
	struct forward *forward = blx__malloc(sizeof *forward);
	char name[BLX__NAME_LEN_MAX + 32];

	PRE(leader != 0);
	PRE((request->flags & BLX__CALL_FORWARDED) == 0); /* or it could go in circles */

	if (forward == NULL) {
		blx__request_fail(request, BLX_ENOMEM, "out of memory");
		return;
	}
	*forward = (struct forward){.group = group,
		.request = request,
		.to = leader,
		.was_maybe_applied = request->maybe_applied};
	if (send(group, forward) != 0) {
		blx__free(forward);
		if (blx__request_is_of_a_member(request)) {
			blx__request_fail(request, BLX_ECONNECT, "%s is not connected to %s",
				blx__group_own_name(group),
				blx__group_member_name(group, leader, name, sizeof name));
		} else {
			blx__group_defer(group, request);
		}
		return;
	}
	request->maybe_applied = true;
	blx__group_forward_begun(group);
	blx__request_hold(request, BLX__REQUEST_FORWARDED, &blx__group_info(group)->desk->forwarded,
		&holder, forward);
}

/* Returns whether the answer of a former leader is not worth waiting for. Its answer to a write is
 * more precise than that of a retry, so a write waits until it is silent, like a paused process.
 * Behind a lossy link it is not silent, and still answers too late for the renewal of a lease. */
static bool is_stuck(const struct blx__group *group, const struct forward *forward, uint64_t leader)
{
	const struct blx__request *request = forward->request;
	uint64_t heard_ns = blx__peers_heard_ns(blx__group_info(group)->peers, forward->to);
	/* The leader of another group is known only by reports, which may be the older news. */
	bool may_repeat = request->group == blx__group_number(group) &&
			  !blx__request_is_write(request) &&
			  blx__op_row(request->op)->performer == BLX__PERFORMER_LEADER;

	return forward->to != leader && !blx__request_is_of_a_member(request) &&
	       (may_repeat ||
		       blx__group_now_ns(group) - heard_ns > blx__group_timeout_ns(group) / 2);
}

void blx__forward_take_back(struct blx__group *group, const struct blx__group_report *reports)
{
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &blx__group_info(group)->desk->forwarded) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);
		struct forward *forward = request->place;
		bool is_own = request->group == blx__group_number(group);
		uint64_t leader =
			is_own ? blx__group_info(group)->leader : reports[request->group].leader;

		/* Without a new leader, the old one may still be the only one. */
		if ((blx__group_has_leader(group) || !is_own) && is_stuck(group, forward, leader)) {
			forward->request = NULL; /* a late answer is ignored */
			blx__group_defer(group, request);
		}
	}
}

bool blx__forward_to(struct blx__group *group, struct blx__request *request, const char *name)
{
	uint64_t id = blx__group_member_id(group, name);

	if (strcmp(name, blx__group_own_name(group)) == 0) {
		return false;
	}
	if (id == 0) {
		blx__request_fail(request, BLX_ENOTMEMBER, "there is no member %s", name);
	} else if ((request->flags & BLX__CALL_FORWARDED) != 0) {
		blx__request_fail(
			request, BLX_EPROTO, "%s is not %s", blx__group_own_name(group), name);
	} else {
		blx__forward_begin(group, request, id);
	}
	return true;
}

bool blx__forward_is_for_next_leader(
	const struct blx__group *group, const struct blx__request *request)
{
	/* A confirmed index is right at any member. */
	return !blx__group_is_leader(group) && request->op != BLX__OP_READ_INDEX &&
	       blx__op_row(request->op)->performer == BLX__PERFORMER_LEADER;
}

void blx__forward_to_next_leader(struct blx__group *group, struct blx__request *request)
{
	if ((request->flags & BLX__CALL_FORWARDED) != 0) {
		blx__request_fail(request, BLX_ENOTLEADER, "%s is no longer the leader",
			blx__group_own_name(group));
	} else {
		blx__group_defer(group, request);
	}
}
