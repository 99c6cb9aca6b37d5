/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A job of the driver for VMs: a short series of calls to the hypervisor and to systemd. It ends at
 * the first error. Jobs keep nothing that matters: after a restart the agent begins them again.
 * Loop thread only.
 */
#ifndef BLX_HOST_VM_JOB_H
#define BLX_HOST_VM_JOB_H

#include "workload/host/run/agent_impl.h"
#include "vm/host/vm_rivals.h"
#include "vm/host/vmm.h"

enum blx__vm_task {
	BLX__VM_BOOT,    /* the unit is down */
	BLX__VM_WAKE,    /* the unit is up; its guest may be paused */
	BLX__VM_RESTART, /* these three are for the owner only */
	BLX__VM_STOP,
	BLX__VM_INSPECT,
	BLX__VM_STATUS,
	BLX__VM_SURVEY, /* inspects the storage of the guest that runs here */
	BLX__VM_LISTEN, /* starts the unit as incoming */
	BLX__VM_AWAIT,
	BLX__VM_SEND
};

struct blx__vm_job {
	enum blx__vm_task task;
	struct blx__agent_entry *entry;  /* borrowed; it outlives the job */
	struct blx__agent_call *call;    /* that the job performs; NULL: none */
	char machine[BLX_NAME_SIZE];     /* its directory; copies have that of their deployment */
	char id[BLX_NAME_SIZE];          /* of its migration; empty: none */
	struct blx__vm vm;               /* extra is NULL, also below */
	struct blx__migration migration; /* for the tasks from LISTEN on */
	uint64_t epoch;
	uint64_t revision; /* of vm */

	const uint8_t *stage;
	struct blx__vmm_call helper; /* has the result of the last such call */
	struct blx__vm_suspects suspects;
	struct blx__unit_call unit;
	struct blx__unit_setup setup;
	enum {
		BLX__VM_JOB_NEW,
		BLX__VM_JOB_HELPER,
		BLX__VM_JOB_GATE,
		BLX__VM_JOB_UNIT,
		BLX__VM_JOB_ENDED
	} state;
	bool is_canceled;
	bool was_awake;       /* the guest, when a job of a migration began */
	bool is_late;         /* the guest has not shut down in time */
	bool has_discarded;   /* a copy that was outdated */
	bool has_not_started; /* the error is that the hypervisor has not come up */
	enum blx__vm_fit fit; /* by the inspection before a boot */
	uint64_t settled_ns;  /* when the wait for a hypervisor that may exit is over */
	blx_error error;      /* once it has ended */
	uint64_t ended_ns;
};

/* Returns whether the job only asks, and changes nothing. */
static inline bool blx__vm_job_is_question(const struct blx__vm_job *job)
{
	return job->task == BLX__VM_INSPECT || job->task == BLX__VM_STATUS;
}

/* Returns a job that has not begun. tree NULL: the task needs no record. NULL: out of memory, or
 * there is no record of the VM. Free it with blx__free() unless it is under way. */
struct blx__vm_job *blx__vm_job_create(
	struct blx__agent_entry *entry, const struct blx__tree *tree, enum blx__vm_task task);

/* Returns whether the tree has the record that the job has read. */
bool blx__vm_job_is_current(const struct blx__vm_job *job, const struct blx__tree *tree);

/* The job may end inside this function. A job with a call then ends that call, and frees itself.
 * Any other one wakes the agent, and keeps its result. */
void blx__vm_job_begin(struct blx__vm_job *job);

/* Continues a job whose wait for the gate or for the hypervisor is over. The job may end. */
void blx__vm_job_resume(struct blx__vm_job *job);

/* Ends the job with BLX_ECANCELED: at once, or when systemd has answered. */
void blx__vm_job_cancel(struct blx__vm_job *job);

/* Frees the job in a slot of an entry, or cancels it. Returns whether the slot is empty now. */
bool blx__vm_job_drop(struct blx__vm_job **slot);

/* ---- vm_inspection.c ---- */

/* Checks the result of an inspection against the VM's record. copies_disks: the disks need not be
 * there yet. Returns 0, or BLX_ENOPLACE and the reason. */
int blx__vm_job_check(
	const struct blx__vm_job *job, bool copies_disks, char ret_why[BLX__DETAIL_MAX]);

/* Notes in the entry what the inspection, which has ended with that code, says for vm_fault.h. */
void blx__vm_job_note_fault(const struct blx__vm_job *job, int code);

/* ---- vm_survey.c ---- */

/* The function report() of the driver. */
void blx__vm_survey(struct blx__agent_entry *entry, const struct blx__tree *tree);

/* ---- vm_move.c ---- */

/* The function migrate() of the driver. */
bool blx__vm_move(struct blx__agent_entry *entry, const struct blx__tree *tree, const char *id,
	struct blx__migration *migration);

#endif
