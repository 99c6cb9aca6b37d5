/* SPDX-License-Identifier: Apache-2.0 */
/* The verdict on a service. tests/live/verdict.sh puts such cases to all that shows it. */
#include "store/record/service/verdict.h"

#include "client/kit/verdict.h"
#include "ops/base/verdicts.h"
#include "store/record/table/fields.h"
#include "support/quoted.h"
#include "support/test.h"

#include <blixard/service.h>
#include <string.h>

#define WANTED "'wanted':'Running'"
#define OWNED  WANTED ",'owner':'n1','node':'n1','seen_node':'n1'"
#define RUNS   OWNED ",'state':'Running','seen':'Running'"
#define FAILED OWNED ",'state':'Failed','seen':'Failed','reason':'UnitFailed','detail':'crashed'"
#define BY_7   "'node_members':[{'node':'n1','member':7}]"
#define SICK   "'readiness':'NotReady','reason':'CheckFailed','detail':'got 503'"

/* It was last heard 30 s before it became Failed. */
#define LOST                                                                                       \
	"'health':'Failed','status':'Failed','timestamp':'1970-01-01T00:01:00Z',"                  \
	"'last_heartbeat':30"

/* No record of a node shows that the fence has passed, so the service may still run. */
#define NO_LEASE                                                                                   \
	"it stops or has stopped, because the host lease of n1 has expired or is not renewed"

#define NO_RECORD "its node n1 has no record in this replica"

static const struct {
	const char *service;
	const char *node;
	uint32_t flags;
	int verdict;
	const char *cause;
} cases[] = {{"{" RUNS "}", "{}", 0, BLX_VERDICT_READY, ""},
	{"{" RUNS "}", "{'draining':true,'status':'Draining'}", 0, BLX_VERDICT_READY, ""},
	{"{" RUNS ",'reason':'ManagerSilent','detail':'x'}", "{}", 0, BLX_VERDICT_UNCONFIRMED, "x"},
	{"{" RUNS "}", "{}", BLX_VERDICT_NO_NODE, BLX_VERDICT_UNCONFIRMED, NO_RECORD},
	{"{" OWNED ",'state':'Starting'}", "{}", BLX_VERDICT_NO_NODE, BLX_VERDICT_DOWN, NO_RECORD},
	{"{" OWNED ",'shared':true}", "{}", BLX_VERDICT_NO_NODE, BLX_VERDICT_DOWN, NO_RECORD},
	{"{" OWNED ",'withdrawn':true}", "{}", BLX_VERDICT_NO_NODE, BLX_VERDICT_PENDING,
		"it is about to be stopped"},
	{"{" RUNS "," BY_7 "}", "{'member':7}", 0, BLX_VERDICT_READY, ""},
	{"{" RUNS "," BY_7 "}", "{'member':8}", 0, BLX_VERDICT_DOWN,
		"its node n1 now belongs to another member"},
	{"{" RUNS "," BY_7 "}", "{}", 0, BLX_VERDICT_UNCONFIRMED,
		"its node n1 has a record that its member has not written"},
	{"{" RUNS ",'lease_epoch':2}", "{'lease_epoch':2}", 0, BLX_VERDICT_READY, ""},
	{"{" RUNS ",'lease_epoch':1}", "{'lease_epoch':2}", 0, BLX_VERDICT_DOWN, NO_LEASE},
	{"{" RUNS ",'shared':true}", "{'lease_epoch':2}", 0, BLX_VERDICT_READY, ""},
	{"{" RUNS ",'waiver':'InEffect'}", "{'lease_epoch':2}", 0, BLX_VERDICT_READY, ""},
	{"{" RUNS ",'waiver':'InEffect','address':'10.0.0.9/24'}", "{'lease_epoch':2}", 0,
		BLX_VERDICT_UNCONFIRMED,
		"its node n1 was fenced, and has not got the service's address back"},
	{"{}", "{}", 0, BLX_VERDICT_IDLE, "the cluster does not run it"},
	{"{'wanted':'Stopped','state':'Stopped'," SICK "}", "{}", 0, BLX_VERDICT_IDLE,
		"it is stopped"},
	{"{'wanted':'Stopped','state':'Running'}", "{}", 0, BLX_VERDICT_PENDING,
		"it is being stopped"},
	{"{" WANTED "}", "{}", 0, BLX_VERDICT_PENDING, "it waits for the leader to choose a node"},
	{"{" WANTED ",'reason':'NoPlace','detail':'full'}", "{}", 0, BLX_VERDICT_DOWN, "full"},
	{"{" OWNED ",'state':'Starting'}", "{}", 0, BLX_VERDICT_PENDING,
		"n1 is starting it, and the start has not finished"},
	{"{" RUNS ",'check':{'tcp':'a'}}", "{}", 0, BLX_VERDICT_PENDING,
		"it runs, but has not passed its check yet"},
	{"{" RUNS "," SICK "}", "{}", 0, BLX_VERDICT_DOWN, "got 503"},
	{"{" RUNS ",'readiness':'NotReady'}", "{}", 0, BLX_VERDICT_DOWN,
		"n1 reports that it is not ready"},
	{"{" FAILED "}", "{}", 0, BLX_VERDICT_DOWN, "crashed"},
	{"{" RUNS "," SICK ",'starting':true}", "{}", 0, BLX_VERDICT_DOWN, "got 503"},
	{"{" RUNS "," SICK ",'starting':true}", "{}", BLX_VERDICT_ALLOW_START, BLX_VERDICT_PENDING,
		"got 503"},
	{"{" RUNS "," SICK ",'starting':true,'failures':1}", "{}", BLX_VERDICT_ALLOW_START,
		BLX_VERDICT_DOWN, "got 503"},
	{"{" FAILED ",'starting':true}", "{}", BLX_VERDICT_ALLOW_START, BLX_VERDICT_DOWN,
		"crashed"},
	{"{" RUNS "," SICK ",'starting':true}", "{" LOST "}", BLX_VERDICT_ALLOW_START,
		BLX_VERDICT_DOWN, "its node n1 is Failed: the leader does not hear it"},
	{"{" RUNS ",'withdrawn':true}", "{}", 0, BLX_VERDICT_PENDING, "it is about to be stopped"},

	{"{" WANTED ",'state':'Stopped','node':'n1','owner':'n1','seen_node':'n1','seen':'Stopped',"
	 "'restart':1,'awaits_job':true,'reason':'DependencyPending','detail':'waits for m'}",
		"{}", 0, BLX_VERDICT_DOWN, "waits for m"},

	/* An earlier fault is not the cause. */
	{"{" FAILED ",'restart':1}", "{}", 0, BLX_VERDICT_PENDING, "n1 is restarting it"},
	{"{" WANTED ",'state':'Running','seen_node':'n1'," SICK "}", "{}", 0, BLX_VERDICT_PENDING,
		"it waits until n1 has stopped it"},
	{"{" WANTED ",'state':'Migrating','migration':'m','seen_node':'n1'," SICK "}", "{}", 0,
		BLX_VERDICT_PENDING, "it is being migrated"},
	{"{" FAILED "}", "{'health':'Degraded'}", 0, BLX_VERDICT_DOWN,
		"its node n1 is Degraded: the leader does not hear it"},

	/* The node. */
	{"{" RUNS "}", "{'health':'Degraded','lease_fault':'full'}", 0, BLX_VERDICT_DOWN,
		NO_LEASE "; that node is Degraded: full"},
	{"{" RUNS ",'shared':true}", "{'health':'Degraded','lease_fault':'full'}", 0,
		BLX_VERDICT_UNCONFIRMED, "its node n1 is Degraded: full"},
	{"{" RUNS "}", "{'health':'Degraded'}", 0, BLX_VERDICT_UNCONFIRMED,
		"its node n1 is Degraded: the leader does not hear it"},
	{"{" RUNS "}", "{'shutting_down':true}", 0, BLX_VERDICT_UNCONFIRMED,
		"its node n1 shuts down, or has not booted since"},
	{"{" RUNS "}", "{'lagging_group':3}", 0, BLX_VERDICT_UNCONFIRMED,
		"its node n1 lags in group 3: it may not have reported a failure"},
	{"{" RUNS "}", "{'unconfirmed':true}", 0, BLX_VERDICT_UNCONFIRMED,
		"its node n1 does not confirm its reports: it may not have reported a failure"},
	{"{" FAILED ",'restart':1}", "{'lagging_group':3}", 0, BLX_VERDICT_PENDING,
		"n1 is restarting it; its node lags in group 3"},
	{"{" RUNS "}", "{'lagging_group':3,'health':'Degraded'}", 0, BLX_VERDICT_UNCONFIRMED,
		"its node n1 is Degraded: the leader does not hear it"},
	{"{" RUNS "}", "{'status':'Failed','evicted':true}", 0, BLX_VERDICT_UNCONFIRMED,
		"its node n1 was declared dead by an operator"},
	{"{" RUNS "}", "{" LOST ",'lease':10000}", 0, BLX_VERDICT_DOWN,
		NO_LEASE "; that node is Failed: the leader does not hear it"},
	{"{" RUNS "}", "{" LOST ",'lease':10000,'gone':true}", 0, BLX_VERDICT_DOWN,
		NO_LEASE "; that node was removed from the cluster"},
	{"{" RUNS "}", "{" LOST ",'lease':60000}", 0, BLX_VERDICT_UNCONFIRMED,
		"its node n1 is Failed: the leader does not hear it"},
	{"{" RUNS ",'shared':true}", "{" LOST "}", 0, BLX_VERDICT_UNCONFIRMED,
		"its node n1 is Failed: the leader does not hear it"},
	{"{" RUNS ",'waiver':'InEffect','reason':'NodeSilent','detail':'confirm'}", "{" LOST "}", 0,
		BLX_VERDICT_UNCONFIRMED,
		"its node n1 is Failed: the leader does not hear it; confirm"},

	{"{" WANTED ",'seen_node':'n1','detail':'recovered'}", "{" LOST ",'gone':true}", 0,
		BLX_VERDICT_DOWN, "its node n1 was removed from the cluster; recovered"},

	{"{'wanted':'Stopped','state':'Running','seen_node':'n1'}", "{" LOST ",'gone':true}", 0,
		BLX_VERDICT_PENDING,
		"it is being stopped; its node n1 was removed from the cluster; without its "
		"report, "
		"the stop waits until its lease and the fence have passed"},
	{"{'wanted':'Stopped','state':'Running','seen_node':'n1','shared':true}", "{" LOST "}", 0,
		BLX_VERDICT_PENDING, "it is being stopped"},

	/* The replica. */
	{"{" RUNS "}", "{}", BLX_VERDICT_OUTDATED, BLX_VERDICT_UNCONFIRMED,
		"it was ready, but the replica of this member is outdated"},
	{"{" RUNS "}", "{}", BLX_VERDICT_OUTDATED | BLX_VERDICT_LEASE_EXPIRED, BLX_VERDICT_DOWN,
		NO_LEASE},
	{"{" RUNS ",'waiver':'InEffect'}", "{}", BLX_VERDICT_LEASE_EXPIRED, BLX_VERDICT_READY, ""}};

static void decode(int kind, const char *json, void *ret_struct, blx_record **ret_record)
{
	blx_error error = BLX_ERROR_INIT;

	cr_assert_eq(blx__record_decode(
			     blx__record_of(kind), quoted(json), strlen(json), ret_struct, &error),
		0, "%s: %s", json, error.message);
	cr_assert_eq(blx_record_create(kind, quoted(json), strlen(json), ret_record, NULL), 0);
}

Test(verdict, the_function_and_the_public_call_name_the_current_cause)
{
	static struct blx__service service;
	static struct blx__host node;

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		blx_record *records[2];
		char cause[BLX_CAUSE_SIZE];
		int verdict;

		decode(BLX_RECORD_SERVICE, cases[i].service, &service, &records[0]);
		decode(BLX_RECORD_HOST, cases[i].node, &node, &records[1]);
		verdict = blx__service_verdict(&service, &node, cases[i].flags, cause);
		cr_assert_eq(verdict, cases[i].verdict, "case %zu: %s", i, cause);
		cr_assert_str_eq(cause, cases[i].cause, "case %zu: %s", i, cause);
		cr_assert_eq(blx_service_verdict(
				     records[0], records[1], cases[i].flags, &verdict, cause, NULL),
			0);
		cr_assert_eq(verdict, cases[i].verdict, "case %zu: %s", i, cause);
		cr_assert_str_eq(cause, cases[i].cause, "case %zu: %s", i, cause);
		blx_record_free(records[0]);
		blx_record_free(records[1]);
	}
}

Test(verdict, a_list_has_the_same_rule_for_a_node_without_a_record)
{
	static struct blx__service service;
	struct verdicts verdicts = {.indexes = json_pack("{sn}", "n1")};
	size_t count = 0;

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		char cause[BLX_CAUSE_SIZE];
		blx_record *record;

		if (cases[i].flags == BLX_VERDICT_NO_NODE) {
			decode(BLX_RECORD_SERVICE, cases[i].service, &service, &record);
			cr_assert_eq(blx__verdicts_of_record(&verdicts, record, 0, cause),
				cases[i].verdict);
			cr_assert_str_eq(cause, cases[i].cause, "case %zu: %s", i, cause);
			blx_record_free(record);
			count++;
		}
	}
	cr_assert_gt(count, 0);
	blx__verdicts_finish(&verdicts);
}

/* Each read fails without a client. */
Test(verdict, a_failed_read_of_a_node_doubts_a_report_but_ends_no_start)
{
	static struct blx__service service;
	struct blx__verdict_reader reader = {.is_checked = true};
	char cause[BLX_CAUSE_SIZE];
	blx_record *record;

	decode(BLX_RECORD_SERVICE, "{" OWNED ",'state':'Starting'}", &service, &record);
	blx_record_free(record);
	cr_assert_eq(blx__verdict_read(&reader, &service, cause), BLX_VERDICT_PENDING, "%s", cause);
	decode(BLX_RECORD_SERVICE, "{" RUNS "}", &service, &record);
	blx_record_free(record);
	cr_assert_eq(blx__verdict_read(&reader, &service, cause), BLX_VERDICT_UNCONFIRMED);
	cr_assert_str_eq(cause, "its node n1 has a record that could not be read");
	blx__verdict_reader_finish(&reader);
}

Test(verdict, the_public_call_refuses_other_records_and_unknown_flags)
{
	blx_record *service;
	blx_record *node;
	int verdict;

	cr_assert_eq(blx_record_create(BLX_RECORD_SERVICE, NULL, 0, &service, NULL), 0);
	cr_assert_eq(blx_record_create(BLX_RECORD_HOST, NULL, 0, &node, NULL), 0);
	cr_assert_eq(blx_service_verdict(service, NULL, 0, &verdict, NULL, NULL), 0);
	cr_assert_eq(blx_service_verdict(node, NULL, 0, &verdict, NULL, NULL), BLX_EINVAL);
	cr_assert_eq(blx_service_verdict(service, service, 0, &verdict, NULL, NULL), BLX_EINVAL);
	cr_assert_eq(blx_service_verdict(service, node, 16, &verdict, NULL, NULL), BLX_EINVAL);
	cr_assert_eq(blx_service_verdict(service, node, 0, NULL, NULL, NULL), BLX_EINVAL);
	blx_record_free(service);
	blx_record_free(node);
}
