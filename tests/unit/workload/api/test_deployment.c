/* SPDX-License-Identifier: Apache-2.0 */
/* Deployments by the client's calls. The member leads, but is no host, so no copy ever runs. */
#include "one.h"
#include "support/quoted.h"
#include "support/test.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct one one;
static uint64_t version;

static void begin(void)
{
	one_init(&one, true);
	one_wait_for_version(&one);
}

static void end(void)
{
	one_finish(&one);
}

TestSuite(deployment, .init = begin, .fini = end);

static int define(const char *name, const char *text)
{
	return blx_deployment_define(
		one.client, name, quoted(text), ONE_LONG_MS, &version, NULL, &one.error);
}

static int set(const char *text)
{
	return blx_deployment_set(
		one.client, "app", quoted(text), ONE_LONG_MS, &version, NULL, &one.error);
}

static void is_json(const json_t *json, const char *text)
{
	json_t *wanted = json_loads(quoted(text), JSON_DECODE_ANY, NULL);
	char *got = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);

	cr_assert(json_equal(json, wanted), "%s is not %s", got, text);
	free(got);
	json_decref(wanted);
}

static json_t *status_of(const char *name)
{
	char *text = NULL;
	json_t *status;

	one_says(&one, blx_deployment_status(one.client, name, NULL, &text, &one.error), 0, "");
	status = json_loads(text, 0, NULL);
	blx_free(text);
	return status;
}

static void shows(const char *field, const char *text)
{
	json_t *status = status_of("app");

	is_json(json_object_get(status, field), text);
	json_decref(status);
}

Test(deployment, only_a_change_of_the_service_makes_a_version)
{
	json_t *json;
	char *diff;

	one_says(&one,
		define("app",
			"{'copies': '3', 'command': ['/v1'], 'update': {'healthy_for': '2s'}}"),
		0, "");
	one_says(&one,
		define("app",
			"{'command': ['/v1'], 'cpu': 0, 'shared': true, 'copies': 'each_node',"
			"'update': {'parallel': 1, 'healthy_for': 2000, 'revert': 'no'}}"),
		0, "");
	one_says(&one, set("{'wanted': 'Stopped', 'update': {'revert': null, 'canaries': 1}}"), 0,
		"");
	cr_assert_eq(version, 1);
	one_says(&one,
		blx_deployment_set(
			one.client, "app", "{\"cpu\":5}", ONE_LONG_MS, &version, &diff, &one.error),
		0, "");
	cr_assert_eq(version, 2);
	json = json_loads(diff, 0, NULL);
	is_json(json, "{'cpu': {'from': null, 'to': 5}}");
	json_decref(json);
	blx_free(diff);
	shows("definition",
		"{'copies': 'each-node', 'wanted': 'Stopped', 'cpu': 5, 'command': ['/v1'],"
		"'update': {'healthy_for': 2000, 'canaries': 1}}");
	one_says(&one, define("app", "{'copies': 1}"), 0, "");
	shows("definition", "{'copies': 1, 'wanted': 'Stopped'}");
}

Test(deployment, bad_definitions_are_refused_with_their_cause)
{
	static const char *const cases[][2] = {{"[]", "must be a JSON object"},
		{"{}", "\"copies\" must be a number"}, {"{'copies': 1001}", "from 0 to 1000"},
		{"{'copies': 'all'}", "or \"each-node\""},
		{"{'copies': 1, 'owner': 'a'}", "unknown field"},
		{"{'copies': 1, 'wanted': 'Failed'}", "Running Stopped"},
		{"{'copies': 1, 'command': ['serve']}", "absolute path"},
		{"{'copies': 1, 'update': 3}", "must be an object"},
		{"{'copies': 1, 'update': {'paralel': 2}}", "did you mean \"parallel\""},
		{"{'copies': 1, 'update': {'parallel': 0}}", "from 1 to 1000"},
		{"{'copies': 1, 'update': {'healthy_for': '10'}}", "healthy_for: "},
		{"{'copies': 1, 'update': {'healthy_for': '5m'}}", "must be longer"},
		{"{'copies': 1, 'constraints': [{'kind': 'node'}]}", "constraint 1"}};
	json_t *all;

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		one_says(&one, define("app", cases[i][0]), BLX_EINVAL, cases[i][1]);
		cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
	}
	one_says(&one, define("a.b", "{'copies': 1}"), BLX_EINVAL, "the name must have");
	one_says(&one, set("{'copies': 1}"), BLX_ENOENT, "no deployment app");
	(void)one_put(&one, "/:services/db", "{}");
	one_says(&one, define("db", "{'copies': 1}"), BLX_ECONFLICT, "a service has this name");
	all = status_of(NULL);
	is_json(all, "[]");
	json_decref(all);
}

Test(deployment, a_rollback_takes_one_of_the_last_ten_versions)
{
	char change[32];

	one_says(&one, define("app", "{'copies': 0, 'cpu': 1}"), 0, "");
	one_says(&one, blx_rollout_rollback(one.client, "app", 0, ONE_LONG_MS, &one.error),
		BLX_ENOENT, "no complete version");
	for (int cpu = 2; cpu <= 12; cpu++) {
		(void)snprintf(change, sizeof change, "{'cpu': %d}", cpu);
		one_says(&one, set(change), 0, "");
	}
	one_says(&one, blx_rollout_rollback(one.client, "app", 2, ONE_LONG_MS, &one.error),
		BLX_ENOENT, "no version 2");
	one_says(&one, blx_rollout_rollback(one.client, "app", 3, ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, blx_rollout_restart(one.client, "app", ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, define("app", "{'copies': 0, 'cpu': 3}"), 0, "");
	cr_assert_eq(version, 14);
	one_says(&one, blx_deployment_wait(one.client, "app", 13, ONE_LONG_MS, &one.error),
		BLX_ECONFLICT, "has replaced");
	one_says(&one, blx_deployment_wait(one.client, "app", 0, ONE_LONG_MS, &one.error), 0, "");
}

Test(deployment, a_rollback_of_the_definition_skips_versions_with_the_same_one)
{
	json_t *status;
	json_t *last;

	(void)one_put(&one, "/:deployments/app",
		quoted("{'copies': 0, 'wanted': 'Stopped', 'versions': ["
		       "{'version': 1, 'state': 'Complete', 'template': {'cpu': 1}},"
		       "{'version': 2, 'state': 'Complete', 'template': {'cpu': 2}},"
		       "{'version': 3, 'state': 'Complete', 'template': {'cpu': 2, 'restart': "
		       "3}}]}"));
	one_says(&one,
		blx_rollout_rollback_definition(one.client, "app", 0, ONE_LONG_MS, &one.error), 0,
		"");
	status = status_of("app");
	last = json_array_get(json_object_get(status, "versions"), 3);
	is_json(json_object_get(last, "from"), "1");
	is_json(json_object_get(last, "cause"), "'Rollback'");
	is_json(json_object_get(last, "service"), "{'cpu': 1}");
	json_decref(status);
}

#define VERSION(number, cause, state, template)                                                    \
	"{'version': " #number ", 'cause': '" #cause "', 'state': '" #state "', " template "},"
#define CPU(cpu)           "'template': {'cpu': " #cpu "}"
#define RESTARTED(cpu, at) "'template': {'cpu': " #cpu ", 'restart': " #at "}"
#define WITH_FILE(cpu, at)                                                                         \
	"'template': {'cpu': " #cpu ", 'files': {'f': '/:files/f'}, 'restart': " #at "}"
#define NEW_CONTENT "'changed_inputs': ['/:files/f'], "

/* The list ends with a comma. The leader has compared the contents of all versions up to bound. */
static void put_versions(const char *list, int bound)
{
	char text[2048];

	(void)snprintf(text, sizeof text,
		"{'copies': 0, 'wanted': 'Stopped', 'inputs': {'version': %d}, 'versions': [%.*s]}",
		bound, (int)strlen(list) - 1, list);
	(void)one_put(&one, "/:deployments/app", quoted(text));
}

/* Returns the version that a rollback takes; 0: it finds none. */
static json_int_t roll_back(void)
{
	int rv = blx_rollout_rollback(one.client, "app", 0, ONE_LONG_MS, &one.error);
	json_t *status = status_of("app");
	json_t *versions = json_object_get(status, "versions");
	json_int_t from = json_integer_value(
		json_object_get(json_array_get(versions, json_array_size(versions) - 1), "from"));

	cr_assert(rv == 0 || rv == BLX_ENOENT, "%s", one.error.message);
	json_decref(status);
	return rv == 0 ? from : 0;
}

Test(deployment, a_restart_does_not_change_where_a_rollback_goes)
{
	put_versions(VERSION(1, Define, Complete, CPU(1)) VERSION(2, Define, Complete, CPU(2))
			     VERSION(3, Restart, Complete, RESTARTED(2, 3))
				     VERSION(4, Restart, Pending, RESTARTED(2, 4)),
		0);
	cr_assert_eq(roll_back(), 1);
	put_versions(VERSION(1, Define, Complete, CPU(1))
			     VERSION(2, Restart, Complete, RESTARTED(1, 2)),
		0);
	cr_assert_eq(roll_back(), 0);
	put_versions(VERSION(1, Define, Complete, CPU(1)) VERSION(2, Define, Complete, CPU(2))
			     VERSION(3, Restart, Failed, RESTARTED(2, 3))
				     VERSION(4, Revert, Complete, CPU(2)),
		0);
	cr_assert_eq(roll_back(), 1);
}

Test(deployment, other_contents_make_another_version_also_by_a_restart)
{
	put_versions(VERSION(1, Define, Complete, WITH_FILE(1, 1))
			     VERSION(2, Inputs, Complete, NEW_CONTENT WITH_FILE(1, 2))
				     VERSION(3, Restart, Complete, WITH_FILE(1, 3))
					     VERSION(4, Restart, Pending, WITH_FILE(1, 4)),
		3);
	cr_assert_eq(roll_back(), 1);
	put_versions(VERSION(1, Define, Complete, WITH_FILE(1, 1))
			     VERSION(2, Inputs, Complete, NEW_CONTENT WITH_FILE(1, 2)) VERSION(
				     3, Rollback, Complete, NEW_CONTENT WITH_FILE(1, 1))
				     VERSION(4, Restart, Complete, NEW_CONTENT WITH_FILE(1, 4)),
		4);
	cr_assert_eq(roll_back(), 3);
}

Test(deployment, a_rollback_after_a_revert_stays_there)
{
	static const char list[] = VERSION(1, Define, Complete, CPU(1))
		VERSION(2, Define, Complete, CPU(2)) VERSION(3, Rollback, Complete, CPU(1))
			VERSION(4, Define, Failed, CPU(3)) VERSION(5, Revert, Complete, CPU(1));

	put_versions(list, 0);
	cr_assert_eq(roll_back(), 5);
	cr_assert_eq(roll_back(), 5);
	put_versions(list, 0);
	one_says(&one, blx_rollout_restart(one.client, "app", ONE_LONG_MS, &one.error), 0, "");
	cr_assert_eq(roll_back(), 5);
}

static json_int_t roll_back_after_restarts(const char *list, int bound)
{
	put_versions(list, bound);
	for (int i = 0; i < 25; i++) {
		one_says(&one, blx_rollout_restart(one.client, "app", ONE_LONG_MS, &one.error), 0,
			"");
	}
	return roll_back();
}

Test(deployment, restarts_do_not_cost_the_way_back)
{
	cr_assert_eq(roll_back_after_restarts(VERSION(1, Define, Complete, CPU(1))
						      VERSION(2, Define, Complete, CPU(2))
							      VERSION(3, Define, Complete, CPU(3)),
			     0),
		2);
	cr_assert_eq(roll_back_after_restarts(
			     VERSION(1, Define, Complete, WITH_FILE(1, 1))
				     VERSION(2, Inputs, Complete, NEW_CONTENT WITH_FILE(1, 2)),
			     2),
		1);
	cr_assert_eq(roll_back_after_restarts(VERSION(1, Define, Complete, CPU(1))
						      VERSION(2, Define, Complete, CPU(2)) VERSION(
							      3, Rollback, Failed, CPU(1))
							      VERSION(4, Revert, Complete, CPU(2)),
			     0),
		1);
	cr_assert_eq(roll_back_after_restarts(VERSION(1, Define, Complete, CPU(1))
						      VERSION(2, Define, Complete, CPU(2)) VERSION(
							      3, Define, Failed, CPU(3))
							      VERSION(4, Revert, Complete, CPU(2)),
			     0),
		4);
}

Test(deployment, a_rollback_that_was_reverted_is_tried_again)
{
	put_versions(VERSION(1, Define, Complete, CPU(1)) VERSION(2, Define, Complete, CPU(2))
			     VERSION(3, Rollback, Failed, CPU(1))
				     VERSION(4, Revert, Complete, CPU(2)),
		0);
	cr_assert_eq(roll_back(), 1);
}

Test(deployment, a_second_rollback_undoes_the_first)
{
	put_versions(VERSION(1, Define, Complete, CPU(1)) VERSION(2, Define, Complete, CPU(2)), 0);
	cr_assert_eq(roll_back(), 1);
	cr_assert_eq(roll_back(), 2);
}

Test(deployment, a_version_without_a_node_fails_unless_it_is_paused)
{
	one_says(&one, define("app", "{'copies': 0, 'update': {'healthy_for': 0, 'deadline': 1}}"),
		0, "");
	one_says(&one, blx_rollout_pause(one.client, "app", ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, set("{'copies': 1}"), 0, "");
	one_wait_for(&one, "/:deployments/app", "Capacity");
	one_says(&one, blx_deployment_wait(one.client, "app", 0, 200, &one.error), BLX_ETIMEOUT,
		"Paused");
	one_says(&one, blx_rollout_promote(one.client, "app", ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, blx_rollout_resume(one.client, "app", ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, blx_deployment_wait(one.client, "app", 0, ONE_LONG_MS, &one.error),
		BLX_EFAILED, "No suitable nodes");
	shows("rollout", "'Failed'");
	one_says(&one, blx_rollout_promote(one.client, "app", ONE_LONG_MS, &one.error),
		BLX_ECONFLICT, "no version waits");
	one_says(&one, blx_deployment_remove(one.client, "app", ONE_LONG_MS, &one.error),
		BLX_ECONFLICT, "while it is stopped");
	one_says(&one, set("{'wanted': 'Stopped'}"), 0, "");
	one_says(&one, blx_deployment_remove(one.client, "app", ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, blx_deployment_remove(one.client, "app", ONE_LONG_MS, &one.error),
		BLX_ENOENT, "no deployment");
}

Test(deployment, copies_of_a_workload_are_exclusive_and_belong_to_the_leader)
{
	blx_record *copy;

	one_add_node(&one, "a",
		quoted("'status':'Active','health':'Healthy','member':1,'drivers':['q']"));
	one_says(&one, define("app", "{'copies': 2, 'manager': 'driver:q', 'command': ['x']}"), 0,
		"");
	one_wait_for(&one, "/:services/app.2", "\"owner\":\"a\"");
	one_says(&one,
		blx_record_get(one.client, BLX_RECORD_SERVICE, "app.2", NULL, &copy, &one.error), 0,
		"");
	cr_assert_str_eq(blx_record_text(copy, "copy_of"), "app");
	cr_assert_eq(blx_record_integer(copy, "shared"), 0);
	blx_record_free(copy);
	one_says(&one,
		blx_service_set(one.client, "app.2", "{\"cpu\":1}", ONE_LONG_MS, NULL, &one.error),
		BLX_EPERM, "deploy set");
}

Test(deployment, a_transaction_defines_one_if_it_is_still_absent)
{
	char *change;
	blx_txn *txn;

	cr_assert_eq(blx_txn_create(&txn), 0);
	one_says(&one,
		blx_txn_define_deployment(txn, "app", "{\"copies\":0}", NULL, &change, &one.error),
		0, "");
	cr_assert_not_null(strstr(change, "\"action\":\"add\""));
	one_says(&one, blx_txn_commit(one.client, txn, NULL, NULL, &one.error), 0, "");
	one_says(&one, blx_txn_commit(one.client, txn, NULL, NULL, &one.error), BLX_ECONFLICT, "");
	shows("rollout", "'Stopped'");
	blx_free(change);
	blx_txn_free(txn);
}

Test(deployment, a_wait_fails_with_the_job_that_holds_the_version_back)
{
	one_says(&one,
		blx_job_define(one.client, "migrate", quoted("{'command': ['/bin/migrate']}"),
			ONE_LONG_MS, NULL, &one.error),
		0, "");
	one_says(&one,
		define("app", "{'copies': 1, 'command': ['/bin/app'], 'after': ['migrate']}"), 0,
		"");
	one_says(&one, blx_job_run(one.client, "migrate", ONE_LONG_MS, NULL, &one.error), 0, "");
	cr_assert_eq(blx_deployment_wait(one.client, "app", 0, 300, NULL), BLX_ETIMEOUT);
	one_says(&one, blx_job_stop(one.client, "migrate", ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, blx_rollout_restart(one.client, "app", ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, blx_deployment_wait(one.client, "app", 0, ONE_LONG_MS, &one.error),
		BLX_EFAILED, "version 2 waits for migrate, which is a job whose last run has not");
}
