/* SPDX-License-Identifier: Apache-2.0 */
/* The data of a service, as a client defines it and says which copies are current. */
#include "client/kit/load.h"
#include "one.h"
#include "support/quoted.h"
#include "support/test.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STAMP   "'data_stamp':{'id':7,'serial':3,'node':'n1'}"
#define STOPPED "'state':'Stopped','wanted':'Stopped'"
/* The leader leaves a service in maintenance alone. */
#define RUNNING                                                                                    \
	"'state':'Running','wanted':'Running','node':'n1','owner':'n1','seen_node':'n1',"          \
	"'seen':'Running','epoch':5,'stop_agreed':5000,'maintenance':true,'waiver':'InEffect'"
#define DRBD "'data':{'path':'/srv/db','drbd':'r0'}"

static struct one one;
static struct blx__service db;
static uint64_t revision;

static void begin(void)
{
	one_init(&one, false);
	one_wait_for_version(&one);
	one_own_put(&one, "/:nodes/n1", "{}");
	one_own_put(&one, "/:nodes/n2", "{}");
}

static void end(void)
{
	one_finish(&one);
}

static void given(const char *record)
{
	one_own_put(&one, "/:services/db", quoted(record));
}

/* Returns the current copies of db, such as "n1 n2 ". */
static const char *load(void)
{
	static char nodes[BLX__DATA_NODES_MAX * (BLX_NAME_SIZE + 1)];
	size_t at = 0;

	cr_assert_eq(blx__record_load_consistent(one.client, BLX_RECORD_SERVICE, "db", ONE_LONG_MS,
			     &db, &revision, NULL),
		0);
	nodes[0] = '\0';
	for (size_t i = 0; i < db.data_nodes_count; i++) {
		at += (size_t)snprintf(nodes + at, sizeof nodes - at, "%s ", db.data_nodes[i]);
	}
	return nodes;
}

static void define(const char *name, const char *definition, int code, const char *words)
{
	const char *json = quoted(definition);
	blx_record *record = NULL;

	cr_assert_eq(blx_record_create(BLX_RECORD_SERVICE, json, strlen(json), &record, NULL), 0);
	one_says(&one, blx_service_define(one.client, name, record, ONE_LONG_MS, &one.error), code,
		words);
	blx_record_free(record);
}

static void set(const char *changes, int code, const char *words)
{
	one_says(&one,
		blx_service_set(one.client, "db", quoted(changes), ONE_LONG_MS, NULL, &one.error),
		code, words);
}

/* Only the rules of the store stand in its way. */
static void patch(const char *changes, int code, const char *words)
{
	json_t *fields = json_loads(quoted(changes), 0, NULL);
	blx_value *value = NULL;
	json_t *root;
	char *text;

	cr_assert_eq(blx_get_consistent(one.client, "/:services/db", NULL, &value, NULL, NULL), 0);
	root = json_loadb(blx_value_data(value), blx_value_len(value), 0, NULL);
	cr_assert_eq(json_object_update_new(root, fields), 0);
	text = json_dumps(root, JSON_COMPACT);
	one_says(&one,
		blx_put(one.client, "/:services/db", text, strlen(text), NULL, NULL, &one.error),
		code, words);
	free(text);
	json_decref(root);
	blx_value_free(value);
}

static int record_if(const char *node, int state, const char *owner, uint64_t epoch, uint64_t rev)
{
	return blx_service_set_data_state(
		one.client, "db", node, state, owner, epoch, rev, ONE_LONG_MS, &one.error);
}

static void record(const char *node, int state, int code, const char *words)
{
	one_says(&one, record_if(node, state, NULL, 0, 0), code, words);
}

/* ---- definitions ----------------------------------------------------------------- */

Test(data, the_call_and_the_store_refuse_an_invalid_declaration, .init = begin, .fini = end)
{
	static const char *const cases[][2] = {{"{'data':{'path':'srv'}}", "must be absolute"},
		{"{'data':{'path':'/srv/'}}", "at its end"},
		{"{'data':{'path':'/srv/../etc'}}", "at its end"},
		{"{'data':{'path':'/srv//db'}}", "at its end"},
		{"{'data':{'path':'/dev/drbd0'}}", "mount point"},
		{"{'data':{'shared':true}}", "path is missing"},
		{"{'data':{'drbd':'r0'}}", "path is missing"},
		{"{'data':{'path':'/a','none':true}}", "stand alone"},
		{"{'data':{'path':'/a','shared':true,'drbd':'r0'}}", "only one of"},
		{"{'data':{'path':'/a','drbd':'r 0'}}", "one resource"},
		{"{'data':{'path':'/a','allow_late_writes':true}}", "only for shared and drbd"},
		{"{'data':{'path':'/a'},'shared':true}", "only an exclusive"},
		{"{'parts':['a.mount'],'manager':'user'}", "system's service manager"},
		{"{'parts':['/srv']}", "such as srv-db.mount"},
		{"{'parts':['db.service']}", "service itself"},
		{"{'parts':['-.mount']}", "host itself"},
		{"{'parts':['a.mount','a.mount']}", "twice"}};

	define("db", "{}", 0, "");
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		define("db", cases[i][0], BLX_EINVAL, cases[i][1]);
		patch(cases[i][0], BLX_EINVAL, cases[i][1]);
	}
	define("db", "{'data':{'none':true},'shared':true}", 0, "");
	define("db", "{'data':{'path':'/srv/.db/..x'}}", 0, "");
	one_says(&one,
		blx_deployment_define(one.client, "app",
			quoted("{'copies':1,'data':{'path':'/app'}}"), ONE_LONG_MS, NULL, NULL,
			&one.error),
		BLX_EINVAL, "copies cannot have data");
}

Test(data, a_directory_a_resource_and_a_part_belong_to_one_service, .init = begin, .fini = end)
{
	define("db", "{" DRBD ",'parts':['lvm.service']}", 0, "");
	define("b", "{'data':{'path':'/srv/db'}}", BLX_ECONFLICT, "service db has /srv/db");
	define("b", "{'data':{'path':'/srv/db/wal'}}", BLX_ECONFLICT, "service db has /srv/db");
	define("b", "{'data':{'path':'/srv'}}", BLX_ECONFLICT, "service db has /srv/db");
	define("b", "{'data':{'path':'/b','drbd':'r0'}}", BLX_ECONFLICT, "DRBD resource r0");
	define("b", "{'parts':['lvm.service']}", BLX_ECONFLICT, "is a part of service db");
	define("b", "{'parts':['db.service']}", BLX_ECONFLICT, "is the unit of service db");
	define("lvm", "{}", BLX_ECONFLICT, "is a part of service db");
	define("b", "{'data':{'path':'/srv/db2'}}", 0, "");

	set("{'constraints':[{'kind':'node','values':['n1']}]}", 0, "");
	define("b", "{" DRBD ",'constraints':[{'kind':'node','values':['n2']}]}", 0, "");
	set("{'constraints':null}", BLX_ECONFLICT, "service b has /srv/db");
}

Test(data, the_stamp_outlasts_every_definition_but_none, .init = begin, .fini = end)
{
	given("{" STOPPED "," DRBD "," STAMP ",'data_nodes':['n2','n1'],'data_accepted':'n2'}");
	define("db", "{" DRBD ",'cpu':1}", 0, "");
	cr_assert_str_eq(load(), "n2 n1 ");
	define("db", "{'cpu':2}", BLX_ECONFLICT, "lacks its data in /srv/db");
	set("{'data':null}", BLX_ECONFLICT, "--data none");

	set("{'data':{'path':'/srv/db','shared':true}}", 0, "");
	cr_assert_str_eq(load(), "");
	cr_assert_str_eq(db.data_accepted, "");
	set("{'data':{'path':'/srv/other'}}", 0, "");
	cr_assert_str_eq(load(), "n1 ");
	cr_assert_eq(db.data_stamp.id, 7);

	patch("{'data_stamp':{'id':7,'serial':1,'node':'n1'}}", BLX_EPERM, "only its host");
	patch("{'data_stamp':{}}", BLX_EPERM, "only its host");
	patch("{'data_nodes':['n2']}", BLX_EPERM, "only be set for replicated");
	set("{'data':{'none':true}}", 0, "");
	cr_assert_str_eq(load(), "");
	cr_assert_eq(db.data_stamp.id, 0);
}

Test(data, a_running_service_may_only_declare_its_directory, .init = begin, .fini = end)
{
	given("{" RUNNING "}");
	set("{'parts':['a.mount']}", BLX_ECONFLICT, "while it is stopped");
	set("{'data':{'path':'/srv/db'}}", 0, "");
	cr_assert_str_eq(load(), "n1 ");
	set("{'data':{'path':'/srv/other'}}", BLX_ECONFLICT, "while it is stopped");
	set("{'data':{'none':true}}", BLX_ECONFLICT, "while it is stopped");
	patch("{'data':{'path':'/srv/other'}}", BLX_EPERM, "while the service is stopped");
}

/* ---- copies ---------------------------------------------------------------------- */

Test(data, only_the_current_owner_passes_the_conditions, .init = begin, .fini = end)
{
	given("{" RUNNING "," DRBD "," STAMP ",'data_nodes':['n1','n2']}");
	one_says(&one, record_if("n1", BLX_DATA_OUTDATED, "n2", 0, 0), BLX_ECONFLICT,
		"the owner is n1, and not n2");
	one_says(&one, record_if("n2", BLX_DATA_OUTDATED, "n1", 4, 0), BLX_ECONFLICT, "token is 5");
	cr_assert_str_eq(load(), "n1 n2 ");
	one_says(&one, record_if("n2", BLX_DATA_OUTDATED, "n1", 5, 0), 0, "");
	cr_assert_str_eq(load(), "n1 ");

	given("{" RUNNING "," DRBD "," STAMP ",'data_nodes':['n2']}");
	cr_assert_eq(record_if("n2", BLX_DATA_OUTDATED, "n1", 5, 0), BLX_ECONFLICT);
	cr_assert_str_eq(load(), "n2 ");
}

Test(data, a_late_current_does_not_override_a_later_outdated, .init = begin, .fini = end)
{
	uint64_t inspected;

	given("{" STOPPED "," DRBD "," STAMP ",'data_nodes':['n1']}");
	(void)load();
	inspected = revision;
	record("n2", BLX_DATA_OUTDATED, 0, "");
	one_says(&one, record_if("n2", BLX_DATA_CURRENT, NULL, 0, inspected), BLX_ECONFLICT,
		"the record has changed");
	cr_assert_str_eq(load(), "n1 ");
	one_says(&one, record_if("n2", BLX_DATA_CURRENT, NULL, 0, revision), 0, "");
	cr_assert_str_eq(load(), "n1 n2 ");
}

Test(data, the_copy_in_use_stays_and_the_last_one_may_go, .init = begin, .fini = end)
{
	given("{" RUNNING "," DRBD "," STAMP ",'data_nodes':['n1']}");
	record("n1", BLX_DATA_OUTDATED, BLX_ECONFLICT, "runs on that copy");
	record("n2", BLX_DATA_ACCEPTED, BLX_ECONFLICT, "may be running on n1");
	record("n7", BLX_DATA_OUTDATED, BLX_ENOENT, "there is no node n7");

	given("{" STOPPED "," DRBD "," STAMP ",'data_nodes':['n1']}");
	record("n1", BLX_DATA_OUTDATED, 0, "");
	cr_assert_str_eq(load(), "");
	one_says(&one,
		blx_service_start(one.client, "db",
			&(blx_service_opts){sizeof(blx_service_opts), .node = "n1"}, &one.error),
		BLX_ECONFLICT, "has no current copy");

	given("{" STOPPED "," DRBD "}");
	record("n1", BLX_DATA_OUTDATED, BLX_ECONFLICT, "no host has used the data yet");
}

Test(data, local_data_knows_only_an_acceptance_and_its_withdrawal, .init = begin, .fini = end)
{
	given("{" STOPPED "}");
	record("n2", BLX_DATA_ACCEPTED, BLX_EINVAL, "declares no directory");
	given("{" STOPPED ",'data':{'path':'/srv/db'}," STAMP ",'data_nodes':['n1']}");
	record("n2", BLX_DATA_CURRENT, BLX_EINVAL, "local data has only one copy");
	record("n1", BLX_DATA_OUTDATED, BLX_EINVAL, "local data has only one copy");
	record("n2", BLX_DATA_ACCEPTED, 0, "");
	cr_assert_str_eq(load(), "n1 ");
	cr_assert_str_eq(db.data_accepted, "n2");
	cr_assert_eq(db.data_left_count, 1);
	cr_assert_str_eq(db.data_left[0], "n1");
	record("n2", BLX_DATA_OUTDATED, 0, "");
	cr_assert_str_eq(load(), "n1 ");
	cr_assert_str_eq(db.data_accepted, "");
}

Test(data, a_withdrawn_acceptance_does_not_choose_the_first_start, .init = begin, .fini = end)
{
	given("{" STOPPED ",'data':{'path':'/srv/db'},'data_accepted':'n2'}");
	record("n2", BLX_DATA_OUTDATED, 0, "");
	given("{" STOPPED ",'data':{'path':'/srv/db'},'data_accepted':'n2','seen_node':'n2'}");
	record("n2", BLX_DATA_OUTDATED, BLX_ECONFLICT, "svc data db --accept NODE");
	record("n1", BLX_DATA_ACCEPTED, 0, "");
	record("n1", BLX_DATA_OUTDATED, BLX_ECONFLICT, "svc data db --accept NODE");
}

Test(data, local_data_without_a_node_gets_one_if_a_stamp_can_check_it, .init = begin, .fini = end)
{
	given("{" STOPPED ",'data':{'path':'/srv/db'}," STAMP "}");
	patch("{'data_nodes':['n1','n2']}", BLX_EPERM, "only be set for replicated data");
	record("n2", BLX_DATA_CURRENT, 0, "");
	record("n2", BLX_DATA_CURRENT, 0, "");
	record("n1", BLX_DATA_CURRENT, BLX_EINVAL, "local data has only one copy");
	cr_assert_str_eq(load(), "n2 ");
	cr_assert_eq(db.data_stamp.id, 7);
	given("{" STOPPED ",'data':{'path':'/srv/"
	      "db'},'data_stamp':{'id':7,'serial':3,'node':'n1','identity':'" BLX_DATA_STAMP_EMPTY
	      "0:0'}}");
	record("n1", BLX_DATA_CURRENT, BLX_EINVAL, "--accept NODE");
	patch("{'data_nodes':['n1']}", BLX_EPERM, "only be set for replicated data");
}
