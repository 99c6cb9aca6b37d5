/* SPDX-License-Identifier: Apache-2.0 */
/* Prints errors and hints on standard error. */
#include "cli.h"
#include "../../lib/core/base/redact.h"

/* The command's own messages may quote one of the library, and paths. */
#define MESSAGE_SIZE (2 * 4096 + 2 * BLX_ERROR_MESSAGE_SIZE)

/* The limit of one line. Longer text is cut. */
#define HINT_SIZE 2048

/* In JSON, and after a message. */
static const char *const outcomes[][2] = {[BLX_OUTCOME_NONE] = {"none", ""},
	[BLX_OUTCOME_NOT_APPLIED] = {"not-applied", " (not applied)"},
	[BLX_OUTCOME_UNKNOWN] = {"unknown", " (may have been applied)"}};

/* ---- each thing once ------------------------------------------------------- */

/* The library's messages name their object, and so does the command. A message is split at ": ",
 * and parts that were already printed are skipped. "said" is the set of these parts. */
static void remember(json_t *said, const char *part)
{
	if (part != NULL && part[0] != '\0') {
		(void)json_object_set_nocheck(said, part, json_true());
	}
}

/* Remembers "NOUN OBJECT" or "VERB OBJECT", as the library writes it. word may be NULL. */
static void remember_object(json_t *said, const char *word, const char *object)
{
	static const char *const spelled[][2] = {
		{"svc", "service"}, {"deploy", "deployment"}, {"vm", "VM"}, {"rm", "remove"}};
	char part[128];

	for (size_t i = 0; word != NULL && i < sizeof spelled / sizeof spelled[0]; i++) {
		word = strcmp(word, spelled[i][0]) == 0 ? spelled[i][1] : word;
	}
	if (word != NULL && snprintf(part, sizeof part, "%s %s", word, object) < (int)sizeof part) {
		remember(said, part);
	}
}

/* A part in quotes equals the same part without them. */
static bool was_said(const json_t *said, const char *part)
{
	int len = (int)strlen(part);
	int quoted = len > 2 && part[0] == '"' && part[len - 1] == '"';
	char bare[MESSAGE_SIZE];

	(void)snprintf(bare, sizeof bare, "%.*s", len - 2 * quoted, part + quoted);
	return json_object_get(said, bare) != NULL;
}

/* Returns whether the first argument alone is what the verb is about. */
static bool has_object(const struct ctx *ctx)
{
	if ((ctx->verb->code->flags & VERB_SAME) != 0) {
		return ctx->args.words_count == 1;
	}
	return ctx->args.words_count > 0 && ctx->verb->words_max != VERB_WORDS_ANY;
}

/* Prints the prefix "kv put /x: ", as far as the verb and its object are known. */
static void print_where(const struct ctx *ctx, json_t *said)
{
	const struct verb *verb = ctx->verb;
	char object[MESSAGE_SIZE];

	(void)fputs(VERB_TITLE(verb), stderr);
	remember(said, verb->noun);
	remember(said, verb->name);
	if (has_object(ctx)) {
		remember(said, ctx->args.words[0]);
		remember_object(said, verb->noun, ctx->args.words[0]);
		remember_object(said, verb->name, ctx->args.words[0]);
		(void)snprintf(object, sizeof object, " %s", ctx->args.words[0]);
		blx__redact_tokens(object);
		out_text(stderr, object);
	}
	fprintf(stderr, ": ");
}

/* Splits the text in place. */
static void print_once(json_t *said, char *text)
{
	const char *between = "";

	for (char *part = text, *next; part[0] != '\0'; part = next) {
		char *end = strstr(part, ": ");

		end = end != NULL ? end : strchr(part, '\0');
		next = *end != '\0' ? end + 2 : end;
		*end = '\0';
		if (!was_said(said, part)) {
			(void)fputs(between, stderr);
			out_text(stderr, part);
			remember(said, part);
			between = ": ";
		}
	}
}

static void print_json(const blx_error *error, const char *message, const blx_value *met)
{
	json_t *root = json_pack("{s:i, s:s, s:o, s:s, s:I}", "code", error->code, "name",
		blx_err_name(error->code), "message", out_json_text(message), "outcome",
		outcomes[error->outcome][0], "revision", (json_int_t)error->revision);
	char *text;

	if (met != NULL) {
		root = out_json_add_value(root, blx_value_data(met), blx_value_len(met));
	}
	root = json_pack("{s:o}", "error", root);
	text = root != NULL ? json_dumps(root, JSON_COMPACT) : NULL;

	/* Without memory, print the code only. */
	fprintf(stderr, "%s\n", text != NULL ? text : "{\"error\":{\"code\":-2}}");
	free(text);
	json_decref(root);
}

int fail(const struct ctx *ctx, const blx_error *error)
{
	return fail_met(ctx, error, NULL);
}

/* The number of bytes shown of the current value after a failed comparison. */
#define MET_SHOWN 200

static void print_met(const blx_value *met)
{
	size_t len = blx_value_len(met);

	fprintf(stderr, "blixard: current value: ");
	out_printable(stderr, blx_value_data(met), len < MET_SHOWN ? len : MET_SHOWN);
	fprintf(stderr, "%s\n", len > MET_SHOWN ? " ..." : "");
}

/* message takes the place of the one in error, and is changed. kind is printed before it. */
static int print_failure(const struct ctx *ctx, const blx_error *error, const char *kind,
	char *message, const blx_value *met)
{
	json_t *said;

	blx__redact_tokens(message);
	if (ctx->json) {
		print_json(error, message, met);
		return exit_code_of(error->code, error->outcome);
	}
	said = json_object();
	progress_end();
	colour_print(stderr, COLOUR_BAD, "blixard:");
	fprintf(stderr, " ");
	if (ctx->verb != NULL) {
		print_where(ctx, said);
	}
	/* Print the kind of failure unless the message contains it. */
	if (kind != NULL && !out_says(message, kind)) {
		fprintf(stderr, "%s%s", kind, message[0] != '\0' ? ": " : "");
	}
	print_once(said, message);
	json_decref(said);
	fprintf(stderr, "%s\n", outcomes[error->outcome][1]);
	if (met != NULL) {
		print_met(met);
	}
	return exit_code_of(error->code, error->outcome);
}

int fail_met(const struct ctx *ctx, const blx_error *error, const blx_value *met)
{
	blx_error copy = *error;

	return print_failure(ctx, error, blx_strerror(error->code), copy.message, met);
}

int fail_with(const struct ctx *ctx, int code, const char *format, ...)
{
	blx_error error = {sizeof error, .code = code};
	char message[MESSAGE_SIZE];

	FORMAT_INTO(message, format);
	/* The command gives BLX_EIO to any failure of the system, so it need not be a disk's. */
	return print_failure(
		ctx, &error, code != BLX_EIO ? blx_strerror(code) : NULL, message, NULL);
}

int fail_usage(const struct ctx *ctx, const char *format, ...)
{
	const char *title = ctx->verb != NULL ? VERB_TITLE(ctx->verb) : ctx->noun;
	blx_error error = {sizeof error, .code = BLX_EINVAL};
	char message[MESSAGE_SIZE];

	if (ctx->is_quiet) {
		return EXIT_USAGE;
	}
	FORMAT_INTO(message, format);
	(void)print_failure(ctx, &error, NULL, message, NULL);
	hint(ctx, "try: blixard %s%s--help", title != NULL ? title : "", title != NULL ? " " : "");
	return EXIT_USAGE;
}

void hint(const struct ctx *ctx, const char *format, ...)
{
	char text[HINT_SIZE];

	if (!ctx->json) {
		FORMAT_INTO(text, format);
		progress_interrupt(text);
	}
}

void hint_fill(const struct ctx *ctx, const json_t *value, const char *template)
{
	char *text = out_filled(value, template);

	if (text != NULL && text[0] != '\0') {
		hint(ctx, "%s", text);
	}
	free(text);
}

void hint_age(const struct ctx *ctx, uint64_t age_ms)
{
	if (age_ms == UINT64_MAX) {
		hint(ctx, "blixard: the member has heard no leader since it started, and may lack "
			  "earlier writes; see \"blixard cluster status\"");
	}
}
