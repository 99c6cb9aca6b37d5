/* SPDX-License-Identifier: Apache-2.0 */
#include "support/test.h"

#include "unit/cluster/snapshot/images.h"
#include "unit/cluster/snapshot/saved.h"

/* A load without a known CRC includes SQLite's check of the pages. */
static void check(struct blx__image *image)
{
	struct saved s;

	saved_init(&s, image);
	cr_assert_eq(saved_load_and_compare(&s), 0);
	saved_finish(&s);
}

Test(kept_db, a_snapshot_has_nothing_of_the_one_before)
{
	struct blx__rng rng;

	blx__rng_init(&rng, 1);
	check(images_random(&rng, 200, 2000));
	check(images_regular(0, 0));
	check(images_small());
	check(images_regular(20, 1024 * 1024)); /* more than SQLite's cache */
	check(images_small());
}

Test(kept_db, a_canceled_snapshot_does_not_harm_the_next)
{
	const atomic_bool cancel = true;
	struct blx__snapshot_ctl ctl = saved_ctl;
	struct saved s;

	ctl.cancel = &cancel;
	saved_init(&s, images_small());
	cr_assert_eq(saved_write(&s, &ctl, NULL, NULL), BLX_ECANCELED);
	saved_finish(&s);
	check(images_regular(100, 10));
}
