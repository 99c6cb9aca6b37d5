/* SPDX-License-Identifier: Apache-2.0 */
/* Loops that declare their variables. Each evaluates its container once, and takes NULL as empty.
 * The outer "for" runs once, so "break" works. */
#ifndef BLX_CLI_EACH_H
#define BLX_CLI_EACH_H

#include <stddef.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

struct each {
	const void *of;
	size_t i;
};

/* clang-format off */
/* NOLINTBEGIN(bugprone-macro-parentheses): the arguments are declared */
#define EACH(at, container) for (struct each at = {container}; at.of != NULL; at.of = NULL)

/* The items of a JSON array. */
#define FOREACH_ITEM(item, array) EACH(item##_at, array) \
	for (json_t *item; (item = json_array_get(item##_at.of, item##_at.i++)) != NULL;)

/* The fields of a JSON object. */
#define FOREACH_FIELD(key, value, object) \
	for (json_t *value, *key##_of = (json_t *)(object); key##_of != NULL; key##_of = NULL) \
		for (const char *key; key##_of != NULL; key##_of = NULL) \
			json_object_foreach(key##_of, key, value)

/* The entries of a blx_list. */
#define FOREACH_ENTRY(entry, list) EACH(entry##_at, list) \
	for (blx_list_entry entry = BLX_LIST_ENTRY_INIT; \
		blx_list_at(entry##_at.of, entry##_at.i++, &entry) == 0;)

/* The values of an option that may be repeated. */
#define FOREACH_VALUE(text, ctx, option) EACH(text##_at, &(ctx)->args) \
	for (const char *text; (text = opt_next(text##_at.of, option, &text##_at.i)) != NULL;)

#define FOREACH_VERB(one) \
	for (const struct verb *one, *const *one##_at = verbs; (one = *one##_at++) != NULL;)
/* NOLINTEND(bugprone-macro-parentheses) */
/* clang-format on */

#endif
