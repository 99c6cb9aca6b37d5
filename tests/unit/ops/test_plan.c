/* SPDX-License-Identifier: Apache-2.0 */
#include "ops/apply/plan.h"

#include "support/quoted.h"
#include "support/test.h"

#include <blixard/blixard.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RUNNING_WEB                                                                                \
	"{'services':{'web':{'revision':5,'value':{'unit':'web.service','wanted':'Running',"       \
	"'state':'Running','owner':'n1','node':'n1'}}}}"
#define RUNNING_VM                                                                                 \
	"{'vms':{'db':{'revision':5,'value':{'wanted':'Running','phase':'Started','memory':9,"     \
	"'failures_max':3,'home':'n1','disks':[{'path':'a'}],'vsock_cid':4,'cid_pool':'c',"        \
	"'networks':[{'address':'10.0.0.5/24','address_pool':'lan'}]}}}}"
#define VM_FIELDS "'disks':[{'path':'a'}],'cid_pool':'c','networks':[{'address_pool':'lan'}]"

static struct stored stored_of(const char *quoted)
{
	struct stored stored = {0};
	char text[1024];
	const char *name;
	json_t *root;
	json_t *one;

	(void)snprintf(text, sizeof text, "%s", quoted);
	swap_quotes(text, '\'', '"');
	root = json_loads(text, 0, NULL);
	cr_assert_not_null(root);
	for (size_t i = 0; i < SECTIONS; i++) {
		const char *directory = blx__apply_sections[i].directory + strlen("/:");

		stored.values[i] = json_incref(
			json_object_get(root, i == SECTION_SETTINGS ? "settings" : directory));
		json_object_foreach(stored.values[i], name, one)
		{
			size_t len =
				json_dumpb(json_object_get(one, "value"), text, sizeof text, 0);

			(void)json_object_set_new(one, "value", json_stringn(text, len));
		}
	}
	json_decref(root);
	return stored;
}

/* Checks that the changes, or the error, have the expected text. JSON has single quotes here. */
static void expect(const char *file, const char *values, bool prunes, int code, const char *part)
{
	struct stored stored = stored_of(values);
	struct desired desired = {0};
	struct plan plan = {.desired = &desired, .stored = &stored, .prunes = prunes};
	blx_reader *reader = NULL;
	char got[1024];
	int rv;

	(void)snprintf(got, sizeof got, "%s", file);
	swap_quotes(got, '\'', '"');
	cr_assert_eq(blx_reader_create(got, strlen(got), NULL, &reader, NULL), 0);
	blx__desired_read(&desired, NULL, NULL, reader);
	rv = blx__plan_make(&plan, &desired.problems);
	if (rv == 0) {
		got[json_dumpb(plan.changes, got, sizeof got - 1, JSON_COMPACT)] = '\0';
	} else {
		(void)snprintf(got, sizeof got, "%s", desired.problems.first.message);
	}
	swap_quotes(got, '"', '\'');
	cr_assert(rv == code && strstr(got, part) != NULL, "%s: %d %s", file, rv, got);
	blx__plan_finish(&plan);
	blx__desired_finish(&desired);
	blx__stored_finish(&stored);
	blx_reader_free(reader);
}

Test(plan, a_wrong_file_names_the_place)
{
	static const char *const cases[][2] = {{"{\n'vms':", "line 2: invalid JSON"},
		{"{'vms':{'a':{},'a':{}}}", "duplicate"}, {"[]", "must be a mapping"},
		{"{'service':{}}", "did you mean 'services'?"}, {"{'vms':[]}", "'vms' must be"},
		{"{'vms':{'a':{'memroy':1}}}",
			"vm a: unknown field 'memroy'; did you mean 'memory'?"},
		{"{'vms':{'a':{'disks':[{'path':'a','shard':true}]}}}", "disks: unknown field"},
		{"{'vms':{'a':{'disks':[{'path':'a'}]}}}", "'home' must name a node"},
		{"{'services':{'a':{'owner':'n1'}}}", "unknown field 'owner'"},
		{"{'services':{'a':{'cpu':'one'}}}", "cpu"},
		{"{'services':{'a':{'unit':'a b'}}}", "unit"},
		{"{'services':{'a':{'wanted':'Failed'}}}", "Running or Stopped"},
		{"{'services':{'a':{'command':['sh']}}}", "absolute"},
		{"{'services':{'a/b':{}}}", "a name has"},
		{"{'settings':{'a':[1]}}", "setting a: must"},
		{"{'settings':{'version':1}}", "only members"}};
	size_t i;

	for (i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		expect(cases[i][0], "{}", false, BLX_EINVAL, cases[i][1]);
	}
}

Test(plan, a_running_service_keeps_its_unit_and_is_not_pruned)
{
	expect("{'services':{'web':{}}}", RUNNING_WEB, true, 0, "[]");
	expect("{'services':{'web':{'cpu':1}}}", RUNNING_WEB, false, 0,
		"'fields':{'cpu':{'from':0,'to':1}}");
	expect("{'services':{'web':{'shared':true}}}", RUNNING_WEB, false, BLX_ECONFLICT,
		"svc stop");
	expect("{'services':{}}", RUNNING_WEB, true, BLX_ECONFLICT, "service web: it can only be");
}

Test(plan, a_record_without_a_unit_has_the_unit_of_its_name)
{
	expect("{'services':{'web':{}}}",
		"{'services':{'web':{'revision':5,'value':{'state':'Running','owner':'n1'}}}}",
		false, 0, "[]");
}

Test(plan, a_running_vm_keeps_its_home_and_the_values_of_its_pools)
{
	expect("{'vms':{'db':{'memory':9," VM_FIELDS "}}}", RUNNING_VM, false, 0, "[]");
	expect("{'vms':{'db':{'memory':8," VM_FIELDS "}}}", RUNNING_VM, false, 0, "'to':8");
	expect("{'vms':{'db':{'memory':10," VM_FIELDS "}}}", RUNNING_VM, false, BLX_ECONFLICT,
		"raised");
	expect("{'vms':{'db':{}}}", RUNNING_VM, false, BLX_ECONFLICT, "networks and disks");
}

Test(plan, changes_are_in_the_order_of_their_names)
{
	expect("{'settings':{'b':2,'a':1}}", "{}", false, 0,
		"[{'action':'add','kind':'setting','name':'a'");
}

Test(plan, a_vm_that_still_stops_is_not_started)
{
	expect("{'vms':{'db':{'wanted':'Running'}}}",
		"{'vms':{'db':{'revision':5,'value':{'wanted':'Stopped','phase':'Started'}}}}",
		false, BLX_ECONFLICT, "when it has stopped");
}

Test(plan, records_of_the_leader_and_of_programs_are_not_pruned)
{
	static const char stored[] = "{'services':{'db':{'revision':5,'value':{'vm':true}}},"
				     "'vms':{'own':{'revision':6,'value':{'state':'Running'}}}}";

	expect("{'services':{},'vms':{}}", stored, true, 0, "[]");
	expect("{'services':{'db':{}}}", stored, false, BLX_ECONFLICT, "a VM has this name");
}

Test(plan, a_new_vm_has_the_defaults_of_the_library)
{
	blx_txn *txn = NULL;
	char *text = NULL;

	cr_assert_eq(blx_definition_defaults(BLX_RECORD_VM, NULL, &text, NULL), 0);
	cr_assert_not_null(strstr(text, "\"failures_max\":3"));
	blx_free(text);
	cr_assert_eq(blx_definition_defaults(BLX_RECORD_VM, "cpu", &text, NULL), BLX_ENOENT);
	expect("{'vms':{'a':{}}}", "{}", false, 0, "'failures_max':{'from':null,'to':3}");
	expect("{'vms':{'a':{'failures_max':0}}}", "{}", false, 0, "'to':'Stopped'}}}]");

	cr_assert_eq(blx_txn_create(&txn), 0);
	cr_assert_eq(blx_txn_define(txn, BLX_RECORD_VM, "a", "{\"epoch\":1}", NULL, NULL, NULL),
		BLX_EINVAL);
	cr_assert_eq(blx_txn_define(txn, BLX_RECORD_VM, "a", "{", NULL, NULL, NULL), BLX_EINVAL);
	cr_assert_eq(blx_txn_define(txn, BLX_RECORD_POOL, "a", "{}", NULL, NULL, NULL), BLX_EINVAL);
	blx_txn_free(txn);
}

Test(plan, the_library_describes_and_parses_the_fields_of_each_kind)
{
	static const struct {
		int kind;
		const char *field;
		const char *typed;
		const char *json;
		const char *row;
	} cases[] = {{BLX_RECORD_SERVICE, "cpu", "5E-01", "500", "{\"unit\":{\"type\":\"string\""},
		{BLX_RECORD_VM, "memory", "1G", "1024", "\"quantity\":0,\"default\":3,"},
		{BLX_DEFINITION_JOB, "timeout", "1m", "60000", "\"option\":\"run-timeout\""},
		{BLX_DEFINITION_DEPLOYMENT, "copies", "EACH_NODE", "\"each-node\"",
			"\"names\":[\"each-node\"]"},
		{BLX_DEFINITION_DEPLOYMENT, "update.deadline", "1s", "1000", "\"default\":300000"}};
	char *text = NULL;

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_eq(blx_definition_fields(cases[i].kind, &text, NULL), 0);
		cr_assert_not_null(strstr(text, cases[i].row), "%s", text);
		blx_free(text);
		cr_assert_eq(blx_parse_field(cases[i].kind, cases[i].field, cases[i].typed, &text,
				     NULL, NULL),
			0);
		cr_assert_str_eq(text, cases[i].json);
		blx_free(text);
	}
	cr_assert_eq(blx_definition_fields(BLX_RECORD_POOL, &text, NULL), BLX_EINVAL);
	cr_assert_eq(blx_definition_fields(BLX_RECORD_VM, NULL, NULL), BLX_EINVAL);
}

Test(plan, each_listed_setting_has_its_default_within_its_range)
{
	blx_config config = {.size = sizeof config, .host_lease_ms = 77};
	blx_setting one = BLX_SETTING_INIT;
	size_t i;

	for (i = 0; blx_setting_at(&config, i, &one, NULL) == 0; i++) {
		bool is_lease = strcmp(one.name, "host.lease") == 0;

		cr_assert(one.min <= one.default_value && one.default_value <= one.max, "%s",
			one.name);
		cr_assert_eq(one.value, is_lease ? 77U : 0U, "%s", one.name);
		cr_assert(!is_lease ||
			  (one.kind == BLX_SETTING_DURATION && one.default_value == 10000));
	}
	cr_assert_str_eq(one.name, "autopilot.exempt");
	cr_assert_eq(blx_setting_at(NULL, i, &one, NULL), BLX_ENOENT);
}
