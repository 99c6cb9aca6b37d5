/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and prints the status of a member. */
#ifndef BLX_CLI_STATUS_H
#define BLX_CLI_STATUS_H

#include <blixard/blixard.h>
#include <jansson.h>
#include <stdbool.h>
#include <string.h>

struct ctx;
struct out_table;

/* Reads the member's status, which the caller releases. Returns 0 or the library's code. */
int status_read(blx_client *client, uint32_t timeout_ms, json_t **ret_status, blx_error *error);
/* Does the same, but prints the error and returns the exit code. */
int status_get(const struct ctx *ctx, json_t **ret_status);
/* Parses a result of the library, and frees it. NULL: text is NULL, or no memory. */
json_t *status_take(char *text);
/* Parses JSON text of the library. The caller releases the result. Returns 0 or the exit code. */
int status_parse(const struct ctx *ctx, const char *text, json_t **ret_json);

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

/* Returns a number field, or 0 if it is null or absent. */
static inline double status_number(const json_t *status, const char *key)
{
	return json_number_value(json_object_get(status, key));
}

/* Adds a text, a number or a truth value to the table, and "-" for anything else. */
void status_add_cell(struct out_table *table, const json_t *value);

/* A column of a table whose rows are JSON objects. */
struct status_column {
	const char *head; /* NULL ends the columns */
	const char *key;
	void (*add)(struct out_table *table, const json_t *value); /* NULL: status_add_cell() */
};

/* Prints a row for each object of the array. */
int status_print_rows(
	const struct ctx *ctx, const json_t *rows, const struct status_column *columns);
/* Adds an array of strings as "a,b", or "-" if it is empty. */
void status_add_names(struct out_table *table, const json_t *names);

/* Prints the fields that are neither objects nor arrays, one per line. */
int status_print_fields(const struct ctx *ctx, const json_t *status);
int status_print_members(const struct ctx *ctx, const json_t *status);
/* Prints the work that stalled the member's loop, if any. */
int status_print_stalls(const struct ctx *ctx, const json_t *status);

#endif
