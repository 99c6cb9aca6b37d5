/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the hosts' reports on their units (service/unit_report.h) in the model. */
#include "placement/model_impl.h"

#include "core/base/mem.h"
#include "store/record/service/program.h"

#include <string.h>

/* Returns a copy with only the rows in use; NULL: out of memory. */
static struct blx__plan_units *units_create(const struct blx__unit_report *report)
{
	size_t size = report->units_count * sizeof report->units[0];
	size_t programs_size = report->programs_count * sizeof report->programs[0];
	struct blx__plan_units *units = blx__calloc(1, sizeof *units + size + programs_size);
	size_t i;

	if (units == NULL) {
		return NULL;
	}
	units->is_full = report->full != 0;
	units->count = report->units_count;
	memcpy(units->rows, report->units, size);
	units->programs = memcpy(units->rows + units->count, report->programs, programs_size);
	units->programs_count = report->programs_count;
	blx__unit_rows_sort(units->rows, units->count);
	for (i = 0; i < units->count; i++) {
		units->has_active = units->has_active || units->rows[i].active;
	}
	return units;
}

int blx__model_take_units(blx_place_model *model, const char *node, const void *value, size_t len)
{
	BLX__CLEANUP_FREE struct blx__unit_report *report = blx__malloc(sizeof *report);
	blx__word word = blx__model_name(model, node);
	struct blx__plan_units *units = NULL;
	struct blx__plan_units **at;
	int rv = BLX_ENOENT;

	if (report == NULL || word == 0) {
		return BLX_ENOMEM;
	}
	if (value != NULL) {
		rv = blx__record_decode(&blx__unit_report_record, value, len, report, NULL);
	}
	if (rv == 0) {
		blx__free(report->extra);
		units = units_create(report);
	}
	if (rv == BLX_ENOMEM || (rv == 0 && units == NULL)) {
		return BLX_ENOMEM;
	}
	at = &model->names[word].units;
	model->has_units = model->has_units || units != NULL;
	model->active_reports -= *at != NULL && (*at)->has_active;
	model->active_reports += units != NULL && units->has_active;
	blx__free(*at);
	*at = units;
	return 0;
}

const struct blx__plan_units *blx__model_units(
	const blx_place_model *model, const struct blx__plan_node *node)
{
	return model->has_units && node->name < model->names_count ? model->names[node->name].units
								   : NULL;
}

struct blx__unit_row blx__model_unit_row(
	const blx_place_model *model, const struct blx__plan_node *node, const char *service)
{
	const struct blx__plan_units *units = blx__model_units(model, node);
	const struct blx__unit_row *row =
		units != NULL ? blx__unit_rows_find(units->rows, units->count, service) : NULL;

	return row != NULL ? *row : (struct blx__unit_row){.fault = BLX__UNIT_FAULT_NONE};
}

const struct blx__program_row *blx__model_program_row(
	const blx_place_model *model, const struct blx__plan_node *node, const char *sha256)
{
	const struct blx__plan_units *units = blx__model_units(model, node);

	return units != NULL
		       ? blx__program_rows_find(units->programs, units->programs_count, sha256)
		       : blx__program_rows_find(NULL, 0, sha256);
}
