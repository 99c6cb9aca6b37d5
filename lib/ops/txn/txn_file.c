/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/txn/txn_file.h"

#include <blixard/parse.h>
#include <blixard/text.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct {
	const char *name;
	const char *args; /* p: path, v: value, n: number */
} kinds[] = {
	[TXN_IF_ABSENT] = {"if-absent", "p"},
	[TXN_IF_EXISTS] = {"if-exists", "p"},
	[TXN_IF_VALUE] = {"if-value", "pv"},
	[TXN_IF_REVISION] = {"if-rev", "pn"},
	[TXN_IF_VERSION] = {"if-version", "pn"},
	[TXN_IF_FIELDS] = {"if-fields", "pv"},
	[TXN_IF_CHILDREN] = {"if-children", "pn"},
	[TXN_IF_FEWER] = {"if-fewer", "pn"},
	[TXN_IF_MORE] = {"if-more", "pn"},
	[TXN_ALL] = {"all", ""},
	[TXN_ANY] = {"any", ""},
	[TXN_NONE] = {"none", ""},
	[TXN_END] = {"end", ""},
	[TXN_PUT] = {"put", "pv"},
	[TXN_PUT_WHILE] = {"put-while", "pv"},
	[TXN_RM] = {"rm", "p"},
	[TXN_RM_TREE] = {"rm-tree", "p"},
	[TXN_GET] = {"get", "p"},
	[TXN_ELSE] = {"else", ""},
};

#define KINDS (sizeof kinds / sizeof kinds[0])

/* The text being read. */
struct cursor {
	blx_reader *reader;
	size_t number;
	bool has_else;
	blx_error error;
};

const char *blx__txn_file_keyword(enum txn_kind kind)
{
	return kinds[kind].name;
}

static int fault_at(struct cursor *cursor, const char *what)
{
	return blx_reader_fail(cursor->reader, 0, what, NULL, NULL, &cursor->error);
}

static int no_memory(struct cursor *cursor)
{
	(void)fault_at(cursor, "out of memory");
	return BLX_ENOMEM;
}

static int take_token(struct cursor *cursor, const char *missing, char **ret_text, size_t *ret_len)
{
	const char *word;
	int rv = blx_reader_word(cursor->reader, BLX_TEXT_ARGUMENT, &word, ret_len, &cursor->error);

	if (rv != 0 || word == NULL) {
		return rv != 0 ? rv : fault_at(cursor, missing);
	}
	*ret_text = malloc(*ret_len + 1);
	if (*ret_text == NULL) {
		return no_memory(cursor);
	}
	memcpy(*ret_text, word, *ret_len + 1);
	return 0;
}

static int take_path(struct cursor *cursor, struct txn_line *line)
{
	size_t len = 0;
	int rv = take_token(cursor, "PATH is missing", &line->path, &len);

	if (line->path != NULL && strlen(line->path) != len) {
		return fault_at(cursor, "write a NUL in a path as %00");
	}
	return rv;
}

static int take_number(struct cursor *cursor, struct txn_line *line)
{
	char *text = NULL;
	size_t len = 0;
	int rv = take_token(cursor, "the number is missing", &text, &len);
	bool ok;

	if (text == NULL) {
		return rv;
	}
	errno = 0;
	line->revision = strtoull(text, NULL, 10);
	ok = len > 0 && strspn(text, "0123456789") == len && errno == 0;
	free(text);
	return ok ? 0 : fault_at(cursor, "the number must be decimal");
}

static int kind_of(struct cursor *cursor, const char *word, enum txn_kind *ret_kind)
{
	const char *names[] = {[KINDS] = "del", "delete", NULL}; /* of other tools, for rm */
	size_t i;

	for (i = 0; i < KINDS; i++) {
		if (strcmp(kinds[i].name, word) == 0) {
			*ret_kind = (enum txn_kind)i;
			return 0;
		}
		names[i] = kinds[i].name;
	}
	if (blx_parse_name(word, names, &i, NULL) != 0) {
		return blx_reader_fail(
			cursor->reader, 0, "unknown word", word, names, &cursor->error);
	}
	*ret_kind = i < KINDS ? (enum txn_kind)i : TXN_RM;
	return 0;
}

static int take_args(struct cursor *cursor, struct txn_line *line)
{
	const char *more = NULL;
	const char *arg;
	int rv = 0;

	for (arg = kinds[line->kind].args; rv == 0 && *arg != '\0'; arg++) {
		switch (*arg) {
		case 'p':
			rv = take_path(cursor, line);
			break;
		case 'v':
			rv = take_token(cursor, "VALUE is missing", &line->value, &line->value_len);
			break;
		default:
			rv = take_number(cursor, line);
			break;
		}
	}
	if (rv == 0) {
		rv = blx_reader_word(cursor->reader, BLX_TEXT_WORD, &more, NULL, &cursor->error);
	}
	if (more != NULL) {
		return fault_at(cursor, "too many arguments; write a value with spaces as \"...\"");
	}
	return rv;
}

/* Appends an empty line. It counts at once, so that blx__txn_file_finish() frees its fields. */
static struct txn_line *next_line(struct txn_file *file)
{
	if (file->count == file->room) {
		size_t room = file->room > 0 ? 2 * file->room : 32;
		struct txn_line *lines = reallocarray(file->lines, room, sizeof *lines);

		if (lines == NULL) {
			return NULL;
		}
		file->lines = lines;
		file->room = room;
	}
	file->lines[file->count] = (struct txn_line){0};
	return &file->lines[file->count++];
}

static void while_follow(struct txn_file *file, enum txn_kind kind)
{
	if (kind == TXN_PUT_WHILE) {
		file->while_depth = 1;
	} else if (file->while_depth > 0 && kind == TXN_END) {
		file->while_depth--;
	} else if (file->while_depth > 0 &&
		   (kind == TXN_ALL || kind == TXN_ANY || kind == TXN_NONE)) {
		file->while_depth++;
	}
}

static int parse_line(struct cursor *cursor, struct txn_file *file)
{
	struct txn_line *line;
	enum txn_kind kind = TXN_END;
	const char *word = NULL;
	int rv = blx_reader_word(cursor->reader, BLX_TEXT_WORD, &word, NULL, &cursor->error);

	if (word == NULL || (rv = kind_of(cursor, word, &kind)) != 0) {
		return rv;
	}
	if (kind == TXN_ELSE && cursor->has_else) {
		return fault_at(cursor, "a second else");
	}
	if (kind <= TXN_END && cursor->has_else && file->while_depth == 0) {
		return fault_at(cursor, "a guard after else");
	}
	if (kind > TXN_END && file->while_depth > 0) {
		return fault_at(cursor, "the conditions of put-while need an \"end\"");
	}
	line = next_line(file);
	if (line == NULL) {
		return no_memory(cursor);
	}
	cursor->has_else = cursor->has_else || kind == TXN_ELSE;
	line->kind = kind;
	line->number = cursor->number;
	line->of_while = file->while_depth > 0;
	while_follow(file, kind);
	return take_args(cursor, line);
}

int blx__txn_file_parse(
	const char *text, size_t len, struct txn_file *ret_file, char fault[TXN_FAULT_SIZE])
{
	struct cursor cursor = {.error = BLX_ERROR_INIT};
	const char *line = "";
	int rv = blx_reader_create(text, len, NULL, &cursor.reader, &cursor.error);

	*ret_file = (struct txn_file){0};
	while (rv == 0 && line != NULL) {
		rv = blx_reader_line(cursor.reader, &line, &cursor.number, &cursor.error);
		rv = rv != 0 || line == NULL ? rv : parse_line(&cursor, ret_file);
	}
	if (rv == 0 && ret_file->count == 0) {
		rv = blx_reader_fail(
			NULL, 0, "the transaction is empty", NULL, NULL, &cursor.error);
	}
	if (rv == 0 && ret_file->while_depth > 0) {
		rv = fault_at(&cursor, "the conditions of put-while need an \"end\"");
	}
	if (rv != 0) {
		(void)snprintf(fault, TXN_FAULT_SIZE, "%s", cursor.error.message);
		blx__txn_file_finish(ret_file);
	}
	blx_reader_free(cursor.reader);
	return rv;
}

void blx__txn_file_finish(struct txn_file *file)
{
	size_t i;

	for (i = 0; i < file->count; i++) {
		free(file->lines[i].path);
		free(file->lines[i].value);
	}
	free(file->lines);
	*file = (struct txn_file){0};
}
