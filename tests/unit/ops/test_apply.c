/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of "apply" and of the checker that need no cluster. tests/cli/apply.py has the files.
 */
#include "ops/base/patience.h"
#include "support/quoted.h"
#include "support/test.h"

#include <blixard/apply.h>
#include <blixard/blixard.h>
#include <stdio.h>
#include <string.h>

static blx_error error = BLX_ERROR_INIT;

static int add(blx_apply *apply, const char *name, const char *text)
{
	return blx_apply_add_text(apply, name, text, strlen(text), &error);
}

Test(apply, the_error_is_the_first_of_all_files_and_the_list_has_each)
{
	blx_apply *apply = NULL;
	const char *text = NULL;

	cr_assert_eq(blx_apply_create("{\n\"vm\":{}}", 10, &apply, &error), BLX_EINVAL);
	cr_assert_str_eq(error.message, "line 2: unknown section \"vm\"; did you mean \"vms\"?");
	cr_assert_eq(blx_apply_create("{}", 2, &apply, &error), 0);
	cr_assert_eq(add(apply, "b", "{\"settings\": {\"quota.keys\": 1, \"acl.enabled\": 0}}"), 0);
	cr_assert_str_eq(blx_apply_setting(apply, 0), "acl.enabled");
	cr_assert_null(blx_apply_setting(apply, 2));
	cr_assert_eq(add(apply, "c", "\n{\"settings\": {\"quota.keys\": 2}}"), BLX_EINVAL);
	cr_assert_eq(add(apply, "d", "{}"), 0);
	cr_assert_eq(add(apply, "a", "[]"), BLX_EINVAL);
	cr_assert_str_eq(
		error.message, "c:2: setting quota.keys: a setting of this name is also at b:1");
	cr_assert_lt(strstr(blx_apply_problems(apply), "\"a\""),
		strstr(blx_apply_problems(apply), "\"c\""));
	cr_assert_not_null(
		strstr(blx_apply_problems(apply), "{\"severity\":\"error\",\"file\":\"a\""));
	cr_assert_eq(blx_apply_check(apply, &error), BLX_EINVAL);
	cr_assert_eq(error.outcome, BLX_OUTCOME_NOT_APPLIED);
	cr_assert_eq(blx_apply_format(apply, BLX_APPLY_JSON, &text, &error), BLX_EINVAL);
	blx_apply_free(apply);
}

Test(apply, a_long_name_leaves_room_for_the_cause)
{
	blx_apply *apply = NULL;
	char name[400];

	(void)snprintf(name, sizeof name, "%0300d/web.json", 0);
	cr_assert_eq(blx_apply_create("{}", 2, &apply, &error), 0);
	cr_assert_eq(add(apply, name, "{\"vms\": {\"a\": {\"memroy\": 1}}}"), BLX_EINVAL);
	cr_assert_not_null(
		strstr(error.message, "/web.json:1: vm a: unknown field \"memroy\"; did"));
	blx_apply_free(apply);
}

Test(apply, a_text_in_memory_reads_no_file)
{
	blx_apply *apply = NULL;

	cr_assert_eq(blx_apply_create("{}", 2, &apply, &error), 0);
	cr_assert_eq(add(apply, "/site.json", "{\"files\": {\"a\": {\"content\": \"x\"}}}"), 0);
	cr_assert_eq(add(apply, "/site.json", "{\"files\": {\"b\": {\"path\": \"" __FILE__ "\"}}}"),
		BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "only blx_apply_add_path() reads"));
	blx_apply_free(apply);
}

Test(apply, null_is_refused)
{
	blx_apply *apply = NULL;

	cr_assert_eq(blx_apply_create(NULL, 1, &apply, &error), BLX_EINVAL);
	cr_assert_eq(blx_apply_create("{}", 2, NULL, &error), BLX_EINVAL);
	cr_assert_eq(blx_apply_create("{}", 2, &apply, &error), 0);
	cr_assert_eq(blx_apply_add_path(apply, NULL, &error), BLX_EINVAL);
	cr_assert_eq(blx_apply_add_cluster(apply, NULL, 0, &error), BLX_EINVAL);
	cr_assert_eq(blx_apply_format(apply, BLX_APPLY_JSON, NULL, &error), BLX_EINVAL);
	cr_assert_eq(blx_apply_run(NULL, apply, NULL, &error), BLX_EINVAL);
	cr_assert_eq(blx_apply_wait(NULL, apply, 0, &error), BLX_EINVAL);
	cr_assert_eq(blx_apply_check(NULL, &error), BLX_EINVAL);
	cr_assert_null(blx_apply_problems(NULL));
	cr_assert_str_eq(blx_apply_problems(apply), "[]");
	blx_apply_free(apply);
	cr_assert_eq(blx_checker_create(0, 0, NULL, &error), BLX_EINVAL);
	cr_assert_eq(blx_checker_load(NULL, "/a", "", 0, &error), BLX_EINVAL);
	cr_assert_eq(blx_checker_try(NULL, NULL, &error), BLX_EINVAL);
	blx_checker_free(NULL);
}

/* Tries a put behind a guard that does not hold. value NULL: a delete. */
static int try_put(blx_checker *checker, const char *path, const char *value)
{
	blx_txn *txn = NULL;
	int rv;

	cr_assert_eq(blx_txn_create(&txn), 0);
	(void)blx_txn_if_exists(txn, "/absent");
	(void)(value != NULL ? blx_txn_put(txn, path, value, strlen(value))
			     : blx_txn_delete(txn, path));
	rv = blx_checker_try(checker, txn, &error);
	blx_txn_free(txn);
	return rv;
}

Test(checker, a_transaction_sees_the_earlier_ones_but_not_the_refused_ones)
{
	static const char unit[] = "{\"unit\":\"x.service\"}";
	blx_checker *checker = NULL;

	cr_assert_eq(blx_checker_create(0, 0, &checker, &error), 0);
	cr_assert_eq(blx_checker_load(checker, "/:services/a", unit, strlen(unit), &error), 0);
	cr_assert_eq(blx_checker_load(checker, "/", "", 0, &error), BLX_EINVAL);
	cr_assert_eq(try_put(checker, "/:services/b", unit), BLX_ECONFLICT);
	cr_assert_eq(try_put(checker, "/:services/a", NULL), 0);
	cr_assert_eq(try_put(checker, "/:services/c", unit), 0);
	cr_assert_eq(try_put(checker, "/:services/b", unit), BLX_ECONFLICT);
	cr_assert_not_null(strstr(error.message, "belongs to service c"));
	cr_assert_eq(try_put(checker, "/:services/d", "{\"owner\":\"n1\"}"), BLX_EPERM);
	cr_assert_eq(try_put(checker, "/:config/host.lease", "x"), BLX_EINVAL);
	cr_assert_eq(try_put(checker, "/:config/health.degraded_after", "1m"), BLX_EINVAL);
	cr_assert_eq(try_put(checker, "no path", ""), BLX_EINVAL);
	blx_checker_free(checker);
}

Test(checker, values_that_are_not_loaded_count_against_the_quota)
{
	blx_checker *checker = NULL;

	cr_assert_eq(blx_checker_create(1000, 9, &checker, &error), 0);
	cr_assert_eq(blx_checker_load(checker, "/:config/version", "4", 1, &error), 0);
	cr_assert_eq(blx_checker_load(checker, "/:config/quota.keys", "10", 2, &error), 0);
	cr_assert_eq(try_put(checker, "/:services/a", "{}"), 0);
	cr_assert_eq(try_put(checker, "/:services/b", "{}"), BLX_EQUOTA);
	blx_checker_free(checker);
}

static enum patience patience_with(const char *text)
{
	json_t *status = json_loads(quoted(text), 0, NULL);
	enum patience patience = blx__patience_with_rollout(status);

	cr_assert_not_null(status);
	json_decref(status);
	return patience;
}

Test(apply, a_wait_is_limited_where_no_deadline_of_a_rollout_counts)
{
	cr_assert_eq(patience_with("{'rollout': 'Progressing', 'verdict': 'Down'}"), PATIENCE_ALL);
	cr_assert_eq(
		patience_with("{'rollout': 'Progressing', 'waits_for': 'Minimum'}"), PATIENCE_LONG);
	cr_assert_eq(patience_with("{'rollout': 'Complete', 'verdict': 'Pending'}"), PATIENCE_ALL);
	cr_assert_eq(patience_with("{'rollout': 'Complete', 'verdict': 'Down'}"), PATIENCE_LONG);
}
