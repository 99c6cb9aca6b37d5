/* SPDX-License-Identifier: Apache-2.0 */
#include "plan_print.h"

#include "cli.h"
#include "definition.h"

static const char *plural(size_t count)
{
	return count != 1 ? "s" : "";
}

/* Returns the number of errors among them. */
static size_t print_problems(const struct ctx *ctx, const json_t *problems)
{
	size_t errors = 0;

	FOREACH_ITEM (problem, problems) {
		const char *file = json_string_value(json_object_get(problem, "file"));
		size_t line = (size_t)status_integer(problem, "line");

		hint(ctx, "%s%s%.0zu: %s: %s", file != NULL ? file : "blixard", line > 0 ? ":" : "",
			line, status_text(problem, "severity"), status_text(problem, "message"));
		errors += status_is(problem, "severity", "error");
	}
	return errors;
}

void plan_print_problems(const struct ctx *ctx, blx_apply *apply)
{
	(void)print_problems(ctx, KEEP(ctx, json_loads(blx_apply_problems(apply), 0, NULL)));
}

/* Returns whether the change leaves a gated unit behind. */
static bool print_change(const json_t *change)
{
	bool adds = strcmp(status_text(change, "action"), "add") == 0;
	bool removes = strcmp(status_text(change, "action"), "remove") == 0;
	json_t *fields = json_object_get(change, "fields");

	colour_set(stdout, adds ? COLOUR_GOOD : (removes ? COLOUR_BAD : COLOUR_WARN));
	printf("%c %s ", adds ? '+' : (removes ? '-' : '~'), status_text(change, "kind"));
	out_text(stdout, status_text(change, "name"));
	colour_set(stdout, COLOUR_NONE);
	if (strcmp(status_text(change, "kind"), "setting") == 0) {
		printf(": ");
		diff_print_field(stdout, json_object_get(fields, "value"));
		return false;
	}
	printf("\n");
	diff_print_fields(stdout, fields);
	return removes && strcmp(status_text(change, "kind"), "deployment") != 0;
}

static void print_stopped(const json_t *plan)
{
	const json_t *changes = json_object_get(plan, "changes");
	size_t applied = (size_t)status_integer(plan, "changes_applied");
	size_t unknown = (size_t)status_integer(plan, "changes_unknown");
	const json_t *next = json_array_get(changes, applied);

	printf("applied %zu of %zu changes, which are listed above\n", applied,
		json_array_size(changes));
	if (unknown > 0) {
		out_printf("the next %zu, from %s %s on, are either all applied or none of them\n",
			unknown, status_text(next, "kind"), status_text(next, "name"));
	}
	printf("%zu are not applied; to apply the rest, run the command again without --plan\n",
		json_array_size(changes) - applied - unknown);
}

static void print_summary(const json_t *plan, size_t count)
{
	size_t transactions = (size_t)status_integer(plan, "transactions");
	long long revision = status_integer(plan, "revision");

	if (transactions > 1) {
		printf("%zu transactions: each service, VM and setting changes atomically, but the "
		       "whole does not\n",
			transactions);
	}
	if (count == 0) {
		printf("no changes\n");
	} else if (revision > 0) {
		printf("applied %zu change%s %s revision %lld\n", count, plural(count),
			transactions > 1 ? "up to" : "at", revision);
	} else {
		printf("%zu change%s, not applied; to apply exactly this, use --plan %s\n", count,
			plural(count), status_text(plan, "plan"));
	}
}

static void print_plan(const struct ctx *ctx, const json_t *plan)
{
	const json_t *changes = json_object_get(plan, "changes");
	size_t applied = (size_t)status_integer(plan, "changes_applied");
	size_t count = json_array_size(changes);
	bool has_stopped =
		applied < count && applied + (size_t)status_integer(plan, "changes_unknown") > 0;
	bool leaves_gates = false;

	for (size_t i = 0; i < (has_stopped ? applied : count); i++) {
		leaves_gates |= print_change(json_array_get(changes, i));
	}
	if (has_stopped) {
		print_stopped(plan);
	} else {
		print_summary(plan, count);
	}
	if (applied > 0 && leaves_gates) {
		hint(ctx, "the units of pruned services and VMs stay gated; to give one back to "
			  "the hosts: blixard svc release UNIT");
	}
}

static void print_checked(const struct ctx *ctx, const json_t *plan)
{
	size_t count = json_array_size(json_object_get(plan, "changes"));

	printf("no errors in %zu definition%s\n", count, plural(count));
}

/* Turns the refusal of a dry run into warnings. Returns false if out of memory. */
static bool excuse(json_t *problems, const blx_error *error)
{
	int rv = error->code == BLX_EREADONLY
			 ? json_array_append_new(
				   problems, json_pack("{s:s, s:n, s:n, s:s}", "severity", "error",
						     "file", "line", "message", error->message))
			 : 0;

	for (size_t i = 0; rv == 0 && i < json_array_size(problems); i++) {
		json_t *problem = json_array_get(problems, i);

		if (strcmp(status_text(problem, "severity"), "error") == 0) {
			rv = json_object_update_new(
				problem, json_pack("{s:s, s:s+}", "severity", "warning", "message",
						 "the real run would be refused: ",
						 status_text(problem, "message")));
		}
	}
	return rv == 0;
}

int plan_print(const struct ctx *ctx, blx_apply *apply, const blx_error *error)
{
	bool is_check = opt_flag(&ctx->args, "check");
	bool is_strict = opt_flag(&ctx->args, "strict");
	const char *text = blx_apply_result(apply);
	json_t *result = text != NULL ? json_loads(text, 0, NULL) : NULL;
	json_t *problems = result != NULL ? json_incref(json_object_get(result, "problems"))
					  : json_loads(blx_apply_problems(apply), 0, NULL);
	/* The reviewer of a plan often may only read, and someone else applies it. */
	bool is_excused = result != NULL && opt_flag(&ctx->args, "dry-run") && !is_strict &&
			  (error->code == BLX_EPERM || error->code == BLX_EREADONLY) &&
			  excuse(problems, error);
	size_t errors = print_problems(ctx, problems);
	size_t warnings = json_array_size(problems) - errors;
	int rv = EXIT_OK;

	json_decref(problems);
	if (text != NULL && (ctx->json || !is_check || error->code == 0)) {
		rv = out_show(ctx, result, is_check ? print_checked : print_plan);
	} else {
		json_decref(result);
	}
	if (error->code == 0 || is_excused) {
		return rv == EXIT_OK && is_strict && warnings > 0
			       ? fail_with(ctx, BLX_EINVAL, "--strict allows no warnings")
			       : rv;
	}
	if (errors == 0 || ctx->json) {
		return fail(ctx, error);
	}
	hint(ctx, "blixard: apply: %s%s",
		is_check ? "the files have errors" : "nothing was applied",
		error->code == BLX_ENOENT ? "; each argument and each --file must be a file, a "
					    "directory or -"
					  : "");
	return exit_code_of(error->code, error->outcome);
}
