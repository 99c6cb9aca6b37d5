/* SPDX-License-Identifier: Apache-2.0 */
/* What all reads of the store have in common: how current the replica must be. */
#ifndef BLX_API_READ_H
#define BLX_API_READ_H

#include "client/handle/client.h"
#include "core/base/error.h"
#include "core/base/fresh.h"

#include <blixard/store.h>
#include <stdbool.h>
#include <stdint.h>

/* Copies the fields that the options of all reads have, whatever their types are. */
#define BLX__READ_OPTS_COPY(to, from)                                                              \
	do {                                                                                       \
		(to)->timeout_ms = (from)->timeout_ms;                                             \
		(to)->consistency = (from)->consistency;                                           \
		(to)->min_revision = (from)->min_revision;                                         \
		(to)->max_age_ms = (from)->max_age_ms;                                             \
	} while (0)

static inline blx_read_opts blx__read_linearizable(uint32_t timeout_ms)
{
	return (blx_read_opts){.size = sizeof(blx_read_opts),
		.timeout_ms = timeout_ms,
		.consistency = BLX_READ_LINEARIZABLE};
}

/* Checks the options and converts them. BLX_EINVAL. */
int blx__read_fresh(const blx_client *client, const blx_read_opts *opts,
	struct blx__fresh *ret_fresh, blx_error *error);

/* Returns whether the replica in this process can answer without waiting. False if there is
 * none. ANY THREAD. */
bool blx__read_is_fresh(blx_client *client, const struct blx__fresh *fresh);

/* Waits until the replica in this process can answer. BLX_EFORK, and the codes of
 * blx_get_consistent(). */
int blx__read_wait(
	blx_client *client, const struct blx__fresh *fresh, uint32_t timeout_ms, blx_error *error);

/* Returns whether to try the replica in this process for a list or a view. With shards, a read that
 * has to wait is a request: it may not need the system group. */
bool blx__read_is_here(blx_client *client, const struct blx__fresh *fresh);

#endif
