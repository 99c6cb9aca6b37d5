/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/group/proposals.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "cluster/group/batch.h"
#include "store/machine/command.h"
#include "cluster/group/impl.h"
#include "cluster/group/proposals_impl.h"
#include "cluster/group/version.h"
#include "cluster/group/vet.h"
#include "cluster/raft/libraft.h"

#include <stddef.h>
#include <string.h>

/* Bytes of an entry, and at most of each command in it, besides the commands' own. */
#define ENTRY_OVERHEAD   64
#define COMMAND_OVERHEAD (16 + BLX__SUBJECT_LEN_MAX)

static void forget(const struct blx__holder *holder, struct blx__request *request);

void blx__proposals_init(struct blx__proposals *proposals, struct blx__group *group)
{
	*proposals = (struct blx__proposals){.group = group, .holder = {.forget = forget}};
	blx__list_init(&proposals->queued);
	blx__list_init(&proposals->batches);
}

void blx__proposals_finish(struct blx__proposals *proposals)
{
	struct blx__list *link;

	PRE(blx__list_empty(&proposals->queued)); /* nobody would answer them */

	/* raft_close() has called back for all of them. Batches remain only if raft was never
	 * closed. */
	while ((link = blx__list_pop_front(&proposals->batches)) != NULL) {
		blx__free(batch_of(link));
	}
	proposals->batches_count = 0;
	proposals->batches_bytes = 0;
	proposals->batches_writes = 0;
}

/* ---- the queue ---------------------------------------------------------- */

/* Updates the counters for a request that leaves the queue. */
static void queue_drop(struct blx__proposals *proposals, struct blx__request *request)
{
	INVARIANT(request->state == BLX__REQUEST_QUEUED);
	INVARIANT(proposals->queued_count > 0);
	INVARIANT(proposals->queued_bytes >= request->body_len);

	proposals->queued_count--;
	proposals->queued_bytes -= request->body_len;
	if (proposals->queued_count == 0) {
		POST(proposals->queued_bytes == 0);
	}
}

/* An entry has no subjects at cluster version 1. But entries of earlier leaders that are not
 * applied yet may raise the version and enable access rules, and those would refuse an unknown
 * subject. */
static bool may_lose_subject(struct blx__group *group)
{
	uint64_t term;

	if (blx__format_has(BLX__FORMAT_ENTRY, blx__group_version(group), BLX__ENTRY_SUBJECTS)) {
		return false;
	}
	term = blx__guard_term_of(group->guard, blx__raft_applied(group->info.raft) + 1);
	return term != 0 && term < blx__group_term(group);
}

/* Returns whether the system group here may lack what the checks of the write go by. */
static bool is_too_early(struct blx__group *group, const struct blx__request *request)
{
	const struct blx__subject *subject = &request->subject;

	if (group->info.system == NULL) {
		return may_lose_subject(group);
	}
	/* Until then the replica may be from before the access rules were enabled. */
	return !group->info.system->info.caught_up && !subject->is_admin &&
	       subject->kind != BLX__SUBJECT_SYSTEM && subject->kind != BLX__SUBJECT_MEMBER;
}

static void fail_vetted(
	struct blx__group *group, struct blx__request *request, int code, const char *message)
{
	const char *absent = code == BLX_EVERSION ? blx__group_version_blocker(group) : NULL;

	if (absent != NULL) {
		blx__request_fail(request, code,
			"%s; %s counts as too old until it connects, so start or remove it",
			message, absent);
	} else {
		blx__request_fail(request, code, "%s", message);
	}
}

/* Returns like blx__disk_refusal(). Writes that arrive together share one check. */
static int check_space(struct blx__group *group, const struct blx__request *request, blx_error *why)
{
	struct blx__proposals *proposals = &group->proposals;
	int rv;

	if (proposals->has_space && !group->disk.full) {
		return 0;
	}
	rv = blx__disk_refusal(group, request, why);
	/* Full disks still accept deletes, so only a put shows that there is space. */
	proposals->has_space = rv == 0 && request->effort.puts > 0 && request->is_plain;
	return rv;
}

void blx__group_propose(struct blx__group *group, struct blx__request *request)
{
	struct blx__proposals *proposals = &group->proposals;
	blx_error why;
	int rv;

	PRE(blx__group_is_leader(group));

	if (proposals->queued_count >= BLX__PROPOSALS_QUEUE_MAX) {
		blx__request_fail(request, BLX_EBUSY,
			"%u writes are waiting already; try again later",
			(unsigned)BLX__PROPOSALS_QUEUE_MAX);
		return;
	}
	if (is_too_early(group, request)) {
		blx__group_defer(group, request);
		return;
	}
	blx__error_clear(&why);
	rv = blx__vet_write(group, request, &why);
	if (rv == BLX_EVERSION && blx__group_version_is_due(group, request->since_ns)) {
		/* Each tick tries the write again. */
		blx__group_defer(group, request);
		return;
	}
	if (rv != 0) {
		fail_vetted(group, request, rv, why.message);
		return;
	}
	rv = blx__disk_lost(&group->disk, &why);
	rv = rv != 0 ? rv : check_space(group, request, &why);
	if (rv == BLX_EUNAVAILABLE) {
		blx__group_defer(group, request);
		return;
	}
	if (rv != 0 && rv != BLX_EBUSY) {
		blx__request_fail(request, why.code, "%s", why.message);
		return;
	}
	if (group->info.system != NULL) {
		blx__io_wake(group->io);
	}
	if ((request->flags & BLX__CALL_FORWARDED) != 0) {
		blx__io_hurry_notices(group->io);
	}
	proposals->queued_count++;
	proposals->queued_bytes += request->body_len;
	blx__request_hold(
		request, BLX__REQUEST_QUEUED, &proposals->queued, &proposals->holder, NULL);
}

static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	struct blx__proposals *proposals = blx__container_of(holder, struct blx__proposals, holder);
	struct slot *slot = request->place;

	if (request->state == BLX__REQUEST_QUEUED) {
		queue_drop(proposals, request);
	} else if (slot != NULL) {
		INVARIANT(slot->request == request);
		slot->request = NULL;
	}
}

/* ---- entries -------------------------------------------------------------- */

/* Leadership is lost: the requests of the batch wait for the next leader. */
static void batch_release(struct batch *batch)
{
	struct blx__group *group = batch->proposals->group;
	unsigned i;

	for (i = 0; i < batch->count; i++) {
		struct blx__request *request = batch->slots[i].request;

		if (request != NULL) {
			INVARIANT(request->state == BLX__REQUEST_PROPOSED);
			batch->slots[i].request = NULL;
			request->place = NULL;
			blx__group_defer(group, request);
		}
	}
}

/* Called by raft. Either the entry was applied and all its requests were answered, or
 * leadership was lost. In the second case another leader may still commit the entry. Requests
 * with a session are therefore sent again under it; those without one end as unknown (see
 * member/dispatch.c). */
static void on_raft_done(struct raft_apply *req, int status, void *result)
{
	struct batch *batch = req->data;

	(void)status;
	(void)result;
	batch_release(batch);
	blx__list_remove(&batch->link);
	INVARIANT(batch->proposals->batches_count > 0);
	batch->proposals->batches_count--;
	batch->proposals->batches_bytes -= batch->bytes;
	batch->proposals->batches_writes -= batch->count;
	batch->proposals->waits = false;
	blx__free(batch);
}

static void batch_take(struct batch *batch)
{
	struct blx__proposals *proposals = batch->proposals;
	unsigned i;

	PRE(batch->count <= proposals->queued_count); /* raft's entry has the same number */

	for (i = 0; i < batch->count; i++) {
		struct blx__request *request = request_of(proposals->queued.next);

		queue_drop(proposals, request);
		batch->bytes += request->body_len;
		batch->slots[i] =
			(struct slot){.request = request, .sent_before = request->maybe_applied};
		request->maybe_applied = true;
		blx__request_hold(
			request, BLX__REQUEST_PROPOSED, NULL, &proposals->holder, &batch->slots[i]);
	}
}

/* Returns whether the log has space for an entry of the first count queued writes. */
static bool has_place(struct blx__proposals *proposals, unsigned count)
{
	struct blx__group *group = proposals->group;
	struct blx__list *link = &proposals->queued;
	bool frees = true;
	size_t bytes = ENTRY_OVERHEAD;
	unsigned i;

	for (i = 0; i < count; i++) {
		link = link->next;
		bytes += request_of(link)->body_len + COMMAND_OVERHEAD;
	}
	if (blx__disk_admit(&group->disk, 1, bytes, BLX__WAL_TIER_ALL) == 0) {
		return true;
	}
	blx__disk_poll(&group->disk);
	for (link = &proposals->queued, i = 0; frees && i < count; i++) {
		link = link->next;
		frees = blx__command_frees(request_of(link)->body, request_of(link)->body_len);
	}
	return frees && blx__disk_admit(&group->disk, 1, bytes, BLX__WAL_TIER_FREES) == 0;
}

/* Refuses writes that were queued before the disk was full. */
static void refuse_queued(struct blx__proposals *proposals)
{
	struct blx__list *link = proposals->queued.next;
	blx_error why = BLX_ERROR_INIT;

	while (link != &proposals->queued) {
		struct blx__request *request = request_of(link);

		link = link->next;
		if (blx__disk_refusal(proposals->group, request, &why) == BLX_ENOSPC) {
			blx__request_fail(request, BLX_ENOSPC, "%s", why.message);
			/* its callback may have ended other requests */
			link = proposals->queued.next;
		}
	}
}

/* Proposes one entry from the queued writes. On failure they stay in the queue. */
static bool propose(struct blx__proposals *proposals)
{
	struct blx__group *group = proposals->group;
	struct blx__effort effort;
	uint64_t extra_ns;
	unsigned count = blx__proposals_fit(proposals, &effort, &extra_ns);
	struct batch *batch;
	struct raft_buffer buf;

	if (count == 0) {
		proposals->waits = true;
		return false;
	}
	batch = blx__calloc(1, sizeof *batch + count * sizeof batch->slots[0]);
	if (!has_place(proposals, count)) {
		blx__free(batch);
		if (group->disk.full) { /* also when only an unusually large entry did not fit */
			refuse_queued(proposals);
		}
		return false;
	}
	if (batch == NULL || blx__batch_encode(group, &proposals->queued, count,
				     proposals->token + 1, &buf) != 0) {
		blx__free(batch);
		return false;
	}
	batch->proposals = proposals;
	batch->proposed_ns = blx__group_now_ns(group);
	batch->count = count;
	batch->effort = effort;
	batch->extra_ns = extra_ns;
	batch->token = proposals->token + 1;
	batch->req.data = batch;
	if (group->traces.is_due) {
		blx__trace_append(group, &proposals->queued, count);
	}
	if (blx__raft_propose(group->info.raft, &batch->req, &buf, on_raft_done) != 0) {
		blx__group_trace(group, BLX__TRACE_REFUSED, 0, blx__raft_last(group->info.raft) + 1,
			UINT64_MAX);
		raft_free(buf.base);
		blx__free(batch);
		return false;
	}
	proposals->token++;
	batch_take(batch);
	blx__list_push_back(&proposals->batches, &batch->link);
	proposals->batches_count++;
	proposals->batches_bytes += batch->bytes;
	proposals->batches_writes += count;
	blx__proposals_count_writers(proposals);
	INVARIANT(proposals->batches_count <= BLX__FAR_BATCHES_MAX);
	group->counters.proposals += count;
	group->counters.entries++;
	return true;
}

static bool may_propose(const struct blx__proposals *proposals)
{
	const struct blx__group *group = proposals->group;

	/* A leader that is transferring leadership proposes nothing: its successor would
	 * never catch up. */
	return proposals->queued_count > 0 && !proposals->waits && blx__group_is_leader(group) &&
	       !blx__raft_transferring(group->info.raft) && blx__proposals_have_capacity(proposals);
}

void blx__proposals_pump(struct blx__proposals *proposals)
{
	const char *before;
	bool any = false;

	proposals->has_space = false;
	if (!may_propose(proposals)) {
		return;
	}
	before = blx__env_does(proposals->group->info.env, "propose");
	while (may_propose(proposals) && propose(proposals)) {
		any = true;
	}
	if (any) {
		blx__guard_poll(proposals->group->guard);
	}
	(void)blx__env_does(proposals->group->info.env, before);
}

/* ---- answers -------------------------------------------------------------- */

static struct batch *batch_find(const struct blx__proposals *proposals, uint64_t token)
{
	struct blx__list *link;

	blx__list_foreach (link, &proposals->batches) {
		if (batch_of(link)->token == token) {
			return batch_of(link);
		}
	}
	return NULL;
}

/* A reply is final for its command, unless the machine refuses the command because of its session.
 * It does not keep that reply, so another copy of the write may have been applied, or may still be.
 */
static bool is_final(int code)
{
	return code != BLX_ESESSION && code != BLX_EBUSY && !blx__code_is_again(code);
}

static int outcome_of(const struct slot *slot, int code)
{
	if (code == 0) {
		return BLX_OUTCOME_NONE;
	}
	return !is_final(code) && slot->sent_before ? BLX_OUTCOME_UNKNOWN : BLX_OUTCOME_NOT_APPLIED;
}

void blx__proposals_on_reply(struct blx__proposals *proposals, uint64_t token, unsigned position,
	const struct blx__reply *reply)
{
	struct batch *batch = batch_find(proposals, token);
	struct blx__response response = {.code = reply->code,
		.revision = reply->revision,
		.body = reply->body,
		.body_len = reply->body_len};
	struct slot *slot;

	if (batch == NULL) {
		return; /* leadership was lost meanwhile; the requests wait for the next leader */
	}
	INVARIANT(position < batch->count);
	if (position == 0) {
		struct blx__measures *measures = &proposals->group->measures;

		blx__histogram_add(&measures->commits, measures->commit_ns - batch->proposed_ns);
	}
	slot = &batch->slots[position];
	if (slot->request == NULL) {
		return; /* the request has timed out */
	}
	INVARIANT(slot->request->state == BLX__REQUEST_PROPOSED);
	response.outcome = outcome_of(slot, reply->code);
	response.for_all_copies = is_final(reply->code);
	if (reply->code != 0) {
		response.message = reply->why != NULL ? reply->why : blx_strerror(reply->code);
		response.message_len = strlen(response.message);
	}
	blx__request_finish(slot->request, &response);
}

void blx__proposals_fail(struct blx__proposals *proposals, int code, const char *text)
{
	struct blx__list *link;
	unsigned i;

	while (!blx__list_empty(&proposals->queued)) {
		blx__request_fail(request_of(proposals->queued.next), code, "%s", text);
	}
	INVARIANT(proposals->queued_count == 0);
	blx__list_foreach (link, &proposals->batches) {
		struct batch *batch = batch_of(link);

		for (i = 0; i < batch->count; i++) {
			if (batch->slots[i].request != NULL) {
				blx__request_fail(batch->slots[i].request, code, "%s", text);
			}
		}
	}
}

void blx__proposals_on_lost(struct blx__proposals *proposals)
{
	struct blx__group *group = proposals->group;
	struct blx__list *link;

	/* Proposed writes first, in the order in which they arrived. */
	blx__list_foreach (link, &proposals->batches) {
		batch_release(batch_of(link));
	}
	while (!blx__list_empty(&proposals->queued)) {
		struct blx__request *request = request_of(proposals->queued.next);

		queue_drop(proposals, request);
		blx__group_defer(group, request);
	}
	POST(proposals->queued_count == 0);
}
