/* SPDX-License-Identifier: Apache-2.0 */
#include "store/record/table/own_keys.h"
#include "store/record/table/added.h"
#include "support/test.h"
#include "support/txns.h"

#include <string.h>

#define DEPLOYMENT(old, new)                                                                       \
	"{\"copies\":1,\"wanted\":\"Running\",\"versions\":[{\"version\":1,\"template\":" old      \
	"},{\"version\":2,\"template\":" new "}]}"

/* Returns the key that bars version 6 or the next one, or "". */
static const char *obstacle(const char *path, const char *value, uint32_t version)
{
	static struct blx__own_key key;
	struct blx__tree *tree;
	uint32_t limit;

	cr_assert_eq(blx__tree_create(&tree), 0);
	(void)tree_write(&tree, "/:services/a", "{\"team\":\"x\",\"env\":{\"A\":\"1\"}}", 1);
	(void)tree_write(&tree, path, value, 2);
	limit = blx__own_keys_limit(tree, version, &key);
	blx__tree_unref(tree);
	cr_assert_eq(limit, key.name == NULL ? UINT32_MAX : version < 6 ? 5 : version, "%s", value);
	cr_assert(key.name == NULL || strcmp(key.path, path) == 0);
	return key.name != NULL ? key.name : "";
}

Test(own_keys, a_key_that_would_become_a_field_bars_the_version)
{
	static const char *const cases[][3] = {{"/:services/b", "{\"user\":\"ann\"}", "user"},
		{"/:services/b", "{\"\\u0075ser\":\"ann\"}", "user"},
		{"/:services/b", "{\"reload_test\":[\"/bin/true\"]}", "reload_test"},
		{"/:services/b", "{\"killed\":true}", "killed"},
		{"/:services/b", "{\"ports\":{\"a\":0}}", "ports"},
		{"/:services/b", "{\"start_request\":3}", ""},
		{"/:jobs/b", "{\"retries\":3}", "retries"},
		{"/:deployments/b", DEPLOYMENT("{\"reload\":true}", "{}"), "reload"},
		{"/:deployments/b", DEPLOYMENT("{\"x-reload\":true}", "{}"), ""},
		{"/:services/b", "{\"user\":7,\"reload\":false,\"x-user\":\"ann\"}", ""},
		{"/:services/b/c", "{\"user\":\"ann\"}", ""}, {"/:services/b", "no record", ""}};

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		cr_assert_str_eq(obstacle(cases[i][0], cases[i][1], 1), cases[i][2], "%zu", i);
		cr_assert_str_eq(obstacle(cases[i][0], cases[i][1], 5), cases[i][2], "%zu", i);
		cr_assert_str_eq(obstacle(cases[i][0], cases[i][1], 6), "", "%zu", i);
	}
}

#define TOKEN "{\"program\":{\"secret\":\"of/another/team\"}}"

Test(own_keys, the_secret_of_a_program_bars_the_version_that_would_send_it)
{
	cr_assert_str_eq(obstacle("/:services/b", TOKEN, 6), "program");
	cr_assert_str_eq(obstacle("/:deployments/b", DEPLOYMENT(TOKEN, "{}"), 6), "program");
	cr_assert_str_eq(obstacle("/:services/b", TOKEN, 7), "");
}

static int change(const char *path, const char *stored, const char *value)
{
	struct blx__key key = key_at(path);
	struct blx__txn_line line = line_at(BLX__TXN_PUT, &key, value);

	cr_assert_eq(blx__added_check_put(&line, 5, NULL), BLX_EVERSION, "%s", value);
	return blx__own_keys_check_put(&line, stored, strlen(stored), 5, NULL);
}

Test(own_keys, a_write_may_keep_such_a_key_but_not_add_or_change_one)
{
	const char *web = "/:services/web";
	const char *ann = "{\"user\":\"ann\"}";
	const char *app = DEPLOYMENT("{}", "{\"user\":\"ann\"}");

	cr_assert_eq(change(web, ann, "{\"user\":\"ann\",\"wanted\":\"Stopped\"}"), 0);
	cr_assert_eq(change(web, ann, "{\"user\":\"root\"}"), BLX_EVERSION);
	cr_assert_eq(change(web, ann, "{\"user\":\"ann\",\"reload\":true}"), BLX_EVERSION);
	cr_assert_eq(change(web, "{}", "{\"started_program\":\"a\"}"), BLX_EVERSION);
	cr_assert_eq(change("/:deployments/app", app, app), 0);
	cr_assert_eq(change(web, "{}", TOKEN), BLX_EVERSION);
	cr_assert_eq(change("/:deployments/app", DEPLOYMENT("{}", "{}"), app), BLX_EVERSION);
}
