/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every public function that waits, in blx_async() against a member without a quorum:
 * blx_op_cancel() ends it soon. The table is written from the headers by states_table.py, so that a
 * new function is in it.
 */
#include "states.h"

#include "client/handle/task.h"
#include "one.h"
#include "support/test.h"
#include "core/os/monotonic.h"

#include <sched.h>
#include <semaphore.h>
#include <stdio.h>
#include <time.h>

/* So long that no call ends by itself while the test runs. */
const uint32_t timeout_ms_of_calls = 60000;

/* What a canceled call may take on a busy machine, including what it cleans up. */
#define QUICK_MS 5000

static struct one one;
static struct env env;
static int faults;

struct run {
	const struct call *call;
	blx_op *op;
	sem_t go;
	sem_t ended;
	int code;
	int outcome;
	char message[BLX_ERROR_MESSAGE_SIZE];
};

static void wait_for(sem_t *sem)
{
	while (sem_wait(sem) != 0) {
		/* A signal came. */
	}
}

static int make_call(blx_client *client, void *data, blx_error *error)
{
	struct run *run = data;

	wait_for(&run->go);
	env.client = client;
	env.error = error;
	return run->call->make(&env);
}

static void on_end(int code, const blx_error *error, void *data)
{
	struct run *run = data;

	run->code = code;
	run->outcome = error->outcome;
	(void)snprintf(run->message, sizeof run->message, "%s", error->message);
	(void)sem_post(&run->ended);
}

static bool has_ended(struct run *run)
{
	int posts = 0;

	(void)sem_getvalue(&run->ended, &posts);
	return posts > 0;
}

static bool has_promised_outcome(const struct call *call, bool before, int outcome)
{
	if (!call->writes) {
		return outcome == BLX_OUTCOME_NONE;
	}
	return outcome == BLX_OUTCOME_NOT_APPLIED || (!before && outcome == BLX_OUTCOME_UNKNOWN);
}

/* Cancels the call before it begins, or while it waits. */
static void cancel_one(const struct call *call, bool before)
{
	struct run run = {.call = call};
	int64_t since;

	(void)sem_init(&run.go, 0, 0);
	(void)sem_init(&run.ended, 0, 0);
	cr_assert_eq(blx_async(one.client, make_call, on_end, &run, &run.op, &one.error), 0, "%s",
		one.error.message);
	if (before) {
		blx_op_cancel(run.op);
	}
	(void)sem_post(&run.go);
	while (!before && !has_ended(&run) && !blx__task_waits(run.op)) {
		(void)sched_yield();
	}
	since = blx__monotonic_ms();
	blx_op_cancel(run.op);
	wait_for(&run.ended);
	blx_op_free(run.op);
	(void)sem_destroy(&run.go);
	(void)sem_destroy(&run.ended);
	if (run.code != BLX_ECANCELED) {
		(void)fprintf(stderr, "%s: canceled %s, and gave %s \"%.100s\"\n", call->name,
			before ? "before it began" : "while it waited", blx_err_name(run.code),
			run.message);
		faults++;
	}
	if (blx__monotonic_ms() - since > QUICK_MS) {
		(void)fprintf(stderr, "%s: ended %llu ms after it was canceled\n", call->name,
			(unsigned long long)(blx__monotonic_ms() - since));
		faults++;
	}
	if (!has_promised_outcome(call, before, run.outcome)) {
		(void)fprintf(stderr, "%s: canceled %s, and its outcome is %d\n", call->name,
			before ? "before it began" : "while it waited", run.outcome);
		faults++;
	}
}

static void cancel_all(bool remote)
{
	blx_client *client;
	unsigned count = 0;
	size_t i;

	one_init_lonely(&one, remote);
	client = blx_node_client(one.node); /* opens watches without a quorum */
	env = (struct env){.consistency = BLX_READ_LINEARIZABLE, .null = -1, .odd_struct = -1};
	cr_assert_eq(blx_record_create(BLX_RECORD_SERVICE, NULL, 0, &env.record, NULL), 0);
	cr_assert_eq(blx_record_create(BLX_RECORD_VM, NULL, 0, &env.vm, NULL), 0);
	cr_assert_eq(blx_place_model_create(&env.model), 0);
	cr_assert_eq(blx_txn_create(&env.txn), 0);
	cr_assert_eq(blx_txn_put(env.txn, "/a", "1", 1), 0);
	cr_assert_eq(blx_watch_open(client, "/a", NULL, &env.watch, &one.error), 0, "%s",
		one.error.message);
	cr_assert_eq(blx_cache_open(client, "/**", NULL, &env.cache, &one.error), 0, "%s",
		one.error.message);
	for (i = 0; i < calls_count; i++) {
		if (calls[i].needs_quorum || (calls[i].is_of_client && remote)) {
			cancel_one(&calls[i], true);
		}
		if (calls[i].needs_quorum) {
			cancel_one(&calls[i], false);
			count++;
		}
	}
	blx_cache_free(env.cache);
	blx_watch_free(env.watch);
	blx_txn_free(env.txn);
	blx_place_model_free(env.model);
	blx_record_free(env.record);
	blx_record_free(env.vm);
	one_finish(&one);
	cr_assert_eq(faults, 0);
	cr_assert_gt(count, 40);
}

Test(cancel, ends_every_call_of_a_member)
{
	cancel_all(false);
}

Test(cancel, ends_every_call_of_a_handle)
{
	cancel_all(true);
}

static int start_on_node(struct env *of)
{
	blx_service_opts opts = {.size = sizeof opts, .timeout_ms = 2 * QUICK_MS, .node = "a"};

	return blx_service_start(of->client, "web", &opts, of->error);
}

static int start_by_force(struct env *of)
{
	blx_service_opts opts = {.size = sizeof opts, .timeout_ms = 2 * QUICK_MS, .force = 1};

	return blx_service_start(of->client, "web", &opts, of->error);
}

static int start_vm_on_node(struct env *of)
{
	blx_vm_opts opts = {.size = sizeof opts, .timeout_ms = 2 * QUICK_MS, .node = "a"};

	return blx_vm_start(of->client, "guest", &opts, of->error);
}

/* With these options a call first reads something, and goes on if that fails. */
Test(cancel, is_not_used_up_by_a_read_whose_error_is_ignored)
{
	static const struct call starts[] = {
		{.name = "start on a node", .make = start_on_node, .writes = true},
		{.name = "start by force", .make = start_by_force, .writes = true},
		{.name = "start a VM on a node", .make = start_vm_on_node, .writes = true}};

	one_init_lonely(&one, true);
	for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
		cancel_one(&starts[i], true);
		cancel_one(&starts[i], false);
	}
	one_finish(&one);
	cr_assert_eq(faults, 0);
}
