/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides the length of a host lease, which the setting may change at any time.
 *
 * The leader waits from the last renewal that it has granted, for the length in the node's record.
 * So this must hold, whenever a write of the record takes effect:
 *
 *	end of each lease <= request of the last granted renewal + length in the record
 *
 * A longer length is therefore written before it is used. A shorter one is used first, and written
 * when a short lease outlasts all longer ones. It is not enough that those have expired: the units
 * may still be stopping. Pure; all zero is the initial state. Times are in ns.
 */
#ifndef BLX_HOST_LEASE_LENGTH_H
#define BLX_HOST_LEASE_LENGTH_H

#include <stdbool.h>
#include <stdint.h>

struct blx__lease_length {
	uint64_t set_ns;       /* configured */
	uint64_t recorded_ns;  /* in the node's record; 0: none */
	uint64_t requested_ns; /* of a renewal that may still be granted; 0: none */

	uint64_t renewed_ns; /* when the last granted renewal was requested */
	uint64_t granted_ns; /* its length; 0: none so far */
	uint64_t until_ns;   /* the end of all leases, also those of the previous run */
	uint64_t longest_ns; /* of the leases that a shorter one has not outlasted */
	/* A write of this shorter length may still take effect; 0: none. */
	uint64_t lowering_ns;
	bool has_lowered; /* the leases of the previous run no longer count */
};

/* Returns the length of the next renewal. 0: there must be none. */
uint64_t blx__lease_length_next(struct blx__lease_length *length);

/* The renewal that was requested at renewed_ns is granted. */
void blx__lease_length_grant(struct blx__lease_length *length, uint64_t renewed_ns);

/* Returns the length that the record must have. A lease of the previous run may have the length
 * earlier_ns, and was requested before begun_ns. */
uint64_t blx__lease_length_to_record(
	struct blx__lease_length *length, uint64_t earlier_ns, uint64_t begun_ns);

#endif
