/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Limits the cost of preparing a statement, from its text alone. SQLite copies a common table
 * expression to each place that names it. A chain of n expressions, each of which names the one
 * before twice, becomes 2^n copies, and SQLite does not check any limit meanwhile. This code
 * multiplies, over all definitions, how often their names occur. The product is never less than
 * the number of copies, because SQLite makes a copy only for a place that names the definition,
 * either in the statement or in a copy of another definition.
 */
#include "cluster/sql/query_impl.h"

#include "core/base/assert.h"
#include "core/base/c_locale.h"

#include <ctype.h>
#include <string.h>

struct token {
	const char *text;
	size_t len;
	char kind; /* 'n' a name or string, 0 the end, else the character */
};

struct lexer {
	const char *at;
	const char *end;
};

static bool is_name(char c)
{
	return isalnum((unsigned char)c) || c == '_' || c == '$' || (unsigned char)c >= 0x80;
}

/* Skips blanks and comments. */
static void lexer_skip(struct lexer *lexer)
{
	while (lexer->at < lexer->end) {
		size_t left = (size_t)(lexer->end - lexer->at);
		const char *close;

		if ((unsigned char)*lexer->at < 0x80 && isspace((unsigned char)*lexer->at)) {
			lexer->at++;
		} else if (left >= 2 && memcmp(lexer->at, "--", 2) == 0) {
			close = memchr(lexer->at, '\n', left);
			lexer->at = close != NULL ? close + 1 : lexer->end;
		} else if (left >= 2 && memcmp(lexer->at, "/*", 2) == 0) {
			close = memmem(lexer->at + 2, left - 2, "*/", 2);
			lexer->at = close != NULL ? close + 2 : lexer->end;
		} else {
			return;
		}
	}
}

/* Reads a quoted name. A doubled quote inside ends it here and begins another name, so no name
 * is missed. */
static struct token quoted(struct lexer *lexer, char quote)
{
	const char *from = lexer->at + 1;
	const char *close = memchr(from, quote, (size_t)(lexer->end - from));
	struct token token = {from, 0, 'n'};

	token.len = (size_t)((close != NULL ? close : lexer->end) - from);
	lexer->at = close != NULL ? close + 1 : lexer->end;
	return token;
}

static struct token lexer_next(struct lexer *lexer)
{
	struct token token;

	lexer_skip(lexer);
	if (lexer->at == lexer->end) {
		return (struct token){lexer->at, 0, 0};
	}
	switch (*lexer->at) {
	case '\'': /* SQLite accepts a string where only a name can be */
	case '"':
	case '`':
		return quoted(lexer, *lexer->at);
	case '[':
		return quoted(lexer, ']');
	default:
		break;
	}
	token = (struct token){lexer->at, 1, *lexer->at};
	if (is_name(*lexer->at)) {
		token.kind = 'n';
		while (token.len < (size_t)(lexer->end - lexer->at) &&
			is_name(lexer->at[token.len])) {
			token.len++;
		}
	}
	lexer->at += token.len;
	return token;
}

static bool token_is(const struct token *token, const char *word)
{
	return token->kind == 'n' && token->len == strlen(word) &&
	       blx__ascii_equal_nocase(token->text, word, token->len);
}

/* Counts how often the name occurs in the statement. */
static size_t names_of(const char *sql, size_t len, const struct token *name)
{
	struct lexer lexer = {sql, sql + len};
	struct token token;
	size_t count = 0;

	while ((token = lexer_next(&lexer)).kind != 0) {
		count += token.kind == 'n' && token.len == name->len &&
			 blx__ascii_equal_nocase(token.text, name->text, token.len);
	}
	return count;
}

/* Finds the next definition, "name [(columns)] AS [NOT] [MATERIALIZED] (", and returns its
 * name. The name is the token before AS, or the one before the parentheses that precede AS. */
static bool definition_next(struct lexer *lexer, struct token before[BLX__QUERY_NESTING_MAX],
	size_t *depth, struct token *last, struct token *ret_name)
{
	struct token closed = {NULL, 0, 0}; /* the token before the last closed parentheses */
	struct token token;

	while ((token = lexer_next(lexer)).kind != 0) {
		bool defines = token_is(&token, "as");
		struct token name = last->kind == ')' ? closed : *last;

		if (token.kind == '(' && *depth < BLX__QUERY_NESTING_MAX) {
			before[*depth] = *last;
			*depth += 1;
		} else if (token.kind == ')' && *depth > 0) {
			*depth -= 1;
			closed = before[*depth];
		}
		*last = token;
		if (defines && name.kind == 'n') {
			*ret_name = name;
			return true;
		}
	}
	return false;
}

/* True if a definition follows AS: a parenthesis, possibly after [NOT] MATERIALIZED. */
static bool opens_definition(struct lexer lexer)
{
	struct token token = lexer_next(&lexer);

	while (token_is(&token, "not") || token_is(&token, "materialized")) {
		token = lexer_next(&lexer);
	}
	return token.kind == '(';
}

bool blx__query_shape_fits(const char *sql, size_t len)
{
	struct token before[BLX__QUERY_NESTING_MAX];
	struct lexer lexer = {sql, sql + len};
	struct token last = {NULL, 0, 0};
	struct token name;
	uint64_t copies = 1;
	size_t depth = 0;

	PRE(sql != NULL || len == 0);
	while (definition_next(&lexer, before, &depth, &last, &name)) {
		if (opens_definition(lexer)) {
			size_t uses = names_of(sql, len, &name) - 1;

			copies *= uses > 1 ? uses : 1;
		}
		if (copies > BLX__QUERY_COPIES_MAX) {
			return false;
		}
	}
	return true;
}

bool blx__query_has_subquery(const char *sql, size_t len)
{
	struct lexer lexer = {sql, sql + len};
	struct token token;
	char before = 0;

	while ((token = lexer_next(&lexer)).kind != 0) {
		if (before == '(' && (token_is(&token, "select") || token_is(&token, "values") ||
					     token_is(&token, "with"))) {
			return true;
		}
		before = token.kind;
	}
	return false;
}
