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
	const char *key;  /* NULL: add gets the whole row */
	void (*add)(struct out_table *table, const json_t *value); /* NULL: status_add_cell() */
};

/* Prints a row for each object of the array. */
void status_print_rows(const json_t *rows, const struct status_column *columns);
/* out_show() for a table. The rows are the field key of root; NULL: root itself. */
int status_show_rows(
	const struct ctx *ctx, json_t *root, const char *key, const struct status_column *columns);
/* Adds a string, and an empty cell for anything else. */
void status_add_text(struct out_table *table, const json_t *text);
/* Adds an array of strings as "a,b", or "-" if it is empty. */
void status_add_names(struct out_table *table, const json_t *names);

/* Prints the fields that are neither objects nor arrays, one per line. */
void status_print_fields(const json_t *status);
void status_print_members(const struct ctx *ctx, const json_t *status);
/* Prints the work that stalled the member's loop, if any. */
void status_print_stalls(const struct ctx *ctx, const json_t *status);

#endif
