/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prints bytes and JSON as text that is safe for a terminal. A verb prints from the JSON of its
 * "-o json" by a template, which is literal text with these parts:
 *
 *	{key}       a field: a string, a count, "yes" or "no", or the items of a list as "a,b";
 *	            nothing if it is null or absent. {a.b} is a field of a field, {list.0} the
 *	            first item, {list.-1} the last one, and {} the whole value
 *	{key:FORM}  json; count, of a list; list, as "a, b"; fN, with N decimals; msN, likewise,
 *	            microseconds as milliseconds; s, milliseconds as seconds, rounded up; utc, of
 *	            milliseconds since 1970. For the last four, an absent field is 0
 *
 * A template has no conditions: write those in C. tests/docs/templates.py checks each key against
 * docs/schema.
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
/* Prints a label and the text on standard output, unless the text is empty. */
void out_labelled(const char *label, const char *text);

/* Prints a template on standard output, for a value or for each item of a list. */
void out_fill(const json_t *value, const char *template);
void out_fill_each(const json_t *list, const char *template);
void out_fill_to(FILE *to, const json_t *value, const char *template);
/* Returns the text instead. The caller frees it. NULL: out of memory. */
char *out_filled(const json_t *value, const char *template);

#endif
