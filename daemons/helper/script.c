/* SPDX-License-Identifier: Apache-2.0 */
#include "script.h"

#include "core/base/mem.h"

#include <string.h>

/* microvm.nix appends the output of microvm.extraArgsScript by this variable. */
#define EXTRA_VARIABLE "runtime_args="
#define EXTRA_WORD     "${runtime_args:-}"
#define INCOMING       "blixard-incoming"

static const char *next_line(const char *line)
{
	line += strcspn(line, "\n");
	return line + strspn(line, " \t\n");
}

static bool begins_with(const char *text, const char *start)
{
	return strncmp(text, start, strlen(start)) == 0;
}

/* "exec 3<>/dev/tap5" only opens a file. */
static bool is_exec(const char *line)
{
	return begins_with(line, "exec ") &&
	       strchr("<>", line[5 + strspn(line + 5, " 0123456789")]) == NULL;
}

/* Returns the end of the script if it has none. */
static const char *last_exec(const char *script)
{
	const char *found = script + strlen(script);

	for (const char *line = script + strspn(script, " \t\n"); *line != 0;
		line = next_line(line)) {
		found = is_exec(line) ? line : found;
	}
	return found;
}

static bool has_before(const char *from, const char *end, const char *text)
{
	return memmem(from, (size_t)(end - from), text, strlen(text)) != NULL;
}

/* Returns whether microvm.nix's variable is empty, or only makes QEMU wait for a migration. */
static bool check_preamble(const char *script, const char *command, struct facts *facts)
{
	bool is_harmless = false;

	for (const char *line = script; line < command; line = next_line(line)) {
		const char *end = line + strcspn(line, "\n");

		if (begins_with(line, "cd ") || begins_with(line, "pushd ")) {
			facts_doubt(facts, "its script changes the directory");
		} else if (is_exec(line)) {
			facts_doubt(facts, "its script has more than one command line");
		} else if (begins_with(line, EXTRA_VARIABLE)) {
			is_harmless = line + strlen(EXTRA_VARIABLE) == end ||
				      has_before(line, end, INCOMING ")");
		}
	}
	return is_harmless;
}

/* Removes the quotes of the shell word at *at, in place, and moves *at behind it. Returns its
 * length. */
static size_t unquote_word(char **at)
{
	char *from = *at;
	char *to = *at;
	char quote = 0;
	size_t depth = 0; /* of "$(" */
	size_t len;

	for (; *from != 0 && (quote != 0 || depth > 0 || strchr(" \t\n", *from) == NULL); from++) {
		if (*from == quote || (quote == 0 && (*from == '\'' || *from == '"'))) {
			quote = quote == 0 ? *from : 0;
		} else if (*from == '\\' && quote != '\'' && from[1] != 0) {
			*to = *++from;
			to += *from != '\n';
		} else {
			depth += quote == 0 && begins_with(from, "$(");
			depth -= quote == 0 && depth > 0 && *from == ')';
			*to++ = *from;
		}
	}
	len = (size_t)(to - *at);
	*at = from;
	return len;
}

/* An empty word in quotes is an argument. A backslash that continues the line is none. */
static void split(char *at, json_t *words, struct facts *facts)
{
	while (*at != 0 && *at != '\n' && *at != '#') {
		const char *word = at;
		bool is_quoted = *at != '\\';
		size_t len = unquote_word(&at);

		if ((len > 0 || is_quoted) &&
			json_array_append_new(words, json_stringn(word, len)) != 0) {
			facts_doubt(facts, "an argument is not UTF-8");
		}
		at += strspn(at, " \t");
	}
}

static bool word_ends_with(const json_t *words, size_t i, const char *end)
{
	const char *word = json_string_value(json_array_get(words, i));

	return word != NULL && strlen(word) >= strlen(end) &&
	       strcmp(word + strlen(word) - strlen(end), end) == 0;
}

/* Removes "exec -a NAME", and the program that gives StratoVirt a terminal. */
static void remove_prefix(json_t *words)
{
	const char *second = json_string_value(json_array_get(words, 1));
	size_t count = second != NULL && strcmp(second, "-a") == 0 ? 3 : 1;

	for (count += word_ends_with(words, count, "/unbuffer"); count > 0; count--) {
		(void)json_array_remove(words, 0);
	}
}

json_t *script_command(const char *script, struct facts *facts)
{
	const char *command = last_exec(script);
	bool is_harmless = check_preamble(script, command, facts);
	BLX__CLEANUP_FREE char *copy = blx__strdup(command);
	json_t *words = copy != NULL ? json_array() : NULL;

	if (words == NULL) {
		return NULL;
	}
	split(copy, words, facts);
	remove_prefix(words);
	if (json_array_size(words) == 0) {
		facts_doubt(facts, "its script has no line \"exec HYPERVISOR ...\"");
	}
	for (size_t i = json_array_size(words); i-- > 1;) {
		bool is_extra = word_ends_with(words, i, EXTRA_WORD);

		if (is_extra && !is_harmless) {
			facts_doubt(facts, "a script computes some arguments (extraArgsScript)");
		}
		if (is_extra || word_ends_with(words, i, INCOMING ")")) {
			(void)json_array_remove(words, i);
		}
	}
	return words;
}

/* A wrong yes costs only a clear message: the hypervisor then fails for want of the image. */
bool script_creates(const char *script, const char *path)
{
	static const char *const tools[] = {"touch ", "truncate ", "fallocate ", "qemu-img create"};
	const char *command = last_exec(script);
	bool has_tool = false;

	for (size_t i = 0; i < sizeof tools / sizeof tools[0]; i++) {
		has_tool = has_tool || has_before(script, command, tools[i]);
	}
	return has_tool && has_before(script, command, path);
}
