/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A line is u8 kind, u8 key, u8 value or number, as far as the kind has them. Keys and values are
 * numbers in the tables below; OTHER is followed by the bytes themselves. The conditions of a
 * put-while are the lines that follow it, up to an end.
 */
#include "fuzz_txn.h"

#include "fuzz.h"
#include "store/kv/keep.h"
#include "store/kv/txn.h"

#include <string.h>

#define LINES_MAX 32
#define OTHER     255

/* Not kinds of lines. */
enum { ELSE = 0, STOP = 255 };

static const uint8_t kinds[] = {STOP, BLX__TXN_IF_ABSENT, BLX__TXN_IF_EXISTS, BLX__TXN_IF_VALUE,
	BLX__TXN_IF_REVISION, BLX__TXN_IF_VERSION, BLX__TXN_IF_FIELDS, BLX__TXN_IF_CHILDREN,
	BLX__TXN_IF_FEWER, BLX__TXN_IF_MORE, BLX__TXN_ALL, BLX__TXN_ANY, BLX__TXN_NONE,
	BLX__TXN_END, BLX__TXN_PUT, BLX__TXN_DELETE, BLX__TXN_DELETE_TREE, BLX__TXN_GET,
	BLX__TXN_PUT_WHILE, ELSE};

enum key {
	ROOT,
	A,
	AB,
	AC,
	ABD,
	B,
	CONFIG_BYTES,
	CONFIG_KEYS,
	CONFIG_VERSION,
	LEASE,
	MIGRATION,
	NODE,
	OTHER_SERVICE,
	SERVICE,
	VIEW,
	VM,
	CONFIG_ACL,
	RULE,
	OTHER_RULE
};

#define KEY(text)                                                                                  \
	{                                                                                          \
		text, sizeof(text) - 1                                                             \
	}

static const struct {
	const char *bytes;
	size_t len;
} keys[] = {[ROOT] = KEY(""),
	[A] = KEY("a"),
	[AB] = KEY("a\0b"),
	[AC] = KEY("a\0c"),
	[ABD] = KEY("a\0b\0d"),
	[B] = KEY("b"),
	[CONFIG_BYTES] = KEY(":config\0quota.bytes"),
	[CONFIG_KEYS] = KEY(":config\0quota.keys"),
	[CONFIG_VERSION] = KEY(":config\0version"),
	[LEASE] = KEY(":leases\0000123456789abcdef"),
	[MIGRATION] = KEY(":migrations\0web"),
	[NODE] = KEY(":nodes\0n1"),
	[OTHER_SERVICE] = KEY(":services\0db"),
	[SERVICE] = KEY(":services\0web"),
	[VIEW] = KEY(":views\0v"),
	[VM] = KEY(":vms\0db"),
	[CONFIG_ACL] = KEY(":config\0acl.enabled"),
	[RULE] = KEY(":acl\0r"),
	[OTHER_RULE] = KEY(":acl\0s")};

enum value {
	EMPTY,
	ONE,
	BIG,
	OBJECT,
	FIELDS,
	A_LEASE,
	A_MIGRATION,
	A_MIGRATION_MOVED,
	A_NODE,
	A_NODE_WITHOUT_LEASE,
	A_SERVICE,
	A_SERVICE_ADOPTED,
	A_SERVICE_HELD,
	A_SERVICE_LEFT,
	A_SERVICE_OF_UNIT,
	A_SERVICE_STOPPED,
	A_SERVICE_TAKEN,
	A_VIEW,
	TWO,
	A_RULE,
	A_RULE_DENYING
};

static const char *const values[] = {[EMPTY] = "",
	[ONE] = "1",
	[BIG] = "1000",
	[OBJECT] = "{\"n\":1,\"o\":{\"zone\":\"z1\",\"x\":[1,2]}}",
	[FIELDS] = "{\"o\":{\"zone\":\"z1\"}}",
	[A_LEASE] = "{\"ttl_ms\":5000}",
	[A_MIGRATION] = "{\"service\":\"web\",\"from\":\"n1\",\"to\":\"n2\"}",
	[A_MIGRATION_MOVED] = "{\"service\":\"web\",\"from\":\"n1\",\"to\":\"n2\",\"state\":"
			      "\"Starting\"}",
	[A_NODE] = "{\"status\":\"Active\",\"cpu\":4,\"lease\":10000,\"member\":1}",
	[A_NODE_WITHOUT_LEASE] = "{\"status\":\"Active\"}",
	[A_SERVICE] = "{\"state\":\"Starting\",\"node\":\"n1\",\"wanted\":\"Running\"}",
	[A_SERVICE_ADOPTED] = "{\"state\":\"Starting\",\"node\":\"n1\",\"wanted\":\"Running\","
			      "\"owner\":\"n1\",\"seen_node\":\"n1\"}",
	[A_SERVICE_HELD] = "{\"state\":\"Running\",\"node\":\"n1\",\"wanted\":\"Running\","
			   "\"owner\":\"n1\",\"seen_node\":\"n1\",\"seen\":\"Running\","
			   "\"epoch\":1}",
	[A_SERVICE_LEFT] = "{\"state\":\"Stopped\",\"left\":[\"n2\"],\"seen_node\":\"n1\","
			   "\"seen\":\"Stopped\"}",
	[A_SERVICE_OF_UNIT] = "{\"state\":\"Stopped\",\"unit\":\"web.service\",\"prefer\":\"n9\"}",
	[A_SERVICE_STOPPED] = "{\"state\":\"Stopped\",\"wanted\":\"Stopped\"}",
	[A_SERVICE_TAKEN] = "{\"state\":\"Running\",\"node\":\"n1\",\"wanted\":\"Running\","
			    "\"seen_node\":\"n1\",\"epoch\":1}",
	[A_VIEW] = "{\"pattern\":\"/a/**\",\"by\":\"o.zone\",\"sum\":[\"n\"]}",
	[TWO] = "2",
	[A_RULE] = "{\"subject\":\"*\",\"pattern\":\"/**\",\"rights\":[\"read\",\"write\"]}",
	[A_RULE_DENYING] = "{\"subject\":\"*\",\"pattern\":\"/b\",\"rights\":[\"write\"],"
			   "\"deny\":true}"};

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

/* ---- reading ---- */

static bool has_value(uint8_t kind)
{
	return kind == BLX__TXN_IF_VALUE || kind == BLX__TXN_IF_FIELDS || kind == BLX__TXN_PUT ||
	       kind == BLX__TXN_PUT_WHILE;
}

static bool has_number(uint8_t kind)
{
	return kind == BLX__TXN_IF_REVISION || kind == BLX__TXN_IF_VERSION ||
	       (kind >= BLX__TXN_IF_CHILDREN && kind <= BLX__TXN_IF_MORE);
}

static bool is_group(uint8_t kind)
{
	return kind >= BLX__TXN_ALL && kind <= BLX__TXN_END;
}

static uint8_t kind_get(struct blx__reader *reader)
{
	return blx__reader_left(reader) == 0 ? STOP : kinds[blx__get_u8(reader) % COUNT(kinds)];
}

static struct blx__txn_line line_get(struct blx__reader *reader, uint8_t kind)
{
	struct blx__txn_line line = {.kind = kind};
	uint8_t number;

	if (is_group(kind)) {
		return line;
	}
	number = blx__get_u8(reader);
	if (number == OTHER) {
		line.key = blx__get_bytes(reader, BLX__KEY_LEN_MAX, &line.key_len);
	} else {
		line.key = (const uint8_t *)keys[number % COUNT(keys)].bytes;
		line.key_len = keys[number % COUNT(keys)].len;
	}
	if (has_number(kind)) {
		line.revision = blx__get_u8(reader);
	}
	if (!has_value(kind)) {
		return line;
	}
	number = blx__get_u8(reader);
	if (number == OTHER) {
		line.value = blx__get_bytes(reader, reader->len, &line.value_len);
	} else {
		line.value = (const uint8_t *)values[number % COUNT(values)];
		line.value_len = strlen(values[number % COUNT(values)]);
	}
	return line;
}

/* Reads the conditions of a put-while. */
static void keep_get(struct blx__reader *reader, struct blx__buf *keep)
{
	struct blx__txn guards;
	unsigned lines = 0;
	uint8_t kind;

	blx__txn_init(&guards);
	while ((kind = kind_get(reader)) != STOP && ++lines <= BLX_KEEP_GUARDS_MAX + 1) {
		if (kind != ELSE && kind < BLX__TXN_PUT) {
			struct blx__txn_line line = line_get(reader, kind);

			(void)blx__txn_add(&guards, &line);
		}
	}
	blx__keep_encode(&guards, keep);
	blx__txn_finish(&guards);
}

static void add_line(struct blx__txn *txn, struct blx__reader *reader, uint8_t kind)
{
	struct blx__txn_line line = line_get(reader, kind);
	struct blx__buf keep;

	blx__buf_init(&keep);
	if (kind == BLX__TXN_PUT_WHILE) {
		keep_get(reader, &keep);
		line.keep = keep.data;
		line.keep_len = keep.len;
	}
	(void)blx__txn_add(txn, &line);
	blx__buf_finish(&keep);
}

void fuzz_txn_get(struct blx__reader *reader, struct blx__buf *body)
{
	struct blx__txn txn;
	unsigned lines = 0;
	uint8_t kind;

	blx__txn_init(&txn);
	while ((kind = kind_get(reader)) != STOP && ++lines <= LINES_MAX) {
		if (kind == ELSE) {
			(void)blx__txn_else(&txn);
		} else {
			add_line(&txn, reader, kind);
		}
	}
	blx__txn_encode(&txn, body);
	blx__txn_finish(&txn);
}

/* ---- seeds ---- */

static void kind_put(struct blx__buf *buf, uint8_t kind)
{
	uint8_t i;

	for (i = 0; kinds[i] != kind; i++) {
	}
	blx__put_u8(buf, i);
}

static void line_put(struct blx__buf *buf, uint8_t kind, enum key key, uint8_t value)
{
	kind_put(buf, kind);
	if (is_group(kind)) {
		return;
	}
	blx__put_u8(buf, (uint8_t)key);
	if (has_value(kind) || has_number(kind)) {
		blx__put_u8(buf, value);
	}
}

/* A transaction of a single put. */
static void put(struct blx__buf *buf, uint8_t txn, enum key key, enum value value)
{
	blx__put_u8(buf, txn);
	line_put(buf, BLX__TXN_PUT, key, (uint8_t)value);
	kind_put(buf, STOP);
}

static void seed_guards(struct blx__buf *buf, uint8_t txn)
{
	put(buf, txn, A, OBJECT);
	put(buf, txn, AB, ONE);
	blx__put_u8(buf, txn);
	line_put(buf, BLX__TXN_IF_EXISTS, A, 0);
	line_put(buf, BLX__TXN_IF_FIELDS, A, FIELDS);
	line_put(buf, BLX__TXN_IF_VALUE, AB, ONE);
	line_put(buf, BLX__TXN_IF_REVISION, AB, 2);
	line_put(buf, BLX__TXN_IF_VERSION, AB, 1);
	line_put(buf, BLX__TXN_IF_CHILDREN, A, 1);
	line_put(buf, BLX__TXN_NONE, ROOT, 0);
	line_put(buf, BLX__TXN_IF_FEWER, A, 1);
	line_put(buf, BLX__TXN_ANY, ROOT, 0);
	line_put(buf, BLX__TXN_IF_MORE, A, 1);
	line_put(buf, BLX__TXN_END, ROOT, 0);
	line_put(buf, BLX__TXN_END, ROOT, 0);
	line_put(buf, BLX__TXN_PUT, AC, BIG);
	line_put(buf, BLX__TXN_GET, A, 0);
	kind_put(buf, STOP);
	fuzz_seed_buf("guards", buf);
}

static void seed_branches(struct blx__buf *buf, uint8_t txn, uint8_t pin)
{
	put(buf, txn, ABD, ONE);
	blx__put_u8(buf, pin);
	blx__put_u8(buf, txn);
	line_put(buf, BLX__TXN_IF_ABSENT, ABD, 0);
	line_put(buf, BLX__TXN_PUT, B, ONE);
	kind_put(buf, ELSE);
	line_put(buf, BLX__TXN_DELETE_TREE, A, 0);
	line_put(buf, BLX__TXN_DELETE, B, 0);
	line_put(buf, BLX__TXN_GET, ABD, 0);
	kind_put(buf, STOP);
	blx__put_u8(buf, pin);
	put(buf, txn, B, BIG);
	fuzz_seed_buf("branches", buf);
}

static void seed_while(struct blx__buf *buf, uint8_t txn, uint8_t pin)
{
	put(buf, txn, A, OBJECT);
	blx__put_u8(buf, txn);
	line_put(buf, BLX__TXN_PUT_WHILE, B, ONE);
	line_put(buf, BLX__TXN_IF_FIELDS, A, FIELDS);
	line_put(buf, BLX__TXN_IF_FEWER, A, 2);
	kind_put(buf, STOP);
	line_put(buf, BLX__TXN_PUT_WHILE, VM, A_SERVICE_STOPPED);
	line_put(buf, BLX__TXN_IF_EXISTS, B, 0);
	kind_put(buf, STOP);
	kind_put(buf, STOP);
	blx__put_u8(buf, pin);
	put(buf, txn, AB, ONE);
	put(buf, txn, AC, ONE);
	blx__put_u8(buf, pin);
	fuzz_seed_buf("while", buf);
}

static void seed_records(struct blx__buf *buf, uint8_t txn)
{
	put(buf, txn, VIEW, A_VIEW);
	put(buf, txn, LEASE, A_LEASE);
	put(buf, txn, A, OBJECT);
	put(buf, txn, AB, OBJECT);
	put(buf, txn, CONFIG_KEYS, ONE);
	put(buf, txn, B, ONE);
	put(buf, txn, CONFIG_BYTES, BIG);
	put(buf, txn, CONFIG_VERSION, ONE);
	blx__put_u8(buf, txn);
	line_put(buf, BLX__TXN_DELETE_TREE, ROOT, 0);
	kind_put(buf, STOP);
	fuzz_seed_buf("records", buf);
}

/* What a member writes, and after it what clients may not change. */
static void seed_rules(struct blx__buf *buf, uint8_t txn, uint8_t own)
{
	static const enum value held[] = {A_SERVICE_HELD, A_SERVICE_TAKEN, A_SERVICE_STOPPED,
		A_SERVICE_OF_UNIT, A_SERVICE_LEFT, A_SERVICE};
	size_t i;

	put(buf, own, NODE, A_NODE);
	put(buf, txn, SERVICE, A_SERVICE_ADOPTED);
	put(buf, txn, OTHER_SERVICE, A_SERVICE_OF_UNIT);
	for (i = 0; i < COUNT(held); i++) {
		put(buf, own, SERVICE, A_SERVICE_HELD);
		put(buf, txn, SERVICE, held[i]);
	}
	put(buf, txn, NODE, A_NODE_WITHOUT_LEASE);
	put(buf, own, SERVICE, A_SERVICE_LEFT);
	blx__put_u8(buf, txn);
	line_put(buf, BLX__TXN_DELETE, SERVICE, 0);
	kind_put(buf, STOP);
	fuzz_seed_buf("rules-services", buf);
	put(buf, own, NODE, A_NODE_WITHOUT_LEASE);
	put(buf, txn, SERVICE, A_SERVICE);
	put(buf, txn, SERVICE, A_SERVICE_STOPPED);
	put(buf, txn, MIGRATION, A_MIGRATION);
	put(buf, txn, MIGRATION, A_MIGRATION_MOVED);
	put(buf, own, MIGRATION, A_MIGRATION_MOVED);
	blx__put_u8(buf, txn);
	line_put(buf, BLX__TXN_DELETE_TREE, MIGRATION, 0);
	kind_put(buf, STOP);
	fuzz_seed_buf("rules-migrations", buf);
}

void fuzz_txn_seeds(struct blx__buf *buf, uint8_t txn, uint8_t own, uint8_t pin)
{
	seed_guards(buf, txn);
	seed_branches(buf, txn, pin);
	seed_while(buf, txn, pin);
	seed_records(buf, txn);
	seed_rules(buf, txn, own);
}

void fuzz_txn_seed_rights(struct blx__buf *buf, uint8_t txn, uint8_t own)
{
	put(buf, own, CONFIG_VERSION, TWO);
	put(buf, own, CONFIG_ACL, ONE);
	put(buf, own, RULE, A_RULE);
	put(buf, own, OTHER_RULE, A_RULE);
	put(buf, own, RULE, A_RULE_DENYING);
	put(buf, txn, A, ONE);
	put(buf, txn, B, ONE);
	fuzz_seed_buf("rights", buf);
}

/* ---- an image ---- */

static void on_reply(void *data, const struct blx__entry_header *header, unsigned position,
	const struct blx__reply *reply)
{
	(void)data;
	(void)header;
	(void)position;
	(void)reply;
}

/* Makes an entry with one command of a session. */
static void entry_put(struct blx__buf *entry, const struct blx__buf *txn)
{
	struct blx__entry_header header = {.origin = 1, .incarnation = 2, .token = 3, .time_ms = 4};
	struct blx__command command = {.kind = BLX__COMMAND_TXN,
		.session = 5,
		.session_born_ms = 4,
		.seq = 1,
		.acked = 1,
		.body = txn->data,
		.body_len = txn->len};
	struct blx__buf bytes;

	blx__buf_init(&bytes);
	blx__command_encode(&command, &bytes);
	blx__entry_begin(entry, &header);
	blx__entry_add(entry, bytes.data, bytes.len);
	blx__entry_end(entry);
	blx__buf_finish(&bytes);
}

struct blx__image *fuzz_image_create(void)
{
	static const uint8_t cluster_id[16] = {1};
	struct blx__machine *machine;
	struct blx__image *image = NULL;
	struct blx__reader reader;
	struct blx__buf lines;
	struct blx__buf txn;
	struct blx__buf entry;

	if (blx__machine_create(cluster_id, &machine) != 0) {
		return NULL;
	}
	blx__buf_init(&lines);
	blx__buf_init(&txn);
	blx__buf_init(&entry);
	line_put(&lines, BLX__TXN_PUT, A, OBJECT);
	line_put(&lines, BLX__TXN_PUT, AB, ONE);
	line_put(&lines, BLX__TXN_PUT, SERVICE, A_SERVICE_STOPPED);
	line_put(&lines, BLX__TXN_PUT_WHILE, B, EMPTY);
	line_put(&lines, BLX__TXN_IF_EXISTS, A, 0);
	reader = blx__reader_of(lines.data, lines.len);
	fuzz_txn_get(&reader, &txn);
	entry_put(&entry, &txn);
	if (blx__buf_ok(&entry) &&
		blx__machine_apply(machine, 1, 1, entry.data, entry.len, on_reply, NULL) == 0) {
		image = blx__machine_pin(machine);
	}
	blx__buf_finish(&lines);
	blx__buf_finish(&txn);
	blx__buf_finish(&entry);
	blx__machine_destroy(machine);
	return image;
}

void fuzz_machine_continue(struct blx__machine *machine, uint64_t index)
{
	struct blx__txn none;
	struct blx__buf txn;
	struct blx__buf entry;

	blx__txn_init(&none);
	blx__buf_init(&txn);
	blx__buf_init(&entry);
	blx__txn_encode(&none, &txn);
	entry_put(&entry, &txn);
	if (blx__buf_ok(&entry)) {
		(void)blx__machine_apply(machine, index, 1, entry.data, entry.len, on_reply, NULL);
	}
	blx__buf_finish(&txn);
	blx__buf_finish(&entry);
	blx__txn_finish(&none);
}
