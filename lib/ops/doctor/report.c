/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/c_locale.h"
#include "core/base/opts.h"
#include "ops/base/json.h"
#include "ops/dashboard/panels.h"
#include "ops/doctor/findings_rights.h"
#include "ops/doctor/findings_obstacles.h"
#include "ops/doctor/overview.h"
#include "ops/doctor/survey.h"
#include "ops/doctor/findings_recovery.h"

#include <blixard/doctor.h>
#include <stdlib.h>

/* All are owned. */
struct blx_report {
	json_t *overview;
	char *json;
	char *members_json;
};

void blx_doctor_opts_init(blx_doctor_opts *opts)
{
	if (opts != NULL) {
		*opts = (blx_doctor_opts)BLX_DOCTOR_OPTS_INIT;
	}
}

void blx_finding_init(blx_finding *finding)
{
	if (finding != NULL) {
		*finding = (blx_finding)BLX_FINDING_INIT;
	}
}

/* NULL: out of memory. */
static blx_report *create_report(const json_t *survey)
{
	BLX__C_LOCALE;
	blx_report *report = calloc(1, sizeof *report);
	json_t *members;

	if (report == NULL) {
		return NULL;
	}
	report->overview = blx__overview_of(survey);
	report->json = json_dumps(report->overview, JSON_COMPACT);
	members = blx__panel_members(report->overview);
	report->members_json = json_dumps(members, JSON_COMPACT);
	json_decref(members);
	if (report->json == NULL || report->members_json == NULL) {
		blx_report_free(report);
		return NULL;
	}
	return report;
}

int blx_doctor_run(
	blx_client *client, const blx_doctor_opts *opts, blx_report **ret_report, blx_error *error)
{
	blx_doctor_opts how;
	json_t *survey = NULL;
	int rv;

	BLX__ENTER(error);
	if (client == NULL || ret_report == NULL) {
		return blx__error_set(error, BLX_EINVAL, "doctor: client or ret_report is NULL");
	}
	if (BLX__OPTS(&how, opts, BLX_DOCTOR_OPTS_INIT, error) != 0 ||
		blx__flags_check(how.flags, BLX_DOCTOR_UNIT_FILES | BLX_DOCTOR_OBSTACLES,
			"blx_doctor_opts", BLX_OUTCOME_NONE, error) != 0) {
		return BLX_EINVAL;
	}
	rv = blx__survey_take(client, how.timeout_ms, &survey, error);
	if (rv != 0) {
		return rv;
	}
	if ((how.flags & BLX_DOCTOR_UNIT_FILES) != 0) {
		blx__survey_add_units(client, survey);
		blx__survey_add_recovered_data(client, survey);
	}
	if ((how.flags & BLX_DOCTOR_OBSTACLES) != 0) {
		blx__survey_add_rights(client, survey);
	}
	/* Only these tell that a host has another key for secrets than the backup needs. */
	if ((how.flags & BLX_DOCTOR_OBSTACLES) != 0 ||
		((how.flags & BLX_DOCTOR_UNIT_FILES) != 0 && blx__survey_is_recovering(survey))) {
		blx__survey_add_obstacles(client, survey);
	}
	*ret_report = create_report(survey);
	json_decref(survey);
	return *ret_report != NULL ? 0 : blx__error_set(error, BLX_ENOMEM, "examine the cluster");
}

void blx_report_free(blx_report *report)
{
	if (report != NULL) {
		json_decref(report->overview);
		free(report->json);
		free(report->members_json);
		free(report);
	}
}

static const json_t *findings_of(const blx_report *report)
{
	return report != NULL ? json_object_get(report->overview, "findings") : NULL;
}

size_t blx_report_count(const blx_report *report)
{
	return json_array_size(findings_of(report));
}

int blx_report_at(const blx_report *report, size_t i, blx_finding *ret_finding)
{
	const json_t *found = json_array_get(findings_of(report), i);
	blx_finding finding = {.size = sizeof finding,
		.severity = strcmp(blx__field_string(found, "severity"), "critical") == 0
				    ? BLX_SEVERITY_CRITICAL
				    : BLX_SEVERITY_WARNING,
		.check = blx__field_string(found, "check"),
		.text = blx__field_string(found, "text"),
		.remedy = blx__field_string(found, "remedy")};

	if (report == NULL || ret_finding == NULL ||
		BLX__OUT_CHECK(ret_finding, BLX_FINDING_INIT, NULL) != 0) {
		return BLX_EINVAL;
	}
	if (found == NULL) {
		return BLX_ENOENT;
	}
	BLX__OUT(ret_finding, &finding);
	return 0;
}

const char *blx_report_json(const blx_report *report)
{
	return report != NULL ? report->json : NULL;
}

const char *blx_report_members_json(const blx_report *report)
{
	return report != NULL ? report->members_json : NULL;
}
