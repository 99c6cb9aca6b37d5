/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/feed.h"

#include "cluster/group/release.h"
#include "cluster/region/lineage.h"
#include "cluster/region/pack.h"
#include "cluster/shard/replica.h"
#include "core/base/assert.h"
#include "store/record/cluster/settings.h"
#include "store/request/pair.h"

/* The images of a follower that has not asked for this long are released. */
#define KEEP_NS (300 * BLX__NS_PER_S)

/* With 1000 puts of 256 bytes a second, a follower can be away for five minutes. */
#define PAIRED_HISTORY_BYTES (256 * 1024 * 1024)

/* Between two cuts passes this many times as long as one has taken. */
#define REST_FACTOR 4

#define WAIT_NS     (BLX__FEED_WAIT_MS * BLX__NS_PER_MS)

/* A request that is being answered. While it waits, its index says since when. */
struct turn {
	struct blx__feed *feed;
	struct blx__request *request;
	struct blx__feed_ask ask;
	struct blx__feed_head head;
	struct blx__buf commands;
};

static struct blx__group *group_of(const struct blx__feed *feed)
{
	return feed->system->group;
}

static uint64_t now_of(const struct blx__feed *feed)
{
	return blx__group_now_ns(group_of(feed));
}

static void on_round(void *feed);

void blx__feed_init(struct blx__feed *feed, struct blx__replica *system, struct blx__cuts *cuts)
{
	*feed = (struct blx__feed){.system = system, .cuts = cuts};
	blx__list_init(&feed->waiting);
	blx__feed_streams_init(&feed->streams, system->shards, on_round, feed);
}

/* ---- the images of a follower ----------------------------------------------------- */

static void release(struct blx__feed *feed, struct blx__image **image)
{
	if (*image != NULL) {
		blx__release_image_later(group_of(feed), *image);
		*image = NULL;
	}
}

static void transfer_end(struct blx__feed *feed, struct blx__feed_transfer *transfer)
{
	release(feed, &transfer->image);
	release(feed, &transfer->base);
}

/* Returns that of the follower, or else a free place. NULL: there is neither. */
static struct blx__feed_transfer *transfer_of(const struct turn *turn)
{
	struct blx__feed_transfer *unused = NULL;
	size_t i;

	for (i = 0; i < BLX__FEED_TRANSFERS_MAX; i++) {
		struct blx__feed_transfer *transfer = &turn->feed->transfers[i];

		if (transfer->image == NULL) {
			unused = transfer;
		} else if (blx__region_id_equal(transfer->follower, turn->ask.follower)) {
			return transfer;
		}
	}
	return unused;
}

/* ---- answers ---------------------------------------------------------------------- */

static void answer(struct turn *turn)
{
	struct blx__buf body = {0};

	/* Data come only from the cluster that wrote them, and not from an outdated epoch. */
	PRE(turn->commands.len == 0 || turn->head.role != BLX__REGION_FOLLOWER);
	PRE(turn->commands.len == 0 ||
		!blx__region_claim_beats(&turn->ask.claim, &turn->head.data));

	blx__feed_head_put(&body, &turn->head);
	blx__buf_append(&body, turn->commands.data, turn->commands.len);
	if (blx__buf_ok(&body) && blx__buf_ok(&turn->commands)) {
		turn->feed->bytes += body.len;
		blx__chains_advance(&turn->feed->chains, &turn->ask,
			(struct blx__span){turn->commands.data, turn->commands.len});
		blx__request_finish(turn->request,
			&(struct blx__response){.body = body.data, .body_len = body.len});
	} else {
		blx__request_fail(turn->request, BLX_ENOMEM, "feed a follower: out of memory");
	}
	blx__buf_finish(&body);
	blx__buf_finish(&turn->commands);
}

static void send_pieces(struct turn *turn, struct blx__feed_transfer *transfer)
{
	struct blx__region_command head = {.verb = BLX__REGION_STAGE,
		.is_diff = transfer->base != NULL,
		.from = transfer->from,
		.to = transfer->to,
		.points = transfer->points,
		.origin = blx__lineage_origin(
			blx__group_machine(group_of(turn->feed)), &transfer->from),
		.run = transfer->run};
	struct blx__feed_cursor *cursor = &turn->ask.cursor;
	bool is_first = cursor->piece == 0;

	transfer->used_ns = now_of(turn->feed);
	turn->head.is_end =
		blx__pack_image(&turn->commands, transfer->base, transfer->image, &head, cursor) &&
		is_first;
	turn->head.next = cursor->next;
	if (transfer->to.cut != 0) {
		turn->head.revision = transfer->to.revision;
	}
	answer(turn);
}

/* Takes over the reference to the image. */
static void send_image(struct turn *turn, struct blx__image *image, bool is_cut)
{
	struct blx__feed *feed = turn->feed;
	struct blx__feed_transfer *transfer = transfer_of(turn);
	struct blx__region_position from = turn->ask.cursor.position;
	uint64_t run = blx__random_u64(blx__group_env(group_of(feed))) | 1;

	if (transfer == NULL || image == NULL) {
		blx__request_fail(turn->request, image == NULL ? BLX_ENOMEM : BLX_EBUSY, "%s",
			image == NULL ? "feed a follower: out of memory"
				      : "this member sends images to too many followers");
		release(feed, &image);
		return;
	}
	if (transfer->image != NULL && blx__region_position_equal(&from, &transfer->to)) {
		release(feed, &transfer->base);
		transfer->base = transfer->image;
		transfer->image = NULL;
	} else if (!blx__region_position_equal(&from, &transfer->from)) {
		release(feed, &transfer->base);
	}
	release(feed, &transfer->image);
	transfer->follower = turn->ask.follower;
	transfer->image = image;
	transfer->from = from;
	transfer->to = (struct blx__region_position){.cluster = turn->head.data.primary,
		.epoch = turn->head.data.epoch,
		.revision = blx__image_meta(image)->revision,
		.cut = is_cut ? run : 0};
	transfer->points = feed->cuts->points;
	transfer->run = run;
	if (!blx__region_same_history(&from, &transfer->to)) {
		release(feed, &transfer->base);
	}
	turn->ask.cursor = (struct blx__feed_cursor){.position = from};
	send_pieces(turn, transfer);
}

static bool is_of_own_history(const struct turn *turn, const struct blx__region_position *position)
{
	return blx__region_id_equal(position->cluster, turn->head.data.primary) &&
	       position->epoch == turn->head.data.epoch;
}

/* Returns whether the changes after the follower's position are those of this cluster. A request
 * for a further piece of an image has no stamp, so it does not show that. */
static bool may_continue(const struct turn *turn)
{
	return is_of_own_history(turn, &turn->ask.cursor.position) && turn->ask.cursor.run == 0 &&
	       blx__lineage_has(blx__group_machine(group_of(turn->feed)), &turn->ask);
}

static void hold(struct turn *turn)
{
	if (turn->request->state != BLX__REQUEST_WATCHING) {
		blx__request_move(turn->request, BLX__REQUEST_WATCHING, &turn->feed->waiting);
	}
}

/* Returns false if the follower needs an image. */
static bool send_changes(struct turn *turn, struct blx__feed_transfer *transfer)
{
	const struct blx__history *history = turn->feed->system->watches.history;
	struct blx__region_position *position = &turn->ask.cursor.position;
	uint64_t last = blx__history_last(history);

	if (!may_continue(turn) || position->cut != 0 ||
		!blx__pack_reaches(history, position->revision)) {
		return false;
	}
	if (position->revision == last && !turn->ask.is_urgent &&
		now_of(turn->feed) - turn->request->index < WAIT_NS) {
		hold(turn);
		return true;
	}
	if (!blx__pack_changes(&turn->commands, history, position)) {
		return false;
	}
	if (transfer != NULL) {
		transfer_end(turn->feed, transfer);
	}
	turn->head.is_end = position->revision == last;
	turn->head.waited_ms = (now_of(turn->feed) - turn->request->index) / BLX__NS_PER_MS;
	answer(turn);
	return true;
}

/* The same for a follower that has a point in each group. */
static bool send_stream(struct turn *turn, struct blx__feed_transfer *transfer)
{
	struct blx__request *request = turn->request;
	blx_error why = BLX_ERROR_INIT;
	struct blx__feed_call call = {.ask = &turn->ask,
		.asked_ns = request->index,
		.may_wait = !turn->ask.is_urgent && now_of(turn->feed) - request->index < WAIT_NS,
		.head = &turn->head,
		.commands = &turn->commands,
		.error = &why};

	if (!may_continue(turn) || turn->ask.cursor.position.cut == 0) {
		return false;
	}
	switch (blx__feed_streams_serve(&turn->feed->streams, &call)) {
	case BLX__FEED_ANSWER:
		if (transfer != NULL) {
			transfer_end(turn->feed, transfer);
		}
		answer(turn);
		return true;
	case BLX__FEED_HOLD:
		hold(turn);
		return true;
	case BLX__FEED_FAIL:
		blx__request_fail(request, why.code, "%s", why.message);
		return true;
	default:
		return false;
	}
}

/* A pair that could name other followers would take all places for images and streams. */
static bool is_own_name(const struct blx__request *request, struct blx__region_id follower)
{
	char name[BLX__SUBJECT_NAME_SIZE];

	blx__subject_pair_name(follower.bytes, name);
	return !blx__subject_is_pair(&request->subject) || strcmp(name, request->subject.name) == 0;
}

/* Returns false if the request waits for an earlier one, or has ended. */
static bool take_cursor(struct turn *turn)
{
	switch (blx__chains_resolve(&turn->feed->chains, &turn->ask)) {
	case BLX__CHAIN_NOW:
		return true;
	case BLX__CHAIN_LATER:
		hold(turn);
		return false;
	default:
		blx__request_fail(turn->request, BLX_ECONFLICT,
			"feed a follower: the request continues an answer that is not known here");
		return false;
	}
}

/* Returns false if the request waits or has ended. Without data, the head tells the follower why.
 */
static bool turn_begin(
	struct turn *turn, struct blx__feed *feed, struct blx__request *request, bool is_new)
{
	*turn = (struct turn){.feed = feed,
		.request = request,
		.head = blx__feed_head_of(blx__group_machine(group_of(feed)))};
	if (!blx__feed_ask_get(request->body, request->body_len, &turn->ask)) {
		blx__request_fail(request, BLX_EPROTO, "feed a follower: the request is malformed");
		return false;
	}
	if (!is_own_name(request, turn->ask.follower)) {
		blx__request_fail(request, BLX_EPERM,
			"feed a follower: a paired cluster may ask only under its own id");
		return false;
	}
	if (is_new) {
		blx__chains_add(&feed->chains, &turn->ask);
	}
	if (!take_cursor(turn)) {
		return false;
	}
	if (turn->head.role == BLX__REGION_FOLLOWER ||
		blx__region_claim_beats(&turn->ask.claim, &turn->head.data)) {
		answer(turn);
		return false;
	}
	return true;
}

static void serve(struct blx__feed *feed, struct blx__request *request, bool is_new)
{
	struct blx__machine *machine = blx__group_machine(group_of(feed));
	struct blx__feed_transfer *transfer;
	struct turn turn;

	if (!turn_begin(&turn, feed, request, is_new)) {
		return;
	}
	transfer = transfer_of(&turn);
	if (transfer != NULL && transfer->image != NULL && transfer->run == turn.ask.cursor.run &&
		is_of_own_history(&turn, &transfer->to)) {
		send_pieces(&turn, transfer);
	} else if (send_stream(&turn, transfer)) {
		return;
	} else if (blx__machine_inside(machine).holdings->count == 0) {
		if (!send_changes(&turn, transfer)) {
			send_image(&turn, blx__machine_pin(machine), false);
		}
	} else if (now_of(feed) < feed->rest_ns) {
		hold(&turn);
	} else {
		feed->cut_ns = now_of(feed);
		blx__cuts_add(feed->cuts, request);
	}
}

void blx__feed_add(struct blx__feed *feed, struct blx__request *request)
{
	request->index = now_of(feed);
	serve(feed, request, true);
}

void blx__feed_add_cut(
	struct blx__feed *feed, struct blx__request *request, struct blx__image *image)
{
	uint64_t rest_ns = REST_FACTOR * (now_of(feed) - feed->cut_ns);
	struct turn turn;

	rest_ns = rest_ns > WAIT_NS ? rest_ns : WAIT_NS;
	feed->rest_ns = now_of(feed) + (rest_ns < 20 * WAIT_NS ? rest_ns : 20 * WAIT_NS);
	if (turn_begin(&turn, feed, request, false)) {
		send_image(&turn, blx__image_ref(image), true);
	}
}

/* ---- time ------------------------------------------------------------------------- */

static void serve_waiting(struct blx__feed *feed)
{
	struct blx__list all;

	blx__list_init(&all);
	blx__list_splice(&all, &feed->waiting);
	while (!blx__list_empty(&all)) {
		struct blx__request *request =
			blx__container_of(all.next, struct blx__request, link);

		blx__request_move(request, BLX__REQUEST_WATCHING, &feed->waiting);
		serve(feed, request, false);
	}
}

static void on_round(void *feed)
{
	serve_waiting(feed);
}

void blx__feed_poll(struct blx__feed *feed)
{
	const struct blx__shards *shards = feed->system->shards;
	uint64_t seen;

	if (blx__list_empty(&feed->waiting)) {
		return;
	}
	seen = blx__shards_are_on(shards) ? blx__round_hint(shards)
					  : blx__history_last(feed->system->watches.history);
	if (feed->seen != seen) {
		feed->seen = seen;
		serve_waiting(feed);
	}
}

/* Every member keeps that much, because a follower may ask any of them after an outage. */
static void size_history(struct blx__feed *feed)
{
	const struct blx__tree *tree = blx__group_inside(group_of(feed)).tree;
	uint64_t bytes = blx__setting_of(tree, BLX__SETTING_HISTORY_BYTES);

	if (bytes == 0 && blx__machine_has_pairs(blx__group_machine(group_of(feed)))) {
		bytes = PAIRED_HISTORY_BYTES;
	}
	bytes = bytes > BLX__HISTORY_BYTES ? bytes : BLX__HISTORY_BYTES;
	blx__history_resize(
		feed->system->watches.history, bytes < SIZE_MAX / 4 ? (size_t)bytes : SIZE_MAX / 4);
}

void blx__feed_tick(struct blx__feed *feed)
{
	size_t i;

	size_history(feed);
	serve_waiting(feed);
	blx__feed_streams_tick(&feed->streams);
	for (i = 0; i < BLX__FEED_TRANSFERS_MAX; i++) {
		struct blx__feed_transfer *transfer = &feed->transfers[i];

		if (transfer->image != NULL && now_of(feed) - transfer->used_ns > KEEP_NS) {
			transfer_end(feed, transfer);
		}
	}
}

void blx__feed_stop(struct blx__feed *feed)
{
	size_t i;

	blx__requests_fail(&feed->waiting, BLX_ECANCELED, "the member is stopping");
	blx__feed_streams_stop(&feed->streams);
	for (i = 0; i < BLX__FEED_TRANSFERS_MAX; i++) {
		transfer_end(feed, &feed->transfers[i]);
	}
}
