/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A query over a small image: u8 flags, u8 at which check of the limits it is canceled (0: late),
 * then the statement and its parameters, separated by NUL bytes. The answer must be readable, and
 * must not have a value that the rules hide. No statement may run on for long after its cancel.
 */
#include "targets.h"

#include "cluster/sql/query.h"
#include "core/base/codec.h"
#include "core/base/crc32c.h"
#include "store/machine/image.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* How often a statement may ask whether to go on. */
#define ASKS_MAX 2000

enum flags { HAS_RULES = 1 };

#define RULE(pattern, deny)                                                                        \
	"{\"subject\":\"*\",\"pattern\":\"" pattern                                                \
	"\",\"rights\":[\"read\",\"list\"],\"deny\":" deny "}"

/* The rules hide the value at /b/h. Returns NULL if out of memory. */
static struct blx__image *image_create(const char *hidden)
{
	const struct {
		const char *key;
		size_t key_len;
		const char *value;
	} items[] = {{":acl\0all", 8, RULE("/**", "false")}, {":acl\0but", 8, RULE("/b/h", "true")},
		{":config\0acl.enabled", 19, "1"}, {":config\0version", 15, "2"},
		{"a", 1, "{\"n\":1,\"list\":[1,2]}"}, {"a\0b", 3, "text"}, {"a\0c", 3, ""},
		{"b\0\001\001", 4, "\xff\xfe"}, {"b\0d\0e", 5, "{\"n\":2.5}"}, {"b\0h", 3, hidden}};
	struct blx__image_meta meta = {.index = 19, .term = 1, .revision = 19, .time_ms = 5};
	struct blx__image_builder *builder;
	struct blx__image *image = NULL;
	int rv = blx__image_builder_create(&meta, &builder);
	size_t i;

	if (rv != 0) {
		return NULL;
	}
	for (i = 0; rv == 0 && i < sizeof items / sizeof items[0]; i++) {
		struct blx__image_item item = {.key = (const uint8_t *)items[i].key,
			.key_len = items[i].key_len,
			.value = (const uint8_t *)items[i].value,
			.value_len = strlen(items[i].value),
			.create_revision = 1 + i,
			.mod_revision = 2 + i,
			.version = 2};

		rv = blx__image_builder_add_item(builder, &item);
	}
	if (rv == 0 && blx__image_builder_finish(builder, &image) != 0) {
		image = NULL;
	}
	blx__image_builder_destroy(builder);
	return image;
}

struct asks {
	unsigned count;
	unsigned max;
};

static bool must_stop(void *data)
{
	struct asks *asks = data;

	return ++asks->count >= asks->max;
}

/* Reads the names of the columns, and each value of each row. */
static void check_answer(const struct blx__query_head *head, const struct blx__buf *buf)
{
	struct blx__reader reader = blx__reader_of(buf->data, buf->len);
	struct blx__query_value value;
	uint64_t i;

	for (i = 0; i < head->columns; i++) {
		size_t len;

		FUZZ_HOLDS(blx__get_bytes(&reader, buf->len, &len) != NULL);
		FUZZ_HOLDS(blx__get_u8(&reader) == 0);
	}
	for (i = 0; i < (uint64_t)head->rows * head->columns; i++) {
		FUZZ_HOLDS(blx__query_value_get(&reader, &value) == 0);
	}
	FUZZ_HOLDS(blx__reader_done(&reader));
}

/* Splits the input at its NUL bytes. */
static void query_of(const uint8_t *data, size_t len, struct blx__query *ret_query)
{
	const char *at = (const char *)data;
	const char *end = at + len;

	*ret_query = (struct blx__query){.sql = at, .sql_len = strnlen(at, len)};
	at += ret_query->sql_len;
	while (at < end && ret_query->params_count < BLX_SQL_PARAMS_MAX) {
		at++;
		ret_query->params[ret_query->params_count].text = at;
		ret_query->params[ret_query->params_count].len = strnlen(at, (size_t)(end - at));
		at += ret_query->params[ret_query->params_count++].len;
	}
}

/* hidden: a text that the answer must not have; NULL: none. */
static void run_query(
	const struct blx__query *query, const struct blx__query_opts *opts, const char *hidden)
{
	struct blx__query_head head;
	blx_error error = BLX_ERROR_INIT;
	struct blx__buf buf;

	blx__buf_init(&buf);
	if (blx__query_run(query, opts, &head, &buf, &error) == 0) {
		check_answer(&head, &buf);
		FUZZ_ALWAYS(hidden == NULL ||
			    memmem(buf.data, buf.len, hidden, strlen(hidden)) == NULL);
	} else {
		FUZZ_HOLDS(error.message[0] != '\0');
	}
	blx__buf_finish(&buf);
}

static void run(const uint8_t *data, size_t len)
{
	static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
	struct asks asks = {.max = len >= 2 && data[1] != 0 ? data[1] : ASKS_MAX};
	struct blx__query_opts opts = {.stop = must_stop, .data = &asks, .temp_max = 1024 * 1024};
	struct blx__rights *rights = NULL;
	struct blx__image *image;
	struct blx__query query;
	struct blx__pass pass;
	char hidden[32];

	/* The value depends on the input, so that no statement can have it as a literal. */
	(void)snprintf(hidden, sizeof hidden, "hidden-%08" PRIx32, blx__crc32c(0, data, len));
	image = len >= 2 ? image_create(hidden) : NULL;
	if (image == NULL) {
		return;
	}
	opts.image = image;
	query_of(data + 2, len - 2, &query);
	if ((data[0] & HAS_RULES) == 0) {
		run_query(&query, &opts, NULL);
	} else if (blx__rights_of(blx__image_tree(image), &rights) == 0) {
		pass = blx__pass_of(rights, &alice);
		opts.pass = &pass;
		run_query(&query, &opts, hidden);
	}
	FUZZ_HOLDS(asks.count < 2 * ASKS_MAX);
	blx__rights_unref(rights);
	blx__image_unref(image);
}

/* ---- seeds ---- */

static void seed_query(const char *name, uint8_t flags, uint8_t asks, const char *text, size_t len)
{
	struct blx__buf buf;

	blx__buf_init(&buf);
	blx__put_u8(&buf, flags);
	blx__put_u8(&buf, asks);
	blx__buf_append(&buf, text, len);
	fuzz_seed_buf(name, &buf);
	blx__buf_finish(&buf);
}

static void seed_text(const char *name, const char *text)
{
	seed_query(name, 0, 0, text, strlen(text));
}

/* Each way to limit a scan, with arguments that are paths and with others. */
static void seed_scans(void)
{
	static const char scans[] =
		"WITH t(a,b) AS (VALUES('/a/b','/a/c'),('/b/h','/b/i'),('/b/?','/b/?x'),"
		"('/[ab]*',1),('/a//','/a//'),('/.a','/.ab'),('/a.%','/a.%'),('/ab','/a'),"
		"('a','ab'),('',''),(x'00',2)) "
		"SELECT value FROM t CROSS JOIN kv WHERE path=a UNION ALL "
		"SELECT value FROM t CROSS JOIN kv WHERE path GLOB a UNION ALL "
		"SELECT value FROM t CROSS JOIN kv WHERE path>=a AND path<b UNION ALL "
		"SELECT value FROM t CROSS JOIN kv WHERE path GLOB a AND path>a AND path>b AND "
		"path<=b UNION ALL SELECT value FROM kv WHERE path='/A' COLLATE NOCASE";

	seed_query("scans", 0, 0, scans, sizeof scans - 1);
	seed_query("scans-with-rules", HAS_RULES, 0, scans, sizeof scans - 1);
	seed_query("scans-canceled", HAS_RULES, 100, scans, sizeof scans - 1);
}

static void seed_limits(void)
{
	seed_text("endless", "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x+1 FROM c) "
			     "SELECT max(x) FROM c");
	seed_text("escape-long", "SELECT 'a' LIKE 'a' ESCAPE 'ab'");
	seed_text("function-refused", "SELECT zeroblob(9)");
	seed_text("nulls", "SELECT instr(NULL,1),instr(1,NULL),replace(NULL,1,1),replace(1,NULL,1),"
			   "replace(1,1,NULL),glob(NULL,1),glob(1,NULL),like(NULL,1),like(1,NULL),"
			   "like(1,1,NULL),trim(NULL,1),trim(1,NULL),"
			   "trim('\xc3\xa9x\xc3\xa9','\xc3\xa9'),1.5");
	seed_text("pattern-long",
		"WITH RECURSIVE c(x) AS (SELECT 'a' UNION ALL SELECT x||x FROM c) "
		"SELECT 'a' GLOB x FROM c");
	seed_text("value-long", "WITH RECURSIVE c(x) AS (SELECT 'a' UNION ALL "
				"SELECT replace(x||x,'a',x||x) FROM c) SELECT count(*) FROM c");
}

static void seed(void)
{
	static const char params[] = "SELECT path FROM kv WHERE path=? OR path>?\0/a\0/b";

	seed_query("params", 0, 0, params, sizeof params - 1);
	seed_scans();
	seed_limits();
	seed_text("all", "SELECT * FROM kv");
	seed_text("between", "SELECT path FROM kv WHERE path BETWEEN '/a' AND '/b/z'");
	seed_text("functions",
		"SELECT replace(value,'t','x'),instr(value,'e'),hex(value),trim(value,'x'),"
		"ltrim(path,'/'),rtrim(value),trim(value),'%a' LIKE path ESCAPE '%',"
		"replace(path,'',1),instr(x'00',x''),upper(path) FROM kv");
	seed_text("glob", "SELECT path FROM kv WHERE path GLOB '/[a-b]/?*' AND value NOT GLOB "
			  "'[^]x]*' ORDER BY revision DESC");
	seed_text("group", "SELECT count(*),max(version) FROM kv GROUP BY substr(path,1,2) "
			   "HAVING count(*)>1");
	seed_text("in", "SELECT path,value FROM kv WHERE path IN ('/a','/a/b') LIMIT 1");
	seed_text("join", "SELECT x.path FROM kv x JOIN kv y ON x.path=y.path||'/b'");
	seed_text("json", "SELECT json_extract(value,'$.n'),e.value FROM kv,json_each(kv.value,"
			  "'$.list') e WHERE json_valid(kv.value)");
	seed_text("like", "SELECT path FROM kv WHERE path LIKE '/a%' COLLATE NOCASE");
	seed_text("recursive", "WITH RECURSIVE c(x) AS (SELECT 1 UNION ALL SELECT x+1 FROM c WHERE "
			       "x<9) SELECT sum(x) FROM c");
	seed_text("refused", "DELETE FROM kv");
	seed_text("two", "SELECT 1; SELECT 2");
	seed_text("with", "WITH a AS (SELECT path p FROM kv), b AS (SELECT p FROM a) SELECT * FROM "
			  "b UNION SELECT * FROM a EXCEPT SELECT '/a'");
}

const struct fuzz_target fuzz_sql = {.name = "sql", .run = run, .seed = seed, .len_max = 1024};
