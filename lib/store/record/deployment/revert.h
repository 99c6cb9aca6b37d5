/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When the failure behind a revert is over: the copies run what the operator wants again. The
 * leader sees that for secrets and files. For a definition, the client that gives the revert's
 * definition again notes "accepted": true in that version. Older releases ignore the note. Pure.
 */
#ifndef BLX_RECORD_REVERT_H
#define BLX_RECORD_REVERT_H

#include "store/record/deployment/deployment.h"

/* Returns the version whose failure the target has reverted, unless that failure is over. NULL:
 * there is none. */
const struct blx__version *blx__revert_failed_version(const struct blx__deployment *deployment);

/* Returns whether the target is a revert, and the operator has yet to give its definition. */
bool blx__revert_awaits_acceptance(const struct blx__deployment *deployment);

/* Notes that in root, a copy of the JSON of such a deployment. Returns 0 or BLX_ENOMEM. */
int blx__revert_accept(json_t *root);

#endif
