/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads single fields of a JSON object in one pass over its text, without building a tree of
 * the whole value. The cost is therefore proportional to the length of the text, whatever a
 * client puts into it. The text must be an object by RFC 8259, in UTF-8, with at most
 * BLX__JSON_DEPTH_MAX levels. Pure.
 */
#ifndef BLX_STORE_JSON_H
#define BLX_STORE_JSON_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* Maximum nesting of objects and arrays. */
#define BLX__JSON_DEPTH_MAX 64

/* Maximum nesting of a value that is parsed into a tree. jansson recurses once for each level, and
 * its own limit of 2,048 overflows a stack of 128 KiB. */
#define BLX__JSON_TREE_DEPTH_MAX 128

/* Maximum length of a field name that can be looked up. */
#define BLX__JSON_NAME_MAX 255

/* Maximum length of a picked value. Longer texts and numbers are omitted. */
#define BLX__JSON_TEXT_MAX   1024
#define BLX__JSON_NUMBER_MAX 128

/*
 * Returns whether the text has each field of wanted, with an equal value. An object in
 * wanted is compared field by field in the same way; an array is compared as a whole. 1 and
 * 1.0 are different. A wanted field that occurs twice in the text is not equal. The call
 * modifies wanted, so use it only once. If out of memory, sets *ret_nomem and returns false.
 */
bool blx__json_has(const void *text, size_t len, json_t *wanted, bool *ret_nomem);

/*
 * Parses a text like json_loadb(). NULL: it is not valid JSON, or out of memory, which *ret_nomem
 * tells. Use this where all members must come to the same result: libjansson reports most failed
 * allocations as errors of the text.
 */
json_t *blx__json_parse(const void *text, size_t len, size_t flags, bool *ret_nomem);

/* Like json_loadb() and json_loads(), in every locale. */
json_t *blx__json_loadb(const void *text, size_t len, size_t flags);
json_t *blx__json_loads(const char *text, size_t flags);

/* Returns whether a parser could descend more than BLX__JSON_TREE_DEPTH_MAX levels. Does not
 * recurse, and accepts any bytes. */
bool blx__json_is_too_deep(const void *data, size_t len);

/*
 * Adds a field to the shape for blx__json_pick(). Names of nested fields are separated by
 * '.'. A new shape is an empty JSON object. Returns 0 or BLX_ENOMEM.
 */
int blx__json_shape_add(json_t *shape, const char *field);

/* Like json_dumps(), but the result must be freed with blx__free(), because the host may
 * have set another allocator for jansson. NULL: out of memory, or root is NULL. */
char *blx__json_text(const json_t *root, size_t flags);

/* Returns an object with the fields of the shape that exist and are neither array nor
 * object. *ret_json is NULL if the text is not a JSON object. BLX_ENOMEM. */
int blx__json_pick(const void *text, size_t len, const json_t *shape, json_t **ret_json);

#endif
