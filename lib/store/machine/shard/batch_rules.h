/* SPDX-License-Identifier: Apache-2.0 */
/* The rules by which the attempts of a batch share locks. shard/commit.h explains them. Pure. */
#ifndef BLX_MACHINE_BATCH_RULES_H
#define BLX_MACHINE_BATCH_RULES_H

#include "store/machine/shard/ledger.h"

struct blx__machine;

/* Rule a. Returns BLX__ELOCKED if the findings of the part could depend on earlier puts. */
int blx__batch_check_part(struct blx__machine *machine, const struct blx__txn_reader *part);

/* Rule b. Returns whether the attempt is the first of its batch, or follows a committed one. */
bool blx__batch_is_in_turn(const struct blx__tree *ledger, struct blx__attempt attempt);

/* Rule c. Returns the part to commit first, given that this part of the ledger is committed: an
 * earlier one of its batch, or the part itself. */
struct blx__prepared blx__batch_first_part(
	const struct blx__tree *ledger, const struct blx__prepared *part);

#endif
