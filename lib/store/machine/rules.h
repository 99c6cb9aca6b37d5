/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks a transaction against the rules for records that members act on: what clients may
 * change (rule/rule.h), who may decide what services run, and what the agent of a node may
 * write (rule/by_agent.h). The check looks at the state that the transaction would produce. It
 * is part of applying an entry, so nothing can change between check and transaction, and the
 * result is the same on every member. Pure.
 */
#ifndef BLX_MACHINE_RULES_H
#define BLX_MACHINE_RULES_H

#include "core/base/error.h"
#include "store/kv/tree.h"
#include "store/machine/access/rights.h"
#include "store/record/service/unit_filter.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A transaction that is about to be applied. All pointers are borrowed. */
struct blx__rules_txn {
	struct blx__tree *tree;
	uint64_t revision; /* it would get */
	const void *data;
	size_t len;
	const struct blx__subject *subject;
	const struct blx__pass *pass;   /* what the subject may do; NULL: as its own fields say */
	struct blx__unit_filter *units; /* saves time; may be NULL */
	bool is_sharded;                /* the tree may lack nodes, and services of other names */
};

/* Checks a client's transaction. Returns 0, BLX_ENOMEM, or the code of the violated rule and its
 * error. Changes nothing. Costs little if no rule concerns the transaction. */
int blx__rules_admit(const struct blx__rules_txn *txn, blx_error *error);

/* Checks what blx__rules_admit() leaves out for sharded services, in both branches. The tree is the
 * catalog. This is not part of applying, so two transactions at the same time may both pass. */
int blx__rules_admit_across(const struct blx__rules_txn *txn, blx_error *error);

/* Sets the fields of the subject that stand for its pass in a group without access rules. The tree
 * is the catalog. BLX_ENOMEM. */
int blx__rules_note_rights(const struct blx__rules_txn *txn, const struct blx__pass *pass,
	struct blx__subject *subject);

/* Checks likewise that its shard rules do not conflict with others. Older members do not, so call
 * it only from the version that has groups. */
int blx__rules_admit_shards(const struct blx__rules_txn *txn, blx_error *error);

/* Checks the transaction of a node's agent likewise. */
int blx__rules_admit_agent(const struct blx__rules_txn *txn, blx_error *error);

#endif
