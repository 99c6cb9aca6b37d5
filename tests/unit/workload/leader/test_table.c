/* SPDX-License-Identifier: Apache-2.0 */
/* Searches all situations of the leader's table of services. */
#include "workload/leader/decide/service/table.h"

#include "support/test.h"

#define RULES_MAX                 (8 * sizeof(struct blx__rule_set))

#define IS(column, prefix, value) (situation[BLX__COLUMN_##column] == BLX__##prefix##_##value)

typedef bool property(const unsigned *situation, const struct blx__service_rule *rule);

struct search {
	property *holds;
	struct blx__rule_index index;
	unsigned situation[BLX__COLUMNS];
	size_t reached[RULES_MAX];
};

static void check(
	struct search *search, const uint8_t *rules, size_t count, struct blx__rule_set set)
{
	const unsigned *at = search->situation;

	if (count != 1 || blx__rule_set_only(set) != &blx__service_rules[rules[0]] ||
		!search->holds(at, &blx__service_rules[rules[0]])) {
		cr_assert(false, "%zu rules (first: %d) for %u %u %u %u %u %u %u %u %u %u %u",
			count, count > 0 ? rules[0] : -1, at[0], at[1], at[2], at[3], at[4], at[5],
			at[6], at[7], at[8], at[9], at[10]);
	}
	search->reached[rules[0]]++;
}

/* rules: those that cover the columns so far, by the table itself. set: the same, by the index. */
/* NOLINTNEXTLINE(misc-no-recursion): once for each column */
static void descend(struct search *search, size_t column, const uint8_t *rules, size_t count,
	struct blx__rule_set set)
{
	if (column == BLX__COLUMNS) {
		check(search, rules, count, set);
		return;
	}
	for (unsigned value = 0; value < blx__column_sizes[column]; value++) {
		bool is_asked = blx__rule_sets_meet(set, search->index.asking[column]);
		uint8_t left[RULES_MAX];
		size_t left_count = 0;

		for (size_t i = 0; i < count; i++) {
			if ((blx__service_rules[rules[i]].excludes[column] >> value & 1) == 0) {
				left[left_count++] = rules[i];
			}
		}
		search->situation[column] = value;
		descend(search, column + 1, left, left_count,
			is_asked ? blx__rule_set_and(set, search->index.covering[column][value])
				 : set);
	}
}

static void search_all(property *holds)
{
	struct search search = {.holds = holds};
	uint8_t rules[RULES_MAX];

	blx__rule_index_init(&search.index);
	for (size_t i = 0; i < blx__service_rules_count; i++) {
		rules[i] = (uint8_t)i;
	}
	descend(&search, 0, rules, blx__service_rules_count, search.index.all);
	for (size_t i = 0; i < blx__service_rules_count; i++) {
		cr_assert_gt(search.reached[i], 0, "rule %zu covers nothing", i);
	}
}

static bool gives_only_what_runs_nowhere(
	const unsigned *situation, const struct blx__service_rule *rule)
{
	bool is_free = IS(OWNER, OWNER_IS, NONE);
	bool may_run =
		IS(WANTED, WANTED, RUN) && IS(RECORD, RECORD_IS, SOUND) && IS(BAR, BAR, NONE);

	switch (rule->act) {
	case BLX__ACT_PLACE:
		return may_run && is_free &&
		       (IS(HOLDER, HOLDER, NONE) || IS(HOLDER, HOLDER, DETACHED));
	case BLX__ACT_FAIL_OVER:
		return may_run && !is_free &&
		       (IS(HOLDER, HOLDER, FENCED) || IS(HOLDER, HOLDER, LEASELESS));
	case BLX__ACT_RETIRE:
	case BLX__ACT_END_MAINTENANCE:
		return is_free && (IS(HOLDER, HOLDER, NONE) || IS(HOLDER, HOLDER, DETACHED));
	case BLX__ACT_REVOKE:
	case BLX__ACT_AGREE:
		return !is_free && IS(RECORD, RECORD_IS, SOUND);
	default:
		return true;
	}
}

static bool respects_maintenance(const unsigned *situation, const struct blx__service_rule *rule)
{
	bool moves =
		rule->act == BLX__ACT_FAIL_OVER || rule->act == BLX__ACT_DRAIN ||
		rule->act == BLX__ACT_FIND_CARRIER || rule->act == BLX__ACT_JOIN_PARTNER ||
		(rule->act == BLX__ACT_REVOKE && IS(WANTED, WANTED, RUN) && !IS(BAR, BAR, DATA));

	return !moves || IS(STAY, STAY_IS, NONE);
}

/* Other deciders find the services of a lost or drained node among those that are due. */
static bool rests_only_when_done(const unsigned *situation, const struct blx__service_rule *rule)
{
	if (rule->act != BLX__ACT_REST) {
		return true;
	}
	if (IS(WANTED, WANTED, RUN)) {
		return IS(OWNER, OWNER_IS, STEADY) && IS(HOLDER, HOLDER, LIVE);
	}
	return IS(OWNER, OWNER_IS, NONE) &&
	       (IS(REPORTED, REPORTED, RETIRED) || IS(REPORTED, REPORTED, DOWN));
}

/* A service that is to run and that nothing holds up always gets a node. */
static bool leaves_nothing_down(const unsigned *situation, const struct blx__service_rule *rule)
{
	bool is_free = IS(OWNER, OWNER_IS, NONE);

	if (!IS(WANTED, WANTED, RUN) || !IS(RECORD, RECORD_IS, SOUND) || !IS(BAR, BAR, NONE) ||
		!IS(STAY, STAY_IS, NONE)) {
		return true;
	}
	if (is_free && IS(HOLDER, HOLDER, NONE)) {
		return rule->act == BLX__ACT_PLACE;
	}
	return is_free || !IS(HOLDER, HOLDER, FENCED) || rule->act == BLX__ACT_FAIL_OVER;
}

static bool is_sound(const unsigned *situation, const struct blx__service_rule *rule)
{
	return gives_only_what_runs_nowhere(situation, rule) &&
	       respects_maintenance(situation, rule) && rests_only_when_done(situation, rule) &&
	       leaves_nothing_down(situation, rule);
}

Test(table, each_situation_has_exactly_one_rule_and_that_is_sound)
{
	search_all(is_sound);
}

Test(table, each_action_and_each_wait_has_a_rule)
{
	uint64_t acts = 0;
	uint64_t awaits = 0;

	for (size_t i = 0; i < blx__service_rules_count; i++) {
		acts |= UINT64_C(1) << blx__service_rules[i].act;
		awaits |= UINT64_C(1) << blx__service_rules[i].await;
	}
	cr_assert_eq(acts, (UINT64_C(1) << BLX__ACT_COUNT) - 1);
	cr_assert_eq(awaits, (UINT64_C(1) << BLX__AWAIT_COUNT) - 1);
}
