/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Replaces the files of a unit that runs: BLX__UNIT_UPDATE. It writes a draft, has the test judge
 * it, puts it in place on trial, has the unit reload it, and waits for the daemon's answer
 * (units/reload_proof.h). However the operation ends before that
 * has succeeded, blx__doing_files_drop() puts the previous files back.
 */
#include "systemd/units/unit_update.h"

#include "core/base/assert.h"
#include "core/os/text_file.h"
#include "store/record/input/file_options.h"
#include "systemd/units/unit_inputs.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

/* A program may take this long to install its handlers. */
#define YOUNG_US UINT64_C(5000000)

/* The pause between two polls for the answer is this, and a tenth of the time so far. */
#define POLL_MIN_MS 20

/* ---- the signal ----------------------------------------------------------------- */

static int signal_of(const char *name)
{
	static const int numbers[] = {[BLX__SIGNAL_HUP] = SIGHUP,
		[BLX__SIGNAL_USR1] = SIGUSR1,
		[BLX__SIGNAL_USR2] = SIGUSR2};
	int signal = blx__reload_signal_of(name);

	PRE(signal >= 0);
	return numbers[signal];
}

static bool mask_has(const char *status, const char *field, int signal)
{
	const char *line = strstr(status, field);

	return line != NULL && (strtoull(line + strlen(field), NULL, 16) >> (signal - 1) & 1) != 0;
}

static bool is_young(const struct blx__doing_files *files)
{
	return blx__mono_ns(files->bus->env) / 1000 < files->up_us + YOUNG_US;
}

/* Without a handler, the signal would end the program. A process in sigwait() shows neither a
 * handler nor a blocked signal, so only a young one is spared. */
static bool is_too_young(const struct blx__doing *doing, int signal)
{
	const struct blx__doing_files *files = doing->files;
	char status[4096];
	char path[32];

	if (!is_young(files)) {
		return false;
	}
	(void)snprintf(path, sizeof path, "/proc/%u/status", (unsigned)files->proof.main_pid);
	blx__kernel_file_read(path, status, sizeof status);
	return !mask_has(status, "\nSigCgt:", signal) && !mask_has(status, "\nSigBlk:", signal);
}

/* ---- the answer ----------------------------------------------------------------- */

static void succeed(struct blx__doing *doing)
{
	blx__files_dir_settle(&doing->files->dir);
	blx__doing_finish(doing);
}

/* The daemon's line may quote a secret, so it goes to the unit's journal, and not to the record. */
static void fail(struct blx__doing *doing, const blx_error *error)
{
	const struct blx__doing_files *files = doing->files;
	char line[BLX__RELOAD_LOG_LINE_SIZE];

	if (error->code == BLX_EFAILED && blx__reload_log_find_error(&files->log, line)) {
		blx__unit_log(doing->manager, doing->call->unit, files->proof.daemon->name, line);
	}
	blx__doing_fail(doing, error->code, "%s", error->message);
}

static void poll_later(struct blx__doing *doing, uint64_t elapsed_ms)
{
	(void)blx__timer_start_ms(
		doing->files->bus->env, &doing->poll, POLL_MIN_MS + elapsed_ms / 10);
	blx__doing_yield(doing);
}

static void on_polled(struct blx__unit_read *read, const blx_unit_status *status)
{
	struct blx__doing *doing = read->data;
	struct blx__doing_files *files = doing->files;
	uint64_t elapsed_ms = blx__mono_ms(files->bus->env) - files->reloaded_ms;
	blx_error error = BLX_ERROR_INIT;
	int rv = status != NULL ? blx__reload_proof_poll(&files->proof, &files->process, status,
					  &read->facts, elapsed_ms, &error)
				: blx__error_set(&error, BLX_ECONNECT,
					  "the state of the unit cannot be read");

	doing->reading = false;
	if (rv == BLX__RELOAD_PENDING) {
		poll_later(doing, elapsed_ms);
	} else if (rv != 0) {
		fail(doing, &error);
	} else {
		succeed(doing);
	}
}

static void poll_answer(struct blx__doing *doing)
{
	blx__reload_process_read(doing->files->proof.main_pid, &doing->files->process);
	blx__doing_read(doing, on_polled);
}

/* The daemon has got its signal, or the job of the reload is done. */
static void await_answer(struct blx__doing *doing)
{
	struct blx__doing_files *files = doing->files;

	if (blx__reload_proof_is_possible(&files->proof)) {
		files->is_awaiting = true;
		files->reloaded_ms = blx__mono_ms(files->bus->env);
		poll_later(doing, 0);
	} else {
		succeed(doing);
	}
}

/* ---- the steps ------------------------------------------------------------------ */

static int on_signalled(sd_bus_message *m, void *data, sd_bus_error *error)
{
	(void)error;
	if (sd_bus_message_is_method_error(m, NULL)) {
		blx__doing_fail_by(data, sd_bus_message_get_error(m), sd_bus_message_get_errno(m));
	} else {
		await_answer(data);
	}
	return 0;
}

static int on_reload_job(sd_bus_message *m, void *data, sd_bus_error *error)
{
	if (sd_bus_message_is_method_error(m, BLX__SD_DEST ".JobTypeNotApplicable")) {
		blx__doing_fail(data, BLX_EINVAL, "it has no ExecReload=; give it a reload_signal");
		return 0;
	}
	if (sd_bus_message_is_method_error(m, BLX__SD_DEST ".TransactionIsDestructive")) {
		blx__doing_fail(data, BLX_EBUSY, "systemd has another job for it");
		return 0;
	}
	return blx__doing_on_job(m, data, error);
}

/* The mode "fail" lets a stop that has come meanwhile go on. */
static void reload(struct blx__doing *doing)
{
	const char *signal = doing->delivery.reload;
	const char *unit = doing->call->unit;
	bool is_signal = signal[0] != '\0';
	sd_bus_message *m = NULL;
	int rv = sd_bus_message_new_method_call(blx__bus_get(doing->manager->bus), &m, BLX__SD_DEST,
		BLX__SD_PATH, BLX__SD_MANAGER, is_signal ? "KillUnit" : "ReloadUnit");

	if (rv >= 0) {
		rv = is_signal ? sd_bus_message_append(m, "ssi", unit, "main", signal_of(signal))
			       : sd_bus_message_append(m, "ss", unit, "fail");
	}
	blx__doing_send(doing, rv >= 0 ? m : sd_bus_message_unref(m),
		is_signal ? on_signalled : on_reload_job);
}

static bool begin_proof(struct blx__doing_files *files, const char *signal)
{
	blx__reload_process_read(files->proof.main_pid, &files->process);
	if (!blx__reload_proof_begin(&files->proof, &files->process, signal, is_young(files))) {
		return false;
	}
	if (files->proof.daemon != NULL) {
		files->log = blx__reload_log_end(files->proof.main_pid);
	}
	return true;
}

static void put_in_place(struct blx__doing *doing)
{
	blx_error error = BLX_ERROR_INIT;

	doing->files->is_testing = false;
	if (doing->delivery.reload != NULL && !begin_proof(doing->files, doing->delivery.reload)) {
		blx__doing_fail(doing, BLX_EBUSY, "it is still loading its previous files");
	} else if (blx__files_dir_try(&doing->files->dir, &error) != 0) {
		blx__doing_fail(doing, error.code, "%s", error.message);
	} else if (doing->delivery.reload != NULL) {
		reload(doing);
	} else {
		succeed(doing);
	}
}

/* The host's list decides about the test and its user as about a check. */
static void test(struct blx__doing *doing)
{
	struct blx__doing_files *files = doing->files;
	struct blx__unit_setup setup = *doing->call->setup;

	setup.argv = files->argv;
	files->is_testing = true;
	blx__check_run_begin(&doing->check, doing->manager);
	blx__doing_send(doing,
		blx__unit_test_message(doing->manager, blx__bus_get(doing->manager->bus), &setup,
			doing->user, &files->dir, &doing->check),
		blx__doing_on_job);
}

static void draft(struct blx__doing *doing)
{
	const struct blx__doing_files *files = doing->files;
	const char *signal = doing->delivery.reload;
	blx_error error = BLX_ERROR_INIT;

	if (signal != NULL && signal[0] != '\0' && is_too_young(doing, signal_of(signal))) {
		blx__doing_fail(doing, BLX_EBUSY, "it has no handler for SIG%s yet", signal);
	} else if (blx__files_dir_draft(&files->dir, &doing->delivery, files->owners, &error) !=
		   0) {
		blx__doing_fail(doing, error.code, "%s", error.message);
	} else if (files->argv != NULL) {
		test(doing);
	} else {
		put_in_place(doing);
	}
}

void blx__doing_update_ended(struct blx__doing *doing, const char *result)
{
	bool is_testing = doing->files->is_testing;
	char cause[BLX__CHECK_CAUSE_SIZE];

	if (strcmp(result, "done") == 0) {
		(is_testing ? put_in_place : await_answer)(doing);
	} else if (strcmp(result, "failed") != 0 && strcmp(result, "timeout") != 0) {
		blx__doing_fail(doing, BLX_ECANCELED, "a job has ended as \"%.40s\"", result);
	} else if (is_testing) {
		blx__check_run_explain(&doing->check, doing->call, cause);
		blx__doing_fail(doing, BLX_EFAILED, "its reload_test has failed: %s", cause);
	} else {
		blx__doing_fail(doing, BLX_EFAILED, "its ExecReload= has failed; see its log");
	}
}

void blx__doing_update(struct blx__doing *doing)
{
	const struct blx__unit_manager *manager = doing->manager;
	const struct blx__unit_call *call = doing->call;
	blx_error error = BLX_ERROR_INIT;
	struct blx__files_dir dir;

	if (doing->files != NULL && doing->files->is_awaiting) {
		poll_answer(doing);
		return;
	}
	blx__files_dir_init(&dir, manager->owner->run_dir, manager->name, call->unit);
	blx__files_dir_restore(&dir); /* an earlier process may have ended during a trial */
	if (blx__delivery_decode(call->setup->inputs, call->setup->inputs_len, &doing->delivery) !=
		0) {
		blx__doing_fail(doing, BLX_EPROTO, "the inputs of the service are malformed");
	} else if (blx__doing_check_delivery(doing, &error) != 0) {
		blx__doing_fail(doing, error.code, "%s", error.message);
	} else if (!doing->delivery.has_files || !blx__files_dir_exists(&dir)) {
		blx__doing_fail(doing, BLX_EINVAL, "it was not started with its files; restart it");
	} else if (blx__files_dir_has(&dir, &doing->delivery)) {
		blx__doing_finish(doing);
	} else if (blx__doing_check_strings(doing)) {
		blx__doing_find_owners(doing, draft);
	}
}
