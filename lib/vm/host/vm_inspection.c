/* SPDX-License-Identifier: Apache-2.0 */
/* Compares what a host has found of a VM with the VM's record. See vm_job.h. */
#include "vm/host/vm_job.h"

#include "store/record/deployment/copy.h"
#include "store/record/service/unit_report.h"

#include <stdio.h>
#include <string.h>

static bool has_other_runner(const struct blx__vm_job *job)
{
	bool is_forced = job->vm.forced && job->vm.wanted == BLX_SERVICE_RUNNING;

	return !is_forced && job->vm.config_hash[0] != '\0' &&
	       strcmp(job->vm.config_hash, job->helper.result.hash) != 0;
}

static bool shares_macs(const struct blx__vm_job *job)
{
	const struct blx__vmm_result *found = &job->helper.result;

	return blx__vm_is_copy(&job->vm) &&
	       found->interfaces > (found->takes_addresses ? job->vm.networks_count : 0);
}

int blx__vm_job_check(
	const struct blx__vm_job *job, bool copies_disks, char ret_why[BLX__DETAIL_MAX])
{
	const struct blx__vmm_result *found = &job->helper.result;

	if (job->error.code != 0) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s", job->error.message);
	} else if (blx__vm_is_copy(&job->vm) && job->vm.wanted == BLX_SERVICE_RUNNING &&
		   job->vm.phase == BLX__VM_IDLE) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "it has no addresses yet");
	} else if (has_other_runner(job)) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX,
			"its runner there is %.80s, not %.80s: install that one, or import this "
			"one "
			"(vm import)",
			found->hash, job->vm.config_hash);
	} else if (shares_macs(job)) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX,
			"its runner would give all copies the same MAC: it must take one from the "
			"record for each interface");
	} else if (found->refusal[0] != '\0') {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s", found->refusal);
	} else if (found->missing[0] != '\0' && !copies_disks) {
		(void)snprintf(ret_why, BLX__DETAIL_MAX,
			"its disk %.150s does not exist there: mount or copy it, or use vm import "
			"--accept-disks",
			found->missing);
	} else if (found->obstacle[0] != '\0') {
		(void)snprintf(ret_why, BLX__DETAIL_MAX, "%s", found->obstacle);
	} else {
		return 0;
	}
	return BLX_ENOPLACE;
}

static int fault_of(const struct blx__vm_job *job)
{
	char why[BLX__DETAIL_MAX];

	if (has_other_runner(job)) {
		return BLX__UNIT_FAULT_RUNNER;
	}
	if (shares_macs(job)) {
		return BLX__UNIT_FAULT_MACS;
	}
	return job->entry->wish.is_copy && blx__vm_job_check(job, false, why) != 0
		       ? BLX__UNIT_FAULT_DISKS
		       : BLX__UNIT_FAULT_NONE;
}

void blx__vm_job_note_fault(const struct blx__vm_job *job, int code)
{
	struct blx__agent_entry *entry = job->entry;

	entry->vm_fault_ns = entry->agent->ops->mono_ns(entry->agent->data);
	entry->vm_fault_of = entry->created;
	if (code == 0 || code == BLX_ENOENT) { /* other errors say nothing about the runner */
		entry->vm_fault = code == 0 ? fault_of(job) : BLX__UNIT_FAULT_RUNNER;
	}
}
