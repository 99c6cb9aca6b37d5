/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of libblixard-ops that take several steps, against one member in this process. */
#include "support/test.h"
#include "unit/client/api/one.h"

#include <blixard/blixard-ops.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

static struct one one;
static blx_error error = BLX_ERROR_INIT;
static int ends[2]; /* of a pipe */

static void begin(void)
{
	one_init(&one, false);
	cr_assert_eq(pipe(ends), 0);
}

static void end(void)
{
	one_finish(&one);
	(void)close(ends[0]);
	(void)close(ends[1]);
}

TestSuite(calls, .init = begin, .fini = end);

static void send_byte(unsigned char byte)
{
	cr_assert_eq(write(ends[1], &byte, 1), 1);
}

static void has(const char *text, const char *part)
{
	cr_assert_not_null(strstr(text, part), "%s lacks %s", text, part);
}

/* ---- releases ---- */

static blx_apply *apply_of(const char *text)
{
	blx_apply *apply = NULL;

	cr_assert_eq(blx_apply_create(text, strlen(text), &apply, &error), 0, "%s", error.message);
	return apply;
}

static void release(const char *text, const char *label)
{
	blx_apply_opts opts = BLX_APPLY_OPTS_INIT;
	blx_apply *apply = apply_of(text);

	opts.label = label;
	cr_assert_eq(blx_apply_run(one.client, apply, &opts, &error), 0, "%s", error.message);
	blx_apply_free(apply);
}

Test(calls, a_rollback_is_refused_if_another_release_has_come_since_its_target_was_chosen)
{
	blx_apply *stale = apply_of("{}");
	blx_apply *fresh = apply_of("{}");
	char *list = NULL;

	one_wait_for_version(&one);
	release("{\"services\": {\"web\": {\"cpu\": 100}}}", "good");
	release("{\"services\": {\"web\": {\"cpu\": 200}}}", "bad");
	cr_assert_eq(
		blx_apply_add_rollback(stale, one.client, NULL, BLX_RELEASE_PREVIOUS, 0, &error),
		0);
	cr_assert_eq(blx_apply_add_rollback(stale, one.client, NULL, 1, 0, &error), BLX_EINVAL);
	release("{\"services\": {\"web\": {\"cpu\": 300}}}", "mended");
	cr_assert_eq(blx_apply_run(one.client, stale, NULL, &error), BLX_ECONFLICT);
	has(error.message, "release 3 was made meanwhile");

	cr_assert_eq(blx_apply_add_rollback(fresh, one.client, "web", 1, 0, &error), 0);
	cr_assert_eq(blx_apply_run(one.client, fresh, NULL, &error), 0, "%s", error.message);
	has(blx_apply_result(fresh), "{\"from\":300,\"to\":100}");
	cr_assert_eq(blx_release_list(one.client, NULL, &list, &error), 0);
	has(list, "{\"number\":4,\"label\":\"good\"");
	blx_free(list);
	blx_apply_free(stale);
	blx_apply_free(fresh);
}

/* ---- commands ---- */

static int run_locked(const char *script, int *ret_status)
{
	const char *argv[] = {"sh", "-c", script, NULL};
	blx_lock *lock = NULL;
	int rv;

	cr_assert_eq(blx_lock_acquire(one.client, "job", NULL, &lock, &error), 0);
	rv = blx_command_run_locked(lock, 0, argv, 0, ends[0], ret_status, &error);
	blx_lock_free(lock);
	return rv;
}

Test(calls, a_command_under_a_lock_leaves_the_process_and_its_children_alone)
{
	pid_t other = fork();
	int is_subreaper = 1;
	int status = 0;

	if (other == 0) {
		_exit(9);
	}
	cr_assert_eq(
		run_locked("[ $BLX_LOCK_PATH = /:locks/job ] && [ $BLX_FENCE -gt 0 ] && exit 7",
			&status),
		0);
	cr_assert_eq(status, 7);
	cr_assert_eq(prctl(PR_GET_CHILD_SUBREAPER, &is_subreaper), 0);
	cr_assert_eq(is_subreaper, 0);
	cr_assert_eq(waitpid(other, &status, 0), other);
	cr_assert_eq(WEXITSTATUS(status), 9);
}

Test(calls, a_command_gets_the_signals_in_the_pipe_and_sigchld_may_be_ignored)
{
	int status = 0;

	(void)signal(SIGCHLD, SIG_IGN);
	send_byte(0);
	send_byte(SIGKILL);
	cr_assert_eq(run_locked("exec sleep 600", &status), 0, "%s", error.message);
	cr_assert_eq(status, 128 + SIGKILL);
}

Test(calls, a_killed_supervisor_is_reported)
{
	int status = -1;

	cr_assert_eq(run_locked("kill -9 $PPID", &status), BLX_ECANCELED);
	has(error.message, "its supervisor was killed");
	cr_assert_eq(status, -1);
}

Test(calls, a_command_gets_its_event)
{
	const char *argv[] = {"sh", "-c",
		"[ \"$BLX_EVENT $BLX_PATH $BLX_POSITION $(cat)\" = 'put /a p v' ]", NULL};
	blx_event event = {.size = sizeof event,
		.kind = BLX_EVENT_PUT,
		.path = "/a",
		.value = "v",
		.value_len = 1};
	int status = -1;

	cr_assert_eq(blx_command_run_event(&event, "p", argv, &status, &error), 0);
	cr_assert_eq(status, 0);
	argv[0] = "/nonexistent";
	cr_assert_eq(blx_command_run_event(&event, NULL, argv, &status, NULL), BLX_EIO);
}

/* ---- measurements ---- */

Test(calls, a_measurement_counts_or_stops_and_leaves_no_value)
{
	blx_bench_opts opts = {
		.size = sizeof opts, .writers = 3, .duration_ms = 1, .timeout_ms = ONE_LONG_MS};
	blx_bench_result result = BLX_BENCH_RESULT_INIT;
	blx_value *value = NULL;

	cr_assert_eq(blx_bench_run(one.client, &opts, -1, &result, &error), 0, "%s", error.message);
	cr_assert(result.done >= 3 && result.p50_us <= result.p99_us &&
		  result.p99_us <= result.max_us);
	opts.duration_ms = 600000;
	send_byte(1);
	cr_assert_eq(blx_bench_run(one.client, &opts, ends[0], &result, NULL), BLX_ECANCELED);
	cr_assert_str_eq(result.left, "");
	cr_assert_eq(blx_get(one.client, "/blixard-bench", NULL, &value, NULL, NULL), BLX_ENOENT);
	opts.writers = BLX_BENCH_WRITERS_MAX + 1;
	cr_assert_eq(blx_bench_run(one.client, &opts, -1, &result, NULL), BLX_EINVAL);
	cr_assert_eq(blx_bench_disk("/nonexistent", 1, &result, NULL), BLX_EIO);
}

/* ---- changes ---- */

static void node_has(const char *part)
{
	blx_record *node = NULL;
	char *json = NULL;

	cr_assert_eq(blx_record_get(one.client, BLX_RECORD_HOST, "h", NULL, &node, NULL), 0);
	cr_assert_eq(blx_record_json(node, NULL, &json, NULL), 0);
	has(json, part);
	blx_free(json);
	blx_record_free(node);
}

static int set(const char *node, const char *changes)
{
	return blx_host_set(one.client, node, changes, ONE_LONG_MS, &error);
}

Test(calls, a_change_of_a_node_keeps_what_it_does_not_name)
{
	one_put(&one, "/:nodes/h",
		"{\"cpu\": 1, \"memory\": 2, \"labels\": {\"a\": \"1\", \"b\": \"2\"}}");
	cr_assert_eq(set("h", "{\"cpu\": 5, \"labels\": {\"a\": null, \"c\": \"3\"}}"), 0, "%s",
		error.message);
	node_has("\"memory\":2");
	node_has("\"fixed\":[\"cpu\"]");
	node_has("\"labels\":{\"b\":\"2\",\"c\":\"3\"}");
	cr_assert_eq(set("h", "{\"cpu\": null}"), 0);
	node_has("\"fixed\":[]");
	cr_assert_eq(set("h", "{\"status\": \"Failed\"}"), BLX_EINVAL);
	cr_assert_eq(set("h", "{\"cpu\": \"many\"}"), BLX_EINVAL);
	cr_assert_eq(set("h", "["), BLX_EINVAL);
	node_has("\"cpu\":5");
	cr_assert_eq(set("other", "{\"cpu\": 1}"), BLX_ENOENT);
}

Test(calls, a_member_that_is_no_node_has_only_a_zone)
{
	cr_assert_eq(set("a", "{\"zone\": \"eu\", \"cpu\": 1}"), BLX_ENOENT);
	cr_assert_eq(set("a", "{\"zone\": \"eu\"}"), 0, "%s", error.message);
	one_wait_for(&one, "/:zones/a", "eu");
}

static int patch(const char *name, const char *expect, const char *changes)
{
	return blx_service_patch(one.client, name, expect, changes, ONE_LONG_MS, NULL, &error);
}

static bool web_has(const char *part)
{
	blx_value *value = NULL;
	bool is_found;

	cr_assert_eq(blx_get(one.client, "/:services/web", NULL, &value, NULL, NULL), 0);
	is_found = memmem(blx_value_data(value), blx_value_len(value), part, strlen(part)) != NULL;
	blx_value_free(value);
	return is_found;
}

Test(calls, a_patch_of_a_service_needs_the_expected_fields_and_keeps_the_others)
{
	one_put(&one, "/:services/web", "{\"state\":\"Stopped\",\"node\":\"\",\"mine\":1}");
	cr_assert_eq(patch("web", "{\"state\":\"Running\"}", "{\"mine\":2}"), BLX_ECONFLICT);
	cr_assert_eq(patch("web", "{\"node\":\"\"}", "{\"cpu\":5}"), 0, "%s", error.message);
	cr_assert(web_has("\"mine\":1,\"cpu\":5") && !web_has("timestamp"));
	cr_assert_eq(patch("web", NULL, "{\"state\":\"Starting\"}"), 0, "%s", error.message);
	cr_assert(web_has("timestamp"));
	cr_assert_eq(patch("web", "{\"cpu\":5}", "{}"), BLX_EINVAL);
	cr_assert_eq(patch("web", NULL, "{\"cpu\":\"many\"}"), BLX_EINVAL);
	cr_assert_eq(patch("web", NULL, NULL), BLX_EINVAL);
	cr_assert_eq(patch("web/x", NULL, "{}"), BLX_EINVAL);
	cr_assert_eq(patch("db", NULL, "{}"), BLX_ENOENT);
}

Test(calls, a_patch_that_the_store_refuses_says_why)
{
	one_put(&one, "/:services/web", "{\"state\":\"Stopped\"}");
	one_put(&one, "/:services/db", "{\"state\":\"Stopped\"}");
	cr_assert_eq(patch("web", NULL, "{\"unit\":\"db.service\"}"), BLX_ECONFLICT);
	cr_assert_not_null(strstr(error.message, "belongs to service db"), "%s", error.message);
}

/* Returns NULL after a failure. */
static void *patch_web(void *changes)
{
	int rv = blx_service_patch(one.client, "web", NULL, changes, ONE_LONG_MS, NULL, NULL);

	return rv == 0 ? changes : NULL;
}

Test(calls, concurrent_patches_of_a_service_lose_no_field)
{
	char changes[][16] = {"{\"x0\":1}", "{\"x1\":1}", "{\"x2\":1}"};
	pthread_t threads[3];
	void *result;

	one_put(&one, "/:services/web", "{}");
	for (int i = 0; i < 3; i++) {
		cr_assert_eq(pthread_create(&threads[i], NULL, patch_web, changes[i]), 0);
	}
	for (int i = 0; i < 3; i++) {
		cr_assert_eq(pthread_join(threads[i], &result), 0);
		cr_assert_not_null(result);
	}
	cr_assert(web_has("x0") && web_has("x1") && web_has("x2"));
}

/* Returns the answer, or a negative code. */
static int is_as_wanted(int kind, const char *state, const char *reason)
{
	blx_record *record = NULL;
	int is = -1;
	int rv;

	cr_assert_eq(blx_record_create(kind, NULL, 0, &record, NULL), 0);
	if (state != NULL) {
		cr_assert_eq(blx_record_set_text(record, "wanted", "Running", NULL), 0);
		cr_assert_eq(blx_record_set_text(record, "state", state, NULL), 0);
		cr_assert_eq(blx_record_set_text(record, "reason", reason, NULL), 0);
	}
	rv = blx_service_is_as_wanted(record, &is, &error);
	blx_record_free(record);
	return rv != 0 ? rv : is;
}

Test(calls, a_service_or_vm_is_as_wanted_only_in_that_state_and_without_a_fault)
{
	static const int kinds[] = {BLX_RECORD_SERVICE, BLX_RECORD_VM};

	for (size_t i = 0; i < 2; i++) {
		cr_assert_eq(is_as_wanted(kinds[i], "Running", "None"), 1);
		cr_assert_eq(is_as_wanted(kinds[i], "Starting", "None"), 0);
		cr_assert_eq(is_as_wanted(kinds[i], "Running", "CheckFailed"), 0);
		cr_assert_eq(is_as_wanted(kinds[i], "Running", "NodeSilent"), 0);
	}
	cr_assert_eq(is_as_wanted(BLX_RECORD_VM, "Running", "GuestPaused"), 0);
	cr_assert_eq(is_as_wanted(BLX_RECORD_SERVICE, "Running", "GuestPaused"), 0);
	cr_assert_eq(is_as_wanted(BLX_RECORD_HOST, NULL, NULL), BLX_EINVAL);
	cr_assert_eq(blx_service_is_as_wanted(NULL, &(int){0}, NULL), BLX_EINVAL);
}

Test(calls, a_subtree_is_removed_in_parts_and_its_neighbour_stays)
{
	blx_batch *batch = NULL;
	blx_value *value = NULL;
	uint64_t revision = 0;
	uint64_t before;

	cr_assert_eq(blx_batch_create(&batch), 0);
	for (int i = 0; i < 1001; i++) {
		char path[32];

		(void)snprintf(path, sizeof path, "/t/%d/k", i);
		cr_assert_eq(blx_batch_put(batch, path, "", 0), 0);
	}
	cr_assert_eq(
		blx_batch_commit(one.client, batch, NULL, NULL, &error), 0, "%s", error.message);
	blx_batch_free(batch);
	before = one_put(&one, "/tt", "stays");
	cr_assert_eq(blx_delete_in_parts(one.client, "/t", ONE_LONG_MS, &revision, &error), 0);
	cr_assert_eq(revision, before + 2);
	cr_assert_eq(blx_get(one.client, "/t", NULL, &value, NULL, NULL), BLX_ENOENT);
	one_wait_for(&one, "/tt", "stays");
	cr_assert_eq(blx_delete_in_parts(one.client, NULL, 0, NULL, &error), BLX_EINVAL);
}

static void on_step(int step, const char *name, void *data)
{
	cr_assert_str_eq(name, "a");
	*(unsigned *)data |= 1u << step;
}

Test(calls, the_last_voter_cannot_leave)
{
	unsigned steps = 0;
	blx_leave_opts opts = {.size = sizeof opts, .on_step = on_step, .data = &steps};

	cr_assert_neq(blx_member_leave(one.client, &opts, &error), 0);
	cr_assert_eq(steps, 0, "a member that must stay is not drained");
	opts.force = 1;
	cr_assert_neq(blx_member_leave(one.client, &opts, &error), 0);
	cr_assert_eq(steps, 1u << BLX_LEAVE_TRANSFER);
	one_put(&one, "/still", "a member");
	cr_assert_eq(blx_region_wait(one.client, 0, ONE_LONG_MS, &error), 0, "%s", error.message);
}

/* ---- history ---- */

Test(calls, the_history_has_the_latest_changes_of_a_service)
{
	char *json = NULL;

	one_put(&one, "/:services/web", "{\"cpu\": 1}");
	one_put(&one, "/:services/web", "{\"cpu\": 2}");
	one_put(&one, "/:services/db", "{\"cpu\": 3}");
	cr_assert_eq(blx_history_get(one.client, "web", 1, ONE_LONG_MS, &json, &error), 0, "%s",
		error.message);
	has(json, "\"fields\":{\"cpu\":{\"from\":1,\"to\":2}}");
	cr_assert_null(strstr(json, "\"created\":true"), "%s", json);
	blx_free(json);
	cr_assert_neq(
		blx_history_trace(one.client, "1-1", &json, NULL), 0); /* it has no black box */
}

Test(calls, an_event_has_the_last_run_of_a_job_and_no_value_of_a_secret)
{
	static const char *const cases[][3] = {
		{"/:secrets/app/db", "{\"version\":2,\"sealed\":\"abc\"}",
			"\"secret\",\"name\":\"app/"
			"db\",\"event\":\"added\",\"changes\":{\"version\":{\"from\":null,\"to\":2}"
			"}}"},
		{"/:jobs/sum",
			"{\"runs\":[{\"number\":7,\"state\":\"Failed\"},{\"number\":8,\"state\":"
			"\"Queued\"}]}",
			"{\"run\":{\"from\":null,\"to\":7},\"state\":{\"from\":null,\"to\":"
			"\"Failed\"}}}"}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		blx_event event = {.size = sizeof event,
			.kind = BLX_EVENT_PUT,
			.path = cases[i][0],
			.value = cases[i][1],
			.value_len = strlen(cases[i][1])};
		char *json = NULL;

		cr_assert_eq(blx_history_record(&event, &json, &error), 0);
		has(json, cases[i][2]);
		blx_free(json);
	}
}

Test(calls, an_event_is_described_only_as_what_it_is)
{
	blx_event event = {.size = sizeof event,
		.kind = BLX_EVENT_PUT,
		.path = "/:placement/web",
		.value = "n2",
		.value_len = 2,
		.prev_value = "n1",
		.prev_value_len = 2};
	char *json = NULL;

	cr_assert_eq(blx_history_record(&event, &json, &error), 0);
	has(json, "\"event\":\"changed\",\"changes\":{\"node\":{\"from\":\"n1\",\"to\":\"n2\"}}");
	blx_free(json);
	event.value = "n1";
	cr_assert_eq(blx_history_record(&event, &json, &error), BLX_ENOENT);
	cr_assert_eq(blx_history_audit(&event, &json, &error), BLX_EINVAL);
	event.subject = "uid:7";
	event.origin = "";
	cr_assert_eq(blx_history_audit(&event, &json, &error), 0);
	has(json, "\"subject\":\"uid:7\",\"origin\":\"\",\"operation\":\"put\",\"allowed\":true");
	blx_free(json);
}

/* ---- a daemon ---- */

static char calls_seen[8];

static void see(const char *letter)
{
	(void)strncat(calls_seen, letter, sizeof calls_seen - 1 - strlen(calls_seen));
}

static int on_open(blx_node *node, void *data, blx_error *ret_error)
{
	see("o");
	return data != NULL ? BLX_EPERM : 0;
}

static void on_ready(blx_node *node, void *data)
{
	blx_value *value = NULL;

	see(blx_get(blx_node_client(node), "/a", NULL, &value, NULL, NULL) == 0 ? "r" : "?");
	blx_value_free(value);
	send_byte(SIGTERM);
}

static void on_stop(blx_node *node, void *data)
{
	see("s");
}

static int run_daemon(void *data)
{
	const char *settings[] = {
		"data-dir", one.data_dir, "socket", "none", "log-level", "error", NULL};
	blx_daemon_opts opts = {sizeof opts, NULL, settings, NULL, BLX_DAEMON_NO_ENVIRONMENT,
		on_open, on_ready, on_stop, data};
	blx_daemon *daemon = NULL;
	int rv;

	cr_assert_eq(blx_daemon_create(&opts, &daemon, &error), 0, "%s", error.message);
	rv = blx_daemon_run(daemon, ends[0], &error);
	cr_assert_eq(error.code, rv);
	blx_daemon_free(daemon);
	return rv;
}

Test(calls, a_daemon_tells_its_program_of_each_step_and_runs_once)
{
	one_put(&one, "/a", "1");
	one_stop(&one);
	blx_daemon_log_start(BLX_LOG_ERROR);
	cr_assert_eq(run_daemon(NULL), 0, "%s", error.message);
	cr_assert_eq(run_daemon(NULL), BLX_EINUSE);
	cr_assert_str_eq(calls_seen, "ors");
}

Test(calls, the_program_can_refuse_the_start_of_its_daemon)
{
	one_stop(&one);
	cr_assert_eq(run_daemon(&one), BLX_EPERM);
	cr_assert_str_eq(calls_seen, "o");
}

Test(calls, a_temporary_cluster_has_one_daemon_and_goes_with_it)
{
	blx_daemon_opts opts = {.size = sizeof opts,
		.flags = BLX_DAEMON_NO_ENVIRONMENT,
		.temporary_dir = dirs_path(&one.dirs, "try")};
	blx_daemon *daemon = NULL;
	blx_daemon *second = NULL;

	cr_assert_eq(blx_daemon_create(&opts, &daemon, &error), 0, "%s", error.message);
	cr_assert_eq(blx_daemon_create(&opts, &second, NULL), BLX_EINUSE);
	cr_assert_eq(access(dirs_path(&one.dirs, "try/data/member.json"), F_OK), 0);
	blx_daemon_free(daemon);
	cr_assert_neq(access(dirs_path(&one.dirs, "try"), F_OK), 0);
	opts.temporary_dir = "relative";
	cr_assert_eq(blx_daemon_create(&opts, &second, NULL), BLX_EINVAL);
}

/* ---- import and replay ---- */

static uint64_t put_leased(const char *path)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;

	cr_assert_eq(
		blx_lease_grant(one.client, ONE_LONG_MS, "", ONE_LONG_MS, &opts.lease_id, &error),
		0);
	cr_assert_eq(blx_put(one.client, path, "old", 3, &opts, NULL, &error), 0);
	return opts.lease_id;
}

static void assert_outlives(const char *path, uint64_t lease)
{
	blx_value *value = NULL;

	cr_assert_eq(blx_lease_revoke(one.client, lease, ONE_LONG_MS, &error), 0);
	cr_assert_eq(blx_get_consistent(one.client, path, NULL, &value, NULL, &error), 0);
	cr_assert_arr_eq(blx_value_data(value), "new", 3);
	blx_value_free(value);
}

Test(calls, an_imported_value_outlives_the_lease_of_the_value_before)
{
	static const char text[] = "{\"path\":\"/web\",\"value\":\"new\"}";
	uint64_t lease = put_leased("/web");
	blx_import *values = NULL;

	cr_assert_eq(blx_import_create(text, strlen(text), NULL, &values, &error), 0);
	cr_assert_eq(blx_import_write(one.client, values, ONE_LONG_MS, &error), 0);
	blx_import_free(values);
	assert_outlives("/web", lease);
}

/* /a and /z are outside of the import, /web/new does not exist, and /web/both had two leases. */
Test(calls, an_import_counts_each_value_that_loses_its_expiry_once)
{
	static const char text[] = "{\"path\":\"/web/ttl\",\"value\":\"1\"}"
				   "{\"path\":\"/web/plain\",\"value\":\"1\"}"
				   "{\"path\":\"/web/new\",\"value\":\"1\"}"
				   "{\"path\":\"/web/leased\",\"value\":\"1\"}"
				   "{\"header\":{},\"kvs\":[{\"key\":\"d2ViL2JvdGg=\","
				   "\"value\":\"MQ==\",\"lease\":7}]}";
	blx_write_opts ttl = {.size = sizeof ttl, .ttl_ms = ONE_LONG_MS};
	blx_import_status status = BLX_IMPORT_STATUS_INIT;
	blx_import *values = NULL;

	(void)put_leased("/a");
	(void)put_leased("/web/both");
	(void)put_leased("/web/leased");
	(void)put_leased("/web/other");
	(void)put_leased("/z");
	cr_assert_eq(blx_put(one.client, "/web/ttl", "", 0, &ttl, NULL, &error), 0);
	cr_assert_eq(blx_put(one.client, "/web/plain", "", 0, NULL, NULL, &error), 0);
	cr_assert_eq(blx_import_create(text, strlen(text), NULL, &values, &error), 0, "%s",
		error.message);
	cr_assert_eq(blx_import_status_get(values, &status, &error), 0);
	cr_assert_eq(status.leased, 1);
	cr_assert_eq(blx_import_write(one.client, values, ONE_LONG_MS, &error), 0);
	cr_assert_eq(blx_import_status_get(values, &status, &error), 0);
	cr_assert_eq(status.written, 5);
	cr_assert_eq(status.leased, 3);
	blx_import_free(values);
}

Test(calls, an_import_counts_more_expiring_values_than_one_query_returns)
{
	enum { COUNT = 17000, BATCH = 1000 };
	static char text[COUNT * 40];
	blx_import_status status = BLX_IMPORT_STATUS_INIT;
	blx_write_opts opts = {.size = sizeof opts, .timeout_ms = ONE_LONG_MS};
	blx_txn *conditions = NULL;
	blx_import *values = NULL;
	size_t len = 0;

	cr_assert_eq(blx_txn_create(&conditions), 0);
	cr_assert_eq(blx_txn_if_absent(conditions, "/never"), 0);
	for (int first = 0; first < COUNT; first += BATCH) {
		blx_txn *txn = NULL;

		cr_assert_eq(blx_txn_create(&txn), 0);
		for (int i = first; i < first + BATCH; i++) {
			char path[16];

			(void)snprintf(path, sizeof path, "/s/%d", i);
			(void)blx_txn_put_while(txn, path, "", 0, conditions);
			len += (size_t)sprintf(
				text + len, "{\"path\":\"%s\",\"value\":\"1\"}\n", path);
		}
		cr_assert_eq(blx_txn_commit(one.client, txn, &opts, NULL, &error), 0);
		blx_txn_free(txn);
	}
	blx_txn_free(conditions);
	cr_assert_eq(blx_import_create(text, len, NULL, &values, &error), 0);
	while (status.written < COUNT) {
		cr_assert_eq(blx_import_write(one.client, values, ONE_LONG_MS, &error), 0);
		cr_assert_eq(blx_import_status_get(values, &status, &error), 0);
	}
	cr_assert_eq(status.leased, COUNT);
	blx_import_free(values);
}

Test(calls, a_replayed_value_outlives_the_lease_of_the_value_before)
{
	static const char text[] = "{\"path\":\"/web\",\"value\":\"new\",\"source_revision\":0}";
	uint64_t lease = put_leased("/web");
	blx_replay *replay = NULL;
	const char *path;
	int result;

	cr_assert_eq(blx_replay_create(text, strlen(text), 1, &replay, &error), 0);
	cr_assert_eq(blx_replay_next(one.client, replay, ONE_LONG_MS, &path, &result, &error), 0);
	cr_assert_eq(result, BLX_REPLAY_APPLIED);
	blx_replay_free(replay);
	assert_outlives("/web", lease);
}
