/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/path.h"

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/hex.h"

#include <stdio.h>
#include <string.h>

/* In a component, 0 is written 1 1 and 1 is written 1 2, so that 0 is free for the
 * separator. */
#define ESCAPE      1
#define ESCAPE_ZERO 1
#define ESCAPE_ONE  2

/* Maximum bytes of a path that a message shows. */
#define SHOWN_MAX 96

static int refuse(const char *path, size_t len, int code, const char *why, blx_error *error)
{
	return blx__error_set(error, code, "%.*s%s: %s", (int)(len < SHOWN_MAX ? len : SHOWN_MAX),
		path, len > SHOWN_MAX ? "..." : "", why);
}

/* The state of converting a path to a key. */
struct parse {
	const char *path;
	size_t len;
	size_t at;
	uint8_t *key;
	size_t key_len;
	size_t key_max;
	unsigned depth;
	bool wild;       /* a pattern: '*' is allowed */
	const char *why; /* the reason for refusing the path */
};

static void key_add(struct parse *parse, uint8_t byte)
{
	/* A byte that takes two bytes here took three characters in the path. A key is therefore
	 * never longer than its path, and the length of the path was checked. */
	INVARIANT(parse->key_len < parse->key_max);
	if (byte == 0 || byte == ESCAPE) {
		INVARIANT(parse->key_len + 2 <= parse->key_max);
		parse->key[parse->key_len++] = ESCAPE;
		parse->key[parse->key_len++] = byte == 0 ? ESCAPE_ZERO : ESCAPE_ONE;
		return;
	}
	parse->key[parse->key_len++] = byte;
}

/* Returns whether the byte stands for itself in a path. */
static bool is_plain(uint8_t c, bool first)
{
	return c >= 0x20 && c != 0x7f && c != '/' && c != '%' && c != '*' && !(c == '.' && first);
}

/* Parses a '*', or a "**" that is a whole component. */
static void parse_star(struct parse *parse, bool first)
{
	size_t end = parse->at + 2;
	bool two = first && end <= parse->len && parse->path[parse->at + 1] == '*' &&
		   (end == parse->len || parse->path[end] == '/');

	INVARIANT(parse->key_len + 2 <= parse->key_max);
	parse->key[parse->key_len++] = ESCAPE;
	parse->key[parse->key_len++] = two ? BLX__KEY_ANY_DEPTH : BLX__KEY_ANY_BYTES;
	parse->at += two ? 2 : 1;
}

/* Parses one byte of a component, escaped or not. */
static void parse_byte(struct parse *parse, bool first)
{
	unsigned char c = (unsigned char)parse->path[parse->at];
	int high;
	int low;

	if (c == '%') {
		high = parse->at + 2 < parse->len
			       ? blx__hex_digit_any_case(parse->path[parse->at + 1])
			       : -1;
		low = high >= 0 ? blx__hex_digit_any_case(parse->path[parse->at + 2]) : -1;
		if (low < 0) {
			parse->why = "'%' must be followed by two hexadecimal digits; "
				     "write %25 for "
				     "the character itself";
			return;
		}
		parse->at += 3;
		key_add(parse, (uint8_t)(high * 16 + low));
		return;
	}
	if (c < 0x20 || c == 0x7f) {
		parse->why = "control bytes must be written %XX";
	} else if (c == '*' && parse->wild) {
		parse_star(parse, first);
	} else if (c == '*') {
		parse->why = "'*' is for patterns; write %2A for the character itself";
	} else if (c == '.' && first) {
		parse->why = "a name may not begin with '.'; write %2E for the character "
			     "itself";
	} else {
		parse->at++;
		key_add(parse, c);
	}
}

/* Parses the bytes that stand for themselves: mostly all of a component. */
static void parse_plain(struct parse *parse, bool first)
{
	size_t at = parse->at;
	size_t len;

	while (at < parse->len && is_plain((uint8_t)parse->path[at], first && at == parse->at)) {
		at++;
	}
	len = at - parse->at;
	INVARIANT(len <= parse->key_max - parse->key_len);
	memcpy(parse->key + parse->key_len, parse->path + parse->at, len);
	parse->key_len += len;
	parse->at = at;
}

static void parse_component(struct parse *parse)
{
	size_t begin = parse->at;

	PRE(parse->at <= parse->len);

	if (++parse->depth > BLX_PATH_DEPTH_MAX) {
		parse->why = "deeper than 32 levels";
		return;
	}
	parse_plain(parse, true);
	while (parse->why == NULL && parse->at < parse->len && parse->path[parse->at] != '/') {
		parse_byte(parse, parse->at == begin);
		parse_plain(parse, false);
	}
	if (parse->why == NULL && parse->at == begin) {
		parse->why = "a name between two '/' is empty";
	}
}

/* Parses the components from parse->at on. Returns whether a '/' follows the last one. */
static bool parse_components(struct parse *parse)
{
	bool dir = false;

	while (parse->why == NULL && parse->at < parse->len) {
		if (parse->depth > 0) {
			INVARIANT(parse->key_len < parse->key_max);
			parse->key[parse->key_len++] = BLX__KEY_SEPARATOR;
		}
		parse_component(parse);
		if (parse->why == NULL && parse->at < parse->len) {
			parse->at++;
			dir = parse->at == parse->len;
		}
	}
	return dir;
}

static int parse_path(struct parse *parse, bool *ret_dir, blx_error *error)
{
	if (parse->len > BLX_PATH_LEN_MAX) {
		return refuse(parse->path, parse->len, BLX_ETOOBIG,
			"the path is longer than 1024 bytes", error);
	}
	if (parse->len == 0 || parse->path[0] != '/') {
		return refuse(parse->path, parse->len, BLX_EINVAL, "a path begins with '/'", error);
	}
	*ret_dir = parse_components(parse) || parse->len == 1;
	if (parse->why != NULL) {
		return refuse(parse->path, parse->len,
			parse->depth > BLX_PATH_DEPTH_MAX ? BLX_ETOOBIG : BLX_EINVAL, parse->why,
			error);
	}
	return 0;
}

/* Converts the usual path in one short loop: it is without escapes, and without a '/' at its end.
 * The key is one byte shorter. Returns false for any other path, valid or not. */
static bool parse_usual(const char *path, size_t len, uint8_t *key)
{
	unsigned depth = 1;
	bool first = true;
	size_t at;

	if (len == 0 || len > BLX_PATH_LEN_MAX || path[0] != '/') {
		return false;
	}
	for (at = 1; at < len; at++) {
		uint8_t c = (uint8_t)path[at];

		if ((c > '/' && c < 0x7f) || is_plain(c, first)) {
			key[at - 1] = c;
			first = false;
		} else if (c == '/' && !first) {
			key[at - 1] = BLX__KEY_SEPARATOR;
			first = true;
			depth++;
		} else {
			return false;
		}
	}
	return !first && depth <= BLX_PATH_DEPTH_MAX;
}

int blx__path_parse(const char *path, size_t len, uint8_t ret_key[BLX__KEY_LEN_MAX],
	size_t *ret_key_len, bool *ret_dir, blx_error *error)
{
	struct parse parse = {
		.path = path, .len = len, .at = 1, .key = ret_key, .key_max = BLX__KEY_LEN_MAX};
	bool dir = false;
	int rv = 0;

	if (parse_usual(path, len, ret_key)) {
		parse.key_len = len - 1;
	} else {
		rv = parse_path(&parse, &dir, error);
	}
	if (rv != 0) {
		return rv;
	}
	POST(parse.key_len < len); /* keys are shorter than their paths */
	*ret_key_len = parse.key_len;
	if (ret_dir != NULL) {
		*ret_dir = dir;
	}
	return 0;
}

int blx__path_parse_pattern(const char *text, size_t len, uint8_t ret_key[BLX__PATTERN_LEN_MAX],
	size_t *ret_key_len, blx_error *error)
{
	struct parse parse = {.path = text,
		.len = len,
		.at = 1,
		.key = ret_key,
		.key_max = BLX__PATTERN_LEN_MAX,
		.wild = true};
	bool dir = false;
	int rv = parse_path(&parse, &dir, error);

	if (rv == 0) {
		POST(parse.key_len <= BLX__PATTERN_LEN_MAX);
		*ret_key_len = parse.key_len;
	}
	return rv;
}

int blx__path_parse_name(const char *name, size_t len, uint8_t ret_key[BLX__KEY_LEN_MAX],
	size_t *ret_key_len, blx_error *error)
{
	struct parse parse = {
		.path = name, .len = len, .key = ret_key, .key_max = BLX__KEY_LEN_MAX};
	bool dir;

	if (len > BLX_PATH_LEN_MAX) {
		return refuse(name, len, BLX_ETOOBIG, "the name is longer than 1024 bytes", error);
	}
	dir = parse_components(&parse);
	if (len == 0 || dir) {
		parse.why = "not the name of a child";
	}
	if (parse.why != NULL) {
		return refuse(name, len, BLX_EINVAL, parse.why, error);
	}
	POST(parse.key_len <= len);
	*ret_key_len = parse.key_len;
	return 0;
}

/* ---- formatting ------------------------------------------------------------- */

/* Returns the byte of a component at key[*at], unescaped, and moves *at past it. */
static uint8_t component_byte(const uint8_t *key, size_t key_len, size_t *at)
{
	uint8_t c;

	PRE(*at < key_len);

	c = key[(*at)++];
	if (c == ESCAPE && *at < key_len) {
		c = key[(*at)++] == ESCAPE_ZERO ? 0 : 1;
	}
	return c;
}

size_t blx__path_format_name(const uint8_t *key, size_t key_len, char ret_name[BLX__PATH_TEXT_SIZE])
{
	static const char digits[] = "0123456789ABCDEF";
	size_t at = 0;
	size_t len = 0;
	bool first = true;

	while (at < key_len) {
		uint8_t c;

		if (key[at] == BLX__KEY_SEPARATOR) {
			at++;
			ret_name[len++] = '/';
			first = true;
			continue;
		}
		c = component_byte(key, key_len, &at);
		if (is_plain(c, first)) {
			ret_name[len++] = (char)c;
		} else {
			PRE(len + 3 < BLX__PATH_TEXT_SIZE);
			ret_name[len++] = '%';
			ret_name[len++] = digits[c >> 4];
			ret_name[len++] = digits[c & 15];
		}
		first = false;
		PRE(len < BLX__PATH_TEXT_SIZE);
	}
	ret_name[len] = '\0';
	return len;
}

size_t blx__path_format(const uint8_t *key, size_t key_len, char ret_path[BLX__PATH_TEXT_SIZE])
{
	char name[BLX__PATH_TEXT_SIZE];
	size_t len = blx__path_format_name(key, key_len, name);

	PRE(len + 1 < BLX__PATH_TEXT_SIZE);
	ret_path[0] = '/';
	memcpy(ret_path + 1, name, len + 1);
	return len + 1;
}

/* Returns the length of the key's path, including escapes. */
static size_t path_len_of(const uint8_t *key, size_t key_len)
{
	size_t at = 0;
	size_t len = 1;
	bool first = true;

	while (at < key_len) {
		bool is_separator = key[at] == BLX__KEY_SEPARATOR;

		len += is_plain(component_byte(key, key_len, &at), first) || is_separator ? 1 : 3;
		first = is_separator;
	}
	return len;
}

/* Returns whether the separators and escapes of the key are in order. */
static bool is_well_formed(const uint8_t *key, size_t key_len)
{
	unsigned depth = 1;
	size_t at;

	for (at = 0; at < key_len; at++) {
		uint8_t next;

		if (key[at] > ESCAPE) {
			continue;
		}
		next = at + 1 < key_len ? key[at + 1] : BLX__KEY_SEPARATOR;
		if (key[at] == BLX__KEY_SEPARATOR && at > 0 && next != BLX__KEY_SEPARATOR) {
			depth++;
		} else if (key[at] == ESCAPE && (next == ESCAPE_ZERO || next == ESCAPE_ONE)) {
			at++;
		} else {
			return false;
		}
	}
	return depth <= BLX_PATH_DEPTH_MAX;
}

/* Returns whether the 8 bytes have an escape, or two separators in a row. */
static inline bool has_unusual_bytes(const uint8_t *bytes)
{
	const uint64_t ones = UINT64_C(0x0101010101010101);
	uint64_t word = blx__load_u64(bytes);
	/* The top bit of each byte that is 0 or 1. */
	uint64_t low = ~(((word & 0x7e * ones) + 0x7e * ones) | word) & 0x80 * ones;

	return (low & (word << 7 | low << 8)) != 0;
}

/* Checks the usual key by words: it has no escapes, and is too short to be too deep. Returns false
 * for any other key, valid or not. */
static bool is_usual(const uint8_t *key, size_t key_len)
{
	size_t at;

	if (key_len < 8 || key_len > 2 * BLX_PATH_DEPTH_MAX || key[0] == BLX__KEY_SEPARATOR ||
		key[key_len - 1] == BLX__KEY_SEPARATOR) {
		return false;
	}
	for (at = 0; at < key_len - 8; at += 7) { /* each pair of bytes is in some word */
		if (has_unusual_bytes(key + at)) {
			return false;
		}
	}
	return !has_unusual_bytes(key + key_len - 8);
}

bool blx__key_valid(const uint8_t *key, size_t key_len)
{
	if (key_len > BLX__KEY_LEN_MAX ||
		!(is_usual(key, key_len) || is_well_formed(key, key_len))) {
		return false;
	}
	/* A byte takes at most three characters, so only a long key can have too long a path. */
	return 1 + 3 * key_len <= BLX_PATH_LEN_MAX || path_len_of(key, key_len) <= BLX_PATH_LEN_MAX;
}

int blx__key_compare(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len)
{
	size_t len = a_len < b_len ? a_len : b_len;
	int order = len > 0 ? memcmp(a, b, len) : 0;

	if (order != 0) {
		return order;
	}
	return (a_len > b_len) - (a_len < b_len);
}

bool blx__path_child(const char *dir, const char *name, char ret_path[BLX__PATH_TEXT_SIZE])
{
	return name != NULL && name[0] != '\0' && strchr(name, '/') == NULL &&
	       (size_t)snprintf(ret_path, BLX__PATH_TEXT_SIZE, "/%s/%s", dir, name) <
		       BLX__PATH_TEXT_SIZE;
}

int blx__key_child(const char *what, const char *dir, const char *name, struct blx__key *ret_key,
	blx_error *error)
{
	char path[BLX__PATH_TEXT_SIZE];

	if (!blx__path_child(dir, name, path)) {
		return blx__error_set(error, BLX_EINVAL,
			"%s \"%.80s\": the name must not be empty or contain \"/\"", what,
			name != NULL ? name : "");
	}
	return blx__path_parse(path, strlen(path), ret_key->bytes, &ret_key->len, NULL, error);
}

bool blx__key_get(struct blx__reader *reader, struct blx__key *ret_key)
{
	const uint8_t *bytes = blx__get_bytes(reader, BLX__KEY_LEN_MAX, &ret_key->len);

	if (bytes == NULL) {
		return false;
	}
	memcpy(ret_key->bytes, bytes, ret_key->len);
	return true;
}
