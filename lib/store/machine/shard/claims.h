/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides which group speaks for each slot, in a read of several groups. Each group answers with
 * its holdings at that moment. A move between these moments makes two groups claim a slot, or none.
 * Pure.
 *
 * If all groups were confirmed after the read began, the result has every write that was
 * acknowledged before. A slot that is held is current. So is a frozen one, unless its target says
 * that it has arrived.
 */
#ifndef BLX_MACHINE_CLAIMS_H
#define BLX_MACHINE_CLAIMS_H

#include "store/machine/shard/holdings.h"

struct blx__claim {
	unsigned group;
	struct blx__holdings holdings;
	struct blx__slots yielded[BLX__SHARDS_MAX]; /* of each slice: what it no longer claims */
};

/* Appends the holdings of a ledger. NULL: appends a mark that they are the same as before. */
void blx__claim_put(struct blx__buf *buf, const struct blx__tree *ledger);

/* Reads that into a claim. Fails the reader if it is malformed. */
void blx__claim_get(struct blx__reader *reader, struct blx__claim *claim);

/* Takes slots from the claims until at most one has each. They are ordered by their groups. */
void blx__claims_settle(struct blx__claim *claims, unsigned count);

/* The following are for settled claims. */

/* Returns whether the key and everything below it is claimed. */
bool blx__claims_cover(
	const struct blx__claim *claims, unsigned count, const uint8_t *key, size_t len);

/* Returns whether the group's answer about the key must be ignored. */
bool blx__claim_has_yielded(const struct blx__claim *claim, const uint8_t *key, size_t len);

/* Returns whether that is so for any group, and the key or anything below it. */
bool blx__claims_have_yielded(
	const struct blx__claim *claims, unsigned count, const uint8_t *key, size_t len);

#endif
