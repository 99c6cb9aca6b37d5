/* SPDX-License-Identifier: Apache-2.0 */
/* apply: makes the services, VMs and settings those of a file, by one guarded transaction. */
#include "colour.h"
#include "ctx.h"
#include "diff.h"
#include "input.h"
#include "out.h"
#include "plan.h"
#include "settings.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define FILE_MAX (16u << 20)

/* Members write the state of a service into its record, which fails a guard but changes no plan. */
#define TRIES_MAX 16
#define TRY_AGAIN (-1)

/* ---- the diff ------------------------------------------------------------------- */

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

/* revision 0: the plan was not applied. */
static int print_plan(const struct ctx *ctx, const struct plan *plan, uint64_t revision)
{
	size_t count = json_array_size(plan->changes);
	json_t *change;
	size_t i;

	if (ctx->json) {
		return out_json(ctx,
			json_pack("{s:s, s:b, s:o, s:O}", "plan", plan->id, "applied", revision > 0,
				"revision",
				revision > 0 ? json_integer((json_int_t)revision) : json_null(),
				"changes", plan->changes));
	}
	json_array_foreach(plan->changes, i, change)
	{
		print_change(change);
	}
	if (count == 0) {
		printf("no changes\n");
	} else if (revision > 0) {
		printf("applied %zu change%s at revision %" PRIu64 "\n", count,
			count > 1 ? "s" : "", revision);
	} else {
		printf("%zu change%s, not applied; to apply exactly this, use --plan %s\n", count,
			count > 1 ? "s" : "", plan->id);
	}
	return EXIT_OK;
}

/* ---- reading -------------------------------------------------------------------- */

static int refuse(const struct ctx *ctx, int code, const char *text)
{
	blx_error error = {sizeof error, code, BLX_OUTCOME_NOT_APPLIED};

	(void)snprintf(error.message, sizeof error.message, "%s", text);
	return fail(ctx, &error);
}

/* Returns NULL if the value is not UTF-8, or a record is not JSON. */
static json_t *thing_of(const struct section *section, const blx_list_entry *entry)
{
	const char *bytes = entry->value_len > 0 ? entry->value : "";

	if (!entry->has_value) {
		return json_object();
	}
	return json_pack("{s:I, s:o}", "revision", (json_int_t)entry->revision, "value",
		section->record < 0 ? json_stringn(bytes, entry->value_len)
				    : json_loadb(bytes, entry->value_len, 0, NULL));
}

static int read_section(struct ctx *ctx, const struct section *section, json_t *stored)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;
	blx_error error = BLX_ERROR_INIT;
	json_t *things = json_object();
	blx_list *list = NULL;
	int rv = EXIT_OK;
	size_t i;

	if (json_object_set_new(stored, section->name, things) != 0) {
		return refuse(ctx, BLX_ENOMEM, "read the store");
	}
	opts.timeout_ms = ctx_left_ms(ctx);
	opts.consistency = BLX_READ_LINEARIZABLE;
	if (blx_list_children(ctx->client, section->directory, &opts, &list, &error) != 0) {
		return fail(ctx, &error);
	}
	for (i = 0; rv == EXIT_OK && blx_list_at(list, i, &entry) == 0; i++) {
		if (out_json_set(things, entry.name, thing_of(section, &entry)) != 0) {
			rv = fail_with(ctx, BLX_ECORRUPT, "%s/%s: the value is no text; remove it",
				section->directory, entry.name);
		}
	}
	blx_list_free(list);
	return rv;
}

/* After an error the plan has the guard, and a cluster with shards refuses it. */
static bool are_services_sharded(const struct ctx *ctx)
{
	blx_shard_location at = BLX_SHARD_LOCATION_INIT;
	blx_read_opts opts = BLX_READ_OPTS_INIT;

	opts.timeout_ms = ctx_left_ms(ctx);
	return blx_shard_locate(ctx->client, "/:services/any", &opts, &at, NULL) == 0 &&
	       at.slots > 0;
}

static int read_plan(struct ctx *ctx, json_t *desired, struct plan *ret_plan)
{
	struct plan_input input = {.desired = desired,
		.stored = json_object(),
		.prunes = opt_flag(&ctx->args, "prune")};
	char fault[DESIRED_FAULT_SIZE];
	int rv = EXIT_OK;
	size_t i;

	for (i = 0; rv == EXIT_OK && i < SECTIONS; i++) {
		if (json_object_get(desired, sections[i].name) != NULL) {
			rv = read_section(ctx, &sections[i], input.stored);
		}
	}
	input.is_sharded = input.prunes && rv == EXIT_OK && are_services_sharded(ctx);
	if (rv == EXIT_OK) {
		int code = plan_make(&input, ret_plan, fault);

		rv = code == 0 ? EXIT_OK : refuse(ctx, code, fault);
	}
	json_decref(input.stored);
	return rv;
}

static int read_desired(const struct ctx *ctx, const char *name, json_t **ret_desired)
{
	char fault[DESIRED_FAULT_SIZE];
	struct input input;
	const char *setting;
	json_t *value;
	int rv = input_read(ctx, name, FILE_MAX, &input);

	if (rv != EXIT_OK) {
		return rv;
	}
	rv = desired_parse(input.bytes, input.len, ret_desired, fault);
	input_finish(&input);
	if (rv != 0) {
		return refuse(ctx, rv, fault);
	}
	json_object_foreach(json_object_get(*ret_desired, "settings"), setting, value)
	{
		settings_hint_unknown(ctx, setting);
	}
	return EXIT_OK;
}

/* ---- applying ------------------------------------------------------------------- */

static void hint_gates(const struct ctx *ctx, const struct plan *plan)
{
	json_t *change;
	size_t i;

	json_array_foreach(plan->changes, i, change)
	{
		if (strcmp(text_at(change, "action"), "remove") == 0 &&
			strcmp(text_at(change, "kind"), "setting") != 0) {
			hint(ctx,
				"the units of pruned services and VMs stay gated; to give one back "
				"to the hosts: blixard svc release UNIT");
			return;
		}
	}
}

static int commit(struct ctx *ctx, const struct plan *plan)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_error error = BLX_ERROR_INIT;
	blx_txn_result *result = NULL;
	int rv;

	opts.timeout_ms = ctx_left_ms(ctx);
	if (blx_txn_commit(ctx->client, plan->txn, &opts, &result, &error) != 0) {
		return fail(ctx, &error);
	}
	rv = blx_txn_result_succeeded(result)
		     ? print_plan(ctx, plan, blx_txn_result_revision(result))
		     : TRY_AGAIN;
	if (rv == EXIT_OK) {
		hint_gates(ctx, plan);
	}
	blx_txn_result_free(result);
	return rv;
}

/* id is that of the only plan that may be applied. If it is empty, this plan becomes that one. */
static int attempt(struct ctx *ctx, json_t *desired, char id[PLAN_ID_SIZE])
{
	struct plan plan = {0};
	int rv = read_plan(ctx, desired, &plan);

	if (rv != EXIT_OK) {
		return rv;
	}
	if (id[0] != '\0' && strcmp(id, plan.id) != 0) {
		rv = refuse(ctx, BLX_ECONFLICT,
			"the cluster or the file has changed since the plan; check the new diff");
		(void)print_plan(ctx, &plan, 0);
	} else if (opt_flag(&ctx->args, "dry-run") || json_array_size(plan.changes) == 0) {
		rv = print_plan(ctx, &plan, 0);
	} else {
		memcpy(id, plan.id, PLAN_ID_SIZE);
		rv = commit(ctx, &plan);
	}
	plan_finish(&plan);
	return rv;
}

static int apply_run(struct ctx *ctx)
{
	const char *name = opt_text(&ctx->args, "file");
	const char *given = opt_text(&ctx->args, "plan");
	char id[PLAN_ID_SIZE] = "";
	json_t *desired = NULL;
	int tries;
	int rv;

	if (name == NULL) {
		return fail_usage(ctx, "needs -f FILE");
	}
	if (given != NULL && strlen(given) != PLAN_ID_SIZE - 1) {
		return fail_usage(
			ctx, "--plan \"%.40s\": must be an id that --dry-run prints", given);
	}
	(void)snprintf(id, sizeof id, "%s", given != NULL ? given : "");
	rv = read_desired(ctx, name, &desired);
	ctx_restart(ctx);
	rv = rv != EXIT_OK ? rv : ctx_connect(ctx);
	rv = rv != EXIT_OK ? rv : TRY_AGAIN;
	for (tries = 0; rv == TRY_AGAIN && tries < TRIES_MAX; tries++) {
		rv = attempt(ctx, desired, id);
	}
	json_decref(desired);
	return rv != TRY_AGAIN ? rv
			       : refuse(ctx, BLX_EBUSY,
					 "the records keep changing, or access rules hide some of "
					 "them; try again");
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
