/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every public function in every state of a member and of a handle: it returns in time, its
 * error says what it returned and nothing after success, what is asynchronous is told once or
 * refused. The table is written from the headers by states_table.py.
 */
#include "states.h"

#include "one.h"
#include "support/test.h"
#include "core/os/monotonic.h"

#include <semaphore.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* What a call may take: some take no timeout and have the default, and the machine may be busy. */
#define LATE_MS (BLX_TIMEOUT_DEFAULT_MS + 3000)

/* A whole state. */
#define STATE_S 60

const uint32_t timeout_ms_of_calls = 100;

static struct one one;
static struct env env;
static blx_error error;
static const char *volatile calling;
static int faults;

/* ---- one call ---------------------------------------------------------------------- */

static void on_alarm(int signal)
{
	static const char text[] = "does not return: ";
	const char *name = calling;

	(void)signal;
	(void)!write(2, text, sizeof text - 1);
	(void)!write(2, name, strlen(name));
	(void)!write(2, "\n", 1);
	_exit(3);
}

static void watch_over(unsigned seconds)
{
	(void)signal(SIGALRM, on_alarm);
	(void)alarm(seconds);
}

__attribute__((format(printf, 2, 3))) static void fault(
	const struct call *call, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)fprintf(stderr, "%s: ", call->name);
	(void)vfprintf(stderr, format, args);
	(void)fprintf(stderr, "\n");
	va_end(args);
	faults++;
}

static bool is_clear(void)
{
	static const blx_error clear = BLX_ERROR_INIT;

	return memcmp(&error, &clear, sizeof clear) == 0;
}

static int make(const struct call *call)
{
	int64_t since = blx__monotonic_ms();
	size_t size = sizeof error;
	int rv;

	memset(&error, 0x55, sizeof error);
	memcpy(&error, &size, sizeof size);
	env.error = &error;
	calling = call->name;
	rv = call->make(&env);
	if (blx__monotonic_ms() - since > LATE_MS) {
		fault(call, "returned after %llu ms",
			(unsigned long long)(blx__monotonic_ms() - since));
	}
	if (call->calls_back && rv == 0) {
		(void)atomic_fetch_add(&env.taken, 1);
	}
	if (!call->has_error || !call->has_code) {
		return rv;
	}
	if (rv >= 0 && !is_clear()) {
		fault(call, "gave %d and left %d \"%.80s\" in the error", rv, error.code,
			error.message);
	} else if (rv < 0 && (error.code != rv || error.message[0] == '\0' ||
				     strlen(error.message) >= sizeof error.message)) {
		fault(call, "gave %d, and the error says %d \"%.80s\"", rv, error.code,
			error.message);
	} else if (rv < 0 && call->writes && error.outcome != BLX_OUTCOME_NOT_APPLIED &&
		   error.outcome != BLX_OUTCOME_UNKNOWN) {
		fault(call, "failed and does not say whether it was applied: %s \"%.80s\"",
			blx_err_name(rv), error.message);
	} else if (rv < 0 && call->has_error && !call->writes && error.outcome != 0) {
		fault(call, "changes nothing and says that it was %sapplied",
			error.outcome == BLX_OUTCOME_NOT_APPLIED ? "not " : "perhaps ");
	}
	return rv;
}

/* All of them, with what the env has. want: what those of a node or a client give; 0: any. */
static void call_all(int want)
{
	size_t i;

	env.null = -1;
	env.odd_struct = -1;
	for (i = 0; i < calls_count; i++) {
		int rv;

		if (calls[i].is_ender) {
			continue;
		}
		rv = make(&calls[i]);
		if (want != 0 && calls[i].is_of_owner && calls[i].has_code && rv != want &&
			rv != BLX_EINVAL) {
			fault(&calls[i], "gave %s, not %s", blx_err_name(rv), blx_err_name(want));
		}
		if (want != 0 && rv < 0 && calls[i].writes &&
			error.outcome == BLX_OUTCOME_UNKNOWN) {
			fault(&calls[i], "was begun by none, and may have been applied");
		}
	}
}

/* ---- what the env has ------------------------------------------------------------------ */

static void on_filled(
	int code, const blx_error *why, blx_value *value, const blx_read_info *info, void *data)
{
	(void)code;
	(void)why;
	(void)value;
	(void)info;
	(void)sem_post(data);
}

/* A call that has ended. */
static blx_op *op_make(blx_client *client)
{
	blx_op *op = NULL;
	sem_t ended;

	(void)sem_init(&ended, 0, 0);
	cr_assert_eq(blx_get_async(client, "/states/a", NULL, on_filled, &ended, &op, NULL), 0);
	while (sem_wait(&ended) != 0) {
		/* A signal came. */
	}
	(void)sem_destroy(&ended);
	return op;
}

static void fill(blx_client *client)
{
	static const blx_place_request request = {
		.size = sizeof request, .name = "a", .cpu = 1, .memory = 1};
	blx_lease_opts lease = BLX_LEASE_OPTS_INIT;

	lease.timeout_ms = ONE_LONG_MS;
	cr_assert_eq(blx_list_children(client, "/", NULL, &env.list, NULL), 0);
	cr_assert_eq(blx_sql_query(client, "SELECT 1", NULL, &env.sql, NULL), 0);
	cr_assert_eq(blx_get(client, "/states/a", NULL, &env.value, NULL, NULL), 0);
	env.op = op_make(client);
	cr_assert_eq(blx_watch_open(client, "/states/**", NULL, &env.watch, NULL), 0);
	cr_assert_eq(
		blx_lease_hold(client, &lease, &env.lease, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_lock_acquire(client, "states", &lease, &env.lock, &one.error), 0, "%s",
		one.error.message);
	cr_assert_eq(blx_cache_open(client, "/states/**", NULL, &env.cache, NULL), 0);
	cr_assert_eq(blx_view_declare(client, "states", "/states/*", NULL, NULL, &one.error), 0,
		"%s", one.error.message);
	cr_assert_eq(blx_place_model_create(&env.model), 0);
	cr_assert_eq(blx_place(env.model, &request, &env.plan, NULL), BLX_ENOPLACE);
	cr_assert_eq(blx_record_create(BLX_RECORD_SERVICE, NULL, 0, &env.record, NULL), 0);
	cr_assert_eq(blx_record_create(BLX_RECORD_VM, NULL, 0, &env.vm, NULL), 0);
	cr_assert_eq(blx_txn_create(&env.txn), 0);
	cr_assert_eq(blx_txn_put(env.txn, "/states/t", "1", 1), 0);
	cr_assert_eq(blx_txn_commit(client, env.txn, NULL, &env.txn_result, NULL), 0);
}

static void empty(void)
{
	blx_list_free(env.list);
	blx_sql_free(env.sql);
	blx_value_free(env.value);
	blx_watch_free(env.watch);
	blx_lock_free(env.lock);
	blx_lease_free(env.lease);
	blx_cache_free(env.cache);
	blx_place_plan_free(env.plan);
	blx_place_model_free(env.model);
	blx_record_free(env.record);
	blx_record_free(env.vm);
	blx_txn_result_free(env.txn_result);
	blx_txn_free(env.txn);
	blx_op_free(env.op);
}

static void begin(bool remote)
{
	watch_over(STATE_S);
	one_init(&one, remote);
	(void)one_put(&one, "/states/a", "1");
	env = (struct env){.null = -1, .odd_struct = -1};
	fill(one.client);
	env.client = one.client;
	env.node = remote ? NULL : one.node;
}

static void end(void)
{
	empty();
	one_finish(&one);
	cr_assert_eq(atomic_load(&env.taken), atomic_load(&env.told));
	cr_assert_eq(faults, 0);
}

/* ---- the states ------------------------------------------------------------------------- */

/* A crash is one fault, and not the last. */
static void call_apart(const struct call *call, int null)
{
	int status = 0;
	pid_t child = fork();

	if (child == 0) {
		(void)alarm(10);
		env = (struct env){.null = null, .odd_struct = -1};
		(void)make(call);
		_exit(faults);
	}
	(void)waitpid(child, &status, 0);
	if (WIFSIGNALED(status)) {
		fault(call, "with no handle %d: signal %d", null, WTERMSIG(status));
	} else if (status != 0) {
		faults++;
	}
}

Test(states, where_a_handle_is_null_nothing_crashes)
{
	size_t i;
	int null;

	watch_over(STATE_S);
	for (i = 0; i < calls_count; i++) {
		for (null = 0; null < (calls[i].handles > 0 ? calls[i].handles : 1); null++) {
			call_apart(&calls[i], null);
		}
	}
	cr_assert_eq(faults, 0);
}

Test(states, a_size_that_is_not_set_is_named)
{
	static const size_t sizes[] = {0, 3, 8, 1000};
	size_t i;
	size_t k;
	int n;

	begin(false);
	for (i = 0; i < calls_count; i++) {
		for (n = 0; n < calls[i].structs; n++) {
			for (k = 0; k < sizeof sizes / sizeof sizes[0]; k++) {
				int rv;

				env.odd_struct = n;
				env.odd_size = sizes[k];
				rv = make(&calls[i]);
				if (calls[i].has_code && rv != BLX_EINVAL) {
					fault(&calls[i], "takes the size %zu of struct %d: %d",
						sizes[k], n, rv);
				} else if (calls[i].has_code && calls[i].has_error &&
					   strstr(error.message, env.odd_init) == NULL) {
					fault(&calls[i], "the message does not name %s: %s",
						env.odd_init, error.message);
				}
			}
		}
	}
	env.odd_struct = -1;
	end();
}

Test(states, of_a_member_that_runs)
{
	begin(false);
	call_all(0);
	end();
}

Test(states, of_a_member_that_was_not_started)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	begin(false);
	empty();
	one_stop(&one);
	opts.data_dir = one.data_dir;
	cr_assert_eq(blx_node_create(&opts, &one.node, NULL), 0);
	env = (struct env){.null = 0};
	env.node = one.node;
	env.client = blx_node_client(one.node);
	call_all(0);
	cr_assert_eq(blx_put(env.client, "/a", "1", 1, NULL, NULL, NULL), BLX_EUNAVAILABLE);
	env.client = NULL;
	env.node = NULL;
	env = (struct env){.taken = env.taken, .told = env.told};
	end();
}

Test(states, of_a_member_that_could_not_be_started)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	begin(false);
	empty();
	one_stop(&one);
	opts.data_dir = one.data_dir;
	opts.socket_path = "/dev/null/s";
	cr_assert_eq(blx_node_create(&opts, &one.node, NULL), 0);
	cr_assert_neq(blx_node_start(one.node, NULL), 0);
	cr_assert_eq(blx_node_start(one.node, NULL), BLX_EINVAL);
	env = (struct env){.null = 0};
	env.node = one.node;
	env.client = blx_node_client(one.node);
	call_all(0);
	cr_assert_eq(blx_put(env.client, "/a", "1", 1, NULL, NULL, NULL), BLX_EUNAVAILABLE);
	env = (struct env){.taken = env.taken, .told = env.told};
	end();
}

Test(states, of_a_member_that_was_stopped)
{
	begin(false);
	cr_assert_eq(blx_node_stop(one.node, 0, NULL), 0);
	call_all(0);
	cr_assert_eq(blx_put(env.client, "/a", "1", 1, NULL, NULL, NULL), BLX_EUNAVAILABLE);
	cr_assert_eq(blx_node_start(one.node, NULL), BLX_EINVAL);
	cr_assert_eq(blx_node_stop(one.node, 0, NULL), BLX_EINVAL);
	end();
}

static void host_begin(void)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	begin(false);
	empty();
	one_stop(&one);
	opts.data_dir = one.data_dir;
	opts.flags = BLX_NODE_HOST_LOOP;
	cr_assert_eq(blx_node_create(&opts, &one.node, NULL), 0);
	cr_assert_eq(blx_node_start(one.node, NULL), 0);
	env = (struct env){.null = 0};
	env.node = one.node;
	env.client = blx_node_client(one.node);
}

Test(states, of_the_hosts_loop_before_and_while_it_processes)
{
	host_begin();
	call_all(0);
	cr_assert_eq(blx_node_process(one.node), 0);
	call_all(0);
	env = (struct env){.taken = env.taken, .told = env.told};
	cr_assert_eq(blx_node_stop(one.node, ONE_LONG_MS, NULL), 0);
	end();
}

Test(states, of_the_hosts_loop_while_it_stops)
{
	host_begin();
	cr_assert_eq(blx_node_stop_begin(one.node, ONE_LONG_MS, NULL), 0);
	cr_assert_eq(blx_node_stop_begin(one.node, ONE_LONG_MS, NULL), BLX_EINVAL);
	call_all(0);
	env = (struct env){.taken = env.taken, .told = env.told};
	cr_assert_eq(blx_node_stop(one.node, ONE_LONG_MS, NULL), 0);
	end();
}

static atomic_bool called;

static void on_called(int code, const blx_error *why, uint64_t revision, void *data)
{
	(void)code;
	(void)why;
	(void)revision;
	(void)data;
	call_all(0);
	if (one.remote == NULL) {
		cr_assert_eq(blx_node_stop(one.node, 0, NULL), BLX_EINVAL);
		cr_assert_eq(blx_node_start(one.node, NULL), BLX_EINVAL);
	}
	atomic_store(&called, true);
}

static void call_in_callback(bool remote)
{
	begin(remote);
	env.node = one.node;
	cr_assert_eq(blx_put_async(one.client, "/b", "1", 1, NULL, on_called, NULL, NULL, NULL), 0);
	while (!atomic_load(&called)) {
		(void)usleep(1000);
	}
	end();
}

Test(states, of_a_member_in_its_callback)
{
	call_in_callback(false);
}

Test(states, of_a_handle_in_its_callback)
{
	call_in_callback(true);
}

Test(states, of_a_handle_elsewhere)
{
	begin(true);
	call_all(0);
	end();
}

Test(states, of_a_handle_whose_member_is_gone)
{
	begin(true);
	one_stop(&one);
	call_all(0);
	end();
}

/* The thread sanitizer cannot follow a child that begins threads of its own, and that of addresses
 * does not carry its own locks over a fork: the plain build runs these. */
#if !defined(__SANITIZE_THREAD__) && !defined(__SANITIZE_ADDRESS__)

/* In the child everything is refused, and ending what it inherited ends nothing. */
static void call_in_child(bool remote)
{
	int status = -1;
	pid_t child;

	if (BLX_TEST_IS_EMULATED) {
		cr_skip_test("qemu 7.2 may abort if a child begins a thread");
	}
	begin(remote);
	env.node = one.node;
	child = fork();
	if (child == 0) {
		watch_over(STATE_S / 2);
		call_all(BLX_EFORK);
		calling = "ending what was made";
		empty();
		blx_client_free(one.remote);
		blx_node_free(one.node);
		_exit(faults != 0);
	}
	cr_assert_eq(waitpid(child, &status, 0), child);
	cr_assert_eq(status, 0);
	(void)one_put(&one, "/states/a", "2"); /* the parent's goes on */
	cr_assert_gt(blx_lease_left_ms(env.lease), 0);
	env.node = NULL;
	end();
}

Test(states, of_a_member_in_a_forked_child)
{
	call_in_child(false);
}

Test(states, of_a_handle_in_a_forked_child)
{
	call_in_child(true);
}

#endif
