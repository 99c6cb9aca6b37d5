/* SPDX-License-Identifier: Apache-2.0 */
/* region token, pair, pairs, unpair: the clusters that this one trusts. */
#include "cli.h"

#include <sys/random.h>

#define DIR "/:pairs"

VERB(region_token, VERB_MEMBER)
{
	blx_token_opts opts = BLX_TOKEN_OPTS_INIT;
	unsigned number;

	if (getrandom(&number, sizeof number, 0) != (ssize_t)sizeof number) {
		return fail_with(ctx, BLX_EIO, "the kernel has no random numbers");
	}
	opts.name = ctx_format(ctx, "region-%08x", number);
	opts.role = BLX_TOKEN_REGION;
	return token_make(ctx, &opts);
}

void regions_follow_source(struct ctx *ctx, uint32_t flags)
{
	const char *source =
		strcmp(ctx->args.words[0], "-") == 0 ? token_read(ctx) : ctx->args.words[0];

	CALL(ctx, blx_region_follow, source, flags, ctx_left_ms(ctx));
}

VERB(region_pair, VERB_MEMBER)
{
	regions_follow_source(ctx, BLX_REGION_ONLY_PAIR);
	return out_done(ctx);
}

static void print_pairs(const struct ctx *ctx, const json_t *root)
{
	struct out_table table = out_table_of("CLUSTER", "NAME", "VOTER", "KEY", NULL);

	FOREACH_ITEM (pair, json_object_get(root, "pairs")) {
		FOREACH_ITEM (member, json_object_get(pair, "members")) {
			out_table_fill(&table, pair, "cluster_id");
			out_table_fill(&table, pair, "cluster");
			out_table_fill(&table, member, "address");
			out_table_fill(
				&table, json_array_get(json_object_get(member, "pins"), 0), "");
		}
	}
	out_table_print(&table);
}

/* Leaves out values that are no JSON, as members do. */
VERB(region_pairs, VERB_MEMBER)
{
	const blx_list *list = ctx_list(ctx, DIR);
	json_t *pairs = json_array();

	FOREACH_ENTRY (entry, list) {
		json_t *pair = json_loadb(entry.value, entry.value_len, 0, NULL);

		pairs = pair != NULL ? out_json_append(pairs, pair) : pairs;
	}
	return out_show(ctx, json_pack("{s:o}", "pairs", pairs), print_pairs);
}

VERB_BY(region_unpair, tokens_remove_below, VERB_MEMBER, .data = DIR);
