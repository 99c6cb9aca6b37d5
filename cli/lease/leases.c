/* SPDX-License-Identifier: Apache-2.0 */
/* lease grant, keep, revoke, ls. */
#include "cli.h"

#define DIRECTORY "/:leases"
#define ID_DIGITS 16

bool lease_parse_id(const char *text, uint64_t *ret_id)
{
	if (strlen(text) != ID_DIGITS || strspn(text, "0123456789abcdefABCDEF") != ID_DIGITS) {
		return false;
	}
	*ret_id = strtoull(text, NULL, 16);
	return *ret_id != 0;
}

blx_lease_opts lease_options(const struct ctx *ctx)
{
	blx_lease_opts opts = {sizeof opts, .holder = opt_text(&ctx->args, OPT_HOLDER)};
	char host[HOST_NAME_MAX + 1] = "";

	opts.ttl_ms = arg_duration_or_ms(ctx, OPT_TTL, BLX_LEASE_TTL_MIN_MS, 0);
	if (opts.holder == NULL) {
		(void)gethostname(host, sizeof host - 1);
		opts.holder = ctx_format(ctx, "%.64s:%ld", host, (long)getpid());
	}
	REFUSE_IF(ctx, strlen(opts.holder) > BLX_LEASE_HOLDER_LEN_MAX, "--holder: at most %d bytes",
		BLX_LEASE_HOLDER_LEN_MAX);
	return opts;
}

VERB(lease_grant, VERB_MEMBER)
{
	blx_lease_opts opts = lease_options(ctx);
	uint64_t id;

	CALL(ctx, blx_lease_grant, opts.ttl_ms, opts.holder, ctx_left_ms(ctx), &id);
	return out_say(
		ctx, json_pack("{s:s}", "lease", ctx_format(ctx, "%016" PRIx64, id)), "{lease}\n");
}

typedef int (*lease_call)(blx_client *client, uint64_t id, uint32_t timeout_ms, blx_error *error);

static int with_id(struct ctx *ctx)
{
	const lease_call *call = ctx->verb->code->data;
	uint64_t id;

	REFUSE_IF(ctx, !lease_parse_id(ctx->args.words[0], &id),
		"\"%.40s\": must be a lease id of 16 hexadecimal digits", ctx->args.words[0]);
	CALL(ctx, *call, id, ctx_left_ms(ctx));
	return out_done(ctx);
}

VERB_BY(lease_keep, with_id, VERB_MEMBER, .data = VERB_DATA(lease_call, blx_lease_renew));
VERB_BY(lease_revoke, with_id, VERB_MEMBER, .data = VERB_DATA(lease_call, blx_lease_revoke));

VERB(lease_ls, VERB_MEMBER)
{
	static const struct status_column columns[] = {{"LEASE", "lease"},
		{"TTL-MS", "{ttl_ms:f0}"}, {"REVISION", "revision"}, {"HOLDER", "{holder}"}, {0}};

	return status_show_rows(ctx, ctx_objects(ctx, DIRECTORY, "lease"), NULL, columns);
}
