/* SPDX-License-Identifier: Apache-2.0 */
/* Triggers, through the socket of one member. */
#include "one.h"
#include "support/test.h"

#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

static struct one one;
static char seen[8192];     /* a word for each event */
static const char *fail_at; /* the handler fails at this path */
static const char *last_at;
static uint32_t flags;
static sem_t handled;
static sem_t ended;

static void begin(void)
{
	one_init(&one, true);
	flags = 0;
	(void)sem_init(&handled, 0, 0);
	(void)sem_init(&ended, 0, 0);
}

static void end(void)
{
	one_finish(&one);
	(void)sem_destroy(&handled);
	(void)sem_destroy(&ended);
}

static int on_event(const blx_event *event, void *data)
{
	const char *path = event->path != NULL ? event->path : "gap";
	size_t len = strlen(seen);

	(void)data;
	if (strncmp(path, "/:l", 3) != 0) { /* the consumer's lock and lease */
		(void)snprintf(seen + len, sizeof seen - len, "%s%s ",
			event->kind == BLX_EVENT_DELETE ? "-" : "", path);
	}
	(void)sem_post(&handled);
	if (fail_at != NULL && strcmp(path, fail_at) == 0) {
		return BLX_TRIGGER_FAIL;
	}
	return last_at != NULL && strcmp(path, last_at) == 0 ? BLX_TRIGGER_LAST : BLX_TRIGGER_ACK;
}

/* Runs until the handler ends it; without fail and last, only to create the trigger. */
static int run(const char *pattern, const char *fail, const char *last)
{
	blx_trigger_opts opts = BLX_TRIGGER_OPTS_INIT;

	seen[0] = '\0';
	fail_at = fail;
	last_at = last;
	opts.flags = flags;
	opts.idle_ms = fail == NULL && last == NULL ? 1 : 10000;
	return blx_trigger_run(one.client, "t", pattern, &opts, on_event, NULL, &one.error);
}

/* Writes more than the history of the path's group keeps. */
static void compact(const char *path)
{
	char *value = calloc(1, BLX_VALUE_LEN_MAX);
	int i;

	for (i = 0; i < 18; i++) {
		cr_assert_eq(
			blx_put(one.client, path, value, BLX_VALUE_LEN_MAX, NULL, NULL, NULL), 0);
	}
	free(value);
}

Test(trigger, repeats_only_what_was_not_acknowledged, .init = begin, .fini = end)
{
	blx_batch *batch;

	one_put(&one, "/a/before", "1");
	cr_assert_eq(run("/a/**", NULL, NULL), 0, "%s", one.error.message);
	one_put(&one, "/a/1", "1");
	cr_assert_eq(blx_batch_create(&batch), 0);
	(void)blx_batch_put(batch, "/a/2", "", 0);
	(void)blx_batch_put(batch, "/a/3", "", 0);
	(void)blx_batch_put(batch, "/a/4", "", 0);
	cr_assert_eq(blx_batch_commit(one.client, batch, NULL, NULL, NULL), 0);
	blx_batch_free(batch);
	cr_assert_eq(blx_delete(one.client, "/a/before", NULL, NULL, NULL), 0);

	cr_assert_eq(run("/a/**", "/a/3", NULL), BLX_ECANCELED);
	cr_assert_str_eq(seen, "/a/1 /a/2 /a/3 ");
	cr_assert_eq(run("/a/**", NULL, "/a/3"), 0);
	cr_assert_str_eq(seen, "/a/3 ");
	cr_assert_eq(run("/a/**", NULL, "/a/before"), 0);
	cr_assert_str_eq(seen, "/a/4 -/a/before ");
	cr_assert_eq(run("/b/**", NULL, NULL), BLX_EEXIST);
	cr_assert_eq(run("b", NULL, NULL), BLX_EINVAL);
}

Test(trigger, ignores_acknowledgements_and_bridges_a_gap_at_the_root, .init = begin, .fini = end)
{
	cr_assert_eq(run("/**", NULL, NULL), 0, "%s", one.error.message);
	one_put(&one, "/1", "1");
	cr_assert_eq(run("/**", NULL, "/1"), 0);
	one_put(&one, "/2", "1");
	cr_assert_eq(run("/**", NULL, "/2"), 0);
	cr_assert_str_eq(seen, "/2 ");

	one_put(&one, "/:config/own", "1");
	compact("/ballast");
	cr_assert_eq(run("/**", NULL, "gap"), 0, "%s", one.error.message);
	cr_assert_str_eq(seen, "gap /:config/own /ballast ");
}

Test(trigger, delivers_the_present_state_after_a_gap, .init = begin, .fini = end)
{
	one_put(&one, "/a/old", "1");
	one_put(&one, "/a/removed", "1");
	cr_assert_eq(run("/a/**", NULL, NULL), 0, "%s", one.error.message);
	one_put(&one, "/a", "1");
	one_shard(&one, "/a", "1,2");
	one_put(&one, "/a/new/x", "1");
	one_put(&one, "/a/new/x", "2");
	cr_assert_eq(blx_delete(one.client, "/a/removed", NULL, NULL, NULL), 0);
	compact("/ballast");

	cr_assert_eq(run("/a/**", "/a/new/x", NULL), BLX_ECANCELED);
	cr_assert_eq(run("/a/**", NULL, "gap"), 0, "%s", one.error.message);
	cr_assert_str_eq(seen, "gap /a /a/new/x ");
	one_put(&one, "/a/later", "1");
	cr_assert_eq(run("/a/**", NULL, "/a/later"), 0);
	cr_assert_str_eq(seen, "/a/later ");
}

Test(trigger, resumes_in_each_group_and_reads_all_pages_after_a_gap, .init = begin, .fini = end)
{
	char paths[2][ONE_PATH_SIZE];
	blx_batch *batch;
	unsigned i;

	one_shard(&one, "/s", "1,2");
	cr_assert_eq(run("/s/*", NULL, NULL), 0, "%s", one.error.message);
	for (i = 0; i < 2; i++) {
		one_put(&one, one_path_in(&one, "/s", i + 1, 0, paths[i]), "1");
		cr_assert_eq(run("/s/*", paths[i], NULL), BLX_ECANCELED);
		cr_assert_eq(run("/s/*", NULL, paths[i]), 0);
		cr_assert_eq(strlen(seen), strlen(paths[i]) + 1, "%s", seen);
	}

	cr_assert_eq(blx_batch_create(&batch), 0);
	for (i = 0; i < 100; i++) {
		(void)snprintf(paths[0], sizeof paths[0], "/s/%u%s", i, i == 7 ? "/below" : "");
		(void)blx_batch_put(batch, paths[0], "", 0);
	}
	cr_assert_eq(blx_batch_commit(one.client, batch, NULL, NULL, NULL), 0);
	blx_batch_free(batch);
	compact("/s/7/below");
	cr_assert_eq(run("/s/*", NULL, "gap"), 0, "%s", one.error.message);
	cr_assert_not_null(strstr(seen, "gap "), "%s", seen);
	cr_assert(strstr(seen, "/s/0 ") != NULL && strstr(seen, "/s/99 ") != NULL, "%s", seen);
	cr_assert_null(strstr(seen, "below"));
}

static void begin_with_what_is_there(void)
{
	one_put(&one, "/a", "1");
	one_put(&one, "/a/1", "1");
	one_put(&one, "/a/2\xff", "1");
	one_put(&one, "/a/3", "1");
	one_put(&one, "/a/4", "1");
	flags = BLX_WATCH_INITIAL;
	cr_assert_eq(run("/a/**", "/a", NULL), BLX_ECANCELED);
	cr_assert_eq(run("/a/**", "/a/1", NULL), BLX_ECANCELED);
	cr_assert_str_eq(seen, "/a /a/1 ");
	flags = 0; /* the trigger remembers */
	cr_assert_eq(run("/a/**", NULL, "/a/2\xff"), 0, "%s", one.error.message);
	cr_assert_str_eq(seen, "/a/1 /a/2\xff ");
}

Test(trigger, may_begin_with_the_present_values, .init = begin, .fini = end)
{
	begin_with_what_is_there();
	one_put(&one, "/a/3", "2");
	one_put(&one, "/a/0", "1");
	cr_assert_eq(run("/a/**", NULL, "/a/0"), 0);
	cr_assert_str_eq(seen, "/a/4 /a/3 /a/0 ");
	flags = BLX_WATCH_INITIAL;
	cr_assert_eq(run("/a/**", NULL, NULL), 0);
	cr_assert_str_eq(seen, "");

	cr_assert_eq(blx_trigger_remove(one.client, "t", 0, NULL), 0);
	cr_assert_eq(run("/a/*", NULL, NULL), 0);
	cr_assert_str_eq(seen, "/a/0 /a/1 /a/2\xff /a/3 /a/4 ");
	one_put(&one, "/a/1", "2");
	cr_assert_eq(run("/a/*", NULL, "/a/1"), 0);
	cr_assert_str_eq(seen, "/a/1 ");
}

Test(trigger, begins_with_the_present_values_of_all_groups, .init = begin, .fini = end)
{
	one_shard(&one, "/a", "1,2");
	begin_with_what_is_there();
	one_put(&one, "/a/0", "1");
	cr_assert_eq(run("/a/**", NULL, "/a/0"), 0);
	cr_assert_str_eq(seen, "/a/3 /a/4 /a/0 ");
}

static int stop_and_work(const blx_event *event, void *data)
{
	(void)on_event(event, NULL);
	(void)eventfd_write(*(int *)data, 1);
	for (int i = 0; i < 20; i++) {
		if (blx_put(one.client, "/work", "", 0, NULL, NULL, NULL) != 0) {
			return BLX_TRIGGER_FAIL;
		}
	}
	return BLX_TRIGGER_ACK;
}

Test(trigger, lets_its_handler_finish_after_a_stop, .init = begin, .fini = end)
{
	blx_trigger_opts opts = {
		.size = sizeof opts, .flags = BLX_WATCH_INITIAL, .stop_fd = eventfd(0, 0)};

	one_put(&one, "/a/1", "1");
	one_put(&one, "/a/2", "1");
	seen[0] = '\0';
	fail_at = last_at = NULL;
	cr_assert_eq(
		blx_trigger_run(one.client, "t", "/a/*", &opts, stop_and_work, &opts.stop_fd, NULL),
		BLX_ECANCELED);
	cr_assert_str_eq(seen, "/a/1 ");
	cr_assert_eq(run("/a/*", NULL, "/a/2"), 0);
	cr_assert_str_eq(seen, "/a/2 ");
	(void)close(opts.stop_fd);
}

static int consume(blx_client *client, void *data, blx_error *error)
{
	return blx_trigger_run(client, "t", "/a", NULL, on_event, data, error);
}

static void on_ended(int code, const blx_error *error, void *data)
{
	(void)error;
	*(int *)data = code;
	(void)sem_post(&ended);
}

Test(trigger, has_one_consumer_until_that_is_canceled, .init = begin, .fini = end)
{
	blx_trigger_opts opts = {.size = sizeof opts, .wait_ms = 300};
	int code = 0;
	blx_op *op;

	cr_assert_eq(run("/a", NULL, NULL), 0, "%s", one.error.message);
	one_put(&one, "/a", "1");
	cr_assert_eq(blx_async(one.client, consume, on_ended, &code, &op, NULL), 0);
	cr_assert_eq(sem_wait(&handled), 0);

	cr_assert_eq(
		blx_trigger_run(one.client, "t", "/a", &opts, on_event, NULL, NULL), BLX_ETIMEOUT);
	cr_assert_eq(blx_trigger_remove(one.client, "t", 0, NULL), BLX_EBUSY);
	blx_op_cancel(op);
	cr_assert_eq(sem_wait(&ended), 0);
	blx_op_free(op);

	cr_assert_eq(code, BLX_ECANCELED);
	cr_assert_eq(blx_trigger_remove(one.client, "t", 0, NULL), 0);
	cr_assert_eq(blx_trigger_remove(one.client, "t", 0, NULL), BLX_ENOENT);
	cr_assert_eq(blx_trigger_remove(one.client, "a/b", 0, NULL), BLX_EINVAL);
}

static int consume_until_idle(blx_client *client, void *data, blx_error *error)
{
	blx_trigger_opts opts = {.size = sizeof opts, .idle_ms = 1000};

	return blx_trigger_run(client, "t", "/a", &opts, on_event, data, error);
}

/* Each turnover of the history wakes the consumer, but is no event for it. */
Test(trigger, becomes_idle_while_others_write_much, .init = begin, .fini = end)
{
	int code = -1;
	blx_op *op;

	cr_assert_eq(blx_async(one.client, consume_until_idle, on_ended, &code, &op, NULL), 0);
	/* The pause only spares the disk. */
	for (time_t began = time(NULL); sem_trywait(&ended) != 0; (void)usleep(100000)) {
		cr_assert_lt(time(NULL) - began, 20, "it does not end");
		compact("/ballast");
	}
	blx_op_free(op);

	cr_assert_eq(code, 0);
	cr_assert_str_eq(seen, "");
}
