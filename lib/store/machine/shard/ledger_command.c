/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/shard/ledger_command.h"

#include "core/base/assert.h"
#include "core/base/time.h"

#include <string.h>

/* The fields of a verb, in the order of their bytes. */
enum {
	ID = 1 << 0,
	LIMIT = 1 << 1,
	ATTEMPT = 1 << 2,
	TXN = 1 << 3,     /* digest, version, txn */
	FOREIGN = 1 << 4, /* tickets, foreign; and vetoes, after all others */
	MOVE = 1 << 5,    /* move, run, part, revision, floor_ms, time_ms */
	BYTES = 1 << 6
};

#define MEMBER BLX__SENDER_MEMBER
#define HOLDER BLX__SENDER_HOLDER
#define LEADER BLX__SENDER_LEADER

static const struct {
	uint8_t fields;
	uint8_t sender;
	bool frees;
	uint8_t entry_len; /* the bytes are a list of entries of this length; 0: they are not */
	uint32_t ns;       /* to apply it */
	uint32_t byte_ns;  /* and each of its bytes */
} verbs[BLX__VERBS] = {
	[BLX__VERB_NOTHING] = {0, MEMBER, true},
	[BLX__VERB_MAP] = {BYTES, LEADER, true, .ns = 50000},
	[BLX__VERB_LIMIT] = {LIMIT, LEADER, true},
	[BLX__VERB_PREPARE] = {ATTEMPT | TXN, MEMBER, .ns = 5000},
	[BLX__VERB_DECIDE] = {ATTEMPT | TXN | FOREIGN | BYTES, MEMBER, .ns = 2000},
	[BLX__VERB_ASK] = {ATTEMPT, HOLDER, true},
	[BLX__VERB_FINISH] = {BYTES, HOLDER, true, BLX__FINISH_LEN, 5000, 30},
	[BLX__VERB_FORGET] = {BYTES, LEADER, true, BLX__FORGET_LEN, 0, 30},
	[BLX__VERB_CLOSE] = {ID, MEMBER, true},
	[BLX__VERB_OPEN] = {ID, MEMBER, true},
	[BLX__VERB_BEGIN] = {MOVE, HOLDER},
	[BLX__VERB_IMPORT] = {MOVE | BYTES, HOLDER, .ns = 1000000},
	[BLX__VERB_ARRIVE] = {MOVE | BYTES, HOLDER, .ns = 1000000},
	[BLX__VERB_FREEZE] = {MOVE, LEADER},
	[BLX__VERB_RELEASE] = {MOVE, LEADER, true},
	[BLX__VERB_PURGE] = {0, LEADER, true, .ns = 1000000},
	[BLX__VERB_REGION] = {BYTES, LEADER, .ns = 5000, .byte_ns = 8},
	[BLX__VERB_FLOOR] = {ID, LEADER, true},
};

enum blx__sender blx__ledger_verb_sender(uint8_t verb)
{
	PRE(verb < BLX__VERBS);

	return (enum blx__sender)verbs[verb].sender;
}

bool blx__ledger_verb_has_txn(uint8_t verb)
{
	return verb < BLX__VERBS && (verbs[verb].fields & TXN) != 0;
}

bool blx__ledger_verb_frees(uint8_t verb)
{
	return verb < BLX__VERBS && verbs[verb].frees;
}

uint64_t blx__ledger_command_ns(const struct blx__ledger_command *command)
{
	return verbs[command->verb].ns +
	       (uint64_t)verbs[command->verb].byte_ns * command->bytes.len;
}

static void span_put(struct blx__buf *buf, struct blx__span span)
{
	blx__put_bytes(buf, span.data, span.len);
}

static struct blx__span span_get(struct blx__reader *reader, size_t max)
{
	struct blx__span span;

	span.data = blx__get_bytes(reader, max, &span.len);
	return span;
}

static void reply_put(struct blx__buf *buf, const struct blx__write_reply *reply)
{
	blx__put_varint(buf, (uint64_t) - (int64_t)reply->code);
	blx__put_varint(buf, reply->revision);
	span_put(buf, reply->why);
	span_put(buf, reply->body);
}

static struct blx__write_reply reply_get(struct blx__reader *reader)
{
	uint64_t code = blx__get_varint(reader);
	struct blx__write_reply reply = {.revision = blx__get_varint(reader)};

	reply.why = span_get(reader, BLX_ERROR_MESSAGE_SIZE - 1);
	reply.body = span_get(reader, reader->len);
	reader->failed = reader->failed || code > 1000;
	reply.code = code > 1000 ? BLX_EPROTO : -(int)code;
	return reply;
}

/* They are last, and take no bytes if there are none. */
static void vetoes_put(struct blx__buf *buf, const struct blx__write_reply vetoes[2])
{
	if (blx__vetoes_any(vetoes)) {
		reply_put(buf, &vetoes[BLX__THEN]);
		reply_put(buf, &vetoes[BLX__ELSE]);
	}
}

static bool is_veto(int code)
{
	return code == 0 || code == BLX_EPERM || code == BLX_EINVAL || code == BLX_ECONFLICT;
}

static void vetoes_get(struct blx__reader *reader, struct blx__write_reply ret_vetoes[2])
{
	if (blx__reader_left(reader) > 0) {
		ret_vetoes[BLX__THEN] = reply_get(reader);
		ret_vetoes[BLX__ELSE] = reply_get(reader);
		reader->failed = reader->failed || !blx__vetoes_any(ret_vetoes) ||
				 !is_veto(ret_vetoes[BLX__THEN].code) ||
				 !is_veto(ret_vetoes[BLX__ELSE].code);
	}
}

void blx__ledger_command_put(struct blx__buf *buf, const struct blx__ledger_command *command)
{
	unsigned fields = verbs[command->verb].fields;

	blx__put_u8(buf, command->verb);
	if ((fields & ID) != 0) {
		blx__put_u64(buf, command->id);
	}
	if ((fields & LIMIT) != 0) {
		blx__put_varint(buf, command->limit.bytes);
		blx__put_varint(buf, command->limit.keys);
	}
	if ((fields & ATTEMPT) != 0) {
		blx__attempt_put(buf, &command->attempt);
	}
	if ((fields & TXN) != 0) {
		blx__put_u64(buf, command->digest);
		blx__put_varint(buf, command->version);
		span_put(buf, command->txn);
	}
	if ((fields & FOREIGN) != 0) {
		blx__decision_put(buf, &(struct blx__decision){.tickets = command->tickets});
		span_put(buf, command->foreign[BLX__THEN]);
		span_put(buf, command->foreign[BLX__ELSE]);
	}
	if ((fields & MOVE) != 0) {
		blx__slot_move_put(buf, &command->move);
		blx__put_varint(buf, command->run);
		blx__put_varint(buf, command->part);
		blx__put_varint(buf, command->revision);
		blx__put_varint(buf, (uint64_t)command->floor_ms);
		blx__put_varint(buf, (uint64_t)command->time_ms);
	}
	if ((fields & BYTES) != 0) {
		span_put(buf, command->bytes);
	}
	if ((fields & FOREIGN) != 0) {
		vetoes_put(buf, command->vetoes);
	}
}

static void move_get(struct blx__reader *reader, struct blx__ledger_command *command)
{
	uint64_t floor_ms;
	uint64_t time_ms;

	blx__slot_move_get(reader, &command->move);
	command->run = blx__get_varint(reader);
	command->part = blx__get_varint(reader);
	command->revision = blx__get_varint(reader);
	floor_ms = blx__get_varint(reader);
	command->floor_ms = (int64_t)floor_ms;
	time_ms = blx__get_varint(reader);
	command->time_ms = (int64_t)time_ms;
	reader->failed = reader->failed || command->move.id == 0 ||
			 command->revision >= BLX__REVISION_PENDING / 2 ||
			 floor_ms > (uint64_t)BLX__TIME_MAX_MS ||
			 time_ms > (uint64_t)BLX__TIME_MAX_MS;
}

static void fields_get(struct blx__reader *reader, struct blx__ledger_command *command)
{
	unsigned fields = verbs[command->verb].fields;

	if ((fields & ID) != 0) {
		command->id = blx__get_u64(reader);
	}
	if ((fields & LIMIT) != 0) {
		command->limit.bytes = blx__get_varint(reader);
		command->limit.keys = blx__get_varint(reader);
	}
	if ((fields & ATTEMPT) != 0) {
		command->attempt = blx__attempt_get(reader);
	}
	if ((fields & TXN) != 0) {
		command->digest = blx__get_u64(reader);
		command->version = blx__get_varint(reader);
		command->txn = span_get(reader, BLX_TXN_BYTES_MAX);
	}
	if ((fields & FOREIGN) != 0) {
		command->tickets = blx__decision_get(reader).tickets;
		command->foreign[BLX__THEN] = span_get(reader, BLX__FOREIGN_MAX);
		command->foreign[BLX__ELSE] =
			span_get(reader, BLX__FOREIGN_MAX - command->foreign[BLX__THEN].len);
	}
	if ((fields & MOVE) != 0) {
		move_get(reader, command);
	}
	if ((fields & BYTES) != 0) {
		command->bytes = span_get(reader, BLX_TXN_BYTES_MAX);
	}
	if ((fields & FOREIGN) != 0) {
		vetoes_get(reader, command->vetoes);
	}
}

int blx__ledger_command_get(const void *data, size_t len, struct blx__ledger_command *ret_command)
{
	struct blx__reader reader = blx__reader_of(data, len);
	size_t entry_len;

	*ret_command = (struct blx__ledger_command){.verb = blx__get_u8(&reader)};
	if (ret_command->verb >= BLX__VERBS) {
		return BLX_EVERSION;
	}
	fields_get(&reader, ret_command);
	entry_len = verbs[ret_command->verb].entry_len;
	if (entry_len != 0 && (ret_command->bytes.len % entry_len != 0 ||
				      ret_command->bytes.len / entry_len > BLX__LEDGER_LIST_MAX)) {
		return BLX_EPROTO;
	}
	return blx__reader_done(&reader) ? 0 : BLX_EPROTO;
}

/* ---- answers -------------------------------------------------------------------- */

void blx__vote_put(struct blx__buf *buf, const struct blx__vote *vote)
{
	blx__put_u64(buf, vote->ticket);
	if (vote->ticket != 0) {
		blx__findings_put(buf, &vote->findings);
		vetoes_put(buf, vote->vetoes);
	} else {
		reply_put(buf, &vote->reply);
	}
}

bool blx__vote_get(const void *data, size_t len, struct blx__vote *ret_vote)
{
	struct blx__reader reader = blx__reader_of(data, len);

	*ret_vote = (struct blx__vote){.ticket = blx__get_u64(&reader)};
	if (ret_vote->ticket != 0) {
		ret_vote->findings = blx__findings_get(&reader);
		vetoes_get(&reader, ret_vote->vetoes);
	} else {
		ret_vote->reply = reply_get(&reader);
	}
	return blx__reader_done(&reader);
}

void blx__ruling_put(struct blx__buf *buf, const struct blx__ruling *ruling)
{
	blx__put_u8(buf, ruling->verdict);
	blx__put_u64(buf, (uint64_t)ruling->time_ms);
	reply_put(buf, &ruling->reply);
}

bool blx__ruling_get(const void *data, size_t len, struct blx__ruling *ret_ruling)
{
	struct blx__reader reader = blx__reader_of(data, len);

	ret_ruling->verdict = blx__get_u8(&reader);
	ret_ruling->time_ms = (int64_t)blx__get_u64(&reader);
	ret_ruling->reply = reply_get(&reader);
	return blx__reader_done(&reader) && ret_ruling->verdict <= BLX__VERDICT_ELSE &&
	       ret_ruling->time_ms >= 0 && ret_ruling->time_ms <= BLX__TIME_MAX_MS;
}
