/* SPDX-License-Identifier: Apache-2.0 */
/* vm define and import. */
#include "definition.h"
#include "cli.h"
#include "svc/obstacles.h"

/* ---- lists ---------------------------------------------------------------------- */

static json_t *network_of(const struct ctx *ctx, const char *text)
{
	json_t *network = KEEP(ctx, json_object());

	FOREACH_FIELD (key, value, arg_pairs(ctx, "--interface", text)) {
		char *field = ctx_format(ctx, "networks.%.*s", BLX_NAME_SIZE, key);
		const char *typed = json_string_value(value);

		if (strchr(field, '-') != NULL) {
			*strchr(field, '-') = '_';
		}
		REFUSE_IF(ctx, typed == NULL || strchr(typed, ',') != NULL,
			"--interface: must be KEY=VALUE[,KEY=VALUE ...]");
		ctx_set(ctx, network, strchr(field, '.') + 1,
			arg_field(ctx, "--interface:", BLX_RECORD_VM, field, typed));
	}
	return network;
}

static json_t *disk_of(const struct ctx *ctx, const char *text)
{
	static const char *const kinds[] = {"local", "shared", "scratch", NULL};
	const char *comma = strrchr(text, ',');
	json_t *path = json_stringn(text, comma != NULL ? (size_t)(comma - text) : strlen(text));
	size_t kind = 0;

	REFUSE_IF(ctx,
		json_string_length(KEEP(ctx, path)) == 0 ||
			(comma != NULL && blx_parse_name(comma + 1, kinds, &kind, NULL) != 0),
		"--disk \"%.80s\": must be PATH[,shared|local|scratch]", text);
	return kind == 2 ? path
			 : KEEP(ctx, json_pack("{s:O, s:b}", "path", path, "shared", kind == 1));
}

/* Each --interface and --disk gives one item of a list. */
static void add_item(const struct ctx *ctx, json_t *fields, const char *field, json_t *item)
{
	if (json_object_get(fields, field) == NULL) {
		(void)json_object_set_new(fields, field, json_array());
	}
	ctx_append_new(ctx, json_object_get(fields, field), json_incref(item));
}

/* ---- a definition --------------------------------------------------------------- */

/* Returns the fields that options have set. vm has those that are no lists. */
static const char *given_fields(const struct ctx *ctx, const blx_record *vm)
{
	const json_t *rows = definition_rows(ctx, BLX_RECORD_VM);
	json_t *fields = definition_fields(ctx, vm);

	FOREACH_FIELD (field, value, record_get(ctx, vm, NULL)) {
		if (json_array_size(value) == 0 &&
			!opt_flag(&ctx->args,
				definition_option(ctx, field, json_object_get(rows, field)))) {
			(void)json_object_del(fields, field);
		}
	}
	FOREACH_VALUE (text, ctx, OPT_INTERFACE) {
		add_item(ctx, fields, "networks", network_of(ctx, text));
	}
	FOREACH_VALUE (text, ctx, OPT_DISK) {
		json_t *disk = disk_of(ctx, text);

		add_item(ctx, fields, json_is_string(disk) ? "scratch" : "disks", disk);
	}
	return ctx_dump(ctx, fields);
}

static void on_notice(const char *text, void *data)
{
	hint(data, "%s", text);
}

static int send_fields(struct ctx *ctx, const char *fields)
{
	bool is_import = strcmp(ctx->verb->name, "import") == 0;
	blx_vm_import_opts opts = {sizeof opts, ctx_left_ms(ctx),
		opt_flag(&ctx->args, IF_DECLARED(OPT_ACCEPT_DISKS)),
		opt_text(&ctx->args, IF_DECLARED(OPT_NODE)), fields,
		opt_text(&ctx->args, OPT_COPIES), on_notice, ctx_for_callback(ctx)};
	const char *heading =
		is_import || opts.copies != NULL ? "changed" : "replaced the whole definition";
	char *diff = NULL;
	int rv = (is_import ? blx_vm_import : blx_vm_declare)(
		ctx->client, ctx->args.words[0], &opts, &diff, ctx->error);

	rv = rv == 0 ? diff_done(ctx, heading, json_loads(diff, 0, NULL)) : fail(ctx, ctx->error);
	blx_free(diff);
	return rv;
}

static int define(struct ctx *ctx)
{
	blx_record *vm = definition_create(ctx, BLX_RECORD_VM);
	int rv;

	ctx_connect(ctx);
	definition_options(ctx, vm);
	rv = send_fields(ctx, given_fields(ctx, vm));
	if (rv == EXIT_OK) {
		ctx_restart(ctx);
		obstacles_warn(ctx);
	}
	if (rv == EXIT_OK && !opt_flag(&ctx->args, OPT_COPIES)) {
		vm_hint_tie(ctx, "");
	}
	return rv;
}

VERB_BY(vm_define, define, VERB_MEMBER);
VERB_BY(vm_import, define, VERB_MEMBER);
