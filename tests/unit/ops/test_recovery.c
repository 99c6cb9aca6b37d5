/* SPDX-License-Identifier: Apache-2.0 */
/* Each case changes the survey of a restored cluster with the hosts a and b. Its backup has the
 * stamp 5 of the data 9 of db. */
#include "ops/doctor/overview.h"

#include "ops/base/json.h"
#include "support/quoted.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

static const char restored[] =
	"{'status': {'name': 'a', 'leader': 'a', 'members': []}, 'metrics': {},"
	" 'nodes': {'a': {}, 'b': {}},"
	" 'recovery': {'revision': 1000, 'from_cluster': 'old', 'hosts': ['a', 'b']}}";

/* The change has ' for ". wanted has "kind name: command" of each item, with "; " between them. */
static void assert_lists(const char *change, const char *wanted)
{
	json_t *survey = json_loads(quoted(restored), 0, NULL);
	json_t *changed = json_loads(quoted(change), 0, NULL);
	json_t *overview;
	const json_t *list;
	char text[512] = "";

	cr_assert_eq(json_object_update_recursive(survey, changed), 0, "%s", change);
	overview = blx__overview_of(survey);
	cr_assert_not_null(overview);
	list = json_object_get(overview, "recovery");
	for (size_t i = 0; i < json_array_size(list); i++) {
		const json_t *item = json_array_get(list, i);

		(void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s %s: %s",
			i > 0 ? "; " : "", blx__field_string(item, "kind"),
			blx__field_string(item, "name"), blx__field_string(item, "command"));
	}
	cr_assert(strcmp(text, wanted) == 0, "\"%s\" instead of \"%s\"", text, wanted);
	json_decref(overview);
	json_decref(changed);
	json_decref(survey);
}

#define STAMP(node, id, serial, state)                                                             \
	"{'content': 'files', 'stamp': {'service': 'db', 'node': '" node "', 'id': " #id           \
	", 'serial': " #serial ", 'state': '" state "'}}"
#define FILES "{'content': 'files'}"
#define DATA(record, a, b)                                                                         \
	"'recovery': {'data': {'db': {'copies': {'a': " a ", 'b': " b                              \
	"}, 'record': {'epoch': 3, 'data': {'path': '/d'}, 'data_stamp': {'id': 9, 'serial': "     \
	"5}" record "}}}}"
#define COPIES(a, b) "{" DATA("", a, b) "}"
#define KEPT(cluster)                                                                              \
	"'reports': {'b': {'leftovers': {'recovery': 1000, 'stamps': [{'service': 'db', 'path': "  \
	"'/d', 'id': 8, 'epoch': 4, 'cluster': '" cluster "'}]}}}, "

#define COMPARE "data db: blixard svc data db"

Test(recovery, only_a_stamp_that_proves_the_newest_copy_names_a_node)
{
	assert_lists(COPIES(STAMP("a", 9, 5, "current"), FILES), COMPARE " --current a");
	assert_lists(COPIES(STAMP("a", 9, 5, "current"), STAMP("b", 9, 7, "current")),
		COMPARE " --current b");
	assert_lists(COPIES(STAMP("b", 9, 7, "current"), STAMP("b", 9, 7, "current")),
		COMPARE " --current b");
	assert_lists(COPIES(STAMP("a", 9, 4, "current"), FILES), COMPARE);
	assert_lists(COPIES(STAMP("a", 9, 6, "sent"), FILES), COMPARE);
	assert_lists(COPIES(STAMP("a", 9, 5, "current"), STAMP("b", 9, 7, "partial")), COMPARE);
	assert_lists(COPIES(STAMP("a", 2, 9, "current"), FILES), COMPARE);
	assert_lists(COPIES(FILES, "{'content': 'empty'}"), COMPARE " --accept NODE");
}

Test(recovery, no_node_is_named_while_a_host_has_not_shown_its_copy)
{
	assert_lists(COPIES(STAMP("a", 9, 5, "current"), "null"), COMPARE " --current NODE");
	assert_lists(COPIES(STAMP("a", 9, 5, "current"), "{'content': 'unmounted'}"),
		COMPARE " --current NODE");
	assert_lists("{'nodes': {'b': {'former_units_off': true}}, " DATA(
			     "", STAMP("a", 9, 5, "current"), "null") "}",
		COMPARE " --current a");
}

Test(recovery, data_that_was_accepted_after_the_backup_comes_before_that_of_the_backup)
{
	assert_lists("{" KEPT("old")
			     DATA("", STAMP("a", 9, 5, "current"), STAMP("b", 8, 1, "current")) "}",
		COMPARE " --accept b");
	assert_lists("{" KEPT("old") DATA("", STAMP("a", 9, 5, "current"), FILES) "}", COMPARE);
	assert_lists("{" KEPT("trial")
			     DATA("", STAMP("a", 9, 5, "current"), STAMP("b", 8, 1, "current")) "}",
		COMPARE);
}

Test(recovery, a_named_node_ends_the_item_unless_it_lacks_the_data)
{
	assert_lists("{" DATA(", 'data_nodes': ['a']", STAMP("a", 9, 5, "current"), FILES) "}", "");
	assert_lists("{" DATA(", 'data_nodes': ['b']", STAMP("a", 9, 5, "current"), FILES) "}",
		COMPARE " --accept a");
	assert_lists("{" DATA(", 'data_nodes': ['b']", FILES, FILES) "}", COMPARE " --accept NODE");
}

Test(recovery, only_keys_and_jobs_of_the_former_cluster_are_listed)
{
	assert_lists(
		"{'units': {'b': {'db': {'lacks_key': true}}, 'c': {'db': {'lacks_key': true}}}}",
		"key b: ");
	assert_lists("{'jobs': [{'name': 'old', 'runs': [{'state': 'Lost', 'token': 7}]},"
		     " {'name': 'new', 'runs': [{'state': 'Lost', 'token': 1007}]},"
		     " {'name': 'bad', 'runs': [{'state': 'Failed', 'token': 7}]}]}",
		"job old: blixard job run old --wait");
}
