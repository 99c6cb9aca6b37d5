/* SPDX-License-Identifier: Apache-2.0 */
/* Reads, views, SQL, asynchronous calls and served functions with the calls of release 2efc159. */
#include "member.h"

#include <semaphore.h>
#include <stdbool.h>
#include <string.h>

static sem_t done;
static int result;

static void begin(void)
{
	cr_assert_eq(sem_init(&done, 0, 0), 0);
	members_begin();
}

static void on_written(int code, const blx_error *why, uint64_t revision, void *data)
{
	result = code;
	(void)sem_post(data);
}

static void on_read(
	int code, const blx_error *why, blx_value *value, const blx_read_info *info, void *data)
{
	on_written(code, why, 0, data);
}

static void on_committed(int code, const blx_error *why, blx_txn_result *txn, void *data)
{
	blx_txn_result_free(txn);
	on_written(code, why, 0, data);
}

/* Returns the code of the callback. */
static int await(int started)
{
	cr_assert_eq(started, 0);
	while (sem_wait(&done) != 0) {
	}
	return result;
}

Test(store, asynchronous_calls_have_no_handle, .init = begin, .fini = members_finish)
{
	blx_write_opts slow = {.size = sizeof slow, .timeout_ms = LONG_MS};
	blx_client *client = members[0].client;
	blx_txn *txn = NULL;
	uint64_t revision = member_put(&members[0], "/a", "1");

	cr_assert_eq(await(blx_cas_revision_async(
			     client, "/a", revision, "2", 1, &slow, on_written, &done)),
		0);
	cr_assert_eq(await(blx_cas_async(client, "/a", "1", 1, "3", 1, &slow, on_written, &done)),
		BLX_ECONFLICT);
	cr_assert_eq(await(blx_put_if_absent_async(client, "/a", "3", 1, &slow, on_written, &done)),
		BLX_EEXIST);
	cr_assert_eq(await(blx_put_async(client, "/b", "1", 1, &slow, on_written, &done)), 0);
	cr_assert_eq(await(blx_delete_async(client, "/a", &slow, on_written, &done)), 0);
	cr_assert_eq(await(blx_get_async(client, "/a", NULL, on_read, &done)), BLX_ENOENT);
	cr_assert_eq(blx_txn_create(&txn), 0);
	cr_assert_eq(blx_txn_if_children(txn, "/b", BLX_MORE, 0), 0);
	cr_assert_eq(await(blx_txn_commit_async(client, txn, &slow, on_committed, &done)),
		BLX_ECONFLICT);
	blx_txn_destroy(txn);
}

/* A leader that has not noticed the loss yet lets the read time out. */
static bool had_no_quorum(int code)
{
	return code == BLX_ENOQUORUM || code == BLX_ETIMEOUT;
}

/* Without a quorum, only local reads have an answer. */
Test(store, consistent_reads_need_a_quorum, .init = members_prepare, .fini = members_finish)
{
	blx_read_opts read = {.size = sizeof read, .timeout_ms = 50, .flags = BLX_READ_CONSISTENT};
	blx_view_opts view = {.size = sizeof view, .timeout_ms = 50, .flags = BLX_VIEW_CONSISTENT};
	blx_sql_opts query = {.size = sizeof query, .timeout_ms = 50, .flags = BLX_SQL_CONSISTENT};
	blx_list_opts list = {.size = sizeof list, .timeout_ms = 50};
	blx_config config = BLX_CONFIG_INIT;
	blx_value *value = NULL;
	blx_list *children = NULL;
	blx_sql *sql = NULL;
	blx_client *client;

	cr_assert_eq(sem_init(&done, 0, 0), 0);
	members_bootstrap(2);
	member_stop(&members[1]);
	client = members[0].client;
	cr_assert_eq(blx_get(client, "/a", &read, &value, NULL, &failure), BLX_ENOENT);
	cr_assert(had_no_quorum(await(blx_get_async(client, "/a", &read, on_read, &done))));
	OK(blx_list_children(client, "/a", &list, &children, &failure));
	blx_list_free(children);
	cr_assert(had_no_quorum(
		blx_list_children_consistent(client, "/a", &list, &children, &failure)));
	cr_assert(had_no_quorum(blx_view_groups(client, "v", &view, &children, &failure)));
	cr_assert(had_no_quorum(blx_sql_query(client, "SELECT 1", &query, &sql, &failure)));
	cr_assert(had_no_quorum(blx_config_get(client, 1, 50, &config, &failure)));
	OK(blx_config_get(client, 0, 50, &config, &failure));
}

static void put_three(void)
{
	member_put(&members[0], "/vm/a", "{\"host\":\"x\",\"cpu\":1}");
	member_put(&members[0], "/vm/b", "{\"host\":\"x\",\"cpu\":2}");
	member_put(&members[0], "/vm/c", "{\"host\":\"y\",\"cpu\":4}");
}

Test(store, lists_come_in_pages, .init = begin, .fini = members_finish)
{
	blx_list_opts opts = {sizeof opts, LONG_MS, BLX_LIST_NO_VALUES, 1, "a"};
	blx_list_entry entry = {.size = sizeof entry};
	blx_list *list = NULL;

	put_three();
	OK(blx_list_children_consistent(members[0].client, "/vm", &opts, &list, &failure));
	cr_assert(blx_list_count(list) == 1 && blx_list_more(list));
	cr_assert_eq(blx_list_at(list, 0, &entry), 0);
	cr_assert_str_eq(entry.name, "b");
	cr_assert_null(entry.value);
	blx_list_free(list);
}

Test(store, views_have_groups_and_values, .init = begin, .fini = members_finish)
{
	static const char *const sums[] = {"cpu"};
	blx_view_declare_opts declare = {sizeof declare, sums, 1, LONG_MS};
	blx_view_opts opts = {sizeof opts, BLX_VIEW_CONSISTENT, 0, NULL, LONG_MS};
	blx_view_entry entry = {.size = sizeof entry};
	blx_client *client = members[0].client;
	blx_view *view = NULL;

	OK(blx_view_declare(client, "v", "/vm/*", "host", &declare, &failure));
	put_three();
	OK(blx_view_groups(client, "v", &opts, &view, &failure));
	cr_assert_eq(blx_view_at(view, 0, &entry), 0);
	cr_assert_str_eq(entry.name, "x");
	cr_assert(entry.count == 2 && entry.sums_count == 1 && entry.sums[0] == 3);
	cr_assert_eq(blx_view_at(view, 2, &entry), BLX_EINVAL);
	blx_view_free(view);

	opts.flags |= BLX_VIEW_NO_VALUES;
	opts.after = "/vm/a";
	OK(blx_view_group(client, "v", "x", &opts, &view, &failure));
	cr_assert(blx_view_count(view) == 1 && blx_view_total(view) == 2 &&
		  blx_view_sum(view, 0) == 3);
	cr_assert_eq(blx_view_at(view, 0, &entry), 0);
	cr_assert_str_eq(entry.name, "/vm/b");
	cr_assert(entry.count == 1 && entry.value == NULL && entry.sums == NULL &&
		  entry.version == 1);
	blx_view_free(view);

	opts.flags = 4;
	cr_assert_eq(blx_view_groups(client, "v", &opts, &view, &failure), BLX_EINVAL);
}

Test(store, sql_has_parameters, .init = begin, .fini = members_finish)
{
	static const char *const params[] = {"/vm/*"};
	blx_sql_opts opts = {sizeof opts, BLX_SQL_CONSISTENT, params, 1, LONG_MS};
	blx_sql *sql = NULL;

	put_three();
	OK(blx_sql_query(members[0].client, "SELECT path FROM kv WHERE path GLOB ?1", &opts, &sql,
		&failure));
	cr_assert_eq(blx_sql_rows(sql), 3);
	blx_sql_free(sql);
	opts.flags = 2;
	cr_assert_eq(
		blx_sql_query(members[0].client, "SELECT 1", &opts, &sql, &failure), BLX_EINVAL);
}

static void echo(blx_request *request, void *data)
{
	size_t len = 0;
	const void *args = blx_request_args(request, &len);

	if (len > 0) {
		blx_request_answer(request, args, len);
	} else {
		blx_request_refuse(request, BLX_EPERM, blx_request_id(request));
	}
}

Test(store, a_function_answers_or_refuses, .init = begin, .fini = members_finish)
{
	blx_call_opts opts = {sizeof opts, LONG_MS, NULL};
	blx_client *client = members[0].client;
	blx_function function = echo;
	void *answer = NULL;
	size_t len = 0;

	OK(blx_node_serve(members[0].node, "echo", function, NULL, &failure));
	OK(blx_call(client, "n1", "echo", "hi", 2, &opts, &answer, &len, &failure));
	cr_assert_str_eq(answer, "hi");
	blx_answer_free(answer);
	opts.id = "my-id";
	cr_assert_eq(
		blx_call(client, "n1", "echo", "", 0, &opts, &answer, &len, &failure), BLX_EPERM);
	cr_assert_not_null(strstr(failure.message, "my-id"), "%s", failure.message);
}
