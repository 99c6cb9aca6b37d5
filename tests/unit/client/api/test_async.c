/* SPDX-License-Identifier: Apache-2.0 */
/* Functions of the program on threads of the library: blx_async(). */
#include "client/handle/task.h"
#include "one_fixture.h"
#include "support/test.h"

#include <poll.h>
#include <sched.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/* One call of blx_async() and what became of it. */
struct run {
	sem_t ended;
	atomic_int told;
	int code;
	char message[BLX_ERROR_MESSAGE_SIZE];
	blx_op *op;
	sem_t begun; /* for functions that wait for something else than the library */
	sem_t released;
	int second; /* code of a second call */
};

static void run_init(struct run *run)
{
	*run = (struct run){.code = 1, .second = 1};
	(void)sem_init(&run->ended, 0, 0);
	(void)sem_init(&run->begun, 0, 0);
	(void)sem_init(&run->released, 0, 0);
}

static void run_finish(struct run *run)
{
	blx_op_free(run->op);
	(void)sem_destroy(&run->ended);
	(void)sem_destroy(&run->begun);
	(void)sem_destroy(&run->released);
}

static void wait_for(sem_t *sem)
{
	while (sem_wait(sem) != 0) {
		/* A signal came. */
	}
}

static void on_end(int code, const blx_error *error, void *data)
{
	struct run *run = data;

	run->code = code;
	cr_assert_eq(error->code, code < 0 ? code : 0);
	memcpy(run->message, error->message, sizeof run->message);
	(void)atomic_fetch_add(&run->told, 1);
	(void)sem_post(&run->ended);
}

static void start(struct run *run, blx_async_fn fn)
{
	cr_assert_eq(blx_async(one.client, fn, on_end, run, &run->op, &one.error), 0, "%s",
		one.error.message);
}

static void wait_until_it_waits(struct run *run)
{
	while (!blx__task_waits(run->op)) {
		(void)sched_yield();
	}
}

/* ---- running ------------------------------------------------------------------------ */

static int put_two(blx_client *client, void *data, blx_error *error)
{
	int rv = blx_put(client, "/a", "1", 1, NULL, NULL, error);

	((struct run *)data)->second = blx_put(client, "/b", "1", 1, NULL, NULL, NULL);
	return rv;
}

static void on_end_inside(int code, const blx_error *error, void *data)
{
	/* As in any callback: this is the loop's thread. */
	cr_assert_eq(blx_put(one.client, "/c", "1", 1, NULL, NULL, NULL), BLX_EINVAL);
	on_end(code, error, data);
}

Test(async, function_makes_blocking_calls_and_its_callback_is_the_loops, .init = begin, .fini = end)
{
	struct run run;

	run_init(&run);
	cr_assert_eq(blx_async(one.client, put_two, on_end_inside, &run, NULL, &one.error), 0);
	wait_for(&run.ended);
	cr_assert_eq(run.code, 0);
	cr_assert_eq(run.second, 0);
	run_finish(&run);
}

static int fail_plainly(blx_client *client, void *data, blx_error *error)
{
	(void)client;
	(void)data;
	(void)error;
	return BLX_EFAILED;
}

static int fail_and_go_on(blx_client *client, void *data, blx_error *error)
{
	(void)data;
	return blx_get(client, "/none", NULL, &(blx_value *){NULL}, NULL, error) == BLX_ENOENT ? 7
											       : 0;
}

Test(async, callback_has_the_functions_code_and_a_fitting_error, .init = begin, .fini = end)
{
	struct run run;

	run_init(&run);
	start(&run, fail_plainly);
	wait_for(&run.ended);
	cr_assert_eq(run.code, BLX_EFAILED);
	cr_assert_neq(run.message[0], '\0');
	blx_op_free(run.op);
	start(&run, fail_and_go_on);
	wait_for(&run.ended);
	cr_assert_eq(run.code, 7);
	cr_assert_eq(run.message[0], '\0');
	run_finish(&run);
}

/* ---- status and health ---------------------------------------------------------------- */

static void on_json(int code, const blx_error *error, const char *json, void *data)
{
	struct run *run = data;

	cr_assert_eq(json != NULL, code == 0);
	(void)snprintf(
		run->message, sizeof run->message, "%s", json != NULL ? json : error->message);
	run->code = code;
	(void)sem_post(&run->ended);
}

static void ask_json(void)
{
	struct run run;

	run_init(&run);
	cr_assert_eq(blx_status_async(one.client, 0, on_json, &run, NULL, &one.error), 0);
	wait_for(&run.ended);
	cr_assert_eq(run.code, 0);
	cr_assert_not_null(strstr(run.message, "\"name\":\"a\""), "%s", run.message);
	(void)one_put(&one, "/a", "1"); /* there is a leader */
	cr_assert_eq(blx_health_get_async(one.client, 0, on_json, &run, NULL, &one.error), 0);
	wait_for(&run.ended);
	cr_assert_eq(run.code, 0, "%s", run.message);
	cr_assert_not_null(strstr(run.message, "Healthy"), "%s", run.message);
	cr_assert_eq(blx_status_async(one.client, 0, NULL, &run, NULL, &one.error), BLX_EINVAL);
	run_finish(&run);
}

Test(async, status_and_health_of_the_member_here, .init = begin, .fini = end)
{
	ask_json();
}

Test(async, status_and_health_by_the_socket, .init = begin_remote, .fini = end)
{
	ask_json();
}

/* ---- canceling ------------------------------------------------------------------------ */

static int wait_then_put_two(blx_client *client, void *data, blx_error *error)
{
	struct run *run = data;

	(void)sem_post(&run->begun);
	wait_for(&run->released);
	return put_two(client, data, error);
}

Test(async, cancel_ends_the_next_call_and_not_the_one_after, .init = begin, .fini = end)
{
	struct run run;

	run_init(&run);
	start(&run, wait_then_put_two);
	wait_for(&run.begun);
	blx_op_cancel(run.op);
	blx_op_cancel(run.op); /* does nothing */
	(void)sem_post(&run.released);
	wait_for(&run.ended);
	cr_assert_eq(run.code, BLX_ECANCELED);
	cr_assert_eq(run.second, 0);
	run_finish(&run);
}

static void on_no_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	(void)error;
	(void)event;
	(void)data;
	cr_assert_fail("%d", code);
}

static int watch_for_ever(blx_client *client, void *data, blx_error *error)
{
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch = NULL;
	int rv = blx_watch_open(client, "/never", NULL, &watch, error);

	if (rv != 0) {
		return rv;
	}
	rv = blx_watch_next(watch, BLX_FOREVER, &event, error);
	((struct run *)data)->second = blx_watch_next(watch, 1, &event, NULL);
	blx_watch_free(watch);
	return rv;
}

static void cancel_watch(void)
{
	struct run run;

	run_init(&run);
	start(&run, watch_for_ever);
	wait_until_it_waits(&run);
	blx_op_cancel(run.op);
	wait_for(&run.ended);
	cr_assert_eq(run.code, BLX_ECANCELED);
	run_finish(&run);
}

Test(async, cancel_ends_a_wait_for_an_event, .init = begin, .fini = end)
{
	cancel_watch();
}

Test(async, cancel_ends_a_wait_for_an_event_elsewhere, .init = begin_remote, .fini = end)
{
	cancel_watch();
}

static int watch_by_callback(blx_client *client, void *data, blx_error *error)
{
	struct run *run = data;
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_watch *watch = NULL;
	int rv;

	(void)sem_post(&run->begun);
	wait_for(&run->released);
	opts.on_event = on_no_event;
	rv = blx_watch_open(client, "/a", &opts, &watch, error);
	run->second = watch == NULL;
	return rv;
}

Test(async, watch_whose_opening_is_canceled_calls_nobody, .init = begin_remote, .fini = end)
{
	struct run run;

	run_init(&run);
	start(&run, watch_by_callback);
	wait_for(&run.begun);
	blx_op_cancel(run.op);
	(void)sem_post(&run.released);
	wait_for(&run.ended);
	cr_assert_eq(run.code, BLX_ECANCELED);
	cr_assert_eq(run.second, 1);
	(void)one_put(&one, "/a", "1");
	run_finish(&run);
}

#ifdef WITH_SYSTEMD
static int open_units(blx_client *client, void *data, blx_error *error)
{
	blx_units_opts opts = BLX_UNITS_OPTS_INIT;
	blx_units *units = NULL;

	(void)client;
	(void)data;
	opts.bus_address = "unix:path=/nonexistent/bus";
	return blx_units_open(&opts, &units, error);
}

Test(async, cancel_ends_a_wait_for_the_service_manager, .init = begin, .fini = end)
{
	struct run run;

	run_init(&run);
	start(&run, open_units);
	wait_until_it_waits(&run);
	blx_op_cancel(run.op);
	wait_for(&run.ended);
	cr_assert_eq(run.code, BLX_ECANCELED, "%s", run.message);
	run_finish(&run);
}
#endif

static int lock_it(blx_client *client, void *data, blx_error *error)
{
	blx_lease_opts opts = BLX_LEASE_OPTS_INIT;
	blx_lock *lock = NULL;
	int rv;

	(void)data;
	opts.timeout_ms = BLX_FOREVER;
	rv = blx_lock_acquire(client, "it", &opts, &lock, error);
	blx_lock_free(lock);
	return rv;
}

static size_t leases(void)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list *list = NULL;
	size_t count;

	opts.consistency = BLX_READ_LINEARIZABLE;
	cr_assert_eq(
		blx_list_children(blx_node_client(one.node), "/:leases", &opts, &list, &one.error),
		0, "%s", one.error.message);
	count = blx_list_count(list);
	blx_list_free(list);
	return count;
}

/* Begins to wait for a lock that another has, until it has a lease of its own and waits. */
static blx_lock *begin_to_lock(struct run *run)
{
	blx_lock *lock = NULL;

	cr_assert_eq(blx_lock_acquire(blx_node_client(one.node), "it", NULL, &lock, &one.error), 0,
		"%s", one.error.message);
	run_init(run);
	start(run, lock_it);
	while (leases() < 2) {
		(void)sched_yield();
	}
	wait_until_it_waits(run);
	return lock;
}

Test(async, lock_that_is_no_longer_wanted_leaves_no_lease, .init = begin, .fini = end)
{
	struct run run;
	blx_lock *lock = begin_to_lock(&run);

	blx_op_cancel(run.op);
	wait_for(&run.ended);
	cr_assert_eq(run.code, BLX_ECANCELED);
	cr_assert_eq(leases(), 1);
	blx_lock_free(lock);
	run_finish(&run);
}

/* ---- closing ------------------------------------------------------------------------- */

Test(async, closed_handle_ends_its_functions_and_lets_them_clean_up, .init = begin_remote,
	.fini = end)
{
	struct run run;
	blx_lock *lock = begin_to_lock(&run);

	blx_client_free(one.remote);
	one.remote = NULL;
	cr_assert_eq(atomic_load(&run.told), 1);
	cr_assert_eq(run.code, BLX_ECANCELED);
	cr_assert_eq(leases(), 1);
	blx_lock_free(lock);
	run_finish(&run);
}

static int watch_and_watch(blx_client *client, void *data, blx_error *error)
{
	(void)watch_for_ever(client, data, NULL);
	return watch_for_ever(client, data, error);
}

Test(async, so_many_functions_run_and_stopping_the_member_ends_all, .init = begin, .fini = end)
{
	static struct run runs[BLX_ASYNC_MAX];
	struct run more;
	size_t i;

	for (i = 0; i < BLX_ASYNC_MAX; i++) {
		run_init(&runs[i]);
		start(&runs[i], watch_and_watch);
	}
	run_init(&more);
	cr_assert_eq(blx_async(one.client, watch_and_watch, on_end, &more, &more.op, &one.error),
		BLX_EBUSY);
	cr_assert_null(more.op);
	blx_op_cancel(runs[0].op); /* ends the first watch of it, not the second */

	cr_assert_eq(blx_node_stop(one.node, ONE_LONG_MS, &one.error), 0, "%s", one.error.message);

	for (i = 0; i < BLX_ASYNC_MAX; i++) {
		cr_assert_eq(atomic_load(&runs[i].told), 1);
		cr_assert_lt(runs[i].code, 0);
		run_finish(&runs[i]);
	}
	cr_assert_eq(blx_async(one.client, watch_and_watch, on_end, &more, &more.op, &one.error),
		BLX_EUNAVAILABLE);
	run_finish(&more);
}

static int wait_plainly(blx_client *client, void *data, blx_error *error)
{
	struct run *run = data;

	(void)client;
	(void)error;
	(void)sem_post(&run->begun);
	wait_for(&run->released);
	return 0;
}

Test(async, function_that_does_not_return_holds_no_stop)
{
	struct run run;

	one_init(&one, false);
	run_init(&run);
	start(&run, wait_plainly);
	wait_for(&run.begun);
	/* The member itself must have stopped in this time, which takes writes to the disk. */
	cr_assert_eq(blx_node_stop(one.node, 3000, &one.error), BLX_ETIMEOUT);
	cr_assert_not_null(strstr(one.error.message, "blx_async()"), "%s", one.error.message);
	blx_node_free(one.node);
	one.node = NULL;
	cr_assert_eq(atomic_load(&run.told), 0);
	(void)sem_post(&run.released);
	wait_for(&run.ended);
	cr_assert_eq(run.code, 0);
	run_finish(&run);
	dirs_finish(&one.dirs);
}

static int stop_inside(blx_client *client, void *data, blx_error *error)
{
	(void)data;
	blx_client_free(client);
	blx_node_free(one.node);
	return blx_node_stop(one.node, 0, error);
}

Test(async, function_cannot_end_what_waits_for_it, .init = begin_remote, .fini = end)
{
	struct run run;

	one.client = blx_node_client(one.node);
	run_init(&run);
	start(&run, stop_inside);
	wait_for(&run.ended);
	cr_assert_eq(run.code, BLX_EINVAL);
	(void)one_put(&one, "/a", "1");
	run_finish(&run);
}

/* ---- the host's loop --------------------------------------------------------------- */

Test(async, host_with_a_loop_of_its_own_gets_the_callback_there, .fini = end)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;
	struct run run;

	one_init(&one, false);
	one_stop(&one);
	opts.data_dir = one.data_dir;
	opts.election_timeout_ms = 50;
	opts.flags = BLX_NODE_HOST_LOOP;
	cr_assert_eq(blx_node_create(&opts, &one.node, &one.error), 0, "%s", one.error.message);
	one.client = blx_node_client(one.node);
	run_init(&run);
	cr_assert_eq(blx_async(one.client, put_two, on_end, &run, NULL, NULL), BLX_EUNAVAILABLE);
	cr_assert_eq(blx_node_start(one.node, &one.error), 0, "%s", one.error.message);
	start(&run, put_two);
	while (atomic_load(&run.told) == 0) {
		(void)one_process(&one);
	}
	cr_assert_eq(run.code, 0, "%s", run.message);
	cr_assert_eq(run.second, 0);
	run_finish(&run);
}
