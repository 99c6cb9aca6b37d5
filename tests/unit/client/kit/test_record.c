/* SPDX-License-Identifier: Apache-2.0 */
/* Records as programs have them: in memory, and in the store. */
#include "one_fixture.h"
#include "support/test.h"

#include <string.h>

static blx_error error = BLX_ERROR_INIT;

static blx_record *make(int kind, const char *json)
{
	blx_record *record = NULL;

	cr_assert_eq(
		blx_record_create(kind, json, json != NULL ? strlen(json) : 0, &record, &error), 0,
		"%s", error.message);
	return record;
}

/* Compares a field as JSON. */
static void has(const blx_record *record, const char *field, const char *json)
{
	char *text = NULL;

	cr_assert_eq(blx_record_json(record, field, &text, &error), 0, "%s", error.message);
	cr_assert_str_eq(text, json);
	blx_free(text);
}

static void says(int code, int want, const char *text)
{
	cr_assert_eq(code, want, "%d: %s", code, error.message);
	cr_assert_not_null(strstr(error.message, text), "%s", error.message);
}

/* ---- in memory -------------------------------------------------------------------------- */

Test(record, new_one_has_every_field_with_its_default)
{
	blx_record *service = make(BLX_RECORD_SERVICE, NULL);

	cr_assert_eq(blx_record_kind_of(service), BLX_RECORD_SERVICE);
	cr_assert_eq(blx_record_revision(service), 0);
	cr_assert_str_eq(blx_record_text(service, "state"), "Unknown");
	cr_assert_str_eq(blx_record_text(service, "node"), "");
	cr_assert_str_eq(blx_record_text(service, "seen_at"), "");
	cr_assert_eq(blx_record_integer(service, "seen_at"), 0);
	cr_assert_eq(blx_record_integer(service, "cpu"), 0);
	cr_assert_eq(blx_record_integer(service, "shared"), 0);
	cr_assert_eq(blx_record_count(service, "command"), 0);
	has(service, "constraints", "[]");
	blx_record_free(service);
}

Test(record, own_value_under_the_name_of_an_added_enum_is_no_integer)
{
	blx_record *service = make(BLX_RECORD_SERVICE, "{\"readiness\":\"mine\",\"waiver\":[]}");

	cr_assert_str_eq(blx_record_text(service, "readiness"), "mine");
	cr_assert_eq(blx_record_integer(service, "readiness"), INT64_MIN);
	cr_assert_eq(blx_record_integer(service, "waiver"), INT64_MIN);
	blx_record_free(service);
}

Test(record, fields_are_read_as_text_integers_lists_and_json)
{
	blx_record *service = make(BLX_RECORD_SERVICE,
		"{\"state\":\"Running\",\"timestamp\":\"2026-11-25T15:04:05.678Z\",\"shared\":true,"
		"\"priority\":-3,\"command\":[\"/bin/sleep\",\"9\"],\"later\":[1]}");

	cr_assert_str_eq(blx_record_text(service, "state"), "Running");
	cr_assert_eq(blx_record_integer(service, "state"), BLX_SERVICE_RUNNING);
	cr_assert_str_eq(blx_record_text(service, "timestamp"), "2026-11-25T15:04:05.678Z");
	cr_assert_eq(blx_record_integer(service, "timestamp"), INT64_C(1795619045678000000));
	cr_assert_eq(blx_record_integer(service, "shared"), 1);
	cr_assert_eq(blx_record_integer(service, "priority"), -3);
	cr_assert_eq(blx_record_count(service, "command"), 2);
	cr_assert_str_eq(blx_record_item(service, "command", 1), "9");
	cr_assert_null(blx_record_item(service, "command", 2));
	has(service, "priority", "-3");
	has(service, "later", "[1]");
	blx_record_free(service);
}

Test(record, a_field_that_does_not_exist_reads_as_nothing)
{
	blx_record *service = make(BLX_RECORD_SERVICE, NULL);
	char *text = NULL;

	cr_assert_null(blx_record_text(service, "colour"));
	cr_assert_null(blx_record_text(service, "cpu"), "it is no text");
	cr_assert_eq(blx_record_integer(service, "colour"), INT64_MIN);
	cr_assert_eq(blx_record_integer(service, "node"), INT64_MIN, "it is no integer");
	cr_assert_eq(blx_record_count(service, "colour"), 0);
	says(blx_record_json(service, "colour", &text, &error), BLX_EINVAL,
		"a service: there is no field \"colour\"");
	cr_assert_null(text);
	blx_record_free(service);
}

Test(record, fields_are_set_in_each_form_they_can_be_read)
{
	static const char *const command[] = {"/bin/sleep", "9"};
	blx_record *service = make(BLX_RECORD_SERVICE, NULL);

	cr_assert_eq(blx_record_set_text(service, "unit", "web.service", &error), 0);
	cr_assert_eq(blx_record_set_text(service, "wanted", "Stopped", &error), 0);
	cr_assert_eq(blx_record_integer(service, "wanted"), BLX_SERVICE_STOPPED);
	cr_assert_eq(blx_record_set_integer(service, "wanted", BLX_SERVICE_RUNNING, &error), 0);
	cr_assert_str_eq(blx_record_text(service, "wanted"), "Running");
	cr_assert_eq(blx_record_set_integer(service, "cpu", 500, &error), 0);
	cr_assert_eq(blx_record_set_integer(service, "shared", 1, &error), 0);
	cr_assert_eq(
		blx_record_set_integer(service, "seen_at", INT64_C(1795619045678000000), &error),
		0);
	cr_assert_str_eq(blx_record_text(service, "seen_at"), "2026-11-25T15:04:05.678Z");
	cr_assert_eq(blx_record_set_items(service, "command", command, 2, &error), 0);
	has(service, "command", "[\"/bin/sleep\",\"9\"]");
	cr_assert_eq(blx_record_set_items(service, "command", NULL, 0, &error), 0);
	has(service, "command", "[]");
	cr_assert_eq(blx_record_set_json(service, "constraints",
			     "[{\"kind\":\"node\",\"values\":[\"a\"]}]", &error),
		0, "%s", error.message);
	cr_assert_eq(blx_record_set_json(
			     service, NULL, "{\"cpu\":7,\"group\":\"g\",\"later\":1}", &error),
		0);
	cr_assert_eq(blx_record_integer(service, "cpu"), 7);
	cr_assert_str_eq(blx_record_text(service, "group"), "g");
	has(service, "later", "1");
	cr_assert_str_eq(blx_record_text(service, "unit"), "web.service", "the others stay");
	blx_record_free(service);
}

Test(record, an_invalid_value_is_named_with_the_valid_ones_and_changes_nothing)
{
	static const char *const items[] = {"a", "\xff"};
	blx_record *service = make(BLX_RECORD_SERVICE, "{\"cpu\":5,\"state\":\"Failed\"}");
	char *before = NULL;
	blx_record *none = NULL;

	cr_assert_eq(blx_record_json(service, NULL, &before, &error), 0);
	says(blx_record_set_integer(service, "cpu", -1, &error), BLX_EINVAL,
		"a service: \"cpu\" must be an integer from 0 to");
	says(blx_record_set_text(service, "cpu", "5", &error), BLX_EINVAL,
		"\"cpu\" must be an integer");
	says(blx_record_set_text(service, "state", "running", &error), BLX_EINVAL,
		"\"state\" must be one of Unknown Running Stopped");
	says(blx_record_set_integer(service, "state", 7, &error), BLX_EINVAL,
		"\"state\" must be one of Unknown Running Stopped");
	says(blx_record_set_integer(service, "shared", 2, &error), BLX_EINVAL,
		"\"shared\" must be true or false");
	says(blx_record_set_integer(service, "seen_at", -1, &error), BLX_EINVAL,
		"\"seen_at\" must be a time");
	says(blx_record_set_text(service, "unit", "web", &error), BLX_EINVAL,
		"\"unit\" must be a valid unit name");
	says(blx_record_set_text(service, "node", "\xff", &error), BLX_EINVAL,
		"\"node\" must be a text in UTF-8");
	says(blx_record_set_text(service, "colour", "red", &error), BLX_EINVAL,
		"there is no field \"colour\"");
	says(blx_record_set_items(service, "command", items, 2, &error), BLX_EINVAL,
		"\"command\" must be a text in UTF-8");
	says(blx_record_set_json(service, "constraints", "[{\"kind\":\"later\"}]", &error),
		BLX_EINVAL, "a constraint: \"kind\" must be one of node not-node");
	says(blx_record_set_json(service, "constraints", "[", &error), BLX_EINVAL, "valid JSON");
	says(blx_record_set_json(service, NULL, "[]", &error), BLX_EINVAL, "a JSON object");
	says(blx_record_set_json(service, NULL, "{\"cpu\":7,\"memory\":-7}", &error), BLX_EINVAL,
		"\"memory\"");
	has(service, NULL, before);
	blx_free(before);
	says(blx_record_create(BLX_RECORD_HOST, "{\"cpu\":\"8\"}", 11, &none, &error), BLX_EINVAL,
		"a node: \"cpu\"");
	says(blx_record_create(BLX_RECORD_KINDS, NULL, 0, &none, &error), BLX_EINVAL, "kind 10");
	cr_assert_null(none);
	blx_record_free(service);
}

Test(record, paths_have_a_kind_and_a_name)
{
	const char *name = NULL;

	cr_assert_eq(blx_record_kind_at("/:nodes/n1", &name), BLX_RECORD_HOST);
	cr_assert_str_eq(name, "n1");
	cr_assert_eq(blx_record_kind_at("/:nodes", NULL), -1);
	cr_assert_eq(blx_record_kind_at("/:nodes/n1/x", NULL), -1);
	cr_assert_eq(blx_record_kind_at("/nodes/n1", NULL), -1);
}

/* ---- placement with records and JSON ------------------------------------------------------ */

Test(record, nodes_and_constraints_are_placed_by)
{
	blx_record *host = make(BLX_RECORD_HOST, "{\"cpu\":1000,\"memory\":1000}");
	blx_record *service = make(BLX_RECORD_SERVICE, NULL);
	blx_place_request request = BLX_PLACE_REQUEST_INIT;
	blx_place_use use = BLX_PLACE_USE_INIT;
	blx_place_model *model = NULL;
	blx_place_plan *plan = NULL;

	cr_assert_eq(blx_place_model_create(&model), 0);
	cr_assert_eq(blx_place_model_add_node(model, "a", host, &error), 0, "%s", error.message);
	cr_assert_eq(blx_record_set_text(host, "zone", "z", &error), 0);
	cr_assert_eq(blx_place_model_add_node(model, "b", host, &error), 0);
	says(blx_place_model_add_node(model, "c", service, &error), BLX_EINVAL,
		"must be a node, not a service");
	request.constraints = "[{\"kind\":\"label-in\",\"key\":\"zone\",\"values\":[\"z\"]}]";
	cr_assert_eq(blx_place(model, &request, &plan, &error), 0, "%s", error.message);
	cr_assert_str_eq(blx_place_plan_node(plan), "b");
	blx_place_plan_free(plan);
	request.constraints = "[{\"kind\":\"zone\"}]";
	says(blx_place(model, &request, &plan, &error), BLX_EINVAL, "a constraint: \"kind\"");
	cr_assert_null(plan);
	request.constraints = "{}";
	says(blx_place(model, &request, &plan, &error), BLX_EINVAL, "must be a JSON list");
	use.name = "x";
	says(blx_place_model_add_use(model, "c", &use, &error), BLX_ENOENT, "no such node");
	use.constraints = "{}";
	says(blx_place_model_add_use(model, "a", &use, &error), BLX_EINVAL, "JSON list");
	use.constraints = "[{\"kind\":\"node\",\"values\":[\"a\"]}]";
	cr_assert_eq(blx_place_model_add_use(model, "a", &use, &error), 0, "%s", error.message);
	blx_place_model_free(model);
	blx_record_free(service);
	blx_record_free(host);
}

/* ---- in the store ------------------------------------------------------------------------- */

static blx_record *get(int kind, const char *name)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_record *record = NULL;

	opts.consistency = BLX_READ_LINEARIZABLE;
	cr_assert_eq(blx_record_get(one.client, kind, name, &opts, &record, &error), 0, "%s",
		error.message);
	return record;
}

static void keeps_what_it_does_not_know(void)
{
	blx_value *value = NULL;
	blx_record *node;

	(void)one_put(&one, "/:nodes/a", "{\"cpu\":5,\"new\":{\"a\":[1,null]}}");
	node = get(BLX_RECORD_HOST, "a");
	cr_assert_gt(blx_record_revision(node), 0);
	cr_assert_eq(blx_record_set_text(node, "zone", "z", &error), 0);
	cr_assert_eq(blx_record_put(one.client, "a", node, NULL, &error), 0, "%s", error.message);
	cr_assert_eq(blx_get_consistent(one.client, "/:nodes/a", NULL, &value, NULL, &error), 0);
	cr_assert_eq(blx_value_revision(value), blx_record_revision(node));
	blx_record_free(node);
	node = make(BLX_RECORD_HOST, NULL);
	cr_assert_not_null(
		memmem(blx_value_data(value), blx_value_len(value), "{\"a\":[1,null]}", 14));
	cr_assert_null(memmem(blx_value_data(value), blx_value_len(value), "labels", 6),
		"defaults are not written");
	blx_value_free(value);
	blx_record_free(node);
}

Test(record, change_keeps_unknown_fields, .init = begin, .fini = end)
{
	keeps_what_it_does_not_know();
}

Test(record, change_keeps_unknown_fields_remotely, .init = begin_remote, .fini = end)
{
	keeps_what_it_does_not_know();
}

Test(record, cas_compares_the_listed_fields, .init = begin_remote, .fini = end)
{
	static const char expect[] = "{\"cpu\":5,\"taints\":[]}";
	blx_record *node = make(BLX_RECORD_HOST, "{\"cpu\":6}");

	says(blx_record_cas(one.client, "a", expect, node, NULL, &error), BLX_ENOENT, "");
	(void)one_put(&one, "/:nodes/a", "{\"cpu\":5,\"memory\":7}");
	cr_assert_eq(blx_record_cas(one.client, "a", expect, node, NULL, &error), 0, "%s",
		error.message);
	says(blx_record_cas(one.client, "a", expect, node, NULL, &error), BLX_ECONFLICT,
		"/:nodes/a: \"cpu\" has another value");
	cr_assert_eq(error.revision, blx_record_revision(node));
	cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED);
	says(blx_record_cas(one.client, "a", "{\"colour\":1}", node, NULL, &error), BLX_EINVAL,
		"there is no field \"colour\"");
	says(blx_record_cas(one.client, "a", "a", node, NULL, &error), BLX_EINVAL,
		"expect must be a JSON object");
	blx_record_free(node);
}

Test(record, cas_without_fields_needs_the_record_that_was_read, .init = begin, .fini = end)
{
	blx_record *node = make(BLX_RECORD_HOST, "{\"cpu\":6}");
	blx_record *late = make(BLX_RECORD_HOST, NULL);
	blx_record *other;

	cr_assert_eq(
		blx_record_cas(one.client, "a", NULL, node, NULL, &error), 0, "%s", error.message);
	says(blx_record_cas(one.client, "a", NULL, late, NULL, &error), BLX_ECONFLICT, "");
	other = get(BLX_RECORD_HOST, "a");
	cr_assert_eq(blx_record_cas(one.client, "a", NULL, node, NULL, &error), 0,
		"a write counts as a read");
	says(blx_record_cas(one.client, "a", NULL, other, NULL, &error), BLX_ECONFLICT, "");
	blx_record_free(node);
	blx_record_free(late);
	blx_record_free(other);
}

Test(record, placement_may_be_just_a_name, .init = begin, .fini = end)
{
	blx_record *placement;
	blx_record *none = NULL;

	(void)one_put(&one, "/:placement/web", "a");
	placement = get(BLX_RECORD_PLACEMENT, "web");
	cr_assert_str_eq(blx_record_text(placement, "node"), "a");
	blx_record_free(placement);
	says(blx_record_get(one.client, BLX_RECORD_PLACEMENT, "none", NULL, &none, &error),
		BLX_ENOENT, "");
	says(blx_record_get(one.client, BLX_RECORD_PLACEMENT, "a/b", NULL, &none, &error),
		BLX_EINVAL, "must not be empty or contain");
	says(blx_put(one.client, "/:services/web", "x", 1, NULL, NULL, &error), BLX_EINVAL,
		"must be a JSON object");
}
