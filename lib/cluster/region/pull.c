/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/pull.h"

#include "cluster/net/trips.h"
#include "cluster/region/capacity.h"
#include "cluster/region/propose.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "core/base/log.h"
#include "core/os/memory_limit.h"
#include "store/machine/region/region_timeline.h"

#include <inttypes.h>

/* No more data are asked for while this many commands wait for the log. A full answer has 32, and
 * the next one must be under way while those are applied. */
#define PROPOSED_MAX 64

/* The pause after a failed call, and after an answer that will not change soon. */
#define RETRY_NS   (100 * BLX__NS_PER_MS)
#define REFUSED_NS (500 * BLX__NS_PER_MS)

static struct blx__group *group_of(const struct blx__pull *pull)
{
	return pull->system->group;
}

static const struct blx__region *region_of(const struct blx__pull *pull)
{
	return blx__machine_region(blx__group_machine(group_of(pull)));
}

static struct blx__region_id own_id(const struct blx__pull *pull)
{
	return blx__region_id_of(blx__group_info(group_of(pull))->identity->cluster_id);
}

static uint64_t now_of(const struct blx__pull *pull)
{
	return blx__group_now_ns(group_of(pull));
}

/* Notes the error, and pauses. Only the first of a series goes to the log. */
static void set_back(struct blx__pull *pull, const blx_error *why, uint64_t pause_ns)
{
	if (pull->error.code == 0) {
		blx__log(BLX__LOG_WARN, "region", "%s: %s", blx__group_own_name(group_of(pull)),
			why->message);
	}
	blx__error_copy(&pull->error, why);
	pull->retry_ns = now_of(pull) + pause_ns;
}

static blx_error error_of(const struct blx__response *response)
{
	blx_error why = BLX_ERROR_INIT;

	(void)blx__error_set(&why, response->code, "%.*s", (int)response->message_len,
		response->message_len > 0 ? response->message : "");
	return why;
}

/* ---- proposals -------------------------------------------------------------------- */

static void on_applied(const struct blx__response *response, void *data, uint64_t current_ns)
{
	struct blx__pull *pull = data;

	INVARIANT(pull->proposed > 0);
	pull->proposed--;
	pull->proposed_bytes = pull->proposed > 0 ? pull->proposed_bytes : 0;
	if (response->code == 0) {
		pull->current_ns = current_ns != 0 ? current_ns : pull->current_ns;
		return;
	}
	/* A conflict follows from an order, or from an earlier refusal. */
	if (response->code != BLX_ECONFLICT && pull->term != 0) {
		blx_error why = error_of(response);

		set_back(pull, &why, REFUSED_NS);
	}
	pull->term = 0;
}

/* current_ns: what pull->current_ns becomes when the command is applied; 0: it stays. */
static void propose(struct blx__pull *pull, struct blx__region_command command, uint64_t current_ns)
{
	command.generation = pull->generation;
	if (blx__region_propose(group_of(pull), &command, on_applied, pull, current_ns)) {
		pull->proposed++;
		pull->proposed_bytes += command.bytes.len;
	} else {
		pull->term = 0;
	}
}

static void propose_last(struct blx__pull *pull, struct blx__region_command command)
{
	/* Only a planned switchover promotes without an order of the operator at that moment. */
	PRE(command.verb != BLX__REGION_TAKE_OVER ||
		(region_of(pull)->flags & BLX__REGION_PROMOTING) != 0);

	pull->is_ending = true;
	propose(pull, command, 0);
}

static struct blx__region_command fence_of(const struct blx__region_claim *claim)
{
	return (struct blx__region_command){
		.verb = BLX__REGION_FENCE, .is_forced = true, .claim = *claim};
}

/* Returns a time at which the source had no more than an answer with is_end gives. 0: unknown. */
static uint64_t current_ns_of(const struct blx__pull *pull, const struct blx__feed_head *head)
{
	uint64_t asked_ns = pull->link.sent_ns + head->waited_ms * BLX__NS_PER_MS;
	uint64_t early_ns = head->early_ms * BLX__NS_PER_MS;
	/* The request may have arrived as soon as it was sent. */
	uint64_t ns = asked_ns < now_of(pull) ? asked_ns : now_of(pull);

	return ns > early_ns ? ns - early_ns : 0;
}

/* Proposes the commands of an answer, and moves the cursor. BLX_EPROTO. */
static int propose_data(
	struct blx__pull *pull, const struct blx__feed_head *head, struct blx__reader *reader)
{
	uint64_t current_ns = current_ns_of(pull, head);
	struct blx__feed_cursor *cursor = &pull->cursor;

	pull->is_staging = pull->is_staging && pull->proposed > 0;
	if (head->is_end && blx__reader_left(reader) == 0 && pull->proposed == 0) {
		pull->current_ns = current_ns;
	}
	while (pull->term != 0 && blx__reader_left(reader) > 0) {
		struct blx__region_command command;
		size_t len;
		const uint8_t *bytes = blx__get_bytes(reader, reader->len, &len);

		if (!blx__reader_ok(reader) || blx__region_command_get(bytes, len, &command) != 0 ||
			(command.verb != BLX__REGION_APPLY && command.verb != BLX__REGION_STAGE)) {
			return BLX_EPROTO;
		}
		propose(pull, command, head->is_end && blx__reader_done(reader) ? current_ns : 0);
		pull->is_staging = pull->is_staging || command.verb == BLX__REGION_STAGE;
		pull->is_flowing = command.verb == BLX__REGION_APPLY;
		pull->chain = pull->is_flowing ? pull->chain : 0;
		if (command.verb == BLX__REGION_APPLY || command.is_last) {
			*cursor = (struct blx__feed_cursor){
				.position = command.to, .points = command.points};
		} else {
			cursor->run = command.run;
			cursor->piece = command.piece + 1;
			cursor->next = head->next;
		}
	}
	return 0;
}

/* ---- answers ---------------------------------------------------------------------- */

static int name_successor(const struct blx__feed_head *head, blx_error *error)
{
	char id[BLX__CLUSTER_ID_TEXT];

	blx__cluster_id_text(head->claim.primary.bytes, id);
	return blx__error_set(error, BLX_ECLUSTER,
		"cluster %s is the primary since epoch %" PRIu64 "; follow that", id,
		head->claim.epoch);
}

/* Takes the next step after the follower has got all that the source had. */
static int on_caught_up(struct blx__pull *pull, const struct blx__feed_head *head, blx_error *error)
{
	struct blx__region_claim next = {.family = head->data.family,
		.primary = own_id(pull),
		.epoch = head->data.epoch + 1};
	bool is_promoting = (region_of(pull)->flags & BLX__REGION_PROMOTING) != 0;
	bool is_final =
		head->role == BLX__REGION_DEMOTED && head->is_end && pull->cursor.position.cut == 0;

	if (blx__region_claim_equal(&head->claim, &head->data)) {
		/* An image that was only proposed may yet wait for ACCEPT. */
		pull->is_fencing = is_promoting && !(pull->is_staging && pull->proposed > 0) &&
				   blx__region_same_history(
					   &region_of(pull)->position, &pull->cursor.position);
		pull->fence = (struct blx__region_command){
			.verb = BLX__REGION_FENCE, .claim = next, .from = pull->cursor.position};
	} else if (!is_final) {
		return 0;
	} else if (!blx__region_claim_equal(&head->claim, &next)) {
		propose_last(pull, fence_of(&head->claim));
		return name_successor(head, error);
	} else if (is_promoting) {
		/* The source has stored this cluster's claim, has no shards, and has sent all. */
		INVARIANT(blx__region_claim_beats(&head->claim, &head->data));
		INVARIANT(pull->cursor.run == 0 && pull->cursor.position.cut == 0);
		propose_last(pull, (struct blx__region_command){.verb = BLX__REGION_TAKE_OVER,
					   .from = pull->cursor.position});
	} else {
		return blx__error_set(error, BLX_ECONFLICT,
			"the source has given way to this cluster; promote this one");
	}
	return 0;
}

static int on_data(struct blx__pull *pull, const struct blx__feed_head *head,
	struct blx__reader *reader, blx_error *error)
{
	const struct blx__region *region = region_of(pull);
	int rv;

	PRE(region->role != BLX__REGION_PRIMARY); /* a primary takes no data */

	if (head->role == BLX__REGION_FOLLOWER) {
		return blx__error_set(error, BLX_ECLUSTER,
			"%.150s is a follower itself; follow its primary", pull->link.address);
	}
	rv = blx__region_check_source(region, &head->data, error);
	if (rv != 0) {
		pull->is_fencing = blx__region_claim_beats(&region->claim, &head->claim);
		pull->fence = fence_of(&region->claim);
		return rv;
	}
	if ((region->flags & BLX__REGION_BOUND) == 0 ||
		!blx__region_claim_equal(&head->data, &region->claim)) {
		propose(pull,
			(struct blx__region_command){.verb = BLX__REGION_BIND, .claim = head->data},
			0);
	}
	pull->has_answer = true;
	pull->revision = head->revision;
	if (propose_data(pull, head, reader) != 0) {
		return blx__error_set(error, BLX_EPROTO, "the source has sent a malformed answer");
	}
	return pull->term != 0 && pull->cursor.run == 0 &&
			       (head->is_end || pull->cursor.position.cut != 0)
		       ? on_caught_up(pull, head, error)
		       : 0;
}

/* The cluster may lack the data of the last primary, which its fork then does not name. */
static bool is_old_primary(const struct blx__pull *pull, const struct blx__feed_head *head)
{
	const struct blx__region *region = region_of(pull);
	struct blx__region_id old = region->origin.fork.cluster;

	return blx__region_id_equal(head->cluster, old) ||
	       blx__region_id_equal(old, own_id(pull)) ||
	       (head->role == BLX__REGION_DEMOTED && head->data.epoch > region->origin.fork.epoch);
}

/* Takes the answer of the old source, or of another cluster at its addresses. */
static int on_told(struct blx__pull *pull, const struct blx__feed_head *head, blx_error *error)
{
	const struct blx__region *region = region_of(pull);
	char id[BLX__CLUSTER_ID_TEXT];

	if (blx__region_claim_beats(&head->claim, &region->claim)) {
		propose_last(pull, fence_of(&head->claim));
		return name_successor(head, error);
	}
	blx__cluster_id_text(head->claim.primary.bytes, id);
	if (blx__region_id_equal(head->claim.family, region->claim.family) &&
		!blx__region_claim_equal(&head->claim, &region->claim)) {
		pull->has_rival = head->role == BLX__REGION_PRIMARY;
		return blx__error_set(error, BLX_ECLUSTER,
			"cluster %s was promoted to epoch %" PRIu64 ", too; demote one of the two",
			id, head->claim.epoch);
	}
	if (!blx__region_claim_equal(&head->claim, &region->claim) || !is_old_primary(pull, head)) {
		return blx__error_set(
			error, BLX_ECLUSTER, "%.150s is not the old primary", pull->link.address);
	}
	INVARIANT(region->role == BLX__REGION_PRIMARY);
	INVARIANT(blx__region_id_equal(region->claim.primary, own_id(pull)));
	if ((region->flags & BLX__REGION_TELLING) != 0) {
		propose_last(pull, (struct blx__region_command){.verb = BLX__REGION_TOLD});
	} else if (head->is_halted) {
		propose_last(pull, (struct blx__region_command){.verb = BLX__REGION_RELEASE});
	} else {
		pull->retry_ns = now_of(pull) + RETRY_NS;
	}
	return 0;
}

static int take_answer(struct blx__pull *pull, const struct blx__response *response, bool was_fence,
	blx_error *error)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__feed_head head;

	blx__feed_head_get(&reader, &head);
	if (!blx__reader_ok(&reader)) {
		return blx__error_set(error, BLX_EPROTO, "the source has sent a malformed answer");
	}
	pull->bytes += response->body_len;
	if (region_of(pull)->role == BLX__REGION_PRIMARY) {
		return on_told(pull, &head, error);
	}
	pull->is_urgent = was_fence;
	return was_fence ? 0 : on_data(pull, &head, &reader, error);
}

static bool is_current(const struct blx__pull *pull)
{
	return pull->term != 0 && pull->generation == region_of(pull)->generation;
}

static void on_answer(struct blx__link *link, const struct blx__response *response)
{
	struct blx__pull *pull = blx__container_of(link, struct blx__pull, link);
	blx_error why = error_of(response);
	bool was_fence = pull->is_fencing;

	pull->is_fencing = false;
	pull->is_flowing = false;
	if (!is_current(pull)) {
		return;
	}
	if (response->code != 0) {
		set_back(pull, &why, RETRY_NS);
		/* Every member of an old primary that is giving up its shards answers alike. */
		if (response->code != BLX_ECHANGING) {
			blx__link_hang_up(link, link->is_open);
		}
	} else if (take_answer(pull, response, was_fence, &why) == 0) {
		blx_error_init(&pull->error);
	} else {
		set_back(pull, &why, pull->is_fencing ? 0 : REFUSED_NS);
		if (!pull->is_fencing) {
			blx__link_hang_up(link, true);
		}
	}
	/* The cursor is that of the answers that were taken, so later ones can always be dropped.
	 */
	if (pull->chain == 0 || pull->error.code != 0 || pull->is_fencing || pull->is_ending) {
		blx__link_forget(link);
	}
	blx__pull_poll(pull);
}

/* ---- calls ------------------------------------------------------------------------ */

/* The stamp in the store belongs to the cursor only when all proposals are applied. */
static uint64_t stamp_of(const struct blx__pull *pull)
{
	const struct blx__tree *tree = blx__group_inside(group_of(pull)).tree;

	return pull->proposed == 0 ? blx__timeline_last(tree).stamp : 0;
}

static int check_capacity(const struct blx__pull *pull, blx_error *error)
{
	return blx__capacity_check(blx__group_machine(group_of(pull)), pull->proposed_bytes,
		pull->memory_limit, error);
}

/* A new connection may lead to a source whose disk went back, so its first call has a stamp. */
static bool may_call(const struct blx__pull *pull)
{
	return !pull->is_ending && pull->proposed < (pull->link.is_open ? PROPOSED_MAX : 1) &&
	       now_of(pull) >= pull->retry_ns &&
	       (blx__link_is_free(&pull->link) || (pull->chain != 0 && pull->is_flowing &&
							  blx__link_may_pipeline(&pull->link)));
}

/* Gives the next request its place in a chain, if it has one. */
static void chain_extend(struct blx__pull *pull)
{
	struct blx__link *link = &pull->link;
	uint64_t trip_ns = 0;

	pull->asked_ns = now_of(pull);
	if (!blx__link_is_free(link)) {
		PRE(!pull->is_fencing); /* the next answer would count as that to the fence */
		pull->number++;
		return;
	}
	if (pull->is_flowing && !pull->is_fencing && link->is_open &&
		link->format >= BLX__FEED_CHAINS_VERSION) {
		trip_ns = blx__conn_trip_ns(link->conn);
	}
	pull->chain = trip_ns >= BLX__FAR_NS ? blx__random_u64(link->env) | 1 : 0;
	pull->number = 0;
	pull->pace_ns = trip_ns / BLX__LINK_CALLS_MAX;
}

/* Returns false if a request may be sent now. Requests that are sent together would get one large
 * answer and several empty ones. Without memory for the timer, the next tick sends it. */
static bool wait_for_pace(struct blx__pull *pull)
{
	struct blx__env *env = pull->link.env;
	uint64_t due_ns = pull->asked_ns + pull->pace_ns;
	uint64_t now_ns = now_of(pull);

	if (blx__link_is_free(&pull->link) || now_ns >= due_ns) {
		return false;
	}
	(void)blx__timer_start_ms(env, &pull->timer, (due_ns - now_ns) / BLX__NS_PER_MS + 1);
	return true;
}

static void call(struct blx__pull *pull)
{
	const struct blx__region *region = region_of(pull);
	blx_error why = BLX_ERROR_INIT;
	struct blx__buf body = {0};

	/* The cursor and the fence are those of the present role. */
	PRE(is_current(pull) && !pull->is_ending);

	if (region->role == BLX__REGION_PRIMARY) {
		pull->is_fencing = true;
		pull->fence = fence_of(&region->claim);
	}
	chain_extend(pull);
	if (pull->is_fencing) {
		blx__region_command_put(&body, &pull->fence);
	} else {
		blx__feed_ask_put(&body, &(struct blx__feed_ask){.follower = own_id(pull),
						 .claim = region->claim,
						 .is_urgent = pull->is_urgent,
						 .cursor = pull->cursor,
						 .stamp = stamp_of(pull),
						 .chain = pull->chain,
						 .number = pull->number});
	}
	if (blx__link_call(&pull->link, region->addresses,
		    pull->is_fencing ? BLX__OP_REGION_FENCE : BLX__OP_REGION_FEED, &body,
		    &why) != 0) {
		pull->is_fencing = false;
		set_back(pull, &why, RETRY_NS);
	}
	blx__buf_finish(&body);
}

static bool has_work(const struct blx__pull *pull)
{
	const struct blx__region *region = region_of(pull);
	bool pulls = region->role == BLX__REGION_FOLLOWER &&
		     (region->flags & (BLX__REGION_PAUSED | BLX__REGION_HELD)) == 0 &&
		     blx__group_inside(group_of(pull)).holdings->count == 0;

	return (pulls || blx__machine_is_fencing(blx__group_machine(group_of(pull))) ||
		       blx__machine_awaits_halt(blx__group_machine(group_of(pull)))) &&
	       blx__group_leads(pull->system->group);
}

static void start_over(struct blx__pull *pull)
{
	const struct blx__region *region = region_of(pull);

	PRE(pull->proposed == 0); /* so the stored position is that of the next APPLY */

	if (pull->generation != region->generation) {
		blx_error_init(&pull->error);
		pull->retry_ns = 0;
		pull->has_rival = false;
	}
	pull->term = blx__group_term(group_of(pull));
	pull->generation = region->generation;
	pull->cursor =
		(struct blx__feed_cursor){.position = region->position, .points = region->points};
	pull->is_fencing = false;
	pull->is_flowing = false;
	pull->is_urgent = true;
	pull->is_ending = false;
	pull->has_answer = false;
	pull->memory_limit = blx__memory_limit();
}

void blx__pull_poll(struct blx__pull *pull)
{
	bool works = has_work(pull);
	blx_error why;

	if (!works || !is_current(pull) || pull->term != blx__group_term(group_of(pull)) ||
		(pull->is_ending && pull->proposed == 0)) {
		pull->term = 0;
		blx__link_hang_up(&pull->link, false);
		if (!works || pull->proposed > 0) {
			return;
		}
		start_over(pull);
	}
	if (!may_call(pull) || wait_for_pace(pull)) {
		return;
	}
	blx_error_init(&why);
	if (region_of(pull)->role != BLX__REGION_FOLLOWER || check_capacity(pull, &why) == 0) {
		call(pull);
		if (may_call(pull)) {
			(void)wait_for_pace(pull);
		}
	} else if (pull->proposed == 0) {
		set_back(pull, &why, REFUSED_NS);
		pull->memory_limit = blx__memory_limit(); /* it may have been raised */
	}
}

void blx__pull_tick(struct blx__pull *pull)
{
	uint64_t passed_ms = (now_of(pull) - pull->rate_ns) / BLX__NS_PER_MS;

	if (passed_ms >= 1000) {
		pull->bytes_per_s = (pull->bytes - pull->rate_bytes) * 1000 / passed_ms;
		pull->rate_bytes = pull->bytes;
		pull->rate_ns = now_of(pull);
	}
	blx__link_tick(&pull->link);
	blx__pull_poll(pull);
}

static void on_pace(struct blx__timer *timer)
{
	blx__pull_poll(timer->data);
}

void blx__pull_stop(struct blx__pull *pull)
{
	pull->term = 0;
	blx__link_hang_up(&pull->link, false);
	blx__timer_stop(pull->link.env, &pull->timer);
}

void blx__pull_init(struct blx__pull *pull, struct blx__replica *system)
{
	*pull = (struct blx__pull){.system = system};
	blx_error_init(&pull->error);
	blx__timer_init(&pull->timer, on_pace, pull);
	blx__link_init(&pull->link, system->group, on_answer);
}
