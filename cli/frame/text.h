/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints bytes and JSON as text that is safe for a terminal. A verb prints from the JSON of its
 * "-o json" by a template, which is literal text with these parts:
 *
 *	{key}       a field: a string, a count, "yes" or "no", or the items of a list as "a,b".
 *	            {a.b} is a field of a field, {list.0} the first item, {list.-1} the last one,
 *	            and {} the whole value
 *	{key:FORM}  json; count, of a list; list, as "a, b"; fN, with N decimals; msN, likewise,
 *	            microseconds as milliseconds; s, milliseconds as seconds, rounded up; utc, of
 *	            milliseconds since 1970; none, which prints nothing
 *	[A|B]       the first alternative whose fields are all set; nothing if there is none.
 *	            null, false, 0, "" and an empty list are not set
 *	{+key}      a field that counts as set unless it is null or absent
 *	{#key}      any number, which always counts as set; 0 if it is absent
 *	{?key}, {!key}, {key=TEXT}  print nothing, and count as set if the field is set, is not
 *	            set, or prints as TEXT
 */
#ifndef BLX_CLI_TEXT_H
#define BLX_CLI_TEXT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

/* Whether output was lost for lack of memory. out_finish() reports it. */
extern bool out_is_truncated;

/* Returns whether a word is one of a list such as "a b c". */
bool is_among(const char *word, const char *list);

/* Returns bytes as text on one line, escaped by blx_text_escape(). The caller frees it. */
char *out_escaped(const void *bytes, size_t len);
/* These print such text. out_lines() keeps the newlines. */
void out_printable(FILE *to, const void *bytes, size_t len);
void out_text(FILE *to, const char *text);
void out_lines(FILE *to, const char *text);

/* Prints a template on standard output, for a value or for each item of a list. */
void out_fill(const json_t *value, const char *template);
void out_fill_each(const json_t *list, const char *template);
void out_fill_to(FILE *to, const json_t *value, const char *template);
/* Returns the text instead. The caller frees it. NULL: out of memory. */
char *out_filled(const json_t *value, const char *template);

#endif
