/* SPDX-License-Identifier: Apache-2.0 */
#include "opt.h"

#include "near.h"

#include <assert.h>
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

/* Finds an option by its letter, or with 0 by its name. */
static const struct opt *find(
	const struct opt *const *tables, char letter, const char *name, size_t len)
{
	for (; *tables != NULL; tables++) {
		for (const struct opt *opt = *tables; opt->name != NULL; opt++) {
			if (letter != 0 ? opt->letter == letter
					: strncmp(opt->name, name, len) == 0 &&
						  opt->name[len] == '\0') {
				return opt;
			}
		}
	}
	return NULL;
}

const struct opt *opt_find(const struct opt *table, const char *name, size_t len)
{
	return find((const struct opt *const[]){table, NULL}, 0, name, len);
}

static void unknown_long(
	const struct opt *const *tables, const char *name, size_t len, char fault[OPT_FAULT_SIZE])
{
	const char *meant;
	struct near near;

	near_begin(&near, name, len);
	for (; *tables != NULL; tables++) {
		for (const struct opt *opt = *tables; opt->name != NULL; opt++) {
			near_try(&near, opt->name);
		}
	}
	meant = near_best(&near);
	(void)snprintf(fault, OPT_FAULT_SIZE, "unknown option --%.*s%s%s%s",
		len < 200 ? (int)len : 200, name, meant != NULL ? "; did you mean --" : "",
		meant != NULL ? meant : "", meant != NULL ? "?" : "");
}

/* Returns the option that a word names. Unlike getopt_long(), it refuses an abbreviation, which a
 * later option could make ambiguous; several letters in one word; and a long name after one dash.
 */
static const struct opt *option_of(
	const struct opt *const *tables, const char *word, char fault[OPT_FAULT_SIZE])
{
	size_t len = strcspn(word + 1, "=");
	const struct opt *opt = word[1] == '-' ? find(tables, 0, word + 2, len - 1)
					       : find(tables, word[1], NULL, 0);

	if (word[1] == '-' && opt == NULL) {
		unknown_long(tables, word + 2, len - 1, fault);
	} else if (word[1] != '-' && word[2] != '\0' && find(tables, 0, word + 1, len) != NULL) {
		(void)snprintf(fault, OPT_FAULT_SIZE,
			"unknown option %.100s; did you mean -%.100s?", word, word);
	} else if (opt == NULL || (word[1] != '-' && opt->arg == NULL && word[2] != '\0')) {
		(void)snprintf(fault, OPT_FAULT_SIZE,
			"unknown option %s (write -- before an argument that begins with -)", word);
	} else {
		return opt;
	}
	return NULL;
}

int opt_take(struct opt_args *args, int argc, char **argv, int *i, char fault[OPT_FAULT_SIZE])
{
	const char *word = argv[*i];
	const struct opt *opt = option_of(args->tables, word, fault);
	const char *rest = word[1] == '-' ? strchrnul(word, '=') : word + 2;
	/* -o=json is as the commands in Go take it. */
	const char *value = rest[0] != '\0' ? rest + (rest[0] == '=') : NULL;

	if (opt == NULL) {
		return OPT_UNKNOWN;
	}
	if (opt->arg == NULL && value != NULL) {
		(void)snprintf(fault, OPT_FAULT_SIZE, "--%s takes no value", opt->name);
		return -1;
	}
	if (opt->arg != NULL && value == NULL && *i + 1 == argc) {
		(void)snprintf(fault, OPT_FAULT_SIZE, "%s needs %s", word, opt->arg);
		args->wanting = opt;
		return -1;
	}
	value = opt->arg != NULL && value == NULL ? argv[++*i] : value;
	args->given[args->given_count++] = (struct opt_given){opt, value};
	++*i;
	return 0;
}

static bool may_read(const struct opt_args *args, const struct opt_name *name)
{
	return name->is_optional || find(args->tables, 0, name->text, strlen(name->text)) != NULL;
}

static const struct opt_given *find_given(const struct opt_args *args, const struct opt_name *name)
{
	size_t i = args->given_count;

	assert(may_read(args, name));
	while (i-- > 0) {
		if (strcmp(args->given[i].opt->name, name->text) == 0) {
			return &args->given[i];
		}
	}
	return NULL;
}

const char *opt_text(const struct opt_args *args, const struct opt_name *name)
{
	const struct opt_given *given = find_given(args, name);

	return given != NULL ? given->value : NULL;
}

bool opt_flag(const struct opt_args *args, const struct opt_name *name)
{
	return find_given(args, name) != NULL;
}

const char *opt_next(const struct opt_args *args, const struct opt_name *name, size_t *at)
{
	assert(may_read(args, name));
	while (*at < args->given_count) {
		const struct opt_given *given = &args->given[(*at)++];

		if (strcmp(given->opt->name, name->text) == 0) {
			return given->value;
		}
	}
	return NULL;
}

size_t opt_values(
	const struct opt_args *args, const struct opt_name *name, const char **values, size_t max)
{
	size_t count = 0;
	size_t at = 0;

	while (count < max && (values[count] = opt_next(args, name, &at)) != NULL) {
		count++;
	}
	return count;
}
