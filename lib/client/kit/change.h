/* SPDX-License-Identifier: Apache-2.0 */
/* Changes a record: reads it, changes it, and writes it back on condition that it is
 * unchanged. Repeats this after a conflict. */
#ifndef BLX_KIT_CHANGE_H
#define BLX_KIT_CHANGE_H

#include "client/kit/deadline.h"

#include <blixard/client.h>
#include <blixard/error.h>
#include <stdbool.h>
#include <stdint.h>

/* Returns wall-clock time, for records that people read. */
int64_t blx__wall_ns(void);

/* Changes the record. If exists is 0 there is no record yet, and it is zeroed. Returns 0 to
 * write the record, a positive value to leave it unchanged and succeed, or an error code. */
typedef int blx__change_fn(void *record, int exists, void *data, blx_error *error);

/* Runs the change. BLX_EBUSY: other writers were faster each time. */
int blx__record_change(blx_client *client, int kind, const char *name, uint64_t until_ns,
	blx__change_fn *change, void *data, blx_error *error);

/* Puts prefix before the error's message. Returns the error's code. */
int blx__error_prefix(blx_error *error, const char *prefix);

/* Returns whether the code means that the members reached no agreement, as opposed to a
 * refusal. */
bool blx__is_no_agreement(int code);

/* Puts "Consensus failed: " before the message if the code means that no agreement is known.
 * Returns the code. */
int blx__consensus_failed(int code, blx_error *error);

#endif
