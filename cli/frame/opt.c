/* SPDX-License-Identifier: Apache-2.0 */
#include "opt.h"

#include "near.h"

#include <assert.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int opt_args_init(struct opt_args *args, int argc)
{
	size_t room = argc > 0 ? (size_t)argc : 1;

	*args = (struct opt_args){0};
	args->given = calloc(room, sizeof *args->given);
	args->words = calloc(room, sizeof *args->words);
	if (args->given == NULL || args->words == NULL) {
		opt_args_finish(args);
		return -1;
	}
	return 0;
}

void opt_args_finish(struct opt_args *args)
{
	free(args->given);
	free(args->words);
	*args = (struct opt_args){0};
}

const struct opt *opt_find(const struct opt *table, const char *name, size_t len)
{
	for (; table != NULL && table->name != NULL; table++) {
		if (strlen(table->name) == len && memcmp(table->name, name, len) == 0) {
			return table;
		}
	}
	return NULL;
}

const struct opt *opt_find_letter(const struct opt *table, char letter)
{
	for (; table != NULL && table->name != NULL; table++) {
		if (letter != 0 && table->letter == letter) {
			return table;
		}
	}
	return NULL;
}

static const struct opt *find_long(const struct opt *const *tables, const char *name, size_t len)
{
	const struct opt *opt = NULL;

	for (; opt == NULL && *tables != NULL; tables++) {
		opt = opt_find(*tables, name, len);
	}
	return opt;
}

static void unknown_long(
	const struct opt *const *tables, const char *name, size_t len, char fault[OPT_FAULT_SIZE])
{
	const struct opt *opt;
	const char *meant;
	struct near near;

	near_begin(&near, name, len);
	for (; *tables != NULL; tables++) {
		for (opt = *tables; opt->name != NULL; opt++) {
			near_try(&near, opt->name);
		}
	}
	meant = near_best(&near);
	(void)snprintf(fault, OPT_FAULT_SIZE, "unknown option --%.*s%s%s%s",
		len < 200 ? (int)len : 200, name, meant != NULL ? "; did you mean --" : "",
		meant != NULL ? meant : "", meant != NULL ? "?" : "");
}

/* getopt_long() returns this plus the index of a long option. It is above all characters. */
#define LONG_BASE 0x200000

/* The tables in the forms that getopt_long() takes. */
struct syntax {
	const struct opt *opts[OPTS_MAX];
	struct option longs[OPTS_MAX + 1];
	char letters[2 * OPTS_MAX + sizeof "+:"];
	int count;
};

static void syntax_init(struct syntax *syntax, const struct opt *const *tables)
{
	char *letter = syntax->letters + strlen("+:");

	*syntax = (struct syntax){.letters = "+:"};
	for (; *tables != NULL; tables++) {
		for (const struct opt *opt = *tables; opt->name != NULL; opt++) {
			int at = syntax->count++;

			assert(at < OPTS_MAX);
			syntax->opts[at] = opt;
			syntax->longs[at] = (struct option){opt->name,
				opt->arg != NULL ? required_argument : no_argument, NULL,
				LONG_BASE + at};
			if (opt->letter != 0) {
				*letter++ = opt->letter;
				letter = stpcpy(letter, opt->arg != NULL ? ":" : "");
			}
		}
	}
}

/* key is a result of getopt_long(). NULL: it names no option. */
static const struct opt *syntax_find(const struct syntax *syntax, int key)
{
	for (int at = 0; key != 0 && at < syntax->count; at++) {
		if (key == LONG_BASE + at || key == syntax->opts[at]->letter) {
			return syntax->opts[at];
		}
	}
	return NULL;
}

/* Refuses what getopt_long() accepts beyond the documented forms: an abbreviation, which a later
 * option could make ambiguous; several letters in one word; and a long name after one dash. */
static int check_spelling(const struct opt *const *tables, const char *word, const struct opt *opt,
	char fault[OPT_FAULT_SIZE])
{
	size_t len = strcspn(word + 1, "=");

	if (word[1] == '-') {
		if (opt != NULL && strlen(opt->name) == len - 1) {
			return 0;
		}
		unknown_long(tables, word + 2, len - 1, fault);
	} else if (word[2] != '\0' && find_long(tables, word + 1, len) != NULL) {
		(void)snprintf(fault, OPT_FAULT_SIZE,
			"unknown option %.100s; did you mean -%.100s?", word, word);
	} else if (opt == NULL || (opt->arg == NULL && word[2] != '\0')) {
		(void)snprintf(fault, OPT_FAULT_SIZE,
			"unknown option %s (write -- before an argument that begins with -)", word);
	} else {
		return 0;
	}
	return -1;
}

/* Each option gets a scan of its own, because the tables change when the verb has been read. */
int opt_take(struct opt_args *args, int argc, char **argv, int *i, const struct opt *const *tables,
	char fault[OPT_FAULT_SIZE])
{
	char *word = argv[*i];
	char *line[] = {word, word, *i + 1 < argc ? argv[*i + 1] : NULL, NULL};
	const struct opt *opt;
	struct syntax syntax;
	int key;

	assert(word[0] == '-' && word[1] != '\0');
	syntax_init(&syntax, tables);
	optind = 0; /* both glibc and musl then forget the previous scan */
	key = getopt_long(line[2] != NULL ? 3 : 2, line, syntax.letters, syntax.longs, NULL);
	opt = syntax_find(&syntax, key == '?' || key == ':' ? optopt : key);
	if (check_spelling(tables, word, opt, fault) != 0) {
		return OPT_UNKNOWN;
	}
	if (key == '?') {
		(void)snprintf(fault, OPT_FAULT_SIZE, "--%s takes no value", opt->name);
		return -1;
	}
	if (key == ':') {
		(void)snprintf(fault, OPT_FAULT_SIZE, "%s needs %s", word, opt->arg);
		return -1;
	}
	if (opt->arg != NULL && optarg == word + 2 && word[2] == '=') {
		optarg++; /* -o=json, as the commands in Go take it */
	}
	args->given[args->given_count++] =
		(struct opt_given){opt, opt->arg != NULL ? optarg : NULL};
	*i += optind - 1;
	return 0;
}

static const struct opt_given *find_given(const struct opt_args *args, const char *name)
{
	size_t i = args->given_count;

	while (i-- > 0) {
		if (strcmp(args->given[i].opt->name, name) == 0) {
			return &args->given[i];
		}
	}
	return NULL;
}

const char *opt_text(const struct opt_args *args, const char *name)
{
	const struct opt_given *given = find_given(args, name);

	return given != NULL ? given->value : NULL;
}

bool opt_flag(const struct opt_args *args, const char *name)
{
	return find_given(args, name) != NULL;
}

const char *opt_next(const struct opt_args *args, const char *name, size_t *at)
{
	while (*at < args->given_count) {
		const struct opt_given *given = &args->given[(*at)++];

		if (strcmp(given->opt->name, name) == 0) {
			return given->value;
		}
	}
	return NULL;
}

size_t opt_values(const struct opt_args *args, const char *name, const char **values, size_t max)
{
	size_t count = 0;
	size_t at = 0;

	while (count < max && (values[count] = opt_next(args, name, &at)) != NULL) {
		count++;
	}
	return count;
}
