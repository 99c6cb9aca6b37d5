/* SPDX-License-Identifier: Apache-2.0 */
/* What watch shares with the verbs of triggers. */
#ifndef BLX_TRIGGERS_H
#define BLX_TRIGGERS_H

#include <blixard/trigger.h>

struct ctx;

/* Connects, and consumes the trigger of --ack until cb ends it or a signal comes. Sets *ret_error
 * and returns 0, or returns the exit code after printing an error of its own. */
int trigger_consume(
	struct ctx *ctx, uint32_t flags, blx_trigger_cb cb, void *data, blx_error *ret_error);

#endif
