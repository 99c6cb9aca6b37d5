/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks a transaction against the rights of its subject, line by line. Both branches and all
 * guards are checked, because the outcome of a guard reveals something about the value. The leader
 * checks before it logs a transaction, and every member when it applies it, because rules may have
 * changed in between. Pure.
 */
#ifndef BLX_MACHINE_ACCESS_H
#define BLX_MACHINE_ACCESS_H

#include "core/base/error.h"
#include "store/machine/access/rights.h"

#include <stddef.h>
#include <stdint.h>

/* Nanoseconds to compare a line with one rule, for kv/effort.h. */
#define BLX__ACCESS_RULE_NS 100

/* Returns the right that a put or delete at the key needs. */
enum blx__right blx__access_to_write(const uint8_t *key, size_t key_len);

/* Returns whether the line names the item, or deletes a tree that has it. item may be NULL. */
bool blx__access_line_covers(const struct blx__txn_line *line, const struct blx__item *item);

/* Returns 0, or BLX_EPERM with the first line that is not allowed. subject is for the message. */
int blx__access_check(const struct blx__pass *pass, const struct blx__subject *subject,
	const void *txn, size_t len, blx_error *error);

/* Sets the error for a right that the subject lacks. Returns BLX_EPERM. */
int blx__access_refuse(const struct blx__subject *subject, enum blx__right right,
	const uint8_t *key, size_t key_len, blx_error *error);

#endif
