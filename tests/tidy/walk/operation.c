/* SPDX-License-Identifier: Apache-2.0 */
#include "client/handle/client.h"
#include "one.h"
#include "support/test.h"

#include <string.h>

Test(walk, a_member_answers_the_new_operation_over_its_socket)
{
	struct blx__ask ask = {.op = BLX__OP_WHOAMI, .timeout_ms = ONE_LONG_MS};
	struct blx__answer answer;
	struct one one;

	one_init(&one, true);

	cr_assert_eq(blx__client_call(one.client, &ask, &answer, &one.error), 0, "%s",
		one.error.message);

	cr_assert_eq(answer.body_len, 1);
	cr_assert_eq(memcmp(answer.body, "a", 1), 0);
	blx__answer_finish(&answer);
	one_finish(&one);
}
