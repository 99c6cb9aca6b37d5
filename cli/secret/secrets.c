/* SPDX-License-Identifier: Apache-2.0 */
/* secret put, ls, rm, keygen and use-key. */
#include "cli.h"
#include "svc/obstacles.h"

VERB(secret_put, VERB_MEMBER)
{
	struct input value = input_value(ctx, NULL);
	const char *name = ctx->args.words[0];
	uint64_t version = 0;

	CALL(ctx, blx_secret_put, name, value.bytes, value.len, ctx_left_ms(ctx), &version);
	return out_result(ctx,
		json_pack("{s:s, s:I}", "name", name, "version", (json_int_t)version),
		"%" PRIu64 "\n", version);
}

static void add_key(struct out_table *table, const json_t *secret)
{
	out_table_addf(table, "%.8s", status_text(secret, "key"));
}

VERB(secret_ls, VERB_CONNECTED)
{
	static const struct status_column columns[] = {{"NAME", "name"}, {"VERSION", "version"},
		{"UPDATED", "updated_at"}, {"KEY", .add = add_key}, {0}};
	json_t *all = CALL_JSON(ctx, blx_secret_list, READ_OPTS(ctx));

	return status_show_rows(ctx, json_pack("{s:o}", "secrets", all), "secrets", columns);
}

VERB(secret_rm, VERB_MEMBER)
{
	ctx_call(ctx, blx_secret_remove);
	obstacles_warn_of_secret(ctx, ctx->args.words[0]);
	return out_done(ctx);
}

VERB(secret_keygen, 0)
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

VERB(secret_use_key, VERB_CONNECTED)
{
	const char *file = arg_word(ctx, 0, BLX_SECRET_KEY_FILE);
	size_t count = 0;

	CALL(ctx, blx_secret_key_use, file, ctx_left_ms(ctx), &count);
	obstacles_warn_of_keys(ctx);
	return out_result(ctx, json_pack("{s:I}", "encrypted", (json_int_t)count),
		"the cluster uses the key; secrets encrypted again: %zu\n", count);
}
