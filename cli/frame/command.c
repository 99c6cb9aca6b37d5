/* SPDX-License-Identifier: Apache-2.0 */
#include "command.h"

#include "cli.h"

/* The state of reading a command line from left to right. */
struct line {
	struct ctx *ctx;
	bool ended; /* "--" was seen */
	bool help;
	bool has_help_word; /* "help" stood before the noun */
	bool has_all_word;  /* "all" followed it */
};

static int take_option(struct line *line, int argc, char **argv, int *i)
{
	const struct verb *verb = line->ctx->verb;
	char fault[OPT_FAULT_SIZE];
	int rv = opt_take(&line->ctx->args, argc, argv, i, fault);
	const char *meant = rv != 0 ? suggest_option(verb, argv[*i]) : NULL;

	if (meant != NULL && (rv == OPT_UNKNOWN || strchr(argv[*i], '=') != NULL)) {
		return fail_usage(
			line->ctx, "unknown option %.100s; did you mean \"%s\"?", argv[*i], meant);
	}
	return rv != 0 ? fail_usage(line->ctx, "%s", fault) : 0;
}

/* Reports an unknown noun, or an unknown verb of a noun, with a suggestion. */
static int unknown_word(const struct ctx *ctx, const char *noun, const char *word, const char *next)
{
	char meant[SUGGEST_SIZE] = "";
	bool has = suggest_command(noun, word, next, meant);

	return fail_usage(ctx, "%s%sunknown command \"%.100s\"%s%s%s", noun != NULL ? noun : "",
		noun != NULL ? ": " : "", word, has ? "; did you mean \"" : "", meant,
		has ? "\"?" : "");
}

/* verb may be NULL. */
static void set_verb(struct ctx *ctx, const struct verb *verb)
{
	ctx->verb = verb;
	ctx->args.tables[0] = verb != NULL ? verb->opts : verb_opts_common;
	ctx->args.tables[1] = verb != NULL ? verb_opts_common : NULL;
}

/* Takes the next word: the noun, the verb or an argument of the verb. next may be NULL. */
static int take_word(struct line *line, const char *word, const char *next)
{
	struct ctx *ctx = line->ctx;

	if (ctx->noun == NULL && strcmp(word, "help") == 0) {
		line->has_help_word = true;
		return 0;
	}
	if (ctx->noun == NULL && line->has_help_word && strcmp(word, "all") == 0) {
		line->has_all_word = true;
		return 0;
	}
	if (ctx->verb != NULL) {
		ctx->args.words[ctx->args.words_count++] = word;
		return 0;
	}
	word = suggest_alias(ctx->noun, word);
	if (ctx->noun != NULL) {
		set_verb(ctx, verb_find(ctx->noun, word));
		return ctx->verb != NULL ? 0 : unknown_word(ctx, ctx->noun, word, next);
	}
	if (verb_first(word) == NULL) {
		return unknown_word(ctx, NULL, word, next);
	}
	ctx->noun = word;
	set_verb(ctx, verb_find(word, NULL));
	return 0;
}

static int read_line(struct line *line, int argc, char **argv)
{
	int i = 0;
	int rv = 0;

	set_verb(line->ctx, NULL);
	while (rv == 0 && i < argc && !line->help) {
		if (!line->ended && strcmp(argv[i], "--") == 0) {
			line->ended = true;
			i++;
		} else if (!line->ended && line->ctx->noun == NULL &&
			   strcmp(argv[i], "--version") == 0) {
			rv = take_word(line, "version", NULL);
			i++;
		} else if (!line->ended && argv[i][0] == '-' && argv[i][1] != '\0') {
			rv = take_option(line, argc, argv, &i);
			line->help = opt_flag(&line->ctx->args, OPT_HELP);
		} else {
			rv = take_word(line, argv[i], i + 1 < argc ? argv[i + 1] : NULL);
			i++;
		}
	}
	line->help = line->help || line->has_help_word;
	return rv;
}

/* Checks that need the whole command line. */
static void check_line(const struct ctx *ctx)
{
	const struct verb *verb = ctx->verb;
	const char *meant = suggest_option(verb, SUGGEST_ARGUMENT);

	for (size_t i = 0; i < ctx->args.given_count; i++) {
		REFUSE_IF(ctx, !verb_takes(verb, ctx->args.given[i].opt),
			"--%s does not apply here", ctx->args.given[i].opt->name);
	}
	REFUSE_IF(ctx, ctx->args.words_count < verb->words_min, "needs %s", verb->words);
	REFUSE_IF(ctx, ctx->args.words_count > verb->words_max, "one argument too many: \"%s\"%s",
		ctx->args.words[verb->words_max],
		meant != NULL ? ctx_format(ctx, "; did you mean \"blixard %s\"?", meant) : "");
}

/* Returns whether -o json is given anywhere, so that errors of the command line are JSON too. */
static bool wants_json(int argc, char **argv)
{
	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
		if (is_among(argv[i], "-ojson -o=json --output=json") ||
			(is_among(argv[i], "-o --output") && i + 1 < argc &&
				strcasecmp(argv[i + 1], "json") == 0)) {
			return true;
		}
	}
	return false;
}

static int run_code(struct ctx *ctx)
{
	const struct verb *verb = ctx->verb;

	if ((verb->code->flags & VERB_CONNECTED) == VERB_CONNECTED) {
		ctx_connect(ctx);
	}
	if (verb->code->call != NULL) {
		ctx_call(ctx, verb->code->call);
	}
	return verb->code->run != NULL ? verb->code->run(ctx) : out_done(ctx);
}

static int run_verb(struct ctx *ctx)
{
	check_line(ctx);
	ctx_settle(ctx);
	return run_code(ctx);
}

int command_forward(struct ctx *ctx, const struct verb *verb, const char *title)
{
	int64_t began_ms = ctx->deadline_ms - ctx->timeout_ms;

	for (size_t i = 0; i < ctx->args.given_count; i++) {
		const char *name = ctx->args.given[i].opt->name;

		REFUSE_IF(ctx, verb_opt_find(verb, name, strlen(name)) == NULL,
			"--%s does not apply to a %s", name, title);
	}
	ctx->noun = verb->noun;
	set_verb(ctx, verb);
	check_line(ctx);
	ctx_settle(ctx);
	ctx->deadline_ms = began_ms + ctx->timeout_ms;
	return run_code(ctx);
}

static int run(struct ctx *ctx, int argc, char **argv)
{
	struct line line = {.ctx = ctx};
	int rv = read_line(&line, argc - 1, argv + 1);

	if (rv != 0) {
		return rv;
	}
	if (line.help && ctx->json) {
		return out_json(ctx, help_json(ctx->noun, ctx->verb));
	}
	if (line.has_all_word && ctx->noun == NULL) {
		help_print_all(stdout);
		return EXIT_OK;
	}
	if (line.help) {
		help_print(stdout, ctx->noun, ctx->verb);
		return EXIT_OK;
	}
	if (ctx->verb == NULL && ctx->json) {
		return fail_usage(
			ctx, "needs a %s", ctx->noun != NULL ? "verb" : "noun and a verb");
	}
	if (ctx->verb == NULL) {
		help_print(stderr, ctx->noun, ctx->verb);
		return EXIT_USAGE;
	}
	rv = run_protected(ctx, run_verb);
	if (rv == EXIT_NOTFOUND && !ctx->json) {
		not_found_hint(ctx);
	}
	return rv;
}

VERB(version, 0)
{
	return out_say(ctx, json_pack("{s:s}", "version", blx_version()), "blixard {version}\n");
}

int command_run(int argc, char **argv, blx_client *shared)
{
	struct ctx ctx = {.json = wants_json(argc, argv), .shared = shared};
	int rv;

	if (opt_args_init(&ctx.args, argc) != 0) {
		return fail_with(&ctx, BLX_ENOMEM, "read the command line");
	}
	rv = out_finish(&ctx, run(&ctx, argc, argv));
	ctx_finish(&ctx);
	return rv;
}

int command_glance(size_t count, char **words, struct glance *ret_glance)
{
	struct line line = {.ctx = &ret_glance->ctx};

	*ret_glance = (struct glance){.ctx.is_quiet = true};
	if (opt_args_init(&line.ctx->args, (int)count) != 0) {
		return -1;
	}
	ret_glance->is_wrong =
		read_line(&line, (int)count, words) != 0 && line.ctx->args.wanting == NULL;
	ret_glance->ended = line.ended;
	ret_glance->asks_help = line.help;
	return 0;
}
