/* SPDX-License-Identifier: Apache-2.0 */
/* Prints results on standard output. Stdio buffers them; out_finish() flushes, and returns exit
 * code 1 if anything could not be written. */
#ifndef BLX_CLI_OUT_H
#define BLX_CLI_OUT_H

#include "text.h"

#include <blixard/store.h>
#include <stdint.h>

struct ctx;

/* Formats the arguments of a function that takes "format, ..." into an array. */
#define FORMAT_INTO(array, format)                                                                 \
	do {                                                                                       \
		va_list args;                                                                      \
		va_start(args, format);                                                            \
		(void)vsnprintf(array, sizeof(array), format, args);                               \
		va_end(args);                                                                      \
	} while (0)

/* Prints a line of JSON. Takes ownership of root. NULL counts as out of memory. */
int out_json(const struct ctx *ctx, json_t *root);
/* Prints root as JSON, or else by print. The run then owns root. */
int out_show(
	const struct ctx *ctx, json_t *root, void (*print)(const struct ctx *, const json_t *));
/* out_json(), or else out_fill(). */
int out_say(const struct ctx *ctx, json_t *root, const char *template);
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

/* Prints a value and a newline: escaped at a terminal, and otherwise exactly, followed by end. */
void out_value(const void *bytes, size_t len, const char *end);

/* Returns whether text contains part, to avoid printing it twice. Use it for wording only:
 * behaviour depends on codes. */
bool out_says(const char *text, const char *part);

/* Returns the text as a JSON string, with invalid UTF-8 as %XX, like in a path. */
json_t *out_json_text(const char *text);
/* The same, but null for NULL and for the empty string. */
json_t *out_json_or_null(const char *text);

/* These take ownership of their JSON arguments, and return the first one. NULL, as an argument or
 * as the result, means out of memory. So a chain of them needs no checks before out_json(). */
json_t *out_json_append(json_t *array, json_t *value);
json_t *out_json_add(json_t *object, const char *name, json_t *value);
json_t *out_json_add_number(json_t *object, const char *name, uint64_t number);
/* Adds "value", or "value_base64" if the bytes are not UTF-8. */
json_t *out_json_add_value(json_t *object, const void *bytes, size_t len);
/* Adds nothing if text is NULL. */
json_t *out_json_add_text(json_t *object, const char *name, const char *text);
/* These two keep the bytes as they are unless the output is JSON, so that a template shows them. */
json_t *out_add_value(const struct ctx *ctx, json_t *object, const void *bytes, size_t len);
json_t *out_add_text(const struct ctx *ctx, json_t *object, const char *name, const char *text);
/* Adds "revisions" if the list is merged from groups. */
json_t *out_json_revisions(json_t *object, const blx_list *list);

/* ---- table.c ---- */

/* Rows of cells, printed in columns. */
struct out_table {
	size_t columns;
	json_t *cells;   /* owned: escaped strings */
	bool hides_last; /* the last column is not printed */
};

/* A column of a table whose rows are JSON objects, or a row of a table of fields. */
struct status_column {
	const char *head; /* NULL ends the columns */
	const char *cell; /* a template, or the key of a field that is "-" unless it is scalar */
	void (*add)(struct out_table *table, const json_t *row); /* in place of cell */
	const char *if_empty; /* stands for a cell without text */
};

/* Returns a table with a first row of heads, which end with NULL. */
__attribute__((sentinel)) struct out_table out_table_of(const char *head, ...);
/* These copy text into the next cell. */
void out_table_add(struct out_table *table, const char *text);
void out_table_add_bytes(struct out_table *table, const void *bytes, size_t len);
__attribute__((format(printf, 2, 3))) void out_table_addf(
	struct out_table *table, const char *format, ...);
/* cell: as in struct status_column; the key "" is the row itself. */
void out_table_fill(struct out_table *table, const json_t *row, const char *cell);
/* These add rows of two cells, and leave out those without text. */
void out_table_add_field(struct out_table *table, const char *name, const char *text);
void out_table_add_fields(
	struct out_table *table, const json_t *root, const struct status_column *fields);
/* These print and free the table. */
void out_table_print(struct out_table *table);
void out_table_write(FILE *to, struct out_table *table);

/* Returns a table with a row for each item of an array, or for each field of an object. A column
 * without a cell has the name of that field. */
struct out_table status_table(const json_t *rows, const struct status_column *columns);
void status_print_rows(const json_t *rows, const struct status_column *columns);
/* Prints an empty line and the table, unless it has no rows. */
void status_print_more(const json_t *rows, const struct status_column *columns);
/* out_show() for a table. The rows are the field key of root; NULL: root itself. */
int status_show_rows(
	const struct ctx *ctx, json_t *root, const char *key, const struct status_column *columns);
/* Prints the fields that are no arrays, one per line. add_object makes the cell of those
 * that are objects; NULL leaves them out. */
void status_print_fields(
	const json_t *status, void (*add_object)(struct out_table *table, const json_t *object));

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
/* Returns a number that each progress_line() increases. */
uint64_t progress_lines(void);
/* Prints what a wait waits for, if that is news. lines is progress_lines() from before the cause
 * was read: a cause never follows the line about a later state. */
void progress_cause(const struct ctx *ctx, uint64_t lines, const char *line);
/* Returns whether progress_cause() has got a cause since progress_begin(). A wait that succeeds
 * must then say so, or its last line would be a cause. */
bool progress_has_cause(void);
/* Erases the bar for good. Call it before other output. Errors and out_done() do. */
void progress_end(void);
/* Prints a line on standard error, which the bar then follows. */
void progress_interrupt(const char *line);

#endif
