/* SPDX-License-Identifier: Apache-2.0 */
/* How long a wait stays with a start, which cannot come sooner than all that it is "after". The
 * command includes this, too. */
#ifndef BLX_OPS_BASE_PREREQUISITES_H
#define BLX_OPS_BASE_PREREQUISITES_H

#include "../../ops/base/patience.h"
#include "../../ops/base/verdicts.h"

/* For one poll. Set all but the last field. */
struct prerequisites {
	struct verdicts *verdicts; /* borrowed; it reads, and gets the error of a read */
	enum patience with_absent; /* with a name that nothing has */
	enum patience (*with_job)(
		struct prerequisites *all, const char *name, const blx_record *service);
	json_t *known; /* owned; the patience with each name that was read */
};

/* NOLINTBEGIN(misc-no-recursion): each name is read once */

static inline enum patience blx__prerequisites_judge(
	struct prerequisites *all, const json_t *names);

/* Like blx__patience_with_record(), and with what the service or VM is after. */
static inline enum patience blx__patience_with_start(
	struct prerequisites *all, const blx_record *record, int verdict)
{
	enum patience patience = blx__patience_with_record(record, verdict);
	char *text = NULL;
	json_t *after;

	if (patience != PATIENCE_ALL || verdict == BLX_VERDICT_READY ||
		verdict == BLX_VERDICT_PENDING) {
		return patience;
	}
	after = blx_record_json(record, "after", &text, NULL) == 0 ? json_loads(text, 0, NULL)
								   : NULL;
	patience = blx__prerequisites_judge(all, after);
	json_decref(after);
	blx_free(text);
	return patience;
}

/* Like blx__patience_with_rollout(), and with what the deployment is after. */
static inline enum patience blx__patience_with_copies(
	struct prerequisites *all, const json_t *status)
{
	const json_t *after = json_object_get(json_object_get(status, "definition"), "after");
	enum patience own = blx__patience_with_rollout(status);
	enum patience others = own > PATIENCE_SHORT && blx__may_await_after(status) &&
					       !blx__has_string(status, "rollout", "Reverting")
				       ? blx__prerequisites_judge(all, after)
				       : PATIENCE_ALL;

	return own < others ? own : others;
}

static inline enum patience blx__prerequisite_deployment(
	struct prerequisites *all, const char *name)
{
	struct verdicts *verdicts = all->verdicts;
	blx_error why = BLX_ERROR_INIT;
	enum patience patience;
	char *text = NULL;
	int rv = blx_deployment_status(verdicts->client, name, &verdicts->opts, &text, &why);
	json_t *status = rv == 0 ? json_loads(text, 0, NULL) : NULL;

	blx_free(text);
	if (rv == BLX_ENOENT || rv == BLX_EINVAL) {
		return all->with_absent;
	}
	if (status == NULL) {
		verdicts->error = verdicts->error.code != 0 ? verdicts->error : why;
		return PATIENCE_LONG;
	}
	patience = blx__has_copy_ready(status) ? PATIENCE_ALL
		   : blx__has_given_up(status) ? PATIENCE_NONE
					       : blx__patience_with_copies(all, status);
	json_decref(status);
	return patience;
}

/* A VM and a job have a service of their name. */
static inline enum patience blx__prerequisite_read(struct prerequisites *all, const char *name)
{
	blx_record *service =
		blx__verdicts_read(all->verdicts, BLX_RECORD_SERVICE, "/:services", name);
	enum patience patience;
	struct verdict verdict;

	if (service == NULL) {
		return all->verdicts->is_absent ? blx__prerequisite_deployment(all, name)
						: PATIENCE_LONG;
	}
	if (blx_record_integer(service, "job_state") != 0) {
		patience = all->with_job(all, name, service);
	} else {
		blx__verdicts_ask(all->verdicts, name, service, &verdict);
		patience = blx__patience_with_start(all, service, verdict.verdict);
	}
	blx_record_free(service);
	return patience;
}

/* A name is noted before it is read, so that even a cycle ends. */
static inline enum patience blx__prerequisite_judge(struct prerequisites *all, const char *name)
{
	const json_t *known = json_object_get(all->known, name);
	enum patience patience;

	if (known != NULL) {
		return (enum patience)json_integer_value(known);
	}
	all->known = all->known != NULL ? all->known : json_object();
	if (json_object_set_new(all->known, name, json_integer(PATIENCE_SHORT)) != 0) {
		return PATIENCE_LONG;
	}
	patience = blx__prerequisite_read(all, name);
	patience = patience > PATIENCE_SHORT ? patience : PATIENCE_SHORT;
	(void)json_integer_set(json_object_get(all->known, name), patience);
	return patience;
}

/* Returns the least patience with one of the names. A read that gets no answer is the last. */
static inline enum patience blx__prerequisites_judge(struct prerequisites *all, const json_t *names)
{
	enum patience least = PATIENCE_ALL;

	for (size_t i = 0;
		i < json_array_size(names) && !blx_err_is_temporary(all->verdicts->error.code);
		i++) {
		const char *name = json_string_value(json_array_get(names, i));
		enum patience one =
			name != NULL ? blx__prerequisite_judge(all, name) : PATIENCE_ALL;

		least = one < least ? one : least;
	}
	return least;
}

/* NOLINTEND(misc-no-recursion) */

static inline void blx__prerequisites_finish(struct prerequisites *all)
{
	json_decref(all->known);
	all->known = NULL;
}

#endif
