/* SPDX-License-Identifier: Apache-2.0 */
/* What a cancel ends, and when it is used up. */
#include "support/test.h"

#include "core/os/cancel.h"

#include <pthread.h>
#include <string.h>

#define LONG_MS 60000

static struct blx__cancel cancel;
static blx_error error;

static void begin(void)
{
	blx_error_init(&error);
	blx__cancel_init(&cancel);
	blx__cancel_use(&cancel);
}

static void end(void)
{
	blx__cancel_use(NULL);
	blx__cancel_finish(&cancel);
}

struct counted {
	struct blx__wait wait;
	int woken;
};

static void on_wake(struct blx__wait *wait)
{
	((struct counted *)wait)->woken++;
}

Test(cancel, ends_a_wait_that_begins_later_and_only_one_call, .init = begin, .fini = end)
{
	struct counted counted = {.wait = {.wake = on_wake}};

	blx__cancel_request(&cancel, BLX__CANCEL_ONCE);
	blx__wait_begin(&counted.wait);
	cr_assert_eq(counted.woken, 1);
	blx__wait_end(&counted.wait);

	cr_assert(blx__cancel_is_due(), "the call may have succeeded all the same");
	cr_assert(blx__cancel_take());
	cr_assert_not(blx__cancel_take());
	blx__wait_begin(&counted.wait);
	blx__wait_end(&counted.wait);
	cr_assert_eq(counted.woken, 1);
}

static void *cancel_soon(void *data)
{
	(void)data;
	blx__cancel_request(&cancel, BLX__CANCEL_ONCE);
	return NULL;
}

Test(cancel, ends_a_pause, .init = begin, .fini = end)
{
	pthread_t thread;

	cr_assert_eq(pthread_create(&thread, NULL, cancel_soon, NULL), 0);
	cr_assert_eq(blx__pause(LONG_MS, &error), BLX_ECANCELED);
	cr_assert_eq(error.code, BLX_ECANCELED);
	(void)pthread_join(thread, NULL);
	cr_assert_eq(blx__pause(1, &error), 0);
}

Test(cancel, that_is_held_back_comes_afterwards, .init = begin, .fini = end)
{
	struct counted counted = {.wait = {.wake = on_wake}};

	blx__cancel_hold();
	blx__cancel_hold();
	blx__wait_begin(&counted.wait);
	blx__cancel_request(&cancel, BLX__CANCEL_ONCE);
	blx__wait_end(&counted.wait);
	blx__cancel_release();
	cr_assert_eq(blx__pause(1, &error), 0);
	cr_assert_eq(counted.woken, 0);

	blx__cancel_release();
	cr_assert(blx__cancel_take());
}

Test(cancel, of_a_client_that_closes_is_never_used_up, .init = begin, .fini = end)
{
	blx__cancel_request(&cancel, BLX__CANCEL_ALWAYS);
	blx__cancel_request(&cancel, BLX__CANCEL_ONCE);
	cr_assert(blx__cancel_take());
	cr_assert(blx__cancel_take());
	blx__cancel_hold(); /* cleanup still works */
	cr_assert_not(blx__cancel_take());
	blx__cancel_release();
}

Test(cancel, other_threads_only_wait)
{
	struct counted counted = {.wait = {.wake = on_wake}};

	blx__cancel_hold();
	blx__wait_begin(&counted.wait);
	blx__wait_end(&counted.wait);
	cr_assert_eq(blx__pause(1, &error), 0);
	cr_assert_not(blx__cancel_take());
	blx__cancel_release();
}
