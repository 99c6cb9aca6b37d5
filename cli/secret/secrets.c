/* SPDX-License-Identifier: Apache-2.0 */
/* secret put, ls, rm, keygen and use-key. */
#include "cli.h"

static int secret_put(struct ctx *ctx)
{
	struct input value = input_value(ctx, NULL);
	const char *name = ctx->args.words[0];
	uint64_t version = 0;

	ctx_connect(ctx);
	must(ctx, blx_secret_put(ctx->client, name, value.bytes, value.len, ctx_left_ms(ctx),
			  &version, ctx->error));
	return out_result(ctx,
		json_pack("{s:s, s:I}", "name", name, "version", (json_int_t)version),
		"%" PRIu64 "\n", version);
}

const struct verb verb_secret_put = {"secret", "put", "NAME", 1, 1, VERB_MEMBER,
	.summary = "encrypt standard input as a secret, and print its version",
	.notes = "The bytes are taken as they are, with a final newline: use printf, not echo.\n"
		 "Give the secret to a service by \"svc set SERVICE --secret CREDENTIAL=NAME\".\n",
	.run = secret_put};

static void add_key(struct out_table *table, const json_t *key)
{
	out_table_addf(table, "%.8s", json_string_value(key));
}

static int secret_ls(struct ctx *ctx)
{
	static const struct status_column columns[] = {{"NAME", "name"}, {"VERSION", "version"},
		{"UPDATED", "updated_at"}, {"KEY", "key", add_key}, {0}};
	json_t *all = must_answer(
		ctx, blx_secret_list(ctx->client, READ_OPTS(ctx), ctx->answer, ctx->error));

	return status_show_rows(ctx, json_pack("{s:o}", "secrets", all), "secrets", columns);
}

const struct verb verb_secret_ls = {"secret", "ls", "", 0, 0, VERB_CONNECTED,
	.summary = "list the names and versions of the secrets", .opts = opts_consistent,
	.run = secret_ls};

const struct verb verb_secret_rm = {"secret", "rm", "NAME", 1, 1, VERB_MEMBER,
	.summary = "remove a secret; services that name it cannot start again",
	.call = blx_secret_remove};

static int secret_keygen(struct ctx *ctx)
{
	const char *file = arg_word(ctx, 0, BLX_SECRET_KEY_FILE);
	char *public = NULL;
	int rv;

	must(ctx, blx_secret_key_create(file, &public, ctx->error));
	rv = out_result(ctx, json_pack("{s:o, s:s}", "file", out_json_text(file), "key", public),
		"%s\n", KEEP(ctx, public));
	hint(ctx,
		"next: copy %s to " BLX_SECRET_KEY_FILE
		" on each host that runs services, then run \"blixard secret use-key\"",
		file);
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
	const char *file = arg_word(ctx, 0, BLX_SECRET_KEY_FILE);
	size_t count = 0;

	must(ctx, blx_secret_key_use(ctx->client, file, ctx_left_ms(ctx), &count, ctx->error));
	return out_result(ctx, json_pack("{s:I}", "encrypted", (json_int_t)count),
		"the cluster uses the key; secrets encrypted again: %zu\n", count);
}

const struct verb verb_secret_use_key = {"secret", "use-key", "[FILE]", 0, 1, VERB_CONNECTED,
	.summary = "encrypt all secrets, now and later, for the last key of a file",
	.notes = "FILE is " BLX_SECRET_KEY_FILE
		 " by default. Copy it to the hosts first. No service\n"
		 "restarts. After a failure, run the command again.\n",
	.run = secret_use_key};
