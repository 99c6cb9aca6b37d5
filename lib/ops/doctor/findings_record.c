/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_record.h"

#include "ops/doctor/findings_copies.h"
#include "ops/doctor/findings_data.h"
#include "ops/doctor/findings_late_writes.h"
#include "ops/doctor/findings_pending.h"
#include "ops/doctor/findings_ports.h"
#include "ops/doctor/findings_serving.h"
#include "ops/doctor/findings_stay.h"
#include "ops/doctor/findings_storage.h"

#include <string.h>

record_check *const blx__urgent_checks[] = {blx__findings_check_service,
	blx__findings_check_definition, blx__findings_check_left, blx__findings_check_ports, NULL};
record_check *const blx__other_checks[] = {
	blx__findings_check_late_writes, blx__findings_check_stay, blx__findings_check_data, NULL};

static void check_value_by(
	struct exam *exam, record_check *const *checks, const char *name, const json_t *value)
{
	for (; *checks != NULL; checks++) {
		(*checks)(exam, name, value);
	}
}

bool blx__findings_concern(
	const json_t *survey, const char *field, const char *name, const json_t *value)
{
	struct exam exam = {.survey = survey, .own = "", .list = json_array()};
	bool has_finding;

	if (strcmp(field, "services") == 0) {
		check_value_by(&exam, blx__urgent_checks, name, value);
		check_value_by(&exam, blx__other_checks, name, value);
	} else if (strcmp(field, "vms") == 0) {
		blx__findings_check_storage(&exam, name, value);
	} else {
		blx__findings_check_deployment(&exam, name, value);
	}
	has_finding = exam.failed || json_array_size(exam.list) > 0;
	json_decref(exam.list);
	return has_finding;
}
