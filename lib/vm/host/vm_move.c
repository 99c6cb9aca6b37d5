/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The parts of both hosts in the migration of a VM. They talk only through the migration's record,
 * so a member that restarts continues from there.
 *
 *	state      source                        target
 *	Preparing  names its process
 *	           offers its key, or says cold
 *	                                         answers, with its key or with cold
 *	Copying                                  starts the unit as incoming; writes its address
 *	           sends; writes progress, sent  waits; writes received
 *	Starting                                 writes continued or rebooted
 *	RollingBack  writes continued or rebooted
 *
 * The gate of the source is closed in Copying, so systemd cannot boot the guest again after a crash
 * and change the disks behind the copy. The gate of the target allows the unit only as incoming.
 */
#include "vm/host/vm_job.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/time.h"
#include "workload/host/run/driver.h"
#include "workload/leader/decide/vm/live.h"
#include "store/record/table/names.h"
#include "store/record/service/unit_report.h"
#include "store/record/cluster/settings.h"
#include "store/record/service/movable.h"
#include "vm/host/vm_fits.h"

#include <stdio.h>
#include <string.h>

#define PROGRESS_NS BLX__NS_PER_S

struct move {
	struct blx__agent_entry *entry;
	const struct blx__tree *tree;
	const char *id;
	struct blx__migration *record;
};

/* True if the guest runs, as far as this run of the member has had a hand in it. A guest that an
 * earlier migration has left paused must be woken first, or it would count as sent. */
static bool is_awake(const struct blx__agent_entry *entry)
{
	return entry->state.set_up == entry->wish.epoch && !entry->start.busy && !entry->stop.busy;
}

/* Begins the job unless this migration has begun it before. NULL: try again in the next look. */
static const struct blx__vm_job *job_of(const struct move *move, enum blx__vm_task task)
{
	struct blx__agent_entry *entry = move->entry;
	struct blx__vm_job *job = entry->move;

	if (job != NULL && job->task == task && strcmp(job->id, move->id) == 0 &&
		job->error.code != BLX_ECANCELED &&
		(task != BLX__VM_STATUS || job->was_awake == is_awake(entry))) {
		return job;
	}
	/* Two migrations that were requested together must not cancel each other's inspections. */
	if ((job != NULL && blx__vm_job_is_question(job) && job->state != BLX__VM_JOB_ENDED) ||
		!blx__vm_job_drop(&entry->move)) {
		return NULL;
	}
	job = blx__vm_job_create(entry, move->tree, task);
	if (job != NULL) {
		(void)snprintf(job->id, sizeof job->id, "%s", move->id);
		job->migration = *move->record;
		job->migration.extra = NULL;
		job->was_awake = is_awake(entry);
		entry->move = job;
		blx__vm_job_begin(job);
	}
	return job;
}

static bool has_ended(const struct blx__vm_job *job)
{
	return job != NULL && job->state == BLX__VM_JOB_ENDED && job->error.code != BLX_ECANCELED;
}

static bool say(const struct move *move, char ret_text[BLX__DETAIL_MAX], const char *text)
{
	(void)snprintf(ret_text, BLX__DETAIL_MAX, "%s: %.190s", move->entry->agent->node, text);
	blx__text_cut_whole(ret_text);
	return true;
}

static bool may_be_live(const struct blx__migration *record)
{
	return record->mode != BLX_MIGRATION_COLD && record->cold[0] == '\0';
}

/* Members before cluster version 4 refuse the fields for that. */
static bool is_tracked(const struct move *move)
{
	return blx__live_is_tracked(move->record) && blx__unit_reports_are_allowed(move->tree);
}

/* Returns why this host cannot take part in a live migration; NULL: it can. */
static const char *why_cold(const struct blx__vm_job *job)
{
	const struct blx__vmm_result *found = &job->helper.result;

	return job->error.code != 0     ? job->error.message
	       : found->cold[0] != '\0' ? found->cold
	       : found->key[0] == '\0'  ? "it has no key"
					: NULL;
}

/* ---- Preparing ------------------------------------------------------------------ */

static bool name_process(const struct move *move)
{
	struct blx__migration *record = move->record;
	const struct blx__vm_job *job = job_of(move, BLX__VM_STATUS);

	if (!has_ended(job)) {
		return false;
	}
	if (job->error.code != 0) {
		return say(move, record->cold, job->error.message);
	}
	(void)snprintf(record->source_process, sizeof record->source_process, "%s",
		job->helper.result.process[0] != '\0' ? job->helper.result.process : "none");
	return true;
}

static bool offer(const struct move *move)
{
	struct blx__migration *record = move->record;
	const struct blx__vm_job *job;

	if (!may_be_live(record) || record->source_key[0] != '\0' || !is_awake(move->entry)) {
		return false;
	}
	if (record->source_process[0] == '\0' && blx__unit_reports_are_allowed(move->tree)) {
		return name_process(move);
	}
	job = job_of(move, BLX__VM_INSPECT);
	if (!has_ended(job)) {
		return false;
	}
	if (why_cold(job) != NULL) {
		return say(move, record->cold, why_cold(job));
	}
	memcpy(record->source_key, job->helper.result.key, sizeof record->source_key);
	memcpy(record->booted, job->helper.result.booted, sizeof record->booted);
	memcpy(record->sizes, job->helper.result.sizes, sizeof record->sizes);
	return true;
}

/* The memory of a guest fits only the devices of the runner that has booted it. */
static void agree(const struct move *move, const struct blx__vm_job *job)
{
	struct blx__migration *record = move->record;
	char why[BLX__DETAIL_MAX];

	if (why_cold(job) != NULL) {
		(void)say(move, record->cold, why_cold(job));
	} else if (strcmp(job->helper.result.hash, record->booted) != 0) {
		(void)say(move, record->cold, "the guest was booted by another runner");
	} else if (blx__vm_job_must_boot(
			   job, move->tree, record->mode == BLX_MIGRATION_LIVE, why)) {
		(void)say(move, record->cold, why);
	} else {
		memcpy(record->target_key, job->helper.result.key, sizeof record->target_key);
	}
}

/* Only an operator takes KVM from a running guest. Returns 0, or BLX_ENOPLACE and the reason. */
static int check_fit(
	const struct move *move, const struct blx__vm_job *job, char ret_why[BLX__DETAIL_MAX])
{
	enum blx__vm_fit fit = blx__vm_job_fit(job);

	if (!blx__vm_fit_bars(fit) &&
		!(fit == BLX__VM_LOSES_KVM && blx__migration_is_planned(move->record))) {
		return 0;
	}
	(void)snprintf(
		ret_why, BLX__DETAIL_MAX, "%s %s", move->entry->agent->node, blx__vm_fit_text(fit));
	return BLX_ENOPLACE;
}

static bool answer(const struct move *move)
{
	struct blx__migration *record = move->record;
	struct blx__agent_entry *entry = move->entry;
	const struct blx__vm_job *job;
	char why[BLX__DETAIL_MAX];
	int rv;

	if (record->answer_reason != BLX_REASON_NONE ||
		(may_be_live(record) && record->source_key[0] == '\0')) {
		return false;
	}
	rv = blx__driver_unit.can_run(entry, move->tree, why);
	if (rv != 0) {
		return blx__driver_answer(record, rv, why);
	}
	if (!blx__agent_is_down(entry) || entry->stop.busy) {
		return false; /* the copy of an earlier migration must be gone */
	}
	job = job_of(move, BLX__VM_INSPECT);
	if (!has_ended(job)) {
		return false;
	}
	if (may_be_live(record)) {
		agree(move, job);
	}
	rv = blx__vm_job_check(job, record->copy_disks && may_be_live(record), why);
	return blx__driver_answer(record, rv != 0 ? rv : check_fit(move, job, why), why);
}

/* ---- Copying -------------------------------------------------------------------- */

static bool note_progress(const struct move *move, const struct blx__vm_job *job)
{
	struct blx__agent_entry *entry = move->entry;
	uint64_t now = entry->agent->ops->mono_ns(entry->agent->data);

	if (job->helper.result.copied == move->record->copied || job->helper.result.total == 0 ||
		now - entry->progress_ns < PROGRESS_NS) {
		return false;
	}
	entry->progress_ns = now;
	move->record->copied = job->helper.result.copied;
	move->record->total = job->helper.result.total;
	return true;
}

static bool send_copy(const struct move *move)
{
	struct blx__migration *record = move->record;
	const struct blx__vm_job *job;

	if (record->sent || record->address[0] == '\0' || !may_be_live(record) ||
		move->entry->start.busy || move->entry->stop.busy) {
		return false;
	}
	job = job_of(move, BLX__VM_SEND);
	if (!has_ended(job)) {
		return job != NULL && note_progress(move, job);
	}
	if (job->error.code != 0) {
		bool goes_cold = job->error.code == BLX_EUNAVAILABLE && is_tracked(move) &&
				 record->mode == BLX_MIGRATION_AUTO && !record->copy_disks;

		return say(move, goes_cold ? record->cold : record->copy_error, job->error.message);
	}
	record->copied = record->total;
	record->sent = 1;
	return true;
}

static bool receive_copy(const struct move *move)
{
	struct blx__migration *record = move->record;
	bool is_listening = record->address[0] != '\0';
	const struct blx__vm_job *job;

	if (record->received || record->target_key[0] == '\0' || move->entry->stop.busy) {
		return false;
	}
	job = job_of(move, is_listening ? BLX__VM_AWAIT : BLX__VM_LISTEN);
	if (job != NULL && !has_ended(job) && !may_be_live(record)) {
		memset(record->target_key, 0,
			sizeof record->target_key); /* its process still waits */
		return true;
	}
	if (!has_ended(job)) {
		return false;
	}
	if (job->error.code != 0) {
		record->start_failed =
			job->has_not_started &&
			blx__setting_of(move->tree, BLX__SETTING_VERSION) >= BLX__FORMAT_VM_FIT;
		return say(move, record->copy_error, job->error.message);
	}
	if (is_listening) {
		record->received = 1;
		if (is_tracked(move)) {
			memcpy(record->target_process, job->helper.result.process,
				sizeof record->target_process);
		}
	} else if (job->helper.result.address[0] == '\0') {
		(void)say(move, record->copy_error, "it does not say where it listens");
	} else {
		memcpy(record->address, job->helper.result.address, sizeof record->address);
	}
	return true;
}

/* ---- Starting and RollingBack ---------------------------------------------------- */

/* Another process is final. The same one counts only after the wake, which may discard it. The
 * question is repeated until the migration ends, because the guest may still be lost. */
static bool tell_outcome(const struct move *move, const char *process)
{
	const struct blx__agent_entry *entry = move->entry;
	struct blx__migration *record = move->record;
	bool is_waking = entry->start.busy && entry->start.was_up; /* nothing must delay that */
	const struct blx__vm_job *job;

	if (!is_tracked(move) || record->rebooted || !blx__agent_wish_is_to_run(&entry->wish) ||
		is_waking || entry->stop.busy || entry->refused.code != 0) {
		return false;
	}
	job = job_of(move, BLX__VM_STATUS);
	if (!has_ended(job) || job->error.code != 0) {
		return false;
	}
	if (strcmp(job->helper.result.process, process) != 0) {
		record->continued = 0;
		record->rebooted = 1;
		return true;
	}
	if (record->continued || !job->was_awake) {
		return false;
	}
	record->continued = 1;
	return true;
}

bool blx__vm_move(struct blx__agent_entry *entry, const struct blx__tree *tree, const char *id,
	struct blx__migration *migration)
{
	struct move move = {.entry = entry, .tree = tree, .id = id, .record = migration};
	const struct blx__agent_wish *wish = &entry->wish;
	bool is_target = blx__agent_is_node(entry->agent, migration->to);

	PRE(wish->vm);

	if (migration->state == BLX_MIGRATION_PREPARING && !wish->migrating) {
		return is_target ? answer(&move) : wish->owned && offer(&move);
	}
	if (migration->state == (is_target ? BLX_MIGRATION_STARTING : BLX_MIGRATION_ROLLING_BACK)) {
		return strcmp(id, wish->migration) == 0 &&
		       tell_outcome(&move,
			       is_target ? migration->target_process : migration->source_process);
	}
	if (migration->state != BLX_MIGRATION_COPYING || strcmp(id, wish->migration) != 0 ||
		migration->copy_error[0] != '\0' ||
		entry->agent->hold_due) { /* the gates must know first */
		return false;
	}
	if (entry->refused.code != 0) {
		return say(&move, migration->copy_error, entry->refused.message);
	}
	return is_target ? wish->receiving && receive_copy(&move)
			 : wish->sending && send_copy(&move);
}
