/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/dashboard/panels.h"
#include "ops/doctor/survey.h"

#include "support/test.h"

#include <stdio.h>

static const char *text_at(const json_t *panel, size_t row, size_t column)
{
	return blx__field_string(
		json_array_get(json_array_get(json_object_get(panel, "rows"), row), column),
		"text");
}

Test(panels, a_service_in_trouble_comes_first_and_the_others_by_node)
{
	json_t *survey = json_pack("{s:{}}", "services");
	json_t *panel;
	char name[16];
	int i;

	for (i = 0; i <= 2 * PANEL_ROWS_MAX; i++) {
		(void)snprintf(name, sizeof name, "s%04d", i);
		json_object_set_new(json_object_get(survey, "services"), name,
			json_pack("{ss, ss, ss, si}", "owner", i % 2 ? "a" : "b", "state",
				"Running", "verdict", i == 1500 ? "Unconfirmed" : "Ready",
				"state_ms", i * 1000));
	}
	panel = blx__panel_services(survey);
	cr_assert_str_eq(text_at(panel, 0, 1), "s1500");
	cr_assert_str_eq(text_at(panel, 0, 4), "25 min");
	cr_assert_str_eq(text_at(panel, 1, 1), "s0001");
	cr_assert_str_eq(text_at(panel, 2, 1), "s0003");
	cr_assert_eq(json_array_size(json_object_get(panel, "rows")), PANEL_ROWS_MAX);
	cr_assert_str_eq(blx__field_string(panel, "note"), "There are more.");
	json_decref(panel);
	json_decref(survey);
}

Test(panels, without_a_model_a_node_does_not_look_empty)
{
	json_t *survey = json_pack("{s:{s:{si}}}", "nodes", "a", "cpu", 2000);
	json_t *panel = blx__panel_nodes(survey, NULL);

	cr_assert_str_eq(text_at(panel, 0, 3), "-");
	json_decref(panel);
	json_decref(survey);
}

Test(panels, a_full_disk_shows_in_a_unit_that_fits)
{
	json_t *overview = json_pack("{s:[{sI}, {sI}]}", "members", "disk_free_bytes",
		(json_int_t)8192, "disk_free_bytes", (json_int_t)3 << 29);
	json_t *panel = blx__panel_members(overview);

	cr_assert_str_eq(text_at(panel, 0, 5), "8 KiB");
	cr_assert_str_eq(text_at(panel, 1, 5), "1.5 GiB");
	json_decref(panel);
	json_decref(overview);
}
