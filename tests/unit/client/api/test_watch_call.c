/* SPDX-License-Identifier: Apache-2.0 */
/* Watches by callback, in a cluster of one member. */
#include "support/test.h"

#include "one.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_SIZE 4096

static struct one one;
static blx_watch *watch;

/* What the callback saw. Under lock. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static struct {
	char text[TEXT_SIZE]; /* "2 /a; 3 /b; " */
	unsigned events;
	uint64_t revision; /* of the last event */
	int kind;          /* of the last event */
	unsigned ends;
	int code; /* of the end */
} seen;

static void begin(void)
{
	one_init(&one, false);
}

static void begin_remote(void)
{
	one_init(&one, true);
}

static void end(void)
{
	blx_watch_free(watch);
	one_finish(&one);
}

static void on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	size_t len;

	(void)data;
	(void)pthread_mutex_lock(&lock);
	cr_assert_eq(seen.ends, 0, "the end is the last call");
	cr_assert_eq(error->code, code);
	if (code == 0) {
		len = strlen(seen.text);
		(void)snprintf(seen.text + len, sizeof seen.text - len, "%u %s; ",
			(unsigned)(event->revision - ONE_START),
			event->path != NULL ? event->path : "-");
		cr_assert_geq(event->revision, seen.revision);
		seen.revision = event->revision;
		seen.kind = event->kind;
		seen.events++;
	} else {
		cr_assert_null(event);
		seen.code = code;
		seen.ends++;
	}
	(void)pthread_cond_broadcast(&changed);
	(void)pthread_mutex_unlock(&lock);
}

static void wait_events(unsigned count)
{
	(void)pthread_mutex_lock(&lock);
	while (seen.events < count) {
		(void)pthread_cond_wait(&changed, &lock);
	}
	(void)pthread_mutex_unlock(&lock);
}

static void wait_end(void)
{
	(void)pthread_mutex_lock(&lock);
	while (seen.ends == 0) {
		(void)pthread_cond_wait(&changed, &lock);
	}
	(void)pthread_mutex_unlock(&lock);
}

static void open_watch(const char *pattern, uint64_t from, blx_watch_cb cb)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;

	opts.from_revision = from > 0 ? ONE_START + from : 0;
	opts.on_event = cb;
	opts.buffer_bytes = 1; /* one batch at a time */
	cr_assert_eq(blx_watch_open(one.client, pattern, &opts, &watch, &one.error), 0, "%s",
		one.error.message);
}

/* ---- order and end --------------------------------------------------------------- */

static void on_put(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)error;
	(void)revision;
	(void)data;
	cr_assert(code == 0 || code == BLX_ECANCELED);
}

static void events_in_order(void)
{
	unsigned i;

	(void)one_put(&one, "/a", "1");
	open_watch("/*", 1, on_event);
	(void)one_put(&one, "/b", "1");
	(void)one_put(&one, "/a", "2");
	wait_events(3);
	cr_assert_str_eq(seen.text, "1 /a; 2 /b; 3 /a; ");
	for (i = 0; i < 500; i++) {
		cr_assert_eq(
			blx_put_async(one.client, "/a", "3", 1, NULL, on_put, NULL, NULL, NULL), 0);
	}
	wait_events(503);
	cr_assert_eq(seen.events, 503);
	cr_assert_eq(seen.revision, ONE_START + 503, "each of them once");
}

Test(watch_call, events_come_in_order, .init = begin, .fini = end)
{
	events_in_order();
}

Test(watch_call, events_come_in_order_elsewhere, .init = begin_remote, .fini = end)
{
	events_in_order();
}

/* More than the history keeps, in values of half a MiB. */
#define LARGE_COUNT 40
#define LARGE_LEN   (512 * 1024)

Test(watch_call, ends_when_changes_were_discarded, .init = begin, .fini = end)
{
	char *value = calloc(1, LARGE_LEN);
	unsigned i;

	for (i = 0; i < LARGE_COUNT; i++) {
		cr_assert_eq(
			blx_put(one.client, "/large", value, LARGE_LEN, NULL, NULL, &one.error), 0,
			"%s", one.error.message);
	}
	free(value);
	open_watch("/large", 1, on_event);
	wait_end();
	cr_assert_eq(seen.events, 1);
	cr_assert_eq(seen.kind, BLX_EVENT_COMPACTED);
	cr_assert_eq(seen.revision, ONE_START + LARGE_COUNT);
	cr_assert_eq(seen.code, BLX_ECOMPACTED);
}

Test(watch_call, ends_with_its_member_in_this_process, .init = begin, .fini = end)
{
	open_watch("/a", 0, on_event);
	cr_assert_eq(blx_node_stop(one.node, 0, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(seen.ends, 1);
	cr_assert_eq(seen.code, BLX_ECANCELED);
	blx_watch_free(watch);
	watch = NULL;
}

Test(watch_call, ends_with_its_client, .init = begin_remote, .fini = end)
{
	open_watch("/a", 0, on_event);
	blx_client_free(one.remote);
	one.remote = NULL;
	cr_assert_eq(seen.ends, 1);
	cr_assert_eq(seen.code, BLX_ECANCELED);
}

Test(watch_call, goes_on_after_a_lost_connection, .init = begin_remote, .fini = end)
{
	uint64_t revision;

	open_watch("/a", 0, on_event);
	revision = one_put(&one, "/a", "1");
	one_stop(&one);
	one_start(&one);
	(void)one_put(&one, "/a", "2");
	wait_events(2);
	cr_assert_eq(seen.revision, revision + 1);
	cr_assert_eq(seen.ends, 0);
}

/* ---- freeing ----------------------------------------------------------------------- */

static atomic_int running; /* a callback */
static atomic_int go;      /* it may return */
static atomic_int returned;
static atomic_int freeing;
static atomic_int is_free;

static void pause_shortly(void)
{
	(void)poll(NULL, 0, 1);
}

static void on_event_slowly(int code, const blx_error *error, const blx_event *event, void *data)
{
	(void)code;
	(void)error;
	(void)event;
	(void)data;
	cr_assert_eq(atomic_load(&is_free), 0, "no call after the watch was freed");
	atomic_store(&running, 1);
	while (atomic_load(&go) == 0) {
		pause_shortly();
	}
	atomic_store(&returned, 1);
}

static void *free_it(void *data)
{
	(void)data;
	atomic_store(&freeing, 1);
	blx_watch_free(watch);
	atomic_store(&is_free, 1);
	cr_assert_eq(atomic_load(&returned), 1, "the callback has returned");
	return NULL;
}

static void free_while_it_runs(void)
{
	pthread_t thread;
	unsigned i;

	open_watch("/a", 1, on_event_slowly);
	cr_assert_eq(blx_put_async(one.client, "/a", "1", 1, NULL, on_put, NULL, NULL, NULL), 0);
	cr_assert_eq(blx_put_async(one.client, "/a", "2", 1, NULL, on_put, NULL, NULL, NULL), 0);
	while (atomic_load(&running) == 0) {
		pause_shortly();
	}
	cr_assert_eq(pthread_create(&thread, NULL, free_it, NULL), 0);
	while (atomic_load(&freeing) == 0) {
		pause_shortly();
	}
	for (i = 0; i < 50; i++) { /* time to return, if it did not wait */
		pause_shortly();
	}
	cr_assert_eq(atomic_load(&is_free), 0);
	atomic_store(&go, 1);
	(void)pthread_join(thread, NULL);
	watch = NULL;
	(void)one_put(&one, "/a", "3");
}

Test(watch_call, freeing_waits_for_the_callback, .init = begin, .fini = end)
{
	free_while_it_runs();
}

Test(watch_call, freeing_waits_for_the_callback_elsewhere, .init = begin_remote, .fini = end)
{
	free_while_it_runs();
}

/* Writes the next value for each event, and frees its watch at the tenth. */
static void on_event_write(int code, const blx_error *error, const blx_event *event, void *data)
{
	cr_assert_eq(code, 0, "%s", error->message);
	cr_assert_lt(event->revision, ONE_START + 11, "no call after the watch was freed");
	cr_assert_eq(
		blx_put(one.client, "/a", "1", 1, NULL, NULL, NULL), BLX_EINVAL, "would block");
	cr_assert_eq(blx_put_async(one.client, "/a", "1", 1, NULL, on_put, NULL, NULL, NULL), 0);
	if (event->revision == ONE_START + 10) {
		blx_watch_free(watch);
		watch = NULL;
		cr_assert_str_eq(event->path, "/a", "valid until the callback returns");
	}
	on_event(code, error, event, data);
}

static void writes_and_frees(void)
{
	blx_read_opts opts = BLX_READ_OPTS_INIT;
	blx_value *value = NULL;

	open_watch("/a", 1, on_event_write);
	(void)one_put(&one, "/a", "1");
	wait_events(10);
	opts.min_revision = ONE_START + 11;
	cr_assert_eq(blx_get(one.client, "/a", &opts, &value, NULL, &one.error), 0);
	blx_value_free(value);
	(void)one_put(&one, "/a", "2");
	cr_assert_eq(seen.events, 10);
}

Test(watch_call, a_callback_may_write_and_free_its_watch, .init = begin, .fini = end)
{
	writes_and_frees();
}

Test(watch_call, a_callback_may_write_and_free_its_watch_elsewhere, .init = begin_remote,
	.fini = end)
{
	writes_and_frees();
}

/* ---- the host's loop ----------------------------------------------------------------- */

static pthread_t host;

static void on_event_here(int code, const blx_error *error, const blx_event *event, void *data)
{
	cr_assert(pthread_equal(pthread_self(), host));
	on_event(code, error, event, data);
}

Test(watch_call, runs_on_the_thread_of_the_hosts_loop, .init = begin, .fini = end)
{
	blx_node_opts opts = BLX_NODE_OPTS_INIT;

	one_stop(&one);
	opts.data_dir = one.data_dir;
	opts.election_timeout_ms = 50;
	opts.flags = BLX_NODE_HOST_LOOP;
	cr_assert_eq(blx_node_create(&opts, &one.node, &one.error), 0, "%s", one.error.message);
	one.client = blx_node_client(one.node);
	host = pthread_self();
	cr_assert_eq(blx_node_start(one.node, &one.error), 0, "%s", one.error.message);
	open_watch("/a", 0, on_event_here);
	cr_assert_eq(blx_put_async(one.client, "/a", "1", 1, NULL, on_put, NULL, NULL, NULL), 0);
	while (seen.events == 0) {
		struct pollfd fd = {.fd = blx_node_fd(one.node), .events = POLLIN};
		int timeout = blx_node_timeout_ms(one.node);

		(void)poll(&fd, 1, timeout < 0 || timeout > 100 ? 100 : timeout);
		cr_assert_eq(blx_node_process(one.node), 0);
	}
	cr_assert_str_eq(seen.text, "1 /a; ");
}

/* ---- arguments ------------------------------------------------------------------------ */

Test(watch_call, is_not_pulled_as_well, .init = begin, .fini = end)
{
	blx_event event = BLX_EVENT_INIT;

	open_watch("/a", 0, on_event);
	cr_assert_eq(blx_watch_next(watch, 0, &event, &one.error), BLX_EINVAL);
	cr_assert_eq(blx_watch_fd(watch), BLX_EINVAL);
}

Test(watch_call, is_not_opened_where_nothing_can_call, .init = begin, .fini = end)
{
	blx_watch_opts opts = BLX_WATCH_OPTS_INIT;
	blx_watch *none = NULL;

	opts.on_event = on_event;
	opts.from_revision = 1;
	cr_assert_eq(blx_node_stop(one.node, 0, &one.error), 0);
	cr_assert_eq(blx_watch_open(one.client, "/a", &opts, &none, &one.error), BLX_EUNAVAILABLE);
	cr_assert_null(none);
	cr_assert_eq(seen.ends, 0);
}
