/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/access_runs.h"

#include "core/base/mem.h"
#include "store/kv/path.h"
#include "store/machine/access/access_sources.h"
#include "store/record/job/job.h"
#include "store/record/table/words.h"

#include <string.h>

/* A value that is no job has no runs. */
static int job_decode(const void *value, size_t len, struct blx__job *ret_job)
{
	int rv = blx__record_decode(&blx__job_record, value, len, ret_job, NULL);

	if (rv == 0) {
		blx__free(ret_job->extra);
	} else {
		ret_job->runs_count = 0;
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

static bool is_same_run(const struct blx__run *a, const struct blx__run *b)
{
	size_t len = blx__words_len(a->args, a->args_count);

	return a->number == b->number && len == blx__words_len(b->args, b->args_count) &&
	       memcmp(a->args, b->args, len) == 0;
}

static bool has_pending_run(const struct blx__job *job, const struct blx__run *like)
{
	for (size_t i = 0; i < job->runs_count; i++) {
		if (!blx__run_has_ended(&job->runs[i]) && is_same_run(&job->runs[i], like)) {
			return true;
		}
	}
	return false;
}

/* To queue an ended run again counts too. */
static bool has_new_args(const struct blx__job *before, const struct blx__job *after)
{
	for (size_t i = 0; i < after->runs_count; i++) {
		const struct blx__run *run = &after->runs[i];

		if (run->args_count > 0 && !blx__run_has_ended(run) &&
			!has_pending_run(before, run)) {
			return true;
		}
	}
	return false;
}

static int find_new_args(
	const struct blx__tree *tree, const struct blx__txn_line *put, bool *ret_has)
{
	const struct blx__item *item = blx__tree_get(tree, put->key, put->key_len);
	BLX__CLEANUP_FREE struct blx__job *before = blx__calloc(1, sizeof *before);
	BLX__CLEANUP_FREE struct blx__job *after = blx__malloc(sizeof *after);
	int rv = before != NULL && after != NULL ? job_decode(put->value, put->value_len, after)
						 : BLX_ENOMEM;

	if (rv == 0 && item != NULL) {
		rv = job_decode(blx__item_value(item), item->value_len, before);
	}
	if (rv == 0) {
		*ret_has = has_new_args(before, after);
	}
	return rv;
}

static int check_service(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__tree *tree, const struct blx__key *key, blx_error *error)
{
	const struct blx__item *service = blx__tree_get(tree, key->bytes, key->len);

	if (!blx__pass_allows(pass, BLX__RIGHT_SVC, key->bytes, key->len)) {
		return blx__access_refuse(subject, BLX__RIGHT_SVC, key->bytes, key->len, error);
	}
	return service != NULL ? blx__access_check_sources(pass, subject, blx__item_value(service),
					 service->value_len, error)
			       : 0;
}

int blx__access_check_runs(const struct blx__pass *pass, const struct blx__subject *subject,
	const struct blx__tree *tree, const struct blx__txn_line *put, blx_error *error)
{
	size_t at = sizeof BLX__JOBS_DIR; /* the NUL separates the components */
	char name[BLX__PATH_TEXT_SIZE];
	blx_error why = BLX_ERROR_INIT;
	bool has_args = false;
	struct blx__key key;
	int rv;

	if (put->key_len <= at) {
		return 0;
	}
	(void)blx__path_format_name(put->key + at, put->key_len - at, name);
	if (blx__key_child("a service", ":services", name, &key, NULL) != 0) {
		return 0; /* no service can run this job */
	}
	rv = check_service(pass, subject, tree, &key, &why);
	if (rv != BLX_EPERM) {
		return rv;
	}
	rv = find_new_args(tree, put, &has_args);
	return rv != 0 || !has_args
		       ? rv
		       : blx__error_set(error, BLX_EPERM,
				 "arguments take the rights to change the job's command: %s",
				 why.message);
}
