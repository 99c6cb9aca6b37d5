/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The record that declares a view: a value at /:views/<name>. It is a JSON object with
 * "pattern", optionally "by", the field to group by, and optionally "sum", a list of fields
 * to add up. Fields are those of the matching values; "a.b" is the field b in the object a.
 * Pure.
 */
#ifndef BLX_MACHINE_VIEW_RECORD_H
#define BLX_MACHINE_VIEW_RECORD_H

#include "core/base/error.h"
#include "store/kv/pattern.h"
#include "store/kv/txn.h"

#include <blixard/view.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BLX__VIEWS_DIR     ":views"
#define BLX__VIEWS_DIR_LEN (sizeof BLX__VIEWS_DIR - 1)

struct blx__view_spec {
	struct blx__pattern pattern;
	char by[BLX_VIEW_FIELD_LEN_MAX + 1]; /* empty: a single group */
	unsigned sums_count;
	char sums[BLX_VIEW_SUMS_MAX][BLX_VIEW_FIELD_LEN_MAX + 1];
};

/* Returns whether the key is that of a view, and sets the name, borrowed from the key. */
bool blx__view_key_is(
	const uint8_t *key, size_t key_len, const uint8_t **ret_name, size_t *ret_name_len);

/* BLX_EINVAL, with the reason; BLX_ENOMEM. */
int blx__view_spec_parse(
	const void *value, size_t len, struct blx__view_spec *ret_spec, blx_error *error);

/* Refuses puts below /:views that are not valid declarations: BLX_EINVAL. */
blx__put_check blx__view_put_check;

#endif
