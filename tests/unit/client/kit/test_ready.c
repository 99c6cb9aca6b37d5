/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for a member that starts: by the handle in this process and by its socket. */
#include "one_fixture.h"
#include "support/test.h"

#include <pthread.h>

#define SHORT_MS 200

Test(ready, a_member_that_serves_is_ready, .init = begin, .fini = end)
{
	cr_assert_eq(blx_ready_wait(one.client, ONE_LONG_MS, &one.error), 0);
	cr_assert_eq(one.error.code, 0);
	cr_assert_eq(one.error.message[0], '\0');
	cr_assert_eq(blx_ready_wait(NULL, ONE_LONG_MS, &one.error), BLX_EINVAL);
}

static void *wait_long(void *data)
{
	*(int *)data = blx_ready_wait(one.remote, ONE_LONG_MS, NULL);
	return NULL;
}

Test(ready, a_member_that_does_not_run_is_waited_for, .init = begin_remote, .fini = end)
{
	pthread_t thread;
	int code = 1;

	one_stop(&one);
	cr_assert_eq(blx_ready_wait(one.remote, SHORT_MS, &one.error), BLX_ECONNECT, "%s",
		one.error.message);
	cr_assert_eq(pthread_create(&thread, NULL, wait_long, &code), 0);
	one_start(&one);
	(void)pthread_join(thread, NULL);
	cr_assert_eq(code, 0);
}
