/* SPDX-License-Identifier: Apache-2.0 */
/* region token, pair, pairs, unpair: the clusters that this one trusts. */
#include "cli.h"
#include "regions.h"
#include "tokens.h"

#include <sys/random.h>

#define DIR "/:pairs"

static int region_token(struct ctx *ctx)
{
	blx_token_opts opts = BLX_TOKEN_OPTS_INIT;
	unsigned number;
	char name[32];

	if (getrandom(&number, sizeof number, 0) != (ssize_t)sizeof number) {
		return fail_with(ctx, BLX_EIO, "the kernel has no random numbers");
	}
	(void)snprintf(name, sizeof name, "region-%08x", number);
	opts.name = name;
	opts.role = BLX_TOKEN_REGION;
	return token_make(ctx, &opts);
}

static const struct opt opts_region_token[] = {
	{"ttl", 0, "TIME", "how long the token can be used (15m)"},
	{0},
};

const struct verb verb_region_token = {"region", "token", "", 0, 0, VERB_MEMBER,
	.summary = "print a token that pairs another cluster",
	.notes = "It works once. That cluster can then read all data, and demote this one.\n",
	.opts = opts_region_token, .run = region_token};

int regions_follow_source(struct ctx *ctx, uint32_t flags)
{
	const char *source = ctx->args.words[0];
	blx_error error = BLX_ERROR_INIT;
	char token[TOKEN_SIZE];
	int rv = 0;

	if (strcmp(source, "-") == 0) {
		rv = token_read(ctx, token);
		source = token;
	}
	rv = rv != 0 ? rv : ctx_connect(ctx);
	if (rv == 0 &&
		blx_region_follow(ctx->client, source, flags, ctx_left_ms(ctx), &error) != 0) {
		rv = fail(ctx, &error);
	}
	return rv;
}

static int region_pair(struct ctx *ctx)
{
	int rv = regions_follow_source(ctx, BLX_REGION_ONLY_PAIR);

	return rv != 0 ? rv : out_done(ctx);
}

const struct verb verb_region_pair = {"region", "pair", "TOKEN|-", 1, 1, VERB_MEMBER,
	.summary = "pair with a cluster, without following it", .run = region_pair};

/* Leaves out values that are no JSON, as members do. NULL: out of memory. */
static json_t *pairs_of(const blx_list *list)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	json_t *pairs = json_array();
	size_t i;

	for (i = 0; pairs != NULL && blx_list_at(list, i, &entry) == 0; i++) {
		json_t *pair = json_loadb(entry.value, entry.value_len, 0, NULL);

		pairs = pair != NULL ? out_json_append(pairs, pair) : pairs;
	}
	return pairs;
}

static int print_pairs(const struct ctx *ctx, const json_t *root)
{
	static const char *const heads[] = {"CLUSTER", "NAME", "VOTER", "KEY"};
	struct out_table table;
	const json_t *member;
	const json_t *pair;
	size_t i;
	size_t k;

	out_table_begin(&table, heads, sizeof heads / sizeof heads[0]);
	json_array_foreach(json_object_get(root, "pairs"), i, pair)
	{
		json_array_foreach(json_object_get(pair, "members"), k, member)
		{
			status_add_cell(&table, json_object_get(pair, "cluster_id"));
			status_add_cell(&table, json_object_get(pair, "cluster"));
			status_add_cell(&table, json_object_get(member, "address"));
			status_add_cell(&table, json_array_get(json_object_get(member, "pins"), 0));
		}
	}
	return out_table_finish(ctx, &table);
}

static int region_pairs(struct ctx *ctx)
{
	blx_list *list = NULL;
	int rv = ctx_list(ctx, DIR, &list);

	rv = rv != 0 ? rv : out_show(ctx, json_pack("{s:o}", "pairs", pairs_of(list)), print_pairs);
	blx_list_free(list);
	return rv;
}

const struct verb verb_region_pairs = {"region", "pairs", "", 0, 0, VERB_MEMBER,
	.summary = "list the paired clusters", .run = region_pairs};

static int region_unpair(struct ctx *ctx)
{
	return tokens_remove_below(ctx, DIR);
}

const struct verb verb_region_unpair = {"region", "unpair", "ID", 1, 1, VERB_MEMBER,
	.summary = "refuse a paired cluster from now on", .run = region_unpair};
