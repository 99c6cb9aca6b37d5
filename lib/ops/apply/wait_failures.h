/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BLX_APPLY_WAIT_FAILURES_H
#define BLX_APPLY_WAIT_FAILURES_H

#include <blixard/client.h>
#include <jansson.h>

/* Adds a line to "notes" of the result for each node that an awaited deployment has left, because
 * its copies failed there. Leaves out what it cannot read. */
void blx__wait_note_failures(blx_client *client, const json_t *awaited, json_t *result);

#endif
