/* SPDX-License-Identifier: Apache-2.0 */
/* What is put against what is there: a tree that transactions make, and one that is checked. */
#include "store/kv/txn.h"
#include "store/record/service/start_order.h"
#include "store/record/rule/together.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

#define LEASE_MIN_NS UINT64_C(600000000)

static struct blx__tree *tree;
static uint64_t revision;
static struct blx__txn txn;
static blx_error error;

static void begin(void)
{
	cr_assert_eq(blx__tree_create(&tree), 0);
	revision = 0;
	blx__txn_init(&txn);
}

static void end(void)
{
	blx__txn_finish(&txn);
	blx__tree_unref(tree);
}

/* value NULL: it is deleted. */
static void add(const char *path, const char *value)
{
	txn_add(&txn, value != NULL ? BLX__TXN_PUT : BLX__TXN_DELETE, path, value);
}

/* Of what was added since the last; what is right is done. */
static int check(void)
{
	struct blx__buf body = {0};
	int rv;

	blx_error_init(&error);
	blx__txn_encode(&txn, &body);
	rv = blx__together_check(body.data, body.len, tree, LEASE_MIN_NS, &error);
	cr_assert(rv == 0 || error.message[0] != '\0');
	cr_assert(rv == 0 || blx__together_concerns(body.data, body.len));
	if (rv == 0) {
		(void)tree_apply(&tree, &txn, ++revision);
	}
	blx__buf_finish(&body);
	txn_reset(&txn);
	return rv;
}

static int put(const char *path, const char *value)
{
	add(path, value);
	return check();
}

/* A machine of that name with that network, which is JSON. */
static void add_vm(const char *name, const char *network)
{
	char path[64];
	char value[512];

	(void)snprintf(path, sizeof path, "/:vms/%s", name);
	(void)snprintf(value, sizeof value, "{\"state\":\"Stopped\",\"networks\":[{%s}]}", network);
	add(path, value);
}

static int put_vm(const char *name, const char *network)
{
	add_vm(name, network);
	return check();
}

#define IP(text)  "\"address\":\"" text "\""
#define MAC(text) "\"mac\":\"" text "\""

Test(together, no_address_is_of_two_machines, .init = begin, .fini = end)
{
	cr_assert_eq(put_vm("a", IP("10.0.0.5/24") "," MAC("02:00:00:00:00:01")), 0);
	cr_assert_eq(put_vm("b", IP("10.0.0.6/24") "," MAC("02:00:00:00:00:02")), 0);
	cr_assert_eq(put_vm("c", IP("10.0.0.5/24")), BLX_ECONFLICT);
	cr_assert_not_null(strstr(error.message, "VM c"), "%s", error.message);
	cr_assert_not_null(strstr(error.message, "VM a"), "%s", error.message);
	cr_assert_eq(put_vm("c", IP("10.0.0.5/16")), BLX_ECONFLICT, "another prefix");
	cr_assert_eq(put_vm("c", IP("10.0.0.5")), BLX_ECONFLICT);
	cr_assert_eq(put_vm("c", IP("::ffff:10.0.0.5/96")), BLX_ECONFLICT);
	cr_assert_eq(put_vm("c", IP("10.0.0.5/24") ",\"vlan\":7"), BLX_ECONFLICT);
	cr_assert_eq(put_vm("c", MAC("02:00:00:00:00:02")), BLX_ECONFLICT);
	cr_assert_not_null(strstr(error.message, "MAC"), "%s", error.message);
	cr_assert_eq(put_vm("c", IP("10.0.0.7/24") "," MAC("02:00:00:00:00:03")), 0);
	cr_assert_eq(put_vm("b", IP("10.0.0.7/24")), BLX_ECONFLICT, "one that changes");
}

Test(together, a_spelling_of_json_hides_no_address, .init = begin, .fini = end)
{
	cr_assert_eq(put("/:vms/a", "{\"net\\u0077orks\":[{\"address\":\"10.0.0.\\u0035\"}]}"), 0);
	cr_assert_eq(put_vm("b", IP("10.0.0.5")), BLX_ECONFLICT);
}

Test(together, one_that_keeps_its_own_or_takes_what_is_given_up_may, .init = begin, .fini = end)
{
	cr_assert_eq(put_vm("a", IP("10.0.0.5/24")), 0);
	cr_assert_eq(put_vm("a", IP("10.0.0.5/24") ",\"vlan\":7"), 0);
	add_vm("b", IP("10.0.0.5/24"));
	add_vm("a", IP("10.0.0.6/24"));
	cr_assert_eq(check(), 0, "%s", error.message);
	add_vm("c", IP("10.0.0.6/24"));
	add("/:vms/a", NULL);
	cr_assert_eq(check(), 0, "%s", error.message);
	cr_assert_eq(put_vm("d", IP("10.0.0.6/24")), BLX_ECONFLICT);
	cr_assert_eq(put("/:vms/c", NULL), 0);
	cr_assert_eq(put_vm("d", IP("10.0.0.6/24")), 0);
}

Test(together, nor_of_two_that_one_transaction_puts, .init = begin, .fini = end)
{
	add_vm("a", IP("10.0.0.5/24"));
	add_vm("b", IP("10.0.0.5/24"));
	cr_assert_eq(check(), BLX_ECONFLICT);
	cr_assert_eq(put_vm("a", IP("10.0.0.5") "},{" IP("10.0.0.5/24")), BLX_ECONFLICT);
	add_vm("a", IP("10.0.0.5/24"));
	add_vm("b", IP("10.0.0.5/24"));
	add_vm("a", IP("10.0.0.6/24")); /* the last counts */
	cr_assert_eq(check(), 0, "%s", error.message);
	cr_assert_eq(blx__txn_else(&txn), 0);
	add_vm("c", IP("10.0.0.6/24"));
	cr_assert_eq(check(), BLX_ECONFLICT, "of the else-branch, too");
}

Test(together, a_failed_node_was_degraded_before, .init = begin, .fini = end)
{
	cr_assert_eq(put("/:config/health.failed_after", "4s"), BLX_EINVAL, "5 s without it");
	cr_assert_not_null(strstr(error.message, "5000ms"), "%s", error.message);
	cr_assert_eq(put("/:config/health.degraded_after", "31s"), BLX_EINVAL);
	cr_assert_eq(put("/:config/health.degraded_after", "1s"), 0);
	cr_assert_eq(put("/:config/health.failed_after", "1s"), 0);
	cr_assert_eq(put("/:config/health.degraded_after", NULL), BLX_EINVAL, "5 s again");
	add("/:config/health.degraded_after", "40s");
	add("/:config/health.failed_after", "50s");
	cr_assert_eq(check(), 0);
	cr_assert_eq(put("/:config/health.failed_after", NULL), BLX_EINVAL);
}

Test(together, a_time_that_follows_the_failover_time_yields, .init = begin, .fini = end)
{
	cr_assert_eq(put("/:config/failover.time", "3s"), 0);
	cr_assert_eq(put("/:config/health.failed_after", "500ms"), 0);
	cr_assert_eq(put("/:config/health.degraded_after", "1s"), BLX_EINVAL);
	cr_assert_eq(put("/:config/failover.time", NULL), BLX_EINVAL, "5 s again");
}

Test(together, a_lease_outlasts_two_elections, .init = begin, .fini = end)
{
	cr_assert_eq(put("/:config/host.lease", "599ms"), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "600ms"), "%s", error.message);
	cr_assert_eq(put("/:config/host.lease", "600ms"), 0);
	cr_assert_eq(put("/:config/host.lease", NULL), 0);
}

Test(together, rules_are_enabled_when_all_members_know_them, .init = begin, .fini = end)
{
	add("/:config/acl.enabled", "1");
	cr_assert_eq(check(), BLX_EVERSION);
	add("/:config/acl.enabled", "0");
	cr_assert_eq(check(), 0);
	add("/:config/version", "2");
	cr_assert_eq(check(), 0);
	add("/:config/acl.enabled", "1");
	cr_assert_eq(check(), 0);
}

Test(together, nothing_else_is_looked_at, .init = begin, .fini = end)
{
	struct blx__buf body;

	blx__buf_init(&body);
	add("/a", "1");
	add("/:services/web", "{}");
	add("/:vms/a/b", "1");
	blx__txn_encode(&txn, &body);
	cr_assert_not(blx__together_concerns(body.data, body.len));
	blx__buf_finish(&body);
}

/* ---- the start order ------------------------------------------------------------ */

Test(start_order, a_cycle_is_refused_by_its_names, .init = begin, .fini = end)
{
	cr_assert_eq(put("/:services/a", "{\"after\":[\"a\"]}"), BLX_EINVAL);
	cr_assert_eq(put("/:services/a", "{\"after\":[\"b\",\"c\"]}"), 0);
	cr_assert_eq(put("/:services/b", "{\"after\":[\"c\",\"c\"]}"), 0);
	cr_assert_eq(put("/:services/c", "{\"after\":[\"none\",\"a\"]}"), BLX_EINVAL);
	cr_assert_not_null(strstr(error.message, "c after a after b after c"), "%s", error.message);
	cr_assert_eq(put("/:deployments/c", "{\"versions\":[{\"template\":{\"after\":[\"b\"]}}]}"),
		BLX_EINVAL);
	cr_assert_eq(put("/:services/c", "{\"after\":[\"x/y\"]}"), BLX_EINVAL);
	cr_assert_eq(put("/:services/c", "{\"after\":\"a\"}"), 0); /* an unknown field */
}

Test(start_order, a_transaction_counts_as_a_whole, .init = begin, .fini = end)
{
	add("/:services/a", "{\"after\":[\"b\"]}");
	add("/:services/b", "{\"after\":[\"a\"]}");
	cr_assert_eq(check(), BLX_EINVAL);
	cr_assert_eq(put("/:services/a", "{\"after\":[\"b\"]}"), 0);
	add("/:services/b", "{\"after\":[\"a\"]}");
	add("/:services/a", "{}");
	cr_assert_eq(check(), 0, "%s", error.message);
}

Test(start_order, a_chain_has_a_limit, .init = begin, .fini = end)
{
	char path[32];
	char value[32];

	for (int i = 1; i <= BLX__START_ORDER_DEPTH_MAX; i++) {
		(void)snprintf(path, sizeof path, "/:services/s%d", i);
		(void)snprintf(value, sizeof value, "{\"after\":[\"s%d\"]}", i - 1);
		cr_assert_eq(put(path, value), i < BLX__START_ORDER_DEPTH_MAX ? 0 : BLX_EINVAL);
	}
}
