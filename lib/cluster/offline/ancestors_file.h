/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file BLX__ANCESTORS_FILE of a data directory: the id of its member's cluster, and then those
 * of the clusters that this one was recovered from, a line for each. By it, a start knows a token
 * from before a recovery without reading the store. Calls block.
 */
#ifndef BLX_OFFLINE_ANCESTORS_FILE_H
#define BLX_OFFLINE_ANCESTORS_FILE_H

#include "core/base/cluster_id.h"
#include "core/base/error.h"
#include "core/os/files.h"

#include <stddef.h>

#define BLX__ANCESTORS_FILE "ancestors"

/* Call it before the identity is written. ids has count ids, one after the other. Writes nothing if
 * there are none. */
int blx__ancestors_file_write(const struct blx__files *files, const char *dir,
	const uint8_t own[BLX__CLUSTER_ID_LEN], const uint8_t *ids, size_t count, blx_error *error);

/* Returns false also if the file cannot be read, or is left from an attempt at another cluster. */
bool blx__ancestors_file_has(const struct blx__files *files, const char *dir,
	const uint8_t own[BLX__CLUSTER_ID_LEN], const uint8_t id[BLX__CLUSTER_ID_LEN]);

#endif
