/* SPDX-License-Identifier: Apache-2.0 */
/* What the cluster has in the sections of "apply". */
#ifndef BLX_APPLY_STORED_H
#define BLX_APPLY_STORED_H

#include "ops/apply/desired.h"

#include <blixard/client.h>
#include <blixard/definition.h>

/* Zeroed memory is an empty cluster. */
struct stored {
	/* Owned. For each section, {NAME: {"revision", "value"}} with all children of its
	 * directory; NULL: not read. A value is a string with the stored bytes. A mere directory
	 * has {}. The section of files has all values below its directory, which need not be UTF-8.
	 */
	json_t *values[SECTIONS];
};

/* Reads a section, or reads it again. timeout_ms may be 0. BLX_ECORRUPT: a value is not UTF-8. */
int blx__stored_read(struct stored *stored, blx_client *client, const struct section *section,
	uint32_t timeout_ms, blx_error *error);
void blx__stored_finish(struct stored *stored);

/* Changes what was read of a service, deployment, VM or job to what it will be once that has
 * stopped. Returns -1 if out of memory. */
int blx__stored_assume_stopped(struct stored *stored, size_t section, const char *name);

/* Describes one of the values to blx_txn_define(). one may be NULL. */
blx_define_opts blx__stored_opts(const json_t *one);

#endif
