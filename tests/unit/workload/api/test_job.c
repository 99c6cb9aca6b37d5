/* SPDX-License-Identifier: Apache-2.0 */
/* Jobs by the client's calls. The member leads, but is no host, so no run gets a node. */
#include "one.h"
#include "support/quoted.h"
#include "support/test.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

static struct one one;

static void begin(void)
{
	one_init(&one, true);
	one_wait_for_version(&one);
}

static void end(void)
{
	one_finish(&one);
}

TestSuite(job, .init = begin, .fini = end);

static int define(const char *text)
{
	return blx_job_define(one.client, "sum", quoted(text), ONE_LONG_MS, NULL, &one.error);
}

static int put(const char *path, const char *text)
{
	const char *json = quoted(text);

	return blx_put(one.client, path, json, strlen(json), NULL, NULL, &one.error);
}

static bool shows(const char *part)
{
	char *text = NULL;
	bool has;

	one_says(&one, blx_job_status(one.client, "sum", NULL, &text, &one.error), 0, "");
	has = strstr(text, quoted(part)) != NULL;
	blx_free(text);
	return has;
}

static void stop(void)
{
	one_says(&one, blx_job_stop(one.client, "sum", ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, blx_job_wait(one.client, "sum", 0, ONE_LONG_MS, &one.error), BLX_EFAILED,
		"is Stopped");
}

Test(job, a_definition_takes_typed_values_and_reports_its_difference)
{
	char *diff = NULL;

	one_says(&one, define("{'calendar': '2199-01-01', 'timeout': '1h', 'overlap': 'Queue'}"), 0,
		"");
	cr_assert(shows("'timeout':3600000,'overlap':'queue','missed':'run','history':10"));
	cr_assert(shows("'next_at':'2199-01-01T00:00:00.000Z','runs':[]"));
	one_says(&one,
		blx_job_define(one.client, "sum",
			quoted("{'calendar': '2199-01-01', 'timeout': 3600000, 'cpu': 5}"),
			ONE_LONG_MS, &diff, &one.error),
		0, "");
	cr_assert_str_eq(
		diff, quoted("{'cpu':{'from':0,'to':5},'overlap':{'from':'queue','to':'skip'}}"));
	blx_free(diff);
}

Test(job, a_calendar_takes_the_rule_of_its_time_zone_along)
{
	one_says(&one, define("{'calendar': '2199-07-01 12:00 Europe/Berlin'}"), 0, "");
	cr_assert(shows("'next_at':'2199-07-01T10:00:00.000Z'"));
	one_says(&one, define("{'calendar': '2199-07-01 12:00'}"), 0, "");
	cr_assert(shows("'next_at':'2199-07-01T12:00:00.000Z'"));
}

Test(job, a_rare_shorthand_is_stored_as_every_release_reads_it)
{
	one_says(&one, define("{'calendar': 'bi-annually Europe/Berlin'}"), 0, "");
	cr_assert(shows("'calendar':'semiannually Europe/Berlin'"));
	one_says(&one, put("/:jobs/sum", "{'calendar': 'biannually'}"), BLX_EINVAL, "weekday");
}

Test(job, the_empty_calendar_of_a_status_is_none)
{
	one_says(&one, define("{'calendar': ''}"), 0, "");
	cr_assert(shows("'cause':'Definition'"));
	one_says(&one, define("{'calendar': '2199-01-01'}"), 0, "");
	one_says(&one, define("{'calendar': ''}"), 0, "");
	cr_assert(shows("'calendar':''"));
}

Test(job, bad_definitions_are_refused_with_their_cause)
{
	static const char *const cases[][2] = {{"[]", "JSON object"},
		{"{'calendar': '0 3 * * *'}", "cron"}, {"{'calendar': '*-02-30'}", "no such date"},
		{"{'calendar': 'daily Europe/Nowhere'}", "no time zone"},
		{"{'calendar': 'daily Europe'}", "no time zone"}, {"{'calendar': 5}", "calendar"},
		{"{'calendar': ' '}", "must not be empty"}, {"{'history': '0'}", "from 1 to 50"},
		{"{'timeout': '5000'}", "unit is missing"}, {"{'timeout': 'soon'}", "timeout"},
		{"{'overlap': 'allow'}", "overlap"}, {"{'history': 51}", "history"},
		{"{'wanted': 'Running'}", "suspended"}, {"{'shared': true}", "shared"},
		{"{'colocation': 'c'}", "colocation"}, {"{'without_quorum': 'stay'}", "quorum"},
		{"{'manager': 'driver:x'}", "driver"}, {"{'command': ['sum']}", "absolute"},
		{"{'runs': []}", "unknown field"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		one_says(&one, define(cases[i][0]), BLX_EINVAL, cases[i][1]);
	}
	one_says(&one, blx_job_run(one.client, "sum", ONE_LONG_MS, NULL, &one.error), BLX_ENOENT,
		"no job sum");
	one_says(&one, put("/:jobs/sum", "{'calendar': 'x'}"), BLX_EINVAL, "weekday");
	one_says(&one, put("/:jobs/sum", "{'runs': [{}, {}]}"), BLX_EINVAL, "impossible");
	one_says(&one, put("/:jobs/sum/below", "{}"), BLX_EINVAL, "/:jobs/NAME");
}

Test(job, one_without_a_calendar_runs_when_its_service_changes)
{
	one_says(&one, define("{'command': ['/bin/a']}"), 0, "");
	one_wait_for(&one, "/:services/sum", "NoPlace");
	one_says(&one, blx_job_wait(one.client, "sum", 1, 200, &one.error), BLX_ETIMEOUT,
		"No suitable nodes");
	one_says(&one, blx_job_remove(one.client, "sum", ONE_LONG_MS, &one.error), BLX_ECONFLICT,
		"job stop");
	stop();
	one_says(&one, define("{'command': ['/bin/a'], 'history': 1}"), 0, "");
	cr_assert(!shows("'number':2"));
	one_says(&one, define("{'command': ['/bin/b'], 'history': 1}"), 0, "");
	stop();
	cr_assert(shows("'runs':[{'number':2,'state':'Stopped','cause':'Definition'"));
	one_says(&one, blx_job_wait(one.client, "sum", 1, ONE_LONG_MS, &one.error), BLX_ENOENT,
		"no run 1");
	one_says(&one, blx_job_remove(one.client, "sum", ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, blx_service_remove(one.client, "sum", ONE_LONG_MS, &one.error), BLX_ENOENT,
		"");
}

/* Run 1 waits for a node, and would execute the new definition too. */
static void correct_and_expect_one_run(void)
{
	one_wait_for(&one, "/:services/sum", "NoPlace");
	one_says(&one, define("{'command': ['/bin/b']}"), 0, "");
	one_says(&one, blx_job_wait(one.client, "sum", 1, 5000, &one.error), BLX_EFAILED,
		"is Replaced");
	one_wait_for(&one, "/:jobs/sum", "Starting");
	cr_assert(shows("'number':2,'state':'Starting'"));
	cr_assert(!shows("'number':3"));
}

Test(job, a_new_definition_replaces_a_waiting_run_that_has_another_behind_it)
{
	one_says(&one, define("{'command': ['/bin/a']}"), 0, "");
	one_wait_for(&one, "/:services/sum", "NoPlace");
	one_says(&one, blx_job_run(one.client, "sum", ONE_LONG_MS, NULL, &one.error), 0, "");
	correct_and_expect_one_run();
}

Test(job, a_new_definition_replaces_a_waiting_run_of_its_former_calendar)
{
	one_says(&one, define("{'command': ['/bin/a'], 'calendar': '*:*:*'}"), 0, "");
	correct_and_expect_one_run();
}

Test(job, a_new_definition_replaces_a_waiting_run_of_an_operator)
{
	one_says(&one, define("{'command': ['/bin/a'], 'calendar': '2199-01-01'}"), 0, "");
	one_says(&one, blx_job_run(one.client, "sum", ONE_LONG_MS, NULL, &one.error), 0, "");
	correct_and_expect_one_run();
}

Test(job, a_suspended_one_stays_so_and_queues_one_run_at_most)
{
	uint64_t run = 0;

	one_says(&one, define("{'calendar': '2199-01-01'}"), 0, "");
	one_says(&one, blx_job_suspend(one.client, "sum", ONE_LONG_MS, &one.error), 0, "");
	one_says(&one, define("{'calendar': '*:*:*'}"), 0, "");
	cr_assert(shows("'next_at':'','runs':[]"));
	one_says(&one, blx_job_run(one.client, "sum", ONE_LONG_MS, NULL, &one.error), 0, "");
	one_wait_for(&one, "/:jobs/sum", "Starting");
	for (int i = 0; i < 2; i++) {
		one_says(
			&one, blx_job_run(one.client, "sum", ONE_LONG_MS, &run, &one.error), 0, "");
		cr_assert_eq(run, 2);
	}
	stop();
	one_says(&one, blx_job_resume(one.client, "sum", ONE_LONG_MS, &one.error), 0, "");
	one_wait_for(&one, "/:jobs/sum", "Calendar");
}

static int run_with(const char *arg, uint64_t *ret_run)
{
	return blx_job_run_args(one.client, "sum", (const char *[]){arg, "", NULL}, ONE_LONG_MS,
		ret_run, &one.error);
}

Test(job, runs_with_other_arguments_queue_behind_each_other)
{
	uint64_t run = 0;
	char arg[16];

	one_says(&one, define("{'command': ['/bin/a', '${BLIXARD_ARGS}'], 'retries': 2}"), 0, "");
	cr_assert(shows("'retries':2") && shows("'runs':[]"));
	one_says(&one, run_with("a b", NULL), 0, "");
	one_wait_for(&one, "/:jobs/sum", "Starting");
	cr_assert(shows("'args':['a b','']"));
	for (unsigned i = 0; i < 16; i++) {
		(void)snprintf(arg, sizeof arg, "%u", i);
		one_says(&one, run_with(arg, &run), 0, "");
		cr_assert_eq(run, i + 2);
	}
	one_says(&one, run_with("0", &run), 0, "");
	cr_assert_eq(run, 2);
	one_says(&one, run_with("16", NULL), BLX_EBUSY, "16 runs are queued");
	stop();
	cr_assert(!shows("'Queued'"));
}

Test(job, the_queue_limits_the_bytes_of_arguments)
{
	static char arg[1001];

	one_says(&one, define("{'command': ['/bin/a', '${BLIXARD_ARGS}']}"), 0, "");
	one_says(&one, run_with("x${BLIXARD_FILES}/a", NULL), BLX_EINVAL, "the host would replace");
	memset(arg, '"', sizeof arg - 1);
	for (arg[0] = '0'; arg[0] < '9'; arg[0]++) {
		one_says(&one, run_with(arg, NULL), 0, "");
	}
	one_says(&one, run_with(arg, NULL), BLX_EBUSY, "bytes of arguments");
	one_says(&one, run_with("short", NULL), 0, "");
}

Test(job, arguments_need_their_word_in_the_command)
{
	static char big[1024];

	one_says(&one, run_with("a", NULL), BLX_ENOENT, "no job sum");
	one_says(&one, define("{'command': ['/bin/a', '-${BLIXARD_ARGS}']}"), BLX_EINVAL, "whole");
	one_says(&one, define("{'command': ['/a', '${BLIXARD_ARGS}', '${BLIXARD_ARGS}']}"),
		BLX_EINVAL, "once");
	one_says(&one, define("{'command': ['${BLIXARD_ARGS}']}"), BLX_EINVAL, "whole");
	one_says(&one, define("{'retries': 101}"), BLX_EINVAL, "retries");
	one_says(&one, define("{'command': ['/bin/a'], 'suspended': true}"), 0, "");
	one_says(&one, run_with("a", NULL), BLX_EINVAL, "takes no arguments");
	one_says(&one, run_with("\xff", NULL), BLX_EINVAL, "UTF-8");
	memset(big, 'x', sizeof big - 1);
	one_says(&one, run_with(big, NULL), BLX_ETOOBIG, "1024 bytes");
	cr_assert(shows("'runs':[]"));
}

Test(job, its_service_is_neither_started_nor_removed_alone)
{
	one_says(&one, put("/:services/web", "{'wanted': 'Stopped'}"), 0, "");
	one_says(&one, blx_job_define(one.client, "web", "{}", ONE_LONG_MS, NULL, &one.error),
		BLX_ECONFLICT, "a service has this name");
	one_says(&one, define("{'unit': 'web.service'}"), BLX_ECONFLICT, "belongs to service web");
	one_says(&one, define("{'suspended': true}"), 0, "");
	one_says(
		&one, blx_service_start(one.client, "sum", NULL, &one.error), BLX_EPERM, "job run");
	one_says(&one, blx_service_remove(one.client, "sum", ONE_LONG_MS, &one.error), BLX_EPERM,
		"job rm");
	one_says(&one, put("/:services/sum", "{'wanted': 'Stopped'}"), BLX_EPERM, "job_state");
	one_says(&one,
		blx_service_set(one.client, "sum", "{\"cpu\": 5}", ONE_LONG_MS, NULL, &one.error),
		0, "");
}

Test(job, the_definition_of_a_service_does_not_replace_it)
{
	blx_record *service = NULL;
	blx_record *stored = NULL;

	one_says(&one, define("{'suspended': true, 'command': ['/bin/true']}"), 0, "");
	cr_assert_eq(blx_record_create(BLX_RECORD_SERVICE, "{}", 2, &service, NULL), 0);
	one_says(&one, blx_service_define(one.client, "sum", service, ONE_LONG_MS, &one.error),
		BLX_ECONFLICT, "a job has this name: use \"blixard job define\"");
	one_says(&one,
		blx_record_get(one.client, BLX_RECORD_SERVICE, "sum", NULL, &stored, &one.error), 0,
		"");
	cr_assert_eq(blx_record_count(stored, "command"), 1);
	blx_record_free(stored);
	blx_record_free(service);
}

Test(job, a_transaction_defines_one_if_it_is_still_absent)
{
	char *change = NULL;
	blx_txn *txn = NULL;

	cr_assert_eq(blx_txn_create(&txn), 0);
	one_says(&one,
		blx_txn_define_job(
			txn, "sum", "{\"suspended\": true}", NULL, NULL, &change, &one.error),
		0, "");
	cr_assert_not_null(
		strstr(change, quoted("'action':'add','kind':'job','name':'sum'")), "%s", change);
	one_says(&one, blx_txn_commit(one.client, txn, NULL, NULL, &one.error), 0, "");
	one_says(&one, blx_txn_commit(one.client, txn, NULL, NULL, &one.error), BLX_ECONFLICT, "");
	blx_txn_free(txn);
	blx_free(change);
}
