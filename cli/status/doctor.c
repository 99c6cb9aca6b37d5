/* SPDX-License-Identifier: Apache-2.0 */
/* doctor, status. */
#include "board.h"
#include "colour.h"
#include "cli.h"

/* "status" shows this many findings, so that it fits on a screen. */
#define SHOWN_MAX 8

/* Returns 0, or the exit code after printing the error. ret_members may be NULL. */
static int overview_get(struct ctx *ctx, json_t **ret_overview, json_t **ret_members)
{
	blx_doctor_opts opts = {.size = sizeof opts, .flags = BLX_DOCTOR_UNIT_FILES};
	blx_error error = BLX_ERROR_INIT;
	blx_report *report = NULL;
	int rv;

	opts.timeout_ms = ctx_left_ms(ctx);
	if (blx_doctor_run(ctx->client, &opts, &report, &error) != 0) {
		return fail(ctx, &error);
	}
	rv = status_parse(ctx, blx_report_json(report), ret_overview);
	if (rv == EXIT_OK && ret_members != NULL) {
		*ret_members = json_loads(blx_report_members_json(report), 0, NULL);
	}
	blx_report_free(report);
	return rv;
}

static void print_findings(const json_t *findings, size_t max, bool with_remedies)
{
	size_t count = json_array_size(findings);
	size_t i;

	for (i = 0; i < count && i < max; i++) {
		const json_t *finding = json_array_get(findings, i);

		colour_set(stdout, colour_of_state(status_text(finding, "severity")));
		printf("%-8s  ", status_text(finding, "severity"));
		colour_set(stdout, COLOUR_NONE);
		out_text(stdout, status_text(finding, "text"));
		printf("\n");
		if (with_remedies) {
			printf("%-8s  %s\n", "", status_text(finding, "remedy"));
		}
	}
	if (count == 0) {
		printf("No problem found.\n");
	} else if (count > max) {
		printf("\"blixard doctor\" shows %zu more, and what to do.\n", count - max);
	} else if (!with_remedies) {
		printf("\"blixard doctor\" shows what to do.\n");
	}
}

static int doctor(struct ctx *ctx)
{
	json_t *overview = NULL;
	json_t *findings;
	bool is_well;
	int rv = overview_get(ctx, &overview, NULL);

	if (rv != EXIT_OK) {
		return rv;
	}
	findings = json_object_get(overview, "findings");
	is_well = json_array_size(findings) == 0;
	if (ctx->json) {
		rv = out_json(ctx, json_pack("{s:b, s:O}", "ok", is_well, "findings", findings));
	} else {
		print_findings(findings, SIZE_MAX, true);
	}
	json_decref(overview);
	return is_well ? rv : EXIT_FAILED;
}

const struct verb verb_doctor = {"doctor", NULL, "", 0, 0, VERB_CONNECTED,
	.summary = "find what is wrong, and say what to do",
	.notes = "Examines all members that the asked one reaches, also without a quorum.\n"
		 "Exit 1: it has found something.\n",
	.run = doctor};

/* ---- status ---- */

static void print_totals(const json_t *overview)
{
	const json_t *services = json_object_get(overview, "services");

	printf("\ncluster   ");
	out_text(stdout, status_text(overview, "cluster"));
	printf(", term %.0f, as seen by ", status_number(overview, "term"));
	out_text(stdout, status_text(overview, "name"));
	printf("\nstore     revision %.0f", status_number(overview, "revision"));
	if (json_is_number(json_object_get(overview, "keys"))) {
		printf(", keys %.0f, bytes %.0f", status_number(overview, "keys"),
			status_number(overview, "bytes"));
	}
	if (status_number(services, "defined") > 0) {
		printf("\nservices  %.0f defined, %.0f wanted, %.0f running, %.0f migrating",
			status_number(services, "defined"), status_number(services, "wanted"),
			status_number(services, "running"), status_number(services, "migrating"));
	}
	printf("\n\n");
}

static int status_show(struct ctx *ctx)
{
	json_t *overview = NULL;
	json_t *members = NULL;
	int rv = overview_get(ctx, &overview, ctx->json ? NULL : &members);

	if (rv != EXIT_OK) {
		return rv;
	}
	if (ctx->json) {
		return out_json(ctx, overview);
	}
	print_findings(json_object_get(overview, "findings"), SHOWN_MAX, false);
	print_totals(overview);
	rv = board_print_rows(stdout, members)
		     ? status_print_stalls(ctx, overview)
		     : fail_with(ctx, BLX_ENOMEM, "create the output table");
	json_decref(members);
	json_decref(overview);
	return rv;
}

const struct verb verb_status = {"status", NULL, "", 0, 0, VERB_CONNECTED,
	.summary = "show what is wrong, and the state of all members",
	.notes = "Works without a quorum.\n", .run = status_show};
