/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/quota.h"

#include "core/base/assert.h"
#include "store/kv/path.h"
#include "store/record/cluster/settings.h"

#include <string.h>

#define CONFIG     ":config"
#define CONFIG_LEN (sizeof CONFIG - 1)

/* Maximum bytes (key, value and conditions) of a setting that is exempt from the quota. */
#define EXEMPT_MAX 256

struct blx__quota blx__quota_of(const struct blx__tree *tree)
{
	return (struct blx__quota){.bytes = blx__setting_of(tree, BLX__SETTING_QUOTA_BYTES),
		.keys = blx__setting_of(tree, BLX__SETTING_QUOTA_KEYS)};
}

/* ---- admission ---------------------------------------------------------------------- */

/* Returns whether the transaction could exceed a limit. A transaction adds fewer bytes than
 * its own length, and at most one key per operation. */
static bool is_near(const struct blx__quota *quota, const struct blx__quota *held,
	const struct blx__tree *tree, size_t txn_len)
{
	return (quota->bytes != 0 &&
		       blx__tree_bytes(tree) + held->bytes + txn_len > quota->bytes) ||
	       (quota->keys != 0 &&
		       blx__tree_count(tree) + held->keys + BLX_TXN_OPS_MAX > quota->keys);
}

static bool is_beyond(uint64_t limit, uint64_t held, uint64_t before, uint64_t after)
{
	return limit != 0 && after > before && after + held > limit;
}

bool blx__quota_is_setting(const struct blx__item *item)
{
	const uint8_t *key = blx__item_key(item);

	return item->key_len >= CONFIG_LEN && memcmp(key, CONFIG, CONFIG_LEN) == 0 &&
	       (item->key_len == CONFIG_LEN || key[CONFIG_LEN] == BLX__KEY_SEPARATOR);
}

/* The growth of the settings themselves. It does not count, so a limit can always be raised. */
struct exempt {
	int64_t bytes;
	int64_t keys;
};

/* Only known settings of normal length are exempt, not everything below /:config. Replicas must
 * agree, so the settings that earlier members do not know are not exempt. */
static bool is_exempt(const struct blx__item *item)
{
	int setting = item != NULL && blx__item_bytes(item) <= EXEMPT_MAX
			      ? blx__setting_of_key(blx__item_key(item), item->key_len)
			      : -1;

	return setting >= 0 && setting < BLX__SETTING_FAILOVER_TIME;
}

static bool on_change(void *data, struct blx__item *old_item, struct blx__item *new_item)
{
	struct exempt *exempt = data;

	if (is_exempt(new_item)) {
		exempt->bytes += (int64_t)blx__item_bytes(new_item);
		exempt->keys++;
	}
	if (is_exempt(old_item)) {
		exempt->bytes -= (int64_t)blx__item_bytes(old_item);
		exempt->keys--;
	}
	return true;
}

/* Applies the transaction to a separate root to learn its outcome. */
static int try_it(struct blx__tree **tree, uint64_t revision, const void *txn, size_t len,
	struct exempt *ret_exempt)
{
	struct blx__txn_changes changes = {.cb = on_change, .data = ret_exempt};
	struct blx__txn_target target = {.tree = tree, .revision = revision, .changes = &changes};
	struct blx__txn_outcome outcome;
	struct blx__buf result;
	int rv;

	*ret_exempt = (struct exempt){0};
	blx__buf_init(&result);
	rv = blx__txn_apply_to(&target, txn, len, &outcome, &result);
	blx__buf_finish(&result);
	return rv;
}

/* Subtracts the growth of the settings. If the settings shrank, the freed space is not given
 * to other values. */
static uint64_t less(uint64_t after, int64_t exempt)
{
	if (exempt <= 0) {
		return after;
	}
	INVARIANT((uint64_t)exempt <= after);
	return after - (uint64_t)exempt;
}

int blx__quota_admits(const struct blx__quota *quota, const struct blx__quota *held,
	struct blx__tree *tree, uint64_t revision, const void *txn, size_t len)
{
	uint64_t hash = blx__tree_hash(tree);
	struct blx__tree *after;
	struct exempt exempt;
	int rv;

	if (!is_near(quota, held, tree, len)) {
		return 0;
	}
	after = blx__tree_ref(tree);
	rv = try_it(&after, revision, txn, len, &exempt);
	if (rv == 0 && (is_beyond(quota->bytes, held->bytes, blx__tree_bytes(tree),
				less(blx__tree_bytes(after), exempt.bytes)) ||
			       is_beyond(quota->keys, held->keys, blx__tree_count(tree),
				       less(blx__tree_count(after), exempt.keys)))) {
		rv = BLX_EQUOTA;
	}
	blx__tree_unref(after);
	POST(blx__tree_hash(tree) == hash); /* the trial changes only its own root */
	return rv;
}
