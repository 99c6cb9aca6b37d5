/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The life of a member: whenever a call is made, it returns; whatever stands still, a stop ends.
 * That every function bears every state is in test_states.c.
 */
#include "cluster/embed/node.h"
#include "one_fixture.h"
#include "support/test.h"
#include "core/os/monotonic.h"

#include <dirent.h>
#include <poll.h>
#include <sched.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* ---- modules ----------------------------------------------------------------- */

typedef int (*create_fn)(const blx_node_opts *opts, blx_node **ret_node, blx_error *error);

static void check_modules(create_fn create, const char *modules, bool has_services)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	char *text = NULL;

	one_stop(&one);
	opts.data_dir = one.data_dir;
	opts.election_timeout_ms = 50;
	if (!has_services) {
		opts.flags = BLX_NODE_SERVICES;
		cr_assert_eq(create(&opts, &one.node, &one.error), BLX_ENOSYS);
		cr_assert_not_null(strstr(one.error.message, "libblixard-service"));
		opts.flags = 0;
	}
	cr_assert_eq(create(&opts, &one.node, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_node_start(one.node, &one.error), 0, "%s", one.error.message);
	one.client = blx_node_client(one.node);
	cr_assert_eq(blx_put(one.client, "/a", "1", 1, NULL, NULL, &one.error), 0);
	cr_assert_eq(blx_status(one.client, 0, &text, &one.error), 0, "%s", one.error.message);
	cr_assert_not_null(strstr(text, modules), "%s", text);
	blx_free(text);
	cr_assert_eq(blx_health_get(one.client, 0, &text, &one.error), 0, "%s", one.error.message);
	cr_assert_not_null(strstr(text, "Healthy"), "%s", text);
	blx_free(text);
}

Test(life, a_member_has_the_modules_of_the_call_that_created_it, .init = begin, .fini = end)
{
	check_modules(blx_node_create_store_only, "\"modules\":[]", false);
	check_modules(blx_node_create_with_migration, "\"modules\":[\"migration\"]", false);
	check_modules(
		blx_node_create_with_services, "\"modules\":[\"migration\",\"service\"]", true);
	check_modules(blx_node_create, "\"modules\":[\"migration\",\"service\"]", true);
}

/* ---- the host's loop --------------------------------------------------------- */

static void begin_host(void)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	one_init(&one, false);
	one_stop(&one);
	opts.data_dir = one.data_dir;
	opts.election_timeout_ms = 50;
	opts.flags = BLX_NODE_HOST_LOOP;
	cr_assert_eq(blx_node_create(&opts, &one.node, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_node_start(one.node, &one.error), 0, "%s", one.error.message);
	one.client = blx_node_client(one.node);
}

Test(life, a_blocking_call_of_the_thread_that_started_the_loop_is_refused, .init = begin_host,
	.fini = end)
{
	cr_assert_eq(blx_put(one.client, "/a", "1", 1, NULL, NULL, &one.error), BLX_EINVAL);
	cr_assert_eq(one_process(&one), 0);
	cr_assert_eq(blx_put(one.client, "/a", "1", 1, NULL, NULL, &one.error), BLX_EINVAL);
}

Test(life, a_member_without_services_hands_nothing_over, .init = begin_host, .fini = end)
{
	cr_assert_eq(blx_node_hand_over(NULL, &one.error), BLX_EINVAL);
	cr_assert_eq(blx_node_hand_over(one.node, &one.error), 0);
	cr_assert_eq(one_process(&one), 0); /* it still runs */
}

static void *put_shortly(void *data)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	int *code = data;

	opts.timeout_ms = 100;
	*code = blx_put(one.client, "/a", "1", 1, &opts, NULL, &one.error);
	return NULL;
}

Test(life, a_deadline_holds_where_the_host_does_not_process, .init = begin_host, .fini = end)
{
	int64_t since = blx__monotonic_ms();
	pthread_t thread;
	int code = 0;

	cr_assert_eq(pthread_create(&thread, NULL, put_shortly, &code), 0);
	cr_assert_eq(pthread_join(thread, NULL), 0);
	cr_assert_eq(code, BLX_ETIMEOUT);
	cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_lt(blx__monotonic_ms() - since, 5000);
}

static void count(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)code;
	(void)error;
	(void)revision;
	(void)atomic_fetch_add((atomic_int *)data, 1);
}

static void keep_code(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)revision;
	cr_assert_eq(error->code, code);
	*(int *)data = code;
}

Test(life, a_call_that_is_canceled_ends_in_the_hosts_loop, .init = begin_host, .fini = end)
{
	blx_op *op = NULL;
	int code = 1;

	cr_assert_eq(blx_put_async(one.client, "/a", "1", 1, NULL, keep_code, &code, &op, NULL), 0);
	blx_op_cancel(op);
	blx_op_free(op);
	cr_assert_eq(code, 1);
	while (code == 1) {
		(void)one_process(&one);
	}
	cr_assert_eq(code, BLX_ECANCELED);
}

/* Only a revocation ends such a lease during a test. */
static const blx_lease_opts for_long = {
	.size = sizeof for_long, .ttl_ms = 10 * ONE_LONG_MS, .timeout_ms = ONE_LONG_MS};

static int acquire(blx_client *client, void *data, blx_error *error)
{
	return blx_lock_acquire(client, "l", &for_long, data, error);
}

static int hold(blx_client *client, void *data, blx_error *error)
{
	return blx_lease_hold(client, &for_long, data, error);
}

static int function_code;

static void on_function_ended(int code, const blx_error *error, void *data)
{
	(void)error;
	(void)data;
	function_code = code;
}

static void run_beside_the_loop(blx_async_fn fn, void *data)
{
	function_code = 1;
	cr_assert_eq(blx_async(one.client, fn, on_function_ended, data, NULL, NULL), 0);
	while (function_code == 1) {
		(void)one_process(&one);
	}
	cr_assert_eq(function_code, 0);
}

Test(life, a_lock_that_is_freed_in_the_hosts_loop_is_released, .init = begin_host, .fini = end)
{
	blx_lock *lock = NULL;

	for (int i = 0; i < 2; i++) {
		run_beside_the_loop(acquire, &lock);
		blx_lock_free(lock);
	}
}

static int hold_briefly(blx_client *client, void *data, blx_error *error)
{
	blx_lease_opts opts = {.size = sizeof opts, .ttl_ms = 300, .timeout_ms = ONE_LONG_MS};

	return blx_lease_hold(client, &opts, data, error);
}

Test(life, a_lease_is_lost_while_the_hosts_loop_is_blocked, .init = begin_host, .fini = end)
{
	struct pollfd fd = {.events = POLLIN};
	blx_lease *lease = NULL;

	run_beside_the_loop(hold_briefly, &lease);
	fd.fd = blx_lease_fd(lease);
	cr_assert_eq(poll(&fd, 1, ONE_LONG_MS), 1);
	cr_assert_eq(blx_lease_left_ms(lease), 0);
	blx_lease_free(lease);
}

Test(life, a_lease_is_freed_in_the_hosts_loop_during_its_renewal, .init = begin_host, .fini = end)
{
	blx_lease *lease = NULL;
	int64_t since;

	run_beside_the_loop(hold_briefly, &lease);
	while (blx_lease_left_ms(lease) > 150) { /* then the renewal waits for the loop */
		(void)poll(NULL, 0, 10);
	}
	since = blx__monotonic_ms();
	blx_lease_free(lease);
	cr_assert_lt(blx__monotonic_ms() - since, ONE_LONG_MS);
}

static char warning[1024];

static void keep_warning(int level, const char *component, const char *message, void *data)
{
	if (strcmp(component, "lease") == 0) {
		(void)snprintf(warning, sizeof warning, "%s", message);
	}
}

Test(life, a_lease_that_cannot_be_revoked_is_named_in_the_log, .fini = end)
{
	blx_lease *lease = NULL;
	char remedy[64];

	blx_log_set(BLX_LOG_WARN, keep_warning, NULL);
	begin();
	cr_assert_eq(hold(one.client, &lease, &one.error), 0);
	blx_lease_free(lease);
	cr_assert_eq(hold(one.client, &lease, &one.error), 0);
	cr_assert_eq(blx_lease_revoke(one.client, blx_lease_id(lease), ONE_LONG_MS, NULL), 0);
	blx_lease_free(lease);
	cr_assert_str_eq(warning, "");

	cr_assert_eq(hold(one.client, &lease, &one.error), 0);
	(void)snprintf(remedy, sizeof remedy, "blixard lease revoke %016llx",
		(unsigned long long)blx_lease_id(lease));
	cr_assert_eq(blx_node_stop(one.node, 0, &one.error), 0);
	blx_lease_free(lease);
	cr_assert_not_null(strstr(warning, remedy), "%s", warning);
}

Test(life, a_stopped_member_knows_no_leader, .init = begin, .fini = end)
{
	blx_node_state state = BLX_NODE_STATE_INIT;

	cr_assert_eq(blx_node_state_get(one.node, &state), 0);
	cr_assert(state.is_leader);
	cr_assert_eq(blx_node_stop(one.node, 0, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_node_state_get(one.node, &state), 0);
	cr_assert_not(state.is_leader);
	cr_assert_str_eq(state.leader, "");
}

static void stop_in_callback(int code, const blx_error *error, uint64_t revision, void *data)
{
	int *ret = data;

	(void)error;
	(void)revision;
	cr_assert_eq(code, 0);
	cr_assert_eq(blx_node_stop(one.node, 1000, NULL), BLX_EINVAL);
	cr_assert_eq(blx_node_process(one.node), BLX_EINVAL);
	*ret = blx_node_stop_begin(one.node, 60000, NULL);
}

Test(life, a_stop_that_was_begun_is_driven_by_the_hosts_loop, .init = begin_host, .fini = end)
{
	int begun = 1;
	int rv;

	cr_assert_eq(blx_put_async(one.client, "/a", "1", 1, NULL, stop_in_callback, &begun, NULL,
			     &one.error),
		0, "%s", one.error.message);
	do {
		rv = one_process(&one);
	} while (rv == 0);
	cr_assert_eq(begun, 0);
	cr_assert_eq(rv, BLX_NODE_ENDED);
	cr_assert_eq(blx_node_process(one.node), BLX_NODE_ENDED);
	cr_assert_eq(blx_node_stop(one.node, 0, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_node_stop(one.node, 0, &one.error), BLX_EINVAL);
	cr_assert_eq(blx_put(one.client, "/a", "1", 1, NULL, NULL, &one.error), BLX_EUNAVAILABLE);
}

struct stop {
	sem_t release; /* lets the function of blx_async() return */
	sem_t told;
	int functions_ended;
	int functions_before_stop;
	int calls;
	int code;
};

static void stop_init(struct stop *stop)
{
	*stop = (struct stop){.code = 1};
	cr_assert_eq(sem_init(&stop->release, 0, 0), 0);
	cr_assert_eq(sem_init(&stop->told, 0, 0), 0);
}

static int wait_for_release(blx_client *client, void *data, blx_error *error)
{
	return sem_wait(&((struct stop *)data)->release);
}

static void on_released(int code, const blx_error *error, void *data)
{
	((struct stop *)data)->functions_ended++;
}

static void on_stopped(int code, const blx_error *error, void *data)
{
	struct stop *stop = data;

	stop->functions_before_stop = stop->functions_ended;
	stop->calls++;
	stop->code = code == error->code ? code : 1;
	(void)sem_post(&stop->told);
}

/* If a call waited for the function, this thread would never release it. */
Test(life, an_asynchronous_stop_ends_after_the_functions_and_blocks_no_turn, .init = begin_host,
	.fini = end)
{
	int64_t since = blx__monotonic_ms();
	struct stop stop;

	stop_init(&stop);
	cr_assert_eq(blx_async(one.client, wait_for_release, on_released, &stop, NULL, NULL), 0);
	cr_assert_eq(blx_node_stop_async(one.node, 0, NULL, NULL, NULL), BLX_EINVAL);
	cr_assert_eq(blx_node_stop_async(one.node, ONE_LONG_MS, on_stopped, &stop, NULL), 0);
	cr_assert_eq(blx_node_stop_async(one.node, 0, on_stopped, &stop, NULL), BLX_EINVAL);
	while (blx__monotonic_ms() - since < 200) {
		cr_assert_eq(one_process(&one), 0);
	}
	cr_assert_eq(stop.calls, 0);
	(void)sem_post(&stop.release);
	while (one_process(&one) == 0) {
		cr_assert_eq(stop.calls, 0);
	}
	cr_assert_eq(stop.calls, 1);
	cr_assert_eq(stop.code, 0);
	cr_assert_eq(stop.functions_before_stop, 1);
}

Test(life, an_asynchronous_stop_reports_a_function_that_hangs_and_the_free_does_not_wait,
	.init = begin_host)
{
	static struct stop stop; /* the function outlives the test */
	int64_t since;

	stop_init(&stop);
	cr_assert_eq(blx_async(one.client, wait_for_release, on_released, &stop, NULL, NULL), 0);
	cr_assert_eq(blx_node_stop_async(one.node, 100, on_stopped, &stop, NULL), 0);
	while (one_process(&one) == 0) {
	}
	cr_assert_eq(stop.code, BLX_ETIMEOUT);
	since = blx__monotonic_ms();
	blx_node_free(one.node);
	cr_assert_lt(blx__monotonic_ms() - since, 4000); /* a wait would take the default of 5 s */
	dirs_finish(&one.dirs);
}

Test(life, a_member_with_a_thread_stops_asynchronously_once_it_runs, .init = begin, .fini = end)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	struct stop stop;

	stop_init(&stop);
	one_stop(&one);
	opts.data_dir = one.data_dir;
	cr_assert_eq(blx_node_create(&opts, &one.node, NULL), 0);
	cr_assert_eq(blx_node_stop_async(one.node, 0, on_stopped, &stop, NULL), BLX_EUNAVAILABLE);
	cr_assert_eq(blx_node_start(one.node, NULL), 0);
	cr_assert_eq(blx_node_stop_async(one.node, ONE_LONG_MS, on_stopped, &stop, NULL), 0);
	cr_assert_eq(sem_wait(&stop.told), 0);
	blx_node_free(one.node);
	one.node = NULL;
	cr_assert_eq(stop.code, 0);
	cr_assert_eq(stop.calls, 1);
}

static atomic_bool host_over;

static void *host(void *data)
{
	int *rv = data;

	do {
		*rv = one_process(&one);
	} while (*rv == 0 && !atomic_load(&host_over));
	return NULL;
}

Test(life, another_thread_stops_what_the_hosts_loop_runs, .init = begin_host, .fini = end)
{
	pthread_t thread;
	int rv = 0;

	cr_assert_eq(pthread_create(&thread, NULL, host, &rv), 0);
	while (blx_put(one.client, "/a", "1", 1, NULL, NULL, &one.error) != 0) {
		/* Until that thread is the loop's. */
	}
	cr_assert_eq(blx_node_stop(one.node, 60000, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(pthread_join(thread, NULL), 0);
	cr_assert_eq(rv, BLX_NODE_ENDED);
}

/* ---- callbacks ------------------------------------------------------------------ */

struct told {
	sem_t done;
};

static void destroy_in_callback(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)code;
	(void)error;
	(void)revision;
	blx_node_free(one.node);
	blx_client_free(one.client);
	(void)sem_post(&((struct told *)data)->done);
}

Test(life, what_is_destroyed_in_its_own_callback_goes_on, .init = begin, .fini = end)
{
	struct told told;

	(void)sem_init(&told.done, 0, 0);
	cr_assert_eq(blx_put_async(one.client, "/a", "1", 1, NULL, destroy_in_callback, &told, NULL,
			     &one.error),
		0);
	(void)sem_wait(&told.done);
	cr_assert_eq(blx_put(one.client, "/a", "1", 1, NULL, NULL, &one.error), 0);
}

static void close_in_callback(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)code;
	(void)error;
	(void)revision;
	blx_client_free(one.remote);
	(void)sem_post(&((struct told *)data)->done);
}

Test(life, a_handle_that_is_closed_in_its_own_callback_goes_on, .fini = end)
{
	struct told told;

	one_init(&one, true);
	(void)sem_init(&told.done, 0, 0);
	cr_assert_eq(blx_put_async(one.remote, "/a", "1", 1, NULL, close_in_callback, &told, NULL,
			     &one.error),
		0);
	(void)sem_wait(&told.done);
	cr_assert_eq(blx_put(one.remote, "/a", "1", 1, NULL, NULL, &one.error), 0);
}

/* ---- exactly once --------------------------------------------------------------- */

struct puts {
	atomic_int taken;
	atomic_int told;
	atomic_bool over;
};

static void *put_and_put(void *data)
{
	struct puts *puts = data;
	blx_error error = BLX_ERROR_INIT;
	int rv;

	while (!atomic_load(&puts->over)) {
		rv = blx_put_async(
			one.client, "/a", "1", 1, NULL, count, &puts->told, NULL, &error);
		if (rv == 0) {
			(void)atomic_fetch_add(&puts->taken, 1);
		} else if (rv != BLX_EBUSY) {
			cr_assert_eq(rv, BLX_EUNAVAILABLE, "%s", error.message);
			cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED);
			break;
		}
	}
	return NULL;
}

Test(life, what_comes_while_it_stops_is_told_once_or_refused)
{
	pthread_t threads[3];
	int rounds;
	size_t i;

	one_init(&one, false);
	for (rounds = 0; rounds < 20; rounds++) {
		struct puts puts = {0};

		for (i = 0; i < 3; i++) {
			cr_assert_eq(pthread_create(&threads[i], NULL, put_and_put, &puts), 0);
		}
		while (atomic_load(&puts.taken) < 10) {
			(void)sched_yield();
		}
		cr_assert_eq(
			blx_node_stop(one.node, 60000, &one.error), 0, "%s", one.error.message);
		for (i = 0; i < 3; i++) {
			cr_assert_eq(pthread_join(threads[i], NULL), 0);
		}
		cr_assert_eq(atomic_load(&puts.taken), atomic_load(&puts.told));
		blx_node_free(one.node);
		one_start(&one);
		one.client = blx_node_client(one.node);
	}
	one_finish(&one);
}

/* ---- a deadline for stopping ------------------------------------------------------- */

static sem_t released;

static void work_wait(struct blx__work *work)
{
	(void)work;
	while (sem_wait(&released) != 0) {
		/* A signal came. */
	}
}

static void work_nothing(struct blx__work *work)
{
	(void)work;
}

/* It outlives the member. */
static struct blx__work stuck = {.run = work_wait, .done = work_nothing};
static struct blx__post stick_post;

static void stick_disk(struct blx__post *post)
{
	blx__env_submit(((blx_node *)post->data)->env, BLX__QUEUE_DISK, &stuck);
}

Test(life, a_disk_that_does_not_answer_holds_no_stop)
{
	atomic_int told = 0;
	int64_t since;

	one_init(&one, false);
	(void)sem_init(&released, 0, 0);
	(void)one_put(&one, "/a", "1");
	blx__post_init(&stick_post, stick_disk, one.node);
	blx__env_post(one.node->env, &stick_post);
	cr_assert_eq(blx_put_async(one.client, "/a", "2", 1, NULL, count, &told, NULL, NULL), 0);
	since = blx__monotonic_ms();
	cr_assert_eq(blx_node_stop(one.node, 300, &one.error), BLX_ETIMEOUT);
	cr_assert_lt(blx__monotonic_ms() - since, 300 + 700);
	cr_assert(strstr(one.error.message, "writes to the disk") != NULL, "%s", one.error.message);
	cr_assert_eq(atomic_load(&told), 1);
	cr_assert_eq(blx_put(one.client, "/a", "3", 1, NULL, NULL, &one.error), BLX_EUNAVAILABLE);
	blx_node_free(one.node);
	(void)sem_post(&released); /* the disk answers in the end */
	one.node = NULL;
	dirs_finish(&one.dirs);
}

/* More than a session takes. */
#define MANY 3000

static sem_t written;
static atomic_int failures;

static void on_written(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)error;
	(void)revision;
	(void)data;
	(void)atomic_fetch_add(&failures, code != 0);
	(void)sem_post(&written);
}

static int put_one_of_many(blx_client *client)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;

	opts.timeout_ms = ONE_LONG_MS;
	return blx_put_async(client, "/a", "1", 1, &opts, on_written, NULL, NULL, NULL);
}

/* The member and a client of its socket, each with a handle for MANY writes. */
static void many_begin(blx_client **ret_remote)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_client_opts client_opts = BLX_CLIENT_OPTS_INIT;
	char address[192];

	one_init(&one, false);
	one_stop(&one);
	opts.data_dir = one.data_dir;
	opts.socket_path = one.socket_path;
	opts.election_timeout_ms = 50;
	opts.writes_max = MANY;
	cr_assert_eq(blx_node_create(&opts, &one.node, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_node_start(one.node, &one.error), 0, "%s", one.error.message);
	one.client = blx_node_client(one.node);
	client_opts.writes_max = MANY;
	(void)snprintf(address, sizeof address, "unix:%s", one.socket_path);
	cr_assert_eq(blx_client_open(address, &client_opts, ret_remote, &one.error), 0, "%s",
		one.error.message);
}

Test(life, a_handle_has_as_many_writes_under_way_as_it_asked_for, .fini = end)
{
	unsigned i;

	many_begin(&one.remote);
	(void)one_put(&one, "/a", "1");
	(void)sem_init(&written, 0, 0);
	(void)sem_init(&released, 0, 0);
	blx__post_init(&stick_post, stick_disk, one.node);
	blx__env_post(one.node->env, &stick_post);

	for (i = 0; i < MANY; i++) {
		cr_assert_eq(put_one_of_many(one.client), 0);
		cr_assert_eq(put_one_of_many(one.remote), 0);
	}
	cr_assert_eq(put_one_of_many(one.client), BLX_EBUSY);
	cr_assert_eq(put_one_of_many(one.remote), BLX_EBUSY);
	(void)sem_post(&released);

	for (i = 0; i < 2 * MANY; i++) {
		(void)sem_wait(&written);
	}
	cr_assert_eq(atomic_load(&failures), 0);
}

Test(life, a_handle_for_too_many_writes_is_refused, .init = begin, .fini = end)
{
	blx_client_opts opts = BLX_CLIENT_OPTS_INIT;
	blx_client *client = NULL;
	char address[192];

	(void)snprintf(address, sizeof address, "unix:%s", one.socket_path);
	opts.writes_max = BLX_WRITES_MAX + 1;
	cr_assert_eq(blx_client_open(address, &opts, &client, &one.error), BLX_EINVAL);
	cr_assert_not_null(strstr(one.error.message, "16384"), "%s", one.error.message);
	cr_assert_null(client);
}

static sem_t called;

static void function_waits(blx_incoming *request, void *data)
{
	(void)data;
	(void)sem_post(&called);
	while (sem_wait(&released) != 0) {
		/* A signal came. */
	}
	blx_incoming_answer(request, NULL, 0);
}

static void *call_it(void *data)
{
	blx_call_opts opts = BLX_CALL_OPTS_INIT;
	size_t len = 0;
	int *code = data;
	void *answer = NULL;

	opts.timeout_ms = 100;
	*code = blx_call(one.client, "a", "wait", NULL, 0, &opts, &answer, &len, NULL);
	return NULL;
}

Test(life, a_callback_that_does_not_return_holds_no_stop_and_no_call)
{
	pthread_t thread;
	int64_t since;
	int code = 0;

	one_init(&one, false);
	(void)sem_init(&released, 0, 0);
	(void)sem_init(&called, 0, 0);
	(void)one_put(&one, "/a", "1");
	cr_assert_eq(blx_node_serve(one.node, "wait", function_waits, NULL, &one.error), 0);
	cr_assert_eq(pthread_create(&thread, NULL, call_it, &code), 0);
	(void)sem_wait(&called);
	cr_assert_eq(pthread_join(thread, NULL), 0);
	cr_assert_eq(code, BLX_ETIMEOUT);
	since = blx__monotonic_ms();
	cr_assert_eq(blx_node_stop(one.node, 200, &one.error), BLX_ETIMEOUT);
	cr_assert_lt(blx__monotonic_ms() - since, 200 + 1000);
	blx_node_free(one.node);
	(void)sem_post(&released);
	one.node = NULL;
	dirs_finish(&one.dirs);
}

/* ---- after a fork --------------------------------------------------------------------- */

/* No sanitizer carries its own locks over a fork: the plain build runs these. */
#if !defined(__SANITIZE_THREAD__) && !defined(__SANITIZE_ADDRESS__)

static void *put_all_the_time(void *data)
{
	while (!atomic_load((atomic_bool *)data)) {
		(void)one_put(&one, "/w", "1");
	}
	return NULL;
}

/* A thread of the parent's may have held a lock at the fork, and does not exist in the child. */
Test(life, what_a_child_inherited_in_the_middle_of_a_change_holds_it_up_nowhere, .fini = end)
{
	static atomic_bool stop;
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;
	pthread_t thread;
	unsigned i;

	one_init(&one, true);
	cr_assert_eq(blx_watch_open(one.remote, "/w", NULL, &watch, &one.error), 0);
	cr_assert_eq(pthread_create(&thread, NULL, put_all_the_time, &stop), 0);
	for (i = 0; i < 300; i++) {
		int status = -1;
		pid_t child = fork();

		cr_assert_geq(child, 0);
		if (child == 0) {
			(void)alarm(10);
			if (blx_watch_fd(watch) != BLX_EFORK ||
				blx_watch_next(watch, 0, &event, NULL) != BLX_EFORK) {
				_exit(1);
			}
			blx_watch_free(watch);
			_exit(0);
		}
		cr_assert_eq(waitpid(child, &status, 0), child);
		cr_assert_eq(status, 0, "%u: %d", i, status);
		(void)blx_watch_next(watch, 0, &event, NULL);
	}
	atomic_store(&stop, true);
	(void)pthread_join(thread, NULL);
	blx_watch_free(watch);
}

Test(life, a_child_that_cleans_up_leaves_the_member_as_it_was, .fini = end)
{
	char address[200];
	blx_client *another;
	int status = -1;
	pid_t child;

	one_init(&one, true);
	(void)one_put(&one, "/a", "1");
	child = fork();
	cr_assert_geq(child, 0);
	if (child == 0) {
		(void)alarm(20);
		blx_client_free(one.remote);
		if (blx_node_stop(one.node, 1000, NULL) != BLX_EFORK) {
			_exit(1);
		}
		blx_node_free(one.node);
		_exit(0);
	}
	cr_assert_eq(waitpid(child, &status, 0), child);
	cr_assert_eq(status, 0);
	cr_assert_eq(access(one.socket_path, F_OK), 0);
	(void)snprintf(address, sizeof address, "unix:%s", one.socket_path);
	cr_assert_eq(
		blx_client_open(address, NULL, &another, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_put(another, "/a", "2", 1, NULL, NULL, &one.error), 0);
	blx_client_free(another);
	(void)one_put(&one, "/a", "3");
}

#endif

/* ---- what a killed process left ---------------------------------------------------------- */

static bool has_saves(void)
{
	DIR *dir = opendir(one.data_dir);
	const struct dirent *entry;
	bool found = false;

	while ((entry = readdir(dir)) != NULL) {
		found = found || strncmp(entry->d_name, "save-", 5) == 0;
	}
	(void)closedir(dir);
	return found;
}

Test(life, files_made_for_clients_do_not_outlive_a_killed_member, .init = begin, .fini = end)
{
	char path[256];
	FILE *file;

	one_stop(&one);
	(void)snprintf(path, sizeof path, "%s/save-ec96de28746fed47.db", one.data_dir);
	file = fopen(path, "w");
	cr_assert_not_null(file);
	(void)fclose(file);
	cr_assert(has_saves());
	one_start(&one);
	cr_assert(!has_saves());
}

static unsigned count_descriptors(void)
{
	DIR *dir = opendir("/proc/self/fd");
	unsigned count = 0;

	cr_assert_not_null(dir);
	while (readdir(dir) != NULL) {
		count++;
	}
	(void)closedir(dir);
	return count;
}

Test(life, a_member_that_fails_after_it_has_opened_its_log_closes_it, .init = begin, .fini = end)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_node *node = NULL;
	char path[512];
	char moved[512];
	unsigned before;

	one_stop(&one);
	(void)snprintf(path, sizeof path, "%s/snapshots", one.data_dir);
	(void)snprintf(moved, sizeof moved, "%s/moved", one.data_dir);
	cr_assert_eq(rename(path, moved), 0);
	cr_assert_eq(symlink("nowhere", path), 0);
	opts.data_dir = one.data_dir;
	before = count_descriptors();
	cr_assert_neq(blx_node_create(&opts, &node, &one.error), 0);
	cr_assert_not_null(strstr(one.error.message, "snapshots"), "%s", one.error.message);
	cr_assert_eq(count_descriptors(), before);
}

/* ---- the user of a data directory ---------------------------------------------- */

#define OTHER_UID 4242

static void give(uid_t uid, const char *name)
{
	char command[256];

	(void)snprintf(
		command, sizeof command, "chown -R %u '%s/%s'", (unsigned)uid, one.data_dir, name);
	cr_assert_eq(system(command), 0);
}

static int try_to_create(void)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	blx_node *node = NULL;
	int rv;

	opts.data_dir = one.data_dir;
	rv = blx_node_create(&opts, &node, &one.error);
	blx_node_free(node);
	return rv;
}

/* Without root, no file can be given away. */
Test(life, root_runs_the_member_of_another_user_but_does_not_change_it_offline, .init = begin,
	.fini = end)
{
	one_stop(&one);
	if (geteuid() != 0) {
		return;
	}
	cr_assert_eq(chown(one.data_dir, OTHER_UID, (gid_t)-1), 0);
	cr_assert_eq(try_to_create(), 0, "the files are root's: %s", one.error.message);

	give(OTHER_UID, ".");
	cr_assert_eq(try_to_create(), 0, "it may drop root: %s", one.error.message);
	one_says(&one, blx_node_rebuild(one.data_dir, BLX_REBUILD_FORCE, &one.error), BLX_EPERM,
		"run this as that user");

	give(0, "wal/wal.mark");
	cr_assert_neq(blx_node_rebuild(one.data_dir, BLX_REBUILD_FORCE, &one.error), BLX_EPERM,
		"root has run it before: %s", one.error.message);
}

Test(life, root_reads_the_key_of_another_user_but_makes_none, .init = begin, .fini = end)
{
	char pin[BLX_PIN_SIZE];
	char key[256];

	one_stop(&one);
	if (geteuid() != 0) {
		return;
	}
	cr_assert_eq(blx_node_key(one.data_dir, pin, &one.error), 0, "%s", one.error.message);
	give(OTHER_UID, ".");
	cr_assert_eq(blx_node_key(one.data_dir, pin, &one.error), 0, "%s", one.error.message);

	(void)snprintf(key, sizeof key, "%s/key.pem", one.data_dir);
	cr_assert_eq(unlink(key), 0);
	one_says(&one, blx_node_key(one.data_dir, pin, &one.error), BLX_EPERM,
		"run this as that user");
	cr_assert_neq(access(key, F_OK), 0);
}

Test(life, a_member_that_cannot_read_a_file_of_root_names_the_remedy, .init = begin, .fini = end)
{
	int rv;

	one_stop(&one);
	if (geteuid() != 0) {
		return;
	}
	give(OTHER_UID, "..");
	give(0, "wal");
	cr_assert_eq(seteuid(OTHER_UID), 0);
	rv = try_to_create();
	cr_assert_eq(seteuid(0), 0);
	one_says(&one, rv, BLX_EPERM, "back to uid 4242 with \"chown -R\"");
}
