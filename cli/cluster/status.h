/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and prints the status of a member. */
#ifndef BLX_CLI_STATUS_H
#define BLX_CLI_STATUS_H

#include <blixard/blixard.h>
#include <jansson.h>
#include <stdbool.h>
#include <string.h>

struct ctx;

/* Reads the member's status, which the run owns. NULL: ctx->error says why. */
json_t *status_try(const struct ctx *ctx);
/* The same, but quits after an error. */
json_t *status_get(const struct ctx *ctx);
/* Parses a result of the library, and frees it. NULL: text is NULL, or no memory. */
json_t *status_take(char *text);
/* Parses a JSON object of the library, or quits. The run owns the result. */
json_t *status_parse(const struct ctx *ctx, const char *text);

/* Returns a text field, or "" if it is null or absent. Borrowed from the status. */
const char *status_text(const json_t *status, const char *key);

static inline bool status_is(const json_t *status, const char *key, const char *text)
{
	return strcmp(status_text(status, key), text) == 0;
}

static inline bool status_flag(const json_t *status, const char *key)
{
	return json_is_true(json_object_get(status, key));
}

/* Returns whether the field is there, and not null. */
static inline bool status_has(const json_t *status, const char *key)
{
	const json_t *value = json_object_get(status, key);

	return value != NULL && !json_is_null(value);
}

static inline bool status_has_text(const json_t *status, const char *key)
{
	return status_text(status, key)[0] != '\0';
}

/* Returns the number of items in a list field. */
static inline size_t status_count(const json_t *status, const char *key)
{
	return json_array_size(json_object_get(status, key));
}

static inline long long status_integer(const json_t *status, const char *key)
{
	return json_integer_value(json_object_get(status, key));
}

/* Returns a number field, or 0 if it is null or absent. */
static inline double status_number(const json_t *status, const char *key)
{
	return json_number_value(json_object_get(status, key));
}

void status_print_members(const struct ctx *ctx, const json_t *status);
/* Prints the work that stalled the member's loop, if any. */
void status_print_stalls(const struct ctx *ctx, const json_t *status);

#endif
