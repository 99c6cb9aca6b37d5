/* SPDX-License-Identifier: Apache-2.0 */
/* Values with a time to live, in a cluster of one member that counts the time. */
#include "support/test.h"

#include "client/handle/client.h"
#include "one_fixture.h"

#include <semaphore.h>
#include <string.h>

#define TTL_MS 400

static void put(const char *path, uint32_t ttl_ms)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;

	opts.timeout_ms = ONE_LONG_MS;
	opts.ttl_ms = ttl_ms;
	cr_assert_eq(blx_put(one.client, path, "1", 1, &opts, NULL, &one.error), 0, "%s",
		one.error.message);
}

static uint64_t now_ms(void)
{
	return blx__client_now_ns() / 1000000;
}

/* Waits until the path is deleted, and returns how long ago since_ms was then. */
static uint64_t wait_deleted(blx_watch *watch, const char *path, uint64_t since_ms)
{
	blx_event event = BLX_EVENT_INIT;

	do {
		cr_assert_eq(blx_watch_next(watch, ONE_LONG_MS, &event, &one.error), 0, "%s",
			one.error.message);
	} while (event.kind != BLX_EVENT_DELETE);
	cr_assert_str_eq(event.path, path);
	return now_ms() - since_ms;
}

static size_t leases(void)
{
	blx_list *list = NULL;
	size_t count;

	cr_assert_eq(blx_list_children(one.client, "/:leases", NULL, &list, &one.error), 0);
	count = blx_list_count(list);
	blx_list_free(list);
	return count;
}

static void values_end(void)
{
	blx_watch *watch = NULL;
	uint64_t began_ms;

	cr_assert_eq(blx_watch_open(one.client, "/a/*", NULL, &watch, &one.error), 0);
	put("/a/long", ONE_LONG_MS);
	began_ms = now_ms();
	put("/a/short", TTL_MS);
	cr_assert_geq(wait_deleted(watch, "/a/short", began_ms), TTL_MS, "never early");
	cr_assert_eq(leases(), 1, "only that of the other value");
	blx_watch_free(watch);
}

Test(ttl, a_value_is_removed_after_its_time, .init = begin, .fini = end)
{
	values_end();
}

Test(ttl, a_value_is_removed_after_its_time_elsewhere, .init = begin_remote, .fini = end)
{
	values_end();
}

Test(ttl, a_write_with_a_time_replaces_the_one_before, .init = begin, .fini = end)
{
	blx_watch *watch = NULL;
	blx_value *value = NULL;
	uint64_t began_ms;

	cr_assert_eq(blx_watch_open(one.client, "/*", NULL, &watch, &one.error), 0);
	put("/longer", TTL_MS);
	put("/longer", ONE_LONG_MS);
	put("/shorter", ONE_LONG_MS);
	began_ms = now_ms();
	put("/shorter", TTL_MS);
	cr_assert_geq(wait_deleted(watch, "/shorter", began_ms), TTL_MS);
	cr_assert_eq(blx_get(one.client, "/longer", NULL, &value, NULL, &one.error), 0);
	blx_value_free(value);
	blx_watch_free(watch);
}

Test(ttl, a_write_without_a_time_keeps_what_is_left, .init = begin, .fini = end)
{
	blx_watch *watch = NULL;
	uint64_t began_ms = now_ms();

	cr_assert_eq(blx_watch_open(one.client, "/a", NULL, &watch, &one.error), 0);
	put("/a", TTL_MS);
	put("/a", 0);
	cr_assert_geq(wait_deleted(watch, "/a", began_ms), TTL_MS);
	cr_assert_eq(leases(), 0);
	blx_watch_free(watch);
}

/* The result of an asynchronous call on a lease. */
static struct {
	sem_t ended;
	int code;
	uint64_t id;
} told;

static void on_lease(int code, const blx_error *error, uint64_t id, void *data)
{
	(void)data;
	told.code = code == error->code ? code : 1;
	told.id = id;
	(void)sem_post(&told.ended);
}

static int result_of(int rv)
{
	cr_assert_eq(rv, 0, "%s", one.error.message);
	while (sem_wait(&told.ended) != 0) {
		/* A signal came. */
	}
	return told.code;
}

static int renew(uint64_t id)
{
	return result_of(blx_lease_renew_async(
		one.client, id, ONE_LONG_MS, on_lease, NULL, NULL, &one.error));
}

static int revoke_lease(uint64_t id)
{
	return result_of(blx_lease_revoke_async(
		one.client, id, ONE_LONG_MS, on_lease, NULL, NULL, &one.error));
}

Test(ttl, a_lease_is_granted_renewed_and_revoked_asynchronously, .init = begin, .fini = end)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;
	blx_value *value = NULL;
	int rv;

	(void)sem_init(&told.ended, 0, 0);
	rv = blx_lease_grant_async(one.client, 1, NULL, 0, on_lease, NULL, NULL, &one.error);
	cr_assert_eq(rv, BLX_EINVAL);
	rv = blx_lease_grant_async(
		one.client, ONE_LONG_MS, "me", ONE_LONG_MS, on_lease, NULL, NULL, &one.error);
	cr_assert_eq(result_of(rv), 0);
	opts.lease_id = told.id;
	cr_assert_eq(blx_put_if_absent(one.client, "/lock", "1", 1, &opts, NULL, &one.error), 0);

	cr_assert_eq(renew(opts.lease_id), 0);
	cr_assert_eq(told.id, opts.lease_id);
	cr_assert_eq(revoke_lease(opts.lease_id), 0);
	cr_assert_eq(blx_get(one.client, "/lock", NULL, &value, NULL, &one.error), BLX_ENOENT);
	cr_assert_eq(renew(opts.lease_id), BLX_ENOENT);
	cr_assert_eq(revoke_lease(opts.lease_id), BLX_ENOENT);
	(void)sem_destroy(&told.ended);
}
