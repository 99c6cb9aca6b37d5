/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/findings_obstacles.h"

#include "ops/base/json.h"
#include "ops/doctor/findings_recovery.h"

#include <blixard/blixard.h>

/* As long as the survey has waited for a silent member. */
#define ASK_MS 1000

void blx__survey_add_obstacles(blx_client *client, json_t *survey)
{
	bool has_silent = json_object_size(json_object_get(survey, "silent")) > 0;
	char *text = NULL;

	if (blx_service_obstacles(
		    client, "{\"kept\":\"all\"}", has_silent ? ASK_MS : 0, &text, NULL) == 0) {
		(void)json_object_set_new(survey, "obstacles", json_loads(text, 0, NULL));
	}
	blx_free(text);
}

/* Another finding names a host without any key. named is the set of the nodes so far. */
static void check_key(struct exam *exam, const char *node, const char *name, json_t *named)
{
	json_t *on_node = json_object_get(json_object_get(exam->survey, "units"), node);
	bool is_named = json_object_get(named, node) != NULL;

	for (void *at = json_object_iter(on_node); at != NULL && !is_named;
		at = json_object_iter_next(on_node, at)) {
		is_named = json_is_true(json_object_get(json_object_iter_value(at), "lacks_key"));
	}
	(void)json_object_set(named, node, json_true());
	if (!is_named) {
		blx__exam_add(exam, WARNING, SECRET_KEY,
			"%s does not have the key of the secrets, so services such as %s cannot "
			"start "
			"there",
			node, name);
		blx__findings_await_key(exam, node);
	}
}

/* Only copies that need a node each can have too few nodes, and yet some. */
static bool lacks_copies(const struct exam *exam, const json_t *obstacle)
{
	const json_t *fits = json_object_get(json_object_get(exam->survey, "obstacles"), "fits");

	return blx__field_is(obstacle, "kind", "host") &&
	       json_is_true(json_object_get(obstacle, "blocks")) &&
	       json_array_size(json_object_get(fits, blx__field_string(obstacle, "name"))) > 0;
}

static void check_on_node(
	struct exam *exam, const json_t *obstacle, const char *node, json_t *named)
{
	const char *name = blx__field_string(obstacle, "name");
	const char *text = blx__field_string(obstacle, "text");

	if (blx__field_is(obstacle, "kind", "key")) {
		check_key(exam, node, name, named);
	} else if (blx__field_is(obstacle, "kind", "overbooked")) {
		blx__exam_add(exam, WARNING, OVERBOOKED, "%s %s", node, text);
	} else if (blx__field_is(obstacle, "kind", "fence")) {
		exam->about.name = blx__field_string(obstacle, "secret");
		blx__exam_add(exam, WARNING, INPUT,
			"the fence agent of %s needs the secret %s, which does not exist", node,
			exam->about.name);
	} else if (blx__field_is(obstacle, "kind", "address")) {
		exam->about.node = node;
		blx__exam_add(exam, WARNING, NO_NODE_ADDRESS, "%s %s", node, text);
	} else if (lacks_copies(exam, obstacle)) {
		exam->about = (struct subject){.name = name, .node = node};
		blx__exam_add(exam, WARNING, HOST_UNFIT,
			"the deployment %s gets no copy on %s: it %s", name, node, text);
	}
}

void blx__findings_check_obstacles(struct exam *exam)
{
	const json_t *all =
		json_object_get(json_object_get(exam->survey, "obstacles"), "obstacles");
	json_t *named = all != NULL ? json_object() : NULL;

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *obstacle = json_array_get(all, i);
		const json_t *nodes = json_object_get(obstacle, "nodes");

		if (blx__field_is(obstacle, "kind", "size")) {
			blx__exam_add(exam, WARNING, INPUT_SIZE, "%s: %s",
				blx__field_string(obstacle, "name"),
				blx__field_string(obstacle, "text"));
		}
		for (size_t k = 0; k < json_array_size(nodes); k++) {
			check_on_node(
				exam, obstacle, json_string_value(json_array_get(nodes, k)), named);
		}
	}
	json_decref(named);
}
