/* SPDX-License-Identifier: Apache-2.0 */
/* doctor, status. */
#include "board.h"
#include "colour.h"
#include "ctx.h"
#include "out.h"
#include "overview.h"
#include "panels.h"
#include "status.h"
#include "survey.h"

/* "status" shows this many findings, so that it fits on a screen. */
#define SHOWN_MAX 8

/* Returns 0, or the exit code after printing the error. */
static int overview_get(struct ctx *ctx, json_t **ret_overview)
{
	blx_error error = BLX_ERROR_INIT;
	json_t *survey;
	int rv = ctx_connect(ctx);

	if (rv != EXIT_OK) {
		return rv;
	}
	if (survey_take(ctx->client, ctx_left_ms(ctx), &survey, &error) != 0) {
		return fail(ctx, &error);
	}
	survey_add_units(ctx->client, survey);
	*ret_overview = overview_of(survey);
	json_decref(survey);
	return *ret_overview != NULL ? EXIT_OK : fail_with(ctx, BLX_ENOMEM, "examine the cluster");
}

static void print_findings(const json_t *findings, size_t max, bool with_remedies)
{
	size_t count = json_array_size(findings);
	size_t i;

	for (i = 0; i < count && i < max; i++) {
		const json_t *finding = json_array_get(findings, i);

		colour_set(stdout, colour_of_state(survey_text(finding, "severity")));
		printf("%-8s  ", survey_text(finding, "severity"));
		colour_set(stdout, COLOUR_NONE);
		out_text(stdout, survey_text(finding, "text"));
		printf("\n");
		if (with_remedies) {
			printf("%-8s  %s\n", "", survey_text(finding, "remedy"));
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
	int rv = overview_get(ctx, &overview);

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

const struct verb verb_doctor = {"doctor", NULL, "", 0, 0, VERB_MEMBER,
	.summary = "find what is wrong, and say what to do",
	.notes = "Examines all members that the asked one reaches, also without a quorum.\n"
		 "Exit 1: it has found something.\n",
	.run = doctor};

/* ---- status ---- */

static int print_members(const struct ctx *ctx, const json_t *overview)
{
	json_t *panel = panel_members(overview);
	bool is_printed = board_print_rows(stdout, panel);

	json_decref(panel);
	return is_printed ? EXIT_OK : fail_with(ctx, BLX_ENOMEM, "create the output table");
}

static void print_totals(const json_t *overview)
{
	const json_t *services = json_object_get(overview, "services");

	printf("\ncluster   ");
	out_text(stdout, survey_text(overview, "cluster"));
	printf(", term %.0f, as seen by ", survey_number(overview, "term"));
	out_text(stdout, survey_text(overview, "name"));
	printf("\nstore     revision %.0f", survey_number(overview, "revision"));
	if (json_is_number(json_object_get(overview, "keys"))) {
		printf(", keys %.0f, bytes %.0f", survey_number(overview, "keys"),
			survey_number(overview, "bytes"));
	}
	if (survey_number(services, "defined") > 0) {
		printf("\nservices  %.0f defined, %.0f wanted, %.0f running, %.0f migrating",
			survey_number(services, "defined"), survey_number(services, "wanted"),
			survey_number(services, "running"), survey_number(services, "migrating"));
	}
	printf("\n\n");
}

static int status_show(struct ctx *ctx)
{
	json_t *overview = NULL;
	int rv = overview_get(ctx, &overview);

	if (rv != EXIT_OK) {
		return rv;
	}
	if (ctx->json) {
		return out_json(ctx, overview);
	}
	print_findings(json_object_get(overview, "findings"), SHOWN_MAX, false);
	print_totals(overview);
	rv = print_members(ctx, overview);
	if (rv == EXIT_OK) {
		rv = status_print_stalls(ctx, overview);
	}
	json_decref(overview);
	return rv;
}

const struct verb verb_status = {"status", NULL, "", 0, 0, VERB_MEMBER,
	.summary = "show what is wrong, and the state of all members",
	.notes = "Works without a quorum.\n", .run = status_show};
