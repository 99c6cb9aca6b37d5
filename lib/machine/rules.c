/* SPDX-License-Identifier: Apache-2.0 */
#include "machine/rules.h"

#include "base/assert.h"
#include "machine/access.h"
#include "machine/shard_rule.h"
#include "record/by_agent.h"
#include "record/rule.h"
#include "record/together.h"
#include "store/txn.h"

struct trial {
	const struct blx__rules_txn *txn;
	/* Returns the code for a change. */
	int (*check)(struct trial *trial, struct blx__item *old_item, struct blx__item *new_item);
	struct blx__tree *after; /* owned */
	blx_error *error;
	int code; /* of the first refused change */
};

static bool on_change(void *data, struct blx__item *old_item, struct blx__item *new_item)
{
	struct trial *trial = data;

	trial->code = trial->check(trial, old_item, new_item);
	return trial->code == 0;
}

/* Applies the transaction to a root of its own. */
static int try_it(struct trial *trial)
{
	const struct blx__rules_txn *txn = trial->txn;
	struct blx__txn_changes changes = {.cb = on_change, .data = trial};
	struct blx__txn_target target = {
		.tree = &trial->after, .revision = txn->revision, .changes = &changes};
	uint64_t hash = blx__tree_hash(txn->tree);
	struct blx__txn_outcome outcome;
	struct blx__buf result;
	int rv;

	trial->after = blx__tree_ref(txn->tree);
	blx__buf_init(&result);
	rv = blx__txn_apply_to(&target, txn->data, txn->len, &outcome, &result);
	blx__buf_finish(&result);
	blx__tree_unref(trial->after);
	POST(blx__tree_hash(txn->tree) == hash); /* the trial changes only its own root */
	return rv != 0 ? rv : trial->code;
}

/* ---- clients ----------------------------------------------------------------------- */

static int check_svc(const struct trial *trial, const struct blx__item *old_item,
	const struct blx__item *new_item)
{
	const struct blx__item *item = new_item != NULL ? new_item : old_item;
	const struct blx__pass *pass = trial->txn->pass;
	bool decides = false;
	int rv;

	if (!pass->is_bound) {
		return 0;
	}
	rv = blx__rule_decides_run(old_item, new_item, &decides);
	if (rv != 0 || !decides ||
		blx__pass_allows(pass, BLX__RIGHT_SVC, blx__item_key(item), item->key_len)) {
		return rv;
	}
	return blx__access_refuse(trial->txn->subject, BLX__RIGHT_SVC, blx__item_key(item),
		item->key_len, trial->error);
}

/* A migration may shut a guest down or overwrite its disks, so it takes the right to its VM. */
static int check_created(const struct trial *trial, const struct blx__item *item)
{
	const struct blx__pass *pass = trial->txn->pass;
	const struct blx__item *vm = NULL;
	int rv = pass->is_bound ? blx__rule_moved_vm(trial->after, item, &vm) : 0;

	if (rv == 0 && vm != NULL &&
		!blx__pass_allows(pass, BLX__RIGHT_VM, blx__item_key(vm), vm->key_len)) {
		rv = blx__access_refuse(trial->txn->subject, BLX__RIGHT_VM, blx__item_key(vm),
			vm->key_len, trial->error);
	}
	return rv != 0 ? rv : blx__rule_check_created(trial->txn->tree, item, trial->error);
}

static int check_client(struct trial *trial, struct blx__item *old_item, struct blx__item *new_item)
{
	int rv = check_svc(trial, old_item, new_item);

	if (rv == 0 && old_item == NULL) {
		rv = check_created(trial, new_item);
	}
	return rv != 0 ? rv
		       : blx__rule_check(
				 trial->after, trial->txn->units, old_item, new_item, trial->error);
}

int blx__rules_admit(const struct blx__rules_txn *txn, blx_error *error)
{
	struct trial trial = {.txn = txn, .check = check_client, .error = error};
	int rv;

	if (txn->is_plain || !blx__txn_has_op(txn->data, txn->len, blx__rule_concerns)) {
		return 0;
	}
	if (txn->units != NULL) {
		blx__unit_filter_begin(txn->units, txn->tree);
	}
	rv = try_it(&trial);
	return rv != 0 ? rv : blx__together_check_addresses(txn->data, txn->len, txn->tree, error);
}

/* ---- shards ------------------------------------------------------------------------ */

static bool is_of_shard_rule(const struct blx__txn_line *op)
{
	return blx__shard_rule_key_is(op->key, op->key_len);
}

static int check_shards(struct trial *trial, struct blx__item *old_item, struct blx__item *new_item)
{
	return blx__shard_rule_check_change(trial->after, old_item, new_item, trial->error);
}

int blx__rules_admit_shards(const struct blx__rules_txn *txn, blx_error *error)
{
	struct trial trial = {.txn = txn, .check = check_shards, .error = error};

	return !txn->is_plain && blx__txn_has_op(txn->data, txn->len, is_of_shard_rule)
		       ? try_it(&trial)
		       : 0;
}

/* ---- agents ------------------------------------------------------------------------ */

static int check_agent(struct trial *trial, struct blx__item *old_item, struct blx__item *new_item)
{
	return blx__by_agent_check(trial->txn->subject->name, old_item, new_item, trial->error);
}

int blx__rules_admit_agent(const struct blx__rules_txn *txn, blx_error *error)
{
	struct trial trial = {.txn = txn, .check = check_agent, .error = error};

	PRE(txn->subject->kind == BLX__SUBJECT_MEMBER);

	return try_it(&trial);
}
