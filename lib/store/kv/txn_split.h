/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Divides a transaction among groups, and joins their results. Pure.
 *
 * Each group but one gets a part: its own guards, without their nesting, and its operations of
 * both branches. It evaluates each guard and tries both branches, and returns these findings. The
 * remaining group, the home, gets the rest: the nested guards with the findings filled in, and its
 * own operations. The rest is an ordinary transaction, and chooses the branch for all.
 */
#ifndef BLX_STORE_TXN_SPLIT_H
#define BLX_STORE_TXN_SPLIT_H

#include "store/kv/txn.h"

/* Findings and results come from the branch with this index. */
enum { BLX__THEN = 0, BLX__ELSE = 1 };

/* Some bytes. */
struct blx__span {
	const uint8_t *data; /* borrowed */
	size_t len;
};

/* What a part would do. */
struct blx__findings {
	struct blx__span guards;     /* a byte for each guard: 1 if it holds */
	struct blx__span results[2]; /* for each branch, as from blx__txn_apply() */
};

void blx__findings_put(struct blx__buf *buf, const struct blx__findings *findings);
struct blx__findings blx__findings_get(struct blx__reader *reader);

struct blx__txn_split {
	const struct blx__txn_reader *txn; /* borrowed */
	/* Borrowed: the group of each line, in the order of blx__txn_visit(). */
	const uint8_t *groups;
	unsigned home;
};

/* Appends the part of a group. BLX_ENOMEM. */
int blx__txn_part(const struct blx__txn_split *split, unsigned group, struct blx__buf *buf);

/* Appends the rest to buf, and the other groups' results of each branch to foreign. findings has an
 * element for each group, by its number. BLX_EPROTO: they do not fit the parts. BLX_ETOOBIG,
 * BLX_ENOMEM. */
int blx__txn_rest(const struct blx__txn_split *split, const struct blx__findings *findings,
	struct blx__buf *buf, struct blx__buf foreign[2]);

/* Appends the key of each line of the home, with its length. The rest may lack some of these lines.
 * Check blx__buf_ok() afterwards. */
void blx__txn_home_keys(const struct blx__txn_split *split, struct blx__buf *buf);

/* Appends the result of the whole transaction. own is the result of the rest. Foreign results that
 * do not fit are left out. */
void blx__txn_results_join(
	struct blx__span own, const struct blx__span foreign[2], struct blx__buf *buf);

/* Returns whether a guard rules out the first branch for good: it asks for a revision that the tree
 * has replaced. The tree may lag, and may lack keys, because a key's revision never goes back. */
bool blx__txn_is_overtaken(const struct blx__txn_reader *txn, const struct blx__tree *tree);

/* Appends one branch of a part as a transaction without guards. BLX_ENOMEM. */
int blx__txn_branch(const struct blx__txn_reader *part, int branch, struct blx__buf *buf);

/* Appends a byte for each guard of a part. BLX_ETOOBIG: they read too much. BLX_EPROTO: they are
 * nested. BLX_ENOMEM. */
int blx__txn_guards_each(
	const struct blx__tree *tree, const struct blx__txn_reader *part, struct blx__buf *buf);

/* A part is tried at this revision. The results of the whole transaction have 0 in its place,
 * because a group learns its revision only when it commits. */
#define BLX__REVISION_PENDING (UINT64_MAX >> 1)

#endif
