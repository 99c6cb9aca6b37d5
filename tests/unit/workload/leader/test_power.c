/* SPDX-License-Identifier: Apache-2.0 */
/* When the leader orders a test or a power-off, and who may write the record of a fence agent. */
#include "store/record/cluster/fence_agent.h"
#include "store/record/rule/rule_fence_agent.h"
#include "support/test.h"
#include "support/txns.h"
#include "workload/leader/decide/power.h"

#include <stdio.h>
#include <stdlib.h>

#define S     INT64_C(1000000000)
#define NODES 3

/* n0 leads. n1 has the service db, and an agent that has passed its test. */
static struct world {
	struct blx__tree *tree;
	uint64_t revision;
	struct blx__scene scene;
	struct blx__waits waits;
	int64_t now;
	int64_t term;
	int64_t kept_ago[NODES];
	struct blx__power_member members[NODES];
	struct blx__host nodes[NODES];
	struct blx__service db;
} world;

static struct blx__fencing *const fencing = &world.nodes[1].fencing;

static int64_t kept_ago(const char *node, void *data)
{
	return node[0] != '\0' ? world.kept_ago[node[1] - '0'] : 0;
}

static struct blx__item *item_of(const char *dir, const char *name, const char *value)
{
	char key[128];
	int len = snprintf(key, sizeof key, "%s%c%s", dir, 0, name);
	struct blx__item *item =
		blx__item_create((uint8_t *)key, (size_t)len, value, strlen(value));

	item->create_revision = item->mod_revision = ++world.revision;
	item->version = 1;
	return item;
}

static struct blx__item *record_item(int kind, const char *name, const void *record)
{
	char *json = blx__record_encode(blx__record_of(kind), record, NULL);
	struct blx__item *item = item_of(blx__record_of(kind)->dir, name, json);

	free(json);
	return item;
}

static void store(void)
{
	for (size_t i = 0; i < NODES; i++) {
		cr_assert_eq(
			blx__tree_put(&world.tree, record_item(BLX_RECORD_HOST,
							   world.members[i].name, &world.nodes[i])),
			0);
	}
	cr_assert_eq(
		blx__tree_put(&world.tree, record_item(BLX_RECORD_SERVICE, "db", &world.db)), 0);
}

static void begin(void)
{
	static const char *const names[] = {"n0", "n1", "n2"};

	world = (struct world){.now = 1000 * S,
		.term = 1,
		.db = {.wanted = BLX_SERVICE_RUNNING,
			.state = BLX_SERVICE_RUNNING,
			.seen = BLX_SERVICE_RUNNING,
			.node = "n1",
			.owner = "n1",
			.seen_node = "n1",
			.epoch = 1,
			.stop_agreed = 5000}};
	cr_assert_eq(blx__tree_create(&world.tree), 0);
	cr_assert_eq(blx__tree_put(&world.tree, item_of(":config", "version", "5")), 0);
	blx__scene_init(&world.scene, &world.waits);
	for (size_t i = 0; i < NODES; i++) {
		world.members[i] = (struct blx__power_member){names[i], true, true};
		world.nodes[i] = (struct blx__host){
			.cpu = 1000, .memory = 1000, .lease = 2000, .member = (int64_t)i + 1};
	}
	(void)snprintf(world.nodes[1].fence_agent, BLX__DETAIL_MAX, "/usr/sbin/fence_dummy");
	*fencing = (struct blx__fencing){.state = BLX__FENCING_READY, .at = world.now};
}

static void end(void)
{
	blx__scene_finish(&world.scene);
	blx__waits_finish(&world.waits);
	blx__tree_unref(world.tree);
}

/* One pass over the stored records. Returns the order of n1. */
static int look(void)
{
	struct blx__power_view view = {world.term, world.members, NODES};
	struct blx__moves *moves = calloc(1, sizeof *moves);
	const struct blx__item *item;

	world.waits.now_ns = world.now;
	cr_assert_eq(blx__scene_look(
			     &world.scene, world.tree, world.revision, world.now, kept_ago, NULL),
		0);
	(void)blx__plan_power(&world.scene, &view, moves);
	for (size_t i = 0; i < moves->count; i++) {
		cr_assert_eq(tree_apply(&world.tree, &moves->list[i].txn, ++world.revision), 0);
	}
	blx__moves_finish(moves);
	free(moves);
	item = blx__tree_child(world.tree, ":nodes", "n1");
	cr_assert_eq(blx__record_decode(blx__record_of(BLX_RECORD_HOST), blx__item_value(item),
			     item->value_len, &world.nodes[1], NULL),
		0);
	return fencing->order;
}

static int decide(void)
{
	store();
	return look();
}

static void silence(int64_t ns)
{
	world.kept_ago[1] = world.members[1].heard_ago_ns = ns;
	world.members[1].is_reached = ns == 0;
}

Test(power, a_host_is_powered_off_when_its_lease_has_expired, .init = begin, .fini = end)
{
	silence(2 * S - 1);
	cr_assert_eq(decide(), BLX__FENCE_ORDER_NONE);
	silence(2 * S);
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
	cr_assert_str_eq(fencing->by, "n2");
}

Test(power, a_voter_without_a_node_leads_and_counts, .init = begin, .fini = end)
{
	silence(2 * S);
	world.members[0].name = "m0";
	world.nodes[0].lease = 0;
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
	cr_assert_str_eq(fencing->by, "n2");
}

/* The change alone prevents the order. */
#define SPARED(name, change)                                                                       \
	Test(power, no_power_off_##name, .init = begin, .fini = end)                               \
	{                                                                                          \
		silence(2 * S);                                                                    \
		change;                                                                            \
		cr_assert_eq(decide(), BLX__FENCE_ORDER_NONE);                                     \
	}

static void pin(void)
{
	world.db.constraints_count = 1;
	world.db.constraints[0] = (struct blx__constraint){
		.kind = BLX__CONSTRAINT_ON_NODE, .values_count = 1, .values = {"n1"}};
}

SPARED(of_a_member_that_is_heard, world.members[1].heard_ago_ns = 0)
SPARED(of_a_member_that_has_stopped, world.members[1].has_stopped = true)
SPARED(at_a_shutdown, world.nodes[1].shutting_down = 1)
SPARED(of_a_node_in_maintenance, world.nodes[1].maintenance = 1)
SPARED(of_a_service_in_maintenance, world.db.maintenance = 1)
SPARED(for_a_shared_service, world.db.shared = 1)
SPARED(for_a_service_that_cannot_move, pin())
SPARED(after_the_timers, silence(60 * S))
SPARED(by_an_untested_agent, fencing->state = BLX__FENCING_UNTESTED)
SPARED(by_a_refuted_agent, fencing->state = BLX__FENCING_REFUTED)
SPARED(without_a_majority, world.members[0].is_reached = false)
SPARED(while_a_needed_voter_shuts_down, world.nodes[0].shutting_down = 1)
SPARED(by_a_leader_that_is_being_powered_off,
	(world.nodes[0].fence_agent[0] = '/', world.nodes[0].fencing = (struct blx__fencing){
						      .order = BLX__FENCE_ORDER_OFF, .claimed = 1}))

Test(power, a_service_that_stays_needs_the_agent_at_any_time, .init = begin, .fini = end)
{
	world.db.without_quorum = BLX_WITHOUT_QUORUM_STAY;
	silence(60 * S);
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
}

/* The agent could cut the power of n2, while n1 goes on and counts as off. */
Test(power, no_power_off_by_an_agent_that_another_node_has_too, .init = begin, .fini = end)
{
	memcpy(world.nodes[2].fence_agent, world.nodes[1].fence_agent, BLX__DETAIL_MAX);
	silence(2 * S);
	cr_assert_eq(decide(), BLX__FENCE_ORDER_NONE);
	cr_assert_eq(fencing->state, BLX__FENCING_OFF_FAILED);
}

/* Its state is Ready, as a leader of release 0.4 has left it. */
Test(power, no_power_off_by_the_security_groups_of_aws, .init = begin, .fini = end)
{
	(void)snprintf(world.nodes[1].fence_agent, BLX__DETAIL_MAX, "/sbin/fence_aws_vpc_net");
	silence(2 * S);
	cr_assert_eq(decide(), BLX__FENCE_ORDER_NONE);
	cr_assert_eq(fencing->state, BLX__FENCING_OFF_FAILED);
	cr_assert_not_null(strstr(fencing->detail, "does not cut the power"));
}

Test(power, no_power_off_by_an_agent_that_only_cuts_the_network, .init = begin, .fini = end)
{
	static const char options[] = "network_fencing\0"
				      "0";

	memcpy(world.nodes[1].fence_options, options, sizeof options);
	silence(2 * S);
	cr_assert_eq(decide(), BLX__FENCE_ORDER_NONE);
	cr_assert_eq(fencing->state, BLX__FENCING_OFF_FAILED);
	cr_assert_not_null(strstr(fencing->detail, "network_fencing"));
}

Test(power, only_an_unclaimed_order_is_withdrawn, .init = begin, .fini = end)
{
	silence(2 * S);
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
	world.term++;
	cr_assert_eq(look(), BLX__FENCE_ORDER_NONE, "it is of another leader");
	cr_assert_eq(look(), BLX__FENCE_ORDER_OFF);
	world.members[1].heard_ago_ns = 0;
	cr_assert_eq(look(), BLX__FENCE_ORDER_NONE, "the host is back");
	silence(2 * S);
	cr_assert_eq(look(), BLX__FENCE_ORDER_OFF);
	fencing->claimed = 1;
	silence(0);
	world.term++;
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
}

Test(power, another_node_tries_after_a_runner_has_not_answered, .init = begin, .fini = end)
{
	silence(2 * S);
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
	fencing->claimed = 1;
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
	world.now += 71 * S;
	cr_assert_eq(look(), BLX__FENCE_ORDER_OFF);
	world.now += S;
	cr_assert_eq(look(), BLX__FENCE_ORDER_NONE);
	cr_assert_eq(fencing->state, BLX__FENCING_OFF_FAILED);
	cr_assert_eq(look(), BLX__FENCE_ORDER_NONE);
	world.now += 10 * S;
	cr_assert_eq(look(), BLX__FENCE_ORDER_OFF);
	cr_assert_str_eq(fencing->by, "n0");
}

Test(power, other_changes_of_the_node_do_not_prolong_an_order, .init = begin, .fini = end)
{
	silence(2 * S);
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
	world.now += S;
	fencing->claimed = 1;
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
	world.now += 71 * S;
	world.nodes[1].cpu++;
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
	world.now += S;
	world.nodes[1].cpu++;
	cr_assert_eq(decide(), BLX__FENCE_ORDER_NONE);
}

Test(power, an_agent_is_tested_each_hour, .init = begin, .fini = end)
{
	world.now += 3599 * S;
	cr_assert_eq(decide(), BLX__FENCE_ORDER_NONE);
	world.now += S;
	cr_assert_eq(look(), BLX__FENCE_ORDER_STATUS);
}

/* ---- who may write what ---------------------------------------------------------- */

/* Checks the change from the stored record of n1 to that in the world. member NULL: a client. */
static int check(const char *member)
{
	const struct blx__item *before = blx__tree_child(world.tree, ":nodes", "n1");
	struct blx__item *after = record_item(BLX_RECORD_HOST, "n1", &world.nodes[1]);
	struct blx__fence_agent_change change;
	bool is_step;
	int rv = member != NULL
			 ? blx__fence_agent_check_member(
				   world.tree, member, before, after, &is_step, NULL)
			 : blx__fence_agent_check_client(world.tree, before, after, &change, NULL);

	blx__item_unref(after);
	return rv;
}

Test(power, only_the_runner_confirms_and_only_after_its_claim, .init = begin, .fini = end)
{
	struct blx__fencing claim;

	silence(2 * S);
	cr_assert_eq(decide(), BLX__FENCE_ORDER_OFF);
	fencing->claimed = 1;
	claim = *fencing;
	cr_assert_eq(check("n2"), 0);
	cr_assert_eq(check("n0"), BLX_EPERM);
	blx__fencing_end(fencing, NULL, world.now);
	cr_assert_eq(check("n2"), BLX_EPERM);
	cr_assert_eq(check(NULL), BLX_EPERM);
	*fencing = claim;
	store();
	blx__fencing_end(fencing, NULL, world.now);
	cr_assert_eq(check("n2"), 0);
	cr_assert_eq(check("n1"), BLX_EPERM);
	*fencing = (struct blx__fencing){.state = BLX__FENCING_UNTESTED};
	cr_assert_eq(check(NULL), BLX_EBUSY);
}

Test(power, a_changed_agent_is_untested_and_not_the_choice_of_a_member, .init = begin, .fini = end)
{
	store();
	world.nodes[1].fence_secret[0] = 'x';
	cr_assert_eq(check(NULL), BLX_EPERM);
	*fencing = (struct blx__fencing){.state = BLX__FENCING_UNTESTED};
	cr_assert_eq(check(NULL), 0);
	cr_assert_eq(check("n1"), BLX_EPERM);
}
