/* SPDX-License-Identifier: Apache-2.0 */
/* Reads of keys that are in several groups: in this process, and by the socket. */
#include "client/handle/client.h"
#include "one_fixture.h"
#include "store/request/list.h"
#include "support/test.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Values of this size fill more than one merged page, and several of each group. */
#define MANY      600
#define LARGE_LEN 2048

static blx_list_opts opts_of(int consistency, uint32_t flags)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;

	opts.timeout_ms = ONE_LONG_MS;
	opts.consistency = consistency;
	opts.flags = flags;
	return opts;
}

static blx_list *list_of(const char *path, const blx_list_opts *opts)
{
	blx_list *list;

	cr_assert_eq(blx_list_children(one.client, path, opts, &list, &one.error), 0, "%s",
		one.error.message);
	return list;
}

static blx_list_entry entry_of(const blx_list *list, size_t i)
{
	blx_list_entry entry = BLX_LIST_ENTRY_INIT;

	cr_assert_eq(blx_list_at(list, i, &entry), 0);
	return entry;
}

/* Frees the list. */
static const char *text_of(blx_list *list)
{
	static char text[1024];
	FILE *to = fmemopen(text, sizeof text, "w");
	size_t i;

	for (i = 0; i < blx_list_count(list); i++) {
		blx_list_entry entry = entry_of(list, i);

		fprintf(to, "%s%s", entry.name, entry.has_children ? "/" : "");
		if (entry.value != NULL) {
			fprintf(to, "=%.*s", (int)entry.value_len, (const char *)entry.value);
		}
		if (entry.sums != NULL) {
			fprintf(to, "*%" PRIu64 "+%" PRId64, entry.count, entry.sums[0]);
		}
		fprintf(to, " ");
	}
	fprintf(to, "%s%zu", blx_list_more(list) ? "more " : "", blx_list_revisions_count(list));
	(void)fclose(to);
	blx_list_free(list);
	return text;
}

static void put_few(void)
{
	static const char *const paths[] = {"/t/a", "/t/s", "/t/s/a", "/t/s/b/1", "/t/s/b/2",
		"/t/s/c", "/t/s/c/1", "/t/s/d", "/t/s/e", "/t/s/f", "/t/z"};
	size_t i;

	for (i = 0; i < sizeof paths / sizeof paths[0]; i++) {
		(void)one_put(&one, paths[i], strrchr(paths[i], '/') + 1);
	}
}

/* Key i has the number i in the group i % 3, and is padded to at least len bytes. */
static void put_many(size_t len)
{
	blx_batch *batch;
	char value[LARGE_LEN + 64];
	char path[32];
	int i;

	cr_assert_eq(blx_batch_create(&batch), 0);
	for (i = 0; i < MANY; i++) {
		(void)snprintf(path, sizeof path, "/s/%04d", i);
		(void)snprintf(
			value, sizeof value, "{\"by\":%d,\"n\":%d}%*s", i % 3, i, (int)len, "");
		cr_assert_eq(blx_batch_put(batch, path, value, strlen(value)), 0);
	}
	cr_assert_eq(blx_batch_commit(one.client, batch, NULL, NULL, &one.error), 0, "%s",
		one.error.message);
	blx_batch_free(batch);
}

/* Reads all of put_many() in calls of at most limit entries. */
static void check_many(int consistency, uint32_t limit)
{
	blx_list_opts opts = opts_of(consistency, 0);
	char after[32];
	bool more = true;
	int count = 0;

	opts.limit = limit;
	while (more) {
		blx_list *list = list_of("/s", &opts);
		size_t i;

		for (i = 0; i < blx_list_count(list); i++) {
			(void)snprintf(after, sizeof after, "%04d", count++);
			cr_assert_str_eq(entry_of(list, i).name, after);
		}
		more = blx_list_more(list) != 0;
		cr_assert(!more || blx_list_count(list) == limit);
		opts.after = after;
		blx_list_free(list);
	}
	cr_assert_eq(count, MANY);
}

/* ---- lists ---- */

static void check_few(int consistency)
{
	blx_list_opts opts = opts_of(consistency, 0);
	blx_list_opts tree = opts_of(consistency, BLX_LIST_TREE | BLX_LIST_NO_VALUES);

	cr_assert_str_eq(text_of(list_of("/t", &opts)), "a=a s/=s z=z 4");
	cr_assert_str_eq(text_of(list_of("/t/s", &opts)), "a=a b/ c/=c d=d e=e f=f 4");
	cr_assert_str_eq(text_of(list_of("/t/s/b", &opts)), "1=1 2=2 0");
	cr_assert_str_eq(text_of(list_of("/t/a", &opts)), "0");
	cr_assert_str_eq(
		text_of(list_of("/t", &tree)), "a s s/a s/b/1 s/b/2 s/c s/c/1 s/d s/e s/f z 4");
	tree.after = "s/b/1";
	tree.limit = 3;
	cr_assert_str_eq(text_of(list_of("/t", &tree)), "s/b/2 s/c s/c/1 more 4");
	opts.after = "c";
	opts.limit = 3;
	cr_assert_str_eq(text_of(list_of("/t/s", &opts)), "d=d e=e f=f 4");
}

static void list_few(void)
{
	put_few();
	one_shard(&one, "/t/s", "1,2,3");

	check_few(BLX_READ_LOCAL);
	check_few(BLX_READ_OWN_WRITES);
	check_few(BLX_READ_LINEARIZABLE);
}

Test(shard_read, lists_are_merged_in_this_process, .init = begin, .fini = end)
{
	list_few();
}

Test(shard_read, lists_are_merged_by_the_socket, .init = begin_remote, .fini = end)
{
	list_few();
}

Test(shard_read, a_merged_list_has_the_revision_of_each_group, .init = begin, .fini = end)
{
	blx_list_opts opts = opts_of(BLX_READ_LINEARIZABLE, 0);
	char path[ONE_PATH_SIZE];
	uint64_t written;
	uint64_t revision;
	blx_node_state state = BLX_NODE_STATE_INIT;
	blx_list *list;
	size_t group;

	one_shard(&one, "/s", "2,5");
	written = one_put(&one, one_path_in(&one, "/s", 5, 0, path), "v");

	list = list_of("/s", &opts);

	cr_assert_eq(blx_list_revision_at(list, 0, &group, &revision), 0);
	cr_assert(group == 0 && revision == blx_list_revision(list));
	cr_assert_eq(blx_list_revision_at(list, 2, &group, &revision), 0);
	cr_assert(group == 5 && revision == written);
	cr_assert_eq(blx_list_revision_at(list, 3, &group, &revision), BLX_EINVAL);
	cr_assert_eq(blx_list_revision_at(list, 1, &group, &revision), 0);
	cr_assert_eq(blx_node_state_get(one.node, &state), 0);
	cr_assert_eq(state.shard_revisions, revision + written);
	blx_list_free(list);
}

Test(shard_read, no_key_is_missed_or_repeated_while_slots_move, .init = begin_remote, .fini = end)
{
	static const char *const steps[] = {"1,2", "2,3", NULL};
	size_t i;

	put_many(LARGE_LEN);
	for (i = 0; i < sizeof steps / sizeof steps[0]; i++) {
		one_shard_begin(&one, "/s", steps[i]);
		do {
			check_many(BLX_READ_LINEARIZABLE, 0);
			check_many(BLX_READ_LOCAL, 250);
			check_many(BLX_READ_LOCAL, 400); /* more than a merged page */
		} while (!one_shard_is_done(&one, "/s"));
	}
}

/* Asks for a page of "/s". */
static int ask_page(uint64_t cursor, struct blx__list_head *ret_head)
{
	struct blx__buf body = {0};
	struct blx__ask ask = {.op = BLX__OP_LIST, .encoded = &body, .what = "list"};
	struct blx__answer answer;
	struct blx__reader reader;
	int rv;

	blx__list_spec_put(
		&body, &(struct blx__list_spec){
			       .cursor = cursor, .key = (const uint8_t *)"s", .key_len = 1});
	rv = blx__client_call(one.client, &ask, &answer, &one.error);
	reader = blx__reader_of(answer.body, answer.body_len);
	rv = rv != 0 ? rv : blx__list_head_get(&reader, ret_head);
	blx__answer_finish(&answer);
	return rv;
}

/* The member then stops with a list that is half read. */
Test(shard_read, pages_outlast_a_move_and_are_not_repeated, .init = begin, .fini = end)
{
	struct blx__list_head first;
	struct blx__list_head second;

	put_many(LARGE_LEN);
	one_shard(&one, "/s", "1,2");
	cr_assert_eq(ask_page(0, &first), 0);

	one_shard(&one, "/s", "2");

	cr_assert_eq(ask_page(first.cursor, &second), 0, "%s", one.error.message);
	cr_assert(second.more && second.count > 0 && second.revision == first.revision);
	cr_assert_eq(ask_page(first.cursor, &second), BLX_ESESSION);
}

static int get_code(const char *path)
{
	blx_value *value = NULL;
	int rv = blx_get(one.client, path, NULL, &value, NULL, &one.error);

	blx_value_free(value);
	return rv;
}

Test(shard_read, a_get_of_a_prefix_knows_of_children_in_other_groups, .init = begin, .fini = end)
{
	one_shard(&one, "/t/s", "1,2");
	cr_assert_eq(get_code("/t/s"), BLX_ENOENT);

	(void)one_put(&one, "/t/s/x", "v");

	cr_assert_eq(get_code("/t/s"), BLX_ENOVALUE);
	cr_assert_eq(get_code("/t"), BLX_ENOVALUE);
	(void)one_put(&one, "/t/s", "v");
	cr_assert_eq(get_code("/t/s"), 0);
}

static blx_list *many_of(const char *const *paths, size_t count)
{
	blx_list *list;

	cr_assert_eq(blx_get_many(one.client, paths, count, NULL, &list, &one.error), 0, "%s",
		one.error.message);
	return list;
}

Test(shard_read, several_values_keep_their_order, .init = begin, .fini = end)
{
	static const char *const paths[] = {
		"/t/s/f", "/t/z", "/t/s/no", "/t/s/c", "/t", "/t/s/f", "/t/s/b/1", "/t/s/b"};

	put_few();
	one_shard(&one, "/t/s", "1,2,3");

	cr_assert_str_eq(text_of(many_of(paths, 8)),
		"/t/s/f=f /t/z=z /t/s/no /t/s/c/=c /t/ /t/s/f=f /t/s/b/1=1 /t/s/b/ 4");
	cr_assert_str_eq(text_of(many_of(paths + 6, 2)), "/t/s/b/1=1 /t/s/b/ 0");
}

Test(shard_read, several_values_come_in_pages, .init = begin_remote, .fini = end)
{
	static char names[MANY][32];
	const char *paths[MANY];
	blx_list *list;
	int i;

	put_many(LARGE_LEN);
	one_shard(&one, "/s", "1,2");
	for (i = 0; i < MANY; i++) {
		(void)snprintf(names[i], sizeof names[i], "/s/%04d", MANY - 1 - i);
		paths[i] = names[i];
	}

	list = many_of(paths, MANY);

	cr_assert_eq(blx_list_count(list), MANY);
	for (i = 0; i < MANY; i++) {
		const char *value = entry_of(list, (size_t)i).value;

		cr_assert_eq(atoi(value + strlen("{\"by\":0,\"n\":")), MANY - 1 - i);
	}
	blx_list_free(list);
}

/* The second group applies its part only after the caller has its answer. */
static void write_both(char paths[2][ONE_PATH_SIZE], char value)
{
	blx_batch *batch;

	cr_assert_eq(blx_batch_create(&batch), 0);
	cr_assert_eq(blx_batch_put(batch, paths[0], &value, 1), 0);
	cr_assert_eq(blx_batch_put(batch, paths[1], &value, 1), 0);
	cr_assert_eq(blx_batch_commit(one.client, batch, NULL, NULL, &one.error), 0, "%s",
		one.error.message);
	blx_batch_free(batch);
}

static void check_both(int consistency, char value)
{
	blx_list_opts opts = opts_of(consistency, 0);
	blx_list *list = list_of("/s", &opts);

	cr_assert_eq(*(const char *)entry_of(list, 0).value, value);
	cr_assert_eq(*(const char *)entry_of(list, 1).value, value);
	blx_list_free(list);
}

Test(shard_read, reads_and_barriers_wait_for_all_parts_of_a_write, .init = begin_remote,
	.fini = end)
{
	blx_read_opts own = BLX_READ_OPTS_INIT;
	char paths[2][ONE_PATH_SIZE];
	char value;

	own.consistency = BLX_READ_OWN_WRITES;
	one_shard(&one, "/s", "1,2");
	(void)one_path_in(&one, "/s", 1, 0, paths[0]);
	(void)one_path_in(&one, "/s", 2, 0, paths[1]);

	for (value = 'a'; value < 'k'; value++) {
		write_both(paths, value);
		check_both(BLX_READ_LINEARIZABLE, value);
		write_both(paths, (char)(value + 1));
		cr_assert_eq(blx_barrier(one.client, &own, &one.error), 0, "%s", one.error.message);
		check_both(BLX_READ_LOCAL, (char)(value + 1));
	}
}

/* ---- views ---- */

static void declare(const char *pattern, const char *by)
{
	static const char *const sums[] = {"n"};
	blx_view_declare_opts opts = BLX_VIEW_DECLARE_OPTS_INIT;

	opts.sums = sums;
	opts.sums_count = 1;
	cr_assert_eq(blx_view_declare(one.client, "v", pattern, by, &opts, &one.error), 0, "%s",
		one.error.message);
}

/* group: NULL for the list of groups. */
static blx_list *view_of(const char *group, const blx_list_opts *opts)
{
	blx_list *list;
	int rv;

	do {
		rv = group != NULL
			     ? blx_view_values(one.client, "v", group, opts, &list, &one.error)
			     : blx_view_groups(one.client, "v", opts, &list, &one.error);
	} while (rv == BLX_EBUSY);
	cr_assert_eq(rv, 0, "%s", one.error.message);
	return list;
}

Test(shard_read, a_view_counts_each_value_once_while_slots_move, .init = begin, .fini = end)
{
	static const char *const steps[] = {"1,2", "2,3", NULL};
	static const char totals[] = "0*200+59700 1*200+59900 2*200+60100 ";
	size_t i;
	int n = 0;

	put_many(0);
	declare("/s/*", "by");
	for (i = 0; i < sizeof steps / sizeof steps[0]; i++) {
		one_shard_begin(&one, "/s", steps[i]);
		do {
			blx_list_opts opts = opts_of(n++ % 3, 0);
			const char *text = text_of(view_of(NULL, &opts));

			cr_assert_eq(strncmp(text, totals, strlen(totals)), 0, "%s", text);
		} while (!one_shard_is_done(&one, "/s"));
	}
}

Test(shard_read, a_view_over_shards_has_pages_and_totals, .init = begin_remote, .fini = end)
{
	blx_list_opts opts = opts_of(BLX_READ_LINEARIZABLE, BLX_LIST_NO_VALUES);
	blx_list *list;

	put_many(0);
	one_shard(&one, "/s", "1,2");
	declare("/s/*", "by");
	(void)one_put(&one, "/s/0004", "{\"by\":\"new\",\"n\":-1}");

	opts.limit = 2;
	opts.after = "0";
	list = view_of(NULL, &opts);
	cr_assert_eq(blx_list_total(list), 4);
	cr_assert_str_eq(text_of(list), "1*199+59896 2*200+60100 more 3");
	opts.after = "/s/0001";
	list = view_of("1", &opts);
	cr_assert(blx_list_total(list) == 199 && blx_list_sum(list, 0) == 59896);
	cr_assert_str_eq(text_of(list), "/s/0007 /s/0010 more 3");
}

Test(shard_read, each_group_follows_the_declaration_of_a_view, .init = begin, .fini = end)
{
	blx_list_opts opts = opts_of(BLX_READ_LOCAL, 0);
	blx_list *list;

	put_many(0);
	declare("/s/*", "by");
	one_shard(&one, "/s", "1,2");

	declare("/*/*", NULL);
	cr_assert_not_null(strstr(text_of(view_of(NULL, &opts)), "+179700 3"));
	declare("/s/0005", "by");
	cr_assert_str_eq(text_of(view_of(NULL, &opts)), "2*1+5 2");
	cr_assert_eq(blx_view_drop(one.client, "v", 0, &one.error), 0);
	cr_assert_eq(blx_view_groups(one.client, "v", &opts, &list, &one.error), BLX_ENOENT);
}
