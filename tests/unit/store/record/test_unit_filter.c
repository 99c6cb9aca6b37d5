/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/service/unit_filter.h"
#include "support/scarce.h"
#include "support/test.h"

#include <stdio.h>

#define SERVICES 300

static struct blx__tree *tree;
static struct blx__unit_filter filter;

static void put(const char *name, const char *value)
{
	char key[64];
	size_t len = (size_t)snprintf(key, sizeof key, ":services%c%s", 0, name);

	cr_assert_eq(blx__tree_put(&tree, blx__item_create(key, len, value, strlen(value))), 0);
	blx__unit_filter_begin(&filter, tree);
}

static void begin(void)
{
	char name[16];
	unsigned i;

	cr_assert_eq(blx__tree_create(&tree), 0);
	for (i = 0; i < SERVICES; i++) {
		(void)snprintf(name, sizeof name, "s%u", i);
		put(name, "{}");
	}
}

static void end(void)
{
	blx__unit_filter_finish(&filter);
	blx__tree_unref(tree);
}

Test(unit_filter, a_unit_is_free_until_it_is_claimed, .init = begin, .fini = end)
{
	cr_assert(blx__unit_filter_claim(&filter, "s7.service"));
	cr_assert_not(blx__unit_filter_claim(&filter, "new.service"));
	cr_assert(blx__unit_filter_claim(&filter, "new.service"));
}

Test(unit_filter, a_unit_is_found_however_it_is_written, .init = begin, .fini = end)
{
	cr_assert_not(blx__unit_filter_claim(&filter, "new.service"));
	put("a", "{\"group\":\"unit\",\"unit\" :\n \"plain.service\"}");
	put("b", "{\"state\":\"Stopped\",\"node\":\"\",\"\\u0075nit\":\"\\u0065scaped.service\"}");
	put("c", "{\"unit\":\"cut");
	cr_assert(blx__unit_filter_claim(&filter, "plain.service"));
	cr_assert(blx__unit_filter_claim(&filter, "escaped.service"));
	cr_assert_not(blx__unit_filter_claim(&filter, "other.service"));
}

Test(unit_filter, without_memory_no_taken_unit_is_free, .init = begin, .fini = end)
{
	unsigned long left = 0;
	bool is_taken;
	bool failed = true;

	put("z", "{\"state\":\"Stopped\",\"node\":\"\",\"unit\":\"\\u0065scaped.service\"}");
	while (failed) {
		blx__unit_filter_finish(&filter);
		blx__unit_filter_begin(&filter, tree);
		scarce_begin(left++);
		is_taken = blx__unit_filter_claim(&filter, "escaped.service");
		failed = scarce_end().failed;
		cr_assert(is_taken, "%lu", left);
	}
}
