/* SPDX-License-Identifier: Apache-2.0 */
#include "store/request/account.h"

#include "store/request/request.h"
#include "support/test.h"

#include <string.h>

static const struct blx__subject alice = {.kind = BLX__SUBJECT_CLIENT, .name = "alice"};
static const struct blx__subject user = {.kind = BLX__SUBJECT_USER, .uid = 1000};

static struct blx__accounts accounts;
static blx_error error;

static void begin(void)
{
	accounts = (struct blx__accounts){0};
	blx_error_init(&error);
}

static void end(void)
{
	blx__accounts_finish(&accounts); /* asserts that nothing is counted any more */
}

static struct blx__request request_of(const struct blx__subject *subject, uint8_t op, size_t len)
{
	return (struct blx__request){.subject = *subject, .op = op, .body_len = len};
}

Test(account, only_users_and_clients_have_limits, .init = begin, .fini = end)
{
	static const struct blx__subject free_ones[] = {
		{.kind = BLX__SUBJECT_USER, .is_admin = true},
		{.kind = BLX__SUBJECT_MEMBER, .name = "n1"}, {.kind = BLX__SUBJECT_SYSTEM}, {0}};
	size_t i;

	for (i = 0; i < sizeof free_ones / sizeof free_ones[0]; i++) {
		struct blx__request request = request_of(&free_ones[i], BLX__OP_SQL, 1);
		struct blx__account *account;

		cr_assert_eq(blx__account_connect(&accounts, &free_ones[i], &account, &error), 0);
		cr_assert_null(account);
		cr_assert_eq(blx__account_begin(&accounts, &request, &error), 0);
		cr_assert_null(request.account);
		cr_assert_eq(blx__account_charge(&request, UINT64_MAX, &error), 0);
		blx__account_end(&request);
		blx__account_disconnect(account);
	}
}

/* Whatever the limit is about: up to it all goes well, then one more does not, and another subject
 * is not concerned. */
static void fill(uint8_t op, size_t len, unsigned max)
{
	static struct blx__request requests[BLX__ACCOUNT_CALLS_MAX];
	struct blx__request more = request_of(&alice, op, len);
	struct blx__request other = request_of(&user, op, len);
	unsigned i;

	for (i = 0; i < max; i++) {
		requests[i] = request_of(&alice, op, len);
		cr_assert_eq(blx__account_begin(&accounts, &requests[i], &error), 0, "%u: %s", i,
			error.message);
	}
	cr_assert_eq(blx__account_begin(&accounts, &more, &error), BLX_EBUSY);
	cr_assert_not_null(strstr(error.message, "client:alice"), "%s", error.message);
	cr_assert_eq(blx__account_begin(&accounts, &other, &error), 0);
	blx__account_end(&other);
	blx__account_end(&requests[0]);
	cr_assert_eq(blx__account_begin(&accounts, &more, &error), 0, "%s", error.message);
	blx__account_end(&more);
	for (i = 1; i < max; i++) {
		blx__account_end(&requests[i]);
	}
}

Test(account, each_limit_holds_for_all_calls_of_a_subject, .init = begin, .fini = end)
{
	fill(BLX__OP_GET, 10, BLX__ACCOUNT_CALLS_MAX);
	fill(BLX__OP_WRITE, 1024 * 1024, BLX__ACCOUNT_BYTES_MAX / (1024 * 1024));
	fill(BLX__OP_WATCH, 10, BLX__ACCOUNT_WATCHES_MAX);
	fill(BLX__OP_SQL, 10, BLX__ACCOUNT_QUERIES_MAX);
}

Test(account, connections_are_counted_apart_from_calls, .init = begin, .fini = end)
{
	static struct blx__account *list[BLX__ACCOUNT_CONNECTIONS_MAX];
	struct blx__request request = request_of(&alice, BLX__OP_GET, 1);
	struct blx__account *more;
	unsigned i;

	for (i = 0; i < BLX__ACCOUNT_CONNECTIONS_MAX; i++) {
		cr_assert_eq(blx__account_connect(&accounts, &alice, &list[i], &error), 0);
	}
	cr_assert_eq(blx__account_connect(&accounts, &alice, &more, &error), BLX_EBUSY);
	cr_assert_null(more);
	cr_assert_eq(blx__account_begin(&accounts, &request, &error), 0);
	for (i = 0; i < BLX__ACCOUNT_CONNECTIONS_MAX; i++) {
		blx__account_disconnect(list[i]);
	}
	blx__account_end(&request); /* a call may end after its connection */
}

Test(account, writes_are_charged_with_the_time_to_apply_them, .init = begin, .fini = end)
{
	struct blx__request first = request_of(&alice, BLX__OP_WRITE, 1);
	struct blx__request second = request_of(&alice, BLX__OP_WRITE, 1);

	cr_assert_eq(blx__account_begin(&accounts, &first, &error), 0);
	cr_assert_eq(blx__account_begin(&accounts, &second, &error), 0);
	cr_assert_eq(blx__account_charge(&first, BLX__ACCOUNT_APPLY_NS_MAX + 1, &error), 0,
		"a single one is for other limits");
	cr_assert_eq(blx__account_charge(&second, 1, &error), BLX_EBUSY);
	cr_assert_eq(blx__account_charge(&first, 5, &error), 0, "the next leader charges again");
	cr_assert_eq(blx__account_charge(&second, 5, &error), 0, "%s", error.message);
	blx__account_end(&first);
	blx__account_end(&second);
}

Test(account, answers_that_are_not_read_end_the_calls, .init = begin, .fini = end)
{
	struct blx__request request = request_of(&alice, BLX__OP_GET, 1);
	struct blx__account *account;
	size_t max = BLX__ACCOUNT_ANSWERS_MAX;

	cr_assert_eq(blx__account_connect(&accounts, &alice, &account, &error), 0);
	cr_assert(blx__account_buffer(account, BLX__USE_ANSWERS, 0, max));
	cr_assert_eq(blx__account_begin(&accounts, &request, &error), 0);
	blx__account_end(&request);
	cr_assert(blx__account_buffer(account, BLX__USE_ANSWERS, max, 2 * max),
		"they were under way");
	cr_assert_eq(blx__account_begin(&accounts, &request, &error), BLX_EBUSY);
	cr_assert_not_null(strstr(error.message, "answers to read"), "%s", error.message);
	cr_assert_not(blx__account_buffer(account, BLX__USE_ANSWERS, 0, 1));

	cr_assert(blx__account_buffer(account, BLX__USE_ANSWERS, 2 * max + 1, 0));
	cr_assert_eq(blx__account_begin(&accounts, &request, &error), 0);
	blx__account_end(&request);
	blx__account_disconnect(account);
}

Test(account, a_statement_must_end_soon, .init = begin, .fini = end)
{
	struct blx__request request = request_of(&alice, BLX__OP_SQL, 1);

	request.timeout_ms = 600000;
	cr_assert_eq(blx__account_begin(&accounts, &request, &error), 0);
	cr_assert_eq(request.timeout_ms, BLX__ACCOUNT_QUERY_MS_MAX);
	blx__account_end(&request);
}
