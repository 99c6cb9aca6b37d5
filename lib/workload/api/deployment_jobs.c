/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/api/deployment_jobs.h"

#include "client/kit/deadline.h"
#include "core/base/mem.h"
#include "core/os/cancel.h"
#include "store/kv/path.h"
#include "store/record/job/job.h"
#include "store/record/service/clearance.h"

#include <blixard/store.h>
#include <inttypes.h>
#include <stdio.h>

/* The caller frees the record's unknown fields. */
static bool read_record(blx_client *client, const struct blx__record *of, const char *name,
	uint64_t until_ns, void *ret_record)
{
	blx_read_opts opts = {.size = sizeof opts, .timeout_ms = blx__left_ms(until_ns)};
	char path[BLX__PATH_TEXT_SIZE];
	blx_value *value = NULL;
	bool is_read;

	(void)snprintf(path, sizeof path, "/%s/%s", of->dir, name);
	is_read = ret_record != NULL &&
		  blx__cancel_keep(blx_get_consistent(client, path, &opts, &value, NULL, NULL)) ==
			  0 &&
		  blx__record_decode(
			  of, blx_value_data(value), blx_value_len(value), ret_record, NULL) == 0;
	blx_value_free(value);
	return is_read;
}

/* The job is read last, so that it has the run that a new definition of its service has begun. */
static enum blx__dependency read_state(blx_client *client, const char *name, uint64_t until_ns)
{
	BLX__CLEANUP_FREE struct blx__service *service = blx__malloc(sizeof *service);
	BLX__CLEANUP_FREE struct blx__job *job = blx__malloc(sizeof *job);

	if (!read_record(client, blx__record_of(BLX_RECORD_SERVICE), name, until_ns, service)) {
		return BLX__DEPENDENCY_NOT_READY;
	}
	blx__free(service->extra);
	if (!blx__service_is_job(service) ||
		!read_record(client, &blx__job_record, name, until_ns, job)) {
		return BLX__DEPENDENCY_NOT_READY;
	}
	blx__free(job->extra);
	return blx__dependency_of_job(job, service);
}

int blx__deployment_check_jobs(const struct blx__deployment *record, const char *name,
	blx_client *client, uint64_t until_ns, blx_error *error)
{
	const struct blx__version *target = blx__deployment_target(record);
	const json_t *after = json_object_get(target->template, "after");

	for (size_t i = 0; i < json_array_size(after); i++) {
		const char *job = json_string_value(json_array_get(after, i));
		enum blx__dependency state;
		char why[BLX__DETAIL_MAX];

		if (job == NULL ||
			blx__version_passes(record, target, job, BLX__DEPENDENCY_JOB_FAILED)) {
			continue;
		}
		state = read_state(client, job, until_ns);
		if (blx__dependency_is_hopeless(state)) {
			blx__dependency_explain(job, state, why, sizeof why);
			return blx__error_set(error, BLX_EFAILED,
				"deployment %s: version %" PRId64 " %s", name, target->version,
				why);
		}
	}
	return 0;
}
