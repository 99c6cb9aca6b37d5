/* SPDX-License-Identifier: Apache-2.0 */
/* What is told before a node is given up is what is done then, in random clusters. */
#include "core/base/rng.h"
#include "workload/leader/decide/deciders.h"
#include "store/record/table/fields.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MS           INT64_C(1000000)
#define S            INT64_C(1000000000)

#define NODES_MAX    7
#define SERVICES_MAX 24

static struct {
	uint64_t seed;
	struct blx__rng rng;
	struct blx__tree *tree;
	uint64_t revision;
	int64_t now;
	int64_t kept_ago[NODES_MAX];
	unsigned nodes;
	unsigned services;
	struct blx__scene scene;
	struct blx__waits waits;
	size_t moves; /* of the last look */
} world;

static uint64_t upto(uint64_t n)
{
	return blx__rng_below(&world.rng, n + 1);
}

static int64_t kept_ago(const char *node, void *data)
{
	(void)data;
	return world.kept_ago[node[1] - '0'];
}

/* ---- the store -------------------------------------------------------------------- */

static size_t key_of(int kind, const char *name, uint8_t *key)
{
	return (size_t)snprintf((char *)key, 128, "%s%c%s", blx__record_of(kind)->dir, 0, name);
}

static void put(int kind, const char *name, const void *record)
{
	char *json = blx__record_encode(blx__record_of(kind), record, NULL);
	uint8_t key[128];
	size_t len = key_of(kind, name, key);
	struct blx__item *item = blx__item_create(key, len, json, strlen(json));

	item->create_revision = item->mod_revision = ++world.revision;
	item->version = 1;
	cr_assert_eq(blx__tree_put(&world.tree, item), 0);
	free(json);
}

static void get(int kind, const char *name, void *record)
{
	uint8_t key[128];
	size_t len = key_of(kind, name, key);
	const struct blx__item *item = blx__tree_get(world.tree, key, len);

	cr_assert(item != NULL);
	cr_assert_eq(blx__record_decode(blx__record_of(kind), blx__item_value(item),
			     item->value_len, record, NULL),
		0);
}

/* ---- looks ------------------------------------------------------------------------ */

static void apply(const struct blx__move *move)
{
	cr_assert_eq(tree_apply(&world.tree, &move->txn, ++world.revision), 0, "seed %llu",
		(unsigned long long)world.seed);
}

static void look(void)
{
	struct blx__moves *moves = calloc(1, sizeof *moves);
	size_t i;

	cr_assert_eq(blx__scene_look(
			     &world.scene, world.tree, world.revision, world.now, kept_ago, NULL),
		0);
	blx__free(blx__plan_services(&world.scene, moves).list);
	world.moves = moves->count;
	for (i = 0; i < moves->count; i++) {
		apply(&moves->list[i]);
	}
	blx__moves_finish(moves);
	free(moves);
}

static void settle(void)
{
	do {
		look();
	} while (world.moves > 0);
}

/* ---- a cluster -------------------------------------------------------------------- */

static bool has_colocations(void)
{
	return world.seed % 4 == 0;
}

static void add_node(unsigned i)
{
	static struct blx__host info;
	char name[16];

	info = (struct blx__host){.cpu = (int64_t)(1 + upto(3)) * 1000,
		.memory = (int64_t)(1 + upto(3)) * 1000,
		.lease = 2000,
		.member = 1};
	(void)snprintf(name, sizeof name, "n%u", i);
	(void)snprintf(info.zone, sizeof info.zone, "z%u", (unsigned)upto(2));
	put(BLX_RECORD_HOST, name, &info);
}

static void constrain(struct blx__service *service)
{
	struct blx__constraint *to = &service->constraints[service->constraints_count++];

	to->kind = (int)(1 + upto(BLX__CONSTRAINT_TOLERATE - 2));
	to->limit = (int64_t)(1 + upto(1));
	to->values_count = 1;
	(void)strcpy(to->key, "zone");
	if (to->kind == BLX__CONSTRAINT_ON_NODE || to->kind == BLX__CONSTRAINT_NOT_ON_NODE) {
		(void)snprintf(to->values[0], BLX_NAME_SIZE, "n%u", (unsigned)upto(world.nodes));
	} else if (to->kind == BLX__CONSTRAINT_LABEL_IN ||
		   to->kind == BLX__CONSTRAINT_LABEL_NOT_IN) {
		(void)snprintf(to->values[0], BLX_NAME_SIZE, "z%u", (unsigned)upto(2));
	} else if (to->kind == BLX__CONSTRAINT_MAX_PER_NODE || to->kind == BLX__CONSTRAINT_SPREAD) {
		to->values_count = 0;
		(void)strcpy(to->key, to->kind == BLX__CONSTRAINT_SPREAD ? "zone" : "g");
	} else if (to->kind == BLX__CONSTRAINT_NEEDS) {
		service->constraints_count--;
	} else {
		(void)snprintf(to->values[0], BLX_NAME_SIZE, "s%u", (unsigned)upto(world.services));
	}
}

static void add_service(unsigned i)
{
	static struct blx__service service;
	char name[16];

	service = (struct blx__service){.state = BLX_SERVICE_STOPPED,
		.wanted = BLX_SERVICE_RUNNING,
		.shared = upto(3) == 0,
		.cpu = (int64_t)upto(8) * 100,
		.memory = (int64_t)upto(8) * 100,
		.stop_timeout = (int64_t)upto(3) * 1000};
	if (upto(1) == 0) {
		(void)strcpy(service.group, "g");
	}
	service.command_count = has_colocations(); /* so its first start waits for no host */
	(void)strcpy(service.command, "/bin/true");
	if (has_colocations() && upto(1) == 0) {
		(void)snprintf(service.colocation, sizeof service.colocation, "c%u", i % 3);
	}
	while (upto(2) == 0 && service.constraints_count < 3) {
		constrain(&service);
	}
	(void)snprintf(name, sizeof name, "s%u", i);
	put(BLX_RECORD_SERVICE, name, &service);
}

/* Those that have a place run there; the others are not wanted, or they would take the first
 * that becomes free. */
static void run_all(void)
{
	static struct blx__service service;
	unsigned i;

	for (i = 0; i < world.services; i++) {
		char name[16];

		(void)snprintf(name, sizeof name, "s%u", i);
		get(BLX_RECORD_SERVICE, name, &service);
		if (service.owner[0] != '\0') {
			service.state = service.seen = BLX_SERVICE_RUNNING;
		} else {
			service.wanted = BLX_SERVICE_STOPPED;
		}
		put(BLX_RECORD_SERVICE, name, &service);
	}
	settle();
}

static void begin(uint64_t seed)
{
	unsigned i;

	memset(&world, 0, sizeof world);
	world.seed = seed;
	blx__rng_init(&world.rng, seed);
	world.now = 1000 * S;
	world.nodes = (unsigned)(2 + upto(NODES_MAX - 2));
	world.services = (unsigned)(1 + upto(SERVICES_MAX - 1));
	cr_assert_eq(blx__tree_create(&world.tree), 0);
	blx__scene_init(&world.scene, &world.waits);
	if (has_colocations()) {
		cr_assert_eq(blx__tree_put(&world.tree,
				     blx__item_create((const uint8_t *)BLX__SETTING_VERSION_KEY,
					     BLX__SETTING_VERSION_KEY_LEN, "4", 1)),
			0);
	}
	for (i = 0; i < world.nodes; i++) {
		add_node(i);
	}
	for (i = 0; i < world.services; i++) {
		add_service(i);
	}
	settle();
	run_all();
}

static void end(void)
{
	blx__scene_finish(&world.scene);
	blx__waits_finish(&world.waits);
	blx__tree_unref(world.tree);
}

/* ---- told, and done --------------------------------------------------------------- */

static void give_up(const char *node)
{
	static struct blx__host info;

	get(BLX_RECORD_HOST, node, &info);
	info.evicted = 1;
	info.status = BLX_HOST_FAILED;
	put(BLX_RECORD_HOST, node, &info);
}

/* Its fences end one after the other, at looks that come as they like; another leader begins to
 * count anew. */
static void fail_over(unsigned victim)
{
	int64_t until = blx__fence_ns(2000, BLX__STOP_TIMEOUT_MS, 1 * S);

	while (world.kept_ago[victim] < until) {
		int64_t step = (int64_t)(1 + upto(1500)) * MS;

		world.kept_ago[victim] += step;
		world.now += step;
		if (upto(30) == 0) {
			blx__scene_finish(&world.scene);
			blx__waits_finish(&world.waits);
			world.kept_ago[victim] = 0;
		}
		look();
	}
	settle();
}

static void compare(const blx_place_moves *told)
{
	blx_place_move move = {.size = sizeof move};
	static struct blx__service service;
	size_t i;

	for (i = 0; blx_place_moves_at(told, i, &move) == 0; i++) {
		cr_assert(move.moves);
		get(BLX_RECORD_SERVICE, move.name, &service);
		cr_assert_str_eq(service.owner, move.to != NULL ? move.to : "",
			"seed %llu: %s from %s was told to go to \"%s\", and is on \"%s\": %s",
			(unsigned long long)world.seed, move.name, move.from,
			move.to != NULL ? move.to : "", service.owner, service.detail);
	}
}

static size_t run(uint64_t seed)
{
	blx_place_moves *told;
	blx_place_model *model;
	const char *node;
	char name[16];
	unsigned victim;
	size_t count;

	begin(seed);
	victim = (unsigned)upto(world.nodes - 1);
	(void)snprintf(name, sizeof name, "n%u", victim);
	node = name;
	cr_assert_eq(blx__model_of(world.tree, world.revision, &model), 0);
	cr_assert_eq(blx_place_what_if(model, &node, 1, BLX_PLACE_LEAST_ALLOCATED, &told, NULL), 0);
	give_up(name);
	fail_over(victim);
	compare(told);
	count = blx_place_moves_count(told);
	blx_place_moves_free(told);
	blx_place_model_free(model);
	end();
	return count;
}

Test(failover, what_is_told_before_is_what_is_done, .timeout = 120)
{
	const char *one = getenv("BLX_SEED");
	size_t moved = 0;
	uint64_t seed;

	if (one != NULL) {
		(void)run(strtoull(one, NULL, 10));
		return;
	}
	for (seed = 1; seed <= 1000; seed++) {
		moved += run(seed);
	}
	cr_assert_gt(moved, 2000, "%zu moves only", moved);
}
