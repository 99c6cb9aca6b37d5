/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A job without a calendar in "after" holds a definition back only until it has succeeded once for
 * it. A clearance records that, as a hash of the definition and the job's name. The definition then
 * starts whatever becomes of the job, also if it returns after other definitions.
 *
 * The leader writes the clearances of a deployment, and the owner those of a single service. A job
 * that is after another job has none. Pure.
 */
#ifndef BLX_RECORD_CLEARANCE_H
#define BLX_RECORD_CLEARANCE_H

#include "store/record/deployment/deployment.h"
#include "store/record/service/start_order.h"

/* Returns whether the cluster version lets records have clearances. */
bool blx__clearances_are_allowed(const struct blx__tree *tree);

/* definition is a digest. Adding drops the oldest clearance of a full list. */
bool blx__clearances_have(
	const struct blx__clearances *clearances, int64_t definition, const char *job);
void blx__clearances_add(struct blx__clearances *clearances, int64_t definition, const char *job);

/* Replaces them by those of a JSON list, which may be NULL. An invalid one counts as absent. */
void blx__clearances_read(const json_t *list, struct blx__clearances *clearances);

/* Returns whether a start goes on although the name in its "after" has that state. has_run: the
 * definition is known to have run, which stands for a clearance that an earlier version has not
 * written. Only a clearance tells that an absent name was that of a job. */
bool blx__clearances_pass(const struct blx__clearances *clearances, int64_t definition,
	bool has_run, const char *name, enum blx__dependency state);

/* Returns the digest of a single service for its clearances. It covers the unit, and the fields of
 * a former definition (former.h). runner is that of its VM, or empty. */
int64_t blx__service_clearance_digest(const struct blx__service *service, const char *runner);

/* Returns whether a job has yet to clear a single service that is no VM, as its record says. */
bool blx__service_lacks_clearance(const struct blx__tree *tree, const struct blx__service *service);

/* Like blx__clearances_pass(). Versions with the same definition share their clearances, so a
 * rollback, a revert, a restart and a version for new contents inherit them. */
bool blx__version_passes(const struct blx__deployment *deployment,
	const struct blx__version *version, const char *name, enum blx__dependency state);

/* Writes deployment->clearances to its JSON. Returns 0 or BLX_ENOMEM. */
int blx__deployment_write_clearances(struct blx__deployment *deployment);
/* The reverse. Clients can write anything there, so an invalid clearance counts as absent. */
void blx__deployment_read_clearances(struct blx__deployment *deployment);

#endif
