/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/owned.h"

#include "store/record/table/structs.h"
#include "support/scarce.h"
#include "support/test.h"
#include "support/txns.h"

#include <blixard/record.h>

static struct blx__tree *tree;

static void begin(void)
{
	cr_assert_eq(blx__tree_create(&tree), 0);
}

static void end(void)
{
	blx__tree_unref(tree);
}

static int use_service(const struct blx__item *item)
{
	BLX__CLEANUP_RECORD struct blx__service *service = NULL;
	int rv = blx__record_create(blx__record_of(BLX_RECORD_SERVICE), item, &service);

	cr_assert_eq(service != NULL, rv == 0);
	if (service != NULL) {
		cr_assert_eq(service->epoch, 7);
		cr_assert_str_eq(service->extra, "{\"color\":\"red\"}");
	}
	return rv;
}

Test(owned, a_record_frees_its_unknown_fields_whichever_allocation_fails, .init = begin,
	.fini = end)
{
	const struct blx__item *item =
		tree_write(&tree, "/:services/web", "{\"epoch\":7,\"color\":\"red\"}", 1);
	struct scarce scarce = {.failed = true};

	for (unsigned long k = 1; scarce.failed; k++) {
		int rv;

		scarce_begin(k);
		rv = use_service(item);
		scarce = scarce_end();
		cr_assert(rv == 0 || (scarce.failed && rv == BLX_ENOMEM), "%lu: %d", k, rv);
		cr_assert_eq(scarce.left, 0, "%lu", k);
	}
}

Test(owned, a_missing_record_differs_from_an_invalid_one, .init = begin, .fini = end)
{
	const struct blx__item *item =
		tree_write(&tree, "/:services/web", "{\"color\":\"red\",\"epoch\":\"x\"}", 1);

	scarce_begin(0);
	cr_assert_eq(use_service(NULL), BLX_ENOENT);
	cr_assert_eq(use_service(item), BLX_EINVAL);
	cr_assert_eq(scarce_end().left, 0);
}
