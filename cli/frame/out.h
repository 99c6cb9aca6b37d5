/* SPDX-License-Identifier: Apache-2.0 */
/* Prints results on standard output. Stdio buffers them; out_finish() flushes, and returns exit
 * code 1 if anything could not be written. */
#ifndef BLX_CLI_OUT_H
#define BLX_CLI_OUT_H

#include <blixard/store.h>
#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

struct ctx;

/* Prints a line of JSON. Takes ownership of root. NULL counts as out of memory. */
int out_json(const struct ctx *ctx, json_t *root);
/* Prints root as JSON, or else by print. The run then owns root. */
int out_show(
	const struct ctx *ctx, json_t *root, void (*print)(const struct ctx *, const json_t *));
/* out_json(), or else one out_printf(). */
__attribute__((format(printf, 3, 4))) int out_result(
	const struct ctx *ctx, json_t *root, const char *format, ...);
/* Prints like printf(), but escapes like out_printable(), except a newline that ends the format. */
__attribute__((format(printf, 1, 2))) void out_printf(const char *format, ...);
/* Prints the revision of a write to the path. */
int out_revision(const struct ctx *ctx, const char *path, uint64_t revision);
/* Reports the success of a verb without other output: an object with JSON, nothing otherwise. */
int out_done(const struct ctx *ctx);
/* Flushes the output. Prints a message and returns exit code 1 if the write fails. */
int out_finish(const struct ctx *ctx, int exit_code);

/* Prints bytes as text on one line, escaped by blx_text_escape(). */
void out_printable(FILE *to, const void *bytes, size_t len);

/* Prints a value and a newline: escaped at a terminal, and otherwise exactly, followed by end. */
void out_value(const void *bytes, size_t len, const char *end);

/* Returns whether text contains part, to avoid printing it twice. Use it for wording only:
 * behaviour depends on codes. */
bool out_says(const char *text, const char *part);

/* The same for text that ends with a NUL. */
void out_text(FILE *to, const char *text);
/* The same for text of several lines; keeps the newlines. */
void out_lines(FILE *to, const char *text);

/* Returns the text as a JSON string, with invalid UTF-8 as %XX, like in a path. */
json_t *out_json_text(const char *text);

/* These take ownership of their JSON arguments, and return the first one. NULL, as an argument or
 * as the result, means out of memory. So a chain of them needs no checks before out_json(). */
json_t *out_json_append(json_t *array, json_t *value);
json_t *out_json_add(json_t *object, const char *name, json_t *value);
json_t *out_json_add_number(json_t *object, const char *name, uint64_t number);
/* Adds "value", or "value_base64" if the bytes are not UTF-8. */
json_t *out_json_add_value(json_t *object, const void *bytes, size_t len);
/* Adds nothing if text is NULL. */
json_t *out_json_add_text(json_t *object, const char *name, const char *text);
/* Adds "revisions" if the list is merged from groups. */
json_t *out_json_revisions(json_t *object, const blx_list *list);

/* Rows of cells, printed in columns. */
struct out_table {
	size_t columns;
	char **cells; /* owned */
	size_t count;
	size_t room;
	bool failed;     /* out of memory */
	bool hides_last; /* the last column is not printed */
};

/* Returns a table with a first row of heads, which end with NULL. */
__attribute__((sentinel)) struct out_table out_table_of(const char *head, ...);
/* Copies text into the next cell. */
void out_table_add(struct out_table *table, const char *text);
void out_table_add_bytes(struct out_table *table, const void *bytes, size_t len);
void out_table_add_number(struct out_table *table, uint64_t number);
__attribute__((format(printf, 2, 3))) void out_table_addf(
	struct out_table *table, const char *format, ...);
/* Adds a row of two cells, unless text is empty. */
void out_table_add_field(struct out_table *table, const char *name, const char *text);
/* Frees the table without printing it. */
void out_table_discard(struct out_table *table);
/* Prints and frees the table. out_finish() reports a lack of memory. */
void out_table_print(struct out_table *table);
/* The same to any stream. False: out of memory. */
bool out_table_write(FILE *to, struct out_table *table);

/* Prints root as JSON, or else the table, and frees both. */
int out_either(const struct ctx *ctx, json_t *root, struct out_table *table);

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
/* Adds a string as it is, an empty cell for null, and anything else as JSON. */
void status_add_json(struct out_table *table, const json_t *value);
/* Adds an array of strings as "a,b", or "-" if it is empty. */
void status_add_names(struct out_table *table, const json_t *names);

/* Prints the fields that are neither objects nor arrays, one per line. */
void status_print_fields(const json_t *status);

/* ---- colour.c ---- */

/* Colours for terminals. A colour only stresses what the text says anyway. */

enum colour { COLOUR_NONE, COLOUR_GOOD, COLOUR_WARN, COLOUR_BAD };

/* Returns whether the stream is a terminal that understands escape sequences. */
bool colour_is_terminal(FILE *to);
/* Sets the colour of the next text; COLOUR_NONE ends it. Prints nothing unless the stream is such a
 * terminal, nor if NO_COLOR is set and not empty (no-color.org). */
void colour_set(FILE *to, enum colour colour);
/* Prints the text in a colour. The text must have no control bytes. */
void colour_print(FILE *to, enum colour colour, const char *text);
/* Returns the colour of a state, a health or a severity, such as "Failed". */
enum colour colour_of_state(const char *state);

/* ---- progress.c ---- */

/* The progress bar: one line on standard error. It appears after a second, only on a terminal and
 * not with -o json. A thread draws it, because the verb may wait in the library meanwhile. The
 * process has one bar. */

/* Starts the clock, unless it runs already. The bar has no end until progress_set() gives one. */
void progress_begin(const struct ctx *ctx);
/* total 0: unknown. unit is a constant, such as "MiB". Safe from any thread. */
void progress_set(uint64_t done, uint64_t total, const char *unit);
/* Prints a line as hint() does, unless it equals the previous one since progress_begin(). */
__attribute__((format(printf, 2, 3))) void progress_line(
	const struct ctx *ctx, const char *format, ...);
/* Erases the bar for good. Call it before other output. Errors and out_done() do. */
void progress_end(void);

/* Erases the bar, and keeps it away until progress_release(), for a line in between. */
void progress_hold(void);
void progress_release(void);

#endif
