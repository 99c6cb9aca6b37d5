/* SPDX-License-Identifier: Apache-2.0 */
/* What hosts, recoveries and older clusters may do to the data of a service. The client's side is
 * in tests/unit/workload/api/test_data.c. */
#include "core/base/mem.h"
#include "core/base/rng.h"
#include "store/record/cluster/recover.h"
#include "store/record/rule/by_agent.h"
#include "store/record/rule/rule.h"
#include "store/record/service/data_define.h"
#include "store/record/service/data_index.h"
#include "store/record/table/added.h"
#include "support/quoted.h"
#include "support/seed.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

#define STAMP(id, serial, node)                                                                    \
	"'data_stamp':{'id':" #id ",'serial':" #serial ",'node':'" #node "'},"
#define BOTH   "'data_nodes':['a','b'],"
#define ONLY_A "'data_nodes':['a'],"

static struct blx__tree *tree;
static uint64_t revision;

static void begin(void)
{
	cr_assert_eq(blx__tree_create(&tree), 0);
}

static void end(void)
{
	blx__tree_unref(tree);
}

/* Writes a replicated service of the node a. */
static const struct blx__item *write_with(const char *path, const char *fields)
{
	char text[512];

	(void)snprintf(text, sizeof text,
		"{%s'owner':'a','seen_node':'a','data':{'path':'/d','replicated':true}}", fields);
	return tree_write(&tree, path, quoted(text), ++revision);
}

static int agent_changes(const char *from, const char *to)
{
	const struct blx__item *before = write_with("/:services/db", from);
	struct blx__tree *kept = blx__tree_ref(tree);
	int rv = blx__by_agent_check("a", before, write_with("/:services/db", to), NULL);

	blx__tree_unref(kept);
	return rv;
}

Test(data, a_host_continues_the_stamp_and_changes_no_copy, .init = begin, .fini = end)
{
	cr_assert_eq(agent_changes(STAMP(7, 3, b) BOTH, STAMP(7, 4, a) BOTH), 0);
	cr_assert_eq(agent_changes(STAMP(7, 3, b) BOTH, STAMP(7, 2, a) BOTH), BLX_EPERM);
	cr_assert_eq(agent_changes(STAMP(7, 3, b) BOTH, STAMP(7, 4, b) BOTH), BLX_EPERM);
	cr_assert_eq(agent_changes(STAMP(7, 3, b) BOTH, BOTH), BLX_EPERM);
	cr_assert_eq(agent_changes(STAMP(7, 3, a) ONLY_A, STAMP(7, 4, a) BOTH), BLX_EPERM);
	cr_assert_eq(
		agent_changes(STAMP(7, 3, a), STAMP(7, 4, a) "'data_accepted':'a',"), BLX_EPERM);
}

Test(data, only_a_first_or_an_accepted_directory_gets_a_new_id, .init = begin, .fini = end)
{
	cr_assert_eq(agent_changes("", STAMP(7, 1, a) ONLY_A), 0);
	cr_assert_eq(agent_changes("", STAMP(7, 1, a) BOTH), BLX_EPERM);
	cr_assert_eq(agent_changes(STAMP(7, 3, b) BOTH, STAMP(8, 4, a) ONLY_A), BLX_EPERM);
	cr_assert_eq(
		agent_changes(STAMP(7, 3, b) "'data_accepted':'a',", STAMP(8, 4, a) ONLY_A), 0);
	cr_assert_eq(agent_changes(STAMP(7, 3, b) "'data_accepted':'b',", STAMP(8, 4, a) ONLY_A),
		BLX_EPERM);
}

Test(data, a_recovery_trusts_no_replica_and_no_acceptance, .init = begin, .fini = end)
{
	char *text = NULL;

	cr_assert_eq(blx__record_recover(write_with("/:services/db",
						 STAMP(7, 3, a) BOTH "'data_accepted':'b',"),
			     &text),
		0);
	cr_assert_not_null(strstr(text, "data_stamp"));
	cr_assert_null(strstr(text, "data_nodes"));
	cr_assert_null(strstr(text, "data_accepted"));
	blx__free(text);
}

Test(data, a_recovery_lets_no_flagged_copy_pass, .init = begin, .fini = end)
{
	char *text = NULL;

	cr_assert_eq(blx__record_recover(
			     write_with("/:services/db", "'data_stamp':{'id':7,'serial':3,'node':'"
							 "a','identity':'moved'}," ONLY_A),
			     &text),
		0);
	cr_assert_not_null(strstr(text, "data_stamp"));
	cr_assert_null(strstr(text, "moved"));
	blx__free(text);
}

Test(data, the_filter_of_units_knows_the_parts, .init = begin, .fini = end)
{
	struct blx__unit_filter filter = {.bits = NULL};
	struct blx__tree *before;
	char path[64];

	(void)tree_write(&tree, "/:config/version", "5", ++revision);
	(void)write_with("/:services/db", "'parts':['lvm.service'],");
	for (int i = 0; i < 300; i++) {
		(void)snprintf(path, sizeof path, "/:services/s%d", i);
		(void)tree_write(&tree, path, "{}", ++revision);
	}
	before = blx__tree_ref(tree);
	blx__unit_filter_begin(&filter, before);
	cr_assert_not(blx__unit_filter_services_may_have(&filter, "other.service"));
	cr_assert(blx__unit_filter_services_may_have(&filter, "lvm.service"));
	blx__unit_filter_finish(&filter);
	blx__tree_unref(before);
}

/* A filter that is built again has decoded all services, and has forgotten the claim. */
Test(data, the_filter_outlasts_a_transaction_if_all_services_have_parts, .init = begin, .fini = end)
{
	struct blx__unit_filter filter = {.bits = NULL};
	char path[64];
	char text[160];

	for (int i = 0; i < 300; i++) {
		(void)snprintf(path, sizeof path, "/:services/s%d", i);
		(void)snprintf(text, sizeof text,
			"{'unit':'u%d.service','parts':['a%d.mount','b%d.mount','c%d.mount','d%d."
			"mount']}",
			i, i, i, i, i);
		(void)tree_write(&tree, path, quoted(text), ++revision);
	}
	blx__unit_filter_begin(&filter, tree);
	cr_assert_not(blx__unit_filter_claim(&filter, "other.mount"));
	blx__unit_filter_begin(&filter, tree);
	cr_assert(blx__unit_filter_services_may_have(&filter, "other.mount"));
	blx__unit_filter_finish(&filter);
}

Test(data, an_older_cluster_gets_neither_the_fields_nor_the_reason)
{
	static const char *const records[] = {"{'reason':'NoData'}", "{'data':{'none':true}}",
		"{'parts':['a.mount']}", "{'data_nodes':['a']}"};
	struct blx__key key = key_at("/:services/db");

	for (size_t i = 0; i < sizeof records / sizeof records[0]; i++) {
		const char *value = quoted(records[i]);
		struct blx__txn_line put = {.kind = BLX__TXN_PUT,
			.key = key.bytes,
			.key_len = key.len,
			.value = (const uint8_t *)value,
			.value_len = strlen(value)};

		cr_assert_eq(blx__added_check_put(&put, 4, NULL), BLX_EVERSION, "%s", value);
		cr_assert_eq(blx__added_check_put(&put, 5, NULL), 0);
	}
}

static void data_randomize(struct blx__service *service, struct blx__rng *rng)
{
	static const char *const components[] = {"/a", "/b", "/ab", "/c", "/d", "/e"};

	memset(service, 0, sizeof *service);
	for (uint64_t depth = 1 + blx__rng_below(rng, 3); depth > 0; depth--) {
		size_t len = strlen(service->data.path);

		(void)snprintf(service->data.path + len, sizeof service->data.path - len, "%s",
			components[blx__rng_below(rng, 6)]);
	}
	if (blx__rng_below(rng, 3) == 0) {
		service->data.drbd[0] = (char)('r' + blx__rng_below(rng, 2));
	}
	service->constraints_count = blx__rng_below(rng, 3);
	for (size_t i = 0; i < service->constraints_count; i++) {
		struct blx__constraint *constraint = &service->constraints[i];

		constraint->kind = blx__rng_below(rng, 4) > 0 ? BLX__CONSTRAINT_ON_NODE
							      : BLX__CONSTRAINT_NOT_ON_NODE;
		constraint->values_count = 1 + blx__rng_below(rng, 2);
		for (size_t k = 0; k < constraint->values_count; k++) {
			constraint->values[k][0] = (char)('m' + blx__rng_below(rng, 4));
		}
	}
}

/* Replicas would diverge otherwise, because only large ones have the index. */
Test(data, the_index_misses_no_clash)
{
	static struct blx__service services[4];
	struct blx__rng rng;
	unsigned clashes = 0;

	blx__rng_init(&rng, seed_any());
	for (int round = 0; round < 500; round++) {
		struct blx__data_index *index = blx__data_index_create();

		for (size_t i = 0; i < 4; i++) {
			bool may_clash;

			data_randomize(&services[i], &rng);
			may_clash = blx__data_index_claim(
				index, (char[]){(char)('0' + i), 0}, &services[i]);
			for (size_t k = 0; k < i; k++) {
				bool does = blx__data_clash(&services[i], &services[k]) != NULL;

				cr_assert(may_clash || !does, "%s and %s", services[i].data.path,
					services[k].data.path);
				clashes += does;
			}
		}
		blx__data_index_destroy(index);
	}
	cr_assert_gt(clashes, 0);
}

Test(data, a_claim_needs_no_walk_unless_another_service_is_near, .init = begin, .fini = end)
{
	static struct blx__service service = {
		.constraints[0] = {BLX__CONSTRAINT_ON_NODE, .values_count = 1, .values = {"n300"}}};
	struct blx__unit_filter filter = {.bits = NULL};
	char path[64];
	char text[160];

	for (int i = 0; i < 300; i++) {
		(void)snprintf(path, sizeof path, "/:services/s%d", i);
		(void)snprintf(text, sizeof text,
			"{'data':{'path':'/srv/"
			"d%d'},'constraints':[{'kind':'node','values':['n%d']}]}",
			i < 100 ? 0 : i, i);
		(void)tree_write(&tree, path, quoted(text), ++revision);
	}
	blx__unit_filter_begin(&filter, tree);
	(void)strcpy(service.data.path, "/srv/d200");
	cr_assert_not(blx__unit_filter_claim_data(&filter, "s200", &service));
	(void)strcpy(service.data.path, "/srv/d201/below");
	cr_assert(blx__unit_filter_claim_data(&filter, "below", &service));
	(void)strcpy(service.data.path, "/srv/d0");
	service.constraints_count = 1;
	cr_assert_not(blx__unit_filter_claim_data(&filter, "on-its-own-node", &service));
	cr_assert(blx__unit_filter_claim_data(&filter, "beside-that", &service));
	blx__unit_filter_finish(&filter);
}
