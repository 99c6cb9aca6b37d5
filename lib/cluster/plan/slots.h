/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides the group of each slot, by rendezvous hashing with bounded load. The groups of a rule get
 * equally many slots, give or take one. A slot stays where it is as far as that bound allows, so
 * one more of n groups takes 1/n of the slots, and no others move. Pure.
 */
#ifndef BLX_PLAN_SLOTS_H
#define BLX_PLAN_SLOTS_H

#include "store/machine/shard/shard_rule.h"

/* owners and ret_owners have a group for each slot of the rule. */
void blx__plan_slots(
	const struct blx__shard_rule *rule, const uint8_t *owners, uint8_t *ret_owners);

#endif
