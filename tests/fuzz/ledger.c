/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Commands of the ledger, applied to two replicas of a group: u8 group, then steps, each u8 kind
 * and what it needs (enum step). One replica may restart from its image. Both must stay equal, and
 * each image must be one that a file can hold. Raw bytes also go to the other decoders of shards.
 */
#include "targets.h"

#include "cluster/plan/report.h"
#include "cluster/plan/slots.h"
#include "core/base/mem.h"
#include "fuzz_pair.h"
#include "fuzz_txn.h"
#include "store/machine/shard/cargo.h"
#include "store/machine/shard/ledger_command.h"
#include "store/machine/shard/shard_rule.h"

#include <stdio.h>
#include <string.h>

#define STEPS_MAX 48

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

static struct blx__span span_of(const struct blx__buf *buf)
{
	return (struct blx__span){buf->data, buf->len};
}

/* ---- commands from few bytes ---- */

static void take_fields(struct blx__reader *reader, struct blx__ledger_command *command)
{
	uint8_t id = blx__get_u8(reader);
	uint8_t where = blx__get_u8(reader);
	uint8_t number = blx__get_u8(reader);

	command->id = id;
	command->limit.keys = number;
	command->attempt = (struct blx__attempt){id, FUZZ_TIME_MS + 60000, where % 3};
	command->digest = 1;
	command->version = number;
	command->move = (struct blx__slot_move){id, where % 3, where / 3 % 3, {prefix, {{0}}}};
	command->move.slice.slots.bits[0] = 3 - where / 9 % 4;
	command->part = number % 4;
	command->run = number / 4 % 4;
	command->revision = 1 + number / 16;
	command->floor_ms = number == UINT8_MAX ? FUZZ_TIME_MS : 0;
}

static void map_put(const struct blx__ledger_command *command, struct blx__buf *buf)
{
	BLX__CLEANUP_FREE struct blx__shard_map *map = blx__calloc(1, sizeof *map);

	if (map != NULL) {
		map->version = command->id;
		map->count = command->version % 2;
		map->shards[0].prefix = prefix;
		blx__replicas_add(&map->groups[1].wanted, 1);
		map->groups[1].wanted_since = command->run;
		map->leavers_count = command->run / 2;
		map->leavers[0] = (struct blx__leaver){command->revision, FUZZ_TIME_MS};
		map->move = command->move;
		map->move.id *= command->move.to == 1;
		blx__shard_map_put(buf, map);
	}
}

static void sessions_put(const struct fuzz_pair *pair, struct blx__buf *cargo)
{
	struct blx__image *image = blx__machine_pin(pair->machines[0]);
	struct blx__image_sessions sessions = {0};
	size_t i;

	if (image != NULL && blx__image_sessions_since(image, 0, &sessions) == 0) {
		for (i = 0; i < sessions.count; i++) {
			blx__cargo_put_session(cargo, sessions.list[i], i % 2 == 0);
		}
	}
	blx__free(sessions.list);
	blx__image_unref(image);
}

/* Writes the bytes of the verb. Of FINISH, version is the index of the part's entry. */
static void bytes_put(const struct fuzz_pair *pair, const struct blx__ledger_command *command,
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
		fuzz_cargo_put(txn, buf);
		sessions_put(pair, buf);
	}
}

static void raw_put(struct blx__buf *raw, uint8_t seq, struct blx__span bytes)
{
	blx__put_u8(raw, STEP_BYTES);
	blx__put_u8(raw, seq);
	blx__put_bytes(raw, bytes.data, bytes.len);
}

static void step_verb(struct fuzz_pair *pair, struct blx__reader *reader, uint8_t seq)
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
	bytes_put(pair, &command, &bufs[0], &bufs[1]);
	command.txn = span_of(&bufs[0]);
	command.bytes = span_of(&bufs[1]);
	blx__ledger_command_put(&bufs[2], &command);
	fuzz_pair_apply(pair, BLX__COMMAND_LEDGER, seq, span_of(&bufs[2]));
	if (pair->raw != NULL) {
		raw_put(pair->raw, seq, span_of(&bufs[2]));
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

static void step_bytes(struct fuzz_pair *pair, struct blx__reader *reader, uint8_t seq)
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
		fuzz_pair_apply(pair, BLX__COMMAND_LEDGER, seq, bytes);
	}
}

/* ---- the run ---- */

static void step(struct fuzz_pair *pair, struct blx__reader *reader)
{
	enum step kind = (enum step)(blx__get_u8(reader) % STEPS);
	uint8_t number = kind < STEP_RESTART ? blx__get_u8(reader) : 0;
	struct blx__buf txn = {0};

	if (kind == STEP_VERB) {
		step_verb(pair, reader, number);
	} else if (kind == STEP_BYTES) {
		step_bytes(pair, reader, number);
	} else if (kind == STEP_TXN) {
		fuzz_txn_get(reader, &txn);
		fuzz_pair_apply(pair, BLX__COMMAND_TXN, number, span_of(&txn));
	} else if (kind == STEP_TIME) {
		pair->time_ms += 60000 * (int64_t)number;
	} else {
		fuzz_pair_restart(pair, kind == STEP_ITEM ? reader : NULL);
	}
	blx__buf_finish(&txn);
}

static void run_steps(struct fuzz_pair *pair, const uint8_t *data, size_t len)
{
	struct blx__reader reader = blx__reader_of(data, len);
	unsigned i;

	fuzz_pair_begin(pair, blx__get_u8(&reader) % 3);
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
	struct fuzz_pair pair = {.raw = &buf};
	const struct blx__item *item;
	struct blx__cursor cursor;
	char text[64];

	fuzz_seed(name, steps, len);
	blx__put_u8(&buf, steps[0]);
	run_steps(&pair, steps, len);
	(void)snprintf(text, sizeof text, "%s-raw", name);
	fuzz_seed_buf(text, &buf);
	blx__put_u8(&buf, steps[0]);
	item = blx__cursor_seek(&cursor, blx__machine_inside(pair.machines[0]).ledger, NULL, 0);
	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		blx__put_u8(&buf, STEP_ITEM);
		blx__put_bytes(&buf, blx__item_key(item), item->key_len);
		blx__put_bytes(&buf, blx__item_value(item), item->value_len);
	}
	blx__buf_append(&buf, steps + 1, len - 1);
	(void)snprintf(text, sizeof text, "%s-file", name);
	fuzz_seed_buf(text, &buf);
	fuzz_pair_end(&pair);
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
