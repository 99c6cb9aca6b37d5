/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The limits of the store's size. The settings /:config/quota.bytes (keys and values) and
 * /:config/quota.keys hold them as decimal text. Absent or 0 means no limit. Quotas are
 * checked when an entry is applied, so the result is the same on every member. Pure.
 *
 * A transaction that would grow the store beyond a limit is refused as a whole. The growth
 * of the settings below /:config does not count, so a limit can always be raised. Other puts
 * of the same transaction do count. If a limit is lowered below the current size, existing
 * values stay, and can be changed as long as the store does not grow.
 */
#ifndef BLX_MACHINE_QUOTA_H
#define BLX_MACHINE_QUOTA_H

#include "core/base/error.h"
#include "store/kv/tree.h"
#include "store/kv/txn.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* 0: no limit. */
struct blx__quota {
	uint64_t bytes;
	uint64_t keys;
};

/* Reads the limits from the tree's settings. A value that is not a number sets no limit. */
struct blx__quota blx__quota_of(const struct blx__tree *tree);

/* Returns whether the item is at or below /:config. If such an item changes, the limits must
 * be read again. */
bool blx__quota_is_setting(const struct blx__item *item);

/* Checks whether the transaction may be applied to the tree at that revision. Returns 0,
 * BLX_EQUOTA or BLX_ENOMEM. Changes nothing. Costs almost nothing unless a limit is near. held is
 * room that others were promised, and counts as used. */
int blx__quota_admits(const struct blx__quota *quota, const struct blx__quota *held,
	struct blx__tree *tree, uint64_t revision, const void *txn, size_t len);

#endif
