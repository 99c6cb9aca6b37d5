/* SPDX-License-Identifier: Apache-2.0 */
/* Who may write the reports of hosts on their units. */
#include "store/kv/path.h"
#include "store/record/by_agent.h"
#include "store/record/rule.h"
#include "support/test.h"

#include <string.h>

static struct blx__tree *tree;
static uint64_t revision;

static void begin(void)
{
	cr_assert_eq(blx__tree_create(&tree), 0);
}

static void end(void)
{
	blx__tree_unref(tree);
}

/* Returns the item, which the tree owns. */
static const struct blx__item *put(const char *path, const char *value)
{
	uint8_t key[BLX__KEY_LEN_MAX];
	struct blx__txn_line line = {.kind = BLX__TXN_PUT,
		.key = key,
		.value = (const uint8_t *)value,
		.value_len = strlen(value)};
	struct blx__txn_outcome outcome;
	struct blx__buf body = {0};
	struct blx__buf result = {0};
	struct blx__txn txn;

	cr_assert_eq(blx__path_parse(path, strlen(path), key, &line.key_len, NULL, NULL), 0);
	blx__txn_init(&txn);
	cr_assert_eq(blx__txn_add(&txn, &line), 0);
	blx__txn_encode(&txn, &body);
	cr_assert_eq(blx__txn_apply(&tree, body.data, body.len, ++revision, &outcome, &result), 0);
	blx__txn_finish(&txn);
	blx__buf_finish(&body);
	blx__buf_finish(&result);
	return blx__tree_get(tree, key, line.key_len);
}

Test(rule, a_client_writes_no_report_from_version_4_on, .init = begin, .fini = end)
{
	const struct blx__item *report;

	(void)put("/:config/version", "3");
	report = put("/:units/a", "{}");
	cr_assert_eq(blx__rule_check(tree, NULL, NULL, report, NULL), 0);

	(void)put("/:config/version", "4");
	report = put("/:units/a", "{}");
	cr_assert_eq(blx__rule_check(tree, NULL, NULL, report, NULL), BLX_EPERM);
	cr_assert_eq(blx__rule_check(tree, NULL, report, NULL, NULL), BLX_EPERM);
}

Test(rule, an_agent_writes_only_its_own_report, .init = begin, .fini = end)
{
	const struct blx__item *report = put("/:units/a", "{}");

	cr_assert_eq(blx__by_agent_check("a", NULL, report, NULL), 0);
	cr_assert_eq(blx__by_agent_check("b", NULL, report, NULL), BLX_EPERM);
	cr_assert_eq(blx__by_agent_check("a", report, NULL, NULL), BLX_EPERM);
}
