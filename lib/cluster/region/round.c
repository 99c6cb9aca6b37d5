/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/region/round.h"

#include "cluster/region/pack.h"
#include "cluster/shard/errand.h"
#include "cluster/shard/replica.h"
#include "core/base/mem.h"

/* The history of the system group may be too long for one turn of the loop. */
#define SYSTEM_LANE_BYTES BLX__HISTORY_SHARD_BYTES

void blx__round_answer_lane(struct blx__replica *replica, struct blx__request *request)
{
	struct blx__machine_inside inside = blx__group_inside(replica->group);
	struct blx__lane_head head = {
		.has_shards = inside.holdings->count > 0, .end = blx__region_point_of(inside.meta)};
	struct blx__buf body = {0};
	struct blx__lane_ask ask;

	if (!blx__lane_ask_get(request->body, request->body_len, &ask)) {
		blx__request_fail(request, BLX_EPROTO, "the request for changes is malformed");
		return;
	}
	blx__lane_answer(&body, head, replica->number, replica->watches.history, &ask);
	blx__request_finish_buf(request, 0, &body);
}

uint64_t blx__round_hint(const struct blx__shards *shards)
{
	uint64_t sum = 0;
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		const struct blx__replica *replica = blx__shards_replica(shards, i);

		sum += shards->reports[i].revision;
		if (replica != NULL) {
			sum += blx__group_inside(replica->group).meta->revision;
		}
	}
	return sum;
}

/* ---- reading ---------------------------------------------------------------------- */

static void on_answer(const struct blx__response *response, void *data, uint64_t group);

static void note_failure(struct blx__round *round, unsigned group, int code, struct blx__span why)
{
	if (round->error.code == 0) {
		(void)blx__error_set(&round->error, blx__code_is_again(code) ? BLX_EBUSY : code,
			"a follower needs the changes of group %u: %.*s", group, (int)why.len,
			why.len > 0 ? (const char *)why.data : "");
	}
}

static void note_code(struct blx__round *round, unsigned group, int code)
{
	const char *why = blx_strerror(code);

	note_failure(round, group, code, (struct blx__span){(const uint8_t *)why, strlen(why)});
}

static void ask_all(struct blx__round *round)
{
	struct blx__errand_opts opts = {
		.owner = round->shards->system, .cb = on_answer, .data = round};

	for (; opts.group < BLX__GROUPS_MAX; opts.group++) {
		struct blx__buf body = {0};

		if (!blx__group_set_has(&round->groups, opts.group)) {
			continue;
		}
		opts.tag = opts.group;
		blx__lane_ask_put(&body,
			&(struct blx__lane_ask){.from = round->braid.points.of[opts.group],
				.wants_events = round->has_horizons,
				.bytes_max =
					opts.group == BLX__SYSTEM_GROUP ? SYSTEM_LANE_BYTES : 0});
		if (blx__errand_start(&opts, BLX__OP_LANE, &body)) {
			round->waiting++;
		} else {
			note_code(round, opts.group, BLX_EUNAVAILABLE);
		}
	}
}

static int take_answer(
	struct blx__round *round, unsigned group, const struct blx__response *response)
{
	struct blx__reader reader = blx__reader_of(response->body, response->body_len);
	struct blx__lane_head head = blx__lane_head_get(&reader);
	struct blx__span events = {.len = blx__reader_left(&reader)};

	events.data = blx__get_raw(&reader, events.len);
	if (!blx__reader_ok(&reader)) {
		return BLX_EPROTO;
	}
	round->is_lost = round->is_lost || head.is_lost;
	if (group == BLX__SYSTEM_GROUP) {
		round->has_shards = head.has_shards;
	}
	if (round->has_horizons) {
		return blx__braid_add(&round->braid, group, head.end, events);
	}
	round->braid.lanes[group].horizon = head.end;
	return 0;
}

static bool is_at_horizons(const struct blx__braid *braid)
{
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (!blx__region_point_reaches(braid->points.of[i], braid->lanes[i].horizon)) {
			return false;
		}
	}
	return true;
}

static void next_step(struct blx__round *round)
{
	if (!round->has_horizons && !is_at_horizons(&round->braid)) {
		round->has_horizons = true;
		ask_all(round);
	} else if (blx__braid_begin(&round->braid) != 0) {
		note_code(round, BLX__SYSTEM_GROUP, BLX_ENOMEM);
	}
}

static void on_answer(const struct blx__response *response, void *data, uint64_t group)
{
	struct blx__round *round = data;
	int rv = response->code == 0 ? take_answer(round, (unsigned)group, response) : 0;

	if (response->code != 0) {
		note_failure(round, (unsigned)group, response->code,
			(struct blx__span){
				(const uint8_t *)response->message, response->message_len});
	} else if (rv != 0) {
		note_code(round, (unsigned)group, rv);
	}
	INVARIANT(round->waiting > 0);
	if (--round->waiting == 0 && round->cb != NULL && round->error.code == 0 &&
		!round->is_lost) {
		next_step(round);
	}
	if (round->cb == NULL) {
		blx__round_drop(round);
	} else if (round->waiting == 0) {
		round->cb(round->data);
	}
}

/* Groups never go away. One that is founded later has no horizon, so whatever needs it waits for
 * the next round. */
struct blx__round *blx__round_begin(struct blx__shards *shards,
	const struct blx__region_position *position, const struct blx__region_points *points,
	void (*cb)(void *data), void *data)
{
	struct blx__round *round = blx__calloc(1, sizeof *round);
	unsigned i;

	if (round == NULL) {
		return NULL;
	}
	round->shards = shards;
	round->cb = cb;
	round->data = data;
	round->began_ns = blx__group_now_ns(shards->system);
	round->position = *position;
	round->braid.points = *points;
	blx_error_init(&round->error);
	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (i == BLX__SYSTEM_GROUP ||
			(shards->map != NULL && shards->map->groups[i].is_founded)) {
			blx__group_set_add(&round->groups, i);
		}
	}
	ask_all(round);
	return round;
}

void blx__round_drop(struct blx__round *round)
{
	if (round != NULL && round->waiting > 0) {
		round->cb = NULL;
	} else if (round != NULL) {
		blx__braid_finish(&round->braid);
		blx__free(round);
	}
}

/* ---- packing ---------------------------------------------------------------------- */

/* Returns whether the follower has all of a cluster whose slots are back in the system group. It
 * has passed their arrivals, and so all changes of the other groups. */
static bool is_folded(const struct blx__round *round)
{
	const struct blx__braid *braid = &round->braid;
	unsigned i;

	for (i = 0; i < BLX__GROUPS_MAX; i++) {
		if (braid->lanes[i].next < braid->lanes[i].count) {
			return false;
		}
	}
	return !round->has_shards;
}

/* Appends the command that leads to the present points, unless the follower is there. */
static void put_command(
	struct blx__round *round, struct blx__buf *buf, struct blx__buf *txns, uint64_t released)
{
	struct blx__region_command command = {.verb = BLX__REGION_APPLY,
		.from = round->position,
		.to = round->position,
		.points = round->braid.points};

	command.to.cut = blx__region_points_name(&command.points);
	command.to.revision += released;
	if (command.to.revision < round->braid.revision) {
		command.to.revision = round->braid.revision;
	}
	if (txns->len > 0 || command.to.cut != command.from.cut) {
		blx__pack_command(buf, command, txns);
		round->position = command.to;
	}
}

/* From then on the history of the system group has all, as if there had never been shards. */
static void put_folded(struct blx__round *round, struct blx__buf *buf)
{
	struct blx__region_command command = {
		.verb = BLX__REGION_APPLY, .from = round->position, .to = round->position};
	struct blx__buf none = {0};

	command.to.revision = round->braid.points.of[BLX__SYSTEM_GROUP].revision;
	command.to.cut = 0;
	blx__pack_command(buf, command, &none);
	round->position = command.to;
}

bool blx__round_pack(struct blx__round *round, struct blx__buf *buf)
{
	struct blx__buf txns = {0};
	int rv = 0;

	PRE(round->waiting == 0 && round->error.code == 0 && !round->is_lost);

	while (rv == 0 && buf->len < BLX__PACK_ANSWER_BYTES && blx__buf_ok(buf)) {
		uint64_t left = round->braid.left;

		while (rv == 0 && txns.len < BLX__PACK_COMMAND_BYTES) {
			rv = blx__braid_next(&round->braid, &txns);
		}
		put_command(round, buf, &txns, left - round->braid.left);
	}
	buf->failed = buf->failed || !blx__buf_ok(&txns);
	blx__buf_finish(&txns);
	round->is_lost = rv == BLX_ETOOBIG;
	if (rv == BLX_ENOENT && is_folded(round)) {
		put_folded(round, buf);
	}
	return rv == 0;
}
