/* SPDX-License-Identifier: Apache-2.0 */
/* How a daemon answers a reload. tests/live/debian/rejections.sh has real ones. */
#include "systemd/units/reload_proof.h"

#include "core/base/error.h"
#include "support/test.h"

#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

static struct blx__reload_proof proof;
static struct blx__reload_process process;
static struct blx__unit_facts facts;
static blx_unit_status status;
static blx_error error;

static void describe(const char *name, const char *type)
{
	process = (struct blx__reload_process){.is_asleep = true, .newest_start = 100};
	status = (blx_unit_status){.active = BLX_UNIT_ACTIVE, .main_pid = 7, .result = "success"};
	facts = (struct blx__unit_facts){.status_errno = 0};
	(void)snprintf(process.name, sizeof process.name, "%s", name);
	(void)snprintf(facts.type, sizeof facts.type, "%s", type);
}

/* Returns whether the daemon can answer. */
static bool begin(const char *signal, bool follows_failure)
{
	blx__reload_proof_init(&proof, &status, &facts, signal, follows_failure);
	cr_assert(blx__reload_proof_begin(&proof, &process, signal, false));
	return blx__reload_proof_is_possible(&proof);
}

static int poll_at(uint64_t ms)
{
	blx__error_clear(&error);
	return blx__reload_proof_poll(&proof, &process, &status, &facts, ms, &error);
}

Test(reload_proof, new_workers_prove_a_reload_however_long_it_takes)
{
	describe("nginx", "forking");
	cr_assert(begin("", false));
	process.is_asleep = false;
	cr_assert_eq(poll_at(1), BLX__RELOAD_PENDING);
	cr_assert_eq(poll_at(2), BLX__RELOAD_PENDING);
	process.is_asleep = process.is_loading = true;
	cr_assert_eq(poll_at(60000), BLX__RELOAD_PENDING);
	cr_assert_eq(poll_at(61000), BLX__RELOAD_PENDING);
	process.is_loading = false;
	cr_assert_eq(poll_at(62000), BLX__RELOAD_PENDING, "the list may have skipped the worker");
	process.newest_start = 101;
	cr_assert_eq(poll_at(63000), 0);
}

Test(reload_proof, a_master_without_new_workers_has_rejected_its_files)
{
	describe("haproxy", "notify");
	cr_assert(begin("USR2", false));
	status.active = BLX_UNIT_RELOADING;
	process.newest_start = 101; /* this worker reads the files, and exits */
	cr_assert_eq(poll_at(1), BLX__RELOAD_PENDING);
	process.newest_start = 100;
	cr_assert_eq(poll_at(2), BLX__RELOAD_PENDING);
	cr_assert_eq(poll_at(3), BLX_EFAILED);
	cr_assert_str_eq(error.message, "haproxy has rejected the files; see its log");
}

Test(reload_proof, other_programs_and_signals_have_no_answer)
{
	describe("nginx", "forking");
	cr_assert_not(begin("USR1", false), "that only opens the logs again");
	process.newest_start = 0;
	cr_assert_not(begin("HUP", false), "it has no master process");
	describe("nginx-exporter", "exec");
	cr_assert_not(begin("HUP", false));
}

Test(reload_proof, a_reload_waits_for_a_master_that_is_starting_or_loading)
{
	describe("nginx", "forking");
	process.is_loading = true;
	cr_assert_not(blx__reload_proof_begin(&proof, &process, "", false));
	process = (struct blx__reload_process){.name = "nginx"};
	cr_assert_not(blx__reload_proof_begin(&proof, &process, "", true));
}

Test(reload_proof, a_crash_fails_the_files_and_a_stop_does_not)
{
	describe("haproxy", "notify");
	cr_assert(begin("", false));
	status.active = BLX_UNIT_INACTIVE;
	cr_assert_eq(poll_at(1), BLX_ECANCELED);
	memcpy(status.result, "signal", sizeof "signal");
	cr_assert_eq(poll_at(1), BLX_EFAILED);
	describe("haproxy", "notify");
	status.restarts = 1;
	cr_assert_eq(poll_at(1), BLX_EFAILED);
}

Test(reload_proof, a_unit_that_notifies_is_awaited)
{
	describe("daemon", "notify");
	cr_assert(begin("", false));
	cr_assert_eq(poll_at(1), BLX__RELOAD_PENDING);
	cr_assert_eq(poll_at(BLX__RELOAD_NOTICE_MS), 0, "it need not announce a reload");
	status.active = BLX_UNIT_RELOADING;
	cr_assert_eq(poll_at(60000), BLX__RELOAD_PENDING);
	status.active = BLX_UNIT_ACTIVE;
	cr_assert_eq(poll_at(1), 0);

	describe("daemon", "notify-reload");
	cr_assert(begin("", false));
	facts.status_errno = 22;
	memcpy(status.text, "line 3", sizeof "line 3");
	cr_assert_eq(poll_at(1), BLX_EFAILED);
	cr_assert_str_eq(error.message, "it has rejected the files with ERRNO=22: line 3");
}

Test(reload_proof, an_old_errno_counts_only_after_a_failure)
{
	describe("daemon", "notify-reload");
	facts.status_errno = 22;
	cr_assert(begin("", false));
	cr_assert_eq(poll_at(1), 0);
	cr_assert(begin("", true));
	cr_assert_eq(poll_at(1), BLX_EFAILED);
	facts.status_errno = 0;
	cr_assert_eq(poll_at(1), 0);
}

Test(reload_proof, the_kernel_shows_the_signals_and_the_newest_worker)
{
	uint32_t self = (uint32_t)getpid();
	sigset_t hangup;
	pid_t worker;

	cr_assert_eq(prctl(PR_SET_NAME, "a) S (b"), 0);
	blx__reload_process_read(self, &process);
	cr_assert_str_eq(process.name, "a) S (b");
	cr_assert(!process.is_asleep && !process.is_loading && process.newest_start == 0);

	(void)sigemptyset(&hangup);
	(void)sigaddset(&hangup, SIGHUP);
	cr_assert_eq(pthread_sigmask(SIG_BLOCK, &hangup, NULL), 0);
	worker = fork();
	if (worker == 0) {
		_exit(0); /* it stays listed until the wait */
	}
	cr_assert_gt(worker, 0);
	blx__reload_process_read(self, &process);
	cr_assert(process.is_loading);
	cr_assert(process.newest_start > 0 || access("/proc/thread-self/children", F_OK) != 0);

	cr_assert_eq(prctl(PR_SET_NAME, "other"), 0);
	blx__reload_process_read(self, &process);
	cr_assert_eq(process.newest_start, 0, "a child with another name is no worker");
	cr_assert_eq(waitpid(worker, NULL, 0), worker);
	blx__reload_process_read(0, &process);
	cr_assert(process.name[0] == '\0' && !process.is_asleep);
}
