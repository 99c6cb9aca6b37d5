/* SPDX-License-Identifier: Apache-2.0 */
/* Views by the public calls: in this process, and elsewhere. */
#include "one_fixture.h"
#include "support/test.h"

#include <inttypes.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>

static const char *text_of(blx_list *list)
{
	static char text[4096];
	blx_list_entry entry = {.size = sizeof entry};
	size_t i;

	text[0] = '\0';
	for (i = 0; blx_list_at(list, i, &entry) == 0; i++) {
		size_t len = strlen(text);

		if (entry.sums != NULL) {
			(void)snprintf(text + len, sizeof text - len, "%s*%" PRIu64 "+%" PRId64 " ",
				entry.name, entry.count, entry.sums_count > 0 ? entry.sums[0] : 0);
		} else {
			(void)snprintf(text + len, sizeof text - len, "%s=%.*s@%" PRIu64 " ",
				entry.name, (int)entry.value_len,
				entry.value != NULL ? (const char *)entry.value : "",
				entry.revision - ONE_START);
		}
	}
	cr_assert_eq(i, blx_list_count(list));
	(void)snprintf(text + strlen(text), sizeof text - strlen(text), "%" PRIu64 "/%" PRId64 "%s",
		blx_list_total(list), blx_list_sum(list, 0), blx_list_more(list) ? "+" : "");
	blx_list_free(list);
	return text;
}

static blx_list_opts now_opts(void)
{
	blx_list_opts opts = BLX_LIST_OPTS_INIT;

	opts.consistency = BLX_READ_LINEARIZABLE;
	opts.timeout_ms = ONE_LONG_MS;
	return opts;
}

static void use_views(void)
{
	static const char *const sums[] = {"mem"};
	blx_view_declare_opts declare = BLX_VIEW_DECLARE_OPTS_INIT;
	blx_list_opts opts = now_opts();
	blx_list *list;

	declare.sums = sums;
	declare.sums_count = 1;
	(void)one_put(&one, "/s/a", "{\"node\":\"n1\",\"mem\":5}");
	cr_assert_eq(blx_view_declare(one.client, "v", "/s/*", "node", &declare, &one.error), 0,
		"%s", one.error.message);
	(void)one_put(&one, "/s/b", "{\"node\":\"n2\",\"mem\":7}");
	(void)one_put(&one, "/s/c", "{\"node\":\"n1\",\"mem\":20}");
	cr_assert_eq(blx_view_groups(one.client, "v", &opts, &list, &one.error), 0, "%s",
		one.error.message);
	cr_assert_eq(blx_list_revision(list), ONE_START + 4);
	cr_assert_str_eq(text_of(list), "n1*2+25 n2*1+7 2/0");
	cr_assert_eq(blx_view_values(one.client, "v", "n1", &opts, &list, &one.error), 0);
	cr_assert_str_eq(text_of(list),
		"/s/a={\"node\":\"n1\",\"mem\":5}@1 /s/c={\"node\":\"n1\",\"mem\":20}@4 2/25");
	opts.flags |= BLX_LIST_NO_VALUES;
	opts.limit = 1;
	cr_assert_eq(blx_view_values(one.client, "v", "n1", &opts, &list, &one.error), 0);
	cr_assert_str_eq(text_of(list), "/s/a=@1 2/25+");
	opts.after = "/s/a";
	cr_assert_eq(blx_view_values(one.client, "v", "n1", &opts, &list, &one.error), 0);
	cr_assert_str_eq(text_of(list), "/s/c=@4 2/25");
	opts = now_opts();
	opts.after = "n1";
	cr_assert_eq(blx_view_groups(one.client, "v", &opts, &list, &one.error), 0);
	cr_assert_str_eq(text_of(list), "n2*1+7 2/0");
	opts.after = NULL;
	cr_assert_eq(blx_view_values(one.client, "v", "n9", &opts, &list, &one.error), 0);
	cr_assert_str_eq(text_of(list), "0/0");
	opts.consistency = BLX_READ_LOCAL;
	opts.min_revision = 1000;
	opts.timeout_ms = 100;
	cr_assert_eq(blx_view_groups(one.client, "v", &opts, &list, &one.error), BLX_ETIMEOUT);
	opts = now_opts();
	cr_assert_eq(blx_view_drop(one.client, "v", 0, &one.error), 0);
	cr_assert_eq(blx_view_drop(one.client, "v", 0, &one.error), BLX_ENOENT);
	cr_assert_eq(blx_view_groups(one.client, "v", &opts, &list, &one.error), BLX_ENOENT);
	cr_assert_not_null(strstr(one.error.message, "view v"));
}

static sem_t heard;
static int heard_code;
static blx_list *heard_list;

static void on_list(int code, const blx_error *error, blx_list *list, void *data)
{
	(void)data;
	cr_assert_eq(error->code, code);
	heard_code = code;
	heard_list = list;
	(void)sem_post(&heard);
}

static void use_views_async(void)
{
	blx_list_opts opts = now_opts();

	(void)sem_init(&heard, 0, 0);
	(void)one_put(&one, "/s/a", "{\"node\":\"n1\"}");
	cr_assert_eq(blx_view_declare(one.client, "v", "/s/*", "node", NULL, &one.error), 0);
	cr_assert_eq(
		blx_view_groups_async(one.client, "v", &opts, on_list, NULL, NULL, &one.error), 0);
	(void)sem_wait(&heard);
	cr_assert_eq(heard_code, 0);
	cr_assert_str_eq(text_of(heard_list), "n1*1+0 1/0");
	cr_assert_eq(blx_view_values_async(
			     one.client, "v", "n1", &opts, on_list, NULL, NULL, &one.error),
		0);
	(void)sem_wait(&heard);
	cr_assert_str_eq(text_of(heard_list), "/s/a={\"node\":\"n1\"}@1 1/0");
	cr_assert_eq(
		blx_view_groups_async(one.client, "none", &opts, on_list, NULL, NULL, &one.error),
		0);
	(void)sem_wait(&heard);
	cr_assert_eq(heard_code, BLX_ENOENT);
	cr_assert_null(heard_list);
}

Test(view, asynchronously_by_the_member_here, .init = begin, .fini = end)
{
	use_views_async();
}

Test(view, asynchronously_by_a_member_elsewhere, .init = begin_remote, .fini = end)
{
	use_views_async();
}

Test(view, by_the_member_here, .init = begin, .fini = end)
{
	use_views();
}

Test(view, by_a_member_elsewhere, .init = begin_remote, .fini = end)
{
	use_views();
}

Test(view, what_is_wrong_is_told, .init = begin, .fini = end)
{
	blx_view_declare_opts declare = BLX_VIEW_DECLARE_OPTS_INIT;
	blx_list_opts opts = BLX_LIST_OPTS_INIT;
	blx_list *list;

	declare.sums_count = 1;
	cr_assert_eq(
		blx_view_declare(one.client, "v", "/a", NULL, &declare, &one.error), BLX_EINVAL);
	cr_assert_eq(blx_view_declare(one.client, "v", "a", NULL, NULL, &one.error), BLX_EINVAL);
	cr_assert_eq(blx_view_declare(one.client, "v", NULL, NULL, NULL, &one.error), BLX_EINVAL);
	cr_assert_eq(blx_view_declare(one.client, "a/b", "/a", NULL, NULL, &one.error), BLX_EINVAL);
	cr_assert_eq(blx_view_declare(one.client, "v", "/a", "", NULL, &one.error), BLX_EINVAL);
	cr_assert_eq(blx_view_groups(one.client, NULL, NULL, &list, &one.error), BLX_EINVAL);
	opts.flags = 64;
	cr_assert_eq(blx_view_groups(one.client, "v", &opts, &list, &one.error), BLX_EINVAL);
	blx_list_free(NULL);
}
