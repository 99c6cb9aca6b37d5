/* SPDX-License-Identifier: Apache-2.0 */
/* Who may run services on a node, and who may write its record. */
#include "store/record/service/on_node.h"
#include "store/record/service/unit_of.h"
#include "support/test.h"
#include "support/txns.h"

#include <string.h>

static struct blx__tree *tree;
static uint64_t revision;

static void begin(void)
{
	cr_assert_eq(blx__tree_create(&tree), 0);
	revision = 0;
}

static void end(void)
{
	blx__tree_unref(tree);
}

static void put_service(const char *value)
{
	(void)tree_write(&tree, "/:services/web", value, ++revision);
}

static bool may_run(const char *node)
{
	bool may;

	cr_assert_eq(blx__node_may_run(tree, node, &may), 0);
	return may;
}

/* written_by: the member in the record of node a; 0: none */
static bool may_claim(int64_t written_by)
{
	const struct blx__host record = {.member = written_by};
	bool may;

	cr_assert_eq(blx__node_may_claim(tree, "a", &record, 4, &may), 0);
	return may;
}

Test(on_node, a_service_may_run_until_its_host_has_reported_its_end, .init = begin, .fini = end)
{
	cr_assert(!may_run("a"));
	put_service("{\"owner\":\"a\",\"seen_node\":\"a\"}");
	cr_assert(may_run("a"));
	cr_assert(!may_run("b"));
	put_service("{\"seen_node\":\"a\",\"seen\":\"Running\"}");
	cr_assert(may_run("a"));
	put_service("{\"seen_node\":\"a\",\"seen\":\"Stopped\"}");
	cr_assert(!may_run("a"));
	put_service("{\"owner\":\"a\",\"seen_node\":\"a\",\"shared\":true}");
	cr_assert(!may_run("a"), "no lease ends a shared service");
}

Test(on_node, a_new_member_gets_the_record_when_nothing_can_run_there, .init = begin, .fini = end)
{
	cr_assert(may_claim(0));
	cr_assert(may_claim(4));
	cr_assert(!may_claim(3), "an earlier member has written it");

	put_service("{\"owner\":\"a\",\"seen_node\":\"a\"}");
	cr_assert(!may_claim(0), "the service may run on the host of an earlier member");
	cr_assert(may_claim(4), "it is its own");
	put_service("{\"seen_node\":\"a\",\"seen\":\"Stopped\"}");
	cr_assert(may_claim(0));
}

Test(unit_of, a_unit_names_its_vm)
{
	char name[BLX_NAME_SIZE];

	cr_assert(blx__vm_of_unit("microvm@web.1.service", name));
	cr_assert_str_eq(name, "web.1");
	cr_assert_not(blx__vm_of_unit("microvm@.service", name));
	cr_assert_not(blx__vm_of_unit("microvm@web.socket", name));
	cr_assert_not(blx__vm_of_unit("microvm@web", name));
	cr_assert_not(blx__vm_of_unit("web.service", name));
}
