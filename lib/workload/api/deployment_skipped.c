/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/api/deployment_skipped.h"

#include "core/base/mem.h"
#include "placement/lasting.h"
#include "store/record/deployment/copy.h"
#include "store/record/service/failed_nodes.h"
#include "workload/api/place_model_dirs.h"

#include <string.h>

const struct blx__unit_row *blx__deployment_fault_on(
	const blx_place_model *model, const struct blx__plan_node *node, const char *deployment)
{
	const struct blx__plan_units *units = blx__model_units(model, node);

	for (size_t i = 0; units != NULL && i < units->count; i++) {
		const struct blx__unit_row *row = &units->rows[i];

		if (row->fault != BLX__UNIT_FAULT_NONE &&
			blx__copy_name_is_of(row->service, deployment) &&
			blx__copy_number(row->service) != 0) {
			return row;
		}
	}
	return NULL;
}

static bool has_copy_on(const json_t *copies, const char *node)
{
	for (size_t i = 0; i < json_array_size(copies); i++) {
		const json_t *copy = json_array_get(copies, i);

		if (json_is_false(json_object_get(copy, "withdrawn")) &&
			strcmp(json_string_value(json_object_get(copy, "node")), node) == 0) {
			return true;
		}
	}
	return false;
}

/* Returns -1 if out of memory. */
static int add_nodes(const blx_place_model *model, const struct blx__service *template,
	const json_t *copies, json_t *skipped)
{
	struct blx__place_request request = blx__place_request_of(NULL, template);
	int rv = 0;

	for (size_t i = 0; rv == 0 && i < model->nodes_count; i++) {
		const char *node = blx__word_text(&model->words, model->nodes[i].name);
		const struct blx__unit_row *row =
			blx__deployment_fault_on(model, &model->nodes[i], template->copy_of);
		char cause[BLX__DETAIL_MAX];

		if (row != NULL && !has_copy_on(copies, node) &&
			(blx__place_reasons(model, &request, node) &
				blx__lasting_reasons(&request)) == 0) {
			blx__unit_row_explain(row, cause, sizeof cause);
			rv = json_array_append_new(
				skipped, json_pack("{s:s, s:s}", "node", node, "cause", cause));
		}
	}
	return rv;
}

json_t *blx__deployment_skipped(blx_client *client, uint64_t until_ns, const char *name,
	const struct blx__deployment *record, const json_t *copies)
{
	BLX__CLEANUP_FREE struct blx__service *template = NULL;
	json_t *skipped = json_array();
	blx_place_model *model = NULL;
	int rv;

	if (!record->is_on_each_node || blx__deployment_is_idle(record)) {
		return skipped;
	}
	template = blx__malloc(sizeof *template);
	rv = template != NULL ? blx_place_model_create(&model) : BLX_ENOMEM;
	rv = rv != 0 ? rv
		     : blx__deployment_template(
			       name, blx__deployment_target(record), template, NULL);
	rv = rv != 0 ? rv : blx__model_read_nodes(client, BLX_READ_LOCAL, until_ns, model);
	if (rv == BLX_ENOMEM || (rv == 0 && add_nodes(model, template, copies, skipped) != 0)) {
		json_decref(skipped);
		skipped = NULL;
	}
	blx_place_model_free(model);
	return skipped;
}

json_t *blx__deployment_failed_nodes(const struct blx__deployment *record, const json_t *copies)
{
	const json_t *version = blx__deployment_target(record)->json;
	json_t *times = json_object_get(version, BLX__FAILED_ON);
	json_t *list = json_array();
	const char *node;
	json_t *time;

	if (blx__deployment_is_idle(record)) {
		return list;
	}
	json_object_foreach(times, node, time)
	{
		struct blx__failed_node failed;

		if (blx__version_failed_node(version, node, &failed) &&
			!has_copy_on(copies, node) &&
			json_array_append_new(list, blx__failed_node_json(&failed)) != 0) {
			json_decref(list);
			return NULL;
		}
	}
	return list;
}
