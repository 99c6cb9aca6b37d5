/* SPDX-License-Identifier: Apache-2.0 */
#include "groups.h"

#include "core/base/mem.h"
#include "store/kv/keep.h"
#include "store/machine/shard/cargo.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

#define SESSION      77
#define ATTEMPTS_MAX 16

struct group groups[GROUPS];

struct blx__prefix groups_prefix;

static struct attempt attempts[ATTEMPTS_MAX];
static unsigned attempts_count;
static uint64_t map_version;

void groups_init(void)
{
	unsigned i;

	for (i = 0; i < GROUPS; i++) {
		groups[i] = (struct group){.revision = 0};
		entries_init(&groups[i].steady);
		entries_init(&groups[i].restarted);
		blx__machine_set_group(groups[i].steady.machine, i);
	}
	groups_prefix = (struct blx__prefix){.slots = 4, .len = 1, .key = "s"};
	attempts_count = 0;
	map_version = 1;
}

void groups_init_sharded(void)
{
	groups_init();
	cr_assert_eq(group_map(0, 1), 0);
	move_all(0, 1, SLOT_B | SLOT_E);
	move_all(0, 2, SLOT_C);
}

void groups_finish(void)
{
	unsigned i;

	for (i = 0; i < GROUPS; i++) {
		entries_finish(&groups[i].steady);
		entries_finish(&groups[i].restarted);
		blx__buf_finish(&groups[i].answer);
		blx__buf_finish(&groups[i].log);
	}
	for (i = 0; i < attempts_count * GROUPS; i++) {
		blx__buf_finish(&attempts[i / GROUPS].txn);
		blx__buf_finish(&attempts[i / GROUPS].bytes[i % GROUPS]);
	}
}

void groups_pass(int64_t ms)
{
	unsigned i;

	for (i = 0; i < GROUPS; i++) {
		groups[i].steady.time_ms += ms;
	}
}

struct blx__machine_inside group_inside(unsigned group)
{
	return blx__machine_inside(groups[group].steady.machine);
}

static struct blx__span span_of(const struct blx__buf *buf)
{
	return (struct blx__span){buf->data, buf->len};
}

/* ---- entries ---- */

static void restart(unsigned number)
{
	struct entries *entries = &groups[number].restarted;
	struct blx__image *image = blx__machine_pin(entries->machine);
	struct blx__image *copy = entries_copy_image(image);

	blx__machine_destroy(entries->machine);
	entries->machine = entries_machine();
	blx__machine_set_group(entries->machine, number);
	cr_assert_eq(blx__machine_restore(entries->machine, copy), 0);
	blx__image_unref(copy);
	blx__image_unref(image);
}

struct answer {
	int code;
	uint64_t revision;
	struct blx__buf body;
};

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	struct answer *answer = data;

	(void)header;
	(void)position;
	answer->code = reply->code;
	answer->revision = reply->revision;
	blx__buf_append(&answer->body, reply->body, reply->body_len);
}

/* Frees the body. */
static int apply(unsigned number, uint8_t kind, uint64_t seq, struct blx__buf *body)
{
	struct group *group = &groups[number];
	struct entries *entries = &group->steady;
	struct blx__command command = {.kind = kind, .body = body->data, .body_len = body->len};
	struct answer answers[2] = {{0}};
	unsigned i;

	if (seq != 0) {
		command.session = SESSION;
		command.session_born_ms = ENTRIES_TIME_MS;
		command.seq = seq;
		command.acked = 1;
	}
	entries_begin(entries);
	entries_add(entries, &command);
	blx__entry_end(&entries->entry);
	entries->index++;
	blx__put_bytes(&group->log, entries->entry.data, entries->entry.len);
	restart(number);
	for (i = 0; i < 2; i++) {
		cr_assert_eq(
			blx__machine_apply(i == 0 ? entries->machine : group->restarted.machine,
				entries->index, 1, entries->entry.data, entries->entry.len,
				on_reply, &answers[i]),
			0);
	}
	cr_assert(answers[0].code == answers[1].code &&
		  answers[0].revision == answers[1].revision &&
		  blx__shard_hash(answers[0].body.data, answers[0].body.len) ==
			  blx__shard_hash(answers[1].body.data, answers[1].body.len));
	cr_assert_eq(entries_hash(entries), entries_hash(&group->restarted));
	blx__buf_finish(body);
	blx__buf_finish(&answers[1].body);
	blx__buf_finish(&group->answer);
	group->answer = answers[0].body;
	group->revision = answers[0].revision;
	return answers[0].code;
}

static int apply_ledger(unsigned group, uint64_t seq, const struct blx__ledger_command *command)
{
	struct blx__buf body = {0};

	blx__ledger_command_put(&body, command);
	return apply(group, BLX__COMMAND_LEDGER, seq, &body);
}

/* ---- transactions as texts ---- */

static struct blx__key key_of(const char *name, size_t len)
{
	char path[64];

	(void)snprintf(path, sizeof path, "%s%.*s", name[0] == '/' ? "" : "/s/", (int)len, name);
	return key_at(path);
}

static void keep_put(struct blx__buf *keep, const char *name)
{
	struct blx__key key = key_of(name, strcspn(name, " "));
	struct blx__txn_line line = {
		.kind = BLX__TXN_IF_EXISTS, .key = key.bytes, .key_len = key.len};
	struct blx__txn guards;

	blx__txn_init(&guards);
	cr_assert_eq(blx__txn_add(&guards, &line), 0);
	blx__keep_encode(&guards, keep);
	blx__txn_finish(&guards);
}

static void add_word(struct blx__txn *txn, const char *word)
{
	const char *name = word + (*word == '?' || *word == '-');
	const char *end = name + strcspn(name, "= ");
	struct blx__key key = key_of(name, (size_t)(end - name));
	struct blx__txn_line line = {.key = key.bytes, .key_len = key.len};
	struct blx__buf keep = {0};

	line.kind = *word == '?'   ? BLX__TXN_IF_EXISTS
		    : *word == '-' ? BLX__TXN_DELETE_TREE
				   : BLX__TXN_GET;
	if (*end == '=') {
		line.kind = *word == '?' ? BLX__TXN_IF_VALUE : BLX__TXN_PUT;
		line.value = (const uint8_t *)end + 1;
		line.value_len = strcspn(end + 1, "@ ");
		end += 1 + line.value_len;
	}
	if (*end == '@') {
		keep_put(&keep, end + 1);
		line.kind = BLX__TXN_PUT_WHILE;
		line.keep = keep.data;
		line.keep_len = keep.len;
	}
	cr_assert_eq(blx__txn_add(txn, &line), 0);
	blx__buf_finish(&keep);
}

static struct blx__buf txn_of(const char *text)
{
	struct blx__buf buf = {0};
	struct blx__txn txn;

	blx__txn_init(&txn);
	while (*text != '\0') {
		if (*text == '|') {
			cr_assert_eq(blx__txn_else(&txn), 0);
		} else {
			add_word(&txn, text);
		}
		text += strcspn(text, " ");
		text += strspn(text, " ");
	}
	blx__txn_encode(&txn, &buf);
	blx__txn_finish(&txn);
	return buf;
}

/* ---- one group ---- */

int group_write(unsigned group, uint64_t seq, const char *txn)
{
	struct blx__buf body = txn_of(txn);

	return apply(group, BLX__COMMAND_TXN, seq, &body);
}

int group_command(unsigned group, const struct blx__ledger_command *command)
{
	return apply_ledger(group, 0, command);
}

int group_gate(unsigned group, uint8_t verb, uint64_t id)
{
	return group_command(group, &(struct blx__ledger_command){.verb = verb, .id = id});
}

int group_map(unsigned group, uint64_t version)
{
	BLX__CLEANUP_FREE struct blx__shard_map *map = blx__calloc(1, sizeof *map);
	struct blx__buf buf = {0};
	int code;

	map->version = version;
	map->shards[0].prefix = groups_prefix;
	map->count = groups_prefix.slots > 0;
	blx__shard_map_put(&buf, map);
	code = group_command(group,
		&(struct blx__ledger_command){.verb = BLX__VERB_MAP, .bytes = span_of(&buf)});
	blx__buf_finish(&buf);
	return code;
}

bool group_replay(unsigned group, struct blx__machine *machine)
{
	struct blx__reader log = blx__reader_of(groups[group].log.data, groups[group].log.len);
	uint64_t next = blx__machine_inside(machine).meta->index + 1;
	struct answer answer = {0};
	struct blx__span entry = {NULL, 0};
	uint64_t index;

	if (next > groups[group].steady.index) {
		return false;
	}
	for (index = 1; index <= next; index++) {
		entry.data = blx__get_bytes(&log, log.len, &entry.len);
	}
	cr_assert_eq(
		blx__machine_apply(machine, next, 1, entry.data, entry.len, on_reply, &answer), 0);
	blx__buf_finish(&answer.body);
	return true;
}

uint64_t group_number(unsigned group)
{
	cr_assert_eq(groups[group].answer.len, 8);
	return blx__load_u64(groups[group].answer.data);
}

const char *group_get(unsigned group, const char *name)
{
	static char text[64];
	struct blx__key key = key_of(name, strlen(name));
	struct blx__item *item;
	uint64_t revision;
	int rv = blx__machine_get(
		groups[group].restarted.machine, key.bytes, key.len, &item, &revision);

	if (rv != 0) {
		return rv == BLX__EMOVED ? "moved" : "absent";
	}
	(void)snprintf(text, sizeof text, "%.*s/%u", (int)item->value_len,
		(const char *)blx__item_value(item), (unsigned)item->version);
	blx__item_unref(item);
	return text;
}

unsigned group_count(unsigned group, enum blx__ledger_kind kind)
{
	struct blx__ledger_key key = blx__ledger_key(kind);
	struct blx__cursor cursor;
	const struct blx__item *item = blx__ledger_first(&cursor, group_inside(group).ledger, key);
	unsigned count = 0;

	for (; item != NULL; item = blx__ledger_next(&cursor, key)) {
		count++;
	}
	return count;
}

/* ---- moves ---- */

struct blx__ledger_command move_of(unsigned from, unsigned to, uint8_t slots)
{
	return (struct blx__ledger_command){.run = 1,
		.move = {.id = ++map_version,
			.from = (uint8_t)from,
			.to = (uint8_t)to,
			.slice = {.prefix = groups_prefix, .slots.bits = {slots}}}};
}

static void load(struct blx__ledger_command *command, struct blx__buf *cargo)
{
	struct blx__image *image = blx__machine_pin(groups[command->move.from].steady.machine);
	struct blx__image_sessions sessions;
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(&cursor, blx__image_tree(image), NULL, 0);
	size_t i;

	for (; item != NULL; item = blx__cursor_next(&cursor)) {
		if (blx__slice_has(&command->move.slice, blx__item_key(item), item->key_len)) {
			blx__cargo_put_item(cargo, item);
		}
	}
	cr_assert_eq(blx__image_sessions_since(image, 0, &sessions), 0);
	for (i = 0; i < sessions.count; i++) {
		blx__cargo_put_session(cargo, sessions.list[i], true);
	}
	command->revision = blx__image_meta(image)->revision;
	command->bytes = span_of(cargo);
	blx__free(sessions.list);
	blx__image_unref(image);
}

int move_step(struct blx__ledger_command *move, uint8_t verb)
{
	bool is_of_source = verb == BLX__VERB_FREEZE || verb >= BLX__VERB_RELEASE;
	bool is_part = verb == BLX__VERB_IMPORT || verb == BLX__VERB_ARRIVE;
	struct blx__ledger_command command = *move;
	struct blx__buf cargo = {0};
	int code;

	command.verb = verb;
	if (is_part) {
		load(&command, &cargo);
	}
	code = group_command(is_of_source ? move->move.from : move->move.to, &command);
	if (code == 0 && is_part) {
		move->part++;
		move->revision = group_number(move->move.to);
	}
	blx__buf_finish(&cargo);
	return code;
}

void move_all(unsigned from, unsigned to, uint8_t slots)
{
	struct blx__ledger_command move = move_of(from, to, slots);

	cr_assert_eq(move_step(&move, BLX__VERB_BEGIN), 0);
	cr_assert_eq(move_step(&move, BLX__VERB_FREEZE), 0);
	cr_assert_eq(move_step(&move, BLX__VERB_ARRIVE), 0);
	cr_assert_eq(move_step(&move, BLX__VERB_RELEASE), 0);
	cr_assert_eq(move_step(&move, BLX__VERB_PURGE), 0);
}

/* ---- attempts ---- */

struct dividing {
	struct attempt *attempt;
	unsigned lines;
};

static int note_line(void *data, const struct blx__txn_line *line)
{
	struct dividing *dividing = data;
	struct attempt *attempt = dividing->attempt;
	uint8_t group = GROUPS - 1;

	while (group > 0 && blx__holdings_custody(group_inside(group).holdings, group, line->key,
				    line->key_len) == BLX__CUSTODY_NONE) {
		group--;
	}
	if (dividing->lines == 0) {
		attempt->attempt.home = group;
	}
	cr_assert_lt(dividing->lines, sizeof attempt->groups);
	attempt->groups[dividing->lines++] = group;
	return 0;
}

struct attempt *attempt_of(uint64_t seq, const char *txn)
{
	struct dividing dividing = {.attempt = &attempts[attempts_count]};
	struct attempt *attempt = dividing.attempt;

	cr_assert_lt(attempts_count, ATTEMPTS_MAX);
	*attempt = (struct attempt){
		.attempt = {.id = ++attempts_count,
			.deadline_ms = (uint64_t)groups[0].steady.time_ms + ATTEMPT_MS},
		.seq = seq,
		.version = map_version,
		.txn = txn_of(txn)};
	(void)blx__txn_each_line(attempt->txn.data, attempt->txn.len, note_line, &dividing);
	return attempt;
}

static struct blx__txn_split split_of(const struct attempt *attempt, struct blx__txn_reader *txn)
{
	cr_assert_eq(blx__txn_read(attempt->txn.data, attempt->txn.len, true, txn, NULL), 0);
	return (struct blx__txn_split){txn, attempt->groups, attempt->attempt.home};
}

static struct blx__ledger_command command_of(
	const struct attempt *attempt, uint8_t verb, const struct blx__buf *txn)
{
	struct blx__command whole = {.body = attempt->txn.data, .body_len = attempt->txn.len};

	return (struct blx__ledger_command){.verb = verb,
		.attempt = attempt->attempt,
		.digest = blx__command_digest(&whole),
		.version = attempt->version,
		.txn = span_of(txn)};
}

int attempt_prepare(struct attempt *attempt, unsigned group)
{
	struct blx__txn_reader txn;
	struct blx__txn_split split = split_of(attempt, &txn);
	struct blx__buf *vote = &attempt->bytes[group];
	struct blx__ledger_command command;
	struct blx__buf part = {0};
	int code;

	cr_assert_eq(blx__txn_part(&split, group, &part), 0);
	command = command_of(attempt, BLX__VERB_PREPARE, &part);
	code = apply_ledger(group, attempt->seq, &command);
	if (code == 0) {
		blx__buf_reset(vote);
		blx__buf_append(vote, groups[group].answer.data, groups[group].answer.len);
		cr_assert(blx__vote_get(vote->data, vote->len, &attempt->votes[group]));
	}
	blx__buf_finish(&part);
	return code;
}

uint8_t attempt_decide(struct attempt *attempt)
{
	struct blx__buf bytes[5] = {{0}}; /* the foreign results, the rest, tickets and keys */
	const struct blx__buf *answer = &groups[attempt->attempt.home].answer;
	struct blx__findings findings[GROUPS];
	struct blx__ledger_command command;
	struct blx__txn_reader txn;
	struct blx__txn_split split = split_of(attempt, &txn);
	uint8_t i;

	for (i = 0; i < GROUPS; i++) {
		findings[i] = attempt->votes[i].findings;
		if (attempt->votes[i].ticket != 0) {
			blx__put_u8(&bytes[3], i);
			blx__put_u64(&bytes[3], attempt->votes[i].ticket);
		}
	}
	cr_assert_eq(blx__txn_rest(&split, findings, &bytes[2], bytes), 0);
	command = command_of(attempt, BLX__VERB_DECIDE, &bytes[2]);
	blx__txn_home_keys(&split, &bytes[4]);
	for (i = 0; i < GROUPS; i++) {
		if (blx__vetoes_any(attempt->votes[i].vetoes)) {
			memcpy(command.vetoes, attempt->votes[i].vetoes, sizeof command.vetoes);
		}
	}
	command.bytes = span_of(&bytes[4]);
	command.tickets = span_of(&bytes[3]);
	command.foreign[BLX__THEN] = span_of(&bytes[BLX__THEN]);
	command.foreign[BLX__ELSE] = span_of(&bytes[BLX__ELSE]);
	cr_assert_eq(apply_ledger(attempt->attempt.home, attempt->seq, &command), 0);
	cr_assert(blx__ruling_get(answer->data, answer->len, &attempt->ruling));
	for (i = 0; i < 5; i++) {
		blx__buf_finish(&bytes[i]);
	}
	return attempt->ruling.verdict;
}

uint8_t attempt_ask(const struct attempt *attempt, unsigned group, uint64_t ticket)
{
	struct blx__ledger_command ask = {.verb = BLX__VERB_ASK, .attempt = attempt->attempt};
	const struct blx__buf *answer = &groups[attempt->attempt.home].answer;
	struct blx__decision decision;
	struct blx__reader reader;

	cr_assert_eq(group_command(attempt->attempt.home, &ask), 0);
	reader = blx__reader_of(answer->data, answer->len);
	decision = blx__decision_get(&reader);
	cr_assert(blx__reader_done(&reader));
	return blx__decision_for(&decision, group, ticket);
}

void attempt_finish(const struct attempt *attempt, unsigned group, uint64_t ticket, uint8_t verdict)
{
	uint8_t entry[BLX__FINISH_LEN] = {[16] = verdict};
	struct blx__ledger_command finish = {
		.verb = BLX__VERB_FINISH, .bytes = {entry, sizeof entry}};

	blx__store_u64(entry, attempt->attempt.id);
	blx__store_u64(entry + 8, ticket);
	cr_assert_eq(group_command(group, &finish), 0);
}

int attempt_forget(const struct attempt *attempt)
{
	uint8_t entry[BLX__FORGET_LEN];
	struct blx__ledger_command forget = {
		.verb = BLX__VERB_FORGET, .bytes = {entry, sizeof entry}};

	blx__store_u64(entry, attempt->attempt.deadline_ms);
	blx__store_u64(entry + 8, attempt->attempt.id);
	return group_command(attempt->attempt.home, &forget);
}

int attempt_end(struct attempt *attempt)
{
	uint8_t verdict = attempt_decide(attempt);
	unsigned i;

	for (i = 0; i < GROUPS; i++) {
		if (attempt->votes[i].ticket != 0) {
			attempt_finish(attempt, i, attempt->votes[i].ticket, verdict);
		}
	}
	return attempt->ruling.reply.code;
}
