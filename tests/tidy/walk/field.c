/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include <blixard/blixard.h>
#include <string.h>

/* apply and the verbs of the command take their fields from these two functions. */
Test(walk, the_new_field_is_listed_defined_compared_and_checked)
{
	blx_define_opts opts = {sizeof opts, "{\"unit\":\"a.service\",\"team\":\"x\"}", 5, NULL};
	blx_txn *txn = NULL;
	char *text = NULL;

	cr_assert_eq(blx_definition_defaults(BLX_RECORD_SERVICE, NULL, &text, NULL), 0);
	cr_assert_not_null(strstr(text, "\"team\":\"\""));
	blx_free(text);

	cr_assert_eq(blx_txn_create(&txn), 0);
	cr_assert_eq(blx_txn_define(
			     txn, BLX_RECORD_SERVICE, "a", "{\"team\":\"y\"}", &opts, &text, NULL),
		0);
	cr_assert_not_null(strstr(text, "\"fields\":{\"team\":{\"from\":\"x\",\"to\":\"y\"}}"));
	blx_free(text);
	cr_assert_eq(
		blx_txn_define(txn, BLX_RECORD_SERVICE, "a", "{\"team\":7}", &opts, NULL, NULL),
		BLX_EINVAL);
	blx_txn_free(txn);
}
