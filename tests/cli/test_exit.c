/* SPDX-License-Identifier: Apache-2.0 */
#include "exit.h"

#include "support/test.h"

#include <blixard/error.h>
#include <string.h>

/* All codes in their order: a new one is to be put here with what it exits with. */
static const int expected[] = {
	[0] = EXIT_OK,
	[-BLX_EINVAL] = EXIT_USAGE,
	[-BLX_ENOMEM] = EXIT_FAILED,
	[-BLX_ENOENT] = EXIT_NOTFOUND,
	[-BLX_ENOVALUE] = EXIT_NOTFOUND,
	[-BLX_EEXIST] = EXIT_CONFLICT,
	[-BLX_ECONFLICT] = EXIT_CONFLICT,
	[-BLX_ENOQUORUM] = EXIT_NOQUORUM,
	[-BLX_ETIMEOUT] = EXIT_UNKNOWN,
	[-BLX_ENOTLEADER] = EXIT_FAILED,
	[-BLX_EBUSY] = EXIT_FAILED,
	[-BLX_ECANCELED] = EXIT_FAILED,
	[-BLX_EIO] = EXIT_FAILED,
	[-BLX_ENOSPC] = EXIT_FAILED,
	[-BLX_ECORRUPT] = EXIT_FAILED,
	[-BLX_ETOOBIG] = EXIT_FAILED,
	[-BLX_EPERM] = EXIT_DENIED,
	[-BLX_EPROTO] = EXIT_FAILED,
	[-BLX_ECLUSTER] = EXIT_FAILED,
	[-BLX_EINUSE] = EXIT_CONFLICT,
	[-BLX_ENOSYS] = EXIT_FAILED,
	[-BLX_EFORK] = EXIT_FAILED,
	[-BLX_ESESSION] = EXIT_FAILED,
	[-BLX_ENOTMEMBER] = EXIT_NOTFOUND,
	[-BLX_EUNAVAILABLE] = EXIT_FAILED,
	[-BLX_ECONNECT] = EXIT_FAILED,
	[-BLX_EVERSION] = EXIT_FAILED,
	[-BLX_ECHANGING] = EXIT_CONFLICT,
	[-BLX_ECOMPACTED] = EXIT_FAILED,
	[-BLX_EQUOTA] = EXIT_DENIED,
	[-BLX_ENOPLACE] = EXIT_CONFLICT,
	[-BLX_ERESERVED] = EXIT_CONFLICT,
	[-BLX_EFAILED] = EXIT_FAILED,
	[-BLX_EMASKED] = EXIT_FAILED,
	[-BLX_EDEPENDENCY] = EXIT_FAILED,
	[-BLX_ESKIPPED] = EXIT_FAILED,
	[-BLX_EMIGRATION] = EXIT_FAILED,
	[-BLX_EREMOVED] = EXIT_FAILED,
	[-BLX_EREADONLY] = EXIT_DENIED,
};

Test(exit, each_code_of_the_library_has_its_exit_code)
{
	int count = (int)(sizeof expected / sizeof expected[0]);
	int i;

	for (i = 0; i < count; i++) {
		cr_assert(i == 0 || expected[i] != EXIT_OK, "%s is not in the table",
			blx_err_name(-i));
		cr_assert_eq(
			exit_code_of(-i, BLX_OUTCOME_NONE), expected[i], "%s", blx_err_name(-i));
		cr_assert_eq(exit_code_of(-i, BLX_OUTCOME_NOT_APPLIED), expected[i], "%s",
			blx_err_name(-i));
	}
	cr_assert_str_eq(
		blx_err_name(-count), "BLX_E?", "%s is not in the table", blx_err_name(-count));
}

Test(exit, a_write_that_may_have_been_applied_exits_with_6_whatever_made_it_fail)
{
	int i;

	for (i = 1; strcmp(blx_err_name(-i), "BLX_E?") != 0; i++) {
		cr_assert_eq(exit_code_of(-i, BLX_OUTCOME_UNKNOWN), EXIT_UNKNOWN, "%s",
			blx_err_name(-i));
	}
}
