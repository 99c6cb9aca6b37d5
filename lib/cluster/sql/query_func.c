/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The functions that a statement may call. SQLite checks the limits between the steps of a
 * statement, not inside a function. A function that takes more than linear time would therefore
 * keep a statement running past its deadline. Such functions are replaced by linear ones
 * (instr, replace), replaced by ones that limit their pattern and check the limits first (glob,
 * like, trim with a set), or not allowed (json_patch). Functions that make a large value from
 * nothing (printf, zeroblob, randomblob) and functions that reveal something about the process
 * are not allowed either.
 */
#include "cluster/sql/query_impl.h"
#include "core/base/assert.h"

#include <stdlib.h>
#include <string.h>

/* Sorted for the binary search. */
static const char *const allowed[] = {"->", "->>", "abs", "avg", "ceil", "ceiling", "coalesce",
	"count", "cume_dist", "current_date", "current_time", "current_timestamp", "date",
	"datetime", "dense_rank", "exp", "first_value", "floor", "glob", "group_concat", "hex",
	"ifnull", "iif", "instr", "json", "json_array", "json_array_length", "json_extract",
	"json_group_array", "json_group_object", "json_insert", "json_object", "json_quote",
	"json_remove", "json_replace", "json_set", "json_type", "json_valid", "julianday", "lag",
	"last_value", "lead", "length", "like", "likelihood", "likely", "ln", "log", "log10",
	"log2", "lower", "ltrim", "max", "min", "mod", "nth_value", "ntile", "nullif",
	"percent_rank", "pi", "pow", "power", "quote", "random", "rank", "replace", "round",
	"row_number", "rtrim", "sign", "sqlite_version", "sqrt", "strftime", "substr", "substring",
	"sum", "time", "total", "trim", "trunc", "typeof", "unicode", "unixepoch", "unlikely",
	"upper"};

static int name_compare(const void *name, const void *entry)
{
	return strcmp(name, *(const char *const *)entry);
}

bool blx__query_may_call(const char *name)
{
	PRE(name != NULL);
	return bsearch(name, allowed, sizeof allowed / sizeof allowed[0], sizeof allowed[0],
		       name_compare) != NULL;
}

/* ---- arguments ------------------------------------------------------------------ */

struct text {
	const char *bytes;
	size_t len;
};

/* False: the value is NULL, or out of memory. The function's result is then already set. */
static bool text_of(sqlite3_context *context, sqlite3_value *value, struct text *ret_text)
{
	if (sqlite3_value_type(value) == SQLITE_NULL) {
		return false;
	}
	ret_text->bytes = (const char *)sqlite3_value_text(value);
	if (ret_text->bytes == NULL) {
		sqlite3_result_error_nomem(context);
		return false;
	}
	ret_text->len = (size_t)sqlite3_value_bytes(value);
	return true;
}

static bool stopped(sqlite3_context *context)
{
	if (blx__query_must_stop(sqlite3_user_data(context))) {
		sqlite3_result_error_code(context, SQLITE_INTERRUPT);
		return true;
	}
	return false;
}

static bool pattern_fits(sqlite3_context *context, const char *name, size_t len)
{
	char text[96];

	if (len <= BLX__QUERY_PATTERN_MAX) {
		return true;
	}
	(void)sqlite3_snprintf(sizeof text, text,
		"the pattern of %s has %lld bytes, and may have %d", name, (long long)len,
		BLX__QUERY_PATTERN_MAX);
	sqlite3_result_error(context, text, -1);
	return false;
}

/* ---- instr, replace ------------------------------------------------------------- */

static bool is_blob(sqlite3_value *value)
{
	return sqlite3_value_type(value) == SQLITE_BLOB;
}

/* Counts the UTF-8 characters in the bytes. */
static sqlite3_int64 characters(const char *bytes, size_t len)
{
	sqlite3_int64 count = 0;
	size_t i;

	for (i = 0; i < len; i++) {
		count += ((uint8_t)bytes[i] & 0xc0) != 0x80;
	}
	return count;
}

static void on_instr(sqlite3_context *context, int argc, sqlite3_value **argv)
{
	bool bytes = is_blob(argv[0]) && is_blob(argv[1]);
	struct text in;
	struct text what;
	const char *at;

	PRE(argc == 2);
	if (!text_of(context, argv[0], &in) || !text_of(context, argv[1], &what)) {
		return;
	}
	at = what.len == 0 ? in.bytes : memmem(in.bytes, in.len, what.bytes, what.len);
	if (at == NULL) {
		sqlite3_result_int(context, 0);
	} else {
		size_t before = (size_t)(at - in.bytes);

		sqlite3_result_int64(context,
			(bytes ? (sqlite3_int64)before : characters(in.bytes, before)) + 1);
	}
}

static size_t occurrences(const struct text *in, const struct text *what)
{
	const char *end = in->bytes + in->len;
	const char *at = in->bytes;
	size_t count = 0;

	PRE(what->len > 0); /* which occurs everywhere, for ever */

	while ((at = memmem(at, (size_t)(end - at), what->bytes, what->len)) != NULL) {
		at += what->len;
		count++;
	}
	return count;
}

/* Both lengths are at most BLX__QUERY_LENGTH_MAX, so nothing overflows. */
static char *replaced(
	const struct text *in, const struct text *what, const struct text *by, size_t size)
{
	const char *end = in->bytes + in->len;
	const char *from = in->bytes;
	char *result = sqlite3_malloc64(size + 1);
	char *to = result;
	const char *at;

	if (result == NULL) {
		return NULL;
	}
	while ((at = memmem(from, (size_t)(end - from), what->bytes, what->len)) != NULL) {
		to = mempcpy(to, from, (size_t)(at - from));
		to = mempcpy(to, by->bytes, by->len);
		from = at + what->len;
	}
	to = mempcpy(to, from, (size_t)(end - from));
	POST((size_t)(to - result) == size);
	return result;
}

static void on_replace(sqlite3_context *context, int argc, sqlite3_value **argv)
{
	struct text in;
	struct text what;
	struct text by;
	size_t count;
	size_t size;
	char *result;

	PRE(argc == 3);
	if (stopped(context) || !text_of(context, argv[0], &in) ||
		!text_of(context, argv[1], &what) || !text_of(context, argv[2], &by)) {
		return;
	}
	count = what.len == 0 ? 0 : occurrences(&in, &what);
	if (count == 0) {
		sqlite3_result_value(context, argv[0]);
		return;
	}
	size = in.len - count * what.len + count * by.len;
	if (size > BLX__QUERY_LENGTH_MAX) {
		sqlite3_result_error_toobig(context);
		return;
	}
	result = replaced(&in, &what, &by, size);
	if (result == NULL) {
		sqlite3_result_error_nomem(context);
		return;
	}
	sqlite3_result_text64(context, result, size, sqlite3_free, SQLITE_UTF8);
}

/* ---- glob, like ----------------------------------------------------------------- */

/* The pattern comes first: "text GLOB pattern" is glob(pattern, text). */
static void on_glob(sqlite3_context *context, int argc, sqlite3_value **argv)
{
	struct text pattern;
	struct text text;

	PRE(argc == 2);
	if (!text_of(context, argv[0], &pattern) || !text_of(context, argv[1], &text) ||
		!pattern_fits(context, "GLOB", pattern.len) || stopped(context)) {
		return;
	}
	sqlite3_result_int(context, sqlite3_strglob(pattern.bytes, text.bytes) == 0);
}

static void on_like(sqlite3_context *context, int argc, sqlite3_value **argv)
{
	struct text pattern;
	struct text text;
	struct text escape = {NULL, 0};

	PRE(argc == 2 || argc == 3);
	if (!text_of(context, argv[0], &pattern) || !text_of(context, argv[1], &text) ||
		(argc == 3 && !text_of(context, argv[2], &escape)) ||
		!pattern_fits(context, "LIKE", pattern.len) || stopped(context)) {
		return;
	}
	if (argc == 3 && (escape.len != 1 || (uint8_t)escape.bytes[0] >= 0x80)) {
		sqlite3_result_error(context, "ESCAPE takes one ASCII character", -1);
		return;
	}
	sqlite3_result_int(context, sqlite3_strlike(pattern.bytes, text.bytes,
					    argc == 3 ? (unsigned char)escape.bytes[0] : 0) == 0);
}

/* ---- trim with a set of characters ----------------------------------------------- */

/* Returns the length of the first character, including all continuation bytes that follow. */
static size_t character_len(const char *bytes, size_t len)
{
	size_t i = 1;

	PRE(len > 0);

	while (i < len && ((uint8_t)bytes[i] & 0xc0) == 0x80) {
		i++;
	}
	return i;
}

static bool set_has(const struct text *set, const char *character, size_t len)
{
	size_t i = 0;

	while (i < set->len) {
		size_t one = character_len(set->bytes + i, set->len - i);

		if (one == len && memcmp(set->bytes + i, character, len) == 0) {
			return true;
		}
		i += one;
	}
	return false;
}

static void trim_left(struct text *text, const struct text *set)
{
	while (text->len > 0) {
		size_t one = character_len(text->bytes, text->len);

		if (!set_has(set, text->bytes, one)) {
			break;
		}
		text->bytes += one;
		text->len -= one;
	}
}

static void trim_right(struct text *text, const struct text *set)
{
	while (text->len > 0) {
		size_t at = text->len - 1;

		while (at > 0 && ((uint8_t)text->bytes[at] & 0xc0) == 0x80) {
			at--;
		}
		if (!set_has(set, text->bytes + at, text->len - at)) {
			break;
		}
		text->len = at;
	}
}

static void trim(
	sqlite3_context *context, sqlite3_value **argv, const char *name, bool left, bool right)
{
	struct text text;
	struct text set;

	if (!text_of(context, argv[0], &text) || !text_of(context, argv[1], &set) ||
		!pattern_fits(context, name, set.len) || stopped(context)) {
		return;
	}
	if (left) {
		trim_left(&text, &set);
	}
	if (right) {
		trim_right(&text, &set);
	}
	sqlite3_result_text64(context, text.bytes, text.len, SQLITE_TRANSIENT, SQLITE_UTF8);
}

static void on_trim(sqlite3_context *context, int argc, sqlite3_value **argv)
{
	PRE(argc == 2);
	trim(context, argv, "trim", true, true);
}

static void on_ltrim(sqlite3_context *context, int argc, sqlite3_value **argv)
{
	PRE(argc == 2);
	trim(context, argv, "ltrim", true, false);
}

static void on_rtrim(sqlite3_context *context, int argc, sqlite3_value **argv)
{
	PRE(argc == 2);
	trim(context, argv, "rtrim", false, true);
}

int blx__query_functions(sqlite3 *db, struct blx__query_guard *guard)
{
	static const struct {
		const char *name;
		int args;
		void (*call)(sqlite3_context *context, int argc, sqlite3_value **argv);
	} ours[] = {{"instr", 2, on_instr}, {"replace", 3, on_replace}, {"glob", 2, on_glob},
		{"like", 2, on_like}, {"like", 3, on_like}, {"trim", 2, on_trim},
		{"ltrim", 2, on_ltrim}, {"rtrim", 2, on_rtrim}};
	int rc = SQLITE_OK;
	size_t i;

	for (i = 0; rc == SQLITE_OK && i < sizeof ours / sizeof ours[0]; i++) {
		rc = sqlite3_create_function_v2(db, ours[i].name, ours[i].args,
			SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS, guard, ours[i].call,
			NULL, NULL, NULL);
	}
	return rc;
}
