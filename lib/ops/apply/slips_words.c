/* SPDX-License-Identifier: Apache-2.0 */
/* The slips in single words, such as the arguments and the variables of a program. They come from
 * the habits of a shell, or from YAML, which splits, joins and cuts what has no quotes. */
#include "ops/apply/slips_impl.h"

#include "ops/apply/jobs.h"
#include "ops/apply/program_check.h"

#include <string.h>

#define CAPITALS        "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define PORT_REFERENCE  "${BLIXARD_PORT_"
#define FILES_REFERENCE "${BLIXARD_FILES}"
#define STATE_REFERENCE "${STATE_DIRECTORY}"
#define BLANKS          " \t\n"

static bool is_one_of(const char *word, const char *const *words)
{
	while (*words != NULL && strcmp(*words, word) != 0) {
		words++;
	}
	return *words != NULL;
}

/* Returns the first $NAME or ${NAME} that begins the string or a part of it; NULL: there is none.
 * Hashes of passwords and patterns have their dollars elsewhere. */
static const char *find_variable(const char *string, int *ret_len)
{
	for (const char *at = strchr(string, '$'); at != NULL; at = strchr(at + 1, '$')) {
		bool has_braces = at[1] == '{';
		const char *name = at + 1 + has_braces;
		size_t len = strspn(name, CAPITALS "0123456789_");

		if (len > 1 && strchr(CAPITALS, name[0]) != NULL &&
			(has_braces || ((at == string || strchr("=:/", at[-1]) != NULL) &&
					       strchr(":/.", name[len]) != NULL))) {
			len += has_braces ? strcspn(name + len, "}" BLANKS) : 0;
			*ret_len = (int)(name + len - at) + (has_braces && name[len] == '}');
			return at;
		}
	}
	return NULL;
}

/* Returns whether the string has a tag such as {{ name }}. Those of Go's formats begin with a dot.
 */
static bool has_template_tag(const char *string)
{
	const char *open = strstr(string, "{{ ");
	size_t len = open != NULL ? strspn(open + 3, "abcdefghijklmnopqrstuvwxyz_0123456789.") : 0;

	return (len > 0 && open[3] != '.' && strncmp(open + 3 + len, " }}", 3) == 0) ||
	       strstr(string, "{{port ") != NULL || strstr(string, "{{ port ") != NULL ||
	       strstr(string, "{{value ") != NULL || strstr(string, "{{ value ") != NULL ||
	       strstr(string, "{{endpoint}}") != NULL;
}

/* slips_variables.c and program_check.c have judged these. */
static bool is_replaced(const char *field, const char *variable)
{
	return (strncmp(field, "program", strlen("program")) == 0 &&
		       strncmp(variable, PROGRAM_TOKEN_WORD, strlen(PROGRAM_TOKEN_WORD)) == 0) ||
	       strncmp(variable, FILES_REFERENCE, strlen(FILES_REFERENCE)) == 0 ||
	       strncmp(variable, PORT_REFERENCE, strlen(PORT_REFERENCE)) == 0 ||
	       strncmp(variable, JOB_ARGS_WORD, strlen(JOB_ARGS_WORD)) == 0;
}

/* JSON has only one kind of quotes, so its author could not say that the dollar is meant.
 * is_expanded: the word is an argument, or the value of a variable. */
static bool warn_of_variable(
	const struct search *search, const char *field, const struct node *word, bool is_expanded)
{
	bool has_state = is_expanded && search->has_state_directory;
	int len = 0;
	const char *variable = find_variable(word->text, &len);

	while (variable != NULL && (is_replaced(field, variable) ||
					   (has_state && strncmp(variable, STATE_REFERENCE,
								 strlen(STATE_REFERENCE)) == 0))) {
		variable = find_variable(variable + len, &len);
	}
	if (variable == NULL || word->is_single_quoted || word->kind == NODE_BLOCK ||
		search->syntax->is_json) {
		return false;
	}
	blx__slip_warn(search, word, "%s: nothing replaces %.*s by its value; %s", field,
		len < 60 ? len : 60, variable,
		search->has_auto_port && memmem(variable, (size_t)len, "PORT", 4) != NULL
			? "the number of a port is " PORT_REFERENCE
			  "NAME}, with its name in capitals"
		: is_expanded && memmem(variable, (size_t)len, "STATE_DIR", 9) != NULL
			? "with the field state_directory, the host replaces " STATE_REFERENCE
		: strcmp(field, "env") == 0 &&
				memmem(variable, (size_t)len, "CREDENTIALS", 11) != NULL
			? "for a secret as a variable, use secret_env; for its path, give it a "
			  "mode and write ${BLIXARD_FILES}/NAME"
		: strcmp(field, "env") == 0 || strstr(field, "command") != NULL
			? "let /bin/sh -c do that, or use single quotes if the program does"
			: "write the value itself, or use single quotes if the dollar is meant");
	return true;
}

static bool warn_of_template(
	const struct search *search, const char *field, const struct node *word)
{
	bool has = word->kind != NODE_BLOCK && !word->is_single_quoted &&
		   !search->syntax->is_json && has_template_tag(word->text);

	if (has) {
		blx__slip_warn(search, word,
			"%s: \"%.60s\" looks like a template that was not expanded; use single "
			"quotes if it is meant",
			field, word->text);
	}
	return has;
}

static bool warn_of_comment(const struct search *search, const char *field, const struct node *word)
{
	if (word->is_cut) {
		blx__slip_warn(search, word,
			"%s: \"%.60s\" ends at the \"#\", which begins a comment; quote the value, "
			"or put a blank behind the \"#\"",
			field, word->text);
	}
	return word->is_cut;
}

/* A word with blanks or single quotes may be a script of any kind. */
static enum word_use use_of(const struct node *word)
{
	return word->is_single_quoted || word->kind == NODE_BLOCK ||
			       strpbrk(word->text, BLANKS) != NULL
		       ? WORD_SCRIPT
		       : WORD_REPLACED;
}

void blx__slips_of_word(
	const struct search *search, const char *field, const struct node *word, bool is_free)
{
	if (!(is_free && warn_of_comment(search, field, word)) &&
		!warn_of_template(search, field, word) &&
		!blx__slips_of_variables(search, field, word,
			strcmp(field, "env") == 0 ? use_of(word) : WORD_OTHER)) {
		(void)warn_of_variable(search, field, word, strcmp(field, "env") == 0);
	}
}

void blx__slips_of_env(const struct search *search, const struct node *env)
{
	for (size_t i = 0; i < env->count; i += 2) {
		const char *name = env->items[i]->text;
		const struct node *value = env->items[i + 1];
		const char *line_end = strchr(value->text, '\n');

		if (value->kind == NODE_PLAIN && blx__node_is_null(value)) {
			blx__slip_warn(search, value,
				"env: %.64s gets the string \"%s\"; quote that, or write \"\" for "
				"an empty one",
				name, value->text);
		} else if (value->kind == NODE_BLOCK && line_end != NULL && line_end[1] == '\0') {
			blx__slip_warn(search, value,
				"env: the value of %.64s ends with a line feed; write |- or >- to "
				"drop it",
				name);
		}
	}
}

/* ---- commands --------------------------------------------------------------------- */

/* Returns the index of the option "-c" of a shell, also behind a wrapper such as env; 0: none. */
static size_t find_script_option(const struct node *list)
{
	static const char *const shells[] = {"sh", "bash", "dash", "ash", "ksh", "zsh", NULL};
	bool has_shell = false;

	for (size_t i = 0; i < list->count; i++) {
		const char *word = list->items[i]->text;
		const char *slash = strrchr(word, '/');

		if (has_shell && word[0] == '-' && word[1] != '-' &&
			memchr(word, 'c', strcspn(word, BLANKS)) != NULL) {
			return i;
		}
		has_shell = is_one_of(slash != NULL ? slash + 1 : word, shells) ||
			    (has_shell && word[0] == '-');
	}
	return 0;
}

/* An option may take such a sign as its value, as a delimiter. */
static bool is_operator(const struct node *list, size_t i)
{
	static const char *const always[] = {"&&", "||", "2>&1", ">/dev/null", "2>/dev/null", NULL};
	static const char *const infix[] = {"|", ">", ">>", "<", "2>", "&>", NULL};
	const char *word = list->items[i]->text;
	bool is_last = i + 1 == list->count;
	bool follows_option = list->items[i - 1]->text[0] == '-';

	return is_one_of(word, always) || (is_last && !follows_option && strcmp(word, "&") == 0) ||
	       (!is_last && !follows_option && is_one_of(word, infix) &&
		       list->items[i + 1]->text[0] == '/');
}

static bool warn_of_shell_syntax(
	const struct search *search, const char *field, const struct node *list, size_t i)
{
	const struct node *word = list->items[i];

	if (is_operator(list, i) && !word->is_single_quoted) {
		blx__slip_warn(search, word,
			"%s: no shell runs it, so \"%s\" is an argument of the program; write "
			"[/bin/sh, -c, \"...\"]",
			field, word->text);
		return true;
	}
	if (word->kind == NODE_PLAIN && strncmp(word->text, "~/", 2) == 0) {
		blx__slip_warn(search, word,
			"%s: nothing replaces the \"~\" of \"%.60s\"; write the whole path", field,
			word->text);
		return true;
	}
	/* A word with blanks may be a script of another kind. */
	return strpbrk(word->text, BLANKS) == NULL && warn_of_variable(search, field, word, true);
}

/* A quoted argument is what its author meant. *has_blanks: some comma of the list has one.
 * The first warning of a comma clears it, because a list may have hundreds. */
static void warn_of_plain_word(const struct search *search, const char *field,
	const struct node *const pair[2], bool *has_blanks)
{
	const struct node *before = pair[0];
	const struct node *word = pair[1];
	const char *end = word->text + strlen(word->text);

	if (word->is_folded && strstr(word->text, " - ") != NULL) {
		blx__slip_warn(search, word,
			"%s: \"%.60s\" is one argument, because a \"-\" is indented further than "
			"the one above it",
			field, word->text);
	} else if (word->text[0] == '-' && word->text[strcspn(word->text, " =")] == ' ') {
		blx__slip_warn(search, word,
			"%s: \"%.60s\" is one argument; give the option and its value as two "
			"items, or quote it",
			field, word->text);
	} else if (end[-1] == ',' || end[-1] == '\\') {
		blx__slip_warn(search, word,
			"%s: the \"%c\" at the end of \"%.60s\" is a part of the argument; remove "
			"it, or quote the argument",
			field, end[-1], word->text);
	} else if (word->is_folded) {
		blx__slip_warn(search, word,
			"%s: \"%.60s\" is one argument, which continues on the next line; begin a "
			"new item there, or quote it",
			field, word->text);
	} else if (word->is_tight && *has_blanks && before->kind == NODE_PLAIN) {
		*has_blanks = false;
		blx__slip_warn(search, word,
			"%s: the comma splits \"%.40s\" from \"%.40s\"; quote an argument that has "
			"a comma",
			field, before->text, word->text);
	}
}

static void search_script(
	const struct search *search, const char *field, const struct node *list, size_t i)
{
	const struct node *script = list->items[i];

	if (i + 1 < list->count && strchr(script->text, '$') == NULL) {
		blx__slip_warn(search, list->items[i + 1],
			"%s: the shell runs only \"%.60s\", which uses no arguments; give the "
			"whole script as one item, in quotes",
			field, script->text);
	} else if (script->is_folded) {
		blx__slip_warn(search, script,
			"%s: YAML joins the lines of the script into one; begin it with | to keep "
			"them, or with > if that is meant",
			field);
	}
}

/* Blanks in the program are reported where it is read. */
static void search_program(
	const struct search *search, const char *field, const struct node *program)
{
	size_t len = strlen(program->text);

	if (program->kind == NODE_PLAIN && strchr(program->text, ',') != NULL) {
		blx__slip_warn(search, program,
			"%s: the comma is a part of the program \"%.80s\"; a list with commas "
			"needs [ ]",
			field, program->text);
	} else if (len > 1 && program->text[len - 1] == '/') {
		blx__slip_warn(search, program, "%s: the program \"%.80s\" is a directory", field,
			program->text);
	}
}

void blx__slips_of_command(
	const struct search *search, const char *field, const struct node *command)
{
	size_t option = find_script_option(command);
	bool has_blanks = false;

	search_program(search, field, command->count > 0 ? command->items[0] : command);
	blx__slips_of_word(search, field, command->count > 0 ? command->items[0] : command, false);
	for (size_t i = 1; i < command->count; i++) {
		has_blanks = has_blanks || !command->items[i]->is_tight;
	}
	for (size_t i = 1; i < command->count; i++) {
		const struct node *word = command->items[i];

		if (warn_of_comment(search, field, word) || warn_of_template(search, field, word) ||
			blx__slips_of_variables(search, field, word,
				option > 0 && i == option + 1 ? WORD_SCRIPT : use_of(word))) {
			continue;
		}
		if (i == option &&
			(i + 1 == command->count || strpbrk(word->text, BLANKS) != NULL)) {
			blx__slip_warn(search, word,
				"%s: the shell needs its script as an item of its own, behind "
				"\"-c\"",
				field);
		} else if (option > 0 && i == option + 1) {
			search_script(search, field, command, i);
		} else if (!warn_of_shell_syntax(search, field, command, i) &&
			   word->kind == NODE_PLAIN) {
			warn_of_plain_word(search, field,
				(const struct node *[]){command->items[i - 1], word}, &has_blanks);
		}
	}
}
