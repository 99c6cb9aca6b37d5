/* SPDX-License-Identifier: Apache-2.0 */
/* Watches that begin with the present values: in the member's process, by its socket and by TLS.
 * tests/testing/test_initial.c has concurrent writers, moves of slots and faults. */
#include "one.h"
#include "support/test.h"

#include <poll.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>

#define OK(call) cr_assert_eq((call), 0, "%s", one.error.message)
#define WAYS     3

/* More than two pages, and several portions of a callback. */
#define MANY 9000

static blx_client *ways[WAYS];
static struct one one;

static void begin(void)
{
	one_init(&one, true);
	ways[0] = blx_node_client(one.node);
	ways[1] = one.remote;
	ways[2] = one_open_client(&one, "alice");
}

static void end(void)
{
	blx_client_free(ways[2]);
	one_finish(&one);
}

static blx_watch *open_initial(blx_client *client, const char *pattern, uint32_t flags)
{
	blx_watch_opts opts = {
		.size = sizeof opts, .flags = BLX_WATCH_INITIAL | flags, .timeout_ms = ONE_LONG_MS};
	blx_watch *watch;

	OK(blx_watch_open(client, pattern, &opts, &watch, &one.error));
	return watch;
}

/* Returns "PATH=VALUE " for each event before BLX_EVENT_SYNCED. None of them needs a wait. */
static const char *state_of(blx_client *client, const char *pattern, uint32_t flags)
{
	static char text[512];
	blx_watch *watch = open_initial(client, pattern, flags);
	blx_event event = BLX_EVENT_INIT;
	size_t len = 0;

	text[0] = '\0';
	while (blx_watch_next(watch, 0, &event, NULL) == 0 && event.kind == BLX_EVENT_PUT) {
		len += (size_t)snprintf(text + len, sizeof text - len, "%s=%.*s ", event.path,
			event.value != NULL ? (int)event.value_len : 1,
			event.value != NULL ? (const char *)event.value : "?");
	}
	cr_assert_eq(event.kind, BLX_EVENT_SYNCED);
	blx_watch_free(watch);
	return text;
}

Test(initial, reports_the_values_that_the_pattern_matches, .init = begin, .fini = end)
{
	one_put(&one, "/a/x/deep", "3");
	one_put(&one, "/a", "1");
	one_put(&one, "/a/y%2F", "");
	one_put(&one, "/a/x", "2");
	one_put(&one, "/ab", "4");
	for (int way = 0; way < WAYS; way++) {
		cr_assert_str_eq(
			state_of(ways[way], "/a/**", 0), "/a=1 /a/x=2 /a/x/deep=3 /a/y%2F= ");
		cr_assert_str_eq(state_of(ways[way], "/a/*", 0), "/a/x=2 /a/y%2F= ");
		cr_assert_str_eq(state_of(ways[way], "/a*", 0), "/a=1 /ab=4 ");
		cr_assert_str_eq(state_of(ways[way], "/**/deep", 0), "/a/x/deep=3 ");
		cr_assert_str_eq(state_of(ways[way], "/a/x", 0), "/a/x=2 ");
		cr_assert_str_eq(
			state_of(ways[way], "/a/x/**", BLX_WATCH_NO_VALUES), "/a/x=? /a/x/deep=? ");
		cr_assert_str_eq(state_of(ways[way], "/none/**", 0), "");
	}
}

Test(initial, stays_below_the_root_of_its_handle, .init = begin, .fini = end)
{
	blx_client_opts opts = {.size = sizeof opts, .root = "/r"};
	char address[192];
	blx_client *client;

	one_put(&one, "/r", "0");
	one_put(&one, "/r/a", "1");
	one_put(&one, "/s", "2");
	(void)snprintf(address, sizeof address, "unix:%s", one.socket_path);
	OK(blx_client_open(address, &opts, &client, &one.error));
	cr_assert_str_eq(state_of(client, "/**", 0), "/=0 /a=1 ");
	blx_client_free(client);
}

Test(initial, has_a_position_from_the_end_of_the_values_on, .init = begin, .fini = end)
{
	char position[BLX_WATCH_POSITION_SIZE];
	blx_watch_opts opts = {.size = sizeof opts, .from_position = position};
	uint64_t revision = one_put(&one, "/a/1", "old");
	blx_watch *watch = open_initial(one.client, "/a/*", 0);
	struct pollfd entry = {.fd = blx_watch_fd(watch), .events = POLLIN};
	blx_event event = BLX_EVENT_INIT;

	cr_assert_eq(poll(&entry, 1, ONE_LONG_MS), 1);
	one_put(&one, "/a/1", "new");
	OK(blx_watch_next(watch, 0, &event, &one.error));
	cr_assert_eq(event.revision, revision);
	cr_assert_eq(blx_watch_position(watch, position, sizeof position, NULL), BLX_EBUSY);
	OK(blx_watch_next(watch, 0, &event, &one.error));
	cr_assert(event.kind == BLX_EVENT_SYNCED && event.revision == revision);
	OK(blx_watch_position(watch, position, sizeof position, &one.error));
	blx_watch_free(watch);

	OK(blx_watch_open(one.client, "/a/*", &opts, &watch, &one.error));
	OK(blx_watch_next(watch, ONE_LONG_MS, &event, &one.error));
	cr_assert_eq(event.prev_revision, revision);
	blx_watch_free(watch);
	opts.flags = BLX_WATCH_INITIAL;
	cr_assert_eq(blx_watch_open(one.client, "/a/*", &opts, &watch, NULL), BLX_EINVAL);
}

/* Returns the kind of the next event, or the error. */
static int next_kind(blx_watch *watch)
{
	blx_event event = BLX_EVENT_INIT;
	int rv = blx_watch_next(watch, ONE_LONG_MS, &event, &one.error);

	return rv != 0 ? rv : event.kind;
}

static char story[64]; /* the kinds of the events, as digits; 'E': the end */
static sem_t synced;

static void note_kind(int code, const blx_error *error, const blx_event *event, void *data)
{
	story[strlen(story)] = code != 0 ? 'E' : (char)('0' + event->kind);
	if (code != 0 || event->kind == BLX_EVENT_SYNCED) {
		(void)sem_post(&synced);
	}
}

Test(initial, resumes_with_less_after_the_loss_of_a_right, .init = begin, .fini = end)
{
	static const char rights[] = "\"read\",\"list\",\"watch\"";
	blx_watch_opts opts = {.size = sizeof opts,
		.flags = BLX_WATCH_INITIAL | BLX_WATCH_RESUME,
		.timeout_ms = ONE_LONG_MS,
		.on_event = note_kind};
	blx_watch *watch;

	(void)sem_init(&synced, 0, 0);
	one_put(&one, "/a/1", "v");
	one_put(&one, "/a/2", "v");
	one_allow(&one, "/:acl/1", "/a/1", rights);
	one_allow(&one, "/:acl/2", "/a/2", rights);
	one_put(&one, "/:config/acl.enabled", "1");
	OK(blx_watch_open(ways[2], "/a/*", &opts, &watch, &one.error));
	cr_assert_eq(sem_wait(&synced), 0);
	OK(blx_delete(one.client, "/:acl/2", NULL, NULL, &one.error));
	cr_assert_eq(sem_wait(&synced), 0);
	cr_assert_str_eq(story, "116416");
	OK(blx_delete(one.client, "/:acl/1", NULL, NULL, &one.error));
	cr_assert_eq(sem_wait(&synced), 0);
	cr_assert_str_eq(story, "1164164E");
	blx_watch_free(watch);
	(void)sem_destroy(&synced);
}

Test(initial, without_a_wait_makes_its_descriptor_readable, .init = begin, .fini = end)
{
	one_put(&one, "/a/1", "v");
	for (int way = 0; way < WAYS; way++) {
		blx_watch *watch = open_initial(ways[way], "/a/*", BLX_WATCH_NO_WAIT);
		struct pollfd entry = {.fd = blx_watch_fd(watch), .events = POLLIN};

		cr_assert_eq(poll(&entry, 1, ONE_LONG_MS), 1);
		cr_assert_eq(next_kind(watch), BLX_EVENT_PUT);
		cr_assert_eq(next_kind(watch), BLX_EVENT_SYNCED);
		blx_watch_free(watch);
	}
}

struct counts {
	unsigned present;
	unsigned out_of_order;
	unsigned synced;
	unsigned before_turn; /* values that came before the loop did other work */
	blx_client *client;
	sem_t changed;
};

static void on_turn(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	struct counts *counts = data;

	counts->before_turn = counts->present;
}

static void on_event(int code, const blx_error *error, const blx_event *event, void *data)
{
	struct counts *counts = data;
	char path[32];

	if (code == 0 && event->kind == BLX_EVENT_SYNCED) {
		counts->synced++;
	} else if (code != 0 || counts->synced > 0) {
		(void)sem_post(&counts->changed);
	} else {
		if (counts->present == 0) {
			(void)blx_get_async(
				counts->client, "/m", NULL, on_turn, counts, NULL, NULL);
		}
		(void)snprintf(path, sizeof path, "/m/%05u", counts->present++);
		counts->out_of_order += strcmp(path, event->path) != 0;
	}
}

static void put_many(void)
{
	for (unsigned i = 0; i < MANY;) {
		blx_batch *batch;
		char path[32];

		OK(blx_batch_create(&batch));
		do {
			(void)snprintf(path, sizeof path, "/m/%05u", i++);
			(void)blx_batch_put(batch, path, "v", 1);
		} while (i % 1000 != 0);
		OK(blx_batch_commit(one.client, batch, NULL, NULL, &one.error));
		blx_batch_free(batch);
	}
}

Test(initial, calls_back_for_a_big_tree_without_holding_the_loop, .init = begin, .fini = end)
{
	put_many();
	for (int way = 0; way < WAYS; way++) {
		struct counts counts = {.client = ways[way]};
		blx_watch_opts opts = {.size = sizeof opts,
			.flags = BLX_WATCH_INITIAL,
			.timeout_ms = ONE_LONG_MS,
			.buffer_bytes = 1,
			.on_event = on_event,
			.data = &counts};
		blx_watch *watch;

		(void)sem_init(&counts.changed, 0, 0);
		OK(blx_watch_open(ways[way], "/m/*", &opts, &watch, &one.error));
		one_put(&one, "/m/00000", "changed");
		cr_assert_eq(sem_wait(&counts.changed), 0);
		blx_watch_free(watch);
		cr_assert_eq(counts.present, MANY);
		cr_assert_eq(counts.out_of_order, 0);
		cr_assert_eq(counts.synced, 1);
		cr_assert(counts.before_turn > 0 && counts.before_turn < MANY);
		(void)sem_destroy(&counts.changed);
	}
}
