/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/query.h"

#include "support/test.h"

#include <string.h>

Test(query, a_parameter_that_is_null_has_no_text)
{
	struct blx__query query = {.sql = "SELECT ?1, ?2", .sql_len = 13, .params_count = 2};
	struct blx__query got;
	struct blx__buf buf;

	query.params[1].text = "x";
	query.params[1].len = 1;
	blx__buf_init(&buf);
	blx__query_put(&buf, &query);
	cr_assert_eq(blx__query_get(buf.data, buf.len, &got), 0);
	cr_assert_eq(got.params_count, 2);
	cr_assert_null(got.params[0].text);
	cr_assert_eq(got.params[1].len, 1);
	cr_assert_arr_eq(got.params[1].text, "x", 1);

	buf.data[buf.len - 3] = 0; /* says that the second is NULL, too */
	cr_assert_eq(blx__query_get(buf.data, buf.len, &got), BLX_EPROTO);
	blx__buf_finish(&buf);
}
