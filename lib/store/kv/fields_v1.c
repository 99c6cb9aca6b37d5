/* SPDX-License-Identifier: Apache-2.0 */
#include "store/kv/fields_v1.h"

#include "store/kv/json.h"

#define JSON_FLAGS (JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL)

/* libjansson bounds the depth of what it parses, and so that of this recursion. */
static bool has_fields(const json_t *object, json_t *wanted) /* NOLINT(misc-no-recursion) */
{
	const char *key;
	json_t *value;

	if (!json_is_object(object)) {
		return false;
	}
	json_object_foreach(wanted, key, value)
	{
		const json_t *there = json_object_get(object, key);

		if (json_is_object(value) ? !has_fields(there, value) : !json_equal(there, value)) {
			return false;
		}
	}
	return true;
}

int blx__fields_hold_v1(
	const struct blx__txn_line *guard, const struct blx__item *item, bool *ret_holds)
{
	bool nomem = false;
	json_t *object =
		blx__json_parse(blx__item_value(item), item->value_len, JSON_FLAGS, &nomem);
	json_t *wanted =
		object != NULL ? blx__json_parse(guard->value, guard->value_len, JSON_FLAGS, &nomem)
			       : NULL;

	*ret_holds = json_is_object(wanted) && has_fields(object, wanted);
	json_decref(wanted);
	json_decref(object);
	return nomem ? BLX_ENOMEM : 0;
}
