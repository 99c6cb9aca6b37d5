/* SPDX-License-Identifier: Apache-2.0 */
/* Calls for which memory runs out leave nothing behind, and say what they were about. */
#include "support/scarce.h"
#include "support/test.h"

#include "client/handle/client.h"

#include <blixard/blixard.h>
#include <string.h>

/* Encoded, it is longer than what a buffer allocates at first. */
#define LONG                                                                                       \
	"a-name-that-alone-fills-what-a-buffer-of-the-library-has-room-for-when-it-is-new-and-"    \
	"more"

static struct {
	struct blx__env env;
	struct blx__desk desk;
	blx_client client;
	blx_error error;
} world;

/* ---- a member that nobody reaches ---- */

static uint64_t env_random(struct blx__env *env)
{
	(void)env;
	return 7;
}

static const struct blx__env_ops env_ops = {.random_u64 = env_random};

static int submit(blx_client *client, struct blx__request *request, blx_error *error)
{
	(void)client;
	(void)request;
	return blx__error_set(error, BLX_ECONNECT, "unreachable");
}

static bool on_loop(blx_client *client)
{
	(void)client;
	return false;
}

static int64_t time_ms(blx_client *client)
{
	(void)client;
	return 1;
}

static const struct blx__client_ops client_ops = {
	.submit = submit, .on_loop = on_loop, .time_ms = time_ms};

static void begin(void)
{
	scarce_begin(0);
	blx_error_init(&world.error);
	world.env.ops = &env_ops;
	world.desk.env = &world.env;
	cr_assert_eq(blx__client_init(&world.client, &client_ops, &world.desk, 0, NULL), 0);
}

static void end(void)
{
	blx__client_finish(&world.client);
}

/* ---- the calls ---- */

static int get(void)
{
	blx_value *value;

	return blx_get(&world.client, "/" LONG, NULL, &value, NULL, &world.error);
}

static void on_read(
	int code, const blx_error *error, blx_value *value, const blx_read_info *info, void *data)
{
	(void)code;
	(void)error;
	(void)value;
	(void)info;
	(void)data;
	cr_assert_fail("the request was not sent");
}

static int get_async(void)
{
	return blx_get_async(&world.client, "/" LONG, NULL, on_read, NULL, NULL, &world.error);
}

static int list(void)
{
	blx_list *entries;

	return blx_list_children(&world.client, "/" LONG, NULL, &entries, &world.error);
}

static void on_list(int code, const blx_error *error, blx_list *entries, void *data)
{
	(void)code;
	(void)error;
	(void)entries;
	(void)data;
	cr_assert_fail("the request was not sent");
}

static int list_async(void)
{
	return blx_list_children_async(
		&world.client, "/" LONG, NULL, on_list, NULL, NULL, &world.error);
}

static int view(void)
{
	blx_list *groups;

	return blx_view_groups(&world.client, LONG, NULL, &groups, &world.error);
}

static int view_async(void)
{
	return blx_view_groups_async(&world.client, LONG, NULL, on_list, NULL, NULL, &world.error);
}

static int sql(void)
{
	blx_sql *rows;

	return blx_sql_query(&world.client, "SELECT '" LONG "'", NULL, &rows, &world.error);
}

static void on_rows(int code, const blx_error *error, blx_sql *rows, void *data)
{
	(void)code;
	(void)error;
	(void)rows;
	(void)data;
	cr_assert_fail("the request was not sent");
}

static int sql_async(void)
{
	return blx_sql_query_async(
		&world.client, "SELECT '" LONG "'", NULL, on_rows, NULL, NULL, &world.error);
}

static int watch(void)
{
	blx_watch *events;

	return blx_watch_open(&world.client, "/" LONG, NULL, &events, &world.error);
}

static int set_address(void)
{
	return blx_member_set_address(&world.client, "a", LONG ":1", 0, &world.error);
}

static int put(void)
{
	return blx_put(&world.client, "/a", LONG, sizeof LONG, NULL, NULL, &world.error);
}

static void on_write(int code, const blx_error *error, uint64_t revision, void *data)
{
	(void)code;
	(void)error;
	(void)revision;
	(void)data;
	cr_assert_fail("the request was not sent");
}

static int put_async(void)
{
	return blx_put_async(
		&world.client, "/a", LONG, sizeof LONG, NULL, on_write, NULL, NULL, &world.error);
}

/* ---- the test ---- */

static const struct {
	const char *about; /* begins the message, if a buffer could not grow */
	int (*call)(void);
} calls[] = {{"get /" LONG ": ", get}, {"get /" LONG ": ", get_async}, {"list /a-name-that-", list},
	{"list /a-name-that-", list_async}, {"view a-name-that-", view},
	{"view a-name-that-", view_async}, {"sql: ", sql}, {"sql: ", sql_async}, {"watch: ", watch},
	{"change a: ", set_address}, {"put /a: ", put}, {"put /a: ", put_async}};

/* Repeats the call with each allocation failing in turn. */
static void call_scarce(int (*call)(void), const char *about)
{
	struct scarce after = {.failed = true};
	bool named = false;
	unsigned long k;

	(void)call(); /* what the handle keeps from its first call on */
	for (k = 1; after.failed; k++) {
		const char *message = world.error.message;
		int rv;

		scarce_begin(k);
		rv = call();
		after = scarce_end();
		cr_assert_eq(rv, after.failed ? BLX_ENOMEM : BLX_ECONNECT, "%lu: %d, %s", k, rv,
			message);
		cr_assert_eq(after.left, 0, "%lu: %ld left, %s", k, after.left, message);
		named = named || (strncmp(message, about, strlen(about)) == 0 &&
					 strstr(message, "out of memory") != NULL);
	}
	cr_assert(named, "%s", about);
}

Test(memory, what_fails_for_want_of_it_frees_what_it_had, .init = begin, .fini = end)
{
	size_t i;

	for (i = 0; i < sizeof calls / sizeof calls[0]; i++) {
		call_scarce(calls[i].call, calls[i].about);
	}
}
