/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_colocation.h"

#include "ops/base/json.h"

#include <string.h>

/* A migration has its services on two nodes for a moment. */
static const char *settled_node_of(const json_t *service)
{
	return blx__field_string(service, "migration")[0] == '\0'
		       ? blx__field_string(service, "owner")
		       : "";
}

static void check(struct exam *exam, const char *colocation, json_t *members)
{
	const char *first = NULL;
	const char *home = "";
	const char *name;
	json_t *service;

	json_object_foreach(members, name, service)
	{
		const char *node = settled_node_of(service);

		if (json_object_size(members) == 1) {
			exam->about.name = name;
			blx__exam_add(exam, WARNING, COLOCATION_ALONE,
				"the service %s is the only one of the colocation %s", name,
				colocation);
		} else if (home[0] == '\0') {
			first = name;
			home = node;
		} else if (node[0] != '\0' && strcmp(node, home) != 0) {
			exam->about = (struct subject){.name = name, .node = home};
			blx__exam_add(exam, WARNING, COLOCATION_SPLIT,
				"the colocation %s is split: %s is on %s, and %s is on %s",
				colocation, first, home, name, node);
			return;
		}
	}
}

void blx__findings_check_colocations(struct exam *exam)
{
	json_t *colocations = json_object();
	const char *name;
	json_t *value;

	json_object_foreach(json_object_get(exam->survey, "services"), name, value)
	{
		const char *colocation = blx__field_string(value, "colocation");

		if (colocation[0] == '\0') {
			continue;
		}
		if (json_object_get(colocations, colocation) == NULL) {
			(void)json_object_set_new(colocations, colocation, json_object());
		}
		if (json_object_set(json_object_get(colocations, colocation), name, value) != 0) {
			exam->failed = true;
		}
	}
	json_object_foreach(colocations, name, value)
	{
		check(exam, name, value);
	}
	json_decref(colocations);
}
