/* SPDX-License-Identifier: Apache-2.0 */
/* lease grant, keep, revoke, ls. */
#include "cli.h"
#include "leases.h"

#include <unistd.h>

#define DIRECTORY "/:leases"
#define ID_DIGITS 16

bool lease_parse_id(const char *text, uint64_t *ret_id)
{
	char *end;

	if (strlen(text) != ID_DIGITS || strspn(text, "0123456789abcdefABCDEF") != ID_DIGITS) {
		return false;
	}
	*ret_id = strtoull(text, &end, 16);
	return *ret_id != 0;
}

blx_lease_opts lease_options(const struct ctx *ctx)
{
	blx_lease_opts opts = {sizeof opts, .holder = opt_text(&ctx->args, "holder")};
	char host[HOST_NAME_MAX + 1] = "";

	opts.ttl_ms = arg_duration_or_ms(ctx, "ttl", BLX_LEASE_TTL_MIN_MS, 0);
	if (opts.holder == NULL) {
		(void)gethostname(host, sizeof host - 1);
		opts.holder = ctx_format(ctx, "%.64s:%ld", host, (long)getpid());
	}
	REFUSE_IF(ctx, strlen(opts.holder) > BLX_LEASE_HOLDER_LEN_MAX, "--holder: at most %d bytes",
		BLX_LEASE_HOLDER_LEN_MAX);
	return opts;
}

/* ---- one of them ---------------------------------------------------------------- */

VERB(lease_grant, VERB_MEMBER)
{
	blx_lease_opts opts = lease_options(ctx);
	const char *text;
	uint64_t id;

	ctx_connect(ctx);
	must(ctx, blx_lease_grant(ctx->client, opts.ttl_ms, opts.holder, ctx_left_ms(ctx), &id,
			  ctx->error));
	text = ctx_format(ctx, "%016" PRIx64, id);
	return out_result(ctx, json_pack("{s:s}", "lease", text), "%s\n", text);
}

typedef int (*lease_call)(blx_client *client, uint64_t id, uint32_t timeout_ms, blx_error *error);

static int with_id(struct ctx *ctx)
{
	const lease_call *call = ctx->verb->code->data;
	uint64_t id;

	REFUSE_IF(ctx, !lease_parse_id(ctx->args.words[0], &id),
		"\"%.40s\": must be a lease id of 16 hexadecimal digits", ctx->args.words[0]);
	ctx_connect(ctx);
	must(ctx, (*call)(ctx->client, id, ctx_left_ms(ctx), ctx->error));
	return out_done(ctx);
}

VERB_BY(lease_keep, with_id, VERB_MEMBER, .data = VERB_DATA(lease_call, blx_lease_renew));
VERB_BY(lease_revoke, with_id, VERB_MEMBER, .data = VERB_DATA(lease_call, blx_lease_revoke));

/* ---- all of them ---------------------------------------------------------------- */

static json_t *record_of(const blx_list_entry *entry)
{
	json_t *root = json_loadb(entry->value, entry->value_len, 0, NULL);

	return json_is_object(root) ? root : json_object();
}

VERB(lease_ls, VERB_MEMBER)
{
	const blx_list *list = ctx_list(ctx, DIRECTORY);
	struct out_table table = out_table_of("LEASE", "TTL-MS", "REVISION", "HOLDER", NULL);
	json_t *root = json_array();

	FOREACH_ENTRY (entry, list) {
		json_t *record = record_of(&entry);

		out_table_add(&table, entry.name);
		out_table_add_number(&table, (uint64_t)status_number(record, "ttl_ms"));
		out_table_add_number(&table, entry.revision);
		out_table_add(&table, status_text(record, "holder"));
		root = out_json_append(root, out_json_add_text(record, "lease", entry.name));
	}
	return out_either(ctx, root, &table);
}
