/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/failed_nodes.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "store/record/table/fields.h"
#include "store/record/table/names.h"

#include <stdio.h>
#include <string.h>

struct blx__failed_node blx__failed_node_of(const char *node, int64_t time_ns, const char *detail)
{
	struct blx__failed_node failed = {.failed_at = time_ns};

	(void)snprintf(failed.node, sizeof failed.node, "%s", node);
	(void)snprintf(failed.detail, sizeof failed.detail, "%s", detail);
	blx__text_cut_whole(failed.detail);
	return failed;
}

json_t *blx__failed_node_json(const struct blx__failed_node *failed)
{
	char time[BLX__TIME_SIZE];

	blx__time_format(failed->failed_at, time);
	return json_pack("{s:s, s:s, s:s}", "node", failed->node, "failed_at", time, "detail",
		failed->detail);
}

static void remove_at(struct blx__service *service, size_t at)
{
	struct blx__failed_node *list = service->failed_nodes;
	size_t last = --service->failed_nodes_count;

	memmove(&list[at], &list[at + 1], (last - at) * sizeof *list);
	memset(&list[last], 0, sizeof *list);
}

void blx__service_remove_failed_node(struct blx__service *service, const char *node)
{
	for (size_t i = service->failed_nodes_count; i-- > 0;) {
		if (strcmp(service->failed_nodes[i].node, node) == 0) {
			remove_at(service, i);
		}
	}
}

void blx__service_add_failed_node(struct blx__service *service, struct blx__failed_node failed)
{
	PRE(service->failed_nodes_count <= BLX__FAILED_NODES_MAX);

	blx__service_remove_failed_node(service, failed.node);
	if (service->failed_nodes_count == BLX__FAILED_NODES_MAX) {
		remove_at(service, 0);
	}
	service->failed_nodes[service->failed_nodes_count++] = failed;
}

void blx__service_clear_failed_nodes(struct blx__service *service)
{
	memset(service->failed_nodes, 0, sizeof service->failed_nodes);
	service->failed_nodes_count = 0;
}

bool blx__service_has_failed_last(const struct blx__service *service)
{
	size_t count = service->failed_nodes_count;

	return count > 0 && strcmp(service->failed_nodes[count - 1].node, service->seen_node) == 0;
}

bool blx__version_failed_node(
	const json_t *version, const char *node, struct blx__failed_node *ret_failed)
{
	json_int_t ms =
		json_integer_value(json_object_get(json_object_get(version, BLX__FAILED_ON), node));
	const char *detail = json_string_value(
		json_object_get(json_object_get(version, BLX__FAILED_DETAILS), node));

	if (ms <= 0 || ms > INT64_MAX / BLX__NS_PER_MS || strlen(node) >= BLX_NAME_SIZE) {
		return false;
	}
	*ret_failed = blx__failed_node_of(node, ms * BLX__NS_PER_MS, detail != NULL ? detail : "");
	return true;
}
