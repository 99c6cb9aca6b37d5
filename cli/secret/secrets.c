/* SPDX-License-Identifier: Apache-2.0 */
/* secret put, ls, rm, keygen and use-key. */
#include "cli.h"

#include <inttypes.h>

static int secret_put(struct ctx *ctx)
{
	const char *name = ctx->args.words[0];
	blx_error error = BLX_ERROR_INIT;
	uint64_t version = 0;
	struct input value;
	int rv = input_value(ctx, NULL, &value);

	if (rv != EXIT_OK) {
		return rv;
	}
	ctx_restart(ctx);
	rv = ctx_connect(ctx);
	if (rv == EXIT_OK && blx_secret_put(ctx->client, name, value.bytes, value.len,
				     ctx_left_ms(ctx), &version, &error) != 0) {
		rv = fail(ctx, &error);
	}
	input_finish(&value);
	return rv != EXIT_OK ? rv
			     : out_result(ctx,
				       json_pack("{s:s, s:I}", "name", name, "version",
					       (json_int_t)version),
				       "%" PRIu64 "\n", version);
}

const struct verb verb_secret_put = {"secret", "put", "NAME", 1, 1, VERB_MEMBER,
	.summary = "encrypt standard input as a secret, and print its version",
	.notes = "The bytes are taken as they are, with a final newline: use printf, not echo.\n"
		 "Give the secret to a service by \"svc set SERVICE --secret CREDENTIAL=NAME\".\n",
	.run = secret_put};

static int print_secrets(const struct ctx *ctx, const json_t *root)
{
	static const char *const heads[] = {"NAME", "VERSION", "UPDATED", "KEY"};
	struct out_table table;
	json_t *secret;
	size_t i;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	json_array_foreach(json_object_get(root, "secrets"), i, secret)
	{
		out_table_add(&table, json_string_value(json_object_get(secret, "name")));
		out_table_add_number(
			&table, (uint64_t)json_integer_value(json_object_get(secret, "version")));
		out_table_add(&table, json_string_value(json_object_get(secret, "updated_at")));
		out_table_addf(&table, "%.8s", json_string_value(json_object_get(secret, "key")));
	}
	return out_table_finish(ctx, &table);
}

static int secret_ls(struct ctx *ctx)
{
	blx_read_opts opts = ctx_read_opts(ctx);
	blx_error error = BLX_ERROR_INIT;
	char *text = NULL;
	json_t *root;

	if (blx_secret_list(ctx->client, &opts, &text, &error) != 0) {
		return fail(ctx, &error);
	}
	root = json_pack("{s:o}", "secrets", json_loads(text, 0, NULL));
	blx_free(text);
	return out_show(ctx, root, print_secrets);
}

const struct verb verb_secret_ls = {"secret", "ls", "", 0, 0, VERB_CONNECTED,
	.summary = "list the names and versions of the secrets", .opts = opts_consistent,
	.run = secret_ls};

const struct verb verb_secret_rm = {"secret", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a secret; services that name it cannot start again",
	.call = blx_secret_remove};

static const char *key_file(const struct ctx *ctx)
{
	return ctx->args.words_count > 0 ? ctx->args.words[0] : BLX_SECRET_KEY_FILE;
}

static int secret_keygen(struct ctx *ctx)
{
	blx_error error = BLX_ERROR_INIT;
	char *public = NULL;
	int rv;

	if (blx_secret_key_create(key_file(ctx), &public, &error) != 0) {
		return fail(ctx, &error);
	}
	rv = out_result(ctx,
		json_pack("{s:o, s:s}", "file", out_json_text(key_file(ctx)), "key", public),
		"%s\n", public);
	hint(ctx,
		"next: copy %s to " BLX_SECRET_KEY_FILE
		" on each host that runs services, then run "
		"\"blixard secret use-key\"",
		key_file(ctx));
	blx_free(public);
	return rv;
}

const struct verb verb_secret_keygen = {"secret", "keygen", "[FILE]", 0, 1, 0,
	.summary = "add a new private key to a file, and print its public key",
	.notes =
		"FILE is " BLX_SECRET_KEY_FILE " by default. Keep a copy apart from your backups:\n"
		"without it, the secrets in a backup are lost.\n",
	.run = secret_keygen};

static int secret_use_key(struct ctx *ctx)
{
	blx_error error = BLX_ERROR_INIT;
	size_t count = 0;

	if (blx_secret_key_use(ctx->client, key_file(ctx), ctx_left_ms(ctx), &count, &error) != 0) {
		return fail(ctx, &error);
	}
	return out_result(ctx, json_pack("{s:I}", "encrypted", (json_int_t)count),
		"the cluster uses the key; secrets encrypted again: %zu\n", count);
}

const struct verb verb_secret_use_key = {"secret", "use-key", "[FILE]", 0, 1, VERB_CONNECTED,
	.summary = "encrypt all secrets, now and later, for the last key of a file",
	.notes = "FILE is " BLX_SECRET_KEY_FILE
		 " by default. Copy it to the hosts first. No service\n"
		 "restarts. After a failure, run the command again.\n",
	.run = secret_use_key};
