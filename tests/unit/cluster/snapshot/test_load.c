/* SPDX-License-Identifier: Apache-2.0 */
/* Loading on two threads. */
#include "cluster/snapshot/pieces.h"
#include "core/os/thread.h"
#include "images.h"
#include "saved.h"
#include "support/test.h"

#include <sqlite3.h>
#include <string.h>

#define ITEMS 14000

static unsigned splits;

static void run_two(void *(*run)(void *), void *first, void *second)
{
	splits++;
	blx__thread_run_two(run, first, second);
}

static int load(struct saved *saved, struct blx__image **ret_image, blx_error *error)
{
	struct blx__snapshot_ctl ctl = saved_ctl;
	unsigned before = splits;
	uint64_t size;
	uint32_t crc;
	int rv;

	cr_assert_eq(blx__snapshot_crc(saved->path, &ctl, &size, &crc, NULL), 0);
	ctl.written_crc = &crc;
	ctl.run_two = run_two;
	rv = blx__snapshot_load(saved->path, &ctl, ret_image, NULL, error);
	cr_assert_eq(splits, before + 1);
	return rv;
}

static void assert_loads(struct blx__image *written)
{
	struct blx__image *image;
	struct saved saved;

	saved_init(&saved, written);
	cr_assert_eq(load(&saved, &image, NULL), 0);
	cr_assert(images_equal(image, saved.image));
	blx__image_unref(image);
	saved_finish(&saved);
}

Test(load, two_threads_give_the_image_whether_or_not_its_paths_sort_like_its_keys)
{
	struct blx__rng rng;

	blx__rng_init(&rng, 20261225);
	assert_loads(images_regular(ITEMS, 20));
	assert_loads(images_random(&rng, ITEMS, 20));
}

static void assert_refused(const char *sql, const char *message)
{
	blx_error error = BLX_ERROR_INIT;
	struct blx__image *image;
	struct saved saved;
	sqlite3 *db;

	saved_init(&saved, images_regular(ITEMS, 20));
	cr_assert_eq(sqlite3_open(saved.path, &db), SQLITE_OK);
	cr_assert_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
	cr_assert_eq(sqlite3_close(db), SQLITE_OK);
	cr_assert_eq(load(&saved, &image, &error), BLX_ECORRUPT);
	cr_assert(strstr(error.message, message) != NULL, "%s", error.message);
	saved_finish(&saved);
}

Test(load, a_fault_in_the_rows_of_either_thread_is_reported)
{
	assert_refused(
		"UPDATE kv SET version = 0 WHERE path = (SELECT min(path) FROM kv)", "row 1 of kv");
	assert_refused("UPDATE kv SET version = 0 WHERE path = (SELECT max(path) FROM kv)",
		"row 14000 of kv");
	assert_refused(
		"DELETE FROM kv WHERE path = (SELECT min(path) FROM kv)", "13999 rows instead");
	assert_refused("DELETE FROM kv", " 0 rows instead");
	assert_refused("INSERT INTO kv VALUES('/z', '', 1, 1, 1, NULL)", "more than 14000 rows");
}
