/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the changes of jobs, for decide/told.h. */
#include "workload/leader/decide/told.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/job/job.h"

#include <stdio.h>

static bool decode(const struct blx__item *item, struct blx__job *ret_job)
{
	bool ok = item == NULL || blx__record_decode(&blx__job_record, blx__item_value(item),
					  item->value_len, ret_job, NULL) == 0;

	blx__free(ret_job->extra);
	return ok;
}

/* Returns the first run that has got a host, has ended or awaits a retry; NULL: none. */
static const struct blx__run *changed_run(const struct blx__job *before, const struct blx__job *now)
{
	for (size_t i = 0; i < now->runs_count; i++) {
		const struct blx__run *run = &now->runs[i];
		bool is_new = run->state >= BLX__RUN_RUNNING || run->retry_at != 0;

		for (size_t k = 0; is_new && k < before->runs_count; k++) {
			is_new = before->runs[k].number != run->number ||
				 before->runs[k].state != run->state ||
				 before->runs[k].retried != run->retried;
		}
		if (is_new) {
			return run;
		}
	}
	return NULL;
}

static bool tell(const struct blx__job *before, const struct blx__job *now, struct blx__told *told)
{
	const struct blx__run *run = changed_run(before, now);

	if (run != NULL && run->retry_at != 0) {
		(void)snprintf(told->text, sizeof told->text, "job %s: run %lld is retried: %s",
			told->name, (long long)run->number, run->detail);
	} else if (run != NULL) {
		(void)snprintf(told->text, sizeof told->text, "job %s: run %lld is %s%s%s%s%s",
			told->name, (long long)run->number, blx__run_states[run->state],
			run->node[0] != '\0' ? " on " : "", run->node,
			run->detail[0] != '\0' ? ": " : "", run->detail);
	} else if (now->skipped > before->skipped) {
		(void)snprintf(told->text, sizeof told->text,
			"job %s: due times were missed or met another run; skipped: %lld",
			told->name, (long long)(now->skipped - before->skipped));
	} else if (now->suspended != before->suspended) {
		(void)snprintf(told->text, sizeof told->text, "job %s is %s", told->name,
			now->suspended ? "suspended" : "resumed");
	} else {
		return false;
	}
	return true;
}

bool blx__told_job_change(const struct blx__item *old_item, const struct blx__item *new_item,
	struct blx__told *ret_told)
{
	BLX__CLEANUP_FREE struct blx__job *both = blx__calloc(2, sizeof *both);
	size_t at = sizeof BLX__JOBS_DIR;
	char name[BLX__PATH_TEXT_SIZE];

	/* The log has the definition and the removal of the job's service. */
	if (both == NULL || old_item == NULL || new_item == NULL || new_item->key_len <= at ||
		!decode(old_item, &both[0]) || !decode(new_item, &both[1])) {
		return false;
	}
	(void)blx__path_format_name(blx__item_key(new_item) + at, new_item->key_len - at, name);
	(void)snprintf(ret_told->name, sizeof ret_told->name, "%.*s", BLX_NAME_SIZE - 1, name);
	ret_told->is_of_node = false;
	return tell(&both[0], &both[1], ret_told);
}
