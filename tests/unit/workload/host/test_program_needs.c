/* SPDX-License-Identifier: Apache-2.0 */
#include "workload/host/run/program_needs.h"

#include "core/base/mem.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

static struct blx__program_needs needs;

static void begin(void)
{
	blx__program_needs_init(&needs, "n1");
}

static void end(void)
{
	blx__program_needs_finish(&needs);
}

/* Takes a service with the program A. url NULL: it was removed. */
static void take(const char *name, const char *url, const char *fields)
{
	char key[BLX_NAME_SIZE];
	char value[512];
	size_t key_len = (size_t)snprintf(key, sizeof key, ":services%c%s", '\0', name);
	size_t value_len = (size_t)snprintf(value, sizeof value,
		"{\"program\":{\"sha256\":\"" A "\",\"url\":\"%s\"}%s}", url != NULL ? url : "",
		fields);
	struct blx__item *item = blx__item_create(key, key_len, value, value_len);

	cr_assert_not_null(item);
	cr_assert_eq(blx__program_needs_take(item, url == NULL, &needs), 0);
	blx__item_unref(item);
}

static void expect_urls(const char *expected)
{
	struct blx__program_need *list;
	char urls[256] = "";
	size_t count;

	cr_assert(needs.has_changed);
	cr_assert_eq(blx__program_needs_list(&needs, &list, &count), 0);
	for (size_t i = 0; i < count; i++) {
		(void)snprintf(urls + strlen(urls), sizeof urls - strlen(urls), "%.40s ",
			list[i].program.url);
	}
	blx__free(list);
	cr_assert_str_eq(urls, expected);
}

Test(program_needs, each_url_of_a_program_is_listed_once, .init = begin, .fini = end)
{
	take("one", "http://x/app", "");
	take("two", "http://x/serve", "");
	take("three", "http://x/app", "");
	expect_urls("http://x/serve http://x/app ");

	take("one", NULL, "");
	take("two", NULL, "");
	expect_urls("http://x/app ");
	take("three", NULL, "");
	expect_urls("");
}

Test(program_needs, a_definition_without_a_url_needs_the_entries_beside_a_name, .init = begin,
	.fini = end)
{
	for (int count = 1; count <= 2; count++) {
		struct blx__program_need *list;
		size_t listed;

		take(count == 1 ? "jar" : "zip", count == 1 ? "http://x/app.jar" : "", "");
		cr_assert_eq(blx__program_needs_list(&needs, &list, &listed), 0);
		cr_assert(listed == 1 && list[0].is_archive == (count == 2));
		blx__free(list);
	}
}

Test(program_needs, further_copies_and_their_starts_change_nothing, .init = begin, .fini = end)
{
	static const char copy[] = ",\"copy_of\":\"app\",\"copy_digest\":1";
	static const char started[] =
		",\"copy_of\":\"app\",\"copy_digest\":1,\"started_program\":\"" A "\"";

	take("app.1", "http://x/app", started);
	expect_urls("http://x/app ");

	take("app.2", "http://x/app", copy);
	take("app.2", "http://x/app", started);
	take("app.1", NULL, "");
	take("app.2", "http://x/app", started);
	cr_assert(!needs.has_changed);
}

static void take_of_release(const char *key, size_t key_len, bool is_removed)
{
	static const char value[] = "{\"program\":{\"sha256\":\"" A "\"}}";
	struct blx__item *item = blx__item_create(key, key_len, value, sizeof value - 1);

	cr_assert_not_null(item);
	cr_assert_eq(blx__program_needs_take(item, is_removed, &needs), 0);
	blx__item_unref(item);
}

Test(program_needs, a_release_keeps_a_program_until_it_is_deleted, .init = begin, .fini = end)
{
	static const char job[] = ":releases\0before\0"
				  "12\0:jobs\0migrate";
	static const char file[] = ":releases\0after\0"
				   "12\0:files\0conf";
	struct blx__program_need *list;
	size_t count;

	take_of_release(job, sizeof job - 1, false);
	take_of_release(file, sizeof file - 1, false);
	cr_assert_eq(blx__program_needs_list(&needs, &list, &count), 0);
	cr_assert(count == 1 && list[0].level == BLX__NEED_KEPT);
	cr_assert_str_eq(list[0].program.sha256, A);
	blx__free(list);

	take_of_release(job, sizeof job - 1, true);
	expect_urls("");
}
