/* SPDX-License-Identifier: Apache-2.0 */
#include "vm/host/vm_fault.h"

#include "core/base/time.h"
#include "store/record/service/unit_report.h"

#define RECHECK_NS (5 * BLX__NS_PER_S)

static void inspect(struct blx__agent_entry *entry)
{
	struct blx__image *image = entry->agent->ops->pin(entry->agent->data);

	if (image != NULL) {
		entry->question =
			blx__vm_job_create(entry, blx__image_tree(image), BLX__VM_INSPECT);
		blx__image_unref(image);
	}
	if (entry->question != NULL) {
		blx__vm_job_begin(entry->question);
	}
}

void blx__vm_fault_recheck(struct blx__agent_entry *entry)
{
	const struct blx__vm_job *job = entry->question;
	uint64_t now;

	/* A stopped copy keeps its node closed for others. The next copy may have its name. */
	if ((entry->wish.wanted != BLX_SERVICE_RUNNING && !entry->wish.is_copy) ||
		entry->vm_fault_of != entry->created) {
		entry->vm_fault = BLX__UNIT_FAULT_NONE;
	}
	if (entry->vm_fault == BLX__UNIT_FAULT_NONE) {
		return;
	}
	now = entry->agent->ops->mono_ns(entry->agent->data);
	if (job == NULL && now - entry->vm_fault_ns >= RECHECK_NS) {
		inspect(entry);
	} else if (job != NULL && job->state == BLX__VM_JOB_ENDED &&
		   job->ended_ns > entry->vm_fault_ns) {
		blx__vm_job_note_fault(job, job->error.code);
		if (entry->vm_fault == BLX__UNIT_FAULT_NONE) {
			blx__agent_notify(entry, BLX__ON_CAUSE_GONE);
		}
	}
}
