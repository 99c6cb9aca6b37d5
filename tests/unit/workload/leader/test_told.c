/* SPDX-License-Identifier: Apache-2.0 */
/* What the log says of a change: the line, whole. */
#include "workload/leader/decide/told.h"

#include "support/test.h"

#include <stdio.h>
#include <string.h>

static struct blx__told last;

static struct blx__item *item_of(const char *key, const char *json)
{
	uint8_t bytes[128];
	size_t len = strlen(key);
	size_t i;

	if (json == NULL) {
		return NULL;
	}
	for (i = 0; i < len; i++) {
		bytes[i] = key[i] == '/' ? 0 : (uint8_t)key[i];
	}
	return blx__item_create(bytes, len, json, strlen(json));
}

/* "": nothing. NULL for what is not there. */
static const char *told(const char *key, const char *before, const char *now)
{
	struct blx__item *old_item = item_of(key, before);
	struct blx__item *new_item = item_of(key, now);

	if (!blx__told_change(old_item, new_item, &last)) {
		last.text[0] = '\0';
	}
	if (old_item != NULL) {
		blx__item_unref(old_item);
	}
	if (new_item != NULL) {
		blx__item_unref(new_item);
	}
	return last.text;
}

#define NODE(health)                                                                               \
	"{\"status\":\"Active\",\"health\":\"" health "\",\"last_heartbeat\":1767225600}"

Test(told, a_node_that_fails_and_since_when_nothing_was_heard)
{
	cr_assert_str_eq(told(":nodes/n2", NODE("Healthy"), NODE("Failed")),
		"node n2 is Failed, it was Healthy: the leader has not heard it since "
		"2026-01-01T00:00:00.000Z");
	cr_assert_str_eq(told(":nodes/n2", NODE("Failed"), NODE("Healthy")),
		"node n2 is Healthy again: it was Failed");
}

Test(told, a_node_that_lags_in_a_group)
{
	static const char lags[] = "{\"status\":\"Active\",\"lagging_group\":3}";

	cr_assert_str_eq(told(":nodes/n2", NODE("Healthy"), lags), "node n2 lags in group 3");
	cr_assert_str_eq(told(":nodes/n2", lags, NODE("Healthy")), "node n2 no longer lags");
}

Test(told, a_node_that_comes_goes_or_is_drained)
{
	static const char drained[] = "{\"status\":\"Active\",\"draining\":true}";

	cr_assert_str_eq(told(":nodes/n2", NULL, NODE("Healthy")), "node n2 is new");
	cr_assert_str_eq(told(":nodes/n2", NODE("Healthy"), NULL), "node n2 was removed");
	cr_assert_str_eq(told(":nodes/n2", "{\"status\":\"Active\"}", drained),
		"node n2 is being drained, as an operator requested");
	cr_assert_str_eq(told(":nodes/n2", drained, "{\"status\":\"Active\"}"),
		"node n2 accepts services again");
}

#define SERVICE(rest) "{\"state\":\"Running\",\"wanted\":\"Running\"" rest "}"

Test(told, where_a_service_goes_and_why)
{
	cr_assert_str_eq(told(":services/web", SERVICE(",\"owner\":\"n1\",\"epoch\":4"),
				 SERVICE(",\"owner\":\"n2\",\"epoch\":9")),
		"service web goes from n1 to n2, token 9: n1 was lost");
	cr_assert_str_eq(told(":services/web", SERVICE(",\"owner\":\"n1\""),
				 SERVICE(",\"detail\":\"its node is drained\"")),
		"service web is unassigned from n1: its node is drained");
	cr_assert_str_eq(
		told(":services/web", SERVICE(""), SERVICE(",\"owner\":\"n3\",\"epoch\":12")),
		"service web is given to n3, token 12");
}

Test(told, no_operator_has_stopped_a_copy_that_was_withdrawn)
{
	static const char stopped[] =
		"{\"state\":\"Running\",\"wanted\":\"Stopped\",\"withdrawn\":true}";

	cr_assert_str_eq(told(":services/web", SERVICE(""), stopped),
		"service web is withdrawn from its deployment");
	cr_assert_null(
		strstr(told(":services/web", SERVICE(",\"withdrawn\":true"), stopped), "operator"));
}

Test(told, what_an_operator_wants_of_a_service_and_how_it_fails)
{
	cr_assert_str_eq(told(":services/web", SERVICE(""),
				 "{\"state\":\"Running\",\"wanted\":\"Stopped\"}"),
		"service web: an operator requested its stop");
	cr_assert_str_eq(told(":services/web", SERVICE(",\"owner\":\"n1\""),
				 SERVICE(",\"owner\":\"n1\",\"seen\":\"Failed\","
					 "\"seen_node\":\"n1\",\"failures\":2,"
					 "\"detail\":\"exit-code 1\"")),
		"service web has failed on n1, 2 times now: exit-code 1");
}

#define MIGRATION(state)                                                                           \
	"{\"service\":\"web\",\"from\":\"n1\",\"to\":\"n2\",\"state\":\"" state                    \
	"\",\"reason\":\"drain\"}"

Test(told, a_migration_that_begins_and_ends)
{
	cr_assert_str_eq(told(":migrations/m1", NULL, MIGRATION("Preparing")),
		"service web migrates from n1 to n2: migration m1, requested by drain");
	cr_assert_str_eq(told(":migrations/m1", MIGRATION("Finalizing"), NULL),
		"migration m1 of service web from n1 to n2 has ended");
}

Test(told, what_nobody_looks_for_and_what_is_no_record_says_nothing)
{
	cr_assert_str_eq(told(":nodes/n2", NODE("Healthy"), NODE("Healthy")), "");
	cr_assert_str_eq(told("jobs/1", NULL, "x"), "");
	cr_assert_str_eq(told(":services/web", SERVICE(""), "no json"), "");
}

#define VERSION(number, state, rest)                                                               \
	"{\"version\":" #number ",\"state\":\"" state "\",\"template\":{}" rest "}"
#define DEPLOYMENT(rest, versions)                                                                 \
	"{\"copies\":3,\"wanted\":\"Running\"" rest ",\"versions\":[" VERSION(1, "Complete", "")   \
		versions "]}"
#define FAILED VERSION(2, "Failed", ",\"detail\":\"why\"")
#define REVERT VERSION(3, "Pending", ",\"cause\":\"Revert\",\"from\":1")

Test(told, how_a_rollout_begins_and_ends)
{
	static const char key[] = ":deployments/app";
	static const char first[] = DEPLOYMENT("", "");
	static const char second[] = DEPLOYMENT("", "," VERSION(2, "Pending", ""));

	cr_assert_str_eq(told(key, NULL, first), "deployment app is defined");
	cr_assert_str_eq(told(key, first, first), "");
	cr_assert_str_eq(told(key, first, "{"), "");
	cr_assert_str_eq(
		told(key, first, DEPLOYMENT(",\"paused\":true", "")), "deployment app is paused");
	cr_assert_str_eq(told(key, first, second), "deployment app: version 2 is new (Define)");
	cr_assert_str_eq(told(key, second, DEPLOYMENT("", "," FAILED)),
		"deployment app: version 2 is Failed: why");
	cr_assert_str_eq(told(key, second, DEPLOYMENT("", "," FAILED "," REVERT)),
		"deployment app: version 2 is Failed: why; reverting to version 1");
	cr_assert_str_eq(last.name, "app");
}
