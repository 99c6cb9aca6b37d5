/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/rules.h"

#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "store/kv/txn_split.h"
#include "store/machine/access/access_copies.h"
#include "store/machine/access/access_sources.h"
#include "store/machine/shard/shard_rule.h"
#include "store/record/rule/by_agent.h"
#include "store/record/deployment/deployment.h"
#include "store/record/table/fields.h"
#include "store/record/rule/rule.h"
#include "store/record/rule/rule_fence_agent.h"
#include "store/record/rule/run_fields.h"
#include "store/record/cluster/settings.h"
#include "store/record/rule/together.h"

#include <string.h>

struct trial {
	const struct blx__rules_txn *txn;
	/* Returns the code for a change. */
	int (*check)(struct trial *trial, struct blx__item *old_item, struct blx__item *new_item);
	struct blx__tree *after; /* owned */
	blx_error *error;
	int code;              /* of the first refused change */
	bool has_shared_unit;  /* after some change; see try_it() */
	struct blx__tree *end; /* borrowed; as the whole transaction leaves it */
};

static bool on_change(void *data, struct blx__item *old_item, struct blx__item *new_item)
{
	struct trial *trial = data;

	trial->code = trial->check(trial, old_item, new_item);
	return trial->code == 0;
}

/* Applies the transaction to a root of its own, and leaves that in trial->after. */
static int apply_it(struct trial *trial)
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
	POST(blx__tree_hash(txn->tree) == hash); /* the trial changes only its own root */
	return rv != 0 ? rv : trial->code;
}

static int check_unit_at_end(
	struct trial *trial, struct blx__item *old_item, struct blx__item *new_item)
{
	return blx__rule_check_deployment_units(
		trial->end, trial->txn->units, old_item, new_item, trial->error);
}

/* A service may take the unit of a deployment that a later operation removes or changes. So a unit
 * that is shared on the way is judged by a second run, against the result of the first. */
static int try_it(struct trial *trial)
{
	int rv = apply_it(trial);

	if (rv == 0 && trial->has_shared_unit) {
		struct trial again = {.txn = trial->txn,
			.check = check_unit_at_end,
			.error = trial->error,
			.end = trial->after};

		rv = apply_it(&again);
		blx__tree_unref(again.after);
	}
	blx__tree_unref(trial->after);
	return rv;
}

static int note_shared_unit(
	struct trial *trial, struct blx__item *old_item, struct blx__item *new_item)
{
	int rv = blx__rule_check_deployment_units(
		trial->after, trial->txn->units, old_item, new_item, NULL);

	trial->has_shared_unit = trial->has_shared_unit || rv == BLX_ECONFLICT;
	return rv == BLX_ECONFLICT ? 0 : rv;
}

/* ---- clients ----------------------------------------------------------------------- */

static bool lacks(const struct trial *trial, enum blx__right right, const uint8_t *key, size_t len)
{
	const struct blx__subject *subject = trial->txn->subject;
	const struct blx__pass *pass = trial->txn->pass;

	if (pass == NULL) {
		return right == BLX__RIGHT_SVC ? subject->lacks_svc : subject->lacks_vm;
	}
	return pass->is_bound && !blx__pass_allows(pass, right, key, len);
}

/* A shard group lacks the version. There its leader checks what later versions have added. */
static uint32_t version_of(const struct blx__tree *tree)
{
	return (uint32_t)blx__setting_of(tree, BLX__SETTING_VERSION);
}

/* A check runs beside the process, which keeps its secrets until it ends. So the secrets that a
 * change removes count too. old_item may be NULL. */
static int check_former_secrets(const struct blx__tree *tree, const struct blx__pass *pass,
	const struct blx__subject *subject, const struct blx__item *old_item, blx_error *error)
{
	const uint8_t *name;
	bool may_have = false;
	size_t len;
	int rv = 0;

	if (old_item != NULL && version_of(tree) >= BLX__FORMAT_RUN_RIGHTS &&
		blx__record_kind_of_key(blx__item_key(old_item), old_item->key_len, &name, &len) ==
			BLX_RECORD_SERVICE) {
		rv = blx__rule_may_have_secrets(old_item, &may_have);
	}
	return may_have ? blx__access_check_secrets(pass, subject, old_item, error) : rv;
}

static int check_sources(const struct trial *trial, const struct blx__item *old_item,
	const struct blx__item *new_item)
{
	const struct blx__rules_txn *txn = trial->txn;
	bool decides = false;
	int rv;

	if (new_item == NULL || txn->pass == NULL || !txn->pass->is_bound ||
		version_of(txn->tree) < BLX__FORMAT_INPUTS) {
		return 0;
	}
	rv = blx__rule_decides_run(old_item, new_item, version_of(txn->tree), &decides);
	decides = decides || blx__deployment_key_is(blx__item_key(new_item), new_item->key_len);
	if (rv != 0 || !decides) {
		return rv;
	}
	rv = blx__access_check_sources(txn->pass, txn->subject, blx__item_value(new_item),
		new_item->value_len, trial->error);
	return rv != 0 ? rv
		       : check_former_secrets(
				 txn->tree, txn->pass, txn->subject, old_item, trial->error);
}

static int check_copies(const struct trial *trial, const struct blx__item *item)
{
	const struct blx__rules_txn *txn = trial->txn;

	return txn->pass != NULL && txn->pass->is_bound && blx__deployments_are_allowed(txn->tree)
		       ? blx__access_check_copies(txn->pass, txn->subject, item, trial->error)
		       : 0;
}

/* Finds where a record takes the right "svc": a VM at the service of its name. False: the key is of
 * neither. */
static bool find_service_key(const uint8_t *key, size_t key_len, struct blx__key *ret_key)
{
	static const char dir[] = ":services"; /* the NUL separates the components */
	const uint8_t *name;
	size_t len;
	int kind = blx__record_kind_of_key(key, key_len, &name, &len);

	if (kind != BLX_RECORD_SERVICE && kind != BLX_RECORD_VM) {
		return false;
	}
	/* No service could have a longer name, so such a VM never runs. */
	len = len < sizeof ret_key->bytes - sizeof dir ? len : sizeof ret_key->bytes - sizeof dir;
	memcpy(ret_key->bytes, dir, sizeof dir);
	memcpy(ret_key->bytes + sizeof dir, name, len);
	ret_key->len = sizeof dir + len;
	return true;
}

static int check_svc(const struct trial *trial, const struct blx__item *old_item,
	const struct blx__item *new_item)
{
	const struct blx__item *item = new_item != NULL ? new_item : old_item;
	bool decides = false;
	struct blx__key key;
	int rv;

	if (!find_service_key(blx__item_key(item), item->key_len, &key) ||
		!lacks(trial, BLX__RIGHT_SVC, key.bytes, key.len)) {
		return 0;
	}
	rv = blx__rule_decides_run(old_item, new_item, version_of(trial->txn->tree), &decides);
	if (rv != 0 || !decides) {
		return rv;
	}
	return blx__access_refuse(
		trial->txn->subject, BLX__RIGHT_SVC, key.bytes, key.len, trial->error);
}

/* A migration may shut a guest down or overwrite its disks, so it takes the right to its VM. */
static int check_created(const struct trial *trial, const struct blx__item *item)
{
	const struct blx__pass *pass = trial->txn->pass;
	const struct blx__item *vm = NULL;
	int rv = pass == NULL || pass->is_bound ? blx__rule_moved_vm(trial->after, item, &vm) : 0;

	if (rv == 0 && vm != NULL && lacks(trial, BLX__RIGHT_VM, blx__item_key(vm), vm->key_len)) {
		rv = blx__access_refuse(trial->txn->subject, BLX__RIGHT_VM, blx__item_key(vm),
			vm->key_len, trial->error);
	}
	return rv != 0 ? rv : blx__rule_check_created(trial->txn->tree, item, trial->error);
}

static int need_svc(const struct trial *trial, const uint8_t *key, size_t len)
{
	return lacks(trial, BLX__RIGHT_SVC, key, len)
		       ? blx__access_refuse(
				 trial->txn->subject, BLX__RIGHT_SVC, key, len, trial->error)
		       : 0;
}

/* Other hosts run a fence agent, and send its password to wherever its options say. */
static int check_fence_agent(const struct trial *trial, const struct blx__item *old_item,
	const struct blx__item *new_item)
{
	const struct blx__item *item = new_item != NULL ? new_item : old_item;
	struct blx__fence_agent_change change;
	int rv = blx__fence_agent_check_client(
		trial->txn->tree, old_item, new_item, &change, trial->error);

	if (rv != 0 || !(change.runs_other || change.drops)) {
		return rv;
	}
	rv = need_svc(trial, blx__item_key(item), item->key_len);
	return rv != 0 || !change.runs_other || !change.has_secret
		       ? rv
		       : need_svc(trial, change.secret.bytes, change.secret.len);
}

static int check_client(struct trial *trial, struct blx__item *old_item, struct blx__item *new_item)
{
	int rv = check_svc(trial, old_item, new_item);

	rv = rv != 0 ? rv : check_sources(trial, old_item, new_item);
	rv = rv != 0 ? rv : check_fence_agent(trial, old_item, new_item);
	rv = rv != 0 ? rv : check_copies(trial, old_item);
	rv = rv != 0 ? rv : check_copies(trial, new_item);
	if (rv == 0 && old_item == NULL) {
		rv = check_created(trial, new_item);
	}
	if (rv == 0 && trial->txn->is_sharded) {
		return blx__rule_check_within(trial->after, old_item, new_item, trial->error);
	}
	if (rv == 0) {
		rv = blx__rule_check(
			trial->after, trial->txn->units, old_item, new_item, trial->error);
	}
	return rv != 0 ? rv : note_shared_unit(trial, old_item, new_item);
}

int blx__rules_admit(const struct blx__rules_txn *txn, blx_error *error)
{
	struct trial trial = {.txn = txn, .check = check_client, .error = error};
	int rv;

	if (!blx__txn_has_op(txn->data, txn->len, blx__rule_concerns)) {
		return 0;
	}
	if (txn->units != NULL) {
		blx__unit_filter_begin(txn->units, txn->tree);
	}
	rv = try_it(&trial);
	return rv != 0 || txn->is_sharded
		       ? rv
		       : blx__together_check_addresses(txn->data, txn->len, txn->tree, error);
}

/* ---- sharded services -------------------------------------------------------------- */

static int check_across(struct trial *trial, struct blx__item *old_item, struct blx__item *new_item)
{
	int rv = trial->txn->subject != NULL ? check_svc(trial, old_item, new_item) : 0;

	if (rv == 0) {
		rv = blx__rule_check_across(
			trial->after, trial->txn->units, old_item, new_item, trial->error);
	}
	return rv != 0 ? rv : note_shared_unit(trial, old_item, new_item);
}

/* The guards are left out: they may decide otherwise when the transaction is applied. But the
 * writes of an overtaken transaction were made from former records, and would seem to undo what
 * members have written since. Its client must get the conflict, which it retries, and no refusal.
 */
int blx__rules_admit_across(const struct blx__rules_txn *txn, blx_error *error)
{
	struct blx__txn_reader reader;
	int rv = blx__txn_read(txn->data, txn->len, false, &reader, error);
	int i = rv == 0 && blx__txn_is_overtaken(&reader, txn->tree) ? BLX__ELSE : BLX__THEN;

	for (; rv == 0 && i <= BLX__ELSE; i++) {
		struct blx__rules_txn branch = *txn;
		struct trial trial = {.txn = &branch, .check = check_across, .error = error};
		struct blx__buf bytes = {0};

		rv = blx__txn_branch(&reader, i, &bytes);
		branch.data = bytes.data;
		branch.len = bytes.len;
		blx__unit_filter_begin(txn->units, txn->tree);
		rv = rv != 0 ? rv : try_it(&trial);
		blx__buf_finish(&bytes);
	}
	return rv;
}

struct noting {
	const struct blx__tree *tree;
	const struct blx__pass *pass;
	struct blx__subject *subject;
};

static int note_migration(const struct noting *noting, const struct blx__txn_line *put)
{
	BLX__CLEANUP_FREE struct blx__migration *record = blx__malloc(sizeof *record);
	int rv = record != NULL ? blx__record_decode(blx__record_of(BLX_RECORD_MIGRATION),
					  put->value, put->value_len, record, NULL)
				: BLX_ENOMEM;
	struct blx__key vm;

	if (rv != 0 || blx__key_child("a vm", ":vms", record->service, &vm, NULL) != 0 ||
		!blx__pass_allows(noting->pass, BLX__RIGHT_VM, vm.bytes, vm.len)) {
		noting->subject->lacks_vm = true;
	}
	if (rv == 0) {
		blx__free(record->extra);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

static int note_service(const struct noting *noting, const struct blx__txn_line *put)
{
	int rv = blx__pass_allows(noting->pass, BLX__RIGHT_SVC, put->key, put->key_len)
			 ? blx__access_check_sources(
				   noting->pass, noting->subject, put->value, put->value_len, NULL)
			 : BLX_EPERM;

	rv = rv != 0 ? rv
		     : check_former_secrets(noting->tree, noting->pass, noting->subject,
			       blx__tree_get(noting->tree, put->key, put->key_len), NULL);
	noting->subject->lacks_svc = noting->subject->lacks_svc || rv != 0;
	return rv == BLX_ENOMEM ? rv : 0;
}

/* The field stands for the whole transaction. So only a VM that runs something on its host sets it.
 */
static int note_vm(const struct noting *noting, const struct blx__txn_line *put)
{
	BLX__CLEANUP_FREE struct blx__vm *vms = NULL;
	struct blx__key key;
	int rv;

	if (version_of(noting->tree) < BLX__FORMAT_RUN_RIGHTS ||
		!find_service_key(put->key, put->key_len, &key) ||
		blx__pass_allows(noting->pass, BLX__RIGHT_SVC, key.bytes, key.len)) {
		return 0;
	}
	vms = blx__calloc(2, sizeof *vms); /* the second stays empty */
	rv = vms != NULL ? blx__record_decode(blx__record_of(BLX_RECORD_VM), put->value,
				   put->value_len, vms, NULL)
			 : BLX_ENOMEM;
	if (rv == 0) {
		noting->subject->lacks_svc =
			noting->subject->lacks_svc ||
			!blx__record_runs_same(BLX_RECORD_VM, &vms[0], &vms[1]);
		blx__free(vms->extra);
	}
	return rv == BLX_ENOMEM ? rv : 0;
}

static int note_line(void *data, const struct blx__txn_line *line)
{
	const uint8_t *name;
	size_t len;
	int kind = line->kind == BLX__TXN_PUT || line->kind == BLX__TXN_PUT_WHILE
			   ? blx__record_kind_of_key(line->key, line->key_len, &name, &len)
			   : -1;

	switch (kind) {
	case BLX_RECORD_SERVICE:
		return note_service(data, line);
	case BLX_RECORD_VM:
		return note_vm(data, line);
	case BLX_RECORD_MIGRATION:
		return note_migration(data, line);
	default:
		return 0;
	}
}

int blx__rules_note_rights(const struct blx__rules_txn *txn, const struct blx__pass *pass,
	struct blx__subject *subject)
{
	struct noting noting = {.tree = txn->tree, .pass = pass, .subject = subject};

	return pass->is_bound ? blx__txn_each_line(txn->data, txn->len, note_line, &noting) : 0;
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

	return blx__txn_has_op(txn->data, txn->len, is_of_shard_rule) ? try_it(&trial) : 0;
}

/* ---- agents ------------------------------------------------------------------------ */

static int check_agent(struct trial *trial, struct blx__item *old_item, struct blx__item *new_item)
{
	const char *node = trial->txn->subject->name;
	bool is_step;
	int rv = blx__fence_agent_check_member(
		trial->txn->tree, node, old_item, new_item, &is_step, trial->error);

	return rv != 0 || is_step ? rv
				  : blx__by_agent_check(node, old_item, new_item, trial->error);
}

int blx__rules_admit_agent(const struct blx__rules_txn *txn, blx_error *error)
{
	struct trial trial = {.txn = txn, .check = check_agent, .error = error};

	PRE(txn->subject->kind == BLX__SUBJECT_MEMBER);

	return try_it(&trial);
}
