/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The bytes of a transaction:
 *
 *	u8 format, varint count, guards, varint count, operations,
 *	u8 has_else, varint count, operations
 *
 * each guard and operation: u8 kind, bytes key, and bytes value or u64 number
 * where the kind has one; bytes conditions behind that of a put-while.
 */
#include "store/kv/txn.h"

#include "core/base/assert.h"
#include "store/kv/keep.h"
#include "store/kv/txn_impl.h"

#include <string.h>

#define FORMAT 1

/* The most that is beside the lines. */
#define HEAD_MAX 16

/* What surrounds the only line of a transaction: no guard and one operation, and no else. */
static const uint8_t sole_head[] = {FORMAT, 0, 1};
static const uint8_t sole_tail[] = {false, 0};

/* What a kind is, and what a line of it has beside the key. */
enum { GUARD = 1, OP = 2, VALUE = 4, NUMBER = 8 };

static const uint8_t kinds[] = {
	[BLX__TXN_IF_ABSENT] = GUARD,
	[BLX__TXN_IF_EXISTS] = GUARD,
	[BLX__TXN_IF_VALUE] = GUARD | VALUE,
	[BLX__TXN_IF_REVISION] = GUARD | NUMBER,
	[BLX__TXN_IF_VERSION] = GUARD | NUMBER,
	[BLX__TXN_IF_FIELDS] = GUARD | VALUE,
	[BLX__TXN_IF_CHILDREN] = GUARD | NUMBER,
	[BLX__TXN_IF_FEWER] = GUARD | NUMBER,
	[BLX__TXN_IF_MORE] = GUARD | NUMBER,
	[BLX__TXN_ALL] = GUARD,
	[BLX__TXN_ANY] = GUARD,
	[BLX__TXN_NONE] = GUARD,
	[BLX__TXN_END] = GUARD,
	[BLX__TXN_PUT] = OP | VALUE,
	[BLX__TXN_DELETE] = OP,
	[BLX__TXN_DELETE_TREE] = OP,
	[BLX__TXN_GET] = OP,
	[BLX__TXN_PUT_WHILE] = OP | VALUE, /* and conditions */
};

_Static_assert(sizeof kinds == BLX__TXN_PUT_WHILE + 1, "a row for each kind");

static bool kind_has(uint8_t kind, uint8_t what)
{
	return kind < sizeof kinds && (kinds[kind] & what) != 0;
}

bool blx__txn_is_guard(uint8_t kind)
{
	return kind_has(kind, GUARD);
}

bool blx__txn_is_op(uint8_t kind)
{
	return kind_has(kind, OP);
}

/* ---- building ------------------------------------------------------------------ */

void blx__txn_init(struct blx__txn *txn)
{
	*txn = (struct blx__txn){.has_else = false};
	blx__buf_init(&txn->guards);
	blx__buf_init(&txn->ops);
	blx__buf_init(&txn->else_ops);
}

void blx__txn_finish(struct blx__txn *txn)
{
	blx__buf_finish(&txn->guards);
	blx__buf_finish(&txn->ops);
	blx__buf_finish(&txn->else_ops);
}

static size_t line_room(const struct blx__txn_line *line)
{
	return BLX__TXN_LINE_OVERHEAD + line->key_len + line->value_len + line->keep_len;
}

/* Writes the line, and returns the place behind it. */
static uint8_t *line_store(uint8_t *at, const struct blx__txn_line *line)
{
	PRE(line->key_len <= BLX__KEY_LEN_MAX); /* readers refuse longer keys */

	*at++ = line->kind;
	at = blx__store_bytes(at, line->key, line->key_len);
	if (kind_has(line->kind, VALUE)) {
		at = blx__store_bytes(at, line->value, line->value_len);
	} else if (kind_has(line->kind, NUMBER)) {
		blx__store_u64(at, line->revision);
		at += sizeof line->revision;
	}
	if (line->kind == BLX__TXN_PUT_WHILE) {
		at = blx__store_bytes(at, line->keep, line->keep_len);
	}
	return at;
}

static void line_put(struct blx__buf *buf, const struct blx__txn_line *line)
{
	uint8_t *at = blx__buf_prepare(buf, line_room(line));

	if (at != NULL) {
		blx__buf_commit(buf, line_store(at, line));
	}
}

static bool fits(const struct blx__txn *txn, const struct blx__txn_line *line)
{
	uint32_t count = txn->guards_count + txn->ops_count + txn->else_count;
	size_t len = txn->guards.len + txn->ops.len + txn->else_ops.len;
	size_t more = line->key_len + line->keep_len +
		      (kind_has(line->kind, VALUE) ? line->value_len : 0);

	return count < BLX_TXN_OPS_MAX && line->value_len <= BLX_VALUE_LEN_MAX &&
	       line->keep_len <= BLX_KEEP_BYTES_MAX &&
	       len + more + BLX__TXN_LINE_OVERHEAD <= BLX_TXN_BYTES_MAX;
}

int blx__txn_add(struct blx__txn *txn, const struct blx__txn_line *line)
{
	struct blx__buf *buf;

	PRE(blx__txn_is_guard(line->kind) || blx__txn_is_op(line->kind));

	if (blx__txn_is_guard(line->kind) && txn->has_else) {
		return BLX_EINVAL;
	}
	if (!fits(txn, line)) {
		return BLX_ETOOBIG;
	}
	if (blx__txn_is_guard(line->kind)) {
		buf = &txn->guards;
		txn->guards_count++;
	} else if (txn->has_else) {
		buf = &txn->else_ops;
		txn->else_count++;
	} else {
		buf = &txn->ops;
		txn->ops_count++;
	}
	line_put(buf, line);
	POST(txn->guards_count + txn->ops_count + txn->else_count <= BLX_TXN_OPS_MAX);
	return blx__buf_ok(buf) ? 0 : BLX_ENOMEM;
}

int blx__txn_else(struct blx__txn *txn)
{
	if (txn->has_else) {
		return BLX_EINVAL;
	}
	txn->has_else = true;
	return 0;
}

void blx__txn_encode(const struct blx__txn *txn, struct blx__buf *buf)
{
	if (!txn->has_else) {
		PRE(txn->else_count == 0);
	}
	PRE(txn->guards_count + txn->ops_count + txn->else_count <= BLX_TXN_OPS_MAX);

	(void)blx__buf_reserve(buf, HEAD_MAX + txn->guards.len + txn->ops.len + txn->else_ops.len);
	blx__put_u8(buf, FORMAT);
	blx__put_varint(buf, txn->guards_count);
	blx__buf_append(buf, txn->guards.data, txn->guards.len);
	blx__put_varint(buf, txn->ops_count);
	blx__buf_append(buf, txn->ops.data, txn->ops.len);
	blx__put_u8(buf, txn->has_else);
	blx__put_varint(buf, txn->else_count);
	blx__buf_append(buf, txn->else_ops.data, txn->else_ops.len);
}

size_t blx__txn_op_capacity(const struct blx__txn_line *op)
{
	return HEAD_MAX + line_room(op);
}

__attribute__((flatten)) void blx__txn_encode_op(
	const struct blx__txn_line *op, struct blx__buf *buf)
{
	uint8_t *at = blx__buf_prepare(buf, blx__txn_op_capacity(op));

	PRE(blx__txn_is_op(op->kind));
	PRE(op->value_len <= BLX_VALUE_LEN_MAX && op->keep_len <= BLX_KEEP_BYTES_MAX);

	if (at != NULL) {
		at = line_store(mempcpy(at, sole_head, sizeof sole_head), op);
		blx__buf_commit(buf, mempcpy(at, sole_tail, sizeof sole_tail));
	}
}

/* ---- reading --------------------------------------------------------------------- */

/* Makes the result from single variables. A struct that is filled field by field and then copied
 * stalls the processor, which cannot pass several narrow stores on to one wide load. */
static inline int line_get(struct blx__reader *reader, struct blx__txn_line *ret_line)
{
	uint8_t kind = blx__get_u8(reader);
	const uint8_t *key;
	const uint8_t *value = NULL;
	const uint8_t *keep = NULL;
	size_t key_len;
	size_t value_len = 0;
	size_t keep_len = 0;
	uint64_t number = 0;

	if (blx__reader_ok(reader) && !kind_has(kind, GUARD | OP)) {
		return BLX_EVERSION;
	}
	key = blx__get_bytes(reader, BLX__KEY_LEN_MAX, &key_len);
	if (kind_has(kind, VALUE)) {
		value = blx__get_bytes(reader, BLX_VALUE_LEN_MAX, &value_len);
	} else if (kind_has(kind, NUMBER)) {
		number = blx__get_u64(reader);
	}
	if (kind == BLX__TXN_PUT_WHILE) {
		keep = blx__get_bytes(reader, BLX_KEEP_BYTES_MAX, &keep_len);
	}
	if (!blx__reader_ok(reader)) {
		return BLX_EPROTO;
	}
	*ret_line = (struct blx__txn_line){.kind = kind,
		.key = key,
		.key_len = key_len,
		.value = value,
		.value_len = value_len,
		.keep = keep,
		.keep_len = keep_len,
		.revision = number};
	return 0;
}

int blx__txn_line_get(struct blx__reader *reader, struct blx__txn_line *ret_line)
{
	return line_get(reader, ret_line);
}

static int op_check(const struct blx__txn_line *op, bool deep, blx_error *error)
{
	if (op->key_len == 0 && (op->kind == BLX__TXN_PUT || op->kind == BLX__TXN_DELETE ||
					op->kind == BLX__TXN_PUT_WHILE)) {
		return blx__error_set(error, BLX_EINVAL, "/: the root has no value of its own");
	}
	return op->kind == BLX__TXN_PUT_WHILE ? blx__keep_check(op->keep, op->keep_len, deep, error)
					      : 0;
}

/* How a transaction is checked: with its JSON, without, or as by blx__txn_read_v1(). */
enum check { CHECK_DEEP, CHECK_SHALLOW, CHECK_V1 };

/* Reads and checks the lines one by one, and adds them to the sums of the section. The last one
 * stays in *line. */
static int lines_check(struct blx__reader *reader, struct blx__txn_section *section, bool guards,
	enum check check, struct blx__txn_line *line, blx_error *error)
{
	struct blx__txn_cost cost = {.is_v1 = check == CHECK_V1};
	bool deep = check == CHECK_DEEP;
	uint32_t i;

	for (i = 0; i < section->count; i++) {
		int rv = line_get(reader, line);

		if (rv != 0) {
			return blx__error_set(error, rv, "a transaction: line %u: %s", (unsigned)i,
				blx_strerror(rv));
		}
		if (blx__txn_is_guard(line->kind) != guards) {
			return blx__error_set(error, BLX_EPROTO,
				"a transaction: a guard among the operations, or an operation "
				"among the guards");
		}
		if (!blx__key_valid(line->key, line->key_len)) {
			return blx__error_set(error, BLX_EINVAL, "a transaction: not a valid key");
		}
		if (blx__key_is_system(line->key, line->key_len) || line->key_len == 0) {
			section->system = true;
			section->records += guards ? 0 : line->value_len;
		}
		rv = guards ? blx__txn_guard_check(line, deep, &cost, error)
			    : op_check(line, deep, error);
		if (rv != 0) {
			return rv;
		}
		blx__effort_add_line(&section->effort, line);
	}
	return cost.depth == 0 ? 0
			       : blx__error_set(error, BLX_EINVAL,
					 "a transaction: a group of guards has no end");
}

static int section_get(struct blx__reader *reader, struct blx__txn_section *ret_section,
	bool guards, enum check check, struct blx__txn_line *line, blx_error *error)
{
	uint64_t count = blx__get_varint(reader);

	if (count > BLX_TXN_OPS_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"a transaction of %llu lines; at most %d are allowed",
			(unsigned long long)count, BLX_TXN_OPS_MAX);
	}
	*ret_section = (struct blx__txn_section){.count = (uint32_t)count, .at = reader->at};
	return count > 0 ? lines_check(reader, ret_section, guards, check, line, error) : 0;
}

int blx__txn_section_get(struct blx__reader *reader, struct blx__txn_section *ret_section,
	bool guards, bool deep, blx_error *error)
{
	struct blx__txn_line line;

	return section_get(
		reader, ret_section, guards, deep ? CHECK_DEEP : CHECK_SHALLOW, &line, error);
}

/* Flattened, so that the reader stays in registers and each section has a loop of its own. */
__attribute__((flatten, noinline)) static int txn_read(const void *data, size_t len,
	enum check check, struct blx__txn_reader *txn, blx_error *error)
{
	struct blx__reader reader = blx__reader_of(data, len);
	uint8_t format = blx__get_u8(&reader);
	struct blx__txn_line line;
	uint32_t count;
	int rv;

	if (len > BLX_TXN_BYTES_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"a transaction of %zu bytes; at most %d are allowed", len,
			BLX_TXN_BYTES_MAX);
	}
	if (blx__reader_ok(&reader) && format != FORMAT) {
		return blx__error_set(error, BLX_EVERSION,
			"a transaction of format %u; this version knows %d", (unsigned)format,
			FORMAT);
	}
	rv = section_get(&reader, &txn->guards, true, check, &line, error);
	if (rv == 0) {
		rv = section_get(&reader, &txn->ops, false, check, &txn->last_op, error);
	}
	if (rv == 0) {
		txn->has_else = blx__get_bool(&reader);
		rv = section_get(&reader, &txn->else_ops, false, check, &line, error);
	}
	if (rv != 0) {
		return rv;
	}
	if (!blx__reader_done(&reader) || (txn->else_ops.count > 0 && !txn->has_else)) {
		return blx__error_set(error, BLX_EPROTO, "a transaction: malformed");
	}
	count = txn->guards.count + txn->ops.count + txn->else_ops.count;
	if (count > BLX_TXN_OPS_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"a transaction of %u lines; at most %d are allowed", count,
			BLX_TXN_OPS_MAX);
	}
	if (check != CHECK_V1 && (txn->ops.records > BLX_TXN_RECORDS_MAX ||
					 txn->else_ops.records > BLX_TXN_RECORDS_MAX)) {
		return blx__error_set(error, BLX_ETOOBIG,
			"a transaction may put at most %d bytes of records below \"/:\"; use "
			"several transactions",
			BLX_TXN_RECORDS_MAX);
	}
	POST(txn->guards.at < txn->ops.at);
	POST(txn->ops.at < txn->else_ops.at);
	txn->data = data;
	txn->len = len;
	txn->is_v1 = check == CHECK_V1;
	return 0;
}

/* Returns the length of the varint that counts the rest of the len bytes; 0 if it does not, or is
 * longer than three bytes, which suffice for a value. Three bytes are readable. */
static inline size_t rest_varint_len(const uint8_t *data, size_t len)
{
	size_t low = data[0] & 0x7fu;

	if (data[0] < 0x80) {
		return low + 1 == len ? 1 : 0;
	}
	if (data[1] < 0x80) {
		return (low | (size_t)data[1] << 7) + 2 == len ? 2 : 0;
	}
	low |= (size_t)(data[1] & 0x7f) << 7;
	return data[2] < 0x80 && (low | (size_t)data[2] << 14) + 3 == len ? 3 : 0;
}

/* Reads the usual transaction, which is one put of a user's short key, with the same result as
 * txn_read(). Returns false for any other, valid or not. */
static inline bool read_sole_put(const uint8_t *data, size_t len, struct blx__txn_reader *txn)
{
	const size_t key_at = sizeof sole_head + 2; /* after the kind and the key's length */
	const uint8_t *key;
	size_t value_len;
	size_t key_len;
	size_t left;

	if (len < key_at || memcmp(data, sole_head, sizeof sole_head) != 0 ||
		data[key_at - 2] != BLX__TXN_PUT ||
		memcmp(data + len - sizeof sole_tail, sole_tail, sizeof sole_tail) != 0) {
		return false;
	}
	key = data + key_at;
	key_len = data[key_at - 1];
	if (key_len == 0 || key_len >= 0x80 || len <= key_at + key_len + sizeof sole_tail ||
		blx__key_is_system(key, key_len)) {
		return false;
	}
	left = len - key_at - key_len - sizeof sole_tail;
	value_len = left - rest_varint_len(key + key_len, left); /* the tail follows */
	if (value_len == left || value_len > BLX_VALUE_LEN_MAX) {
		return false;
	}
	txn->data = data;
	txn->len = len;
	txn->guards = (struct blx__txn_section){.at = sizeof sole_head - 1};
	txn->ops = (struct blx__txn_section){.count = 1, .at = sizeof sole_head};
	txn->else_ops = (struct blx__txn_section){.at = len};
	txn->last_op = (struct blx__txn_line){.kind = BLX__TXN_PUT,
		.key = key,
		.key_len = key_len,
		.value = key + key_len + left - value_len,
		.value_len = value_len};
	txn->has_else = false;
	txn->is_v1 = false;
	txn->ops.effort = (struct blx__effort){.ns = blx__effort_line_ns(&txn->last_op),
		.value_max = (uint32_t)value_len,
		.puts = 1,
		.lines = 1};
	return blx__key_valid(key, key_len);
}

_Static_assert(BLX__TXN_LINE_OVERHEAD + BLX__KEY_LEN_MAX + BLX_VALUE_LEN_MAX <= BLX_TXN_BYTES_MAX,
	"one put is never too long");

int blx__txn_read(
	const void *data, size_t len, bool deep, struct blx__txn_reader *txn, blx_error *error)
{
	if (read_sole_put(data, len, txn)) {
		return 0;
	}
	return txn_read(data, len, deep ? CHECK_DEEP : CHECK_SHALLOW, txn, error);
}

int blx__txn_read_v1(const void *data, size_t len, struct blx__txn_reader *txn)
{
	return txn_read(data, len, CHECK_V1, txn, NULL);
}

int blx__txn_check(const void *data, size_t len, blx_error *error)
{
	struct blx__txn_reader reader;

	return blx__txn_read(data, len, true, &reader, error);
}

/* inner: these are the conditions of a put-while, which have none of their own. */
static bool section_is_later(struct blx__reader *reader, bool inner)
{
	uint64_t count = blx__get_varint(reader);
	int rv = 0;

	while (rv == 0 && count-- > 0) {
		struct blx__txn_line line;

		rv = line_get(reader, &line);
		if (rv == 0 && line.keep_len > 0 && !inner) {
			struct blx__reader keep = blx__reader_of(line.keep, line.keep_len);

			rv = section_is_later(&keep, true) ? BLX_EVERSION : 0;
		}
	}
	return rv == BLX_EVERSION;
}

bool blx__txn_is_later(const void *data, size_t len)
{
	struct blx__reader reader = blx__reader_of(data, len);
	uint8_t format = blx__get_u8(&reader);

	if (!blx__reader_ok(&reader) || format != FORMAT) {
		return blx__reader_ok(&reader);
	}
	return section_is_later(&reader, false) || section_is_later(&reader, false) ||
	       (blx__get_bool(&reader), section_is_later(&reader, false));
}

int blx__txn_check_ops(const void *data, size_t len, bool *ret_system,
	struct blx__effort *ret_effort, blx_error *error)
{
	struct blx__txn_reader reader;
	int rv = blx__txn_read(data, len, true, &reader, error);

	*ret_system = rv == 0 && (reader.ops.system || reader.else_ops.system);
	if (rv == 0) {
		*ret_effort = reader.guards.effort;
		blx__effort_add(ret_effort, &reader.ops.effort);
		blx__effort_add(ret_effort, &reader.else_ops.effort);
	}
	return rv;
}

static bool is_put(const struct blx__txn_line *line)
{
	return line->kind == BLX__TXN_PUT || line->kind == BLX__TXN_PUT_WHILE;
}

static int section_each(const struct blx__txn_reader *txn, const struct blx__txn_section *section,
	blx__op_visit *visit, void *data)
{
	struct blx__reader reader = blx__reader_of(txn->data, txn->len);
	int rv = 0;
	uint32_t i;

	PRE(section->at <= txn->len);

	reader.at = section->at;
	for (i = 0; rv == 0 && i < section->count; i++) {
		struct blx__txn_line line;
		int got = blx__txn_line_get(&reader, &line);

		INVARIANT(got == 0); /* the lines were checked */
		if (!blx__txn_is_group(line.kind)) {
			rv = visit(data, &line);
		}
	}
	return rv;
}

int blx__txn_each_op(const void *txn, size_t len, bool is_else, blx__op_visit *visit, void *data)
{
	struct blx__txn_reader parts;
	int rv = blx__txn_read(txn, len, false, &parts, NULL);

	return rv != 0 ? rv
		       : section_each(&parts, is_else ? &parts.else_ops : &parts.ops, visit, data);
}

int blx__txn_visit(const struct blx__txn_reader *txn, blx__op_visit *visit, void *data)
{
	int rv;

	if (txn->guards.count == 0 && txn->ops.count == 1 && txn->else_ops.count == 0) {
		return visit(data, &txn->last_op);
	}
	rv = section_each(txn, &txn->guards, visit, data);
	if (rv == 0) {
		rv = section_each(txn, &txn->ops, visit, data);
	}
	return rv != 0 ? rv : section_each(txn, &txn->else_ops, visit, data);
}

int blx__txn_each_line(const void *txn, size_t len, blx__op_visit *visit, void *data)
{
	struct blx__txn_reader parts;
	int rv = blx__txn_read(txn, len, false, &parts, NULL);

	return rv != 0 ? rv : blx__txn_visit(&parts, visit, data);
}

struct put_check {
	blx__put_check *check;
	blx_error *error;
};

static int check_if_put(void *data, const struct blx__txn_line *line)
{
	struct put_check *check = data;

	return is_put(line) ? check->check(line, check->error) : 0;
}

int blx__txn_check_puts(const void *data, size_t len, blx__put_check *check, blx_error *error)
{
	struct put_check one = {.check = check, .error = error};
	int rv = blx__txn_each_op(data, len, false, check_if_put, &one);

	return rv != 0 ? rv : blx__txn_each_op(data, len, true, check_if_put, &one);
}

static bool section_has_op(const struct blx__txn_reader *txn,
	const struct blx__txn_section *section, bool (*is)(const struct blx__txn_line *op))
{
	struct blx__reader reader = blx__reader_of(txn->data, txn->len);
	bool has = false;
	uint32_t i;

	PRE(section->at <= txn->len);

	reader.at = section->at;
	for (i = 0; !has && i < section->count; i++) {
		struct blx__txn_line line;
		int got = blx__txn_line_get(&reader, &line);

		INVARIANT(got == 0); /* the lines were checked */
		has = is(&line);
	}
	return has;
}

bool blx__txn_has_op(const void *data, size_t len, bool (*is)(const struct blx__txn_line *op))
{
	struct blx__txn_reader txn;

	return blx__txn_read(data, len, false, &txn, NULL) == 0 &&
	       (section_has_op(&txn, &txn.ops, is) || section_has_op(&txn, &txn.else_ops, is));
}
