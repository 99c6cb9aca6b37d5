/* SPDX-License-Identifier: Apache-2.0 */
#include "machine/shard_rule.h"

#include "store/json.h"
#include "store/path.h"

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
		key.len == 0 || key.len > BLX__PREFIX_LEN_MAX ||
		blx__key_is_system(key.bytes, key.len)) {
		return blx__error_set(error, BLX_EINVAL,
			"a shard rule needs a \"prefix\": a path of at most %d bytes, neither "
			"\"/\" "
			"nor below \"/:\"",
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
