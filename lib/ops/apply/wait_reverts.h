/* SPDX-License-Identifier: Apache-2.0 */
/* A revert concerns one deployment. Other entries of the files may have the same program. */
#ifndef BLX_APPLY_WAIT_REVERTS_H
#define BLX_APPLY_WAIT_REVERTS_H

#include "ops/apply/desired.h"

#include <blixard/client.h>

/* Adds a line to "notes" of the result for each entry that keeps a program from which a deployment
 * in its "not_ready" has returned. A deployment that cannot be read gets no line. */
void blx__wait_note_reverts(blx_client *client, const struct desired *desired, json_t *result);

#endif
