/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The record that asks for shards: a value at /:shards/<name>. It is a JSON object with "prefix",
 * "groups", a list of their numbers, and optionally "slots" and "pinned", an object that gives
 * single slots a group. It says what is wanted; machine/shard/shard_map.h says what is. Pure.
 */
#ifndef BLX_MACHINE_SHARD_RULE_H
#define BLX_MACHINE_SHARD_RULE_H

#include "core/base/groups.h"
#include "store/kv/slots.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"

#define BLX__SHARDS_DIR     ":shards"
#define BLX__SLOTS_DEFAULT  256
#define BLX__SHARD_RULE_MAX 16384 /* bytes */

struct blx__shard_rule {
	struct blx__prefix prefix;
	bool groups[BLX__GROUPS_MAX];   /* never the system group */
	uint8_t pinned[BLX__SLOTS_MAX]; /* one of these groups for each slot; 0: any */
};

/* BLX_EINVAL, with the reason; BLX_ENOMEM. */
int blx__shard_rule_parse(
	const void *value, size_t len, struct blx__shard_rule *ret_rule, blx_error *error);

/* Returns whether the key is that of a rule. */
bool blx__shard_rule_key_is(const uint8_t *key, size_t key_len);

/* Refuses puts below /:shards that are not valid rules: BLX_EINVAL. */
blx__put_check blx__shard_rule_put_check;

/* Refuses a rule that replaces one with another prefix or number of slots, that overlaps another
 * rule of the tree, or that is one too many: BLX_EINVAL; BLX_ENOMEM. Either item may be NULL. */
int blx__shard_rule_check_change(const struct blx__tree *tree, const struct blx__item *old_item,
	const struct blx__item *new_item, blx_error *error);

#endif
