/* SPDX-License-Identifier: Apache-2.0 */
/* Changes of definitions, their differences, and the calls that follow a removal. */
#include "one.h"
#include "support/quoted.h"
#include "support/test.h"

#include <blixard/blixard.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

static struct one one;

static blx_record *record_of(int kind, const char *text)
{
	const char *json = quoted(text);
	blx_record *record = NULL;

	cr_assert_eq(blx_record_create(kind, json, strlen(json), &record, &one.error), 0, "%s",
		one.error.message);
	return record;
}

static void replaces(int kind, const char *name, const char *text, const char *expected)
{
	blx_record *record = record_of(kind, text);
	char *diff = NULL;

	cr_assert_eq((kind == BLX_RECORD_VM ? blx_vm_replace : blx_service_replace)(
			     one.client, name, record, ONE_LONG_MS, &diff, &one.error),
		0, "%s", one.error.message);
	cr_assert_str_eq(diff, quoted(expected));
	blx_free(diff);
	blx_record_free(record);
}

static void begin(void)
{
	one_init(&one, false);
	replaces(BLX_RECORD_SERVICE, "web", "{'cpu': 100, 'command': ['/bin/a']}", "{}");
}

static void end(void)
{
	one_finish(&one);
}

static int set(const char *changes)
{
	return blx_service_set(one.client, "web", quoted(changes), ONE_LONG_MS, NULL, &one.error);
}

static void has(const char *field, const char *expected)
{
	blx_record *web = NULL;
	char *json = NULL;

	cr_assert_eq(blx_record_get(one.client, BLX_RECORD_SERVICE, "web", NULL, &web, NULL), 0);
	cr_assert_eq(blx_record_json(web, field, &json, NULL), 0);
	cr_assert_str_eq(json, quoted(expected));
	blx_free(json);
	blx_record_free(web);
}

Test(definition, replacement_tells_what_it_has_dropped, .init = begin, .fini = end)
{
	replaces(BLX_RECORD_SERVICE, "web", "{'cpu': 100, 'memory': 4}",
		"{'command':{'from':['/bin/a'],'to':[]},'memory':{'from':0,'to':4}}");
	replaces(BLX_RECORD_SERVICE, "web", "{'cpu': 100, 'memory': 4}", "{}");
	replaces(BLX_RECORD_VM, "guest", "{'cpu': 1}", "{}");
	replaces(BLX_RECORD_VM, "guest", "{}", "{'cpu':{'from':1,'to':0}}");
}

Test(definition, set_keeps_other_fields_and_resets_by_null, .init = begin, .fini = end)
{
	cr_assert_eq(set("{'memory': 4, 'unit': 'b.service'}"), 0, "%s", one.error.message);
	has("cpu", "100");
	has("command", "['/bin/a']");
	cr_assert_eq(set("{'command': null, 'unit': null, 'constraints': null}"), 0);
	has("command", "[]");
	has("unit", "'web.service'");
	has("memory", "4");
}

Test(definition, set_edits_constraints_by_kind_and_key, .init = begin, .fini = end)
{
	cr_assert_eq(set("{'add_constraints': [{'kind': 'node', 'values': ['a', 'b']},"
			 " {'kind': 'spread', 'key': 'zone', 'limit': 1},"
			 " {'kind': 'spread', 'key': 'rack', 'limit': 1}]}"),
		0, "%s", one.error.message);
	cr_assert_eq(set("{'remove_constraints': [{'kind': 'node', 'values': ['a']},"
			 " {'kind': 'spread', 'key': 'rack'}],"
			 " 'add_constraints': [{'kind': 'node', 'values': ['b', 'c']},"
			 " {'kind': 'spread', 'key': 'zone', 'limit': 2}]}"),
		0, "%s", one.error.message);
	has("constraints", "[{'kind':'node','values':['b','c'],'key':'','limit':0},"
			   "{'kind':'spread','key':'zone','limit':2,'values':[]}]");
	cr_assert_eq(set("{'remove_constraints': [{'kind': 'node', 'values': ['b', 'c']},"
			 " {'kind': 'spread'}]}"),
		0);
	has("constraints", "[]");
}

Test(definition, invalid_changes_change_nothing, .init = begin, .fini = end)
{
	static const char *const invalid[] = {"[]", "{", "{'memry': 1}", "{'owner': 'a'}",
		"{'cpu': 1, 'memory': -1}", "{'command': ['a']}", "{'constraints': 1}",
		"{'add_constraints': [{'kind': 'node'}]}", "{'add_constraints': {}}",
		"{'remove_constraints': [{'kind': 'node', 'value': ['a']}]}",
		"{'remove_constraints': [{'kind': 'nod'}]}", "{'remove_constraints': [1]}"};
	size_t i;

	for (i = 0; i < sizeof invalid / sizeof invalid[0]; i++) {
		cr_assert_eq(set(invalid[i]), BLX_EINVAL, "%s", invalid[i]);
		cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED, "%s", invalid[i]);
	}
	has("cpu", "100");
	cr_assert_eq(blx_service_set(one.client, "none", "{}", 0, NULL, NULL), BLX_ENOENT);
}

static void *ban(void *node)
{
	char changes[128];

	(void)snprintf(changes, sizeof changes,
		"{\"add_constraints\": [{\"kind\": \"not-node\", \"values\": [\"%s\"]}]}",
		(const char *)node);
	return blx_service_set(one.client, "web", changes, ONE_LONG_MS, NULL, NULL) == 0 ? node
											 : NULL;
}

/* There are more nodes than one constraint has values. */
Test(definition, concurrent_sets_lose_nothing, .init = begin, .fini = end)
{
	pthread_t threads[12];
	char nodes[12][8];
	blx_record *web = NULL;
	char *json = NULL;
	void *result;
	int i;

	for (i = 0; i < 12; i++) {
		(void)snprintf(nodes[i], sizeof nodes[i], "n%c", 'A' + i);
		cr_assert_eq(pthread_create(&threads[i], NULL, ban, nodes[i]), 0);
	}
	for (i = 0; i < 12; i++) {
		cr_assert_eq(pthread_join(threads[i], &result), 0);
		cr_assert_not_null(result);
	}
	cr_assert_eq(blx_record_get(one.client, BLX_RECORD_SERVICE, "web", NULL, &web, NULL), 0);
	cr_assert_eq(blx_record_json(web, "constraints", &json, NULL), 0);
	for (i = 0; i < 12; i++) {
		cr_assert_not_null(strstr(json, nodes[i]), "%s", json);
	}
	blx_free(json);
	blx_record_free(web);
}

Test(definition, check_names_the_incomplete_constraint, .init = begin, .fini = end)
{
	static const int kinds[] = {BLX_RECORD_SERVICE, BLX_RECORD_VM};
	size_t i;

	for (i = 0; i < 2; i++) {
		blx_record *record =
			record_of(kinds[i], "{'constraints': [{'kind': 'apart-from'}]}");

		cr_assert_eq(blx_definition_check(record, "x", &one.error), BLX_EINVAL);
		cr_assert_not_null(strstr(one.error.message, "apart-from"));
		cr_assert_eq(blx_record_set_json(record, "constraints", "[]", NULL), 0);
		cr_assert_eq(blx_definition_check(record, "x", &one.error), 0);
		blx_record_free(record);
	}
}

Test(definition, a_service_on_a_silent_host_is_only_reported_ready, .init = begin, .fini = end)
{
	blx_record *web =
		record_of(BLX_RECORD_SERVICE, "{'node': 'a', 'owner': 'a', 'wanted': 'Running', "
					      "'state': 'Running', 'seen': 'Running'}");
	int is = 0;

	cr_assert(blx_service_is_ready(web, &is, NULL) == 0 && is);
	cr_assert(blx_service_is_reported_ready(web, &is, NULL) == 0 && is);
	cr_assert_eq(blx_record_set_text(web, "reason", "NodeSilent", NULL), 0);
	cr_assert(blx_service_is_ready(web, &is, NULL) == 0 && !is);
	cr_assert(blx_service_is_reported_ready(web, &is, NULL) == 0 && is);
	cr_assert_eq(blx_record_set_text(web, "readiness", "NotReady", NULL), 0);
	cr_assert(blx_service_is_reported_ready(web, &is, NULL) == 0 && !is);
	cr_assert_eq(blx_service_is_reported_ready(NULL, &is, NULL), BLX_EINVAL);
	blx_record_free(web);
}

Test(definition, restart_is_pending_after_a_new_stop_timeout, .init = begin, .fini = end)
{
	blx_record *web = record_of(BLX_RECORD_SERVICE,
		"{'owner': 'a', 'wanted': 'Running', 'state': 'Running', 'stop_agreed': 5000}");
	int is = 1;

	cr_assert_eq(blx_service_is_restart_pending(web, &is, NULL), 0);
	cr_assert_eq(is, 0);
	cr_assert_eq(blx_record_set_integer(web, "stop_timeout", 9000, NULL), 0);
	cr_assert_eq(blx_service_is_restart_pending(web, &is, NULL), 0);
	cr_assert_eq(is, 1);
	blx_record_free(web);
}

Test(definition, release_refuses_bad_names_and_a_service_that_exists, .init = begin, .fini = end)
{
	cr_assert_eq(blx_service_release(one.client, "a/b", NULL, NULL, 0, NULL), BLX_EINVAL);
	cr_assert_eq(blx_service_release(one.client, "a", "root", NULL, 0, NULL), BLX_EINVAL);
	cr_assert_eq(blx_service_release(one.client, "web", NULL, NULL, ONE_LONG_MS, NULL),
		BLX_ECONFLICT);
}

Test(definition, replica_of_a_leader_is_not_stale, .init = begin, .fini = end)
{
	blx_staleness staleness = BLX_STALENESS_INIT;

	cr_assert_eq(blx_staleness_get(one.client, NULL, ONE_LONG_MS, &staleness, NULL), 0);
	cr_assert(!staleness.is_stale && staleness.has_leader && !staleness.host_lease_expired);
}
