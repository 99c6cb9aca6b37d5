/* SPDX-License-Identifier: Apache-2.0 */
/* How long the leader waits before it gives the lease of node "a" to another boot. */
#include "workload/leader/decide/boot.h"

#include "core/base/time.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <string.h>

#define ON(node) "{\"epoch\":5,\"stop_agreed\":8000,\"seen_node\":\"" node "\""
#define OWNED    ON("a") ",\"owner\":\"a\",\"node\":\"a\",\"state\":\"Running\""

static struct {
	struct blx__tree *tree;
	uint64_t revision;
	int64_t silent_ms;
	struct blx__scene scene;
	struct blx__waits waits;
	struct blx__moves moves;
} world;

static void put(const char *dir, const char *name, const char *json)
{
	char key[64];
	int len = snprintf(key, sizeof key, "%s%c%s", dir, 0, name);
	struct blx__item *item = blx__item_create((uint8_t *)key, (size_t)len, json, strlen(json));

	item->create_revision = item->mod_revision = ++world.revision;
	item->version = 1;
	cr_assert_eq(blx__tree_put(&world.tree, item), 0);
}

static int64_t kept_ago(const char *node, void *data)
{
	return world.silent_ms * BLX__NS_PER_MS;
}

static bool holds(const char *name, uint64_t *ret_revision, void *data)
{
	*ret_revision = world.revision;
	return true;
}

static void begin(void)
{
	memset(&world, 0, sizeof world);
	cr_assert_eq(blx__tree_create(&world.tree), 0);
	blx__scene_init(&world.scene, &world.waits);
	put(":config", "version", "6");
	put(":nodes", "a", "{\"member\":1,\"lease\":4000,\"lease_boot\":7}");
	put(":nodes", "b", "{\"member\":2,\"lease\":4000}");
}

static void end(void)
{
	blx__moves_finish(&world.moves);
	blx__scene_finish(&world.scene);
	blx__waits_finish(&world.waits);
	blx__tree_unref(world.tree);
}

TestSuite(boot, .init = begin, .fini = end);

static void shard(void)
{
	world.scene.share =
		(struct blx__scene_share){.is_sharded = true, .version = 1, .holds = holds};
}

static const struct blx__scene_node *look(void)
{
	cr_assert_eq(
		blx__scene_look(&world.scene, world.tree, world.revision, 1, kept_ago, NULL), 0);
	return blx__scene_node_of(&world.scene, "a");
}

static bool is_fenced_after(int64_t ms)
{
	world.silent_ms = ms;
	return blx__boot_is_fenced(&world.scene, look());
}

static bool waits_for(int64_t ms)
{
	return !is_fenced_after(ms - 1) && is_fenced_after(ms);
}

static void apply(void)
{
	cr_assert_eq(world.moves.count, 1);
	cr_assert_eq(tree_apply(&world.tree, &world.moves.list[0].txn, ++world.revision), 0);
}

Test(boot, the_wait_is_the_longest_fence_of_what_may_run_there)
{
	cr_assert(waits_for(6000), "4 s * 5/4 + 1 s");
	put(":services", "other", ON("b") ",\"owner\":\"b\"}");
	put(":services", "shared", OWNED ",\"shared\":true}");
	put(":services", "ended", ON("a") ",\"seen\":\"Stopped\"}");
	cr_assert(waits_for(6000));
	put(":services", "quick", OWNED ",\"fence_agreed\":4000,\"fence_epoch\":5}");
	cr_assert(waits_for(11000));
	put(":services", "stopping", ON("a") "}");
	cr_assert(waits_for(26000));
}

Test(boot, the_use_stands_in_for_a_sharded_service_that_the_leader_lacks)
{
	struct blx__hand hand;

	shard();
	put(":services", "web", OWNED "}");
	(void)look();
	cr_assert(blx__hand_begin(&hand, &world.scene, "web"));
	blx__hand_end(&hand, &world.moves, NULL);
	apply();
	put(":services", "web", "{}");
	cr_assert(waits_for(26000));
	world.scene.share.has_gaps = true;
	cr_assert_not(is_fenced_after(1000000));
}

Test(boot, the_promise_of_a_sharded_service_may_be_outdated)
{
	shard();
	put(":services", "quick", OWNED ",\"fence_agreed\":4000,\"fence_epoch\":5}");
	cr_assert(waits_for(26000));
}

Test(boot, the_write_bars_renewals)
{
	blx__boot_replace(&world.scene, look(), 7, &world.moves);
	cr_assert_eq(world.moves.count, 0);
	blx__boot_replace(&world.scene, look(), 8, &world.moves);
	cr_assert_str_eq(world.moves.list[0].from, "a");
	apply();
}
