/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sessions of the first release: those in entries of format 1, and in snapshots of format 2.
 * Their callers cannot connect, so such a session only has to recognize the retries that are in
 * the log. It stores the numbers of its writes without their replies. It is therefore the same,
 * and has the same hash, whether a member has read it from a snapshot or from the log. Pure.
 */
#ifndef BLX_MACHINE_CALLER_V1_H
#define BLX_MACHINE_CALLER_V1_H

#include "core/base/buf.h"

#include <stdint.h>

/* The subject of these sessions. blx__subject_number() returns no even number but 0. */
#define BLX__CALLER_V1_SUBJECT 2

/* Stands for the digest of each of their commands. */
#define BLX__CALLER_V1_DIGEST 1

/* Appends to buf what blx__caller_encode() writes for a session of a snapshot of format 2. Adds to
 * *hash_offset what the session had in the hash of that snapshot, less what it has in the hash of
 * an image. BLX_ECORRUPT, BLX_ENOMEM. */
int blx__caller_convert_v1(
	uint64_t id, const void *state, size_t len, struct blx__buf *buf, uint64_t *hash_offset);

#endif
