/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A hash for tables whose keys clients choose: SipHash-2-4, by Aumasson and Bernstein.
 * Without the hash key nobody can construct keys that fall into one bucket. Each member has
 * its own hash key, so no hash may become part of the replicated state. Pure.
 */
#ifndef BLX_BASE_HASH_H
#define BLX_BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

struct blx__hash_key {
	uint64_t words[2];
};

uint64_t blx__hash(const struct blx__hash_key *key, const void *data, size_t len);

#endif
