/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The record of a lease: a value at /:leases/<16 hexadecimal digits>. It is a JSON object
 * with "ttl_ms" and the holder's description of itself. Values bound to the lease live while
 * the record exists (kv/keep.h). Removing the record ends the lease. Pure.
 */
#ifndef BLX_MACHINE_LEASE_RECORD_H
#define BLX_MACHINE_LEASE_RECORD_H

#include "core/base/error.h"
#include "store/kv/txn.h"

#include <blixard/lease.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__LEASES_DIR     ":leases"
#define BLX__LEASES_DIR_LEN (sizeof BLX__LEASES_DIR - 1)

/* ":leases", a separator, 16 digits. */
#define BLX__LEASE_KEY_LEN (BLX__LEASES_DIR_LEN + 1 + 16)

void blx__lease_key(uint64_t id, uint8_t ret_key[BLX__LEASE_KEY_LEN]);

/* Returns whether the key is that of a lease, and sets *ret_id. */
bool blx__lease_key_is(const uint8_t *key, size_t key_len, uint64_t *ret_id);

/* Returns the id of the lease that a value at this key has if it was put with a time to live.
 * It is the same in every version, because clients of different versions write the value. */
uint64_t blx__lease_of_value(const uint8_t *key, size_t key_len);

/* Reads the time to live from the record. BLX_EINVAL: not a valid lease. BLX_ENOMEM. */
int blx__lease_ttl(const void *value, size_t len, uint64_t *ret_ttl_ms);

/* The field "checkpoint" of a record, [era, spent_ms]: see serve/checkpoints_v6.h. */
struct blx__lease_checkpoint {
	uint64_t era;
	uint64_t spent_ms; /* 0: the record has none */
};

/* An era must stay exact as a number of JSON. */
#define BLX__LEASE_ERA_MAX ((UINT64_C(1) << 48) - 1)

/* Like blx__lease_ttl(), and also reads the checkpoint. A malformed one counts as none. */
int blx__lease_decode(const void *value, size_t len, uint64_t *ret_ttl_ms,
	struct blx__lease_checkpoint *ret_checkpoint);

/* Returns the record with this checkpoint. Free it with blx__free(). NULL: out of memory, or the
 * record would be too long. */
char *blx__lease_with_checkpoint(
	const void *value, size_t len, const struct blx__lease_checkpoint *checkpoint);

/* Refuses puts below /:leases that are not valid leases: BLX_EINVAL, with the path. */
blx__put_check blx__lease_put_check;

#endif
