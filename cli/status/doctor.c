/* SPDX-License-Identifier: Apache-2.0 */
/* doctor, status. */
#include "board.h"
#include "cli.h"

/* "status" shows this many findings, so that it fits on a screen. */
#define SHOWN_MAX 8

/* The run owns the results. ret_members may be NULL. */
static json_t *overview_get(struct ctx *ctx, uint32_t flags, json_t **ret_members)
{
	blx_doctor_opts opts = {.size = sizeof opts, .flags = BLX_DOCTOR_UNIT_FILES | flags};
	blx_report *report = NULL;

	opts.timeout_ms = ctx_left_ms(ctx);
	CALL(ctx, blx_doctor_run, &opts, &report);
	KEEP(ctx, report);
	if (ret_members != NULL) {
		*ret_members = KEEP(ctx, json_loads(blx_report_members_json(report), 0, NULL));
	}
	return status_parse(ctx, blx_report_json(report));
}

static void print_recovery(const json_t *overview)
{
	const json_t *list = json_object_get(overview, "recovery");

	if (list == NULL) {
		return;
	}
	printf("Left to do after the recovery:\n");
	FOREACH_ITEM (item, list) {
		out_printf("%-8s  %s\n", status_text(item, "kind"), status_text(item, "text"));
		out_printf("%-8s  %s\n", "", status_text(item, "remedy"));
	}
	printf("\n");
}

static void print_findings(const json_t *overview, size_t max, bool with_remedies)
{
	const json_t *findings = json_object_get(overview, "findings");
	size_t count = 0;

	print_recovery(overview);
	FOREACH_ITEM (finding, findings) {
		if (status_has(finding, "awaited") || count++ >= max) {
			continue;
		}
		colour_set(stdout, colour_of_state(status_text(finding, "severity")));
		printf("%-8s  ", status_text(finding, "severity"));
		colour_set(stdout, COLOUR_NONE);
		out_printf("%s\n", status_text(finding, "text"));
		if (with_remedies) {
			printf("%-8s  %s\n", "", status_text(finding, "remedy"));
		}
	}
	if (count == 0) {
		printf("No %sproblem found.\n", json_array_size(findings) > 0 ? "other " : "");
	} else if (count > max) {
		printf("\"blixard doctor\" shows %zu more, and what to do.\n", count - max);
	} else if (!with_remedies) {
		printf("\"blixard doctor\" shows what to do.\n");
	}
}

/* An access rule that grants less than it seems to is no fault of the cluster, and neither is a
 * fence agent of the operator's own. */
static bool has_fault(const json_t *findings)
{
	for (size_t i = 0; i < json_array_size(findings); i++) {
		const char *check = status_text(json_array_get(findings, i), "check");

		if (strcmp(check, "access-rule") != 0 && strcmp(check, "unknown-agent") != 0) {
			return true;
		}
	}
	return false;
}

VERB(doctor, VERB_CONNECTED)
{
	const json_t *overview = overview_get(ctx, BLX_DOCTOR_OBSTACLES, NULL);
	json_t *findings = json_object_get(overview, "findings");
	bool is_well = !has_fault(findings);
	int rv = EXIT_OK;

	if (ctx->json) {
		rv = out_json(
			ctx, json_pack("{s:b, s:O, s:O*}", "ok", is_well, "findings", findings,
				     "recovery", json_object_get(overview, "recovery")));
	} else {
		print_findings(overview, SIZE_MAX, true);
	}
	return is_well ? rv : EXIT_FAILED;
}

static void print_totals(const struct ctx *ctx, const json_t *overview)
{
	const json_t *services = json_object_get(overview, "services");

	out_fill(overview, "\ncluster   {cluster}, term {term:f0}, as seen by {name}\n");
	out_fill(overview, "store     revision {revision:f0}");
	if (status_has(overview, "keys")) {
		out_fill(overview, ", keys {keys:f0}, bytes {bytes:f0}");
	}
	if (status_integer(services, "defined") != 0) {
		out_fill(services,
			"\nservices  {defined} defined, {wanted:f0} wanted, {running:f0} "
			"running, {migrating:f0} migrating, {ready:f0} ready");
	}
	if (status_has(overview, "release")) {
		printf("\nrelease   ");
		out_text(stdout, release_line(ctx, overview));
	}
	printf("\n\n");
}

VERB(status, VERB_MEMBER)
{
	json_t *members = NULL;
	const json_t *releases;
	json_t *overview;

	if (ctx->args.words_count > 0) {
		return named_forward(ctx);
	}
	REFUSE_IF(ctx, opt_flag(&ctx->args, OPT_CONSISTENT), "--consistent needs NAME");
	ctx_connect(ctx);
	overview = overview_get(ctx, 0, ctx->json ? NULL : &members);
	releases = json_object_get(releases_read(ctx), "releases");
	release_add(ctx, overview, json_array_get(releases, json_array_size(releases) - 1));
	if (ctx->json) {
		return out_json(ctx, json_incref(overview));
	}
	print_findings(overview, SHOWN_MAX, false);
	print_totals(ctx, overview);
	board_print_rows(stdout, members);
	status_print_stalls(ctx, overview);
	return EXIT_OK;
}
