/* SPDX-License-Identifier: Apache-2.0 */
/* Each invariant fails for a record or a step that breaks only that one. */
#include "store/record/rule/invariants.h"

#include "core/base/mem.h"
#include "store/record/job/args.h"
#include "support/test.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

/* ---- services ------------------------------------------------------------------- */

static struct blx__service before;
static struct blx__service after;

/* Both are the record of a service that runs on n1. */
static void begin_running(void)
{
	before = (struct blx__service){.owner = "n1",
		.seen_node = "n1",
		.seen = BLX_SERVICE_RUNNING,
		.epoch = 5,
		.stop_agreed = 100};
	after = before;
	cr_assert_null(blx__service_broken_invariant(&before, &after));
}

static void expect(const char *broken, const char *words)
{
	cr_assert_not_null(broken, "all hold, also \"%s\"", words);
	cr_assert_not_null(strstr(broken, words), "\"%s\" instead of \"%s\"", broken, words);
}

static void expect_record(const char *words)
{
	expect(blx__service_broken_invariant(NULL, &after), words);
	begin_running();
}

static void expect_step(const char *words)
{
	cr_assert_null(blx__service_broken_invariant(NULL, &before));
	cr_assert_null(blx__service_broken_invariant(NULL, &after));
	expect(blx__service_broken_invariant(&before, &after), words);
	begin_running();
}

static void add_left(const char *node)
{
	(void)snprintf(after.left[after.left_count++], BLX_NAME_SIZE, "%s", node);
}

static void add_receiver(const char *node, int64_t epoch)
{
	after.vm = 1;
	(void)snprintf(after.receiver, BLX_NAME_SIZE, "%s", node);
	after.receiver_epoch = epoch;
}

static void add_local_data(void)
{
	strcpy(before.data.path, "/srv/db");
	before.data_stamp = (struct blx__data_stamp){.id = 7, .serial = 3};
	strcpy(before.data_nodes[before.data_nodes_count++], "n1");
	after = before;
}

Test(invariants, the_data_of_a_service, .init = begin_running)
{
	add_local_data();
	strcpy(after.data_nodes[after.data_nodes_count++], "n2");
	expect_record("several current copies");
	add_local_data();
	strcpy(after.owner, "n2");
	strcpy(after.seen_node, "n2");
	after.seen = BLX_SERVICE_UNKNOWN;
	after.epoch++;
	expect_step("only if it has the data");
	add_local_data();
	after.data_stamp.id = 0;
	expect_step("keeps its stamp");
	add_local_data();
	after.data_stamp.serial--;
	expect_step("serial of a stamp");
}

Test(invariants, the_record_of_a_service, .init = begin_running)
{
	strcpy(after.seen_node, "n2");
	expect_record("reports of its owner");
	add_left("n2");
	expect_record("only a shared service");
	after.shared = 1;
	add_left("n2");
	cr_assert_null(blx__service_broken_invariant(NULL, &after));
	add_left("n2");
	expect_record("left a node once");
	after.shared = 1;
	add_left("n1");
	expect_record("never its owner");
	after.failures_before = 1;
	expect_record("failures");
	after.job_state = BLX__JOB_IDLE;
	after.shared = 1;
	expect_record("job is exclusive");
	after.job_state = BLX__JOB_IDLE;
	after.vm = 1;
	expect_record("no VM");
	after.vm = 1;
	after.epoch = 0;
	expect_record("only with a token");
}

Test(invariants, the_receiver_of_a_vm, .init = begin_running)
{
	add_receiver("n2", 6);
	cr_assert_null(blx__service_broken_invariant(NULL, &after));
	after.vm = 0;
	expect_record("only a VM has a receiver");
	add_receiver("n1", 6);
	expect_record("not its source");
	add_receiver("n2", 5);
	expect_record("the greater one");
	add_receiver("", 6);
	expect_record("only a receiver has a token");
}

static void move_to_n2(int64_t epoch, int seen)
{
	strcpy(after.owner, "n2");
	strcpy(after.seen_node, "n2");
	after.epoch = epoch;
	after.seen = seen;
}

Test(invariants, the_steps_of_a_service, .init = begin_running)
{
	after.epoch = 4;
	expect_step("never decreases");
	move_to_n2(6, BLX_SERVICE_UNKNOWN);
	after.stop_agreed = 50;
	cr_assert_null(blx__service_broken_invariant(&before, &after));
	move_to_n2(5, BLX_SERVICE_UNKNOWN);
	expect_step("under a greater token");
	move_to_n2(6, BLX_SERVICE_RUNNING);
	expect_step("has not reported yet");
	after.stop_agreed = 50;
	expect_step("stop timeout");
}

static void set_job_states(int from, int to)
{
	before.job_state = from;
	after.job_state = to;
}

Test(invariants, the_steps_of_a_jobs_service, .init = begin_running)
{
	set_job_states(BLX__JOB_NONE, BLX__JOB_IDLE);
	expect_step("belongs to a job");
	set_job_states(BLX__JOB_IDLE, BLX__JOB_NONE);
	expect_step("belongs to a job");
	set_job_states(BLX__JOB_CLAIMED, BLX__JOB_PENDING);
	expect_step("runs nowhere");
	set_job_states(BLX__JOB_FAILED, BLX__JOB_CLAIMED);
	expect_step("only a pending run");
	set_job_states(BLX__JOB_PENDING, BLX__JOB_SUCCEEDED);
	expect_step("has an outcome");
	set_job_states(BLX__JOB_LOST, BLX__JOB_SUCCEEDED);
	expect_step("which is final");
}

Test(invariants, a_step_that_breaks_a_service_aborts, .init = begin_running, .signal = SIGABRT)
{
	after.epoch = 4;
	blx__service_assert_step(&before, &after);
}

Test(invariants, a_broken_stored_service_aborts_nothing, .init = begin_running)
{
	before.failures_before = after.failures_before = 1;
	after.epoch = 4;
	blx__service_assert_step(&before, &after);
	cr_assert_not_null(blx__service_broken_invariant(&before, &after));
}

/* ---- the runs of a job ---------------------------------------------------------- */

static struct blx__job stored;
static struct blx__job job;

/* Both have run 2, which has failed, and run 3 on n1. */
static void begin_job(void)
{
	stored = (struct blx__job){.last_run = 3,
		.handled_until = 100,
		.runs_count = 2,
		.runs = {{.number = 2, .state = BLX__RUN_FAILED, .exit_status = 1},
			{.number = 3, .state = BLX__RUN_RUNNING, .node = "n1", .token = 7}}};
	job = stored;
	cr_assert_null(blx__job_broken_invariant(&stored, &job));
}

static void expect_job(const char *words)
{
	expect(blx__job_broken_invariant(NULL, &job), words);
	begin_job();
}

static void expect_job_step(const char *words)
{
	cr_assert_null(blx__job_broken_invariant(NULL, &stored));
	cr_assert_null(blx__job_broken_invariant(NULL, &job));
	expect(blx__job_broken_invariant(&stored, &job), words);
	begin_job();
}

Test(invariants, the_record_of_a_job, .init = begin_job)
{
	job.runs[0] = (struct blx__run){.number = 2, .state = BLX__RUN_STARTING};
	expect_job("one active run");
	job.runs[0].number = 3;
	expect_job("numbers of runs increase");
	job.last_run = 2;
	expect_job("up to last_run");
	job.runs[0].ending = BLX__RUN_STOPPED;
	expect_job("is being stopped");
	job.runs[1].exit_status = 1;
	expect_job("exit status");
}

Test(invariants, the_steps_of_a_job, .init = begin_job)
{
	stored.last_run = 4;
	expect_job_step("last_run of a job never decreases");
	job.handled_until = 99;
	expect_job_step("stays handled");
	job.runs_count = 1;
	expect_job_step("until it has ended");
	job.runs[0].number = 1;
	expect_job_step("used again");
	job.runs[1].state = BLX__RUN_STARTING;
	expect_job_step("towards its end");
	job.runs[0] = (struct blx__run){.number = 2, .state = BLX__RUN_LOST};
	expect_job_step("which is final");
	job.runs[1].token = 8;
	expect_job_step("under its token");
	strcpy(job.runs[1].node, "n2");
	expect_job_step("stays on its node");
	stored.runs[1].ending = BLX__RUN_STOPPED;
	expect_job_step("not taken back");
	job.runs[1].state = BLX__RUN_STARTING;
	job.runs[1].retried = 1;
	expect_job_step("uses up a retry");
}

Test(invariants, a_due_time_becomes_one_run, .init = begin_job)
{
	(void)blx__job_queue(&job, BLX__RUN_BY_CALENDAR, 100);
	expect_job_step("becomes a run once");
	(void)blx__job_queue(&job, BLX__RUN_BY_CALENDAR, 200);
	expect_job_step("the step that handles it");
	(void)blx__job_queue(&job, BLX__RUN_BY_CALENDAR, 200);
	job.handled_until = 200;
	cr_assert_null(blx__job_broken_invariant(&stored, &job));
}

Test(invariants, a_step_that_breaks_a_job_aborts, .init = begin_job, .signal = SIGABRT)
{
	job.handled_until = 99;
	blx__job_assert_step(&stored, &job);
}

Test(invariants, a_job_without_free_numbers_aborts_nothing, .init = begin_job)
{
	stored.last_run = stored.runs[1].number = INT64_C(1) << 53;
	job = stored;
	(void)blx__job_queue(&job, BLX__RUN_BY_OPERATOR, 0);
	blx__job_assert_step(&stored, &job);
	expect_job("numbers of runs increase");
}

Test(invariants, the_record_of_a_job_leaves_space_for_its_service)
{
	static char arg[1001];

	job = (struct blx__job){.history = BLX__JOB_HISTORY_MAX, .last_run = INT32_MAX};
	for (int i = 0; i < 2 * BLX__JOB_HISTORY_MAX; i++) {
		struct blx__run *run = blx__job_queue(&job, BLX__RUN_BY_DEFINITION, INT64_MAX);
		char *text;

		memset(arg, i % 2 == 0 ? 'x' : '"', sizeof arg - 1);
		cr_assert_eq(blx__run_set_args(run, (const char *[]){arg, NULL}, NULL), 0);
		run->state = i == 0 ? BLX__RUN_FAILED : BLX__RUN_REPLACED;
		run->started_at = run->ended_at = INT64_MAX;
		run->token = INT32_MAX;
		run->retried = BLX__JOB_RETRIES_MAX;
		blx__job_trim(&job);
		text = blx__record_encode(&blx__job_record, &job, NULL);
		cr_assert(text != NULL && strlen(text) <= BLX__JOB_RUNS_BYTES_MAX);
		blx__free(text);
	}
	cr_assert(job.runs_count > BLX__JOB_HISTORY && blx__job_is_failing(&job));
	cr_assert_eq(job.runs[job.runs_count - 1].number, job.last_run);

	for (size_t i = 0; i < BLX__JOB_QUEUE_MAX; i++) {
		job.runs[i].state = BLX__RUN_QUEUED;
		job.runs[i].args[0] = (char)('a' + i);
	}
	cr_assert(blx__job_has_valid_runs(&job) && blx__job_check(&job, NULL) == BLX_EINVAL);
}
