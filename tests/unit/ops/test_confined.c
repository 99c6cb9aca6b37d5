/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/doctor/confined.h"

#include "ops/base/json.h"
#include "support/quoted.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define APART "{'kind': 'apart-from', 'values': ['x', 'y']}"
#define SSD   "{'kind': 'label-in', 'key': 'disk', 'values': ['ssd']}"

static struct confined_search search;

static void add_node(const char *name, const char *json, const char *use_name)
{
	const char *text = quoted(json);
	blx_place_use use = {.size = sizeof use, .name = use_name};
	blx_record *host = NULL;

	cr_assert_eq(blx_record_create(BLX_RECORD_HOST, text, strlen(text), &host, NULL), 0);
	cr_assert_eq(blx_place_model_add_node(search.model, name, host, NULL), 0);
	cr_assert_eq(blx_place_model_add_use(search.model, name, &use, NULL), 0);
	blx_record_free(host);
}

static void begin(void)
{
	search = (struct confined_search){.has_read = true};
	cr_assert_eq(blx_place_model_create(&search.model), 0);
	add_node("a", "{'status': 'Active', 'health': 'Healthy', 'labels': {'disk': 'ssd'}}", "db");
}

static void end(void)
{
	blx__confined_finish(&search);
}

/* The service db runs on a. */
static void assert_marks(const char *constraints, const char *fields, const char *expected)
{
	char text[512];
	json_t *services;

	(void)snprintf(text, sizeof text,
		"{'db': {'state': 'Running', 'wanted': 'Running', 'owner': 'a', 'constraints': "
		"[%s]%s}}",
		constraints, fields);
	services = json_loads(quoted(text), 0, NULL);
	cr_assert_not_null(services, "%s", text);
	blx__confined_mark(&search, services);
	cr_assert_str_eq(blx__field_string(json_object_get(services, "db"), "confined"), expected,
		"%s", text);
	json_decref(services);
}

Test(confined, a_service_is_named_if_its_constraints_rule_out_all_other_nodes, .init = begin,
	.fini = end)
{
	assert_marks(SSD, "", ""); /* no constraint is at fault on a single node */
	add_node("b", "{'status': 'Active', 'health': 'Healthy'}", "x");
	add_node("c", "{'status': 'Active', 'health': 'Healthy'}", "y");
	assert_marks(APART, "", "b: runs a workload to keep apart from: x, y");
	assert_marks(SSD, "", "b: its label disk is \"\", and not one of: ssd");
	assert_marks("{'kind': 'apart-from', 'values': ['x']}", "", "");
	assert_marks(
		"{'kind': 'apart-from', 'values': ['x']}, {'kind': 'node', 'values': ['a', 'b']}",
		"", "b: runs a workload to keep apart from: x");

	add_node("d", "{'status': 'Active', 'health': 'Failed'}", "z");
	assert_marks(APART, "", ""); /* the failed node is at fault */
	assert_marks(SSD, "", "b: its label disk is \"\", and not one of: ssd");
}

Test(confined, what_is_not_meant_to_fail_over_is_not_named, .init = begin, .fini = end)
{
	static const char *const fields[] = {", 'state': 'Stopped'", ", 'wanted': 'Stopped'",
		", 'is_copy': true", ", 'is_vip': true", ", 'vm': true", ", 'has_job_state': true",
		", 'data_nodes': ['a']", ", 'waiver': 'InEffect'"};

	add_node("b", "{'status': 'Active', 'health': 'Healthy'}", "x");
	assert_marks(APART, ", 'waiver': 'None'", "b: runs a workload to keep apart from: x, y");
	for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
		assert_marks(APART, fields[i], "");
	}
	assert_marks("{'kind': 'node', 'values': ['a']}", "", "");
	assert_marks("{'kind': 'together-with', 'values': ['partner']}", "", "");
}
