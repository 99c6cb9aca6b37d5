/* SPDX-License-Identifier: Apache-2.0 */
#include "store/machine/access/rights_log.h"

#include "core/base/assert.h"

#include <string.h>

/* ---- noting ------------------------------------------------------------------------ */

static void add(struct blx__rights_log *log, const struct blx__acl_rule *rule, bool ended,
	uint64_t revision)
{
	struct blx__rights_change *change = &log->changes[log->count % BLX__RIGHTS_LOG_MAX];

	PRE(revision >= log->older);

	if (blx__acl_to_see(rule) == 0) {
		return;
	}
	if (log->count >= BLX__RIGHTS_LOG_MAX) {
		log->older = change->revision;
	}
	*change = (struct blx__rights_change){.rule = *rule, .ended = ended, .revision = revision};
	log->count++;
}

/* Returns whether the item is a rule. */
static bool rule_of(const struct blx__item *item, struct blx__acl_rule *ret_rule)
{
	return item != NULL &&
	       blx__acl_parse(blx__item_value(item), item->value_len, ret_rule, NULL) == 0;
}

/* When the rules are enabled, every subject loses all rights. blx__rights_log_lost() then checks
 * which of them the rules allow. */
static void note_setting(struct blx__rights_log *log, uint64_t revision)
{
	struct blx__acl_rule rule = {.subject = "*", .rights = BLX__RIGHTS_ALL};
	int rv = blx__pattern_parse("/**", 3, &rule.pattern, NULL);

	INVARIANT(rv == 0);
	add(log, &rule, false, revision);
}

void blx__rights_log_note(struct blx__rights_log *log, const struct blx__item *old_item,
	const struct blx__item *new_item, uint64_t revision)
{
	const struct blx__item *item = new_item != NULL ? new_item : old_item;
	struct blx__acl_rule old_rule;
	struct blx__acl_rule new_rule;
	bool was_rule;
	bool is_rule;

	PRE(item != NULL);

	if (blx__item_has_same_value(old_item, new_item)) {
		return;
	}
	if (!blx__item_begins(item, BLX__ACL_DIR, BLX__ACL_DIR_LEN)) {
		note_setting(log, revision);
		return;
	}
	was_rule = rule_of(old_item, &old_rule);
	is_rule = rule_of(new_item, &new_rule);
	if (was_rule && is_rule && strcmp(old_rule.subject, new_rule.subject) == 0 &&
		blx__acl_shows_same(&old_rule, &new_rule)) {
		return;
	}
	if (was_rule) {
		add(log, &old_rule, old_rule.deny, revision);
	}
	if (is_rule && new_rule.deny) {
		add(log, &new_rule, false, revision);
	}
}

/* ---- looking back ------------------------------------------------------------------ */

/* Returns whether the first pattern could match what the second one does. */
static bool reaches(const struct blx__pattern *pattern, const struct blx__pattern *other)
{
	size_t len;

	return blx__pattern_dir(other, &len) ? blx__pattern_reaches(pattern, other->key, len)
					     : blx__pattern_matches(pattern, other->key, len);
}

/* Returns whether the pass allows all that the pattern matches. */
static bool allows_all(
	const struct blx__pass *pass, unsigned rights, const struct blx__pattern *pattern)
{
	size_t len;

	return blx__pattern_dir(pattern, &len)
		       ? blx__pass_allows_below(pass, rights, pattern->key, len)
		       : blx__pass_allows(pass, rights, pattern->key, len);
}

/* Returns whether the change took a right that other rules did not allow both before and after
 * it. */
static bool is_loss(const struct blx__rights_change *change, const struct blx__rights_look *look)
{
	unsigned rights = blx__acl_to_see(&change->rule) & look->rights;
	struct blx__pass then = *look->pass;

	if (change->revision < look->from || rights == 0 ||
		!blx__acl_is_about(change->rule.subject, look->subject)) {
		return false;
	}
	if (look->compared != NULL) {
		++*look->compared;
	}
	if (!reaches(&change->rule.pattern, look->pattern) ||
		!reaches(look->pattern, &change->rule.pattern)) {
		return false;
	}
	if (change->ended) {
		return change->revision > look->from; /* changes before that were denied */
	}
	then.at = look->from;
	return !allows_all(&then, rights, look->pattern) &&
	       !allows_all(&then, rights, &change->rule.pattern);
}

uint64_t blx__rights_log_lost(
	const struct blx__rights_log *log, const struct blx__rights_look *look)
{
	size_t i;

	PRE(look->from != 0);
	PRE(look->rights != 0);

	for (i = 0; i < BLX__RIGHTS_LOG_MAX && i < log->count; i++) {
		if (is_loss(&log->changes[i], look)) {
			return log->changes[i].revision;
		}
	}
	return log->older >= look->from ? log->older : 0;
}
