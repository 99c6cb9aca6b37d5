/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a cluster gets from another one, and from its operator: steps, each u8 kind and what it
 * needs (enum step). Commands go to two replicas, which must stay equal, also over a restart with a
 * staged image. A refused command must change nothing.
 */
#include "targets.h"

#include "cluster/region/braid.h"
#include "cluster/region/wire.h"
#include "core/base/mem.h"
#include "fuzz_pair.h"
#include "fuzz_txn.h"
#include "store/machine/shard/ledger_command.h"
#include "store/request/pair.h"

#include <string.h>

#define STEPS_MAX 48

enum step {
	STEP_VERB,    /* u8 verb, u8 bits, u8 number; with data: a transaction, or bytes of cargo */
	STEP_BYTES,   /* bytes, as a command, as both messages of the feed, and as a pair */
	STEP_TXN,     /* a transaction of lines */
	STEP_RESTART, /* of the second replica */
	STEP_ITEM,    /* bytes key, bytes value: both restart from a file with this in its ledger */
	STEP_LANES,   /* bytes, three times: the answers of groups 0 to 2, or a request for one */
	STEPS
};

/* Without these, a command fits the state of the replicas. */
enum bits {
	FORCED = 1,
	DIFF = 2,
	LAST = 4,
	CUT = 8,
	FIRST = 16,
	RAW = 32,
	FORK = 64,
	STRANGE = 128
};

static struct blx__span span_of(const struct blx__buf *buf)
{
	return (struct blx__span){buf->data, buf->len};
}

static bool is_equal(const struct blx__buf *a, const struct blx__buf *b)
{
	return a->len == b->len && (a->len == 0 || memcmp(a->data, b->data, a->len) == 0);
}

static void raw_put(struct blx__buf *raw, struct blx__buf *bytes)
{
	blx__put_u8(raw, STEP_BYTES);
	blx__put_bytes(raw, bytes->data, bytes->len);
	blx__buf_reset(bytes);
}

/* ---- commands ---- */

static void state_put(const struct fuzz_pair *pair, struct blx__buf *buf)
{
	struct blx__machine_inside inside = blx__machine_inside(pair->machines[0]);

	blx__region_put(buf, blx__machine_region(pair->machines[0]));
	blx__put_u64(buf, inside.meta->revision);
	blx__put_u64(buf, blx__tree_hash(inside.tree));
	blx__put_u64(buf, blx__tree_hash(inside.ledger));
}

static bool is_refused(const struct fuzz_pair *pair)
{
	return pair->code == 0 && pair->answer != 0;
}

static void apply(struct fuzz_pair *pair, struct blx__span bytes)
{
	struct blx__buf bufs[3] = {{0}}; /* the command, and the state before and after */
	unsigned i;

	blx__ledger_command_put(
		&bufs[0], &(struct blx__ledger_command){.verb = BLX__VERB_REGION, .bytes = bytes});
	state_put(pair, &bufs[1]);
	fuzz_pair_apply(pair, BLX__COMMAND_LEDGER, 0, span_of(&bufs[0]));
	if (is_refused(pair)) {
		state_put(pair, &bufs[2]);
		FUZZ_HOLDS(is_equal(&bufs[1], &bufs[2]));
	}
	for (i = 0; i < 3; i++) {
		blx__buf_finish(&bufs[i]);
	}
}

static struct blx__region_command command_of(
	const struct blx__region *region, uint8_t verb, unsigned bits, uint8_t number)
{
	struct blx__region_id source = {{(bits & STRANGE) != 0 ? 1 + number / 128 * 2 : 2}};
	struct blx__region_command command = {.verb = verb % BLX__REGION_VERBS,
		.is_forced = (bits & FORCED) != 0,
		.is_diff = (bits & DIFF) != 0,
		.is_last = (bits & LAST) != 0,
		.generation = region->generation,
		.claim = {{{2}}, source, number % 8},
		.from = region->position,
		.to = {region->claim.primary, region->claim.epoch,
			region->position.revision + number, (bits & CUT) != 0},
		.run = region->staging.run + 1};

	if ((bits & FORK) != 0) {
		command.origin = (struct blx__region_origin){region->position, number};
	}
	if (command.verb == BLX__REGION_STAGE && (bits & FIRST) == 0) {
		command.to = region->staging.to;
		command.run = region->staging.run;
		command.piece = region->staging.pieces;
	}
	return command;
}

static void take_cargo(struct blx__reader *reader, unsigned bits, struct blx__buf *cargo)
{
	struct blx__buf txn = {0};
	size_t len = 0;

	if ((bits & RAW) != 0) {
		const uint8_t *bytes = blx__get_bytes(reader, reader->len, &len);

		blx__buf_append(cargo, bytes, bytes != NULL ? len : 0);
		return;
	}
	fuzz_txn_get(reader, &txn);
	fuzz_cargo_put(&txn, cargo);
	blx__buf_finish(&txn);
}

static void step_verb(struct fuzz_pair *pair, struct blx__reader *reader)
{
	uint8_t verb = blx__get_u8(reader);
	unsigned bits = blx__get_u8(reader);
	struct blx__region_command command =
		command_of(blx__machine_region(pair->machines[0]), verb, bits, blx__get_u8(reader));
	struct blx__buf bufs[3] = {{0}}; /* the cargo, the bytes of APPLY, and the command */
	unsigned i;

	if (command.verb == BLX__REGION_FOLLOW) {
		command.bytes = (struct blx__span){(const uint8_t *)"unix:/s", 7};
	} else if (command.verb == BLX__REGION_APPLY || command.verb == BLX__REGION_STAGE) {
		take_cargo(reader, bits, &bufs[0]);
		blx__put_varint(&bufs[1], (bits & STRANGE) != 0 ? 0 : command.to.revision);
		blx__put_bytes(&bufs[1], bufs[0].data, bufs[0].len);
		command.bytes = span_of(&bufs[command.verb == BLX__REGION_APPLY]);
	}
	blx__region_command_put(&bufs[2], &command);
	apply(pair, span_of(&bufs[2]));
	if (pair->raw != NULL) {
		FUZZ_ALWAYS(pair->code == 0 && pair->answer == 0); /* or the seed is outdated */
		raw_put(pair->raw, &bufs[2]);
	}
	for (i = 0; i < 3; i++) {
		blx__buf_finish(&bufs[i]);
	}
}

/* ---- raw bytes ---- */

static void check_ask(struct blx__span bytes)
{
	struct blx__buf bufs[2] = {{0}};
	struct blx__feed_ask ask;

	if (!blx__feed_ask_get(bytes.data, bytes.len, &ask)) {
		return;
	}
	FUZZ_ALWAYS(ask.cursor.next.len <= BLX__KEY_LEN_MAX);
	blx__feed_ask_put(&bufs[0], &ask);
	if (blx__buf_ok(&bufs[0])) {
		FUZZ_ALWAYS(blx__feed_ask_get(bufs[0].data, bufs[0].len, &ask));
		blx__feed_ask_put(&bufs[1], &ask);
		FUZZ_HOLDS(is_equal(&bufs[0], &bufs[1]));
	}
	blx__buf_finish(&bufs[0]);
	blx__buf_finish(&bufs[1]);
}

static void check_head(struct blx__span bytes)
{
	struct blx__reader reader = blx__reader_of(bytes.data, bytes.len);
	struct blx__feed_head head;

	blx__feed_head_get(&reader, &head);
	FUZZ_ALWAYS(!blx__reader_ok(&reader) ||
		    (head.role <= BLX__REGION_FOLLOWER && head.next.len <= BLX__KEY_LEN_MAX &&
			    head.claim.epoch <= BLX__REGION_NUMBER_MAX));
}

/* A greeting is stored again and again until the stored pair equals it. */
static void check_pair(struct blx__span bytes)
{
	BLX__CLEANUP_FREE char *text = NULL;
	struct blx__pair stored;
	struct blx__pair told;
	bool is_read;

	if (!blx__pair_parse(bytes.data, bytes.len, &told)) {
		return;
	}
	FUZZ_ALWAYS(told.count > 0 && told.count <= BLX__PAIR_HOSTS_MAX);
	FUZZ_ALWAYS(blx__pair_has(&told, &told.hosts[told.count - 1].pins.list[0]));
	text = blx__pair_text(&told);
	is_read = text != NULL && blx__pair_parse(text, strlen(text), &stored);
	FUZZ_HOLDS(is_read && stored.index == told.index && stored.count == told.count &&
		   memcmp(stored.hosts, told.hosts, told.count * sizeof told.hosts[0]) == 0);
	FUZZ_HOLDS(is_read && blx__pair_of_status(text, &stored) && stored.index == 0);
}

static void step_bytes(struct fuzz_pair *pair, struct blx__reader *reader)
{
	struct blx__span bytes;

	bytes.data = blx__get_bytes(reader, reader->len, &bytes.len);
	if (bytes.data == NULL) {
		return;
	}
	check_ask(bytes);
	check_head(bytes);
	check_pair(bytes);
	/* Otherwise the machine may stop. */
	if (bytes.len == 0 || bytes.data[0] < BLX__REGION_VERBS) {
		apply(pair, bytes);
	}
}

/* ---- lanes ---- */

static int add_lane(struct blx__braid *braid, unsigned group, struct blx__span bytes)
{
	struct blx__reader reader = blx__reader_of(bytes.data, bytes.len);
	struct blx__lane_head head = blx__lane_head_get(&reader);
	struct blx__span events = {.len = blx__reader_left(&reader)};
	struct blx__lane_ask ask;

	(void)blx__lane_ask_get(bytes.data, bytes.len, &ask);
	events.data = blx__get_raw(&reader, events.len);
	braid->lanes[group].horizon = head.end;
	return blx__reader_ok(&reader) ? blx__braid_add(braid, group, head.end, events)
				       : BLX_EPROTO;
}

/* Each event is passed at most once. */
static void step_lanes(struct blx__reader *reader)
{
	struct blx__braid *braid = blx__calloc(1, sizeof *braid);
	struct blx__buf txns = {0};
	size_t events = 0;
	unsigned group;
	int rv = braid != NULL ? 0 : BLX_ENOMEM;

	for (group = 0; rv == 0 && group < 3; group++) {
		struct blx__span bytes;

		bytes.data = blx__get_bytes(reader, reader->len, &bytes.len);
		rv = bytes.data != NULL ? add_lane(braid, group, bytes) : BLX_EPROTO;
		events += braid->lanes[group].count;
	}
	rv = rv != 0 ? rv : blx__braid_begin(braid);
	while (rv == 0 && blx__braid_next(braid, &txns) == 0) {
		FUZZ_ALWAYS(events-- > 0);
	}
	if (braid != NULL) {
		blx__braid_finish(braid);
	}
	blx__free(braid);
	blx__buf_finish(&txns);
}

/* ---- the run ---- */

static void step(struct fuzz_pair *pair, struct blx__reader *reader)
{
	enum step kind = (enum step)(blx__get_u8(reader) % STEPS);
	struct blx__buf txn = {0};

	if (kind == STEP_VERB) {
		step_verb(pair, reader);
	} else if (kind == STEP_BYTES) {
		step_bytes(pair, reader);
	} else if (kind == STEP_LANES) {
		step_lanes(reader);
	} else if (kind == STEP_TXN) {
		fuzz_txn_get(reader, &txn);
		fuzz_pair_apply(pair, BLX__COMMAND_TXN, 0, span_of(&txn));
	} else {
		fuzz_pair_restart(pair, kind == STEP_ITEM ? reader : NULL);
	}
	blx__buf_finish(&txn);
}

static void run_steps(struct fuzz_pair *pair, const uint8_t *data, size_t len)
{
	struct blx__reader reader = blx__reader_of(data, len);
	unsigned i;

	fuzz_pair_begin(pair, BLX__SYSTEM_GROUP);
	for (i = 0; i < STEPS_MAX && pair->code == 0 && blx__reader_left(&reader) > 0; i++) {
		step(pair, &reader);
	}
	if (pair->code == 0) {
		fuzz_pair_restart(pair, NULL);
	}
}

static void run(const uint8_t *data, size_t len)
{
	struct fuzz_pair pair = {.raw = NULL};

	run_steps(&pair, data, len);
	fuzz_pair_end(&pair);
}

/* ---- seeds ---- */

/* Lines, as fuzz_txn.c reads them. */
#define PUT_B                    14, 2, 1
#define PUT_C                    14, 3, 1
#define GONE_C                   14, 3, 0
#define PUT_WHILE                18, 4, 1, 2, 2, 0 /* a/b/d, while a/b exists */
#define STOP                     0

#define VERB(verb, bits, number) STEP_VERB, BLX__REGION_##verb, bits, number
#define JOIN(epoch)              VERB(FOLLOW, 0, 0), VERB(BIND, 0, epoch)

static const uint8_t of_follower[] = {JOIN(1), VERB(STAGE, FIRST, 5), PUT_B, PUT_WHILE, STOP,
	STEP_RESTART, VERB(STAGE, LAST, 0), PUT_C, STOP, VERB(APPLY, 0, 1), GONE_C, STOP,
	VERB(PAUSE, 0, 0), VERB(RESUME, 0, 0), VERB(STAGE, FIRST | LAST | DIFF | CUT, 3), PUT_C,
	STOP, VERB(PROMOTE, 0, 0), VERB(TAKE_OVER, 0, 0), VERB(DEMOTE, 0, 0)};

/* Ends with an image that waits. */
static const uint8_t of_fork[] = {JOIN(1), VERB(STAGE, FIRST | LAST, 5), PUT_B, STOP,
	VERB(PROMOTE, FORCED, 0), VERB(TOLD, 0, 0), STEP_TXN, PUT_C, STOP, VERB(FENCE, FORCED, 3),
	JOIN(3), VERB(STAGE, FIRST | LAST | FORK, 9), PUT_WHILE, STOP};

static const uint8_t of_accept[] = {VERB(ACCEPT, 0, 0), VERB(APPLY, 0, 1), PUT_C, STOP};

/* Writes the steps as they are, as raw commands, and as the ledger that they leave. */
static void seed_steps(const char *const names[3], const uint8_t *steps, size_t len)
{
	struct blx__buf buf = {0};
	struct fuzz_pair pair = {.raw = &buf};
	const struct blx__item *item;
	struct blx__cursor cursor;

	fuzz_seed(names[0], steps, len);
	run_steps(&pair, steps, len);
	fuzz_seed_buf(names[1], &buf);
	item = blx__cursor_seek(&cursor, blx__machine_inside(pair.machines[0]).ledger, NULL, 0);
	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		blx__put_u8(&buf, STEP_ITEM);
		blx__put_bytes(&buf, blx__item_key(item), item->key_len);
		blx__put_bytes(&buf, blx__item_value(item), item->value_len);
	}
	blx__buf_append(&buf, of_accept, sizeof of_accept);
	fuzz_seed_buf(names[2], &buf);
	fuzz_pair_end(&pair);
}

static void seed_messages(void)
{
	struct blx__feed_cursor cursor = {
		.position = {{{2}}, 1, 7, 1}, .run = 3, .piece = 1, .next = {{'a'}, 1}};
	struct blx__buf message = {0};
	struct blx__buf buf = {0};

	blx__feed_ask_put(&message, &(struct blx__feed_ask){.claim.epoch = 1, .cursor = cursor});
	raw_put(&buf, &message);
	blx__feed_head_put(&message, &(struct blx__feed_head){.role = BLX__REGION_DEMOTED,
					     .revision = 9,
					     .is_end = true,
					     .next = cursor.next});
	raw_put(&buf, &message);
	blx__buf_finish(&message);
	fuzz_seed_buf("messages", &buf);
}

static void seed_pair(void)
{
	struct blx__pair pair = {.id = {2},
		.name = "eu",
		.index = 7,
		.count = 3,
		.hosts = {{"10.0.0.1:7400", {2, {{{1}}, {{2}}}}}, {"unix:/s", {1, {{{3}}}}},
			{"[::1]:7400", {1, {{{4}}}}}}};
	BLX__CLEANUP_FREE char *text = blx__pair_text(&pair);
	struct blx__buf buf = {0};

	FUZZ_ALWAYS(text != NULL);
	blx__put_u8(&buf, STEP_BYTES);
	blx__put_bytes(&buf, text, strlen(text));
	fuzz_seed_buf("pair", &buf);
}

/* Group 0 decides a transaction with a part in group 1, whose slots then move to group 2. */
static void seed_lanes(void)
{
	static const struct blx__lane_event events[] = {
		{.kind = BLX__LANE_TXN, .has_revision = true, .revision = 1},
		{.kind = BLX__LANE_DECIDE, .parts = 1, .revision = 1, .ticket = 2, .id = 7},
		{.kind = BLX__LANE_PREPARE, .ticket = 1, .id = 7},
		{.kind = BLX__LANE_FINISH, .revision = 1, .ticket = 2, .id = 7, .since = 1},
		{.kind = BLX__LANE_ARRIVE, .other = 1, .revision = 2, .since = 1},
		{.kind = BLX__LANE_GAP, .revision = 3, .since = 1}};
	struct blx__buf lane = {0};
	struct blx__buf buf = {0};
	unsigned i;

	blx__put_u8(&buf, STEP_LANES);
	for (i = 0; i < 6; i++) {
		struct blx__lane_event event = events[i];

		if (i % 2 == 0) {
			blx__buf_reset(&lane);
			blx__lane_head_put(&lane, &(struct blx__lane_head){.end = {9, 9}});
		}
		event.cargo = (struct blx__span){(const uint8_t *)"x", 1};
		blx__lane_event_put(&lane, &event);
		if (i % 2 != 0) {
			blx__put_bytes(&buf, lane.data, lane.len);
		}
	}
	blx__buf_reset(&lane);
	blx__lane_ask_put(&lane, &(struct blx__lane_ask){.from = {1, 2}, .wants_events = true});
	blx__put_u8(&buf, STEP_LANES);
	blx__put_bytes(&buf, lane.data, lane.len);
	blx__buf_finish(&lane);
	fuzz_seed_buf("lanes", &buf);
}

static void seed(void)
{
	seed_lanes();
	seed_steps((const char *[]){"follower", "follower-raw", "follower-file"}, of_follower,
		sizeof of_follower);
	seed_steps((const char *[]){"fork", "fork-raw", "fork-file"}, of_fork, sizeof of_fork);
	seed_messages();
	seed_pair();
}

const struct fuzz_target fuzz_region = {
	.name = "region", .run = run, .seed = seed, .len_max = 2048};
