/* SPDX-License-Identifier: Apache-2.0 */
/* The files that a member makes for clients that save snapshots. */
#include "support/test.h"

#include "client/client.h"
#include "one.h"
#include "serve/images.h"

#include <stdio.h>

static struct one one;

static void begin(void)
{
	one_init(&one, true);
}

static void end(void)
{
	one_finish(&one);
}

static int save(unsigned number)
{
	char name[16];

	(void)snprintf(name, sizeof name, "%u.db", number);
	return blx_snapshot_save(one.client, dirs_path(&one.dirs, name), ONE_LONG_MS, &one.error);
}

/* Has a file made, like a client that is about to read it. */
static int make_unread(void)
{
	struct blx__ask ask = {.op = BLX__OP_SNAP_MAKE, .timeout_ms = ONE_LONG_MS};
	struct blx__answer answer;
	int rv = blx__client_call(one.client, &ask, &answer, NULL);

	blx__answer_finish(&answer);
	return rv;
}

Test(save, any_number_can_follow_each_other, .init = begin, .fini = end)
{
	unsigned i;

	for (i = 0; i < 2 * BLX__SAVES_MAX; i++) {
		cr_assert_eq(save(i), 0, "%u: %s", i, one.error.message);
	}
}

Test(save, a_file_that_was_not_read_to_its_end_stays, .init = begin, .fini = end)
{
	unsigned i;

	cr_assert_eq(save(0), 0);
	for (i = 0; i < BLX__SAVES_MAX; i++) {
		cr_assert_eq(make_unread(), 0);
	}
	cr_assert_eq(save(1), BLX_EBUSY);
}
