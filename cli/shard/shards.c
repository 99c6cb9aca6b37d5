/* SPDX-License-Identifier: Apache-2.0 */
/* shard add, rebalance, move, rm: the rules below /:shards. kv locate. */
#include "cli.h"

/* How long --wait waits without --timeout. */
#define SETTLE_MS 600000

static int await_settled(
	blx_client *client, const struct wait *wait, uint32_t timeout_ms, blx_error *error)
{
	return blx_shard_wait(client, timeout_ms, error);
}

void shards_wait(struct ctx *ctx)
{
	struct wait wait = {await_settled, .limit_ms = SETTLE_MS, .only_waits = true};

	if (opt_flag(&ctx->args, OPT_WAIT)) {
		must(ctx, wait_run(ctx, &wait, ctx->error));
		ctx_restart(ctx);
	}
}

/* Ends a verb that has changed a rule. */
static int finish(struct ctx *ctx)
{
	shards_wait(ctx);
	if (!opt_flag(&ctx->args, OPT_WAIT)) {
		hint(ctx, "the slots move now; see \"blixard shard status\"");
	}
	return out_done(ctx);
}

/* ---- groups --------------------------------------------------------------------- */

struct groups {
	blx_shard_opts opts;
	uint32_t numbers[BLX_SHARD_GROUP_MAX];
};

/* Returns the number at *text, and moves past it. 0: there is none. */
static uint32_t take_number(const char **text)
{
	const char *at = *text + strspn(*text, " ");
	size_t digits = strspn(at, "0123456789");
	unsigned long number = digits > 0 && digits < 4 ? strtoul(at, NULL, 10) : 0;

	*text = at + digits + strspn(at + digits, " ");
	return number <= BLX_SHARD_GROUP_MAX ? (uint32_t)number : 0;
}

/* Parses a list such as "1,4-6". */
static bool parse_numbers(const char *text, struct groups *groups)
{
	do {
		uint32_t first = take_number(&text);
		uint32_t last = first;

		if (*text == '-') {
			text++;
			last = take_number(&text);
		}
		if (first == 0 || last < first ||
			groups->opts.groups + (last - first) >= BLX_SHARD_GROUP_MAX) {
			return false;
		}
		while (first <= last) {
			groups->numbers[groups->opts.groups++] = first++;
		}
	} while (*text++ == ',');
	groups->opts.numbers = groups->numbers;
	return text[-1] == '\0';
}

/* Reads --groups or --numbers, and connects. */
static void begin(struct ctx *ctx, struct groups *ret_groups)
{
	const char *numbers = opt_text(&ctx->args, OPT_NUMBERS);

	blx_shard_opts_init(&ret_groups->opts);
	ret_groups->opts.groups = (uint32_t)arg_number(ctx, OPT_GROUPS, 1, BLX_SHARD_GROUP_MAX, 0);
	arg_exclude(ctx, OPT_GROUPS, OPT_NUMBERS);
	REFUSE_IF(ctx, numbers != NULL && !parse_numbers(numbers, ret_groups),
		"--numbers \"%.40s\": must be numbers from 1 to %d, such as 1,4-6", numbers,
		BLX_SHARD_GROUP_MAX);
	ret_groups->opts.timeout_ms = ctx_connect_left_ms(ctx);
}

/* ---- rules ---------------------------------------------------------------------- */

VERB(shard_add, VERB_MEMBER)
{
	uint32_t slots = (uint32_t)arg_number(ctx, OPT_SLOTS, 1, BLX_SHARD_SLOTS_MAX, 0);
	struct groups groups;

	REFUSE_IF(ctx, !opt_flag(&ctx->args, OPT_GROUPS) && !opt_flag(&ctx->args, OPT_NUMBERS),
		"needs --groups or --numbers");
	begin(ctx, &groups);
	CALL(ctx, blx_shard_add, ctx->args.words[0], ctx->args.words[1], slots, &groups.opts);
	return finish(ctx);
}

VERB(shard_rebalance, VERB_MEMBER)
{
	struct groups groups;

	begin(ctx, &groups);
	CALL(ctx, blx_shard_rebalance, ctx->args.words[0], &groups.opts);
	return finish(ctx);
}

VERB(shard_move, VERB_MEMBER)
{
	const char *const *words = ctx->args.words;
	uint64_t slot = arg_parse(ctx, "SLOT", words[1], BLX_QUANTITY_COUNT, 0, UINT32_MAX);
	uint64_t group = arg_parse(ctx, "GROUP", words[2], BLX_QUANTITY_COUNT, 0, UINT32_MAX);

	CALL(ctx, blx_shard_move, words[0], (uint32_t)slot, (uint32_t)group, ctx_left_ms(ctx));
	return finish(ctx);
}

VERB_BY(shard_rm, finish, VERB_CONNECTED, .call = blx_shard_remove);

VERB(kv_locate, VERB_CONNECTED)
{
	blx_shard_location at = BLX_SHARD_LOCATION_INIT;
	const char *path = ctx->args.words[0];
	bool moves;

	CALL(ctx, blx_shard_locate, path, READ_OPTS(ctx), &at);
	moves = at.next_group != at.group;
	return out_result(ctx,
		json_pack("{s:o, s:o, s:i, s:o, s:o, s:I}", "path", out_json_text(path), "slot",
			at.slots != 0 ? json_integer(at.slot) : json_null(), "group", (int)at.group,
			"moving_to", moves ? json_integer(at.next_group) : json_null(), "leader",
			out_json_or_null(at.leader), "map_version", (json_int_t)at.map_version),
		"%sgroup %u, %s%s%s\n",
		at.slots != 0 ? ctx_format(ctx, "slot %u of %u, ", at.slot, at.slots) : "",
		at.group, at.leader[0] != '\0' ? "leader " : "no leader", at.leader,
		moves ? ctx_format(ctx, ", moving to group %u", at.next_group) : "");
}
