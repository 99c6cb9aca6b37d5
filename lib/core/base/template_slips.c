/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/template_slips.h"

#include <stdio.h>
#include <string.h>

#define WORD_CHARS "abcdefghijklmnopqrstuvwxyz_"
#define NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

static bool is_among(const char *word, size_t len, const char *const *words)
{
	while (*words != NULL && (strlen(*words) != len || memcmp(*words, word, len) != 0)) {
		words++;
	}
	return *words != NULL;
}

/* Configurations have braces and placeholders of their own, such as {port} of Caddy. So a word in
 * single braces counts only in a range, unless it has the arguments of a tag. Returns its length.
 */
static size_t broken_tag_len(const struct blx__template_text *text, const char *brace)
{
	static const char *const fields[] = {"endpoint", "address", "port", "port_name", "service",
		"instance", "node", "else", NULL};
	static const char *const named[] = {"range", "value", "port", NULL};
	const char *word = brace + 1 + strspn(brace + 1, " {");
	size_t len = strspn(word, WORD_CHARS);
	const char *rest = word + len + strspn(word + len, " ");
	const char *close = rest + strspn(rest, WORD_CHARS NAME_CHARS "-. ");
	bool is_doubled = memchr(brace + 1, '{', (size_t)(word - brace - 1)) != NULL;

	if (close >= text->end || *close != '}') {
		return 0;
	}
	is_doubled = is_doubled || close[1] == '}';
	if (close == rest ? is_among(word, len, fields) && (text->is_in_range || is_doubled)
			  : rest > word + len && is_among(word, len, named) &&
				    (word == brace + 1 || is_doubled)) {
		return (size_t)(close + 1 - brace) + (close[1] == '}');
	}
	return 0;
}

static bool describe_variable(const char *dollar, char ret_cause[BLX_ERROR_MESSAGE_SIZE])
{
	const char *name = dollar + 1 + (dollar[1] == '{');
	size_t len = strspn(name, NAME_CHARS);

	if (strncmp(name, "BLIXARD_", strlen("BLIXARD_")) != 0) {
		return false;
	}
	(void)snprintf(ret_cause, BLX_ERROR_MESSAGE_SIZE,
		"nothing replaces %.*s in a template; write %s, or {{\"$\"}} for its dollar if the "
		"program replaces it",
		(int)(name - dollar) + (int)(len < 60 ? len + (name[len] == '}') : 60), dollar,
		strncmp(name, "BLIXARD_PORT", strlen("BLIXARD_PORT")) == 0 ? "{{port NAME}}"
		: strncmp(name, "BLIXARD_FILE", strlen("BLIXARD_FILE")) == 0
			? "the path, a relative one, or {{value NAME}} for the content"
			: "the value");
	return true;
}

const char *blx__template_find_slip(
	const struct blx__template_text *text, char ret_cause[BLX_ERROR_MESSAGE_SIZE])
{
	for (const char *at = text->begin; at < text->end; at++) {
		bool is_variable = at > text->begin && at[-1] == '$'; /* as ${port} of a shell */
		size_t len = *at == '{' && !is_variable ? broken_tag_len(text, at) : 0;

		if (len > 0) {
			(void)snprintf(ret_cause, BLX_ERROR_MESSAGE_SIZE,
				"%.*s is copied as it is, because a tag has two braces on each "
				"side; write {{\"{\"}} for its brace if that is meant",
				(int)(len < 80 ? len : 80), at);
			return at;
		}
		if (*at == '$' && text->is_of_service && describe_variable(at, ret_cause)) {
			return at;
		}
		at += *at == '{' ? strspn(at + 1, " {") : 0;
	}
	return NULL;
}
