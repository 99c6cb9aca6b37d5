/* SPDX-License-Identifier: Apache-2.0 */
/* Tries transactions on a private tree, in the order of the checks of a leader and its machine. */
#include <blixard/definition.h>

#include "client/api/txn.h"
#include "core/base/format.h"
#include "core/base/mem.h"
#include "core/base/opts.h"
#include "store/kv/path.h"
#include "store/kv/txn_split.h"
#include "store/machine/command.h"
#include "store/machine/quota.h"
#include "store/machine/rules.h"
#include "store/record/cluster/settings.h"
#include "store/record/rule/together.h"

#include <stdio.h>
#include <string.h>

struct blx_checker {
	struct blx__tree *tree; /* owned */
	uint64_t revision;
	struct blx__quota unloaded; /* the size of the values that only the cluster has */
	struct blx__unit_filter units;
};

static int checker_no_memory(blx_error *error)
{
	return blx__error_set(error, BLX_ENOMEM, "check: out of memory");
}

static int checker_put(
	blx_checker *checker, const void *key, size_t key_len, const void *value, size_t len)
{
	struct blx__item *item = blx__item_create(key, key_len, len > 0 ? value : "", len);

	if (item == NULL) {
		return BLX_ENOMEM;
	}
	item->create_revision = item->mod_revision = ++checker->revision;
	item->version = 1;
	if (blx__tree_put(&checker->tree, item) != 0) {
		blx__item_unref(item);
		return BLX_ENOMEM;
	}
	return 0;
}

int blx_checker_create(
	uint64_t store_bytes, uint64_t store_keys, blx_checker **ret_checker, blx_error *error)
{
	BLX__ENTER(error);

	blx_checker *checker;
	char version[16];

	if (ret_checker == NULL) {
		return blx__error_set(error, BLX_EINVAL, "check: ret_checker must not be NULL");
	}
	(void)snprintf(version, sizeof version, "%d", BLX__FORMAT);
	checker = blx__calloc(1, sizeof *checker);
	if (checker == NULL || blx__tree_create(&checker->tree) != 0 ||
		checker_put(checker, BLX__SETTING_VERSION_KEY, BLX__SETTING_VERSION_KEY_LEN,
			version, strlen(version)) != 0) {
		blx_checker_free(checker);
		return checker_no_memory(error);
	}
	checker->unloaded = (struct blx__quota){.bytes = store_bytes, .keys = store_keys};
	*ret_checker = checker;
	return 0;
}

void blx_checker_free(blx_checker *checker)
{
	if (checker != NULL) {
		blx__unit_filter_finish(&checker->units);
		blx__tree_unref(checker->tree);
		blx__free(checker);
	}
}

int blx_checker_load(
	blx_checker *checker, const char *path, const void *value, size_t len, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__key key;
	int rv;

	if (checker == NULL || path == NULL || (value == NULL && len > 0)) {
		return blx__error_set(
			error, BLX_EINVAL, "check: checker, path and value must not be NULL");
	}
	rv = blx__path_parse(path, strlen(path), key.bytes, &key.len, NULL, error);
	if (rv != 0) {
		return rv;
	}
	if (key.len == 0) {
		return blx__error_set(error, BLX_EINVAL, "check: the root has no value");
	}
	if (len > BLX_VALUE_LEN_MAX) {
		return blx__error_set(error, BLX_ETOOBIG,
			"check %.80s: a value has at most %d bytes", path, BLX_VALUE_LEN_MAX);
	}
	if (checker_put(checker, key.bytes, key.len, value, len) != 0) {
		return checker_no_memory(error);
	}
	checker->unloaded.bytes -=
		key.len + len < checker->unloaded.bytes ? key.len + len : checker->unloaded.bytes;
	checker->unloaded.keys -= checker->unloaded.keys > 0;
	return 0;
}

/* The checks before a transaction is logged. */
static int checker_vet(const blx_checker *checker, const struct blx__buf *txn, blx_error *error)
{
	struct blx__command command = {
		.kind = BLX__COMMAND_TXN, .body = txn->data, .body_len = txn->len};
	struct blx__buf bytes = {0};
	int rv;

	blx__command_encode(&command, &bytes);
	rv = blx__buf_ok(&bytes) ? blx__command_check(bytes.data, bytes.len, error) : BLX_ENOMEM;
	blx__buf_finish(&bytes);
	return rv != 0 ? rv : blx__together_check(txn->data, txn->len, checker->tree, 0, error);
}

/* The checks when a transaction is applied. */
static int checker_admit(blx_checker *checker, const struct blx__buf *txn, blx_error *error)
{
	static const struct blx__subject administrator = {.is_admin = true};
	struct blx__quota quota = blx__quota_of(checker->tree);
	struct blx__rules_txn rules = {.tree = checker->tree,
		.revision = checker->revision + 1,
		.data = txn->data,
		.len = txn->len,
		.subject = &administrator,
		.units = &checker->units};
	int rv = blx__quota_admits(
		&quota, &checker->unloaded, checker->tree, rules.revision, txn->data, txn->len);

	if (rv == BLX_EQUOTA) {
		return blx__error_set(error, rv,
			"the store would exceed quota.bytes or quota.keys; raise the setting "
			"first");
	}
	return rv != 0 ? rv : blx__rules_admit(&rules, error);
}

static int checker_apply(blx_checker *checker, const struct blx__buf *txn, blx_error *error)
{
	struct blx__tree *tree = blx__tree_ref(checker->tree);
	struct blx__txn_outcome outcome = {0};
	struct blx__buf result = {0};
	int rv = blx__txn_apply(
		&tree, txn->data, txn->len, checker->revision + 1, &outcome, &result);

	blx__buf_finish(&result);
	if (rv == 0 && outcome.code != 0) {
		rv = blx__error_set(error, outcome.code, "transaction: %s",
			outcome.why != NULL ? outcome.why : blx_strerror(outcome.code));
	}
	blx__tree_unref(rv == 0 ? checker->tree : tree);
	if (rv == 0) {
		checker->tree = tree;
		checker->revision++;
	}
	return rv;
}

int blx_checker_try(blx_checker *checker, const blx_txn *txn, blx_error *error)
{
	BLX__ENTER(error);

	struct blx__txn_reader reader;
	struct blx__buf whole = {0};
	struct blx__buf branch = {0};
	int rv;

	if (checker == NULL || txn == NULL) {
		return blx__error_set(error, BLX_EINVAL, "check: checker and txn must not be NULL");
	}
	rv = blx__txn_bytes(txn, &whole, error);
	rv = rv != 0 ? rv : checker_vet(checker, &whole, error);
	rv = rv != 0 ? rv : blx__txn_read(whole.data, whole.len, false, &reader, error);
	rv = rv != 0 ? rv : blx__txn_branch(&reader, BLX__THEN, &branch);
	rv = rv != 0 ? rv : checker_admit(checker, &branch, error);
	rv = rv != 0 ? rv : checker_apply(checker, &branch, error);
	blx__buf_finish(&branch);
	blx__buf_finish(&whole);
	return rv == BLX_ENOMEM ? checker_no_memory(error) : rv;
}
