/* SPDX-License-Identifier: Apache-2.0 */
/* The driver of microVMs. Their unit is microvm@NAME.service, as microvm.nix has it. */
#include "workload/host/run/driver.h"

#include "core/base/assert.h"
#include "core/base/time.h"
#include "vm/host/vm_fault.h"
#include "vm/host/vm_fits.h"
#include "vm/host/vm_job.h"
#include "vm/host/vm_watch.h"

#include <stdio.h>

/* How long an inspection answers questions. Those who ask repeat their question until it is done.
 */
#define INSPECTED_NS BLX__NS_PER_S

static void perform(
	struct blx__agent_call *call, const struct blx__tree *tree, enum blx__vm_task task)
{
	blx_error error = BLX_ERROR_INIT;

	PRE(call->job == NULL);

	call->job = blx__vm_job_create(call->entry, tree, task);
	if (call->job == NULL) {
		(void)blx__error_set(&error, BLX_ENOMEM, "%s: out of memory", call->entry->service);
		call->unit.done(&call->unit, &error);
		return;
	}
	call->job->call = call;
	blx__vm_job_begin(call->job);
}

static void start(struct blx__agent_call *call, const struct blx__tree *tree)
{
	bool is_up = blx__unit_is_up(&call->entry->status);

	PRE(!call->entry->wish.sending); /* a wake would outdate the copy */

	perform(call, tree,
		call->unit.verb == BLX_UNIT_RESTART ? BLX__VM_RESTART
		: is_up                             ? BLX__VM_WAKE
						    : BLX__VM_BOOT);
}

static void cancel_start(struct blx__agent_entry *entry)
{
	if (entry->start.job != NULL) {
		blx__vm_job_cancel(entry->start.job);
	}
	(void)blx__vm_job_drop(&entry->move);
}

/* Without a process there is no guest to ask. Without memory, systemd asks it. */
static void stop(struct blx__agent_call *call)
{
	bool has_process = call->entry->status.main_pid != 0;

	cancel_start(call->entry);
	call->job = has_process ? blx__vm_job_create(call->entry, NULL, BLX__VM_STOP) : NULL;
	if (call->job == NULL) {
		blx__driver_unit.stop(call);
		return;
	}
	call->job->call = call;
	blx__vm_job_begin(call->job);
}

static void kill_at_once(struct blx__agent_call *call)
{
	cancel_start(call->entry);
	blx__driver_unit.kill(call);
}

static bool is_outdated(const struct blx__vm_job *job)
{
	const struct blx__agent *agent = job->entry->agent;

	return job->state == BLX__VM_JOB_ENDED &&
	       agent->ops->mono_ns(agent->data) - job->ended_ns >= INSPECTED_NS;
}

/* Returns whether the migration of the job can still use it. */
static bool is_needed(const struct blx__vm_job *job)
{
	return blx__vm_job_is_question(job)
		       ? !is_outdated(job)
		       : job->epoch == (uint64_t)job->entry->wish.receiver_epoch;
}

/* A blixard-agentd that was too old for the disks has been replaced, and a start gives them to it.
 */
static void follow_exposure(struct blx__agent_entry *entry)
{
	bool is_exposed = blx__agent_unfenceable(entry)[0] != '\0';

	if (!blx__agent_is_answered(entry) || entry->start.busy) {
		return;
	}
	if (entry->was_exposed && !is_exposed && blx__unit_is_up(&entry->status)) {
		blx__agent_notify(entry, BLX__ON_SETUP_STALE);
	}
	entry->was_exposed = is_exposed;
}

static void observe(struct blx__agent_entry *entry, struct blx__agent_view *view)
{
	blx__vm_fault_recheck(entry);
	follow_exposure(entry);
	/* A copy runs on without a lease. But only a lease shows that its addresses are still its
	 * own. */
	view->bars_start = entry->wish.shared && view->lease != BLX__HOST_LEASE_VALID;
	if (entry->question != NULL && is_outdated(entry->question)) {
		(void)blx__vm_job_drop(&entry->question);
	}
	if (entry->move != NULL && !is_needed(entry->move)) {
		(void)blx__vm_job_drop(&entry->move);
	}
	view->driver_starts = entry->move != NULL && entry->move->state == BLX__VM_JOB_UNIT;
	blx__vm_watch_observe(entry, view);
}

/* Returns like can_run(), for a host that has the runner and the disks. */
static int judge_fit(
	const struct blx__vm_job *job, const struct blx__tree *tree, char ret_why[BLX__DETAIL_MAX])
{
	const struct blx__vmm_result *found = &job->helper.result;
	enum blx__vm_fit fit = blx__vm_job_fit(job);
	char why_boot[BLX__DETAIL_MAX] = "";
	const char *cold = found->cold;
	bool is_emulated = fit != BLX__VM_FITS && found->engine.kvm == BLX__GUEST_KVM_USED;

	if (blx__vm_fit_bars(fit)) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s", blx__vm_fit_text(fit));
		return BLX_ENOPLACE;
	}
	if (cold[0] == '\0' && blx__vm_job_must_boot(job, tree, false, why_boot)) {
		cold = why_boot;
	}
	(void)snprintf(ret_why, BLX__DETAIL_MAX, "yes%s%s%s%.150s",
		is_emulated && job->vm.kvm != BLX__GUEST_KVM_UNKNOWN ? "; it is emulated there"
								     : "",
		found->shutdown ? "" : "; it cannot be asked to shut down, and is killed",
		cold[0] != '\0' ? "; it moves cold: " : "", cold);
	return 0;
}

static int can_run(
	struct blx__agent_entry *entry, const struct blx__tree *tree, char ret_why[BLX__DETAIL_MAX])
{
	int rv = blx__driver_unit.can_run(entry, tree, ret_why);

	if (rv != 0) {
		return rv;
	}
	if (entry->question != NULL && entry->question->state == BLX__VM_JOB_ENDED &&
		!blx__vm_job_is_current(entry->question, tree)) {
		(void)blx__vm_job_drop(&entry->question);
	}
	if (entry->question == NULL) {
		entry->question = blx__vm_job_create(entry, tree, BLX__VM_INSPECT);
		if (entry->question == NULL) {
			return BLX_ENOMEM;
		}
		blx__vm_job_begin(entry->question);
	}
	if (entry->question->state != BLX__VM_JOB_ENDED) {
		return BLX_EBUSY;
	}
	rv = blx__vm_job_check(entry->question, false, ret_why);
	return rv != 0 ? rv : judge_fit(entry->question, tree, ret_why);
}

/* A migration may have left a unit that systemd restarts. Its guest would boot with old addresses.
 */
static bool is_prepared(const struct blx__agent_entry *entry)
{
	return entry->prepared == entry->wish.epoch;
}

/* The units of its taps stay up after the VM's own unit has failed or was refused. */
static bool is_tidy(const struct blx__agent_entry *entry)
{
	return entry->state.is_tidy;
}

static void resume(struct blx__agent_entry *entry)
{
	if (entry->start.job != NULL) {
		blx__vm_job_resume(entry->start.job);
	}
	if (entry->move != NULL) {
		blx__vm_job_resume(entry->move);
	}
}

static void end(struct blx__agent_entry *entry)
{
	cancel_start(entry);
	if (entry->stop.job != NULL) {
		blx__vm_job_cancel(entry->stop.job);
	}
	(void)blx__vm_job_drop(&entry->question);
	blx__vm_watch_end(entry);
	(void)blx__vm_job_drop(&entry->survey.job);
}

const struct blx__driver blx__driver_vm = {.start = start,
	.stop = stop,
	.kill = kill_at_once,
	.observe = observe,
	.can_run = can_run,
	.migrate = blx__vm_move,
	.is_prepared = is_prepared,
	.is_tidy = is_tidy,
	.resume = resume,
	.report = blx__vm_survey,
	.end = end};
