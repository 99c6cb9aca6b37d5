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

int lease_options(const struct ctx *ctx, struct lease_options *ret_options)
{
	const char *holder = opt_text(&ctx->args, "holder");
	char host[HOST_NAME_MAX + 1] = "";

	*ret_options = (struct lease_options){0};
	if (ctx_duration_or_ms(ctx, "ttl", BLX_LEASE_TTL_MIN_MS, &ret_options->ttl_ms) != 0) {
		return EXIT_USAGE;
	}
	if (holder == NULL) {
		(void)gethostname(host, sizeof host - 1);
		(void)snprintf(ret_options->holder, sizeof ret_options->holder, "%.64s:%ld", host,
			(long)getpid());
	} else if ((size_t)snprintf(ret_options->holder, sizeof ret_options->holder, "%s",
			   holder) >= sizeof ret_options->holder) {
		return fail_usage(ctx, "--holder: at most %d bytes", BLX_LEASE_HOLDER_LEN_MAX);
	}
	return 0;
}

/* ---- one of them ---------------------------------------------------------------- */

static int print_id(const struct ctx *ctx, uint64_t id)
{
	char text[ID_DIGITS + 1];

	(void)snprintf(text, sizeof text, "%016" PRIx64, id);
	return out_result(ctx, json_pack("{s:s}", "lease", text), "%s\n", text);
}

static int lease_grant(struct ctx *ctx)
{
	struct lease_options options;
	blx_error error = BLX_ERROR_INIT;
	uint64_t id;
	int rv = lease_options(ctx, &options);

	if (rv == 0) {
		rv = ctx_connect(ctx);
	}
	if (rv != 0) {
		return rv;
	}
	if (blx_lease_grant(ctx->client, options.ttl_ms, options.holder, ctx_left_ms(ctx), &id,
		    &error) != 0) {
		return fail(ctx, &error);
	}
	return print_id(ctx, id);
}

static const struct opt opts_grant[] = {OPT_TTL, OPT_HOLDER, {0}};

const struct verb verb_lease_grant = {"lease", "grant", "", 0, 0, VERB_MEMBER,
	.summary = "create a lease and print its id",
	.notes = "The lease expires after --ttl unless \"lease keep\" renews it.\n",
	.opts = opts_grant, .run = lease_grant};

static int with_id(struct ctx *ctx,
	int (*call)(blx_client *client, uint64_t id, uint32_t timeout_ms, blx_error *error))
{
	blx_error error = BLX_ERROR_INIT;
	uint64_t id;
	int rv;

	if (!lease_parse_id(ctx->args.words[0], &id)) {
		return fail_usage(ctx, "\"%.40s\": must be a lease id of 16 hexadecimal digits",
			ctx->args.words[0]);
	}
	rv = ctx_connect(ctx);
	if (rv != 0) {
		return rv;
	}
	if (call(ctx->client, id, ctx_left_ms(ctx), &error) != 0) {
		return fail(ctx, &error);
	}
	return out_done(ctx);
}

static int lease_keep(struct ctx *ctx)
{
	return with_id(ctx, blx_lease_renew);
}

const struct verb verb_lease_keep = {"lease", "keep", "ID", 1, 1, VERB_MEMBER,
	.summary = "renew a lease once", .run = lease_keep};

static int lease_revoke(struct ctx *ctx)
{
	return with_id(ctx, blx_lease_revoke);
}

const struct verb verb_lease_revoke = {"lease", "revoke", "ID", 1, 1, VERB_MEMBER,
	.summary = "end a lease and remove the values bound to it", .run = lease_revoke};

/* ---- all of them ---------------------------------------------------------------- */

static json_t *record_of(const blx_list_entry *entry)
{
	json_t *root = json_loadb(entry->value, entry->value_len, 0, NULL);

	return json_is_object(root) ? root : json_object();
}

static json_t *leases_json(const blx_list *list)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	json_t *root = json_array();

	for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		root = out_json_append(
			root, out_json_add_text(record_of(&entry), "lease", entry.name));
	}
	return root;
}

static int print_leases(const struct ctx *ctx, const blx_list *list)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	struct out_table table;

	if (ctx->json) {
		return out_json(ctx, leases_json(list));
	}
	out_table_begin(&table, (const char *[]){"LEASE", "TTL-MS", "REVISION", "HOLDER"}, 4);
	for (size_t i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		json_t *record = record_of(&entry);

		out_table_add(&table, entry.name);
		out_table_add_number(&table, (uint64_t)status_number(record, "ttl_ms"));
		out_table_add_number(&table, entry.revision);
		out_table_add(&table, status_text(record, "holder"));
		json_decref(record);
	}
	return out_table_finish(ctx, &table);
}

static int lease_ls(struct ctx *ctx)
{
	blx_list *list = NULL;
	int rv = ctx_list(ctx, DIRECTORY, &list);

	if (rv == 0) {
		rv = print_leases(ctx, list);
		blx_list_free(list);
	}
	return rv;
}

const struct verb verb_lease_ls = {
	"lease", "ls", "", 0, 0, VERB_MEMBER, .summary = "list the leases", .run = lease_ls};
