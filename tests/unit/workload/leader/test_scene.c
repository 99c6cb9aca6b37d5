/* SPDX-License-Identifier: Apache-2.0 */
/* A scene and a model that follow the changes of a tree equal those that read it from the start. */
#include "churn.h"
#include "workload/leader/decide/deciders.h"
#include "workload/leader/decide/scene/queue.h"
#include "support/scarce.h"
#include "support/test.h"
#include "support/txns.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static struct blx__tree *tree;
static uint64_t revision;
static struct blx__scene kept;
static struct blx__waits waits; /* their time stands still */

static void begin(void)
{
	scarce_begin(0);
	churn_begin();
	cr_assert_eq(blx__tree_create(&tree), 0);
	blx__scene_init(&kept, &waits);
}

static void end(void)
{
	blx__scene_finish(&kept);
	blx__waits_finish(&waits);
	blx__tree_unref(tree);
}

static void apply(struct churn_change change)
{
	struct blx__item *item;
	struct blx__key key = key_at(change.path);
	bool found;

	revision++;
	if (change.value[0] == '\0') {
		cr_assert_eq(blx__tree_delete(&tree, key.bytes, key.len, &found), 0);
		return;
	}
	item = blx__item_create(key.bytes, key.len, change.value, strlen(change.value));
	item->mod_revision = revision;
	cr_assert_eq(blx__tree_put(&tree, item), 0);
}

static int64_t kept_ago(const char *node, void *data)
{
	(void)node;
	(void)data;
	return revision % 4 == 0 ? INT64_MAX / 2 : 0;
}

/* Makes nodes lost, and brings them back, without a change of their records. */
static bool has_member(const char *node, void *data)
{
	(void)data;
	return ((uint64_t)node[1] + revision) % 5 == 0;
}

static bool look(struct blx__scene *scene)
{
	scene->has_member = has_member;
	return blx__scene_look(scene, tree, revision, 1, kept_ago, NULL) == 0 &&
	       blx__scene_model(scene) != NULL;
}

/* Returns a hash of all decisions. They are not applied, as if they had failed. */
static uint64_t decide(struct blx__scene *scene)
{
	static struct blx__moves moves;
	struct blx__buf buf;
	uint64_t hash;
	size_t i;

	blx__buf_init(&buf);
	blx__plan_all(scene, &moves);
	for (i = 0; i < moves.count; i++) {
		blx__txn_encode(&moves.list[i].txn, &buf);
	}
	hash = buf.len > 0 ? blx__table_hash(buf.data, buf.len) : 0;
	blx__buf_finish(&buf);
	blx__moves_finish(&moves);
	return hash;
}

static void compare(void)
{
	struct blx__scene fresh;
	size_t i;

	blx__scene_init(&fresh, &waits);
	fresh.notes->next_checked = kept.notes->next_checked;
	cr_assert(look(&fresh));
	blx__queue_fill(&fresh);
	for (i = 0; i < BLX__SCENE_ROLLS; i++) {
		cr_assert_eq(kept.rolls[i].count, fresh.rolls[i].count);
		cr_assert_eq(kept.rolls[i].counted, fresh.rolls[i].counted);
	}
	churn_compare(kept.notes->model, fresh.notes->model);
	cr_assert_eq(decide(&kept), decide(&fresh));
	blx__scene_finish(&fresh);
}

static void churn(unsigned names, unsigned rounds, bool is_scarce)
{
	for (; rounds > 0; rounds--) {
		unsigned left = churn_below(names);
		bool ok;

		for (; left > 0; left--) {
			apply(churn_next(names));
		}
		scarce_begin(is_scarce && rounds % 2 == 0 ? churn_below(300) : 0);
		if (kept.notes->model != NULL) {
			churn_by_hand(kept.notes->model);
		}
		ok = look(&kept);
		cr_assert(scarce_end().failed || ok);
		if (ok) {
			compare();
		}
	}
}

Test(scene, a_kept_scene_decides_as_a_fresh_one, .init = begin, .fini = end)
{
	churn(4, 1500, false);
	churn(100, 100, false);
}

Test(scene, a_lack_of_memory_leaves_nothing_wrong_behind, .init = begin, .fini = end)
{
	churn(4, 2000, true);
}

/* The value "" removes the records. */
static void put_many(const char *dir, unsigned from, unsigned to, const char *value)
{
	struct churn_change change;

	(void)strcpy(change.value, value);
	for (; from < to; from++) {
		(void)snprintf(change.path, sizeof change.path, "/:%s/n%05u", dir, from);
		apply(change);
	}
	cr_assert(look(&kept));
}

Test(scene, the_names_of_removed_records_do_not_pile_up, .init = begin, .fini = end)
{
	unsigned i;

	for (i = 0; i < 1000; i++) {
		put_many("reservations", i, i + 1, "{\"node\":\"n\"}");
		put_many("reservations", i, i + 1, "");
	}
	cr_assert_lt(kept.notes->model->words.count, 100);
}

Test(scene, one_change_among_many_records_costs_few_allocations, .init = begin, .fini = end)
{
	put_many("nodes", 0, 2000, "{}");
	scarce_begin(0);
	put_many("nodes", 1000, 1001, "{\"cpu\":1}");
	cr_assert_lt(scarce_end().made, 100);
}

Test(scene, the_removal_of_many_nodes_makes_the_model_read_the_rest, .init = begin, .fini = end)
{
	put_many("nodes", 0, 2000, "{}");
	put_many("nodes", 0, 1000, "");
	cr_assert_eq(kept.notes->model->shifted, 0);
	compare();
}

/* Compares processor times, which other processes do not stretch. */
Test(scene, removing_many_records_costs_about_as_much_as_adding_them, .init = begin, .fini = end)
{
	clock_t began = clock();
	clock_t added;

	put_many("reservations", 0, 40000, "{\"node\":\"absent\"}");
	added = clock();
	put_many("reservations", 0, 40000, "");
	cr_assert_lt(clock() - added, 5 * (added - began));
}
