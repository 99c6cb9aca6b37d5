/* SPDX-License-Identifier: Apache-2.0 */
/* What a release keeps of a plan, and which release has failed. Writes nothing. */
#ifndef BLX_APPLY_RELEASE_WRITES_H
#define BLX_APPLY_RELEASE_WRITES_H

#include "ops/apply/releases.h"

/*
 * Returns the values of the next release, as a list of {"path", "value", "step"}, with the changes
 * last. "step" is the index of the plan's step; an entry without a change has that of the first.
 * A write with "final_value" is to be repeated with that once the plan is applied.
 * about has the fields that describe the release. stopped lists the {"name"} that the run has
 * stopped, and may be NULL. NULL: out of memory.
 */
json_t *blx__release_writes(const struct plan *plan, const struct releases *releases,
	const json_t *about, const json_t *stopped);

/* Returns the earliest release whose definition or file an entry of the plan has not taken on: the
 * version of a deployment was reverted or rolled back, or is not complete, a service is down or
 * held back, a job has only failed, or the release is incomplete. 0: there is none. */
int64_t blx__release_find_failed(const struct plan *plan, const struct releases *releases);

/* Sets whether the latest release has failed for certain in a service or a job. Unlike above, what
 * still starts or rolls out has not. An entry that the client may not read counts as sound. */
int blx__releases_read_failure(const struct releases *releases, blx_client *client,
	const blx_list_opts *opts, bool *ret_has_failed, blx_error *error);

/* Returns whether an entry of that section can have failed the latest release at all. */
bool blx__releases_may_fail_in(const struct releases *releases, size_t section);

/* Returns whether the latest release has failed for certain in that deployment. */
bool blx__deployment_fails_latest(
	const struct releases *releases, const char *name, const json_t *record);

/* Returns whether the files have a stored service, deployment or job, or the plan changes it. Of
 * a service or a deployment, a change of its file counts too. */
bool blx__plan_concerns(const struct plan *plan, size_t section, const char *name);

#endif
