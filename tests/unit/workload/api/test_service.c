/* SPDX-License-Identifier: Apache-2.0 */
/* Services by the client's calls: what they write, and what they say when they cannot. */
#include "client/handle/client.h"
#include "client/kit/load.h"
#include "core/base/mem.h"
#include "one.h"
#include "store/record/service/retry.h"
#include "support/quoted.h"
#include "support/test.h"
#include "workload/api/service.h"

#include <blixard/definition.h>
#include <blixard/region.h>
#include <blixard/service.h>
#include <blixard/txn.h>
#include <blixard/watch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct one one;
static struct blx__service service;
static struct blx__host info;

static void begin(void)
{
	one_init(&one, false);
	memset(&service, 0, sizeof service);
	memset(&info, 0, sizeof info);
}

static void begin_remote(void)
{
	one_init(&one, true);
	memset(&service, 0, sizeof service);
	memset(&info, 0, sizeof info);
}

static void end(void)
{
	one_finish(&one);
}

static void load(int kind, const char *name, void *record)
{
	cr_assert_eq(blx__record_load_consistent(
			     one.client, kind, name, ONE_LONG_MS, record, NULL, &one.error),
		0, "%s", one.error.message);
}

static void get(const char *name)
{
	blx__record_clear(BLX_RECORD_SERVICE, &service);
	load(BLX_RECORD_SERVICE, name, &service);
}

/* As members do. */
static void put_own(int kind, const char *name, const void *record)
{
	char path[BLX__PATH_TEXT_SIZE];
	char *text;

	cr_assert_eq(blx__record_path(kind, name, path, &one.error), 0);
	cr_assert_eq(blx__record_dump(kind, record, &text, &one.error), 0, "%s", one.error.message);
	one_own_put(&one, path, text);
	blx__free(text);
}

static void put(const char *name)
{
	put_own(BLX_RECORD_SERVICE, name, &service);
}

static void node(const char *name)
{
	info.cpu = 1000;
	info.memory = 1000;
	info.lease = 3000;
	put_own(BLX_RECORD_HOST, name, &info);
}

/* The node of the only member, as it writes it. */
static void own_node(void)
{
	blx_node_state state = BLX_NODE_STATE_INIT;

	cr_assert_eq(blx_node_state_get(one.node, &state), 0);
	info.member = (int64_t)state.id;
	node(state.name);
}

static blx_record *record_of(const char *json)
{
	blx_record *record = NULL;

	cr_assert_eq(blx_record_create(BLX_RECORD_SERVICE, json, strlen(json), &record, &one.error),
		0, "%s", one.error.message);
	return record;
}

static int define_as(const char *name, const char *json)
{
	blx_record *record = record_of(json);
	int rv = blx_service_define(one.client, name, record, ONE_LONG_MS, &one.error);

	blx_record_free(record);
	return rv;
}

static int adopt_as(const char *name, const char *json, const char *from)
{
	blx_record *record = record_of(json);
	int rv = blx_service_adopt(one.client, name, record, from, ONE_LONG_MS, &one.error);

	blx_record_free(record);
	return rv;
}

static void define(const char *name)
{
	cr_assert_eq(define_as(name, "{\"cpu\":500}"), 0, "%s", one.error.message);
}

static void says(int code, const char *text)
{
	cr_assert_eq(one.error.code, code, "%d: %s", one.error.code, one.error.message);
	cr_assert_eq(strncmp(one.error.message, text, strlen(text)), 0, "%s", one.error.message);
}

static void refuses_another_unit(const char *name)
{
	cr_assert_eq(define_as(name, "{\"unit\":\"other.service\"}"), BLX_ECONFLICT);
	says(BLX_ECONFLICT, "service web: unit, manager and shared can only be changed");
	cr_assert_eq(define_as(name, "{\"shared\":true}"), BLX_ECONFLICT);
	get(name);
	cr_assert_str_eq(service.unit, "web.service");
}

Test(service, a_transaction_names_the_field_that_needs_a_stop, .init = begin, .fini = end)
{
	blx_define_opts opts = BLX_DEFINE_OPTS_INIT;
	blx_txn *txn;

	opts.stored = "{\"state\":\"Running\",\"node\":\"a\",\"owner\":\"a\","
		      "\"unit\":\"web.service\"}";
	cr_assert_eq(blx_txn_create(&txn), 0);
	(void)blx_txn_define(txn, BLX_RECORD_SERVICE, "web", "{\"address\":\"10.0.0.5/24\"}", &opts,
		NULL, &one.error);
	says(BLX_ECONFLICT, "service web: the address can only be changed while it is stopped; "
			    "run \"blixard svc stop --wait web\" first");
	(void)blx_txn_define(
		txn, BLX_RECORD_SERVICE, "web", "{\"shared\":true}", &opts, NULL, &one.error);
	says(BLX_ECONFLICT, "service web: unit, manager and shared can only be changed");
	blx_txn_free(txn);
}

static int redefine_running(const char *ports, const char *definition)
{
	blx_define_opts opts = BLX_DEFINE_OPTS_INIT;
	char stored[256];
	blx_txn *txn;
	int rv;

	(void)snprintf(stored, sizeof stored,
		"{\"state\":\"Running\",\"seen\":\"Running\",\"node\":\"a\",\"owner\":\"a\","
		"\"unit\":\"web.service\",\"ports\":%s}",
		ports);
	opts.stored = stored;
	cr_assert_eq(blx_txn_create(&txn), 0);
	rv = blx_txn_define(txn, BLX_RECORD_SERVICE, "web", definition, &opts, NULL, &one.error);
	blx_txn_free(txn);
	return rv;
}

Test(service, a_running_service_gains_an_auto_port_if_it_stays_reachable, .init = begin,
	.fini = end)
{
	static const char *const fixed = "{\"http\":80}";
	static const char *const checks_new =
		"{\"ports\":{\"http\":80,\"new\":\"auto\"},\"check\":{\"tcp\":\"new\"}}";

	cr_assert_eq(redefine_running("{}", "{\"ports\":{\"http\":\"auto\"}}"), 0);
	cr_assert_eq(redefine_running(fixed, "{\"ports\":{\"http\":80,\"new\":\"auto\"},"
					     "\"check\":{\"tcp\":\"http\"}}"),
		0);
	(void)redefine_running(fixed, "{\"ports\":{\"http\":\"auto\"}}");
	says(BLX_ECONFLICT, "service web: a fixed port can only be made \"auto\" while");
	(void)redefine_running(fixed, checks_new);
	says(BLX_ECONFLICT, "service web: a new \"auto\" port can only be given a check while");
	cr_assert_eq(redefine_running("{\"http\":80,\"new\":0}", checks_new), BLX_ECONFLICT);
}

static void goes_its_way(void)
{
	define("web");
	get("web");
	cr_assert_str_eq(service.unit, "web.service");
	cr_assert_eq(service.wanted, BLX_SERVICE_STOPPED);
	cr_assert_eq(service.cpu, 500);

	cr_assert_eq(blx_service_start(one.client, "web", NULL, &one.error), 0);
	get("web");
	cr_assert_eq(service.wanted, BLX_SERVICE_RUNNING);
	service.epoch = 7;
	(void)strcpy(service.owner, "n1");
	put("web");
	define("web"); /* what it does at the moment stays */
	get("web");
	cr_assert_eq(service.epoch, 7);
	cr_assert_str_eq(service.owner, "n1");
	refuses_another_unit("web");
	cr_assert_eq(blx_service_restart(one.client, "web", NULL, &one.error), 0);
	get("web");
	cr_assert_eq(service.restart, 1);
	cr_assert_eq(blx_service_remove(one.client, "web", ONE_LONG_MS, &one.error), BLX_ECONFLICT);
	cr_assert_eq(blx_service_stop(one.client, "web", NULL, &one.error), 0);
	get("web");
	cr_assert_eq(service.wanted, BLX_SERVICE_STOPPED);
	service.owner[0] = '\0';
	put("web");
	cr_assert_eq(blx_service_remove(one.client, "web", ONE_LONG_MS, &one.error), 0, "%s",
		one.error.message);
	cr_assert_eq(blx_service_remove(one.client, "web", ONE_LONG_MS, &one.error), BLX_ENOENT);
}

Test(service, it_is_defined_wanted_and_forgotten, .init = begin, .fini = end)
{
	goes_its_way();
}

Test(service, and_by_the_socket, .init = begin_remote, .fini = end)
{
	goes_its_way();
}

Test(service, what_is_not_there_is_not_found, .init = begin, .fini = end)
{
	int is = 7;
	char *text = NULL;

	cr_assert_neq(blx_service_start(one.client, "web", NULL, &one.error), 0);
	says(BLX_ENOENT, "Service not found");
	cr_assert_neq(blx_service_stop(one.client, "web", NULL, &one.error), 0);
	says(BLX_ENOENT, "Service not found");
	cr_assert_neq(blx_service_is_on(one.client, "web", "n1", ONE_LONG_MS, &is, &one.error), 0);
	says(BLX_ENOENT, "Service not found");
	cr_assert_eq(is, 7);
	cr_assert_neq(
		blx_service_can_run(one.client, "web", "n1", ONE_LONG_MS, &text, &one.error), 0);
	says(BLX_ENOENT, "Service not found");
	cr_assert_neq(blx_service_migrate(one.client, "web", "n2", NULL, NULL, &one.error), 0);
	says(BLX_ENOENT, "Service not found");
	cr_assert_neq(blx_migration_abort(one.client, "m", ONE_LONG_MS, &one.error), 0);
	says(BLX_ENOENT, "migration m: not found");
	cr_assert_neq(blx_host_drain(one.client, "n9", 0, ONE_LONG_MS, &one.error), 0);
	says(BLX_ENOENT, "there is no node n9");
}

Test(service, bad_arguments_are_told, .init = begin, .fini = end)
{
	blx_record *other = NULL;

	cr_assert_eq(define_as("a/b", "{}"), BLX_EINVAL);
	cr_assert_eq(define_as("", "{}"), BLX_EINVAL);
	cr_assert_eq(define_as(NULL, "{}"), BLX_EINVAL);
	cr_assert_eq(define_as("web", "{\"command\":[\"sleep\"]}"), BLX_EINVAL);
	cr_assert_not_null(strstr(one.error.message, "absolute path"));
	cr_assert_eq(blx_service_define(one.client, "web", NULL, 0, &one.error), BLX_EINVAL);
	cr_assert_eq(blx_record_create(BLX_RECORD_VM, NULL, 0, &other, &one.error), 0);
	cr_assert_eq(blx_service_define(one.client, "web", other, 0, &one.error), BLX_EINVAL);
	says(BLX_EINVAL, "the record must be a service, not a vm");
	blx_record_free(other);
	cr_assert_eq(blx_service_start(NULL, "web", NULL, &one.error), BLX_EINVAL);
}

static void on_progress(
	const char *name, const blx_record *record, const blx_record *migration, void *data)
{
	cr_assert_null(migration);
	(void)snprintf(data, 80, "%s is %s: %s", name, blx_record_text(record, "state"),
		blx_record_text(record, "reason"));
}

Test(service, one_without_a_place_says_why, .init = begin, .fini = end)
{
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;
	char told[80] = "";

	define("web");
	opts.wait = 1;
	opts.timeout_ms = ONE_LONG_MS;
	opts.on_progress = on_progress;
	opts.data = told;
	cr_assert_neq(blx_service_start(one.client, "web", &opts, &one.error), 0);
	cr_assert_eq(one.error.code, BLX_ENOPLACE);
	cr_assert_not_null(strstr(one.error.message, "No suitable nodes available"));
	cr_assert_str_eq(told, "web is Stopped: NoPlace");
}

Test(service, a_start_forgets_why_there_was_no_place_before, .init = begin, .fini = end)
{
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch;

	define("web");
	get("web");
	service.reason = BLX_REASON_NO_PLACE;
	(void)strcpy(service.detail, "No suitable nodes available");
	put("web");
	cr_assert_eq(blx_watch_open(one.client, "/:services/web", NULL, &watch, &one.error), 0);

	cr_assert_eq(blx_service_start(one.client, "web", NULL, &one.error), 0);

	/* The leader may already have looked for a place again, so the first change counts. */
	cr_assert_eq(blx_watch_next(watch, ONE_LONG_MS, &event, &one.error), 0);
	blx__record_clear(BLX_RECORD_SERVICE, &service);
	cr_assert_eq(blx__record_parse(BLX_RECORD_SERVICE, event.value, event.value_len, &service,
			     &one.error),
		0);
	cr_assert_eq(service.wanted, BLX_SERVICE_RUNNING);
	cr_assert_eq(service.reason, BLX_REASON_NONE);
	cr_assert_str_eq(service.detail, "");
	blx_watch_free(watch);
}

/* The node needs a record, or the leader replaces the detail by a note on the silent host. */
static void has_failed(void)
{
	own_node();
	define("web");
	get("web");
	service.wanted = BLX_SERVICE_RUNNING;
	service.seen = service.state = BLX_SERVICE_FAILED;
	service.epoch = 1;
	(void)strcpy(service.owner, "a");
	(void)strcpy(service.node, "a");
	(void)strcpy(service.seen_node, "a");
	(void)strcpy(service.detail, "start web.service: it failed: exit-code");
	service.failures = 3;
	put("web");
}

Test(service, a_start_after_a_failure_asks_for_one_retry, .init = begin, .fini = end)
{
	has_failed();
	for (int i = 0; i < 2; i++) {
		cr_assert_eq(blx_service_start(one.client, "web", NULL, &one.error), 0);
		get("web");
		cr_assert_eq(service.restart, 1);
		cr_assert_eq(service.restart_digest, blx__retry_digest(1));
		cr_assert_eq(service.requests.start_request, 1);
		cr_assert_eq(service.failures, 3);
	}
}

Test(service, in_a_maintenance_a_start_tells_of_the_failure, .init = begin, .fini = end)
{
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;

	has_failed();
	service.maintenance = 1;
	put("web");
	opts.wait = 1;
	opts.timeout_ms = ONE_LONG_MS;
	cr_assert_eq(blx_service_start(one.client, "web", &opts, &one.error), BLX_EFAILED);
	cr_assert_not_null(strstr(one.error.message, "exit-code"));
}

static void runs_on(const char *name)
{
	define("web");
	get("web");
	service.wanted = service.state = service.seen = BLX_SERVICE_RUNNING;
	service.epoch = 1;
	(void)snprintf(service.owner, sizeof service.owner, "%s", name);
	(void)snprintf(service.node, sizeof service.node, "%s", name);
	(void)snprintf(service.seen_node, sizeof service.seen_node, "%s", name);
	put("web");
}

Test(service, below_version_6_a_refused_restart_shows_by_its_failure, .init = begin, .fini = end)
{
	runs_on("n1");
	service.inputs_changed = 1;
	for (service.failures = 0; service.failures < 2; service.failures++) {
		service.requests = (struct blx__requests){.start_request = 1};
		blx__service_add_outcomes_v5(&service, true, true);
		cr_assert_eq(service.requests.outcomes[0].result,
			service.failures == 0 ? BLX__RESULT_DONE : BLX__RESULT_FAILED);
	}
}

static void keeps_what_a_host_has(void)
{
	blx_txn_result *result = NULL;
	blx_record *forged = NULL;
	blx_txn *txn;

	node("a");
	runs_on("a");
	get("web");
	cr_assert_eq(blx_delete(one.client, "/:services/web", NULL, NULL, &one.error), BLX_EPERM);
	cr_assert_not_null(strstr(one.error.message, "stop it first"));
	cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_eq(blx_txn_create(&txn), 0);
	cr_assert_eq(blx_txn_delete_tree(txn, "/:services"), 0);
	cr_assert_eq(blx_txn_commit(one.client, txn, NULL, &result, &one.error), BLX_EPERM);
	blx_txn_free(txn);
	cr_assert_eq(
		blx_record_get(one.client, BLX_RECORD_SERVICE, "web", NULL, &forged, &one.error),
		0);
	cr_assert_eq(blx_record_set_integer(forged, "epoch", 8, &one.error), 0);
	cr_assert_eq(blx_record_put(one.client, "web", forged, NULL, &one.error), BLX_EPERM);
	blx_record_free(forged);
	get("web");
	cr_assert_eq(service.epoch, 1);
}

Test(service, what_a_host_has_is_neither_removed_nor_forged, .init = begin, .fini = end)
{
	keeps_what_a_host_has();
}

Test(service, nor_by_the_socket, .init = begin_remote, .fini = end)
{
	keeps_what_a_host_has();
	cr_assert_eq(one_own_ask(&one, one.client, "/:services/x", "{\"epoch\":1}"), BLX_EPERM);
}

Test(service, a_unit_is_of_one_service, .init = begin, .fini = end)
{
	define("web");
	cr_assert_eq(define_as("other", "{\"unit\":\"web.service\"}"), BLX_ECONFLICT);
	cr_assert_not_null(strstr(one.error.message, "belongs to service web"));
	own_node();
	cr_assert_eq(adopt_as("other", "{\"unit\":\"web.service\"}", "a"), BLX_ECONFLICT);
	cr_assert_not_null(strstr(one.error.message, "belongs to service web"));
}

Test(service, one_is_not_wanted_where_no_node_is, .init = begin, .fini = end)
{
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;

	define("web");
	opts.node = "nope";
	cr_assert_eq(blx_service_start(one.client, "web", &opts, &one.error), BLX_ENOENT);
	says(BLX_ENOENT, "web: there is no node nope");
	get("web");
	cr_assert_eq(service.wanted, BLX_SERVICE_STOPPED);
}

static struct {
	const struct blx__client_ops *real;
	struct blx__client_ops ops;
	unsigned op; /* of the last request */
	uint32_t timeout_ms;
	int refusal; /* of the request for the region */
} spy;

static int spy_submit(blx_client *client, struct blx__request *request, blx_error *error)
{
	spy.op = request->op;
	spy.timeout_ms = request->timeout_ms;
	if (request->op == BLX__OP_REGION && spy.refusal != 0) {
		return blx__error_set(error, spy.refusal, "refused by the test");
	}
	return spy.real->submit(client, request, error);
}

static int is_on_with(int refusal, int *ret_is)
{
	int rv;

	spy.real = one.client->ops;
	spy.ops = *spy.real;
	spy.ops.submit = spy_submit;
	spy.refusal = refusal;
	one.client->ops = &spy.ops;
	rv = blx_service_is_on(one.client, "web", "a", ONE_LONG_MS, ret_is, &one.error);
	one.client->ops = spy.real;
	return rv;
}

Test(service, a_yes_asks_only_for_the_region_in_the_time_that_is_left, .init = begin, .fini = end)
{
	int is = 0;

	runs_on("a");
	cr_assert_eq(is_on_with(BLX_EPERM, &is), BLX_EPERM);
	cr_assert_eq(is, 0);
	cr_assert_eq(is_on_with(BLX_ENOSYS, &is), 0);
	cr_assert_eq(is, 1);
	cr_assert_eq(is_on_with(0, &is), 0);
	cr_assert_eq(spy.op, BLX__OP_REGION);
	cr_assert_lt(spy.timeout_ms, ONE_LONG_MS);
}

Test(service, a_demoted_cluster_never_says_yes, .init = begin, .fini = end)
{
	int is = 0;

	runs_on("a");
	cr_assert_eq(
		blx_region_demote(one.client, ONE_LONG_MS, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(is_on_with(0, &is), BLX_EREADONLY);
	cr_assert_eq(is, 0);
}

Test(service, a_migration_is_begun_once_it_can_be, .init = begin, .fini = end)
{
	char id[BLX_ID_SIZE] = "";
	struct blx__migration migration;
	int is = 0;

	runs_on("a");
	cr_assert_eq(blx_service_is_on(one.client, "web", "a", ONE_LONG_MS, &is, &one.error), 0);
	cr_assert_eq(is, 1);
	cr_assert_eq(blx_service_is_on(one.client, "web", "b", ONE_LONG_MS, &is, &one.error), 0);
	cr_assert_eq(is, 0);
	cr_assert_neq(blx_service_migrate(one.client, "web", "a", NULL, id, &one.error), 0);
	says(BLX_EINVAL, "Failed to initiate migration: web is on a");
	cr_assert_neq(blx_service_migrate(one.client, "web", "b", NULL, id, &one.error), 0);
	says(BLX_ENOENT, "Failed to initiate migration: there is no node b");
	node("b");
	cr_assert_eq(blx_service_migrate(one.client, "web", "b", NULL, id, &one.error), 0, "%s",
		one.error.message);
	load(BLX_RECORD_MIGRATION, id, &migration);
	cr_assert_eq(migration.state, BLX_MIGRATION_PREPARING);
	cr_assert_str_eq(migration.from, "a");
	blx__record_clear(BLX_RECORD_MIGRATION, &migration);
	cr_assert_eq(blx_migration_abort(one.client, id, ONE_LONG_MS, &one.error), 0);
}

Test(service, how_a_migration_ended_is_told, .init = begin, .fini = end)
{
	/* The reason decides, whatever the text says. */
	static const struct {
		int reason;
		const char *error;
		int code;
	} ends[] = {
		{BLX_REASON_NONE, "", 0},
		{BLX_REASON_STATE_CHANGED, "Service state changed during migration", BLX_ECONFLICT},
		{BLX_REASON_STATE_CHANGED, "in other words", BLX_ECONFLICT},
		{BLX_REASON_REFUSED,
			"Migration failed: Target node cannot accept service: b is Draining",
			BLX_EMIGRATION},
		{BLX_REASON_STOP_FAILED, "Service state changed, it says", BLX_EMIGRATION},
		{BLX_REASON_START_FAILED, "", BLX_EMIGRATION},
	};
	blx_service_opts opts = BLX_SERVICE_OPTS_INIT;
	struct blx__migration migration;
	size_t i;

	opts.timeout_ms = ONE_LONG_MS;
	for (i = 0; i < sizeof ends / sizeof ends[0]; i++) {
		memset(&migration, 0, sizeof migration);
		(void)strcpy(migration.service, "web");
		migration.error_reason = ends[i].reason;
		(void)strcpy(migration.error, ends[i].error);
		put_own(BLX_RECORD_MIGRATED, "m", &migration);
		blx_error_init(&one.error);
		cr_assert_eq(blx_migration_wait(one.client, "m", &opts, &one.error), ends[i].code);
		cr_assert_str_eq(one.error.message, ends[i].error);
	}
	/* A stored result counts, and not what the other fields suggest. */
	migration.result = BLX__RESULT_DONE;
	put_own(BLX_RECORD_MIGRATED, "m", &migration);
	cr_assert_eq(blx_migration_wait(one.client, "m", &opts, &one.error), 0);
}

Test(service, ids_sort_by_time_and_are_made_once, .init = begin, .fini = end)
{
	static char ids[2000][BLX_ID_SIZE];
	size_t i;

	for (i = 0; i < 2000; i++) {
		blx_id_make(ids[i]);
		cr_assert_eq(strlen(ids[i]), 32);
		cr_assert(i == 0 || strncmp(ids[i - 1], ids[i], 12) <= 0);
		cr_assert(i == 0 || strcmp(ids[i - 1], ids[i]) != 0);
	}
}

Test(service, one_that_runs_is_adopted_with_its_placement, .init = begin, .fini = end)
{
	struct blx__placement placement;

	cr_assert_eq(adopt_as("web", "{}", "a"), BLX_ENOENT);
	says(BLX_ENOENT, "adopt web: there is no node a");
	own_node();
	cr_assert_eq(adopt_as("web", "{}", "a"), 0, "%s", one.error.message);
	get("web");
	cr_assert_str_eq(service.owner, "a");
	load(BLX_RECORD_PLACEMENT, "web", &placement);
	cr_assert_str_eq(placement.node, "a");
	blx__record_clear(BLX_RECORD_PLACEMENT, &placement);
	cr_assert_eq(adopt_as("web", "{}", "a"), BLX_EEXIST);
}

Test(service, one_is_taken_from_a_node_that_failed, .init = begin, .fini = end)
{
	node("a");
	node("b");
	define("web");
	get("web");
	service.wanted = service.state = BLX_SERVICE_RUNNING;
	service.epoch = 3;
	(void)strcpy(service.owner, "a");
	(void)strcpy(service.seen_node, "a");
	put("web");
	cr_assert_eq(blx_service_reassign(one.client, "web", "b", NULL, &one.error), BLX_ECONFLICT);
	says(BLX_ECONFLICT, "reassign web: it is on a, not on b");
	cr_assert_eq(blx_service_reassign(one.client, "none", "a", NULL, &one.error), BLX_ENOENT);
	cr_assert_eq(blx_service_reassign(one.client, "web", "a", NULL, &one.error), 0, "%s",
		one.error.message);
	get("web");
	cr_assert_str_eq(service.owner, "");
	cr_assert_str_eq(service.prefer, "b");
	cr_assert_eq(service.seen, BLX_SERVICE_UNKNOWN);
	cr_assert_eq(blx_service_reassign(one.client, "web", "a", NULL, &one.error), BLX_ECONFLICT);
}

Test(service, what_operators_say_of_nodes_is_written, .init = begin, .fini = end)
{
	node("a");
	cr_assert_eq(blx_host_drain(one.client, "a", 60000, ONE_LONG_MS, &one.error), 0);
	cr_assert_eq(blx_host_failover(one.client, "a", ONE_LONG_MS, &one.error), 0);
	load(BLX_RECORD_HOST, "a", &info);
	cr_assert_eq(info.draining, 1);
	cr_assert_eq(info.evicted, 1);
	cr_assert_eq(info.status, BLX_HOST_FAILED, "it was given up");
	cr_assert_gt(info.drain_deadline, 0);
	blx__record_clear(BLX_RECORD_HOST, &info);
	cr_assert_eq(blx_host_undrain(one.client, "a", ONE_LONG_MS, &one.error), 0);
	load(BLX_RECORD_HOST, "a", &info);
	cr_assert_eq(info.draining, 0);
	cr_assert_eq(info.evicted, 0);
	cr_assert_eq(info.status, BLX_HOST_ACTIVE);
	cr_assert_eq(info.drain_deadline, 0);
	blx__record_clear(BLX_RECORD_HOST, &info);
}

static bool are_former_units_off(const char *node)
{
	load(BLX_RECORD_HOST, node, &info);
	blx__free(info.extra);
	return info.former_units_off != 0;
}

Test(service, only_a_confirmation_says_that_former_units_are_off, .init = begin, .fini = end)
{
	one_own_put(&one, "/:nodes/a", "{\"health\":\"Failed\"}");
	cr_assert_eq(blx_host_confirm_off(one.client, "a", ONE_LONG_MS, &one.error), 0);
	cr_assert_not(are_former_units_off("a"), "the cluster was not recovered");

	one_own_put(&one, "/:config/recovered.fence", "the cluster was restored");
	cr_assert_eq(blx_host_failover(one.client, "a", ONE_LONG_MS, &one.error), 0);
	cr_assert_not(are_former_units_off("a"));
	cr_assert_eq(blx_host_confirm_off(one.client, "a", ONE_LONG_MS, &one.error), 0);
	cr_assert(are_former_units_off("a"));
	cr_assert_eq(blx_host_undrain(one.client, "a", ONE_LONG_MS, &one.error), 0);
	cr_assert(are_former_units_off("a"));
}

Test(service, each_reason_against_a_node_is_told, .init = begin, .fini = end)
{
	char *text = NULL;

	define("web");
	info.status = BLX_HOST_DRAINING;
	info.draining = 1;
	node("a");
	cr_assert_eq(blx_service_can_run(one.client, "web", "a", ONE_LONG_MS, &text, &one.error),
		BLX_ENOPLACE);
	cr_assert_not_null(strstr(text, "Draining"));
	cr_assert_not_null(strstr(text, "no member that runs services"));
	blx_free(text);
}

/* The leader has removed the node's record right after the adoption. */
Test(service, one_that_stays_on_a_node_without_a_record_can_be_confirmed, .init = begin,
	.fini = end)
{
	static const char adopted[] = "{'state':'Unknown','node':'c','wanted':'Running',"
				      "'without_quorum':'stay','seen_node':'c'}";

	one_wait_for_version(&one);
	one_own_put(&one, "/:services/db", quoted(adopted));
	one_says(&one, blx_host_confirm_off(one.client, "d", ONE_LONG_MS, &one.error), BLX_ENOENT,
		"no node d");
	one_says(&one, blx_service_confirm_stopped(one.client, "db", ONE_LONG_MS, &one.error), 0,
		"");
	one_wait_for(&one, "/:services/db", "HostOff");
	one_own_put(&one, "/:services/mail", quoted(adopted));
	one_says(&one, blx_host_confirm_off(one.client, "c", ONE_LONG_MS, &one.error), 0, "");
	one_wait_for(&one, "/:services/mail", "HostOff");

	/* A new member of that name is heard, but may not claim the record yet. */
	one_own_put(&one, "/:nodes/c", quoted("{'status':'Active','health':'Healthy'}"));
	one_own_put(&one, "/:services/web", quoted(adopted));
	one_says(&one, blx_host_confirm_off(one.client, "c", ONE_LONG_MS, &one.error), 0, "");
	one_wait_for(&one, "/:services/web", "HostOff");
}
