/* SPDX-License-Identifier: Apache-2.0 */
#include "vm/host/vm_job.h"

#include "core/base/assert.h"
#include "core/base/log_event.h"
#include "core/base/mem.h"
#include "core/base/time.h"
#include "migration/scheduler/migrate.h"
#include "store/record/table/fields.h"
#include "store/record/service/unit_of.h"
#include "vm/host/vm_fits.h"

#include <stdio.h>
#include <string.h>

/* For calls that only read and write small files. */
#define FILES_TIMEOUT_MS 10000
/* For a hypervisor to open its socket, and for systemd to start it as incoming. */
#define OPEN_TIMEOUT_MS 60000
/* The unit of microvm.nix is active as soon as it has a process. A hypervisor that cannot be asked
 * must last this long, which one that rejects its arguments or lacks KVM does not. */
#define SETTLE_NS (2 * BLX__NS_PER_S)

enum stage {
	INSPECT,
	CHECK, /* INSPECT, and the runner must be the right one */
	PREPARE,
	CATCH_UP, /* PREPARE, unless that is done for this epoch */
	GATE,     /* waits until the gate allows what is prepared */
	WAKE,
	SETTLE, /* only if the hypervisor has not answered the wake */
	SHUTDOWN,
	RECEIVE,
	AWAIT,
	SEND,
	STATUS,
	UNIT_START,
	UNIT_RESTART,
	UNIT_STOP,
	UNIT_KILL, /* only if the guest has not shut down */
	END
};

static const uint8_t tasks[][10] = {
	[BLX__VM_BOOT] = {CHECK, PREPARE, GATE, UNIT_START, WAKE, SETTLE, END},
	/* The start binds a unit that runs to the guard. */
	[BLX__VM_WAKE] = {CATCH_UP, GATE, UNIT_START, WAKE, END},
	[BLX__VM_RESTART] = {CHECK, SHUTDOWN, UNIT_KILL, PREPARE, GATE, UNIT_RESTART, WAKE, SETTLE,
		END},
	/* The stop also ends the units of its taps, and keeps systemd from a restart. */
	[BLX__VM_STOP] = {SHUTDOWN, UNIT_KILL, UNIT_STOP, END},
	[BLX__VM_INSPECT] = {INSPECT, END},
	[BLX__VM_STATUS] = {STATUS, END},
	[BLX__VM_SURVEY] = {INSPECT, END},
	[BLX__VM_LISTEN] = {PREPARE, UNIT_START, RECEIVE, END},
	[BLX__VM_AWAIT] = {AWAIT, END},
	[BLX__VM_SEND] = {SEND, END},
};

static void next(struct blx__vm_job *job);
static void call_helper(struct blx__vm_job *job, enum blx__vmm_verb verb, int64_t timeout_ms);

static const struct blx__item *item_of(const struct blx__tree *tree, const char *name)
{
	return blx__tree_child(tree, blx__record_of(BLX_RECORD_VM)->dir, name);
}

static int read_vm(const struct blx__tree *tree, const char *name, struct blx__vm_job *job)
{
	const struct blx__item *item = item_of(tree, name);
	int rv;

	if (item == NULL) {
		return BLX_ENOENT;
	}
	rv = blx__record_decode(blx__record_of(BLX_RECORD_VM), blx__item_value(item),
		item->value_len, &job->vm, NULL);
	blx__free(job->vm.extra);
	job->vm.extra = NULL;
	job->revision = item->mod_revision;
	return rv;
}

bool blx__vm_job_is_current(const struct blx__vm_job *job, const struct blx__tree *tree)
{
	const struct blx__item *item = item_of(tree, job->entry->service);

	return item != NULL && item->mod_revision == job->revision;
}

struct blx__vm_job *blx__vm_job_create(
	struct blx__agent_entry *entry, const struct blx__tree *tree, enum blx__vm_task task)
{
	struct blx__vm_job *job = blx__calloc(1, sizeof *job);

	PRE(tree != NULL || task == BLX__VM_STOP);

	if (job == NULL || (tree != NULL && read_vm(tree, entry->service, job) != 0)) {
		blx__free(job);
		return NULL;
	}
	if (!blx__vm_of_unit(entry->unit, job->machine)) {
		memcpy(job->machine, entry->service, sizeof job->machine);
	}
	job->task = task;
	job->entry = entry;
	job->epoch =
		(uint64_t)(task >= BLX__VM_LISTEN ? entry->wish.receiver_epoch : entry->wish.epoch);
	job->stage = tasks[task];
	job->error = (blx_error)BLX_ERROR_INIT;
	return job;
}

/* ---- the end -------------------------------------------------------------------- */

static void finish(struct blx__vm_job *job, const blx_error *error)
{
	struct blx__agent *agent = job->entry->agent;
	struct blx__agent_call *call = job->call;
	blx_error result = *error;

	INVARIANT(job->state != BLX__VM_JOB_ENDED);

	/* The boot is tried all the same, so that a wrong prediction keeps no guest down. */
	if (job->has_not_started && blx__vm_fit_bars(job->fit)) {
		(void)blx__error_set(
			&result, error->code, "its host %s", blx__vm_fit_text(job->fit));
	}
	if (call != NULL) {
		call->job = NULL;
		blx__free(job);
		call->unit.done(&call->unit, &result);
		return;
	}
	INVARIANT(agent->under_way > 0);
	agent->under_way--;
	job->state = BLX__VM_JOB_ENDED;
	job->error = result;
	job->ended_ns = agent->ops->mono_ns(agent->data);
	if (!job->entry->wish.vm) { /* the VM is gone, and maybe its driver, too */
		(void)blx__vm_job_drop(&job->entry->move);
	}
	agent->ops->wake(agent->data);
}

static void fail(struct blx__vm_job *job, int code, const char *why)
{
	blx_error error = BLX_ERROR_INIT;

	(void)blx__error_set(&error, code, "%s", why);
	finish(job, &error);
}

void blx__vm_job_cancel(struct blx__vm_job *job)
{
	struct blx__vmm *vmm = job->entry->agent->vmm;

	PRE(job->state != BLX__VM_JOB_NEW && job->state != BLX__VM_JOB_ENDED);

	job->is_canceled = true;
	if (job->state == BLX__VM_JOB_HELPER) {
		vmm->ops->cancel(vmm, &job->helper);
	}
	if (job->state != BLX__VM_JOB_UNIT) {
		fail(job, BLX_ECANCELED, "canceled");
	}
}

bool blx__vm_job_drop(struct blx__vm_job **slot)
{
	if (*slot != NULL && (*slot)->state != BLX__VM_JOB_ENDED) {
		PRE((*slot)->call == NULL); /* that would free itself */
		blx__vm_job_cancel(*slot);
	}
	if (*slot != NULL && (*slot)->state == BLX__VM_JOB_ENDED) {
		blx__free(*slot);
		*slot = NULL;
	}
	return *slot == NULL;
}

/* ---- the hypervisor ------------------------------------------------------------- */

static void log_job(const struct blx__vm_job *job, const char *what)
{
	const struct blx__agent_entry *entry = job->entry;

	blx__log_event(BLX__LOGGED(UNIT_JOB, entry->agent->node, .service = entry->service),
		"%s: %s %s", entry->agent->node, entry->service, what);
}

static void note_prepared(const struct blx__vm_job *job)
{
	struct blx__agent_entry *entry = job->entry;

	if (entry->prepared != (int64_t)job->epoch) {
		entry->prepared = (int64_t)job->epoch;
		entry->agent->hold_due = true;
		entry->agent->ops->wake(entry->agent->data);
	}
}

static void on_woken(struct blx__vm_job *job)
{
	const struct blx__vmm_result *result = &job->helper.result;

	if (result->discarded && job->has_discarded) {
		fail(job, BLX_EFAILED, "its runner waits for a migration, although it is to boot");
		return;
	}
	if (result->discarded) {
		log_job(job, "had an outdated copy of its guest here, and boots instead");
		job->has_discarded = true;
		job->stage = tasks[BLX__VM_RESTART];
	} else {
		if (result->resumed) {
			log_job(job, "continues here");
		}
		job->stage++;
	}
	next(job);
}

static void on_helper(struct blx__vmm_call *call, const blx_error *error)
{
	struct blx__vm_job *job = call->data;
	char why[BLX__DETAIL_MAX];

	if ((*job->stage == CHECK || job->task == BLX__VM_INSPECT) && error->code == 0 &&
		blx__vm_job_refuse_taken_drives(job) != 0) {
		fail(job, BLX_ENOMEM, "look for other VMs with its disks: out of memory");
		return;
	}
	if (error->code == 0 && job->suspects.count > 0) {
		call_helper(job, BLX__VMM_INSPECT, FILES_TIMEOUT_MS);
		return;
	}
	if (*job->stage == CHECK) {
		blx__vm_job_note_fault(job, error->code);
		job->fit = blx__vm_job_fit(job);
	}
	if (*job->stage == SHUTDOWN) { /* after other errors, systemd runs the runner's command */
		job->is_late = error->code == BLX_ETIMEOUT;
	} else if (error->code == BLX_ECONNECT && job->task != BLX__VM_WAKE) {
		fail(job, BLX_EFAILED, error->message); /* the agent would retry without a word */
		return;
	} else if (error->code != 0) {
		job->has_not_started = *job->stage == RECEIVE && error->code == BLX_ETIMEOUT;
		finish(job, error);
		return;
	}
	if (*job->stage == PREPARE || *job->stage == CATCH_UP) {
		note_prepared(job);
	}
	if (*job->stage == CHECK && blx__vm_job_check(job, false, why) != 0) {
		fail(job, BLX_EFAILED, why);
	} else if (*job->stage == WAKE) {
		on_woken(job);
	} else {
		job->stage++;
		next(job);
	}
}

static void call_helper(struct blx__vm_job *job, enum blx__vmm_verb verb, int64_t timeout_ms)
{
	struct blx__vmm *vmm = job->entry->agent->vmm;
	blx_error error = BLX_ERROR_INIT;

	job->state = BLX__VM_JOB_HELPER;
	job->helper = (struct blx__vmm_call){.verb = verb,
		.name = job->machine,
		.vm = verb != BLX__VMM_WAKE && verb != BLX__VMM_SHUTDOWN ? &job->vm : NULL,
		.migration = job->task >= BLX__VM_LISTEN ? &job->migration : NULL,
		.node = job->entry->agent->node,
		.is_survey = job->task == BLX__VM_SURVEY || *job->stage == CATCH_UP,
		.is_preflight = job->task == BLX__VM_INSPECT,
		.others_count = job->suspects.count,
		.others = job->suspects.paths,
		.epoch = job->epoch,
		.timeout_ms = (uint32_t)timeout_ms,
		.done = on_helper,
		.data = job};
	if (vmm->ops->call(vmm, &job->helper, &error) != 0) {
		on_helper(&job->helper, &error);
	}
}

/* ---- systemd -------------------------------------------------------------------- */

static void on_unit(struct blx__unit_call *call, const blx_error *error)
{
	struct blx__vm_job *job = call->data;

	if (error->code != 0 &&
		*job->stage != UNIT_KILL) { /* the process may have ended meanwhile */
		job->has_not_started = job->unit.setup != NULL && error->code == BLX_EFAILED;
		finish(job, error);
		return;
	}
	if (job->unit.setup != NULL) { /* the last status may be from before the start */
		blx__agent_forget(job->entry);
	}
	job->stage++;
	next(job);
}

/* The target of a live migration needs them from its first start, because its guest may continue at
 * any time after that. */
static void add_disks(struct blx__vm_job *job)
{
	struct blx__unit_setup *setup = &job->setup;
	char name[BLX_NAME_SIZE];
	bool may_have = setup->exclusive && !job->vm.allow_late_writes &&
			blx__vm_of_unit(job->entry->unit, name);

	for (size_t i = 0; may_have && i < job->vm.disks_count; i++) {
		if (job->vm.disks[i].shared) {
			setup->disks[setup->disks_count++] = job->vm.disks[i].path;
		}
	}
	job->entry->has_disks = setup->disks_count > 0;
}

static void call_unit(struct blx__vm_job *job, int verb)
{
	struct blx__agent_entry *entry = job->entry;
	struct blx__units *units = entry->agent->units;

	job->state = BLX__VM_JOB_UNIT;
	job->setup = (struct blx__unit_setup){.service = entry->service,
		.node = entry->agent->node,
		.epoch = job->epoch,
		.stop_timeout_ms = (uint32_t)entry->wish.stop_ms,
		.exclusive = !entry->wish.shared,
		.stays = job->call != NULL && job->call->setup.stays};
	job->unit = (struct blx__unit_call){.verb = verb,
		.manager = entry->manager,
		.unit = entry->unit,
		.setup = verb == BLX_UNIT_START || verb == BLX_UNIT_RESTART ? &job->setup : NULL,
		.timeout_ms = job->call != NULL ? job->call->unit.timeout_ms : OPEN_TIMEOUT_MS,
		.done = on_unit,
		.data = job};
	/* systemd may perform a start at any time from here on. Also one that fails brings up the
	 * taps. */
	if (job->unit.setup != NULL) {
		add_disks(job);
		blx__agent_notify(entry, BLX__ON_DRIVER_STARTS);
	}
	units->ops->call(units, &job->unit);
}

/* ---- the stages ----------------------------------------------------------------- */

/* The record and the lease may change between two stages. */
static bool may_continue(const struct blx__vm_job *job)
{
	const struct blx__agent_wish *wish = &job->entry->wish;

	if (job->is_canceled || job->entry->agent->ending || job->entry->refused.code != 0) {
		return false;
	}
	if (job->task == BLX__VM_STOP || blx__vm_job_is_question(job)) {
		return true;
	}
	if (!blx__agent_covers(job->entry)) {
		return false;
	}
	if (job->task >= BLX__VM_LISTEN) {
		return job->epoch == (uint64_t)wish->receiver_epoch;
	}
	return blx__agent_wish_is_to_run(wish) && !wish->sending &&
	       job->epoch == (uint64_t)wish->epoch;
}

static void begin_settling(struct blx__vm_job *job)
{
	struct blx__agent_entry *entry = job->entry;

	job->settled_ns = entry->agent->ops->mono_ns(entry->agent->data) + SETTLE_NS;
	blx__agent_notify(entry, BLX__ON_DRIVER_SETTLES);
}

static void perform(struct blx__vm_job *job)
{
	switch ((enum stage) * job->stage) {
	case INSPECT:
	case CHECK:
		call_helper(job, BLX__VMM_INSPECT, FILES_TIMEOUT_MS);
		break;
	case PREPARE:
	case CATCH_UP:
		call_helper(job, BLX__VMM_PREPARE, FILES_TIMEOUT_MS);
		break;
	case GATE:
		job->state = BLX__VM_JOB_GATE;
		job->entry->agent->ops->wake(job->entry->agent->data);
		break;
	case WAKE:
		begin_settling(job);
		call_helper(job, BLX__VMM_WAKE, OPEN_TIMEOUT_MS);
		break;
	case SETTLE:
		job->state = BLX__VM_JOB_GATE;
		begin_settling(job);
		break;
	case SHUTDOWN:
		call_helper(job, BLX__VMM_SHUTDOWN, blx__agent_planned_stop_ms(&job->entry->wish));
		break;
	case RECEIVE:
		begin_settling(job);
		call_helper(job, BLX__VMM_RECEIVE, OPEN_TIMEOUT_MS);
		break;
	case AWAIT:
		call_helper(job, BLX__VMM_AWAIT, blx__migration_copy_ms(&job->migration));
		break;
	case SEND:
		call_helper(job, BLX__VMM_SEND, blx__migration_copy_ms(&job->migration));
		break;
	case STATUS:
		call_helper(job, BLX__VMM_STATUS, FILES_TIMEOUT_MS);
		break;
	case UNIT_START:
		call_unit(job, BLX_UNIT_START);
		break;
	case UNIT_RESTART:
		call_unit(job, BLX_UNIT_RESTART);
		break;
	case UNIT_STOP:
		call_unit(job, BLX_UNIT_STOP);
		break;
	case UNIT_KILL:
		log_job(job, "has not shut down in time, and is killed");
		job->entry->agent->measures.kills++;
		blx__agent_outcome_note_kill(job->entry);
		call_unit(job, BLX_UNIT_KILL);
		break;
	case END:
		IMPOSSIBLE("a stage after the last one");
	}
}

static void next(struct blx__vm_job *job)
{
	job->stage += *job->stage == UNIT_KILL && !job->is_late;
	job->stage += *job->stage == SETTLE && !job->helper.result.unconfirmed;
	job->stage += *job->stage == CATCH_UP && job->entry->prepared == (int64_t)job->epoch;
	if (*job->stage == END) {
		finish(job, &job->error);
	} else if (!may_continue(job)) {
		fail(job, BLX_ECANCELED, "canceled");
	} else {
		perform(job);
	}
}

static bool is_settled(const struct blx__vm_job *job)
{
	return job->entry->agent->ops->mono_ns(job->entry->agent->data) >= job->settled_ns;
}

static bool has_exited(const struct blx__vm_job *job)
{
	const struct blx__agent_entry *entry = job->entry;

	return entry->state.crashed || (is_settled(job) && blx__agent_is_answered(entry) &&
					       !blx__unit_is_up(&entry->status));
}

/* The job may have missed a crash at the very start. The process that is up is then a younger one,
 * which systemd has started after RestartSec=. */
static bool has_lasted(const struct blx__vm_job *job)
{
	const struct blx__agent_entry *entry = job->entry;

	return is_settled(job) && blx__agent_is_answered(entry) &&
	       entry->agent->ops->mono_ns(entry->agent->data) - entry->state.up_ns >= SETTLE_NS;
}

static void fail_exited(struct blx__vm_job *job)
{
	const struct blx__agent_entry *entry = job->entry;
	const char *cause = entry->state.crashed ? entry->state.crash : entry->status.cause;
	char why[BLX__DETAIL_MAX];

	(void)snprintf(why, sizeof why,
		"its hypervisor ended right after the start%s%.128s; see \"blixard logs %.63s\"",
		cause[0] != '\0' ? ": " : "", cause, entry->service);
	job->has_not_started = true;
	fail(job, BLX_EFAILED, why);
}

/* The helper waits for a socket, and cannot tell a slow QEMU from one that has exited. It gets some
 * time, because it may have ended that QEMU itself. A guest that this job has not started may be
 * restarted by systemd. The wait also ends for a job that is no longer wanted, since the host
 * reports no stop before that. */
static void check_awaited(struct blx__vm_job *job)
{
	struct blx__vmm *vmm = job->entry->agent->vmm;

	if (!is_settled(job) ||
		!(job->task == BLX__VM_WAKE ? blx__agent_is_down(job->entry) : has_exited(job))) {
		return;
	}
	vmm->ops->cancel(vmm, &job->helper);
	if (may_continue(job)) {
		fail_exited(job);
	} else {
		fail(job, BLX_ECANCELED, "canceled");
	}
}

static void end_wait(struct blx__vm_job *job)
{
	if (!may_continue(job)) {
		fail(job, BLX_ECANCELED, "canceled");
	} else if (*job->stage == SETTLE && has_exited(job)) {
		fail_exited(job);
	} else if (*job->stage == SETTLE ? has_lasted(job) : !job->entry->agent->hold_due) {
		job->stage++;
		next(job);
	}
}

void blx__vm_job_resume(struct blx__vm_job *job)
{
	if (job->state == BLX__VM_JOB_GATE) {
		end_wait(job);
	} else if (job->state == BLX__VM_JOB_HELPER &&
		   (*job->stage == WAKE || *job->stage == RECEIVE)) {
		check_awaited(job);
	}
}

void blx__vm_job_begin(struct blx__vm_job *job)
{
	PRE(job->state == BLX__VM_JOB_NEW);

	job->entry->agent->under_way += job->call == NULL; /* a call is counted already */
	next(job);
}
