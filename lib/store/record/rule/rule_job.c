/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of rule/rule.h for the services of jobs. */
#include "store/record/rule/rule_impl.h"

#include "store/record/service/driver_name.h"
#include "store/record/job/job.h"

static bool has_job(const struct change *change)
{
	return blx__tree_child(change->tree, BLX__JOBS_DIR, change->name) != NULL;
}

/* Returns why the change is refused; NULL: it is not. Sets *verb if one does it for a job. */
static const char *fault_of(const struct change *change, const struct blx__service *before,
	const struct blx__service *after, const char **verb)
{
	static const struct blx__service idle = {.job_state = BLX__JOB_IDLE};
	const struct blx__service *was = before != NULL ? before : &idle;

	if (after == NULL) {
		*verb = "job rm";
		return has_job(change) ? "it belongs to a job" : NULL;
	}
	if (after->job_state != was->job_state || after->job_exit != was->job_exit) {
		return "only members write job_state and job_exit";
	}
	if ((after->wanted != was->wanted && after->wanted != BLX_SERVICE_STOPPED) ||
		after->restart != was->restart) {
		*verb = "job run";
		return "it belongs to a job";
	}
	if (after->maintenance) {
		*verb = "job suspend";
		return "it belongs to a job";
	}
	if (after->without_quorum == BLX_WITHOUT_QUORUM_STAY) {
		return "it belongs to a job, so it cannot stay without a quorum";
	}
	return after->shared || blx__manager_driver(after->manager) != NULL
		       ? "it belongs to a job, so it can neither be shared nor have a driver"
		       : NULL;
}

int blx__rule_check_job(const struct change *change, const struct blx__service *before,
	const struct blx__service *after)
{
	bool is_job = (before != NULL && blx__service_is_job(before)) ||
		      (after != NULL && blx__service_is_job(after));
	const char *verb = NULL;
	const char *fault = is_job && change->scope != WITHIN && blx__jobs_are_allowed(change->tree)
				    ? fault_of(change, before, after, &verb)
				    : NULL;

	if (fault == NULL) {
		return 0;
	}
	return verb != NULL ? blx__rule_redirect(change, fault, verb, change->name)
			    : blx__rule_refuse(change, BLX_EPERM, fault);
}
