/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/shard/shard_rule.h"

#include "store/kv/json.h"
#include "store/kv/path.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

static bool is_below_dir(const uint8_t *key, size_t key_len)
{
	return key_len > sizeof BLX__SHARDS_DIR &&
	       memcmp(key, BLX__SHARDS_DIR, sizeof BLX__SHARDS_DIR) == 0;
}

bool blx__shard_rule_key_is(const uint8_t *key, size_t key_len)
{
	return is_below_dir(key, key_len) &&
	       memchr(key + sizeof BLX__SHARDS_DIR, BLX__KEY_SEPARATOR,
		       key_len - sizeof BLX__SHARDS_DIR) == NULL;
}

/* Returns 0 unless the value is an integer from 1 to max. */
static unsigned number_of(const json_t *json, unsigned max)
{
	json_int_t number = json_integer_value(json);

	return number >= 1 && number <= max ? (unsigned)number : 0;
}

static int prefix_take(const json_t *root, struct blx__prefix *prefix, blx_error *error)
{
	const char *path = json_string_value(json_object_get(root, "prefix"));
	const json_t *slots = json_object_get(root, "slots");
	struct blx__key key;

	if (path == NULL ||
		blx__path_parse(path, strlen(path), key.bytes, &key.len, NULL, NULL) != 0 ||
		!blx__prefix_key_valid(key.bytes, key.len)) {
		return blx__error_set(error, BLX_EINVAL,
			"a shard rule needs a \"prefix\": \"/:services\", or a path of at most %d "
			"bytes, neither \"/\" nor below \"/:\"",
			BLX__PREFIX_LEN_MAX);
	}
	prefix->len = (uint8_t)key.len;
	memcpy(prefix->key, key.bytes, key.len);
	prefix->slots =
		(uint16_t)(slots != NULL ? number_of(slots, BLX__SLOTS_MAX) : BLX__SLOTS_DEFAULT);
	return prefix->slots != 0 ? 0
				  : blx__error_set(error, BLX_EINVAL,
					    "a shard rule has 1 to %d \"slots\"", BLX__SLOTS_MAX);
}

static int groups_take(const json_t *groups, struct blx__shard_rule *rule, blx_error *error)
{
	size_t i;

	for (i = 0; i < json_array_size(groups); i++) {
		rule->groups[number_of(json_array_get(groups, i), BLX__GROUPS_MAX - 1)] = true;
	}
	if (i == 0 || rule->groups[BLX__SYSTEM_GROUP]) {
		return blx__error_set(error, BLX_EINVAL,
			"a shard rule needs \"groups\": a list of numbers from 1 to %d",
			BLX__GROUPS_MAX - 1);
	}
	return 0;
}

static int pinned_take(json_t *pinned, struct blx__shard_rule *rule, blx_error *error)
{
	bool is_valid = pinned == NULL || json_is_object(pinned);
	const char *name;
	json_t *value;

	json_object_foreach(pinned, name, value)
	{
		size_t digits = strspn(name, "0123456789");
		unsigned long slot = strtoul(name, NULL, 10);
		unsigned group = number_of(value, BLX__GROUPS_MAX - 1);

		is_valid = is_valid && digits > 0 && digits < 5 && name[digits] == '\0' &&
			   slot < rule->prefix.slots && rule->groups[group];
		if (is_valid) {
			rule->pinned[slot] = (uint8_t)group;
		}
	}
	return is_valid ? 0
			: blx__error_set(error, BLX_EINVAL,
				  "\"pinned\" of a shard rule gives slots from 0 to %u one of its "
				  "groups, such as {\"17\": 2}",
				  rule->prefix.slots - 1u);
}

int blx__shard_rule_parse(
	const void *value, size_t len, struct blx__shard_rule *ret_rule, blx_error *error)
{
	bool nomem;
	json_t *root;
	int rv;

	if (len > BLX__SHARD_RULE_MAX) {
		return blx__error_set(error, BLX_EINVAL,
			"a shard rule has %zu bytes, at most %d are allowed", len,
			BLX__SHARD_RULE_MAX);
	}
	root = blx__json_parse(value, len, JSON_REJECT_DUPLICATES, &nomem);
	if (nomem) {
		return blx__error_set(error, BLX_ENOMEM, "a shard rule: out of memory");
	}
	memset(ret_rule, 0, sizeof *ret_rule);
	rv = prefix_take(root, &ret_rule->prefix, error);
	if (rv == 0) {
		rv = groups_take(json_object_get(root, "groups"), ret_rule, error);
	}
	if (rv == 0) {
		rv = pinned_take(json_object_get(root, "pinned"), ret_rule, error);
	}
	json_decref(root);
	return rv;
}

int blx__shard_rule_put_check(const struct blx__txn_line *put, blx_error *error)
{
	struct blx__shard_rule rule;

	if (blx__shard_rule_key_is(put->key, put->key_len)) {
		return blx__shard_rule_parse(put->value, put->value_len, &rule, error);
	}
	if (is_below_dir(put->key, put->key_len)) {
		return blx__error_set(error, BLX_EINVAL,
			"/" BLX__SHARDS_DIR ": the name of a rule must be a single path component");
	}
	return 0;
}

/* ---- among other rules ------------------------------------------------------------ */

/* A value that is no valid rule has no prefix, and conflicts with none: len is 0. BLX_ENOMEM. */
static int prefix_of(const struct blx__item *item, struct blx__prefix *ret_prefix)
{
	struct blx__shard_rule rule;
	int rv =
		item != NULL && blx__shard_rule_key_is(blx__item_key(item), item->key_len)
			? blx__shard_rule_parse(blx__item_value(item), item->value_len, &rule, NULL)
			: BLX_EINVAL;

	*ret_prefix = rv == 0 ? rule.prefix : (struct blx__prefix){.len = 0};
	return rv == BLX_ENOMEM ? rv : 0;
}

static int refuse_overlap(
	const struct blx__item *other, const struct blx__prefix *prefix, blx_error *error)
{
	char rule[BLX__PATH_TEXT_SIZE];
	char path[BLX__PATH_TEXT_SIZE];

	(void)blx__path_format(blx__item_key(other), other->key_len, rule);
	(void)blx__path_format(prefix->key, prefix->len, path);
	return blx__error_set(error, BLX_EINVAL,
		"the prefix overlaps %.64s, that of %.64s; choose another, or remove that rule",
		path, rule);
}

static int check_others(const struct blx__tree *tree, const struct blx__item *own,
	const struct blx__prefix *prefix, blx_error *error)
{
	struct blx__cursor cursor;
	const struct blx__item *item = blx__cursor_seek(
		&cursor, tree, (const uint8_t *)BLX__SHARDS_DIR, sizeof BLX__SHARDS_DIR);
	struct blx__prefix other;
	unsigned count = 0;

	for (; blx__item_begins(item, BLX__SHARDS_DIR, sizeof BLX__SHARDS_DIR);
		item = blx__cursor_next(&cursor)) {
		if (blx__key_compare(blx__item_key(item), item->key_len, blx__item_key(own),
			    own->key_len) == 0) {
			continue;
		}
		if (prefix_of(item, &other) != 0) {
			return BLX_ENOMEM;
		}
		if (other.len != 0 && blx__prefix_overlaps(prefix, &other)) {
			return refuse_overlap(item, &other, error);
		}
		if (++count == BLX__SHARDS_MAX) {
			return blx__error_set(error, BLX_EINVAL,
				"a cluster has at most %d shard rules; remove one first",
				BLX__SHARDS_MAX);
		}
	}
	return 0;
}

int blx__shard_rule_check_change(const struct blx__tree *tree, const struct blx__item *old_item,
	const struct blx__item *new_item, blx_error *error)
{
	struct blx__prefix old;
	struct blx__prefix prefix;

	if (prefix_of(new_item, &prefix) != 0 || prefix_of(old_item, &old) != 0) {
		return BLX_ENOMEM;
	}
	if (prefix.len == 0 || blx__prefix_equal(&old, &prefix)) {
		return 0;
	}
	if (old.len != 0) {
		return blx__error_set(error, BLX_EINVAL,
			"the prefix and the slots of a shard rule cannot be changed; remove it, "
			"which moves its keys to group 0, and add another");
	}
	return check_others(tree, new_item, &prefix, error);
}
