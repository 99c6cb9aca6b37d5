/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands of the ledger, applied to two replicas of a group: u8 group, then steps, each u8 kind
 * and what it needs (enum step). One replica may restart from its image. Both must stay equal, and
 * each image must be one that a file can hold. Raw bytes also go to the other decoders of shards.
 */
#include "targets.h"

#include "base/mem.h"
#include "fuzz_txn.h"
#include "machine/cargo.h"
#include "machine/keeps.h"
#include "machine/ledger_command.h"
#include "machine/shard_rule.h"
#include "plan/report.h"
#include "plan/slots.h"
#include "watch/history.h"

#include <stdio.h>
#include <string.h>

#define STEPS_MAX 48
#define TIME_MS   INT64_C(1700000000000)

enum step {
	STEP_VERB,  /* u8 seq (0: no session), u8 verb, the fields of take_fields(), and its own */
	STEP_BYTES, /* u8 seq, bytes, as a command */
	STEP_TXN,   /* u8 seq, a transaction of lines */
	STEP_TIME,  /* u8 minutes pass */
	STEP_RESTART, /* of the second replica */
	STEP_ITEM,    /* bytes key, bytes value: both restart from a file with this in its ledger */
	STEPS
};

/* The keys a/c and a/b of fuzz_txn.c are in its slots 0 and 1. */
static const struct blx__prefix prefix = {.slots = 2, .len = 1, .key = "a"};

struct world {
	struct blx__machine *machines[2]; /* owned */
	struct blx__history *history;     /* owned; of the first one */
	struct blx__buf replies[2];       /* to the last command */
	unsigned group;
	uint64_t index;
	int64_t time_ms;
	int code;             /* why the run has ended */
	struct blx__buf *raw; /* borrowed; for a seed: takes the steps as raw bytes. May be NULL */
};

static struct blx__span span_of(const struct blx__buf *buf)
{
	return (struct blx__span){buf->data, buf->len};
}

/* ---- entries ---- */

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	(void)header;
	(void)position;
	blx__put_u64(data, reply->revision + (uint64_t)reply->code);
	blx__buf_append(data, reply->body, reply->body_len);
}

static uint64_t hash_of(const struct world *world, unsigned i)
{
	struct blx__machine_stats stats;

	blx__machine_stats_get(world->machines[i], &stats);
	return stats.hash ^ blx__shard_hash(world->replies[i].data, world->replies[i].len);
}

static void apply(struct world *world, uint8_t kind, uint8_t seq, struct blx__span body)
{
	struct blx__command command = {.kind = kind, .body = body.data, .body_len = body.len};
	struct blx__buf bytes = {0};
	struct blx__buf entry = {0};
	unsigned i;

	if (seq != 0) {
		command.session = 1 + seq / 64;
		command.session_born_ms = TIME_MS;
		command.seq = 1 + seq % 64;
		command.acked = 1;
	}
	blx__command_encode(&command, &bytes);
	blx__entry_begin(&entry, &(struct blx__entry_header){.time_ms = world->time_ms});
	blx__entry_add(&entry, bytes.data, bytes.len);
	blx__entry_end(&entry);
	world->code = blx__buf_ok(&bytes) && blx__buf_ok(&entry) ? 0 : BLX_ENOMEM;
	world->index++;
	for (i = 0; i < 2 && world->code == 0; i++) {
		(void)blx__command_check(bytes.data, bytes.len, NULL);
		blx__buf_reset(&world->replies[i]);
		world->code = blx__machine_apply(world->machines[i], world->index, 1, entry.data,
			entry.len, on_reply, &world->replies[i]);
	}
	FUZZ_HOLDS(world->code != 0 || hash_of(world, 0) == hash_of(world, 1));
	blx__buf_finish(&bytes);
	blx__buf_finish(&entry);
}

/* ---- commands from few bytes ---- */

static void take_fields(struct blx__reader *reader, struct blx__ledger_command *command)
{
	uint8_t id = blx__get_u8(reader);
	uint8_t where = blx__get_u8(reader);
	uint8_t number = blx__get_u8(reader);

	command->id = id;
	command->limit.keys = number;
	command->attempt = (struct blx__attempt){id, TIME_MS + 60000, where % 3};
	command->digest = 1;
	command->version = number;
	command->move = (struct blx__slot_move){id, where % 3, where / 3 % 3, {prefix, {{0}}}};
	command->move.slice.slots.bits[0] = 3 - where / 9 % 4;
	command->part = number % 4;
	command->run = number / 4 % 4;
	command->revision = 1 + number / 16;
	command->floor_ms = number == UINT8_MAX ? TIME_MS : 0;
}

static void map_put(const struct blx__ledger_command *command, struct blx__buf *buf)
{
	BLX__CLEANUP_FREE struct blx__shard_map *map = blx__calloc(1, sizeof *map);

	if (map != NULL) {
		map->version = command->id;
		map->count = command->version % 2;
		map->shards[0].prefix = prefix;
		blx__replicas_add(&map->groups[1].wanted, 1);
		map->move = command->move;
		map->move.id *= command->move.to == 1;
		blx__shard_map_put(buf, map);
	}
}

static void sessions_put(const struct world *world, struct blx__buf *cargo)
{
	struct blx__image *image = blx__machine_pin(world->machines[0]);
	struct blx__image_sessions sessions = {0};
	size_t i;

	if (image != NULL && blx__image_sessions_since(image, 0, &sessions) == 0) {
		for (i = 0; i < sessions.count; i++) {
			blx__cargo_put_session(cargo, sessions.list[i]);
		}
	}
	blx__free(sessions.list);
	blx__image_unref(image);
}

/* Has what the transaction puts into an empty tree. An empty value stands for a removal. */
static void cargo_put(const struct blx__buf *txn, struct blx__buf *cargo)
{
	struct blx__txn_outcome outcome;
	struct blx__buf result = {0};
	struct blx__tree *tree = NULL;
	const struct blx__item *item = NULL;
	struct blx__cursor cursor;

	if (blx__tree_create(&tree) == 0 &&
		blx__txn_apply(&tree, txn->data, txn->len, 1, &outcome, &result) == 0) {
		item = blx__cursor_seek(&cursor, tree, NULL, 0);
	}
	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		if (item->value_len > 0) {
			blx__cargo_put_item(cargo, item);
		} else {
			blx__cargo_put_gone(cargo, blx__item_key(item), item->key_len);
		}
	}
	blx__tree_unref(tree);
	blx__buf_finish(&result);
}

/* Writes the bytes of the verb. Of FINISH, version is the index of the part's entry. */
static void bytes_put(const struct world *world, const struct blx__ledger_command *command,
	const struct blx__buf *txn, struct blx__buf *buf)
{
	if (command->verb == BLX__VERB_MAP) {
		map_put(command, buf);
	} else if (command->verb == BLX__VERB_DECIDE) {
		blx__put_bytes(buf, "a\0b", 3);
	} else if (command->verb == BLX__VERB_FINISH) {
		blx__put_u64(buf, command->id);
		blx__put_u64(buf, blx__ticket_of(command->version, 0));
		blx__put_u8(buf, command->attempt.home);
	} else if (command->verb == BLX__VERB_FORGET) {
		blx__put_u64(buf, command->attempt.deadline_ms);
		blx__put_u64(buf, command->id);
	} else if (txn->len > 0) {
		cargo_put(txn, buf);
		sessions_put(world, buf);
	}
}

static void raw_put(struct blx__buf *raw, uint8_t seq, struct blx__span bytes)
{
	blx__put_u8(raw, STEP_BYTES);
	blx__put_u8(raw, seq);
	blx__put_bytes(raw, bytes.data, bytes.len);
}

static void step_verb(struct world *world, struct blx__reader *reader, uint8_t seq)
{
	static const uint8_t ticket[BLX__DECISION_TICKET_LEN] = {2, 1};
	static const uint8_t foreign[] = {0, BLX__TXN_PUT, 0};
	struct blx__ledger_command command = {.verb = blx__get_u8(reader) % BLX__VERB_REGION,
		.tickets = {ticket, sizeof ticket},
		.foreign = {{foreign, sizeof foreign}}};
	struct blx__buf bufs[3] = {{0}}; /* the transaction, the bytes, and the command */
	unsigned i;

	take_fields(reader, &command);
	if (blx__ledger_verb_has_txn(command.verb) || command.verb == BLX__VERB_IMPORT ||
		command.verb == BLX__VERB_ARRIVE) {
		fuzz_txn_get(reader, &bufs[0]);
	}
	bytes_put(world, &command, &bufs[0], &bufs[1]);
	command.txn = span_of(&bufs[0]);
	command.bytes = span_of(&bufs[1]);
	blx__ledger_command_put(&bufs[2], &command);
	apply(world, BLX__COMMAND_LEDGER, seq, span_of(&bufs[2]));
	if (world->raw != NULL) {
		raw_put(world->raw, seq, span_of(&bufs[2]));
	}
	for (i = 0; i < 3; i++) {
		blx__buf_finish(&bufs[i]);
	}
}

/* ---- raw bytes ---- */

static void check_rule(struct blx__span bytes)
{
	static const uint8_t owners[BLX__SLOTS_MAX];
	uint8_t next[BLX__SLOTS_MAX];
	blx_error error = BLX_ERROR_INIT;
	struct blx__shard_rule rule;

	if (blx__shard_rule_parse(bytes.data, bytes.len, &rule, &error) != 0) {
		FUZZ_ALWAYS(error.message[0] != '\0');
		return;
	}
	blx__plan_slots(&rule, owners, next);
	FUZZ_ALWAYS(rule.groups[next[rule.prefix.slots - 1]]);
}

static void step_bytes(struct world *world, struct blx__reader *reader, uint8_t seq)
{
	struct blx__span bytes;
	struct blx__reader report;
	struct blx__ruling ruling;
	struct blx__vote vote;

	bytes.data = blx__get_bytes(reader, reader->len, &bytes.len);
	if (bytes.data == NULL) {
		return;
	}
	report = blx__reader_of(bytes.data, bytes.len);
	FUZZ_ALWAYS(blx__group_report_get(&report).voters.count <= BLX__REPLICAS_MAX + 1);
	if (blx__vote_get(bytes.data, bytes.len, &vote)) {
		FUZZ_ALWAYS(vote.reply.code <= 0);
	}
	if (blx__ruling_get(bytes.data, bytes.len, &ruling)) {
		FUZZ_ALWAYS(ruling.reply.code <= 0);
	}
	check_rule(bytes);
	/* Otherwise the machine may stop. */
	if (bytes.len == 0 || bytes.data[0] < BLX__VERB_REGION) {
		apply(world, BLX__COMMAND_LEDGER, seq, bytes);
	}
}

/* ---- images ---- */

struct copying {
	struct blx__image_builder *builder;
	struct blx__key key; /* of the ledger, to leave out */
};

static int copy_session(uint64_t id, const void *state, size_t len, void *data)
{
	return blx__image_builder_add_session(((struct copying *)data)->builder, id, state, len);
}

static int copy_item(const struct blx__item *item, void *data)
{
	struct blx__image_item copy = {blx__item_key(item), item->key_len, blx__item_value(item),
		item->value_len, blx__item_keep(item), item->keep_len, item->create_revision,
		item->mod_revision, item->version};

	return blx__image_builder_add_item(((struct copying *)data)->builder, &copy);
}

static int copy_due(unsigned map, const struct blx__item *item, void *data)
{
	struct copying *copying = data;
	struct blx__key key = {.len = item->key_len};

	memcpy(key.bytes, blx__item_key(item), key.len);
	if (map == BLX__KEEPS_MAPS && key.len == copying->key.len &&
		memcmp(key.bytes, copying->key.bytes, key.len) == 0) {
		return 0;
	}
	return blx__image_builder_add_due(
		copying->builder, map, &key, blx__item_value(item), item->value_len);
}

/* Copies the state as a file would. With a value, the ledger has that at the key. */
static struct blx__image *image_of(
	struct blx__machine *machine, struct copying *copying, const struct blx__span *value)
{
	struct blx__image *image = blx__machine_pin(machine);
	struct blx__image *copy = NULL;
	int rv = image != NULL
			 ? blx__image_builder_create(blx__image_meta(image), &copying->builder)
			 : BLX_ENOMEM;

	rv = rv != 0 ? rv : blx__image_each_session(image, copy_session, copying);
	rv = rv != 0 ? rv : blx__image_each_item(image, copy_item, copying);
	rv = rv != 0 ? rv : blx__image_each_due(image, copy_due, copying);
	FUZZ_HOLDS(rv == 0);
	if (rv == 0 && value != NULL) {
		rv = blx__image_builder_add_due(
			copying->builder, BLX__KEEPS_MAPS, &copying->key, value->data, value->len);
	}
	if (rv == 0) {
		(void)blx__image_builder_finish(copying->builder, &copy);
	}
	blx__image_builder_destroy(copying->builder);
	blx__image_unref(image);
	return copy;
}

static void step_restart(struct world *world, struct blx__reader *item)
{
	struct copying copying = {.builder = NULL};
	struct blx__span value = {0};
	struct blx__image *image;
	unsigned i;

	if (item != NULL) {
		const uint8_t *key = blx__get_bytes(item, BLX__KEY_LEN_MAX, &copying.key.len);

		value.data = blx__get_bytes(item, item->len, &value.len);
		if (!blx__reader_ok(item)) {
			return;
		}
		memcpy(copying.key.bytes, key, copying.key.len);
	}
	image = image_of(world->machines[0], &copying, item != NULL ? &value : NULL);
	for (i = item == NULL; image != NULL && i < 2 && world->code == 0; i++) {
		world->code = blx__machine_restore(world->machines[i], image);
	}
	blx__image_unref(image);
}

/* ---- the run ---- */

static void step(struct world *world, struct blx__reader *reader)
{
	enum step kind = (enum step)(blx__get_u8(reader) % STEPS);
	uint8_t number = kind < STEP_RESTART ? blx__get_u8(reader) : 0;
	struct blx__buf txn = {0};

	if (kind == STEP_VERB) {
		step_verb(world, reader, number);
	} else if (kind == STEP_BYTES) {
		step_bytes(world, reader, number);
	} else if (kind == STEP_TXN) {
		fuzz_txn_get(reader, &txn);
		apply(world, BLX__COMMAND_TXN, number, span_of(&txn));
	} else if (kind == STEP_TIME) {
		world->time_ms += 60000 * (int64_t)number;
	} else {
		step_restart(world, kind == STEP_ITEM ? reader : NULL);
	}
	blx__buf_finish(&txn);
}

static void world_run(struct world *world, const uint8_t *data, size_t len)
{
	static const uint8_t cluster_id[16] = {1};
	struct blx__reader reader = blx__reader_of(data, len);
	unsigned i;

	world->group = blx__get_u8(&reader) % 3;
	world->time_ms = TIME_MS;
	world->code = blx__history_create(4096, &world->history);
	for (i = 0; i < 2 && world->code == 0; i++) {
		world->code = blx__machine_create(cluster_id, &world->machines[i]);
		if (world->code == 0) {
			blx__machine_set_group(world->machines[i], world->group);
		}
	}
	if (world->code == 0) {
		struct blx__machine_observer observer = blx__history_observer(world->history);

		blx__machine_observe(world->machines[0], &observer);
	}
	for (i = 0; i < STEPS_MAX && world->code == 0 && blx__reader_left(&reader) > 0; i++) {
		step(world, &reader);
	}
	if (world->code == 0) {
		step_restart(world, NULL);
	}
}

static void world_end(struct world *world)
{
	unsigned i;

	for (i = 0; i < 2; i++) {
		blx__machine_destroy(world->machines[i]);
		blx__buf_finish(&world->replies[i]);
	}
	blx__history_destroy(world->history);
}

static void run(const uint8_t *data, size_t len)
{
	struct world world = {.raw = NULL};

	world_run(&world, data, len);
	world_end(&world);
}

/* ---- seeds ---- */

/* Lines, as fuzz_txn.c reads them. */
#define IF_C                               2, 3
#define PUT_B                              14, 2, 1
#define PUT_C                              14, 3, 1
#define GONE_C                             14, 3, 0
#define GET_B                              17, 2
#define PUT_WHILE                          18, 4, 1, 2, 2, 0 /* a/b/d, while a/b exists */
#define ELSE                               19
#define STOP                               0

#define VERB(seq, verb, id, where, number) STEP_VERB, seq, BLX__VERB_##verb, id, where, number
#define MOVE(verb, id, from, to, number)   VERB(0, verb, id, (from) + 3 * (to), number)

static const uint8_t of_system[] = {0, STEP_TXN, 1, PUT_B, PUT_WHILE, PUT_C, STOP,
	MOVE(MAP, 1, 0, 1, 1), VERB(2, DECIDE, 1, 0, 9), IF_C, GET_B, STOP,
	MOVE(FREEZE, 2, 0, 1, 0), MOVE(RELEASE, 2, 0, 1, 0), STEP_RESTART, MOVE(PURGE, 0, 0, 0, 0),
	MOVE(BEGIN, 3, 1, 0, 0), MOVE(IMPORT, 3, 1, 0, 0), PUT_C, STOP, MOVE(BEGIN, 3, 1, 0, 4),
	VERB(0, CLOSE, 1, 0, 0)};

static const uint8_t of_shard[] = {1, MOVE(BEGIN, 1, 0, 1, 0), MOVE(IMPORT, 1, 0, 1, 64), PUT_WHILE,
	PUT_C, STOP, MOVE(ARRIVE, 1, 0, 1, 65), PUT_B, GONE_C, STOP, VERB(1, PREPARE, 1, 2, 9),
	IF_C, PUT_C, ELSE, GET_B, STOP, STEP_RESTART, VERB(0, FINISH, 1, 2, 4),
	VERB(0, LIMIT, 0, 0, 9), VERB(2, DECIDE, 2, 1, 9), PUT_B, STOP, VERB(0, ASK, 3, 1, 0),
	STEP_TIME, 2, VERB(0, FORGET, 2, 1, 0), VERB(0, OPEN, 1, 0, 0), VERB(0, NOTHING, 0, 0, 0),
	VERB(3, PREPARE, 4, 0, 9), PUT_WHILE, STOP, MOVE(FREEZE, 2, 1, 2, 0)};

/* Writes the steps as they are, as raw commands, and as the ledger that they leave. */
static void seed_steps(const char *name, const uint8_t *steps, size_t len)
{
	struct blx__buf buf = {0};
	struct world world = {.raw = &buf};
	const struct blx__item *item;
	struct blx__cursor cursor;
	char text[64];

	fuzz_seed(name, steps, len);
	blx__put_u8(&buf, steps[0]);
	world_run(&world, steps, len);
	(void)snprintf(text, sizeof text, "%s-raw", name);
	fuzz_seed_buf(text, &buf);
	blx__put_u8(&buf, steps[0]);
	item = blx__cursor_seek(&cursor, blx__machine_inside(world.machines[0]).ledger, NULL, 0);
	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		blx__put_u8(&buf, STEP_ITEM);
		blx__put_bytes(&buf, blx__item_key(item), item->key_len);
		blx__put_bytes(&buf, blx__item_value(item), item->value_len);
	}
	blx__buf_append(&buf, steps + 1, len - 1);
	(void)snprintf(text, sizeof text, "%s-file", name);
	fuzz_seed_buf(text, &buf);
	world_end(&world);
}

static void seed_messages(void)
{
	static const char rule[] =
		"{\"prefix\":\"/a\",\"slots\":8,\"groups\":[1,2],\"pinned\":{\"7\":2}}";
	struct blx__buf parts[5] = {{0}};
	struct blx__buf buf = {0};
	unsigned i;

	blx__buf_append(&parts[0], rule, sizeof rule - 1);
	blx__group_report_put(&parts[1], &(struct blx__group_report){.voters = {2, {1, 2}}});
	blx__vote_put(&parts[2], &(struct blx__vote){.ticket = 1});
	blx__vote_put(&parts[3], &(struct blx__vote){.reply.code = BLX_ECONFLICT});
	blx__ruling_put(&parts[4], &(struct blx__ruling){.verdict = BLX__VERDICT_THEN});
	blx__put_u8(&buf, 0);
	for (i = 0; i < 5; i++) {
		raw_put(&buf, 0, span_of(&parts[i]));
		blx__buf_finish(&parts[i]);
	}
	fuzz_seed_buf("messages", &buf);
}

static void seed(void)
{
	seed_steps("system", of_system, sizeof of_system);
	seed_steps("shard", of_shard, sizeof of_shard);
	seed_messages();
}

const struct fuzz_target fuzz_ledger = {
	.name = "ledger", .run = run, .seed = seed, .len_max = 2048};
