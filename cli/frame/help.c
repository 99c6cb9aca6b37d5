/* SPDX-License-Identifier: Apache-2.0 */
#include "command.h"

#include "cli.h"

#define COLUMN 38

static const char usage[] = "usage: blixard [NOUN] VERB [ARGUMENT ...] [OPTION ...]\n";

static const char last_line[] =
	"\"blixard help all\" lists every verb, the common options and the exit codes.\n";

static const char exit_codes[] =
	"Exit codes: 0 success; 1 failure, or the answer is no; 2 wrong usage; 3 no quorum;\n"
	"4 not found; 5 conflict; 6 timeout, or the write may have been applied; 7 not\n"
	"allowed, or beyond the quota.\n";

static void print_row(FILE *to, const char *left, const char *right)
{
	if (strlen(left) > COLUMN - 3) {
		fprintf(to, "  %s\n  %*s%s\n", left, COLUMN - 2, "", right);
	} else {
		fprintf(to, "  %-*s%s\n", COLUMN - 2, left, right);
	}
}

static void print_verb(FILE *to, const struct verb *verb)
{
	char left[128];

	(void)snprintf(left, sizeof left, "%s %s", VERB_TITLE(verb), verb->words);
	print_row(to, left, verb->summary);
}

/* A tier without verbs gets no heading. */
static void print_noun(FILE *to, const char *noun)
{
	static const char *const headings[] = {"\n", "\nAdvanced:\n", "\nFor scripts and tools:\n"};

	for (size_t tier = 0; tier < sizeof headings / sizeof headings[0]; tier++) {
		const char *heading = headings[tier];

		for (size_t at = 0; verbs[at] != NULL; at++) {
			if (verb_tiers[at] == tier && strcmp(verbs[at]->noun, noun) == 0) {
				fputs(heading, to);
				heading = "";
				print_verb(to, verbs[at]);
			}
		}
	}
}

static void print_opts(FILE *to, const struct verb *verb)
{
	const struct opt *opt;
	char left[128];

	for (size_t i = 0; (opt = verb_opt_at(verb, i)) != NULL; i++) {
		char letter[] = {'-', opt->letter, ',', ' ', '\0'};

		(void)snprintf(left, sizeof left, "%s--%s%s%s", opt->letter != 0 ? letter : "",
			opt->name, opt->arg != NULL ? " " : "", opt->arg != NULL ? opt->arg : "");
		print_row(to, left, opt->help);
	}
}

void help_print(FILE *to, const char *noun, const struct verb *verb)
{
	if (verb != NULL) {
		fprintf(to, "usage: blixard %s%s%s [OPTION ...]\n%s.\n%s\n", VERB_TITLE(verb),
			verb->words[0] != '\0' ? " " : "", verb->words, verb->summary, verb->notes);
		print_opts(to, verb);
	} else if (noun != NULL) {
		fprintf(to, "usage: blixard %s VERB [ARGUMENT ...] [OPTION ...]\n", noun);
		print_noun(to, noun);
		fprintf(to, "\n\"blixard %s VERB --help\" shows the options of a verb.\n", noun);
	} else {
		fprintf(to, "%s\n%s\n%s", usage, verbs_by_task, last_line);
	}
}

void help_print_all(FILE *to)
{
	fprintf(to,
		"%sRun a member of a cluster that agrees on paths and values, and talk to one.\n\n",
		usage);
	FOREACH_VERB (verb) {
		print_verb(to, verb);
	}
	fprintf(to, "\nOptions, before or after the arguments; -- ends them:\n");
	print_opts(to, NULL);
	fprintf(to, "\n%s", exit_codes);
}

/* ---- as JSON -------------------------------------------------------------------- */

static json_t *opts_json(const struct verb *verb)
{
	json_t *opts = json_array();
	const struct opt *opt;

	for (size_t i = 0; (opt = verb_opt_at(verb, i)) != NULL; i++) {
		char letter[2] = {opt->letter, '\0'};

		opts = out_json_append(opts, json_pack("{s:s, s:s?, s:s?, s:s}", "name", opt->name,
						     "letter", opt->letter != 0 ? letter : NULL,
						     "argument", opt->arg, "summary", opt->help));
	}
	return opts;
}

static json_t *verb_json(const struct verb *verb)
{
	bool any = verb->words_max == VERB_WORDS_ANY;

	return json_pack("{s:s, s:s?, s:s, s:I, s:o, s:s, s:o}", "noun", verb->noun, "verb",
		verb->name, "arguments", verb->words, "arguments_min", (json_int_t)verb->words_min,
		"arguments_max", any ? json_null() : json_integer((json_int_t)verb->words_max),
		"summary", verb->summary, "options", opts_json(verb));
}

json_t *help_json(const char *noun, const struct verb *only)
{
	json_t *list = json_array();

	FOREACH_VERB (verb) {
		if ((only == NULL || verb == only) &&
			(noun == NULL || strcmp(verb->noun, noun) == 0)) {
			(void)json_array_append_new(list, verb_json(verb));
		}
	}
	return json_pack("{s:o}", "verbs", list);
}
