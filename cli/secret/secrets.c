/* SPDX-License-Identifier: Apache-2.0 */
/* secret put, ls, rm, keygen and use-key. */
#include "cli.h"
#include "svc/obstacles.h"

/* Attempts while others change the same secrets, or the key. */
#define TRIES_MAX 64

struct pair {
	char *name;
	struct input value;
	uint64_t version;
};

static struct pair *read_pairs(struct ctx *ctx)
{
	struct pair *pairs = ctx_alloc(ctx, ctx->args.words_count * sizeof *pairs);

	for (size_t i = 0; i < ctx->args.words_count; i++) {
		const char *word = ctx->args.words[i];
		size_t len = strcspn(word, "=");

		REFUSE_IF(ctx, word[len] == '\0' || word[len + 1] == '\0',
			"\"%s\" is not NAME=FILE; a single NAME reads standard input", word);
		pairs[i].name = memcpy(ctx_alloc(ctx, len + 1), word, len);
		pairs[i].name[len] = '\0';
		for (size_t k = 0; k < i; k++) {
			REFUSE_IF(ctx, strcmp(pairs[k].name, pairs[i].name) == 0,
				"the secret %s is given twice", pairs[i].name);
		}
		pairs[i].value = input_bytes(ctx, word + len + 1, BLX_SECRET_LEN_MAX);
	}
	return pairs;
}

static int commit_pairs(struct ctx *ctx, struct pair *pairs)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_txn *txn = NULL;
	int rv = 0;

	must_have_memory(ctx, blx_txn_create(&txn) == 0, "secret put");
	for (size_t i = 0; rv == 0 && i < ctx->args.words_count; i++) {
		rv = blx_txn_put_secret(txn, ctx->client, pairs[i].name, pairs[i].value.bytes,
			pairs[i].value.len, ctx_left_ms(ctx), &pairs[i].version, ctx->error);
	}
	opts.timeout_ms = ctx_left_ms(ctx);
	rv = rv != 0 ? rv : blx_txn_commit(ctx->client, txn, &opts, NULL, ctx->error);
	blx_txn_free(txn);
	return rv;
}

/* "name" and "version" are those of the first secret, as for a single one. */
static int print_pairs(struct ctx *ctx, const struct pair *pairs)
{
	json_t *all = KEEP(ctx, json_array());

	for (size_t i = 0; i < ctx->args.words_count; i++) {
		json_t *item = json_pack("{s:s, s:I}", "name", pairs[i].name, "version",
			(json_int_t)pairs[i].version);

		must_have_memory(ctx, json_array_append_new(all, item) == 0, "secret put");
		if (!ctx->json) {
			printf("%" PRIu64 "\n", pairs[i].version);
		}
	}
	return !ctx->json ? EXIT_OK
			  : out_json(ctx,
				    json_pack("{s:s, s:I, s:O}", "name", pairs[0].name, "version",
					    (json_int_t)pairs[0].version, "secrets", all));
}

static int put_together(struct ctx *ctx)
{
	struct pair *pairs = read_pairs(ctx);
	int rv = BLX_ECONFLICT;

	ctx_connect(ctx);
	for (int tries = 0; rv == BLX_ECONFLICT && tries < TRIES_MAX; tries++) {
		rv = commit_pairs(ctx, pairs);
	}
	must(ctx, rv);
	return print_pairs(ctx, pairs);
}

VERB(secret_put, VERB_MEMBER)
{
	const char *name = ctx->args.words[0];
	uint64_t version = 0;
	struct input value;

	if (ctx->args.words_count > 1 || strchr(name, '=') != NULL) {
		return put_together(ctx);
	}
	value = input_value(ctx, NULL);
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
