/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/capacity.h"

#include "ops/base/json.h"

#include <blixard/placement.h>

#define ASK_MS 1000

static json_t *reserved_on(const blx_place_model *model, const char *node)
{
	blx_place_use use = BLX_PLACE_USE_INIT;
	double cpu = 0;
	double memory = 0;

	for (size_t i = 0; blx_place_model_use_at(model, node, i, &use) == 0; i++) {
		cpu += (double)use.cpu;
		memory += (double)use.memory;
	}
	return json_pack("{s:f, s:f}", "cpu", cpu, "memory", memory);
}

void blx__survey_add_reserved(blx_client *client, json_t *survey)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = ASK_MS};
	blx_place_node node = BLX_PLACE_NODE_INIT;
	blx_place_model *model = NULL;
	json_t *by_node;

	if (json_object_size(json_object_get(survey, "nodes")) == 0 ||
		blx_place_model_read(client, &opts, &model, NULL) != 0) {
		return;
	}
	by_node = json_object();
	for (size_t i = 0; blx_place_model_node_at(model, i, &node) == 0; i++) {
		if (node.cpu_free == 0 || node.memory_free == 0) {
			(void)blx__field_set(by_node, node.name, reserved_on(model, node.name));
		}
	}
	(void)json_object_set_new(survey, "reserved", by_node);
	blx_place_model_free(model);
}

/* A node whose record has no capacity has not reported it. */
static void check_resource(struct exam *exam, const char *name, const json_t *reserved,
	const char *field, const char *unit)
{
	double has = blx__field_number(
		json_object_get(json_object_get(exam->survey, "nodes"), name), field);

	if (has > 0 && blx__field_number(reserved, field) > has) {
		blx__exam_add(exam, WARNING, OVERBOOKED,
			"%.0f %s are reserved on the node %s, which has %.0f",
			blx__field_number(reserved, field), unit, name, has);
	}
}

void blx__findings_check_capacity(struct exam *exam, const char *name, const json_t *reserved)
{
	check_resource(exam, name, reserved, "cpu", "millicores");
	check_resource(exam, name, reserved, "memory", "MiB of memory");
}
