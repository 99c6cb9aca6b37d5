/* SPDX-License-Identifier: Apache-2.0 */
/* Waits until all that a run concerns is ready, or until nothing more can come. */
#ifndef BLX_APPLY_WAIT_H
#define BLX_APPLY_WAIT_H

#include "ops/apply/desired.h"

#include <blixard/client.h>
#include <jansson.h>

/* awaited is that of struct effects. Sets "not_ready" of the run's result, and corrects its
 * "restart_pending". desired has the files of the run, or is NULL. Returns the codes of
 * blx_apply_wait(). */
int blx__apply_wait(blx_client *client, const struct desired *desired, const json_t *awaited,
	uint32_t timeout_ms, json_t *result, blx_error *error);

#endif
