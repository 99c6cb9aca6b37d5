/* SPDX-License-Identifier: Apache-2.0 */
/* The unit of a deployment. tests/cli/mistakes.py has the cases that users meet. */
#include "store/record/rule/rule.h"
#include "store/record/service/unit_of.h"
#include "support/test.h"
#include "support/txns.h"

#define DEPLOYMENT(unit)                                                                           \
	"{\"copies\":1,\"wanted\":\"Running\",\"versions\":[{\"version\":1,\"template\":{"         \
	"\"unit\":\"" unit "\"}}]}"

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

static int put(const char *path, const char *value)
{
	struct blx__tree *before = blx__tree_ref(tree);
	struct blx__key key = key_at(path);
	const struct blx__item *item = tree_write(&tree, path, value, ++revision);
	int rv = blx__rule_check_deployment_units(
		tree, NULL, blx__tree_get(before, key.bytes, key.len), item, NULL);

	blx__tree_unref(before);
	return rv;
}

Test(rule_unit, what_earlier_members_have_admitted_stays_changeable, .init = begin, .fini = end)
{
	cr_assert_eq(put("/:config/version", "4"), 0);
	cr_assert_eq(put("/:services/nginx", "{}"), 0);
	cr_assert_eq(put("/:deployments/web", DEPLOYMENT("nginx.service")), 0);
	cr_assert_eq(put("/:config/version", "5"), 0);
	cr_assert_eq(put("/:services/nginx", "{\"cpu\":1}"), 0);
	cr_assert_eq(put("/:deployments/web", DEPLOYMENT("nginx.service")), 0);
	cr_assert_eq(put("/:deployments/web", DEPLOYMENT("web.service")), 0);
	cr_assert_eq(put("/:deployments/web", DEPLOYMENT("nginx.service")), BLX_ECONFLICT);
}

Test(rule_unit, a_deployment_waits_for_the_copies_of_a_removed_one, .init = begin, .fini = end)
{
	cr_assert_eq(put("/:config/version", "5"), 0);
	cr_assert_eq(put("/:services/old.1",
			     "{\"unit\":\"nginx.service\",\"copy_of\":\"old\",\"copy_digest\":1}"),
		0);
	cr_assert_eq(put("/:deployments/web", DEPLOYMENT("nginx.service")), 0);
}

Test(rule_unit, only_the_number_of_a_copy_makes_a_family)
{
	static const char *const others[] = {"w@.service", "w@0.service", "w@01.service",
		"w@a1.service", "w1.service", "1.service", "w@1", "", "w@12345678901.service"};
	char family[BLX_UNIT_NAME_SIZE];

	cr_assert_eq(blx__unit_family("w@10.socket", family), 10);
	cr_assert_str_eq(family, "w@.socket");
	cr_assert_eq(blx__unit_family("app.2.service", family), 2);
	cr_assert_str_eq(family, "app..service");
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
		cr_assert_eq(blx__unit_family(others[i], family), 0, "%s", others[i]);
		cr_assert_str_eq(family, others[i]);
	}
}
