/* SPDX-License-Identifier: Apache-2.0 */
/* Who may write the reports of hosts on their units, and the waiver of a service. */
#include "core/base/mem.h"
#include "store/record/table/added.h"
#include "store/record/rule/by_agent.h"
#include "store/record/cluster/recover.h"
#include "store/record/rule/rule.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

static struct blx__tree *tree;
static uint64_t revision;

static void begin(void)
{
	cr_assert_eq(blx__tree_create(&tree), 0);
}

static void end(void)
{
	blx__tree_unref(tree);
}

/* Returns the item, which the tree owns. */
static const struct blx__item *put(const char *path, const char *value)
{
	return tree_write(&tree, path, value, ++revision);
}

Test(rule, a_client_writes_no_report_from_version_4_on, .init = begin, .fini = end)
{
	const struct blx__item *report;

	(void)put("/:config/version", "3");
	report = put("/:units/a", "{}");
	cr_assert_eq(blx__rule_check(tree, NULL, NULL, report, NULL), 0);

	(void)put("/:config/version", "4");
	report = put("/:units/a", "{}");
	cr_assert_eq(blx__rule_check(tree, NULL, NULL, report, NULL), BLX_EPERM);
	cr_assert_eq(blx__rule_check(tree, NULL, report, NULL, NULL), BLX_EPERM);
}

Test(rule, an_agent_writes_only_its_own_report, .init = begin, .fini = end)
{
	const struct blx__item *report = put("/:units/a", "{}");

	cr_assert_eq(blx__by_agent_check("a", NULL, report, NULL), 0);
	cr_assert_eq(blx__by_agent_check("b", NULL, report, NULL), BLX_EPERM);
	cr_assert_eq(blx__by_agent_check("a", report, NULL, NULL), BLX_EPERM);
}

static int agent_keeps(const char *definition)
{
	static const char fields[] =
		"\"state\":\"Running\",\"owner\":\"a\",\"command\":[\"/v1\"],\"after\":[\"db\"]";
	const struct blx__item *before;
	struct blx__tree *old_tree;
	char text[256];
	int rv;

	(void)snprintf(text, sizeof text, "{%s}", fields);
	before = put("/:services/app", text);
	old_tree = blx__tree_ref(tree);
	(void)snprintf(text, sizeof text,
		"{%s,\"started_definition\":\"{\\\"command\\\":[\\\"%s\\\"]}\"}", fields,
		definition);
	rv = blx__by_agent_check("a", before, put("/:services/app", text), NULL);
	blx__tree_unref(old_tree);
	return rv;
}

Test(rule, an_agent_keeps_only_the_definition_that_the_record_has, .init = begin, .fini = end)
{
	cr_assert_eq(agent_keeps("/v1"), 0);
	cr_assert_eq(agent_keeps("/other"), BLX_EPERM);
}

static int agent_changes_vm(const char *node, const char *fields)
{
	const struct blx__item *before =
		put("/:vms/db", "{\"state\":\"Running\",\"host_node\":\"a\"}");
	struct blx__tree *old_tree = blx__tree_ref(tree);
	char text[256];
	int rv;

	(void)snprintf(text, sizeof text, "{\"state\":\"Running\",\"host_node\":\"a\",%s}", fields);
	rv = blx__by_agent_check(node, before, put("/:vms/db", text), NULL);
	blx__tree_unref(old_tree);
	return rv;
}

Test(rule, an_agent_writes_only_the_storage_of_its_own_vm, .init = begin, .fini = end)
{
	cr_assert_eq(agent_changes_vm("a", "\"storage\":{\"node\":\"a\"}"), 0);
	cr_assert_eq(agent_changes_vm("a", "\"storage\":{\"node\":\"b\"}"), BLX_EPERM);
	cr_assert_eq(agent_changes_vm("b", "\"storage\":{\"node\":\"b\"}"), BLX_EPERM);
	cr_assert_eq(agent_changes_vm("a", "\"storage\":{\"node\":\"a\"},\"cpu\":1"), BLX_EPERM);
}

/* Returns the code for a client's change of a service's fields. after NULL: its removal. */
static int change(const char *before, const char *after)
{
	const struct blx__item *old_item;
	struct blx__tree *old_tree;
	char text[256];
	int rv;

	(void)snprintf(text, sizeof text, "{\"state\":\"Stopped\",%s}", before);
	old_item = put("/:services/db", text);
	old_tree = blx__tree_ref(tree);
	(void)snprintf(text, sizeof text, "{\"state\":\"Stopped\",%s}", after != NULL ? after : "");
	rv = blx__rule_check(
		tree, NULL, old_item, after != NULL ? put("/:services/db", text) : NULL, NULL);
	blx__tree_unref(old_tree);
	return rv;
}

#define WAIVER(name) "\"waiver\":\"" name "\""

Test(rule, a_client_ends_a_waiver_only_by_a_confirmation, .init = begin, .fini = end)
{
	(void)put("/:config/version", "3");
	cr_assert_eq(change(WAIVER("InEffect"), WAIVER("None")), 0);

	(void)put("/:config/version", "4");
	cr_assert_eq(change(WAIVER("InEffect"), WAIVER("None")), BLX_EPERM);
	cr_assert_eq(change(WAIVER("None"), WAIVER("HostOff")), BLX_EPERM);
	cr_assert_eq(change(WAIVER("InEffect"), WAIVER("HostOff")), 0);
	cr_assert_eq(change(WAIVER("Untraced"), NULL), BLX_EPERM);
	cr_assert_eq(change(WAIVER("Untraced"), WAIVER("Untraced") ",\"shared\":true"), BLX_EPERM);
	cr_assert_eq(change(WAIVER("Untraced"), WAIVER("HostOff")), 0);
	cr_assert_eq(change(WAIVER("HostOff"), NULL), 0);
}

#define SHARED_STAY "\"shared\":true,\"without_quorum\":\"stay\""

Test(rule, a_shared_service_that_already_stays_can_be_changed, .init = begin, .fini = end)
{
	(void)put("/:config/version", "4");
	cr_assert_eq(change(SHARED_STAY, SHARED_STAY ",\"cpu\":1"), BLX_EINVAL);

	(void)put("/:config/version", "5");
	cr_assert_eq(change(SHARED_STAY, SHARED_STAY ",\"cpu\":1"), 0);
	cr_assert_eq(change("\"shared\":true", SHARED_STAY), BLX_EINVAL);
}

Test(rule, staying_maintenance_and_colocation_need_version_4, .init = begin, .fini = end)
{
	static const char *const texts[] = {"{\"without_quorum\":\"stay\"}",
		"{\"maintenance\":true}", "{\"colocation\":\"shop\"}"};

	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		const struct blx__item *item = put("/:services/db", texts[i]);
		struct blx__txn_line line = {.kind = BLX__TXN_PUT,
			.key = blx__item_key(item),
			.key_len = item->key_len,
			.value = blx__item_value(item),
			.value_len = item->value_len};

		cr_assert_eq(blx__added_check_put(&line, 3, NULL), BLX_EVERSION);
		cr_assert_eq(blx__added_check_put(&line, 4, NULL), 0);
	}
}

/* It may have been started after the backup. */
Test(rule, a_recovery_loses_the_trace_also_of_a_stopped_service, .init = begin, .fini = end)
{
	char *text;

	cr_assert_eq(
		blx__record_recover(put("/:services/db", "{\"without_quorum\":\"stay\"}"), &text),
		0);
	cr_assert_not_null(strstr(text, WAIVER("Untraced")), "%s", text);
	blx__free(text);
	cr_assert_eq(blx__record_recover(put("/:services/web", "{}"), &text), 0);
	cr_assert_null(strstr(text, "waiver"), "%s", text);
	blx__free(text);
}

Test(rule, a_recovery_keeps_no_time_of_a_state_that_it_replaces, .init = begin, .fini = end)
{
	char *text;

	cr_assert_eq(blx__record_recover(
			     put("/:services/db", "{\"wanted\":\"Running\",\"state\":\"Running\","
						  "\"timestamp\":\"2026-01-01T00:00:00Z\"}"),
			     &text),
		0);
	cr_assert_null(strstr(text, "2026"), "%s", text);
	blx__free(text);
}

Test(rule, a_recovery_starts_no_run_that_the_old_cluster_may_have_started, .init = begin,
	.fini = end)
{
	char *text;

	cr_assert_eq(
		blx__record_recover(
			put("/:jobs/pay",
				"{\"last_run\":2,\"runs\":[{\"number\":1,\"state\":\"Starting\"},"
				"{\"number\":2,\"state\":\"Queued\"}]}"),
			&text),
		0);
	cr_assert_not_null(text);
	cr_assert_not_null(strstr(text, "\"state\":\"Starting\",\"ending\":\"Lost\""), "%s", text);
	cr_assert_not_null(strstr(text, "\"number\":2,\"state\":\"Lost\""), "%s", text);
	blx__free(text);
	cr_assert_eq(blx__record_recover(put("/:jobs/idle", "{}"), &text), 0);
	cr_assert_null(text);
}

/* Returns what the catalog says to a client's write of a sharded service. in_catalog NULL: the
 * catalog lacks the service. */
static int write_across(const char *in_catalog, const char *written)
{
	const struct blx__item *old_item =
		in_catalog != NULL ? put("/:services/db", in_catalog) : NULL;
	struct blx__tree *old_tree = blx__tree_ref(tree);
	int rv = blx__rule_check_across(tree, NULL, old_item, put("/:services/db", written), NULL);

	blx__tree_unref(old_tree);
	return rv;
}

#define RUNS_ON(node, epoch, more)                                                                 \
	"{\"state\":\"Running\",\"node\":\"" node "\",\"owner\":\"" node                           \
	"\",\"epoch\":" #epoch more "}"

Test(rule, a_catalog_that_lags_does_not_blame_a_client_for_the_node, .init = begin, .fini = end)
{
	(void)put("/:nodes/a", "{\"member\":1}");
	cr_assert_eq(write_across(NULL, RUNS_ON("new", 7, "")), 0);
	cr_assert_eq(write_across(RUNS_ON("a", 3, ""), RUNS_ON("new", 7, "")), 0);

	cr_assert_eq(write_across(NULL, RUNS_ON("new", 0, "")), BLX_EINVAL);
	cr_assert_eq(write_across(RUNS_ON("a", 7, ""), RUNS_ON("new", 7, "")), BLX_EINVAL);
	cr_assert_eq(write_across(NULL, RUNS_ON("new", 7, ",\"prefer\":\"a\"")), 0);
	cr_assert_eq(write_across(NULL, RUNS_ON("new", 7, ",\"prefer\":\"none\"")), BLX_EINVAL);
}
