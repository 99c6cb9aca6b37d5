/* SPDX-License-Identifier: Apache-2.0 */
/* apply: makes the services, VMs and settings those of a file, by one guarded transaction. */
#include "colour.h"
#include "ctx.h"
#include "diff.h"
#include "input.h"
#include "out.h"
#include "settings.h"

#include <blixard/apply.h>
#include <stdlib.h>
#include <string.h>

#define FILE_MAX (16u << 20)

static const char *text_at(const json_t *object, const char *field)
{
	return json_string_value(json_object_get(object, field));
}

static void print_change(const json_t *change)
{
	bool adds = strcmp(text_at(change, "action"), "add") == 0;
	bool removes = strcmp(text_at(change, "action"), "remove") == 0;
	json_t *fields = json_object_get(change, "fields");

	colour_set(stdout, adds ? COLOUR_GOOD : (removes ? COLOUR_BAD : COLOUR_WARN));
	printf("%c %s ", adds ? '+' : (removes ? '-' : '~'), text_at(change, "kind"));
	out_text(stdout, text_at(change, "name"));
	colour_set(stdout, COLOUR_NONE);
	if (strcmp(text_at(change, "kind"), "setting") == 0) {
		printf(": ");
		diff_print_field(stdout, json_object_get(fields, "value"));
		return;
	}
	printf("\n");
	diff_print_fields(stdout, fields);
}

static int print_plan(const struct ctx *ctx, const char *result)
{
	json_t *plan = json_loads(result, 0, NULL);
	const json_t *changes = json_object_get(plan, "changes");
	long long revision = json_integer_value(json_object_get(plan, "revision"));
	size_t count = json_array_size(changes);
	bool leaves_gates = false;

	if (ctx->json || plan == NULL) {
		return out_json(ctx, plan);
	}
	for (size_t i = 0; i < count; i++) {
		const json_t *change = json_array_get(changes, i);

		print_change(change);
		leaves_gates |= strcmp(text_at(change, "action"), "remove") == 0 &&
				strcmp(text_at(change, "kind"), "setting") != 0;
	}
	if (count == 0) {
		printf("no changes\n");
	} else if (revision > 0) {
		printf("applied %zu change%s at revision %lld\n", count, count > 1 ? "s" : "",
			revision);
	} else {
		printf("%zu change%s, not applied; to apply exactly this, use --plan %s\n", count,
			count > 1 ? "s" : "", text_at(plan, "plan"));
	}
	if (revision > 0 && leaves_gates) {
		hint(ctx, "the units of pruned services and VMs stay gated; to give one back to "
			  "the hosts: blixard svc release UNIT");
	}
	json_decref(plan);
	return EXIT_OK;
}

static int apply_run(struct ctx *ctx)
{
	blx_apply_opts opts = {sizeof opts, 0, opt_flag(&ctx->args, "dry-run"),
		opt_flag(&ctx->args, "prune"), opt_text(&ctx->args, "plan")};
	const char *name = opt_text(&ctx->args, "file");
	blx_error error = BLX_ERROR_INIT;
	struct input input = {0};
	blx_apply *apply = NULL;
	int rv;

	if (name == NULL) {
		return fail_usage(ctx, "needs -f FILE");
	}
	if (opts.plan != NULL && strlen(opts.plan) != BLX_APPLY_PLAN_SIZE - 1) {
		return fail_usage(
			ctx, "--plan \"%.40s\": must be an id that --dry-run prints", opts.plan);
	}
	rv = input_read(ctx, name, FILE_MAX, &input);
	if (rv == EXIT_OK && blx_apply_create(input.bytes, input.len, &apply, &error) != 0) {
		rv = fail(ctx, &error);
	}
	input_finish(&input);
	for (size_t i = 0; blx_apply_setting(apply, i) != NULL; i++) {
		settings_hint_unknown(ctx, blx_apply_setting(apply, i));
	}
	ctx_restart(ctx);
	rv = rv != EXIT_OK ? rv : ctx_connect(ctx);
	opts.timeout_ms = ctx_left_ms(ctx);
	if (rv == EXIT_OK && blx_apply_run(ctx->client, apply, &opts, &error) != 0) {
		rv = fail(ctx, &error);
	}
	if (blx_apply_result(apply) != NULL) {
		int printed = print_plan(ctx, blx_apply_result(apply));

		rv = rv != EXIT_OK ? rv : printed;
	}
	blx_apply_free(apply);
	return rv;
}

static const struct opt opts_apply[] = {
	{"file", 'f', "FILE|-", "the desired state"},
	{"dry-run", 0, NULL, "change nothing; print the difference and the id of this plan"},
	{"plan", 0, "ID", "apply only if the difference is still that of this --dry-run"},
	{"prune", 0, NULL, "in each section of the file, remove what it does not name"},
	{0},
};

const struct verb verb_apply = {"apply", NULL, "", 0, 0, VERB_MEMBER,
	.summary = "apply the services, VMs and settings in a file",
	.notes = "The file is JSON: {\"services\": {NAME: {FIELD: VALUE}}, \"vms\": ..., "
		 "\"settings\":\n"
		 "{NAME: VALUE}}. Prints the difference, and writes it in one transaction. Exit "
		 "5:\n"
		 "the difference is no longer that of the plan, or something must be stopped "
		 "first. A field that the file lacks returns to its default.\n",
	.opts = opts_apply, .run = apply_run};
