/* SPDX-License-Identifier: Apache-2.0 */
/* Prints errors and hints on standard error. */
#include "cli.h"
#include "../../lib/core/base/redact.h"

#include <stdarg.h>

/* The command's own messages may quote one of the library, and paths. */
#define MESSAGE_SIZE (2 * 4096 + 2 * BLX_ERROR_MESSAGE_SIZE)

/* The limit of one line. Longer text is cut. */
#define HINT_SIZE 2048

/* The limit of remembered parts: those of the message and of its prefix. */
#define SAID_MAX 24

static const char *outcome_name(int outcome)
{
	return outcome == BLX_OUTCOME_NOT_APPLIED
		       ? "not-applied"
		       : (outcome == BLX_OUTCOME_UNKNOWN ? "unknown" : "none");
}

static const char *outcome_note(int outcome)
{
	return outcome == BLX_OUTCOME_NOT_APPLIED
		       ? " (not applied)"
		       : (outcome == BLX_OUTCOME_UNKNOWN ? " (may have been applied)" : "");
}

/* ---- each thing once ------------------------------------------------------- */

/* The library's messages name their object, and so does the command. A message is split at ": ",
 * and parts that were already printed are skipped. */
struct said {
	char both[128]; /* "VERB OBJECT", as the library writes it */
	const char *parts[SAID_MAX];
	size_t lens[SAID_MAX];
	size_t count;
};

/* A part in quotes equals the same part without them. */
static bool was_said(const struct said *said, const char *part, size_t len)
{
	size_t i;

	if (len > 2 && part[0] == '"' && part[len - 1] == '"') {
		part++;
		len -= 2;
	}
	for (i = 0; i < said->count; i++) {
		if (said->lens[i] == len && memcmp(said->parts[i], part, len) == 0) {
			return true;
		}
	}
	return false;
}

static void remember(struct said *said, const char *part, size_t len)
{
	if (said->count < SAID_MAX && len > 0) {
		said->parts[said->count] = part;
		said->lens[said->count++] = len;
	}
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
static void print_where(const struct ctx *ctx, struct said *said, FILE *to)
{
	const struct verb *verb = ctx->verb;

	if (verb == NULL) {
		return;
	}
	fprintf(to, "%s", VERB_TITLE(verb));
	remember(said, verb->noun, strlen(verb->noun));
	if (verb->name != NULL) {
		remember(said, verb->name, strlen(verb->name));
	}
	if (has_object(ctx)) {
		char object[MESSAGE_SIZE];

		(void)snprintf(object, sizeof object, "%s", ctx->args.words[0]);
		fprintf(to, " ");
		blx__redact_tokens(object);
		out_text(to, object);
		remember(said, ctx->args.words[0], strlen(ctx->args.words[0]));
		if (verb->name != NULL &&
			(size_t)snprintf(said->both, sizeof said->both, "%s %s", verb->name,
				ctx->args.words[0]) < sizeof said->both) {
			remember(said, said->both, strlen(said->both));
		}
	}
	fprintf(to, ": ");
}

static void print_program(void)
{
	progress_end();
	colour_print(stderr, COLOUR_BAD, "blixard:");
	fprintf(stderr, " ");
}

static size_t part_len(const char *text)
{
	const char *end = strstr(text, ": ");

	return end != NULL ? (size_t)(end - text) : strlen(text);
}

static void print_once(struct said *said, const char *message, FILE *to)
{
	const char *between = "";

	while (message[0] != '\0') {
		size_t len = part_len(message);

		if (!was_said(said, message, len)) {
			fprintf(to, "%s", between);
			out_printable(to, message, len);
			remember(said, message, len);
			between = ": ";
		}
		message += len;
		message += message[0] != '\0' ? 2 : 0;
	}
}

static void print_json(const blx_error *error, const char *message, const blx_value *met)
{
	json_t *root = json_pack("{s:i, s:s, s:o, s:s, s:I}", "code", error->code, "name",
		blx_err_name(error->code), "message", out_json_text(message), "outcome",
		outcome_name(error->outcome), "revision", (json_int_t)error->revision);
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

int fail_wait(const struct ctx *ctx, const blx_error *error)
{
	int rv = fail(ctx, error);

	if (error->code == BLX_ETIMEOUT && opt_flag(&ctx->args, "wait") &&
		opt_text(&ctx->args, "timeout") == NULL) {
		hint(ctx,
			"--wait has ended after its default of %u s; --timeout sets a longer time",
			(unsigned)(ctx->timeout_ms / 1000));
	}
	return rv;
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
	struct said said = {.count = 0};

	blx__redact_tokens(message);
	if (ctx->json) {
		print_json(error, message, met);
		return exit_code_of(error->code, error->outcome);
	}
	print_program();
	print_where(ctx, &said, stderr);
	/* Print the kind of failure unless the message contains it. */
	if (kind != NULL && !out_says(message, kind)) {
		fprintf(stderr, "%s%s", kind, message[0] != '\0' ? ": " : "");
	}
	print_once(&said, message, stderr);
	fprintf(stderr, "%s\n", outcome_note(error->outcome));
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
	blx_error error = BLX_ERROR_INIT;
	char message[MESSAGE_SIZE];
	va_list args;

	error.code = code;
	va_start(args, format);
	(void)vsnprintf(message, sizeof message, format, args);
	va_end(args);
	/* The command gives BLX_EIO to any failure of the system, so it need not be a disk's. */
	return print_failure(
		ctx, &error, code != BLX_EIO ? blx_strerror(code) : NULL, message, NULL);
}

static void print_help_at(const struct ctx *ctx)
{
	const char *title = ctx->verb != NULL ? VERB_TITLE(ctx->verb) : ctx->noun;

	hint(ctx, "try: blixard %s%s--help", title != NULL ? title : "", title != NULL ? " " : "");
}

int fail_usage(const struct ctx *ctx, const char *format, ...)
{
	blx_error error = {sizeof error, .code = BLX_EINVAL};
	char message[MESSAGE_SIZE];
	va_list args;

	if (ctx->is_quiet) {
		return EXIT_USAGE;
	}
	va_start(args, format);
	(void)vsnprintf(message, sizeof message, format, args);
	va_end(args);
	(void)print_failure(ctx, &error, NULL, message, NULL);
	print_help_at(ctx);
	return EXIT_USAGE;
}

void hint(const struct ctx *ctx, const char *format, ...)
{
	char text[HINT_SIZE];
	va_list args;

	if (ctx->json) {
		return;
	}
	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	progress_hold();
	out_text(stderr, text);
	fprintf(stderr, "\n");
	progress_release();
}

void hint_age(const struct ctx *ctx, uint64_t age_ms)
{
	if (age_ms == UINT64_MAX) {
		hint(ctx, "blixard: the member has heard no leader since it started, and may lack "
			  "earlier writes; see \"blixard cluster status\"");
	}
}
