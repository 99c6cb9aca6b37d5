/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/confined.h"

#include "ops/base/json.h"
#include "ops/base/json_text.h"

#include <stdlib.h>
#include <string.h>

#define READ_MS 1000

static bool has(const json_t *service, const char *key)
{
	return json_object_get(service, key) != NULL;
}

/* An operator who allows one node has chosen that the service does not fail over. */
static bool is_pinned(const json_t *constraints)
{
	for (size_t i = 0; i < json_array_size(constraints); i++) {
		const json_t *constraint = json_array_get(constraints, i);

		if (blx__field_is(constraint, "kind", "node") &&
			json_array_size(json_object_get(constraint, "values")) == 1) {
			return true;
		}
	}
	return false;
}

/* A summary has data_nodes if one node has the only current copy. */
static bool is_meant_to_fail_over(const json_t *service)
{
	const char *waiver = blx__field_string(service, "waiver");

	return blx__field_is(service, "state", "Running") &&
	       blx__field_is(service, "wanted", "Running") && !has(service, "is_copy") &&
	       !has(service, "is_vip") && !has(service, "vm") && !has(service, "has_job_state") &&
	       !has(service, "data_nodes") && (waiver[0] == '\0' || strcmp(waiver, "None") == 0) &&
	       !is_pinned(json_object_get(service, "constraints"));
}

/* Returns the constraints that rule out the same nodes after the loss of the service's own. A
 * partner of "together-with" moves too, and "spread" no longer counts that node. Free the result
 * with free(). NULL: there is no such constraint. */
static char *lasting_constraints(const json_t *service)
{
	const json_t *all = json_object_get(service, "constraints");
	json_t *lasting = json_array();
	char *text;

	for (size_t i = 0; i < json_array_size(all); i++) {
		json_t *constraint = json_array_get(all, i);

		if (!blx__field_is(constraint, "kind", "together-with") &&
			!blx__field_is(constraint, "kind", "spread") &&
			!blx__field_is(constraint, "kind", "tolerate")) {
			(void)json_array_append(lasting, constraint);
		}
	}
	text = json_array_size(lasting) > 0 ? blx__json_text_dump(lasting, JSON_COMPACT) : NULL;
	json_decref(lasting);
	return text;
}

/* Only the reasons count that the constraints add, because a node that is down has its own finding.
 * They are a node's last reasons. NULL: they leave a node besides the owner, or there is none. */
static json_t *explain(const blx_place_plan *with, const blx_place_plan *without, const char *owner)
{
	blx_place_verdict verdict = BLX_PLACE_VERDICT_INIT;
	blx_place_verdict plain = BLX_PLACE_VERDICT_INIT;
	char reason[BLX_PLACE_REASON_SIZE];
	const char *example = NULL;

	for (size_t i = 0; blx_place_plan_at(with, i, &verdict) == 0; i++) {
		if (strcmp(verdict.node, owner) == 0) {
			continue;
		}
		if (blx_place_plan_at(without, i, &plain) != 0 ||
			verdict.reasons == plain.reasons) {
			return NULL;
		}
		if (example == NULL &&
			blx_place_plan_reason(with, i, verdict.reasons - 1, reason) == 0) {
			example = verdict.node;
		}
	}
	return example != NULL ? json_sprintf("%s: %s", example, reason) : NULL;
}

static const blx_place_model *model_of(struct confined_search *search)
{
	const blx_read_opts opts = {.size = sizeof opts, .timeout_ms = READ_MS};

	if (!search->has_read) {
		search->has_read = true;
		(void)blx_place_model_read(search->client, &opts, &search->model, NULL);
	}
	return search->model;
}

static void mark(struct confined_search *search, const char *name, json_t *service)
{
	blx_place_request request = {.size = sizeof request, .name = name};
	char *constraints = lasting_constraints(service);
	const blx_place_model *model = constraints != NULL ? model_of(search) : NULL;
	blx_place_plan *without = NULL;
	blx_place_plan *with = NULL;
	json_t *why = NULL;

	if (model != NULL) {
		(void)blx_place(model, &request, &without, NULL);
		request.constraints = constraints;
		(void)blx_place(model, &request, &with, NULL);
	}
	if (with != NULL && without != NULL) {
		why = explain(with, without, blx__field_string(service, "owner"));
	}
	if (why != NULL) {
		(void)json_object_set_new(service, "confined", why);
	}
	blx_place_plan_free(with);
	blx_place_plan_free(without);
	free(constraints);
}

void blx__confined_mark(struct confined_search *search, json_t *services)
{
	const char *name;
	json_t *service;

	json_object_foreach(services, name, service)
	{
		if (has(service, "constraints") && is_meant_to_fail_over(service)) {
			mark(search, name, service);
		}
	}
}

void blx__confined_finish(struct confined_search *search)
{
	blx_place_model_free(search->model);
	search->model = NULL;
}
