/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Paths as people write them, and their keys. Pure.
 *
 * A path is '/' and components separated by '/'. In a component '/', '%', '*', bytes below
 * 0x20, 0x7f and a leading '.' are written %XX; every other byte stands for itself.
 *
 * A key consists of the components' bytes, separated by a 0 byte. Within a component the
 * byte 0 is written 1 1, and the byte 1 is written 1 2. Comparing keys as bytes therefore
 * gives the order of a walk through the tree, and everything below a directory is
 * contiguous. The root has the empty key. A key is never longer than its path.
 */
#ifndef BLX_STORE_PATH_H
#define BLX_STORE_PATH_H

#include "core/base/error.h"

#include <blixard/store.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define BLX__KEY_LEN_MAX BLX_PATH_LEN_MAX

/* Separates the components of a key. */
#define BLX__KEY_SEPARATOR 0

/* Buffer size for a path or a name in a list, with its NUL. The text of any valid key fits. */
#define BLX__PATH_TEXT_SIZE (BLX_PATH_LEN_MAX + 1)

/*
 * Converts a path to its key. BLX_EINVAL: the message has the path and the reason.
 * BLX_ETOOBIG: the path is longer or deeper than the limits. A trailing '/' does not change
 * the key; *ret_dir tells whether the path has one. ret_dir may be NULL.
 */
int blx__path_parse(const char *path, size_t len, uint8_t ret_key[BLX__KEY_LEN_MAX],
	size_t *ret_key_len, bool *ret_dir, blx_error *error);

/* Writes the canonical path of a valid key, terminated. Returns its length. */
size_t blx__path_format(const uint8_t *key, size_t key_len, char ret_path[BLX__PATH_TEXT_SIZE]);

/* Like blx__path_format() without the leading '/', for a key relative to a directory. */
size_t blx__path_format_name(
	const uint8_t *key, size_t key_len, char ret_name[BLX__PATH_TEXT_SIZE]);

/* Converts a name from blx__path_format_name(), with one or more components, to its key. */
int blx__path_parse_name(const char *name, size_t len, uint8_t ret_key[BLX__KEY_LEN_MAX],
	size_t *ret_key_len, blx_error *error);

/* Writes the path of the child name of the directory /dir. Neither argument has a leading
 * "/". Returns false if name is NULL, empty or contains a "/", or if the path would be too
 * long. */
bool blx__path_child(const char *dir, const char *name, char ret_path[BLX__PATH_TEXT_SIZE]);

struct blx__key {
	uint8_t bytes[BLX__KEY_LEN_MAX];
	size_t len;
};

/* Returns the key of such a child. BLX_EINVAL, BLX_ETOOBIG: the error begins with what and
 * contains the name, or is that of blx__path_parse(). */
int blx__key_child(const char *what, const char *dir, const char *name, struct blx__key *ret_key,
	blx_error *error);

/* Reads what blx__put_bytes() wrote of a key. After a failure, the key is empty. */
struct blx__reader;
bool blx__key_get(struct blx__reader *reader, struct blx__key *ret_key);

/* Wildcards in a pattern's key. Each follows a byte 1. ANY_BYTES stands for any bytes within
 * a component, ANY_DEPTH for any number of components. */
#define BLX__KEY_ANY_BYTES   3
#define BLX__KEY_ANY_DEPTH   4
#define BLX__PATTERN_LEN_MAX (2 * BLX_PATH_LEN_MAX)

/* Like blx__path_parse(), for a pattern. See kv/pattern.h. */
int blx__path_parse_pattern(const char *text, size_t len, uint8_t ret_key[BLX__PATTERN_LEN_MAX],
	size_t *ret_key_len, blx_error *error);

/* Returns whether blx__path_parse() could have produced the key. Use it for keys from
 * outside. The root is valid. */
bool blx__key_valid(const uint8_t *key, size_t key_len);

/* Compares keys as bytes. A key sorts before longer keys that begin with it. */
int blx__key_compare(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len);

/* Returns whether the key is at or below dir. */
static inline bool blx__key_is_within(
	const uint8_t *key, size_t key_len, const void *dir, size_t dir_len)
{
	return key_len >= dir_len && memcmp(key, dir, dir_len) == 0 &&
	       (dir_len == 0 || key_len == dir_len || key[dir_len] == BLX__KEY_SEPARATOR);
}

/* Returns whether the key belongs to the system's own namespace, "/:...". */
static inline bool blx__key_is_system(const uint8_t *key, size_t key_len)
{
	return key_len > 0 && key[0] == ':';
}

#endif
