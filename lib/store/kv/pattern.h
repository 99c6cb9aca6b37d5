/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Patterns of paths. A pattern is a path in which '*' matches any bytes within a component,
 * even none, and a component "**" matches any number of components, even none. A pattern is
 * plain memory and needs no cleanup. Pure.
 */
#ifndef BLX_STORE_PATTERN_H
#define BLX_STORE_PATTERN_H

#include "core/base/error.h"
#include "store/kv/path.h"

struct blx__pattern {
	uint8_t key[BLX__PATTERN_LEN_MAX];
	size_t key_len;
	size_t fixed_len; /* length before the first '*'. Every match begins with these bytes,
			   * except perhaps for the separator at their end before a "**" */
};

/* Returns the codes and messages of blx__path_parse(). */
int blx__pattern_parse(
	const char *text, size_t len, struct blx__pattern *ret_pattern, blx_error *error);

/* Returns whether the pattern matches the key. Adds the work to *steps, a few nanoseconds
 * each. The work is at most a small multiple of the lengths of key and pattern; with a "**",
 * for each component of the key. */
bool blx__pattern_matches_in(
	const struct blx__pattern *pattern, const uint8_t *key, size_t key_len, uint64_t *steps);

static inline bool blx__pattern_matches(
	const struct blx__pattern *pattern, const uint8_t *key, size_t key_len)
{
	uint64_t steps = 0;

	return blx__pattern_matches_in(pattern, key, key_len, &steps);
}

enum blx__part_kind { BLX__PART_LITERAL, BLX__PART_STARRED, BLX__PART_ANY_DEPTH };

/* A component of a pattern. */
struct blx__pattern_part {
	uint8_t kind;   /* enum blx__part_kind */
	uint16_t begin; /* if starred: bytes before the first star, */
	uint16_t end;   /* and after the last one */
};

struct blx__pattern_part blx__pattern_part_of(const uint8_t *component, size_t len);

/* Returns whether the pattern has a '*'. *ret_len is the length of the key of the directory that
 * has all matches in it, with which the pattern begins; without a '*', of the only match. */
bool blx__pattern_dir(const struct blx__pattern *pattern, size_t *ret_len);

/* Returns whether the pattern matches the key and everything below it, because the rest of it is a
 * "**". */
bool blx__pattern_covers(const struct blx__pattern *pattern, const uint8_t *key, size_t key_len);

/* Returns whether the pattern matches the key or could match anything below it. */
bool blx__pattern_reaches(const struct blx__pattern *pattern, const uint8_t *key, size_t key_len);

#endif
