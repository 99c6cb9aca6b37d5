/* SPDX-License-Identifier: Apache-2.0 */
#include "cli.h"
#include "../../lib/core/base/redact.h"

#include <openssl/evp.h>

int out_json(const struct ctx *ctx, json_t *root)
{
	char *text = root != NULL ? json_dumps(root, JSON_COMPACT | JSON_ENCODE_ANY) : NULL;

	json_decref(root);
	if (text == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "create the JSON output");
	}
	printf("%s\n", text);
	free(text);
	return EXIT_OK;
}

static void print_formatted(const char *format, va_list args)
{
	bool ends_line = format[0] != '\0' && strchr(format, '\0')[-1] == '\n';
	char *text;
	int len = vasprintf(&text, format, args);

	if (len < 0) {
		out_is_truncated = true;
		return;
	}
	out_printable(stdout, text, (size_t)len - ends_line);
	(void)fputs(ends_line ? "\n" : "", stdout);
	free(text);
}

void out_printf(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	print_formatted(format, args);
	va_end(args);
}

int out_result(const struct ctx *ctx, json_t *root, const char *format, ...)
{
	va_list args;

	if (ctx->json) {
		return out_json(ctx, root);
	}
	json_decref(root);
	va_start(args, format);
	print_formatted(format, args);
	va_end(args);
	return EXIT_OK;
}

int out_show(const struct ctx *ctx, json_t *root, void (*print)(const struct ctx *, const json_t *))
{
	if (KEEP(ctx, root) == NULL || ctx->json) {
		return out_json(ctx, json_incref(root));
	}
	print(ctx, root);
	return EXIT_OK;
}

int out_say(const struct ctx *ctx, json_t *root, const char *template)
{
	if (root == NULL || ctx->json) {
		return out_json(ctx, root);
	}
	out_fill(root, template);
	json_decref(root);
	return EXIT_OK;
}

int out_revision(const struct ctx *ctx, const char *path, uint64_t revision)
{
	json_t *root = out_json_add_text(json_object(), "path", path);

	return out_say(
		ctx, out_json_add_number(root, "revision", revision), "revision {revision}\n");
}

int out_done(const struct ctx *ctx)
{
	const struct verb *verb = ctx->verb;
	char *name = ctx->args.words_count > 0 ? ctx_format(ctx, "%s", ctx->args.words[0]) : NULL;

	progress_end();
	if (name != NULL) {
		blx__redact_tokens(name);
	}
	return out_say(ctx,
		json_pack("{s:s, s:o}", "done", verb->name != NULL ? verb->name : verb->noun,
			"name", name != NULL ? out_json_text(name) : json_null()),
		"");
}

int out_finish(const struct ctx *ctx, int exit_code)
{
	bool failed = ferror(stdout) != 0;

	if (out_is_truncated) {
		out_is_truncated = false;
		return fail_with(ctx, BLX_ENOMEM, "create the output");
	}
	if (fflush(stdout) != 0 || failed) {
		(void)fail_with(ctx, errno == ENOSPC ? BLX_ENOSPC : BLX_EIO,
			"write to standard output: %s", strerror(errno));
		return exit_code == EXIT_OK ? EXIT_FAILED : exit_code;
	}
	return exit_code;
}

/* ---- bytes as text ----------------------------------------------------------- */

bool out_says(const char *text, const char *part)
{
	return strstr(text, part) != NULL;
}

void out_value(const void *bytes, size_t len, const char *end)
{
	if (isatty(STDOUT_FILENO)) {
		out_printable(stdout, bytes, len);
		end = "\n";
	} else {
		(void)fwrite(bytes, 1, len, stdout);
	}
	(void)fputs(end, stdout);
}

json_t *out_json_text(const char *text)
{
	json_t *json = json_string(text); /* jansson refuses invalid UTF-8 */
	char *escaped = json == NULL ? malloc(3 * strlen(text) + 1) : NULL;
	size_t used = 0;

	if (escaped == NULL) {
		return json;
	}
	for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
		used += (size_t)snprintf(escaped + used, 4, *at < 0x80 ? "%c" : "%%%02X", *at);
	}
	json = json_stringn(escaped, used);
	free(escaped);
	return json;
}

json_t *out_json_or_null(const char *text)
{
	return text != NULL && text[0] != '\0' ? out_json_text(text) : json_null();
}

static json_t *unless_failed(int rv, json_t *root)
{
	if (rv != 0) {
		json_decref(root);
		return NULL;
	}
	return root;
}

/* The name may be invalid UTF-8. */
json_t *out_json_add(json_t *object, const char *name, json_t *value)
{
	json_t *key = out_json_text(name);
	int rv = json_object_set_new(object, json_string_value(key), value);

	json_decref(key);
	return unless_failed(rv, object);
}

json_t *out_json_append(json_t *array, json_t *value)
{
	return unless_failed(json_array_append_new(array, value), array);
}

json_t *out_json_add_value(json_t *object, const void *bytes, size_t len)
{
	json_t *string = json_stringn(len > 0 ? bytes : "", len);
	char *base64 = string == NULL ? malloc((len + 2) / 3 * 4 + 1) : NULL;
	const char *key = string != NULL ? "value" : "value_base64";

	if (base64 != NULL) {
		(void)EVP_EncodeBlock((unsigned char *)base64, bytes, (int)len);
		string = json_string(base64);
		free(base64);
	}
	return unless_failed(json_object_set_new(object, key, string), object);
}

json_t *out_json_add_text(json_t *object, const char *name, const char *text)
{
	return text != NULL ? out_json_add(object, name, out_json_text(text)) : object;
}

json_t *out_add_value(const struct ctx *ctx, json_t *object, const void *bytes, size_t len)
{
	return ctx->json ? out_json_add_value(object, bytes, len)
			 : out_json_add(object, "value",
				   json_stringn_nocheck(len > 0 ? bytes : "", len));
}

json_t *out_add_text(const struct ctx *ctx, json_t *object, const char *name, const char *text)
{
	return ctx->json || text == NULL ? out_json_add_text(object, name, text)
					 : out_json_add(object, name, json_string_nocheck(text));
}

json_t *out_json_add_number(json_t *object, const char *name, uint64_t number)
{
	return out_json_add(object, name, json_integer((json_int_t)number));
}

json_t *out_json_revisions(json_t *object, const blx_list *list)
{
	json_t *revisions = blx_list_revisions_count(list) > 0 ? json_array() : NULL;
	uint64_t revision;
	size_t group;

	for (size_t i = 0; blx_list_revision_at(list, i, &group, &revision) == 0; i++) {
		revisions = out_json_append(
			revisions, json_pack("{s:I, s:I}", "group", (json_int_t)group, "revision",
					   (json_int_t)revision));
	}
	return blx_list_revisions_count(list) > 0 ? out_json_add(object, "revisions", revisions)
						  : object;
}
