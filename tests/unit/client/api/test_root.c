/* SPDX-License-Identifier: Apache-2.0 */
/* A handle with a root: what it names is below it, and it names nothing else. */
#include "one.h"
#include "support/test.h"

#include <blixard/cache.h>
#include <stdio.h>
#include <string.h>

#define ROOT "/:tenants/a"

static struct one one;
static blx_client *tenant; /* with a root */

static int open_with(const char *root, blx_client **ret_client)
{
	blx_client_opts opts = BLX_CLIENT_OPTS_INIT;
	char address[192];

	opts.root = root;
	(void)snprintf(address, sizeof address, "unix:%s", one.socket_path);
	return blx_client_open(address, &opts, ret_client, &one.error);
}

static void begin(void)
{
	one_init(&one, false);
	cr_assert_eq(open_with(ROOT, &tenant), 0, "%s", one.error.message);
}

static void end(void)
{
	blx_client_free(tenant);
	one_finish(&one);
}

static void put(blx_client *client, const char *path, const char *value)
{
	cr_assert_eq(blx_put(client, path, value, strlen(value), NULL, NULL, &one.error), 0, "%s",
		one.error.message);
}

/* Checks the value that the client has at the path; NULL: none. */
static void has(blx_client *client, const char *path, const char *value)
{
	blx_value *got = NULL;
	int rv = blx_get_consistent(client, path, NULL, &got, NULL, &one.error);

	cr_assert_eq(rv == 0, value != NULL, "%s: %s", path, one.error.message);
	if (value != NULL) {
		cr_assert_eq(blx_value_len(got), strlen(value), "%s", path);
		cr_assert_arr_eq(blx_value_data(got), value, strlen(value));
	}
	blx_value_free(got);
}

Test(root, values_are_below_it, .init = begin, .fini = end)
{
	blx_write_opts tree = BLX_WRITE_OPTS_INIT;

	put(one.client, "/x", "outside");
	put(tenant, "/x", "inside");
	put(tenant, "/d/y", "1");
	has(tenant, "/x", "inside");
	has(one.client, ROOT "/x", "inside");
	has(one.client, ROOT "/d/y", "1");
	cr_assert_eq(blx_put(tenant, "/", "1", 1, NULL, NULL, &one.error), BLX_EINVAL);

	tree.flags = BLX_DELETE_TREE;
	cr_assert_eq(blx_delete(tenant, "/d", &tree, NULL, &one.error), 0);
	has(tenant, "/d/y", NULL);
	has(one.client, "/x", "outside");
}

static void lists(const blx_list *list, const char *first, const char *second)
{
	const char *const names[] = {first, second};
	size_t i;

	cr_assert_eq(blx_list_count(list), 2);
	for (i = 0; i < 2; i++) {
		blx_list_entry entry = BLX_LIST_ENTRY_INIT;

		cr_assert_eq(blx_list_at(list, i, &entry), 0);
		cr_assert_str_eq(entry.name, names[i]);
	}
}

Test(root, lists_name_what_is_there_as_the_handle_does, .init = begin, .fini = end)
{
	const char *const paths[] = {"/b", "/a"};
	blx_list *list = NULL;

	put(one.client, "/outside", "1");
	put(tenant, "/a", "1");
	put(tenant, "/b", "2");
	cr_assert_eq(blx_list_children(tenant, "/", NULL, &list, &one.error), 0, "%s",
		one.error.message);
	lists(list, "a", "b");
	blx_list_free(list);
	cr_assert_eq(blx_get_many(tenant, paths, 2, NULL, &list, &one.error), 0);
	lists(list, "/b", "/a");
	blx_list_free(list);
}

Test(root, transactions_and_their_conditions_are_below_it, .init = begin, .fini = end)
{
	blx_txn *txn;
	blx_txn *conditions;

	put(one.client, "/owner", "outside");
	put(tenant, "/owner", "inside");
	cr_assert_eq(blx_txn_create(&txn), 0);
	cr_assert_eq(blx_txn_create(&conditions), 0);
	(void)blx_txn_if_exists(conditions, "/owner");
	(void)blx_txn_if_value(txn, "/owner", "inside", 6);
	(void)blx_txn_put_while(txn, "/owned", "1", 1, conditions);
	cr_assert_eq(
		blx_txn_commit(tenant, txn, NULL, NULL, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_txn_commit(one.client, txn, NULL, NULL, &one.error), BLX_ECONFLICT,
		"the transaction itself is unchanged");
	blx_txn_free(conditions);
	blx_txn_free(txn);

	has(one.client, ROOT "/owned", "1");
	cr_assert_eq(blx_delete(tenant, "/owner", NULL, NULL, &one.error), 0);
	has(tenant, "/owned", NULL);
}

Test(root, watches_see_what_is_below_it, .init = begin, .fini = end)
{
	blx_event event = BLX_EVENT_INIT;
	blx_watch *watch;

	cr_assert_eq(blx_watch_open(tenant, "/**", NULL, &watch, &one.error), 0, "%s",
		one.error.message);
	put(one.client, "/x", "1");
	put(one.client, "/:tenants/ab", "1");
	put(tenant, "/x", "2");
	cr_assert_eq(blx_watch_next(watch, ONE_LONG_MS, &event, &one.error), 0);
	cr_assert_str_eq(event.path, "/x");
	cr_assert_eq(*(const char *)event.value, '2');
	cr_assert_eq(blx_watch_next(watch, 0, &event, &one.error), BLX_ETIMEOUT);
	blx_watch_free(watch);
}

/* Tenants that use the same path must not share the lease of its value. */
Test(root, times_to_live_are_its_own, .init = begin, .fini = end)
{
	blx_write_opts opts = BLX_WRITE_OPTS_INIT;

	opts.ttl_ms = ONE_LONG_MS;
	cr_assert_eq(blx_put(one.client, "/x", "1", 1, &opts, NULL, &one.error), 0);
	cr_assert_eq(
		blx_put(tenant, "/x", "2", 1, &opts, NULL, &one.error), 0, "%s", one.error.message);
	cr_assert_eq(blx_delete(tenant, "/x", NULL, NULL, &one.error), 0);
	has(one.client, "/x", "1");
}

Test(root, locks_are_its_own, .init = begin, .fini = end)
{
	blx_lease_opts opts = BLX_LEASE_OPTS_INIT;
	blx_lock *outside;
	blx_lock *inside;

	opts.ttl_ms = 5000;
	cr_assert_eq(blx_lock_acquire(one.client, "l", &opts, &outside, &one.error), 0, "%s",
		one.error.message);
	cr_assert_eq(blx_lock_acquire(tenant, "l", &opts, &inside, &one.error), 0, "%s",
		one.error.message);
	has(tenant, "/:locks/l", "");
	blx_lock_free(inside);
	blx_lock_free(outside);
}

Test(root, names_nothing_of_the_cluster, .init = begin, .fini = end)
{
	static const char *const paths[] = {"/:services/web", "/:config/quota.keys", "/:acl/x",
		"/:leases", "/:tenants/b/x", "/:"};
	blx_list *list = NULL;
	blx_watch *watch = NULL;
	blx_sql *sql = NULL;
	size_t i;

	for (i = 0; i < sizeof paths / sizeof paths[0]; i++) {
		blx_value *value = NULL;

		cr_assert_eq(blx_get(tenant, paths[i], NULL, &value, NULL, &one.error), BLX_EPERM,
			"%s", paths[i]);
		cr_assert_not_null(strstr(one.error.message, ROOT), "%s", one.error.message);
		cr_assert_eq(blx_put(tenant, paths[i], "1", 1, NULL, NULL, &one.error), BLX_EPERM);
		cr_assert_eq(one.error.outcome, BLX_OUTCOME_NOT_APPLIED);
		cr_assert_eq(
			blx_list_children(tenant, paths[i], NULL, &list, &one.error), BLX_EPERM);
		cr_assert_eq(blx_watch_open(tenant, paths[i], NULL, &watch, &one.error), BLX_EPERM);
	}
	cr_assert_eq(blx_get(tenant, "/../x", NULL, NULL, NULL, &one.error), BLX_EINVAL);
	cr_assert_eq(blx_sql_query(tenant, "SELECT 1", NULL, &sql, &one.error), BLX_EPERM, "%s",
		one.error.message);
	cr_assert_eq(blx_member_remove(tenant, "a", 0, &one.error), BLX_EPERM);
}

Test(root, must_be_a_path, .init = begin, .fini = end)
{
	blx_client *client = NULL;

	cr_assert_eq(open_with("tenants", &client), BLX_EINVAL);
	cr_assert_eq(open_with("/", &client), 0, "%s", one.error.message);
	put(client, "/x", "1");
	has(one.client, "/x", "1");
	blx_client_free(client);
}
