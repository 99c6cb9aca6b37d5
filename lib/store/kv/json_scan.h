/* SPDX-License-Identifier: Apache-2.0 */
/* Scans the text of a JSON value token by token, for json.c. Invalid JSON sets bad, and all
 * functions return false from then on. */
#ifndef BLX_STORE_JSON_SCAN_H
#define BLX_STORE_JSON_SCAN_H

#include <stdbool.h>
#include <stddef.h>

struct blx__json_scan {
	const char *at;
	const char *end;
	unsigned depth;
	bool bad;
};

/* What to do with a string: copy its bytes, compare them, both or neither. */
struct blx__json_text {
	char *out; /* room bytes and a NUL; NULL: do not copy */
	size_t room;
	const char *same_as; /* NULL: do not compare */
	size_t same_len;
	size_t len; /* full length, including what did not fit into out */
	bool differs;
};

struct blx__json_scan blx__json_scan_of(const void *text, size_t len);

/* Skips white space and returns the next character; 0: at the end, or bad. */
char blx__json_next(struct blx__json_scan *scan);

/* Returns whether only white space is left and no error occurred. */
bool blx__json_done(struct blx__json_scan *scan);

/* Moves to element i, from 0, of an object or an array: skips the opening bracket or the
 * comma. At the end skips close and sets *ret_more to false. */
bool blx__json_enter(struct blx__json_scan *scan, char close, size_t i, bool *ret_more);

/* Reads the name of a field and its colon. */
bool blx__json_any_name(struct blx__json_scan *scan, struct blx__json_text *text);

/* The same, but a name with a NUL is an error. */
bool blx__json_name(struct blx__json_scan *scan, struct blx__json_text *text);

bool blx__json_string(struct blx__json_scan *scan, struct blx__json_text *text);
bool blx__json_skip_number(struct blx__json_scan *scan);

/* Skips a value of any kind. */
bool blx__json_skip(struct blx__json_scan *scan);

#endif
