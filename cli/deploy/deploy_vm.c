/* SPDX-License-Identifier: Apache-2.0 */
/* vm define and vm import with --copies. */
#include "cli.h"
#include "definition.h"
#include "diff.h"
#include "vms.h"

/* With is_partial, leaves out the fields that have their default. NULL: out of memory. */
static json_t *fields_of(const struct ctx *ctx, const blx_record *vm, bool is_partial)
{
	json_t *defaults = definition_defaults(BLX_RECORD_VM);
	json_t *whole = record_whole(vm);
	json_t *fields = json_pack("{s:b, s:s}", "vm", 1, "copies", opt_text(&ctx->args, "copies"));
	char option[DEFINITION_OPTION_SIZE];
	const char *name;
	json_t *usual;

	json_object_foreach(defaults, name, usual)
	{
		json_t *value = json_object_get(whole, name);

		if (!is_partial || !json_equal(value, usual) ||
			opt_flag(&ctx->args, definition_option(name, option))) {
			fields = out_json_add(fields, name, json_incref(value));
		}
	}
	json_decref(whole);
	if (defaults == NULL) {
		json_decref(fields);
		return NULL;
	}
	json_decref(defaults);
	return fields;
}

int vm_define_copies(struct ctx *ctx, blx_record *vm, bool is_import)
{
	const char *name = ctx->args.words[0];
	blx_error error = BLX_ERROR_INIT;
	char *diff = NULL;
	json_t *fields;
	char *text;
	int rv;

	/* A CID that is built into the runner counts only on its host, which has one copy. */
	if (!opt_flag(&ctx->args, "vsock-cid")) {
		(void)blx_record_set_integer(vm, "vsock_cid", 0, NULL);
	}
	fields = fields_of(ctx, vm, is_import);
	text = json_dumps(fields, JSON_COMPACT);
	json_decref(fields);
	if (text == NULL) {
		return fail_with(ctx, BLX_ENOMEM, "read the options");
	}
	/* A change keeps how the copies are updated, for which these verbs have no options. */
	rv = blx_deployment_set(ctx->client, name, text, ctx_left_ms(ctx), NULL, &diff, &error);
	if (rv == BLX_ENOENT) {
		blx_error_init(&error);
		rv = blx_deployment_define(
			ctx->client, name, text, ctx_left_ms(ctx), NULL, &diff, &error);
	}
	rv = rv == 0 ? diff_done(ctx, "changed", diff) : fail(ctx, &error);
	blx_free(diff);
	free(text);
	return rv;
}
