/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Gives each address to one VM. A claim is a key below /:claims that is named after the address,
 * and has the name of its VM as value. It is put only if it is absent, and lives while the VM's
 * record exists. Claims sort by address, so one walk finds the first free value of a pool. Pure.
 *
 * All IP and MAC addresses and CIDs are claimed. A VLAN is claimed only if it is from a pool,
 * because VMs usually share their VLAN.
 *
 * Claims are in the system group, and no condition reaches into another group. While services are
 * sharded, claims therefore have none, and blx__plan_claims() deletes those that no VM lists.
 */
#ifndef BLX_PLAN_CLAIMS_H
#define BLX_PLAN_CLAIMS_H

#include "workload/leader/decide/hand.h"
#include "store/record/vm/pool.h"

/* The values that the moves of one look claim. The tree does not have them yet. */
struct blx__claims {
	struct blx__value list[BLX__MOVES_MAX * BLX__CLAIMS_MAX];
	size_t count;
};

/* Takes a value from its pool for each field that has a pool and no value. Returns BLX_ENOMEM, or
 * BLX_ENOPLACE and the reason; undo the values that it has taken then. BLX_EBUSY: a value may be
 * free in a moment. */
int blx__claims_allocate(const struct blx__scene *scene, const struct blx__claims *taken,
	struct blx__vm *vm, struct blx__why *ret_why);

/* Makes a refusal fail if it is due to an old view of the VM's pools. */
void blx__claims_rely_on_pools(struct blx__hand *hand, struct blx__vm *vm);

/* Clears the values that blx__claims_allocate() has taken. No host may have the VM. */
void blx__claims_undo(struct blx__vm *vm);

/* Adds to the hand what makes the VM's claims those of its values, and lists them in the record.
 * BLX_ENOPLACE, with the reason: a value is in use; the VM then only loses the claims of values
 * that it no longer has. BLX_EBUSY: a move of this look claims one, or a removed VM still has it;
 * nothing was added. */
int blx__claims_update(struct blx__hand *hand, struct blx__claims *taken, const char *name,
	struct blx__vm *vm, struct blx__why *ret_why);

#endif
