/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/shard/read/cut.h"

#include "cluster/group/group.h"
#include "cluster/group/release.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/shards.h"
#include "core/base/assert.h"
#include "core/base/fresh.h"
#include "core/base/mem.h"
#include "core/base/texts.h"
#include "core/base/time.h"
#include "core/os/fiber.h"
#include "store/machine/shard/merge.h"

#include <string.h>

/* A step with closed gates ends after this many election timeouts. Leaders open them by then. */
#define GATE_TIMEOUTS 2

/* The gates stay open this many times as long as they were closed, but at most for an election
 * timeout. A stream of statements therefore cannot starve transactions. */
#define REST_FACTOR 3

/* The least pause after an attempt has failed. */
#define RETRY_MS    20

#define NEEDS_GROUP "a consistent cut needs group %u: "

enum step { STEP_PROBE = 0, STEP_CLOSE, STEP_PIN, STEP_OPEN, STEP_FETCH, STEP_MERGE };

/* A group of the cut. */
struct part {
	bool is_needed;
	bool is_awaited;
	uint64_t ticket;                    /* of its gate */
	struct blx__pinned pinned;          /* token 0: no other member has a pin */
	struct blx__image_place place;      /* of the next piece */
	struct blx__image_builder *builder; /* owned; has the pieces so far */
	struct blx__image *image;           /* owned */
};

/* An attempt. During STEP_MERGE it belongs to the worker. */
struct blx__cut {
	struct blx__cuts *cuts;
	enum step step;
	uint64_t id; /* of its gates */
	bool is_for_followers;
	unsigned waiting;
	unsigned turn; /* the group of the last piece */
	uint64_t closed_ns;
	uint64_t rest_until_ns;
	blx_error error; /* the first one */
	struct blx__work work;
	struct blx__image *image; /* owned; the result */
	struct part parts[BLX__GROUPS_MAX];
};

static void go_on(struct blx__cut *cut);

static struct blx__group *system_of(const struct blx__cuts *cuts)
{
	return cuts->shards->system;
}

static uint64_t now_of(const struct blx__cuts *cuts)
{
	return blx__group_now_ns(system_of(cuts));
}

static void note_failure(struct blx__cut *cut, unsigned group, int code, const char *why)
{
	if (cut->error.code == 0) {
		(void)blx__error_set(&cut->error, code, NEEDS_GROUP "%s", group, why);
	}
}

/* ---- groups ----------------------------------------------------------------------- */

/* Returns whether the group may have keys or verdicts. */
static bool is_needed(const struct blx__shard_map *map, unsigned group)
{
	unsigned i;

	if (group == BLX__SYSTEM_GROUP || map == NULL || !blx__shard_map_has(map, group)) {
		return group == BLX__SYSTEM_GROUP;
	}
	for (i = 0; i < map->count; i++) {
		if (memchr(map->shards[i].owners, (int)group, map->shards[i].prefix.slots) !=
			NULL) {
			return true;
		}
	}
	return map->groups[group].is_founded || (map->move.id != 0 && map->move.to == group);
}

/* This member's map may have been old when the attempt began. */
static void check_groups(struct blx__cut *cut)
{
	BLX__CLEANUP_FREE struct blx__shard_map *map = blx__malloc(sizeof *map);
	unsigned i;

	if (map == NULL) {
		note_failure(cut, BLX__SYSTEM_GROUP, BLX_ENOMEM, "out of memory");
		return;
	}
	blx__ledger_map(blx__image_ledger(cut->parts[BLX__SYSTEM_GROUP].image), map);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (!cut->parts[i].is_needed && is_needed(map, i)) {
			note_failure(cut, i, BLX_EBUSY, "it was founded during the cut");
		}
	}
}

/* ---- answers ---------------------------------------------------------------------- */

static int take_ticket(struct blx__cut *cut, unsigned group, const struct blx__response *response)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	uint64_t ticket = blx__get_u64(&reader);
	struct part *part = &cut->parts[group];

	if (cut->step == STEP_CLOSE) {
		part->ticket = ticket;
	} else if (ticket != part->ticket) {
		note_failure(
			cut, group, BLX_EBUSY, "its gate has opened before all groups answered");
	}
	return blx__reader_done(&reader) ? 0 : BLX_EPROTO;
}

static int take_pin(struct blx__cut *cut, unsigned group, const struct blx__response *response)
{
	struct part *part = &cut->parts[group];
	struct blx__pinned pinned;

	if (!blx__pinned_get(response->body, response->body_len, &pinned)) {
		return BLX_EPROTO;
	}
	if (strcmp(pinned.member, blx__group_own_name(system_of(cut->cuts))) == 0) {
		part->image = blx__cut_pins_take(&cut->cuts->pins, pinned.token);
		return part->image != NULL ? 0 : BLX_ECANCELED;
	}
	INVARIANT(group != BLX__SYSTEM_GROUP); /* each member answers from its own replica */
	part->pinned = pinned;
	return blx__image_builder_create(&pinned.meta, &part->builder);
}

static int take_piece(struct part *part, const struct blx__response *response)
{
	int rv = blx__image_piece_take(
		part->builder, response->body, response->body_len, &part->place);

	if (rv == 0 && part->place.stage == BLX__IMAGE_END) {
		part->pinned.token = 0;
		rv = blx__image_builder_finish(part->builder, &part->image);
	}
	return rv;
}

static int take_answer(struct blx__cut *cut, unsigned group, const struct blx__response *response)
{
	switch (cut->step) {
	case STEP_PROBE:
		return 0;
	case STEP_CLOSE:
	case STEP_OPEN:
		return take_ticket(cut, group, response);
	case STEP_PIN:
		return take_pin(cut, group, response);
	case STEP_FETCH:
		return take_piece(&cut->parts[group], response);
	default:
		IMPOSSIBLE("an answer during the merge");
	}
}

/* Returns whether another attempt would end with the same error. Later steps have short timeouts,
 * which an election may outlast. So only the probe tells that a group has no quorum. */
static bool is_final(const struct blx__cut *cut, int code)
{
	switch (code) {
	case BLX_ENOQUORUM:
		return cut->step == STEP_PROBE;
	case BLX_ENOMEM:
	case BLX_ENOSPC:
	case BLX_EPERM:
	case BLX_EPROTO:
	case BLX_EREMOVED:
	case BLX_EVERSION:
		return true;
	default:
		return false;
	}
}

/* Only a final code is about the caller's request. Any other is about a step, such as BLX_ENOENT
 * for a pin that has expired, and must not reach the caller. */
static void fail_if_final(struct blx__cut *cut)
{
	struct blx__list *requests =
		cut->step == STEP_PROBE ? &cut->cuts->wanted : &cut->cuts->round;

	if (is_final(cut, cut->error.code)) {
		blx__requests_fail(requests, cut->error.code, cut->error.message);
	} else if (cut->error.code != 0 && blx__group_info(system_of(cut->cuts))->failed) {
		blx__requests_fail(requests, BLX_EUNAVAILABLE, "this member has stopped");
	}
}

static void on_answer(const struct blx__response *response, void *data, uint64_t tag)
{
	struct blx__cut *cut = data;
	unsigned group = (unsigned)tag;
	int rv = response->code != 0 ? 0 : take_answer(cut, group, response);

	if (rv != 0) {
		note_failure(cut, group, rv, blx_strerror(rv));
	} else if (response->code != 0 && cut->error.code == 0) {
		(void)blx__error_set(&cut->error,
			blx__code_is_again(response->code) ? BLX_EBUSY : response->code,
			NEEDS_GROUP "%.*s", group, (int)response->message_len,
			response->message_len > 0 ? response->message : "");
		fail_if_final(cut); /* other groups may take long to answer */
	}
	cut->parts[group].is_awaited = false;
	INVARIANT(cut->waiting > 0);
	if (--cut->waiting == 0) {
		go_on(cut);
	}
}

/* ---- questions -------------------------------------------------------------------- */

static struct blx__errand_opts errand_of(struct blx__cut *cut, unsigned group)
{
	struct blx__group *system = system_of(cut->cuts);
	bool is_gated = cut->step >= STEP_CLOSE && cut->step <= STEP_OPEN;

	return (struct blx__errand_opts){.owner = system,
		.group = group,
		.timeout_ms =
			is_gated ? GATE_TIMEOUTS * blx__group_info(system)->opts.election_timeout_ms
				 : 0,
		.cb = on_answer,
		.data = cut,
		.tag = group};
}

static bool ask_piece(struct blx__errand_opts opts, const struct part *part)
{
	struct blx__buf body = {0};

	opts.group = BLX__SYSTEM_GROUP; /* it goes to a member */
	blx__put_text(&body, part->pinned.member);
	blx__put_u64(&body, part->pinned.token);
	blx__image_place_put(&body, &part->place);
	return blx__errand_start(&opts, BLX__OP_CUT_PIECE, &body);
}

static bool send_step(struct blx__cut *cut, unsigned group)
{
	struct blx__errand_opts opts = errand_of(cut, group);
	struct blx__ledger_command gate = {
		.verb = cut->step == STEP_CLOSE ? BLX__VERB_CLOSE : BLX__VERB_OPEN, .id = cut->id};
	struct blx__buf body = {0};

	if (cut->step == STEP_CLOSE || cut->step == STEP_OPEN) {
		return blx__errand_command(&opts, &gate);
	}
	if (cut->step == STEP_FETCH) {
		return ask_piece(opts, &cut->parts[group]);
	}
	blx__fresh_put(&body, &(struct blx__fresh){.mode = BLX__FRESH_CONFIRMED});
	blx__put_u8(&body, cut->step == STEP_PIN);
	return blx__errand_start(&opts, BLX__OP_CUT_PIN, &body);
}

static void ask(struct blx__cut *cut, unsigned group)
{
	const struct blx__group *system = system_of(cut->cuts);

	if (send_step(cut, group)) {
		cut->parts[group].is_awaited = true;
		cut->waiting++;
	} else if (blx__group_is_ending(system)) {
		note_failure(cut, group, BLX_EUNAVAILABLE, "this member has stopped");
	} else {
		note_failure(cut, group, BLX_ENOMEM, "out of memory");
	}
}

static void ask_all(struct blx__cut *cut, enum step step)
{
	unsigned i;

	cut->step = step;
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (cut->parts[i].is_needed) {
			ask(cut, i);
		}
	}
}

/* Takes the groups in turn, so that no pin expires. Returns false if all images are here. */
static bool fetch(struct blx__cut *cut)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		cut->turn = (cut->turn + 1) % BLX__GROUPS_MAX;
		if (cut->parts[cut->turn].pinned.token != 0) {
			ask(cut, cut->turn);
			return true;
		}
	}
	return false;
}

/* ---- the end of an attempt -------------------------------------------------------- */

static void begin(struct blx__cuts *cuts);

/* Also frees the images of an attempt that has failed, which may be large. */
static void merge_run(struct blx__work *work)
{
	struct blx__cut *cut = work->data;
	struct blx__merge_opts opts = {.hash_key = blx__group_env(system_of(cut->cuts))->hash_key,
		.is_unsettled = cut->is_for_followers,
		.cancel = &cut->cuts->cancel,
		.yield = blx__fiber_yield};
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		opts.images[i] = cut->parts[i].image;
	}
	if (cut->error.code == 0) {
		(void)blx__merge(&opts, &cut->image, &cut->error);
	}
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		blx__image_builder_destroy(cut->parts[i].builder);
		blx__image_unref(cut->parts[i].image);
	}
}

static void hand_out(struct blx__cuts *cuts, struct blx__image *image)
{
	struct blx__list *link;

	while ((link = blx__list_pop_front(&cuts->round)) != NULL) {
		struct blx__request *request = blx__container_of(link, struct blx__request, link);

		blx__request_release(request);
		cuts->cb(request, image, cuts->data);
	}
	blx__release_image_later(system_of(cuts), image);
}

static void on_merged(struct blx__work *work)
{
	struct blx__cut *cut = work->data;
	struct blx__cuts *cuts = cut->cuts;
	uint64_t now = now_of(cuts);
	uint64_t rest_ms =
		cut->rest_until_ns > now ? (cut->rest_until_ns - now) / BLX__NS_PER_MS : 0;

	if (cut->error.code == 0) {
		hand_out(cuts, cut->image);
	} else {
		fail_if_final(cut);
		blx__list_splice(&cuts->wanted, &cuts->round);
		rest_ms = rest_ms > RETRY_MS ? rest_ms : RETRY_MS;
	}
	cuts->setback = cut->error;
	cuts->cut = NULL;
	blx__free(cut);
	cuts->is_resting =
		!atomic_load(&cuts->cancel) &&
		blx__timer_start_ms(blx__group_env(system_of(cuts)), &cuts->timer, rest_ms) == 0;
	begin(cuts);
}

static struct blx__region_point point_of(const struct blx__image *image)
{
	return image != NULL ? blx__region_point_of(blx__image_meta(image))
			     : (struct blx__region_point){0};
}

static void end(struct blx__cut *cut)
{
	struct blx__errand_opts opts = {.owner = system_of(cut->cuts)};
	unsigned i;

	fail_if_final(cut);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		cut->cuts->points.of[i] = point_of(cut->parts[i].image);
		if (cut->parts[i].pinned.token != 0) {
			cut->parts[i].place.stage = BLX__IMAGE_END;
			(void)ask_piece(opts, &cut->parts[i]); /* otherwise the pin expires */
		}
	}
	cut->step = STEP_MERGE;
	cut->work = (struct blx__work){.run = merge_run, .done = on_merged, .data = cut};
	blx__list_init(&cut->work.link);
	blx__env_submit(blx__group_env(system_of(cut->cuts)), BLX__QUEUE_READ, &cut->work);
}

/* ---- steps ------------------------------------------------------------------------ */

static void note_opened(struct blx__cut *cut)
{
	uint64_t now = now_of(cut->cuts);
	uint64_t rest_ns = REST_FACTOR * (now - cut->closed_ns);
	uint64_t max_ns = blx__shards_timeout_ns(cut->cuts->shards);

	cut->rest_until_ns = now + (rest_ns < max_ns ? rest_ns : max_ns);
}

/* Takes the first request that waits, and all that need the same kind of cut. */
static void take_requests(struct blx__cut *cut)
{
	struct blx__cuts *cuts = cut->cuts;
	struct blx__list *link;
	struct blx__list *tmp;

	blx__list_foreach_safe (link, tmp, &cuts->wanted) {
		bool is_follower = blx__container_of(link, struct blx__request, link)->op ==
				   BLX__OP_REGION_FEED;

		if (blx__list_empty(&cuts->round) || is_follower == cut->is_for_followers) {
			cut->is_for_followers = is_follower;
			blx__list_remove(link);
			blx__list_push_back(&cuts->round, link);
		}
	}
}

/* Begins the next step. Returns false if there is none. */
static bool next_step(struct blx__cut *cut)
{
	struct blx__cuts *cuts = cut->cuts;

	if (cut->step == STEP_PROBE && cut->error.code == 0) {
		take_requests(cut);
	}
	if (blx__list_empty(&cuts->round)) {
		note_failure(cut, BLX__SYSTEM_GROUP, BLX_ECANCELED, "an earlier request has ended");
	}
	switch (cut->step) {
	case STEP_PROBE:
		if (cut->error.code == 0) {
			cut->closed_ns = now_of(cuts);
			ask_all(cut, STEP_CLOSE);
		}
		return cut->step == STEP_CLOSE;
	case STEP_CLOSE:
	case STEP_PIN:
		ask_all(cut,
			cut->step == STEP_CLOSE && cut->error.code == 0 ? STEP_PIN : STEP_OPEN);
		return true;
	case STEP_OPEN:
		note_opened(cut);
		if (cut->error.code == 0) {
			check_groups(cut);
		}
		cut->step = STEP_FETCH;
		return true;
	default:
		return cut->error.code == 0 && fetch(cut);
	}
}

static void go_on(struct blx__cut *cut)
{
	while (cut->waiting == 0) {
		if (!next_step(cut)) {
			end(cut);
			return;
		}
	}
}

static void begin(struct blx__cuts *cuts)
{
	struct blx__cut *cut;
	unsigned i;

	if (cuts->cut != NULL || cuts->is_resting || blx__list_empty(&cuts->wanted)) {
		return;
	}
	cut = blx__calloc(1, sizeof *cut);
	if (cut == NULL) {
		blx__requests_fail(&cuts->wanted, BLX_ENOMEM, "out of memory");
		return;
	}
	cuts->cut = cut;
	cut->cuts = cuts;
	cut->id = blx__random_u64(blx__group_env(system_of(cuts))) | 1;
	blx_error_init(&cut->error);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		cut->parts[i].is_needed = is_needed(cuts->shards->map, i);
	}
	ask_all(cut, STEP_PROBE);
	go_on(cut);
}

/* ---- requests --------------------------------------------------------------------- */

static void on_rested(struct blx__timer *timer)
{
	struct blx__cuts *cuts = timer->data;

	cuts->is_resting = false;
	begin(cuts);
}

void blx__cuts_init(struct blx__cuts *cuts, struct blx__shards *shards, struct blx__group *system,
	blx__cut_cb cb, void *data)
{
	*cuts = (struct blx__cuts){.shards = shards, .cb = cb, .data = data};
	blx__cut_pins_init(&cuts->pins, system);
	blx__list_init(&cuts->wanted);
	blx__list_init(&cuts->round);
	blx__timer_init(&cuts->timer, on_rested, cuts);
	blx_error_init(&cuts->setback);
}

void blx__cuts_stop(struct blx__cuts *cuts)
{
	atomic_store(&cuts->cancel, true);
	blx__timer_stop(blx__group_env(system_of(cuts)), &cuts->timer);
	blx__requests_fail(&cuts->wanted, BLX_ECANCELED, "the member is stopping");
	blx__requests_fail(&cuts->round, BLX_ECANCELED, "the member is stopping");
	blx__cut_pins_stop(&cuts->pins);
}

bool blx__cuts_idle(const struct blx__cuts *cuts)
{
	return cuts->cut == NULL;
}

/* Only the lists refer to a request. */
static void forget(const struct blx__holder *holder, struct blx__request *request)
{
	(void)holder;
	(void)request;
}

static const struct blx__holder holder = {.forget = forget};

void blx__cuts_add(struct blx__cuts *cuts, struct blx__request *request)
{
	PRE(!atomic_load(&cuts->cancel));

	blx__request_hold(request, BLX__REQUEST_WORKING, &cuts->wanted, &holder, cuts);
	begin(cuts);
}

/* Returns a group whose answer is missing. BLX__GROUPS_MAX: none. */
static unsigned awaited_group(const struct blx__cut *cut)
{
	unsigned i = cut != NULL ? 0 : BLX__GROUPS_MAX;

	while (i < BLX__GROUPS_MAX && !cut->parts[i].is_awaited) {
		i++;
	}
	return i;
}

bool blx__cuts_expire(struct blx__cuts *cuts, struct blx__request *request)
{
	unsigned timeout_ms = request->timeout_ms;
	unsigned group;

	if (request->holder != &holder || !blx__group_has_leader(system_of(cuts))) {
		return false;
	}
	group = awaited_group(cuts->cut);
	if (group != BLX__SYSTEM_GROUP && group < BLX__GROUPS_MAX &&
		cuts->shards->reports[group].leader == 0) {
		blx__request_fail(request, BLX_ENOQUORUM,
			NEEDS_GROUP BLX__TEXT_NO_QUORUM
			": it has no leader; see \"blixard shard status\"",
			group);
	} else if (cuts->setback.code != 0 && cuts->setback.code != BLX_ECANCELED) {
		blx__request_fail(request, BLX_ETIMEOUT, "timed out after %u ms: %s", timeout_ms,
			cuts->setback.message);
	} else if (group < BLX__GROUPS_MAX) {
		blx__request_fail(request, BLX_ETIMEOUT,
			"timed out after %u ms: " NEEDS_GROUP "it has not answered", timeout_ms,
			group);
	} else {
		blx__request_fail(request, BLX_ETIMEOUT,
			"timed out after %u ms: the images of the groups are not joined yet",
			timeout_ms);
	}
	return true;
}
