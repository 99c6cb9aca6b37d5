/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the command line of a start from that of the definition. Its program stays the same. */
#include "workload/host/run/agent_impl.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/record/job/args.h"
#include "store/record/service/port_variables.h"
#include "store/record/service/state_variable.h"
#include "store/record/table/words.h"

/* A job and its service are in one Raft group, and the leader changes both in one transaction. So
 * this host has claimed the active run. False: the run cannot start now. */
static bool insert_args(const char *name, const struct blx__tree *tree,
	char words[BLX__COMMAND_SIZE], size_t *count)
{
	const struct blx__item *item = blx__tree_child(tree, BLX__JOBS_DIR, name);
	BLX__CLEANUP_FREE struct blx__job *job = blx__malloc(sizeof *job);
	const struct blx__run *run;

	if (item == NULL || job == NULL ||
		blx__record_decode(
			&blx__job_record, blx__item_value(item), item->value_len, job, NULL) != 0) {
		return false;
	}
	blx__free(job->extra);
	run = blx__job_active(job);
	return run != NULL && blx__run_insert_args(run, words, count);
}

const char **blx__agent_argv(const struct blx__agent_entry *entry,
	const struct blx__service *service, const struct blx__tree *tree)
{
	BLX__CLEANUP_FREE char *words = blx__memdup(service->command, sizeof service->command);
	size_t count = service->command_count;

	if (words == NULL) {
		return NULL;
	}
	blx__ports_expand_command(service, words, count); /* first, so arguments stay as they are */
	if (blx__service_is_job(service) && blx__command_takes_args(service) &&
		!insert_args(entry->service, tree, words, &count)) {
		return NULL;
	}
	return blx__state_expand_argv(service->state_directory, words, count);
}
