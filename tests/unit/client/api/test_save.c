/* SPDX-License-Identifier: Apache-2.0 */
/* The files that a member makes for clients that save snapshots. */
#include "support/test.h"

#include "client/handle/client.h"
#include "cluster/embed/node.h"
#include "cluster/serve/images.h"
#include "one_fixture.h"

#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void begin_lonely(void)
{
	one_init_lonely(&one, true);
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

Test(save, any_number_can_follow_each_other, .init = begin_remote, .fini = end)
{
	unsigned i;

	for (i = 0; i < 2 * BLX__SAVES_MAX; i++) {
		cr_assert_eq(save(i), 0, "%u: %s", i, one.error.message);
	}
}

Test(save, a_file_that_was_not_read_to_its_end_stays, .init = begin_remote, .fini = end)
{
	unsigned i;

	cr_assert_eq(save(0), 0);
	for (i = 0; i < BLX__SAVES_MAX; i++) {
		cr_assert_eq(make_unread(), 0);
	}
	cr_assert_eq(save(1), BLX_EBUSY);
	cr_assert_neq(access(dirs_path(&one.dirs, "1.db.part"), F_OK), 0);
}

static sem_t may_work;
static sem_t has_worked;

static void hold_worker(struct blx__work *work)
{
	while (sem_wait(&may_work) != 0) {
	}
}

static void on_worked(struct blx__work *work)
{
	(void)sem_post(&has_worked);
}

static void submit_hold(struct blx__post *post)
{
	static struct blx__work work = {.run = hold_worker, .done = on_worked};

	blx__list_init(&work.link);
	blx__env_submit(one.node->env, BLX__QUEUE_WORK, &work);
}

static void release_worker(void)
{
	(void)sem_post(&may_work);
	while (sem_wait(&has_worked) != 0) {
	}
}

Test(save, a_file_whose_client_has_given_up_blocks_no_later_save, .init = begin, .fini = end)
{
	static struct blx__post post = {.cb = submit_hold};
	struct blx__ask ask = {.op = BLX__OP_SNAP_MAKE, .timeout_ms = 50};
	struct blx__answer answer;
	unsigned timeouts = 0;

	cr_assert_eq(sem_init(&may_work, 0, 0), 0);
	cr_assert_eq(sem_init(&has_worked, 0, 0), 0);
	cr_assert_eq(save(0), 0);
	blx__env_post(one.node->env, &post);
	for (unsigned i = 0; i < BLX__SAVES_MAX; i++) {
		timeouts += blx__client_call(one.client, &ask, &answer, NULL) == BLX_ETIMEOUT;
		blx__answer_finish(&answer);
	}
	release_worker();
	blx__env_post(one.node->env, &post); /* it ends after the files are written */
	release_worker();
	cr_assert_eq(timeouts, BLX__SAVES_MAX);
	cr_assert_eq(save(1), 0, "%s", one.error.message);
}

Test(save, a_wrong_path_blocks_no_later_save, .init = begin_remote, .fini = end)
{
	unsigned i;

	for (i = 0; i < BLX__SAVES_MAX; i++) {
		const char *path = dirs_path(&one.dirs, "missing/0.db");

		cr_assert_eq(blx_snapshot_save(one.client, path, ONE_LONG_MS, NULL), BLX_ENOENT);
	}
	cr_assert_eq(save(0), 0, "%s", one.error.message);
}

static bool is_marked(const char *name, const char *consistency)
{
	char *text;
	bool is;

	cr_assert_eq(blx_snapshot_inspect(dirs_path(&one.dirs, name), &text, NULL), 0);
	is = strstr(text, consistency) != NULL;
	blx_free(text);
	return is;
}

Test(save, the_file_says_whether_a_majority_has_confirmed_it, .init = begin_remote, .fini = end)
{
	cr_assert_eq(save(0), 0);
	cr_assert(is_marked("0.db", "\"confirmed\""));
	cr_assert_eq(
		blx_snapshot_save_stale(one.client, dirs_path(&one.dirs, "old.db"), 0, NULL), 0);
	cr_assert(is_marked("old.db", "\"stale\""));
}

Test(save, without_a_quorum_only_a_stale_one_is_made, .init = begin_lonely, .fini = end)
{
	/* A client of release 0.1 sends this request and no barrier. */
	struct blx__ask ask = {.op = BLX__OP_SNAP_MAKE, .timeout_ms = 200};
	struct blx__answer answer;

	cr_assert_neq(blx__client_call(one.client, &ask, &answer, NULL), 0);
	blx__answer_finish(&answer);
	cr_assert_neq(blx_snapshot_save(one.client, dirs_path(&one.dirs, "0.db"), 200, NULL), 0);
	cr_assert_eq(blx_snapshot_save_stale(one.client, dirs_path(&one.dirs, "0.db"), 0, NULL), 0);
}

Test(save, the_part_of_a_killed_save_is_replaced, .init = begin_remote, .fini = end)
{
	const struct blx__files *files = &blx__files_posix;
	struct blx__file *part;

	cr_assert_eq(files->ops->open(files, dirs_path(&one.dirs, "0.db.part"),
			     BLX__OPEN_WRITE | BLX__OPEN_CREATE, &part, NULL),
		0);
	cr_assert_eq(files->ops->lock(part, NULL), 0);
	cr_assert_eq(save(0), BLX_EEXIST, "that save still runs");
	files->ops->close(part);
	cr_assert_eq(save(0), 0, "%s", one.error.message);
	cr_assert_neq(access(dirs_path(&one.dirs, "0.db.part"), F_OK), 0);
}
