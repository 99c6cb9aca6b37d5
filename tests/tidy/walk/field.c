/* SPDX-License-Identifier: Apache-2.0 */
#include "core/base/mem.h"
#include "store/record/fields.h"
#include "store/record/structs.h"
#include "support/test.h"

#include <blixard/record.h>
#include <stdlib.h>
#include <string.h>

static int decode(const char *text, struct blx__reservation *ret_record, blx_error *error)
{
	return blx__record_decode(
		blx__record_of(BLX_RECORD_RESERVATION), text, strlen(text), ret_record, error);
}

Test(walk, the_new_field_is_stored_and_checked)
{
	blx_error error = BLX_ERROR_INIT;
	struct blx__reservation record;
	char *text;

	cr_assert_eq(decode("{\"node\":\"a\",\"state\":\"Pending\",\"purpose\":\"tests\"}", &record,
			     &error),
		0, "%s", error.message);
	cr_assert_str_eq(record.purpose, "tests");
	cr_assert_null(record.extra, "the field is known");
	text = blx__record_encode(blx__record_of(BLX_RECORD_RESERVATION), &record, &error);
	cr_assert_not_null(strstr(text, "\"purpose\":\"tests\""));
	cr_assert_eq(
		decode("{\"node\":\"a\",\"state\":\"Pending\",\"purpose\":7}", &record, &error),
		BLX_EINVAL);
	blx__free(text);
}
