/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The compiled access rules of a cluster (cluster/acl.h). A rule that denies a right wins over one
 * that allows it. A right that no rule allows is denied. Rules do not bind administrators and the
 * system itself, so nobody can lock them out. Pure.
 *
 * The compiled rules never change and are shared by reference count, also between threads.
 */
#ifndef BLX_MACHINE_RIGHTS_H
#define BLX_MACHINE_RIGHTS_H

#include "core/base/subject.h"
#include "store/kv/tree.h"
#include "store/record/cluster/acl.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct blx__rights;

/* Compiles the rules of the tree. *ret_rights is NULL if they are not enabled. BLX_ENOMEM. */
int blx__rights_of(const struct blx__tree *tree, struct blx__rights **ret_rights);

/* Sets for each rule the revision since which its subject may see the same values. If previous has
 * a rule, under any name, that shows the same values to the same subject, the new rule continues
 * with the revision of that rule. */
void blx__rights_continue(struct blx__rights *rights, const struct blx__rights *previous);

/* Lets all rules count from this revision on. Call before blx__rights_continue(). */
void blx__rights_begin_at(struct blx__rights *rights, uint64_t revision);

/* Both allow NULL. */
struct blx__rights *blx__rights_ref(struct blx__rights *rights);
void blx__rights_unref(struct blx__rights *rights);

/* Returns whether the item is a rule, or the setting that enables them. */
bool blx__rights_concern(const struct blx__item *item);

/* The rules that concern one subject. Plain memory that borrows the compiled rules. Zeroed: it may
 * do everything. */
struct blx__pass {
	bool is_bound;     /* by rules */
	bool hides_kept;   /* a right at /:inputs must hold at all paths (record/input/kept.h) */
	bool has_releases; /* their keys take the rights at their entries (cluster/release.h) */
	bool has_tokens;   /* the cluster version knows the secrets of programs */
	/* Revision of the change to check. Rules that are newer than the change do not allow the
	 * subject to see it. 0: all rules count. */
	uint64_t at;
	struct blx__pass_group {
		struct blx__rights_rule *const *rules;
		size_t count;
	} groups[3]; /* for itself, for all of its kind, and for everybody */
};

/* Returns whether the subject may do only what access rules allow. */
static inline bool blx__subject_is_bound(const struct blx__subject *subject, bool has_rules)
{
	return (has_rules || subject->needs_rules) && !subject->is_admin &&
	       subject->kind != BLX__SUBJECT_SYSTEM;
}

/* rights: NULL if rules are not enabled. */
struct blx__pass blx__pass_of(const struct blx__rights *rights, const struct blx__subject *subject);

/* Returns whether the subject has all these rights (enum blx__right) at the key. */
bool blx__pass_allows(
	const struct blx__pass *pass, unsigned rights, const uint8_t *key, size_t key_len);

/* The same for the key and everything below it. Each right must come from a single rule. */
bool blx__pass_allows_below(
	const struct blx__pass *pass, unsigned rights, const uint8_t *key, size_t key_len);

/* Returns whether some rule allows the right at the key or anywhere below it, whatever else denies
 * it there. */
bool blx__pass_reaches(
	const struct blx__pass *pass, enum blx__right right, const uint8_t *key, size_t key_len);

/* Returns the number of rules that each check compares. */
size_t blx__pass_rules(const struct blx__pass *pass);

/* Returns the name of the rule that allows or denies the right at the key. NULL: no rule matches,
 * so the right is denied. Borrowed. */
const char *blx__pass_decides(const struct blx__pass *pass, enum blx__right right,
	const uint8_t *key, size_t key_len, bool *ret_allows);

#endif
